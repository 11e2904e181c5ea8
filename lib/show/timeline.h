/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_TIMELINE_H
#define MU_SHOW_TIMELINE_H

/* Timeline: how long did each step of a recovery take?
 *
 * A timeline begins when a node is lost or an operation fails, takes up every
 * note that follows, and ends when the cluster is quiet again. Every node makes
 * its own from the replicated state, so a new coordinator has them as well. What
 * has ended is handed out once, to be kept for the next daemon.
 *
 * Invariant: a bounded number of timelines with a bounded number of steps. */

#include "show/status_context.h"

struct mu_timeline;

/* Allocates an empty collection; null when there is no memory. */
struct mu_timeline *mu_timeline_new(void);

/* Releases it; null is accepted. */
void mu_timeline_free(struct mu_timeline *timeline);

/* Begins a timeline: 'node' is lost, or with 'resource' an operation failed
 * there. While one about a failure is open, further failures are its steps. */
void mu_timeline_begin(struct mu_timeline *timeline, const char *id,
                       const char *node, const char *resource,
                       int64_t wall_ms);

/* Adds a note to all that are open. */
void mu_timeline_note(struct mu_timeline *timeline, const json_t *note,
                      int64_t wall_ms);

/* Takes up how far the fencing of 'target' is. */
void mu_timeline_fence(struct mu_timeline *timeline, const char *target,
                       const struct mu_state_fence *fence, int64_t wall_ms);

/* Marks the newest loss of 'node' as a split brain: the node had kept running. */
void mu_timeline_split(struct mu_timeline *timeline, const char *node);

/* Sets the field 'flag' of the timeline 'id' to true, if that timeline has just begun. */
void mu_timeline_flag(struct mu_timeline *timeline, const char *id, const char *flag);

/* Records a start. After the failure of a resource, only that resource's start counts. */
void mu_timeline_start(struct mu_timeline *timeline, const char *resource,
                       const struct mu_status_context *sight);

/* Looks for quiet, and appends what ends with it to the array 'ended'. */
void mu_timeline_look(struct mu_timeline *timeline,
                      const struct mu_status_context *sight, json_t *ended);

/* Takes up one that ended before this daemon; a new reference. */
void mu_timeline_recall(struct mu_timeline *timeline, json_t *one);

/* A new array of all, oldest first, without their steps. */
json_t *mu_timeline_list(const struct mu_timeline *timeline);

/* A new array of those that have ended, oldest first, with their steps. */
json_t *mu_timeline_ended(const struct mu_timeline *timeline);

/* Returns the newest timeline that is called 'id' and began at the time 'lost', with its steps;
 * or null. Either may be null to match any. IDs can recur after all nodes were off. */
json_t *mu_timeline_get(const struct mu_timeline *timeline, const char *id, const char *lost);

#endif /* MU_SHOW_TIMELINE_H */
