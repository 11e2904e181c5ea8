/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operation: the operations of a resource, and traces of them. */

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "base/value.h"
#include "crm/operation.h"
#include "crm/values.h"
#include "model/names.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/xml.h"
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
                     mu_doc_get(mu_doc_parent(op), "id"), "node", mu_doc_get(node, "uname"),
                     "operation", mu_doc_get(op, "operation"), "interval_ms",
                     number_build(op, "interval"), "rc", number_build(op, "rc-code"));
}

/* "1 (error): port 80 is in use". */
static const char *
result_text(struct mu_arena *arena, const struct mu_doc_element *op)
{
    const char *reason = mu_doc_get(op, "exit-reason");
    int64_t rc = mu_value_number(mu_doc_get(op, "rc-code"), -1);
    bool has_reason = reason && *reason;

    if (mu_doc_attribute_equals(op, "op-status", "-1") || rc < 0) {
        return "pending";
    }
    return mu_text_make(arena, "%d (%s)%s%s", (int)rc,
                        mu_value_number(mu_doc_get(op, "op-status"), -1) == MU_OP_STATUS_TIMEOUT
                            ? "timed out"
                            : mu_names_rc((int32_t)rc),
                        has_reason ? ": " : "", has_reason ? reason : "");
}

static void
row_add(struct mu_table *table, const struct mu_doc_element *op,
        const struct mu_doc_element *node)
{
    struct mu_arena *arena = table->arena;
    int64_t interval_ms = mu_value_number(mu_doc_get(op, "interval"), -1);
    int64_t changed_s = mu_value_number(mu_doc_get(op, "last-rc-change"), -1);
    char changed[MU_TIME_SIZE] = "";

    if (table->rows.count == 0) {
        mu_table_add_heading(
            table, 0,
            (const char *[]){"Resource", "Node", "Operation", "Interval", "Since", "Result"});
    }
    if (changed_s > 0 && changed_s < INT64_MAX / 1000) {
        mu_time_format(changed_s * 1000, changed);
    }
    *mu_table_add(table) = (struct mu_table_row){
        .cells = {{.text = mu_doc_get(mu_doc_parent(op), "id")},
                  {.text = mu_doc_get(node, "uname")},
                  {.text = mu_doc_get(op, "operation")},
                  {.text = interval_ms > 0
                               ? mu_text_make(arena, "%.10g s", (double)interval_ms / 1000)
                               : "-"},
                  {.text = *changed ? mu_text_make(arena, "%.19sZ", changed) : NULL},
                  {.text = result_text(arena, op)}}};
}

int
mu_muster_operation_list(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_table table = mu_table_make(tool, 6);
    const struct mu_doc_element *root;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    json_t *operations;
    int code;

    code = mu_cib_edit_open(tool, true, &edit);
    if (code) {
        return code;
    }
    mu_snapshot_warn_hidden(tool);
    operations = json_array();
    root = mu_doc_root(edit.doc);
    MU_DOC_FOREACH_IN_TREE(one, root) {
        const struct mu_doc_element *resource = mu_doc_parent(one);
        const struct mu_doc_element *node = mu_xml_find_ancestor(one, "node_state");

        if (!mu_doc_is(one, "lrm_rsc_op")) {
            continue;
        }
        if ((argc > 0 && strcmp(mu_doc_get(resource, "id"), argv[0]) != 0) ||
            (argc > 1 && node && mu_doc_get(node, "uname") &&
             strcmp(mu_doc_get(node, "uname"), argv[1]) != 0)) {
            continue;
        }
        (void)json_array_append_new(operations, operation_build(one, node));
        if (!tool->is_json) {
            row_add(&table, one, node);
        }
    }
    if (table.rows.count > 0) {
        mu_table_print(&table);
    }
    if (json_array_size(operations) == 0 && argc > 0) {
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
    if (mu_text_equal_or_null(wanted.name, "probe")) {
        wanted.name = "monitor";
        wanted.interval = wanted.interval ? wanted.interval : "0";
    }
    return mu_cib_edit_run(tool, change, &wanted);
}
