/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/reason.h"

#include "base/text.h"
#include "replica/feature.h"
#include "replica/old_reason.h"
#include "replica/state.h"

static const char *const MESSAGES[MU_FAILURE_CODES_COUNT] = {
    [MU_FAILURE_TEXT] = "",
    [MU_FAILURE_PRESUMED] = "assumed to be active: the resource was deleted before it was probed",
    [MU_FAILURE_NO_RESULT] = "the node sent no result",
    [MU_FAILURE_REPORTED] = "failure reported by a user or an external program",
    [MU_FAILURE_NO_QUORUM] = "there is no quorum",
    [MU_FAILURE_NO_DEVICE] = "no fence device is configured for the node",
    [MU_FAILURE_NO_EXECUTOR] = "no online node can run the fence agent",
    [MU_FAILURE_NO_FENCE_RESULT] = "the node that ran the fence agent sent no result",
    [MU_FAILURE_TIMEOUT] = "timed out",
    [MU_FAILURE_EXIT_CODE] = "exit code",
    [MU_FAILURE_GUARD] = "the guard gave no reason",
    [MU_FAILURE_NO_LEASE_EXECUTOR] = "no other member can confirm that its lease expires",
    [MU_FAILURE_UNARMED] = "the node is not armed for self-fencing",
};

static const char *
join_nonempty(struct mu_arena *arena, const char *first, const char *separator, const char *second)
{
    if (!second || !*second) {
        return first;
    }
    return *first ? mu_text_make(arena, "%s%s%s", first, separator, second) : second;
}

const char *
mu_reason_describe(struct mu_arena *arena, struct mu_failure_reason reason)
{
    const char *message = MESSAGES[reason.code];

    if (reason.code == MU_FAILURE_EXIT_CODE) {
        message = mu_text_make(arena, "%s %lld", message, (long long)reason.number);
    } else if (reason.code == MU_FAILURE_TIMEOUT && reason.number > 0) {
        message = mu_text_make(arena, "%s after %lld ms", message, (long long)reason.number);
    }
    return join_nonempty(arena, message, ": ", reason.text);
}

static void
describe_fence(struct mu_arena *arena, struct mu_state_fence *fence)
{
    fence->reason = join_nonempty(arena, mu_reason_describe(arena, fence->failure), "; and ",
                                  mu_reason_describe(arena, fence->obstacle));
}

static struct mu_failure_reason
copy_reason(struct mu_state *state, struct mu_failure_reason reason)
{
    reason.text = mu_state_text(state, reason.text);
    return mu_state_level(state) >= MU_FEATURE_REASON_CODES
               ? reason
               : mu_old_reason_parse(mu_old_reason_format(state->arena, reason));
}

void
mu_reason_set_exit(struct mu_state *state, struct mu_state_history *row, enum mu_failure_code code,
                   const char *text)
{
    struct mu_failure_reason reason = {.code = code, .text = code == MU_FAILURE_TEXT ? text : ""};

    reason = copy_reason(state, reason);
    row->reason_code = reason.code;
    row->exit_reason = mu_reason_describe(state->arena, reason);
}

void
mu_reason_set_failure(struct mu_state *state, struct mu_state_fence *fence,
                      struct mu_failure_reason failure)
{
    fence->failure = copy_reason(state, failure);
    fence->obstacle = (struct mu_failure_reason){.text = ""};
    describe_fence(state->arena, fence);
}

void
mu_reason_set_obstacle(struct mu_state *state, struct mu_state_fence *fence,
                       struct mu_failure_reason obstacle)
{
    if (mu_state_level(state) < MU_FEATURE_REASON_CODES) {
        mu_reason_set_failure(state, fence,
                              mu_old_reason_join_obstacle(state->arena, fence->failure, obstacle));
        return;
    }
    fence->obstacle = copy_reason(state, obstacle);
    describe_fence(state->arena, fence);
}

static void
visit_code(struct mu_archive *archive, enum mu_failure_code *code)
{
    *code = (enum mu_failure_code)mu_archive_enum(archive, *code, MU_FAILURE_CODES_COUNT);
}

void
mu_reason_visit_exit(struct mu_archive *archive, struct mu_state_history *row)
{
    visit_code(archive, &row->reason_code);
    if (row->reason_code == MU_FAILURE_TEXT) {
        mu_archive_text(archive, &row->exit_reason);
    } else if (archive->reader) {
        row->exit_reason = MESSAGES[row->reason_code];
    }
}

static void
visit_reason(struct mu_archive *archive, struct mu_failure_reason *reason)
{
    visit_code(archive, &reason->code);
    mu_archive_i64(archive, &reason->number);
    mu_archive_text(archive, &reason->text);
}

void
mu_reason_visit_fence(struct mu_archive *archive, struct mu_state_fence *fence)
{
    visit_reason(archive, &fence->failure);
    visit_reason(archive, &fence->obstacle);
    mu_archive_text(archive, &fence->cause_resource);
    if (archive->reader) {
        describe_fence(archive->arena, fence);
    }
}
