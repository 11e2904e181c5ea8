/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/health_policy.h"

#include "base/text.h"
#include "model/secret.h"

enum { RETRY_MS_MIN = 50, RETRY_MS_MAX = 1000 };

enum mu_health_outcome
mu_health_policy_classify(const struct mu_health_check *check, const struct mu_exec_result *result)
{
    /* If muster-check misses its own timeout, the service is not the cause. */
    if (result->end == MU_OP_END_TIMEOUT && mu_health_check_is_command(check->target)) {
        return MU_HEALTH_FAIL;
    }
    if (result->end != MU_OP_END_EXITED || result->rc == MU_HEALTH_EXIT_CANNOT_RUN ||
        result->rc == MU_HEALTH_EXIT_NOT_FOUND) {
        return MU_HEALTH_CANNOT_RUN;
    }
    return result->rc == 0 ? MU_HEALTH_PASS : MU_HEALTH_FAIL;
}

void
mu_health_policy_record(struct mu_health_policy *policy, const struct mu_health_check *check,
                        enum mu_health_outcome outcome, struct mu_instant now)
{
    switch (outcome) {
    case MU_HEALTH_PASS:
        policy->has_passed = true;
        policy->failures = 0;
        policy->verdict = MU_HEALTH_OK;
        break;
    case MU_HEALTH_CANNOT_RUN:
        policy->verdict = MU_HEALTH_UNKNOWN;
        break;
    case MU_HEALTH_FAIL:
        if ((++policy->failures >= check->failures || policy->is_starting) &&
            (policy->has_passed || now.ms - policy->since.ms >= check->grace_ms)) {
            policy->verdict = MU_HEALTH_FAILED;
        } else if (!policy->has_passed) {
            policy->verdict = MU_HEALTH_IN_GRACE;
        }
        break;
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
    case MU_HEALTH_FAILED:
        return policy->has_passed
                   ? mu_text_make(arena, "health check: %s", cause)
                   : mu_text_make(
                         arena, "health check did not pass within %lld s (health-check-grace): %s",
                         grace_s, cause);
    }
    return "";
}
