/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated state as the scheduler's typed status. What has the same form
 * in both is borrowed. */

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "model/attribute_mark.h"
#include "model/drain_mark.h"
#include "model/lease.h"
#include "model/names.h"
#include "model/update_mark.h"
#include "replica/drill_fence.h"
#include "replica/feature.h"
#include "replica/fence.h"
#include "replica/hidden.h"
#include "replica/old_reason.h"
#include "replica/remotes.h"
#include "replica/removed.h"
#include "replica/unproven.h"

struct order {
    const struct mu_state_node **sorted; /* By name. */
    uint32_t *indexes;                   /* Into 'sorted', per position in state->nodes. */
};

/* Without any means of fencing, the scheduler stops a removed resource only if it was stateless.
 * Other clusters are spared the reading of earlier configurations. */
static void
earlier_fill(const struct mu_state *state, struct mu_snapshot *snapshot, struct mu_arena *arena)
{
    const struct mu_config *config = state->config;
    MU_VEC(struct mu_snapshot_earlier) list = {0};
    struct mu_removed removed;

    if (state->removed_count == 0 || !config->options.fencing_enabled || config->devices_count > 0 ||
        mu_lease_read_policy(arena, config, snapshot->now_ms).is_on) {
        return;
    }
    removed = mu_removed_list_unstopped(arena, state, SIZE_MAX);
    for (uint32_t i = removed.count; i-- > 0;) {
        const char *id = removed.items[i].resource;

        if (MU_ANY(one, list.items, list.count,
                   mu_state_find_primitive(one->config, id) != MU_CONFIG_NONE)) {
            continue;
        }
        config = mu_removed_read_config(arena, state, id, NULL);
        if (!config) {
            break; /* The log does not reach back to older removals either. */
        }
        *mu_vec_add(arena, &list) = (struct mu_snapshot_earlier){.config = config};
    }
    snapshot->earlier = list.items;
    snapshot->earlier_count = (uint32_t)list.count;
}

const struct mu_snapshot *
mu_state_make_snapshot(const struct mu_state *state, uint32_t coordinator,
                       int64_t wall_ms, struct mu_arena *arena)
{
    const struct mu_state_node *node = mu_state_find_node(state, coordinator);
    struct mu_snapshot *snapshot;

    if (!state->config) {
        return NULL;
    }
    snapshot = mu_arena_new(arena, struct mu_snapshot, 1);
    snapshot->config = state->config;
    snapshot->status = mu_state_make_status(state, arena);
    snapshot->now_ms = wall_ms;
    snapshot->is_quorate = state->is_quorate;
    snapshot->had_quorum = state->had_quorum;
    snapshot->coordinator = MU_CONFIG_NONE;
    for (uint32_t i = 0; node && i < snapshot->status->nodes_count; i++) {
        if (strcmp(snapshot->status->nodes[i].name, node->name) == 0) {
            snapshot->coordinator = i;
        }
    }
    earlier_fill(state, snapshot, arena);
    return snapshot;
}

static int
name_cmp(const void *a, const void *b)
{
    const struct mu_state_node *left = *(const struct mu_state_node *const *)a;
    const struct mu_state_node *right = *(const struct mu_state_node *const *)b;
    int order = mu_text_natural_cmp(left->name, right->name);

    return order != 0 ? order : (left->id > right->id) - (left->id < right->id);
}

static struct order
order_make(const struct mu_state *state, struct mu_arena *arena)
{
    struct order order = {
        .sorted = mu_arena_new(arena, const struct mu_state_node *, state->nodes_count + 1),
        .indexes = mu_arena_new(arena, uint32_t, state->nodes_count + 1)};

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        order.sorted[i] = &state->nodes[i];
    }
    qsort((void *)order.sorted, state->nodes_count, sizeof(const struct mu_state_node *),
          name_cmp);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        order.indexes[order.sorted[i] - state->nodes] = i;
    }
    return order;
}

static const char *
null_if_empty(const char *text)
{
    return *text ? text : NULL;
}

