/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validates a submission, and adds its job to the table. */

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/rows.h"
#include "job/job_private.h"
#include "job/totals.h"

/* The largest script, and what frames it in a spec. */
enum { SCRIPT_ROOM = MU_JOB_SCRIPT_SIZE_MAX + 16 };

/* A schedule that submits so long after the due time is catching up on a missed run. */
enum { CATCH_UP_MS = 60000 };

/* Returns the option whose value is too long, or null. */
static const char *
overlong_option_find(const struct mu_job *job)
{
    const char *const names[][2] = {{"--name", job->name},     {"--user", job->user},
                                    {"--queue", job->queue},   {"--node", job->node},
                                    {"--with", job->resource}, {"series", job->series}};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strlen(names[i][1]) >= MU_NAME_SIZE_MAX) {
            return names[i][0];
        }
    }
    return job->needs_count > MU_JOB_NEEDS_MAX   ? "--need"
           : job->after_count > MU_JOB_AFTER_MAX ? "--after"
                                                 : NULL;
}

static int
extensions_check(const struct mu_job *job, struct mu_errbuf *err)
{
    const bool is_wide = job->kind == MU_JOB_KIND_WIDE;

    if (is_wide && job->parts > MU_NODES_COUNT_MAX) {
        mu_errbuf_set(err, "a job can span at most %d nodes", MU_NODES_COUNT_MAX);
        return -E2BIG;
    }
    if (is_wide && job->parts > 1 && *job->node) {
        mu_errbuf_set(err, "a job on several nodes cannot run only on one; select its nodes with "
                           "--constraint or --exclude");
        return -EINVAL;
    }
    if (job->kind != MU_JOB_KIND_ARRAY &&
        (job->at_once > 0 || job->index_step != 0 || *job->series)) {
        mu_errbuf_set(err, "a %s job cannot be an array, or belong to a schedule",
                      mu_job_kind_name(job->kind));
        return -EINVAL;
    }
    if (job->kind == MU_JOB_KIND_MAP && (job->retries > 0 || job->is_once || job->limit_ms > 0)) {
        mu_errbuf_set(err, "the retries and the time limit of a map are up to its client; use "
                           "\"muster job map\"");
        return -EINVAL;
    }
    return mu_job_filter_validate(&job->filter, err);
}

static int
options_check(const struct mu_job *job, struct mu_errbuf *err)
{
    uint64_t steps = job->parts > 0 ? job->parts - 1 : 0;

    if (job->first_index + steps * job->index_step > MU_JOB_INDEX_MAX) {
        mu_errbuf_set(err, "the highest task index is %d; use a lower first index or step",
                      MU_JOB_INDEX_MAX);
        mu_errbuf_set_field(err, "--array");
        return -E2BIG;
    }
    if (job->retry_delay_ms < 0 || (job->retry_delay_ms > 0 && job->retries == 0)) {
        mu_errbuf_set(err, "a retry delay has no effect without retries; add --retries N");
        mu_errbuf_set_field(err, "--retries");
        return -EINVAL;
    }
    return extensions_check(job, err);
}

int
mu_job_validate_submission(const struct mu_job *job, struct mu_errbuf *err)
{
    if ((job->parts < 1 && !*job->series) || job->parts > MU_JOB_PARTS_MAX) {
        mu_errbuf_set(err,
                      "a job must have 1 to %d tasks, not %u; split it "
                      "into several jobs",
                      MU_JOB_PARTS_MAX, job->parts);
        mu_errbuf_set_field(err, "--array");
        return -E2BIG;
    }
    if (job->spec.size > MU_JOB_SPEC_SIZE_MAX + (job->has_options ? SCRIPT_ROOM : 0)) {
        mu_errbuf_set(err,
                      "the command and its environment are too large (%zu "
                      "bytes, limit %d); put them in a script, and submit it with --script",
                      job->spec.size, MU_JOB_SPEC_SIZE_MAX);
        mu_errbuf_set_field(err, "command");
        return -E2BIG;
    }
    if (overlong_option_find(job)) {
        mu_errbuf_set(err,
                      "a job is limited to %d capacity requirements, %d "
                      "dependencies, and names of %d characters",
                      MU_JOB_NEEDS_MAX, MU_JOB_AFTER_MAX, MU_NAME_SIZE_MAX - 1);
        mu_errbuf_set_field(err, overlong_option_find(job));
        return -E2BIG;
    }
    for (uint32_t i = 0; i < job->needs_count; i++) {
        if (job->needs[i].amount < 0 || !*job->needs[i].name) {
            mu_errbuf_set(err, "invalid capacity requirement: expected a name "
                               "and a non-negative number, such as cpu=2");
            mu_errbuf_set_field(err, "--need");
            return -EINVAL;
        }
    }
    if (job->is_once && job->retries > 0) {
        mu_errbuf_set(err, "a job that runs at most once cannot have retries; "
                           "specify only one of the two");
        mu_errbuf_set_field(err, "--retries");
        return -EINVAL;
    }
    return options_check(job, err);
}

