/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_WATCH_H
#define MU_DAEMON_JOB_JOB_WATCH_H

/* Job watch: supervises one run until none of its processes is left.
 *
 * Keeps the output, enforces the time limit, and terminates the run on request. The caller is a
 * subreaper and has no other children, so the run is over exactly when it has no child. */

#include "daemon/job/job_record.h"
#include "job/spec.h"
#include "sys/exec_tree.h"

struct mu_job_watch {
    const struct mu_job_order *order;
    struct mu_job_record *record;
    struct mu_exec_tree tree;   /* Its leader is negative if the command could not be started. */
    int output_fd;              /* A non-blocking pipe. */
    int signal_fd;              /* For SIGCHLD, SIGTERM and SIGURG. */
    int daemon_fd;              /* A message asks to stop the run. Negative if there is none. */
    bool (*may_continue)(void); /* Called each second. False ends the run with SIGTERM. */
};

/* Sets 'how' and 'rc' of 'result' if the run has a leader. */
void mu_job_watch_run(const struct mu_job_watch *watch, struct mu_job_result *result);

#endif /* MU_DAEMON_JOB_JOB_WATCH_H */
