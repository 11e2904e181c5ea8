/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_FENCE_EVENT_H
#define MU_SHOW_FENCE_EVENT_H

/* Fence event: describes the progress of a fencing for the event history. */

#include "replica/state.h"

/* Writes the text of an event. Only the first event of a fencing has its cause. Not every attempt
 * gets an event for its start, so the attempts are numbered. */
void mu_fence_event_describe(const struct mu_state_fence *fence, const char *target, bool is_first,
                             char *text, size_t size);

#endif /* MU_SHOW_FENCE_EVENT_H */
