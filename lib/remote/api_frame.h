/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_API_FRAME_H
#define MU_REMOTE_API_FRAME_H

/* API frame: the content of ASK and ANSWER frames, which carry muster-api(7) for the clients on a
 * remote node. The number of the frame identifies the client on its link.
 *
 * Invariants: decoding is total. A client has at most one unanswered request. The chunks of one
 * response or event are not mixed with those of another. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/span.h"

enum {
    MU_ASK_CLIENTS_MAX = 64, /* On one link. */
    MU_ASK_REQUEST_SIZE_MAX = 64 << 10,
    MU_ASK_CHUNK_SIZE_MAX = 32 << 10,
};

/* The user and the rights are only what the remote node claims. */
struct mu_api_frame {
    bool is_gone; /* The client has disconnected; nothing else is set. */
    bool is_root;
    bool may_change;
    bool is_job_only;
    const char *user;
    const char *request; /* JSON. */
};

struct mu_api_frame_chunk {
    bool is_event;
    bool is_last;
    struct mu_span bytes;
};

struct mu_span mu_api_frame_encode(struct mu_arena *arena, const struct mu_api_frame *ask);

/* Copies the strings to 'arena'. */
MU_NODISCARD bool mu_api_frame_decode(struct mu_arena *arena, struct mu_span bytes,
                                      struct mu_api_frame *ret_ask);

struct mu_span mu_api_frame_encode_chunk(struct mu_arena *arena,
                                         const struct mu_api_frame_chunk *chunk);

/* The chunk borrows from 'bytes'. */
MU_NODISCARD bool mu_api_frame_decode_chunk(struct mu_span bytes,
                                            struct mu_api_frame_chunk *ret_chunk);

#endif /* MU_REMOTE_API_FRAME_H */
