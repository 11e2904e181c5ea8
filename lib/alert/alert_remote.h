/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_REMOTE_H
#define MU_ALERT_ALERT_REMOTE_H

/* Remote alerts: finds the operations and attributes of remote nodes that are events.
 *
 * A remote node runs no alert agents. Its events belong to its executor.
 *
 * Invariant: without an alert that selects them, they cost nothing. */

#include "alert/alert.h"

/* Returns the events of the remote nodes whose executor is 'node_id'. Call it before
 * mu_alert_find_events() moves 'seen' on. */
struct mu_alert_events mu_alert_remote_find_events(struct mu_alert_seen *seen,
                                                   const struct mu_state *state, uint32_t node_id,
                                                   struct mu_arena *arena);

#endif /* MU_ALERT_ALERT_REMOTE_H */
