/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_FENCE_EVENT_H
#define MU_SHOW_FENCE_EVENT_H

/* Fence event: describes the progress of a fencing for the event history. */

#include <string.h>

#include "replica/state.h"

/* How far a fencing was at its previous event; all zeros before the first. */
struct mu_fence_event_seen {
    uint32_t attempt;
    uint32_t rounds;
    bool is_running;
};

/* Within a round, an attempt replaces the failed one at once, so no state shows that failure.
 * Returns what is still known about 'attempt', which is older than the current one, if it has
 * failed since 'seen'; otherwise null. */
const struct mu_state_fence *mu_fence_event_find_failure(const struct mu_state *state,
                                                         const struct mu_state_fence *fence,
                                                         struct mu_fence_event_seen seen,
                                                         uint32_t attempt,
                                                         struct mu_arena *scratch);

/* Returns whether the device of a fencing, which may be null, is a confirmation. Every release
 * stores and reports that as a sentence in place of the id, and an id has no space. */
static inline bool
mu_fence_event_is_confirmation(const char *device)
{
    return device && strchr(device, ' ');
}

/* A device can pass its checks and still fail to switch the power. Returns the name of a node
 * that a device has failed to fence, and that no device or lease has fenced since; or null. */
const char *mu_fence_event_find_failed_target(const struct mu_state *state);

/* Writes the text of an event. Only the first event of a fencing has its cause. Not every attempt
 * gets an event for its start, so the attempts are numbered. */
void mu_fence_event_describe(const struct mu_state_fence *fence, const char *target, bool is_first,
                             char *text, size_t size);

#endif /* MU_SHOW_FENCE_EVENT_H */
