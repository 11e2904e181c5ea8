/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rows of remote nodes: when they come and go, when a guest is proven down, and when a
 * lease has run out. */

#include <string.h>

#include "base/array.h"
#include "base/vec.h"
#include "model/discovery.h"
#include "model/lease.h"
#include "model/lookup.h"
#include "model/names.h"
#include "replica/apply_link.h"
#include "replica/earlier.h"
#include "replica/fence.h"
#include "replica/guest_record.h"
#include "replica/remotes_saved.h"
#include "replica/removed.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/unproven.h"
#include "ring/remote_lease.h"

static const int64_t WATCHDOG_MS_MAX = 3600000;
static const int64_t AFTER_FENCING_MS = 1000;

static const char *
former_container_get(const struct mu_state_node *node)
{
    return node->remote.kind == MU_REMOTE_KIND_GUEST
               ? mu_state_get_attribute(node, MU_STATUS_FORMER_CONTAINER)
               : NULL;
}

/* A former container that was removed might only have been renamed, so both must be stopped. */
static bool
may_container_run(const struct mu_state *state, const struct mu_state_node *guest,
                  const struct mu_state_node *except)
{
    const char *former = former_container_get(guest);

    return mu_safety_may_run(state, mu_remotes_find_container(state, guest), except) ||
           (former && mu_safety_may_run(state, former, except));
}

void
mu_apply_remote_down(struct mu_apply *apply, struct mu_state_node *node, const char *why)
{
    const struct mu_trace about = {.node = node->name};

    if (mu_state_next_pending_op(apply->state, node, NULL)) {
        mu_apply_touch(apply); /* The plan would wait for their results. */
    }
    if (former_container_get(node)) {
        (void)mu_state_set_attribute(apply->state, node, MU_STATUS_FORMER_CONTAINER, NULL);
        mu_apply_touch(apply); /* The next plan uses the configured container. */
    }
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_VIEW, &about, "node \"%s\" is down: %s",
                   node->name, why);
    mu_apply_node_forget(apply, node);
    node->state = MU_NODE_STATE_DOWN;
    node->since_ms = apply->state->wall_ms;
    node->grace_until_ms = 0;
    node->has_run = false;
}

static void
guest_mark_down(struct mu_apply *apply, struct mu_state_node *guest, const char *why)
{
    mu_guest_record_fencing(apply, guest, why);
    mu_apply_remote_down(apply, guest, why);
    mu_remotes_clear_attributes(apply->state, guest);
    guest->remote.retry_ms = 0;
    mu_fence_end(apply, guest->id, true, why);
}

void
mu_apply_remote_container_stopped(struct mu_apply *apply, const char *resource)
{
    struct mu_state *state = apply->state;
    uint32_t index = mu_state_find_primitive(state->config, resource);
    uint32_t entry = index != MU_CONFIG_NONE ? state->config->resources[index].guest_node : index;
    const bool may_contain = index == MU_CONFIG_NONE || entry != MU_CONFIG_NONE;

    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        const char *container = may_contain && mu_guest_record_is_unresolved(node)
                                    ? mu_remotes_find_container(state, node)
                                    : former_container_get(node);

        if (container && strcmp(container, resource) == 0 &&
            !may_container_run(state, node, node)) {
            guest_mark_down(apply, node, "its container has stopped");
        }
    }
}

/* The plan would start the container next, and its guest would then stay unknown until it has
 * booted. The next plan shows whether probes are left. */
void
mu_apply_remote_replan_after_probe(struct mu_apply *apply, const char *resource)
{
    const struct mu_state *state = apply->state;
    uint32_t index = state->remotes_count > 0 ? mu_state_find_primitive(state->config, resource)
                                              : MU_CONFIG_NONE;
    uint32_t entry = index != MU_CONFIG_NONE ? state->config->resources[index].guest_node : index;
    const struct mu_state_node *guest =
        entry != MU_CONFIG_NONE
            ? mu_state_find_node(state, mu_state_remote_id(state->config->nodes[entry].name))
            : NULL;

    if (guest && guest->state == MU_NODE_STATE_UNKNOWN &&
        !mu_safety_may_run(state, resource, NULL)) {
        mu_apply_touch(apply);
    }
}

