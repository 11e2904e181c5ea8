/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_SESSION_H
#define MU_DAEMON_WEB_SESSION_H

/* Session: tracks the users who are logged in, and sends requests in their name.
 *
 * Each has a process of their own behind the login socket (login.h). It ends with the
 * session, and the session with it. Functions may be called from any thread.
 *
 * Invariant: a bounded number of sessions, none longer than half a day nor silent for
 * longer than half an hour. No user can take all of them from the others. */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"

enum { MU_WEB_SESSIONS_SECRET_SIZE = 48 };

struct mu_web_sessions;

/* A copy of the identity of a logged-in user. */
struct mu_web_user {
    char secret[MU_WEB_SESSIONS_SECRET_SIZE]; /* Identifies the session. */
    char guard[MU_WEB_SESSIONS_SECRET_SIZE];  /* Is sent only at login; a POST with the
                                               cookie must repeat it. */
    char name[64];
};

/* 'socket' is where logins are taken. Null when there is no memory. */
struct mu_web_sessions *mu_web_sessions_new(const char *socket);

/* Begins a session for {"user": ..., "password": ..., "from": ...}. 0, -EACCES, or
 * another negative errno, with a message. */
MU_NODISCARD int mu_web_sessions_log_in(struct mu_web_sessions *session_table,
                                        const json_t *request, struct mu_web_user *ret_user,
                                        struct mu_errbuf *err);

/* Finds the user whose session has 'secret'. */
MU_NODISCARD bool mu_web_sessions_find(struct mu_web_sessions *session_table, const char *secret,
                                       struct mu_web_user *ret_user);

/* Has the session's process execute 'request'. It and '*ret_answer', which is on the heap, are JSON
 * text. 0 or negative errno, with a message. */
MU_NODISCARD int mu_web_sessions_request(struct mu_web_sessions *session_table,
                                         const struct mu_web_user *web_user, const char *request,
                                         char **ret_answer, struct mu_errbuf *err);

/* Closes the user's session. */
void mu_web_sessions_log_out(struct mu_web_sessions *session_table,
                             const struct mu_web_user *web_user);

#endif /* MU_DAEMON_WEB_SESSION_H */
