/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_POOL_H
#define MU_DAEMON_JOB_JOB_POOL_H

/* Job pool: starts supervisors, and reuses each for the further tasks of its job.
 *
 * A supervisor executes one run at a time; see job_serve.h. The pool never blocks on one, and
 * never kills one. */

#include <stdint.h>

#include "base/attr.h"
#include "base/span.h"
#include "sys/loop.h"

struct mu_job_supervisor;

/* The supervisor has replied or exited, and must not be used for this run again. 'error' is a
 * negative errno if it could not write the record. Called from the loop. */
typedef void mu_job_pool_function(void *run, int error);

/* The owner sets the first four members and zeroes the others. The strings are borrowed. */
struct mu_job_pool {
    struct mu_loop *loop;
    const char *program;
    const char *directory;
    mu_job_pool_function *function;
    struct mu_job_supervisor *first;
    int64_t warned_ms; /* When a missing scope was last logged. */
};

/* Passes an encoded order of 'job' to a supervisor. 0 or negative errno. */
MU_NODISCARD int mu_job_pool_start_run(struct mu_job_pool *pool, uint64_t job, struct mu_span order,
                                       void *run, struct mu_job_supervisor **ret_supervisor);

/* Asks the supervisor to stop its run. */
void mu_job_pool_stop_run(struct mu_job_supervisor *supervisor);

/* Lets the supervisor complete its run and exit, without a call of the function. */
void mu_job_pool_detach_supervisor(struct mu_job_supervisor *supervisor);

/* Abandons all supervisors. */
void mu_job_pool_done(struct mu_job_pool *pool);

#endif /* MU_DAEMON_JOB_JOB_POOL_H */
