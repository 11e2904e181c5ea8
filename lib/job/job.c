/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/job.h"

#include <errno.h>
#include <string.h>

#include "base/digest.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/rows.h"
#include "base/text.h"
#include "job/finish.h"
#include "job/range.h"

/* What an entry works on. */
struct work {
    struct mu_jobs *jobs;
    struct mu_arena *arena;
    struct mu_arena *scratch;
    const struct mu_job_entry *entry;
    struct mu_job_finishes *finishes;
};

static const struct mu_job_answer done = {.text = ""};

void
mu_job_table_init(struct mu_jobs *jobs)
{
    *jobs = (struct mu_jobs){.next_job = 1, .next_run = 1};
}

uint64_t
mu_job_life(const char *boot_id)
{
    return mu_digest_of(boot_id, strlen(boot_id)).low;
}

const struct mu_job *
mu_job_table_find(const struct mu_jobs *jobs, uint64_t id)
{
    uint32_t low = 0;
    uint32_t high = jobs->jobs_count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (jobs->jobs[middle].id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < jobs->jobs_count && jobs->jobs[low].id == id ? &jobs->jobs[low]
                                                              : NULL;
}

/* The only way to a row that is there already and is to change. */
static struct mu_job *
job_change(const struct mu_jobs *jobs, uint64_t id)
{
    const struct mu_job *found = mu_job_table_find(jobs, id);
    struct mu_job *job = found ? &jobs->jobs[found - jobs->jobs] : NULL;

    if (job) {
        job->digest = (struct mu_digest){0};
    }
    return job;
}

static struct mu_job_run *
run_get(const struct mu_jobs *jobs, uint64_t number)
{
    uint32_t low = 0;
    uint32_t high = jobs->runs_count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (jobs->runs[middle].number < number) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < jobs->runs_count && jobs->runs[low].number == number
               ? &jobs->runs[low]
               : NULL;
}

const struct mu_job_run *
mu_job_table_find_run(const struct mu_jobs *jobs, uint64_t number)
{
    return run_get(jobs, number);
}

MU_PRINTF(3, 4)
static struct mu_job_answer
refuse(const struct work *work, int error, const char *format, ...)
{
    struct mu_job_answer answer = {.error = error};
    va_list args;

    va_start(args, format);
    answer.text = mu_text_vmake(work->scratch, format, args);
    va_end(args);
    return answer;
}

static size_t
job_size(const struct mu_job *job)
{
    size_t size = job->spec.size + strlen(job->name) + strlen(job->user) +
                  strlen(job->queue) + strlen(job->node) + strlen(job->resource) +
                  strlen(job->series);

    for (uint32_t i = 0; i < job->needs_count; i++) {
        size += strlen(job->needs[i].name) + sizeof(job->needs[i]);
    }
    return size;
}

static bool
has_long_name(const struct mu_job *job)
{
    const char *const names[] = {job->name, job->user,     job->queue,
                                 job->node, job->resource, job->series};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strlen(names[i]) >= MU_NAME_SIZE_MAX) {
            return true;
        }
    }
    return false;
}

int
mu_job_check(const struct mu_job *job, struct mu_errbuf *err)
{
    if ((job->parts < 1 && !*job->series) || job->parts > MU_JOB_PARTS_MAX) {
        mu_errbuf_set(err,
                      "a job must have 1 to %d tasks, not %u; split it "
                      "into several jobs",
                      MU_JOB_PARTS_MAX, job->parts);
        return -E2BIG;
    }
    if (job->spec.size > MU_JOB_SPEC_SIZE_MAX) {
        mu_errbuf_set(err,
                      "the command and its environment are too large (%zu "
                      "bytes, limit %d); put them in a script",
                      job->spec.size, MU_JOB_SPEC_SIZE_MAX);
        return -E2BIG;
    }
    if (job->needs_count > MU_JOB_NEEDS_MAX || job->after_count > MU_JOB_AFTER_MAX ||
        has_long_name(job)) {
        mu_errbuf_set(err,
                      "a job is limited to %d capacity requirements, %d "
                      "dependencies, and names of %d characters",
                      MU_JOB_NEEDS_MAX, MU_JOB_AFTER_MAX, MU_NAME_SIZE_MAX - 1);
        return -E2BIG;
    }
    for (uint32_t i = 0; i < job->needs_count; i++) {
        if (job->needs[i].amount < 0 || !*job->needs[i].name) {
            mu_errbuf_set(err, "invalid capacity requirement: expected a name "
                               "and a non-negative number, such as cpu=2");
            return -EINVAL;
        }
    }
    if (job->is_once && job->retries > 0) {
        mu_errbuf_set(err, "a job that runs at most once cannot have retries; "
                           "specify only one of the two");
        return -EINVAL;
    }
    return 0;
}

