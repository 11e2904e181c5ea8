/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_CHUNK_H
#define MU_DAEMON_JOB_JOB_CHUNK_H

/* Job chunk: formats a part of a run's output as clients receive it, whichever way it has
 * travelled. */

#include <stdint.h>

enum {
    MU_JOB_CHUNK_RING_SIZE = 32 << 10, /* The most that one node reply carries. */
    /* The most that one connection carries. Its text must leave room for events in the
     * 1 MiB that a client may have unread; see daemon/api/ipc.c. */
    MU_JOB_CHUNK_DIRECT_SIZE = 384 << 10,
    MU_JOB_CHUNK_OVERHEAD = 128, /* Of the JSON text, beside two digits per byte. */
};

/* Returns the reply to the query JOB_OUTPUT as JSON text on the heap, or null. A negative
 * 'size' means that no output is kept. */
char *mu_job_chunk_format(uint64_t offset, const unsigned char *bytes, int64_t size);

#endif /* MU_DAEMON_JOB_JOB_CHUNK_H */