/* The plan is dropped only at the end, because it has the probes of all containers. */
static void
stopped_guests_mark_down(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    bool is_any = false;

    for (uint32_t i = 0; state->is_quorate && i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        const char *container = node->executor_id == 0 && mu_guest_record_is_unresolved(node)
                                    ? mu_remotes_find_container(state, node)
                                    : NULL;

        if (container && !mu_runner_may_plan(state, container, MU_TASK_MONITOR) &&
            !may_container_run(state, node, node) && !mu_safety_awaits_voter(state, container)) {
            guest_mark_down(apply, node, "its container does not run");
            is_any = true;
        }
    }
    if (is_any) {
        mu_apply_touch(apply);
    }
}

void
mu_apply_remote_mark_guests_down(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    bool may_host =
        node->remote.kind == MU_REMOTE_KIND_NONE || node->remote.kind == MU_REMOTE_KIND_REMOTE;

    for (uint32_t i = 0; may_host && state->remotes_count > 0 && i < state->nodes_count; i++) {
        struct mu_state_node *guest = &state->nodes[i];
        const char *container =
            mu_guest_record_is_unresolved(guest) ? mu_remotes_find_container(state, guest) : NULL;
        const struct mu_state_history *last =
            container ? mu_evidence_find_last_op(state, node->id, container) : NULL;

        if (last && mu_evidence_get_activity(state, last) == MU_HOLD_YES &&
            !may_container_run(state, guest, node)) {
            guest_mark_down(apply, guest, "its host is down");
        }
    }
    if (node->is_remote) {
        int64_t interval_ms = mu_remotes_reconnect_ms(state, node);

        mu_apply_link_disconnect(apply, node);
        if (node->state == MU_NODE_STATE_UNCLEAN) {
            node->remote.retry_ms =
                state->time_ms + (interval_ms > 0 ? interval_ms : AFTER_FENCING_MS);
            node->remote.attempts = 0;
        }
        node->is_unheard = false;
        node->remote.is_unprobed = node->remote.is_condemned = node->remote.is_released = false;
    }
}

/* The members survive a network outage, during which no lease is granted. */
static int64_t
lease_wanted_ms(struct mu_apply *apply, const struct mu_state_node *node,
                const struct mu_lease_policy *policy)
{
    const struct mu_state *state = apply->state;
    struct mu_params_context context = {
        .config = state->config, .resource = MU_CONFIG_NONE, .now_ms = state->wall_ms};

    /* In maintenance the members may be stopped while the resources run on. */
    if (!policy->is_on || node->remote.kind != MU_REMOTE_KIND_REMOTE ||
        !mu_safety_is_managed(state, node->name) ||
        mu_safety_is_said_of(state, node, "maintenance")) {
        return 0;
    }
    context.node = mu_state_node_status(state, node->id, apply->scratch);
    return mu_lease_covers_node(apply->scratch, &context)
               ? mu_remote_lease_length_ms(policy->outage_ms, state->pause_ms)
               : 0;
}

/* A lease that was granted under other terms might still run, so the wait never shrinks. */
static void
lease_terms_set(struct mu_apply *apply, struct mu_state_node *node,
                const struct mu_lease_policy *policy)
{
    struct mu_state_remote *remote = &node->remote;
    int64_t lease_ms = lease_wanted_ms(apply, node, policy);
    int64_t wait_ms = mu_remote_lease_wait_ms(lease_ms, remote->watchdog_ms);

    if (lease_ms != remote->lease_ms) {
        mu_apply_add(apply, MU_OUTCOME_LINK)->node_id = node->id;
    }
    remote->lease_ms = lease_ms;
    if (lease_ms == 0 || remote->watchdog_ms == 0) {
        remote->watchdog_ms = remote->lease_wait_ms = 0;
    } else if (wait_ms > remote->lease_wait_ms) {
        remote->lease_wait_ms = wait_ms;
    }
}

