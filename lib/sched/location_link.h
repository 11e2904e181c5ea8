/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_LOCATION_LINK_H
#define MU_SCHED_LOCATION_LINK_H

/* Location by link: keeps ocf:muster:ip addresses on the nodes with the best links.
 *
 * A service is a set of resources that groups and mandatory colocations hold together. Each node
 * has a cost for a service, by the links of its addresses, and nodes above a limit are banned.
 * Only a placement shows whether the remaining nodes can run the service, so trial placements find
 * the lowest limit at which as much of the service runs as without a limit.
 *
 * Invariants: a link never stops its service. A service does not move between equally bad links.
 * While no node reports a link of such an address, there is no trial. */

#include "sched/state.h"

struct mu_link_limits;

/* Returns limits that ban only nodes without the interface, or null if links do not matter. */
struct mu_link_limits *mu_location_link_new(struct mu_arena *arena,
                                            const struct mu_snapshot *snapshot);

/* Applies the bans, before the placement. 'limits' can be null. */
void mu_location_link_apply(struct mu_sched *sched, const struct mu_link_limits *limits);

/* Evaluates a placement that was made with 'limits'. Returns true if it has changed them, and the
 * placement must be repeated from the snapshot. 'limits' can be null. Without 'may_search', a
 * service that does not fit loses its limit. */
bool mu_location_link_revise(const struct mu_sched *sched, struct mu_link_limits *limits,
                             bool may_search);

#endif /* MU_SCHED_LOCATION_LINK_H */
