/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/ipc_peer.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"

/* The files are read with fgetgrent() and fgetpwent(), whose buffers grow with the
 * line. Only the main loop calls them. */

static const char change_group[] = "muster";
static const char view_group[] = "muster-view";
static const char job_group[] = "muster-job";

/* The groups that count, when they exist. */
struct group_ids {
    bool has_change;
    bool has_view;
    bool has_job;
    gid_t change;
    gid_t view;
    gid_t job;
};

static struct group_ids
group_ids_read(void)
{
    struct group_ids ids = {0};
    FILE *file = fopen("/etc/group", "re");
    const struct group *entry;

    if (!file) {
        return ids;
    }
    while ((entry = fgetgrent(file))) {
        if (strcmp(entry->gr_name, change_group) == 0) {
            ids.has_change = true;
            ids.change = entry->gr_gid;
        } else if (strcmp(entry->gr_name, view_group) == 0) {
            ids.has_view = true;
            ids.view = entry->gr_gid;
        }
        if (strcmp(entry->gr_name, job_group) == 0) {
            ids.has_job = true;
            ids.job = entry->gr_gid;
        }
    }
    fclose(file);
    return ids;
}

static void
user_name(uid_t uid, char name[MU_API_USER_SIZE])
{
    FILE *file;
    const struct passwd *entry;

    mu_text_format(name, MU_API_USER_SIZE, uid == 0 ? "root" : "uid %u", uid);
    file = uid == 0 ? NULL : fopen("/etc/passwd", "re");
    if (!file) {
        return;
    }
    while ((entry = fgetpwent(file))) {
        if (entry->pw_uid == uid) {
            mu_text_format(name, MU_API_USER_SIZE, "%s", entry->pw_name);
            break;
        }
    }
    fclose(file);
}

static bool
peer_is_in(gid_t primary, const gid_t *groups, size_t count, gid_t wanted)
{
    if (primary == wanted) {
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        if (groups[i] == wanted) {
            return true;
        }
    }
    return false;
}

/* Names the groups of a peer. */
static void
group_names(const struct ucred *ucred, const gid_t *groups, size_t count,
            struct mu_api_credentials *peer)
{
    FILE *file = fopen("/etc/group", "re");
    const struct group *entry;
    size_t length = 0;

    peer->has_more_groups = !file;
    while (file && (entry = fgetgrent(file))) {
        size_t size = strlen(entry->gr_name);

        if (!peer_is_in(ucred->gid, groups, count, entry->gr_gid)) {
            continue;
        }
        if (length + size + 2 > sizeof(peer->groups)) {
            peer->has_more_groups = true;
            continue;
        }
        memcpy(peer->groups + length, entry->gr_name, size);
        length += size;
        peer->groups[length++] = ' ';
    }
    peer->groups[length] = '\0';
    if (file) {
        (void)fclose(file);
    }
}

/* The peer's supplementary groups, to be freed. If they cannot be read there are
 * none, and only the primary group counts. */
static gid_t *
peer_groups(int fd, size_t *ret_count)
{
    socklen_t size = 0;
    gid_t *groups;

    *ret_count = 0;
    /* The kernel answers ERANGE with the size that it needs. */
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &size) == 0 ||
        errno != ERANGE) {
        return NULL;
    }
    groups = malloc(size);
    if (groups && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &size) == 0) {
        *ret_count = size / sizeof(groups[0]);
    }
    return groups;
}

int
mu_ipc_peer_get(int fd, struct mu_api_credentials *ret_peer,
                struct mu_errbuf *err)
{
    struct mu_api_credentials *peer = ret_peer;
    struct group_ids ids;
    struct ucred ucred;
    socklen_t size = sizeof(ucred);
    gid_t *groups;
    size_t count;
    bool may_view;

    *peer = (struct mu_api_credentials){0};
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &ucred, &size) < 0) {
        return -errno;
    }
    groups = peer_groups(fd, &count);
    peer->uid = ucred.uid;
    peer->gid = ucred.gid;
    peer->pid = ucred.pid;
    user_name(ucred.uid, peer->user);
    if (ucred.uid != 0) {
        group_names(&ucred, groups, count, peer);
    }
    /* Whoever owns the daemon may do what it may do; the programs of alerts are
     * hacluster and ask the cluster for what they write. */
    peer->may_change = may_view = ucred.uid == 0 || ucred.uid == geteuid() ||
                                  strcmp(peer->user, "hacluster") == 0;
    if (!may_view) {
        ids = group_ids_read();
        peer->may_change =
            ids.has_change && peer_is_in(ucred.gid, groups, count, ids.change);
        may_view =
            peer->may_change ||
            (ids.has_view && peer_is_in(ucred.gid, groups, count, ids.view));
        peer->may_submit = ids.has_job && peer_is_in(ucred.gid, groups, count, ids.job);
        peer->is_job_only = peer->may_submit && !may_view;
    }
    free(groups);
    if (!may_view && !peer->is_job_only) {
        mu_errbuf_set(err,
                      "%s may not use the cluster: log in again after being "
                      "added to the group \"%s\", or \"%s\" for reading only",
                      peer->user, change_group, view_group);
        return -EACCES;
    }
    return 0;
}
