/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_LEASE_REPORT_H
#define MU_NODE_LEASE_REPORT_H

/* Lease report: publishes the state of this node's self-fencing in its "#lease" attributes.
 *
 * The attributes are compared with the replicated state, so they return after a rejoin.
 *
 * Invariant: "no-lease" moves resources, so it is published only after it has lasted. A launch
 * that waits for the guard is given back only after that, so it is not planned here again. */

#include "base/instant.h"
#include "node/core.h"

struct mu_core_lease_report {
    struct mu_instant blocked; /* Since when no work can start here; or 0. */
    struct mu_instant differs; /* Since when the attributes are out of date; or 0. */
    struct mu_instant waits;   /* Since when a launch waits for the guard; or 0. */
    struct mu_instant sent;    /* When attributes were sent that are not applied yet; or 0. */
    struct mu_instant due;     /* Of the next step that one of these needs; or 0. */
};

/* Called after every event. */
void mu_lease_report_publish(struct mu_core *core);
struct mu_instant mu_lease_report_deadline(const struct mu_core *core);
/* Publishes that a node which leaves its resources running is being disarmed. */
void mu_lease_report_publish_disarm(struct mu_core *core);

/* Returns whether 'node' has published that it cannot start anything. */
bool mu_lease_report_is_lapsed(const struct mu_core *core, const char *node);

/* Returns why the guard ended the previous boot, or null. It is known before the node joins. */
const char *mu_lease_report_get_last_reset(const struct mu_core *core, struct mu_arena *arena);

#endif /* MU_NODE_LEASE_REPORT_H */
