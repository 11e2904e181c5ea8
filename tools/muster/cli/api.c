/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Api: any request of muster-api(7) from a shell, answered as the daemon answers. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"

enum { ANSWER_MS = 30000 }; /* The default of --timeout. */

/* Adds "member=value" to 'request', with the type that the daemon expects. An unknown field is sent
 * as a string, and the daemon reports it. */
static int
field_add(struct mu_tool *tool, json_t *request, const json_t *kind, const char *word)
{
    const char *equals = strchr(word, '=');
    const char *name;
    const char *type;
    json_t *value;
    int64_t number = 0;
    bool flag = false;

    if (!equals || equals == word) {
        return mu_tool_usage(tool, "invalid argument \"%s\": expected FIELD=VALUE", word);
    }
    name = mu_text_make(&tool->arena, "%.*s", (int)(equals - word), word);
    type = mu_field_text(mu_field_find(json_object_get(kind, "members"), "name", name), "type");
    if (type && strcmp(type, "number") == 0) {
        value = mu_text_parse_int64(equals + 1, &number) == 0 ? json_integer(number) : NULL;
    } else if (type && strcmp(type, "flag") == 0) {
        value = mu_text_parse_bool(equals + 1, &flag) == 0 ? json_boolean(flag) : NULL;
    } else if (type && strcmp(type, "object") == 0) {
        value = equals[1] == '{' ? json_loads(equals + 1, JSON_REJECT_DUPLICATES, NULL) : NULL;
    } else {
        type = "text";
        value = json_string(equals + 1);
    }
    if (!value) {
        return mu_error_invalid_value(tool, equals + 1, name,
                                      strcmp(type, "number") == 0   ? "a number"
                                      : strcmp(type, "flag") == 0   ? "true or false"
                                      : strcmp(type, "object") == 0 ? "a JSON object"
                                                                    : "UTF-8 text");
    }
    (void)json_object_set_new(request, name, value);
    return MU_TOOL_OK;
}

/* Prints events, one in a line, until none comes in time. */
static int
events_follow(struct mu_tool *tool, struct mu_connection *ipc)
{
    struct mu_errbuf err = {0};
    int error = 0;

    while (!error) {
        char *text = NULL;

        error = mu_connection_next_event(ipc, tool->timeout_ms, &text, &err);
        if (!error) {
            mu_output_line(text);
            (void)fflush(stdout);
        }
        free(text);
    }
    if (error == -ETIMEDOUT) {
        return MU_TOOL_OK;
    }
    (void)mu_tool_fail(tool, "%s", err.text);
    return mu_client_exit(error);
}

static int
request_send(struct mu_tool *tool, struct mu_connection *ipc, int argc, char **argv)
{
    struct mu_client_answer hello = {0};
    struct mu_client_answer answer = {0};
    json_t *request = json_pack("{s:s}", "request", argv[0]);
    int64_t timeout_ms = mu_tool_timeout_ms(tool, ANSWER_MS);
    const json_t *kind;
    int code =
        mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "hello"), timeout_ms, &hello);

    kind = mu_field_find(json_object_get(hello.result, "requests"), "name", argv[0]);
    for (int i = 1; !code && i < argc; i++) {
        code = field_add(tool, request, kind, argv[i]);
    }
    if (!code && tool->is_dry_run && mu_field_is_true(kind, "changes")) {
        code = mu_tool_fail(tool,
                            "--dry-run is not supported for request "
                            "\"%s\", which makes changes",
                            argv[0]);
    }
    json_decref(hello.result);
    if (code) {
        json_decref(request);
        return code;
    }
    code = mu_client_ask_on(tool, ipc, request, timeout_ms, &answer);
    if (!code && mu_field_is_true(answer.result, "subscribed")) {
        code = events_follow(tool, ipc);
    } else if (!code) {
        mu_tool_print_json(answer.result);
    }
    json_decref(answer.result);
    return code;
}

int
mu_muster_api_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_connection *ipc;
    int code;

    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    code = mu_client_open(tool, &ipc);
    if (!code) {
        code = request_send(tool, ipc, argc, argv);
        mu_connection_close(ipc);
    }
    return code;
}
