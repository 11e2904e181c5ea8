/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_tidy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "job/run_files.h"
#include "sys/clock.h"

enum {
    AGE_MAX_S = 7 * 86400,
    LOWEST_PRIORITY = 19,
    FILES_COUNT = 3,
};
#define SIZE_MAX_BYTES ((int64_t)1 << 30)

struct old {
    char name[24];
    int64_t changed_s;
    int64_t size;
};

struct olds {
    struct old *items; /* On the heap. */
    size_t count;
    size_t capacity;
    int64_t size;
};

static const char *const files[FILES_COUNT] = {MU_JOB_RUN_ORDER, MU_JOB_RUN_OUTPUT,
                                               MU_JOB_RUN_RESULT};

/* Looks at a folder; false when it must stay. */
static bool
old_read(int folder, const char *name, int64_t now_s, struct old *old)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int run = openat(folder, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool has_order;
    bool is_locked;
    int order;

    if (run < 0 || strlen(name) >= sizeof(old->name)) {
        return false;
    }
    *old = (struct old){.changed_s = 0};
    memcpy(old->name, name, strlen(name));
    order = openat(run, MU_JOB_RUN_ORDER, O_RDWR | O_CLOEXEC);
    has_order = order >= 0;
    is_locked = has_order &&
                (fcntl(order, F_GETLK, &lock) < 0 || lock.l_type != F_UNLCK);
    if (has_order) {
        (void)close(order);
    }
    for (int i = 0; i < FILES_COUNT; i++) {
        struct stat entry;

        if (fstatat(run, files[i], &entry, AT_SYMLINK_NOFOLLOW) == 0) {
            old->size += (int64_t)entry.st_blocks * 512;
            old->changed_s =
                entry.st_mtime > old->changed_s ? entry.st_mtime : old->changed_s;
        }
    }
    (void)close(run);
    return !is_locked && (!has_order || old->changed_s < now_s - AGE_MAX_S);
}

static bool
olds_read(int folder, struct olds *olds)
{
    int64_t now_s = mu_clock_wall_ms() / 1000;
    DIR *entries = fdopendir(dup(folder));
    struct dirent *entry;

    while (entries && (entry = readdir(entries))) {
        if (olds->count == olds->capacity) {
            size_t capacity = olds->capacity ? olds->capacity * 2 : 256;
            struct old *items = realloc(olds->items, capacity * sizeof(*items));

            if (!items) {
                break;
            }
            olds->items = items;
            olds->capacity = capacity;
        }
        if (entry->d_name[0] >= '0' && entry->d_name[0] <= '9' &&
            old_read(folder, entry->d_name, now_s, &olds->items[olds->count])) {
            olds->size += olds->items[olds->count++].size;
        }
    }
    if (entries) {
        (void)closedir(entries);
    }
    return olds->count > 0;
}

static int
old_compare(const void *a, const void *b)
{
    const struct old *left = a;
    const struct old *right = b;

    return (left->changed_s > right->changed_s) - (left->changed_s < right->changed_s);
}

static void
old_remove(int folder, const struct old *old)
{
    int run = openat(folder, old->name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    for (int i = 0; i < FILES_COUNT; i++) {
        (void)unlinkat(run, files[i], 0);
    }
    (void)close(run);
    (void)unlinkat(folder, old->name, AT_REMOVEDIR);
}

int
mu_job_tidy(const char *path)
{
    struct olds olds = {0};
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int64_t now_s = mu_clock_wall_ms() / 1000;

    if (folder < 0) {
        (void)fprintf(stderr, "muster-job: %s: %s\n", path, strerror(errno));
        return EXIT_FAILURE;
    }
    (void)setpriority(PRIO_PROCESS, 0, LOWEST_PRIORITY);
    if (olds_read(folder, &olds)) {
        qsort(olds.items, olds.count, sizeof(olds.items[0]), old_compare);
        for (size_t i = 0; i < olds.count && (olds.size > SIZE_MAX_BYTES ||
                                              olds.items[i].changed_s < now_s - AGE_MAX_S);
             i++) {
            old_remove(folder, &olds.items[i]);
            olds.size -= olds.items[i].size;
        }
    }
    free(olds.items);
    (void)close(folder);
    return EXIT_SUCCESS;
}
