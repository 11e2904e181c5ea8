/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes and decodes jobs. Input is untrusted: a table is accepted only if it satisfies all
 * invariants of job.h.
 *
 * A record without options has the bytes of release 0.2. One with options is marked by a value that
 * 0.2 never writes, and cannot read. */

#include "base/limits.h"
#include "base/panic.h"
#include "job/job.h"
#include "job/range.h"

/* Callers may leave texts out. */
static void
visit_text(struct mu_archive *archive, const char **text)
{
    if (!*text) {
        *text = "";
    }
    mu_archive_text(archive, text);
}

static void
visit_need(struct mu_archive *archive, struct mu_job_need *need)
{
    visit_text(archive, &need->name);
    mu_archive_i32(archive, &need->amount);
}

static void
visit_range(struct mu_archive *archive, struct mu_job_range *range)
{
    mu_archive_u32(archive, &range->first);
    mu_archive_u32(archive, &range->count);
    mu_archive_u32(archive, &range->tries);
    mu_archive_u32(archive, &range->losses);
}

static void
visit_ranges(struct mu_archive *archive, struct mu_job_ranges *ranges)
{
    MU_ARCHIVE_ROWS(archive, ranges->items, ranges->count, ranges->capacity, visit_range);
}

static void
visit_submitted_options(struct mu_archive *archive, struct mu_job *job)
{
    for (uint32_t i = 0; i < job->after_count; i++) {
        job->after_kinds[i] =
            (enum mu_job_after)mu_archive_enum(archive, job->after_kinds[i], MU_JOB_AFTER_ANY + 1);
    }
    mu_archive_u32(archive, &job->first_index);
    mu_archive_u32(archive, &job->index_step);
    mu_archive_i64(archive, &job->retry_delay_ms);
    mu_archive_bool(archive, &job->is_manual);
    mu_archive_bool(archive, &job->is_priority_granted);
}

/* The lowest bit is the boolean 'is_once' of release 0.2. The extensions follow their bit. */
static void
visit_flags(struct mu_archive *archive, struct mu_job *job)
{
    enum { ONCE = 1, OPTIONS = 2, EXTENSIONS = 4 };
    unsigned flags = (job->is_once ? ONCE : 0U) | (job->has_options ? OPTIONS : 0U) |
                     (archive->writer && mu_job_has_extensions(job) ? EXTENSIONS : 0U);

    flags = mu_archive_enum(archive, flags, (ONCE | OPTIONS | EXTENSIONS) + 1);
    job->is_once = (flags & ONCE) != 0;
    job->has_options = (flags & OPTIONS) != 0;
    if (flags & EXTENSIONS) {
        job->kind = (enum mu_job_kind)mu_archive_enum(archive, job->kind, MU_JOB_KINDS_COUNT);
        visit_text(archive, &job->filter.constraint);
        visit_text(archive, &job->filter.excluded);
    }
}

/* Visits the fields of a submission. */
static void
visit_submission(struct mu_archive *archive, struct mu_job *job)
{
    uint32_t ignored;

    visit_text(archive, &job->name);
    visit_text(archive, &job->user);
    mu_archive_span(archive, &job->spec);
    visit_text(archive, &job->queue);
    visit_text(archive, &job->node);
    visit_text(archive, &job->resource);
    mu_archive_i32(archive, &job->priority);
    MU_ARCHIVE_ROWS(archive, job->needs, job->needs_count, ignored, visit_need);
    (void)ignored; /* They never change. */
    mu_archive_u32(archive, &job->parts);
    mu_archive_u32(archive, &job->at_once);
    mu_archive_u32(archive, &job->retries);
    mu_archive_i64(archive, &job->limit_ms);
    mu_archive_i64(archive, &job->not_before_ms);
    mu_archive_i64(archive, &job->begin_by_ms);
    mu_archive_count(archive, &job->after_count);
    if (job->after_count > MU_JOB_AFTER_MAX) {
        mu_assert(archive->reader);
        archive->reader->has_failed = true;
        job->after_count = 0;
    }
    for (uint32_t i = 0; i < job->after_count; i++) {
        mu_archive_u64(archive, &job->after[i]);
    }
    mu_archive_bool(archive, &job->is_held);
    visit_flags(archive, job);
    visit_text(archive, &job->series);
    mu_archive_i64(archive, &job->due_ms);
    if (job->has_options) {
        visit_submitted_options(archive, job);
    }
}

