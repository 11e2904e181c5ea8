/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/inject_plan.h"

#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/failcount.h"
#include "model/inactive.h"
#include "model/names.h"
#include "model/params.h"
#include "model/status_edit.h"

/* The histories of a node while they change. */
struct rows {
    MU_VEC(struct mu_status_resource) items;
};

struct simulation {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_status *status;
    struct rows *nodes;
    uint32_t *by_config; /* Configured node to index in 'status', or NONE. */
    struct mu_params_cache *params;
    int32_t next_call_id;
    uint32_t inactive_capacity;
};

void
mu_inject_set_attribute(struct mu_arena *arena, struct mu_status_node *node, const char *name,
                        const char *value)
{
    node->attributes = mu_status_put_attribute(arena, node->attributes, &node->attributes_count,
                                               &(struct mu_pair){name, value});
}

void
mu_inject_count_failure(struct mu_arena *arena, struct mu_status_node *node,
                        const struct mu_failcount_failure *failure, bool is_for_good)
{
    struct mu_pair pairs[2];

    if (mu_failcount_add(arena, node->attributes, node->attributes_count, failure, pairs)) {
        mu_inject_set_attribute(arena, node, pairs[0].name,
                                is_for_good ? "INFINITY" : pairs[0].value);
        mu_inject_set_attribute(arena, node, pairs[1].name, pairs[1].value);
    }
}

/* Numbers that are given out follow all that were. */
static void
next_call_id_advance(struct simulation *simulation, const struct mu_status_resource *row)
{
    for (uint32_t i = 0; i < row->ops_count; i++) {
        if (row->ops[i].call_id >= simulation->next_call_id) {
            simulation->next_call_id = row->ops[i].call_id + 1;
        }
    }
}

static void
histories_copy_in(struct simulation *simulation)
{
    const struct mu_status *old = mu_inactive_adapt(simulation->arena, simulation->snapshot->status,
                                                    simulation->snapshot->config);
    uint32_t configured = simulation->snapshot->config->nodes_count;
    struct mu_status *status = mu_arena_new(simulation->arena, struct mu_status, 1);

    *status = *old;
    status->inactive = mu_arena_copy(simulation->arena, old->inactive,
                                     old->inactive_count * sizeof(*old->inactive));
    simulation->inactive_capacity = old->inactive_count;
    status->flights = NULL;
    status->flights_count = 0;
    status->notices = NULL;
    status->notices_count = 0;
    status->nodes = mu_arena_new(simulation->arena, struct mu_status_node, old->nodes_count + 1);
    simulation->nodes = mu_arena_new(simulation->arena, struct rows, old->nodes_count + 1);
    simulation->by_config = mu_arena_new(simulation->arena, uint32_t, configured + 1);
    memset(simulation->by_config, 0xff, configured * sizeof(*simulation->by_config));
    for (uint32_t i = 0; i < old->nodes_count; i++) {
        const struct mu_status_node *node = &old->nodes[i];

        if (node->config_node < configured) {
            simulation->by_config[node->config_node] = i;
        }
        status->nodes[i] = *node;
        for (uint32_t k = 0; k < node->resources_count; k++) {
            const struct mu_status_resource *row = &node->resources[k];

            *mu_vec_add(simulation->arena, &simulation->nodes[i].items) = *row;
            next_call_id_advance(simulation, row);
        }
    }
    for (uint32_t i = 0; i < old->inactive_count; i++) {
        next_call_id_advance(simulation, &old->inactive[i].history);
    }
    simulation->status = status;
}

static bool
is_active(const struct mu_status_resource *row)
{
    const struct mu_status_op *last = row->ops_count > 0 ? &row->ops[row->ops_count - 1] : NULL;

    /* A resource that is unexpectedly not running has failed, and counts. */
    return last && (last->task != MU_OP_TASK_STOP || last->rc != MU_RC_OK) &&
           (last->rc != MU_RC_NOT_RUNNING || last->expected_rc != MU_RC_NOT_RUNNING);
}

