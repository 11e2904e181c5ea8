/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_REPLICATION_H
#define MU_SHOW_REPLICATION_H

/* Replication: renders the reports of agents (sched/replication.h) as JSON and as problems.
 *
 * Invariant: a problem names the attribute that it shows, so that ACLs can hide it. Its text does
 * not name its node, so that clients can merge equal problems. */

#include <jansson.h>

#include "base/diagnostic.h"
#include "sched/replication.h"

/* Returns the field "replication" of muster-api(7), a new reference. */
json_t *mu_show_replication(const struct mu_replication *replica, struct mu_arena *arena);

struct mu_diagnostics mu_show_replication_problems(const struct mu_snapshot *snapshot,
                                                   const struct mu_plan *plan,
                                                   struct mu_arena *arena);

/* Returns the hazards for alerts: an error for a resource that acknowledges no writes, and a
 * warning for each instance that needs an administrator. */
struct mu_diagnostics mu_show_replication_hazards(const struct mu_snapshot *snapshot,
                                                  const struct mu_plan *plan,
                                                  struct mu_arena *arena);

#endif /* MU_SHOW_REPLICATION_H */
