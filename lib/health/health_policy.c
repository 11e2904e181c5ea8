/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "health/health_policy.h"

#include "base/text.h"
#include "model/secret.h"

enum {
    RETRY_MS_MIN = 50,
    RETRY_MS_MAX = 1000,
    SLOW_TIMEOUT_MS = 30000,
    CONFIRMATION_MS = 2000, /* A wrong answer that lasts for so long is no accident of the start. */
    TRY_MS = 120000, /* Most restarts of a backend are shorter, and so cost only one failover. */
    ENDURANCE_MS = 600000,
    BACKEND_ENDURANCE_MS = 3600000,
    RELAPSE_MS = 60000,
};

static enum mu_health_outcome
outcome_classify(const struct mu_health_check *check, const struct mu_exec_result *result)
{
    const bool is_command = mu_health_check_is_command(check->target);

    /* If muster-check misses its own timeout, the service is not the cause. */
    if (result->end == MU_OP_END_TIMEOUT && is_command) {
        return MU_HEALTH_SILENT;
    }
    if (result->end != MU_OP_END_EXITED || result->rc == MU_HEALTH_EXIT_CANNOT_RUN ||
        result->rc == MU_HEALTH_EXIT_NOT_FOUND) {
        return MU_HEALTH_CANNOT_RUN;
    }
    if (result->rc == 0 || is_command) {
        return result->rc == 0 ? MU_HEALTH_PASS : MU_HEALTH_FAIL;
    }
    switch (result->rc) {
    case MU_HEALTH_EXIT_REFUSED:
        return MU_HEALTH_REFUSED;
    case MU_HEALTH_EXIT_SILENT:
        return MU_HEALTH_SILENT;
    case MU_HEALTH_EXIT_WRONG:
        return MU_HEALTH_WRONG;
    case MU_HEALTH_EXIT_SERVER_ERROR:
        return MU_HEALTH_SERVER_ERROR;
    case MU_HEALTH_EXIT_BUSY:
        return MU_HEALTH_BUSY;
    default:
        return MU_HEALTH_FAIL;
    }
}

static bool
suggests_backend(enum mu_health_outcome outcome)
{
    return outcome == MU_HEALTH_SERVER_ERROR || outcome == MU_HEALTH_BUSY;
}

static bool
is_answer(enum mu_health_outcome outcome)
{
    return outcome == MU_HEALTH_WRONG || suggests_backend(outcome);
}

/* ---- Slow services ---- */

struct mu_health_check
mu_health_policy_adjust(const struct mu_health_policy *policy, struct mu_health_check check)
{
    if (check.patience_ms > 0) {
        check.timeout_ms = policy->is_waiting ? SLOW_TIMEOUT_MS : check.patience_ms;
    }
    return check;
}

/* A long check counts for those that it has displaced, so that patience delays no recovery. */
static int64_t
failure_weigh(const struct mu_health_check *check, const struct mu_exec_result *result)
{
    const int64_t share_ms = check->patience_ms / check->failures;
    const int64_t period_ms = check->interval_ms > share_ms ? check->interval_ms : share_ms;
    const int64_t spent_ms =
        result->exec_ms < check->patience_ms ? result->exec_ms : check->patience_ms;

    return spent_ms > period_ms ? (spent_ms + period_ms / 2) / period_ms : 1;
}

/* A server with a single thread gives no sign of life, but the grace period has time for it. */
static bool
deserves_wait(const struct mu_health_policy *policy, const struct mu_health_check *check,
              struct mu_instant now)
{
    if (check->patience_ms == 0 || policy->has_waited ||
        mu_health_check_is_command(check->target)) {
        return false;
    }
    return policy->outcome == MU_HEALTH_BUSY ||
           (policy->outcome == MU_HEALTH_SILENT && !policy->has_passed &&
            now.ms + SLOW_TIMEOUT_MS < policy->since.ms + check->grace_ms);
}

/* ---- Failures that no recovery cures ---- */

