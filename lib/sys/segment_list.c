/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/segment_list.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/text.h"
#include "base/time.h"
#include "sys/clock.h"

#define SUFFIX ".rec"

enum { NUMBER_LENGTH = 10, WRITER_LAG_MS = 5000, POLL_MS = 100, TRIES_MAX = 8 };

const char *
mu_segment_list_file_name(struct mu_arena *arena, uint64_t number)
{
    return mu_text_make(arena, "%0*llu" SUFFIX, NUMBER_LENGTH, (unsigned long long)number);
}

static int
is_segment(const struct dirent *entry)
{
    return strspn(entry->d_name, "0123456789") == NUMBER_LENGTH &&
           strcmp(entry->d_name + NUMBER_LENGTH, SUFFIX) == 0;
}

int
mu_segment_list_scan(const char *directory, struct mu_arena *arena, mu_segment_files *ret_files)
{
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, is_segment, alphasort);

    *ret_files = (mu_segment_files){0};
    if (count < 0) {
        return -errno;
    }
    for (int i = 0; i < count; i++) {
        const char *path = mu_text_make(arena, "%s/%s", directory, entries[i]->d_name);
        struct stat about;

        if (stat(path, &about) == 0) {
            *mu_vec_add(arena, ret_files) = (struct mu_segment_file){
                path, strtoull(entries[i]->d_name, NULL, 10), (uint64_t)about.st_size};
        }
        free(entries[i]);
    }
    free(entries);
    return 0;
}

int
mu_segment_list_open(const char *path, struct mu_arena *arena, mu_segment_files *ret_files,
                     struct mu_errbuf *err)
{
    const char *below = mu_text_make(arena, "%s/" MU_SEGMENT_DIRECTORY, path);
    int rc = mu_segment_list_scan(below, arena, ret_files);

    if (rc == -ENOENT || rc == -ENOTDIR) {
        rc = mu_segment_list_scan(path, arena, ret_files);
    }
    if (rc == -ENOTDIR) {
        mu_vec_add(arena, ret_files)->path = path;
        return 0;
    }
    if (rc < 0) {
        mu_errbuf_set(err, "cannot read the recording in \"%s\": %s%s", path, strerror(-rc),
                      rc == -EACCES ? "; run the command as root" : "");
        return rc;
    }
    if (ret_files->count == 0) {
        mu_errbuf_set(
            err,
            "no recording found in \"%s\": cluster members keep one unless muster.conf "
            "has recording_size=none, or \"muster status\" reports that they cannot write",
            path);
        return -ENOENT;
    }
    return 0;
}

static const char *
time_text(struct mu_arena *arena, int64_t wall_ms)
{
    char *text = mu_arena_new(arena, char, MU_TIME_SIZE);

    mu_time_format(wall_ms, text);
    return text;
}

struct neighbors {
    const char *path;   /* The path of the segment that starts last, up to the time; or null. */
    int64_t start_ms;   /* Of that segment. */
    int64_t next_ms;    /* The first start after the time; INT64_MAX: none. */
    bool is_unreadable; /* The file after 'path' has no valid header. */
};

/* Fails only if no file has a valid header. */
static int
find_neighbors(const mu_segment_files *files, int64_t wall_ms, struct neighbors *found,
               struct mu_errbuf *err)
{
    int rc = 0;

    *found = (struct neighbors){.next_ms = INT64_MAX};
    for (size_t i = 0; i < files->count; i++) {
        struct mu_segment_header header;

        rc = mu_segment_read_header(files->items[i].path, &header, err);
        if (rc < 0) {
            found->is_unreadable |= found->path == (i > 0 ? files->items[i - 1].path : NULL);
        } else if (header.start_ms > wall_ms) {
            found->next_ms = header.start_ms < found->next_ms ? header.start_ms : found->next_ms;
        } else if (header.start_ms >= found->start_ms) {
            *found =
                (struct neighbors){files->items[i].path, header.start_ms, found->next_ms, false};
        }
    }
    return found->path || found->next_ms != INT64_MAX ? 0 : rc;
}

static void
explain_gap(const struct neighbors *found, const struct mu_segment *segment, struct mu_arena *arena,
            struct mu_errbuf *err)
{
    const char *until = time_text(arena, segment->until_ms);

    if (segment->end == MU_SEGMENT_TRUNCATED || segment->end == MU_SEGMENT_DAMAGED) {
        mu_errbuf_set(err, "\"%s\" is %s after %s; use the recording of another node", found->path,
                      segment->end == MU_SEGMENT_DAMAGED ? "damaged" : "truncated", until);
    } else if (found->is_unreadable) {
        mu_errbuf_set(err, "a file of the recording cannot be read; run \"muster replay\" for "
                           "details, or use the recording of another node");
    } else if (!found->path) {
        mu_errbuf_set(err,
                      "the oldest record is of %s; specify a later time, or use the recording of "
                      "another node (recording_size in muster.conf sets how much is kept)",
                      time_text(arena, found->next_ms));
    } else if (found->next_ms == INT64_MAX) {
        mu_errbuf_set(err,
                      "the recording ends at %s; specify an earlier time, or use the recording of "
                      "another node",
                      until);
    } else {
        mu_errbuf_set(err,
                      "the recording has a gap from %s to %s, when musterd was not running or "
                      "could not write; use the recording of another node",
                      until, time_text(arena, found->next_ms));
    }
}

/* Prefers the newest file. After the clock was set back, an older one can cover the time too. */
static bool
read_segment_covering_time(const mu_segment_files *files, int64_t wall_ms, unsigned tries,
                           struct mu_arena *arena, struct mu_segment *segment)
{
    for (size_t i = files->count; i > 0 && tries > 0; i--) {
        const char *path = files->items[i - 1].path;
        struct mu_arena attempt;

        if (mu_segment_read_header(path, &segment->header, NULL) < 0 ||
            segment->header.start_ms > wall_ms) {
            continue;
        }
        tries--;
        mu_arena_init(&attempt, arena->size_max);
        if (mu_segment_read(path, &attempt, segment, NULL) == 0 && segment->until_ms >= wall_ms) {
            mu_arena_adopt(arena, &attempt);
            return true;
        }
        mu_arena_done(&attempt);
    }
    return false;
}

int
mu_segment_list_read_at_time(const char *path, int64_t wall_ms, struct mu_arena *arena,
                             struct mu_segment *ret_segment, struct mu_errbuf *err)
{
    struct neighbors found;
    mu_segment_files files;
    bool is_recent;
    int rc;

    do {
        int64_t age_ms = mu_clock_wall_ms() - wall_ms;

        is_recent = age_ms >= -POLL_MS && age_ms <= WRITER_LAG_MS;
        rc = mu_segment_list_open(path, arena, &files, err);
        if (rc < 0 || read_segment_covering_time(&files, wall_ms, is_recent ? 1 : TRIES_MAX, arena,
                                                 ret_segment)) {
            return rc;
        }
        (void)poll(NULL, 0, is_recent ? POLL_MS : 0);
    } while (is_recent);
    *ret_segment = (struct mu_segment){0};
    rc = find_neighbors(&files, wall_ms, &found, err);
    if (rc == 0 && found.path) {
        rc = mu_segment_read(found.path, arena, ret_segment, err);
    }
    if (rc < 0) {
        return rc;
    }
    explain_gap(&found, ret_segment, arena, err);
    mu_errbuf_wrap(err, "nothing is recorded for %s", time_text(arena, wall_ms));
    return -ERANGE;
}
