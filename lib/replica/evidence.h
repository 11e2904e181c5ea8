/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_EVIDENCE_H
#define MU_REPLICA_EVIDENCE_H

/* Evidence: derives the state of a resource on a node from its newest operation.
 *
 * The rows are those of MU_SLOT_LAST. The safety check accounts for the state of the node and for
 * pending operations.
 *
 * Invariant: an operation that failed or has no result never proves that a resource is stopped,
 * unless it reports that nothing runs there, or it is a stop with on-fail=ignore of an instance
 * that was not promoted. A block of unproven.h takes the place of its failed stop. */

#include "replica/state.h"

enum mu_hold {
    MU_HOLD_NO,      /* Known not to run there. */
    MU_HOLD_YES,     /* Runs there, or may. */
    MU_HOLD_UNKNOWN, /* Not probed yet. */
};

/* Returns whether the resource runs. */
enum mu_hold mu_evidence_get_activity(const struct mu_state *state,
                                      const struct mu_state_history *row);

/* Returns whether it is promoted, or may be. */
bool mu_evidence_may_be_promoted(const struct mu_state *state, const struct mu_state_history *row);

/* Returns whether a row of any slot records a failure. One that has expired stays on record
 * as the newest operation, and may still block its resource. */
bool mu_evidence_is_failure(const struct mu_state_history *row);

/* Returns the on-fail setting that applies to a failure in a row of any slot. */
enum mu_on_fail mu_evidence_get_on_fail(const struct mu_state *state,
                                        const struct mu_state_history *row);

/* Returns whether on-fail=ignore applies to a failure in a row of any slot. */
bool mu_evidence_is_failure_ignored(const struct mu_state *state,
                                    const struct mu_state_history *row);

/* Marks a row as a presumption that no agent has confirmed; returns whether it is one. */
void mu_evidence_mark_presumed(struct mu_state *state, struct mu_state_history *row);
bool mu_evidence_is_presumed(const struct mu_state *state, const struct mu_state_history *row);

/* Returns whether an agent has reported the resource of 'last' (null: no record) as running, and
 * it has not begun to migrate away. */
bool mu_evidence_is_confirmed_active(const struct mu_state *state,
                                     const struct mu_state_history *last);

/* Returns whether nothing shows that the resource ever ran: it is only presumed to, or its
 * probe or start found no agent. A stop that finds no agent either has succeeded. */
bool mu_evidence_is_activity_unproven(const struct mu_state *state,
                                      const struct mu_state_history *row);

/* Returns whether the row stands in for a probe that has not run. Unlike the mark of a presumption,
 * this survives a cleanup under the rules of release 0.3. */
bool mu_evidence_needs_probe(const struct mu_state *state, const struct mu_state_history *row);

/* Returns whether 'config' has the primitive 'id', but not with 'agent'. */
bool mu_evidence_is_other_agent(const struct mu_config *config, const char *id,
                                const struct mu_agent_spec *agent);

/* Returns whether 'config' has the primitive 'id' with 'agent' (null: with any). */
bool mu_evidence_is_defined(const struct mu_config *config, const char *id,
                            const struct mu_agent_spec *agent);

/* Returns whether the resource is configured with another agent than the row names. */
bool mu_evidence_has_former_agent(const struct mu_state *state, const struct mu_state_history *row);

/* Returns whether a former agent might still run the resource on the node. A probe with the
 * configured agent would not find that instance, so its history must stay. */
bool mu_evidence_runs_former_agent(const struct mu_state *state, uint32_t node_id,
                                   const char *resource);

/* Returns the row of a resource on a node, or null. */
const struct mu_state_history *mu_evidence_find_last_op(const struct mu_state *state,
                                                        uint32_t node_id, const char *resource);

/* As mu_state_put_history(), for a row of any slot: it keeps what was known of the role before, for
 * operations that do not report it. A stop without a result proves no more than the row before
 * it. */
struct mu_state_history *mu_evidence_put_history(struct mu_state *state,
                                                 const struct mu_state_history *key);

/* Returns whether a live migration to 'node' is on record that is newer than 'own', the last
 * operation there. The resource then counts as active on 'node'. Both can be null. */
bool mu_evidence_is_migration_target(const struct mu_state *state, const struct mu_state_node *node,
                                     const char *resource, const struct mu_state_history *own);

/* Returns whether a recurring monitor has found the resource inactive since its last operation. */
bool mu_evidence_has_exited(const struct mu_state *state, const struct mu_state_history *last);

#endif /* MU_REPLICA_EVIDENCE_H */