static void
visit_node_id(struct mu_archive *archive, uint32_t *node_id)
{
    mu_archive_u32(archive, node_id);
}

static void
visit_outcome(struct mu_archive *archive, enum mu_job_outcome *outcome)
{
    *outcome =
        (enum mu_job_outcome)mu_archive_enum(archive, *outcome, MU_JOB_OUTCOME_CANCELLED + 1);
}

static void
visit_row_options(struct mu_archive *archive, struct mu_job *job)
{
    mu_archive_bool(archive, &job->is_cpu_declared);
    mu_archive_bool(archive, &job->has_expired);
    mu_archive_u64(archive, &job->unmet);
    for (uint32_t i = 0; i < job->again.count; i++) {
        mu_archive_i64(archive, &job->again.items[i].ready_ms);
        mu_archive_bool(archive, &job->again.items[i].is_fresh);
    }
    for (uint32_t i = 0; i < job->failed.count; i++) {
        visit_outcome(archive, &job->failed.items[i].outcome);
    }
}

static void
visit_finished_run(struct mu_archive *archive, struct mu_job_end *end)
{
    mu_archive_u64(archive, &end->number);
    mu_archive_u64(archive, &end->job);
    mu_archive_u32(archive, &end->part);
    mu_archive_u32(archive, &end->node_id);
    mu_archive_u32(archive, &end->tries);
    end->how = (enum mu_job_end_cause)mu_archive_enum(archive, end->how, MU_JOB_LOST + 1);
    mu_archive_i32(archive, &end->rc);
    mu_archive_bool(archive, &end->is_final);
    mu_archive_i64(archive, &end->granted_ms);
    mu_archive_i64(archive, &end->ended_ms);
    visit_text(archive, &end->text);
}

static void
visit_decisive_end(struct mu_archive *archive, struct mu_job *job)
{
    bool is_present = job->decisive_end != NULL;

    mu_archive_bool(archive, &is_present);
    if (is_present && !job->decisive_end) {
        job->decisive_end = mu_arena_new(archive->arena, struct mu_job_end, 1);
    }
    if (is_present) {
        visit_finished_run(archive, job->decisive_end);
    }
}

static void
visit_job(struct mu_archive *archive, struct mu_job *job)
{
    mu_archive_u64(archive, &job->id);
    visit_submission(archive, job);
    mu_archive_u64(archive, &job->incarnation);
    mu_archive_u64(archive, &job->request);
    mu_archive_i64(archive, &job->submitted_ms);
    mu_archive_u32(archive, &job->next);
    visit_ranges(archive, &job->again);
    visit_ranges(archive, &job->failed);
    mu_archive_u32(archive, &job->counts.ok);
    mu_archive_u32(archive, &job->counts.failed);
    mu_archive_u32(archive, &job->counts.lost);
    mu_archive_u32(archive, &job->counts.cancelled);
    mu_archive_u32(archive, &job->running);
    mu_archive_i64(archive, &job->ended_ms);
    if (job->has_options) {
        visit_row_options(archive, job);
    }
    if (job->kind != MU_JOB_KIND_ARRAY) {
        visit_decisive_end(archive, job);
    }
}

static void
visit_run(struct mu_archive *archive, struct mu_job_run *run)
{
    mu_archive_u64(archive, &run->number);
    mu_archive_u64(archive, &run->job);
    mu_archive_u32(archive, &run->part);
    mu_archive_u32(archive, &run->tries);
    mu_archive_u32(archive, &run->losses);
    mu_archive_u32(archive, &run->node_id);
    mu_archive_u64(archive, &run->life);
    mu_archive_i64(archive, &run->granted_ms);
    run->stop = (enum mu_job_stop)mu_archive_enum(archive, run->stop, MU_JOB_STOP_ROOM + 1);
}