static struct mu_lease_policy
lease_policy_read(const struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;

    return state->config ? mu_lease_read_policy(apply->scratch, state->config, state->wall_ms)
                         : (struct mu_lease_policy){0};
}

static void
connected_leases_update(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    const struct mu_lease_policy policy =
        state->remotes_count > 0 ? lease_policy_read(apply) : (struct mu_lease_policy){0};

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (state->nodes[i].executor_id != 0) {
            lease_terms_set(apply, &state->nodes[i], &policy);
        }
    }
}

static void
container_attribute_set(struct mu_state *state, struct mu_state_node *node)
{
    const char *container = mu_remotes_find_container(state, node);

    if (container) {
        (void)mu_state_set_attribute(state, node, MU_REMOTES_CONTAINER, container);
    }
}

void
mu_apply_remote_watchdog_report(struct mu_apply *apply, struct mu_state_node *node,
                                int64_t watchdog_ms)
{
    const struct mu_lease_policy policy = lease_policy_read(apply);

    node->remote.watchdog_ms = watchdog_ms > 0 && watchdog_ms <= WATCHDOG_MS_MAX ? watchdog_ms : 0;
    lease_terms_set(apply, node, &policy);
    container_attribute_set(apply->state, node);
}

void
mu_apply_remote_clear_unreliable_lease(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_lease_policy policy;

    if (node->remote.lease_wait_ms == 0) {
        return;
    }
    policy = lease_policy_read(apply);
    if (lease_wanted_ms(apply, node, &policy) == 0 ||
        mu_remotes_has_unmanaged(apply->state, node)) {
        node->remote.watchdog_ms = node->remote.lease_wait_ms = node->remote.lease_end_ms = 0;
    }
}

/* Nothing is known of what the node has done. */
static void
node_set_unknown(struct mu_state *state, struct mu_state_node *node)
{
    container_attribute_set(state, node);
    node->state = MU_NODE_STATE_UNKNOWN;
    node->since_ms = state->wall_ms;
    node->was_fenced = node->remote.has_shut_down = node->remote.is_suspected = false;
    node->has_run = true;
    node->remote.is_unprobed = true;
    node->remote.failed_ms = state->time_ms;
    node->remote.silences = node->remote.attempts = 0;
    node->remote.retry_ms = 0;
}

/* A blocked resource might still run there, so the node stays until a user has vouched for it. */
static bool
is_obsolete(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->is_remote &&
           (mu_state_level(state) < MU_FEATURE_RULES_0_3 ||
            (node->state == MU_NODE_STATE_DOWN && !mu_remotes_find_config(state, node) &&
             !mu_unproven_has_block_on(state, node->id)));
}

void
mu_apply_remote_keep_containers(struct mu_state *state)
{
    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (node->is_remote && node->state == MU_NODE_STATE_DOWN &&
            mu_unproven_has_block_on(state, node->id) &&
            mu_state_level(state) >= MU_FEATURE_KEPT_CONTAINER) {
            container_attribute_set(state, node);
        }
    }
}

static void
obsolete_nodes_remove(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = state->nodes_count; i-- > 0;) {
        struct mu_state_node *node = &state->nodes[i];

        if (!is_obsolete(state, node)) {
            continue;
        }
        mu_apply_touch(apply);
        mu_fence_end(apply, node->id, false, "the node was removed");
        mu_apply_node_forget(apply, node);
        (void)mu_state_end_locks(state, node->id, NULL);
        mu_apply_add(apply, MU_OUTCOME_LINK)->node_id = node->id;
        mu_state_remove_node(state, i);
    }
}