static bool
has_cancelled_op(const struct mu_status_resource *row, const struct mu_action *action)
{
    return action->task == MU_TASK_CANCEL &&
           MU_ANY(op, row->ops, row->ops_count, op->key.interval_ms == action->op.interval_ms);
}

/* Returns where the row 'id' is, or belongs. All rows with that prefix follow. */
static uint32_t
position_find(const struct rows *rows, const char *id)
{
    return MU_LOWER_BOUND(row, rows->items.items, (uint32_t)rows->items.count,
                          strcmp(row->id, id) < 0);
}

/* Old histories number the instances of anonymous clones, in their own way:
 * what is active is meant, once there is any. In a live cluster, a name means only itself. */
static struct mu_status_resource *
history_find(const struct rows *rows, const struct mu_action *action)
{
    size_t length = strlen(action->op.resource);
    struct mu_status_resource *found = NULL;
    unsigned found_rank = 0;

    for (size_t i = position_find(rows, action->op.resource); i < rows->items.count; i++) {
        struct mu_status_resource *row = &rows->items.items[i];
        const char *id = row->id;
        unsigned rank;

        if (strncmp(id, action->op.resource, length) != 0) {
            break;
        }
        if (id[length] == '\0') {
            return row;
        }
        rank = is_active(row) ? 3 : 1;
        rank += action->instance && strcmp(id, action->instance) == 0;
        rank += has_cancelled_op(row, action) ? 4 : 0;
        if (action->instance && id[length] == ':' && !row->is_numbered && rank > found_rank) {
            found = row;
            found_rank = rank;
        }
    }
    return found;
}

/* The history of the action's resource on its node; a new one is inserted in id order. */
static struct mu_status_resource *
history_find_or_add(struct simulation *simulation, const struct mu_action *action)
{
    struct rows *rows = &simulation->nodes[action->node];
    struct mu_status_resource *row = history_find(rows, action);
    struct mu_status_inactive *set;
    size_t at;

    if (row) {
        return row;
    }
    set = mu_inactive_find(simulation->status, action->op.resource);
    at = position_find(rows, action->op.resource);
    (void)mu_vec_add(simulation->arena, &rows->items);
    memmove(&rows->items.items[at + 1], &rows->items.items[at],
            (rows->items.count - 1 - at) * sizeof(rows->items.items[0]));
    rows->items.items[at] = (struct mu_status_resource){.id = action->op.resource};
    if (set && mu_node_set_has(&set->nodes, action->node)) {
        rows->items.items[at] = set->history;
        mu_node_set_remove(&set->nodes, action->node);
    }
    return &rows->items.items[at];
}

/* A removed resource uses its recorded parameters. */
static const char *
action_params_digest(struct simulation *simulation, const struct mu_action *action,
                     const char *name, int64_t interval_ms)
{
    return action->primitive == MU_PLAN_NONE
               ? NULL
               : mu_params_cache_digest(simulation->params, action->primitive,
                                        &simulation->snapshot->status->nodes[action->node], name,
                                        interval_ms);
}

static const char *
action_meta_get(const struct mu_action *action, const char *name)
{
    return mu_pair_find(action->meta, action->meta_count, name);
}

static void
history_clear(struct mu_status_resource *row)
{
    row->ops_count = 0;
    row->shutdown_lock_ms = 0;
    row->is_blocked = false;
}

/* After a reload, the start counts as having used the current parameters. */
static void
digests_update_after_reload(struct simulation *simulation, struct mu_status_resource *row,
                            const struct mu_action *action)
{
    struct mu_status_op *ops =
        mu_arena_copy(simulation->arena, row->ops, row->ops_count * sizeof(*ops));

    for (uint32_t i = 0; i < row->ops_count; i++) {
        if (ops[i].key.interval_ms == 0 && !ops[i].is_failure) {
            ops[i].digest_all = action_params_digest(simulation, action, "start", 0);
        }
    }
    row->ops = ops;
}

