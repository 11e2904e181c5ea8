/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/job_status.h"

#include "replica/job_health.h"
#include "show/show.h"

json_t *
mu_job_status_count_tasks(const struct mu_status_context *context)
{
    const struct mu_jobs *jobs = context->state ? &context->state->jobs : NULL;
    json_int_t running = 0;
    json_int_t waiting = 0;
    json_int_t failed = 0;
    json_int_t lost = 0;
    json_int_t unknown = 0;

    for (uint32_t i = 0; jobs && i < jobs->jobs_count; i++) {
        const struct mu_job *job = &jobs->jobs[i];
        bool is_recent = mu_job_health_is_recent(job, context->wall_ms);

        running += job->running;
        waiting += job->ended_ms == 0 ? mu_job_count_waiting_tasks(job) : 0;
        failed += is_recent && job->counts.failed > 0;
        lost += is_recent && job->counts.lost > 0;
    }
    for (uint32_t i = 0; jobs && i < jobs->runs_count; i++) {
        const struct mu_state_node *node =
            mu_state_find_node(context->state, jobs->runs[i].node_id);

        unknown += node && node->state == MU_NODE_STATE_UNCLEAN;
    }
    return running + waiting + failed + lost > 0
               ? json_pack("{s:I, s:I, s:I, s:I, s:o*}", "running", running, "waiting", waiting,
                           "failed", failed, "lost", lost, "unknown",
                           unknown > 0 ? json_integer(unknown) : NULL)
               : json_null();
}

json_t *
mu_job_status_list_schedules(const struct mu_status_context *context, struct mu_arena *arena)
{
    struct mu_schedule_healths schedules = {0};
    json_t *rows = json_array();

    if (context->state) {
        schedules = mu_job_health_list_schedules(context->state, context->wall_ms, arena);
    }
    for (uint32_t i = 0; i < schedules.count; i++) {
        const struct mu_schedule_health *one = &schedules.items[i];
        const struct mu_job_series *series = one->series;

        (void)json_array_append_new(
            rows,
            json_pack("{s:s, s:s, s:s?, s:b, s:o, s:s?, s:o, s:s?}", "name", series->name,
                      "resource", one->resource, "node", one->node, "enabled", one->is_enabled,
                      "next", mu_show_time(one->is_enabled ? series->next_due_ms : 0),
                      "last_outcome", mu_job_outcome_name(series->last_outcome), "last_success",
                      mu_show_time(series->last_success_ms), "overdue", one->overdue));
    }
    return rows;
}