/* Which of the nodes that get a row might be running resources already. */
enum suspects {
    SUSPECTS_NONE,
    SUSPECTS_ENABLED, /* A connection that is disabled was stopped after its node was empty. */
    SUSPECTS_ALL,
};

static bool
is_disabled(const struct mu_state *state, const struct mu_config *config,
            const struct mu_config_node *entry)
{
    return entry->remote_kind == MU_REMOTE_KIND_REMOTE &&
           mu_lookup_is_disabled(config, entry->connection, state->wall_ms);
}

static void
container_change_record(struct mu_state *state, struct mu_state_node *guest,
                        const struct mu_config_node *entry)
{
    const char *used = former_container_get(guest);

    if (entry->remote_kind != MU_REMOTE_KIND_GUEST || guest->state == MU_NODE_STATE_DOWN ||
        mu_state_level(state) < MU_FEATURE_FORMER_CONTAINER) {
        return;
    }
    used = used ? used : mu_state_get_attribute(guest, MU_REMOTES_CONTAINER);
    if (mu_text_equal_or_null(used, state->config->resources[entry->container].id)) {
        used = NULL;
    }
    (void)mu_state_set_attribute(state, guest, MU_STATUS_FORMER_CONTAINER, used);
    container_attribute_set(state, guest);
}

/* An unrelated resource can later get the ID of a container that was removed. */
static void
former_container_expire(struct mu_state *state, struct mu_state_node *node)
{
    const char *former = former_container_get(node);

    if (former && mu_state_find_primitive(state->config, former) == MU_CONFIG_NONE &&
        !mu_safety_may_run(state, former, node)) {
        (void)mu_state_set_attribute(state, node, MU_STATUS_FORMER_CONTAINER, NULL);
    }
}

static void
nodes_sync_with_config(struct mu_apply *apply, enum suspects suspects)
{
    struct mu_state *state = apply->state;
    const struct mu_config *config = state->config;

    obsolete_nodes_remove(apply);
    for (uint32_t i = 0; config && i < config->nodes_count; i++) {
        const struct mu_config_node *entry = &config->nodes[i];
        struct mu_state_node *node;

        if (entry->kind != MU_NODE_REMOTE || entry->connection == MU_CONFIG_NONE ||
            mu_state_level(state) < MU_FEATURE_RULES_0_3) {
            continue;
        }
        node = mu_state_get_node(state, mu_state_remote_id(entry->name));
        if (node && node->is_remote && strcmp(node->name, entry->name) == 0) {
            node->remote.kind = entry->remote_kind;
            node->remote.retry_ms = 0; /* Its address might have been corrected. */
            container_change_record(state, node, entry);
        } else if (!node && state->nodes_count < MU_NODES_COUNT_MAX &&
                   !mu_state_find_node_by_name(state, entry->name)) {
            mu_apply_touch(apply);
            node = mu_state_add_remote(state, entry->name, entry->remote_kind);
            if (suspects == SUSPECTS_ALL ||
                (suspects == SUSPECTS_ENABLED && !is_disabled(state, config, entry))) {
                node_set_unknown(state, node);
            }
        }
    }
    connected_leases_update(apply);
}

static bool
is_service(const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class != MU_AGENT_FENCE &&
           resource->remote_node == MU_CONFIG_NONE;
}

static bool
has_new_service(const struct mu_config *config, const struct mu_removed *former)
{
    uint32_t all = 0;
    uint32_t known = 0;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        all += is_service(&config->resources[i]);
    }
    for (uint32_t i = 0; i < former->count; i++) {
        uint32_t index = mu_config_find_resource(config, former->items[i].resource);

        known += index != MU_CONFIG_NONE && is_service(&config->resources[index]);
    }
    return all > known;
}

static bool
is_untracked_remote(const struct mu_state *state, const struct mu_config *config, const char *name)
{
    const struct mu_config_node *entry = mu_config_find_node(config, name);

    return entry && entry->connection != MU_CONFIG_NONE &&
           entry->remote_kind == MU_REMOTE_KIND_REMOTE && !is_disabled(state, config, entry) &&
           !mu_state_find_node(state, mu_state_remote_id(name)) &&
           !mu_state_find_node_by_name(state, name);
}

