/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_FALLBACK_H
#define MU_NODE_FALLBACK_H

/* Fallback: keeps a committed configuration that the disk has not stored, until the next boot.
 *
 * A node with a failing disk still runs the resources of that configuration, and they outlive
 * its daemon. A forced start from the disk alone would leave them running unmanaged.
 *
 * Invariants: a fallback is never reported as stored. It is valid only with the disk record
 * beside which it was made. A disk that keeps up causes no record. */

#include "base/digest.h"
#include "node/core.h"

struct mu_core_fallback {
    struct mu_arena arena;          /* Holds 'record'. */
    struct mu_span record;          /* In the format of the disk; empty if there is none. */
    struct mu_span kept;            /* What stands beside the promise, with newer tickets. */
    uint64_t index;                 /* The place of 'record' in the sequence of what is stored. */
    struct mu_digest disk_digest;   /* Of the disk record beside which it was made. */
    uint64_t disk_index;            /* The index of that disk record. */
    uint64_t config_index;          /* Of the configuration in force. */
    uint64_t needed_index;          /* From this place on, a disk has that configuration. */
    struct mu_instant disk_overdue; /* When the disk should have reached that place. */
    uint64_t outdated_epoch;        /* The stored promise, if a node has joined since; or 0. */
};

void mu_fallback_load_at_boot(struct mu_core *core, struct mu_span bytes);

/* Makes or deletes the fallback. Called after every event. */
void mu_fallback_save_if_due(struct mu_core *core);

/* Returns the record if it is valid and newer than the disk; otherwise an empty span. */
struct mu_span mu_fallback_get_if_newer(const struct mu_core *core);

/* Returns whether a node has joined since the stored promise, which might record it as down. */
bool mu_fallback_has_node_joined(const struct mu_core *core);

/* The marker tells the daemons of this boot that a provisional view might have started resources.
 * It is a fallback without a record, and is deleted when this node is in a real view. */
void mu_fallback_set_provisional(struct mu_core *core, bool is_set);
bool mu_fallback_is_provisional(const struct mu_core *core);

#endif /* MU_NODE_FALLBACK_H */
