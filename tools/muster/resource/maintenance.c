/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maintenance: leave services alone for a time. The end is in the
 * configuration, so it comes whoever has started it and whatever runs then;
 * what the cluster would do at the end is shown beforehand. */

#include <stdio.h>
#include <string.h>

#include "base/time.h"
#include "base/size.h"
#include "crm/edit.h"
#include "model/override.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/forecast.h"
#include "tools/common/preview/preview.h"
#include "tools/common/status/override_text.h"
#include "tools/muster/commands.h"

#define CONFIG_ARENA_SIZE_MAX MU_SIZE_GIB(4)

/* What is to be left alone: a node, a resource, or all. */
struct maintenance {
    const char *node;
    const char *resource;
    const char *until; /* Null: no end. */
    bool is_stop;
    const char *at_end; /* What the cluster would do at the end. */
};

/* [node NODE|resource RESOURCE] */
static int
read_target(struct mu_tool *tool, int argc, char **argv,
            struct maintenance *maintenance)
{
    if (argc == 2 && strcmp(argv[0], "node") == 0) {
        maintenance->node = argv[1];
    } else if (argc == 2 && strcmp(argv[0], "resource") == 0) {
        maintenance->resource = argv[1];
    } else if (argc != 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\": expected "
                             "\"node NODE\", \"resource RESOURCE\", or "
                             "no argument for the whole cluster",
                             argv[0]);
    }
    return MU_TOOL_OK;
}

static bool
is_about(const struct mu_override *override, const struct mu_config *config,
         const struct maintenance *maintenance)
{
    uint32_t resource = maintenance->resource
                            ? mu_config_find_resource(config,
                                                      maintenance->resource)
                            : MU_CONFIG_NONE;

    if (override->kind != MU_OVERRIDE_MAINTENANCE ||
        (override->node == NULL) != (maintenance->node == NULL) ||
        (override->resource == MU_CONFIG_NONE) !=
            (maintenance->resource == NULL)) {
        return false;
    }
    if (maintenance->node) {
        return strcmp(override->node, maintenance->node) == 0;
    }
    /* What a clone's child is told to do stands at the clone. */
    while (resource != MU_CONFIG_NONE && resource != override->resource) {
        resource = config->resources[resource].parent;
    }
    return resource == override->resource;
}

/* Tells whether 'cib' says that the target is in maintenance. */
static int
find(struct mu_tool *tool, const struct mu_doc *cib,
     const struct maintenance *maintenance, bool *ret_is_there)
{
    const struct mu_config *config;
    struct mu_overrides overrides;
    struct mu_errbuf err = {0};
    struct mu_arena arena;
    int error;

    *ret_is_there = false;
    mu_arena_init(&arena, CONFIG_ARENA_SIZE_MAX);
    error = mu_config_read(&arena, cib, MU_CONFIG_STRICT, &config, &err);
    if (!error) {
        overrides = mu_override_list(&arena, config);
        for (uint32_t i = 0; i < overrides.count; i++) {
            *ret_is_there = *ret_is_there || is_about(&overrides.items[i],
                                                      config, maintenance);
        }
    }
    mu_arena_done(&arena);
    return error ? mu_tool_fail_errbuf(tool, "configuration", &err)
                 : MU_TOOL_OK;
}

static int
switch_one(struct mu_doc *cib, const struct maintenance *maintenance, bool is_on,
           struct mu_report *report)
{
    if (maintenance->node) {
        return mu_edit_node_maintenance(cib, maintenance->node, is_on, report);
    }
    if (maintenance->resource) {
        return mu_edit_maintenance(cib, maintenance->resource, is_on, report);
    }
    return mu_edit_property(cib, "maintenance-mode", is_on ? "true" : "false", report);
}

/* Ends what the words name, however it was started. */
static int
stop(struct mu_tool *tool, struct mu_doc *cib,
     const struct maintenance *maintenance, struct mu_report *report)
{
    const char *name =
        maintenance->node ? maintenance->node : maintenance->resource;
    const char *what =
        name ? mu_text_make(&tool->arena, "%s \"%s\"",
                            maintenance->node ? "node" : "resource", name)
             : "the cluster";
    bool is_there;
    int code = find(tool, cib, maintenance, &is_there);

    if (code) {
        return code;
    }
    if (!is_there) {
        return mu_tool_fail(tool,
                            "%s is not in maintenance; run \"muster "
                            "maintenance show\"",
                            what);
    }
    if (mu_edit_timed(
            cib,
            &(struct mu_edit_timed){.kind = MU_EDIT_TIMED_MAINTENANCE,
                                    .node = maintenance->node,
                                    .resource = maintenance->resource},
            report)) {
        return MU_TOOL_FAILED;
    }
    code = find(tool, cib, maintenance, &is_there);
    if (!code && is_there && switch_one(cib, maintenance, false, report)) {
        code = MU_TOOL_FAILED;
    }
    return code;
}

static int
start(struct mu_doc *cib, const struct maintenance *maintenance,
      struct mu_report *report)
{
    if (maintenance->until) {
        return mu_edit_timed(
            cib,
            &(struct mu_edit_timed){.kind = MU_EDIT_TIMED_MAINTENANCE,
                                    .node = maintenance->node,
                                    .resource = maintenance->resource,
                                    .until = maintenance->until},
            report);
    }
    return switch_one(cib, maintenance, true, report);
}

/* What would the cluster do when the maintenance ends? By what is known now:
 * what people do meanwhile it finds out then. */
