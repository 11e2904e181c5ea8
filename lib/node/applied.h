/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_APPLIED_H
#define MU_NODE_APPLIED_H

/* Applied: lists what the last step of a core did to the replicated state.
 *
 * Invariant: unless 'is_replaced' is set, applying the messages in order to the state from before
 * the step gives the state after it. */

#include "base/digest.h"
#include "base/vec.h"
#include "wire/msg.h"

struct mu_core;

struct mu_applied_message {
    enum mu_msg_type type;
    uint32_t sender_id;
    uint64_t sender_incarnation;
    struct mu_span body;
};

struct mu_applied {
    MU_VEC(struct mu_applied_message) messages;
    bool is_replaced; /* The state was discarded, loaded from disk or received from a peer. */
    bool has_digest;  /* The step computed the digest of the state, to compare it with peers. */
    struct mu_digest digest;
};

/* The result is borrowed until the next step. */
const struct mu_applied *mu_applied_get_messages(const struct mu_core *core);

/* For lib/node. */
void mu_applied_reset(struct mu_core *core);
void mu_applied_add_message(struct mu_core *core, struct mu_applied_message message);
void mu_applied_mark_replaced(struct mu_core *core);
void mu_applied_set_digest(struct mu_core *core, struct mu_digest digest);

#endif /* MU_NODE_APPLIED_H */
