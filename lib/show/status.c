/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "model/attribute_mark.h"
#include "model/failure_mark.h"
#include "procedure/procedure_inspect.h"
#include "replica/old_reason.h"
#include "replica/safety.h"
#include "show/show.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/monitor.h"
#include "model/names.h"
#include "model/params.h"
#include "replica/evidence.h"
#include "replica/fence.h"
#include "replica/remotes.h"
#include "show/hazard.h"
#include "show/health.h"
#include "show/history_index.h"
#include "show/job_status.h"
#include "show/remote.h"
#include "show/replication.h"
#include "show/self_fencing.h"
#include "show/update.h"
#include "whatif/verdict.h"

struct build {
    const struct mu_status_context *sight;
    struct mu_tree tree; /* Empty without a configuration. */
    struct mu_arena *arena;
    struct mu_history_index *histories;
    uint32_t *listed_for; /* By node: the last call of places_build() that has listed it. */
    const struct mu_procedure_work *work; /* By node. */
    bool is_paused;       /* The fencing of remote nodes. */
    int64_t fenced_ms;    /* The newest fencing of a node that is still down, or 0. */
    mu_replications replicas;
    json_t *down; /* See show/health.h. */
    const struct mu_leases *leases; /* Null: self-fencing is off. */
};

struct since {
    int64_t ms;      /* 0: unknown. */
    bool is_inexact; /* A probe has found the state then; it can be older. */
};

/* A fencing stops resources without a result, so older results prove nothing about that time. */
static struct since
stopped_since(const struct build *build, const struct mu_tree_item *item)
{
    const struct mu_history_summary all = mu_history_index_find(build->histories, item->resource);

    return all.changed_ms != 0 && all.changed_ms < build->fenced_ms
               ? (struct since){build->fenced_ms, true}
               : (struct since){all.changed_ms, all.is_probe};
}

/* Returns when the pending operation of 'item' on 'node' was released, or 0. */
static int64_t
pending_since_ms(const struct mu_state *state, const struct mu_state_node *node,
                 const struct mu_tree_item *item)
{
    const struct mu_pending_op *one = NULL;

    while ((one = mu_state_next_pending_op(state, node, one))) {
        if (mu_text_equal(one->op.resource, item->resource) &&
            mu_text_equal(one->op.name, item->pending)) {
            return one->released_wall_ms;
        }
    }
    return 0;
}

/* When an instance got the state that is shown. The source of the time is that of the state: the
 * loss of its node, a pending operation, a failure, or else the newest result that is not a
 * recurring one. */
static struct since
since_of(const struct build *build, const struct mu_tree_item *item)
{
    const struct mu_state *state = build->sight->state;
    const struct mu_state_node *place = NULL;
    const struct mu_state_history *last;

    for (uint32_t i = 0; i < item->nodes_count && !place; i++) {
        place = mu_state_find_node_by_name(
            state, build->sight->snapshot->status->nodes[item->nodes[i]].name);
    }
    if (item->is_unknown) {
        bool is_lost = place && (place->state == MU_NODE_STATE_UNCLEAN ||
                                 place->state == MU_NODE_STATE_LOST_GRACE);

        return (struct since){is_lost ? place->since_ms : 0, false};
    }
    if (!place) {
        return stopped_since(build, item);
    }
    if (mu_health_is_in_transition(item) ||
        (item->pending && mu_names_is_among(item->pending, "promote demote"))) {
        return (struct since){pending_since_ms(state, place, item), false};
    }
    if (item->is_failed) {
        last = mu_state_find_history(
            state, &(struct mu_state_history){
                       .node_id = place->id, .op.resource = item->resource, .slot = MU_SLOT_FAILURE});
        return (struct since){last ? last->changed_ms : 0, false};
    }
    last = mu_evidence_find_last_op(state, place->id, item->resource);
    return last ? (struct since){last->changed_ms, mu_text_equal(last->op.name, "monitor")}
                : (struct since){0};
}

/* Each replica of a bundle has resources of its own, so they correspond by their part. */
static bool
is_same_member(const struct mu_tree_item *one, const struct mu_tree_item *other)
{
    return one->part == other->part && (one->part != MU_TREE_PART_NONE || one->index == other->index);
}

/* A group has its state since the last change of a member. A clone or bundle has its 'role' as long
 * as its oldest instance in that role; the last member of an instance completes it. */