static int
look_at_end(struct mu_tool *tool, const struct mu_doc *cib,
            const struct maintenance *maintenance, const char **ret_text)
{
    MU_XML_AUTO struct mu_doc *later = NULL;
    struct mu_text_buffer text;
    struct mu_forecast foresee;
    struct mu_report report;
    int64_t when_ms = mu_tool_now_ms();
    int code;

    if (tool->is_status_hidden) {
        *ret_text = MU_PREVIEW_UNKNOWN "\n";
        return MU_TOOL_OK;
    }
    later = mu_doc_copy(cib);
    mu_report_init(&report, &tool->arena);
    code = stop(tool, later, maintenance, &report);
    if (maintenance->until &&
        mu_time_parse(maintenance->until, &when_ms) < 0) {
        when_ms = mu_tool_now_ms();
    }
    if (!code) {
        code = mu_forecast_make_at(tool, later, when_ms, &foresee);
    }
    if (code) {
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_preview_plan(tool, foresee.snapshot, foresee.plan, &text);
    *ret_text = text.data;
    return MU_TOOL_OK;
}

static int
change(struct mu_cib_edit *edit, void *context)
{
    struct maintenance *maintenance = context;
    struct mu_tool *tool = edit->tool;
    struct mu_report report;
    int code;

    mu_report_init(&report, &tool->arena);
    code = maintenance->is_stop
               ? stop(tool, edit->doc, maintenance, &report)
           : start(edit->doc, maintenance, &report) ? MU_TOOL_FAILED
                                                    : MU_TOOL_OK;
    mu_diagnostic_report(tool, NULL, "", &report, code != 0 && report.count > 0);
    if (!code && !maintenance->is_stop && edit->has_status && !tool->file) {
        code = look_at_end(tool, edit->doc, maintenance,
                           &maintenance->at_end);
    }
    return code;
}

int
mu_muster_maintenance_start(struct mu_tool *tool, int argc, char **argv)
{
    struct maintenance maintenance = {0};
    const char *span = mu_arguments_text(tool, "--for");
    int code;

    if (span) {
        code = mu_timespec_after(tool, "--for", span, &maintenance.until);
        if (code) {
            return code;
        }
    }
    code = read_target(tool, argc, argv, &maintenance);
    if (!code) {
        code = mu_cib_edit_run_seeing(tool, change, &maintenance);
    }
    if (!code && maintenance.at_end && !tool->is_json && !tool->is_quiet) {
        mu_output_format("%s, %s",
                         maintenance.until ? "when maintenance expires"
                                           : "when maintenance is stopped",
                         maintenance.at_end);
        if (!maintenance.until) {
            mu_tool_say(tool, "maintenance does not expire; use --for 2h to "
                              "set a limit, or run \"muster maintenance stop\" "
                              "to end it");
        }
    }
    return code;
}

int
mu_muster_maintenance_check_end(struct mu_tool *tool)
{
    json_t *status = tool->file || tool->is_forced ? NULL : mu_client_try_status();
    const json_t *problems = json_object_get(status, "problems");
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < json_array_size(problems) && !code; i++) {
        const json_t *one = json_array_get(problems, i);

        if (mu_field_text_equals(one, "remedy", "upgrade") && mu_field_text_equals(one, "severity", "error")) {
            code = mu_diagnostic_refuse(
                tool,
                mu_text_make(&tool->arena,
                             "cannot end maintenance: node \"%s\" would block recovery or be fenced, "
"because its musterd is too old to join; upgrade Muster on that node "
"and restart musterd, or use --force",
                             mu_field_text(one, "what")),
                true);
        }
    }
    json_decref(status);
    return code;
}

int
mu_muster_maintenance_stop(struct mu_tool *tool, int argc, char **argv)
{
    struct maintenance maintenance = {.is_stop = true};
    int code = read_target(tool, argc, argv, &maintenance);

    if (!code && !maintenance.node && !maintenance.resource) {
        code = mu_muster_maintenance_check_end(tool);
    }
    return code ? code : mu_cib_edit_run(tool, change, &maintenance);
}

static int
show_one(struct mu_tool *tool, const struct mu_doc *cib,
         const json_t *override, int64_t now_ms, json_t *shown)
{
    struct maintenance maintenance = {
        .node = mu_field_text(override, "node"),
        .resource = mu_field_text(override, "resource"),
        .until = mu_field_text(override, "until")};
    const char *text = "";
    json_t *copy;
    int code = look_at_end(tool, cib, &maintenance, &text);

    if (code) {
        return code;
    }
    copy = json_copy((json_t *)(uintptr_t)override);
    (void)json_object_set_new(copy, "at_end", json_string(text));
    (void)json_array_append_new(shown, copy);
    if (!tool->is_json) {
        mu_output_format("%s; it %s\n%s, %s",
                         mu_override_text_sentence(override, &tool->arena),
                         mu_override_text_end(override, now_ms, &tool->arena),
                         maintenance.until ? "when maintenance expires"
                                           : "when maintenance is stopped",
                         text);
    }
    return MU_TOOL_OK;
}

int
mu_muster_maintenance_show(struct mu_tool *tool, int argc, char **argv)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    json_auto_t *status = NULL;
    json_auto_t *shown = json_array();
    int64_t now_ms;
    int code;

    code = mu_live_status(tool, &status);
    now_ms = mu_field_time_or(status, "now", mu_tool_now_ms());
    if (!code) {
        code = mu_cib_edit_open(tool, true, &edit);
    }
    mu_field_foreach(one, status, "overrides") {
        if (!code && mu_field_text_equals(one, "kind", "maintenance")) {
            code = show_one(tool, edit.doc, one, now_ms, shown);
        }
    }
    if (!code && !mu_tool_answer(tool, json_incref(shown)) &&
        json_array_size(shown) == 0) {
        mu_output_line("nothing is in maintenance");
    }
    return code;
}
