/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-web-login: serves one console user, from the password to the end of the session.
 *
 * systemd starts this program for each connection of muster-web to its socket. It authenticates the
 * user, and stays root only to check the account again. Each request is read and served by a child
 * that runs as the user: musterd gets its socket credentials, so that groups, ACLs and the record
 * of changes apply as on a terminal. muster-web itself can never act as another user.
 *
 * Standard input is that connection. Its first frame is the name and the password; after that each
 * byte brings a socket with one request on it. */

#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon/web/login.h"
#include "sys/spawn.h"

enum { LOGIN_S = 60 }; /* For the name, the password and PAM. */

int
main(int argc, char **argv)
{
    struct mu_web_account account = {0};
    struct mu_web_nonces *nonces;
    int fd;

    if (argc > 1 || isatty(STDIN_FILENO)) {
        (void)fprintf(stderr,
                      "%s: this program must be started by "
                      "muster-web-login.socket; see muster-web(8)\n",
                      argv[0]);
        return 2;
    }
    (void)alarm(LOGIN_S);
    (void)!chdir("/"); /* Only avoids keeping a directory busy. */
    nonces = mu_web_nonces_new();
    if (!nonces || mu_web_login_authenticate(STDIN_FILENO, &account) < 0) {
        return 0;
    }
    (void)alarm(0);
    while ((fd = mu_web_login_receive_socket(STDIN_FILENO)) != -ECONNRESET) {
        (void)alarm(LOGIN_S);
        if (!mu_web_account_is_valid(&account)) {
            break;
        }
        (void)alarm(0);
        if (fd >= 0 && mu_spawn_fork(&(struct mu_spawn_worker){0}) == 0) {
            (void)alarm(MU_WEB_LOGIN_REQUEST_S);
            _exit(mu_web_account_become(&account) ? mu_web_login_serve_request(fd, nonces) : 1);
        }
        if (fd >= 0) {
            (void)close(fd);
        }
        while (waitpid(-1, NULL, WNOHANG) > 0) {
        }
    }
    /* Children share the connection, and would keep the session alive. */
    (void)shutdown(STDIN_FILENO, SHUT_RDWR);
    return 0;
}
