/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/state_diff.h"

#include <string.h>

#include "base/map.h"
#include "base/panic.h"
#include "model/attribute_mark.h"
#include "model/failure_mark.h"
#include "replica/fence_lease.h"

struct mu_baseline_node {
    uint32_t id;
    enum mu_node_state state;
    enum mu_lease_state lease;
    bool is_member;
    bool has_reset;
    struct mu_baseline_attributes attributes; /* Only of a remote node. */
};

struct mu_baseline_fence {
    uint64_t op_id;
    int64_t asked_wall_ms; /* Numbering restarts with a new cluster. */
    enum mu_fence_state state;
    uint32_t attempt;
    uint32_t rounds;
    bool is_done;
};

struct scan {
    const struct mu_state *state;
    struct mu_state_baseline *baseline;
    struct mu_diff_scope scope;
    struct mu_arena *arena;
    struct mu_arena *scratch;
    struct mu_state_diff diff;
};

static void
compare_attributes(struct scan *scan, const struct mu_state_node *node,
                   struct mu_baseline_attributes *known, bool is_reported)
{
    const struct mu_pair *items = node->attributes;
    const uint32_t count = node->attributes_count;
    bool is_changed = false;

    for (uint32_t now = 0, before = 0; now < count || before < known->count;) {
        int order = now == count             ? 1
                    : before == known->count ? -1
                                             : strcmp(items[now].name, known->items[before].name);
        bool differs = order != 0 || strcmp(items[now].value, known->items[before].value) != 0;
        const char *name = order > 0 ? known->items[before].name : items[now].name;

        if (differs && is_reported && !mu_failure_mark_is_name(name) &&
            !mu_attribute_mark_get_subject(name)) {
            *mu_vec_add(scan->scratch, &scan->diff.attributes) = (struct mu_attribute_change){
                node, order > 0 ? (struct mu_pair){known->items[before].name, ""} : items[now]};
        }
        is_changed |= differs;
        before += order >= 0;
        now += order <= 0;
    }
    known->is_known = true;
    if (is_changed) {
        known->items = mu_arena_new(scan->arena, struct mu_pair, count);
        known->count = count;
        for (uint32_t i = 0; i < count; i++) {
            known->items[i] = (struct mu_pair){mu_arena_strdup(scan->arena, items[i].name),
                                               mu_arena_strdup(scan->arena, items[i].value)};
        }
    }
}

/* A daemon that is away for a moment takes no node with it. */
static bool
is_member(const struct mu_state_node *node, bool was_member)
{
    switch (node->state) {
    case MU_NODE_STATE_PENDING:
    case MU_NODE_STATE_ACTIVE:
    case MU_NODE_STATE_LEAVING:
        return true;
    case MU_NODE_STATE_LOST_GRACE:
        return was_member && !mu_state_is_left_alone(node);
    case MU_NODE_STATE_UNKNOWN:
    case MU_NODE_STATE_UNCLEAN:
    case MU_NODE_STATE_DOWN:
        return false;
    }
    mu_unreachable();
}

static void
add_node_change(struct scan *scan, enum mu_node_change_kind kind, const struct mu_state_node *node)
{
    *mu_vec_add(scan->scratch, &scan->diff.nodes) = (struct mu_node_change){kind, node};
}

static void
compare_node(struct scan *scan, const struct mu_state_node *node, struct mu_baseline_node *row,
             bool is_known)
{
    if (scan->scope.has_leases) {
        const struct mu_lease_status lease = mu_fence_lease_status(node);

        if (is_known && *lease.last_reset && !row->has_reset) {
            add_node_change(scan, MU_NODE_CHANGE_RESET, node);
        }
        if (is_known && lease.state != row->lease && lease.state != MU_LEASE_UNKNOWN) {
            add_node_change(scan, MU_NODE_CHANGE_LEASE, node);
        }
        row->lease = lease.state;
        /* The report is missing while the guard restarts. */
        row->has_reset =
            *lease.last_reset || (row->has_reset && node->state == MU_NODE_STATE_ACTIVE);
    }
    if (is_known ? row->state != node->state
                 : mu_state_is_voter(node) || node->state != MU_NODE_STATE_DOWN) {
        add_node_change(scan, MU_NODE_CHANGE_STATE, node);
    }
    row->state = node->state;
    if (is_member(node, row->is_member) != row->is_member) {
        row->is_member = !row->is_member;
        add_node_change(scan, row->is_member ? MU_NODE_CHANGE_JOINED : MU_NODE_CHANGE_LEFT, node);
    }
    if (node->id == scan->scope.executor_id) {
        compare_attributes(scan, node, &scan->baseline->attributes, true);
    } else if (scan->scope.has_remote_attributes && !mu_state_is_voter(node)) {
        /* Every member follows all remote nodes, so a new executor reports only what is new. */
        compare_attributes(scan, node, &row->attributes,
                           row->attributes.is_known &&
                               node->executor_id == scan->scope.executor_id);
    } else {
        row->attributes.is_known = false;
    }
}

