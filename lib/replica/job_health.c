/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/job_health.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "model/lookup.h"
#include "model/names.h"
#include "model/params.h"
#include "model/series_name.h"
#include "replica/job_context.h"
#include "replica/old_reason.h"
#include "replica/safety.h"

enum {
    /* A run may start one period late, within these bounds. */
    GRACE_MS_MIN = 10 * 1000,
    GRACE_MS_MAX = 60 * 1000,
    /* A run may overlap later due times for this long before it counts as hanging. */
    OVERLAP_MS = 3600 * 1000,
    RECENT_MS = 24 * 3600 * 1000,
};

struct review {
    const struct mu_state *state;
    struct mu_arena *arena;
    int64_t wall_ms;
    int64_t next_change_ms;
};

bool
mu_job_health_is_superseded(const struct mu_state *state, const char *series)
{
    const struct mu_config *config = state->config;
    const struct mu_series_name name = mu_series_name_split(series);
    uint32_t resource = config ? mu_config_find_resource(config, name.resource) : MU_CONFIG_NONE;

    return resource != MU_CONFIG_NONE &&
           (config->resources[mu_config_outermost(config, resource)].kind == MU_RESOURCE_CLONE) !=
               (name.node != NULL);
}

static const char *
format_time(const struct review *review, int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms, text);
    return mu_arena_strdup(review->arena, text);
}

/* Stopping a member of a group also stops the members after it. */
static bool
is_disabled(const struct review *review, uint32_t resource)
{
    const struct mu_config *config = review->state->config;

    for (uint32_t at = resource; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        uint32_t parent = config->resources[at].parent;
        uint32_t first = parent == MU_CONFIG_NONE ? at : config->resources[parent].first_child;

        for (uint32_t i = first; i <= at; i++) {
            if (mu_lookup_is_disabled(review->state->config, i, review->wall_ms)) {
                return true;
            }
        }
    }
    return config->options.stop_all_resources;
}

/* An instance of a clone is expected only where it is started. */
static bool
is_enabled(const struct review *review, const struct mu_schedule_health *health)
{
    const struct mu_state *state = review->state;
    const struct mu_state_node *node =
        health->node ? mu_state_find_node_by_name(state, health->node) : NULL;

    return !is_disabled(review, mu_config_find_resource(state->config, health->resource)) &&
           (!health->node || (node && node->state == MU_NODE_STATE_ACTIVE &&
                              mu_safety_hold(state, node, health->resource) == MU_HOLD_YES));
}

static int64_t
overdue_grace_ms(const struct mu_job_series *series)
{
    int64_t period_ms = series->newest_due_ms > 0 && series->next_due_ms > series->newest_due_ms
                            ? series->next_due_ms - series->newest_due_ms
                            : GRACE_MS_MAX;

    if (period_ms < GRACE_MS_MIN) {
        return GRACE_MS_MIN;
    }
    return period_ms < GRACE_MS_MAX ? period_ms : GRACE_MS_MAX;
}

static bool
has_time_elapsed(struct review *review, int64_t from_ms, int64_t span_ms)
{
    if (from_ms > INT64_MAX - span_ms) {
        return false;
    }
    if (from_ms + span_ms > review->wall_ms && from_ms + span_ms < review->next_change_ms) {
        review->next_change_ms = from_ms + span_ms;
    }
    return from_ms + span_ms <= review->wall_ms;
}

/* 'job' is the oldest unfinished job of the schedule, or null. */
static void
find_overdue(struct review *review, const struct mu_job *job, struct mu_schedule_health *health)
{
    const struct mu_job_series *series = health->series;
    int64_t start_ms = series->next_due_ms;
    /* With overlap=queue, nothing is submitted for a due time until the job has finished. */
    bool is_missed = start_ms > 0 && has_time_elapsed(review, start_ms, overdue_grace_ms(series));

    if (job) {
        /* A catch-up run is due when it is submitted, a delayed one when its delay ends. */
        start_ms = job->not_before_ms > job->submitted_ms ? job->not_before_ms : job->submitted_ms;
    }
    if (job && job->next == 1 && has_time_elapsed(review, start_ms, overdue_grace_ms(series))) {
        health->overdue = mu_text_make(review->arena, "job %" PRIu64 " has not started since %s",
                                       job->id, format_time(review, start_ms));
    } else if (job && (is_missed || series->newest_due_ms > start_ms) &&
               has_time_elapsed(review, start_ms, OVERLAP_MS)) {
        health->overdue = mu_text_make(
            review->arena, "job %" PRIu64 " from %s has not finished, and holds up later runs",
            job->id, format_time(review, start_ms));
    } else if (!job && is_missed) {
        health->overdue = mu_text_make(review->arena, "no job was submitted for the run due at %s",
                                       format_time(review, start_ms));
    } else {
        return;
    }
    health->job = job ? job->id : 0;
    health->since_ms = start_ms;
}

/* Returns the oldest unfinished job of each series, in the order of the series. */
static const struct mu_job **
index_open_jobs(const struct mu_jobs *jobs, struct mu_arena *arena)
{
    const struct mu_job **oldest = mu_arena_new(arena, const struct mu_job *, jobs->series_count);

    for (uint32_t i = jobs->jobs_count; i > 0; i--) {
        const struct mu_job *job = &jobs->jobs[i - 1];
        const struct mu_job_series *series =
            job->ended_ms == 0 && *job->series ? mu_job_table_find_series(jobs, job->series) : NULL;

        if (series) {
            oldest[series - jobs->series] = job;
        }
    }
    return oldest;
}

