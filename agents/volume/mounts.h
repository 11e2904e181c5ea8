/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_VOLUME_MOUNTS_H
#define MU_AGENTS_VOLUME_MOUNTS_H

/* Mounts: reads the mount table, and finds the mount of a file.
 *
 * Invariant: only cached attributes are read, because a disk or a server might not answer. */

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/vec.h"

struct mu_mount {
    uint64_t id;
    uint64_t parent_id;
    dev_t device;
    const char *path;
    const char *source;
    bool is_read_only; /* The file system is, and not only this mount. */
};

typedef MU_VEC(struct mu_mount) mu_mounts;

struct mu_mounts_file {
    dev_t device; /* 0: the file is inaccessible. */
    uint64_t inode;
    uint64_t mount_id; /* 0 before Linux 5.8. */
};

/* Parses a mountinfo file of proc(5). The result is empty if the file is unreadable. */
mu_mounts mu_mounts_read(struct mu_arena *arena, int directory_fd, const char *path);

/* Returns the mounts of 'device' and all mounts inside them. */
mu_mounts mu_mounts_select(struct mu_arena *arena, mu_mounts all, dev_t device);

/* An empty 'path' means the descriptor itself. */
struct mu_mounts_file mu_mounts_locate(int directory_fd, const char *path);

/* Returns whether the kernel has a volume on 'device' open, even one that no mount table shows. */
bool mu_mounts_is_active(struct mu_arena *arena, dev_t device);

/* Returns whether a file system or a driver has the device 'path' for itself. */
bool mu_mounts_is_claimed(const char *path);

#endif /* MU_AGENTS_VOLUME_MOUNTS_H */
