/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/fence_event.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/lease.h"
#include "replica/fence.h"

/* If several devices must all succeed, a success is also followed by another attempt. */
static bool
may_need_several_devices(const struct mu_config *config, const struct mu_state_fence *fence)
{
    return strcmp(fence->action, "on") == 0 ||
           (config &&
            MU_ANY(level, config->levels, config->levels_count, level->devices_count > 1));
}

/* Only a failure leads to a later level. */
static bool
has_left_level(const struct mu_state *state, const struct mu_state_fence *fence,
               struct mu_arena *scratch)
{
    struct mu_fence_attempt current;

    return fence->step > 0 && mu_fence_describe(state, fence, scratch, &current) &&
           current.opens_level;
}

const struct mu_state_fence *
mu_fence_event_find_failure(const struct mu_state *state, const struct mu_state_fence *fence,
                            struct mu_fence_event_seen seen, uint32_t attempt,
                            struct mu_arena *scratch)
{
    const bool is_previous = attempt + 1 == fence->attempt && fence->state != MU_FENCE_PAUSING;
    const bool is_same_device = is_previous && fence->tries > 0;
    struct mu_state_fence *failed;

    /* A node that has missed whole rounds gets their events from a peer, with the right times. */
    if (!*fence->reason || fence->failure.code == MU_FAILURE_NO_QUORUM ||
        fence->rounds > seen.rounds + 1 || (attempt == seen.attempt && !seen.is_running) ||
        (!is_same_device && may_need_several_devices(state->config, fence) &&
         !(is_previous && has_left_level(state, fence, scratch)))) {
        return NULL;
    }
    failed = mu_arena_new(scratch, struct mu_state_fence, 1);
    *failed = (struct mu_state_fence){
        .op_id = fence->op_id,
        .action = fence->action,
        .state = MU_FENCE_PAUSING,
        .attempt = attempt,
        .device = is_same_device && fence->state == MU_FENCE_RUNNING ? fence->device : "",
        .reason = is_same_device || (is_previous && attempt == seen.attempt) ? fence->reason : "",
        .cause = ""};
    return failed;
}

/* Returns whether a device or a lease has fenced the target of the fencing at 'index', then or
 * later. */
static bool
is_fenced_since(const struct mu_state *state, uint32_t index)
{
    const struct mu_state_fence *first = &state->fences[index];

    return MU_ANY(fence, first, state->fences_count - index,
                  fence->target_id == first->target_id && fence->state == MU_FENCE_DONE &&
                      strcmp(fence->action, "on") != 0 &&
                      !mu_fence_event_is_confirmation(fence->device));
}

static bool
has_ended_after_device_failure(const struct mu_state_fence *fence)
{
    return fence->has_device_failed && strcmp(fence->action, "on") != 0 &&
           (fence->state == MU_FENCE_DONE || fence->state == MU_FENCE_CANCELLED);
}

const char *
mu_fence_event_find_failed_target(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);

        if (target && has_ended_after_device_failure(fence) && !is_fenced_since(state, i)) {
            return target->name;
        }
    }
    return NULL;
}

void
mu_fence_event_describe(const struct mu_state_fence *fence, const char *target, bool is_first,
                        char *text, size_t size)
{
    static const char *const words[] = {
        [MU_FENCE_RUNNING] = "started",
        [MU_FENCE_PAUSING] = "failed, will be retried",
        [MU_FENCE_DONE] = "succeeded",
        [MU_FENCE_CANCELLED] = "cancelled, no longer needed",
    };
    /* Else the reason is that of an earlier attempt. */
    bool has_failed = fence->state == MU_FENCE_PAUSING && *fence->reason;
    bool has_cause = is_first && *fence->cause;
    bool is_confirmed = mu_fence_event_is_confirmation(fence->device);
    bool is_by_lease = fence->is_by_lease || strcmp(fence->device, MU_LEASE_DEVICE) == 0;
    const char *progress = fence->is_by_lease && strcmp(fence->action, "off") == 0
                               ? "succeeded, but the node might only have been reset"
                               : words[fence->state];
    char attempt[32] = "";

    if (fence->attempt > 1 && fence->state != MU_FENCE_CANCELLED && !is_confirmed) {
        mu_text_format(attempt, sizeof(attempt), ", attempt %" PRIu32, fence->attempt);
    }
    mu_text_format(text, size, "fencing of %s (%s)%s%s%s: %s%s%s%s%s", target, fence->action,
                   is_by_lease                       ? " by self-fencing"
                   : *fence->device && !is_confirmed ? " with device "
                                                     : "",
                   is_confirmed || is_by_lease ? "" : fence->device, attempt,
                   is_confirmed ? fence->device : progress, has_failed ? ": " : "",
                   has_failed ? fence->reason : "", has_cause ? "; cause: " : "",
                   has_cause ? fence->cause : "");
}
