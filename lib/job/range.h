/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_RANGE_H
#define MU_JOB_RANGE_H

/* Ranges: sets of parts that cost nothing while parts that are alike lie side by
 * side. Always sorted, without overlap, and never empty ones. */

#include "job/job.h"

/* Adds parts of which none is in 'ranges' yet. */
void mu_job_ranges_add_tasks(struct mu_job_ranges *ranges, struct mu_arena *arena,
                             struct mu_job_range parts);

/* Removes 'part' and returns what is known of it; a count of 0: it is not there. */
struct mu_job_range mu_job_ranges_remove_task(struct mu_job_ranges *ranges, struct mu_arena *arena,
                                              uint32_t part);

/* Adds all of 'more', of which none is in 'ranges' yet, in linear time. */
void mu_job_ranges_merge(struct mu_job_ranges *ranges, struct mu_arena *arena,
                         const struct mu_job_ranges *more);

/* Returns the parts of 'ranges' for which 'is_selected[part]' equals 'value', on 'arena'. */
struct mu_job_ranges mu_job_ranges_select(const struct mu_job_ranges *ranges,
                                          struct mu_arena *arena, const bool *is_selected,
                                          bool value);

/* How many parts there are. */
uint32_t mu_job_ranges_count_tasks(const struct mu_job_ranges *ranges);

#endif /* MU_JOB_RANGE_H */
