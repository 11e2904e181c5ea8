/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/schedule_request.h"

#include "base/text.h"
#include "job/need.h"
#include "model/series_name.h"

struct mu_schedule_origin
mu_schedule_request_origin(struct mu_arena *arena, const struct mu_schedule *schedule,
                           const char *id, const char *clone_node)
{
    return (struct mu_schedule_origin){
        .id = id,
        .series = mu_series_name_join(arena, id, clone_node),
        .resource = schedule->is_anywhere ? "" : id,
        .node = schedule->is_anywhere ? "" : clone_node,
    };
}

json_t *
mu_schedule_request_make(const struct mu_schedule *schedule,
                         const struct mu_schedule_origin *origin)
{
    json_t *environment = json_object();
    json_t *needs = json_object();
    json_t *job;
    int failures = 0;

    for (uint32_t i = 0; i < schedule->environment_count; i++) {
        failures -= json_object_set_new(environment, schedule->environment[i].name,
                                        json_string(schedule->environment[i].value));
    }
    if (schedule->memory_mib > 0) {
        char mib[16];

        (void)mu_text_format(mib, sizeof(mib), "%d", schedule->memory_mib);
        failures -= json_object_set_new(environment, MU_JOB_NEED_MIB_VARIABLE, json_string(mib));
    }
    for (uint32_t i = 0; i < schedule->needs_count; i++) {
        failures -= json_object_set_new(needs, schedule->needs[i].name,
                                        json_integer(schedule->needs[i].amount));
    }
    job = json_pack("{s:s, s:[s,s,s], s:s, s:I, s:s, s:s, s:s, s:s, s:o, s:o, s:I, s:I, s:I}",
                    "name", origin->id, "command", schedule->shell, "-c", schedule->command, "user",
                    schedule->user, "uid", (json_int_t)origin->uid, "series", origin->series,
                    "resource", origin->resource, "node", origin->node, "folder",
                    schedule->directory, "environment", environment, "needs", needs, "priority",
                    (json_int_t)schedule->priority, "limit_ms", (json_int_t)schedule->limit_ms,
                    "retries", (json_int_t)schedule->retries);
    if (!job || failures > 0) {
        json_decref(job);
        return NULL;
    }
    if (schedule->retry_delay_ms > 0 && schedule->retries > 0) {
        (void)json_object_set_new(job, "retry_delay_ms", json_integer(schedule->retry_delay_ms));
    }
    /* Only where they are used, because a daemon of release 0.3 refuses these fields. */
    if (!mu_job_filter_is_empty(&schedule->filter)) {
        (void)json_object_set_new(job, "constraint", json_pack("s?", schedule->filter.constraint));
        (void)json_object_set_new(job, "exclude", json_pack("s?", schedule->filter.excluded));
    }
    return json_pack("{s:s, s:o}", "request", "job-submit", "job", job);
}