/* What the job waits for that has succeeded already needs no waiting. */
static struct mu_job_answer
after_settle(const struct work *work, struct mu_job *job)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < job->after_count; i++) {
        const struct mu_job *before = mu_job_table_find(work->jobs, job->after[i]);

        if (!before) {
            return refuse(work, -ENOENT,
                          "cannot depend on job %llu: job not found; run "
                          "\"muster job list --all\" to list the jobs",
                          (unsigned long long)job->after[i]);
        }
        if (before->ended_ms != 0 && before->failed.count > 0) {
            return refuse(work, -EPROTO,
                          "cannot depend on job %llu: it did not succeed; run "
                          "\"muster job retry %llu\" first",
                          (unsigned long long)before->id,
                          (unsigned long long)before->id);
        }
        if (before->ended_ms == 0) {
            job->after[kept++] = job->after[i];
        }
    }
    job->after_count = kept;
    return done;
}

/* Takes a row into the totals, or out of them. */
static void
job_count(struct mu_job_totals *totals, const struct mu_job *job, int sign)
{
    uint32_t one = (uint32_t)sign;

    if (job->ended_ms == 0) {
        totals->open += one;
        totals->parts += (uint64_t)(int64_t)sign * job->parts;
    } else {
        totals->ended += one;
    }
    totals->waiting += job->after_count > 0 ? one : 0;
    totals->size += (size_t)(ptrdiff_t)sign * job_size(job);
}

static struct mu_job_source *
source_find(const struct mu_job_totals *totals, uint64_t incarnation)
{
    for (uint32_t i = 0; i < totals->sources_count; i++) {
        if (totals->sources[i].incarnation == incarnation) {
            return &totals->sources[i];
        }
    }
    return NULL;
}

static void
source_note(struct mu_job_totals *totals, struct mu_arena *arena,
            const struct mu_job *job)
{
    struct mu_job_source *source = source_find(totals, job->incarnation);

    if (!source) {
        MU_ROWS_ROOM(arena, totals->sources, totals->sources_count,
                     totals->sources_capacity);
        source = &totals->sources[totals->sources_count++];
        *source = (struct mu_job_source){job->incarnation, 0};
    }
    if (job->request > source->request) {
        source->request = job->request;
    }
}

void
mu_job_table_count(struct mu_jobs *jobs, struct mu_arena *arena)
{
    jobs->totals = (struct mu_job_totals){0};
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        job_count(&jobs->totals, &jobs->jobs[i], 1);
        source_note(&jobs->totals, arena, &jobs->jobs[i]);
    }
}

static struct mu_job_answer
room_check(const struct work *work, const struct mu_job *job)
{
    const struct mu_job_totals *totals = &work->jobs->totals;

    if (totals->open >= MU_JOBS_COUNT_MAX ||
        totals->parts + job->parts > MU_JOBS_PARTS_MAX ||
        totals->size + job_size(job) > MU_JOBS_SIZE_MAX) {
        return refuse(
            work, -ENOSPC,
            "the job table is full (%u jobs pending or running); "
            "wait for some to finish, or submit a job array (--array)",
            totals->open);
    }
    return done;
}

/* Returns where the schedule called 'name' is, or belongs. */
static uint32_t
series_at(const struct mu_jobs *jobs, const char *name, bool *ret_is_there)
{
    uint32_t at = 0;

    while (at < jobs->series_count && strcmp(jobs->series[at].name, name) < 0) {
        at++;
    }
    *ret_is_there =
        at < jobs->series_count && strcmp(jobs->series[at].name, name) == 0;
    return at;
}

