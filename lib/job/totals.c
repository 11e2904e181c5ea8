/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/totals.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/rows.h"

static size_t
job_size(const struct mu_job *job)
{
    size_t size = job->spec.size + strlen(job->name) + strlen(job->user) + strlen(job->queue) +
                  strlen(job->node) + strlen(job->resource) + strlen(job->series);

    size += job->filter.constraint ? strlen(job->filter.constraint) : 0;
    size += job->filter.excluded ? strlen(job->filter.excluded) : 0;
    for (uint32_t i = 0; i < job->needs_count; i++) {
        size += strlen(job->needs[i].name) + sizeof(job->needs[i]);
    }
    return size;
}

/* What a finished job takes of MU_JOB_ENDED_SCRIPTS_SIZE_MAX. */
static size_t
ended_script_size(const struct mu_job *job)
{
    bool is_large = job->has_options && job->spec.size > MU_JOB_SPEC_SIZE_MAX;

    return is_large && job->ended_ms != 0 ? job->spec.size : 0;
}

/* Returns where the share of 'user' is, or belongs. */
static uint32_t
user_totals_position(const struct mu_job_totals *totals, const char *user)
{
    uint32_t at = 0;

    while (at < totals->users_count && strcmp(totals->users[at].user, user) < 0) {
        at++;
    }
    return at;
}

static bool
is_user_at_position(const struct mu_job_totals *totals, uint32_t at, const char *user)
{
    return at < totals->users_count && strcmp(totals->users[at].user, user) == 0;
}

void
mu_job_totals_add(struct mu_job_totals *totals, struct mu_arena *arena, const struct mu_job *job)
{
    size_t size = job_size(job);
    uint32_t at;

    totals->waiting += job->after_count > 0 ? 1 : 0;
    totals->size += size;
    totals->ended_scripts_size += ended_script_size(job);
    if (job->ended_ms != 0) {
        totals->ended++;
        return;
    }
    totals->open++;
    totals->parts += job->parts;
    at = user_totals_position(totals, job->user);
    if (!is_user_at_position(totals, at, job->user)) {
        MU_ROWS_ROOM(arena, totals->users, totals->users_count, totals->users_capacity);
        memmove(&totals->users[at + 1], &totals->users[at],
                (totals->users_count - at) * sizeof(*totals->users));
        totals->users_count++;
        totals->users[at] = (struct mu_job_share){.user = job->user};
    }
    totals->users[at].open++;
    totals->users[at].parts += job->parts;
    totals->users[at].size += size;
}

void
mu_job_totals_remove(struct mu_job_totals *totals, const struct mu_job *job)
{
    size_t size = job_size(job);
    uint32_t at;

    totals->waiting -= job->after_count > 0 ? 1 : 0;
    totals->size -= size;
    totals->ended_scripts_size -= ended_script_size(job);
    if (job->ended_ms != 0) {
        totals->ended--;
        return;
    }
    totals->open--;
    totals->parts -= job->parts;
    at = user_totals_position(totals, job->user);
    mu_assert(is_user_at_position(totals, at, job->user));
    totals->users[at].parts -= job->parts;
    totals->users[at].size -= size;
    if (--totals->users[at].open == 0) {
        totals->users_count--;
        memmove(&totals->users[at], &totals->users[at + 1],
                (totals->users_count - at) * sizeof(*totals->users));
    }
}

static struct mu_job_source *
submitting_daemon_find(const struct mu_job_totals *totals, uint64_t incarnation)
{
    for (uint32_t i = 0; i < totals->sources_count; i++) {
        if (totals->sources[i].incarnation == incarnation) {
            return &totals->sources[i];
        }
    }
    return NULL;
}

uint64_t
mu_job_totals_newest_request(const struct mu_job_totals *totals, uint64_t incarnation)
{
    const struct mu_job_source *source = submitting_daemon_find(totals, incarnation);

    return source ? source->request : 0;
}

void
mu_job_totals_count_new_job(struct mu_jobs *jobs, struct mu_arena *arena, const struct mu_job *job)
{
    struct mu_job_totals *totals = &jobs->totals;
    struct mu_job_source *source = submitting_daemon_find(totals, job->incarnation);

    mu_job_totals_add(totals, arena, job);
    if (!source) {
        MU_ROWS_ROOM(arena, totals->sources, totals->sources_count, totals->sources_capacity);
        source = &totals->sources[totals->sources_count++];
        *source = (struct mu_job_source){.incarnation = job->incarnation};
    }
    if (job->request > source->request) {
        source->request = job->request;
    }
    for (uint32_t i = 0; i < job->after_count; i++) {
        const struct mu_job *before = mu_job_table_find(jobs, job->after[i]);

        if (before) {
            jobs->jobs[before - jobs->jobs].dependents++;
        }
    }
}

void
mu_job_table_recompute_totals(struct mu_jobs *jobs, struct mu_arena *arena)
{
    jobs->totals = (struct mu_job_totals){0};
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        jobs->jobs[i].dependents = 0;
        mu_job_totals_count_new_job(jobs, arena, &jobs->jobs[i]);
    }
}

static int
time_cmp(const void *a, const void *b)
{
    int64_t one = *(const int64_t *)a;
    int64_t other = *(const int64_t *)b;

    return (one > other) - (one < other);
}

