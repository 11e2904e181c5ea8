/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/request.h"

#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/review.h"
#include "tools/common/preview/request_preview.h"

static int
request_send(struct mu_tool *tool, const char *name, const char *const *pairs, bool is_reported)
{
    json_auto_t *request = NULL;
    json_t *result = NULL;
    int code;

    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    request = json_pack("{s:s}", "request", name);
    for (; pairs[0]; pairs += 2) {
        if (pairs[1]) {
            (void)json_object_set_new(request, pairs[0], json_string(pairs[1]));
        }
    }
    /* Agents wait for Pacemaker's commands, which would print no finding. */
    code = tool->is_peer ? MU_TOOL_OK : mu_review_check_request(tool, request, NULL);
    if (code || tool->is_dry_run) {
        return code ? code : mu_request_preview_show(tool, request);
    }
    mu_client_sign(tool, request);
    code = mu_client_ask(tool, json_incref(request), &result);
    if (code) {
        return code;
    }
    if (is_reported && mu_field_text(result, "text")) {
        mu_tool_say(tool, "%s", mu_field_text(result, "text"));
    }
    (void)json_object_del(result, "diagnostics"); /* They were presented above. */
    (void)mu_tool_answer(tool, result);
    return MU_TOOL_OK;
}

int
mu_request_send(struct mu_tool *tool, const char *name, const char *const *pairs)
{
    return request_send(tool, name, pairs, false);
}

int
mu_request_send_and_report(struct mu_tool *tool, const char *name, const char *const *pairs)
{
    return request_send(tool, name, pairs, true);
}