const struct mu_job_series *
mu_job_table_find_series(const struct mu_jobs *jobs, const char *name)
{
    bool is_there;
    uint32_t at = series_at(jobs, name, &is_there);

    return is_there ? &jobs->series[at] : NULL;
}

static struct mu_job_series *
series_put(const struct work *work, const char *name)
{
    struct mu_jobs *jobs = work->jobs;
    bool is_there;
    uint32_t at = series_at(jobs, name, &is_there);

    if (is_there) {
        return &jobs->series[at];
    }
    if (jobs->series_count >= MU_JOB_SERIES_MAX) {
        return NULL;
    }
    MU_ROWS_ROOM(work->arena, jobs->series, jobs->series_count, jobs->series_capacity);
    memmove(&jobs->series[at + 1], &jobs->series[at],
            (jobs->series_count - at) * sizeof(*jobs->series));
    jobs->series_count++;
    jobs->series[at] =
        (struct mu_job_series){.name = mu_arena_strdup(work->arena, name),
                               .newest_due_ms = INT64_MIN,
                               .calendar = ""};
    return &jobs->series[at];
}

/* The job that an earlier copy of the same submission has made. */
static const struct mu_job *
twin_find(const struct mu_jobs *jobs, const struct mu_job *job)
{
    const struct mu_job_source *source = source_find(&jobs->totals, job->incarnation);

    /* Mostly it is plain that there is none. */
    if ((!source || job->request == 0 || job->request > source->request) &&
        !*job->series) {
        return NULL;
    }
    for (uint32_t i = jobs->jobs_count; i-- > 0;) {
        const struct mu_job *other = &jobs->jobs[i];

        if ((job->request != 0 && other->request == job->request &&
             other->incarnation == job->incarnation) ||
            (*job->series && other->due_ms == job->due_ms &&
             strcmp(other->series, job->series) == 0)) {
            return other;
        }
    }
    return NULL;
}

/* Copies what a submission says into the table's memory, and begins the count. */
static void
job_adopt(const struct work *work, struct mu_job *job)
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
    job->spec.data = mu_arena_copy(arena, job->spec.data, job->spec.size);
    if (job->needs_count == 0) {
        needs = &processor;
        job->needs_count = 1;
    }
    job->needs = mu_arena_new(arena, struct mu_job_need, job->needs_count);
    for (uint32_t i = 0; i < job->needs_count; i++) {
        job->needs[i] = (struct mu_job_need){mu_arena_strdup(arena, needs[i].name),
                                             needs[i].amount};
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
    job->digest = (struct mu_digest){0};
}

static struct mu_job_answer
submit_apply(const struct work *work)
{
    struct mu_jobs *jobs = work->jobs;
    struct mu_job job = work->entry->job;
    const struct mu_job *twin;
    struct mu_job_series *series = NULL;
    struct mu_job_answer answer;
    struct mu_errbuf err;
    int r = mu_job_check(&job, &err);

    if (r < 0) {
        return refuse(work, r, "%s", err.text);
    }
    job.incarnation = work->entry->incarnation;
    job.request = work->entry->request;
    job.submitted_ms = work->entry->wall_ms;
    twin = twin_find(jobs, &job);
    if (twin) {
        return (struct mu_job_answer){.id = twin->id, .text = ""};
    }
    answer = after_settle(work, &job);
    if (answer.error == 0) {
        answer = room_check(work, &job);
    }
    if (answer.error != 0) {
        return answer;
    }
    if (*job.series) {
        series = series_put(work, job.series);
        if (!series) {
            return refuse(work, -ENOSPC,
                          "the limit of %d schedules has been "
                          "reached; remove a schedule first",
                          MU_JOB_SERIES_MAX);
        }
        if (series->newest_due_ms >= job.due_ms) {
            return done; /* It has been, and is not known any more. */
        }
        series->newest_due_ms = job.due_ms;
    }
    if (job.parts == 0) {
        return done; /* That due time is left out. */
    }
    job_adopt(work, &job);
    job.id = jobs->next_job++;
    MU_ROWS_ROOM(work->arena, jobs->jobs, jobs->jobs_count, jobs->jobs_capacity);
    jobs->jobs[jobs->jobs_count++] = job;
    job_count(&jobs->totals, &job, 1);
    source_note(&jobs->totals, work->arena, &job);
    return (struct mu_job_answer){.id = job.id, .text = ""};
}

