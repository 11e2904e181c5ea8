/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remote/api_frame.h"

#include <string.h>

#include "wire/archive.h"

static void
request_visit(struct mu_archive *archive, struct mu_api_frame *ask)
{
    mu_archive_bool(archive, &ask->is_gone);
    mu_archive_bool(archive, &ask->is_root);
    mu_archive_bool(archive, &ask->may_change);
    mu_archive_bool(archive, &ask->is_job_only);
    mu_archive_text(archive, &ask->user);
    mu_archive_text(archive, &ask->request);
}

struct mu_span
mu_api_frame_encode(struct mu_arena *arena, const struct mu_api_frame *ask)
{
    struct mu_api_frame copy = *ask;
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    request_visit(&(struct mu_archive){.writer = &writer}, &copy);
    return mu_writer_get(&writer);
}

bool
mu_api_frame_decode(struct mu_arena *arena, struct mu_span bytes, struct mu_api_frame *ret_ask)
{
    struct mu_reader reader;

    *ret_ask = (struct mu_api_frame){0};
    mu_reader_init(&reader, bytes);
    request_visit(&(struct mu_archive){.reader = &reader, .arena = arena}, ret_ask);
    return mu_reader_is_done(&reader) && strlen(ret_ask->request) <= MU_ASK_REQUEST_SIZE_MAX;
}

struct mu_span
mu_api_frame_encode_chunk(struct mu_arena *arena, const struct mu_api_frame_chunk *chunk)
{
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    mu_writer_bool(&writer, chunk->is_event);
    mu_writer_bool(&writer, chunk->is_last);
    mu_writer_span(&writer, chunk->bytes);
    return mu_writer_get(&writer);
}

bool
mu_api_frame_decode_chunk(struct mu_span bytes, struct mu_api_frame_chunk *ret_chunk)
{
    struct mu_reader reader;

    mu_reader_init(&reader, bytes);
    ret_chunk->is_event = mu_reader_bool(&reader);
    ret_chunk->is_last = mu_reader_bool(&reader);
    ret_chunk->bytes = mu_reader_span(&reader);
    return mu_reader_is_done(&reader);
}
