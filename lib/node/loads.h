/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_LOADS_H
#define MU_NODE_LOADS_H

/* Loads: multicasts this node's load report, and keeps the newest report of every member.
 *
 * A LOAD message is not applied to the replicated state, and releases that do not know it drop
 * it. A lost one is not sent again; the next report replaces it.
 *
 * Invariant: a report counts only while the daemon that sent it is a member. Receiving one
 * causes neither MU_EFFECT_CHANGED nor a new plan. */

#include "base/instant.h"
#include "load/load.h"
#include "node/core.h"

struct mu_core_load {
    struct mu_arena arena;
    struct mu_load load; /* Its node_id is 0 in a free slot. */
    uint64_t incarnation;
    struct mu_instant arrived;
};

struct mu_core_loads {
    struct mu_core_load slots[MU_MEMBERS_COUNT_MAX];
    uint32_t slots_count;
    uint64_t serial; /* Grows with every report that arrives. */

    struct mu_core_load own; /* The newest measurement of this node. */
    bool is_unsent;
    uint64_t sent_members; /* Checksum of the members that were sent it; or 0. */
};

void mu_loads_done(struct mu_core *core);

/* Takes MU_EVENT_LOAD. */
void mu_loads_on_local_sample(struct mu_core *core, const struct mu_load *load);

/* Takes the body of a LOAD message. */
void mu_loads_receive(struct mu_core *core, uint32_t node_id, uint64_t incarnation,
                      struct mu_span body);

/* Returns a checksum of the daemons that are members. */
uint64_t mu_loads_members_checksum(const struct mu_state *state);

/* Called after every event. */
void mu_loads_send_if_due(struct mu_core *core);

#endif /* MU_NODE_LOADS_H */
