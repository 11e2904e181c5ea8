/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/holder.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <linux/un.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "sys/spawn.h"

static bool
is_inside(const struct mu_holder_query *query, int directory_fd, const char *path)
{
    const struct mu_mounts_file file = mu_mounts_locate(directory_fd, path);

    return file.device == query->device ||
           (file.mount_id != 0 &&
            MU_ANY(one, query->mounts.items, query->mounts.count, one->id == file.mount_id));
}

/* A bound Unix socket keeps its mount busy, but /proc does not show its file. */
static bool
is_bound_inside(const struct mu_holder_query *query, int pidfd, int directory_fd, const char *name)
{
    char kind[sizeof("socket:")] = "";
    int domain = AF_UNSPEC;
    socklen_t size = sizeof(domain);
    bool is_found = false;
    int fd;

    if (readlinkat(directory_fd, name, kind, sizeof(kind) - 1) < 0 ||
        !mu_text_equal(kind, "socket:")) {
        return false;
    }
    fd = (int)syscall(SYS_pidfd_getfd, pidfd, strtol(name, NULL, 10), 0);
    if (fd < 0) {
        return false;
    }
    if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_UNIX) {
        const int file_fd = ioctl(fd, SIOCUNIXFILE);

        if (file_fd >= 0) {
            is_found = is_inside(query, file_fd, "");
            (void)close(file_fd);
        }
    }
    (void)close(fd);
    return is_found;
}

static bool
has_descriptor(const struct mu_holder_query *query, int process_fd, pid_t pid)
{
    const int fd = openat(process_fd, "fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    bool is_found = false;
    int pidfd;

    if (!list) {
        return false;
    }
    pidfd = query->checks_sockets ? mu_spawn_pidfd(pid) : -1;
    for (const struct dirent *one = readdir(list); one && !is_found; one = readdir(list)) {
        is_found = is_inside(query, fd, one->d_name) ||
                   (pidfd >= 0 && is_bound_inside(query, pidfd, fd, one->d_name));
    }
    if (pidfd >= 0) {
        (void)close(pidfd);
    }
    (void)closedir(list);
    return is_found;
}

static bool
has_mapping(dev_t device, int process_fd)
{
    const int fd = openat(process_fd, "maps", O_RDONLY | O_CLOEXEC);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    char wanted[32];
    char actual[32];
    bool is_found = false;

    if (!file) {
        return false;
    }
    (void)mu_text_format(wanted, sizeof(wanted), "%02x:%02x", major(device), minor(device));
    while (!is_found && fscanf(file, "%*s %*s %*s %31s%*[^\n]", actual) == 1) {
        is_found = mu_text_equal(wanted, actual);
    }
    (void)fclose(file);
    return is_found;
}

bool
mu_holder_matches(const struct mu_holder_query *query, int process_fd, pid_t pid)
{
    return is_inside(query, process_fd, "cwd") || is_inside(query, process_fd, "root") ||
           is_inside(query, process_fd, "exe") || has_descriptor(query, process_fd, pid) ||
           has_mapping(query->device, process_fd);
}
