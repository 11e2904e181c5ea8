/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_tidy.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "daemon/job/job_directory.h"
#include "job/job.h"
#include "job/run_files.h"
#include "sys/clock.h"

enum {
    PATH_SIZE = MU_JOB_DIRECTORY_PATH_SIZE,
    AGE_MAX_S = 7 * 86400,
    LOWEST_PRIORITY = 19,
    FILES_COUNT = 4,
    ENTRY_SIZE_MIN = 4096, /* Also where small files take no block: this bounds their number. */
};

/* A run that may be removed. The runs of 0.2 count as one job of one user. */
struct old_run {
    uint64_t number;
    uint64_t job;
    uint32_t uid;
    bool is_directory;
    bool is_success;
    int64_t size;
};

struct old_runs {
    const char *jobs;
    int64_t expired_s;     /* Runs that have not changed since are removed. */
    struct old_run *items; /* On the heap. */
    size_t count;
    size_t capacity;
    int64_t size;
};

static const char *const files[FILES_COUNT] = {MU_JOB_RUN_ORDER, MU_JOB_RUN_OUTPUT,
                                               MU_JOB_RUN_RESULT, "draft"};

static void
old_run_remove(const char *jobs, const struct old_run *old)
{
    char path[PATH_SIZE];

    if (!old->is_directory) {
        (void)unlink(mu_job_directory_record_path(jobs, old->number, path));
        return;
    }
    for (int i = 0; i < FILES_COUNT; i++) {
        (void)unlink(mu_job_directory_path(jobs, old->number, files[i], path));
    }
    (void)rmdir(mu_job_directory_path(jobs, old->number, "", path));
}

/* ---- By age -------------------------------------------------------------------------- */

static void
old_runs_add(struct old_runs *olds, struct old_run old)
{
    if (olds->count == olds->capacity) {
        size_t capacity = olds->capacity ? olds->capacity * 2 : 256;
        struct old_run *items = reallocarray(olds->items, capacity, sizeof(*items));

        if (!items) {
            return;
        }
        olds->items = items;
        olds->capacity = capacity;
    }
    old.size = old.size > ENTRY_SIZE_MIN ? old.size : ENTRY_SIZE_MIN;
    olds->items[olds->count++] = old;
    olds->size += old.size;
}

static void
old_record_collect(struct old_runs *olds, uint64_t number)
{
    struct old_run old = {.number = number};
    char path[PATH_SIZE];
    struct stat status;

    if (lstat(mu_job_directory_record_path(olds->jobs, number, path), &status) < 0) {
        return;
    }
    old.size = (int64_t)status.st_blocks * 512;
    if (status.st_mtime < olds->expired_s && mu_job_record_lock_holder(path) == 0) {
        old_run_remove(olds->jobs, &old);
    } else if (mu_job_record_is_acknowledged(&status)) {
        old_runs_add(olds, old);
    }
}

/* The order is removed when the cluster has stored the result. */
static void
old_directory_collect(struct old_runs *olds, uint64_t number)
{
    struct old_run old = {.number = number, .uid = UINT32_MAX, .is_directory = true};
    char path[PATH_SIZE];
    int64_t changed_s = 0;
    struct stat status;

    for (int i = 0; i < FILES_COUNT; i++) {
        if (lstat(mu_job_directory_path(olds->jobs, number, files[i], path), &status) == 0) {
            old.size += (int64_t)status.st_blocks * 512;
            changed_s = status.st_mtime > changed_s ? status.st_mtime : changed_s;
        }
    }
    /* A supervisor may be about to write into a directory that is empty. */
    if (changed_s == 0 &&
        lstat(mu_job_directory_path(olds->jobs, number, "", path), &status) == 0) {
        changed_s = status.st_mtime;
    }
    (void)mu_job_directory_path(olds->jobs, number, MU_JOB_RUN_ORDER, path);
    if (changed_s < olds->expired_s && mu_job_record_lock_holder(path) == 0) {
        old_run_remove(olds->jobs, &old);
    } else if (old.size > 0 && access(path, F_OK) < 0) {
        old_runs_add(olds, old);
    }
}

static void
expired_bitmap_delete(struct old_runs *olds, uint64_t number)
{
    char path[PATH_SIZE];
    struct stat status;

    (void)mu_text_format(path, sizeof(path), "%s/" MU_JOB_RUN_SILENT "/%" PRIu64, olds->jobs,
                         number);
    if (lstat(path, &status) == 0 && status.st_mtime < olds->expired_s) {
        (void)unlink(path);
    }
}

static bool
numeric_dirents_visit(struct old_runs *olds, const char *name,
                      void (*visit)(struct old_runs *, uint64_t))
{
    char path[PATH_SIZE];
    const struct dirent *entry;
    int64_t number;
    DIR *entries;

    (void)mu_text_format(path, sizeof(path), "%s/%s", olds->jobs, name);
    entries = opendir(path);
    if (!entries) {
        return false;
    }
    while ((entry = readdir(entries))) {
        if (mu_text_parse_int64(entry->d_name, &number) == 0) {
            visit(olds, (uint64_t)number);
        }
    }
    (void)closedir(entries);
    return true;
}

