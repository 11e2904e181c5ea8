/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Events: what happened, why, and how long each step of a recovery took. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"

enum { HISTORY_LINES = 40, SEARCHED_LINES = 200, ALL_LINES = 2000, DEPTH_MAX = 6 };

/* An effect stands further in than its cause, and names it. */
static void
write_chained(const struct mu_tool *tool, const json_t *note)
{
    json_int_t depth = mu_field_number(note, "depth");
    char time[MU_TIME_SIZE];
    const char *at = mu_timespec_localize(mu_field_text(note, "at"), time);
    const char *cause = mu_field_text(note, "cause");
    const char *arrow = tool->is_ascii ? "<-" : "←";

    if (tool->is_json) {
        char *line = json_dumps(note, JSON_COMPACT);

        mu_output_line(line ? line : "{}");
        free(line);
        return;
    }
    depth = depth > DEPTH_MAX ? DEPTH_MAX : depth;
    mu_output_format("%-24s  %*s%s%s   [%s%s%s%s%s]\n", at, (int)depth * 2, "",
                     depth == 0       ? ""
                     : tool->is_ascii ? "`- "
                                      : "└ ",
                     mu_field_text_or(note, "text", ""), mu_field_text_or(note, "id", ""),
                     cause ? " " : "", cause ? arrow : "", cause ? " " : "", cause ? cause : "");
}

/* Returns how a timeline began, as the predicate of its node or resource. */
static const char *
beginning_of(const json_t *timeline)
{
    if (mu_field_text(timeline, "resource")) {
        return mu_field_is_true(timeline, "probe") ? "failed its probe" : "failed";
    }
    return mu_field_is_true(timeline, "was_online") ? "became unclean" : "lost";
}

static void
write_note(const struct mu_tool *tool, const json_t *note)
{
    char time[MU_TIME_SIZE];
    const char *at = mu_timespec_localize(mu_field_text(note, "at"), time);
    const char *kind = mu_field_text(note, "kind");

    (void)tool;
    mu_output_format("%-24s  %-13s %s\n", at, kind ? kind : "", mu_field_text_or(note, "text", ""));
}

static void
write_fence_cause(const json_t *timeline)
{
    const char *cause = mu_field_text(timeline, "fence_cause");

    if (cause) {
        mu_output_format("    fencing cause: %s\n", cause);
    }
    if (mu_field_is_true(timeline, "split_brain")) {
        mu_output_line("    split brain: the node kept running; see SPLIT BRAIN in "
                       "muster-recovery(7)");
    }
}

static void
write_timelines(const struct mu_tool *tool, const json_t *list)
{
    static const struct {
        const char *name;
        const char *words;
    } steps[] = {
        {"fence_asked_after_ms", "fencing requested"},
        {"fence_done_after_ms", "node confirmed down"},
        {"first_start_after_ms", "first start attempted"},
        {"settled_after_ms", "cluster idle"},
    };

    mu_output_format("FAILOVERS (times since the failure was detected; for "
                     "details, run: muster history ID)\n");
    mu_field_foreach_in(one, list)
    {
        char time[MU_TIME_SIZE];
        const char *resource = mu_field_text(one, "resource");

        mu_output_format("  %-10s %s%s%s %s at %s", mu_field_text_or(one, "id", "?"),
                         resource ? resource : "", resource ? " on " : "",
                         mu_field_text_or(one, "node", "?"), beginning_of(one),
                         mu_timespec_localize(mu_field_text(one, "lost"), time));
        for (size_t j = 0; j < sizeof(steps) / sizeof(steps[0]); j++) {
            const json_t *ms = json_object_get(one, steps[j].name);

            if (json_is_integer(ms)) {
                mu_output_format("%s %s after %lld ms", tool->is_ascii ? " ->" : " →", steps[j].words,
                                 (long long)json_integer_value(ms));
            }
        }
        mu_output_line(json_is_integer(json_object_get(one, "settled_after_ms"))
                           ? "" : " (the recovery has not finished, or its end was not recorded)");
        write_fence_cause(one);
    }
}

/* Keeps the failovers during which one of the events occurred. */
static void
failovers_filter(json_t *history)
{
    const json_t *events = json_object_get(history, "notes");
    json_t *list = json_object_get(history, "failovers");

    for (size_t i = json_array_size(list); i > 0; i--) {
        const json_t *settled = json_object_get(json_array_get(list, i - 1), "settled_after_ms");
        const int64_t lost_ms = mu_field_time_or(json_array_get(list, i - 1), "lost", 0);
        bool has_event = false;

        for (size_t k = 0; k < json_array_size(events) && !has_event; k++) {
            const int64_t after_ms = mu_field_time_or(json_array_get(events, k), "at", 0) - lost_ms;

            has_event = after_ms >= 0 &&
                        (!json_is_integer(settled) || after_ms <= json_integer_value(settled));
        }
        if (!has_event) {
            (void)json_array_remove(list, i - 1);
        }
    }
}

