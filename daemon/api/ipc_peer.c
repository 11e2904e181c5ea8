/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/api/ipc_peer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/errbuf.h"
#include "base/text.h"
#include "sys/passwd.h"

enum { WAITING_COUNT_MAX = 128, ARENA_SIZE_MAX = 64 << 20 };

static const char cluster_user[] = MU_USER_CLUSTER;

struct connection {
    int fd;
    struct ucred ucred;
    gid_t *gids; /* On the heap; the primary group comes first. */
    size_t gids_count;
};

struct mu_ipc_peers {
    struct mu_passwd_cache *cache;
    mu_ipc_peer_function *function;
    void *user;
    struct connection waiting[WAITING_COUNT_MAX];
    size_t waiting_count;
};

static int
peer_credentials_read(struct connection *connection)
{
    socklen_t size = sizeof(connection->ucred);
    int fd = connection->fd;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &connection->ucred, &size) < 0) {
        return -errno;
    }
    /* The kernel returns ERANGE with the size that it needs. */
    size = 0;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &size) < 0 && errno != ERANGE) {
        return -errno;
    }
    connection->gids_count = 1 + size / sizeof(gid_t);
    connection->gids = calloc(connection->gids_count, sizeof(gid_t));
    if (!connection->gids) {
        return -ENOMEM;
    }
    connection->gids[0] = connection->ucred.gid;
    return getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, connection->gids + 1, &size) < 0 ? -errno : 0;
}

/* Accepts root, the daemon's own user, and hacluster, which runs the alert agents. */
static bool
system_user_accept(struct mu_api_credentials *peer)
{
    struct mu_passwd user;

    if (peer->uid == 0) {
        (void)mu_text_format(peer->user, sizeof(peer->user), "root");
    } else if (mu_passwd_find(cluster_user, &user) && user.uid == peer->uid) {
        (void)mu_text_format(peer->user, sizeof(peer->user), "%s", cluster_user);
    } else if (peer->uid != geteuid()) {
        return false;
    }
    peer->may_change = true;
    return true;
}

/* Access control goes by name, so a directory must not reuse a privileged one. */
static bool
is_name_usable(const char *name)
{
    struct mu_passwd user;

    return strlen(name) < MU_API_USER_SIZE && strcmp(name, "root") != 0 &&
           (strcmp(name, cluster_user) != 0 || !mu_passwd_find(cluster_user, &user));
}

/* Sets the name and the rights of 'peer'. False with a message if it has no rights. */
static bool
user_accept(struct mu_api_credentials *peer, const struct mu_passwd_names *names,
            struct mu_errbuf *err)
{
    if (names->error) {
        mu_errbuf_set(err,
                      "permission denied: cannot identify %s: %s; try again, or check "
                      "the name service with \"id %u\"",
                      peer->user, names->error, peer->uid);
        return false;
    }
    if (names->user && !is_name_usable(names->user)) {
        mu_errbuf_set(err,
                      "permission denied: the name \"%.64s\" of %s is too long or "
                      "belongs to a system account; rename the user",
                      names->user, peer->user);
        return false;
    }
    if (names->user) {
        (void)mu_text_format(peer->user, sizeof(peer->user), "%s", names->user);
    }
    peer->is_unnamed = !names->user;
    if (!mu_credentials_set_group_rights(peer, names->groups)) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" has no access to the "
                      "cluster; add the user to the group \"%s\" (or \"%s\" "
                      "for read-only access, \"%s\" for jobs only) and log in again%s%s",
                      peer->user, MU_GROUP_CHANGE, MU_GROUP_VIEW, MU_GROUP_JOB,
                      names->incomplete ? "; " : "", names->incomplete ? names->incomplete : "");
        return false;
    }
    return true;
}

/* Passes the connection on. False if its lookup is still running. */
static bool
connection_try_identify(struct mu_ipc_peers *peers, const struct connection *connection)
{
    const struct mu_passwd_ids ids = {connection->ucred.uid, connection->gids,
                                      connection->gids_count};
    struct mu_api_credentials peer = {
        .uid = connection->ucred.uid, .gid = connection->ucred.gid, .pid = connection->ucred.pid};
    struct mu_passwd_names names;
    struct mu_errbuf err;
    struct mu_arena arena;

    (void)mu_text_format(peer.user, sizeof(peer.user), "uid %u", peer.uid);
    if (system_user_accept(&peer)) {
        peers->function(peers->user, connection->fd, &peer, NULL);
    } else if (!mu_passwd_lookup(peers->cache, &ids, &names)) {
        return false;
    } else if (!user_accept(&peer, &names, &err)) {
        peers->function(peers->user, connection->fd, NULL, err.text);
    } else {
        mu_arena_init(&arena, ARENA_SIZE_MAX);
        peer.groups = mu_text_make(&arena, "%s%s", names.groups, names.memberships);
        (void)mu_text_format(peer.incomplete, sizeof(peer.incomplete), "%s",
                             names.incomplete ? names.incomplete : "");
        peers->function(peers->user, connection->fd, &peer, NULL);
        mu_arena_done(&arena);
    }
    free(connection->gids);
    return true;
}

static void
on_lookup(void *user)
{
    struct mu_ipc_peers *peers = user;
    size_t count = 0;

    for (size_t i = 0; i < peers->waiting_count; i++) {
        if (!connection_try_identify(peers, &peers->waiting[i])) {
            peers->waiting[count++] = peers->waiting[i];
        }
    }
    peers->waiting_count = count;
}

void
mu_ipc_peers_identify(struct mu_ipc_peers *peers, int fd)
{
    struct connection connection = {.fd = fd};
    struct mu_errbuf err;
    int error = peer_credentials_read(&connection);

    if (error) {
        mu_errbuf_set(&err, "cannot read the client's credentials: %s", strerror(-error));
    } else if (connection_try_identify(peers, &connection)) {
        return;
    } else if (peers->waiting_count < WAITING_COUNT_MAX) {
        peers->waiting[peers->waiting_count++] = connection;
        return;
    } else {
        mu_errbuf_set(&err, "too many clients are waiting for a name service "
                            "lookup; try again later");
    }
    free(connection.gids);
    peers->function(peers->user, fd, NULL, err.text);
}

struct mu_ipc_peers *
mu_ipc_peers_new(struct mu_loop *loop, mu_ipc_peer_function *function, void *user)
{
    struct mu_ipc_peers *peers = calloc(1, sizeof(*peers));

    if (!peers) {
        return NULL;
    }
    peers->function = function;
    peers->user = user;
    peers->cache = mu_passwd_cache_new(loop, on_lookup, peers);
    if (!peers->cache) {
        free(peers);
        return NULL;
    }
    return peers;
}

void
mu_ipc_peers_free(struct mu_ipc_peers *peers)
{
    if (!peers) {
        return;
    }
    for (size_t i = 0; i < peers->waiting_count; i++) {
        (void)close(peers->waiting[i].fd);
        free(peers->waiting[i].gids);
    }
    mu_passwd_cache_free(peers->cache);
    free(peers);
}