static void
op_fill(const struct mu_state_history *row, struct mu_arena *arena,
        struct mu_status_op *op)
{
    switch (row->slot) {
    case MU_SLOT_LAST:
        op->id = mu_text_make(arena, "%s_last_0", row->op.resource);
        break;
    case MU_SLOT_FAILURE:
        op->id = mu_text_make(arena, "%s_last_failure_0", row->op.resource);
        op->is_failure = true;
        break;
    case MU_SLOT_RECURRING:
        op->id = mu_text_make(arena, "%s_%s_%lld", row->op.resource, row->op.name,
                              (long long)row->op.interval_ms);
        break;
    }
    op->key = row->op;
    op->task = mu_names_op_task(row->op.name);
    op->call_id = row->status == MU_OP_STATUS_PENDING ? -1 : row->call_id;
    op->rc = row->rc;
    op->expected_rc = row->expected_rc;
    op->status = row->status;
    op->last_change_ms = row->changed_ms;
    op->last_run_ms = row->changed_ms;
    op->exec_ms = row->exec_ms;
    op->exit_reason = null_if_empty(mu_old_reason_reword_exit(row));
    op->is_presumed = row->reason_code == MU_FAILURE_PRESUMED;
    op->digest_all = null_if_empty(row->params_digest);
    op->digest_restart = null_if_empty(row->parts.restart_digest);
    op->restart_params = null_if_empty(row->parts.restart_params);
    op->digest_nonprivate = null_if_empty(row->parts.nonprivate_digest);
    op->private_params = null_if_empty(row->parts.private_params);
    op->migrate_source = null_if_empty(row->migrate_source);
    op->migrate_target = null_if_empty(row->migrate_target);
    op->transition = -1;
}

/* By call id, pending ones last; equal ones by their entry's id. */
static int
op_cmp(const void *a, const void *b)
{
    const struct mu_status_op *left = a;
    const struct mu_status_op *right = b;
    uint32_t left_call = (uint32_t)left->call_id;
    uint32_t right_call = (uint32_t)right->call_id;

    if (left_call != right_call) {
        return left_call < right_call ? -1 : 1;
    }
    return strcmp(left->id, right->id);
}

/* A guest that is removed with its container is emptied before that stops. */
static const char *
former_container(const struct mu_state *state, const struct mu_state_history *row)
{
    const struct mu_state_node *node =
        state->removed_count > 0 && mu_remotes_is_connection(state, &row->agent)
            ? mu_state_find_node(state, mu_state_remote_id(row->op.resource))
            : NULL;
    const char *container = node ? mu_remotes_find_container(state, node) : NULL;

    return container && mu_state_resolve_id(state, container) == MU_CONFIG_NONE
               ? container
               : NULL;
}

/* Until a voter can probe a restored instance, only the safety check takes that for active. A plan
 * would fence the node despite startup-fencing=false, or restart the instance on another node. */
static bool
is_withheld(const struct mu_state *state, const struct mu_state_history *row)
{
    const struct mu_state_node *node =
        mu_hidden_is_unverified(state, row) ? mu_state_find_node(state, row->node_id) : NULL;

    return node && mu_state_is_voter(node) &&
           (node->state == MU_NODE_STATE_UNKNOWN || node->state == MU_NODE_STATE_PENDING);
}

/* Rows are sorted by resource: each run of them is one resource. */
static void
histories_fill(const struct mu_state *state, uint32_t node_id,
               struct mu_arena *arena, struct mu_status_node *to)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    struct mu_status_resource *resources =
        mu_arena_new(arena, struct mu_status_resource, history->count + 1);
    struct mu_status_op *ops = mu_arena_new(arena, struct mu_status_op, history->count + 1);

    to->resources = resources;
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];
        struct mu_status_resource *resource;

        if (is_withheld(state, row)) {
            continue;
        }
        if (to->resources_count == 0 ||
            strcmp(row->op.resource, resources[to->resources_count - 1].id) != 0) {
            resource = &resources[to->resources_count++];
            resource->id = row->op.resource;
            resource->class_name = row->agent.class_name;
            resource->provider = null_if_empty(row->agent.provider);
            resource->type = row->agent.type;
            resource->container = former_container(state, row);
            resource->is_numbered =
                strchr(resource->id, ':') && mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY;
            resource->ops = &ops[i];
        }
        resource = &resources[to->resources_count - 1];
        op_fill(row, arena, &ops[i]);
        ops[i].is_presumed |= mu_hidden_is_unverified(state, row);
        resource->ops_count++;
        resource->is_unproven |= row->slot == MU_SLOT_FAILURE && mu_unproven_is_listed(state, row);
    }
    for (uint32_t i = 0; i < to->resources_count; i++) {
        struct mu_status_op *begin = &ops[resources[i].ops - ops];

        qsort(begin, resources[i].ops_count, sizeof(*begin), op_cmp);
    }
}