/* The oldest of those that have ended are forgotten, many at a time: each time all
 * others move. */
static void
ended_forget(struct mu_jobs *jobs)
{
    uint32_t kept = 0;

    if (jobs->totals.ended <= MU_JOBS_ENDED_MAX + MU_JOBS_ENDED_MAX / 8) {
        return;
    }
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        if (jobs->jobs[i].ended_ms != 0 && jobs->totals.ended > MU_JOBS_ENDED_MAX) {
            job_count(&jobs->totals, &jobs->jobs[i], -1);
        } else {
            jobs->jobs[kept++] = jobs->jobs[i];
        }
    }
    jobs->jobs_count = kept;
}

/* Others have waited for its success. */
static void
after_release(struct mu_jobs *jobs, uint64_t id)
{
    for (uint32_t i = 0; jobs->totals.waiting > 0 && i < jobs->jobs_count; i++) {
        struct mu_job *job = &jobs->jobs[i];
        uint32_t kept = 0;

        for (uint32_t k = 0; k < job->after_count; k++) {
            if (job->after[k] != id) {
                job->after[kept++] = job->after[k];
            }
        }
        jobs->totals.waiting -= job->after_count > 0 && kept == 0 ? 1 : 0;
        if (kept < job->after_count) {
            job->digest = (struct mu_digest){0};
        }
        job->after_count = kept;
    }
}

/* What remains when nothing waits or runs any more is the outcome. */
static void
job_settle(const struct work *work, struct mu_job *job)
{
    if (job->running > 0 || mu_job_waiting(job) > 0) {
        return;
    }
    job_count(&work->jobs->totals, job, -1);
    job->ended_ms = work->entry->wall_ms > 0 ? work->entry->wall_ms : 1;
    job_count(&work->jobs->totals, job, 1);
    mu_job_finishes_add(work->finishes, work->scratch, job, NULL);
    if (job->failed.count == 0) {
        after_release(work->jobs, job->id);
    }
    ended_forget(work->jobs);
}

/* Parts that were not begun, or wait again, never will be; 'count' is that of their
 * outcome. */
static void
waiting_end(const struct work *work, struct mu_job *job, bool is_all, uint32_t *count)
{
    struct mu_job_range rest = {.first = job->next, .count = job->parts + 1 - job->next};

    *count += rest.count;
    mu_job_ranges_put(&job->failed, work->arena, rest);
    job->next = job->parts + 1;
    if (!is_all) {
        return;
    }
    for (uint32_t i = 0; i < job->again.count; i++) {
        *count += job->again.items[i].count;
        mu_job_ranges_put(&job->failed, work->arena, job->again.items[i]);
    }
    job->again.count = 0;
}

static void
job_cancel(const struct work *work, struct mu_job *job)
{
    for (uint32_t i = 0; i < work->jobs->runs_count; i++) {
        if (work->jobs->runs[i].job == job->id) {
            work->jobs->runs[i].stop = MU_JOB_STOP_CANCEL;
        }
    }
    waiting_end(work, job, true, &job->counts.cancelled);
    job_settle(work, job);
}