/* A series with options has an empty name in front of its own. Release 0.2 cannot read a
 * table with such a series, because its bytes no longer add up. */
static void
visit_series(struct mu_archive *archive, struct mu_job_series *series)
{
    const char *first;

    series->calendar = series->calendar ? series->calendar : "";
    first =
        series->next_due_ms != 0 || *series->calendar || series->last_job != 0 ? "" : series->name;
    visit_text(archive, &first);
    if (*first) {
        series->name = first;
        mu_archive_i64(archive, &series->newest_due_ms);
        return;
    }
    visit_text(archive, &series->name);
    mu_archive_i64(archive, &series->newest_due_ms);
    mu_archive_i64(archive, &series->next_due_ms);
    visit_text(archive, &series->calendar);
    mu_archive_u64(archive, &series->last_job);
    visit_outcome(archive, &series->last_outcome);
    mu_archive_i32(archive, &series->last_status);
    mu_archive_i64(archive, &series->last_ended_ms);
    mu_archive_i64(archive, &series->last_success_ms);
}

static bool
ranges_are_valid(const struct mu_job_ranges *ranges, uint32_t next)
{
    uint32_t free_from = 1;

    for (uint32_t i = 0; i < ranges->count; i++) {
        const struct mu_job_range *at = &ranges->items[i];

        if (at->count == 0 || at->first < free_from || at->first >= next ||
            at->count > next - at->first) {
            return false;
        }
        free_from = at->first + at->count;
    }
    return true;
}

/* A retry subtracts the outcomes of ranges from the counts. */
static bool
outcomes_are_valid(const struct mu_job *job)
{
    uint64_t sums[MU_JOB_OUTCOME_CANCELLED + 1] = {0};

    for (uint32_t i = 0; i < job->failed.count; i++) {
        sums[job->failed.items[i].outcome] += job->failed.items[i].count;
    }
    return sums[MU_JOB_OUTCOME_OK] == 0 && sums[MU_JOB_OUTCOME_FAILED] <= job->counts.failed &&
           sums[MU_JOB_OUTCOME_LOST] <= job->counts.lost &&
           sums[MU_JOB_OUTCOME_CANCELLED] <= job->counts.cancelled;
}

/* All tasks start together, and succeed together. */
static bool
wide_job_is_valid(const struct mu_job *job)
{
    return job->parts <= MU_NODES_COUNT_MAX && (job->next == 1 || job->next == job->parts + 1) &&
           (job->counts.ok == 0 || job->counts.ok == job->parts);
}

/* Checks, by the counts, that each task is in exactly one state. */
static bool
job_is_valid(const struct mu_job *job)
{
    const struct mu_job_counts *counts = &job->counts;
    uint64_t ended = (uint64_t)counts->failed + counts->lost + counts->cancelled;

    return job->parts >= 1 && job->parts <= MU_JOB_PARTS_MAX && job->next >= 1 &&
           job->next <= job->parts + 1 && ranges_are_valid(&job->again, job->next) &&
           ranges_are_valid(&job->failed, job->next) &&
           mu_job_ranges_count_tasks(&job->failed) == ended &&
           (uint64_t)job->next - 1 ==
               ended + counts->ok + job->running + mu_job_ranges_count_tasks(&job->again) &&
           job->needs_count <= MU_JOB_NEEDS_MAX && job->retry_delay_ms >= 0 &&
           outcomes_are_valid(job) && (job->kind != MU_JOB_KIND_WIDE || wide_job_is_valid(job)) &&
           (job->ended_ms == 0 || (job->running == 0 && mu_job_count_waiting_tasks(job) == 0));
}

static bool
jobs_are_valid(const struct mu_jobs *jobs)
{
    uint64_t running = 0;

    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        const struct mu_job *job = &jobs->jobs[i];

        if (job->id >= jobs->next_job || (i > 0 && jobs->jobs[i - 1].id >= job->id) ||
            !job_is_valid(job)) {
            return false;
        }
        running += job->running;
    }
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];
        const struct mu_job *job = mu_job_table_find(jobs, run->job);

        if (run->number >= jobs->next_run || (i > 0 && jobs->runs[i - 1].number >= run->number) ||
            !job || job->running == 0 || run->part < 1 || run->part >= job->next ||
            run->tries < 1) {
            return false;
        }
    }
    return running == jobs->runs_count;
}