struct mu_schedule_healths
mu_job_health_list_schedules(const struct mu_state *state, int64_t wall_ms, struct mu_arena *arena)
{
    const struct mu_jobs *jobs = &state->jobs;
    struct review review = {state, arena, wall_ms, INT64_MAX};
    struct mu_schedule_health *items;
    const struct mu_job **oldest;
    uint32_t count = 0;

    if (!state->config || jobs->series_count == 0) {
        return (struct mu_schedule_healths){.next_change_ms = INT64_MAX};
    }
    items = mu_arena_new(arena, struct mu_schedule_health, jobs->series_count);
    oldest = index_open_jobs(jobs, arena);
    for (uint32_t i = 0; i < jobs->series_count; i++) {
        const struct mu_job_series *series = &jobs->series[i];
        const struct mu_series_name name = mu_series_name_split(series->name);
        struct mu_schedule_health *health = &items[count];

        if (!mu_job_context_has_schedule(state, series->name) ||
            mu_job_health_is_superseded(state, series->name)) {
            continue;
        }
        count++;
        health->series = series;
        health->resource = mu_arena_strdup(arena, name.resource);
        health->node = name.node;
        health->is_enabled = is_enabled(&review, health);
        if (health->is_enabled && state->is_quorate) {
            find_overdue(&review, oldest[i], health);
        }
    }
    return (struct mu_schedule_healths){items, count, review.next_change_ms};
}

/* A cluster update reports its own failures, and a reboot often ends the job that ordered it. No
 * member has submitted such a job. */
static bool
is_update_job(const struct mu_job *job)
{
    return job->incarnation == 0 && job->is_once &&
           strncmp(job->name, "update-", strlen("update-")) == 0;
}

bool
mu_job_health_is_abandoned(const struct mu_jobs *jobs, const struct mu_job_run *run)
{
    const struct mu_job *job =
        run->stop == MU_JOB_STOP_CANCEL ? mu_job_table_find(jobs, run->job) : NULL;

    return job && is_update_job(job);
}

bool
mu_job_health_has_failed(const struct mu_job *job)
{
    if (is_update_job(job)) {
        return false;
    }
    return job->ended_ms != 0 && (job->counts.failed + job->counts.lost > 0 || job->has_expired);
}

bool
mu_job_health_is_recent(const struct mu_job *job, int64_t wall_ms)
{
    return !is_update_job(job) && (job->ended_ms == 0 || wall_ms - job->ended_ms < RECENT_MS);
}

/* Returns the newest run with which a task of 'job' failed, if the table still has it. */
static const struct mu_job_end *
find_failed_run(const struct mu_jobs *jobs, const struct mu_job *job)
{
    for (uint32_t i = jobs->ends_count; i > 0; i--) {
        const struct mu_job_end *end = &jobs->ends[i - 1];

        if (end->job == job->id && end->is_final && end->how != MU_JOB_STOPPED &&
            mu_job_run_exit_status(end->how, end->rc) != 0) {
            return end;
        }
    }
    return NULL;
}

static void
append_failure_cause(struct mu_text_buffer *text, const struct mu_job_end *end, const char *node)
{
    static const char *const causes[] = {
        [MU_JOB_EXITED] = "exited with status",    [MU_JOB_SIGNALLED] = "was killed by signal",
        [MU_JOB_LATE] = "exceeded its time limit", [MU_JOB_REFUSED] = "could not start",
        [MU_JOB_STOPPED] = "was stopped",          [MU_JOB_LOST] = "was lost in a node failure"};

    mu_text_buffer_add(text, ": %s", causes[end->how]);
    if (end->how == MU_JOB_EXITED || end->how == MU_JOB_SIGNALLED) {
        mu_text_buffer_add(text, " %" PRId32, end->rc);
    }
    mu_text_buffer_add(text, "%s%s%s%s", node ? " on " : "", node ? node : "",
                       *end->text ? ": " : "", mu_old_reason_reword_prefix(text->arena, end->text));
}

struct mu_job_failure
mu_job_health_describe_failure(const struct mu_state *state, const struct mu_job *job,
                               struct mu_arena *arena)
{
    const struct mu_job_end *end = find_failed_run(&state->jobs, job);
    /* Every slot of a map exits with the status of the whole map. */
    const bool has_node = end && (job->kind != MU_JOB_KIND_MAP || end->how != MU_JOB_EXITED);
    const struct mu_state_node *node = has_node ? mu_state_find_node(state, end->node_id) : NULL;
    uint32_t failed = job->counts.failed + job->counts.lost;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "job %" PRIu64 " (%s) failed", job->id, job->name);
    if (job->parts > 1 && job->kind == MU_JOB_KIND_ARRAY) {
        mu_text_buffer_add(&text, " in %" PRIu32 " of %" PRIu32 " tasks",
                           failed > 0 ? failed : job->counts.cancelled, job->parts);
    }
    if (failed == 0) {
        mu_text_buffer_add(&text, ": did not start before its deadline");
    } else if (end) {
        append_failure_cause(&text, end, node ? node->name : NULL);
    }
    return (struct mu_job_failure){
        .text = mu_text_clean(arena, text.data, MU_TEXT_LINE),
        .node = node ? node->name : NULL,
        .resource = *job->series
                        ? mu_arena_strdup(arena, mu_series_name_split(job->series).resource)
                        : NULL};
}
