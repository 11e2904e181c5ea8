/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_HEALTH_REMEDY_H
#define MU_NODE_HEALTH_REMEDY_H

/* Health remedy: reads from the failures in the state what has been tried against a failing health
 * check, and clears these failures when the check has recovered without help.
 *
 * Invariant: a resource endures no failure if it has no failure-backoff, or is promotable. */

#include "health/health_policy.h"
#include "node/core.h"

enum mu_health_stage {
    MU_HEALTH_STAGE_STARTING,    /* The failures that have led to this start count. */
    MU_HEALTH_STAGE_UNCONFIRMED, /* This daemon has seen no pass, so all recorded failures count. */
    MU_HEALTH_STAGE_ENDURING,    /* Only the nodes that could take over are of interest. */
    MU_HEALTH_STAGE_WORKING,     /* The check has passed since the start, so no failure counts. */
};

struct mu_health_remedies mu_health_remedy_list(struct mu_core *core, uint32_t node_id,
                                                const char *resource, enum mu_health_stage stage);

/* Cleans up the failed checks that the instance on 'node_id' has shown to be no fault of a node. */
void mu_health_remedy_clear_failures(struct mu_core *core, uint32_t node_id, const char *resource,
                                     bool includes_starts);

#endif /* MU_NODE_HEALTH_REMEDY_H */
