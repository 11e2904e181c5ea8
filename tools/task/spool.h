/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_TASK_SPOOL_H
#define MU_TOOLS_TASK_SPOOL_H

/* Spool: holds the input or output of a map's tasks in a file without a name.
 *
 * Data is appended, and released from the front, so the file takes little more space than the
 * tasks that are not printed yet. Functions return 0 or a negative errno. */

#include <stdint.h>

#include "base/attr.h"
#include "base/span.h"

struct mu_spool {
    int fd;
    uint64_t punched; /* The file has a hole up to this offset. */
    uint64_t size;
};

struct mu_spool_extent {
    uint64_t offset;
    uint64_t size;
};

/* One stream, whose parts lie between those of others. It starts zeroed. */
struct mu_spool_stream {
    struct mu_spool_extent *extents; /* On the heap. */
    uint32_t count;
    uint32_t capacity;
    uint64_t size;
};

/* A position in a stream. It starts zeroed. */
struct mu_spool_cursor {
    uint32_t extent;
    uint64_t offset;
};

MU_NODISCARD int mu_spool_open(struct mu_spool *spool, const char *directory);

MU_NODISCARD int mu_spool_append(struct mu_spool *spool, struct mu_spool_stream *stream,
                                 struct mu_span data);

/* Reads up to '*size' bytes and advances the cursor. Afterwards '*size' is 0 only at the end. */
MU_NODISCARD int mu_spool_read(const struct mu_spool *spool, const struct mu_spool_stream *stream,
                               struct mu_spool_cursor *cursor, unsigned char *buffer, size_t *size);

/* Nothing before 'offset' is read again. */
void mu_spool_release(struct mu_spool *spool, uint64_t offset);

/* Makes the stream empty. */
void mu_spool_stream_clear(struct mu_spool_stream *stream);

#endif /* MU_TOOLS_TASK_SPOOL_H */
