/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence release: ends the pause in the fencing of remote nodes. */

#include <unistd.h>

#include "base/name_ranges.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/muster/commands.h"

enum { NAMES_LENGTH_MAX = 400 };

/* Returns the remote nodes that the pause protects, as a new array. */
static json_t *
unreachable_list(const json_t *status)
{
    json_t *names = json_array();

    mu_field_foreach(node, status, "nodes")
    {
        if (mu_field_is_true(node, "fencing_paused")) {
            (void)json_array_append(names, json_object_get(node, "name"));
        }
    }
    return names;
}

static const char *
unreachable_nodes_describe(struct mu_arena *arena, const json_t *nodes)
{
    size_t count = json_array_size(nodes);
    const char **names = mu_arena_new(arena, const char *, count + 1);

    for (size_t i = 0; i < count; i++) {
        names[i] = json_string_value(json_array_get(nodes, i));
    }
    return mu_text_make(arena, "%zu unreachable remote nodes (%s)", count,
                        mu_name_ranges_format(arena, names, count, NAMES_LENGTH_MAX));
}

static int
paused_fencing_release(struct mu_tool *tool, json_t *nodes)
{
    const char *text = unreachable_nodes_describe(&tool->arena, nodes);
    struct mu_tool_voice voice;
    int code;

    if (tool->is_dry_run) {
        if (!tool->is_json) {
            mu_output_format("would release the fencing of %s\n", text);
        }
        return mu_request_send(tool, "fence-release", (const char *[]){NULL});
    }
    if (!tool->is_forced && !tool->is_yes && isatty(STDIN_FILENO) &&
        !mu_tool_ask(tool, mu_text_make(&tool->arena,
                                        "Fence %s? Those that might run resources will be powered "
                                        "off or rebooted. Continue",
                                        text))) {
        return mu_tool_fail(tool, "cancelled: fencing stays paused");
    }
    voice = mu_tool_hush(tool);
    code = mu_request_send(tool, "fence-release", (const char *[]){NULL});
    mu_tool_speak(tool, voice);
    if (!code && !mu_tool_answer(tool, json_pack("{s:O}", "released", nodes)) && !tool->is_quiet) {
        mu_output_format("released the fencing of %s\n", text);
    }
    return code ? code : mu_client_settle(tool);
}

int
mu_muster_fence_release(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *status = NULL;
    json_auto_t *nodes = NULL;
    int code = tool->file ? mu_error_needs_cluster(tool) : mu_live_status(tool, &status);

    if (code) {
        return code;
    }
    nodes = unreachable_list(status);
    if (mu_field_is_true(json_object_get(status, "cluster"), "remote_fencing_paused")) {
        code = paused_fencing_release(tool, nodes);
    } else if (!mu_tool_answer(tool, json_pack("{s:O}", "released", nodes)) && !tool->is_quiet) {
        mu_output_line("fencing is not paused; nothing to change");
    }
    return code;
}