static struct since
container_since(const struct build *build, const struct mu_tree_item *item,
                const struct mu_tree_item *const *rows, uint32_t count, enum mu_role role)
{
    const bool is_replicated = item->kind != MU_RESOURCE_GROUP && role > MU_ROLE_STOPPED;
    const struct mu_tree_item *chosen = NULL;
    struct since since = {0};

    for (uint32_t i = count; i-- > 0;) {
        struct since its;

        if (!rows[i]->resource ||
            (is_replicated &&
             (rows[i]->role != role || (chosen && !is_same_member(rows[i], chosen))))) {
            continue;
        }
        its = since_of(build, rows[i]);
        if (its.ms != 0 && (!chosen || (is_replicated ? its.ms < since.ms : its.ms > since.ms))) {
            chosen = rows[i];
            since = its;
        }
    }
    return since;
}

/* Before a cold start only the stored configuration is known. */
static bool
is_waiting(const struct mu_status_context *sight)
{
    return sight->awaited && sight->phase != MU_CORE_ACTIVE;
}

static const char *
or_null(const char *text)
{
    return text && *text ? text : NULL;
}

/* Takes the reference to 'fields'. */
static void
fields_add(json_t *object, json_t *fields)
{
    (void)json_object_update(object, fields);
    json_decref(fields);
}

/* Never shows an outdated verdict. A 'survives' that has been a string stays one. */
static json_t *
verdict_build(const struct mu_status_context *sight, const json_t *down, struct mu_arena *arena)
{
    const struct mu_resilience_answer *outlook = sight->outlook;
    bool is_live = sight->snapshot && sight->phase == MU_CORE_ACTIVE &&
                   !sight->trouble && !sight->is_lease_expired;
    bool is_current = is_live && outlook && outlook->is_current;
    const char *fault =
        is_live ? mu_verdict_find_current_fault(arena, sight->snapshot, sight->plan) : NULL;

    /* The audit assumes that a recovery succeeds, so it can miss an outage. */
    if (is_current && outlook->tolerates > 0 && json_array_size(down) > 0) {
        fault = mu_text_make(arena, "resource %s is already down",
                             json_string_value(json_array_get(down, 0)));
    } else if (is_current) {
        return json_pack("{s:I, s:o*, s:s, s:s}", "tolerates", (json_int_t)outlook->tolerates,
                         "tolerance_unverified", outlook->is_unverified ? json_true() : NULL,
                         "verdict", mu_show_clean(mu_arena_strdup(arena, outlook->text)),
                         "survives",
                         mu_show_clean(mu_arena_strdup(arena, outlook->figure)));
    }
    if (fault) {
        return json_pack("{s:i, s:s, s:s}", "tolerates", 0, "verdict",
                         mu_verdict_format_no_tolerance(arena, fault), "survives",
                         /* Frozen: programs compare this value; 'verdict' is displayed. */
                         "survives the loss of no node");
    }
    return json_pack("{s:n, s:n, s:s?}", "tolerates", "verdict", "survives",
                     outlook ? "survives an unknown number of node failures" : NULL);
}

static json_t *
cluster_build(const struct mu_status_context *sight, const struct mu_leases *leases, const json_t *down,
              struct mu_arena *arena)
{
    const struct mu_state *state = sight->state;
    struct mu_config_options options = {0};
    const char *name;
    json_t *cluster;
    const struct mu_revision *newest =
        state ? mu_revision_newest(state) : NULL;

    if (sight->snapshot) {
        mu_config_options_at(sight->snapshot->config, sight->wall_ms, &options,
                             NULL);
    }
    name = options.cluster_name ? options.cluster_name : sight->cluster_name;
    cluster = json_pack(
        "{s:s?, s:s?, s:b, s:s?, s:s?, s:b, s:b, s:b, s:s?, s:s, "
        "s:{s:o, s:s?, s:s?}}",
        "name", name, "waiting_for", sight->awaited, "quorate",
        sight->is_quorate ? 1 : 0, "coordinator",
        mu_show_node(state, sight->coordinator), "revision",
        state ? mu_show_revision_name(state, arena, true) : NULL, "maintenance",
        options.maintenance_mode ? 1 : 0, "fencing_enabled",
        !sight->snapshot || options.fencing_enabled, "idle",
        sight->is_idle ? 1 : 0, "local", mu_show_node(state, sight->node_id),
        "version", PACKAGE_VERSION, "changed", "at",
        mu_show_time(newest ? newest->author.wall_ms : 0), "by",
        newest ? or_null(newest->author.user) : NULL, "message",
        newest ? or_null(mu_revision_message(arena, &newest->author)) : NULL);
    fields_add(cluster, verdict_build(sight, down, arena));
    fields_add(cluster, mu_hazard_build_audit_facts(sight, arena));
    if (state && mu_state_epoch_generation(state->epoch) != 0) {
        (void)json_object_set_new(
            cluster, "generation", json_integer((json_int_t)mu_state_epoch_generation(state->epoch)));
    }
    if (state && state->is_forced && state->members_count < mu_state_count_voters(state)) {
        (void)json_object_set_new(cluster, "forced", json_true());
    }
    (void)json_object_set_new(cluster, "self_fencing",
                              mu_self_fencing_cluster_json(leases, state, arena));
    (void)json_object_set_new(cluster, "remote_fencing_paused",
                              json_boolean(state && mu_show_remote_diagnose_fence_pause(state, arena).message));
    return cluster;
}