/* A server that refuses connections has no clients to lose, so it is tried on every node. */
static bool
is_recovery_futile(enum mu_health_outcome outcome, const struct mu_health_remedies *remedies)
{
    if (!remedies->may_endure || (remedies->is_address && !is_answer(outcome))) {
        return false;
    }
    if (!remedies->has_untried_node && (remedies->has_failed_here || is_answer(outcome))) {
        return true;
    }
    if (outcome == MU_HEALTH_SILENT) {
        return remedies->has_start_failed_elsewhere;
    }
    return outcome != MU_HEALTH_REFUSED && (remedies->has_failed_elsewhere || remedies->is_retry);
}

/* Two nodes can have separate faults, of which only the other node's gets repaired. The
 * recovery is therefore tried again after a long time. A further node gets its one try early. */
static bool
is_still_futile(const struct mu_health_policy *policy, const struct mu_health_remedies *remedies,
                struct mu_instant now)
{
    const struct mu_health_endurance *endurance = &policy->endurance;

    if (!remedies->may_endure || (endurance->awaits_node && remedies->has_untried_node)) {
        return false;
    }
    if (endurance->is_first_try && remedies->is_round_open &&
        now.ms - endurance->since.ms >= TRY_MS) {
        return false;
    }
    return (policy->outcome == endurance->outcome || is_answer(policy->outcome)) &&
           now.ms - endurance->since.ms <
               (suggests_backend(policy->outcome) ? BACKEND_ENDURANCE_MS : ENDURANCE_MS);
}

/* ---- Verdicts ---- */

static void
pass_record(struct mu_health_policy *policy, bool is_slow, struct mu_instant now)
{
    const bool may_relapse = policy->endurance.outcome != MU_HEALTH_PASS || policy->is_relapse;

    *policy = (struct mu_health_policy){
        .since = policy->since,
        .is_starting = policy->is_starting,
        .has_passed = true,
        .verdict = is_slow ? MU_HEALTH_SLOW : MU_HEALTH_OK,
        .is_waiting = is_slow,
        .relapse_until = may_relapse ? mu_instant_after(now, RELAPSE_MS) : policy->relapse_until};
}

static void
failure_evaluate(struct mu_health_policy *policy, const struct mu_health_check *check,
                 const struct mu_health_remedies *remedies, struct mu_instant now)
{
    const bool is_due = (policy->failures >= check->failures || policy->is_starting) &&
                        (policy->has_passed || now.ms - policy->since.ms >= check->grace_ms);
    /* A server that answers is up, so its dependents need not wait for the grace period. */
    const bool is_confirmed = policy->is_starting && is_answer(policy->outcome) &&
                              (remedies->has_failed_here || remedies->has_failed_elsewhere) &&
                              now.ms - policy->outcome_since.ms >= CONFIRMATION_MS;

    if ((is_due || is_confirmed) && is_recovery_futile(policy->outcome, remedies)) {
        policy->endurance = (struct mu_health_endurance){
            .outcome = policy->outcome,
            .since = now,
            .is_first_try = !remedies->has_failed_here,
            .awaits_node = !remedies->has_untried_node && !remedies->has_failed_elsewhere};
        policy->failures = 0;
        policy->verdict = MU_HEALTH_ENDURED;
    } else if (is_due && policy->has_passed && suggests_backend(policy->outcome) &&
               now.ms < policy->relapse_until.ms) {
        /* Otherwise a backend that comes and goes would cost a failover each time. */
        policy->is_relapse = true;
        policy->has_passed = false;
        policy->since = now;
        policy->verdict = MU_HEALTH_IN_GRACE;
    } else if (is_due) {
        policy->verdict = MU_HEALTH_FAILED;
    } else if (!policy->has_passed) {
        policy->verdict = MU_HEALTH_IN_GRACE;
    }
}