static void
failcount_increment(struct simulation *simulation, const struct mu_action *action,
                    const struct mu_status_op *op)
{
    const struct mu_failcount_failure failure = {.op = op->key,
                                                 .is_start_fatal = action->is_failure_fatal,
                                                 .now_ms = simulation->snapshot->now_ms};

    mu_inject_count_failure(simulation->arena, &simulation->status->nodes[action->node], &failure,
                            false);
}

/* Records the result 'rc' as the cluster would. A failure needs no separate entry, because the
 * newest one shows it. */
static void
op_result_record(struct simulation *simulation, struct mu_status_resource *row,
                 const struct mu_action *action, int32_t rc)
{
    const char *name = action->op.name;
    struct mu_status_op op = {
        .key = action->op,
        .task = mu_names_op_task(name),
        .rc = rc,
        .expected_rc = action->expected_rc,
        .status = MU_OP_STATUS_DONE,
        .last_change_ms = simulation->snapshot->now_ms,
        .last_run_ms = simulation->snapshot->now_ms,
        .migrate_source = action_meta_get(action, "migrate_source"),
        .migrate_target = action_meta_get(action, "migrate_target"),
        .on_node = simulation->status->nodes[action->node].name,
        .transition = -1,
    };
    const struct mu_status_mark mark = mu_status_mark(&op);

    if (mark.is_reload) {
        digests_update_after_reload(simulation, row, action);
    }
    if (!mark.is_newest) {
        return;
    }
    if (!mark.may_stay_locked) {
        row->shutdown_lock_ms = mark.is_expected ? action->lock_ms : 0;
    }
    row->is_blocked &= action->op.interval_ms > 0;
    row->class_name = action->agent.class_name;
    row->provider = action->agent.provider;
    row->type = action->agent.type;
    op.call_id = simulation->next_call_id++;
    op.digest_all = action_params_digest(simulation, action, name, action->op.interval_ms);
    mu_status_put_op(simulation->arena, row, &op);
    if (mark.is_failure) {
        failcount_increment(simulation, action, &op);
    }
}

/* Removes obsolete history entries. */
static void
history_prune(struct simulation *simulation, struct mu_status_resource *row,
              const struct mu_action *action)
{
    const bool is_cancel = action->task == MU_TASK_CANCEL;
    const struct mu_status_op recurring = {.key.name = is_cancel ? action->op.name : NULL,
                                           .key.interval_ms =
                                               is_cancel ? action->op.interval_ms : 1};

    if (action->task == MU_TASK_DELETE) {
        history_clear(row);
    } else if (is_cancel || action->task == MU_TASK_STOP || action->task == MU_TASK_MIGRATE_TO) {
        mu_status_remove_ops(simulation->arena, row, &recurring);
    }
}

/* A resource whose stop fails keeps the role that its monitors reported. */
static void
resource_action_apply(struct simulation *simulation, const struct mu_action *action, bool is_ok)
{
    struct mu_status_resource *row = history_find_or_add(simulation, action);

    simulation->status->nodes[action->node].is_seen = true; /* Else its history would not count. */
    if (is_ok) {
        history_prune(simulation, row, action);
    }
    if (action->task != MU_TASK_CANCEL && action->task != MU_TASK_DELETE) {
        op_result_record(simulation, row, action,
                         is_ok ? action->expected_rc : MU_INJECT_RC_BROKEN);
    }
}

static struct mu_status_inactive *
inactive_add(struct simulation *simulation, const struct mu_action *action)
{
    struct mu_status *status = simulation->status;
    const uint32_t at = MU_LOWER_BOUND(one, status->inactive, status->inactive_count,
                                       strcmp(one->history.id, action->op.resource) < 0);
    struct mu_status_inactive *set;

    MU_ROWS_ROOM(simulation->arena, status->inactive, status->inactive_count,
                 simulation->inactive_capacity);
    set = &status->inactive[at];
    memmove(set + 1, set, (status->inactive_count++ - at) * sizeof(*set));
    *set = (struct mu_status_inactive){.history.id = action->op.resource};
    op_result_record(simulation, &set->history, action, MU_RC_NOT_RUNNING);
    return set;
}