static const char *
node_reason(const struct mu_status_context *sight, const struct mu_state_node *node,
            const struct mu_plan_node *planned)
{
    if (planned && planned->is_standby_on_fail) {
        return "in standby after a resource failure (on-fail=standby)";
    }
    if (!node) {
        return "configured, but not in the Corosync node list";
    }
    if (!mu_state_is_voter(node)) {
        return mu_show_remote_reason(sight, node);
    }
    switch (node->state) {
    case MU_NODE_STATE_UNKNOWN:
        return "has not joined yet";
    case MU_NODE_STATE_PENDING:
        return "synchronizing the cluster state";
    case MU_NODE_STATE_ACTIVE:
        return NULL;
    case MU_NODE_STATE_LEAVING:
        return "shutting down, moving its resources";
    case MU_NODE_STATE_LOST_GRACE:
        return "musterd is not responding, resources keep running";
    case MU_NODE_STATE_UNCLEAN:
        return "its resources might still be running";
    case MU_NODE_STATE_DOWN:
        return node->was_fenced ? NULL : "shut down cleanly";
    }
    return NULL;
}

static json_t *
attributes_json(const struct mu_state_node *node, struct mu_arena *arena)
{
    json_t *attributes = json_object();

    for (uint32_t i = 0; node && i < node->attributes_count; i++) {
        if (mu_failure_mark_is_name(node->attributes[i].name) ||
            mu_attribute_mark_get_subject(node->attributes[i].name)) {
            continue;
        }
        (void)json_object_set_new(
            attributes, node->attributes[i].name,
            json_string(mu_show_clean(
                mu_arena_strdup(arena, node->attributes[i].value))));
    }
    return attributes;
}

/* Attributes of a node that wait before they count (null: removed then); null when
 * none does. */
static json_t *
waiting_json(const struct mu_state *state, uint32_t node_id, struct mu_arena *arena)
{
    json_t *waiting = NULL;

    for (uint32_t i = 0; i < state->damped_count; i++) {
        const struct mu_state_damped *one = &state->damped[i];

        if (one->node_id != node_id) {
            continue;
        }
        waiting = waiting ? waiting : json_object();
        (void)json_object_set_new(
            waiting, one->name,
            one->has_value
                ? json_string(mu_show_clean(mu_arena_strdup(arena, one->value)))
                : json_null());
    }
    return waiting;
}

/* Returns the values of a node's marks by attribute, or null if it has none. */
static json_t *
attribute_options_json(const struct mu_state_node *node)
{
    json_t *options = NULL;

    for (uint32_t i = 0; i < node->attributes_count; i++) {
        const char *name = mu_attribute_mark_get_subject(node->attributes[i].name);

        if (name) {
            options = options ? options : json_object();
            (void)json_object_set_new(options, name, json_string(node->attributes[i].value));
        }
    }
    return options;
}

/* Members by id, then remote nodes by name. */
static int
node_cmp(const void *a, const void *b)
{
    const struct mu_state_node *x = a;
    const struct mu_state_node *y = b;

    if (mu_state_is_voter(x) != mu_state_is_voter(y)) {
        return mu_state_is_voter(x) ? -1 : 1;
    }
    return mu_state_is_voter(x) ? (x->id > y->id) - (x->id < y->id)
                                : mu_text_natural_cmp(x->name, y->name);
}

