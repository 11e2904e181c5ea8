/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Simulate: what would the cluster do in the situation of a file? */

#include "tools/muster/simulate/simulate.h"

#include <string.h>

#include "base/array.h"
#include "explain/annotate.h"
#include "replica/state.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/tool_past.h"
#include "tools/common/config/read_cib.h"
#include "tools/common/config/validate.h"
#include "tools/common/preview/job_loss.h"
#include "tools/muster/commands.h"

static int
snapshot_read(struct mu_tool *tool, const char *path, struct mu_span cib,
              struct mu_snapshot **ret_snapshot)
{
    struct mu_errbuf err = {0};
    struct mu_doc *doc;

    if (mu_read_cib(&tool->arena, cib, mu_tool_now_ms(), MU_CONFIG_LENIENT,
                    ret_snapshot, &err) < 0) {
        return mu_tool_fail_errbuf(tool, path ? path : "the cluster", &err);
    }
    if (tool->past && tool->past->state) { /* This machine might be in another zone. */
        *(*ret_snapshot)->config->zone = tool->past->state->zone;
    }
    /* What the cluster and CIB_file hold was judged when it was changed; another
     * file is news. */
    if (!path) {
        return MU_TOOL_OK;
    }
    if (!tool->is_json && !tool->file && mu_doc_parse(cib, &doc, NULL) == 0) {
        mu_validate_warn(tool, path, doc, (*ret_snapshot)->config);
        mu_doc_free(doc);
    } else {
        mu_validate_print_parse_warnings(tool, path, (*ret_snapshot)->config);
    }
    return MU_TOOL_OK;
}

/* Whether all words make sense, before anything is printed. */
static int
events_check(struct mu_simulation simulation, int argc, char **argv)
{
    int code = MU_TOOL_OK;

    simulation.is_check = true;
    simulation.snapshot = mu_arena_copy(&simulation.tool->arena,
                                        simulation.snapshot,
                                        sizeof(*simulation.snapshot));
    simulation.broken =
        mu_arena_new(&simulation.tool->arena, bool,
                     simulation.snapshot->config->resources_count + 1);
    for (int i = 0; i < argc && !code;) {
        int length = mu_muster_simulate_event_length(argc - i, argv + i);

        if (length > 0) {
            code = mu_muster_simulate_event(&simulation, length, argv + i);
        }
        i += length > 0 ? length : 1;
    }
    return code;
}

static const char *
event_name(struct mu_tool *tool, int argc, char **argv)
{
    const char *name = argv[0];

    for (int i = 1; i < argc; i++) {
        name = mu_text_make(&tool->arena, "%s %s", name, argv[i]);
    }
    return name;
}

/* The jobs that run on a node go down with it, once. */
static void
jobs_tell(struct mu_simulation *simulation, int length, char **argv, json_t *steps)
{
    json_auto_t *losses = NULL;

    if (length != 2 || strcmp(argv[0], "node-down") != 0) {
        return;
    }
    losses = mu_job_loss_list_for_node(simulation->jobs, argv[1]);
    if (steps) {
        (void)json_object_set(json_array_get(steps, json_array_size(steps) - 1), "jobs",
                              losses);
    } else {
        struct mu_text_buffer text;

        mu_text_buffer_init(&text, &simulation->tool->arena);
        mu_text_buffer_add(&text, "%s", "");
        mu_job_loss_write(losses, "  ", &text);
        mu_output_print(text.data);
    }
}

