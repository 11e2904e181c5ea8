/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/results.h"

#include <stdlib.h>
#include <string.h>

enum { FAILURES_COUNT_MAX = MU_JOB_RESULTS_RUNS_MAX / 2 };

static struct mu_digest
name_digest(const char *name)
{
    return mu_digest_of(name, strlen(name));
}

uint64_t
mu_job_results_hash_owner(const char *user)
{
    return name_digest(user).low;
}

struct mu_job_results
mu_job_results_make_empty(const struct mu_job *job)
{
    struct mu_digest user = name_digest(job->user);

    /* Root's schedules, arrays and single jobs must not evict each other either. */
    return (struct mu_job_results){.id = job->id,
                                   .submitted_ms = job->submitted_ms,
                                   .owner = user.low,
                                   .account = mu_digest_join(user, name_digest(job->series)).low ^
                                              (job->parts > 1 ? 1 : 0),
                                   .first_index = mu_job_task_index(job, 1),
                                   .index_step = job->index_step > 0 ? job->index_step : 1,
                                   .tasks = job->parts};
}

struct mu_job_results *
mu_job_results_find_or_add(struct mu_job_results_list *list, struct mu_arena *arena,
                           const struct mu_job_results *key)
{
    struct mu_job_results *added;

    for (size_t i = list->jobs.count; i-- > 0;) {
        struct mu_job_results *results = &list->jobs.items[i];

        if (results->id == key->id && results->submitted_ms == key->submitted_ms) {
            return results;
        }
    }
    added = mu_vec_add(arena, &list->jobs);
    *added = *key;
    return added;
}

struct mu_job_results *
mu_job_results_find(const struct mu_job_results_list *list, uint64_t id, int64_t submitted_ms)
{
    struct mu_job_results *found = NULL;

    for (size_t i = 0; i < list->jobs.count; i++) {
        struct mu_job_results *results = &list->jobs.items[i];

        if (results->id == id && (submitted_ms == 0 || results->submitted_ms == submitted_ms) &&
            (!found || results->submitted_ms > found->submitted_ms)) {
            found = results;
        }
    }
    return found;
}

void
mu_job_results_add_run(struct mu_job_results *results, struct mu_arena *arena,
                       const struct mu_job_end *end)
{
    struct mu_job_end *copy = mu_vec_add(arena, &results->ends);

    *copy = *end;
    copy->part = results->first_index + (end->part - 1) * results->index_step;
    copy->text =
        end->text[0] ? mu_arena_strdup(arena, mu_text_clean(arena, end->text, MU_TEXT_LINE)) : "";
}

/* A task on its first try has no earlier runs, unless one was stopped or the task was retried by
 * hand. Those are not worth a search at each poll of "job output --follow". */
static bool
is_first_try(const struct mu_jobs *jobs, const struct mu_job *job, uint32_t part)
{
    for (uint32_t i = 0; job->running > 0 && i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];

        if (run->job == job->id && run->part == part) {
            return run->tries == 1 && run->losses == 0;
        }
    }
    return false;
}

bool
mu_job_results_are_in_table(const struct mu_jobs *jobs, const struct mu_job *job,
                            const struct mu_job_results_query *query)
{
    uint32_t part = query->last == 0 ? 1 : mu_job_task_number_from_index(job, query->last);

    if (job->next == 1 || jobs->ends_count < MU_JOB_ENDS_MAX ||
        jobs->ends[0].ended_ms < job->submitted_ms) {
        return true;
    }
    return query->first == query->last &&
           (part == 0 || part >= job->next || is_first_try(jobs, job, part));
}

/* ---- Selecting ------------------------------------------------------------------------ */

static int
compare_runs(const struct mu_job_end *a, const struct mu_job_end *b)
{
    /* A refused run is repeated as the final one when no other node is left. */
    return a->number != b->number ? (a->number > b->number ? 1 : -1) : a->is_final - b->is_final;
}

static int
compare_tasks(const void *a, const void *b)
{
    const struct mu_job_end *left = a;
    const struct mu_job_end *right = b;

    return left->part != right->part ? (left->part > right->part ? 1 : -1)
                                     : compare_runs(left, right);
}

int
mu_job_results_compare_age(const void *a, const void *b)
{
    const struct mu_job_end *left = *(const struct mu_job_end *const *)a;
    const struct mu_job_end *right = *(const struct mu_job_end *const *)b;

    return left->ended_ms != right->ended_ms ? (left->ended_ms > right->ended_ms ? 1 : -1)
                                             : compare_runs(left, right);
}

static bool
is_newest_run_of_task(const struct mu_job_results *results, size_t i)
{
    return i + 1 == results->ends.count ||
           results->ends.items[i + 1].part != results->ends.items[i].part;
}

