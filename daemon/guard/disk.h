/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_DISK_H
#define MU_DAEMON_GUARD_DISK_H

/* Disk: performs the guard's disk requests (guard/disk_io.h), each disk in its own process.
 *
 * A thread or asynchronous I/O that hangs in the kernel would block exit() and execve(). A
 * worker is forked at the first request for its disk, keeps no descriptor of the guard, and
 * exits when its socket is closed. The caller reaps it.
 *
 * Invariant: no function here waits for a disk. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "guard/disk_io.h"

struct mu_disks;

struct mu_disks *mu_disks_new(void);

/* Null is accepted. Does not wait for the workers. */
void mu_disks_free(struct mu_disks *disks);

/* Returns the descriptor that is readable while a result is ready. It never changes. */
int mu_disks_fd(const struct mu_disks *disks);

/* Copies 'request'. Each request gets one result, unless its disk hangs for ever. */
void mu_disks_submit_request(struct mu_disks *disks, const struct mu_guard_disk_request *request);

/* Returns false if no result is ready. The result is borrowed until the next call of this
 * function. */
MU_NODISCARD bool mu_disks_take_result(struct mu_disks *disks,
                                       struct mu_guard_disk_result *ret_result);

#endif /* MU_DAEMON_GUARD_DISK_H */
