/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert/alert_job.h"

#include <inttypes.h>
#include <string.h>

#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/series_name.h"
#include "replica/job_context.h"
#include "replica/job_health.h"

enum {
    /* Between two messages about jobs without a schedule. */
    GATHER_MS = 60 * 1000,
    /* Between two messages about a schedule that keeps failing. */
    REMIND_MS = 3600 * 1000,
    /* A schedule that was just started again needs a moment to report its next run. */
    SETTLE_MS = 3 * 1000,
};

struct update {
    struct mu_alert_jobs *jobs;
    const struct mu_alert_incident_input *input;
    struct mu_arena *arena; /* The arena of what is tracked. */
    struct mu_arena *scratch;
    bool is_changed;
    MU_VEC(struct mu_alert_event) events;
};

struct message {
    const char *incident;
    const char *summary;
    const char *series; /* Or null. */
    uint64_t job;       /* Or 0. */
    bool is_end;
};

/* Alerts that want single events get the beginning too, without the facts of an incident. */
static void
emit_job_alert(struct update *update, const struct message *message)
{
    struct mu_arena *scratch = update->scratch;
    const char *series = message->series ? message->series : "";
    const struct mu_pair facts[] = {
        {"desc", message->is_end ? "ok" : message->summary},
        {"rsc", mu_arena_strdup(scratch, mu_series_name_split(series).resource)},
        {"job", message->job ? mu_text_make(scratch, "%" PRIu64, message->job) : ""},
        {"incident", message->incident},
        {"phase", message->is_end ? "end" : "begin"},
        {"summary", message->summary}};
    struct mu_alert_event event = {.kind = MU_ALERT_RESOURCE,
                                   .name = "job",
                                   .severity = MU_ALERT_WARNING,
                                   .facts = mu_arena_copy(scratch, facts, sizeof(facts)),
                                   .facts_count = 3};

    update->is_changed = true;
    if (mu_alert_incident_owner(update->input->state) != update->input->node_id) {
        return;
    }
    if (!message->is_end) {
        *mu_vec_add(scratch, &update->events) = event;
    }
    event.facts_count = sizeof(facts) / sizeof(facts[0]);
    event.incident_kinds = 1U << MU_ALERT_RESOURCE;
    *mu_vec_add(scratch, &update->events) = event;
}

static void
report_incident(struct update *update, const struct mu_alert_job_incident *incident, uint64_t job,
                bool is_end)
{
    emit_job_alert(update, &(struct message){.incident = mu_text_make(
                                                 update->scratch, "%s:%s",
                                                 incident->is_overdue ? "overdue" : "schedule",
                                                 incident->series),
                                             .summary = incident->summary,
                                             .series = incident->series,
                                             .job = job,
                                             .is_end = is_end});
}

static struct mu_alert_job_incident *
open_incident(struct update *update, const char *series, bool is_overdue)
{
    struct mu_alert_jobs *jobs = update->jobs;

    for (uint32_t i = 0; i < jobs->incidents_count; i++) {
        if (jobs->incidents[i].is_overdue == is_overdue &&
            strcmp(jobs->incidents[i].series, series) == 0) {
            return &jobs->incidents[i];
        }
    }
    MU_ROWS_ROOM(update->arena, jobs->incidents, jobs->incidents_count, jobs->incidents_capacity);
    jobs->incidents[jobs->incidents_count] =
        (struct mu_alert_job_incident){.series = mu_arena_strdup(update->arena, series),
                                       .is_overdue = is_overdue,
                                       .summary = "",
                                       .since = update->input->now};
    update->is_changed = true;
    return &jobs->incidents[jobs->incidents_count++];
}

static bool
has_elapsed(const struct update *update, struct mu_instant since, int64_t span_ms)
{
    return mu_instant_is_due(mu_instant_after(since, span_ms), update->input->now);
}

static void
add_failure(struct update *update, const struct mu_job *job)
{
    const struct mu_state *state = update->input->state;
    struct mu_alert_job_incident *incident;

    if (!*job->series || !mu_job_context_has_schedule(state, job->series) ||
        mu_job_health_is_superseded(state, job->series)) {
        if (update->jobs->unreported++ == 0) {
            update->jobs->first_unreported = job->id;
            update->jobs->first_text = mu_arena_strdup(
                update->arena, mu_job_health_describe_failure(state, job, update->scratch).text);
        }
        return;
    }
    incident = open_incident(update, job->series, false);
    incident->failed_ms = job->ended_ms;
    if (!*incident->summary || has_elapsed(update, incident->since, REMIND_MS)) {
        incident->since = update->input->now;
        incident->summary =
            mu_text_make(update->arena, "schedule %s: %s", job->series,
                         mu_job_health_describe_failure(state, job, update->scratch).text);
        report_incident(update, incident, job->id, false);
    }
}

/* Comparing sets, and not times, misses nothing when a clock is set back. */
static void
find_failures(struct update *update)
{
    const struct mu_jobs *table = &update->input->state->jobs;
    struct mu_alert_jobs *jobs = update->jobs;
    const struct mu_alert_job_failure *known =
        mu_arena_copy(update->scratch, jobs->failures, jobs->failures_count * sizeof(*known));
    uint32_t known_count = jobs->failures_count;
    uint32_t at = 0;

    jobs->failures_count = 0;
    for (uint32_t i = 0; i < table->jobs_count; i++) {
        const struct mu_job *job = &table->jobs[i];

        if (!mu_job_health_has_failed(job)) {
            continue;
        }
        while (at < known_count && known[at].id < job->id) {
            at++;
        }
        if (jobs->is_tracking &&
            (at == known_count || known[at].id != job->id || known[at].ended_ms != job->ended_ms)) {
            update->is_changed = true;
            add_failure(update, job);
        }
        MU_ROWS_ROOM(update->arena, jobs->failures, jobs->failures_count, jobs->failures_capacity);
        jobs->failures[jobs->failures_count++] =
            (struct mu_alert_job_failure){job->id, job->ended_ms};
    }
}

