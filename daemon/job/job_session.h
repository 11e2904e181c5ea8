/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_SESSION_H
#define MU_DAEMON_JOB_JOB_SESSION_H

/* Job session: looks up the user of a job, checks the account and opens a PAM session.
 *
 * The PAM service is "muster-job". If it has no file, a built-in stack of pam_unix, pam_keyinit
 * and pam_limits applies. A supervisor that is not root cannot switch users, and does not use PAM.
 * Calls can block on the name service, so the caller sets a deadline. */

#include <stdbool.h>
#include <sys/resource.h>
#include <sys/types.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "job/spec.h"

struct pam_handle;

struct mu_job_session {
    uid_t uid;
    gid_t gid;
    gid_t *groups;
    int groups_count;
    const char *name;
    const char *home;
    const char *shell;
    char **environment; /* What PAM modules have set; null-terminated, or null. */
    /* The session's limits are for the commands. The supervisor keeps its own if it can. */
    struct rlimit limits[RLIM_NLIMITS];
    bool is_limit_changed[RLIM_NLIMITS];
    int niceness;
    bool is_supervisor_timed; /* The limit of CPU time stays in force for the supervisor. */
    struct pam_handle *pam;
    bool is_open;
};

/* Opens the session; its strings are on 'arena'. False if the job cannot run as its user. */
MU_NODISCARD bool mu_job_session_open(struct mu_job_session *session,
                                      const struct mu_job_order *order, struct mu_arena *arena,
                                      struct mu_errbuf *err);

/* Repeats the account check. False if the account may no longer be used. */
MU_NODISCARD bool mu_job_session_check_account(struct mu_job_session *session, const char *node,
                                               struct mu_errbuf *err);

/* Accepts a session that is zeroed or has failed to open. */
void mu_job_session_close(struct mu_job_session *session);

#endif /* MU_DAEMON_JOB_JOB_SESSION_H */
