/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_SEGMENT_H
#define MU_SYS_SEGMENT_H

/* Segment: writes and reads one file of a recording; see muster-replay(8), FORMAT.
 *
 * A file is a header and blocks. The blocks continue one deflate stream, and each has a checksum
 * and the time up to which it is complete. This module does not interpret the entries in them.
 *
 * Invariant: wherever a file is cut or damaged, the blocks before that place can be read. */

#include <stdint.h>

#include "base/arena.h"
#include "base/errbuf.h"
#include "base/span.h"

enum { MU_SEGMENT_FORMAT = 1, MU_SEGMENT_VERSION_SIZE = 32 };

struct mu_segment_header {
    int64_t start_ms;
    bool is_redacted;
    char version[MU_SEGMENT_VERSION_SIZE]; /* The version of the daemon that made the recording. */
};

struct mu_segment_block {
    struct mu_span entries;
    int64_t until_ms;
    bool is_last;
};

enum mu_segment_end {
    MU_SEGMENT_CLOSED,    /* The last block is there. */
    MU_SEGMENT_OPEN,      /* It is still being written, or its writer was interrupted. */
    MU_SEGMENT_TRUNCATED, /* The file ends inside a block. */
    MU_SEGMENT_DAMAGED,   /* A block is invalid. */
};

struct mu_segment {
    struct mu_segment_header header;
    struct mu_span entries; /* Of all valid blocks. */
    int64_t until_ms;       /* Less than 'start_ms' if there is no valid block. */
    enum mu_segment_end end;
};

struct mu_segment_encoder;

/* Never returns null. */
struct mu_segment_encoder *mu_segment_encoder_new(const struct mu_segment_header *header);
/* Null is accepted. */
void mu_segment_encoder_free(struct mu_segment_encoder *encoder);

/* Returns the next bytes of the file, on 'arena'. The first include the header. */
struct mu_span mu_segment_encode_block(struct mu_segment_encoder *encoder,
                                       const struct mu_segment_block *block,
                                       struct mu_arena *arena);

/* Both return 0 or a negative errno with a message. -ENODATA: the header is cut or damaged. */
MU_NODISCARD int mu_segment_read_header(const char *path, struct mu_segment_header *ret_header,
                                        struct mu_errbuf *err);
MU_NODISCARD int mu_segment_read(const char *path, struct mu_arena *arena,
                                 struct mu_segment *ret_segment, struct mu_errbuf *err);

#endif /* MU_SYS_SEGMENT_H */
