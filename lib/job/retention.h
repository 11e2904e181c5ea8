/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_RETENTION_H
#define MU_JOB_RETENTION_H

/* Retention: chooses what to delete of the data that a node keeps about jobs.
 *
 * Invariant: space is taken only from the account that holds the most. An account that stays
 * within an equal share therefore loses nothing. */

#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"

enum { MU_JOB_RETENTION_S = 7 * 86400 };

struct mu_job_kept {
    uint64_t id; /* The caller's. */
    uint64_t account;
    int64_t changed_s;
    int64_t size;
};

/* Calls 'evict' for the oldest items of the largest accounts until the others take at most
 * 'size_max'. Reorders 'items'. */
struct mu_job_eviction {
    int64_t size_max;
    void (*evict)(void *user, const struct mu_job_kept *item);
    void *user;
};
void mu_job_retention_apply(struct mu_job_kept *items, size_t count,
                            const struct mu_job_eviction *eviction, struct mu_arena *scratch);

#endif /* MU_JOB_RETENTION_H */
