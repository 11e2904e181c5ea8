/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FAILURE_RECORD_H
#define MU_REPLICA_FAILURE_RECORD_H

/* Failure record: maintains the marks of model/failure_mark.h.
 *
 * Invariants: below MU_FEATURE_CRASH_LOOP there are no marks. Every mark belongs to a configured
 * resource. Fail counts and promotion scores are changed only for a resource with a
 * failure-backoff. */

#include "model/failure_mark.h"
#include "replica/apply.h"

/* Records that 'op' has failed. Call it before the fail count is increased. */
void mu_failure_record_on_failure(struct mu_apply *apply, struct mu_state_node *node,
                                  const struct mu_op *op);

void mu_failure_record_on_success(struct mu_apply *apply, const struct mu_pending_op *operation);

/* Call it when a stop is released. */
void mu_failure_record_on_stop(struct mu_apply *apply, uint32_t node_id, const char *resource);

/* Call it before a plan clears the failures of 'resource' on 'node', which can be null. */
void mu_failure_record_on_clear(struct mu_apply *apply, struct mu_state_node *node,
                                const char *resource);

/* Returns the ways out if a resource that keeps failing to stop holds up the shutdown of 'leaving',
 * or else null. */
const char *mu_failure_record_find_block(struct mu_arena *arena, const struct mu_state *state,
                                         const struct mu_state_node *leaving);

/* Logs them. */
void mu_failure_record_on_shutdown(struct mu_apply *apply, const struct mu_state_node *leaving);

/* Ends the phases and the marks that are due. */
void mu_failure_record_on_tick(struct mu_apply *apply);

/* Records the result of a live drill whose stage was 'before' until now. */
void mu_failure_record_on_drill_step(struct mu_apply *apply, enum mu_drill_stage before);

/* Restores the invariants after a change of the configuration or of the feature level. */
void mu_failure_record_revise(struct mu_apply *apply);

/* Removes the transient attributes of 'node', except for those that outlive a reboot. */
void mu_failure_record_reset_attributes(struct mu_apply *apply, struct mu_state_node *node);

#endif /* MU_REPLICA_FAILURE_RECORD_H */