static void
probe_set_apply(struct simulation *simulation, const struct mu_action *action)
{
    struct mu_status_inactive *set = mu_inactive_find(simulation->status, action->op.resource);

    set = set ? set : inactive_add(simulation, action);
    MU_NODE_SET_FOREACH(node, action->nodes) {
        struct mu_action one = *action;

        one.node = node;
        if (history_find(&simulation->nodes[node], &one)) {
            resource_action_apply(simulation, &one, true);
        } else {
            mu_node_set_add(&set->nodes, node);
        }
    }
}

/* A node that was fenced, or left in order, runs nothing. */
static void
node_set_down(struct simulation *simulation, uint32_t node)
{
    mu_status_set_node_down(&simulation->status->nodes[node]);
    for (size_t i = 0; i < simulation->nodes[node].items.count; i++) {
        /* Shutdown locks are kept. */
        simulation->nodes[node].items.items[i].ops_count = 0;
    }
    for (uint32_t i = 0; i < simulation->status->inactive_count; i++) {
        mu_node_set_remove(&simulation->status->inactive[i].nodes, node);
    }
}

/* Fail counts, and the failures that they count. */
static void
failures_clear(struct simulation *simulation, const struct mu_action *action)
{
    const struct mu_op any = {action->op.resource, NULL, -1};
    const struct mu_status_op failures = {.is_failure = true};
    struct mu_status_node *status = &simulation->status->nodes[action->node];

    for (uint32_t i = status->attributes_count; i > 0; i--) {
        const char *name = status->attributes[i - 1].name;
        struct mu_failcount_key key;

        if (mu_failcount_parse_name(name, &key) && mu_failcount_matches_op(&key, &any)) {
            mu_inject_set_attribute(simulation->arena, status, name, NULL);
        }
    }
    mu_status_remove_ops(simulation->arena, history_find_or_add(simulation, action), &failures);
}

/* Applies a status change that involves no agent. */
static void
node_action_apply(struct simulation *simulation, const struct mu_action *action)
{
    if (action->task == MU_TASK_SHUTDOWN) {
        node_set_down(simulation, action->node);
    } else if (action->task == MU_TASK_CLEAR_FAILCOUNT) {
        failures_clear(simulation, action);
    } else if (action->task == MU_TASK_DELETE || action->task == MU_TASK_LRM_DELETE) {
        history_clear(history_find_or_add(simulation, action));
    }
}

/* Returns the node whose connection is the resource of 'action', or MU_PLAN_NONE. */
static uint32_t
connection_find_node(const struct simulation *simulation, const struct mu_action *action)
{
    uint32_t remote;

    if (action->primitive == MU_PLAN_NONE) {
        return mu_text_equal_or_null(action->agent.type, "remote")
                   ? mu_status_find_node(simulation->status, action->op.resource)
                   : MU_PLAN_NONE;
    }
    remote = simulation->snapshot->config->resources[action->primitive].remote_node;
    return remote == MU_CONFIG_NONE ? MU_PLAN_NONE : simulation->by_config[remote];
}

/* A connection that has started or stopped takes its node with it. */
static void
connection_action_apply(struct simulation *simulation, const struct mu_action *action)
{
    uint32_t index = connection_find_node(simulation, action);
    struct mu_status_node *node = index == MU_PLAN_NONE ? NULL : &simulation->status->nodes[index];
    bool is_live = node && node->remote_state != MU_REMOTE_STATE_UNSET;

    if (node && action->task == MU_TASK_START) {
        node->is_seen = true;
        node->is_fenced = false;
        if (!is_live && !simulation->plan->nodes_before[index].is_online) {
            /* The request belongs to the previous connection. */
            mu_inject_set_attribute(simulation->arena, node, "shutdown", NULL);
        }
        /* An unclean node that answers gets work again, unless it is condemned or removed. */
        if (is_live && (node->remote_state != MU_REMOTE_STATE_UNCLEAN ||
                        (node->is_overdue && action->primitive != MU_PLAN_NONE))) {
            node->remote_state = MU_REMOTE_STATE_ONLINE;
        }
    } else if (is_live && action->task == MU_TASK_STOP &&
               node->remote_state == MU_REMOTE_STATE_ONLINE &&
               simulation->plan->nodes_before[index].is_online &&
               !simulation->plan->nodes_after[index].is_online) {
        node->remote_state = MU_REMOTE_STATE_DOWN;
        mu_inject_set_attribute(simulation->arena, node, MU_STATUS_FORMER_CONTAINER, NULL);
        if (action->primitive == MU_PLAN_NONE) {
            simulation->nodes[index].items.count = 0; /* Its shutdown locks are removed with it. */
        }
    }
}

