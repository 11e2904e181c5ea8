/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_HEALTH_POLICY_H
#define MU_MODEL_HEALTH_POLICY_H

/* Health policy: turns the results of one instance's health checks into a verdict.
 *
 * Invariants: only a check that has tested the service can fail it, and only after the check has
 * passed once or the grace period is over. */

#include "base/instant.h"
#include "model/health_check.h"

enum mu_health_outcome {
    MU_HEALTH_PASS,
    MU_HEALTH_FAIL,
    MU_HEALTH_CANNOT_RUN,
};

enum mu_health_verdict {
    MU_HEALTH_OK,       /* It passes, or its failures are still tolerated. */
    MU_HEALTH_IN_GRACE, /* It fails and has never passed; nothing is recovered yet. */
    MU_HEALTH_UNKNOWN,  /* It cannot be run. */
    MU_HEALTH_FAILED,
};

/* Initially zero, except for the first two members. */
struct mu_health_policy {
    struct mu_instant since; /* The start of the grace period. */
    bool is_starting;        /* A start waits for the verdict, so no failure is tolerated. */
    bool has_passed;
    int64_t failures; /* Since the check has passed. */
    enum mu_health_verdict verdict;
};

enum mu_health_outcome mu_health_policy_classify(const struct mu_health_check *check,
                                                 const struct mu_exec_result *result);

/* Updates the verdict. */
void mu_health_policy_record(struct mu_health_policy *policy, const struct mu_health_check *check,
                             enum mu_health_outcome outcome, struct mu_instant now);

/* Returns when to run the check again, after a run that started at 'began'. */
struct mu_instant mu_health_policy_schedule(const struct mu_health_policy *policy,
                                            const struct mu_health_check *check,
                                            struct mu_instant began);

/* Returns why a check has not passed, without credentials. */
const char *mu_health_policy_describe_cause(struct mu_arena *arena,
                                            const struct mu_health_check *check,
                                            const struct mu_exec_result *result);

/* Returns the exit reason for the verdict, whose newest result is 'result'. */
const char *mu_health_policy_explain(struct mu_arena *arena, const struct mu_health_policy *policy,
                                     const struct mu_health_check *check,
                                     const struct mu_exec_result *result);

#endif /* MU_MODEL_HEALTH_POLICY_H */