static struct mu_job_answer
job_retry(const struct work *work, struct mu_job *job)
{
    if (job->failed.count == 0) {
        return refuse(work, -EALREADY, "job %llu has no failed tasks",
                      (unsigned long long)job->id);
    }
    if (job->is_once) {
        return refuse(work, -EPROTO,
                      "cannot retry job %llu: it was submitted to run at most "
                      "once; submit a new job if a second run is safe",
                      (unsigned long long)job->id);
    }
    for (uint32_t i = 0; i < job->failed.count; i++) {
        mu_job_ranges_put(&job->again, work->arena,
                          (struct mu_job_range){.first = job->failed.items[i].first,
                                                .count = job->failed.items[i].count});
    }
    job->failed.count = 0;
    job->refused_count = 0;
    job->counts = (struct mu_job_counts){.ok = job->counts.ok};
    job_count(&work->jobs->totals, job, -1);
    job->ended_ms = 0;
    job_count(&work->jobs->totals, job, 1);
    job->begin_by_ms = 0;
    return done;
}

static struct mu_job_answer
word_apply(const struct work *work)
{
    const struct mu_job_entry *entry = work->entry;
    struct mu_job *job = job_change(work->jobs, entry->id);
    unsigned long long id = entry->id;

    if (!job) {
        return refuse(work, -ENOENT,
                      "job %llu not found; run \"muster job list --all\" to "
                      "list the jobs",
                      id);
    }
    if (strcmp(entry->user, "root") != 0 && strcmp(entry->user, job->user) != 0) {
        return refuse(work, -EACCES,
                      "permission denied: job %llu belongs to user \"%s\"; "
                      "only its owner and root can change it",
                      id, job->user);
    }
    if (job->ended_ms != 0 && entry->word != MU_JOB_RETRY) {
        return refuse(work, -EALREADY, "job %llu has already finished", id);
    }
    switch (entry->word) {
    case MU_JOB_CANCEL:
        job_cancel(work, job);
        break;
    case MU_JOB_HOLD:
        job->is_held = true;
        break;
    case MU_JOB_RELEASE:
        job->is_held = false;
        job->refused_count = 0; /* Whoever says it has mended something. */
        break;
    case MU_JOB_RETRY:
        return job_retry(work, job);
    }
    return done;
}

/* Takes a part out of where it waits; a count of 0: it does not. */
static struct mu_job_range
part_take(const struct work *work, struct mu_job *job, uint32_t part)
{
    if (part == job->next && part <= job->parts) {
        job->next++;
        return (struct mu_job_range){.first = part, .count = 1};
    }
    return mu_job_ranges_take(&job->again, work->arena, part);
}

static struct mu_job_answer
grant_apply(const struct work *work, uint64_t epoch)
{
    struct mu_jobs *jobs = work->jobs;
    const struct mu_job_entry *entry = work->entry;
    struct mu_job *job = job_change(jobs, entry->id);
    struct mu_job_range part;

    if (!job || job->is_held || job->after_count > 0 ||
        jobs->runs_count >= MU_JOB_RUNS_MAX ||
        (job->at_once > 0 && job->running >= job->at_once)) {
        return done; /* Something came between; the coordinator looks again. */
    }
    part = part_take(work, job, entry->part);
    if (part.count == 0) {
        return done;
    }
    /* Epochs are hundreds: there is room for more runs than can ever be. */
    if (jobs->next_run < epoch << 24) {
        jobs->next_run = epoch << 24;
    }
    MU_ROWS_ROOM(work->arena, jobs->runs, jobs->runs_count, jobs->runs_capacity);
    jobs->runs[jobs->runs_count++] = (struct mu_job_run){.number = jobs->next_run,
                                                         .job = job->id,
                                                         .part = part.first,
                                                         .tries = part.tries + 1,
                                                         .losses = part.losses,
                                                         .node_id = entry->node_id,
                                                         .life = entry->life,
                                                         .granted_ms = entry->wall_ms};
    job->running++;
    return (struct mu_job_answer){.id = jobs->next_run++, .text = ""};
}

static void
end_add(const struct work *work, const struct mu_job_end *end)
{
    struct mu_jobs *jobs = work->jobs;

    if (jobs->ends_count >= MU_JOB_ENDS_MAX + MU_JOB_ENDS_MAX / 8) {
        uint32_t over = jobs->ends_count - MU_JOB_ENDS_MAX;

        memmove(jobs->ends, jobs->ends + over, MU_JOB_ENDS_MAX * sizeof(*jobs->ends));
        jobs->ends_count = MU_JOB_ENDS_MAX;
    }
    MU_ROWS_ROOM(work->arena, jobs->ends, jobs->ends_count, jobs->ends_capacity);
    jobs->ends[jobs->ends_count++] = *end;
    mu_job_finishes_add(work->finishes, work->scratch, mu_job_table_find(jobs, end->job), end);
}

