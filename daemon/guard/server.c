/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/server.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"

bool
mu_guardd_server_address(const char *directory, struct sockaddr_un *ret_address)
{
    *ret_address = (struct sockaddr_un){.sun_family = AF_UNIX};
    return mu_text_format(ret_address->sun_path, sizeof(ret_address->sun_path),
                          "%s/" MU_GUARD_SOCKET, directory);
}

/* The umask of the process keeps other users out. */
bool
mu_guardd_server_open(struct mu_guardd_server *server, const char *directory, struct mu_errbuf *err)
{
    struct sockaddr_un *address = &server->address;

    for (int i = 0; i < MU_GUARDD_CLIENTS_MAX; i++) {
        server->clients[i].fd = -1;
    }
    if (!mu_guardd_server_address(directory, address)) {
        mu_errbuf_set(err, "cannot listen in \"%s\": the path is too long", directory);
        return false;
    }
    (void)unlink(address->sun_path);
    server->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (server->fd < 0 || bind(server->fd, (struct sockaddr *)address, sizeof(*address)) < 0 ||
        listen(server->fd, SOMAXCONN) < 0) {
        mu_errbuf_set(err, "cannot listen on \"%s\": %s", address->sun_path, strerror(errno));
        return false;
    }
    return true;
}

void
mu_guardd_server_fill_pollfds(const struct mu_guardd_server *server, bool has_report,
                              struct pollfd fds[static MU_GUARDD_SERVER_FDS])
{
    fds[0] = (struct pollfd){.fd = server->fd, .events = POLLIN};
    for (int i = 0; i < MU_GUARDD_CLIENTS_MAX; i++) {
        bool is_sending = has_report && server->clients[i].role == MU_GUARDD_MUSTERD;

        fds[1 + i] = (struct pollfd){.fd = server->clients[i].fd,
                                     .events = is_sending ? POLLIN | POLLOUT : POLLIN};
    }
}

/* Idle connections must not lock musterd out. There is one musterd and one tester at most. */
static int
slot_find_or_evict(struct mu_guardd_server *server)
{
    int victim;

    for (int i = 0; i < MU_GUARDD_CLIENTS_MAX; i++) {
        if (server->clients[i].fd < 0) {
            return i;
        }
    }
    do {
        victim = (int)(server->next_victim++ % MU_GUARDD_CLIENTS_MAX);
    } while (server->clients[victim].role != MU_GUARDD_STRANGER);
    mu_guardd_server_drop_client(server, victim);
    return victim;
}

void
mu_guardd_server_accept(struct mu_guardd_server *server)
{
    int fd = accept4(server->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

    if (fd >= 0) {
        server->clients[slot_find_or_evict(server)].fd = fd;
    }
}

int
mu_guardd_server_receive(struct mu_guardd_server *server, int client, struct mu_span *ret_bytes)
{
    int fd = server->clients[client].fd;
    ssize_t size = fd >= 0 ? recv(fd, server->packet, sizeof(server->packet), 0) : 0;

    /* A client that exits with a report unread resets the connection. That error comes before
     * its last order. */
    if (fd < 0 || (size < 0 && (errno == EAGAIN || errno == ECONNRESET))) {
        return 0;
    }
    *ret_bytes = (struct mu_span){server->packet, size > 0 ? (size_t)size : 0};
    return size > 0 ? 1 : -1;
}

int
mu_guardd_server_find_client(const struct mu_guardd_server *server, enum mu_guardd_role role)
{
    for (int i = 0; i < MU_GUARDD_CLIENTS_MAX; i++) {
        if (server->clients[i].fd >= 0 && server->clients[i].role == role) {
            return i;
        }
    }
    return -1;
}

bool
mu_guardd_server_send(const struct mu_guardd_server *server, int client, struct mu_span bytes)
{
    return send(server->clients[client].fd, bytes.data, bytes.size, MSG_NOSIGNAL) >= 0 ||
           errno != EAGAIN;
}

void
mu_guardd_server_drop_client(struct mu_guardd_server *server, int client)
{
    (void)close(server->clients[client].fd);
    server->clients[client].fd = -1;
    server->clients[client].role = MU_GUARDD_STRANGER;
}
