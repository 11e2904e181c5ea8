/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_UNPROVEN_H
#define MU_REPLICA_UNPROVEN_H

/* Unproven: keeps a resource whose agent has never worked from costing a node.
 *
 * A primitive is unproven from the change that creates it, or gives it another agent, until an
 * operation shows it running. A failed stop that would fence a node blocks the resource. It
 * then counts as stopped, so that its group can move and its node can leave, but it starts nowhere.
 * The block outlives the history of a node that leaves, because a failed start might have left
 * something there. For other operations, the scheduler ignores on-fail=fence.
 *
 * Invariants: only what is known to be new, to outlast a fencing, or to have lost its parameters is
 * listed, so whatever loses the list restores the fencing. Each block belongs to a configured,
 * unproven primitive. */

#include "replica/apply.h"
#include "replica/removed.h"

/* Lists the primitives that a new configuration adds to 'former'. Call it before the removed
 * primitives are recorded, and mu_unproven_retry_changed() afterwards. */
void mu_unproven_add_new(struct mu_apply *apply, const struct mu_removed *former);

/* Lists a removed primitive whose parameters are lost. Its stop would fail after each fencing. */
void mu_unproven_add_removed(struct mu_state *state, const struct mu_state_removed *removed);

/* Ends the blocks of resources that were removed, or have got other parameters or another agent. */
void mu_unproven_retry_changed(struct mu_apply *apply);

/* Call it before the result 'entry' is recorded. It turns the failed stop of an unproven agent
 * that is no longer configured into a success, because no user could repair that agent. */
void mu_unproven_on_result(struct mu_apply *apply, struct mu_state_history *entry);

/* Call it after a result was recorded. If 'entry' shows the resource running, it is proven. */
void mu_unproven_check_proof(struct mu_apply *apply, const struct mu_state_history *entry);

/* Returns whether the agent of the result 'entry' has never worked for its resource. */
bool mu_unproven_is_listed(const struct mu_state *state, const struct mu_state_history *entry);

/* Returns whether only the lack of a proof keeps on-fail=fence from applying to 'failure'. */
bool mu_unproven_is_fencing_waived(const struct mu_state *state,
                                   const struct mu_state_history *failure, struct mu_arena *arena);

void mu_unproven_on_tick(struct mu_state *state);
void mu_unproven_on_view(struct mu_state *state);

/* Returns the block of the history id 'resource' on a node (0: on any node), or null. */
const struct mu_state_block *mu_unproven_find_block(const struct mu_state *state, uint32_t node_id,
                                                    const char *resource);

bool mu_unproven_has_block_on(const struct mu_state *state, uint32_t node_id);

/* Ends the blocks on a node of all that belongs to the configured 'resource' (empty: all), and
 * deletes their history there. */
bool mu_unproven_unblock(struct mu_state *state, uint32_t node_id, const char *resource);

/* Returns on 'arena' what a disk is to keep, as far as it fits into 'size_max' bytes. */
struct mu_state_unproven mu_unproven_list_stored(const struct mu_state *state,
                                                 struct mu_arena *arena, size_t size_max);

void mu_unproven_visit(struct mu_archive *archive, struct mu_state_unproven *list);

#endif /* MU_REPLICA_UNPROVEN_H */
