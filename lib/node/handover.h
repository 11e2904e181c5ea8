/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_HANDOVER_H
#define MU_NODE_HANDOVER_H

/* Handover: sends the state to the joiners of a view.
 *
 * Half of the nodes can start the cluster alone if their last promise names no other node. If they
 * left or failed just after a handover, the other half could commit changes that such a start
 * loses.
 *
 * Invariant: a source with such a promise replaces it before it sends the state, unless its disk
 * fails or stalls. */

#include "node/core.h"
#include "replica/body.h"

enum mu_handover_phase {
    MU_HANDOVER_IDLE,
    MU_HANDOVER_WAITING, /* For the promise. */
    MU_HANDOVER_SENT,    /* The message has not been delivered yet. */
};

struct mu_core_handover {
    enum mu_handover_phase phase;
    struct mu_arena arena;   /* Holds 'snapshot'. */
    struct mu_span snapshot; /* The message that waits for the promise; or empty. */
    struct mu_instant deadline;
    bool may_leave; /* The cluster has allowed this node to shut down. */
};

/* Call it right after 'view' was applied, because the joiners buffer what follows it. */
void mu_handover_begin(struct mu_core *core, const struct mu_body_view *view);

/* Sends or drops the message that waits. Called after every event. */
void mu_handover_consider(struct mu_core *core);

/* Call it when a SNAPSHOT of any node is delivered. */
void mu_handover_on_delivery(struct mu_core *core, uint32_t sender_id);

/* A source that shuts down delivers the state first, because it might have the only copy. */
void mu_handover_allow_leave(struct mu_core *core);
bool mu_handover_is_leave_due(const struct mu_core *core);

struct mu_instant mu_handover_deadline(const struct mu_core *core);

#endif /* MU_NODE_HANDOVER_H */