/* Returns the address of the remote node 'name', or null if 'config' has no such node. */
static const char *
server_find(const struct mu_state *state, const struct mu_config *config, const char *name)
{
    const struct mu_config_node *entry = mu_config_find_node(config, name);
    struct mu_params_context context = {.config = config, .now_ms = state->wall_ms};
    const char *server;

    if (!entry || entry->connection == MU_CONFIG_NONE ||
        entry->remote_kind != MU_REMOTE_KIND_REMOTE) {
        return NULL;
    }
    context.resource = entry->connection;
    server = mu_params_lookup_param(&context, "server");
    return server ? server : name;
}

/* A row is removed only when its node is down. So a machine that an earlier revision has, but that
 * has no row, was emptied by this cluster, and is down as if it had never been removed. */
static void
returning_nodes_add(struct mu_apply *apply, const struct mu_state_proposal *proposal)
{
    struct mu_state *state = apply->state;
    MU_VEC(struct mu_earlier_lookup) added = {0};
    struct mu_state *logged;

    for (uint32_t i = 0; i < state->config->nodes_count; i++) {
        if (is_untracked_remote(state, state->config, state->config->nodes[i].name)) {
            mu_vec_add(apply->scratch, &added)->id = state->config->nodes[i].name;
        }
    }
    if (added.count == 0) {
        return;
    }
    logged = mu_arena_copy(apply->scratch, state, sizeof(*state));
    logged->revisions = mu_revision_after(apply->scratch, state, proposal);
    mu_earlier_find_last(apply->scratch, logged, added.items, added.count);
    for (size_t i = 0; i < added.count && state->nodes_count < MU_NODES_COUNT_MAX; i++) {
        const struct mu_earlier_lookup *one = &added.items[i];

        if (one->was_applied && mu_text_equal_or_null(server_find(state, one->config, one->id),
                                                      server_find(state, state->config, one->id))) {
            mu_apply_touch(apply);
            (void)mu_state_add_remote(state, one->id, MU_REMOTE_KIND_REMOTE);
        }
    }
}

/* Its bans no longer prove what the lost 'node' does not run; see is_ban_proof() in safety.c. */
static void
bans_doubt(const struct mu_state *state, struct mu_state_node *node)
{
    node->remote.is_unprobed |=
        node->is_remote && node->is_unheard && mu_state_level(state) >= MU_FEATURE_REMOTE_BANS;
}

/* Returns the IDs of the resources that are banned from 'node', or null. */
static const char *
bans_list(struct mu_arena *arena, const struct mu_config *config, const char *node)
{
    MU_VEC(struct mu_config_location) bans = {0};
    struct mu_config reduced = *config; /* It keeps the search short for each resource. */
    struct mu_text_buffer list;

    for (uint32_t i = 0; i < config->locations_count; i++) {
        if (mu_discovery_is_ban(config, &config->locations[i], node)) {
            *mu_vec_add(arena, &bans) = config->locations[i];
        }
    }
    if (bans.count == 0) {
        return NULL;
    }
    reduced.locations = bans.items;
    reduced.locations_count = (uint32_t)bans.count;
    mu_text_buffer_init(&list, arena);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_discovery_is_banned(&reduced, i, node)) {
            mu_text_buffer_add(&list, "%s ", config->resources[i].id);
        }
    }
    return list.data;
}

const char **
mu_apply_remote_list_bans(struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;
    const char **lists = mu_arena_new(apply->scratch, const char *, state->nodes_count + 1);

    for (uint32_t i = 0; state->config && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->is_remote && node->is_unheard && !node->remote.is_unprobed) {
            lists[i] = bans_list(apply->scratch, state->config, node->name);
        }
    }
    return lists;
}

