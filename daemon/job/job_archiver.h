/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_ARCHIVER_H
#define MU_DAEMON_JOB_JOB_ARCHIVER_H

/* Job archiver: feeds this node's job archive, tidies it, and reads it without blocking.
 *
 * Results are collected as batches are applied, and written a few times per second. What the
 * node has learned from its disk or from a state transfer is copied from the job table.
 *
 * Invariants: a read sees all results that were collected before it. Memory is bounded: while
 * the disk is stuck, results are dropped. */

#include "job/results.h"
#include "node/core.h"
#include "sys/loop.h"

struct mu_job_archiver;

/* 'directory' is copied. Returns null and sets errno on failure. */
struct mu_job_archiver *mu_job_archiver_new(struct mu_loop *loop, const struct mu_core *core,
                                            const char *directory);

/* Takes the effect JOBS_APPLIED. */
void mu_job_archiver_add_finished(struct mu_job_archiver *archiver,
                                  const struct mu_effect_jobs_applied *applied);

/* Takes the effect CHANGED. */
void mu_job_archiver_on_state_change(struct mu_job_archiver *archiver);

/* Gets the answer to a query, which is borrowed, and the number of the selected tasks that have
 * succeeded. The answer is null if the archiver is being freed. */
typedef void mu_job_archiver_function(void *user, const char *answer, uint32_t successes);

/* Calls 'function' later, once. Returns false instead if too many reads are pending. */
bool mu_job_archiver_read(struct mu_job_archiver *archiver,
                          const struct mu_job_results_query *query,
                          mu_job_archiver_function *function, void *user);

/* Writes what has been collected. Null is accepted. */
void mu_job_archiver_free(struct mu_job_archiver *archiver);

#endif /* MU_DAEMON_JOB_JOB_ARCHIVER_H */