/* What becomes of a part whose run has ended 'how'. Counted apart: it failed, its
 * node died, or it made room, which is nobody's fault. */
enum fate { FATE_OK, FATE_AGAIN, FATE_FAILED, FATE_LOST, FATE_CANCELLED };

static enum fate
fate_of(const struct mu_job *job, struct mu_job_run *run, enum mu_job_how how,
        int32_t rc)
{
    if (how == MU_JOB_EXITED && rc == 0) {
        return FATE_OK;
    }
    if (run->stop == MU_JOB_STOP_CANCEL) {
        return FATE_CANCELLED;
    }
    if (how == MU_JOB_LOST) {
        run->tries--;
        run->losses++;
        return job->is_once || run->losses >= MU_JOB_LOSSES_MAX ? FATE_LOST
                                                                : FATE_AGAIN;
    }
    if (how == MU_JOB_REFUSED) { /* It was not begun at all: others may know better. */
        run->tries--;
        return FATE_AGAIN;
    }
    if (how == MU_JOB_STOPPED) { /* It made room, or its node had no quorum. */
        run->tries--;
        return job->is_once ? FATE_LOST : FATE_AGAIN;
    }
    return run->tries <= job->retries ? FATE_AGAIN : FATE_FAILED;
}

static void
refusal_note(const struct work *work, struct mu_job *job, uint32_t node_id)
{
    for (uint32_t i = 0; i < job->refused_count; i++) {
        if (job->refused[i] == node_id) {
            return;
        }
    }
    MU_ROWS_ROOM(work->arena, job->refused, job->refused_count, job->refused_capacity);
    job->refused[job->refused_count++] = node_id;
}

static void
run_end(const struct work *work, uint32_t at, enum mu_job_how how)
{
    struct mu_jobs *jobs = work->jobs;
    const struct mu_job_entry *entry = work->entry;
    struct mu_job_run run = jobs->runs[at];
    struct mu_job *job = job_change(jobs, run.job);
    struct mu_job_end end = {.number = run.number,
                             .job = run.job,
                             .part = run.part,
                             .node_id = run.node_id,
                             .tries = run.tries,
                             .how = how,
                             .rc = how == MU_JOB_LOST ? 0 : entry->rc,
                             .granted_ms = run.granted_ms,
                             .ended_ms = entry->wall_ms,
                             .text = mu_arena_strdup(
                                 work->arena, how == MU_JOB_LOST ? "" : entry->text)};
    enum fate fate = fate_of(job, &run, how, end.rc);
    struct mu_job_range part = {
        .first = run.part, .count = 1, .tries = run.tries, .losses = run.losses};

    jobs->runs_count--;
    memmove(&jobs->runs[at], &jobs->runs[at + 1],
            (jobs->runs_count - at) * sizeof(*jobs->runs));
    job->running--;
    if (how == MU_JOB_REFUSED) {
        refusal_note(work, job, run.node_id);
    }
    job->counts.ok += fate == FATE_OK ? 1 : 0;
    job->counts.failed += fate == FATE_FAILED ? 1 : 0;
    job->counts.lost += fate == FATE_LOST ? 1 : 0;
    job->counts.cancelled += fate == FATE_CANCELLED ? 1 : 0;
    if (fate == FATE_AGAIN) {
        mu_job_ranges_put(&job->again, work->arena, part);
    } else if (fate != FATE_OK) {
        mu_job_ranges_put(&job->failed, work->arena, part);
    }
    end.is_final = fate != FATE_AGAIN;
    end_add(work, &end);
    job_settle(work, job);
}

static struct mu_job_answer
end_apply(const struct work *work)
{
    const struct mu_job_entry *entry = work->entry;
    const struct mu_job_run *run = run_get(work->jobs, entry->number);

    if (run && run->node_id == entry->node_id && entry->how != MU_JOB_LOST) {
        run_end(work, (uint32_t)(run - work->jobs->runs), entry->how);
    }
    return done;
}

