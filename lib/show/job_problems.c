/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/job_problems.h"

#include <inttypes.h>

#include "base/text.h"
#include "base/vec.h"
#include "job/suspect.h"
#include "replica/job_health.h"

struct report {
    const struct mu_status_context *context;
    struct mu_arena *arena;
    struct mu_diagnostics problems;
};

static void
add_problem(struct report *report, const struct mu_diagnostic *problem)
{
    *mu_vec_add(report->arena, &report->problems) = *problem;
}

/* Lost jobs, which only a user may start again. */
static void
add_lost_job_problems(struct report *report)
{
    const struct mu_jobs *jobs = &report->context->state->jobs;

    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        const struct mu_job *job = &jobs->jobs[i];

        if (job->counts.lost == 0 || !mu_job_health_is_recent(job, report->context->wall_ms)) {
            continue;
        }
        add_problem(
            report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_NOTICE,
                .object = "jobs",
                .message = mu_text_make(report->arena,
                                        "job %" PRIu64 " (%s) was lost when "
                                        "its node failed",
                                        job->id, job->name),
                .detail = job->is_once
                              ? "the job might have partly completed and cannot be retried; submit "
                                "a new job if needed; this notice ends after a day"
                              : "the job is not retried automatically, because it might have "
                                "partly completed; this notice ends after a day",
                .remedies.command =
                    job->is_once
                        ? NULL
                        : mu_text_make(report->arena, "muster job retry %" PRIu64, job->id),
                .since_ms = job->ended_ms});
    }
}

static void
add_suspect_node_problem(struct report *report, const struct mu_job_node_results *results)
{
    const struct mu_state *state = report->context->state;
    const struct mu_job_end *end = results->last_failure;
    const struct mu_state_node *node = mu_state_find_node(state, results->node_id);
    const bool is_refused = end->how == MU_JOB_REFUSED;

    if (!node) {
        return;
    }
    add_problem(report,
                &(struct mu_diagnostic){
                    .severity = MU_SEVERITY_NOTICE,
                    .object = "jobs",
                    .node = node->name,
                    .message = mu_text_make(
                        report->arena,
                        "tasks of job %" PRIu64 " (%s) keep failing on %s, but not elsewhere",
                        end->job, mu_job_table_find(&state->jobs, end->job)->name, node->name),
                    .detail = mu_text_make(
                        report->arena,
                        "other nodes are preferred until such a task succeeds there; "
                        "for the cause, run: muster job %s %" PRIu64 ".%" PRIu32 "%s%s",
                        is_refused ? "show" : "output", end->job,
                        mu_job_task_index(mu_job_table_find(&state->jobs, end->job), end->part),
                        is_refused ? "" : " --node ", is_refused ? "" : node->name),
                    .since_ms = end->ended_ms});
}

static void
add_suspect_node_problems(struct report *report)
{
    const struct mu_job_failures failures = mu_job_failures_read(
        &report->context->state->jobs, report->context->wall_ms, report->arena);

    for (size_t i = 0; i < failures.groups.count; i++) {
        const struct mu_job_group *group = &failures.groups.items[i];

        for (size_t k = 0; group->reference.successes > 0 && k < group->nodes.count; k++) {
            if (mu_job_tally_is_suspect(&group->nodes.items[k].tally, &group->reference)) {
                add_suspect_node_problem(report, &group->nodes.items[k]);
            }
        }
    }
}

static void
add_schedule_problems(struct report *report, const struct mu_schedule_health *one)
{
    const struct mu_job_series *series = one->series;
    struct mu_arena *arena = report->arena;

    if (one->overdue) {
        add_problem(
            report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_WARNING,
                .object = one->resource,
                .node = one->node,
                .message = mu_text_make(arena, "schedule is overdue: %s", one->overdue),
                .detail =
                    one->job
                        ? mu_text_make(arena, "for the cause, run: muster job show %" PRIu64,
                                       one->job)
                        : mu_text_make(arena, "for the cause, run: muster why %s", one->resource),
                .since_ms = one->since_ms});
    }
    if (one->is_enabled && (series->last_outcome == MU_JOB_OUTCOME_FAILED ||
                            series->last_outcome == MU_JOB_OUTCOME_LOST)) {
        add_problem(
            report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_NOTICE,
                .object = one->resource,
                .node = one->node,
                .message = mu_text_make(arena, "the last run %s",
                                        series->last_outcome == MU_JOB_OUTCOME_LOST
                                            ? "was lost in a node failure"
                                            : "failed"),
                .detail = mu_text_make(arena, "for details, run: muster job show %" PRIu64,
                                       series->last_job),
                .remedies.command = mu_text_make(arena, "muster schedule run %s", one->resource),
                .since_ms = series->last_ended_ms});
    }
}

static void
add_all_schedule_problems(struct report *report)
{
    struct mu_schedule_healths schedules = mu_job_health_list_schedules(
        report->context->state, report->context->wall_ms, report->arena);

    for (uint32_t i = 0; i < schedules.count; i++) {
        add_schedule_problems(report, &schedules.items[i]);
    }
}

struct mu_diagnostics
mu_job_problems_list(const struct mu_status_context *context, struct mu_arena *arena)
{
    struct report report = {.context = context, .arena = arena, .problems.arena = arena};

    add_lost_job_problems(&report);
    add_suspect_node_problems(&report);
    add_all_schedule_problems(&report);
    return report.problems;
}
