/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_VERDICT_H
#define MU_WHATIF_VERDICT_H

/* Verdict: computes how many node failures the cluster tolerates.
 *
 * A failure is a crash. It is tolerated if the other nodes keep quorum, can fence the node, can
 * write their state, and recover every service. A cluster with a wanted service that is already
 * down, blocked or active twice, or with an unclean node, tolerates none. With fencing off a crash
 * is tolerated, and the text warns of a network split.
 *
 * Invariant: the number is never too high. */

#include "whatif/audit.h"

struct mu_verdict {
    uint32_t tolerates;        /* Any so many nodes may fail at once. A lower bound
                                  where there are too many sets of three or more. */
    const char *text;          /* "tolerates 1 node failure", "cannot tolerate a node
                                  failure: CAUSE" */
    const char *const *causes; /* Like status->nodes: why the failure of this
                           node alone is not tolerated. Null where it is, and
                           for a node that is not online. */
    bool has_fault;            /* Something is down, blocked or unclean already. */
    bool is_unverified;        /* 'tolerates' relies on an untested standby or device. */
};

/* Returns the verdict on the cluster of 'audit', on 'arena'. 'known' is null,
 * or like audit->events: true for node and pair events that the caller has run
 * and that had no 'cause'. */
const struct mu_verdict *mu_verdict_make(struct mu_arena *arena, const struct mu_audit *audit,
                                         const bool *known);

/* A verdict with the nodes and pairs whose failure is not tolerated. */
struct mu_verdict_summary {
    const struct mu_verdict *verdict;
    const char *figure; /* See mu_audit_figure(). */
    uint32_t lost_nodes;
    uint32_t lost_pairs;
};

/* Like mu_verdict_make(), for a caller that has run all node and pair
 * events. */
struct mu_verdict_summary mu_verdict_summarize(struct mu_arena *arena, const struct mu_audit *audit,
                                               const bool *known);

/* Runs all node and pair events, and summarizes them: the daemon's verdict. */
struct mu_verdict_summary mu_verdict_assess(struct mu_arena *arena, const struct mu_audit *audit);

/* Returns why no failure is tolerated, if that is evident without an audit;
 * else null. */
const char *mu_verdict_find_current_fault(struct mu_arena *arena,
                                          const struct mu_snapshot *snapshot,
                                          const struct mu_plan *plan);

/* Returns the text of a verdict that tolerates no failure. */
const char *mu_verdict_format_no_tolerance(struct mu_arena *arena, const char *cause);

#endif /* MU_WHATIF_VERDICT_H */
