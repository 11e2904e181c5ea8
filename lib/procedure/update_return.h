/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_RETURN_H
#define MU_PROCEDURE_UPDATE_RETURN_H

/* Checks the nodes that return from an update: first in standby, and then in service.
 *
 * Invariant: each check costs one scheduler run, and is READY only for nodes that are online and
 * have no planned action. Results are on 'arena'. */

#include "procedure/update_plan.h"

typedef struct mu_update_plan_check mu_update_return_function(struct mu_arena *arena,
                                                              const struct mu_snapshot *snapshot,
                                                              const char *const *nodes,
                                                              uint32_t count);

/* Checks that 'nodes', which are still drained, have been probed. Fails if a probe has found a
 * service that must run only once. */
mu_update_return_function mu_update_return_check_probes;

/* Checks that the resources of 'nodes' have started and have not failed, and that their replicas
 * have caught up. */
mu_update_return_function mu_update_return_check;

/* Describes a failure of a resource after the wall clock 'since_ms' on any node that is not
 * drained, or returns null. */
const char *mu_update_return_find_failure(struct mu_arena *arena,
                                          const struct mu_snapshot *snapshot, int64_t since_ms);

#endif /* MU_PROCEDURE_UPDATE_RETURN_H */
