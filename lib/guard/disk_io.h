/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_DISK_IO_H
#define MU_GUARD_DISK_IO_H

/* Disk I/O: one exchange between the guard and a shared disk.
 *
 * The guard decides what is written. The adapter first writes, then reads, and bypasses every
 * cache. A disk has at most one request in progress, and the result of one that hangs comes late or
 * never.
 *
 * Invariant: a result without a fault means that every write has reached the disk, and that
 * everything in it was read after the request was made. */

#include <stdbool.h>
#include <stdint.h>

#include "guard/terms.h"

/* The commands of sbd's mailbox, with sbd's numbers. */
enum mu_guard_pill {
    MU_GUARD_PILL_NONE,
    MU_GUARD_PILL_TEST,
    MU_GUARD_PILL_RESET,
    MU_GUARD_PILL_OFF,
    MU_GUARD_PILL_EXIT,
    MU_GUARD_PILL_CRASHDUMP,
};

/* The terms by which a node is bound, as its voters and its disks record them. */
struct mu_guard_binding {
    uint64_t id;     /* The id of all that decides when its lease expires; 0: it is not bound. */
    uint64_t set_id; /* See mu_guard_voter_set_digest(). */
    int64_t wait_ms;
};

/* What a node writes to its heartbeat sector, behind the sectors that sbd uses. */
struct mu_guard_heartbeat {
    uint32_t node_id;
    uint64_t session; /* These two are never the same in two writes. */
    uint64_t counter;
    struct mu_guard_binding binding;
    bool has_claim; /* The node claims the takeover; see muster-protocol(7). */
};

struct mu_guard_disk_pill {
    const char *node; /* Whose mailbox. */
    enum mu_guard_pill pill;
};

struct mu_guard_disk_request {
    uint64_t number; /* Echoed in the result. */
    uint32_t disk;   /* Below MU_GUARD_DISKS_MAX. */
    const char *path;
    uint64_t cluster; /* A disk with heartbeats of another cluster is a fault. */
    const char *node; /* This node; its slot is allocated if it has none. */
    bool has_heartbeat;
    struct mu_guard_heartbeat heartbeat;
    bool clears_mailbox;                    /* This node's. */
    const struct mu_guard_disk_pill *pills; /* Marked as written by a guard. */
    uint32_t pills_count;
};

/* A slot that has a heartbeat. */
struct mu_guard_disk_row {
    struct mu_guard_heartbeat heartbeat;
    enum mu_guard_pill pill; /* In its mailbox. */
};

struct mu_guard_disk_result {
    uint64_t number;
    const char *fault; /* Null, or cause and remedy; the other fields then do not count. */
    uint8_t uuid[16];
    int64_t watchdog_ms; /* From the header. */
    int64_t msgwait_ms;
    enum mu_guard_pill pill; /* In this node's mailbox. */
    const char *sender;      /* Of that pill; never null. */
    bool is_from_guard;      /* If not, a user or sbd has sent it. */
    const struct mu_guard_disk_row *rows;
    uint32_t rows_count;
};

#endif /* MU_GUARD_DISK_IO_H */
