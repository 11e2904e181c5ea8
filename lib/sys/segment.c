/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/segment.h"

#define ZLIB_CONST
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <zlib.h>

#include "base/panic.h"
#include "wire/reader.h"
#include "wire/writer.h"

static const char MAGIC[] = "muster recording";
#define LAST_BLOCK ((uint32_t)1 << 31) /* In the size of a block. */

enum {
    MAGIC_SIZE = sizeof(MAGIC) - 1,
    CHECKSUM_SIZE = 4,
    HEADER_SIZE = MAGIC_SIZE + 4 + 8 + 1 + MU_SEGMENT_VERSION_SIZE + CHECKSUM_SIZE,
    BLOCK_HEAD_SIZE = 4 + 8,
    CHUNK_SIZE = 2048,
    CONTENT_SIZE_MAX = 256 << 20,
    MEMORY_LEVEL = 6,
};

struct mu_segment_encoder {
    struct mu_segment_header header;
    bool has_started;
    z_stream stream;
};

struct mu_segment_encoder *
mu_segment_encoder_new(const struct mu_segment_header *header)
{
    struct mu_segment_encoder *encoder = calloc(1, sizeof(*encoder));
    int rc;

    mu_assert(encoder);
    encoder->header = *header;
    rc = deflateInit2(&encoder->stream, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, MEMORY_LEVEL,
                      Z_DEFAULT_STRATEGY);
    mu_assert(rc == Z_OK);
    return encoder;
}

void
mu_segment_encoder_free(struct mu_segment_encoder *encoder)
{
    if (encoder) {
        (void)deflateEnd(&encoder->stream);
        free(encoder);
    }
}

/* Runs deflate() or inflate() over 'input'. */
static bool
zlib_run(z_stream *stream, int (*function)(z_stream *, int), struct mu_span input,
         struct mu_writer *output)
{
    unsigned char chunk[CHUNK_SIZE];
    int rc;

    stream->next_in = input.data;
    stream->avail_in = (uInt)input.size;
    do {
        stream->next_out = chunk;
        stream->avail_out = sizeof(chunk);
        rc = function(stream, Z_SYNC_FLUSH);
        mu_writer_raw(output, chunk, sizeof(chunk) - stream->avail_out);
    } while (rc == Z_OK && stream->avail_out == 0 && output->size < CONTENT_SIZE_MAX);
    return (rc == Z_OK || rc == Z_BUF_ERROR) && output->size < CONTENT_SIZE_MAX;
}

static void
write_checksum(struct mu_writer *writer, size_t from)
{
    mu_writer_u32(writer, (uint32_t)crc32_z(0, writer->data + from, writer->size - from));
}

/* The last bytes are the checksum of the others. */
static bool
has_valid_checksum(const unsigned char *data, size_t size)
{
    struct mu_reader reader;

    mu_reader_init(&reader, (struct mu_span){data + size - CHECKSUM_SIZE, CHECKSUM_SIZE});
    return mu_reader_u32(&reader) == crc32_z(0, data, size - CHECKSUM_SIZE);
}

struct mu_span
mu_segment_encode_block(struct mu_segment_encoder *encoder, const struct mu_segment_block *block,
                        struct mu_arena *arena)
{
    struct mu_writer compressed;
    struct mu_writer writer;
    size_t from;

    mu_writer_init(&writer, arena);
    if (!encoder->has_started) {
        encoder->has_started = true;
        mu_writer_raw(&writer, MAGIC, MAGIC_SIZE);
        mu_writer_u32(&writer, MU_SEGMENT_FORMAT);
        mu_writer_i64(&writer, encoder->header.start_ms);
        mu_writer_bool(&writer, encoder->header.is_redacted);
        mu_writer_raw(&writer, encoder->header.version, MU_SEGMENT_VERSION_SIZE);
        write_checksum(&writer, 0);
    }
    mu_writer_init(&compressed, arena);
    (void)zlib_run(&encoder->stream, deflate, block->entries, &compressed);
    from = writer.size;
    mu_writer_u32(&writer, (uint32_t)compressed.size | (block->is_last ? LAST_BLOCK : 0));
    mu_writer_i64(&writer, block->until_ms);
    mu_writer_raw(&writer, compressed.data, compressed.size);
    write_checksum(&writer, from);
    return mu_writer_get(&writer);
}

static int
report_damaged_header(struct mu_errbuf *err)
{
    mu_errbuf_set(err, "the header is damaged; use the recording of another node");
    return -ENODATA;
}

