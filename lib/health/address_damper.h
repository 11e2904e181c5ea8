/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_HEALTH_ADDRESS_DAMPER_H
#define MU_HEALTH_ADDRESS_DAMPER_H

/* Address damper: turns the samples of a link into the state that the node reports.
 *
 * A link that returns is in hold-down, whose time doubles with each loss. A standby reports the
 * loss of the gateway earlier, and any return later, than the node that holds the address. So a
 * router that fails for all nodes moves nothing, although they notice at different times.
 *
 * Invariants: the loss of a carrier is never delayed. However fast a carrier flaps, it is reported
 * to return at most twice a second. */

#include "base/instant.h"
#include "model/address_link.h"

enum { MU_ADDRESS_DAMPER_PROBE_MS = 500 }; /* The interval of the requests to a gateway. */

struct mu_address_sample {
    enum mu_address_link_state state; /* CHECKING if the gateway has never answered. */
    uint32_t unanswered;              /* Requests to the gateway since its last answer. */
    bool is_holder;                   /* The address is on this node. */
};

/* Starts zeroed. */
struct mu_address_damper {
    enum mu_address_link_state state; /* What the node reports. */
    uint32_t losses;                  /* Since the link was last stable. */
    bool is_up;                       /* By the last sample. */
    struct mu_instant up_since;
};

/* Updates 'damper->state'. Returns when the same sample will give another state. */
struct mu_instant mu_address_damper_update(struct mu_address_damper *damper,
                                           struct mu_address_sample sample, struct mu_instant now);

#endif /* MU_HEALTH_ADDRESS_DAMPER_H */
