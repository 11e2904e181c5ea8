/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cibstatus: a situation put together step by step, in which the planner is
 * asked what it would do. It lasts as long as the shell; outside one,
 * "simulate" takes the same events as words. */

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/shadow.h"
#include "tools/shell/session.h"

enum { EVENTS_COUNT_MAX = 256 };

static int
need_session(struct mu_tool *tool)
{
    return tool->session
               ? MU_TOOL_OK
               : mu_tool_fail(tool,
                              "this command works only in the interactive "
                              "shell; outside the shell, use \"%s simulate "
                              "EVENT...\"",
                              tool->program);
}

int
mu_muster_cibstatus_load(struct mu_tool *tool, int argc, char **argv)
{
    const char *source = argc > 0 ? argv[0] : NULL;
    struct mu_cib_edit edit;
    int code = need_session(tool);

    if (code) {
        return code;
    }
    if (argc != 1) {
        return mu_tool_usage(tool, "invalid arguments: expected one argument: "
                                   "a CIB file, shadow:NAME or live");
    }
    if (strcmp(source, "live") == 0) {
        source = NULL;
    } else if (strncmp(source, "shadow:", 7) == 0) {
        source = mu_shadow_path(tool, source + 7);
    }
    if (source) {
        tool->draft = NULL;
        tool->file = source;
        code = mu_cib_edit_open(tool, true, &edit);
        if (code) {
            return code;
        }
        mu_cib_edit_close(&edit);
    } else if (strcmp(argv[0], "live") != 0) {
        return MU_TOOL_FAILED;
    }
    code = mu_session_set(tool, "source", source);
    return code ? code : mu_session_set(tool, "events", NULL);
}

/* The file that the situation began with; null: what is looked at anyway. */
static const char *
source_of(struct mu_tool *tool)
{
    return mu_session_get(tool, "source");
}

int
mu_muster_cibstatus_save(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_text_buffer text;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code;

    if (source_of(tool)) {
        tool->draft = NULL;
        tool->file = source_of(tool);
    }
    code = mu_cib_edit_open(tool, true, &edit);
    if (code) {
        return code;
    }
    mu_snapshot_warn_hidden(tool);
    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_file(edit.doc, &text);
    if (mu_tool_save(tool, argv[0], text.data, text.length)) {
        return MU_TOOL_FAILED;
    }
    if (mu_session_get(tool, "events")) {
        mu_tool_say(tool, "the saved file does not include the simulated "
                          "events; run \"show\" to list those events");
    }
    return MU_TOOL_OK;
}

int
mu_muster_cibstatus_origin(struct mu_tool *tool, int argc, char **argv)
{
    const char *source = source_of(tool);

    source = source ? source : tool->file;
    mu_json_result_print_value(tool, NULL, "origin", source ? source : "live");
    return MU_TOOL_OK;
}

int
mu_muster_cibstatus_show(struct mu_tool *tool, int argc, char **argv)
{
    const char *events = mu_session_get(tool, "events");
    struct mu_cib_edit edit;
    int code;

    if (argc > 0 && strcmp(argv[0], "changed") == 0) {
        return mu_json_result_print_text(tool, "events", events);
    }
    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
    }
    if (source_of(tool)) {
        tool->file = source_of(tool);
    }
    code = mu_cib_edit_open(tool, true, &edit);
    if (!code) {
        const struct mu_doc_element *status =
            mu_doc_first_named(mu_doc_root(edit.doc), "status");
        struct mu_text_buffer text;

        mu_snapshot_warn_hidden(tool);
        mu_text_buffer_init(&text, &tool->arena);
        if (status) {
            mu_doc_write_pretty(status, 0, &text);
        }
        code = mu_json_result_print_text(tool, "xml", text.data);
        mu_output_print(events ? "simulated events:\n" : NULL);
        mu_output_print(events);
        mu_cib_edit_close(&edit);
    }
    return code;
}

