/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operation: the operations of a resource, and traces of them. */

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "crm/operation.h"
#include "crm/values.h"
#include "tools/common/diagnostic.h"
#include "tools/common/output.h"
#include "tools/common/snapshot.h"
#include "tools/muster/commands.h"

static json_t *
number_build(const struct mu_doc_element *element, const char *name)
{
    const char *text = mu_doc_get(element, name);
    int64_t number;

    return text && mu_text_parse_int64(text, &number) == 0
               ? json_integer(number)
               : json_null();
}

static json_t *
operation_build(const struct mu_doc_element *op,
                const struct mu_doc_element *node)
{
    return json_pack("{s:s?, s:s?, s:s?, s:o, s:o}", "resource",
                     mu_doc_get(mu_doc_parent(op), "id"), "node",
                     node ? mu_doc_get(node, "uname") : NULL, "operation",
                     mu_doc_get(op, "operation"), "interval_ms",
                     number_build(op, "interval"), "rc",
                     number_build(op, "rc-code"));
}

int
mu_muster_operation_list(struct mu_tool *tool, int argc, char **argv)
{
    const struct mu_doc_element *root;
    struct mu_cib_edit edit;
    json_t *operations;
    size_t count = 0;
    int code;

    code = mu_cib_edit_open(tool, true, &edit);
    if (code) {
        return code;
    }
    mu_snapshot_warn_hidden(tool);
    operations = json_array();
    root = mu_doc_root(edit.doc);
    for (const struct mu_doc_element *one = root; one;
         one = mu_doc_walk(one, root)) {
        const struct mu_doc_element *resource = mu_doc_parent(one);
        const struct mu_doc_element *node = resource;

        if (!mu_doc_is(one, "lrm_rsc_op")) {
            continue;
        }
        while (node && !mu_doc_is(node, "node_state")) {
            node = mu_doc_parent(node);
        }
        if ((argc > 0 && strcmp(mu_doc_get(resource, "id"), argv[0]) != 0) ||
            (argc > 1 && node && mu_doc_get(node, "uname") &&
             strcmp(mu_doc_get(node, "uname"), argv[1]) != 0)) {
            continue;
        }
        count++;
        if (tool->is_json) {
            (void)json_array_append_new(operations, operation_build(one, node));
            continue;
        }
        mu_output_format(
            "%-16s %-12s %-12s %8s ms  result %s\n", mu_doc_get(resource, "id"),
            node && mu_doc_get(node, "uname") ? mu_doc_get(node, "uname") : "?",
            mu_doc_get(one, "operation"),
            mu_doc_get(one, "interval") ? mu_doc_get(one, "interval") : "0",
            mu_doc_get(one, "rc-code") ? mu_doc_get(one, "rc-code") : "?");
    }
    mu_cib_edit_close(&edit);
    if (count == 0 && argc > 0) {
        json_decref(operations);
        return mu_tool_fail(tool, "resource \"%s\": %s", argv[0],
                            tool->is_status_hidden
                                ? "your roles hide its operation history"
                                : "no operations are recorded");
    }
    (void)mu_tool_answer(tool, json_pack("{s:o}", "operations", operations));
    return MU_TOOL_OK;
}

static int
change(struct mu_cib_edit *edit, void *context)
{
    struct mu_report report;
    int error;

    mu_report_init(&report, &edit->tool->arena);
    error = mu_operation_trace(edit->doc, context, &report);
    mu_diagnostic_report(edit->tool, NULL, "", &report, error != 0);
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}

/* RESOURCE [OPERATION] [INTERVAL] [/FOLDER] */
int
mu_muster_operation_trace(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_operation_trace wanted = {.id = argv[0],
                                        .is_on = tool->datum != NULL};
    int64_t interval_ms;

    for (int i = 1; i < argc; i++) {
        if (argv[i][0] == '/') {
            wanted.folder = argv[i];
        } else if (isdigit((unsigned char)argv[i][0]) ||
                   mu_text_parse_user_duration(argv[i], &interval_ms) == 0) {
            wanted.interval =
                mu_values_convert(&tool->arena, "op", "interval", argv[i]);
        } else if (!wanted.name) {
            wanted.name = argv[i];
        } else {
            return mu_tool_usage(tool,
                                 "unexpected argument \"%s\": expected an "
                                 "interval or a directory",
                                 argv[i]);
        }
    }
    return mu_cib_edit_run(tool, change, &wanted);
}
