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
event_draft_init(struct mu_arena *arena)
{
    return (struct draft){arena, mu_arena_new(arena, struct mu_pair, FACTS_COUNT_MAX), 0};
}

static void
event_add_text(struct draft *draft, const char *name, const char *value)
{
    mu_assert(draft->count < FACTS_COUNT_MAX);
    draft->facts[draft->count++] =
        (struct mu_pair){name, mu_arena_strdup(draft->arena, value ? value : "")};
}

static void
event_add_number(struct draft *draft, const char *name, int64_t value)
{
    event_add_text(draft, name, mu_text_make(draft->arena, "%lld", (long long)value));
}

static struct mu_alert_event
event_draft_finish(const struct draft *draft, enum mu_alert_kind kind,
                   enum mu_alert_severity severity)
{
    return (struct mu_alert_event){
        .kind = kind, .severity = severity, .facts = draft->facts, .facts_count = draft->count};
}

static struct mu_alert_event *
emit_event(struct scan *scan, struct mu_alert_event event)
{
    struct mu_alert_event *added = mu_vec_add(scan->arena, &scan->events);

    *added = event;
    return added;
}

/* ---- Nodes ---------------------------------------------------------------- */

struct mu_alert_event
mu_alert_make_node_event(const struct mu_state_node *node, bool is_member, struct mu_arena *arena)
{
    struct draft draft = event_draft_init(arena);

    event_add_text(&draft, "node", node->name);
    event_add_number(&draft, "nodeid", node->id);
    event_add_text(&draft, "desc", is_member ? "member" : "lost");
    return event_draft_finish(&draft, MU_ALERT_NODE, is_member ? MU_ALERT_INFO : MU_ALERT_WARNING);
}

/* ---- Fencing -------------------------------------------------------------- */

struct mu_alert_event
mu_alert_make_fence_event(const struct mu_state *state, const struct mu_state_fence *fence,
                          bool is_done, struct mu_arena *arena)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);
    const struct mu_state_node *by = mu_state_find_node(state, fence->executor_id);
    struct draft draft = event_draft_init(arena);
    const char *name = target ? target->name : "?";

    event_add_text(&draft, "node", name);
    event_add_text(&draft, "task", fence->action);
    event_add_number(&draft, "rc", is_done ? 0 : FENCING_FAILED_RC);
    event_add_text(&draft, "desc",
                   mu_text_make(arena, "Operation %s of %s by %s: %s%s%s", fence->action, name,
                                by               ? by->name
                                : *fence->device ? fence->device
                                                 : "nobody",
                                is_done ? "OK" : "Error", is_done || !*fence->reason ? "" : ": ",
                                is_done ? "" : fence->reason));
    return event_draft_finish(&draft, MU_ALERT_FENCING,
                              is_done ? MU_ALERT_INFO : MU_ALERT_CRITICAL);
}

/* ---- Attributes ----------------------------------------------------------- */

static void
emit_attribute_event(struct scan *scan, const struct mu_state_node *node, const char *name,
                     const char *value)
{
    struct draft draft = event_draft_init(scan->arena);

    event_add_text(&draft, "node", node->name);
    event_add_number(&draft, "nodeid", node->id);
    event_add_text(&draft, "attribute_name", name);
    event_add_text(&draft, "attribute_value", value);
    emit_event(scan, event_draft_finish(&draft, MU_ALERT_ATTRIBUTE, MU_ALERT_INFO))->attribute =
        mu_arena_strdup(scan->arena, name);
}

/* ---- Operations ----------------------------------------------------------- */

