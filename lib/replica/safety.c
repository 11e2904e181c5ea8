/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/safety.h"

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "model/config_bundle.h"
#include "model/discovery.h"
#include "model/lookup.h"
#include "model/params.h"
#include "model/stateless.h"
#include "replica/earlier.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/former_agent.h"
#include "replica/hidden.h"
#include "replica/job_health.h"
#include "replica/remotes.h"
#include "replica/removed.h"
#include "replica/unproven.h"
#include "replica/waiver.h"
#include "sched/mounted.h"

enum { TARGETS_MAX = 4, PROBES_MAX = 32, SCRATCH_SIZE_MAX = 1 << 30 };

/* What is looked up once about a resource before every node is examined. */
struct subject {
    const char *resource; /* History id. */
    uint32_t primitive;
    const struct mu_state_inactive *inactive; /* Or null. */
    bool is_probed_everywhere;
    bool is_probed_in_part;           /* Constraints decide where; only the plan has the result. */
    uint32_t probes[PROBES_MAX];      /* Then the first nodes whose probe is outstanding. */
    uint32_t probes_count;
    const char *targets[TARGETS_MAX]; /* Of its live migrations, by name. */
    uint32_t targets_count;           /* More than fit: any node can be one. */
};

/* A live move brings a resource to a node before anything is done on that node.
 * However it ended, it may be there, until something later on the node itself
 * says otherwise; 'own' is what is known of it there, or null. */
static bool
is_arriving(const struct mu_state *state, const struct mu_state_node *node,
            const char *resource, const struct mu_state_history *own)
{
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];

        if (flight->task == MU_TASK_MIGRATE_TO &&
            strcmp(flight->migrate_target, node->name) == 0 &&
            strcmp(flight->op.resource, resource) == 0) {
            return true;
        }
    }
    for (uint32_t i = 0; i < state->moves_count; i++) {
        if (state->moves[i].target_id == node->id &&
            strcmp(state->moves[i].resource, resource) == 0) {
            return true;
        }
    }
    return mu_evidence_is_migration_target(state, node, resource, own);
}

/* Disregards the operations that are pending on 'node'. */
static enum mu_hold
recorded_hold_find(const struct mu_state *state, const struct mu_state_node *node,
                   const char *resource, bool may_arrive)
{
    const struct mu_state_history *row = mu_evidence_find_last_op(state, node->id, resource);

    if (may_arrive && is_arriving(state, node, resource, row)) {
        return MU_HOLD_YES;
    }
    return row ? mu_evidence_get_activity(state, row) : MU_HOLD_UNKNOWN;
}

static enum mu_hold
hold_find(const struct mu_state *state, const struct mu_state_node *node, const char *resource,
          bool may_arrive)
{
    const struct mu_pending_op *flight = NULL;

    while ((flight = mu_state_next_pending_op(state, node, flight))) {
        if ((flight->task != MU_TASK_MONITOR || mu_former_agent_is_probe(state, flight)) &&
            strcmp(flight->op.resource, resource) == 0) {
            return MU_HOLD_YES;
        }
    }
    return recorded_hold_find(state, node, resource, may_arrive);
}

enum mu_hold
mu_safety_hold(const struct mu_state *state, const struct mu_state_node *node,
               const char *resource)
{
    return hold_find(state, node, resource, true);
}

struct mu_map
mu_safety_list_targets(struct mu_arena *arena, const struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;
    const struct mu_state_node *node;
    struct mu_map targets;

    mu_map_init(&targets, arena);
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        if (state->pending_ops[i].task == MU_TASK_MIGRATE_TO &&
            (node = mu_state_find_node_by_name(state, state->pending_ops[i].migrate_target))) {
            *mu_map_at(&targets, node->id) = 1;
        }
    }
    for (uint32_t i = 0; i < state->moves_count; i++) {
        *mu_map_at(&targets, state->moves[i].target_id) = 1;
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (strcmp(row->op.name, "migrate_to") == 0 &&
            (node = mu_state_find_node_by_name(state, row->migrate_target))) {
            *mu_map_at(&targets, node->id) = 1;
        }
    }
    return targets;
}

enum mu_hold
mu_safety_hold_given(const struct mu_state *state, const struct mu_state_node *node,
                     const char *resource, const struct mu_map *targets)
{
    return hold_find(state, node, resource, mu_map_find(targets, node->id) != 0);
}

static void
target_add(struct subject *subject, const char *name)
{
    if (subject->targets_count < TARGETS_MAX) {
        subject->targets[subject->targets_count] = name;
    }
    subject->targets_count++;
}

static void
probes_find(const struct mu_state *state, struct subject *subject)
{
    const char *id = state->config->resources[subject->primitive].id;

    for (uint32_t i = 0; i < state->actions_count && subject->probes_count < PROBES_MAX; i++) {
        const struct mu_state_action *action = &state->actions[i];
        uint32_t at;

        if (!mu_state_is_probe(action) || action->run == MU_RUN_DONE ||
            !mu_text_is_instance(action->op.resource, id)) {
            continue;
        }
        at = action->nodes ? mu_node_set_find_next(action->nodes, 0) : MU_NODE_SET_END;
        subject->probes[subject->probes_count++] =
            at < state->nodes_count ? state->nodes[at].id : action->node_id;
    }
}

static bool
is_in_set(const struct mu_state *state, const struct mu_state_inactive *set,
          const struct mu_state_node *node)
{
    return set && mu_node_set_has(&set->nodes, (uint32_t)(node - state->nodes));
}

