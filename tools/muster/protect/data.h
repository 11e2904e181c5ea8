/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_PROTECT_DATA_H
#define MU_TOOLS_MUSTER_PROTECT_DATA_H

/* Data: the shared parts of "muster protect --data" and its "muster unprotect".
 *
 * Three targets run in this order. mu_protect_disk examines the directories and the disk, and
 * claims the disk. mu_protect_mirror makes a DRBD device of it. mu_protect_data moves the files,
 * and writes the primitive NAME-data. The source of the files is the holder of the takeover.
 *
 * Invariant: a disk is overwritten only if it was empty when the nodes recorded their claim. */

#include "tools/muster/protect/protect.h"

enum mu_data_kind {
    MU_DATA_MIRROR,  /* The takeover has exactly two nodes, each with its own disk. */
    MU_DATA_SHARED,  /* All nodes see one disk. */
    MU_DATA_NETWORK, /* The directories are on a network file system. */
};

struct mu_data {
    enum mu_data_kind kind; /* Known after the stage "inspect". */
    const char *id;         /* NAME-data */
    const char *mirror_id;  /* NAME-mirror */
    const char *disk;       /* The option, or null. */
    const char *device;     /* What is mounted. A mirror sets it in the stage "review". */
    const char *uuid;       /* Of the file system. */
    const char *source;     /* Of a network file system. */
    json_t *directories;
    json_t *facts;      /* The replies to "inspect", by node. */
    int64_t size;       /* Of the files, in bytes. */
    bool is_configured; /* NAME-data exists, so "muster protect" has nothing to copy. */
    bool is_claimed;    /* An interrupted command has claimed the disk, and might have written it. */
    bool is_switched;   /* An interrupted command has stopped the service for the last copy. */
};

extern const struct mu_protect_target mu_protect_disk, mu_protect_mirror, mu_protect_data;

#endif /* MU_TOOLS_MUSTER_PROTECT_DATA_H */
