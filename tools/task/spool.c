/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/task/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/atomic_file.h"

enum { PUNCH_SIZE = 4 << 20 };

int
mu_spool_open(struct mu_spool *spool, const char *directory)
{
    static char path[PATH_MAX];

    if (!mu_text_format(path, sizeof(path), "%s/muster-map.XXXXXX", directory)) {
        return -ENAMETOOLONG;
    }
    *spool = (struct mu_spool){.fd = mkostemp(path, O_CLOEXEC)};
    return spool->fd < 0 || unlink(path) < 0 ? -errno : 0;
}

int
mu_spool_append(struct mu_spool *spool, struct mu_spool_stream *stream, struct mu_span data)
{
    const bool is_adjacent = stream->count > 0 && stream->extents[stream->count - 1].offset +
                                                          stream->extents[stream->count - 1].size ==
                                                      spool->size;
    int error;

    if (data.size == 0) {
        return 0;
    }
    if (!is_adjacent && stream->count == stream->capacity) {
        const uint32_t capacity = 2 * stream->capacity + 1;
        struct mu_spool_extent *extents = reallocarray(stream->extents, capacity, sizeof(*extents));

        if (!extents) {
            return -ENOMEM;
        }
        stream->extents = extents;
        stream->capacity = capacity;
    }
    error = mu_atomic_file_write_all(spool->fd, data);
    if (error < 0) {
        return error;
    }
    if (!is_adjacent) {
        stream->extents[stream->count++] = (struct mu_spool_extent){.offset = spool->size};
    }
    stream->extents[stream->count - 1].size += data.size;
    stream->size += data.size;
    spool->size += data.size;
    return 0;
}

int
mu_spool_read(const struct mu_spool *spool, const struct mu_spool_stream *stream,
              struct mu_spool_cursor *cursor, unsigned char *buffer, size_t *size)
{
    size_t used = 0;

    while (used < *size && cursor->extent < stream->count) {
        const struct mu_spool_extent *extent = &stream->extents[cursor->extent];
        const uint64_t left = extent->size - cursor->offset;
        const ssize_t count =
            pread(spool->fd, buffer + used, left < *size - used ? (size_t)left : *size - used,
                  (off_t)(extent->offset + cursor->offset));

        if (count <= 0) {
            return count < 0 ? -errno : -EIO;
        }
        used += (size_t)count;
        cursor->offset += (uint64_t)count;
        if (cursor->offset == extent->size) {
            *cursor = (struct mu_spool_cursor){.extent = cursor->extent + 1};
        }
    }
    *size = used;
    return 0;
}

/* On a file system without holes the file just grows. */
void
mu_spool_release(struct mu_spool *spool, uint64_t offset)
{
    const uint64_t end = offset - offset % PUNCH_SIZE;

    if (end > spool->punched) {
        (void)fallocate(spool->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                        (off_t)spool->punched, (off_t)(end - spool->punched));
        spool->punched = end;
    }
}

void
mu_spool_stream_clear(struct mu_spool_stream *stream)
{
    free(stream->extents);
    *stream = (struct mu_spool_stream){0};
}
