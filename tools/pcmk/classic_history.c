/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic history: operations, fail counts and failed actions. */

#include <inttypes.h>
#include <string.h>

#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"

enum {
    SECOND_MS = 1000,
    MINUTE_MS = 60 * SECOND_MS,
    HOUR_MS = 60 * MINUTE_MS,
    DAY_MS = 24 * HOUR_MS,
};

static const char *
op_task_name(const struct mu_status_op *op)
{
    return op->task == MU_OP_TASK_MONITOR && op->key.interval_ms == 0 ? "probe" : op->key.name;
}

/* Notifications, and probes that found nothing, are not listed. */
static bool
is_op_shown(const struct mu_status_op *op)
{
    return op->task != MU_OP_TASK_NOTIFY &&
           (strcmp(op_task_name(op), "probe") != 0 || op->rc != MU_RC_NOT_RUNNING);
}

bool
mu_classic_history_is_shown(const struct mu_status_resource *resource)
{
    for (uint32_t i = 0; i < resource->ops_count; i++) {
        if (is_op_shown(&resource->ops[i])) {
            return true;
        }
    }
    return false;
}

static const char *
milliseconds_text(struct mu_arena *arena, int64_t ms)
{
    return mu_text_make(arena, "%" PRId64 "ms", ms);
}

static void
operation_write(const struct mu_classic_writer *writer, const struct mu_status_op *op)
{
    struct mu_arena *arena = writer->arena;
    bool has_timing = writer->view.has_timing;
    bool has_durations = has_timing && !op->lacks_durations;
    const char *const *pairs = MU_XML_PAIRS(
        "call", mu_classic_number(arena, op->call_id), "task", op_task_name(op), "rc",
        mu_classic_number(arena, op->rc), "rc_text", mu_pcmk_dialect_format_rc(op->rc), "interval",
        op->key.interval_ms > 0 ? milliseconds_text(arena, op->key.interval_ms) : NULL,
        "last-rc-change",
        has_timing && op->last_change_ms > 0 ? mu_classic_words_time(arena, op->last_change_ms)
                                             : NULL,
        "exec-time", has_durations ? milliseconds_text(arena, op->exec_ms) : NULL, "queue-time",
        has_durations ? milliseconds_text(arena, op->queue_ms) : NULL);
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, arena);
    mu_text_buffer_add(&line, "(%" PRId32 ") %s%s", op->call_id, op_task_name(op),
                       op->key.interval_ms > 0 || has_timing ? ":" : "");
    /* From the interval on, the text has the attributes of the XML. */
    for (const char *const *pair = &pairs[8]; pair[0]; pair += 2) {
        if (pair[1]) {
            mu_text_buffer_add(&line, " %s=\"%s\"", pair[0], pair[1]);
        }
    }
    if (has_timing) {
        mu_text_buffer_add(&line, " rc=%" PRId32 " (%s)", op->rc,
                           mu_pcmk_dialect_format_rc(op->rc));
    }
    mu_classic_page_add_entry(writer->page, line.data, "operation_history", pairs);
}