static void
compare_nodes(struct scan *scan)
{
    struct mu_state_baseline *baseline = scan->baseline;
    const uint32_t count = baseline->nodes_count;
    const struct mu_baseline_node *old =
        mu_arena_copy(scan->scratch, baseline->nodes, count * sizeof(*old));

    baseline->nodes_count = scan->state->nodes_count;
    if (baseline->nodes_count > baseline->nodes_capacity) {
        baseline->nodes_capacity = 2 * baseline->nodes_count;
        baseline->nodes =
            mu_arena_new(scan->arena, struct mu_baseline_node, baseline->nodes_capacity);
    }
    for (uint32_t i = 0, at = 0; i < baseline->nodes_count; i++) {
        const struct mu_state_node *node = &scan->state->nodes[i];
        bool is_known;

        while (at < count && old[at].id < node->id) {
            at++;
        }
        is_known = at < count && old[at].id == node->id;
        baseline->nodes[i] = is_known ? old[at] : (struct mu_baseline_node){.id = node->id};
        compare_node(scan, node, &baseline->nodes[i], is_known);
    }
}

static void
add_fence_change(struct scan *scan, enum mu_fence_change_kind kind,
                 const struct mu_state_fence *fence)
{
    *mu_vec_add(scan->scratch, &scan->diff.fences) = (struct mu_fence_change){kind, fence};
}

static void
compare_fences(struct scan *scan)
{
    struct mu_state_baseline *baseline = scan->baseline;
    const uint32_t count = baseline->fences_count;
    const struct mu_baseline_fence *old =
        mu_arena_copy(scan->scratch, baseline->fences, count * sizeof(*old));

    baseline->fences_count = scan->state->fences_count;
    if (baseline->fences_count > baseline->fences_capacity) {
        baseline->fences_capacity = 2 * baseline->fences_count;
        baseline->fences =
            mu_arena_new(scan->arena, struct mu_baseline_fence, baseline->fences_capacity);
    }
    for (uint32_t i = 0, at = 0; i < baseline->fences_count; i++) {
        const struct mu_state_fence *fence = &scan->state->fences[i];
        const struct mu_baseline_fence *before = NULL;
        const bool is_done = fence->state == MU_FENCE_DONE;

        /* The order rarely changes, so the search continues after the last match. */
        for (uint32_t k = 0; k < count && !before; k++, at = (at + 1) % count) {
            if (old[at].op_id == fence->op_id && old[at].asked_wall_ms == fence->asked_wall_ms) {
                before = &old[at];
            }
        }
        if (!before || before->state != fence->state || before->attempt != fence->attempt) {
            add_fence_change(scan, before ? MU_FENCE_CHANGE_PROGRESS : MU_FENCE_CHANGE_REQUESTED,
                             fence);
        }
        if (fence->rounds > (before ? before->rounds : 0)) {
            add_fence_change(scan, MU_FENCE_CHANGE_FAILED, fence);
        }
        if (is_done && !(before && before->is_done)) {
            add_fence_change(scan, MU_FENCE_CHANGE_DONE, fence);
        }
        baseline->fences[i] =
            (struct mu_baseline_fence){fence->op_id,   fence->asked_wall_ms, fence->state,
                                       fence->attempt, fence->rounds,        is_done};
    }
}

/* A failure is written to two slots, with consecutive call ids. */
static enum mu_result_change_kind
classify_result(const struct mu_state *state, const struct mu_state_history *row)
{
    const struct mu_state_history key = {
        .node_id = row->node_id, .op.resource = row->op.resource, .slot = MU_SLOT_FAILURE};
    const struct mu_state_history *failure = mu_state_find_history(state, &key);

    if (row->slot == MU_SLOT_FAILURE) {
        return MU_RESULT_CHANGE_FAILURE;
    }
    return failure && failure->call_id >= row->call_id - 1 &&
                   failure->call_id <= row->call_id + 1 && failure->changed_ms == row->changed_ms &&
                   failure->rc == row->rc && failure->status == row->status &&
                   strcmp(failure->op.name, row->op.name) == 0
               ? MU_RESULT_CHANGE_FAILURE_COPY
               : MU_RESULT_CHANGE_RECORDED;
}

static bool
has_results_in_scope(const struct scan *scan, uint32_t node_id)
{
    const uint32_t executor_id = scan->scope.executor_id;
    const struct mu_state_node *node =
        scan->scope.has_remote_results ? mu_state_find_node(scan->state, node_id) : NULL;

    return executor_id == 0 || executor_id == node_id ||
           (node && !mu_state_is_voter(node) && node->executor_id == executor_id);
}