/* First the situation, then what happens. */
static int
events_run(struct mu_simulation *simulation, int argc, char **argv,
           json_t *steps, unsigned *ret_count)
{
    struct mu_tool *tool = simulation->tool;
    int code = MU_TOOL_OK;

    simulation->broken =
        mu_arena_new(&tool->arena, bool,
                     simulation->snapshot->config->resources_count + 1);
    for (int i = 0; i < argc && !code;) {
        int length = mu_muster_simulate_event_length(argc - i, argv + i);

        if (length == 0) {
            code = mu_muster_simulate_assume(simulation, argv[i]);
        }
        i += length > 0 ? length : 1;
    }
    if (!code) {
        code = events_check(*simulation, argc, argv);
    }
    for (int i = 0; i < argc && !code;) {
        int length = mu_muster_simulate_event_length(argc - i, argv + i);

        if (length > 0) {
            if (*ret_count == 0) {
                mu_muster_simulate_step(simulation, NULL, 0, steps);
            }
            /* A copy, because some events change the snapshot in place. */
            simulation->previous = mu_arena_copy(&tool->arena, simulation->snapshot,
                                                 sizeof(*simulation->snapshot));
            code = mu_muster_simulate_event(simulation, length, argv + i);
            if (!code) {
                mu_muster_simulate_step(simulation,
                                        event_name(tool, length, argv + i),
                                        ++*ret_count, steps);
                jobs_tell(simulation, length, argv + i, steps);
            }
        }
        i += length > 0 ? length : 1;
    }
    return code;
}

/* The printed plan is the bare one, which can restart resources endlessly. */
static void
restraint_warn(struct mu_tool *tool, const struct mu_snapshot *snapshot, const struct mu_plan *bare)
{
    const char *restraint =
        MU_ANY(one, bare->actions, bare->actions_count,
               (one->task == MU_TASK_STOP || one->task == MU_TASK_DEMOTE) && !one->is_unavoidable)
            ? mu_sched_plan(&tool->arena, snapshot, 0)->oscillation
            : NULL;

    if (restraint) {
        mu_tool_warn(tool, "the cluster does not execute this plan: %s", restraint);
    }
}

/* 'path' is where 'cib' was read, null: in the cluster. */
static int
run(struct mu_simulation *simulation, const char *path, struct mu_span cib,
    int argc, char **argv)
{
    struct mu_tool *tool = simulation->tool;
    json_auto_t *steps = tool->is_json ? json_array() : NULL;
    unsigned count = 0;
    int code = snapshot_read(tool, path, cib, &simulation->snapshot);

    simulation->is_brief = mu_arguments_has(tool, "--brief");
    if (code == MU_TOOL_OK) {
        code = events_run(simulation, argc, argv, steps, &count);
    }
    if (code == MU_TOOL_OK && simulation->is_brief && count == 0) {
        code = mu_tool_usage(tool, "missing argument: option --brief requires an event, "
                                   "such as \"node-down NODE\"");
    } else if (code == MU_TOOL_OK && simulation->is_brief && tool->is_json) {
        (void)mu_tool_answer(tool, json_pack("{s:O}", "steps", steps));
    } else if (code == MU_TOOL_OK && (tool->is_json || count == 0)) {
        const struct mu_plan *plan =
            mu_annotate_plan(&tool->arena, simulation->snapshot,
                             MU_SCHED_BARE | MU_SCHED_SCORES);

        if (tool->is_json) {
            json_t *answer = mu_muster_simulate_json(simulation->snapshot, plan);

            if (count > 0) {
                (void)json_object_set(answer, "steps", steps);
            }
            (void)mu_tool_answer(tool, answer);
        } else {
            mu_muster_simulate_print(simulation->snapshot, plan);
            restraint_warn(tool, simulation->snapshot, plan);
        }
    }
    return code;
}

int
mu_muster_simulate_run(struct mu_tool *tool, int argc, char **argv)
{
    const char *path = tool->file;
    char *text;
    size_t size;
    int code;

    if (!path && argc > 0) {
        path = argv[0];
        argv++;
        argc--;
    }
    if (!path) {
        return mu_tool_usage(tool, "missing argument: FILE; expected a "
                                   "complete CIB in XML");
    }
    code = mu_tool_read_text(tool, path, &text, &size);
    return code ? code
                : run(&(struct mu_simulation){.tool = tool}, path, mu_tool_span(text, size), argc,
                      argv);
}

int
mu_muster_simulate_live(struct mu_simulation *simulation, struct mu_span cib, int argc,
                        char **argv)
{
    return run(simulation, NULL, cib, argc, argv);
}
