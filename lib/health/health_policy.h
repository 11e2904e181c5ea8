/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_HEALTH_HEALTH_POLICY_H
#define MU_HEALTH_HEALTH_POLICY_H

/* Health policy: turns the results of one instance's health checks into a verdict.
 *
 * Invariants: only a check that has tested the service can fail it, and only after the check has
 * passed once or the grace period is over. A failure that a recovery has not cured is endured:
 * the service keeps running, because it might still serve other requests. */

#include "base/instant.h"
#include "model/health_check.h"

enum mu_health_outcome {
    MU_HEALTH_PASS,
    MU_HEALTH_CANNOT_RUN,
    MU_HEALTH_FAIL,         /* A command has failed, or muster-check gives no detail. */
    MU_HEALTH_REFUSED,      /* The connection was refused or broken. */
    MU_HEALTH_SILENT,       /* The check has timed out without any sign of life. */
    MU_HEALTH_WRONG,        /* The response has a 4xx status, or lacks the expected text. */
    MU_HEALTH_SERVER_ERROR, /* The response has a 5xx status, as after the failure of a backend. */
    MU_HEALTH_BUSY,         /* The check has timed out, but the server answers another request. */
};

enum mu_health_verdict {
    MU_HEALTH_OK,       /* It passes, or its failures are still tolerated. */
    MU_HEALTH_IN_GRACE, /* It fails and has never passed; nothing is recovered yet. */
    MU_HEALTH_UNKNOWN,  /* It cannot be run. */
    MU_HEALTH_SLOW,     /* The server is alive, but needs longer than the check's patience. */
    MU_HEALTH_CUT_OFF,  /* It fails, and a lost link explains that. */
    MU_HEALTH_ENDURED,  /* It fails, and no recovery is expected to help. */
    MU_HEALTH_FAILED,
};

/* What the cluster has tried against the present failure, and what is left to try. */
struct mu_health_remedies {
    bool may_endure;
    bool is_address; /* The cluster does not start the service that the check tests. */
    bool is_cut_off; /* Its address has no carrier here; the scheduler moves it if that helps. */
    bool has_failed_here;
    bool has_failed_elsewhere;
    bool has_start_failed_elsewhere;
    bool has_untried_node;
    bool is_round_open; /* Its node has its first try in this outage, and another has had none. */
    bool is_retry;      /* The scheduler has found no other node (failure-backoff). */
};

struct mu_health_endurance {
    enum mu_health_outcome outcome; /* The failure that is endured; MU_HEALTH_PASS: none. */
    struct mu_instant since;
    bool awaits_node;  /* It ends when there is another node to try. */
    bool is_first_try; /* It does not follow a restart on the same node. */
};

/* Initially zero, except for the first two members. */
struct mu_health_policy {
    struct mu_instant since; /* The start of the grace period. */
    bool is_starting;        /* A start waits for the verdict, so no failure is tolerated. */
    bool has_passed;
    int64_t failures; /* Since the check has passed. */
    enum mu_health_verdict verdict;
    enum mu_health_outcome outcome;  /* Of the newest check. */
    struct mu_instant outcome_since; /* The first of the consecutive checks with that outcome. */
    bool is_waiting;                 /* The next check gets the timeout for a slow server. */
    bool has_waited;                 /* A check with that timeout has failed since the last pass. */
    struct mu_health_endurance endurance;
    struct mu_instant relapse_until; /* Before this, a server error gets a new grace period. */
    bool is_relapse;
};

/* Returns 'check' with the timeout that applies until the next result is recorded. */
struct mu_health_check mu_health_policy_adjust(const struct mu_health_policy *policy,
                                               struct mu_health_check check);

/* Updates the verdict with a result of the adjusted 'check'. */
void mu_health_policy_record(struct mu_health_policy *policy, const struct mu_health_check *check,
                             const struct mu_exec_result *result,
                             const struct mu_health_remedies *remedies, struct mu_instant now);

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

#endif /* MU_HEALTH_HEALTH_POLICY_H */