/* The history of a resource to which nothing has happened yet. */
static struct mu_status_resource
unknown_make(const struct mu_state *state, const char *id)
{
    uint32_t primitive = mu_state_find_primitive(state->config, id);
    struct mu_status_resource row = {.id = id, .class_name = "", .type = ""};

    if (primitive != MU_CONFIG_NONE) {
        const struct mu_config_resource *resource =
            &state->config->resources[primitive];

        row.class_name = resource->class_name;
        row.provider = resource->provider;
        row.type = resource->type;
    }
    return row;
}

/* A lock belongs to the history of its resource, and outlives it. */
static void
locks_fill(const struct mu_state *state, uint32_t node_id,
           struct mu_arena *arena, struct mu_status_node *to)
{
    struct mu_status_resource *rows;
    uint32_t count = 0;
    uint32_t at = 0;

    if (state->locks_count == 0) {
        return;
    }
    rows = mu_arena_new(arena, struct mu_status_resource,
                        to->resources_count + state->locks_count + 1);
    for (uint32_t i = 0; i < state->locks_count; i++) {
        const struct mu_state_lock *lock = &state->locks[i];

        if (lock->node_id != node_id) {
            continue;
        }
        while (at < to->resources_count &&
               strcmp(to->resources[at].id, lock->resource) < 0) {
            rows[count++] = to->resources[at++];
        }
        if (at < to->resources_count &&
            strcmp(to->resources[at].id, lock->resource) == 0) {
            rows[count] = to->resources[at++];
        } else {
            rows[count] = unknown_make(state, lock->resource);
        }
        rows[count++].shutdown_lock_ms = lock->since_ms;
    }
    if (count == 0) {
        return; /* None is locked to it. */
    }
    while (at < to->resources_count) {
        rows[count++] = to->resources[at++];
    }
    to->resources = rows;
    to->resources_count = count;
}

/* A block outlives the history of its resource too. */
static void
blocks_fill(const struct mu_state *state, uint32_t node_id, struct mu_arena *arena,
            struct mu_status_node *to)
{
    struct mu_status_resource *rows = NULL;
    uint32_t count = to->resources_count;

    for (uint32_t i = 0; i < state->unproven.blocks_count; i++) {
        count += state->unproven.blocks[i].node_id == node_id;
    }
    if (count == to->resources_count) {
        return;
    }
    rows = mu_arena_new(arena, struct mu_status_resource, count);
    for (count = 0; count < to->resources_count; count++) {
        rows[count] = to->resources[count];
    }
    for (uint32_t i = 0; i < state->unproven.blocks_count; i++) {
        const char *id = state->unproven.blocks[i].resource;
        uint32_t at;

        if (state->unproven.blocks[i].node_id != node_id) {
            continue;
        }
        at = MU_LOWER_BOUND(row, rows, count, strcmp(row->id, id) < 0);
        if (at == count || strcmp(rows[at].id, id) != 0) {
            memmove(&rows[at + 1], &rows[at], (count++ - at) * sizeof(*rows));
            rows[at] = unknown_make(state, id);
        }
        rows[at].is_blocked = true;
    }
    to->resources = rows;
    to->resources_count = count;
}

static void
membership_fill(const struct mu_state *state, const struct mu_state_node *from,
                struct mu_status_node *to)
{
    /* Who has booted and waits for a shot that may come is waited for by nothing. */
    bool is_waiting = from->state == MU_NODE_STATE_PENDING && !from->has_run &&
                      mu_fence_late_ms(state, from->id) > 0;