void
mu_apply_remote_compare_bans(struct mu_apply *apply, const char *const *former)
{
    const char *const *current = mu_apply_remote_list_bans(apply);

    for (uint32_t i = 0; i < apply->state->nodes_count; i++) {
        if (!mu_text_equal_or_null(former[i], current[i])) {
            bans_doubt(apply->state, &apply->state->nodes[i]);
        }
    }
}

/* Nodes that arrive together with resources can be those of an earlier cluster, and still run
 * them: startup-fencing applies. A node that is added by itself is new, as a new voter is. */
void
mu_apply_remote_config(struct mu_apply *apply, const struct mu_removed *former,
                       const struct mu_state_proposal *proposal)
{
    struct mu_state *state = apply->state;
    const struct mu_config *config = state->config;
    bool is_loaded = config->options.fencing_enabled && config->options.startup_fencing &&
                     has_new_service(config, former);

    if (is_loaded && mu_state_level(state) >= MU_FEATURE_RETURNING_REMOTE) {
        returning_nodes_add(apply, proposal);
    }
    nodes_sync_with_config(apply, is_loaded ? SUSPECTS_ENABLED : SUSPECTS_NONE);
    /* A member that has left might have acted on an interrupted proposal already. */
    for (uint32_t i = 0; proposal->was_interrupted && i < state->nodes_count; i++) {
        if (state->nodes[i].executor_id == 0) {
            mu_apply_remote_clear_unreliable_lease(apply, &state->nodes[i]);
        }
    }
}

static struct mu_removed
untracked_remotes_list(struct mu_arena *arena, const struct mu_state *state, struct mu_span xml)
{
    const struct mu_config *config = state->config ? mu_earlier_parse(arena, state, xml) : NULL;
    struct mu_removed all = mu_removed_list_primitives(arena, config, false);
    struct mu_removed strays = {all.items, 0};

    for (uint32_t i = 0; i < all.count; i++) {
        if (is_untracked_remote(state, config, all.items[i].resource) &&
            state->nodes_count + strays.count < MU_NODES_COUNT_MAX) {
            strays.items[strays.count++] = all.items[i];
        }
    }
    return strays;
}

const char *
mu_apply_remote_find_unfenced(struct mu_arena *arena, const struct mu_state *state,
                              struct mu_span xml, uint64_t index)
{
    struct mu_removed strays = untracked_remotes_list(arena, state, xml);
    struct mu_text_buffer names;

    if (mu_removed_drop_configured_since(state, &strays, index) &&
        mu_state_level(state) >= MU_FEATURE_STRAY_REMOTE) {
        return NULL;
    }
    mu_text_buffer_init(&names, arena);
    for (uint32_t i = 0; i < strays.count; i++) {
        mu_text_buffer_add(&names, "%s%s", i > 0 ? " " : "", strays.items[i].resource);
    }
    return strays.count > 0 ? names.data : NULL;
}

void
mu_apply_remote_mark_untracked_unclean(struct mu_apply *apply, struct mu_span xml, uint64_t index)
{
    struct mu_state *state = apply->state;
    struct mu_removed strays = untracked_remotes_list(apply->scratch, state, xml);

    if (!mu_removed_drop_configured_since(state, &strays, index)) {
        return; /* They might have been removed on purpose. The sender reports them. */
    }
    mu_removed_merge_list(state, &strays);
    for (uint32_t i = 0; i < strays.count; i++) {
        struct mu_state_node *node =
            mu_state_add_remote(state, strays.items[i].resource, MU_REMOTE_KIND_REMOTE);

        node_set_unknown(state, node);
        mu_apply_node_state(apply, node, MU_NODE_STATE_UNCLEAN,
                            "only a conflicting configuration has its connection");
        state->kept_serial++; /* The members store the list again. */
    }
}

/* A node whose connection was removed before it was empty might still run anything. If the log of
 * revisions no longer records its kind, it needs the proof that a remote node needs. */