static struct mu_job_answer
lost_apply(const struct work *work)
{
    const struct mu_jobs *jobs = work->jobs;

    for (uint32_t i = jobs->runs_count; i-- > 0;) {
        if (jobs->runs[i].node_id == work->entry->node_id &&
            jobs->runs[i].life == work->entry->life) {
            run_end(work, i, MU_JOB_LOST);
        }
    }
    return done;
}

static struct mu_job_answer
stop_apply(const struct work *work)
{
    struct mu_job_run *run = run_get(work->jobs, work->entry->number);

    if (run && run->stop == MU_JOB_STOP_NONE) {
        run->stop = work->entry->stop;
    }
    return done;
}

static struct mu_job_answer
expire_apply(const struct work *work)
{
    struct mu_job *job = job_change(work->jobs, work->entry->id);

    if (job && job->ended_ms == 0 && job->begin_by_ms != 0 &&
        job->begin_by_ms <= work->entry->wall_ms) {
        waiting_end(work, job, false, &job->counts.cancelled);
        job_settle(work, job);
    }
    return done;
}

/* No node can run it as it is meant: what the last one has said is the outcome. */
static struct mu_job_answer
give_up_apply(const struct work *work)
{
    struct mu_jobs *jobs = work->jobs;
    struct mu_job *job = job_change(jobs, work->entry->id);
    uint32_t at = jobs->ends_count;

    if (!job || job->ended_ms != 0 || job->refused_count == 0) {
        return done; /* Somebody has said a word between. */
    }
    while (at > 0 && (jobs->ends[at - 1].job != job->id ||
                      jobs->ends[at - 1].how != MU_JOB_REFUSED)) {
        at--;
    }
    if (at > 0) {
        struct mu_job_end end = jobs->ends[at - 1];

        end.is_final = true;
        end.ended_ms = work->entry->wall_ms;
        end.digest = (struct mu_digest){0};
        end_add(work, &end);
    }
    waiting_end(work, job, true, &job->counts.failed);
    job_settle(work, job);
    return done;
}

static struct mu_job_answer
forget_apply(const struct work *work)
{
    struct mu_jobs *jobs = work->jobs;
    bool is_there;
    uint32_t at = series_at(jobs, work->entry->text, &is_there);

    if (is_there && jobs->series[at].newest_due_ms == work->entry->due_ms) {
        jobs->series_count--;
        memmove(&jobs->series[at], &jobs->series[at + 1],
                (jobs->series_count - at) * sizeof(*jobs->series));
    }
    return done;
}

static struct mu_job_answer
entry_apply(const struct work *work, uint64_t epoch)
{
    switch (work->entry->type) {
    case MU_JOB_ENTRY_SUBMIT:
        return submit_apply(work);
    case MU_JOB_ENTRY_WORD:
        return word_apply(work);
    case MU_JOB_ENTRY_GRANT:
        return grant_apply(work, epoch);
    case MU_JOB_ENTRY_STOP:
        return stop_apply(work);
    case MU_JOB_ENTRY_END:
        return end_apply(work);
    case MU_JOB_ENTRY_LOST:
        return lost_apply(work);
    case MU_JOB_ENTRY_EXPIRE:
        return expire_apply(work);
    case MU_JOB_ENTRY_GIVE_UP:
        return give_up_apply(work);
    case MU_JOB_ENTRY_FORGET:
        return forget_apply(work);
    case MU_JOB_ENTRY_TYPES_COUNT:
        break;
    }
    return done;
}

struct mu_job_answer
mu_job_table_apply(struct mu_jobs *jobs, struct mu_arena *arena, struct mu_arena *scratch,
              uint64_t epoch, const struct mu_job_entry *entry)
{
    struct mu_job_finishes finishes = {0};
    const struct work work = {jobs, arena, scratch, entry, &finishes};
    struct mu_job_answer answer = entry_apply(&work, epoch);

    answer.finished = finishes.first;
    return answer;
}