    to->is_seen = true;
    switch (is_waiting ? MU_NODE_STATE_DOWN : from->state) {
    case MU_NODE_STATE_UNKNOWN:
        /* What is locked to it is all that is known of it. */
        to->is_seen = to->resources_count > 0;
        to->is_member_unknown = true;
        to->is_held = state->time_ms - state->quorate_since_ms <
                      MU_STATE_UNSEEN_GRACE_MS;
        break;
    case MU_NODE_STATE_PENDING:
        to->is_member = to->is_process_up = true;
        to->is_held = from->grace_until_ms != 0;
        to->member_since_ms = from->since_ms;
        to->join = MU_JOIN_PENDING;
        to->expected = MU_EXPECTED_MEMBER;
        break;
    case MU_NODE_STATE_ACTIVE:
    case MU_NODE_STATE_LEAVING:
        to->is_member = to->is_process_up = true;
        to->join = MU_JOIN_MEMBER;
        to->expected = MU_EXPECTED_MEMBER;
        break;
    case MU_NODE_STATE_LOST_GRACE:
        to->is_member = to->is_held = true;
        to->join = MU_JOIN_MEMBER;
        to->expected = MU_EXPECTED_MEMBER;
        break;
    case MU_NODE_STATE_UNCLEAN:
        to->join = MU_JOIN_MEMBER;
        to->expected = MU_EXPECTED_MEMBER;
        break;
    case MU_NODE_STATE_DOWN:
        to->join = MU_JOIN_DOWN;
        to->expected = MU_EXPECTED_DOWN;
        break;
    }
}

static void
remote_fill(const struct mu_state *state, const struct mu_state_node *from,
            struct mu_status_node *to)
{
    const struct mu_state_node *avoided = mu_state_find_node(state, from->remote.avoid_id);

    to->remote_state = from->state == MU_NODE_STATE_DOWN      ? MU_REMOTE_STATE_DOWN
                       : from->state == MU_NODE_STATE_UNCLEAN ? MU_REMOTE_STATE_UNCLEAN
                       : from->state == MU_NODE_STATE_ACTIVE || from->state == MU_NODE_STATE_LEAVING
                           ? MU_REMOTE_STATE_ONLINE
                           : MU_REMOTE_STATE_HELD;
    to->is_seen = true;
    to->is_fenced = from->was_fenced;
    to->is_armed = from->remote.watchdog_ms > 0;
    to->lease_wait_ms = from->remote.lease_wait_ms;
    to->avoid = avoided ? avoided->name : NULL;
    to->is_reconnect_delayed = from->remote.retry_ms != 0;
    to->is_orphaned = to->remote_state == MU_REMOTE_STATE_HELD &&
                      mu_remotes_is_orphaned(state, from);
    if (to->remote_state == MU_REMOTE_STATE_HELD) {
        to->is_overdue = state->time_ms - from->remote.failed_ms >= MU_REMOTES_OVERDUE_MS ||
                         mu_hidden_awaits_probe(state, from);
    } else if (to->remote_state == MU_REMOTE_STATE_UNCLEAN) {
        to->is_overdue = from->remote.kind == MU_REMOTE_KIND_REMOTE && !from->remote.is_condemned;
    }
    if (mu_state_is_left_alone(from) || mu_remotes_was_down(from)) {
        to->expected = MU_EXPECTED_DOWN; /* It is not fenced for want of a connection. */
    }
}

/* Without fencing a lost node runs nothing. With shutdown-lock the scheduler would still
 * read its history, and plan a stop there again and again. */
static bool
is_written_off(const struct mu_state *state, const struct mu_state_node *node)
{
    if (node->state != MU_NODE_STATE_UNCLEAN || !state->config ||
        state->config->options.fencing_enabled) {
        return false;
    }
    /* No stop can run on a remote node without a connection, so the same holds there. */
    return node->is_remote ? node->remote.kind == MU_REMOTE_KIND_REMOTE &&
                                 !mu_remotes_count_unreachable(state).is_paused
                           : state->config->options.shutdown_lock;
}

static int
pair_cmp(const void *a, const void *b)
{
    return strcmp(((const struct mu_pair *)a)->name, ((const struct mu_pair *)b)->name);
}

/* Returns whether the command or a probe has failed, also if a user has resumed the update since. */
static bool
awaits_retry(const struct mu_update_node *node)
{
    return (node->phase == MU_UPDATE_NODE_DRAINING && node->job != 0 && !node->is_launched) ||
           (node->phase == MU_UPDATE_NODE_UPDATING && node->is_failed) ||
           (node->phase == MU_UPDATE_NODE_PROBING && (node->is_failed || node->must_reprobe));
}