static void
removed_nodes_restore(struct mu_apply *apply, bool is_suspected)
{
    struct mu_state *state = apply->state;
    const struct mu_config *config = NULL;
    struct mu_arena arena;

    mu_arena_init(&arena, apply->scratch->size_max);
    for (uint32_t i = 0; i < state->removed_count && state->nodes_count < MU_NODES_COUNT_MAX; i++) {
        const char *name = state->removed[i].resource;
        const struct mu_config_node *entry;
        struct mu_state_node *node;

        if (!mu_removed_is_connection(state, &state->removed[i]) ||
            mu_state_find_node(state, mu_state_remote_id(name)) ||
            mu_state_find_node_by_name(state, name)) {
            continue;
        }
        if (mu_state_find_primitive(config, name) == MU_CONFIG_NONE) {
            mu_arena_reset(&arena);
            config = mu_removed_read_config(&arena, state, name, NULL);
        }
        entry = config ? mu_config_find_node(config, name) : NULL;
        node = mu_state_add_remote(state, name, MU_REMOTE_KIND_REMOTE);
        if (entry && entry->connection != MU_CONFIG_NONE && entry->container != MU_CONFIG_NONE) {
            node->remote.kind = entry->remote_kind;
            (void)mu_state_set_attribute(state, node, MU_REMOTES_CONTAINER,
                                         config->resources[entry->container].id);
        }
        node_set_unknown(state, node);
        node->remote.is_suspected = is_suspected;
        mu_apply_touch(apply);
    }
    mu_arena_done(&arena);
}

void
mu_apply_remote_recheck_superseded(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    const struct mu_config *superseded =
        mu_removed_load_superseded(state, apply->scratch, state->superseded_index);

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (node->is_remote && (node->state == MU_NODE_STATE_DOWN || mu_remotes_was_down(node))) {
            node_set_unknown(state, node);
            node->has_run = mu_remotes_saved_is_disabled_since(state, superseded, node->name);
            node->remote.is_suspected = true;
            mu_apply_touch(apply);
        }
    }
    removed_nodes_restore(apply, true);
    mu_removed_presume_on_disconnected(state);
}

/* A joiner of release 0.2 has not received these. */
static void
feature_level_downgrade(struct mu_state *state)
{
    state->kept_serial = 0;
    for (uint32_t i = 0; i < state->members_count; i++) {
        state->members[i].kept_serial = 0;
        state->members[i].links_due_ms = 0;
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        state->pending_ops[i].remote_id = 0;
        state->pending_ops[i].link_epoch = 0;
    }
}

void
mu_apply_remote_on_new_view(struct mu_apply *apply, const struct mu_body_view *view,
                            uint64_t epoch_before, bool was_quorate)
{
    struct mu_state *state = apply->state;
    /* Others have had quorum without this state, and their own is gone. */
    bool has_missed = !view->is_cold && view->epoch > mu_state_epoch_after(epoch_before);
    /* Others can have had quorum too if none of them is a member now. */
    bool may_have_missed = !view->is_cold && state->is_quorate &&
                           (!was_quorate || view->was_away) &&
                           state->members_count < mu_state_majority(state);
    bool is_decisive = mu_remotes_has_sole_quorum(state);
    bool is_doubtful = has_missed || may_have_missed || view->was_away || !is_decisive;

    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        node->remote.has_shut_down &= mu_state_level(state) >= MU_FEATURE_REMOTE_SHUTDOWN;
        /* An earlier release would keep it as unclean if it is unreachable. */
        if (node->remote.is_suspected && mu_state_level(state) < MU_FEATURE_MISSED_REMOVAL) {
            node->remote.is_suspected = false;
            node->has_run &= node->state != MU_NODE_STATE_UNKNOWN;
        }
        if (node->executor_id != 0 && (has_missed || view->was_away)) {
            mu_apply_link_loss(apply, node,
                               &(struct mu_link_loss){.cause = MU_LINK_CAUSE_EXECUTOR,
                                                      .reason = "the members were disconnected",
                                                      .is_unheard = true});
        }
        if (!node->is_remote || node->executor_id != 0 || !is_doubtful) {
            continue;
        }
        if ((node->state == MU_NODE_STATE_DOWN || mu_remotes_was_down(node)) &&
            (has_missed || may_have_missed)) {
            node_set_unknown(state, node);
            node->has_run = has_missed || !is_decisive; /* See mu_remotes_was_down(). */
        }
        mu_apply_remote_clear_unreliable_lease(apply, node);
        node->is_unheard |= node->state != MU_NODE_STATE_DOWN;
        bans_doubt(state, node);
        node->remote.lost_position = state->position;
        node->remote.lease_end_ms = 0;
    }
    nodes_sync_with_config(apply, view->is_cold ? SUSPECTS_ALL : SUSPECTS_NONE);
    if (view->is_cold) {
        removed_nodes_restore(apply, false);
    }
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        feature_level_downgrade(state);
    }
}

