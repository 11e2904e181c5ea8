/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/schedule_runs.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "job/run_files.h"
#include "job/spec.h"
#include "sys/file_io.h"

enum {
    ORDER_SIZE_MAX = 64 << 10,
    ARENA_SIZE_MAX = 1 << 20,
};

pid_t
mu_schedule_runs_find_lock_pid(const char *path)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool is_locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_locked ? lock.l_pid : 0;
}

/* Whether the order in the file 'path' belongs to 'series'. */
static bool
belongs_to_series(const char *series, const char *path)
{
    unsigned char *bytes = malloc(ORDER_SIZE_MAX);
    ssize_t size = bytes ? mu_file_read(path, 0, bytes, ORDER_SIZE_MAX) : 0;
    struct mu_arena arena;
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &arena};
    struct mu_job_order order = {0};
    bool is_it;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_reader_init(&reader, (struct mu_span){bytes, size > 0 ? (size_t)size : 0});
    mu_job_order_visit(&archive, &order);
    is_it = mu_reader_is_done(&reader) && strcmp(order.schedule, series) == 0;
    mu_arena_done(&arena);
    free(bytes);
    return is_it;
}

unsigned
mu_schedule_runs_stop(const char *jobs, const char *series)
{
    DIR *directory = opendir(jobs);
    const struct dirent *entry;
    struct mu_arena arena;
    unsigned count = 0;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    while (directory && (entry = readdir(directory))) {
        const char *path = mu_text_make(&arena, "%s/%s/%s", jobs, entry->d_name, MU_JOB_RUN_ORDER);
        pid_t parent = entry->d_name[0] == '.' ? 0 : mu_schedule_runs_find_lock_pid(path);

        if (parent > 0 && belongs_to_series(series, path)) {
            (void)kill(parent, SIGTERM);
            count++;
        }
        mu_arena_reset(&arena);
    }
    mu_arena_done(&arena);
    if (directory) {
        (void)closedir(directory);
    }
    return count;
}
