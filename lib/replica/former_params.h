/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FORMER_PARAMS_H
#define MU_REPLICA_FORMER_PARAMS_H

/* Former parameters: finds an instance whose history was deleted after its parameters had changed.
 *
 * A transient attribute keeps the digest of its parameters. If the next probe finds nothing, its
 * result is discarded, and the probe that the scheduler then repeats runs with those parameters.
 *
 * Invariants: at most two results are discarded for one deletion. A probe with former parameters is
 * recorded only if it finds the instance, so it never causes a failure. */

#include "replica/apply.h"

/* Returns whether an instance might be active with the parameters of its last operation 'row'. */
bool mu_former_params_are_active(const struct mu_state_history *row);

/* Returns whether the operation 'row' would have other parameters now. Null is accepted. */
bool mu_former_params_differ(struct mu_apply *apply, const struct mu_state_history *row);

/* Call it before the history of 'resource' on 'node' is deleted. */
void mu_former_params_save(struct mu_apply *apply, struct mu_state_node *node,
                           const char *resource);

/* Returns whether the 'result' of 'pending' is to be discarded. */
bool mu_former_params_on_result(struct mu_apply *apply, const struct mu_pending_op *pending,
                                const struct mu_op_result *result);

/* Returns the operation and the digest whose parameters a probe must use, or null. */
const struct mu_state_history *mu_former_params_find(struct mu_arena *arena,
                                                     const struct mu_state *state, uint32_t node_id,
                                                     const char *resource);

#endif /* MU_REPLICA_FORMER_PARAMS_H */
