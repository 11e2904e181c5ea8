/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_RECORDER_SEGMENT_QUEUE_H
#define MU_DAEMON_RECORDER_SEGMENT_QUEUE_H

/* Segment queue: passes batches to a thread that compresses and writes them.
 *
 * Invariant: the caller never waits for the disk. If the disk is too slow, batches are refused. */

#include "recording/recorder.h"

struct mu_segment_queue;

/* Returns 0 or a negative errno. */
MU_NODISCARD int mu_segment_queue_new(const char *directory, uint64_t size_max,
                                      struct mu_segment_queue **ret_queue);

/* Waits a moment for pending batches. Null is accepted. */
void mu_segment_queue_free(struct mu_segment_queue *queue);

/* Copies 'batch'. Returns false if its segment cannot be continued. */
bool mu_segment_queue_add_batch(struct mu_segment_queue *queue,
                                const struct mu_recorder_batch *batch);

/* Returns why nothing is being written as a negative errno, or 0. -EAGAIN: the disk is too slow. */
int mu_segment_queue_get_error(struct mu_segment_queue *queue);

#endif /* MU_DAEMON_RECORDER_SEGMENT_QUEUE_H */
