/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "job/run_files.h"
#include "job/spec.h"
#include "sys/atomic_file.h"

enum {
    PATH_SIZE = MU_JOB_DIRECTORY_PATH_SIZE,
    ARENA_SIZE_MAX = 1 << 20,
    RESULT_SIZE_MAX = 2048,
};

const char *
mu_job_directory_path(const char *jobs, uint64_t number, const char *file,
                      char path[static MU_JOB_DIRECTORY_PATH_SIZE])
{
    (void)mu_text_format(path, PATH_SIZE, "%s/%" PRIu64 "/%s", jobs, number, file);
    return path;
}

const char *
mu_job_directory_record_path(const char *jobs, uint64_t number,
                             char path[static MU_JOB_DIRECTORY_PATH_SIZE])
{
    (void)mu_text_format(path, PATH_SIZE, "%s/" MU_JOB_RUN_RECORDS "/%" PRIu64, jobs, number);
    return path;
}

/* False if there is no result. */
static bool
result_read(const char *path, struct mu_job_record_header *header)
{
    unsigned char bytes[RESULT_SIZE_MAX];
    struct mu_arena arena;
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &arena};
    struct mu_job_result result = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size;

    if (fd < 0) {
        return false;
    }
    size = read(fd, bytes, sizeof(bytes));
    (void)close(fd);
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_reader_init(&reader, (struct mu_span){bytes, size > 0 ? (size_t)size : 0});
    mu_job_result_visit(&archive, &result);
    if (!mu_reader_is_done(&reader)) {
        result = (struct mu_job_result){
            .how = MU_JOB_SIGNALLED, .rc = SIGKILL, .text = "its result cannot be read"};
    }
    header->has_result = true;
    header->how = (int32_t)result.how;
    header->rc = result.rc;
    (void)mu_text_format(header->text, sizeof(header->text), "%s", result.text);
    mu_arena_done(&arena);
    return true;
}

/* The lock is tested first, because a result is written before it is released. */
pid_t
mu_job_directory_read_run_state(const char *jobs, uint64_t number,
                                struct mu_job_record_header *ret_header)
{
    char path[PATH_SIZE];
    bool has_directory = access(mu_job_directory_path(jobs, number, "", path), F_OK) == 0;
    pid_t rc = 0;

    if (has_directory) {
        rc = mu_job_record_lock_holder(mu_job_directory_path(jobs, number, MU_JOB_RUN_ORDER, path));
    }
    if (rc == 0) {
        rc = mu_job_record_read_run_state(mu_job_directory_record_path(jobs, number, path),
                                          ret_header);
    }
    if (rc != -ENOENT || !has_directory) {
        return rc;
    }
    return result_read(mu_job_directory_path(jobs, number, MU_JOB_RUN_RESULT, path), ret_header) ||
                   access(mu_job_directory_path(jobs, number, MU_JOB_RUN_OUTPUT, path), F_OK) == 0
               ? 0
               : -ENOENT;
}

static int
order_lock(uint64_t number)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char path[PATH_SIZE];
    int fd = open(mu_job_directory_path(".", number, MU_JOB_RUN_ORDER, path), O_RDWR | O_CLOEXEC);
    int rc = fd < 0 || fcntl(fd, F_SETLK, &lock) < 0 ? -errno : fd;

    if (rc < 0 && fd >= 0) {
        (void)close(fd);
    }
    return rc;
}

static int
file_write(uint64_t number, const char *name, struct mu_span content)
{
    char path[PATH_SIZE];
    char draft[PATH_SIZE];
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD,
                                        .name = mu_job_directory_path(".", number, name, path),
                                        .temporary_name =
                                            mu_job_directory_path(".", number, "draft", draft),
                                        .mode = 0600};

    return mu_atomic_file_replace(&file, content);
}

int
mu_job_directory_write_order(uint64_t number, struct mu_span order)
{
    char path[PATH_SIZE];
    int rc;

    (void)mkdir(mu_job_directory_path(".", number, "", path), 0700);
    rc = file_write(number, MU_JOB_RUN_ORDER, order);
    return rc < 0 ? rc : order_lock(number);
}

void
mu_job_directory_remove_order(uint64_t number, int fd)
{
    char path[PATH_SIZE];

    (void)unlink(mu_job_directory_path(".", number, MU_JOB_RUN_ORDER, path));
    (void)rmdir(mu_job_directory_path(".", number, "", path));
    (void)close(fd);
}

ssize_t
mu_job_directory_claim_order(uint64_t number, void *buffer, size_t size)
{
    char path[PATH_SIZE];
    int fd = order_lock(number);
    ssize_t order_size = fd < 0 ? fd : read(fd, buffer, size);
    int output_fd;

    if (order_size <= 0) {
        return -EIO;
    }
    output_fd = open(mu_job_directory_path(".", number, MU_JOB_RUN_OUTPUT, path),
                     O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (output_fd < 0) {
        return -errno;
    }
    (void)close(output_fd);
    return order_size;
}

static void
output_export(uint64_t number, const char *record)
{
    static unsigned char chunk[MU_JOB_RECORD_CHUNK_SIZE];
    char path[PATH_SIZE];
    int fd =
        open(mu_job_directory_path(".", number, MU_JOB_RUN_OUTPUT, path), O_WRONLY | O_CLOEXEC);
    uint64_t offset = 0;
    int64_t size;

    if (fd < 0) {
        return;
    }
    while ((size = mu_job_record_output_abridged(record, offset, chunk, sizeof(chunk))) > 0 &&
           mu_atomic_file_write_all(fd, (struct mu_span){chunk, (size_t)size}) == 0) {
        offset += (uint64_t)size;
    }
    (void)close(fd);
}

int
mu_job_directory_export_legacy(uint64_t number)
{
    char record[PATH_SIZE];
    struct mu_job_record_header header;
    struct mu_arena arena;
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};
    int rc;

    if (mu_job_record_read_run_state(mu_job_directory_record_path(".", number, record), &header) !=
            0 ||
        !header.has_result) {
        return -EIO;
    }
    output_export(number, record);
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_writer_init(&writer, &arena);
    mu_job_result_visit(&archive, &(struct mu_job_result){.how = (enum mu_job_end_cause)header.how,
                                                          .rc = header.rc,
                                                          .text = header.text});
    rc = file_write(number, MU_JOB_RUN_RESULT, (struct mu_span){writer.data, writer.size});
    mu_arena_done(&arena);
    return rc;
}
