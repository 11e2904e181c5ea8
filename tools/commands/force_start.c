/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster cluster force-start: run the cluster without the nodes that are
 * missing. */

#include "tools/commands/commands.h"
#include "tools/lib/field.h"
#include "tools/lib/live.h"
#include "tools/lib/outlet.h"
#include "tools/lib/wish.h"

/* Returns the names of the nodes whose state is unknown, or "". */
static const char *
missing_list(struct mu_tool *tool, const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const char *awaited = mu_field_text(cluster, "waiting_for");
    struct mu_text_buffer text;
    const json_t *node;
    size_t i;

    if (awaited) {
        return mu_arena_strdup(&tool->arena, awaited);
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        if (!mu_field_is_true(node, "online")) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "",
                               mu_field_text(node, "name"));
        }
    }
    return text.data;
}

int
mu_muster_cluster_force_start(struct mu_tool *tool, int argc, char **argv)
{
    json_t *status = NULL;
    const char *missing;
    const char *effect;
    int code = mu_live_status(tool, &status);

    (void)argc;
    (void)argv;
    if (code) {
        return code;
    }
    missing = missing_list(tool, status);
    json_decref(status);
    effect = mu_text_make(
        &tool->arena,
        "the cluster would run with the configuration that is here%s%s%s",
        *missing ? ", and treat " : "", missing,
        *missing ? " as powered off" : "");
    if (tool->is_dry_run) {
        if (!mu_tool_answer(tool, json_pack("{s:s}", "text", effect))) {
            mu_outlet_format("%s\n", effect);
        }
        return MU_TOOL_OK;
    }
    if (!tool->is_forced &&
        !mu_tool_ask(
            tool,
            mu_text_make(&tool->arena,
                         "%s. If a missing node is running, resources will "
                         "run twice. Continue?",
                         effect))) {
        return mu_tool_fail(
            tool,
            "confirmation required: %s; make sure of that, then use "
            "--yes",
            effect);
    }
    code = mu_wish_send(tool, "force-start",
                        (const char *[]){"value", missing, NULL});
    if (!code && !tool->is_json) {
        mu_outlet_format("The cluster is running; %s%s.\n",
                         *missing ? "treated as powered off: "
                                  : "no node is missing",
                         missing);
    }
    return code;
}