/* A node is no last resort while its command still runs, or while it might reboot. */
static const char *
update_mark_get(const struct mu_jobs *jobs, const struct mu_state_node *node)
{
    const char *mark = mu_update_get_node_mark(&jobs->update, node->name);

    return mu_update_mark_is_drained(mark) &&
                   MU_ANY(one, jobs->update.nodes, jobs->update.nodes_count,
                          one->node_id == node->id && awaits_retry(one)) &&
                   !MU_ANY(run, jobs->runs, jobs->runs_count, run->node_id == node->id)
               ? MU_UPDATE_MARK_FAILED
               : mark;
}

/* The marks of a cluster update are derived, so that they outlive a reboot and no client can set or
 * remove them. */
static void
attributes_fill(const struct mu_state *state, const struct mu_state_node *from,
                struct mu_arena *arena, struct mu_status_node *to)
{
    const char *mark = update_mark_get(&state->jobs, from);
    struct mu_update_services returns;
    struct mu_pair *pairs;

    if (!mark && !mu_state_get_attribute(from, MU_UPDATE_MARK)) {
        to->attributes = from->attributes;
        to->attributes_count = from->attributes_count;
        return;
    }
    returns = mu_update_find_failbacks(&state->jobs.update, from->name);
    to->attributes = pairs =
        mu_arena_new(arena, struct mu_pair, from->attributes_count + returns.list.count + 1);
    for (uint32_t i = 0; i < from->attributes_count; i++) {
        const char *name = from->attributes[i].name;

        if (strcmp(name, MU_UPDATE_MARK) != 0 &&
            strncmp(name, MU_UPDATE_MARK_RETURN, strlen(MU_UPDATE_MARK_RETURN)) != 0) {
            pairs[to->attributes_count++] = from->attributes[i];
        }
    }
    if (mark) {
        pairs[to->attributes_count++] = (struct mu_pair){MU_UPDATE_MARK, mark};
    }
    for (size_t i = 0; i < returns.list.count; i++) {
        pairs[to->attributes_count++] = (struct mu_pair){
            mu_text_make(arena, MU_UPDATE_MARK_RETURN "%s", returns.list.items[i].id), "true"};
    }
    qsort(pairs, to->attributes_count, sizeof(*pairs), pair_cmp);
}

static void
standby_add(struct mu_arena *arena, struct mu_status_node *node)
{
    struct mu_pair *pairs = mu_arena_new(arena, struct mu_pair, node->attributes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < node->attributes_count; i++) {
        if (strcmp(node->attributes[i].name, "standby") != 0) {
            pairs[count++] = node->attributes[i];
        }
    }
    pairs[count++] = (struct mu_pair){"standby", "on"};
    qsort(pairs, count, sizeof(*pairs), pair_cmp);
    node->attributes = pairs;
    node->attributes_count = count;
}

/* The successor's own history is no evidence: a stop or a fencing erases its promotion. */
static bool
is_replaced(const struct mu_state *state, const struct mu_state_history *row)
{
    if (row->slot != MU_SLOT_LAST || strcmp(row->op.name, "demote") != 0 ||
        row->status == MU_OP_STATUS_PENDING || row->rc != MU_RC_OK) {
        return false;
    }
    return MU_ANY(last, state->durations, state->durations_count,
                  last->task == MU_TASK_PROMOTE && last->call_id > row->call_id &&
                      mu_state_find_primitive(state->config, last->name) ==
                          mu_state_find_primitive(state->config, row->op.resource));
}

/* Adds each MU_DRAIN_MARK_REPLACED to the attributes, which stay sorted. */
static void
replaced_fill(const struct mu_state *state, uint32_t node_id, struct mu_arena *arena,
              struct mu_status_node *to)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);

    for (uint32_t i = 0; i < history->count; i++) {
        struct mu_pair *pairs;
        const char *name;
        uint32_t at = 0;

        if (!is_replaced(state, &history->rows[i])) {
            continue;
        }
        name = mu_text_make(arena, MU_DRAIN_MARK_REPLACED "%s", history->rows[i].op.resource);
        if (mu_pair_find(to->attributes, to->attributes_count, name)) {
            continue;
        }
        pairs = mu_arena_new(arena, struct mu_pair, to->attributes_count + 1);
        for (uint32_t k = 0; k < to->attributes_count; k++) {
            pairs[strcmp(to->attributes[k].name, name) < 0 ? at++ : k + 1] = to->attributes[k];
        }
        pairs[at] = (struct mu_pair){name, "true"};
        to->attributes = pairs;
        to->attributes_count++;
    }
}

