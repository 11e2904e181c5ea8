/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_VOLUME_HOLDER_H
#define MU_AGENTS_VOLUME_HOLDER_H

/* Holder: finds out whether a process keeps a file system busy.
 *
 * Invariant: files are compared by device and mount, never by path, which depends on the
 * namespace. */

#include "agents/volume/mounts.h"

struct mu_holder_query {
    dev_t device;
    mu_mounts mounts;    /* A file on one of these counts too. */
    bool checks_sockets; /* This duplicates every socket of the process for a moment. */
};

/* 'process_fd' is the directory /proc/PID. */
bool mu_holder_matches(const struct mu_holder_query *query, int process_fd, pid_t pid);

#endif /* MU_AGENTS_VOLUME_HOLDER_H */