void
mu_health_policy_record(struct mu_health_policy *policy, const struct mu_health_check *check,
                        const struct mu_exec_result *result,
                        const struct mu_health_remedies *remedies, struct mu_instant now)
{
    const enum mu_health_outcome outcome = outcome_classify(check, result);
    const bool was_waiting = policy->is_waiting;

    if (outcome != policy->outcome) {
        policy->outcome = outcome;
        policy->outcome_since = now;
    }
    policy->is_waiting = false;
    if (outcome == MU_HEALTH_PASS) {
        pass_record(policy, was_waiting && result->exec_ms > check->patience_ms, now);
    } else if (outcome == MU_HEALTH_CANNOT_RUN) {
        policy->verdict = MU_HEALTH_UNKNOWN;
    } else if (remedies->is_cut_off) {
        policy->failures = 0;
        policy->verdict = MU_HEALTH_CUT_OFF;
    } else if (policy->endurance.outcome != MU_HEALTH_PASS) {
        policy->failures = is_still_futile(policy, remedies, now)
                               ? 0
                               : policy->failures + failure_weigh(check, result);
        policy->verdict = policy->failures < check->failures ? MU_HEALTH_ENDURED : MU_HEALTH_FAILED;
    } else if (was_waiting) {
        /* The service might have recovered during the wait, so the next check decides. */
        policy->has_waited = true;
    } else if (deserves_wait(policy, check, now) &&
               !(is_answer(outcome) && remedies->has_failed_elsewhere)) {
        policy->is_waiting = true;
        policy->verdict = policy->has_passed ? MU_HEALTH_SLOW : MU_HEALTH_IN_GRACE;
    } else {
        policy->failures += failure_weigh(check, result);
        failure_evaluate(policy, check, remedies, now);
    }
}

struct mu_instant
mu_health_policy_schedule(const struct mu_health_policy *policy,
                          const struct mu_health_check *check, struct mu_instant began)
{
    /* Polling prolongs a start by at most about a quarter. */
    int64_t retry_ms = RETRY_MS_MIN + (began.ms - policy->since.ms) / 4;

    if (!policy->is_starting) {
        return mu_instant_after(began, check->interval_ms);
    }
    return mu_instant_after(began, retry_ms < RETRY_MS_MAX ? retry_ms : RETRY_MS_MAX);
}

const char *
mu_health_policy_describe_cause(struct mu_arena *arena, const struct mu_health_check *check,
                                const struct mu_exec_result *result)
{
    const char *output =
        result->exit_reason ? mu_secret_mask(arena, result->exit_reason, MU_SECRET_URL_TOKENS) : "";

    if (result->end == MU_OP_END_TIMEOUT) {
        return mu_text_make(arena, "timed out after %lld ms (health-check-timeout)",
                            (long long)check->timeout_ms);
    }
    if (*output &&
        (result->end != MU_OP_END_EXITED || !mu_health_check_is_command(check->target))) {
        return output;
    }
    return mu_text_make(arena, "exit status %d%s%s", (int)result->rc, *output ? ": " : "", output);
}

const char *
mu_health_policy_explain(struct mu_arena *arena, const struct mu_health_policy *policy,
                         const struct mu_health_check *check, const struct mu_exec_result *result)
{
    const char *cause = mu_health_policy_describe_cause(arena, check, result);
    long long grace_s = check->grace_ms / 1000;

    switch (policy->verdict) {
    case MU_HEALTH_OK:
        break;
    case MU_HEALTH_IN_GRACE:
        return mu_text_make(arena,
                            "health check has not passed yet, and must pass within %lld s "
                            "(health-check-grace): %s",
                            grace_s, cause);
    case MU_HEALTH_UNKNOWN:
        return mu_text_make(arena, "health check cannot be run: %s", cause);
    case MU_HEALTH_CUT_OFF:
        return mu_text_make(arena, "health check fails while the link of the address is lost: %s",
                            cause);
    case MU_HEALTH_SLOW:
        return mu_text_make(arena, "health check is slow: the response takes more than %lld s",
                            (long long)check->patience_ms / 1000);
    case MU_HEALTH_ENDURED:
        return mu_text_make(arena,
                            "health check fails, and %s; check the service and its backends: %s",
                            policy->endurance.awaits_node ? "no other node can do better"
                                                          : "a recovery has not helped",
                            cause);
    case MU_HEALTH_FAILED:
        return policy->has_passed
                   ? mu_text_make(arena, "health check: %s", cause)
                   : mu_text_make(
                         arena, "health check did not pass within %lld s (health-check-grace): %s",
                         grace_s, cause);
    }
    return "";
}