json_t *
mu_show_nodes(const struct mu_status_context *sight, struct mu_arena *scratch)
{
    const struct mu_state *state = sight->state;
    uint32_t count = state ? state->nodes_count : 0;
    struct mu_state_node *sorted = mu_arena_new(scratch, struct mu_state_node, count + 1);
    json_t *nodes = json_array();

    for (uint32_t i = 0; i < count; i++) {
        sorted[i] = state->nodes[i];
    }
    qsort(sorted, count, sizeof(*sorted), node_cmp);
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_state_node *node = &sorted[i];
        bool is_member = node->state == MU_NODE_STATE_ACTIVE ||
                         node->state == MU_NODE_STATE_LEAVING ||
                         node->state == MU_NODE_STATE_PENDING;

        (void)json_array_append_new(
            nodes, json_pack("{s:s, s:I, s:s, s:b, s:s, s:o, s:o*, s:o*}", "name", node->name, "id",
                             (json_int_t)node->id, "kind", mu_show_remote_kind(node), "member",
                             is_member ? 1 : 0, "state",
                             mu_state_node_word(node->state), "attributes",
                             attributes_json(node, scratch), "waiting",
                             waiting_json(state, node->id, scratch), "attribute_options",
                             attribute_options_json(node)));
    }
    return json_pack("{s:s?, s:I, s:b, s:s?, s:o, s:i}", "local",
                     mu_show_node(state, sight->node_id), "id",
                     (json_int_t)sight->node_id, "quorate", sight->is_quorate ? 1 : 0,
                     "coordinator", mu_show_node(state, sight->coordinator), "nodes",
                     nodes, "feature_level", state ? (int)mu_state_level(state) : 0);
}

/* 'node' may be null: a name that only the configuration has. 'at' is its place among
 * those of the snapshot; MU_CONFIG_NONE: there is no configuration yet. */
static json_t *
node_build(const struct build *build, const struct mu_state_node *node, uint32_t at)
{
    const struct mu_status_context *sight = build->sight;
    const struct mu_plan_node *planned =
        at == MU_CONFIG_NONE ? NULL : &sight->plan->nodes_before[at];
    bool is_member = node && (node->state == MU_NODE_STATE_ACTIVE ||
                              node->state == MU_NODE_STATE_LEAVING);
    bool is_online = planned ? planned->is_online : is_member;
    bool is_starting =
        is_waiting(sight) && node && mu_state_is_voter(node) &&
        !strstr(mu_text_make(build->arena, ", %s,", sight->awaited),
                mu_text_make(build->arena, ", %s,", node->name));
    bool is_unclean = planned ? planned->is_unclean && !is_starting
                              : node && node->state == MU_NODE_STATE_UNCLEAN;
    bool is_pending = is_starting || (node && node->state == MU_NODE_STATE_PENDING) ||
                      (planned && planned->is_pending);
    bool is_standby =
        planned && (planned->is_standby || planned->is_standby_on_fail);
    bool is_maintained = planned && planned->is_in_maintenance;
    bool is_remote = node ? !mu_state_is_voter(node) : sight->snapshot->status->nodes[at].is_remote;
    json_t *entry;

    /* The scheduler keeps what is on an unreachable node, as if the node were online. */
    if (is_remote && node && !is_waiting(sight)) {
        is_unclean |= node->state == MU_NODE_STATE_UNCLEAN;
        is_pending =
            node->state == MU_NODE_STATE_LOST_GRACE || node->state == MU_NODE_STATE_UNKNOWN;
        is_online = is_member;
    } else if (is_remote) {
        is_unclean = is_pending = is_online = false;
    }
    entry = json_pack(
        "{s:s, s:I, s:s, s:b, s:b, s:b, s:b, s:b, s:b, s:o, s:I, s:o, s:s?, s:o}",
        "name", planned ? sight->snapshot->status->nodes[at].name : node->name,
        "id", (json_int_t)(node ? node->id : 0), "state",
        is_unclean      ? "unclean"
        : is_pending    ? "pending"
        : !is_online    ? "offline"
        : is_maintained ? "maintenance"
        : is_standby    ? "standby"
                        : "online",
        "online", is_online ? 1 : 0, "coordinator",
        node && node->id == sight->coordinator ? 1 : 0, "standby",
        is_standby ? 1 : 0, "maintenance", is_maintained ? 1 : 0, "unclean",
        is_unclean ? 1 : 0, "pending", is_pending ? 1 : 0, "attributes",
        attributes_json(node, build->arena), "resources",
        (json_int_t)(planned ? build->tree.running_counts[at] : 0), "since",
        mu_show_time(node ? node->since_ms : 0), "reason",
        is_starting ? "waiting for the other nodes"
        : is_remote && !node ? "it has no connection resource, or a member is too old"
                             : node_reason(sight, node, planned),
        "lease", mu_self_fencing_node_json(is_remote ? NULL : build->leases, at, build->arena));
    (void)json_object_set_new(
        entry, "kind",
        json_string(node ? mu_show_remote_kind(node) : is_remote ? "remote" : "member"));
    if (is_remote && node) {
        mu_show_remote_add_fields(sight, node, build->is_paused, entry, build->arena);
    }
    return entry;
}

