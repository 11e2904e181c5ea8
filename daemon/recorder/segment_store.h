/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_RECORDER_SEGMENT_STORE_H
#define MU_DAEMON_RECORDER_SEGMENT_STORE_H

/* Segment store: appends batches to the files of a recording, and deletes the oldest files.
 * Its functions block.
 *
 * Invariant: the files stay within 'size_max', and never take the last MU_SEGMENT_STORE_RESERVE
 * bytes of the disk, which the cluster state needs. */

#include "recording/recorder.h"
#include "sys/segment.h"

enum { MU_SEGMENT_STORE_RESERVE = 16 << 20 };

struct mu_segment_store {
    /* Set by the owner. */
    const char *directory;
    uint64_t size_max;

    struct mu_segment_encoder *encoder; /* Null: no file is open. */
    int fd;
    uint64_t number; /* The number of the newest file. */
    uint64_t size;   /* The size of all files. */
};

/* Returns 0 or a negative errno; -EFBIG: one segment exceeds 'size_max'. After an error, only the
 * first batch of a segment may follow. */
MU_NODISCARD int mu_segment_store_write(struct mu_segment_store *store,
                                        const struct mu_recorder_batch *batch);

void mu_segment_store_close(struct mu_segment_store *store);

#endif /* MU_DAEMON_RECORDER_SEGMENT_STORE_H */
