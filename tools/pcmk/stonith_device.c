/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stonith_admin: the commands that run a fence agent without fencing. */

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "model/fence_plugin.h"
#include "model/names.h"
#include "replica/feature.h"
#include "sys/agent_secret.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/machines.h"
#include "tools/common/status/status_fold.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/stonith.h"

/* The daemon needs time to kill an agent and to reply. */
enum { REPLY_MS = 10000 };

struct query {
    const char *device;
    const char *operation;
    const char *target;
    int64_t timeout_ms;
    const char *output;  /* Of the agent, after a success. */
    const char *problem; /* After a failure; null if it has been printed. */
};

static int
reply_read(struct mu_tool *tool, const json_t *reply, struct query *query)
{
    const char *state = mu_field_text_or(reply, "state", "timeout");

    query->output = mu_arena_strdup(&tool->arena, mu_field_text_or(reply, "output", ""));
    if (strcmp(state, "missing") == 0) {
        query->problem = "No such device";
        return MU_PCMK_NOT_THERE;
    }
    if (strcmp(state, "timeout") == 0) {
        query->problem = "Timer expired";
        return MU_PCMK_TIMEOUT;
    }
    query->problem =
        mu_arena_strdup(&tool->arena, mu_field_text_or(reply, "text", "the agent failed"));
    return strcmp(state, "good") == 0 ? MU_PCMK_OK : MU_PCMK_ERROR;
}

/* The local daemon runs the agent, so that a fencing takes precedence on the device. */
static int
device_query(struct mu_tool *tool, struct query *query)
{
    json_auto_t *argument =
        json_pack("{s:s, s:s, s:s*, s:I}", "device", query->device, "operation", query->operation,
                  "target", query->target, "timeout_ms", (json_int_t)query->timeout_ms);
    struct mu_node_query request = {.type = MU_NODE_QUERY_FENCE_DEVICE};
    json_auto_t *machines = NULL;
    json_auto_t *nodes = NULL;
    int code = mu_pcmk_nodes(tool, &nodes);
    char *text;

    if (code) {
        return code;
    }
    if (mu_field_number(nodes, "feature_level") < MU_FEATURE_FENCE_CLIENT ||
        mu_status_fold_is_remote(mu_pcmk_find_node(nodes, NULL))) {
        query->problem = "not supported on a remote node or beside a release before 0.4; run "
                         "\"muster fence check\" on a member";
        return MU_PCMK_UNIMPLEMENTED;
    }
    mu_text_format(request.node, sizeof(request.node), "%s", mu_field_text_or(nodes, "local", ""));
    text = json_dumps(argument, JSON_COMPACT);
    request.text = text ? text : "{}";
    tool->timeout_ms = query->timeout_ms + REPLY_MS;
    code = mu_pcmk_exit_of(mu_machines_query(tool, &request, &machines));
    free(text);
    return code
               ? code
               : reply_read(tool,
                            json_object_get(mu_field_find(machines, "node", request.node), "facts"),
                            query);
}

bool
mu_pcmk_stonith_has_target(struct mu_tool *tool, const struct mu_pcmk_stonith *call,
                           const char *device)
{
    struct query query = {.device = device,
                          .operation = "host-check",
                          .target = call->name,
                          .timeout_ms = call->timeout_ms};
    int code = tool->file || geteuid() != 0 ? MU_PCMK_OK : device_query(tool, &query);

    return code == MU_PCMK_OK || code == MU_PCMK_UNIMPLEMENTED || !query.problem;
}

int
mu_pcmk_stonith_monitor(struct mu_tool *tool, struct mu_pcmk_stonith *call)
{
    struct query query = {
        .device = call->name, .operation = "monitor", .timeout_ms = call->timeout_ms};
    int code = device_query(tool, &query);

    if (code && query.problem) {
        mu_pcmk_result_error(tool, code, "cannot query device \"%s\": %s", call->name,
                             query.problem);
    }
    return code;
}

int
mu_pcmk_stonith_list_targets(struct mu_tool *tool, struct mu_pcmk_stonith *call)
{
    static const char separators[] = " \t\r\n,;";
    struct query query = {
        .device = call->name, .operation = "list", .timeout_ms = call->timeout_ms};
    struct mu_pcmk_list list = {.title = "Fence Targets"};
    int code = device_query(tool, &query);
    char *rest = NULL;

    if (code) {
        if (query.problem) {
            mu_pcmk_result_error_unprefixed(tool, "Couldn't list targets: %s", query.problem);
        }
        return code;
    }
    for (const char *one = strtok_r(mu_arena_strdup(&tool->arena, query.output), separators, &rest);
         one; one = strtok_r(NULL, separators, &rest)) {
        if (!mu_names_is_among(one, "on off ON OFF")) {
            *mu_vec_add(&tool->arena, &list.items) = one;
        }
    }
    mu_pcmk_list_print(tool, &list);
    mu_pcmk_result_info(tool, "%zu fence target%s found", list.items.count,
                        list.items.count == 1 ? "" : "s");
    return MU_PCMK_OK;
}

int
mu_pcmk_stonith_validate(struct mu_tool *tool, struct mu_pcmk_stonith *call)
{
    const struct mu_agent_host host = {.secrets_folder = "/var/lib/pacemaker/lrm/secrets"};
    const struct mu_exec_request request = {.op.resource = call->devices};
    const struct mu_agent_context context = {
        .arena = &tool->arena, .host = &host, .request = &request};
    const char *input = "";
    struct mu_errbuf err;

    if (mu_fence_plugin_is_type(call->agent)) {
        return mu_pcmk_result_error(tool, MU_PCMK_UNIMPLEMENTED,
                                    "Linux-HA plugins do not support validation; configure the "
                                    "device, and run \"muster fence check\"");
    }
    for (size_t i = 0; i < call->options.count; i++) {
        const struct mu_pair *pair = &call->options.items[i];
        const char *value = pair->value;

        if (call->devices && mu_agent_secret_get(&context, pair, &value, &err) < 0) {
            return mu_pcmk_result_error(tool, MU_PCMK_ERROR, "%s", err.text);
        }
        /* The agent would carry out another action instead of validating. */
        if (!mu_names_is_among(pair->name, "action option")) {
            input = mu_text_make(&tool->arena, "%s%s=%s\n", input, pair->name, value);
        }
    }
    return mu_pcmk_agents_validate(tool, call->agent, input, call->timeout_ms);
}