static json_t *
nodes_build(const struct build *build)
{
    const struct mu_status_context *sight = build->sight;
    json_t *nodes = json_array();

    if (sight->snapshot) {
        const struct mu_status *status = sight->snapshot->status;

        for (uint32_t i = 0; i < status->nodes_count; i++) {
            json_t *entry =
                node_build(build, mu_state_find_node_by_name(sight->state, status->nodes[i].name), i);

            if (json_is_true(json_object_get(entry, "online"))) {
                (void)json_object_set_new(entry, "tasks", json_integer(build->work[i].tasks_count));
                (void)json_object_set_new(entry, "empty",
                                          json_boolean(mu_procedure_is_node_empty(&build->work[i])));
            }
            (void)json_array_append_new(nodes, entry);
        }
        return nodes;
    }
    for (uint32_t i = 0; sight->state && i < sight->state->nodes_count; i++) {
        (void)json_array_append_new(
            nodes, node_build(build, &sight->state->nodes[i], MU_CONFIG_NONE));
    }
    return nodes;
}

/* 'role' is only the last known one on an unclean node. */
static const char *
state_word(enum mu_role role, bool is_failed, bool is_unknown)
{
    return is_unknown                   ? "unknown"
           : is_failed                  ? "failed"
           : role == MU_ROLE_PROMOTED   ? "promoted"
           : role == MU_ROLE_UNPROMOTED ? "unpromoted"
           : role > MU_ROLE_STOPPED     ? "started"
                                        : "stopped";
}

/* The state of a group or clone is the best that is known of its instances. */
static const char *
container_state(const struct mu_tree_item *const *row, uint32_t count)
{
    enum mu_role role = MU_ROLE_STOPPED;
    bool is_failed = false;
    bool is_unknown = false;

    for (uint32_t i = 0; i < count; i++) {
        if (row[i]->is_unknown) {
            is_unknown = true;
        } else if (row[i]->resource) {
            role = row[i]->role > role ? row[i]->role : role;
            is_failed = is_failed || row[i]->is_failed;
        }
    }
    return state_word(role, is_failed, is_unknown && role == MU_ROLE_STOPPED);
}

/* The parent of a part is its replica. */
static const char *
parent_name(const struct build *build, const struct mu_tree_item *item)
{
    if (item->part != MU_TREE_PART_NONE && item->parent) {
        return mu_text_make(build->arena, "%s:%u", item->parent->name, (unsigned)item->replica);
    }
    return item->parent ? item->parent->name : NULL;
}

/* Fence devices have checks of their own, and a user cannot add a monitor to an implied resource. */
static bool
is_unmonitored(const struct mu_config *config, const struct mu_tree_item *item)
{
    const struct mu_config_resource *resource =
        item->index == MU_CONFIG_NONE ? NULL : &config->resources[item->index];

    return resource && item->role > MU_ROLE_STOPPED && !resource->is_implied &&
           resource->agent_class != MU_AGENT_FENCE && !mu_monitor_is_configured(resource, item->role);
}

static json_t *
instance_json(const struct build *build, const struct mu_tree_item *item)
{
    const struct mu_status *status = build->sight->snapshot->status;
    json_t *nodes = json_array();
    const char *target = "Started";
    const struct since since = since_of(build, item);
    const struct mu_replication *replica =
        item->nodes_count == 1 && !item->is_unknown
            ? mu_replication_find(&build->replicas, item->index, item->nodes[0])
            : NULL;
    json_t *entry;

    for (uint32_t i = 0; i < item->nodes_count; i++) {
        (void)json_array_append_new(nodes,
                                    json_string(status->nodes[item->nodes[i]].name));
    }
    if (item->is_disabled || !item->after) {
        target = "Stopped";
    } else if (item->after->role > MU_ROLE_STOPPED) {
        target = mu_names_role(item->after->role);
    }
    entry = json_pack(
        "{s:s, s:s, s:s?, s:s?, s:s, s:s, s:o, s:b, s:b, s:b, s:s?, s:o, s:o*, s:s?, s:s}", "id",
        item->name, "kind", "primitive", "agent",
        item->index == MU_CONFIG_NONE ? NULL : item->agent, "parent",
        parent_name(build, item), "role", mu_names_role(item->role),
        "target_role", target, "nodes", nodes, "managed", item->is_managed ? 1 : 0,
        "failed", item->is_failed ? 1 : 0, "blocked", item->is_blocked ? 1 : 0,
        "pending", item->next, "since", mu_show_time(since.ms), "since_inexact",
        since.is_inexact ? json_true() : NULL, "reason",
        item->reason, "state", state_word(item->role, item->is_failed, item->is_unknown));
    if (mu_health_is_in_transition(item)) {
        (void)json_object_set_new(entry, "serving", json_false());
    }
    if (is_unmonitored(build->sight->snapshot->config, item)) {
        (void)json_object_set_new(entry, "monitored", json_false());
    }
    if (replica) {
        (void)json_object_set_new(entry, "replication", mu_show_replication(replica, build->arena));
    }
    if (item->needs_member) {
        (void)json_object_set_new(entry, "needs_member", json_true());
    }
    if (item->is_connection) {
        (void)json_object_set_new(entry, "remote_node", json_string(item->id));
    }
    if (item->index != MU_CONFIG_NONE &&
        build->sight->snapshot->config->resources[item->index].is_implied) {
        (void)json_object_set_new(entry, "implied", json_true());
    }
    return entry;
}

