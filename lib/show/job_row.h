/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_JOB_ROW_H
#define MU_SHOW_JOB_ROW_H

/* Job row: renders one job as JSON, from the job table or from archived results.
 *
 * A finished job is archived as its JSON, so it looks the same after the table has dropped it,
 * and neither its script nor the values of its environment are kept. Tasks are named by the
 * user's indexes. All functions return new references. */

#include <jansson.h>
#include <stdbool.h>

#include "job/results.h"
#include "replica/state.h"

/* 'text' as one line that is safe to show; null if it is empty. */
json_t *mu_show_job_sanitize_text(const char *text, struct mu_arena *scratch);

/* The fields that a list has; with 'has_details', all fields. "reason" and "runs" are empty. */
json_t *mu_show_job_row(const struct mu_job *job, bool has_details, struct mu_arena *scratch);

/* Sets the outcome in 'results' from the finished 'job'. */
void mu_show_job_store_row(struct mu_job_results *results, const struct mu_job *job,
                           struct mu_arena *arena);

/* Returns the row that was stored, or null if there is none. */
json_t *mu_show_job_load_row(const struct mu_job_results *results);

/* Removes the fields that only the owner and root may see. */
void mu_show_job_redact(json_t *row);

/* One finished run; its 'part' is the index of the task. */
json_t *mu_show_job_finished_run(const struct mu_state *state, const struct mu_job_end *end,
                                 struct mu_arena *scratch);

/* Returns the run that failed first among those whose task still counts as failed in 'row'; or
 * null. 'results' are after mu_job_results_filter_runs(). */
const struct mu_job_end *mu_show_job_find_first_failure(const json_t *row,
                                                        const struct mu_job_results *results);

/* Adds the fields "constraint" and "exclude", unless the filter is empty. */
void mu_show_job_add_filter(json_t *object, const struct mu_job_filter *filter,
                            struct mu_arena *scratch);

#endif /* MU_SHOW_JOB_ROW_H */
