/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_LOAD_ATTRIBUTES_H
#define MU_NODE_LOAD_ATTRIBUTES_H

/* Load attributes: publishes the load levels of this node, and of the remote nodes that it
 * executes, as transient node attributes.
 *
 * Invariant: an attribute is published only while the configuration mentions its name, so
 * that load causes no new plans in a cluster that has no rule about it. */

#include "load/level.h"
#include "node/core.h"

/* The levels of one node. Starts zeroed. */
struct mu_load_publisher {
    struct mu_load_level levels[MU_LOAD_LEVELS_COUNT];
    int64_t delay_ms;         /* With which they follow the load. */
    struct mu_instant resend; /* Until then, what was sent is on its way; or 0. */
};

struct mu_core_load_attributes {
    struct mu_load_publisher own;
    bool is_mentioned[MU_LOAD_LEVELS_COUNT];
    struct mu_digest config_digest; /* For which that was found. */
};

/* Updates the attributes of the node that has measured 'load', if that node is active. */
void mu_load_attributes_publish(struct mu_core *core, struct mu_load_publisher *publisher,
                                const struct mu_load *load);

/* Called after every event. */
void mu_load_attributes_update_local(struct mu_core *core);
struct mu_instant mu_load_attributes_deadline(const struct mu_core *core);

#endif /* MU_NODE_LOAD_ATTRIBUTES_H */
