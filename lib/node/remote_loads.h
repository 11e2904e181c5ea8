/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_REMOTE_LOADS_H
#define MU_NODE_REMOTE_LOADS_H

/* Remote loads: keeps the newest load report of every remote node.
 *
 * An executor multicasts the new reports of its nodes together, in one LOADS message per second
 * at most. As in loads.h, they are not replicated and cause no plan.
 *
 * Invariant: a report counts only while its node is connected, to whichever member. It lists
 * only resources that were active on the node. */

#include "base/instant.h"
#include "base/vec.h"
#include "load/load.h"
#include "node/core.h"

struct mu_core_remote_load {
    struct mu_load load;
    struct mu_instant arrived; /* At its executor. */
    bool is_unsent;
};

struct mu_core_remote_loads {
    struct mu_arena arena;
    size_t live_size;                         /* Of the arena after it was last compacted. */
    MU_VEC(struct mu_core_remote_load) slots; /* Sorted by node ID. */
    size_t next;                              /* The slot with which the next message starts. */
    uint64_t sent_members; /* Checksum of the members that were sent all reports. */
};

/* Takes a report from a node of this member. Returns false if it is malformed. */
MU_NODISCARD bool mu_remote_loads_store_report(struct mu_core *core, uint32_t node_id,
                                               struct mu_span report);

/* Multicasts the reports that the other members lack. */
void mu_remote_loads_send(struct mu_core *core);

/* Takes the body of a LOADS message. */
void mu_remote_loads_receive(struct mu_core *core, uint32_t sender_id, struct mu_span body);

/* Returns the report of a node if it is fresh at 'now'; else null. */
const struct mu_core_remote_load *
mu_remote_loads_find_fresh_at(const struct mu_core *core, uint32_t node_id, struct mu_instant now);
/* The same at the time of the present step. */
const struct mu_load *mu_remote_loads_find(const struct mu_core *core, uint32_t node_id);

#endif /* MU_NODE_REMOTE_LOADS_H */
