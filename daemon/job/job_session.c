/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_session.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <security/pam_appl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/job/job_rlimit.h"
#include "sys/atomic_file.h"

#define SERVICE "muster-job"

/* A module may explain a refusal. It cannot ask anything. */
static char explanation[160];

static int
on_conversation(int count, const struct pam_message **messages, struct pam_response **responses,
                void *user)
{
    (void)user;
    for (int i = 0; i < count; i++) {
        if (messages[i]->msg_style != PAM_ERROR_MSG && messages[i]->msg_style != PAM_TEXT_INFO) {
            return PAM_CONV_ERR;
        }
        mu_text_clean_to(explanation, sizeof(explanation), messages[i]->msg, MU_TEXT_LINE);
    }
    *responses = calloc((size_t)count, sizeof(**responses));
    return *responses ? PAM_SUCCESS : PAM_BUF_ERR;
}

/* The user must have the same uid on all nodes. */
static bool
user_find(struct mu_job_session *session, const struct mu_job_order *order, struct mu_arena *arena,
          struct mu_errbuf *err)
{
    /* Without a name where it was submitted, the number is all there is. */
    const struct passwd *user =
        strncmp(order->user, "uid ", 4) == 0 ? getpwuid(order->spec.uid) : getpwnam(order->user);
    gid_t none = 0;

    if (!user) {
        mu_errbuf_set(err, "user %s is not known on %s", order->user, order->node);
        return false;
    }
    if (user->pw_uid != order->spec.uid) {
        mu_errbuf_set(err,
                      "user %s has uid %u on %s, and %u where the job was submitted; "
                      "use the same uid on all nodes",
                      order->user, (unsigned)user->pw_uid, order->node, (unsigned)order->spec.uid);
        return false;
    }
    session->uid = user->pw_uid;
    session->gid = user->pw_gid;
    session->name = mu_arena_strdup(arena, user->pw_name);
    session->home = mu_arena_strdup(arena, user->pw_dir);
    session->shell = mu_arena_strdup(arena, user->pw_shell[0] ? user->pw_shell : "/bin/sh");
    /* Each call that fails reports how many there are. */
    while (getgrouplist(session->name, session->gid, session->groups ? session->groups : &none,
                        &session->groups_count) < 0) {
        session->groups = mu_arena_new(arena, gid_t, (size_t)session->groups_count);
    }
    return true;
}

/* Without a file, PAM would use the service "other", which sets no limits or denies all. The
 * built-in stack is written to the working directory. */
static int
pam_handle_open(struct mu_job_session *session)
{
    static const struct pam_conv conversation = {.conv = on_conversation};
    static const char stack[] = "account required pam_unix.so broken_shadow\n"
                                "session optional pam_keyinit.so force revoke\n"
                                "session required pam_limits.so\n";
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD, .name = SERVICE, .mode = 0600};

    if (access("/etc/pam.d/" SERVICE, F_OK) == 0 || access("/usr/lib/pam.d/" SERVICE, F_OK) == 0) {
        return pam_start(SERVICE, session->name, &conversation, &session->pam);
    }
    if (access(SERVICE, F_OK) < 0 &&
        mu_atomic_file_replace(&file, (struct mu_span){(const void *)stack, strlen(stack)}) < 0) {
        return PAM_SYSTEM_ERR;
    }
    return pam_start_confdir(SERVICE, session->name, &conversation, ".", &session->pam);
}

bool
mu_job_session_check_account(struct mu_job_session *session, const char *node,
                             struct mu_errbuf *err)
{
    int rc;

    explanation[0] = '\0';
    rc = session->pam ? pam_acct_mgmt(session->pam, 0) : PAM_SUCCESS;
    if (rc != PAM_SUCCESS) {
        mu_errbuf_set(err, "PAM denies the account of user \"%s\" on %s: %s; see \"chage -l %s\"",
                      session->name, node,
                      explanation[0] ? explanation : pam_strerror(session->pam, rc), session->name);
    }
    return rc == PAM_SUCCESS;
}

/* pam_limits applies the limits to the calling process; they are moved to 'session'. */
static int
session_start(struct mu_job_session *session)
{
    struct rlimit before[RLIM_NLIMITS] = {0};
    int niceness = getpriority(PRIO_PROCESS, 0);
    int rc;

    for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
        (void)getrlimit(i, &before[i]);
    }
    rc = pam_open_session(session->pam, PAM_SILENT);
    for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
        session->is_limit_changed[i] =
            getrlimit(i, &session->limits[i]) == 0 &&
            memcmp(&before[i], &session->limits[i], sizeof(before[i])) != 0;
        /* The hard limit stays as high as the commands need. */
        if (before[i].rlim_max < session->limits[i].rlim_max) {
            before[i].rlim_max = session->limits[i].rlim_max;
        }
        if (session->is_limit_changed[i] && setrlimit(i, &before[i]) < 0 && i == RLIMIT_CPU) {
            session->is_supervisor_timed = true;
        }
    }
    mu_job_rlimit_restore(session, before);
    session->niceness = getpriority(PRIO_PROCESS, 0);
    (void)setpriority(PRIO_PROCESS, 0, niceness);
    return rc;
}

bool
mu_job_session_open(struct mu_job_session *session, const struct mu_job_order *order,
                    struct mu_arena *arena, struct mu_errbuf *err)
{
    int rc;

    *session = (struct mu_job_session){0};
    if (!user_find(session, order, arena, err)) {
        return false;
    }
    if (geteuid() != 0) {
        return true;
    }
    rc = pam_handle_open(session);
    if (rc == PAM_SUCCESS) {
        /* The origin that rules of pam_access and pam_time match. */
        (void)pam_set_item(session->pam, PAM_TTY, SERVICE);
        if (!mu_job_session_check_account(session, order->node, err)) {
            return false;
        }
        rc = session_start(session);
    }
    if (rc != PAM_SUCCESS) {
        mu_errbuf_set(err,
                      "cannot open a PAM session for user \"%s\" on %s: %s; "
                      "check /etc/pam.d/" SERVICE,
                      session->name, order->node, pam_strerror(session->pam, rc));
        return false;
    }
    session->is_open = true;
    session->environment = pam_getenvlist(session->pam);
    return true;
}

void
mu_job_session_close(struct mu_job_session *session)
{
    for (char **variable = session->environment; variable && *variable; variable++) {
        free(*variable);
    }
    free((void *)session->environment);
    if (session->pam) {
        (void)pam_end(session->pam,
                      session->is_open ? pam_close_session(session->pam, PAM_SILENT) : PAM_ABORT);
    }
    *session = (struct mu_job_session){0};
}