/* Cluster time is never faster than real time, but a TICK can be old when it is applied. So
 * the wait starts at a time that was read after the last possible grant. */
static void
lease_expiry_advance(const struct mu_state *state, struct mu_state_node *node, uint64_t position)
{
    struct mu_state_remote *remote = &node->remote;

    if (!mu_remotes_may_hold_lease(node)) {
        return;
    }
    if (!mu_remotes_has_sole_quorum(state)) {
        remote->lost_position = state->position;
    } else if (position != 0 && position >= remote->lost_position) {
        remote->lease_end_ms = state->time_ms + remote->lease_wait_ms;
    }
}

void
mu_apply_remote_tick(struct mu_apply *apply, const struct mu_body_tick *tick, int64_t elapsed_ms)
{
    struct mu_state *state = apply->state;

    if (state->remotes_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        lease_expiry_advance(state, &state->nodes[i], tick->position);
        former_container_expire(state, &state->nodes[i]);
    }
    if (tick->pause_ms > 0) {
        connected_leases_update(apply);
    }
    stopped_guests_mark_down(apply);
    mu_apply_link_tick(apply, elapsed_ms);
    obsolete_nodes_remove(apply);
}

/* A plan has no probes for a node that it fences. */
static bool
is_probe_or_fencing(const struct mu_state_action *action)
{
    return (action->task == MU_TASK_MONITOR && action->op.interval_ms == 0) ||
           action->task == MU_TASK_FENCE_REBOOT || action->task == MU_TASK_FENCE_OFF;
}

void
mu_apply_remote_mark_probed(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    bool *is_probed = mu_arena_new(apply->scratch, bool, state->nodes_count);
    struct mu_node_set in_sets = {0};
    bool is_any = false;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        is_probed[i] = node->remote.is_unprobed && node->executor_id != 0;
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];
        const bool has_ended = action->run == MU_RUN_DONE && action->task == MU_TASK_MONITOR &&
                               mu_state_level(state) >= MU_FEATURE_EARLY_CONNECTION;
        const struct mu_state_node *node = is_probe_or_fencing(action) && !has_ended
                                               ? mu_state_find_node(state, action->node_id)
                                               : NULL;

        if (node) {
            is_probed[node - state->nodes] = false;
        }
        if (action->nodes) {
            mu_node_set_add_all(&in_sets, action->nodes);
        }
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        is_probed[i] &= !mu_node_set_has(&in_sets, i);
        is_any |= is_probed[i];
    }
    if (is_any) {
        mu_safety_keep_probed(state, is_probed);
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        state->nodes[i].remote.is_unprobed &= !is_probed[i];
    }
}

void
mu_apply_remote_on_new_plan(struct mu_apply *apply)
{
    if (apply->state->remotes_count > 0) {
        mu_apply_remote_mark_probed(apply);
        stopped_guests_mark_down(apply);
    }
}