static int
add_event(struct mu_tool *tool, const char *event)
{
    const char *events = mu_session_get(tool, "events");
    int code = need_session(tool);
    size_t count = 0;

    for (const char *one = events; one && *one; one++) {
        count += *one == '\n' ? 1 : 0;
    }
    if (count >= EVENTS_COUNT_MAX) {
        return mu_tool_fail(tool,
                            "too many simulated events (%zu); run \"load "
                            "live\" to discard them and start a new simulation",
                            count);
    }
    return code ? code
                : mu_session_set(tool, "events",
                                 mu_text_make(&tool->arena, "%s%s\n",
                                              events ? events : "", event));
}

int
mu_muster_cibstatus_quorum(struct mu_tool *tool, int argc, char **argv)
{
    bool flag;

    if (argc != 1 || mu_text_parse_bool(argv[0], &flag)) {
        return mu_tool_usage(tool, "invalid arguments: expected one argument: "
                                   "true or false");
    }
    return add_event(tool, flag ? "quorum=yes" : "quorum=no");
}

int
mu_muster_cibstatus_node(struct mu_tool *tool, int argc, char **argv)
{
    const char *event = argc != 2                         ? NULL
                        : strcmp(argv[1], "online") == 0  ? "node-up"
                        : strcmp(argv[1], "offline") == 0 ? "node-down"
                        : strcmp(argv[1], "unclean") == 0 ? "node-down"
                                                          : NULL;

    if (!event) {
        return mu_tool_usage(tool, "invalid arguments: expected a node name "
                                   "followed by online, offline or unclean");
    }
    return add_event(tool, mu_text_make(&tool->arena, "%s=%s", event, argv[0]));
}

int
mu_muster_cibstatus_op(struct mu_tool *tool, int argc, char **argv)
{
    if (strcmp(argv[2], "ok") == 0 || mu_value_number(argv[2], 1) == 0) {
        return mu_tool_fail(tool,
                            "invalid value \"%s\" for RESULT: expected a "
                            "nonzero exit code, because only failed operations "
                            "can be simulated",
                            argv[2]);
    }
    if (argc > 4) {
        mu_tool_warn(tool, "status \"%s\" has no effect: every failure is simulated as an error "
                           "of the agent", argv[3]);
    }
    return add_event(tool,
                     mu_text_make(&tool->arena, "fail %s%s%s %s", argv[1],
                                  argc == 3 ? "" : "@",
                                  argc == 3 ? "" : argv[argc - 1], argv[0]));
}

int
mu_muster_cibstatus_ticket(struct mu_tool *tool, int argc, char **argv)
{
    if (argc != 2 ||
        !mu_tool_is_one_of(argv[1], "grant revoke activate standby")) {
        return mu_tool_usage(tool, "invalid arguments: expected a ticket name "
                                   "followed by grant, revoke, activate or "
                                   "standby");
    }
    return add_event(
        tool, mu_text_make(&tool->arena, "ticket %s %s", argv[0], argv[1]));
}

int
mu_muster_cibstatus_run(struct mu_tool *tool, int argc, char **argv)
{
    const char *events = mu_session_get(tool, "events");
    char **words = mu_arena_new(&tool->arena, char *,
                                (size_t)argc + EVENTS_COUNT_MAX * 3 + 3);
    int count = 0;
    int code = need_session(tool);

    words[count++] = mu_arena_strdup(&tool->arena, "simulate");
    while (events && *events && count < EVENTS_COUNT_MAX * 3) {
        size_t size = strcspn(events, " \n");

        words[count++] = mu_arena_strndup(&tool->arena, events, size);
        events += size;
        events += strspn(events, " \n");
    }
    for (int i = 0; i < argc; i++) {
        words[count++] = argv[i];
    }
    if (source_of(tool)) {
        words[count++] = mu_arena_strdup(&tool->arena, source_of(tool));
    }
    return code ? code : mu_muster_plan_simulate(tool, count - 1, words + 1);
}
