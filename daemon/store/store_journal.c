/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/store_journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/text.h"

enum { BLOCK_SIZE = 4096, MAGIC_SIZE = 24 };

static const char magic[MAGIC_SIZE] = "muster-journal 1\n";

struct header {
    char magic[MAGIC_SIZE];
    struct mu_digest digest; /* The digest of all that follows, up to the end of the step. */
    uint64_t size;
    char name[MU_STORE_REVISION_SIZE];
};

static size_t
step_padded_size(size_t step_size)
{
    return (sizeof(struct header) + step_size + BLOCK_SIZE - 1) / BLOCK_SIZE * BLOCK_SIZE;
}

static struct mu_digest
step_digest(const unsigned char *blocks, size_t step_size)
{
    const size_t from = offsetof(struct header, size);

    return mu_digest_of(blocks + from, sizeof(struct header) - from + step_size);
}

/* Returns memory from malloc(), or null. */
static unsigned char *
step_encode(const char *name, struct mu_span bytes)
{
    unsigned char *blocks = calloc(1, step_padded_size(bytes.size));
    struct header header = {.size = bytes.size};

    if (!blocks) {
        return NULL;
    }
    memcpy(header.magic, magic, sizeof(magic));
    (void)mu_text_format(header.name, sizeof(header.name), "%s", name);
    memcpy(blocks, &header, sizeof(header));
    if (bytes.size > 0) {
        memcpy(blocks + sizeof(header), bytes.data, bytes.size);
    }
    header.digest = step_digest(blocks, bytes.size);
    memcpy(blocks, &header, sizeof(header));
    return blocks;
}

/* The magic stays: it confirms the step before. */
static int
file_truncate(int fd, off_t offset)
{
    struct stat status;

    if (fstat(fd, &status) < 0 ||
        (status.st_size > offset + MAGIC_SIZE && ftruncate(fd, offset + MAGIC_SIZE) < 0)) {
        return -errno;
    }
    return fdatasync(fd) < 0 ? -errno : 0;
}

static int
file_create(struct mu_store_journal *journal, int directory, const char *name,
            struct mu_span blocks)
{
    int rc = mu_store_file_write(directory, name, blocks);

    if (rc == 0) {
        /* If this fails, the next step begins another file. */
        journal->fd = openat(directory, name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
        journal->end = 0;
    }
    return rc;
}

static int
file_extend(struct mu_store_journal *journal, struct mu_span blocks)
{
    int rc = mu_store_file_write_at(journal->fd, blocks.data, blocks.size, journal->end);

    if (rc == 0 && fdatasync(journal->fd) < 0) {
        rc = -errno;
    }
    if (rc < 0) {
        journal->is_failed = file_truncate(journal->fd, journal->end) < 0;
        mu_store_journal_close(journal);
    }
    return rc;
}

int
mu_store_journal_append(struct mu_store_journal *journal, int directory, const char *name,
                        struct mu_span bytes)
{
    unsigned char *data;
    struct mu_span blocks;
    int rc;

    if (!mu_store_revision_is_valid(name)) {
        return -EINVAL;
    }
    data = step_encode(name, bytes);
    if (!data) {
        return -ENOMEM;
    }
    blocks = (struct mu_span){data, step_padded_size(bytes.size)};
    rc = journal->fd < 0 ? file_create(journal, directory, name, blocks)
                         : file_extend(journal, blocks);
    free(data);
    if (rc == 0 && journal->fd >= 0) {
        journal->end += (off_t)blocks.size;
        /* The step is durable without it. */
        (void)mu_store_file_write_at(journal->fd, magic, sizeof(magic), journal->end);
    }
    return rc;
}

void
mu_store_journal_close(struct mu_store_journal *journal)
{
    if (journal->fd >= 0) {
        (void)close(journal->fd);
        journal->fd = -1;
    }
}

static bool
has_magic(struct mu_span file, size_t offset)
{
    return offset + sizeof(magic) <= file.size &&
           memcmp(file.data + offset, magic, sizeof(magic)) == 0;
}

static bool
step_decode(struct mu_span file, size_t offset, struct header *ret_header)
{
    if (!has_magic(file, offset) || file.size - offset < sizeof(*ret_header)) {
        return false;
    }
    memcpy(ret_header, file.data + offset, sizeof(*ret_header));
    ret_header->name[sizeof(ret_header->name) - 1] = '\0';
    return ret_header->size <= file.size - offset - sizeof(*ret_header) &&
           mu_digest_is_equal(ret_header->digest,
                              step_digest(file.data + offset, ret_header->size));
}

static int
steps_visit(struct mu_span file, mu_store_journal_visit *visit, void *user)
{
    struct header header;
    size_t offset = 0;

    for (; step_decode(file, offset, &header); offset += step_padded_size(header.size)) {
        int rc = visit(user, &(struct mu_store_journal_step){
                                 .name = header.name,
                                 .bytes = {file.data + offset + sizeof(header), header.size},
                                 .offset = offset});

        if (rc < 0) {
            return rc;
        }
    }
    if (offset == 0) {
        return -EBADMSG; /* The file was created with this step. */
    }
    for (offset += BLOCK_SIZE; offset < file.size; offset += BLOCK_SIZE) {
        if (has_magic(file, offset)) {
            return -EBADMSG;
        }
    }
    return 0;
}

static int
file_visit(int fd, mu_store_journal_visit *visit, void *user)
{
    struct stat status;
    unsigned char *data;
    struct mu_span file;
    int rc;

    if (fstat(fd, &status) < 0) {
        return -errno;
    }
    data = malloc((size_t)status.st_size + 1);
    if (!data) {
        return -ENOMEM;
    }
    file = (struct mu_span){data, (size_t)status.st_size};
    rc = mu_store_file_read_all(fd, data, file.size);
    if (rc == 0 && !has_magic(file, 0)) {
        rc = -EMEDIUMTYPE;
    }
    /* A daemon that was killed may have left its last step in the page cache. */
    if (rc == 0 && fdatasync(fd) < 0) {
        rc = -errno;
    }
    if (rc == 0) {
        rc = steps_visit(file, visit, user);
    }
    free(data);
    return rc;
}

int
mu_store_journal_read(int directory, const char *file, mu_store_journal_visit *visit, void *user)
{
    int fd = openat(directory, file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int rc;

    if (fd < 0) {
        return -errno;
    }
    rc = file_visit(fd, visit, user);
    (void)close(fd);
    return rc;
}

struct search {
    const char *name;
    size_t offset; /* 0: not found. */
};

static int
step_find(void *user, const struct mu_store_journal_step *step)
{
    struct search *search = user;

    if (strcmp(step->name, search->name) == 0) {
        search->offset = step->offset;
    }
    return 0;
}

static int
file_truncate_at_step(int directory, const char *file, const char *name)
{
    struct search search = {.name = name};
    int fd = openat(directory, file, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    int rc;

    if (fd < 0) {
        return -errno;
    }
    rc = file_visit(fd, step_find, &search);
    if (search.offset > 0) {
        rc = file_truncate(fd, (off_t)search.offset);
    }
    (void)close(fd);
    return rc == -EMEDIUMTYPE ? 0 : rc;
}

int
mu_store_journal_truncate_at(int directory, const char *name)
{
    char(*files)[MU_STORE_REVISION_SIZE] = NULL;
    int count = mu_store_record_list(directory, &files);
    int rc = count < 0 ? count : 0;

    while (count > 0 && mu_text_natural_cmp(files[count - 1], name) >= 0) {
        count--;
    }
    if (count > 0) {
        rc = file_truncate_at_step(directory, files[count - 1], name);
    }
    free(files);
    return rc;
}