static struct subject
subject_make(const struct mu_state *state, const char *resource)
{
    struct subject subject = {.resource = resource,
                              .inactive = mu_state_find_inactive(state, resource),
                              .primitive = mu_state_resolve_id(state, resource)};

    subject.is_probed_everywhere = mu_safety_is_probed_everywhere(state->config, subject.primitive);
    subject.is_probed_in_part = !subject.is_probed_everywhere &&
                                state->config->options.enable_startup_probes &&
                                mu_state_level(state) >= MU_FEATURE_PARTIAL_PROBES;
    if (subject.is_probed_in_part) {
        probes_find(state, &subject);
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];

        if (flight->task == MU_TASK_MIGRATE_TO && strcmp(flight->op.resource, resource) == 0) {
            target_add(&subject, flight->migrate_target);
        }
    }
    for (uint32_t i = 0; i < state->moves_count; i++) {
        const struct mu_state_node *target = mu_state_find_node(state, state->moves[i].target_id);

        if (target && strcmp(state->moves[i].resource, resource) == 0) {
            target_add(&subject, target->name);
        }
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *row =
            is_in_set(state, subject.inactive, &state->nodes[i])
                ? NULL
                : mu_evidence_find_last_op(state, state->nodes[i].id, resource);

        if (row && strcmp(row->op.name, "migrate_to") == 0) {
            target_add(&subject, row->migrate_target);
        }
    }
    return subject;
}

/* As mu_safety_hold(), which would visit all other nodes. */
static enum mu_hold
subject_hold(const struct mu_state *state, const struct mu_state_node *node,
             const struct subject *subject)
{
    bool may_arrive = subject->targets_count > TARGETS_MAX;

    for (uint32_t i = 0; !may_arrive && i < subject->targets_count; i++) {
        may_arrive = strcmp(subject->targets[i], node->name) == 0;
    }
    if (!may_arrive && is_in_set(state, subject->inactive, node) &&
        !mu_state_next_pending_op(state, node, NULL)) {
        return MU_HOLD_NO;
    }
    return hold_find(state, node, subject->resource, may_arrive);
}

/* Tells whether the kind of 'node' lets it run a primitive at all. */
static bool
may_host(const struct mu_config *config, uint32_t primitive, const struct mu_state_node *node)
{
    const struct mu_config_resource *resource = &config->resources[primitive];
    uint32_t bundle = mu_config_bundle_of(config, primitive);

    if (bundle != MU_CONFIG_NONE && mu_config_bundle_primitive(config, bundle) == primitive) {
        uint32_t connection = node->remote.kind == MU_REMOTE_KIND_BUNDLE
                                  ? mu_config_find_resource(config, node->name)
                                  : MU_CONFIG_NONE;

        return connection != MU_CONFIG_NONE && mu_config_bundle_of(config, connection) == bundle;
    }
    if (mu_state_is_voter(node)) {
        return true;
    }
    if (resource->agent_class == MU_AGENT_FENCE || resource->remote_node != MU_CONFIG_NONE) {
        return false;
    }
    /* The container of a bundle can run on a remote or guest node; that of a guest cannot. */
    return node->remote.kind != MU_REMOTE_KIND_BUNDLE &&
           (bundle != MU_CONFIG_NONE || resource->guest_node == MU_CONFIG_NONE);
}

/* What shares a group with the container of a guest runs on its host, never inside. */
static bool
is_beside_container(const struct mu_config *config, uint32_t primitive, uint32_t container)
{
    uint32_t group = config->resources[primitive].parent;

    return container != MU_CONFIG_NONE && group != MU_CONFIG_NONE &&
           config->resources[group].kind == MU_RESOURCE_GROUP &&
           config->resources[container].parent == group;
}

/* A node whose connection was removed is still probed, in order to be emptied. */
static bool
is_probed_after_removal(const struct mu_state *state, const struct mu_config *config,
                        uint32_t primitive, const struct mu_state_node *node)
{
    const char *container = mu_remotes_find_container(state, node);

    return mu_state_level(state) >= MU_FEATURE_RECONNECT && node->executor_id != 0 &&
           node->remote.is_unprobed && !mu_remotes_find_config(state, node) &&
           !(container &&
             is_beside_container(config, primitive, mu_state_find_primitive(config, container)));
}

bool
mu_safety_may_probe(const struct mu_state *state, const struct mu_config *config,
                    uint32_t primitive, const struct mu_state_node *node)
{
    const struct mu_rule_input input = {.now_ms = state->wall_ms};
    const struct mu_config_node *entry;
    const char *value;

    if (!config || primitive == MU_CONFIG_NONE) {
        return true;
    }
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        return !config->resources[primitive].is_implied; /* Release 0.2 does not know of it. */
    }
    if (config->resources[primitive].remote_node != MU_CONFIG_NONE ||
        !may_host(config, primitive, node)) {
        return false;
    }
    if (mu_state_is_voter(node)) {
        return true;
    }
    entry = mu_config_find_node(config, node->name);
    value = mu_state_get_attribute(node, "resource-discovery-enabled");
    if (!value && entry) {
        value = mu_config_lookup(&entry->attributes, "resource-discovery-enabled", &input, NULL);
    }
    return (entry && entry->connection != MU_CONFIG_NONE
                ? !is_beside_container(config, primitive, entry->container)
                : is_probed_after_removal(state, config, primitive, node)) &&
           (config->resources[primitive].is_implied ||
            mu_config_bundle_of(config, primitive) == MU_CONFIG_NONE) &&
           mu_value_bool(value, true);
}

/* The plan alone cannot protect the parts of a bundle, because it has no probes for a guest whose
 * container is to be recovered. */
static bool
is_probe_required(const struct mu_state *state, uint32_t primitive,
                  const struct mu_state_node *node)
{
    return mu_safety_may_probe(state, state->config, primitive, node) &&
           (!state->config || primitive == MU_CONFIG_NONE || mu_state_is_voter(node) ||
            !state->config->resources[primitive].is_implied ||
            mu_state_level(state) >= MU_FEATURE_UNPROBED_HOST);
}

static bool
is_probed_on(const struct mu_state *state, const struct mu_state_node *node,
             const struct subject *subject)
{
    /* No probe is planned for a member until its daemon has joined. */
    const bool is_awaited =
        subject->is_probed_in_part &&
        (((node->state == MU_NODE_STATE_PENDING || node->state == MU_NODE_STATE_LOST_GRACE) &&
          (node->is_unheard ||
           !mu_discovery_is_disabled(state->config, subject->primitive, node->name))) ||
         MU_ANY(id, subject->probes, subject->probes_count, *id == node->id));

    return (subject->is_probed_everywhere || is_awaited) &&
           is_probe_required(state, subject->primitive, node);
}

/* A lost executor can only have obeyed a configuration that this state has, or has been proposed.
 * If that is in doubt, or a ban is newer than the loss, the node counts as unprobed. */
