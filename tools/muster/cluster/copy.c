/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster cluster copy: copies files from this node to the other nodes. */

#include <unistd.h>

#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/copy/copy.h"
#include "tools/muster/commands.h"

static int
node_select(const struct mu_copy *copy, const char *name, json_t *selected)
{
    const json_t *node =
        mu_field_find_any_case(json_object_get(copy->cluster, "nodes"), "name", name);

    if (!node) {
        return mu_error_no_node(copy->tool, name);
    }
    (void)json_array_append(selected, json_object_get(node, "name"));
    return MU_TOOL_OK;
}

static int
arguments_read(struct mu_copy *copy, char **argv, json_t *selected)
{
    const json_t *nodes = json_object_get(copy->cluster, "nodes");
    struct mu_tool *tool = copy->tool;
    int code = MU_TOOL_OK;
    size_t cursor = 0;

    for (const char *name; !code && (name = mu_arguments_next_value(tool, "--node", &cursor));) {
        code = node_select(copy, name, selected);
    }
    /* In crmsh, the nodes follow the path. */
    for (size_t i = 0; !code && argv[i]; i++) {
        if (i == 0 || !mu_field_find_any_case(nodes, "name", argv[i])) {
            code = mu_copy_add_path(copy, argv[i]);
        } else if (access(argv[i], F_OK) < 0) {
            code = node_select(copy, argv[i], selected);
        } else {
            code = mu_tool_usage(tool, "\"%s\" is both a node and a file; use --node, or ./%s",
                                 argv[i], argv[i]);
        }
    }
    return code;
}

static void
links_warn(const struct mu_copy *copy)
{
    const json_t *entry;
    const char *path;

    json_object_foreach(copy->files, path, entry)
    {
        const char *target = mu_field_text(entry, "target");

        if (target && mu_field_text(entry, "argument") &&
            !json_object_get(copy->contents, target)) {
            mu_tool_warn(copy->tool,
                         "\"%s\" is a symbolic link; to copy its content, also specify \"%s\"",
                         path, target);
        }
    }
}

static size_t
changes_count(const json_t *report)
{
    return json_array_size(json_object_get(report, "changes"));
}

static bool
has_changes(const json_t *reports)
{
    mu_field_foreach_in(report, reports)
    {
        if (changes_count(report) > 0) {
            return true;
        }
    }
    return false;
}

static void
error_print(const struct mu_tool *tool, const json_t *report)
{
    if (mu_field_text(report, "error")) {
        mu_tool_warn(tool, "node \"%s\": %s", mu_field_text(report, "node"),
                     mu_field_text(report, "error"));
    }
}

static void
preview_print(const struct mu_tool *tool, const json_t *report)
{
    const char *node = mu_field_text(report, "node");

    error_print(tool, report);
    if (tool->is_json || (tool->is_quiet && tool->is_yes && !tool->is_dry_run)) {
        return;
    }
    mu_field_foreach(change, report, "changes")
    {
        mu_output_format("%s: %s %s\n", node,
                         mu_field_text_equals(change, "action", "permissions")
                             ? "set the owner and mode of"
                             : mu_field_text(change, "action"),
                         mu_field_text(change, "path"));
    }
    if (changes_count(report) == 0 && !mu_field_text(report, "error")) {
        mu_output_format("%s: up to date\n", node);
    }
}

static json_t *
nodes_compare(struct mu_copy *copy, const json_t *selected)
{
    json_t *reports = json_array();

    mu_field_foreach(node, copy->cluster, "nodes")
    {
        const char *name = mu_field_text(node, "name");
        bool is_selected = json_array_size(selected) > 0
                               ? mu_field_contains(selected, name)
                               : !mu_field_text_equals(node, "kind", "bundle");

        if (is_selected && !mu_field_text_equals(copy->cluster, "local", name)) {
            json_t *report = mu_copy_compare(copy, name);

            preview_print(copy->tool, report);
            (void)json_array_append_new(reports, report);
        }
    }
    if (json_array_size(reports) == 0) {
        mu_tool_warn(copy->tool, "nothing was copied: this node is the only destination");
    }
    return reports;
}

/* The result goes to standard output, because certbot reports any other output as an error. */
static void
node_write(struct mu_copy *copy, json_t *report)
{
    const struct mu_tool *tool = copy->tool;
    const char *node = mu_field_text(report, "node");

    if (changes_count(report) == 0) {
        return;
    }
    mu_copy_write(copy, report);
    error_print(tool, report);
    if (tool->is_json || tool->is_quiet) {
        return;
    }
    mu_output_format("%s: made %zu change%s\n", node, changes_count(report),
                     changes_count(report) == 1 ? "" : "s");
    if (mu_field_text(report, "backup") && changes_count(report) > 0) {
        mu_output_format(
            "%s: to restore a replaced FILE, run on that node: cp -Pp --remove-destination %s/FILE /FILE\n",
            node, mu_field_text(report, "backup"));
    }
}

static int
result_print(struct mu_tool *tool, json_t *reports)
{
    struct mu_text_buffer names = {.arena = &tool->arena};
    json_t *missed = json_array();

    mu_field_foreach_in(report, reports)
    {
        if (mu_field_text(report, "error")) {
            (void)json_array_append(missed, json_object_get(report, "node"));
            mu_text_buffer_add(&names, "%s%s", names.data ? ", " : "",
                               mu_field_text(report, "node"));
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:b, s:b, s:O, s:o}", "ok", !names.data, "changed",
                                         has_changes(reports), "nodes", reports, "missed", missed));
    if (names.data) {
        return mu_tool_fail(tool, "the copy %s %s; correct the cause, and repeat the command",
                            tool->is_dry_run ? "would miss" : "has missed", names.data);
    }
    return MU_TOOL_OK;
}

int
mu_muster_cluster_copy(struct mu_tool *tool, int argc, char **argv)
{
    __attribute__((cleanup(mu_copy_close))) struct mu_copy copy = {0};
    json_auto_t *selected = json_array();
    json_auto_t *reports = NULL;
    int code = mu_copy_open(tool, &copy);

    (void)argc;
    code = code ? code : arguments_read(&copy, argv, selected);
    if (code) {
        return code;
    }
    links_warn(&copy);
    reports = nodes_compare(&copy, selected);
    if (tool->is_dry_run || !has_changes(reports)) {
        return result_print(tool, reports);
    }
    /* Scripts for crmsh have no --yes, and a hook that lacks it would fail only months later. */
    if (!tool->is_json && isatty(STDIN_FILENO) && !mu_tool_ask(tool, "Copy the files")) {
        return mu_tool_fail(tool, "cancelled; nothing was copied");
    }
    for (size_t i = 0; i < json_array_size(reports); i++) {
        node_write(&copy, json_array_get(reports, i));
    }
    return result_print(tool, reports);
}