static bool
is_success(const struct mu_job_end *end)
{
    return end->how == MU_JOB_EXITED && end->rc == 0;
}

bool
mu_job_end_is_failure(const struct mu_job_end *end)
{
    return end->is_final && !is_success(end) && end->how != MU_JOB_STOPPED &&
           end->how != MU_JOB_LOST;
}

bool
mu_job_results_is_failure(const struct mu_job_results *results, size_t i)
{
    return is_newest_run_of_task(results, i) && mu_job_end_is_failure(&results->ends.items[i]);
}

static uint32_t
index_clamp(const struct mu_job_results *results, uint32_t index)
{
    return index > results->first_index ? index : results->first_index;
}

uint32_t
mu_job_results_count_tasks(const struct mu_job_results *results,
                           const struct mu_job_results_query *query)
{
    uint64_t step = results->index_step;
    uint64_t from = (index_clamp(results, query->first) - results->first_index + step - 1) / step;
    uint64_t to = (index_clamp(results, query->last) - results->first_index) / step + 1;

    to = to < results->tasks ? to : results->tasks;
    return to > from ? (uint32_t)(to - from) : 0;
}

/* Keeps the runs of the selected tasks, each once and in order. */
static void
runs_filter(struct mu_job_results *results, const struct mu_job_results_query *query)
{
    struct mu_job_end *ends = results->ends.items;
    size_t count = 0;

    for (size_t i = 0; i < results->ends.count; i++) {
        if (query->is_page ||
            (ends[i].part >= query->first && ends[i].part <= index_clamp(results, query->last))) {
            ends[count++] = ends[i];
        }
    }
    if (count > 0) {
        qsort(ends, count, sizeof(*ends), compare_tasks);
    }
    results->ends.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (i + 1 == count || compare_tasks(&ends[i], &ends[i + 1]) != 0) {
            ends[results->ends.count++] = ends[i];
        }
    }
}

/* Keeps 'room' runs: the first failures, the newest run of each task if all of those fit, and
 * then the newest runs. A page has room for one failure and nothing else. */
static void
runs_limit(struct mu_job_results *results, const struct mu_job_results_query *query,
           struct mu_arena *scratch)
{
    size_t count = results->ends.count;
    struct mu_job_end *ends = results->ends.items;
    const struct mu_job_end **by_age = mu_arena_new(scratch, const struct mu_job_end *, count);
    bool *is_kept = mu_arena_new(scratch, bool, count);
    bool has_few_tasks =
        !query->is_page && mu_job_results_count_tasks(results, query) <= MU_JOB_RESULTS_RUNS_MAX;
    size_t failures = query->is_page ? 1 : FAILURES_COUNT_MAX;
    size_t kept = 0;

    for (size_t i = 0; i < count; i++) {
        by_age[i] = &ends[i];
    }
    qsort((void *)by_age, count, sizeof(const struct mu_job_end *), mu_job_results_compare_age);
    for (size_t i = 0; i < count; i++) {
        size_t at = (size_t)(by_age[i] - ends);

        is_kept[at] = has_few_tasks ? is_newest_run_of_task(results, at)
                                    : kept < failures && mu_job_results_is_failure(results, at);
        kept += is_kept[at] ? 1 : 0;
    }
    for (size_t i = count; i-- > 0 && !query->is_page && kept < MU_JOB_RESULTS_RUNS_MAX;) {
        size_t at = (size_t)(by_age[i] - ends);

        kept += is_kept[at] ? 0 : 1;
        is_kept[at] = true;
    }
    results->ends.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (is_kept[i]) {
            ends[results->ends.count++] = ends[i];
        }
    }
}

uint32_t
mu_job_results_filter_runs(struct mu_job_results *results, const struct mu_job_results_query *query,
                           struct mu_arena *scratch)
{
    uint32_t successes = 0;

    runs_filter(results, query);
    for (size_t i = 0; i < results->ends.count; i++) {
        successes +=
            is_newest_run_of_task(results, i) && is_success(&results->ends.items[i]) ? 1 : 0;
    }
    if (results->ends.count > results->ends_total) {
        results->ends_total = (uint32_t)results->ends.count;
    }
    if (results->ends.count > (query->is_page ? 0 : MU_JOB_RESULTS_RUNS_MAX)) {
        runs_limit(results, query, scratch);
    }
    if (query->is_page) {
        results->ends_total = 0;
        results->details = "";
    }
    return successes;
}

uint64_t
mu_job_results_page_start(const struct mu_job_results_query *query)
{
    return query->id > MU_JOB_RESULTS_PAGE_SIZE ? query->id - MU_JOB_RESULTS_PAGE_SIZE + 1 : 1;
}