static void
attribute_options_apply(const struct mu_state *state, struct mu_arena *arena,
                        struct mu_status_node *node)
{
    if (mu_attribute_mark_exists(node) && mu_state_level(state) >= MU_FEATURE_ATTRIBUTE_OPTIONS) {
        mu_attribute_mark_apply(arena, node);
    }
}

static void
node_fill(const struct mu_state *state, const struct mu_state_node *from,
          struct mu_arena *arena, struct mu_status_node *to)
{
    to->name = from->name;
    to->id = from->is_remote ? from->name : mu_text_make(arena, "%u", from->id);
    to->config_node = mu_state_find_configured(state, from->name);
    to->is_remote = !mu_state_is_voter(from);
    attributes_fill(state, from, arena, to);
    attribute_options_apply(state, arena, to);
    if (mu_text_equal_or_null(mu_drill_fence_find_standby(state), from->name)) {
        standby_add(arena, to);
    }
    if (!is_written_off(state, from)) {
        histories_fill(state, from->id, arena, to);
        replaced_fill(state, from->id, arena, to);
    }
    locks_fill(state, from->id, arena, to);
    membership_fill(state, from, to);
    blocks_fill(state, from->id, arena, to);
    if (from->is_remote) {
        remote_fill(state, from, to);
    }
}

static void
inactive_fill(const struct mu_state *state, const struct order *order, struct mu_arena *arena,
              struct mu_status *status)
{
    struct mu_node_set written_off = {0};

    status->has_probe_sets =
        state->members_count > 0 && mu_state_level(state) >= MU_FEATURE_PROBE_SETS;
    if (state->inactive_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (is_written_off(state, &state->nodes[i])) {
            mu_node_set_add(&written_off, i);
        }
    }
    status->inactive = mu_arena_new(arena, struct mu_status_inactive, state->inactive_count);
    status->inactive_count = state->inactive_count;
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        const struct mu_state_history *row = &state->inactive[i].row;
        const struct mu_node_set nodes =
            mu_node_set_subtract(&state->inactive[i].nodes, &written_off);
        struct mu_status_op *op = mu_arena_new(arena, struct mu_status_op, 1);

        op_fill(row, arena, op);
        status->inactive[i] = (struct mu_status_inactive){
            .history = {.id = row->op.resource,
                        .class_name = row->agent.class_name,
                        .provider = null_if_empty(row->agent.provider),
                        .type = row->agent.type,
                        .ops = op,
                        .ops_count = 1},
            .nodes = mu_node_set_permute(&nodes, order->indexes, state->nodes_count)};
    }
}

static void
flights_fill(const struct mu_state *state, const struct order *order,
             struct mu_arena *arena, struct mu_status *status)
{
    status->flights = mu_arena_new(arena, struct mu_status_flight,
                                   state->pending_ops_count +
                                       state->fences_count + 1);
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *from = &state->pending_ops[i];
        const struct mu_state_node *node =
            mu_state_find_node(state, from->node_id);

        mu_assert(node);
        status->flights[status->flights_count++] = (struct mu_status_flight){
            .op_id = from->op_id,
            .op = from->op,
            .node = order->indexes[node - state->nodes],
            .migrate_source = null_if_empty(from->migrate_source),
            .migrate_target = null_if_empty(from->migrate_target)};
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *from = &state->fences[i];
        const struct mu_state_node *node =
            mu_state_find_node(state, from->target_id);

        if (!node || (from->state != MU_FENCE_RUNNING &&
                      from->state != MU_FENCE_PAUSING)) {
            continue;
        }
        status->flights[status->flights_count++] = (struct mu_status_flight){
            .op_id = from->op_id,
            .op.name = from->action,
            .node = order->indexes[node - state->nodes]};
    }
}

/* Cuts the first word off 'text'; empty: there is none. */
static struct mu_span
word_cut(const char **text)
{
    const char *word = *text + strspn(*text, " ");
    size_t length = strcspn(word, " ");

    *text = word + length;
    return (struct mu_span){(const unsigned char *)word, length};
}

/* Tells whether what has got so far is news to who hears 'notice'. A demote that fails,
 * as that of a dead primary does, is not tried again: replicas that were not told of its
 * end would go on following, and fail. */
