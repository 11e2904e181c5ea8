/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert/alert.h"

#include <string.h>

#include "base/array.h"
#include "base/index.h"
#include "base/panic.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/pcmk_names.h"
#include "wire/list.h"

enum {
    FACTS_COUNT_MAX = 10,
    /* The number of Pacemaker's "generic error", as its tools return it. */
    FENCING_FAILED_RC = -201,
    /* Agents take seconds after each failover to choose whom to promote. */
    NO_PRIMARY_MS = 60 * 1000,
};

struct scan {
    struct mu_alert_seen *seen;
    const struct mu_state *state;
    uint32_t node_id;
    struct mu_arena *arena;
    MU_VEC(struct mu_alert_event) events;
};

/* An event in the making. */
struct draft {
    struct mu_arena *arena;
    struct mu_pair *facts;
    uint32_t count;
};

/* ---- Events --------------------------------------------------------------- */

static struct draft
draft_init(struct mu_arena *arena)
{
    return (struct draft){arena, mu_arena_new(arena, struct mu_pair, FACTS_COUNT_MAX), 0};
}

static void
draft_text(struct draft *draft, const char *name, const char *value)
{
    mu_assert(draft->count < FACTS_COUNT_MAX);
    draft->facts[draft->count++] =
        (struct mu_pair){name, mu_arena_strdup(draft->arena, value ? value : "")};
}

static void
draft_number(struct draft *draft, const char *name, int64_t value)
{
    draft_text(draft, name, mu_text_make(draft->arena, "%lld", (long long)value));
}

static struct mu_alert_event
draft_end(const struct draft *draft, enum mu_alert_kind kind, enum mu_alert_severity severity)
{
    return (struct mu_alert_event){
        .kind = kind, .severity = severity, .facts = draft->facts, .facts_count = draft->count};
}

static struct mu_alert_event *
emit(struct scan *scan, struct mu_alert_event event)
{
    struct mu_alert_event *added = mu_vec_add(scan->arena, &scan->events);

    *added = event;
    return added;
}

/* ---- Nodes ---------------------------------------------------------------- */

/* A daemon that is away for a moment takes no node with it. */
static bool
node_is_member(const struct mu_state_node *node, bool was_member)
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

/* Nodes are asked for in the order of their ids, as they are listed; '*at' moves along. */
static bool
was_member(const struct mu_alert_seen *seen, uint32_t node_id, uint32_t *at)
{
    while (*at < seen->members_count && seen->members[*at] < node_id) {
        (*at)++;
    }
    return *at < seen->members_count && seen->members[*at] == node_id;
}

struct mu_alert_event
mu_alert_describe_node(const struct mu_state_node *node, bool is_member, struct mu_arena *arena)
{
    struct draft draft = draft_init(arena);

    draft_text(&draft, "node", node->name);
    draft_number(&draft, "nodeid", node->id);
    draft_text(&draft, "desc", is_member ? "member" : "lost");
    return draft_end(&draft, MU_ALERT_NODE, is_member ? MU_ALERT_INFO : MU_ALERT_WARNING);
}

static void
scan_nodes(struct scan *scan)
{
    const struct mu_state *state = scan->state;
    struct mu_alert_seen *seen = scan->seen;
    uint32_t *members = mu_arena_new(scan->arena, uint32_t, state->nodes_count + 1);
    uint32_t count = 0;
    bool is_changed = false;

    for (uint32_t i = 0, at = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        bool was = was_member(seen, node->id, &at);
        bool is = node_is_member(node, was);

        if (is != was) {
            emit(scan, mu_alert_describe_node(node, is, scan->arena));
            is_changed = true;
        }
        if (is) {
            members[count++] = node->id;
        }
    }
    if (is_changed || count != seen->members_count) {
        seen->members = mu_arena_copy(seen->arena, members, count * sizeof(members[0]));
        seen->members_count = count;
    }
}

/* ---- Fencing -------------------------------------------------------------- */

