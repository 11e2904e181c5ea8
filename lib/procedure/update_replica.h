/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_REPLICA_H
#define MU_PROCEDURE_UPDATE_REPLICA_H

/* Reads the state of a replica from the node attributes that its agent publishes.
 *
 * A replica is an active instance of a promotable clone. OCF has no operation that reports
 * replication lag, so this module knows the common agents, and those that follow
 * sched/replication.h. For any other, a positive promotion score means that the replica has caught
 * up. Placements are those of plan->before. */

#include "sched/plan.h"

/* A cluster as it is. Results are on 'arena'. */
struct mu_update_replicas {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan; /* For 'snapshot'; MU_SCHED_STATE is enough. */
};

/* Returns whether 'place' is a replica, promoted or not. */
bool mu_update_replica_is_replica(const struct mu_update_replicas *replicas,
                                  const struct mu_plan_placement *place);

/* Returns the node whose machine runs 'node': the host of a guest, otherwise 'node' itself. */
uint32_t mu_update_replica_host(const struct mu_update_replicas *replicas, uint32_t node);

/* Returns the promotion score of a replica; -MU_SCORE_INFINITY if it has none. */
int32_t mu_update_replica_score(const struct mu_update_replicas *replicas,
                                const struct mu_plan_placement *place);

/* Returns what shows that a replica has not caught up, or null. */
const char *mu_update_replica_lag_evidence(const struct mu_update_replicas *replicas,
                                           const struct mu_plan_placement *place);

/* Returns that as a message; null too if 'place' is not a replica. */
const char *mu_update_replica_describe_lag(const struct mu_update_replicas *now,
                                           const struct mu_plan_placement *place);

/* Returns whether a replica's clone should have a promoted instance and has none. */
bool mu_update_replica_lacks_primary(const struct mu_update_replicas *replicas,
                                     const struct mu_plan_placement *place);

/* Returns whether a replica is a standby that its agent is about to make the synchronous one. */
bool mu_update_replica_awaits_sync(const struct mu_update_replicas *replicas,
                                   const struct mu_plan_placement *place);

/* Returns what an administrator must know about a replica's agent before an update, or null. */
const char *mu_update_replica_warning(const struct mu_update_replicas *replicas,
                                      const struct mu_plan_placement *place);

/* Returns 'drained', a later snapshot with drained nodes, with the scores that the agents will
 * pass from the replicas on those nodes to others. */
const struct mu_snapshot *mu_update_replica_inject_drain(const struct mu_update_replicas *replicas,
                                                         const struct mu_snapshot *drained);

/* Returns the snapshot once the standbys that are rejoining have caught up. */
const struct mu_snapshot *
mu_update_replica_inject_rejoined(const struct mu_update_replicas *replicas);

/* Returns 'after', the snapshot once replicas->plan has run, with the scores that the agents
 * will have set after the plan's switchovers. */
const struct mu_snapshot *
mu_update_replica_inject_switchovers(const struct mu_update_replicas *replicas,
                                     const struct mu_snapshot *after);

#endif /* MU_PROCEDURE_UPDATE_REPLICA_H */