/* A guest comes back in the same plan, and its agents are taken to set their promotion scores
 * again: otherwise the next plan would demote what this one has promoted. */
static void
node_fence(struct simulation *simulation, uint32_t index)
{
    struct mu_status_node *node = &simulation->status->nodes[index];
    bool is_guest =
        node->config_node != MU_CONFIG_NONE &&
        simulation->snapshot->config->nodes[node->config_node].container != MU_CONFIG_NONE;
    const struct mu_pair *old = node->attributes;
    uint32_t count = is_guest ? node->attributes_count : 0;

    simulation->nodes[index].items.count = 0;
    node_set_down(simulation, index);
    node->is_fenced = node->is_remote;
    for (uint32_t i = 0; i < count; i++) {
        if (strncmp(old[i].name, "master-", strlen("master-")) == 0) {
            mu_inject_set_attribute(simulation->arena, node, old[i].name, old[i].value);
        }
    }
}

/* A container that stops, unless it has migrated, takes its guest with it. */
static void
container_action_apply(struct simulation *simulation, const struct mu_action *action)
{
    const struct mu_config *config = simulation->snapshot->config;
    uint32_t guest = action->primitive == MU_PLAN_NONE
                         ? MU_CONFIG_NONE
                         : config->resources[action->primitive].guest_node;
    uint32_t index = guest == MU_CONFIG_NONE ? MU_PLAN_NONE : simulation->by_config[guest];

    if (index == MU_PLAN_NONE || action->task != MU_TASK_STOP ||
        simulation->status->nodes[index].remote_state == MU_REMOTE_STATE_UNSET) {
        return;
    }
    for (uint32_t i = 0; i < simulation->status->nodes_count; i++) {
        const struct mu_status_resource *row = history_find(&simulation->nodes[i], action);

        if (row && is_active(row)) {
            return;
        }
    }
    node_fence(simulation, index);
}

static void
action_apply(struct simulation *simulation, const struct mu_action *action)
{
    switch (action->kind) {
    case MU_ACTION_RESOURCE:
        if (action->nodes) {
            probe_set_apply(simulation, action);
            return;
        }
        resource_action_apply(simulation, action, true);
        connection_action_apply(simulation, action);
        container_action_apply(simulation, action);
        return;
    case MU_ACTION_FENCE:
        if (action->task == MU_TASK_FENCE_ON) {
            mu_inject_set_attribute(simulation->arena, &simulation->status->nodes[action->node],
                                    "#node-unfenced",
                                    mu_text_make(simulation->arena, "%lld",
                                                 (long long)(simulation->snapshot->now_ms / 1000)));
        } else {
            node_fence(simulation, action->node);
        }
        return;
    case MU_ACTION_NODE:
        node_action_apply(simulation, action);
        return;
    case MU_ACTION_PSEUDO:
        if (mu_plan_is_implied_fencing(action)) {
            node_fence(simulation, action->node);
        }
        return;
    }
}

/* Operations that were pending before the plan, and were not repeated, succeed. Recurring
 * operations stay pending. */