static bool
is_news(enum mu_run run, const struct mu_status_notice *notice)
{
    if (!notice->is_post) {
        return run == MU_RUN_WAITING || run == MU_RUN_HELD || run == MU_RUN_DROPPED;
    }
    return run == MU_RUN_DONE ||
           (run == MU_RUN_FAILED && strcmp(notice->task, "demote") == 0);
}

static bool
is_word(const char *text, struct mu_span word)
{
    return strlen(text) == word.size && memcmp(text, word.data, word.size) == 0;
}

static bool
is_unclean(const struct mu_state *state, struct mu_span node)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (is_word(state->nodes[i].name, node)) {
            return state->nodes[i].state == MU_NODE_STATE_UNCLEAN;
        }
    }
    return false;
}

/* How far the plan has got with what 'instance' is to do on 'node'. What it does
 * not know had ended when it was made; but what is told of before waits for the
 * fencing of its node, which the plan lacks while it may not fence. */
static enum mu_run
run_find(const struct mu_state *state, const struct mu_status_notice *notice,
         struct mu_span instance, struct mu_span node)
{
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];
        const struct mu_state_node *where;

        if (action->node_id == 0 || action->kind == MU_ACTION_NODE ||
            strcmp(mu_plan_task_name(action->task), notice->task) != 0 ||
            !is_word(*action->instance ? action->instance : action->op.resource,
                     instance)) {
            continue;
        }
        where = mu_state_find_node(state, action->node_id);
        if (where && is_word(where->name, node)) {
            return action->run;
        }
    }
    return !notice->is_post && is_unclean(state, node) ? MU_RUN_WAITING
                                                       : MU_RUN_DONE;
}

/* Who does what the notification is about: all, or with 'state' only those that
 * are news. */
static const char *
about_make(const struct mu_state *state, const struct mu_state_action *action,
           const struct mu_status_notice *notice, struct mu_arena *arena)
{
    const char *instances = mu_state_get_meta(
        action, mu_text_make(arena, "notify_%s_resource", notice->task));
    const char *nodes = mu_state_get_meta(
        action, mu_text_make(arena, "notify_%s_uname", notice->task));
    struct mu_span instance = word_cut(&instances);
    struct mu_span node = word_cut(&nodes);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    while (instance.size > 0 && node.size > 0) {
        if (!state || is_news(run_find(state, notice, instance, node), notice)) {
            mu_text_buffer_add(&text, "%s%.*s@%.*s", text.data ? " " : "",
                               (int)instance.size, instance.data,
                               (int)node.size, node.data);
        }
        instance = word_cut(&instances);
        node = word_cut(&nodes);
    }
    return text.data ? text.data : "";
}

static void
notice_add(const struct mu_state *state, const struct order *order,
           const struct mu_state_action *action, struct mu_arena *arena,
           struct mu_status *status)
{
    const struct mu_state_node *node =
        mu_state_find_node(state, action->node_id);
    struct mu_status_notice *notice = &status->notices[status->notices_count];
    bool is_flying = mu_state_find_pending_op(state, action->op_id) != NULL;

    if (!node) {
        return;
    }
    *notice = (struct mu_status_notice){
        .op_id = action->op_id,
        .has_ended = action->op_id != 0 && !is_flying,
        .resource = action->op.resource,
        .node = order->indexes[node - state->nodes],
        .is_post = strcmp(mu_state_get_meta(action, "notify_type"), "post") == 0,
        .task = mu_state_get_meta(action, "notify_operation"),
        .meta = action->meta,
        .meta_count = action->meta_count};
    notice->about = about_make(NULL, action, notice, arena);
    if (status->notices_count > 0 && notice[-1].is_post == notice->is_post &&
        strcmp(notice[-1].task, notice->task) == 0 &&
        strcmp(notice[-1].about, notice->about) == 0) {
        notice->news = notice[-1].news;
    } else {
        notice->news = about_make(state, action, notice, arena);
    }
    status->notices_count++;
}

/* The plan itself is the record of who has heard what. */
static void
notices_fill(const struct mu_state *state, const struct order *order,
             struct mu_arena *arena, struct mu_status *status)
{
    uint32_t count = state->pending_ops_count;

