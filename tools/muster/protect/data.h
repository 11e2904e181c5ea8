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

#include "agents/data/protocol.h"
#include "base/array.h"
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
    const char *hold_id;    /* A constraint that exists only during the last copy. */
    const char *disk;       /* The option, or null. */
    const char *device;     /* What is mounted. A mirror sets it in the stage "review". */
    const char *uuid;       /* Of the file system. */
    const char *source;     /* Of a network file system. */
    json_t *directories;
    json_t *facts;            /* The replies to "inspect", by node. */
    json_t *replies;          /* To the last action, by node. */
    json_t *owners;           /* Of the files. */
    json_t *record;           /* The most advanced record of any node, or null. */
    enum mu_data_phase phase; /* Of that record. */
    int64_t files_count;
    int64_t size;       /* Of the files, in bytes. */
    bool has_group;     /* Before the command. */
    bool has_mirror;    /* Before the command. */
    bool is_configured; /* NAME-data exists, so "muster protect" has nothing to copy. */
    bool is_claimed;  /* An interrupted command has claimed the disk, and might have written it. */
    bool is_switched; /* An interrupted command has stopped the service for the last copy. */
};

extern const struct mu_protect_target mu_protect_disk, mu_protect_mirror, mu_protect_data;

static inline long long
mu_data_to_mib(int64_t bytes)
{
    return (bytes + (1 << 20) - 1) >> 20;
}

/* data.c */

/* Return whether "muster protect", or else "muster unprotect", has files to move. */
bool mu_data_moves_in(const struct mu_protect *protect);
bool mu_data_moves_out(const struct mu_protect *protect);
/* Sets the size, the count and the owners of the holder's files. */
MU_NODISCARD int mu_data_measure_files(struct mu_protect *protect);
int mu_data_inspect_undo(struct mu_protect *protect);

/* data_nodes.c */

/* Runs an action of setup-data, and prints its errors. */
int mu_data_run_action(struct mu_protect *protect, const char *action, mu_protect_filter *filter);
json_t *mu_data_get_reply(const struct mu_protect *protect, const struct mu_takeover_node *node);
/* Runs a job on the holder to its end. A copy shows its progress, and can be interrupted. */
MU_NODISCARD int mu_data_run_job(struct mu_protect *protect, const char *action, bool is_copy);
/* Sets the record. A node that is in the middle of a move becomes the holder. */
MU_NODISCARD int mu_data_read_records(struct mu_protect *protect);
/* Fails if a node is offline. */
MU_NODISCARD int mu_data_require_nodes(struct mu_protect *protect);
/* Excludes other commands, waits for the switch of a killed one, and reads the records. */
MU_NODISCARD int mu_data_lock_nodes(struct mu_protect *protect);

/* data_options.c */

/* Sets protect->data, which stays null if the command has nothing to do with data. */
MU_NODISCARD int mu_data_open(struct mu_protect *protect, bool is_undo);
bool mu_data_has_volume(const struct mu_protect *protect, const struct mu_doc *cib);
/* Refuses a directory that is inside, or contains, one of a configured volume. */
MU_NODISCARD int mu_data_refuse_overlap(struct mu_protect *protect, const char *path);

#endif /* MU_TOOLS_MUSTER_PROTECT_DATA_H */
