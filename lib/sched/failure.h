/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_FAILURE_H
#define MU_SCHED_FAILURE_H

/* Failure: evaluates fail counts and the response to a failure.
 *
 * It reads fail counts from node attributes, checks their expiry, and finds the on-fail policy of a
 * failed operation. */

#include "sched/state.h"

/* What to do about a failed operation, mildest first. */
enum mu_answer {
    MU_ANSWER_IGNORE,
    MU_ANSWER_DEMOTE,
    MU_ANSWER_RESTART,
    MU_ANSWER_RESET_REMOTE, /* Of a connection: its node is fenced. */
    MU_ANSWER_RESTART_CONTAINER,
    MU_ANSWER_BAN, /* Away from this node. */
    MU_ANSWER_BLOCK,
    MU_ANSWER_STOP,
    MU_ANSWER_STANDBY,
    MU_ANSWER_FENCE,
};

/* Reads the fail counts of all nodes. */
void mu_failure_read_failcounts(struct mu_sched *sched);

/* Bans from all nodes each primitive whose history is marked as blocked on any node. Such a history
 * is not replayed: the resource has never run, and must not hold up the ones that do. It also bans
 * what multiple-active=stop_only has stopped. */
void mu_failure_read_blocks(struct mu_sched *sched);

/* Returns how often 'resource' failed on 'node', as recorded, and when last in
 * '*ret_last_ms' (0: unknown). With 'is_effective' failures older than
 * failure-timeout count as none. */
int32_t mu_failure_count(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
                         bool is_effective, int64_t *ret_last_ms);

/* Records that the failure in the resource's history on 'node' needs no recovery. */
void mu_failure_ignore(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node);

/* Returns whether the fail count of the resource on 'node' is without effect. */
bool mu_failure_is_ignored(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                           uint32_t node);

/* Returns whether migration-threshold is reached. */
bool mu_failure_is_at_threshold(struct mu_sched *sched, struct mu_sched_resource *resource,
                                uint32_t node);

/* Returns the answer to a failure of that operation. */
enum mu_answer mu_failure_choose_recovery(struct mu_sched *sched,
                                          const struct mu_sched_resource *resource, uint32_t node,
                                          const struct mu_status_op *op);

#endif /* MU_SCHED_FAILURE_H */