static bool
is_ban_proof(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive)
{
    return mu_state_level(state) >= MU_FEATURE_REMOTE_BANS && state->is_complete &&
           node->state != MU_NODE_STATE_UNKNOWN && !node->remote.is_unprobed &&
           !(state->proposal.is_present && state->proposal.was_interrupted) &&
           mu_discovery_is_banned(state->config, primitive, node->name);
}

/* Tells whether a remote node that is not connected might run more than its record names. */
static bool
is_remote_unknown(const struct mu_state *state, const struct mu_state_node *node,
                  uint32_t primitive)
{
    const struct mu_config *config = state->config;
    bool needs_proof = node->state == MU_NODE_STATE_LOST_GRACE ||
                       (config && config->options.fencing_enabled &&
                        (node->state == MU_NODE_STATE_UNCLEAN || config->options.startup_fencing));

    return (node->is_unheard || node->remote.is_unprobed) && needs_proof && config &&
           (primitive == MU_CONFIG_NONE ||
            (may_host(config, primitive, node) && !is_ban_proof(state, node, primitive) &&
             !(node->remote.attempts > 0 && mu_waiver_applies(state, node, primitive))));
}

static bool
is_disconnected(const struct mu_state_node *node)
{
    return node->is_remote && node->executor_id == 0;
}

bool
mu_safety_awaits_remote(const struct mu_state *state, const struct mu_state_node *node,
                        const char *resource)
{
    return is_disconnected(node) && node->state != MU_NODE_STATE_DOWN &&
           is_remote_unknown(state, node, mu_state_find_primitive(state->config, resource));
}

bool
mu_safety_is_provisional(const struct mu_state *state)
{
    return !state->is_quorate && !state->had_quorum && state->members_count == 1 && state->config &&
           mu_stateless_applies_to_all(state->config, state->wall_ms);
}

static bool
needs_quorum(enum mu_task task)
{
    return task == MU_TASK_START || task == MU_TASK_PROMOTE || task == MU_TASK_MIGRATE_TO;
}

static bool
has_quorum_for(const struct mu_state *state,
               const struct mu_state_action *action)
{
    const struct mu_state_node *node;

    if (state->is_quorate || mu_safety_is_provisional(state)) {
        return true;
    }
    if (!state->config) {
        return false;
    }
    switch (state->config->options.quorum_policy) {
    case MU_QUORUM_IGNORE:
        return true;
    case MU_QUORUM_FREEZE:
        /* The other partition might have recorded the target as down, and would not fence it. */
        if (action->task == MU_TASK_MIGRATE_TO &&
            mu_state_level(state) >= MU_FEATURE_FROZEN_MIGRATION) {
            return false;
        }
        /* Recovery in place of what was here already. The pending operation does not count. */
        node = mu_state_find_node(state, action->node_id);
        return node && recorded_hold_find(state, node, action->op.resource, true) == MU_HOLD_YES;
    case MU_QUORUM_STOP:
    case MU_QUORUM_DEMOTE:
    case MU_QUORUM_FENCE:
        return false;
    }
    mu_unreachable();
}

/* A meta attribute for all nodes and times, or null. */
static const char *
meta_of(const struct mu_state *state, uint32_t primitive, const char *name)
{
    return state->config && primitive != MU_CONFIG_NONE
               ? mu_lookup_meta(state->config, primitive, state->wall_ms, name)
               : NULL;
}

/* A limit of the clone that contains 'primitive', or null. */
static const char *
clone_limit_of(const struct mu_state *state, uint32_t primitive, const char *name)
{
    const uint32_t at = mu_state_level(state) >= MU_FEATURE_CLONE_LIMITS
                            ? mu_lookup_clone(state->config, primitive)
                            : primitive;

    return meta_of(state, at, name);
}

static int32_t
promoted_max(const struct mu_state *state, uint32_t primitive)
{
    const char *text = clone_limit_of(state, primitive, "promoted-max");

    return mu_value_score(text, 1);
}

static bool
is_stateless(const struct mu_state *state, uint32_t primitive)
{
    return mu_stateless_applies(state->config, primitive, state->wall_ms) &&
           mu_state_level(state) >= MU_FEATURE_STATELESS;
}

/* Tells whether 'node' is a lost voter, whose stateless resources count as stopped. */
static bool
is_lost_stateless(const struct mu_state *state, const struct mu_state_node *node,
                  uint32_t primitive)
{
    return (node->state == MU_NODE_STATE_UNCLEAN || node->state == MU_NODE_STATE_UNKNOWN) &&
           mu_state_is_voter(node) && !mu_state_find_member(state, node->id) &&
           is_stateless(state, primitive);
}

/* The documented meaning of "requires": unless it says otherwise, a resource
 * is started only when every lost node is known to be down. */
static bool
must_wait_for_fencing(const struct mu_state *state, uint32_t primitive)
{
    const char *value = meta_of(state, primitive, "requires");

    return !value || (strcmp(value, "quorum") != 0 &&
                      strcmp(value, "nothing") != 0);
}

/* Only a demote or a stop that succeeded proves that it is not promoted, or the
 * end of its node. What a lost node did last was perhaps seen by nobody. */
static bool
may_be_promoted(const struct mu_state *state, uint32_t primitive,
                const struct mu_state_history *row)
{
    const struct mu_state_node *node = mu_state_find_node(state, row->node_id);

    if (!node || node->state == MU_NODE_STATE_DOWN) {
        return false;
    }
    if (node->state == MU_NODE_STATE_UNCLEAN) {
        if (!state->config->options.fencing_enabled) {
            return false;
        }
        if (must_wait_for_fencing(state, primitive) &&
            mu_evidence_get_activity(state, row) != MU_HOLD_NO) {
            return true;
        }
    }
    for (const struct mu_pending_op *flight = mu_state_next_pending_op(state, node, NULL); flight;
         flight = mu_state_next_pending_op(state, node, flight)) {
        if (flight->task == MU_TASK_PROMOTE && strcmp(flight->op.resource, row->op.resource) == 0) {
            return true;
        }
    }
    return mu_evidence_may_be_promoted(state, row);
}