static struct mu_alert_seen_fence
seen_fence(const struct mu_alert_seen *seen, const struct mu_state_fence *fence, uint32_t *next)
{
    /* The order is as it was, so the search goes on after the last match. */
    for (uint32_t k = 0; k < seen->fences_count; k++) {
        uint32_t i = (*next + k) % seen->fences_count;

        if (seen->fences[i].op_id == fence->op_id &&
            seen->fences[i].asked_wall_ms == fence->asked_wall_ms) {
            *next = i + 1;
            return seen->fences[i];
        }
    }
    return (struct mu_alert_seen_fence){.op_id = fence->op_id,
                                        .asked_wall_ms = fence->asked_wall_ms};
}

struct mu_alert_event
mu_alert_describe_fence(const struct mu_state *state, const struct mu_state_fence *fence,
                        bool is_done, struct mu_arena *arena)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);
    const struct mu_state_node *by = mu_state_find_node(state, fence->executor_id);
    struct draft draft = draft_init(arena);
    const char *name = target ? target->name : "?";

    draft_text(&draft, "node", name);
    draft_text(&draft, "task", fence->action);
    draft_number(&draft, "rc", is_done ? 0 : FENCING_FAILED_RC);
    draft_text(&draft, "desc",
               mu_text_make(arena, "Operation %s of %s by %s: %s%s%s", fence->action, name,
                            by               ? by->name
                            : *fence->device ? fence->device
                                             : "nobody",
                            is_done ? "OK" : "Error", is_done || !*fence->reason ? "" : ": ",
                            is_done ? "" : fence->reason));
    return draft_end(&draft, MU_ALERT_FENCING, is_done ? MU_ALERT_INFO : MU_ALERT_CRITICAL);
}

static void
scan_fencings(struct scan *scan)
{
    const struct mu_state *state = scan->state;
    struct mu_alert_seen *seen = scan->seen;
    struct mu_alert_seen_fence *fences =
        mu_arena_new(scan->arena, struct mu_alert_seen_fence, state->fences_count + 1);
    uint32_t next = 0;
    uint32_t count = 0;
    bool is_changed = false;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        struct mu_alert_seen_fence before = seen_fence(seen, fence, &next);
        struct mu_alert_seen_fence now = before;

        now.is_done = fence->state == MU_FENCE_DONE;
        now.rounds = fence->rounds;
        if (seen->has_scanned && now.rounds > before.rounds) {
            emit(scan, mu_alert_describe_fence(state, fence, false, scan->arena));
        }
        if (seen->has_scanned && now.is_done && !before.is_done) {
            emit(scan, mu_alert_describe_fence(state, fence, true, scan->arena));
        }
        is_changed = is_changed || now.rounds != before.rounds || now.is_done != before.is_done;
        fences[count++] = now;
    }
    if (is_changed || count != seen->fences_count) {
        seen->fences = mu_arena_copy(seen->arena, fences, count * sizeof(fences[0]));
        seen->fences_count = count;
    }
}

/* ---- Attributes ----------------------------------------------------------- */

static void
emit_attribute_event(struct scan *scan, const struct mu_state_node *node, const char *name,
                     const char *value)
{
    struct draft draft = draft_init(scan->arena);

    draft_text(&draft, "node", node->name);
    draft_number(&draft, "nodeid", node->id);
    draft_text(&draft, "attribute_name", name);
    draft_text(&draft, "attribute_value", value);
    emit(scan, draft_end(&draft, MU_ALERT_ATTRIBUTE, MU_ALERT_INFO))->attribute =
        mu_arena_strdup(scan->arena, name);
}

/* Both lists are sorted by name. */
struct mu_alert_events
mu_alert_compare_attributes(const struct mu_alert_seen *seen, const struct mu_state_node *node,
                            struct mu_pair **known, uint32_t *known_count, struct mu_arena *arena)
{
    struct scan scan = {.arena = arena};
    uint32_t count = node->attributes_count;
    uint32_t before = 0;
    uint32_t now = 0;

