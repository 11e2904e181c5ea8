/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_QUORUM_H
#define MU_AGENTS_PG_QUORUM_H

/* Quorum: the rules of the policy for commits that wait for all standbys but one. Pure.
 *
 * Invariant: in a record with is_quorum, at most one holder lacks an acknowledged commit. Of any
 * two holders, the one with the later timeline and position therefore has them all.
 *
 * 1. The primary waits for a quorum only after the cluster has stored is_quorum. It clears the flag
 *    only after it waits for all holders again, and all have reached a barrier.
 * 2. Before its promotion, a standby stores a ballot. The other standbys then leave the primary,
 * and vote with the end of their WAL.
 * 3. The standby is promoted once it has as much WAL as one voter, from which it can fetch the
 * rest. The old primary then lacks two standbys, and acknowledges nothing even if it still runs. */

#include "agents/pg/core/policy.h"

/* Returns the online nodes that can vote. */
mu_pg_nodes mu_pg_quorum_select_voters(const struct mu_pg_cluster_facts *cluster);

/* Returns whether the primary should wait for only a quorum of 'holders'. */
bool mu_pg_quorum_is_wanted(const struct mu_pg_facts *facts, mu_pg_nodes holders);

/* Returns the flag is_quorum for the primary's next record, which has these holders. */
bool mu_pg_quorum_decide_flag(const struct mu_pg_facts *facts, mu_pg_nodes holders);

/* Returns whether this standby needs a vote that it cannot get. */
bool mu_pg_quorum_lacks_voter(const struct mu_pg_facts *facts);

/* Returns whether enough standbys could vote if this primary were gone. */
bool mu_pg_quorum_allows_successor(const struct mu_pg_facts *facts);

/* Adds whether this node can vote, and its vote. */
void mu_pg_quorum_vote(const struct mu_pg_facts *facts, struct mu_pg_report *report);

/* Returns MU_PG_CLAIM, without a record, once this standby is known to have every commit. */
struct mu_pg_step mu_pg_quorum_decide_promotion(const struct mu_pg_facts *facts);

#endif /* MU_AGENTS_PG_QUORUM_H */
