/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_SUMMARY_H
#define MU_AGENTS_PG_SUMMARY_H

/* Summary: what a node publishes in its transient attributes. Pure.
 *
 * Invariant: the score is positive only for the primary, and for a standby that the policy would
 * promote. Safety does not depend on it: the promote action decides again. */

#include "agents/pg/core/policy.h"

#define MU_PG_SCORE_NEVER "-INFINITY"
#define MU_PG_SCORE_PRIMARY "1010"
#define MU_PG_HUNG_TEXT \
    "the server's storage completes no flush; check the disks of pgdata and pg_wal"

/* A null text deletes its attribute. */
struct mu_pg_summary {
    struct mu_pg_report report;
    const char *score;
    const char *readable;
    const char *state;
    const char *required;
    const char *quorum;
    const char *loss;
    const char *lag;
    const char *progress;
    const char *problem;
    const char *notice;
};

struct mu_pg_summary_context {
    struct mu_arena *arena;
    const struct mu_pg_names *names;
    const char *resource;
    const char *pgdata;
};

struct mu_pg_summary mu_pg_summary_make(const struct mu_pg_summary_context *context,
                                        const struct mu_pg_facts *facts);

/* Returns whether this standby's logical failover slots are not those of the primary. */
bool mu_pg_summary_lacks_slots(const struct mu_pg_facts *facts);

/* Returns why the node cannot be promoted, with the remedy; null if it can, or is only starting. */
const char *mu_pg_summary_explain_obstacle(const struct mu_pg_summary_context *context,
                                           const struct mu_pg_facts *facts);

#endif /* MU_AGENTS_PG_SUMMARY_H */
