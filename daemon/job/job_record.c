/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_record.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "job/run_files.h"

enum {
    HEADER_SIZE = 1024,
    HEAD_SIZE = MU_JOB_RECORD_HEAD_SIZE,
    RING_SIZE = MU_JOB_RECORD_RING_SIZE,
    /* The writer overwrites one chunk before it stores the new size. */
    RING_KEPT_SIZE = RING_SIZE - MU_JOB_RECORD_CHUNK_SIZE,
    READ_TRIES_COUNT = 16,
};

_Static_assert(sizeof(struct mu_job_record_header) == HEADER_SIZE, "the format is stored");

static uint64_t
minimum(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static off_t
output_file_position(uint64_t offset)
{
    return (off_t)(HEADER_SIZE +
                   (offset < HEAD_SIZE ? offset : HEAD_SIZE + (offset - HEAD_SIZE) % RING_SIZE));
}

/* Returns how many bytes from 'offset' on are contiguous in the file. */
static uint64_t
contiguous_size(uint64_t offset)
{
    return (uint64_t)(HEADER_SIZE + HEAD_SIZE + RING_SIZE - output_file_position(offset));
}

/* ---- State --------------------------------------------------------------------------- */

/* Returns the locked descriptor, or negative errno. */
static int
lock_take(const char *path)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0) {
        return -errno;
    }
    if (fcntl(fd, F_SETLK, &lock) < 0) {
        int rc = errno == EAGAIN || errno == EACCES ? -EALREADY : -errno;

        (void)close(fd);
        return rc;
    }
    return fd;
}

static pid_t
lock_holder(int fd)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    return fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? lock.l_pid : 0;
}

static int
header_read(int fd, struct mu_job_record_header *header)
{
    ssize_t size = pread(fd, header, HEADER_SIZE, 0);

    if (size != HEADER_SIZE || (header->job == 0 && !header->has_result)) {
        *header = (struct mu_job_record_header){0};
        return size < 0 ? -errno : -ENOENT;
    }
    header->text[sizeof(header->text) - 1] = '\0';
    header->cgroup[sizeof(header->cgroup) - 1] = '\0';
    return 0;
}

int
mu_job_record_store_header(const struct mu_job_record *record)
{
    ssize_t size = pwrite(record->fd, &record->header, HEADER_SIZE, 0);

    return size == HEADER_SIZE ? 0 : size < 0 ? -errno : -ENOSPC;
}

int
mu_job_record_claim(struct mu_job_record *record, const char *path)
{
    struct mu_job_record_header stored;
    int rc;

    record->fd = lock_take(path);
    if (record->fd < 0) {
        return record->fd;
    }
    rc = header_read(record->fd, &stored);
    if (rc == -ENOENT) {
        rc = mu_job_record_store_header(record);
    } else if (rc == 0) {
        rc = -EALREADY;
    }
    if (rc < 0) {
        (void)close(record->fd);
        record->fd = -1;
    }
    return rc;
}

pid_t
mu_job_record_lock_holder(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    pid_t holder = 0;

    if (fd >= 0) {
        holder = lock_holder(fd);
        (void)close(fd);
    }
    return holder;
}

pid_t
mu_job_record_read_run_state(const char *path, struct mu_job_record_header *ret_header)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    pid_t rc;

    *ret_header = (struct mu_job_record_header){0};
    if (fd < 0) {
        return -errno;
    }
    rc = lock_holder(fd);
    if (rc == 0) {
        rc = header_read(fd, ret_header);
    }
    /* A supervisor may have claimed it since the first test, and may have finished. */
    if (rc == 0 && !ret_header->has_result) {
        rc = lock_holder(fd);
        rc = rc == 0 ? header_read(fd, ret_header) : rc;
    }
    (void)close(fd);
    return rc;
}

int
mu_job_record_store_result(const char *path, int32_t how, int32_t rc, const char *text)
{
    struct mu_job_record record = {.fd = lock_take(path)};
    int error = -EALREADY;

    if (record.fd < 0) {
        return record.fd;
    }
    if (header_read(record.fd, &record.header) < 0 || !record.header.has_result) {
        record.header.has_result = true;
        record.header.how = how;
        record.header.rc = rc;
        (void)mu_text_format(record.header.text, sizeof(record.header.text), "%s", text);
        error = mu_job_record_store_header(&record);
    }
    (void)close(record.fd);
    return error;
}

/* Truncating the file instead would make ext4 write it to disk. */
int
mu_job_record_clear(const char *path)
{
    struct mu_job_record record = {.fd = open(path, O_WRONLY | O_CLOEXEC)};
    int rc =
        record.fd < 0 || fchmod(record.fd, 0600) < 0 ? -errno : mu_job_record_store_header(&record);

    if (record.fd >= 0) {
        (void)close(record.fd);
    }
    return rc;
}

/* The mark is in the mode, so that the cleanup does not have to open each file. */
void
mu_job_record_mark_acknowledged(const char *path)
{
    (void)chmod(path, S_IRUSR | S_IWUSR | S_IRGRP);
}

bool
mu_job_record_is_acknowledged(const struct stat *status)
{
    return (status->st_mode & S_IRGRP) != 0;
}

/* ---- Output -------------------------------------------------------------------------- */

