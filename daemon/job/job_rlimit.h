/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_RLIMIT_H
#define MU_DAEMON_JOB_JOB_RLIMIT_H

/* Job rlimit: keeps the resource limits of the daemon for a job, unless limits.conf(5) sets them.
 *
 * Debian's pam_limits resets every limit that is not configured to that of process 1, and open
 * files to at most 1024. A limit is restored only if it has that value and no entry for the user
 * names it. No limit is ever lowered here. */

#include "daemon/job/job_session.h"

/* Raises the limits of 'session' that PAM has merely reset. 'before' has all former limits. */
void mu_job_rlimit_restore(struct mu_job_session *session, const struct rlimit *before);

#endif /* MU_DAEMON_JOB_JOB_RLIMIT_H */