static void
pending_ops_complete(struct simulation *simulation, struct mu_status_resource *row)
{
    struct mu_status_op *ops =
        mu_arena_copy(simulation->arena, row->ops, row->ops_count * sizeof(*ops));

    for (uint32_t i = 0; i < row->ops_count; i++) {
        struct mu_status_op op = ops[i];
        uint32_t at = i;

        if (op.status != MU_OP_STATUS_PENDING || op.key.interval_ms > 0) {
            continue;
        }
        op.status = MU_OP_STATUS_DONE;
        op.rc = op.expected_rc < 0 ? MU_RC_OK : op.expected_rc;
        if (op.call_id < 0) {
            op.call_id = simulation->next_call_id++;
        }
        for (; at > 0 && ops[at - 1].call_id > op.call_id; at--) {
            ops[at] = ops[at - 1];
        }
        ops[at] = op;
    }
    row->ops = ops;
}

static void
histories_store(struct simulation *simulation)
{
    for (uint32_t i = 0; i < simulation->status->nodes_count; i++) {
        const struct rows *rows = &simulation->nodes[i];
        struct mu_status_resource *resources =
            mu_arena_new(simulation->arena, struct mu_status_resource, rows->items.count + 1);
        uint32_t count = 0;

        for (size_t k = 0; k < rows->items.count; k++) {
            struct mu_status_resource *row = &rows->items.items[k];

            pending_ops_complete(simulation, row);
            if (row->ops_count > 0 || row->shutdown_lock_ms != 0 || row->is_blocked) {
                resources[count++] = *row;
            }
        }
        simulation->status->nodes[i].resources = resources;
        simulation->status->nodes[i].resources_count = count;
    }
}

struct mu_snapshot *
mu_inject_plan_with_failure(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                            const struct mu_plan *plan, uint32_t failed)
{
    struct simulation simulation = {.arena = arena,
                                    .snapshot = snapshot,
                                    .plan = plan,
                                    .params = mu_params_cache_new(arena, snapshot),
                                    .next_call_id = 1};
    bool *is_done = mu_arena_new(arena, bool, plan->actions_count + 1);
    struct mu_snapshot *after = mu_arena_new(arena, struct mu_snapshot, 1);
    bool is_moving = true;

    histories_copy_in(&simulation);
    /* The plan has no cycle, so each pass does at least one action. */
    while (is_moving) {
        is_moving = false;
        for (uint32_t i = 0; i < plan->actions_count; i++) {
            const struct mu_action *one = &plan->actions[i];
            bool is_ready = !is_done[i] && i != failed;

            for (uint32_t k = 0; k < one->after_count && is_ready; k++) {
                is_ready = is_done[one->after[k]];
            }
            if (is_ready) {
                action_apply(&simulation, one);
                is_done[i] = true;
                is_moving = true;
            }
        }
    }
    if (failed != MU_PLAN_NONE && !plan->actions[failed].in_flight &&
        plan->actions[failed].kind == MU_ACTION_RESOURCE) {
        resource_action_apply(&simulation, &plan->actions[failed], false);
    }
    histories_store(&simulation);
    *after = *snapshot;
    after->status = simulation.status;
    return after;
}

struct mu_snapshot *
mu_inject_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
               const struct mu_plan *plan)
{
    return mu_inject_plan_with_failure(arena, snapshot, plan, MU_PLAN_NONE);
}

/* A new plan would repeat a notification or an unfencing, but its end releases its successors. */
static bool
ends_step(const struct mu_action *action)
{
    return action->kind == MU_ACTION_PSEUDO
               ? mu_plan_is_implied_fencing(action)
               : action->task != MU_TASK_NOTIFY && action->task != MU_TASK_CANCEL &&
                     action->task != MU_TASK_FENCE_ON;
}

static bool
begins_later_step(const struct mu_plan *plan, const struct mu_action *action)
{
    return MU_ANY(first, action->after, action->after_count, ends_step(&plan->actions[*first]));
}

const struct mu_plan *
mu_inject_find_step(struct mu_arena *arena, const struct mu_plan *plan)
{
    const char **causes = mu_arena_new(arena, const char *, plan->actions_count + 1);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (begins_later_step(plan, &plan->actions[i])) {
            causes[i] = "it waits";
        }
    }
    mu_plan_propagate(plan, causes);
    return mu_plan_without(arena, plan, causes);
}