void
mu_job_table_visit(struct mu_archive *archive, struct mu_jobs *jobs)
{
    mu_archive_u64(archive, &jobs->decided);
    mu_archive_u64(archive, &jobs->next_job);
    mu_archive_u64(archive, &jobs->next_run);
    MU_ARCHIVE_ROWS(archive, jobs->jobs, jobs->jobs_count, jobs->jobs_capacity, visit_job);
    MU_ARCHIVE_ROWS(archive, jobs->runs, jobs->runs_count, jobs->runs_capacity, visit_run);
    MU_ARCHIVE_ROWS(archive, jobs->ends, jobs->ends_count, jobs->ends_capacity, visit_finished_run);
    MU_ARCHIVE_ROWS(archive, jobs->series, jobs->series_count, jobs->series_capacity, visit_series);
    if (archive->reader && (archive->reader->has_failed || !jobs_are_valid(jobs))) {
        archive->reader->has_failed = true;
        mu_job_table_init(jobs);
    }
    if (archive->reader) {
        jobs->update = (struct mu_update){0}; /* It follows only where there is one. */
        jobs->procedures = (struct mu_procedures){0};
        mu_job_table_recompute_totals(jobs, archive->arena);
    }
}

static void
visit_refusing_nodes(struct mu_archive *archive, struct mu_job *job)
{
    MU_ARCHIVE_ROWS(archive, job->refused, job->refused_count, job->refused_capacity,
                    visit_node_id);
}

void
mu_job_table_visit_refusing_nodes(struct mu_archive *archive, struct mu_jobs *jobs)
{
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        visit_refusing_nodes(archive, &jobs->jobs[i]);
    }
}

static bool
is_digest_set(struct mu_digest digest)
{
    return digest.high != 0 || digest.low != 0;
}

static void
visit_digest(struct mu_archive *archive, struct mu_digest *digest)
{
    mu_archive_u64(archive, &digest->high);
    mu_archive_u64(archive, &digest->low);
}

void
mu_job_table_visit_digests(struct mu_archive *archive, struct mu_jobs *jobs)
{
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        visit_digest(archive, &jobs->jobs[i].digest);
    }
    for (uint32_t i = 0; i < jobs->ends_count; i++) {
        visit_digest(archive, &jobs->ends[i].digest);
    }
}

static struct mu_digest
writer_digest_and_reset(struct mu_writer *writer)
{
    struct mu_digest digest = mu_digest_of(writer->data, writer->size);

    writer->size = 0;
    return digest;
}

struct mu_digest
mu_job_table_digest(const struct mu_jobs *jobs, struct mu_arena *scratch)
{
    struct mu_jobs rest = *jobs;
    struct mu_digest digest = {0};
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};

    mu_writer_init(&writer, scratch);
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        struct mu_job *job = &jobs->jobs[i];

        if (!is_digest_set(job->digest)) {
            visit_job(&archive, job);
            visit_refusing_nodes(&archive, job);
            job->digest = writer_digest_and_reset(&writer);
        }
        digest = mu_digest_join(digest, job->digest);
    }
    for (uint32_t i = 0; i < jobs->ends_count; i++) {
        struct mu_job_end *end = &jobs->ends[i];

        if (!is_digest_set(end->digest)) {
            visit_finished_run(&archive, end);
            end->digest = writer_digest_and_reset(&writer);
        }
        digest = mu_digest_join(digest, end->digest);
    }
    rest.jobs_count = 0;
    rest.ends_count = 0;
    mu_job_table_visit(&archive, &rest);
    if (mu_procedure_has_record(&rest)) {
        mu_procedure_visit(&archive, &rest);
    }
    return mu_digest_join(digest, writer_digest_and_reset(&writer));
}

