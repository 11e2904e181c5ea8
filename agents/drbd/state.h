/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_STATE_H
#define MU_AGENTS_DRBD_STATE_H

/* State: parses /proc/drbd and the metadata of DRBD 8.4. Pure.
 *
 * Invariant: a disk state that is transient or not known here never counts as data. */

#include <stdbool.h>
#include <stdint.h>

/* Ordered by the quality of the data. */
enum mu_drbd_disk {
    MU_DRBD_DISKLESS, /* Also Failed. */
    MU_DRBD_UNKNOWN,  /* Also Attaching and Negotiating. */
    MU_DRBD_INCONSISTENT,
    MU_DRBD_OUTDATED,
    MU_DRBD_CONSISTENT,
    MU_DRBD_UP_TO_DATE,
};

enum mu_drbd_link {
    MU_DRBD_STANDALONE,
    MU_DRBD_CONNECTING,
    MU_DRBD_CONNECTED, /* Also during a resynchronization. */
};

struct mu_drbd_state {
    bool exists; /* The minor exists, possibly without a disk and a connection. */
    bool is_primary;
    bool is_suspended;
    enum mu_drbd_link link;
    enum mu_drbd_disk disk;
    enum mu_drbd_disk peer_disk;
    int progress;           /* Of a resynchronization, in percent. */
    bool is_disk_busy;      /* Requests are pending on this node's disk. */
    uint32_t disk_activity; /* It changes when the disk completes a request. */
};

/* The state at the last write of a disk's metadata. */
struct mu_drbd_flags {
    bool is_connected;
    bool is_peer_outdated; /* Also Inconsistent. */
};

/* Parses the output of "drbdmeta get-gi". A flag that is missing counts as set. */
struct mu_drbd_flags mu_drbd_state_parse_flags(const char *text);

bool mu_drbd_state_is_supported(const char *proc);
struct mu_drbd_state mu_drbd_state_parse(const char *proc, int minor);

/* Returns whether the nodes are connected, and both disks are UpToDate. */
bool mu_drbd_state_is_in_sync(const struct mu_drbd_state *state);

#endif /* MU_AGENTS_DRBD_STATE_H */