/* Who was lost, or returns and was not asked yet, or went on while all who are here
 * were away, may have seen messages that nobody else got, and acted on them: that its
 * record names nothing proves nothing. */
static bool
is_record_proof(const struct mu_state *state, const struct mu_state_node *node,
                uint32_t primitive)
{
    if (node->state == MU_NODE_STATE_UNCLEAN) {
        return !must_wait_for_fencing(state, primitive);
    }
    return !node->is_unheard && (node->state != MU_NODE_STATE_PENDING || !node->has_run);
}

/* Whether anything is known of a primitive, or of an instance of it. */
static bool
is_looked_for(const struct mu_state *state, const struct mu_state_node *node,
              const char *id)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const size_t length = strlen(id);

    for (uint32_t at = mu_state_find_first_row(history, id);
         at < history->count && strncmp(history->rows[at].op.resource, id, length) == 0; at++) {
        if (mu_text_is_instance(history->rows[at].op.resource, id)) {
            return true;
        }
    }
    return is_in_set(state, mu_state_find_inactive(state, id), node);
}

bool
mu_safety_is_probed_everywhere(const struct mu_config *config, uint32_t primitive)
{
    if (!config || primitive == MU_CONFIG_NONE) {
        return true;
    }
    if (!config->options.enable_startup_probes) {
        return false;
    }
    return !mu_discovery_is_limited(config, primitive);
}

/* Whether 'node' may run the primitive, or an instance of it, without a word of
 * that on record: what its daemon knew is gone, and no probe has ended. */
static bool
is_unseen(const struct mu_state *state, const struct mu_state_node *node,
          const struct subject *subject)
{
    const struct mu_config *config = state->config;
    uint32_t primitive = subject->primitive;

    if (is_disconnected(node)) {
        return is_remote_unknown(state, node, primitive);
    }
    if (!is_probed_on(state, node, subject) ||
        (is_record_proof(state, node, primitive) &&
         is_looked_for(state, node, config->resources[primitive].id))) {
        return false;
    }
    switch (node->state) {
    case MU_NODE_STATE_DOWN:
        return false;
    case MU_NODE_STATE_UNKNOWN:
        return config->options.fencing_enabled &&
               config->options.startup_fencing;
    case MU_NODE_STATE_UNCLEAN:
        return config->options.fencing_enabled;
    case MU_NODE_STATE_PENDING:
        return node->has_run;
    case MU_NODE_STATE_ACTIVE:
    case MU_NODE_STATE_LEAVING:
    case MU_NODE_STATE_LOST_GRACE:
        return !mu_state_is_left_alone(node);
    }
    mu_unreachable();
}

/* Whether an instance on 'node' is on record as one that may be promoted. */
static bool
has_promoted(const struct mu_state *state, const struct mu_state_node *node,
             uint32_t primitive)
{
    const char *id = state->config->resources[primitive].id;
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    return MU_ANY(row, history->rows, history->count,
                  row->slot == MU_SLOT_LAST && mu_text_is_instance(row->op.resource, id) &&
                      may_be_promoted(state, primitive, row));
}

/* Two databases that both take writes are as bad as one that runs twice: no
 * more are promoted than may be, whatever else a plan could not do first. Where
 * nobody has looked there may be one. */
static bool
promote_is_safe(const struct mu_state *state,
                const struct mu_state_action *action, struct mu_errbuf *err)
{
    const struct subject subject = subject_make(state, action->op.resource);
    uint32_t primitive = subject.primitive;
    int32_t left = promoted_max(state, primitive);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    if (primitive == MU_CONFIG_NONE) {
        return true; /* Removed: it is not promoted any more. */
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot != MU_SLOT_LAST ||
            !mu_text_is_instance(row->op.resource,
                            state->config->resources[primitive].id) ||
            (row->node_id == action->node_id &&
             strcmp(row->op.resource, action->op.resource) == 0) ||
            !may_be_promoted(state, primitive, row)) {
            continue;
        }
        if (--left <= 0) {
            mu_errbuf_set(err, "the resource might be promoted on node \"%s\"",
                          mu_state_find_node(state, row->node_id)->name);
            return false;
        }
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->id != action->node_id && is_unseen(state, node, &subject) &&
            !has_promoted(state, node, primitive) && --left <= 0) {
            mu_errbuf_set(err,
                          "the resource has not been probed on node "
                          "\"%s\" and might be promoted there",
                          node->name);
            return false;
        }
    }
    return true;
}

static bool
may_run_on_many(const struct mu_config *config, const struct subject *subject)
{
    uint32_t primitive = subject->primitive;
    const char *resource = subject->resource;

    if (!config || primitive == MU_CONFIG_NONE) {
        return false;
    }
    if (strcmp(config->resources[primitive].id, resource) != 0) {
        return false; /* A numbered instance is unique. */
    }
    return mu_lookup_clone(config, primitive) != MU_CONFIG_NONE;
}

/* Only its executor starts anything on a remote node. So, unlike that of a lost voter, its
 * record is complete unless it is marked otherwise. */
static bool
disconnected_objects(const struct mu_state *state, const struct mu_state_node *node,
                     const struct subject *subject, struct mu_errbuf *err)
{
    bool is_written_off = node->state == MU_NODE_STATE_UNCLEAN && state->config &&
                          !state->config->options.fencing_enabled;

    if (is_remote_unknown(state, node, subject->primitive) ||
        (!is_written_off && subject_hold(state, node, subject) == MU_HOLD_YES)) {
        mu_errbuf_set(err,
                      "the resource might be active on node \"%s\", which is not connected and "
                      "has not been fenced",
                      node->name);
        return true;
    }
    return false;
}