/* Removes the dependencies that are met already, and refuses those that are missed. */
static struct mu_job_answer
dependencies_resolve(const struct mu_job_work *work, struct mu_job *job)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < job->after_count; i++) {
        uint64_t id = job->after[i];
        enum mu_job_after kind = job->after_kinds[i];
        const struct mu_job *before = mu_job_table_find(work->jobs, id);

        if (!before) {
            return mu_job_refuse(work, -ENOENT,
                                 "cannot depend on job %" PRIu64 ": job not found; %s", id,
                                 id < work->jobs->next_job
                                     ? "it has finished and left the job table; check its "
                                       "result with \"muster job show\" and omit the dependency"
                                     : "run \"muster job list --all\" to list the jobs");
        }
        if (before->ended_ms == 0) {
            job->after_kinds[kept] = kind;
            job->after[kept++] = id;
        } else if (kind == MU_JOB_AFTER_SUCCESS && before->failed.count > 0) {
            return mu_job_refuse(work, -EPROTO,
                                 "cannot depend on job %" PRIu64 ": it did not succeed; run "
                                 "\"muster job retry %" PRIu64 "\" first",
                                 id, id);
        } else if (kind == MU_JOB_AFTER_FAILURE && before->failed.count == 0) {
            return mu_job_refuse(work, -EPROTO,
                                 "cannot depend on a failure of job %" PRIu64 ": it has "
                                 "succeeded; to run after any outcome, use --after-any",
                                 id);
        }
    }
    job->after_count = kept;
    return mu_job_answer_ok();
}

static bool
is_timer_submission(const struct mu_job *job)
{
    return *job->series && !job->is_manual;
}

/* Whether the table has to be searched for an earlier copy of the submission. */
static bool
may_have_duplicate(const struct mu_jobs *jobs, const struct mu_job *job)
{
    const struct mu_job_series *series = mu_job_table_find_series(jobs, job->series);

    if (job->request != 0 &&
        job->request <= mu_job_totals_newest_request(&jobs->totals, job->incarnation)) {
        return true;
    }
    /* Release 0.2 also finds a job of a series that was removed in between. A series that a clock
     * has set back follows the new time, but does not catch up on what it has done. */
    return is_timer_submission(job) &&
           (!job->has_options || !series || job->due_ms <= series->newest_due_ms ||
            job->due_ms < job->submitted_ms - CATCH_UP_MS);
}

/* The job that an earlier copy of the same submission has made. */
static const struct mu_job *
duplicate_find(const struct mu_jobs *jobs, const struct mu_job *job)
{
    for (uint32_t i = may_have_duplicate(jobs, job) ? jobs->jobs_count : 0; i-- > 0;) {
        const struct mu_job *other = &jobs->jobs[i];

        if ((job->request != 0 && other->request == job->request &&
             other->incarnation == job->incarnation) ||
            (is_timer_submission(job) && other->due_ms == job->due_ms && !other->is_manual &&
             strcmp(other->series, job->series) == 0)) {
            return other;
        }
    }
    return NULL;
}