/* Writes what follows the events of "history". */
static void
write_summary(const struct mu_tool *tool, const json_t *history)
{
    const json_t *failovers = json_object_get(history, "failovers");
    const char *oldest = mu_field_text(history, "oldest");
    char time[MU_TIME_SIZE];

    if (json_array_size(failovers) > 0) {
        (void)putchar('\n');
        write_timelines(tool, failovers);
    }
    if (tool->is_quiet) {
        return;
    }
    if (json_array_size(json_object_get(history, "notes")) == 0) {
        mu_output_line("No events match.");
    }
    if (oldest) {
        mu_output_format("\nThe event history of this node starts at %s%s.\n", mu_timespec_localize(oldest, time),
                         json_is_integer(json_object_get(history, "next"))
                             ? "; to show more events, use --since or --full"
                             : "");
    }
    mu_output_line("For the state at a time, run: muster status --at TIME");
    mu_output_line("For the content of a change, run: muster diff REVISION REVISION");
}

/* Keeps the newest events that are not routine, so that a recovery does not displace its cause. */
static void
drop_routine_events(json_t *history)
{
    json_t *events = json_object_get(history, "notes");
    json_auto_t *causes = json_object();
    size_t kept = 0;

    for (size_t i = json_array_size(events); i > 0; i--) {
        const json_t *one = json_array_get(events, i - 1);
        const json_t *operation = json_object_get(one, "operation");
        const bool is_begin = mu_field_text_equals(one, "kind", "begin");

        if (is_begin) { /* A plan of monitors initiates nothing. */
            (void)json_object_set_new(causes, mu_field_text_or(one, "cause", ""), json_true());
        }
        if (is_begin ||
            (mu_field_text_equals(operation, "task", "monitor") &&
             mu_field_is_true(operation, "ok")) ||
            (mu_field_text_equals(one, "kind", "plan") &&
             !json_object_get(causes, mu_field_text_or(one, "id", ""))) ||
            ++kept > HISTORY_LINES) {
            (void)json_array_remove(events, i - 1);
        }
    }
    if (kept > HISTORY_LINES) {
        (void)json_object_set(history, "next",
                              json_object_get(json_array_get(events, 0), "number"));
    }
}

/* Takes the reference to 'request', which holds the filters. */
static int
show_notes(struct mu_tool *tool, json_t *request, bool has_chains)
{
    json_auto_t *history = NULL;
    const bool has_filters = json_object_size(request) > 0;
    const bool is_complete = has_chains || has_filters || tool->is_full;
    int code;

    (void)json_object_set_new(request, "request", json_string("history"));
    (void)json_object_set_new(request, "limit",
                              json_integer(is_complete     ? ALL_LINES
                                           : tool->is_json ? HISTORY_LINES
                                                           : SEARCHED_LINES));
    code = mu_client_ask(tool, request, &history);
    if (code) {
        return code;
    }
    if (has_filters) {
        failovers_filter(history);
    } else if (!is_complete && !tool->is_json) {
        drop_routine_events(history);
    }
    if (tool->is_json && has_chains) {
        mu_field_foreach(note, history, "notes")
        {
            write_chained(tool, note);
        }
    } else if (!mu_tool_answer(tool, json_incref(history))) {
        mu_field_foreach(note, history, "notes")
        {
            if (has_chains) {
                write_chained(tool, note);
            } else if (tool->is_full || mu_arguments_has(tool, "--kind") ||
                       !mu_field_text_equals(note, "kind", "begin")) {
                write_note(tool, note);
            }
        }
        if (!has_chains) {
            write_summary(tool, history);
        }
    }
    return MU_TOOL_OK;
}

static int
follow(struct mu_tool *tool)
{
    struct mu_connection *ipc;
    struct mu_errbuf err = {0};
    char *text;
    int error = 0;
    int code = mu_client_subscribe(tool, -1, &ipc);

    if (code) {
        return code;
    }
    while (!code && !error) {
        error = mu_connection_next_event(ipc, tool->timeout_ms, &text, &err);
        if (!error) {
            json_t *note = json_loads(text, 0, NULL);

            write_chained(tool, note);
            (void)fflush(stdout);
            json_decref(note);
            free(text);
        }
    }
    mu_connection_close(ipc);
    if (!code && error && error != -ETIMEDOUT) {
        (void)mu_tool_fail(tool, "%s", err.text);
        return mu_client_exit(error);
    }
    return code;
}

static json_t *
time_filter(int64_t wall_ms, bool is_given)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms > 0 ? wall_ms : 0, text);
    return is_given ? json_string(text) : NULL;
}

/* Returns the values of a repeatable option, separated by commas; or null. */
static const char *
take_list(struct mu_tool *tool, const char *name)
{
    const char *list = NULL;
    size_t cursor = 0;

    for (const char *value; (value = mu_arguments_next_value(tool, name, &cursor));) {
        list = list ? mu_text_make(&tool->arena, "%s,%s", list, value) : value;
    }
    return list;
}