void
mu_job_record_append_output(struct mu_job_record *record, const char *data, size_t size)
{
    uint64_t *offset = &record->header.output_size;

    while (size > 0 && record->output_error == 0) {
        ssize_t written = pwrite(record->fd, data, minimum(size, contiguous_size(*offset)),
                                 output_file_position(*offset));

        if (written <= 0) {
            record->output_error = written < 0 ? errno : ENOSPC;
            /* A size beyond the end of the file tells the readers. */
            *offset += *offset < HEAD_SIZE + RING_KEPT_SIZE;
            break;
        }
        data += written;
        size -= (size_t)written;
        *offset += (uint64_t)written;
    }
    if (*offset > HEAD_SIZE + RING_KEPT_SIZE) {
        (void)!pwrite(record->fd, offset, sizeof(*offset), 0);
    }
}

static bool
is_legacy_output_file(const char *path)
{
    const char *name = strrchr(path, '/');

    return strcmp(name ? name + 1 : path, MU_JOB_RUN_OUTPUT) == 0;
}

static uint64_t
output_size_read(int fd)
{
    off_t end = lseek(fd, 0, SEEK_END);
    uint64_t in_file = end > HEADER_SIZE ? (uint64_t)(end - HEADER_SIZE) : 0;
    uint64_t stored = 0;

    return pread(fd, &stored, sizeof(stored), 0) > 0 && stored > in_file ? stored : in_file;
}

/* Returns the first offset after the head that is kept when 'total' bytes were printed. */
static uint64_t
kept_tail_offset(uint64_t total)
{
    return total > HEAD_SIZE + RING_KEPT_SIZE ? total - RING_KEPT_SIZE : HEAD_SIZE;
}

static int64_t
bytes_read(int fd, void *buffer, size_t size, off_t position)
{
    ssize_t got = pread(fd, buffer, size, position);

    return got < 0 ? -errno : got;
}

/* A read of the ring buffer counts only if the writer has not overtaken it. */
static int64_t
stream_read(int fd, uint64_t *offset, void *buffer, size_t size)
{
    for (int i = 0; i < READ_TRIES_COUNT; i++) {
        uint64_t total = output_size_read(fd);
        uint64_t start = kept_tail_offset(total);
        uint64_t from = *offset;
        int64_t got;

        if (from >= total) {
            return 0;
        }
        if (output_file_position(from) >= lseek(fd, 0, SEEK_END)) {
            *offset = total;
            return 0;
        }
        if (from < HEAD_SIZE) {
            return bytes_read(fd, buffer, minimum(size, HEAD_SIZE - from),
                              output_file_position(from));
        }
        if (i > 0 || from < start) {
            start += i > 0 && start > HEAD_SIZE ? RING_SIZE / 2 : 0;
            from = from > start ? from : start;
        }
        got = bytes_read(fd, buffer, minimum(minimum(size, total - from), contiguous_size(from)),
                         output_file_position(from));
        if (from >= kept_tail_offset(output_size_read(fd))) {
            *offset = from;
            return got;
        }
    }
    return 0;
}

int64_t
mu_job_record_output_size(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int64_t size;

    if (fd < 0) {
        return -errno;
    }
    size = is_legacy_output_file(path) ? lseek(fd, 0, SEEK_END) : (int64_t)output_size_read(fd);
    (void)close(fd);
    return size;
}

/* A power loss can leave a record blank, or without its result and the end of its output. Returns
 * 0, or -ENOENT for a blank one. */
static int64_t
end_check(const char *path, int fd, uint64_t *offset)
{
    struct mu_job_record_header header;
    struct stat status;
    pid_t holder;

    if (fstat(fd, &status) < 0 || !S_ISREG(status.st_mode)) {
        return 0;
    }
    holder = mu_job_record_read_run_state(path, &header);
    if (holder == 0 && !header.has_result && *offset == output_size_read(fd)) {
        ++*offset;
    }
    return holder == -ENOENT ? -ENOENT : 0;
}

int64_t
mu_job_record_read_output(const char *path, uint64_t *offset, void *buffer, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int64_t got;

    if (fd < 0) {
        return -errno;
    }
    got = is_legacy_output_file(path) ? bytes_read(fd, buffer, size, (off_t)*offset)
                                      : stream_read(fd, offset, buffer, size);
    if (got == 0 && !is_legacy_output_file(path)) {
        got = end_check(path, fd, offset);
    }
    (void)close(fd);
    return got;
}

int64_t
mu_job_record_output_abridged(const char *path, uint64_t offset, void *buffer, size_t size)
{
    struct mu_job_record_header header;
    char notice[64] = "";
    uint64_t start;
    size_t length;

    if (offset < HEAD_SIZE || is_legacy_output_file(path)) {
        return mu_job_record_read_output(path, &offset, buffer, size);
    }
    if (mu_job_record_read_run_state(path, &header) > 0) {
        return 0;
    }
    start = kept_tail_offset(header.output_size);
    if (start > HEAD_SIZE) {
        (void)mu_text_format(notice, sizeof(notice), "\n[muster: %" PRIu64 " bytes omitted]\n",
                             start - HEAD_SIZE);
    }
    offset -= HEAD_SIZE;
    length = strlen(notice);
    if (offset < length) {
        length = minimum(size, length - offset);
        memcpy(buffer, notice + offset, length);
        return (int64_t)length;
    }
    offset += start - length;
    return mu_job_record_read_output(path, &offset, buffer, size);
}
