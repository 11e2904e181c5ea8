/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_COUNTS_H
#define MU_SHOW_COUNTS_H

/* Counts: monotonic histograms of the durations of operations, fencing, failovers and plans.
 *
 * Monitoring compares successive scrapes. The counters start with the daemon and name no
 * resource. */

#include <jansson.h>
#include <stdint.h>

#include "job/finish.h"

enum {
    MU_COUNTS_STEPS_COUNT = 12,
    MU_COUNTS_ROWS_COUNT = 32,
};

/* One histogram. */
struct mu_counts_row {
    char kind[16]; /* operation, fencing, failover or plan. */
    char task[24];
    char result[8];                        /* ok or failed. */
    uint64_t steps[MU_COUNTS_STEPS_COUNT]; /* That took at most so long. */
    uint64_t count;
    uint64_t sum_ms;
};

struct mu_counts {
    struct mu_counts_row rows[MU_COUNTS_ROWS_COUNT];
    uint32_t rows_count;
    struct {
        uint64_t count;
        uint64_t sum_ms;
    } jobs[MU_JOB_OUTCOME_CANCELLED + 1]; /* Finished ones, by outcome. */
};

/* Counts the operations and fencings among new notes of the history. */
void mu_counts_add_events(struct mu_counts *counts, const json_t *notes);

/* Counts failovers that have ended. */
void mu_counts_add_failovers(struct mu_counts *counts, const json_t *failovers);

/* Counts the jobs in a list of finishes. */
void mu_counts_add_jobs(struct mu_counts *counts, const struct mu_job_finish *first);

/* Counts the making of one plan. */
void mu_counts_add_plan(struct mu_counts *counts, int64_t ms);

/* Builds the answer: {"steps_ms": [...], "rows": [...], "jobs": {...}}; a new reference. */
json_t *mu_counts_to_json(const struct mu_counts *counts);

#endif /* MU_SHOW_COUNTS_H */