/* Lists each node of 'count' rows once. A bundle is where its containers are. */
static json_t *
places_build(const struct build *build, const struct mu_tree_item *const *rows, uint32_t count)
{
    const struct mu_status *status = build->sight->snapshot->status;
    uint32_t call = ++build->listed_for[status->nodes_count];
    json_t *nodes = json_array();

    for (uint32_t i = 0; i < count; i++) {
        bool counts = rows[i]->part == MU_TREE_PART_NONE || rows[i]->part == MU_TREE_PART_CONTAINER;

        for (uint32_t j = 0; j < rows[i]->nodes_count && counts; j++) {
            uint32_t node = rows[i]->nodes[j];

            if (build->listed_for[node] != call) {
                build->listed_for[node] = call;
                (void)json_array_append_new(nodes, json_string(status->nodes[node].name));
            }
        }
    }
    return nodes;
}

/* A group, clone or bundle, with what the 'count' rows in it have in common. */
static json_t *
container_json(const struct build *build, const struct mu_tree_item *item,
               const struct mu_tree_item *const *rows, uint32_t count)
{
    enum mu_role role = MU_ROLE_STOPPED;
    const char *reason = NULL;
    struct since since;

    for (uint32_t i = 0; i < count; i++) {
        role = rows[i]->role > role ? rows[i]->role : role;
        if (!reason || (rows[i]->part == MU_TREE_PART_CONTAINER && rows[i]->reason)) {
            reason = rows[i]->reason;
        }
    }
    since = container_since(build, item, rows, count, role);
    return json_pack(
        "{s:s, s:s, s:n, s:s?, s:s, s:b, s:b, s:b, s:n, s:b, s:o, s:s, s:o, s:o*, s:s?, s:s}", "id",
        item->name, "kind", mu_names_resource_kind(item->kind), "agent", "parent",
        item->parent ? item->parent->name : NULL, "target_role",
        item->wanted ? item->wanted : "Started", "managed", 1, "failed", 0, "blocked", 0,
        "pending", "promotable", item->is_promotable ? 1 : 0, "nodes",
        places_build(build, rows, count), "role", mu_names_role(role), "since",
        mu_show_time(since.ms), "since_inexact", since.is_inexact ? json_true() : NULL, "reason",
        reason, "state", container_state(rows, count));
}

/* The replica whose first part is in 'rows', of which 'left' remain. */
static json_t *
replica_json(const struct build *build, const struct mu_tree_item *const *rows, size_t left)
{
    const struct mu_tree_item *first = rows[0];
    uint32_t count = 1;
    json_t *entry;

    while (count < left && rows[count]->parent == first->parent &&
           rows[count]->part > rows[count - 1]->part && rows[count]->replica == first->replica) {
        count++;
    }
    entry = container_json(build, first->parent, rows, count);
    fields_add(entry, json_pack("{s:s, s:s, s:s, s:s?}", "id", parent_name(build, first), "kind",
                                "replica", "parent", first->parent->name, "address",
                                mu_tree_get_address(build->sight->snapshot->config, first)));
    return entry;
}

