/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_RUN_H
#define MU_DAEMON_JOB_JOB_RUN_H

/* Job run: how did this node's runs of jobs end?
 *
 * Each run has a folder that is named by its number: the order, what the command prints,
 * and the result. A small parent (job_parent.c) does the work there; it outlives this
 * daemon and whatever befalls it. Nothing is remembered here that is not in the folder,
 * so a new daemon that is asked to begin the same runs finds them as they are:
 *
 *     the order is locked      its parent lives: wait for it
 *     there is a result        it has ended
 *     there is an output       its parent died: whatever is left is killed
 *     none of these            it was never begun
 *
 * Invariant: a number is begun at most once; its end is said until it is taken. */

#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "job/job.h"
#include "job/run_files.h"
#include "job/spec.h"
#include "sys/loop.h"

enum { MU_JOB_RUN_PATH_SIZE = 512 };

struct mu_job_runner;

/* Run 'number' has ended; never said from inside a call. 'result' is borrowed. */
typedef void mu_job_run_function(void *user, uint64_t number,
                                 const struct mu_job_result *result);

struct mu_job_run_config {
    struct mu_loop *loop;
    const char *folder;  /* /var/lib/muster/jobs; made if missing. */
    const char *program; /* muster-job, the parent; null: as installed. */
    mu_job_run_function *function;
    void *user;
};

/* Returns a new runner; 'config' and its strings are copied. 0 or negative errno. */
MU_NODISCARD int mu_job_runner_new(const struct mu_job_run_config *config,
                                   struct mu_job_runner **ret_runner,
                                   struct mu_errbuf *err);

/* Begins a run, or finds out what has become of it. */
void mu_job_run_begin(struct mu_job_runner *runner, const struct mu_job_order *order);

/* Asks it to end: SIGTERM, after 10 seconds SIGKILL, for all of its processes. */
void mu_job_run_stop(struct mu_job_runner *runner, uint64_t number);

/* Everybody knows how it ended. What it printed is kept for seven days, and less when
 * all of it takes more than 1 GiB; see job_tidy.h. */
void mu_job_run_taken(struct mu_job_runner *runner, uint64_t number);

/* Writes the path of the file that holds the output of a run. */
void mu_job_run_output_path(const struct mu_job_runner *runner, uint64_t number,
                            char path[MU_JOB_RUN_PATH_SIZE]);

/* Reads what a run has printed from 'offset' on into 'buffer'. Returns how many bytes,
 * 0 at the end, or negative errno: -ENOENT when nothing is kept here. */
int64_t mu_job_run_output(const struct mu_job_runner *runner, uint64_t number,
                          uint64_t offset, void *buffer, size_t size);

/* Forgets everything. What runs is left alone. Null is accepted. */
void mu_job_runner_free(struct mu_job_runner *runner);

#endif /* MU_DAEMON_JOB_JOB_RUN_H */
