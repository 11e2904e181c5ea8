/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_CHUNK_H
#define MU_DAEMON_JOB_JOB_CHUNK_H

/* Job chunk: reads and formats a part of a run's output as clients receive it,
 * whichever way it travels. */

#include <stddef.h>
#include <stdint.h>

enum {
    MU_JOB_CHUNK_RING_SIZE = 32 << 10, /* The most that one node reply carries. */
    /* The most that one connection carries. Its text must leave room for events in the
     * 1 MiB that a client may have unread; see daemon/api/ipc.c. */
    MU_JOB_CHUNK_DIRECT_SIZE = 384 << 10,
    MU_JOB_CHUNK_OVERHEAD = 128, /* Of the JSON text, beside two digits per byte. */
};

/* Set in the offset of a query if the asking client can skip output that is no longer kept. The
 * offset then counts all that was printed. Release 0.2 does not support it. */
#define MU_JOB_CHUNK_MAY_SKIP ((uint64_t)1 << 62)

/* Reads output from the record at 'path'. '*offset' is that of a query, and becomes the offset
 * of the bytes. Returns their number, or a negative errno. */
int64_t mu_job_chunk_read(const char *path, uint64_t *offset, unsigned char *bytes, size_t size);

/* Returns the reply to the query JOB_OUTPUT as JSON text on the heap, or null. A negative
 * 'size' means that no output is kept. */
char *mu_job_chunk_format(uint64_t offset, const unsigned char *bytes, int64_t size);

/* Reads and formats as much as one node reply carries. */
char *mu_job_chunk_reply(const char *path, uint64_t offset);

#endif /* MU_DAEMON_JOB_JOB_CHUNK_H */