/* Returns whether what is known of 'node' forbids the start. */
static bool
node_objects(const struct mu_state *state, const struct mu_state_node *node,
             const struct subject *subject, bool is_other, struct mu_errbuf *err)
{
    const struct mu_config *config = state->config;
    uint32_t primitive = subject->primitive;
    bool needs_fencing = !config || config->options.fencing_enabled;
    enum mu_hold hold;

    if (node->state == MU_NODE_STATE_DOWN || (is_other && may_run_on_many(config, subject)) ||
        is_lost_stateless(state, node, primitive)) {
        return false;
    }
    if (is_disconnected(node)) {
        return disconnected_objects(state, node, subject, err);
    }
    hold = subject_hold(state, node, subject);
    /* As in the plan, the record of a numbered instance is the probe of an anonymous clone. */
    if (hold == MU_HOLD_UNKNOWN && may_run_on_many(config, subject) &&
        mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY &&
        !mu_evidence_find_last_op(state, node->id, subject->resource) &&
        is_looked_for(state, node, subject->resource)) {
        hold = MU_HOLD_NO;
    }
    if (node->state == MU_NODE_STATE_UNKNOWN) {
        if (needs_fencing && config && config->options.startup_fencing) {
            mu_errbuf_set(err, "the state of node \"%s\" is unknown",
                          node->name);
            return true;
        }
        return false;
    }
    if (node->state == MU_NODE_STATE_UNCLEAN) {
        /* What is recorded of it is what was agreed; it may have seen more
         * before it was lost, and acted on it. */
        if (needs_fencing && (hold != MU_HOLD_NO ||
                              must_wait_for_fencing(state, primitive))) {
            mu_errbuf_set(err,
                          "the resource might be active on node \"%s\", "
                          "which has not been fenced",
                          node->name);
            return true;
        }
        return false;
    }
    if (hold == MU_HOLD_YES && is_other) {
        mu_errbuf_set(err, "the resource is active on node \"%s\"", node->name);
        return true;
    }
    /* One that left in order ran nothing but what is recorded. */
    if ((hold == MU_HOLD_UNKNOWN ||
         !is_record_proof(state, node, primitive)) &&
        !mu_state_is_left_alone(node) &&
        (node->state != MU_NODE_STATE_PENDING || node->has_run) &&
        is_probed_on(state, node, subject)) {
        mu_errbuf_set(err, "the resource has not been probed on node \"%s\"",
                      node->name);
        return true;
    }
    return false;
}

/* Returns whether 'node' might run an instance from the time when the clone 'id' was unique. */
static bool
runs_numbered(const struct mu_state *state, const struct mu_state_node *node, const char *id)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const size_t length = strlen(id);

    for (uint32_t at = mu_state_find_first_row(history, id);
         at < history->count && strncmp(history->rows[at].op.resource, id, length) == 0; at++) {
        const char *name = history->rows[at].op.resource;

        if (name[length] == ':' && mu_safety_hold(state, node, name) == MU_HOLD_YES) {
            return mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY;
        }
    }
    return false;
}

/* A clone may have fewer instances than there are nodes: what each of the others
 * holds, or may hold unseen, counts. */
static bool
is_clone_full(const struct mu_state *state,
              const struct mu_state_action *action, const struct subject *subject,
              struct mu_errbuf *err)
{
    const char *text = clone_limit_of(state, subject->primitive, "clone-max");
    int32_t left;

    if (!may_run_on_many(state->config, subject) || !text ||
        mu_text_parse_score(text, &left) < 0) {
        return false;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        enum mu_hold hold = subject_hold(state, node, subject);

        if (node->id == action->node_id || node->state == MU_NODE_STATE_DOWN ||
            (hold != MU_HOLD_YES && !is_unseen(state, node, subject) &&
             !runs_numbered(state, node, subject->resource)) ||
            is_lost_stateless(state, node, subject->primitive)) {
            continue;
        }
        if (node->state == MU_NODE_STATE_UNCLEAN &&
            !state->config->options.fencing_enabled) {
            continue;
        }
        if (--left <= 0) {
            mu_errbuf_set(err,
                          "the clone might exceed its instance limit, because "
                          "an instance might be active on node \"%s\"",
                          node->name);
            return true;
        }
    }
    return false;
}

/* A change of globally-unique renames the instances of a resource, and no plan orders the stop of
 * the old ones before the start of the new ones. Lost nodes are left to node_objects(). */
static bool
runs_under_former_name(const struct mu_state *state, const char *resource, struct mu_errbuf *err)
{
    for (uint32_t i = 0; i < state->removed_count; i++) {
        const char *name = state->removed[i].resource;
        const struct mu_state_node *node;

        /* Exactly one of the two names must be the other with a number. */
        if (mu_text_is_instance(name, resource) == mu_text_is_instance(resource, name) ||
            mu_state_level(state) < MU_FEATURE_NUMBERED_HISTORY) {
            continue;
        }
        node = MU_FIND(one, state->nodes, state->nodes_count,
                       one->state != MU_NODE_STATE_DOWN && one->state != MU_NODE_STATE_UNCLEAN &&
                           one->state != MU_NODE_STATE_UNKNOWN &&
                           mu_safety_hold(state, one, name) == MU_HOLD_YES);
        if (node) {
            mu_errbuf_set(err, "the former instance \"%s\" might be active on node \"%s\"", name,
                          node->name);
            return true;
        }
    }
    return false;
}

static bool
start_is_safe(const struct mu_state *state,
              const struct mu_state_action *action, struct mu_errbuf *err)
{
    struct subject subject;

    if (strcmp(action->agent.class_name, "stonith") == 0) {
        return true; /* Only a registration; several do no harm. */
    }
    if (mu_remotes_find_by_connection(state, action->op.resource) &&
        mu_remotes_is_connection(state, &action->agent)) {
        return true; /* The remote node itself cuts off the former executor. */
    }
    if (mu_unproven_find_block(state, 0, action->op.resource)) {
        mu_errbuf_set(err, "resource \"%s\" is blocked by a failed stop", action->op.resource);
        return false;
    }
    subject = subject_make(state, action->op.resource);
    return !MU_ANY(node, state->nodes, state->nodes_count,
                   node_objects(state, node, &subject, node->id != action->node_id, err)) &&
           !is_clone_full(state, action, &subject, err) &&
           !(state->config && state->config->options.stop_removed_resources &&
             runs_under_former_name(state, action->op.resource, err));
}

