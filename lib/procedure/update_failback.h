/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_FAILBACK_H
#define MU_PROCEDURE_UPDATE_FAILBACK_H

/* Decides which resources return to a node that an update has finished with.
 *
 * These are the services that ran there before the drain, other than those in clones and bundles.
 *
 * Invariant: nothing returns if an instance would be demoted for it, now or after the update. */

#include "procedure/update_plan.h"
#include "procedure/update_replica.h"

/* Returns whether 'primitive' is a service that moves to another node when its node is drained. */
bool mu_update_failback_is_movable(const struct mu_config *config, uint32_t primitive);

/* Returns those of the services on 'node' that would return to it. */
struct mu_update_services mu_update_failback_list_services(const struct mu_update_replicas *now,
                                                           uint32_t node);

/* Returns input->snapshot with the marks of 'returns', one list for each of input->nodes; or
 * without them, unless 'is_set'. */
const struct mu_snapshot *mu_update_failback_inject_marks(struct mu_arena *arena,
                                                          const struct mu_update_plan_input *input,
                                                          const struct mu_update_services *returns,
                                                          bool is_set);

/* Returns why the resources of 'returns' must not return to input->nodes now, or null. */
const char *mu_update_failback_find_obstacle(struct mu_arena *arena,
                                             const struct mu_update_plan_input *input,
                                             const struct mu_update_services *returns);

/* Describes those of 'returns' that run on another node than 'name', and need not follow a
 * promoted role; empty if there are none. */
const char *mu_update_failback_describe_remaining(const struct mu_update_replicas *now,
                                                  const char *name,
                                                  const struct mu_update_services *returns);

#endif /* MU_PROCEDURE_UPDATE_FAILBACK_H */