    while (now < count || before < *known_count) {
        int order = now == count ? 1
                    : before == *known_count
                        ? -1
                        : strcmp(node->attributes[now].name, (*known)[before].name);

        if (order > 0) {
            emit_attribute_event(&scan, node, (*known)[before].name, "");
        } else if (order < 0 || strcmp(node->attributes[now].value, (*known)[before].value) != 0) {
            emit_attribute_event(&scan, node, node->attributes[now].name,
                                 node->attributes[now].value);
        }
        before += order >= 0;
        now += order <= 0;
    }
    if (scan.events.count > 0) {
        *known = mu_arena_new(seen->arena, struct mu_pair, count);
        *known_count = count;
        for (uint32_t i = 0; i < count; i++) {
            (*known)[i] = (struct mu_pair){mu_arena_strdup(seen->arena, node->attributes[i].name),
                                           mu_arena_strdup(seen->arena, node->attributes[i].value)};
        }
    }
    return (struct mu_alert_events){scan.events.items, (uint32_t)scan.events.count};
}

static void
scan_attributes(struct scan *scan)
{
    const struct mu_state_node *node = mu_state_find_node(scan->state, scan->node_id);
    struct mu_alert_seen *seen = scan->seen;
    struct mu_alert_events events = {0};

    if (node) {
        events = mu_alert_compare_attributes(seen, node, &seen->attributes, &seen->attributes_count,
                                             scan->arena);
    }
    for (uint32_t i = 0; i < events.count && seen->has_scanned; i++) {
        emit(scan, events.items[i]);
    }
}

/* ---- Operations ----------------------------------------------------------- */

static struct mu_alert_seen_run *
run_find(struct mu_alert_seen *seen, const struct mu_state_history *row)
{
    return MU_FIND(run, seen->runs, seen->runs_count,
                   run->interval_ms == row->op.interval_ms &&
                       strcmp(run->resource, row->op.resource) == 0 &&
                       (row->op.interval_ms == 0 || strcmp(run->op_name, row->op.name) == 0));
}

/* Discards the recorded results of a resource, which no longer apply. */
static void
results_clear(struct mu_alert_seen *seen, const char *resource)
{
    MU_KEEP_IF(run, seen->runs, seen->runs_count, strcmp(run->resource, resource) != 0);
}

static void
result_record(struct mu_alert_seen *seen, const struct mu_state_history *row, int32_t rc)
{
    struct mu_alert_seen_run *run = run_find(seen, row);

    if (!run) {
        MU_ROWS_ROOM(seen->arena, seen->runs, seen->runs_count, seen->runs_capacity);
        run = &seen->runs[seen->runs_count++];
        run->resource = mu_arena_strdup(seen->arena, row->op.resource);
        run->op_name = mu_arena_strdup(seen->arena, row->op.name);
        run->interval_ms = row->op.interval_ms;
    }
    run->rc = rc;
    run->status = row->status;
}

/* Records a result and returns whether it is new. A restarted daemon probes everything again; an
 * unchanged state is not an event. */
static bool
is_new_result(struct mu_alert_seen *seen, const struct mu_state_history *row)
{
    const struct mu_alert_seen_run *before = run_find(seen, row);
    bool is_known = before && before->rc == row->rc && before->status == (int32_t)row->status;
    bool is_done = row->status == MU_OP_STATUS_DONE;
    bool is_good = is_done && row->rc == row->expected_rc;

    if (row->op.interval_ms > 0) {
        result_record(seen, row, row->rc);
        return !is_known;
    }
    if (strcmp(row->op.name, "monitor") == 0) {
        if (is_done && row->rc == MU_RC_NOT_RUNNING) {
            results_clear(seen, row->op.resource);
        } else if (!is_known) {
            result_record(seen, row, row->rc);
        }
        return !is_good && !is_known;
    }
    results_clear(seen, row->op.resource);
    if (is_good && strcmp(row->op.name, "stop") != 0 && strcmp(row->op.name, "migrate_to") != 0) {
        result_record(seen, row, strcmp(row->op.name, "promote") == 0 ? MU_RC_PROMOTED : MU_RC_OK);
    }
    return true;
}

const char *
mu_alert_describe_outcome(const struct mu_state_history *row)
{
    return row->status == MU_OP_STATUS_DONE ? mu_pcmk_names_rc(row->rc)
                                            : mu_pcmk_names_status(row->status);
}

