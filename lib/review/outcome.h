/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REVIEW_OUTCOME_H
#define MU_REVIEW_OUTCOME_H

/* Outcome: applies a request with the replica's own code, and predicts what follows from it.
 *
 * Plans are made on demand, and at most once. They include what is due without the request.
 *
 * Only an agent knows its next promotion score, so the plans assume that all scores stay the same.
 *
 * Invariant: if no fault, timer or other change intervenes, the cluster causes every disruption
 * that is listed as certain, and none that is not listed. Each entry holds under its own condition
 * (checked by cts/sim/check_preview.c). */

#include "base/vec.h"
#include "replica/request.h"
#include "review/plan_chain.h"

struct mu_state;

enum mu_disruption_kind {
    MU_DISRUPTION_FENCE, /* It implies the stop of all that runs on the node. */
    MU_DISRUPTION_STOP,  /* The stop that completes a live migration is not listed. */
    MU_DISRUPTION_DEMOTE,
    MU_DISRUPTION_PROMOTE,
    MU_DISRUPTION_MIGRATE, /* A live migration away from the node. */
};

enum mu_disruption_condition {
    MU_DISRUPTION_ALWAYS,
    MU_DISRUPTION_IF_SAME_SCORES, /* It is certain, but a new promotion score can prevent it. */
    MU_DISRUPTION_IF_NEW_SCORE,   /* It is possible only if an agent changes a promotion score. */
};

struct mu_disruption {
    enum mu_disruption_kind kind;
    enum mu_disruption_condition condition;
    bool is_possible;     /* It depends on a race (race.h), a probe, or whether the node answers. */
    bool needs_probe;     /* A stop that runs only if a probe finds the instance. */
    const char *node;     /* Null if it is possible on any node, also repeatedly. */
    const char *resource; /* The history ID; null for a fencing. */
    uint32_t primitive;   /* An index into the resources of 'after', or MU_CONFIG_NONE. */
    const char *warning;  /* For a possible fencing: its condition and remedy. */
};

typedef MU_VEC(struct mu_disruption) mu_disruptions;

/* Without a state, as for a file, a caller can set 'arena', 'before', 'after' and 'xml' itself. */
struct mu_review_outcome {
    struct mu_arena *arena;
    const struct mu_state *state;      /* With the request applied; or null. */
    const char *obstacle;              /* Why a caller has no state of a live cluster; or null. */
    int error;                         /* The cluster's refusal as a negative errno, or 0. */
    const char *answer;                /* The cluster's answer, or the reason of its refusal. */
    const struct mu_snapshot *before;  /* Null if the cluster had no configuration. */
    const struct mu_snapshot *applied; /* Directly after the request; null as 'after' is. */
    /* The input of the plan: 'applied' without the operations that the request has released, and
     * with the last known state of what it has cleaned up. Null after a refusal, or without a
     * configuration. */
    const struct mu_snapshot *after;
    struct mu_span xml;      /* The configuration of 'after'. */
    mu_disruptions fencings; /* The fencings and possible fencings that need no plan. */
    /* Null until it is needed. A caller that wants reasons sets it to an annotated plan. */
    const struct mu_plan *plan;
    const struct mu_plan_chain *chain; /* Null until it is needed. */
};

/* Applies 'request' to 'state', which afterwards is valid only as long as 'arena'. The result
 * borrows from both. 'coordinator' is a node ID, or 0. */
struct mu_review_outcome *mu_outcome_apply(struct mu_state *state, const struct mu_request *request,
                                           uint32_t coordinator, int64_t wall_ms,
                                           struct mu_arena *arena);

/* The following functions require 'after'. This one returns the first plan. */
const struct mu_plan *mu_outcome_get_plan(struct mu_review_outcome *outcome);

/* Returns all plans until the cluster is idle, which takes at least one more plan. */
const struct mu_plan_chain *mu_outcome_get_chain(struct mu_review_outcome *outcome);

/* Lists 'fencings' and the disruptions of all plans, except operations that are in flight.
 * What is possible beyond the plans comes last. */
mu_disruptions mu_outcome_list_disruptions(struct mu_review_outcome *outcome);

/* Returns "fence", "stop", "demote", "promote" or "migrate". */
const char *mu_outcome_disruption_name(enum mu_disruption_kind kind);

/* Returns whether the request has released 'op', a pending operation of 'applied'. */
bool mu_outcome_has_released(const struct mu_review_outcome *outcome,
                             const struct mu_status_flight *op);

#endif /* MU_REVIEW_OUTCOME_H */
