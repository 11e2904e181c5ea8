/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cluster/update_progress.h"

#include <poll.h>
#include <stdio.h>

#include "base/text.h"
#include "model/names.h"
#include "sys/clock.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"

enum { POLL_MS = 250, SILENCE_MAX_MS = 10 * 60 * 1000 };

static void
nodes_print(struct mu_tool *tool, const json_t *nodes, bool is_aborted)
{
    struct mu_table table = {.arena = &tool->arena,
                             .columns_count = 4,
                             .dispensable = 4,
                             .width = tool->width,
                             .is_color = tool->is_color};
    struct mu_text_buffer text;

    *mu_table_add(&table) = (struct mu_table_row){
        .is_heading = true,
        .cells = {{.text = "NODE"}, {.text = "PHASE"}, {.text = "JOB"}, {.text = "REASON"}}};
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const long long job = mu_field_number(node, "job");
        const char *mark =
            is_aborted && !mu_names_is_among(mu_field_text(node, "phase"), "pending done skipped")
                ? " (aborted)"
                : "";
        struct mu_table_cell *cells = mu_table_add(&table)->cells;

        cells[0].text = mu_field_text(node, "name");
        cells[1].text = mu_text_make(&tool->arena, "%s%s", mu_field_text(node, "phase"),
                                     mu_field_is_true(node, "failed") ? " (failed)" : mark);
        cells[2].text = job ? mu_text_make(&tool->arena, "%lld", job) : NULL;
        cells[3].text = mu_field_text(node, "reason");
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_table_write(&table, &text);
    mu_output_print(text.data);
}

int
mu_update_progress_print(struct mu_tool *tool)
{
    static const char *const details[] = {"command", "reboot_command", "message", "scheduled",
                                          "started", "ended",          "waiting", "next"};
    json_t *update = NULL;
    const int code = mu_client_ask(tool, json_pack("{s:s}", "request", "update"), &update);

    if (!code && !mu_tool_answer(tool, json_incref(update))) {
        mu_output_format("%s\n", mu_field_text(update, "text"));
        for (size_t i = 0; i < sizeof(details) / sizeof(details[0]); i++) {
            if (mu_field_text(update, details[i])) {
                mu_output_format("  %s: %s\n", details[i], mu_field_text(update, details[i]));
            }
        }
        if (json_array_size(json_object_get(update, "nodes")) > 0) {
            nodes_print(tool, json_object_get(update, "nodes"),
                        mu_field_text_equals(update, "state", "aborted"));
        }
    }
    json_decref(update);
    return code;
}

/* 'before' may be null. */
static void
changes_print(const struct mu_tool *tool, const json_t *before, const json_t *update)
{
    const json_t *nodes = json_object_get(update, "nodes");
    const char *waiting = mu_field_text(update, "waiting");

    if (tool->is_json || tool->is_quiet) {
        return;
    }
    /* Finished nodes come first, or two batches would seem to overlap. */
    for (unsigned pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < json_array_size(nodes); i++) {
            const json_t *node = json_array_get(nodes, i);
            const char *text = mu_field_text(node, "text");

            if (mu_field_text(node, "since") &&
                mu_field_text_equals(node, "phase", "done") == (pass == 0) &&
                !mu_field_text_equals(json_array_get(json_object_get(before, "nodes"), i), "text",
                                      text)) {
                mu_output_format("%s\n", text);
            }
        }
    }
    if (waiting && !mu_field_text_equals(before, "waiting", waiting)) {
        mu_output_format("  waiting: %s\n", waiting);
    }
    (void)fflush(stdout);
}

static bool
is_progressing(const json_t *update)
{
    const json_t *nodes = json_object_get(update, "nodes");
    const char *state = mu_field_text(update, "state");

    for (size_t i = 0; !mu_field_text(update, "ended") && i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (!mu_field_is_true(node, "failed") &&
            !mu_names_is_among(mu_field_text(node, "phase"), "pending done skipped")) {
            return true;
        }
    }
    return mu_names_is_among(state, "scheduled running aborting");
}

static int
result_print(struct mu_tool *tool, json_t *update, const char *expected)
{
    const bool is_printed = mu_tool_answer(tool, json_incref(update));
    const char *next = mu_field_text(update, "next");
    const json_t *nodes = json_object_get(update, "nodes");
    const char *text = mu_field_text(update, "text");

    if (!mu_field_text_equals(update, "state", expected)) {
        /* Otherwise the progress has named the cause. */
        for (size_t i = 0; tool->is_quiet && i < json_array_size(nodes); i++) {
            if (mu_field_is_true(json_array_get(nodes, i), "failed")) {
                text = mu_field_text(json_array_get(nodes, i), "text");
            }
        }
        return mu_tool_fail(tool, "%s; %s", text,
                            next ? next : "see \"muster cluster update --status\"");
    }
    if (!is_printed) {
        mu_output_format("%s\n", text);
    }
    return mu_field_text_equals(update, "state", "done") && mu_field_find(nodes, "phase", "skipped")
               ? MU_TOOL_WARNED
               : MU_TOOL_OK;
}

int
mu_update_progress_follow(struct mu_tool *tool, const char *expected)
{
    const int64_t started_ms = mu_clock_now().ms;
    int64_t answered_ms = started_ms;
    json_t *update = NULL;
    int code = mu_client_ask(tool, json_pack("{s:s}", "request", "update"), &update);

    changes_print(tool, NULL, update);
    while (!code && is_progressing(update)) {
        json_t *newer;

        (void)poll(NULL, 0, POLL_MS);
        newer = mu_client_try("update");
        if (newer && mu_field_number(newer, "id") != mu_field_number(update, "id")) {
            code = mu_tool_fail(tool, "the result of the update is unknown, because its record "
                                      "has been replaced; see \"muster history\"");
        } else if (newer) {
            changes_print(tool, update, newer);
            json_decref(update);
            update = json_incref(newer);
            answered_ms = mu_clock_now().ms;
        } else if (mu_clock_now().ms - answered_ms > SILENCE_MAX_MS) {
            code = mu_tool_fail(tool, "musterd no longer answers on this node; run \"muster "
                                      "cluster update --status\" on another node");
        }
        json_decref(newer);
        if (!code && is_progressing(update) && tool->timeout_ms >= 0 &&
            mu_clock_now().ms - started_ms >= tool->timeout_ms) {
            code = mu_tool_fail(tool, "timed out (--timeout), but the update continues; see "
                                      "\"muster cluster update --status\"");
        }
    }
    code = code ? code : result_print(tool, update, expected);
    json_decref(update);
    return code;
}