struct mu_alert_event
mu_alert_describe_result(const struct mu_state *state, const struct mu_state_history *row,
                         struct mu_arena *arena)
{
    const struct mu_state_node *node = mu_state_find_node(state, row->node_id);
    bool is_good = row->status == MU_OP_STATUS_DONE && row->rc == row->expected_rc;
    struct draft draft = draft_init(arena);

    draft_text(&draft, "node", node ? node->name : "");
    draft_text(&draft, "rsc", row->op.resource);
    draft_text(&draft, "task", row->op.name);
    draft_number(&draft, "interval", row->op.interval_ms);
    draft_number(&draft, "target_rc", row->expected_rc);
    draft_number(&draft, "status", row->status);
    draft_number(&draft, "rc", row->rc);
    draft_number(&draft, "exec_time", row->exec_ms);
    draft_text(&draft, "desc", mu_alert_describe_outcome(row));
    return draft_end(&draft, MU_ALERT_RESOURCE, is_good ? MU_ALERT_INFO : MU_ALERT_WARNING);
}

/* Finds the final stops of removed resources, whose history is deleted as soon as they succeed. */
static void
scan_final_stops(struct scan *scan, int32_t first_call_id)
{
    const struct mu_state *state = scan->state;

    for (uint32_t i = 0; i < state->durations_count; i++) {
        const struct mu_state_duration *one = &state->durations[i];
        struct mu_state_history row = {.node_id = scan->node_id,
                                       .op.resource = one->name,
                                       .slot = MU_SLOT_LAST,
                                       .op.name = "stop",
                                       .status = MU_OP_STATUS_DONE,
                                       .exec_ms = one->newest_ms};

        if (one->task == MU_TASK_STOP && one->node_id == scan->node_id &&
            one->call_id >= first_call_id && !mu_state_find_history(state, &row)) {
            (void)is_new_result(scan->seen, &row);
            emit(scan, mu_alert_describe_result(state, &row, scan->arena));
        }
    }
}

static void
scan_results(struct scan *scan)
{
    const struct mu_state *state = scan->state;
    struct mu_alert_seen *seen = scan->seen;
    /* A new cluster counts from the beginning. */
    int32_t first = state->next_call_id < seen->next_call_id ? 0 : seen->next_call_id;
    const struct mu_state_node_history *history = mu_state_node_history(state, scan->node_id);

    if (state->next_call_id == seen->next_call_id) {
        return;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        /* A failure is recorded in two slots. */
        if (row->call_id >= first && row->slot != MU_SLOT_FAILURE &&
            row->status != MU_OP_STATUS_PENDING && row->status != MU_OP_STATUS_CANCELLED &&
            is_new_result(seen, row) && seen->has_scanned) {
            emit(scan, mu_alert_describe_result(state, row, scan->arena));
        }
    }
    if (seen->has_scanned) {
        scan_final_stops(scan, first);
    }
    seen->next_call_id = state->next_call_id;
}

struct mu_alert_events
mu_alert_find_events(struct mu_alert_seen *seen, const struct mu_state *state, uint32_t node_id,
                     struct mu_arena *arena)
{
    struct scan scan = {.seen = seen, .state = state, .node_id = node_id, .arena = arena};

    scan_results(&scan);
    scan_attributes(&scan);
    scan_nodes(&scan);
    scan_fencings(&scan);
    seen->has_scanned = true;
    return (struct mu_alert_events){scan.events.items, (uint32_t)scan.events.count};
}

/* ---- How things stand ------------------------------------------------------- */

static struct mu_index
index_of(struct mu_arena *arena, const char *const *names, uint32_t count)
{
    struct mu_index index;

    mu_index_init(&index, arena);
    for (uint32_t i = 0; i < count; i++) {
        (void)mu_index_add(&index, names[i], i);
    }
    return index;
}

