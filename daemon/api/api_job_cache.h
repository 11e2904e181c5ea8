/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_JOB_CACHE_H
#define MU_DAEMON_API_API_JOB_CACHE_H

/* Api job cache: keeps the runs that the last searches for ranges of tasks have found.
 *
 * A client that lists runs and then reads the output of each would otherwise cause one search of
 * all archives for each task.
 *
 * Invariants: only a run that is named by its number is looked up, and a finished run never
 * changes, so no entry becomes stale. The caller authorizes the result like that of a search. */

#include "daemon/job/job_lookup.h"

enum { MU_API_JOB_CACHE_SIZE = 4 }; /* So many clients can read at once without a miss. */

struct mu_api_job_cache_entry {
    struct mu_job_results_query query; /* Its ID is 0 while the entry is unused. */
    struct mu_job_results results;
    struct mu_arena arena;
};

/* All zeros is an empty cache. */
struct mu_api_job_cache {
    struct mu_api_job_cache_entry entries[MU_API_JOB_CACHE_SIZE];
    unsigned next; /* The entry to replace. */
};

/* Copies the answer of 'search' if it is about several tasks of one job. */
void mu_api_job_cache_add(struct mu_api_job_cache *cache, const struct mu_job_search *search);

/* If run 'number' of the task 'query->first' is cached, adds its job with only that run to 'list'
 * on 'arena', and returns true. The strings are valid until the cache changes. */
bool mu_api_job_cache_find(const struct mu_api_job_cache *cache,
                           const struct mu_job_results_query *query, uint64_t number,
                           struct mu_arena *arena, struct mu_job_results_list *list);

void mu_api_job_cache_done(struct mu_api_job_cache *cache);

#endif /* MU_DAEMON_API_API_JOB_CACHE_H */
