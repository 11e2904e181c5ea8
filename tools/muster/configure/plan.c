/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plan: what the cluster does and will do, and what a new configuration would
 * change. */

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/field.h"
#include "base/steps.h"
#include "base/time.h"
#include "explain/why.h"
#include "show/hazard.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_query.h"
#include "tools/muster/simulate/simulate.h"

static void
write_plan(struct mu_tool *tool, const json_t *plan)
{
    struct mu_table table = mu_table_make(tool, 4);
    int64_t now_ms = mu_field_time_or(plan, "now", 0);

    mu_field_foreach(one, plan, "flights") {
        struct mu_table_row *row = mu_table_add(&table);
        const char *since = mu_field_text(one, "since");
        int64_t since_ms;

        row->indent = 2;
        row->cells[0].text = mu_field_text(one, "task");
        row->cells[1].text = mu_field_text(one, "resource");
        row->cells[2].text = mu_field_text(one, "node");
        row->cells[3].text = "running";
        if (since && mu_time_parse(since, &since_ms) == 0) {
            row->cells[3].text = mu_text_make(&tool->arena, "running for %s",
                                              mu_tool_format_span(&tool->arena, now_ms - since_ms));
        }
    }
    mu_field_foreach(one, plan, "actions") {
        const char *task = mu_field_text(one, "task");
        const char *wait = mu_field_text(one, "waits_for");
        const char *cause = mu_field_text(one, "cause");
        struct mu_table_row *row;

        if (mu_field_is_true(one, "in_flight") || mu_field_text_equals(one, "kind", "pseudo") ||
            (!tool->is_full && task && strcmp(task, "monitor") == 0)) {
            continue;
        }
        row = mu_table_add(&table);
        row->indent = 2;
        row->cells[0].text = task;
        row->cells[1].text = mu_field_text(one, "resource");
        row->cells[2].text = mu_field_text(one, "node");
        row->cells[3].text = mu_why_first_line(&tool->arena, &cause);
        while (cause) {
            mu_table_add(&table)->cells[3].text = mu_steps_split_next(&tool->arena, &cause);
        }
        if (wait) {
            mu_table_add(&table)->cells[3].text = mu_text_make(&tool->arena, "after %s", wait);
        }
    }
    mu_table_print(&table);
    if (table.rows.count == 0) {
        mu_output_line("no actions are in progress or planned");
    }
}

static int
show_plan(struct mu_tool *tool)
{
    json_auto_t *plan = NULL;
    int code = mu_client_get(tool, "plan", &plan);

    if (code) {
        return code;
    }
    if (!mu_tool_answer(tool, json_incref(plan))) {
        write_plan(tool, plan);
    }
    return MU_TOOL_OK;
}

int
mu_muster_plan_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_muster_input load = {.mode = "apply"};
    int code;

    if (argc == 0) {
        return show_plan(tool);
    }
    if (argc > 1) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; expected only "
                             "one file",
                             argv[1]);
    }
    code = mu_muster_input_read(tool, argv[0], &load);
    if (code) {
        return code;
    }
    tool->is_dry_run = true;
    return mu_cib_edit_run(tool, mu_muster_input_put, &load);
}

/* Returns null after an error message. */
static json_t *
ask_past(struct mu_tool *tool, const char *name)
{
    json_t *result = NULL;

    return mu_client_get(tool, name, &result) ? NULL : result;
}

/* The CIB contains neither the jobs nor the results of fence checks. */
static int
simulate_live(struct mu_tool *tool, struct mu_span cib, int argc, char **argv)
{
    json_auto_t *status = tool->past ? ask_past(tool, "status") : mu_client_try_status();
    json_auto_t *jobs = tool->past ? ask_past(tool, "jobs") : NULL;
    struct mu_simulation simulation = {
        .tool = tool,
        .jobs = tool->past ? json_incref(json_object_get(jobs, "jobs")) : mu_job_query_list_active(tool),
        .facts = mu_hazard_read_audit_facts(json_object_get(status, "cluster"), &tool->arena)};
    int code = tool->past && !(status && jobs)
                   ? MU_TOOL_NO_DAEMON
                   : mu_muster_simulate_live(&simulation, cib, argc, argv);

    if (!code && simulation.facts.obstacles_count > 0) {
        mu_tool_warn(tool,
                     "the simulation ignores drills, but resource \"%s\" has failed one on node "
                     "\"%s\"; run \"muster audit\"",
                     simulation.facts.obstacles[0].resource, simulation.facts.obstacles[0].node);
    }
    json_decref(simulation.jobs);
    return code;
}

/* Without a file the state is the live one. */
int
mu_muster_plan_simulate(struct mu_tool *tool, int argc, char **argv)
{
    char **words = mu_arena_new(&tool->arena, char *, (size_t)argc + 2);
    const char *when = mu_arguments_text(tool, "--time");
    struct mu_cib_edit edit;
    int count = 1; /* The first word is the file. */
    int code;

    for (int i = 0; i < argc; i++) {
        if (mu_muster_simulate_event_length(argc - i, argv + i) > 0) {
            int length = mu_muster_simulate_event_length(argc - i, argv + i);

            memcpy(words + count, argv + i, (size_t)length * sizeof(*words));
            count += length;
            i += length - 1;
        } else if (strchr(argv[i], '=') && access(argv[i], R_OK)) {
            words[count++] = argv[i];
        } else if (!words[0] && argv[i][0] != '-' &&
                   access(argv[i], R_OK) == 0) {
            words[0] = argv[i];
        } else {
            const char *nearest = mu_muster_simulate_nearest(argv[i]);

            return mu_tool_usage(tool,
                                 "unexpected argument \"%s\": expected an event "
                                 "or a readable file%s%s%s",
                                 argv[i],
                                 nearest ? "; did you mean \"" : "",
                                 nearest ? nearest : "", nearest ? "\"?" : "");
        }
    }
    if (when) {
        words[count++] = mu_text_make(&tool->arena, "time=%s", when);
    }
    if (words[0] && tool->past) {
        return mu_tool_usage(tool, "option \"--at\" cannot be used with a CIB file; for a saved "
                                   "recording, use --recording PATH");
    }
    if (words[0]) {
        tool->file = NULL;
        return mu_muster_simulate_run(tool, count, words);
    }
    if (tool->file) {
        return mu_muster_simulate_run(tool, count - 1, words + 1);
    }
    code = mu_cib_edit_open(tool, true, &edit);
    if (code) {
        return code;
    }
    code = mu_snapshot_require_status(tool);
    if (code) {
        mu_cib_edit_close(&edit);
        return code;
    }
    mu_cib_edit_prune(&edit);
    mu_cib_edit_close(&edit);
    return simulate_live(tool, mu_tool_span(edit.before, edit.before_size), count - 1, words + 1);
}