/* Returns an exit code, and the filters as a new object. */
static int
filters_read(struct mu_tool *tool, json_t **ret_request)
{
    int64_t since_ms = 0;
    int64_t until_ms = 0;
    json_t *request;
    int code = mu_timespec_before(tool, "--since", &since_ms);

    code = code ? code : mu_timespec_before(tool, "--until", &until_ms);
    if (code) {
        return code;
    }
    if (mu_arguments_has(tool, "--until") && since_ms > until_ms) {
        mu_tool_warn(tool, "--since is later than --until, so no event can match");
    }
    /* Absent filters are left out, because an older daemon refuses their fields. */
    request =
        json_pack("{s:s*, s:s*, s:s*, s:s*, s:o*, s:o*}", "text", mu_arguments_text(tool, "--text"),
                  "kinds", take_list(tool, "--kind"), "node", take_list(tool, "--node"), "resource",
                  take_list(tool, "--resource"), "since",
                  time_filter(since_ms, mu_arguments_has(tool, "--since")), "until",
                  time_filter(until_ms, mu_arguments_has(tool, "--until")));
    *ret_request = request;
    return request ? MU_TOOL_OK : mu_tool_usage(tool, "invalid filter: expected text in UTF-8");
}

int
mu_muster_events_history(struct mu_tool *tool, int argc, char **argv)
{
    json_t *request = NULL;
    int code = filters_read(tool, &request);
    const bool has_filters = json_object_size(request) > 0;

    if (code || argc == 0) {
        return code ? code : show_notes(tool, request, false);
    }
    json_decref(request);
    if (has_filters || (strcmp(argv[0], "last") != 0 && !strpbrk(argv[0], "0123456789"))) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; specify either filters, or a "
                             "failover ID or \"last\"",
                             argv[0]);
    }
    return mu_muster_events_timeline(tool, argc, argv);
}

int
mu_muster_events_run(struct mu_tool *tool, int argc, char **argv)
{
    json_t *request = NULL;
    int code = filters_read(tool, &request);

    if (code) {
        return code;
    }
    if (tool->is_following) {
        const bool has_filters = json_object_size(request) > 0;

        json_decref(request);
        return has_filters ? mu_tool_usage(tool, "filters are not supported with --follow; "
                                                 "pipe the output through grep")
                           : follow(tool);
    }
    return show_notes(tool, request, true);
}

/* Each step, with the milliseconds since the loss was known. */
static void
write_timeline(const struct mu_tool *tool, const json_t *one)
{
    const json_t *settled = json_object_get(one, "settled_after_ms");
    const char *resource = mu_field_text(one, "resource");
    char time[MU_TIME_SIZE];

    (void)tool;
    mu_output_format("Failover %s: %s%s%s %s at %s\n", mu_field_text(one, "id"),
                     resource ? resource : "",
                     resource ? " on " : "", mu_field_text_or(one, "node", "?"), beginning_of(one),
                     mu_timespec_localize(mu_field_text(one, "lost"), time));
    write_fence_cause(one);
    if (!resource && !mu_field_is_true(one, "was_online")) {
        mu_output_line("    the times count from the detection of the loss; the node failed earlier");
    }
    mu_field_foreach(step, one, "steps")
    {
        mu_output_format("  %8lld ms  %-13s %s\n", (long long)mu_field_number(step, "after_ms"),
                         mu_field_text(step, "kind"), mu_field_text_or(step, "text", ""));
    }
    if (json_is_integer(settled)) {
        mu_output_format("  %8lld ms  cluster idle\n", (long long)json_integer_value(settled));
    } else {
        mu_output_line("  recovery is still in progress");
    }
    if (mu_field_text(one, "forced_start")) {
        mu_output_format("The cluster was forced to start later, at %s.\n"
                         "That has no timeline; run: muster history\n",
                         mu_timespec_localize(mu_field_text(one, "forced_start"), time));
    }
}

int
mu_muster_events_timeline(struct mu_tool *tool, int argc, char **argv)
{
    json_t *request = json_pack("{s:s}", "request", "timeline");
    json_auto_t *answer = NULL;
    json_t *list;
    int code;

    if (argc > 1) {
        json_decref(request);
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; specify one "
                             "failover ID",
                             argv[1]);
    }
    if (argc == 0) {
        (void)json_object_set_new(request, "request", json_string("history"));
        (void)json_object_set_new(request, "limit", json_integer(1));
    } else if (strcmp(argv[0], "last") != 0) {
        (void)json_object_set_new(request, "id", json_string(argv[0]));
    }
    code = mu_client_ask(tool, request, &answer);
    if (code) {
        return code;
    }
    list = argc == 0 ? json_object_get(answer, "failovers") : NULL;
    if (mu_tool_answer(tool, json_incref(argc == 0 ? list : answer))) {
        ; /* All is said. */
    } else if (argc > 0) {
        write_timeline(tool, answer);
    } else if (json_array_size(list) == 0) {
        mu_output_line("No failovers are recorded on this node.");
    } else {
        write_timelines(tool, list);
    }
    return MU_TOOL_OK;
}