bool
mu_safety_may_run(const struct mu_state *state, const char *resource,
                  const struct mu_state_node *except)
{
    const bool ignores_lost = except && except->state == MU_NODE_STATE_UNCLEAN &&
                              mu_remotes_is_unfenced_guest(state, except);
    struct subject subject = subject_make(state, resource);

    subject.is_probed_in_part = false; /* Callers decide once, and no probe might follow. */
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        enum mu_hold hold;

        if (node == except || node->state == MU_NODE_STATE_DOWN ||
            (ignores_lost && node->state == MU_NODE_STATE_UNCLEAN)) {
            continue;
        }
        hold = subject_hold(state, node, &subject);
        if (hold == MU_HOLD_YES ||
            (hold == MU_HOLD_UNKNOWN && subject.primitive != MU_CONFIG_NONE &&
             is_unseen(state, node, &subject))) {
            return true;
        }
    }
    return false;
}

bool
mu_safety_awaits_voter(const struct mu_state *state, const char *resource)
{
    struct subject subject = subject_make(state, resource);

    if (!subject.is_probed_in_part || mu_state_level(state) < MU_FEATURE_UNPROBED_HOST) {
        return false;
    }
    subject.is_probed_everywhere = true; /* The plan has no probes for these nodes. */
    return MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_is_voter(node) && node->state != MU_NODE_STATE_ACTIVE &&
                      node->state != MU_NODE_STATE_LEAVING &&
                      subject_hold(state, node, &subject) == MU_HOLD_UNKNOWN &&
                      is_unseen(state, node, &subject) &&
                      !mu_discovery_is_disabled(state->config, subject.primitive, node->name));
}

/* Returns a meta attribute of the primitive or of its nearest parent that has it, or null. */
static const char *
own_meta_of(const struct mu_state *state, uint32_t primitive, const char *name)
{
    const struct mu_rule_input input = {.now_ms = state->wall_ms};
    const struct mu_config_resource *resources = state->config->resources;
    const char *value = NULL;

    for (uint32_t at = primitive; !value && at != MU_CONFIG_NONE; at = resources[at].parent) {
        value = mu_config_lookup(&resources[at].meta, name, &input, NULL);
    }
    return value;
}

/* Disregards the defaults and the maintenance mode, which say nothing about one resource. */
static bool
is_itself_unmanaged(const struct mu_state *state, uint32_t primitive)
{
    return !mu_value_bool(own_meta_of(state, primitive, "is-managed"), true) ||
           mu_value_bool(own_meta_of(state, primitive, "maintenance"), false);
}

/* This is how "muster unprotect" makes the cluster forget a service that keeps running. No node can
 * start a second instance of it. */
static bool
is_given_up(const struct mu_state *state, const char *resource, uint32_t primitive)
{
    return !mu_safety_is_managed(state, resource) && is_itself_unmanaged(state, primitive) &&
           MU_ALL(node, state->nodes, state->nodes_count,
                  mu_discovery_is_banned(state->config, primitive, node->name));
}

bool
mu_safety_is_undiscoverable(const struct mu_state *state, const struct mu_state_node *node,
                            const char *resource)
{
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);
    struct mu_params_context at = {.config = state->config,
                                   .resource = mu_state_find_primitive(state->config, resource),
                                   .now_ms = state->wall_ms};
    struct mu_arena arena;
    bool is_forbidden;

    if (!last || mu_evidence_get_activity(state, last) != MU_HOLD_YES ||
        at.resource == MU_CONFIG_NONE || mu_state_level(state) < MU_FEATURE_UNDISCOVERED ||
        !mu_discovery_is_limited(state->config, at.resource)) {
        return false;
    }
    mu_arena_init(&arena, SCRATCH_SIZE_MAX);
    at.node = mu_state_node_status(state, node->id, &arena);
    is_forbidden = mu_discovery_forbids_probe(&at);
    mu_arena_done(&arena);
    return is_forbidden && !is_given_up(state, resource, at.resource);
}

/* A ban without discovery is also the remedy for an agent that fails on a node, or that mistakes
 * the instance of another node for its own. An anonymous clone has such instances in any case. */
static bool
is_record_credible(const struct mu_state *state, const struct mu_state_node *node,
                   const char *resource)
{
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);

    return !mu_evidence_is_failure(last) && !mu_evidence_has_exited(state, last) &&
           (strcmp(last->op.name, "monitor") != 0 || mu_evidence_may_be_promoted(state, last) ||
            mu_hidden_is_unverified(state, last) || mu_hidden_is_one_of_many(state, resource) ||
            !mu_safety_may_run(state, resource, node));
}

bool
mu_safety_must_keep_history(const struct mu_state *state, const struct mu_state_node *node,
                            const char *resource)
{
    if (mu_removed_is_unconfigured(state, resource) || mu_hidden_has_former_name(state, resource) ||
        mu_waiver_applies(state, node, mu_state_find_primitive(state->config, resource))) {
        return mu_safety_hold(state, node, resource) == MU_HOLD_YES;
    }
    return mu_safety_is_undiscoverable(state, node, resource) &&
           is_record_credible(state, node, resource);
}

bool
mu_safety_holds_any(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const struct mu_pending_op *flight = NULL;
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((flight = mu_state_next_pending_op(state, node, flight))) {
        if (flight->task != MU_TASK_MONITOR) {
            return true;
        }
    }
    for (uint32_t i = 0; i < history->count; i++) {
        if (history->rows[i].slot == MU_SLOT_LAST &&
            mu_evidence_get_activity(state, &history->rows[i]) == MU_HOLD_YES) {
            return true;
        }
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        if (strcmp(state->pending_ops[i].migrate_target, node->name) == 0) {
            return true;
        }
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (*row->migrate_target && strcmp(row->migrate_target, node->name) == 0 &&
            mu_safety_hold(state, node, row->op.resource) == MU_HOLD_YES) {
            return true;
        }
    }
    return false;
}

bool
mu_safety_may_release(const struct mu_state *state,
                      const struct mu_state_action *action,
                      struct mu_errbuf *err)
{
    const struct mu_state_node *node =
        mu_state_find_node(state, action->node_id);

