/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_recycle.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "daemon/job/job_directory.h"
#include "job/run_files.h"

enum {
    PATH_SIZE = MU_JOB_DIRECTORY_PATH_SIZE,
    RUNS_PER_FILE = 4096 * CHAR_BIT,
};

/* The byte that holds the bit of one run. */
struct mark {
    int fd; /* Negative if the file cannot be opened. */
    off_t position;
    unsigned char byte;
    unsigned char bit;
};

static struct mark
no_output_bitmap_open(const char *jobs, uint64_t number, int flags)
{
    struct mark mark = {.position = (off_t)(number % RUNS_PER_FILE / CHAR_BIT),
                        .bit = (unsigned char)(1U << (number % CHAR_BIT))};
    char path[PATH_SIZE];

    (void)mu_text_format(path, sizeof(path), "%s/" MU_JOB_RUN_SILENT "/%" PRIu64, jobs,
                         number / RUNS_PER_FILE);
    mark.fd = open(path, flags | O_CLOEXEC, 0600);
    if (mark.fd >= 0 && pread(mark.fd, &mark.byte, 1, mark.position) < 0) {
        (void)close(mark.fd);
        mark.fd = -1;
    }
    return mark;
}

static bool
no_output_bit_set(const char *jobs, uint64_t number)
{
    struct mark mark = no_output_bitmap_open(jobs, number, O_RDWR | O_CREAT);
    bool is_set;

    if (mark.fd < 0) {
        return false;
    }
    mark.byte |= mark.bit;
    is_set = pwrite(mark.fd, &mark.byte, 1, mark.position) == 1;
    (void)close(mark.fd);
    return is_set;
}

bool
mu_job_recycle_had_no_output(const char *jobs, uint64_t number)
{
    struct mark mark = no_output_bitmap_open(jobs, number, O_RDONLY);

    if (mark.fd >= 0) {
        (void)close(mark.fd);
    }
    return (mark.byte & mark.bit) != 0;
}

bool
mu_job_recycle_offer_record(struct mu_job_recycler *recycler, uint64_t number)
{
    if (recycler->count == MU_JOB_RECYCLE_COUNT_MAX) {
        return false;
    }
    recycler->numbers[recycler->count++] = number;
    return true;
}

void
mu_job_recycle_reuse_record(struct mu_job_recycler *recycler, const char *jobs, uint64_t number)
{
    char from[PATH_SIZE];
    char to[PATH_SIZE];
    uint64_t silent;

    if (recycler->count == 0) {
        return;
    }
    silent = recycler->numbers[--recycler->count];
    if (no_output_bit_set(jobs, silent) &&
        mu_job_record_clear(mu_job_directory_record_path(jobs, silent, from)) == 0 &&
        renameat2(AT_FDCWD, from, AT_FDCWD, mu_job_directory_record_path(jobs, number, to),
                  RENAME_NOREPLACE) < 0) {
        (void)unlink(from);
    }
}
