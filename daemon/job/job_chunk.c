/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_chunk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "daemon/job/job_record.h"

int64_t
mu_job_chunk_read(const char *path, uint64_t *offset, unsigned char *bytes, size_t size)
{
    if (!(*offset & MU_JOB_CHUNK_MAY_SKIP)) {
        return mu_job_record_output_abridged(path, *offset, bytes, size);
    }
    *offset &= ~MU_JOB_CHUNK_MAY_SKIP;
    return mu_job_record_read_output(path, offset, bytes, size);
}

char *
mu_job_chunk_format(uint64_t offset, const unsigned char *bytes, int64_t size)
{
    static const char digits[] = "0123456789abcdef";
    char *text = malloc(2 * (size_t)(size > 0 ? size : 0) + MU_JOB_CHUNK_OVERHEAD);
    char *end;

    if (!text) {
        return NULL;
    }
    mu_text_format(text, MU_JOB_CHUNK_OVERHEAD,
                   "{\"offset\":%" PRIu64 ",\"size\":%" PRId64 ",\"data\":\"", offset,
                   size < 0 ? -1 : size);
    end = text + strlen(text);
    for (int64_t i = 0; i < size; i++) {
        *end++ = digits[bytes[i] >> 4];
        *end++ = digits[bytes[i] & 15];
    }
    memcpy(end, "\"}", 3);
    return text;
}

char *
mu_job_chunk_reply(const char *path, uint64_t offset)
{
    unsigned char *bytes = malloc(MU_JOB_CHUNK_RING_SIZE);
    int64_t size;
    char *text;

    if (!bytes) {
        return NULL;
    }
    size = mu_job_chunk_read(path, &offset, bytes, MU_JOB_CHUNK_RING_SIZE);
    text = mu_job_chunk_format(offset, bytes, size);
    free(bytes);
    return text;
}