/* Copies a submission into the table's memory and initializes its counters. */
static void
job_copy_into_table(const struct mu_job_work *work, struct mu_job *job)
{
    static const struct mu_job_need processor = {"cpu", 1};
    struct mu_arena *arena = work->arena;
    const struct mu_job_need *needs = job->needs;

    job->name = mu_arena_strdup(arena, job->name);
    job->user = mu_arena_strdup(arena, job->user);
    job->queue = mu_arena_strdup(arena, job->queue);
    job->node = mu_arena_strdup(arena, job->node);
    job->resource = mu_arena_strdup(arena, job->resource);
    job->series = mu_arena_strdup(arena, job->series);
    if (mu_job_has_extensions(job)) {
        const struct mu_job_filter filter = job->filter;

        job->filter.constraint = mu_arena_strdup(arena, filter.constraint ? filter.constraint : "");
        job->filter.excluded = mu_arena_strdup(arena, filter.excluded ? filter.excluded : "");
    } else {
        job->filter = (struct mu_job_filter){0};
    }
    job->decisive_end = NULL;
    job->spec.data = mu_arena_copy(arena, job->spec.data, job->spec.size);
    job->is_cpu_declared = job->has_options && job->needs_count > 0;
    if (job->needs_count == 0) {
        needs = &processor;
        job->needs_count = 1;
    }
    job->needs = mu_arena_new(arena, struct mu_job_need, job->needs_count);
    for (uint32_t i = 0; i < job->needs_count; i++) {
        job->needs[i] =
            (struct mu_job_need){mu_arena_strdup(arena, needs[i].name), needs[i].amount};
    }
    job->next = 1;
    job->again = (struct mu_job_ranges){0};
    job->failed = (struct mu_job_ranges){0};
    job->refused = NULL;
    job->refused_count = 0;
    job->refused_capacity = 0;
    job->counts = (struct mu_job_counts){0};
    job->running = 0;
    job->ended_ms = 0;
    job->has_expired = false;
    job->unmet = 0;
    job->dependents = 0;
    job->digest = (struct mu_digest){0};
}

static uint64_t
job_add(const struct mu_job_work *work, struct mu_job *job)
{
    struct mu_jobs *jobs = work->jobs;

    job_copy_into_table(work, job);
    job->id = jobs->next_job++;
    MU_ROWS_ROOM(work->arena, jobs->jobs, jobs->jobs_count, jobs->jobs_capacity);
    jobs->jobs[jobs->jobs_count++] = *job;
    mu_job_totals_count_new_job(jobs, work->arena, job);
    return job->id;
}

static struct mu_job_answer
limits_check(const struct mu_job_work *work, const struct mu_job *job)
{
    struct mu_errbuf err;
    int r = mu_job_totals_check_table_capacity(&work->jobs->totals, job, &err);

    if (r == 0 && work->entry->is_limited) {
        r = mu_job_totals_check_user_quota(&work->jobs->totals, job, &err);
    }
    return r < 0 ? mu_job_refuse(work, r, "%s", err.text) : mu_job_answer_ok();
}

struct mu_job_answer
mu_job_submit_apply(const struct mu_job_work *work)
{
    struct mu_job job = work->entry->job;
    const struct mu_job *duplicate;
    struct mu_job_answer answer;
    struct mu_errbuf err;
    int r = mu_job_validate_submission(&job, &err);

    if (r < 0) {
        return mu_job_refuse(work, r, "%s", err.text);
    }
    job.incarnation = work->entry->incarnation;
    job.request = work->entry->request;
    job.submitted_ms = work->entry->wall_ms;
    duplicate = duplicate_find(work->jobs, &job);
    if (duplicate) {
        mu_job_series_handle_duplicate(work);
        return (struct mu_job_answer){.id = duplicate->id, .text = ""};
    }
    answer = dependencies_resolve(work, &job);
    if (answer.error == 0) {
        answer = limits_check(work, &job);
    }
    if (answer.error != 0) {
        return answer;
    }
    r = *job.series ? mu_job_series_submit(work) : 0;
    if (r == -ENOSPC) {
        return mu_job_refuse(work, r,
                             "the limit of %d schedules has been reached; remove a schedule first",
                             MU_JOB_SERIES_MAX);
    }
    if (r < 0 || job.parts == 0) {
        return mu_job_answer_ok(); /* That due time was served before, or is left out. */
    }
    return (struct mu_job_answer){.id = job_add(work, &job), .text = ""};
}
