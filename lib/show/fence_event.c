/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/fence_event.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "model/lease.h"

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
    /* A confirmation is stored as a sentence in place of the device. */
    bool is_confirmed = strchr(fence->device, ' ');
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
