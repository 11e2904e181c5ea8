/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looking: status, wait, version. */

#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/host/adoption.h"
#include "tools/common/host/local_daemon.h"
#include "tools/common/status/classic_run.h"
#include "tools/common/status/load_text.h"
#include "tools/common/status/muster_status.h"
#include "tools/muster/commands.h"

enum { WAIT_MS = 60000 };

/* The exit code when there is no status: a daemon that does not say how the
 * cluster is counts as none, one that refuses the user does not. */
static int
no_status(const struct mu_tool *tool, int code)
{
    return code == MU_TOOL_FAILED && !tool->is_refused ? MU_TOOL_NO_DAEMON
                                                       : code;
}

/* Scripts that call crm read the old form, and so do those that look into a
 * file. */
static bool
is_classic(const struct mu_tool *tool)
{
    if (tool->is_json || tool->is_watching) {
        return false;
    }
    return tool->is_classic || tool->file ||
           (tool->output && strcmp(tool->output, "xml") == 0) ||
           (!tool->output && strcmp(tool->program, "crm") == 0);
}

static int
show_classic(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_classic_call call;
    int code;

    mu_classic_options_read_words(&tool->arena, argc,
                                  (const char *const *)argv, &call);
    if (call.trouble) {
        return mu_tool_usage(tool, "%s", call.trouble);
    }
    if (tool->output && strcmp(tool->output, "xml") == 0) {
        call.is_xml = true;
        call.view.parts = MU_CLASSIC_ALL;
        call.view.request = "muster status --format xml";
    }
    code = mu_classic_run(tool, &call);
    return call.is_line ? code : no_status(tool, code);
}

static int
show_status(struct mu_tool *tool, const json_t *status)
{
    struct mu_muster_status_view view = {.width = tool->width,
                                         .is_color = tool->is_color,
                                         .is_ascii = tool->is_ascii,
                                         .is_full = tool->is_full,
                                         .is_quiet = tool->is_quiet,
                                         .is_utc = tool->is_utc};
    struct mu_text_buffer text;

    if (tool->is_json) {
        mu_tool_print_json(status);
        return mu_muster_status_exit(status);
    }
    mu_text_buffer_init(&text, &tool->arena);
    if (tool->output && strcmp(tool->output, "oneline") == 0) {
        mu_muster_status_line_write(status, &text);
    } else {
        mu_muster_status_render(status, &view, &text);
    }
    mu_output_print(text.data ? text.data : "");
    return mu_muster_status_exit(status);
}

/* Redraws after each event, and not otherwise. */
static int
watch_status(struct mu_tool *tool)
{
    struct mu_connection *ipc;
    struct mu_errbuf err = {0};
    struct mu_client_answer answer = {0};
    char *text;
    int code = mu_client_subscribe(tool, -1, &ipc);
    int error = 0;

    if (code) {
        return code;
    }
    while (!code && (error == 0 || error == -ETIMEDOUT)) {
        code = mu_client_ask_on(
            tool, ipc, json_pack("{s:s}", "request", "status"), -1, &answer);
        if (!code) {
            if (tool->is_color && !tool->is_json) {
                (void)fputs("\033[H\033[2J", stdout);
            }
            (void)show_status(tool, answer.result);
            (void)fflush(stdout);
            json_decref(answer.result);
            mu_arena_reset(&tool->arena);
            error = mu_connection_next_event(ipc, -1, &text, &err);
            while (error == 0) {
                /* Events come in bursts: draw once for all of them. */
                free(text);
                error = mu_connection_next_event(ipc, 20, &text, &err);
            }
        }
    }
    mu_connection_close(ipc);
    return code ? code : MU_TOOL_NO_DAEMON;
}

int
mu_muster_look_status(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *status = NULL;
    json_auto_t *load = NULL;
    int code;

    if (is_classic(tool)) {
        return show_classic(tool, argc, argv);
    }
    for (int i = 0; i < argc; i++) {
        if (strcmp(argv[i], "full") != 0 && strcmp(argv[i], "detail") != 0) {
            return mu_tool_usage(tool,
                                 "unexpected argument \"%s\"; to use the "
                                 "arguments of \"crm status\", add --classic",
                                 argv[i]);
        }
        tool->is_full = true;
    }
    if (tool->file) {
        return no_status(
            tool, mu_tool_fail(tool,
                               "cannot show the status of \"%s\" with %s: this "
                               "output format requires a running cluster; use "
                               "--format text or xml",
                               tool->shadow ? tool->shadow : tool->file,
                               tool->is_json ? "--format json" : "--watch"));
    }
    if (tool->is_classic) {
        mu_tool_warn(tool, "option \"--classic\" has no effect with %s; omit one of them",
                     tool->is_json ? "--format json" : "--watch");
    }
    if (tool->is_watching) {
        return watch_status(tool);
    }
    code = mu_live_status(tool, &status);
    if (code) {
        return no_status(tool, code);
    }
    load = tool->past ? NULL : mu_client_try("load");
    mu_load_text_add_to_status(status, load);
    code = show_status(tool, status);
    if (!tool->past && mu_adoption_is_unfinished(status)) {
        mu_tool_warn(tool, MU_ADOPTION_UNFINISHED);
    }
    return code;
}

int
mu_muster_look_wait(struct mu_tool *tool, int argc, char **argv)
{
    int64_t timeout_ms = mu_tool_timeout_ms(tool, WAIT_MS);
    struct mu_client_answer answer = {.takes_refusal = true};
    int code = mu_client_call(tool, json_pack("{s:s}", "request", "wait"), timeout_ms, &answer);

    if (code == MU_TOOL_FAILED && answer.error == -ETIMEDOUT) {
        return mu_tool_fail(tool,
                            "timed out after %s waiting for the cluster to "
                            "become idle; run \"muster plan\" to see the "
                            "pending actions",
                            mu_tool_format_span(&tool->arena, timeout_ms));
    }
    if (code == MU_TOOL_FAILED && answer.text) {
        return mu_tool_fail(tool, "%s", answer.text);
    }
    if (!code) {
        (void)mu_tool_answer(tool, json_incref(answer.result));
    }
    json_decref(answer.result);
    return code;
}

int
mu_muster_look_version(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_connection *ipc = NULL;
    struct mu_errbuf err = {0};
    json_auto_t *daemon = NULL;
    const char *version;

    /* Without a daemon the tool's own version is still an answer. */
    if (mu_connection_open(NULL, 1000, &ipc, &err) == 0) {
        struct mu_client_answer answer = {.takes_refusal = true};

        (void)(mu_client_ask_on(tool, ipc,
                                json_pack("{s:s}", "request", "version"), 1000,
                                &answer) != MU_TOOL_OK);
        daemon = answer.result;
        mu_connection_close(ipc);
    }
    version = mu_field_text(daemon, "version");
    if (!mu_tool_answer(tool, json_pack("{s:s, s:s?}", "muster",
                                        PACKAGE_VERSION, "musterd", version))) {
        mu_output_format("muster %s\n%s %s\n", PACKAGE_VERSION, mu_local_daemon_name(),
                         version ? version : "is not responding");
    }
    return MU_TOOL_OK;
}