    if (!node || (node->state != MU_NODE_STATE_ACTIVE &&
                  node->state != MU_NODE_STATE_LEAVING)) {
        mu_errbuf_set(err, "node \"%s\" is not %s", node ? node->name : "(unknown)",
                      node && node->is_remote ? "connected" : "an active member");
        return false;
    }
    for (const struct mu_pending_op *flight = mu_state_next_pending_op(state, node, NULL); flight;
         flight = mu_state_next_pending_op(state, node, flight)) {
        if (strcmp(flight->op.resource, action->op.resource) == 0) {
            mu_errbuf_set(err,
                          "another operation of resource \"%s\" is in "
                          "progress on node \"%s\"",
                          action->op.resource, node->name);
            return false;
        }
    }
    if (!needs_quorum(action->task)) {
        return true;
    }
    if (!has_quorum_for(state, action)) {
        mu_errbuf_set(err, "the partition has no quorum");
        return false;
    }
    if (action->task == MU_TASK_PROMOTE) {
        return promote_is_safe(state, action, err);
    }
    return action->task != MU_TASK_START || start_is_safe(state, action, err);
}

bool
mu_safety_may_begin(const struct mu_state *state, const struct mu_pending_op *flight)
{
    const struct mu_state_action action = {.task = flight->task,
                                           .op.resource = flight->op.resource,
                                           .agent = flight->agent,
                                           .node_id = flight->node_id};
    struct mu_errbuf err;

    if (needs_quorum(flight->task) && !has_quorum_for(state, &action)) {
        return false;
    }
    if (!state->config ||
        (state->config->options.fencing_enabled &&
         (flight->task != MU_TASK_START ||
          !is_stateless(state, mu_state_find_primitive(state->config, flight->op.resource))))) {
        return true;
    }
    return flight->task == MU_TASK_PROMOTE
               ? promote_is_safe(state, &action, &err)
               : flight->task != MU_TASK_START || start_is_safe(state, &action, &err);
}

static bool
is_maintenance_mode(const struct mu_state *state)
{
    struct mu_config_options options = {0};

    if (state->config) {
        mu_config_options_at(state->config, state->wall_ms, &options, NULL);
    }
    return options.maintenance_mode;
}

bool
mu_safety_is_managed(const struct mu_state *state, const char *resource)
{
    uint32_t primitive = mu_state_resolve_id(state, resource);
    const char *value = meta_of(state, primitive, "is-managed");
    const char *maintenance = meta_of(state, primitive, "maintenance");
    const bool is_exempt = maintenance && mu_state_level(state) < MU_FEATURE_MAINTENANCE_MODE;

    return mu_value_bool(value, true) && !mu_value_bool(maintenance, false) &&
           (is_exempt || !is_maintenance_mode(state));
}

/* A clone without instances is never probed. */
static bool
has_instances(const struct mu_state *state, uint32_t primitive)
{
    return mu_lookup_clone_max(state->config, primitive, state->wall_ms) != 0 ||
           mu_state_level(state) < MU_FEATURE_CLONE_LIMITS;
}

/* With limited discovery, only the plan knows. */
static bool
is_probe_expected(const struct mu_state *state, uint32_t primitive,
                  const struct mu_state_node *node)
{
    if (mu_safety_is_probed_everywhere(state->config, primitive)) {
        return has_instances(state, primitive);
    }
    return mu_state_level(state) >= MU_FEATURE_UNDISCOVERED &&
           MU_ANY(action, state->actions, state->actions_count,
                  action->node_id == node->id && mu_state_is_probe(action) &&
                      action->run != MU_RUN_DONE &&
                      mu_text_is_instance(action->op.resource,
                                          state->config->resources[primitive].id));
}

/* Returns a resource that may run on 'node' without anybody knowing, or null. Also
 * what is not managed must be known: it may be managed again while nobody is there
 * to ask. */
static const char *
unseen_find(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config *config = state->config;

    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        if (resource->kind == MU_RESOURCE_PRIMITIVE &&
            resource->agent_class != MU_AGENT_FENCE &&
            is_probe_required(state, i, node) &&
            !is_looked_for(state, node, resource->id) &&
            is_probe_expected(state, i, node)) {
            return resource->id;
        }
    }
    return NULL;
}

/* The constraints of each resource are read once, not once for each node. */
void
mu_safety_keep_probed(const struct mu_state *state, bool *is_probed)
{
    const struct mu_config *config = state->config;
    struct mu_node_set asked = {0};

    for (uint32_t k = 0; k < state->nodes_count; k++) {
        if (is_probed[k]) {
            mu_node_set_add(&asked, k);
        }
    }
    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const struct mu_state_inactive *set;
        struct mu_node_set rest;

        if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class == MU_AGENT_FENCE ||
            resource->remote_node != MU_CONFIG_NONE ||
            !mu_safety_is_probed_everywhere(config, i) || !has_instances(state, i)) {
            continue;
        }
        set = mu_state_find_inactive(state, resource->id);
        rest = set ? mu_node_set_subtract(&asked, &set->nodes) : asked;
        MU_NODE_SET_FOREACH (k, &rest) {
            is_probed[k] = is_probed[k] && (is_looked_for(state, &state->nodes[k], resource->id) ||
                                            !is_probe_required(state, i, &state->nodes[k]));
        }
    }
}

static bool
is_in_maintenance(const struct mu_state *state,
                  const struct mu_state_node *node)
{
    return mu_safety_is_said_of(state, node, "maintenance");
}

/* Who leaves waits for its runs, unless their ends cannot be recorded: then they are
 * looked into when it comes back. */
static bool
are_runs_awaited(const struct mu_state *state)
{
    return state->is_complete && !is_maintenance_mode(state);
}

/* Returns a resource that a live migration may have brought to 'node', and that is managed or
 * not, as asked; or null. The node's own history does not show it. */
static const char *
arrival_find(const struct mu_state *state, const struct mu_state_node *node, bool is_for_managed)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    for (uint32_t i = 0; mu_state_level(state) >= MU_FEATURE_RULES_0_3 && i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_LAST && is_arriving(state, node, row->op.resource, row) &&
            mu_safety_is_managed(state, row->op.resource) == is_for_managed) {
            return row->op.resource;
        }
    }
    return NULL;
}

/* Returns the probe of a resource that might still be migrating away from that node, or null. After
 * a restart of all daemons, only the end of the probe reveals such a migration. */
