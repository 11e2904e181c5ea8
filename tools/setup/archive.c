/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/archive.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <tar.h>

#include "sys/clock.h"

#define SUMS "SHA256SUMS"

enum { BLOCK_SIZE = 512, SHA256_SIZE = 32 };

struct header {
    char name[100];
    char mode[8];
    char uid[8];
    char gid[8];
    char size[12];
    char mtime[12];
    char checksum[8];
    char type;
    char link[100];
    char magic[6];
    char version[2];
    char owner_and_device[80];
    char prefix[155];
    char padding[12];
};

static const char zeros[BLOCK_SIZE];

static size_t
padding_of(size_t size)
{
    return (BLOCK_SIZE - size % BLOCK_SIZE) % BLOCK_SIZE;
}

static unsigned
tar_header_checksum(struct header header)
{
    const unsigned char *bytes = (const void *)&header;
    unsigned sum = 0;

    memset(header.checksum, ' ', sizeof(header.checksum));
    for (size_t i = 0; i < sizeof(header); i++) {
        sum += bytes[i];
    }
    return sum;
}

static void
checksum_line_add(const struct mu_setup_archive_file *file, struct mu_text_buffer *text)
{
    unsigned char digest[SHA256_SIZE] = {0};

    (void)gnutls_hash_fast(GNUTLS_DIG_SHA256, file->data, file->size, digest);
    for (size_t i = 0; i < sizeof(digest); i++) {
        mu_text_buffer_add(text, "%02x", digest[i]);
    }
    mu_text_buffer_add(text, "  %s\n", file->name);
}

const struct mu_setup_archive_file *
mu_setup_archive_find(const struct mu_setup_archive *archive, const char *name)
{
    for (size_t i = 0; i < archive->files.count; i++) {
        if (strcmp(archive->files.items[i].name, name) == 0) {
            return &archive->files.items[i];
        }
    }
    return NULL;
}

static int
file_pack(const struct mu_setup_archive_file *file, struct mu_text_buffer *bytes,
          struct mu_errbuf *err)
{
    const char *slash = strrchr(file->name, '/');
    struct header header = {.mode = "0000600",
                            .uid = "0000000",
                            .gid = "0000000",
                            .type = REGTYPE,
                            .magic = TMAGIC,
                            .version = {'0', '0'}};

    if (!mu_text_format(header.name, sizeof(header.name), "%s", slash ? slash + 1 : file->name) ||
        !mu_text_format(header.prefix, sizeof(header.prefix), "%.*s",
                        slash ? (int)(slash - file->name) : 0, file->name)) {
        mu_errbuf_set(err, "the name \"%s\" is too long for tar", file->name);
        return -ENAMETOOLONG;
    }
    mu_text_format(header.size, sizeof(header.size), "%011zo", file->size);
    mu_text_format(header.mtime, sizeof(header.mtime), "%011llo",
                   (unsigned long long)mu_clock_wall_ms() / 1000);
    mu_text_format(header.checksum, sizeof(header.checksum), "%07o", tar_header_checksum(header));
    mu_text_buffer_append(bytes, (const char *)&header, sizeof(header));
    mu_text_buffer_append(bytes, file->data, file->size);
    mu_text_buffer_append(bytes, zeros, padding_of(file->size));
    return 0;
}

int
mu_setup_archive_pack(const struct mu_setup_archive *archive, struct mu_text_buffer *bytes,
                      struct mu_errbuf *err)
{
    struct mu_text_buffer sums;
    int error = 0;

    mu_text_buffer_init(&sums, bytes->arena);
    for (size_t i = 0; i < archive->files.count && !error; i++) {
        checksum_line_add(&archive->files.items[i], &sums);
        error = file_pack(&archive->files.items[i], bytes, err);
    }
    if (!error) {
        error =
            file_pack(&(struct mu_setup_archive_file){SUMS, sums.data, sums.length}, bytes, err);
    }
    mu_text_buffer_append(bytes, zeros, BLOCK_SIZE);
    mu_text_buffer_append(bytes, zeros, BLOCK_SIZE);
    return error;
}

static size_t
octal_field_parse(struct mu_arena *arena, const char *field, size_t size)
{
    return strtoul(mu_text_make(arena, "%.*s", (int)size, field), NULL, 8);
}

static const char *
tar_member_name(struct mu_arena *arena, const struct header *header)
{
    bool has_prefix = header->prefix[0] && memcmp(header->magic, TMAGIC, TMAGLEN) == 0;
    const char *name = mu_text_make(arena, "%.*s%s%.*s",
                                    has_prefix ? (int)sizeof(header->prefix) : 0, header->prefix,
                                    has_prefix ? "/" : "", (int)sizeof(header->name), header->name);

    return strncmp(name, "./", 2) == 0 ? name + 2 : name;
}

static int
checksums_verify(struct mu_arena *arena, const struct mu_setup_archive *archive,
                 struct mu_errbuf *err)
{
    const struct mu_setup_archive_file *sums = mu_setup_archive_find(archive, SUMS);
    size_t lines = 0;

    for (size_t i = 0; sums && i < archive->files.count; i++) {
        const struct mu_setup_archive_file *file = &archive->files.items[i];
        struct mu_text_buffer line;

        mu_text_buffer_init(&line, arena);
        checksum_line_add(file, &line);
        if (strstr(mu_text_make(arena, "/%s/", file->name), "/../")) {
            mu_errbuf_set(err, "invalid member name \"%s\"", file->name);
            return -EBADMSG;
        }
        if (file != sums && !strstr(sums->data, line.data)) {
            mu_errbuf_set(err, "the checksum of \"%s\" does not match " SUMS, file->name);
            return -EBADMSG;
        }
    }
    for (size_t i = 0; sums && i < sums->size; i++) {
        lines += sums->data[i] == '\n';
    }
    if (!sums || lines + 1 != archive->files.count) {
        mu_errbuf_set(err, sums ? "a file that " SUMS " lists is missing" : SUMS " is missing");
        return -EBADMSG;
    }
    return 0;
}

int
mu_setup_archive_unpack(struct mu_arena *arena, const char *bytes, size_t size,
                        struct mu_setup_archive *ret_archive, struct mu_errbuf *err)
{
    *ret_archive = (struct mu_setup_archive){0};
    for (size_t at = 0; at + BLOCK_SIZE <= size;) {
        struct header header;
        size_t length;

        if (memcmp(bytes + at, zeros, BLOCK_SIZE) == 0) {
            return checksums_verify(arena, ret_archive, err);
        }
        memcpy(&header, bytes + at, sizeof(header));
        at += BLOCK_SIZE;
        length = octal_field_parse(arena, header.size, sizeof(header.size));
        if (octal_field_parse(arena, header.checksum, sizeof(header.checksum)) !=
                tar_header_checksum(header) ||
            length > size - at) {
            break;
        }
        if (header.type == REGTYPE) {
            char *data = mu_arena_new(arena, char, length + 1);

            memcpy(data, bytes + at, length);
            *mu_vec_add(arena, &ret_archive->files) =
                (struct mu_setup_archive_file){tar_member_name(arena, &header), data, length};
        }
        at += length + padding_of(length);
    }
    mu_errbuf_set(err, "the file is truncated, compressed or not a tar archive");
    return -EBADMSG;
}