static json_t *
resources_build(const struct build *build)
{
    const struct mu_tree *tree = &build->tree;
    json_t *resources = json_array();

    /* Groups and clones would look stopped if the scheduler has omitted the resources. */
    if (tree->instances_count == 0 && build->sight->snapshot && build->sight->plan->suspension) {
        return resources;
    }
    for (size_t i = 0;
         i < tree->rows.count && tree->rows.items[i]->index != MU_CONFIG_NONE; i++) {
        const struct mu_tree_item *const *row =
            (const struct mu_tree_item *const *)&tree->rows.items[i];

        if ((*row)->part != MU_TREE_PART_NONE &&
            (row[-1]->part == MU_TREE_PART_NONE || row[-1]->replica != (*row)->replica)) {
            (void)json_array_append_new(resources, replica_json(build, row, tree->rows.count - i));
        }
        (void)json_array_append_new(resources,
                                    (*row)->kind == MU_RESOURCE_PRIMITIVE
                                        ? instance_json(build, *row)
                                        : container_json(build, *row, row + 1, (*row)->rows_count));
    }
    /* What runs and is configured no longer. */
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (one->index == MU_CONFIG_NONE && one->nodes_count > 0) {
            (void)json_array_append_new(resources, instance_json(build, one));
        }
    }
    return resources;
}

json_t *
mu_show_fencing(const struct mu_status_context *sight,
                struct mu_arena *scratch)
{
    static const char *const words[] = {
        [MU_FENCE_RUNNING] = "running",
        [MU_FENCE_PAUSING] = "retrying",
        [MU_FENCE_DONE] = "done",
        [MU_FENCE_CANCELLED] = "cancelled",
    };
    const struct mu_leases *leases = mu_hazard_make_leases(sight, scratch);
    json_t *fencing = json_array();

    for (uint32_t i = 0; sight->state && i < sight->state->fences_count; i++) {
        const struct mu_state_fence *one = &sight->state->fences[i];
        bool is_awaited = one->ended_wall_ms == 0 && strcmp(one->action, "on") != 0;

        (void)json_array_append_new(
            fencing,
            json_pack(
                "{s:s?, s:s, s:s, s:s?, s:s?, s:o, s:o, s:i, s:s?, s:s?, s:s?, s:b, s:s?,"
                " s:s*, s:s*}",
                "target", mu_show_node(sight->state, one->target_id), "action",
                one->action, "state", words[one->state], "device",
                *one->device ? one->device : NULL, "by",
                mu_show_node(sight->state, one->executor_id), "asked",
                mu_show_time(one->asked_wall_ms), "ended",
                mu_show_time(one->ended_wall_ms), "attempt", (int)one->attempt,
                "cause_resource", or_null(one->cause_resource),
                "cause",
                *one->cause
                    ? mu_show_clean(mu_arena_strdup(
                          scratch, mu_old_reason_reword_prefix(scratch, one->cause)))
                    : NULL,
                "reason",
                *one->reason && one->state <= MU_FENCE_PAUSING
                    ? mu_show_clean(mu_arena_strdup(scratch, one->reason))
                    : NULL,
                "by_lease", mu_show_is_by_lease(sight->state, one), "waiting_for",
                is_awaited ? mu_self_fencing_describe_wait(
                                 leases, mu_show_node(sight->state, one->target_id), scratch)
                           : NULL,
                "client", one->client, "origin",
                one->client ? mu_show_node(sight->state, one->origin_id) : NULL));
    }
    return fencing;
}

static const char *
health_of(const struct build *build, bool is_degraded)
{
    uint32_t wanted = 0;
    uint32_t active = 0;
    bool is_provisional = build->sight->state && mu_safety_is_provisional(build->sight->state);

    if ((!build->sight->is_quorate && !is_provisional) || build->sight->trouble ||
        build->sight->phase != MU_CORE_ACTIVE || json_array_size(build->down) > 0) {
        return "outage";
    }
    for (uint32_t i = 0; i < build->tree.instances_count; i++) {
        const struct mu_tree_item *one = build->tree.instances[i];

        if (one->index == MU_CONFIG_NONE || one->is_disabled || one->is_connection ||
            build->sight->snapshot->config->resources[one->index].agent_class ==
                MU_AGENT_FENCE) {
            continue;
        }
        wanted++;
        active += one->nodes_count > 0 ? 1 : 0;
    }
    /* Nothing runs, and nothing is on its way. */
    if (wanted > 0 && active == 0 && build->sight->is_idle) {
        return "outage";
    }
    return is_degraded ? "degraded" : "healthy";
}

static int
place_cmp(const void *a, const void *b)
{
    const uint32_t *x = a;
    const uint32_t *y = b;

    return *x < *y ? -1 : *x > *y;
}

/* A node that rejoins during its fencing reports nothing while the device might still act. It can
 * have stopped its resources in the meantime, for lack of quorum. */
