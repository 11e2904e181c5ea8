/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_DISK_EXCHANGE_H
#define MU_DAEMON_GUARD_DISK_EXCHANGE_H

/* Disk exchange: the worker process of disk.h, and the packets that it exchanges.
 *
 * Both ends are the same program, so a packet is a struct up to its last element in use.
 *
 * Invariant: a worker writes only to a disk on which its previous read found an SBD header
 * and no heartbeat of another cluster. Heartbeats of one node reach the disk in order, also
 * across a restart of the guard. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "guard/sbd_format.h"

struct mu_disk_exchange_request {
    uint64_t cluster;
    char path[MU_GUARD_PATH_SIZE];
    char node[MU_GUARD_NAME_SIZE];
    bool has_heartbeat;
    bool clears_mailbox;
    struct mu_guard_heartbeat heartbeat;
    uint32_t pills_count;
    struct {
        char node[MU_GUARD_NAME_SIZE];
        enum mu_guard_pill pill;
    } pills[MU_GUARD_VOTERS_MAX];
};

struct mu_disk_exchange_reply {
    struct mu_errbuf fault; /* Empty after a success. */
    struct mu_sbd_header header;
    struct mu_sbd_slot own;
    uint32_t rows_count;
    struct mu_guard_disk_row rows[MU_SBD_SLOTS_MAX];
};

/* Answers each request on the SOCK_SEQPACKET socket 'fd', and exits when that is closed. */
MU_NORETURN void mu_disk_exchange_serve(int fd);

#endif /* MU_DAEMON_GUARD_DISK_EXCHANGE_H */