/* ---- By size ------------------------------------------------------------------------- */

enum level { LEVEL_USER, LEVEL_JOB };

/* Sorts by user and job, and within a job in the order of removal. */
static int
old_run_compare(const void *a, const void *b)
{
    const struct old_run *left = a;
    const struct old_run *right = b;

    if (left->uid != right->uid) {
        return left->uid < right->uid ? -1 : 1;
    }
    if (left->job != right->job) {
        return left->job < right->job ? -1 : 1;
    }
    if (left->is_success != right->is_success) {
        return left->is_success ? -1 : 1;
    }
    return (left->number > right->number) - (left->number < right->number);
}

/* Returns the end of the user's or job's runs that start at 'first', and their size. */
static const struct old_run *
run_group_end_find(const struct old_run *first, const struct old_run *end, enum level level,
                   int64_t *ret_size)
{
    const struct old_run *at = first;

    for (*ret_size = 0;
         at < end && at->uid == first->uid && (level == LEVEL_USER || at->job == first->job);
         at++) {
        *ret_size += at->size;
    }
    return at;
}

/* Returns the size of the groups if none keeps more than 'share'. */
static int64_t
capped_size(const struct old_run *first, const struct old_run *end, enum level level, int64_t share)
{
    int64_t sum = 0;
    int64_t size;

    while (first < end) {
        first = run_group_end_find(first, end, level, &size);
        sum += size < share ? size : share;
    }
    return sum;
}

/* Max-min fairness: returns the least share with which the groups use up 'budget'. */
static int64_t
fair_share_find(const struct old_run *first, const struct old_run *end, enum level level,
                int64_t budget)
{
    int64_t low = 0;
    int64_t high = budget;

    while (low < high) {
        int64_t middle = low + (high - low) / 2;

        if (capped_size(first, end, level, middle) < budget) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Trims the oldest jobs first, and stops as soon as the rest fits: runs are removed whole, so
 * many jobs with one run each would otherwise all lose it. */
static void
user_runs_trim(const char *jobs, const struct old_run *first, const struct old_run *end,
               int64_t budget)
{
    int64_t share = fair_share_find(first, end, LEVEL_JOB, budget);
    int64_t total;

    (void)run_group_end_find(first, end, LEVEL_USER, &total);
    while (first < end && total > budget) {
        int64_t size;
        const struct old_run *next = run_group_end_find(first, end, LEVEL_JOB, &size);

        for (; size >= share && size > 0 && total > budget; first++) {
            old_run_remove(jobs, first);
            size -= first->size;
            total -= first->size;
        }
        first = next;
    }
}

static void
old_runs_trim(struct old_runs *olds, int64_t size_max)
{
    const struct old_run *end = olds->items + olds->count;
    int64_t share;

    for (size_t i = 0; i < olds->count; i++) {
        struct old_run *old = &olds->items[i];
        struct mu_job_record_header header;
        char path[PATH_SIZE];

        (void)mu_job_directory_record_path(olds->jobs, old->number, path);
        if (!old->is_directory && mu_job_record_read_run_state(path, &header) == 0) {
            old->job = header.job;
            old->uid = header.uid;
            old->is_success = header.how == MU_JOB_EXITED && header.rc == 0;
        }
    }
    qsort(olds->items, olds->count, sizeof(olds->items[0]), old_run_compare);
    share = fair_share_find(olds->items, end, LEVEL_USER, size_max);
    for (const struct old_run *first = olds->items; first < end;) {
        int64_t size;
        const struct old_run *next = run_group_end_find(first, end, LEVEL_USER, &size);

        user_runs_trim(olds->jobs, first, next, share);
        first = next;
    }
}

int
mu_job_tidy(const char *path, int64_t size_max)
{
    struct old_runs olds = {.jobs = path, .expired_s = mu_clock_wall_ms() / 1000 - AGE_MAX_S};

    (void)setpriority(PRIO_PROCESS, 0, LOWEST_PRIORITY);
    if (!numeric_dirents_visit(&olds, "", old_directory_collect)) {
        (void)fprintf(stderr, "muster-job: %s: %s\n", path, strerror(errno));
        return EXIT_FAILURE;
    }
    (void)numeric_dirents_visit(&olds, MU_JOB_RUN_RECORDS, old_record_collect);
    (void)numeric_dirents_visit(&olds, MU_JOB_RUN_SILENT, expired_bitmap_delete);
    if (olds.count > 0 && olds.size > size_max) {
        old_runs_trim(&olds, size_max);
    }
    free(olds.items);
    return EXIT_SUCCESS;
}
