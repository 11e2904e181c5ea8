/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_QUERY_RELAY_H
#define MU_DAEMON_SERVICES_QUERY_RELAY_H

/* Query relay: hands the node queries that remote nodes answer back to the core, which sends
 * them over its links and multicasts the replies.
 *
 * Invariant: the core is stepped from the event loop, never from inside a call. */

#include "api/node_query.h"
#include "node/core.h"
#include "sys/loop.h"

struct mu_query_relay;

struct mu_query_relay *mu_query_relay_new(struct mu_loop *loop,
                                          void (*step)(void *user, struct mu_event *event),
                                          void *user);

/* Takes every query that arrives. If too many wait, the remote nodes stay silent. */
void mu_query_relay_queue_for_remotes(struct mu_query_relay *relay, const struct mu_state *state,
                                      const struct mu_effect_node_query *effect,
                                      const struct mu_node_query *query);

/* Null is accepted. */
void mu_query_relay_free(struct mu_query_relay *relay);

#endif /* MU_DAEMON_SERVICES_QUERY_RELAY_H */