static void
compare_down(struct scan *scan, const struct mu_alert_health *health)
{
    struct mu_alert_seen *seen = scan->seen;
    const struct mu_index known = index_of(scan->arena, seen->down, seen->down_count);
    bool is_changed = health->down_count != seen->down_count;

    for (uint32_t i = 0; i < health->down_count; i++) {
        if (mu_index_find(&known, health->down[i].resource) == MU_INDEX_NONE) {
            struct draft draft = draft_init(scan->arena);

            draft_text(&draft, "rsc", health->down[i].resource);
            draft_text(&draft, "desc",
                       mu_text_make(scan->arena,
                                    "%s is down and will not recover "
                                    "automatically: %s",
                                    health->down[i].resource, health->down[i].text));
            emit(scan, draft_end(&draft, MU_ALERT_RESOURCE, MU_ALERT_CRITICAL))->name = "service";
            is_changed = true;
        }
    }
    if (!is_changed) {
        return;
    }
    seen->down = mu_arena_new(seen->arena, const char *, health->down_count + 1);
    seen->down_count = health->down_count;
    for (uint32_t i = 0; i < health->down_count; i++) {
        seen->down[i] = mu_arena_strdup(seen->arena, health->down[i].resource);
    }
}

static const struct mu_alert_seen_no_primary *
find_no_primary(const struct mu_alert_seen *seen, const char *resource)
{
    return MU_FIND(item, seen->vacant, seen->no_primary_count,
                   strcmp(item->resource, resource) == 0);
}

static void
emit_no_primary(struct scan *scan, const struct mu_alert_down *vacant)
{
    struct draft draft = draft_init(scan->arena);

    draft_text(&draft, "rsc", vacant->resource);
    draft_text(&draft, "desc",
               mu_text_make(scan->arena,
                            "%s is running, but has had no promoted instance "
                            "for a minute%s%s",
                            vacant->resource, *vacant->text ? ": " : "", vacant->text));
    emit(scan, draft_end(&draft, MU_ALERT_RESOURCE, MU_ALERT_CRITICAL))->name = "service";
}

static void
compare_no_primary(struct scan *scan, const struct mu_alert_health *health, struct mu_instant now)
{
    struct mu_alert_seen *seen = scan->seen;
    struct mu_alert_seen_no_primary *rows;

    if (health->no_primary_count == 0) {
        seen->no_primary_count = 0;
        return;
    }
    rows = mu_arena_new(seen->arena, struct mu_alert_seen_no_primary, health->no_primary_count);
    for (uint32_t i = 0; i < health->no_primary_count; i++) {
        const char *resource = health->vacant[i].resource;
        const struct mu_alert_seen_no_primary *before = find_no_primary(seen, resource);

        rows[i] = before ? *before
                         : (struct mu_alert_seen_no_primary){
                               .resource = mu_arena_strdup(seen->arena, resource), .since = now};
        if (!rows[i].is_reported &&
            mu_instant_is_due(mu_instant_after(rows[i].since, NO_PRIMARY_MS), now)) {
            rows[i].is_reported = true;
            emit_no_primary(scan, &health->vacant[i]);
        }
    }
    seen->vacant = rows;
    seen->no_primary_count = health->no_primary_count;
}

struct mu_instant
mu_alert_next(const struct mu_alert_seen *seen)
{
    struct mu_instant next = MU_INSTANT_NEVER;

    for (uint32_t i = 0; i < seen->no_primary_count; i++) {
        if (!seen->vacant[i].is_reported) {
            next = mu_instant_min(next, mu_instant_after(seen->vacant[i].since, NO_PRIMARY_MS));
        }
    }
    return next;
}

static void
compare_hazards(struct scan *scan, const struct mu_alert_health *health)
{
    struct mu_alert_seen *seen = scan->seen;
    const struct mu_index known = index_of(scan->arena, seen->hazards, seen->hazards_count);
    bool is_changed = health->hazards_count != seen->hazards_count;

    for (uint32_t i = 0; i < health->hazards_count; i++) {
        if (mu_index_find(&known, health->hazards[i].object) == MU_INDEX_NONE) {
            struct draft draft = draft_init(scan->arena);

            draft_text(&draft, "desc", health->hazards[i].message);
            emit(scan, draft_end(&draft, MU_ALERT_NODE, MU_ALERT_WARNING))->name = "resilience";
            is_changed = true;
        }
    }
    if (!is_changed) {
        return;
    }
    seen->hazards = mu_arena_new(seen->arena, const char *, health->hazards_count + 1);
    seen->hazards_count = health->hazards_count;
    for (uint32_t i = 0; i < health->hazards_count; i++) {
        seen->hazards[i] = mu_arena_strdup(seen->arena, health->hazards[i].object);
    }
}