static void
report_failures(struct update *update)
{
    struct mu_alert_jobs *jobs = update->jobs;
    uint32_t others = jobs->unreported - 1;

    if (jobs->unreported == 0 ||
        (jobs->reported.ms != 0 && !has_elapsed(update, jobs->reported, GATHER_MS))) {
        return;
    }
    emit_job_alert(
        update,
        &(struct message){
            .incident = mu_text_make(update->scratch, "job:%" PRIu64, jobs->first_unreported),
            .summary = others == 0 ? jobs->first_text
                                   : mu_text_make(update->scratch,
                                                  "%s; %" PRIu32 " more job%s failed; run "
                                                  "\"muster job list --all\"",
                                                  jobs->first_text, others, others == 1 ? "" : "s"),
            .job = jobs->first_unreported});
    jobs->unreported = 0;
    jobs->reported = update->input->now;
}

static void
find_overdue_schedules(struct update *update, const struct mu_schedule_healths *schedules)
{
    for (uint32_t i = 0; i < schedules->count; i++) {
        const struct mu_schedule_health *one = &schedules->items[i];
        struct mu_alert_job_incident *incident =
            one->overdue ? open_incident(update, one->series->name, true) : NULL;

        if (incident && !*incident->summary && has_elapsed(update, incident->since, SETTLE_MS)) {
            incident->summary = mu_text_make(update->arena, "schedule %s is overdue: %s",
                                             one->series->name, one->overdue);
            report_incident(update, incident, one->job, false);
        }
    }
}

/* Stopping a schedule does not repair its failed run; removing it ends both incidents. */
static bool
incident_persists(const struct mu_alert_job_incident *incident,
                  const struct mu_schedule_healths *schedules)
{
    for (uint32_t i = 0; i < schedules->count; i++) {
        const struct mu_schedule_health *one = &schedules->items[i];

        if (strcmp(one->series->name, incident->series) == 0) {
            return incident->is_overdue ? one->overdue != NULL
                                        : one->series->last_outcome != MU_JOB_OUTCOME_OK ||
                                              one->series->last_ended_ms < incident->failed_ms;
        }
    }
    return false;
}

static void
close_resolved_incidents(struct update *update, const struct mu_schedule_healths *schedules)
{
    struct mu_alert_jobs *jobs = update->jobs;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < jobs->incidents_count; i++) {
        if (incident_persists(&jobs->incidents[i], schedules)) {
            jobs->incidents[kept++] = jobs->incidents[i];
        } else if (*jobs->incidents[i].summary) {
            report_incident(update, &jobs->incidents[i], 0, true);
        }
    }
    jobs->incidents_count = kept;
}

struct mu_alert_events
mu_alert_job_update(struct mu_alert_jobs *jobs, const struct mu_alert_incident_input *input,
                    int64_t wall_ms, struct mu_arena *scratch, bool *ret_is_changed)
{
    const struct mu_state *state = input->state;
    struct update update = {
        .jobs = jobs, .input = input, .arena = input->seen->arena, .scratch = scratch};

    if (!state->config || state->config->alerts_count == 0) {
        update.is_changed = jobs->is_tracking;
        *jobs = (struct mu_alert_jobs){0};
    } else if (state->is_quorate) {
        struct mu_schedule_healths schedules =
            mu_job_health_list_schedules(state, wall_ms, scratch);

        update.is_changed = !jobs->is_tracking;
        find_failures(&update);
        jobs->is_tracking = true;
        report_failures(&update);
        find_overdue_schedules(&update, &schedules);
        close_resolved_incidents(&update, &schedules);
    }
    *ret_is_changed = update.is_changed;
    return (struct mu_alert_events){update.events.items, (uint32_t)update.events.count};
}

static void
visit_failure(struct mu_archive *archive, struct mu_alert_job_failure *failure)
{
    mu_archive_u64(archive, &failure->id);
    mu_archive_i64(archive, &failure->ended_ms);
}

static void
visit_incident(struct mu_archive *archive, struct mu_alert_job_incident *incident)
{
    mu_archive_text(archive, &incident->series);
    mu_archive_bool(archive, &incident->is_overdue);
    mu_archive_text(archive, &incident->summary);
    mu_archive_i64(archive, &incident->failed_ms);
    mu_archive_i64(archive, &incident->since.ms);
}

void
mu_alert_job_visit(struct mu_archive *archive, struct mu_alert_jobs *jobs)
{
    mu_archive_bool(archive, &jobs->is_tracking);
    MU_ARCHIVE_ROWS(archive, jobs->failures, jobs->failures_count, jobs->failures_capacity,
                    visit_failure);
    MU_ARCHIVE_ROWS(archive, jobs->incidents, jobs->incidents_count, jobs->incidents_capacity,
                    visit_incident);
    mu_archive_u32(archive, &jobs->unreported);
    if (jobs->unreported > 0) {
        mu_archive_u64(archive, &jobs->first_unreported);
        mu_archive_text(archive, &jobs->first_text);
    }
    mu_archive_i64(archive, &jobs->reported.ms);
}
