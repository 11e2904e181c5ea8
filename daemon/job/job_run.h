/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_RUN_H
#define MU_DAEMON_JOB_JOB_RUN_H

/* Job run: starts this node's runs of jobs, and reports how they end.
 *
 * A supervisor (job_parent.c) executes each run and keeps its record (job_record.h). It outlives
 * this daemon. All that matters is in the record, so a new daemon that is asked to start the same
 * runs finds them as they are, also those of release 0.2 (job_directory.h).
 *
 * Invariants: a number is started at most once; its end is reported until it is acknowledged; when
 * its end is reported, none of its processes is left, even if its supervisor was killed. */

#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "job/job.h"
#include "job/run_files.h"
#include "job/spec.h"
#include "sys/loop.h"

enum { MU_JOB_RUN_PATH_SIZE = 512 };

struct mu_job_runner;

/* Run 'number' has ended; never reported from inside a call. 'result' is borrowed. */
typedef void mu_job_run_function(void *user, uint64_t number, const struct mu_job_result *result);

struct mu_job_run_config {
    struct mu_loop *loop;
    const char *folder;  /* /var/lib/muster/jobs; made if missing. */
    const char *program; /* muster-job, the parent; null: as installed. */
    mu_job_run_function *function;
    void *user;
};

/* Returns a new runner; 'config' and its strings are copied. 0 or negative errno. */
MU_NODISCARD int mu_job_runner_new(const struct mu_job_run_config *config,
                                   struct mu_job_runner **ret_runner, struct mu_errbuf *err);

/* Begins a run, or finds out what has become of it. */
void mu_job_run_start(struct mu_job_runner *runner, const struct mu_job_order *order);

/* Returns whether any daemon has started the run, or might have. */
bool mu_job_run_has_started(struct mu_job_runner *runner, uint64_t number);

/* Asks it to end: SIGTERM, after 10 seconds SIGKILL, for all of its processes. */
void mu_job_run_stop(struct mu_job_runner *runner, uint64_t number);

/* Acknowledges that the result is committed. The output is kept for seven days, or less if all
 * output exceeds 1 GiB; see job_tidy.h. */
void mu_job_run_acknowledge_result(struct mu_job_runner *runner, uint64_t number);

/* Writes the path of the file that holds the output of a run; read it with job_record.h. */
void mu_job_run_output_path(const struct mu_job_runner *runner, uint64_t number,
                            char path[MU_JOB_RUN_PATH_SIZE]);

/* Frees the runner without stopping any run. Null is accepted. */
void mu_job_runner_free(struct mu_job_runner *runner);

#endif /* MU_DAEMON_JOB_JOB_RUN_H */
