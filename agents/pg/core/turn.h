/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_TURN_H
#define MU_AGENTS_PG_TURN_H

/* Turn: orders the nodes of a rolling restart; see replication-restart in muster-agents(7). Pure.
 *
 * Invariants: nothing restarts before the primary has its request, which is set last. One server
 * restarts at a time: the standbys by name, then the primary. None restarts after a failure. */

#include "agents/pg/core/policy.h"

const char *mu_pg_turn_get_name(enum mu_pg_turn turn);
/* 'text' can be null, or have a cause after the name. */
enum mu_pg_turn mu_pg_turn_parse(const char *text);

static inline bool
mu_pg_turn_is_pending(enum mu_pg_turn turn)
{
    return turn >= MU_PG_TURN_REQUESTED && turn <= MU_PG_TURN_RUNNING;
}

/* Returns the next state of this node, which has been waiting for its turn for 'waited_ms'. */
enum mu_pg_turn mu_pg_turn_decide(const struct mu_pg_facts *facts, const struct mu_pg_names *names,
                                  int64_t waited_ms);

#endif /* MU_AGENTS_PG_TURN_H */
