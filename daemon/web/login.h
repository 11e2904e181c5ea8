/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_LOGIN_H
#define MU_DAEMON_WEB_LOGIN_H

/* Login: reads and answers the frames of the login socket; see login_main.c.
 *
 * The functions block, and the caller sets their deadline. A process reads one frame at a time. */

#include "daemon/web/account.h"
#include "daemon/web/nonce.h"

enum { MU_WEB_LOGIN_REQUEST_S = 700 }; /* For one request, a move of ten minutes among them. */

/* Answers the frame with the name and the password. Returns 0 or a negative errno. */
MU_NODISCARD int mu_web_login_authenticate(int connection, struct mu_web_account *account);

/* Returns the socket of the next request, -1 if none has arrived for a while, or -ECONNRESET. */
int mu_web_login_receive_socket(int connection);

/* Answers the one request on that socket. Returns an exit status. */
int mu_web_login_serve_request(int fd, struct mu_web_nonces *nonces);

#endif /* MU_DAEMON_WEB_LOGIN_H */
