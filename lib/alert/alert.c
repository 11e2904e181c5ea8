/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert/alert.h"

#include <string.h>

#include "base/array.h"
#include "base/index.h"
#include "base/panic.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/peer_words.h"
#include "wire/list.h"

enum {
    FACTS_COUNT_MAX = 10,
    /* The number of the peer's "generic error", as its tools return it. */
    FENCING_FAILED_RC = -201,
    /* Agents take seconds after each failover to choose whom to promote. */
    VACANT_MS = 60 * 1000,
};

struct look {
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
draft_begin(struct mu_arena *arena)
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
draft_end(const struct draft *draft, enum mu_alert_kind kind,
          enum mu_alert_severity severity)
{
    return (struct mu_alert_event){.kind = kind,
                                   .severity = severity,
                                   .facts = draft->facts,
                                   .facts_count = draft->count};
}

static struct mu_alert_event *
emit(struct look *look, struct mu_alert_event event)
{
    struct mu_alert_event *added = mu_vec_add(look->arena, &look->events);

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
mu_alert_describe_node(const struct mu_state_node *node, bool is_member,
                       struct mu_arena *arena)
{
    struct draft draft = draft_begin(arena);

    draft_text(&draft, "node", node->name);
    draft_number(&draft, "nodeid", node->id);
    draft_text(&draft, "desc", is_member ? "member" : "lost");
    return draft_end(&draft, MU_ALERT_NODE, is_member ? MU_ALERT_INFO : MU_ALERT_WARNING);
}

static void
look_at_nodes(struct look *look)
{
    const struct mu_state *state = look->state;
    struct mu_alert_seen *seen = look->seen;
    uint32_t *members = mu_arena_new(look->arena, uint32_t, state->nodes_count + 1);
    uint32_t count = 0;
    bool is_changed = false;

    for (uint32_t i = 0, at = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        bool was = was_member(seen, node->id, &at);
        bool is = node_is_member(node, was);

        if (is != was) {
            emit(look, mu_alert_describe_node(node, is, look->arena));
            is_changed = true;
        }
        if (is) {
            members[count++] = node->id;
        }
    }
    if (is_changed || count != seen->members_count) {
        seen->members = mu_arena_copy(seen->arena, members,
                                      count * sizeof(members[0]));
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
    struct draft draft = draft_begin(arena);
    const char *name = target ? target->name : "?";

    draft_text(&draft, "node", name);
    draft_text(&draft, "task", fence->action);
    draft_number(&draft, "rc", is_done ? 0 : FENCING_FAILED_RC);
    draft_text(
        &draft, "desc",
        mu_text_make(
            arena, "Operation %s of %s by %s: %s%s%s", fence->action, name,
            by               ? by->name
            : *fence->device ? fence->device
                             : "nobody",
            is_done ? "OK" : "Error", is_done || !*fence->reason ? "" : ": ",
            is_done ? "" : fence->reason));
    return draft_end(&draft, MU_ALERT_FENCING,
                     is_done ? MU_ALERT_INFO : MU_ALERT_CRITICAL);
}

static void
look_at_fences(struct look *look)
{
    const struct mu_state *state = look->state;
    struct mu_alert_seen *seen = look->seen;
    struct mu_alert_seen_fence *fences =
        mu_arena_new(look->arena, struct mu_alert_seen_fence, state->fences_count + 1);
    uint32_t next = 0;
    uint32_t count = 0;
    bool is_changed = false;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        struct mu_alert_seen_fence before = seen_fence(seen, fence, &next);
        struct mu_alert_seen_fence now = before;

        now.is_done = fence->state == MU_FENCE_DONE;
        now.rounds = fence->rounds;
        if (seen->has_looked && now.rounds > before.rounds) {
            emit(look, mu_alert_describe_fence(state, fence, false, look->arena));
        }
        if (seen->has_looked && now.is_done && !before.is_done) {
            emit(look, mu_alert_describe_fence(state, fence, true, look->arena));
        }
        is_changed = is_changed || now.rounds != before.rounds ||
                     now.is_done != before.is_done;
        fences[count++] = now;
    }
    if (is_changed || count != seen->fences_count) {
        seen->fences =
            mu_arena_copy(seen->arena, fences, count * sizeof(fences[0]));
        seen->fences_count = count;
    }
}

/* ---- Attributes ----------------------------------------------------------- */

static void
tell_attribute(struct look *look, const struct mu_state_node *node,
               const char *name, const char *value)
{
    struct draft draft = draft_begin(look->arena);

    draft_text(&draft, "node", node->name);
    draft_number(&draft, "nodeid", node->id);
    draft_text(&draft, "attribute_name", name);
    draft_text(&draft, "attribute_value", value);
    emit(look, draft_end(&draft, MU_ALERT_ATTRIBUTE, MU_ALERT_INFO))->attribute =
        mu_arena_strdup(look->arena, name);
}

/* Both lists are sorted by name. */
struct mu_alert_events
mu_alert_compare_attributes(const struct mu_alert_seen *seen, const struct mu_state_node *node,
                            struct mu_pair **known, uint32_t *known_count, struct mu_arena *arena)
{
    struct look look = {.arena = arena};
    uint32_t count = node->attributes_count;
    uint32_t before = 0;
    uint32_t now = 0;

    while (now < count || before < *known_count) {
        int order = now == count             ? 1
                    : before == *known_count ? -1
                                             : strcmp(node->attributes[now].name,
                                                      (*known)[before].name);

        if (order > 0) {
            tell_attribute(&look, node, (*known)[before].name, "");
        } else if (order < 0 || strcmp(node->attributes[now].value, (*known)[before].value) != 0) {
            tell_attribute(&look, node, node->attributes[now].name, node->attributes[now].value);
        }
        before += order >= 0;
        now += order <= 0;
    }
    if (look.events.count > 0) {
        *known = mu_arena_new(seen->arena, struct mu_pair, count);
        *known_count = count;
        for (uint32_t i = 0; i < count; i++) {
            (*known)[i] = (struct mu_pair){mu_arena_strdup(seen->arena, node->attributes[i].name),
                                           mu_arena_strdup(seen->arena, node->attributes[i].value)};
        }
    }
    return (struct mu_alert_events){look.events.items, (uint32_t)look.events.count};
}

static void
look_at_attributes(struct look *look)
{
    const struct mu_state_node *node = mu_state_find_node(look->state, look->node_id);
    struct mu_alert_seen *seen = look->seen;
    struct mu_alert_events events = {0};

    if (node) {
        events = mu_alert_compare_attributes(seen, node, &seen->attributes,
                                             &seen->attributes_count, look->arena);
    }
    for (uint32_t i = 0; i < events.count && seen->has_looked; i++) {
        emit(look, events.items[i]);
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

/* Forgets how operations of a resource ended: it is another one now. */
static void
runs_forget(struct mu_alert_seen *seen, const char *resource)
{
    MU_KEEP_IF(run, seen->runs, seen->runs_count, strcmp(run->resource, resource) != 0);
}

static void
run_remember(struct mu_alert_seen *seen, const struct mu_state_history *row,
             int32_t rc)
{
    struct mu_alert_seen_run *run = run_find(seen, row);

    if (!run) {
        MU_ROWS_ROOM(seen->arena, seen->runs, seen->runs_count,
                     seen->runs_capacity);
        run = &seen->runs[seen->runs_count++];
        run->resource = mu_arena_strdup(seen->arena, row->op.resource);
        run->op_name = mu_arena_strdup(seen->arena, row->op.name);
        run->interval_ms = row->op.interval_ms;
    }
    run->rc = rc;
    run->status = row->status;
}

/* Tells whether a result says more than what was known, and remembers it. A daemon
 * that begins anew looks at everything again: what it finds as it was is no
 * event. */
static bool
run_is_news(struct mu_alert_seen *seen, const struct mu_state_history *row)
{
    const struct mu_alert_seen_run *before = run_find(seen, row);
    bool is_known =
        before && before->rc == row->rc && before->status == (int32_t)row->status;
    bool is_done = row->status == MU_OP_STATUS_DONE;
    bool is_good = is_done && row->rc == row->expected_rc;

    if (row->op.interval_ms > 0) {
        run_remember(seen, row, row->rc);
        return !is_known;
    }
    if (strcmp(row->op.name, "monitor") == 0) {
        if (is_done && row->rc == MU_RC_NOT_RUNNING) {
            runs_forget(seen, row->op.resource);
        } else if (!is_known) {
            run_remember(seen, row, row->rc);
        }
        return !is_good && !is_known;
    }
    runs_forget(seen, row->op.resource);
    if (is_good && strcmp(row->op.name, "stop") != 0 &&
        strcmp(row->op.name, "migrate_to") != 0) {
        run_remember(seen, row,
                     strcmp(row->op.name, "promote") == 0 ? MU_RC_PROMOTED
                                                          : MU_RC_OK);
    }
    return true;
}

const char *
mu_alert_describe_outcome(const struct mu_state_history *row)
{
    return row->status == MU_OP_STATUS_DONE ? mu_peer_words_rc(row->rc)
                                            : mu_peer_words_status(row->status);
}

struct mu_alert_event
mu_alert_describe_result(const struct mu_state *state, const struct mu_state_history *row,
                         struct mu_arena *arena)
{
    const struct mu_state_node *node = mu_state_find_node(state, row->node_id);
    bool is_good = row->status == MU_OP_STATUS_DONE && row->rc == row->expected_rc;
    struct draft draft = draft_begin(arena);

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

/* A success that was forgotten as soon as it was known: the last stop of what is
 * not configured any more. */
static void
look_at_last_stops(struct look *look, int32_t first_call_id)
{
    const struct mu_state *state = look->state;

    for (uint32_t i = 0; i < state->durations_count; i++) {
        const struct mu_state_duration *one = &state->durations[i];
        struct mu_state_history row = {.node_id = look->node_id,
                                       .op.resource = one->name,
                                       .slot = MU_SLOT_LAST,
                                       .op.name = "stop",
                                       .status = MU_OP_STATUS_DONE,
                                       .exec_ms = one->newest_ms};

        if (one->task == MU_TASK_STOP && one->node_id == look->node_id &&
            one->call_id >= first_call_id &&
            !mu_state_find_history(state, &row)) {
            (void)run_is_news(look->seen, &row);
            emit(look, mu_alert_describe_result(state, &row, look->arena));
        }
    }
}

static void
look_at_results(struct look *look)
{
    const struct mu_state *state = look->state;
    struct mu_alert_seen *seen = look->seen;
    /* A new cluster counts from the beginning. */
    int32_t first =
        state->next_call_id < seen->next_call_id ? 0 : seen->next_call_id;
    const struct mu_state_node_history *history = mu_state_node_history(state, look->node_id);

    if (state->next_call_id == seen->next_call_id) {
        return;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        /* A failure stands in two slots. */
        if (row->call_id >= first && row->slot != MU_SLOT_FAILURE &&
            row->status != MU_OP_STATUS_PENDING &&
            row->status != MU_OP_STATUS_CANCELLED && run_is_news(seen, row) &&
            seen->has_looked) {
            emit(look, mu_alert_describe_result(state, row, look->arena));
        }
    }
    if (seen->has_looked) {
        look_at_last_stops(look, first);
    }
    seen->next_call_id = state->next_call_id;
}

struct mu_alert_events
mu_alert_look(struct mu_alert_seen *seen, const struct mu_state *state,
              uint32_t node_id, struct mu_arena *arena)
{
    struct look look = {
        .seen = seen, .state = state, .node_id = node_id, .arena = arena};

    look_at_results(&look);
    look_at_attributes(&look);
    look_at_nodes(&look);
    look_at_fences(&look);
    seen->has_looked = true;
    return (struct mu_alert_events){look.events.items,
                                    (uint32_t)look.events.count};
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
compare_down(struct look *look, const struct mu_alert_stand *stand)
{
    struct mu_alert_seen *seen = look->seen;
    const struct mu_index known = index_of(look->arena, seen->down, seen->down_count);
    bool is_changed = stand->down_count != seen->down_count;

    for (uint32_t i = 0; i < stand->down_count; i++) {
        if (mu_index_find(&known, stand->down[i].resource) == MU_INDEX_NONE) {
            struct draft draft = draft_begin(look->arena);

            draft_text(&draft, "rsc", stand->down[i].resource);
            draft_text(&draft, "desc",
                       mu_text_make(look->arena,
                                    "%s is down and will not recover "
                                    "automatically: %s",
                                    stand->down[i].resource,
                                    stand->down[i].text));
            emit(look, draft_end(&draft, MU_ALERT_RESOURCE, MU_ALERT_CRITICAL))->name =
                "service";
            is_changed = true;
        }
    }
    if (!is_changed) {
        return;
    }
    seen->down = mu_arena_new(seen->arena, const char *, stand->down_count + 1);
    seen->down_count = stand->down_count;
    for (uint32_t i = 0; i < stand->down_count; i++) {
        seen->down[i] = mu_arena_strdup(seen->arena, stand->down[i].resource);
    }
}

static const struct mu_alert_seen_vacant *
seen_vacant(const struct mu_alert_seen *seen, const char *resource)
{
    return MU_FIND(item, seen->vacant, seen->vacant_count, strcmp(item->resource, resource) == 0);
}

static void
tell_vacant(struct look *look, const struct mu_alert_down *vacant)
{
    struct draft draft = draft_begin(look->arena);

    draft_text(&draft, "rsc", vacant->resource);
    draft_text(&draft, "desc",
               mu_text_make(look->arena,
                            "%s is running, but has had no promoted instance "
                            "for a minute%s%s",
                            vacant->resource, *vacant->text ? ": " : "",
                            vacant->text));
    emit(look, draft_end(&draft, MU_ALERT_RESOURCE, MU_ALERT_CRITICAL))->name =
        "service";
}

static void
compare_vacant(struct look *look, const struct mu_alert_stand *stand,
               struct mu_instant now)
{
    struct mu_alert_seen *seen = look->seen;
    struct mu_alert_seen_vacant *rows;

    if (stand->vacant_count == 0) {
        seen->vacant_count = 0;
        return;
    }
    rows = mu_arena_new(seen->arena, struct mu_alert_seen_vacant, stand->vacant_count);
    for (uint32_t i = 0; i < stand->vacant_count; i++) {
        const char *resource = stand->vacant[i].resource;
        const struct mu_alert_seen_vacant *before = seen_vacant(seen, resource);

        rows[i] = before ? *before
                         : (struct mu_alert_seen_vacant){
                               .resource = mu_arena_strdup(seen->arena, resource),
                               .since = now};
        if (!rows[i].is_told &&
            mu_instant_is_due(mu_instant_after(rows[i].since, VACANT_MS), now)) {
            rows[i].is_told = true;
            tell_vacant(look, &stand->vacant[i]);
        }
    }
    seen->vacant = rows;
    seen->vacant_count = stand->vacant_count;
}

struct mu_instant
mu_alert_next(const struct mu_alert_seen *seen)
{
    struct mu_instant next = MU_INSTANT_NEVER;

    for (uint32_t i = 0; i < seen->vacant_count; i++) {
        if (!seen->vacant[i].is_told) {
            next = mu_instant_min(
                next, mu_instant_after(seen->vacant[i].since, VACANT_MS));
        }
    }
    return next;
}

static void
compare_hazards(struct look *look, const struct mu_alert_stand *stand)
{
    struct mu_alert_seen *seen = look->seen;
    const struct mu_index known = index_of(look->arena, seen->hazards, seen->hazards_count);
    bool is_changed = stand->hazards_count != seen->hazards_count;

    for (uint32_t i = 0; i < stand->hazards_count; i++) {
        if (mu_index_find(&known, stand->hazards[i].object) == MU_INDEX_NONE) {
            struct draft draft = draft_begin(look->arena);

            draft_text(&draft, "desc", stand->hazards[i].message);
            emit(look, draft_end(&draft, MU_ALERT_NODE, MU_ALERT_WARNING))->name =
                "resilience";
            is_changed = true;
        }
    }
    if (!is_changed) {
        return;
    }
    seen->hazards = mu_arena_new(seen->arena, const char *, stand->hazards_count + 1);
    seen->hazards_count = stand->hazards_count;
    for (uint32_t i = 0; i < stand->hazards_count; i++) {
        seen->hazards[i] = mu_arena_strdup(seen->arena, stand->hazards[i].object);
    }
}

static void
compare_survival(struct look *look, const struct mu_alert_stand *stand)
{
    struct mu_alert_seen *seen = look->seen;
    bool is_known = seen->survives && *seen->survives;
    bool is_worse = is_known && (stand->lost_nodes != seen->lost_nodes
                                     ? stand->lost_nodes > seen->lost_nodes
                                     : stand->lost_pairs > seen->lost_pairs);

    /* An outdated verdict raises no alert, but it can be the baseline: a cluster that keeps
     * changing has no other. */
    if (!stand->survives || (is_worse && stand->is_outdated) ||
        (is_known && stand->lost_nodes == seen->lost_nodes &&
         stand->lost_pairs == seen->lost_pairs)) {
        return;
    }
    if (is_worse) {
        struct draft draft = draft_begin(look->arena);

        draft_text(&draft, "desc",
                   mu_text_make(look->arena,
                                "the cluster now %s (previously: "
                                "%s)",
                                stand->survives, seen->survives));
        emit(look, draft_end(&draft, MU_ALERT_NODE, MU_ALERT_WARNING))->name =
            "resilience";
    }
    seen->survives = mu_arena_strdup(seen->arena, stand->survives);
    seen->lost_nodes = stand->lost_nodes;
    seen->lost_pairs = stand->lost_pairs;
}

struct mu_alert_events
mu_alert_compare(struct mu_alert_seen *seen, const struct mu_alert_stand *stand,
                 struct mu_instant now, struct mu_arena *arena)
{
    struct look look = {.seen = seen, .arena = arena};

    compare_vacant(&look, stand, now);
    if (!stand->is_busy) {
        compare_down(&look, stand);
        compare_hazards(&look, stand);
        compare_survival(&look, stand);
    }
    return (struct mu_alert_events){look.events.items,
                                    (uint32_t)look.events.count};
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
    mu_archive_bool(archive, &seen->has_looked);
    mu_archive_i32(archive, &seen->next_call_id);
    MU_ARCHIVE_LIST(archive, seen->members, seen->members_count, mu_archive_u32);
    MU_ARCHIVE_LIST(archive, seen->fences, seen->fences_count, visit_fence);
    mu_archive_pairs(archive, &seen->attributes, &seen->attributes_count);
    MU_ARCHIVE_ROWS(archive, seen->runs, seen->runs_count, seen->runs_capacity,
                    visit_run);
}

void
mu_alert_visit_stand(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    MU_ARCHIVE_LIST(archive, seen->down, seen->down_count, mu_archive_text);
    seen->survives = seen->survives ? seen->survives : "";
    mu_archive_text(archive, &seen->survives);
    mu_archive_u32(archive, &seen->lost_nodes);
    mu_archive_u32(archive, &seen->lost_pairs);
}

static void
visit_vacant(struct mu_archive *archive, struct mu_alert_seen_vacant *vacant)
{
    mu_archive_text(archive, &vacant->resource);
    mu_archive_i64(archive, &vacant->since.ms);
    mu_archive_bool(archive, &vacant->is_told);
}

void
mu_alert_visit_vacant(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    MU_ARCHIVE_LIST(archive, seen->vacant, seen->vacant_count, visit_vacant);
}

void
mu_alert_visit_hazards(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    MU_ARCHIVE_LIST(archive, seen->hazards, seen->hazards_count, mu_archive_text);
}
