/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_archive.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "job/retention.h"

enum {
    PATH_SIZE = 640,
    BUCKET_SIZE = 1000, /* Job IDs per subdirectory. */
    BLOCK_SIZE = 4096,
    HEADER_SIZE_MAX = 256,
    TAIL_SIZE = 512 << 10,    /* Holds the outcome, and all runs that the job table can have. */
    READ_SIZE_MAX = 64 << 20, /* A million runs. */
    ARCHIVE_SIZE_MAX = 1 << 30,
};
#define ARENA_SIZE_MAX ((size_t)1 << 31)

static const char *
bucket_path(const char *directory, uint64_t bucket, char path[PATH_SIZE])
{
    mu_text_format(path, PATH_SIZE, "%s/%" PRIu64, directory, bucket);
    return path;
}

static const char *
file_path(const char *directory, uint64_t id, char path[PATH_SIZE])
{
    mu_text_format(path, PATH_SIZE, "%s/%" PRIu64 "/%" PRIu64, directory, id / BUCKET_SIZE, id);
    return path;
}

static int
file_open(const char *directory, uint64_t id, int flags)
{
    char path[PATH_SIZE];

    return open(file_path(directory, id, path), flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/* Reads the last 'size_max' bytes of the file of job 'id'. */
static void
file_read(const char *directory, uint64_t id, off_t size_max, struct mu_job_results_list *list,
          struct mu_arena *arena)
{
    int fd = file_open(directory, id, O_RDONLY);
    struct stat file;

    if (fd < 0) {
        return;
    }
    if (fstat(fd, &file) == 0 && file.st_size > 0) {
        off_t size = file.st_size < size_max ? file.st_size : size_max;
        char *text = malloc((size_t)size);
        ssize_t count = text ? pread(fd, text, (size_t)size, file.st_size - size) : 0;

        if (count > 0) {
            mu_job_results_read(list, arena, text, (size_t)count);
        }
        free(text);
    }
    (void)close(fd);
}

/* ---- Appending ------------------------------------------------------------------------ */

static void
archived_results_skip(const char *directory, struct mu_job_results *results, struct mu_arena *arena)
{
    struct mu_job_results_list list = {0};
    const struct mu_job_results *known;
    size_t count = 0;

    file_read(directory, results->id, TAIL_SIZE, &list, arena);
    known = mu_job_results_find(&list, results->id, results->submitted_ms);
    if (!known) {
        return;
    }
    for (size_t i = 0; i < results->ends.count; i++) {
        const struct mu_job_end *end = &results->ends.items[i];
        size_t at = known->ends.count;

        while (at > 0 && (known->ends.items[at - 1].number != end->number ||
                          known->ends.items[at - 1].is_final != end->is_final)) {
            at--;
        }
        if (at == 0) {
            results->ends.items[count++] = *end;
        }
    }
    results->ends.count = count;
    results->ended_ms = known->ended_ms == results->ended_ms ? 0 : results->ended_ms;
}

static int64_t
file_append(const char *directory, uint64_t id, const struct mu_text_buffer *text)
{
    int fd = file_open(directory, id, O_WRONLY | O_APPEND);
    int64_t result = (int64_t)text->length + (fd < 0 ? BLOCK_SIZE : 0);
    char path[PATH_SIZE];
    ssize_t count;

    if (fd < 0) {
        (void)mkdir(directory, 0700);
        (void)mkdir(bucket_path(directory, id / BUCKET_SIZE, path), 0700);
        fd = file_open(directory, id, O_WRONLY | O_APPEND | O_CREAT);
    }
    if (fd < 0) {
        return -errno;
    }
    count = write(fd, text->data, text->length);
    if (count != (ssize_t)text->length) {
        result = count < 0 ? -errno : -ENOSPC;
    }
    (void)close(fd);
    return result;
}

int64_t
mu_job_archive_append(const char *directory, struct mu_job_results *results, bool skips_known)
{
    struct mu_text_buffer text;
    struct mu_arena arena;
    int64_t result = 0;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (skips_known) {
        archived_results_skip(directory, results, &arena);
    }
    if (results->ends.count > 0 || results->ended_ms != 0) {
        mu_text_buffer_init(&text, &arena);
        mu_text_buffer_add(&text, "\n"); /* Ends a line that a full disk has torn. */
        mu_job_results_write(results, &text);
        result = file_append(directory, results->id, &text);
    }
    mu_arena_done(&arena);
    return result;
}

/* ---- Reading -------------------------------------------------------------------------- */

/* Returns the next entry whose name is a number, or -1. Null is accepted as 'entries'. */
static int64_t
numeric_dirent_next(DIR *entries, const char **ret_name)
{
    const struct dirent *entry;
    int64_t number;

    while (entries && (entry = readdir(entries))) {
        if (mu_text_parse_int64(entry->d_name, &number) == 0 && number >= 0) {
            *ret_name = entry->d_name;
            return number;
        }
    }
    return -1;
}

static void
directory_close(DIR *entries)
{
    if (entries) {
        (void)closedir(entries);
    }
}

/* Returns the highest number below 'bound' in a directory, or -1. */
static int64_t
highest_number_below(const char *path, uint64_t bound)
{
    DIR *entries = opendir(path);
    int64_t highest = -1;
    const char *name;

    for (int64_t number; (number = numeric_dirent_next(entries, &name)) >= 0;) {
        highest = (uint64_t)number < bound && number > highest ? number : highest;
    }
    directory_close(entries);
    return highest;
}

static uint64_t
previous_job_id_find(const char *directory, uint64_t id)
{
    int64_t bucket = (int64_t)(id / BUCKET_SIZE) + 1;
    char path[PATH_SIZE];

    while ((bucket = highest_number_below(directory, (uint64_t)bucket)) >= 0) {
        int64_t older = highest_number_below(bucket_path(directory, (uint64_t)bucket, path), id);

        if (older >= 0) {
            return (uint64_t)older;
        }
    }
    return 0;
}

void
mu_job_archive_read(const char *directory, const struct mu_job_results_query *query,
                    struct mu_job_results_list *list, struct mu_arena *arena)
{
    uint64_t first = mu_job_results_page_start(query);

    if (!query->is_page) {
        file_read(directory, query->id, READ_SIZE_MAX, list, arena);
        return;
    }
    for (uint64_t id = first; id <= query->id; id++) {
        struct mu_job_results_list one = {0};
        struct mu_arena scratch;
        const char *text;

        /* A page of large arrays must not be in memory at once. */
        mu_arena_init(&scratch, ARENA_SIZE_MAX);
        file_read(directory, id, TAIL_SIZE, &one, &scratch);
        if (one.jobs.count > 0) {
            text = mu_job_results_format_reply(&one, query, &scratch);
            mu_job_results_read(list, arena, text, strlen(text));
        }
        mu_arena_done(&scratch);
    }
    list->older = previous_job_id_find(directory, first);
}

/* ---- Tidying -------------------------------------------------------------------------- */

struct tidy {
    const char *directory;
    const struct mu_job_archive_limits *limits;
    struct mu_arena arena;
    MU_VEC(struct mu_job_kept) files;
    int64_t size;
    uint32_t evicted;
};

static int
id_compare(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

static bool
has_expired(const struct mu_job_archive_limits *limits, const struct mu_job_kept *file)
{
    return file->changed_s < limits->now_s - MU_JOB_RETENTION_S &&
           (limits->live_count == 0 ||
            !bsearch(&file->id, limits->live, limits->live_count, sizeof(file->id), id_compare));
}

static void
bucket_delete_expired(struct tidy *tidy, uint64_t bucket)
{
    char path[PATH_SIZE];
    DIR *entries = opendir(bucket_path(tidy->directory, bucket, path));
    const char *name;

    for (int64_t id; entries && (id = numeric_dirent_next(entries, &name)) >= 0;) {
        struct mu_job_kept kept = {.id = (uint64_t)id};
        struct stat file;

        if (fstatat(dirfd(entries), name, &file, AT_SYMLINK_NOFOLLOW) < 0) {
            continue;
        }
        kept.changed_s = file.st_mtime;
        kept.size = (file.st_size / BLOCK_SIZE + 1) * BLOCK_SIZE;
        if (has_expired(tidy->limits, &kept)) {
            (void)unlinkat(dirfd(entries), name, 0);
        } else {
            *mu_vec_add(&tidy->arena, &tidy->files) = kept;
            tidy->size += kept.size;
        }
    }
    directory_close(entries);
    (void)rmdir(path); /* Fails unless it is empty. */
}

static uint64_t
job_account_read(const char *directory, uint64_t id, struct mu_arena *scratch)
{
    struct mu_job_results_list list = {0};
    int fd = file_open(directory, id, O_RDONLY);
    char text[HEADER_SIZE_MAX];
    ssize_t count = fd < 0 ? 0 : read(fd, text, sizeof(text));

    if (fd >= 0) {
        (void)close(fd);
    }
    mu_arena_reset(scratch);
    mu_job_results_read(&list, scratch, text, count > 0 ? (size_t)count : 0);
    return list.jobs.count > 0 ? list.jobs.items[0].account : 0;
}

static void
evict(void *user, const struct mu_job_kept *file)
{
    struct tidy *tidy = user;
    char path[PATH_SIZE];

    (void)unlink(file_path(tidy->directory, file->id, path));
    tidy->evicted++;
}

uint32_t
mu_job_archive_tidy(const char *directory, const struct mu_job_archive_limits *limits)
{
    struct tidy tidy = {.directory = directory, .limits = limits};
    DIR *buckets = opendir(directory);
    struct mu_arena scratch;
    const char *name;

    mu_arena_init(&tidy.arena, ARENA_SIZE_MAX);
    mu_arena_init(&scratch, ARENA_SIZE_MAX);
    for (int64_t bucket; (bucket = numeric_dirent_next(buckets, &name)) >= 0;) {
        bucket_delete_expired(&tidy, (uint64_t)bucket);
    }
    directory_close(buckets);
    if (tidy.size > limits->size_max) {
        for (size_t i = 0; i < tidy.files.count; i++) {
            tidy.files.items[i].account =
                job_account_read(directory, tidy.files.items[i].id, &scratch);
        }
        mu_job_retention_apply(
            tidy.files.items, tidy.files.count,
            &(struct mu_job_eviction){.size_max = limits->size_max, .evict = evict, .user = &tidy},
            &scratch);
    }
    mu_arena_done(&scratch);
    mu_arena_done(&tidy.arena);
    return tidy.evicted;
}

int64_t
mu_job_archive_size_max(const char *directory)
{
    struct statvfs disk;
    uint64_t share =
        statvfs(directory, &disk) == 0 ? (uint64_t)disk.f_blocks * disk.f_frsize / 10 : 0;

    return share > 0 && share < ARCHIVE_SIZE_MAX ? (int64_t)share : ARCHIVE_SIZE_MAX;
}