    for (uint32_t i = 0; i < state->actions_count; i++) {
        count += state->actions[i].task == MU_TASK_NOTIFY;
    }
    status->notices = mu_arena_new(arena, struct mu_status_notice, count + 1);
    for (uint32_t i = 0; i < state->actions_count; i++) {
        if (state->actions[i].task == MU_TASK_NOTIFY &&
            state->actions[i].kind == MU_ACTION_RESOURCE) {
            notice_add(state, order, &state->actions[i], arena, status);
        }
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];

        if (flight->task == MU_TASK_NOTIFY && flight->action == MU_PLAN_NONE) {
            const struct mu_state_action action = {
                .op.resource = flight->op.resource,
                .node_id = flight->node_id,
                .op_id = flight->op_id,
                .meta = flight->meta,
                .meta_count = flight->meta_count};

            notice_add(state, order, &action, arena, status);
        }
    }
}

static void
absent_nodes_fill(const struct mu_config *config, struct mu_arena *arena,
                  struct mu_status *status)
{
    status->absent_nodes =
        mu_arena_new(arena, const char *, config->nodes_count + 1);
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        uint32_t k = 0;

        if (config->nodes[i].kind != MU_NODE_MEMBER) {
            continue;
        }
        while (k < status->nodes_count && status->nodes[k].config_node != i) {
            k++;
        }
        if (k == status->nodes_count) {
            status->absent_nodes[status->absent_nodes_count++] =
                config->nodes[i].name;
        }
    }
}

const struct mu_status *
mu_state_make_status(const struct mu_state *state, struct mu_arena *arena)
{
    struct mu_status *status = mu_arena_new(arena, struct mu_status, 1);
    const struct order order = order_make(state, arena);

    status->nodes =
        mu_arena_new(arena, struct mu_status_node, state->nodes_count + 1);
    status->nodes_count = state->nodes_count;
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        node_fill(state, order.sorted[i], arena, &status->nodes[i]);
    }
    if (state->config) {
        absent_nodes_fill(state->config, arena, status);
    }
    status->is_remote_fencing_paused = mu_remotes_count_unreachable(state).is_paused;
    status->tickets = state->tickets;
    status->tickets_count = state->tickets_count;
    inactive_fill(state, &order, arena, status);
    flights_fill(state, &order, arena, status);
    notices_fill(state, &order, arena, status);
    status->durations = mu_arena_new(arena, struct mu_status_duration,
                                     state->durations_count + 1);
    status->durations_count = state->durations_count;
    for (uint32_t i = 0; i < state->durations_count; i++) {
        status->durations[i] = (struct mu_status_duration){
            state->durations[i].name,
            mu_plan_task_name(state->durations[i].task),
            state->durations[i].mean_ms};
    }
    return status;
}

uint32_t
mu_state_find_configured(const struct mu_state *state, const char *name)
{
    const struct mu_config_node *found =
        state->config ? mu_config_find_node(state->config, name) : NULL;
    const struct mu_state_node *node =
        state->config && !found ? mu_state_find_node_by_name(state, name) : NULL;

    found = node ? mu_state_find_renamed(state, node) : found;
    return found ? (uint32_t)(found - state->config->nodes) : MU_CONFIG_NONE;
}

const struct mu_config_node *
mu_state_find_renamed(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config *config = state->config;
    char id[16];

    if (config->nodes_count == 0 || mu_config_find_node(config, node->name) ||
        mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        return NULL;
    }
    mu_text_format(id, sizeof(id), "%u", node->id);
    return MU_FIND(entry, config->nodes, config->nodes_count,
                   entry->kind == MU_NODE_MEMBER && entry->id && strcmp(entry->id, id) == 0 &&
                       !mu_state_find_node_by_name(state, entry->name));
}

const struct mu_status_node *
mu_state_node_status(const struct mu_state *state, uint32_t node_id,
                     struct mu_arena *arena)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    struct mu_status_node *status = mu_arena_new(arena, struct mu_status_node, 1);

    if (!node) {
        return NULL;
    }
    status->name = node->name;
    status->id = node->is_remote ? node->name : mu_text_make(arena, "%u", node->id);
    status->is_remote = node->is_remote;
    status->config_node = mu_state_find_configured(state, node->name);
    status->attributes = node->attributes;
    status->attributes_count = node->attributes_count;
    attribute_options_apply(state, arena, status);
    return status;
}
