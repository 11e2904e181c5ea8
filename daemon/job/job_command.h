/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_COMMAND_H
#define MU_DAEMON_JOB_JOB_COMMAND_H

/* Job command: launches the command or script of a run as the job's user.
 *
 * The command leads a new session, is killed if its supervisor dies, and inherits nothing from
 * the environment of musterd. That of a wide job or a map is run through muster-task. */

#include <sys/types.h>

#include "base/arena.h"
#include "daemon/job/job_confine.h"
#include "daemon/job/job_session.h"
#include "job/spec.h"

/* Everything is borrowed for the call. */
struct mu_job_command {
    const struct mu_job_order *order;
    const struct mu_job_session *session;
    const struct mu_job_confinement *confinement;
    const char *marker;
    int output_fd; /* Used unless the job names an output file. */
    int report_fd; /* Unless the job is an array; see struct mu_job_report. */
};

/* Returns the process ID; or 0, with the result of the run on 'arena'. A command that cannot be
 * executed has exited with status 126 or 127, as in a shell. */
pid_t mu_job_command_start(const struct mu_job_command *command, struct mu_arena *arena,
                           struct mu_job_result *ret_result);

#endif /* MU_DAEMON_JOB_JOB_COMMAND_H */
