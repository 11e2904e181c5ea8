/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_SERVER_H
#define MU_DAEMON_GUARD_SERVER_H

/* Server: the guard's control socket. Nothing here blocks.
 *
 * A connection is musterd's from its first order on. Any other sends one of the requests
 * below, and gets one answer. */

#include <poll.h>
#include <stdbool.h>
#include <sys/un.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "guard/control.h"

/* The answer is a report. */
#define MU_GUARDD_STATUS "status"
/* The answer is the digit of an exit status, and a message. */
#define MU_GUARDD_TEST "test"

enum {
    MU_GUARDD_CLIENTS_MAX = 6,
    MU_GUARDD_SERVER_FDS = 1 + MU_GUARDD_CLIENTS_MAX,
};

enum mu_guardd_role {
    MU_GUARDD_STRANGER,
    MU_GUARDD_MUSTERD,
    MU_GUARDD_TESTER, /* It waits for the answer to a test. */
};

struct mu_guardd_server {
    int fd;
    struct sockaddr_un address;
    unsigned next_victim; /* If all are in use. */
    struct {
        int fd; /* -1: the slot is free. */
        enum mu_guardd_role role;
    } clients[MU_GUARDD_CLIENTS_MAX];
    unsigned char packet[MU_GUARD_CONTROL_SIZE_MAX];
};

/* Returns false if the path is too long. */
MU_NODISCARD bool mu_guardd_server_address(const char *directory, struct sockaddr_un *ret_address);

/* 'server' is zeroed. The caller holds the lock on the guard's memory. */
MU_NODISCARD bool mu_guardd_server_open(struct mu_guardd_server *server, const char *directory,
                                        struct mu_errbuf *err);

/* Fills in the listening socket, and then the clients. */
void mu_guardd_server_fill_pollfds(const struct mu_guardd_server *server, bool has_report,
                                   struct pollfd fds[static MU_GUARDD_SERVER_FDS]);

void mu_guardd_server_accept(struct mu_guardd_server *server);

/* Returns 1 with a packet that is borrowed until the next call, 0 if none waits, or -1 at the
 * end of the connection. */
int mu_guardd_server_receive(struct mu_guardd_server *server, int client,
                             struct mu_span *ret_bytes);

/* Returns the client that has 'role', or -1. */
int mu_guardd_server_find_client(const struct mu_guardd_server *server, enum mu_guardd_role role);

/* Returns false if the client has to read before it can get the packet. */
bool mu_guardd_server_send(const struct mu_guardd_server *server, int client, struct mu_span bytes);

void mu_guardd_server_drop_client(struct mu_guardd_server *server, int client);

#endif /* MU_DAEMON_GUARD_SERVER_H */