static void
compare_survival(struct scan *scan, const struct mu_alert_health *health)
{
    struct mu_alert_seen *seen = scan->seen;
    bool is_known = seen->survives && *seen->survives;
    bool is_worse = is_known && (health->lost_nodes != seen->lost_nodes
                                     ? health->lost_nodes > seen->lost_nodes
                                     : health->lost_pairs > seen->lost_pairs);

    /* An outdated verdict raises no alert, but it can be the baseline: a cluster that keeps
     * changing has no other. */
    if (!health->survives || (is_worse && health->is_outdated) ||
        (is_known && health->lost_nodes == seen->lost_nodes &&
         health->lost_pairs == seen->lost_pairs)) {
        return;
    }
    if (is_worse) {
        struct draft draft = draft_init(scan->arena);

        draft_text(&draft, "desc",
                   mu_text_make(scan->arena,
                                "the cluster now %s (previously: "
                                "%s)",
                                health->survives, seen->survives));
        emit(scan, draft_end(&draft, MU_ALERT_NODE, MU_ALERT_WARNING))->name = "resilience";
    }
    seen->survives = mu_arena_strdup(seen->arena, health->survives);
    seen->lost_nodes = health->lost_nodes;
    seen->lost_pairs = health->lost_pairs;
}

struct mu_alert_events
mu_alert_compare(struct mu_alert_seen *seen, const struct mu_alert_health *health,
                 struct mu_instant now, struct mu_arena *arena)
{
    struct scan scan = {.seen = seen, .arena = arena};

    compare_no_primary(&scan, health, now);
    if (!health->is_busy) {
        compare_down(&scan, health);
        compare_hazards(&scan, health);
        compare_survival(&scan, health);
    }
    return (struct mu_alert_events){scan.events.items, (uint32_t)scan.events.count};
}

/* ---- As bytes ------------------------------------------------------------- */

static void
visit_fence(struct mu_archive *archive, struct mu_alert_seen_fence *fence)
{
    mu_archive_u64(archive, &fence->op_id);
    mu_archive_i64(archive, &fence->asked_wall_ms);
    mu_archive_bool(archive, &fence->is_done);
    mu_archive_u32(archive, &fence->rounds);
}

static void
visit_run(struct mu_archive *archive, struct mu_alert_seen_run *run)
{
    mu_archive_text(archive, &run->resource);
    mu_archive_text(archive, &run->op_name);
    mu_archive_i64(archive, &run->interval_ms);
    mu_archive_i32(archive, &run->rc);
    mu_archive_i32(archive, &run->status);
}

void
mu_alert_visit(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    mu_archive_bool(archive, &seen->has_scanned);
    mu_archive_i32(archive, &seen->next_call_id);
    MU_ARCHIVE_LIST(archive, seen->members, seen->members_count, mu_archive_u32);
    MU_ARCHIVE_LIST(archive, seen->fences, seen->fences_count, visit_fence);
    mu_archive_pairs(archive, &seen->attributes, &seen->attributes_count);
    MU_ARCHIVE_ROWS(archive, seen->runs, seen->runs_count, seen->runs_capacity, visit_run);
}

void
mu_alert_visit_health(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    MU_ARCHIVE_LIST(archive, seen->down, seen->down_count, mu_archive_text);
    seen->survives = seen->survives ? seen->survives : "";
    mu_archive_text(archive, &seen->survives);
    mu_archive_u32(archive, &seen->lost_nodes);
    mu_archive_u32(archive, &seen->lost_pairs);
}

static void
visit_no_primary(struct mu_archive *archive, struct mu_alert_seen_no_primary *vacant)
{
    mu_archive_text(archive, &vacant->resource);
    mu_archive_i64(archive, &vacant->since.ms);
    mu_archive_bool(archive, &vacant->is_reported);
}

void
mu_alert_visit_no_primary(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    MU_ARCHIVE_LIST(archive, seen->vacant, seen->no_primary_count, visit_no_primary);
}

void
mu_alert_visit_hazards(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    MU_ARCHIVE_LIST(archive, seen->hazards, seen->hazards_count, mu_archive_text);
}
