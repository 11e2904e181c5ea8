/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_REASON_H
#define MU_REPLICA_REASON_H

/* Reason: records why an operation or a fencing has failed, as a code with arguments.
 *
 * Invariants: the text of an agent is only ever an argument. The wording of a code is derived and
 * never encoded, so it can change without a feature level. */

#include "wire/archive.h"

struct mu_state;
struct mu_state_fence;
struct mu_state_history;

/* The values are stored. */
enum mu_failure_code {
    MU_FAILURE_TEXT,     /* Only 'text', from the agent or its executor; it can be empty. */
    MU_FAILURE_PRESUMED, /* The resource is presumed active, and no agent has confirmed it. */
    MU_FAILURE_NO_RESULT,
    MU_FAILURE_REPORTED,
    /* The following codes are for fencing. */
    MU_FAILURE_NO_QUORUM,
    MU_FAILURE_NO_DEVICE,
    MU_FAILURE_NO_EXECUTOR,
    MU_FAILURE_NO_FENCE_RESULT,
    MU_FAILURE_TIMEOUT,   /* After 'number' milliseconds, if that is not 0. */
    MU_FAILURE_EXIT_CODE, /* The agent has returned 'number'. */
    MU_FAILURE_GUARD,
    MU_FAILURE_NO_LEASE_EXECUTOR,
    MU_FAILURE_UNARMED,
    MU_FAILURE_CODES_COUNT,
};

struct mu_failure_reason {
    enum mu_failure_code code;
    int64_t number;
    const char *text; /* Null counts as empty. */
};

/* Returns the message for 'reason', which can borrow its text. */
const char *mu_reason_describe(struct mu_arena *arena, struct mu_failure_reason reason);

/* Sets the exit reason of 'row'. 'text' is copied, and counts only with MU_FAILURE_TEXT. */
void mu_reason_set_exit(struct mu_state *state, struct mu_state_history *row,
                        enum mu_failure_code code, const char *text);

/* Sets the newest failure of 'fence', and clears its obstacle. */
void mu_reason_set_failure(struct mu_state *state, struct mu_state_fence *fence,
                           struct mu_failure_reason failure);

/* Sets why the lease step of 'fence' cannot be tried, and keeps its newest failure. */
void mu_reason_set_obstacle(struct mu_state *state, struct mu_state_fence *fence,
                            struct mu_failure_reason obstacle);

void mu_reason_visit_exit(struct mu_archive *archive, struct mu_state_history *row);
void mu_reason_visit_fence(struct mu_archive *archive, struct mu_state_fence *fence);

#endif /* MU_REPLICA_REASON_H */