/* When the newest job finished that is not among the last MU_JOBS_ENDED_MAX; there is one. */
static int64_t
retention_cutoff_ms(const struct mu_jobs *jobs, struct mu_arena *scratch)
{
    int64_t *times = mu_arena_new(scratch, int64_t, jobs->totals.ended);
    uint32_t count = 0;

    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        if (jobs->jobs[i].ended_ms != 0) {
            times[count++] = jobs->jobs[i].ended_ms;
        }
    }
    qsort(times, count, sizeof(*times), time_cmp);
    return times[count - MU_JOBS_ENDED_MAX - 1];
}

/* Many are dropped at a time, because each time all other rows move. */
void
mu_job_totals_drop_old_jobs(struct mu_jobs *jobs, struct mu_arena *scratch)
{
    struct mu_job_totals *totals = &jobs->totals;
    bool has_too_many = totals->ended > MU_JOBS_ENDED_MAX + MU_JOBS_ENDED_MAX / 8;
    bool is_too_large = totals->ended_scripts_size > MU_JOB_ENDED_SCRIPTS_SIZE_MAX;
    int64_t old_ms = has_too_many ? retention_cutoff_ms(jobs, scratch) : 0;
    uint32_t kept = 0;

    if (!has_too_many && !is_too_large) {
        return;
    }
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        const struct mu_job *job = &jobs->jobs[i];
        bool is_old = job->ended_ms != 0 && (!job->has_options || job->ended_ms <= old_ms);

        if ((has_too_many && is_old && totals->ended > MU_JOBS_ENDED_MAX) ||
            (is_too_large && ended_script_size(job) > 0 &&
             totals->ended_scripts_size > MU_JOB_ENDED_SCRIPTS_SIZE_MAX / 2)) {
            mu_job_totals_remove(totals, job);
        } else {
            jobs->jobs[kept++] = *job;
        }
    }
    jobs->jobs_count = kept;
}

/* A finished job that is to be retried is part of the table's size already. */
static size_t
table_size_with_job(const struct mu_job_totals *totals, const struct mu_job *job)
{
    return totals->size + (job->ended_ms != 0 ? 0 : job_size(job));
}

static int
table_full_report(const struct mu_job_totals *totals, const char *detail, struct mu_errbuf *err)
{
    mu_errbuf_set(err,
                  "the job table is full (%" PRIu32 " unfinished jobs with %" PRIu64 " tasks, "
                  "%zu MiB)%s; wait for some to finish, or cancel some with \"muster job cancel\"",
                  totals->open, totals->parts, totals->size >> 20, detail);
    return -ENOSPC;
}

int
mu_job_totals_check_table_capacity(const struct mu_job_totals *totals, const struct mu_job *job,
                                   struct mu_errbuf *err)
{
    uint32_t extra = job->has_options && *job->series ? MU_JOB_SERIES_MAX : 0;

    if (totals->open >= MU_JOBS_COUNT_MAX + extra ||
        totals->parts + job->parts > MU_JOBS_PARTS_MAX + extra ||
        table_size_with_job(totals, job) >
            MU_JOBS_SIZE_MAX + (size_t)extra * MU_JOB_SPEC_SIZE_MAX) {
        return table_full_report(totals, "", err);
    }
    return 0;
}

int
mu_job_totals_check_user_quota(const struct mu_job_totals *totals, const struct mu_job *job,
                               struct mu_errbuf *err)
{
    uint32_t at = user_totals_position(totals, job->user);
    const struct mu_job_share own =
        is_user_at_position(totals, at, job->user) ? totals->users[at] : (struct mu_job_share){0};

    if (own.open >= MU_JOB_USER_COUNT_MAX) {
        mu_errbuf_set(err,
                      "user \"%s\" has reached the limit of %d unfinished jobs; wait for some to "
                      "finish, or submit a job array with \"muster job submit --array 1-N\"",
                      job->user, MU_JOB_USER_COUNT_MAX);
        return -EDQUOT;
    }
    if (own.parts + job->parts > MU_JOB_USER_PARTS_MAX) {
        mu_errbuf_set(err,
                      "user \"%s\" would exceed the limit of %d tasks in unfinished jobs (now "
                      "%" PRIu64 "); wait for a job to finish, or cancel one",
                      job->user, MU_JOB_USER_PARTS_MAX, own.parts);
        return -EDQUOT;
    }
    if (own.size + job_size(job) > MU_JOB_USER_SIZE_MAX) {
        mu_errbuf_set(err,
                      "user \"%s\" would exceed the limit of %d MiB for the commands and scripts "
                      "of unfinished jobs; wait for some to finish, or submit a job array",
                      job->user, MU_JOB_USER_SIZE_MAX >> 20);
        return -EDQUOT;
    }
    if (totals->open >= MU_JOBS_COUNT_MAX - MU_JOB_RESERVE_COUNT ||
        totals->parts + job->parts > MU_JOBS_PARTS_MAX - MU_JOB_RESERVE_PARTS ||
        table_size_with_job(totals, job) > MU_JOBS_SIZE_MAX - MU_JOB_RESERVE_SIZE) {
        return table_full_report(totals, " except for the reserve of root and schedules", err);
    }
    return 0;
}