static void
resource_write(const struct mu_classic_writer *writer, uint32_t node,
               const struct mu_status_resource *history, const char *id)
{
    struct mu_arena *arena = writer->arena;
    int64_t last_ms;
    int32_t count = mu_classic_fail_count(writer->classic, node, history->id, &last_ms);
    const char *threshold =
        mu_classic_number(arena, mu_classic_threshold(writer->classic, history->id));
    const char *failures = count > 0 ? mu_classic_number(arena, count) : NULL;
    const char *last = last_ms > 0 ? mu_classic_words_time(arena, last_ms) : NULL;
    const char *const *pairs =
        MU_XML_PAIRS("id", id, "orphan", "false", "migration-threshold", threshold, "fail-count",
                     failures, "last-failure", last);
    const char *line = mu_text_make(arena, "%s: migration-threshold=%s%s%s%s", id, threshold,
                                    failures ? " fail-count=" : "", failures ? failures : "",
                                    last ? mu_text_make(arena, " last-failure='%s'", last) : "");

    if (!(writer->view.parts & MU_CLASSIC_OPERATIONS)) {
        if (failures) {
            mu_classic_page_add_entry(writer->page, line, "resource_history", pairs);
        }
        return;
    }
    mu_classic_page_open_list(writer->page, line, "resource_history", pairs);
    for (uint32_t i = 0; i < history->ops_count; i++) {
        if (is_op_shown(&history->ops[i])) {
            operation_write(writer, &history->ops[i]);
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}

/* Returns whether --resource admits the history of an item. */
static bool
is_resource_selected(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const struct mu_tree_item *parent = item->parent;

    if (parent && parent->kind == MU_RESOURCE_GROUP && !parent->parent) {
        return mu_classic_filter_matches_item(writer, item) ||
               mu_classic_filter_matches_item(writer, parent);
    }
    return mu_classic_filter_shows_resource(writer, item);
}

static void
node_write(const struct mu_classic_writer *writer, uint32_t node)
{
    const struct mu_classic *classic = writer->classic;
    const struct mu_status_resource *const *histories = mu_classic_histories(classic, node);

    mu_classic_nodes_open_sublist(writer, node);
    for (; *histories; histories++) {
        const struct mu_tree_item *item = mu_classic_find(classic, (*histories)->id);

        if (item ? is_resource_selected(writer, item) : !writer->items.is_set) {
            resource_write(writer, node, *histories, item ? item->id : (*histories)->id);
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}

void
mu_classic_history_write(const struct mu_classic_writer *writer)
{
    const struct mu_classic *classic = writer->classic;

    mu_classic_page_open_section(writer->page,
                                 writer->view.parts & MU_CLASSIC_OPERATIONS ? "Operations"
                                                                            : "Migration Summary",
                                 "node_history");
    for (uint32_t i = 0; i < classic->online_count; i++) {
        if (mu_classic_filter_has_node(writer, classic->online[i])) {
            mu_classic_page_flush_headings(writer->page);
            node_write(writer, classic->online[i]);
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}

/* Formats a duration as Pacemaker does: 25ms, 15.023s, 1m35.134s, 60s, 2h. A whole unit is still
 * printed in the smaller one. */
static const char *
duration_text(struct mu_arena *arena, int64_t ms)
{
    static const struct {
        int64_t unit_ms;
        char letter;
    } units[] = {{DAY_MS, 'd'}, {HOUR_MS, 'h'}, {MINUTE_MS, 'm'}};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (ms > units[i].unit_ms) {
            mu_text_buffer_add(&text, "%" PRId64 "%c", ms / units[i].unit_ms, units[i].letter);
            ms %= units[i].unit_ms;
        }
    }
    if (ms > SECOND_MS && ms % SECOND_MS > 0) {
        mu_text_buffer_add(&text, "%" PRId64 ".%03" PRId64 "s", ms / SECOND_MS, ms % SECOND_MS);
    } else if (ms >= SECOND_MS) {
        mu_text_buffer_add(&text, "%" PRId64 "s", ms / SECOND_MS);
    } else if (ms > 0) {
        mu_text_buffer_add(&text, "%" PRId64 "ms", ms);
    }
    return text.data ? text.data : "0s";
}

static const char *
op_key_text(struct mu_arena *arena, const struct mu_classic_failure *failure)
{
    return mu_text_make(arena, "%s_%s_%" PRId64, failure->resource, failure->op->key.name,
                        failure->op->key.interval_ms);
}

static void
failure_write_technical(const struct mu_classic_failure *failure, const char *node,
                        struct mu_text_buffer *line)
{
    const struct mu_status_op *op = failure->op;

    mu_text_buffer_add(line, "%s on %s '%s' (%" PRId32 "): call=%" PRId32 ", status='%s'",
                       op_key_text(line->arena, failure), node, mu_pcmk_dialect_format_rc(op->rc),
                       op->rc, op->call_id, mu_pcmk_dialect_format_status(op->status));
    if (op->exit_reason && *op->exit_reason) {
        mu_text_buffer_add(line, ", exitreason='%s'", op->exit_reason);
    }
    if (op->last_change_ms > 0) {
        mu_text_buffer_add(line, ", last-rc-change='%s'",
                           mu_classic_words_time(line->arena, op->last_change_ms));
    }
    if (!op->lacks_durations) {
        mu_text_buffer_add(line, ", queued=%" PRId64 "ms, exec=%" PRId64 "ms", op->queue_ms,
                           op->exec_ms);
    }
}

static void
failure_write_friendly(const struct mu_classic_failure *failure, const char *node,
                       struct mu_text_buffer *line)
{
    const struct mu_status_op *op = failure->op;
    const char *reason = op->exit_reason ? op->exit_reason : "";

    mu_text_buffer_add(line, "%s ", failure->resource);
    if (op->key.interval_ms > 0) {
        mu_text_buffer_add(line, "%s-interval ", duration_text(line->arena, op->key.interval_ms));
    }
    mu_text_buffer_add(line, "%s on %s ", op_task_name(op), node);
    if (op->status == MU_OP_STATUS_DONE) {
        mu_text_buffer_add(line, "returned '%s'%s%s%s", mu_pcmk_dialect_format_rc(op->rc),
                           *reason ? " (" : "", reason, *reason ? ")" : "");
    } else {
        mu_text_buffer_add(line, "could not be executed (%s%s%s)",
                           mu_pcmk_dialect_format_status(op->status), *reason ? ": " : "", reason);
    }
    if (op->last_change_ms > 0) {
        mu_text_buffer_add(line, " at %s", mu_classic_words_time(line->arena, op->last_change_ms));
    }
    if (op->exec_ms > 0) {
        mu_text_buffer_add(line, " after %s", duration_text(line->arena, op->exec_ms));
    }
}

static void
failure_write(const struct mu_classic_writer *writer, const struct mu_classic_failure *failure)
{
    struct mu_arena *arena = writer->arena;
    const struct mu_status_op *op = failure->op;
    const char *node = mu_classic_node_name(writer->classic, failure->node);
    bool has_time = op->last_change_ms > 0;
    bool has_durations = has_time && !op->lacks_durations;
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, arena);
    (writer->view.has_failure_details ? failure_write_technical
                                      : failure_write_friendly)(failure, node, &line);
    mu_classic_page_add_entry(
        writer->page, line.data, "failure",
        MU_XML_PAIRS("op_key", op_key_text(arena, failure), "node", node, "exitstatus",
                     mu_pcmk_dialect_format_rc(op->rc), "exitreason",
                     op->exit_reason ? op->exit_reason : "none", "exitcode",
                     mu_classic_number(arena, op->rc), "call",
                     mu_classic_number(arena, op->call_id), "status",
                     mu_pcmk_dialect_format_status(op->status), "last-rc-change",
                     has_time ? mu_classic_words_utc(arena, op->last_change_ms) : NULL, "queued",
                     has_durations ? mu_classic_number(arena, op->queue_ms) : NULL, "exec",
                     has_durations ? mu_classic_number(arena, op->exec_ms) : NULL, "interval",
                     has_time ? mu_classic_number(arena, op->key.interval_ms) : NULL, "task",
                     has_time ? op->key.name : NULL));
}

void
mu_classic_history_write_failures(const struct mu_classic_writer *writer)
{
    const struct mu_classic *classic = writer->classic;

    mu_classic_page_open_section(writer->page, "Failed Resource Actions", "failures");
    for (size_t i = 0; i < classic->failures.count; i++) {
        const struct mu_classic_failure *failure = &classic->failures.items[i];

        if (!failure->is_masked && mu_classic_filter_has_node(writer, failure->node) &&
            mu_classic_filter_has_id(writer, failure->resource)) {
            failure_write(writer, failure);
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}