static struct mu_alert_seen_run *
seen_result_find(struct mu_alert_seen *seen, const struct mu_state_history *row)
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
    struct mu_alert_seen_run *run = seen_result_find(seen, row);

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
record_result_and_check_new(struct mu_alert_seen *seen, const struct mu_state_history *row)
{
    const struct mu_alert_seen_run *before = seen_result_find(seen, row);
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
mu_alert_make_result_event(const struct mu_state *state, const struct mu_state_history *row,
                           struct mu_arena *arena)
{
    const struct mu_state_node *node = mu_state_find_node(state, row->node_id);
    bool is_good = row->status == MU_OP_STATUS_DONE && row->rc == row->expected_rc;
    struct draft draft = event_draft_init(arena);

    event_add_text(&draft, "node", node ? node->name : "");
    event_add_text(&draft, "rsc", row->op.resource);
    event_add_text(&draft, "task", row->op.name);
    event_add_number(&draft, "interval", row->op.interval_ms);
    event_add_number(&draft, "target_rc", row->expected_rc);
    event_add_number(&draft, "status", row->status);
    event_add_number(&draft, "rc", row->rc);
    event_add_number(&draft, "exec_time", row->exec_ms);
    event_add_text(&draft, "desc", mu_alert_describe_outcome(row));
    return event_draft_finish(&draft, MU_ALERT_RESOURCE,
                              is_good ? MU_ALERT_INFO : MU_ALERT_WARNING);
}

/* No results of remote nodes are recorded here, so a probe there is an event only if it fails. */
static bool
is_result_event(struct scan *scan, const struct mu_result_change *change)
{
    const struct mu_state_history *row = change->row;
    const bool is_local = row->node_id == scan->node_id;

    if (change->kind == MU_RESULT_CHANGE_FAILURE || row->status == MU_OP_STATUS_PENDING ||
        row->status == MU_OP_STATUS_CANCELLED) {
        return false;
    }
    if (change->kind == MU_RESULT_CHANGE_REPLACED) { /* Only the last stop of a deleted resource. */
        return is_local && scan->seen->has_scanned && strcmp(row->op.name, "stop") == 0 &&
               !mu_state_find_history(scan->state, row) &&
               record_result_and_check_new(scan->seen, row);
    }
    if (is_local) {
        return record_result_and_check_new(scan->seen, row);
    }
    return row->op.interval_ms != 0 || strcmp(row->op.name, "monitor") != 0 ||
           row->status != MU_OP_STATUS_DONE ||
           (row->rc != MU_RC_OK && row->rc != MU_RC_PROMOTED && row->rc != MU_RC_NOT_RUNNING);
}

static void
emit_results_and_attributes(struct scan *scan, const struct mu_state_diff *diff, bool is_local)
{
    for (size_t i = 0; i < diff->results.count; i++) {
        const struct mu_result_change *change = &diff->results.items[i];

        if ((change->row->node_id == scan->node_id) == is_local && is_result_event(scan, change) &&
            scan->seen->has_scanned) {
            emit_event(scan, mu_alert_make_result_event(scan->state, change->row, scan->arena));
        }
    }
    for (size_t i = 0; i < diff->attributes.count && scan->seen->has_scanned; i++) {
        const struct mu_attribute_change *change = &diff->attributes.items[i];

        if ((change->node->id == scan->node_id) == is_local) {
            emit_attribute_event(scan, change->node, change->attribute.name,
                                 change->attribute.value);
        }
    }
}

static bool
is_selected_for_remotes(const struct mu_state *state, enum mu_alert_kind kind)
{
    return state->remotes_count > 0 && state->config &&
           MU_ANY(alert, state->config->alerts, state->config->alerts_count, alert->kinds[kind]);
}

struct mu_alert_events
mu_alert_find_events(struct mu_alert_seen *seen, const struct mu_state *state, uint32_t node_id,
                     struct mu_arena *arena)
{
    struct scan scan = {.seen = seen, .state = state, .node_id = node_id, .arena = arena};
    const struct mu_diff_scope scope = {
        .executor_id = node_id,
        .has_remote_results = is_selected_for_remotes(state, MU_ALERT_RESOURCE),
        .has_remote_attributes = is_selected_for_remotes(state, MU_ALERT_ATTRIBUTE)};
    const struct mu_state_diff diff =
        mu_state_find_changes(state, &seen->baseline, scope, seen->arena, arena);

    emit_results_and_attributes(&scan, &diff, false);
    emit_results_and_attributes(&scan, &diff, true);
    for (size_t i = 0; i < diff.nodes.count; i++) {
        const struct mu_node_change *change = &diff.nodes.items[i];
        const bool is_member = change->kind == MU_NODE_CHANGE_JOINED;

        if (is_member || change->kind == MU_NODE_CHANGE_LEFT) {
            emit_event(&scan, mu_alert_make_node_event(change->node, is_member, arena));
        }
    }
    for (size_t i = 0; i < diff.fences.count && seen->has_scanned; i++) {
        const struct mu_fence_change *change = &diff.fences.items[i];
        const bool is_done = change->kind == MU_FENCE_CHANGE_DONE;

        if (is_done || change->kind == MU_FENCE_CHANGE_FAILED) {
            emit_event(&scan, mu_alert_make_fence_event(state, change->fence, is_done, arena));
        }
    }
    seen->has_scanned = true;
    return (struct mu_alert_events){scan.events.items, (uint32_t)scan.events.count};
}

/* ---- How things stand ------------------------------------------------------- */

static struct mu_index
name_index_make(struct mu_arena *arena, const char *const *names, uint32_t count)
{
    struct mu_index index;

    mu_index_init(&index, arena);
    for (uint32_t i = 0; i < count; i++) {
        (void)mu_index_add(&index, names[i], i);
    }
    return index;
}

static void
scan_down_resources(struct scan *scan, const struct mu_alert_health *health)
{
    struct mu_alert_seen *seen = scan->seen;
    const struct mu_index known = name_index_make(scan->arena, seen->down, seen->down_count);
    bool is_changed = health->down_count != seen->down_count;

    for (uint32_t i = 0; i < health->down_count; i++) {
        if (mu_index_find(&known, health->down[i].resource) == MU_INDEX_NONE) {
            struct draft draft = event_draft_init(scan->arena);

            event_add_text(&draft, "rsc", health->down[i].resource);
            event_add_text(&draft, "desc",
                           mu_text_make(scan->arena, "%s is down and cannot be recovered now: %s",
                                        health->down[i].resource, health->down[i].text));
            emit_event(scan, event_draft_finish(&draft, MU_ALERT_RESOURCE, MU_ALERT_CRITICAL))
                ->name = "service";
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
    struct draft draft = event_draft_init(scan->arena);

    event_add_text(&draft, "rsc", vacant->resource);
    event_add_text(&draft, "desc",
                   mu_text_make(scan->arena,
                                "%s is running, but has had no promoted instance "
                                "for a minute%s%s",
                                vacant->resource, *vacant->text ? ": " : "", vacant->text));
    emit_event(scan, event_draft_finish(&draft, MU_ALERT_RESOURCE, MU_ALERT_CRITICAL))->name =
        "service";
}

static void
scan_no_primary(struct scan *scan, const struct mu_alert_health *health, struct mu_instant now)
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
mu_alert_next_scan_time(const struct mu_alert_seen *seen)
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
scan_hazards(struct scan *scan, const struct mu_alert_health *health)
{
    struct mu_alert_seen *seen = scan->seen;
    const struct mu_index known = name_index_make(scan->arena, seen->hazards, seen->hazards_count);
    bool is_changed = health->hazards_count != seen->hazards_count;

    for (uint32_t i = 0; i < health->hazards_count; i++) {
        if (mu_index_find(&known, health->hazards[i].object) == MU_INDEX_NONE) {
            struct draft draft = event_draft_init(scan->arena);

            event_add_text(&draft, "desc", health->hazards[i].message);
            emit_event(scan, event_draft_finish(&draft, MU_ALERT_NODE, MU_ALERT_WARNING))->name =
                "resilience";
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
scan_resilience(struct scan *scan, const struct mu_alert_health *health)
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
        struct draft draft = event_draft_init(scan->arena);

        event_add_text(&draft, "desc",
                       mu_text_make(scan->arena,
                                    "the cluster now %s (previously: "
                                    "%s)",
                                    health->survives, seen->survives));
        emit_event(scan, event_draft_finish(&draft, MU_ALERT_NODE, MU_ALERT_WARNING))->name =
            "resilience";
    }
    seen->survives = mu_arena_strdup(seen->arena, health->survives);
    seen->lost_nodes = health->lost_nodes;
    seen->lost_pairs = health->lost_pairs;
}

struct mu_alert_events
mu_alert_find_health_events(struct mu_alert_seen *seen, const struct mu_alert_health *health,
                            struct mu_instant now, struct mu_arena *arena)
{
    struct scan scan = {.seen = seen, .arena = arena};

    scan_no_primary(&scan, health, now);
    if (!health->is_busy) {
        scan_down_resources(&scan, health);
        scan_hazards(&scan, health);
        scan_resilience(&scan, health);
    }
    return (struct mu_alert_events){scan.events.items, (uint32_t)scan.events.count};
}

/* ---- As bytes ------------------------------------------------------------- */

static void
visit_seen_result(struct mu_archive *archive, struct mu_alert_seen_run *run)
{
    mu_archive_text(archive, &run->resource);
    mu_archive_text(archive, &run->op_name);
    mu_archive_i64(archive, &run->interval_ms);
    mu_archive_i32(archive, &run->rc);
    mu_archive_i32(archive, &run->status);
}

void
mu_alert_visit_seen_state(struct mu_archive *archive, struct mu_alert_seen *seen)
{
    mu_archive_bool(archive, &seen->has_scanned);
    mu_state_visit_baseline(archive, &seen->baseline);
    MU_ARCHIVE_ROWS(archive, seen->runs, seen->runs_count, seen->runs_capacity, visit_seen_result);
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