static int
decode_header(struct mu_span bytes, struct mu_segment_header *header, struct mu_errbuf *err)
{
    struct mu_reader reader;
    uint32_t format;

    if (bytes.size > 0 && bytes.data[0] == 0) { /* As a power loss can leave a new file. */
        return report_damaged_header(err);
    }
    if (memcmp(bytes.data, MAGIC, bytes.size < MAGIC_SIZE ? bytes.size : MAGIC_SIZE) != 0) {
        mu_errbuf_set(err, "the file is not a recording; if it is the archive of a report, extract "
                           "it and specify its directory");
        return -EBADMSG;
    }
    if (bytes.size < HEADER_SIZE) {
        mu_errbuf_set(err, "the file is truncated and contains no event");
        return -ENODATA;
    }
    mu_reader_init(&reader, (struct mu_span){bytes.data + MAGIC_SIZE, HEADER_SIZE - MAGIC_SIZE});
    format = mu_reader_u32(&reader);
    if (format != MU_SEGMENT_FORMAT) {
        mu_errbuf_set(err, "format version %u is not supported (expected %d); use a newer Muster",
                      format, MU_SEGMENT_FORMAT);
        return -EPROTO;
    }
    *header = (struct mu_segment_header){.start_ms = mu_reader_i64(&reader)};
    header->is_redacted = mu_reader_bool(&reader);
    if (reader.has_failed || header->start_ms < 0 || !has_valid_checksum(bytes.data, HEADER_SIZE)) {
        return report_damaged_header(err);
    }
    memcpy(header->version, reader.data, MU_SEGMENT_VERSION_SIZE - 1);
    return 0;
}

static enum mu_segment_end
decode_blocks(struct mu_span rest, z_stream *stream, struct mu_writer *entries,
              struct mu_segment *segment)
{
    while (rest.size > 0) {
        struct mu_reader reader;
        uint32_t head;
        int64_t until_ms;
        size_t size;

        mu_reader_init(&reader, rest);
        head = mu_reader_u32(&reader);
        until_ms = mu_reader_i64(&reader);
        size = (size_t)(head & ~LAST_BLOCK) + BLOCK_HEAD_SIZE + CHECKSUM_SIZE;
        if (size > rest.size) {
            return MU_SEGMENT_TRUNCATED;
        }
        if (!has_valid_checksum(rest.data, size) ||
            !zlib_run(stream, inflate, (struct mu_span){reader.data, head & ~LAST_BLOCK},
                      entries)) {
            return MU_SEGMENT_DAMAGED;
        }
        segment->entries = mu_writer_get(entries);
        segment->until_ms = until_ms;
        if (head & LAST_BLOCK) {
            return MU_SEGMENT_CLOSED;
        }
        rest = (struct mu_span){rest.data + size, rest.size - size};
    }
    return MU_SEGMENT_OPEN;
}

/* Reads at most 'size_max' bytes. */
static int
read_file(const char *path, size_t size_max, struct mu_arena *arena, struct mu_span *ret_bytes,
          struct mu_errbuf *err)
{
    struct stat about = {0};
    bool is_special = stat(path, &about) == 0 && !S_ISREG(about.st_mode);
    size_t size = (uint64_t)about.st_size < size_max ? (size_t)about.st_size : size_max;
    unsigned char *data = mu_arena_new(arena, unsigned char, size + 1);
    FILE *file = is_special ? NULL : fopen(path, "re");
    int error = is_special ? EINVAL : file ? 0 : errno;

    *ret_bytes = (struct mu_span){data, 0};
    if (file) {
        ret_bytes->size = fread(data, 1, size, file);
        error = ferror(file) ? EIO : 0;
        (void)fclose(file);
    }
    if (error) {
        mu_errbuf_set(err, "%s", is_special ? "not a regular file" : strerror(error));
    }
    return -error;
}

static int
read_segment(const char *path, size_t size_max, struct mu_arena *arena, struct mu_segment *segment,
             struct mu_errbuf *err)
{
    struct mu_writer entries;
    struct mu_span bytes;
    z_stream stream = {0};
    int rc = read_file(path, size_max, arena, &bytes, err);

    *segment = (struct mu_segment){0};
    rc = rc ? rc : decode_header(bytes, &segment->header, err);
    if (rc) {
        mu_errbuf_wrap(err, "cannot read \"%s\"", path);
        return rc;
    }
    rc = inflateInit2(&stream, -MAX_WBITS);
    mu_assert(rc == Z_OK);
    mu_writer_init(&entries, arena);
    segment->until_ms = segment->header.start_ms - 1;
    segment->end =
        decode_blocks((struct mu_span){bytes.data + HEADER_SIZE, bytes.size - HEADER_SIZE}, &stream,
                      &entries, segment);
    (void)inflateEnd(&stream);
    return 0;
}

int
mu_segment_read_header(const char *path, struct mu_segment_header *ret_header,
                       struct mu_errbuf *err)
{
    struct mu_segment segment;
    struct mu_arena arena;
    int rc;

    mu_arena_init(&arena, CONTENT_SIZE_MAX);
    rc = read_segment(path, HEADER_SIZE, &arena, &segment, err);
    mu_arena_done(&arena);
    *ret_header = segment.header;
    return rc;
}

int
mu_segment_read(const char *path, struct mu_arena *arena, struct mu_segment *ret_segment,
                struct mu_errbuf *err)
{
    return read_segment(path, CONTENT_SIZE_MAX, arena, ret_segment, err);
}