static void
visit_submit_entry(struct mu_archive *archive, struct mu_job_entry *entry)
{
    visit_submission(archive, &entry->job);
    entry->has_options = entry->job.has_options;
    if (entry->has_options) {
        mu_archive_bool(archive, &entry->is_limited);
        mu_archive_i64(archive, &entry->next_due_ms);
        visit_text(archive, &entry->calendar);
    }
}

static void
visit_task_span(struct mu_archive *archive, struct mu_job_span *span)
{
    mu_archive_u32(archive, &span->first);
    mu_archive_u32(archive, &span->last);
    mu_archive_u32(archive, &span->step);
}

/* A word with options is written as if it were one of four more words. RERUN, which always
 * has options, follows them. */
static void
visit_control(struct mu_archive *archive, struct mu_job_entry *entry)
{
    enum { WORDS = MU_JOB_RETRY + 1 };
    unsigned value = entry->word + (entry->has_options || entry->word == MU_JOB_RERUN ? WORDS : 0U);
    uint32_t ignored;

    value = mu_archive_enum(archive, value, WORDS + MU_JOB_RERUN + 1);
    entry->word = (enum mu_job_control)(value < WORDS ? value : value - WORDS);
    entry->has_options = value >= WORDS;
    if (entry->has_options) {
        mu_archive_bool(archive, &entry->is_limited);
        MU_ARCHIVE_ROWS(archive, entry->spans, entry->spans_count, ignored, visit_task_span);
        (void)ignored; /* They never change. */
    }
}

/* An older release would accept a gated record and then apply it differently, so its action is
 * written as one that the release cannot decode. */
static void
visit_procedure_entry(struct mu_archive *archive, struct mu_job_entry *entry)
{
    enum { ACTIONS = MU_UPDATE_STEP + 1 };
    unsigned value = entry->action;

    if (archive->writer && mu_procedure_needs_feature_level(entry)) {
        value += mu_procedure_is_drain_entry(entry) ? 2U * ACTIONS : ACTIONS;
    }
    entry->has_options = true;
    entry->action = (enum mu_update_action)(mu_archive_enum(archive, value, 3 * ACTIONS) % ACTIONS);
    mu_archive_span(archive, &entry->update);
}

static void
visit_host(struct mu_archive *archive, struct mu_job_host *host)
{
    mu_archive_u32(archive, &host->node_id);
    mu_archive_u64(archive, &host->life);
}

void
mu_job_entry_visit(struct mu_archive *archive, struct mu_job_entry *entry)
{
    entry->type =
        (enum mu_job_entry_type)mu_archive_enum(archive, entry->type, MU_JOB_ENTRY_TYPES_COUNT);
    mu_archive_u64(archive, &entry->incarnation);
    mu_archive_u64(archive, &entry->request);
    mu_archive_i64(archive, &entry->wall_ms);
    if (entry->type == MU_JOB_ENTRY_SUBMIT) {
        visit_submit_entry(archive, entry);
        return;
    }
    if (entry->type == MU_JOB_ENTRY_UPDATE || entry->type == MU_JOB_ENTRY_PROCEDURE) {
        visit_procedure_entry(archive, entry);
        return;
    }
    mu_archive_u64(archive, &entry->id);
    if (entry->type == MU_JOB_ENTRY_GRANT_WIDE) {
        uint32_t ignored;

        MU_ARCHIVE_ROWS(archive, entry->hosts, entry->hosts_count, ignored, visit_host);
        (void)ignored; /* They never change. */
        return;
    }
    mu_archive_u32(archive, &entry->part);
    visit_control(archive, entry);
    visit_text(archive, &entry->user);
    mu_archive_u64(archive, &entry->number);
    mu_archive_u32(archive, &entry->node_id);
    mu_archive_u64(archive, &entry->life);
    entry->stop = (enum mu_job_stop)mu_archive_enum(archive, entry->stop, MU_JOB_STOP_ROOM + 1);
    entry->how = (enum mu_job_end_cause)mu_archive_enum(archive, entry->how, MU_JOB_LOST + 1);
    mu_archive_i32(archive, &entry->rc);
    visit_text(archive, &entry->text);
    if (entry->type == MU_JOB_ENTRY_REMOVE_SERIES) {
        mu_archive_i64(archive, &entry->due_ms);
    }
}
