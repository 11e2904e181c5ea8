/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api_job_cache.h"

#include <string.h>

/* Far above MU_JOB_RESULTS_RUNS_MAX runs and the description of a job. */
#define ARENA_SIZE_MAX ((size_t)256 << 20)

static struct mu_job_results
results_without_runs(const struct mu_job_results *results)
{
    struct mu_job_results copy = *results;

    memset(&copy.ends, 0, sizeof(copy.ends));
    copy.ends_total = 0;
    return copy;
}

static void
entry_clear(struct mu_api_job_cache_entry *entry)
{
    if (entry->query.id != 0) {
        mu_arena_done(&entry->arena);
        entry->query.id = 0;
    }
}

void
mu_api_job_cache_add(struct mu_api_job_cache *cache, const struct mu_job_search *search)
{
    const struct mu_job_results_query *query = &search->query;
    const struct mu_job_results *found =
        mu_job_results_find(&search->list, query->id, query->submitted_ms);
    struct mu_api_job_cache_entry *entry = &cache->entries[cache->next];

    if (query->is_page || query->first == query->last || !found) {
        return;
    }
    cache->next = (cache->next + 1) % MU_API_JOB_CACHE_SIZE;
    entry_clear(entry);
    mu_arena_init(&entry->arena, ARENA_SIZE_MAX);
    entry->query = *query;
    entry->results = results_without_runs(found);
    entry->results.summary = mu_arena_strdup(&entry->arena, found->summary);
    entry->results.details = mu_arena_strdup(&entry->arena, found->details);
    for (size_t i = 0; i < found->ends.count && i < MU_JOB_RESULTS_RUNS_MAX; i++) {
        struct mu_job_end *end = mu_vec_add(&entry->arena, &entry->results.ends);

        *end = found->ends.items[i];
        end->text = ""; /* Only the node of the run is needed. */
    }
}

bool
mu_api_job_cache_find(const struct mu_api_job_cache *cache,
                      const struct mu_job_results_query *query, uint64_t number,
                      struct mu_arena *arena, struct mu_job_results_list *list)
{
    for (size_t k = 0; k < MU_API_JOB_CACHE_SIZE; k++) {
        const struct mu_api_job_cache_entry *entry = &cache->entries[k];

        if (entry->query.id != query->id || entry->query.submitted_ms != query->submitted_ms ||
            (query->submitted_ms == 0 && entry->results.ended_ms == 0)) {
            continue;
        }
        for (size_t i = 0; i < entry->results.ends.count; i++) {
            const struct mu_job_end *end = &entry->results.ends.items[i];

            if (end->number == number && end->part == query->first) {
                struct mu_job_results *results = mu_vec_add(arena, &list->jobs);

                *results = results_without_runs(&entry->results);
                *mu_vec_add(arena, &results->ends) = *end;
                return true;
            }
        }
    }
    return false;
}

void
mu_api_job_cache_done(struct mu_api_job_cache *cache)
{
    for (size_t i = 0; i < MU_API_JOB_CACHE_SIZE; i++) {
        entry_clear(&cache->entries[i]);
    }
}