static bool
is_on_rejoined_node(const struct mu_status_context *context, const struct mu_tree_item *item)
{
    const struct mu_status_node *place =
        item->nodes_count == 1 ? &context->snapshot->status->nodes[item->nodes[0]] : NULL;
    const struct mu_state_node *node = place && !place->is_remote && place->join == MU_JOIN_PENDING
                                           ? mu_state_find_node_by_name(context->state, place->name)
                                           : NULL;

    return node && mu_fence_late_ms(context->state, node->id) > 0;
}

/* Their nodes might have lost power. This is no outage yet, and the node's problem covers it. */
static void
held_mark_unknown(const struct mu_status_context *context, const struct mu_tree *tree)
{
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        struct mu_tree_item *one = tree->instances[i];

        if (one->is_held || one->is_unseen) {
            one->is_unknown = true;
            one->reason = is_on_rejoined_node(context, one) ? "its node is rejoining"
                          : one->reason                     ? one->reason
                                                            : "its node is not connected";
        }
    }
}

/* Without a plan nothing is probed, so a resource can run although no history shows it. */
static void
unprobed_mark_unknown(const struct mu_tree *tree)
{
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        tree->instances[i]->is_unknown |= tree->instances[i]->nodes_count == 0;
    }
}

static int64_t
newest_fencing_ms(const struct mu_state *state)
{
    int64_t newest_ms = 0;

    for (uint32_t i = 0; state && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->state == MU_NODE_STATE_DOWN && node->was_fenced && node->since_ms > newest_ms) {
            newest_ms = node->since_ms;
        }
    }
    return newest_ms;
}

json_t *
mu_show_status(const struct mu_status_context *sight, struct mu_arena *scratch)
{
    struct mu_history_index histories = {.state = sight->state, .arena = scratch};
    struct build build = {.sight = sight, .arena = scratch, .histories = &histories};
    bool is_degraded = false;
    struct mu_health_lists lists;
    json_t *problems;

    if (sight->snapshot) {
        mu_tree_make_without_surplus(&build.tree, scratch, sight->snapshot, sight->plan);
        build.work = mu_procedure_list_node_workloads(scratch, sight->state, sight->snapshot, sight->plan);
        build.replicas = mu_replication_list(scratch, sight->snapshot, sight->plan);
        build.listed_for =
            mu_arena_new(scratch, uint32_t, (size_t)sight->snapshot->status->nodes_count + 1);
        /* What is active more than once is listed in the order of the nodes. */
        for (uint32_t i = 0; i < build.tree.instances_count; i++) {
            struct mu_tree_item *one = build.tree.instances[i];

            qsort(one->nodes, one->nodes_count, sizeof(one->nodes[0]), place_cmp);
            if (one->is_connection && mu_remotes_is_retrying_connection(sight->state, one->id)) {
                one->nodes_count = 0;
                one->role = MU_ROLE_STOPPED;
                one->next = NULL;
                one->reason = one->is_disabled ? one->reason : "its node is unreachable";
            }
            one->is_held |= is_on_rejoined_node(sight, one);
            if (is_waiting(sight)) {
                one->is_unknown = true;
                one->reason = one->is_disabled ? one->reason : "the cluster has not started";
            }
        }
    }
    build.is_paused = sight->state && mu_show_remote_diagnose_fence_pause(sight->state, scratch).message;
    build.fenced_ms = newest_fencing_ms(sight->state);
    build.leases = mu_hazard_make_leases(sight, scratch);
    problems = mu_show_problems(sight, &build.tree, &is_degraded, scratch);
    lists = mu_health_list_resources(sight, &build.tree, scratch);
    build.down = lists.down;
    held_mark_unknown(sight, &build.tree);
    if (sight->snapshot && sight->plan->suspension) {
        unprobed_mark_unknown(&build.tree);
    }
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o*}", "now",
                     mu_show_time(sight->wall_ms), "health",
                     health_of(&build, is_degraded), "down", build.down, "unserved",
                     lists.unserved, "cluster",
                     cluster_build(sight, build.leases, build.down, scratch), "nodes",
                     nodes_build(&build), "resources", resources_build(&build), "problems",
                     problems, "fencing", mu_show_fencing(sight, scratch), "overrides",
                     mu_show_overrides(sight, scratch), "jobs", mu_job_status_count_tasks(sight),
                     "schedules", mu_job_status_list_schedules(sight, scratch), "procedure",
                     sight->state ? mu_show_procedure(sight->state, scratch) : NULL);
}