static const struct mu_pending_op *
unreported_migration_find(const struct mu_state *state)
{
    struct mu_arena arena;
    struct mu_earlier_meta allow_migrate = {.arena = &arena, .name = "allow-migrate"};
    const struct mu_pending_op *found;

    if (!state->config || mu_state_level(state) < MU_FEATURE_UNREPORTED_MIGRATION) {
        return NULL;
    }
    mu_arena_init(&arena, SCRATCH_SIZE_MAX);
    found = MU_FIND(probe, state->pending_ops, state->pending_ops_count,
                    probe->task == MU_TASK_MONITOR && probe->op.interval_ms == 0 &&
                        mu_earlier_was_meta_true(state, &allow_migrate, probe->op.resource));
    mu_arena_done(&arena);
    return found;
}

static bool
are_removed_resources_managed(const struct mu_state *state)
{
    const struct mu_rule_input input = {.now_ms = state->wall_ms};
    const struct mu_config_blocks *defaults = &state->config->resource_defaults;
    struct mu_config_options options = {0};

    mu_config_options_at(state->config, state->wall_ms, &options, NULL);
    return options.stop_removed_resources &&
           mu_value_bool(mu_config_lookup(defaults, "is-managed", &input, NULL), true) &&
           !mu_value_bool(mu_config_lookup(defaults, "maintenance", &input, NULL), false);
}

/* Returns whether the cluster stops the active 'resource' before its node leaves. */
static bool
is_stopped_at_shutdown(const struct mu_state *state, const struct mu_state_node_history *history,
                       const char *resource)
{
    const struct mu_config *config = state->config;
    const uint32_t own = mu_state_find_primitive(config, resource);

    if (config && own == MU_CONFIG_NONE && mu_state_level(state) >= MU_FEATURE_LEFT_BEHIND &&
        !are_removed_resources_managed(state)) {
        return false;
    }
    return mu_safety_is_managed(state, resource) &&
           (mu_state_level(state) < MU_FEATURE_VOLUMES ||
            !MU_ANY(row, history->rows, history->count,
                    row->slot == MU_SLOT_LAST &&
                        mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
                        mu_mounted_depends_on(
                            config, mu_state_find_primitive(config, row->op.resource), own) &&
                        !mu_safety_is_managed(state, row->op.resource)));
}

bool
mu_safety_may_leave(const struct mu_state *state,
                    const struct mu_state_node *node, struct mu_errbuf *err)
{
    const char *unseen = unseen_find(state, node);
    const char *arrival = arrival_find(state, node, true);
    const struct mu_pending_op *probe;
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];

        if (flight->node_id == node->id) {
            mu_errbuf_set(err,
                          "an operation of resource \"%s\" is in progress "
                          "on the node",
                          flight->op.resource);
            return false;
        }
    }
    if (is_in_maintenance(state, node) && !unseen) {
        return true; /* People look after what runs there. */
    }
    if (mu_safety_has_runs(state, node->id) && are_runs_awaited(state)) {
        mu_errbuf_set(err, "job tasks are still running on the node");
        return false;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_LAST &&
            strcmp(row->agent.class_name, "stonith") != 0 &&
            mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
            is_stopped_at_shutdown(state, history, row->op.resource)) {
            mu_errbuf_set(err, "resource \"%s\" is still active on the node",
                          row->op.resource);
            return false;
        }
    }
    if (arrival) {
        mu_errbuf_set(err, "resource \"%s\" might have migrated to the node", arrival);
        return false;
    }
    probe = unreported_migration_find(state);
    if (probe) {
        mu_errbuf_set(err,
                      "resource \"%s\" is still being probed on another node, and might be "
                      "migrating from there",
                      probe->op.resource);
        return false;
    }
    if (unseen) {
        mu_errbuf_set(err, "resource \"%s\" has not been probed on the node",
                      unseen);
        return false;
    }
    return true;
}

bool
mu_safety_holds_back(const struct mu_state *state, const struct mu_state_action *action,
                     struct mu_errbuf *why)
{
    const struct mu_state_node *node;

    if (action->run != MU_RUN_HELD || state->is_plan_dropped) {
        return false;
    }
    if (action->kind == MU_ACTION_RESOURCE) {
        return !mu_safety_may_release(state, action, why);
    }
    node = mu_state_find_node(state, action->node_id);
    return node && !mu_safety_may_leave(state, node, why);
}

bool
mu_safety_is_left_alone(const struct mu_state *state,
                        const struct mu_state_node *node)
{
    bool is_all = is_in_maintenance(state, node);
    bool is_any = mu_safety_has_runs(state, node->id);
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    if (is_any && !is_all && are_runs_awaited(state)) {
        return false;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot != MU_SLOT_LAST ||
            strcmp(row->agent.class_name, "stonith") == 0 ||
            mu_evidence_get_activity(state, row) != MU_HOLD_YES) {
            continue;
        }
        if (!is_all && is_stopped_at_shutdown(state, history, row->op.resource)) {
            return false;
        }
        /* A connection ends with its daemon. */
        is_any |= mu_state_level(state) < MU_FEATURE_LEFT_BEHIND ||
                  !mu_remotes_find_by_connection(state, row->op.resource);
    }
    if (arrival_find(state, node, true)) {
        return is_all;
    }
    return is_any || arrival_find(state, node, false);
}

bool
mu_safety_is_said_of(const struct mu_state *state, const struct mu_state_node *node,
                     const char *attribute)
{
    const struct mu_rule_input input = {.now_ms = state->wall_ms};
    const struct mu_config_node *configured =
        state->config ? mu_config_find_node(state->config, node->name) : NULL;
    const char *value = mu_state_get_attribute(node, attribute);

    if (!value && configured) {
        value = mu_config_lookup(&configured->attributes, attribute, &input, NULL);
    }
    return mu_value_bool(value, false);
}

bool
mu_safety_has_runs(const struct mu_state *state, uint32_t node_id)
{
    return MU_ANY(run, state->jobs.runs, state->jobs.runs_count,
                  run->node_id == node_id && !mu_update_is_command_job(&state->jobs.update, run->job) &&
                      !(mu_job_health_is_abandoned(&state->jobs, run) &&
                        mu_state_level(state) >= MU_FEATURE_PROCEDURE));
}
