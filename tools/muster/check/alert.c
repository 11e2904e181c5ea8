/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Alert: tests the alert agents. */

#include <jansson.h>

#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"

enum { WAIT_MS = 600000 }; /* Each program has a deadline of its own. */

/* Returns whether all went well. */
static bool
print_test_results(const json_t *answer)
{
    const json_t *one;
    bool is_good = true;
    size_t i;

    json_array_foreach(json_object_get(answer, "runs"), i, one)
    {
        const char *recipient = mu_field_text(one, "recipient");
        const char *fault = mu_field_text(one, "fault");

        mu_output_format("%s%s%s: %s\n", mu_field_text(one, "alert"), recipient ? " to " : "",
                         recipient ? recipient : "", fault ? fault : "sent");
        is_good = is_good && !fault;
    }
    return is_good;
}

int
mu_muster_alert_test(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_client_answer answer = {0};
    struct mu_connection *ipc;
    bool is_good;
    int code;

    if (argc > 1) {
        return mu_tool_usage(tool, "unexpected argument \"%s\"", argv[1]);
    }
    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (tool->is_dry_run) {
        return mu_tool_fail(tool, "option \"--dry-run\" is not supported: an "
                                  "alert test always notifies the recipients");
    }
    code = mu_client_open(tool, &ipc);
    if (code) {
        return code;
    }
    code = mu_client_ask_on(
        tool, ipc,
        json_pack("{s:s, s:s*}", "request", "alert-test", "alert", argc > 0 ? argv[0] : NULL),
        tool->timeout_ms >= 0 ? tool->timeout_ms : WAIT_MS, &answer);
    mu_connection_close(ipc);
    if (code) {
        return code;
    }
    is_good = true;
    if (tool->is_json) {
        const json_t *one;
        size_t i;

        mu_tool_print_json(answer.result);
        json_array_foreach(json_object_get(answer.result, "runs"), i, one)
        {
            is_good = is_good && mu_field_is_true(one, "ok");
        }
    } else {
        is_good = print_test_results(answer.result);
    }
    json_decref(answer.result);
    return is_good ? MU_TOOL_OK : MU_TOOL_WARNED;
}