static void
find_results(struct scan *scan, int32_t first_call_id)
{
    const struct mu_state *state = scan->state;
    struct mu_map recorded; /* The new call ids. */

    mu_map_init(&recorded, scan->scratch);
    for (uint32_t i = 0; i < state->node_histories_count; i++) {
        const struct mu_state_node_history *history = &state->node_histories[i];
        const uint32_t count =
            history->call_id_max >= first_call_id && has_results_in_scope(scan, history->node_id)
                ? history->count
                : 0;

        for (uint32_t k = 0; k < count; k++) {
            const struct mu_state_history *row = &history->rows[k];

            if (row->call_id >= first_call_id) {
                *mu_map_at(&recorded, (uint64_t)row->call_id) = 1;
                *mu_vec_add(scan->scratch, &scan->diff.results) =
                    (struct mu_result_change){classify_result(state, row), row};
            }
        }
    }
    for (uint32_t i = 0; i < state->durations_count; i++) {
        const struct mu_state_duration *one = &state->durations[i];

        /* Fencings, notifications and reloads have no call id of their own. */
        if (one->call_id > 0 && one->call_id >= first_call_id && one->task != MU_TASK_MONITOR &&
            one->task != MU_TASK_NOTIFY && one->task != MU_TASK_RELOAD_AGENT &&
            has_results_in_scope(scan, one->node_id) &&
            mu_map_find(&recorded, (uint64_t)one->call_id) == 0) {
            const struct mu_state_history row = {.node_id = one->node_id,
                                                 .op.resource = one->name,
                                                 .op.name = mu_plan_task_name(one->task),
                                                 .slot = MU_SLOT_LAST,
                                                 .status = MU_OP_STATUS_DONE,
                                                 .call_id = one->call_id,
                                                 .exec_ms = one->newest_ms,
                                                 .exit_reason = ""};

            *mu_vec_add(scan->scratch, &scan->diff.results) = (struct mu_result_change){
                MU_RESULT_CHANGE_REPLACED, mu_arena_copy(scan->scratch, &row, sizeof(row))};
        }
    }
}

struct mu_state_diff
mu_state_find_changes(const struct mu_state *state, struct mu_state_baseline *baseline,
                      struct mu_diff_scope scope, struct mu_arena *arena, struct mu_arena *scratch)
{
    const struct mu_state_diff diff = {
        .is_first_view = baseline->view == 0,
        .is_renumbered = state->next_call_id < baseline->next_call_id,
        .has_new_view = state->view != baseline->view,
        .has_forced_start = state->is_forced && !baseline->is_forced,
        .has_new_config = state->config_index != baseline->config_index,
        .has_new_plan = state->plan_number != baseline->plan_number};
    struct scan scan = {state, baseline, scope, arena, scratch, diff};

    compare_nodes(&scan);
    compare_fences(&scan);
    if (state->next_call_id != baseline->next_call_id) {
        find_results(&scan, diff.is_renumbered ? 0 : baseline->next_call_id);
    }
    baseline->view = state->view;
    baseline->is_forced = state->is_forced;
    baseline->config_index = state->config_index;
    baseline->plan_number = state->plan_number;
    baseline->next_call_id = state->next_call_id;
    return scan.diff;
}

static void
visit_member(struct mu_archive *archive, struct mu_baseline_node *node)
{
    mu_archive_u32(archive, &node->id);
    node->is_member = true;
}

static void
visit_fence(struct mu_archive *archive, struct mu_baseline_fence *fence)
{
    mu_archive_u64(archive, &fence->op_id);
    mu_archive_i64(archive, &fence->asked_wall_ms);
    mu_archive_bool(archive, &fence->is_done);
    mu_archive_u32(archive, &fence->rounds);
}

void
mu_state_visit_baseline(struct mu_archive *archive, struct mu_state_baseline *baseline)
{
    mu_archive_i32(archive, &baseline->next_call_id);
    if (archive->reader) {
        MU_ARCHIVE_ROWS(archive, baseline->nodes, baseline->nodes_count, baseline->nodes_capacity,
                        visit_member);
    } else {
        uint32_t count = 0;

        for (uint32_t i = 0; i < baseline->nodes_count; i++) {
            count += baseline->nodes[i].is_member;
        }
        mu_archive_count(archive, &count);
        for (uint32_t i = 0; i < baseline->nodes_count; i++) {
            if (baseline->nodes[i].is_member) {
                visit_member(archive, &baseline->nodes[i]);
            }
        }
    }
    MU_ARCHIVE_ROWS(archive, baseline->fences, baseline->fences_count, baseline->fences_capacity,
                    visit_fence);
    mu_archive_pairs(archive, &baseline->attributes.items, &baseline->attributes.count);
}
