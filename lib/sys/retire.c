/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/retire.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "sys/clock.h"

#define RETIRED "retired"
#define INCOMPLETE "incomplete"

enum { STAMP_SIZE = 32, NAME_SIZE = 48, SAME_SECOND_MAX = 1000 };

static int
is_state_file(const struct dirent *entry)
{
    const char *name = entry->d_name;

    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && strcmp(name, RETIRED) != 0 &&
           strcmp(name, "lost+found") != 0 &&
           strncmp(name, MU_RETIRE_GUARD_NOTES, strlen(MU_RETIRE_GUARD_NOTES)) != 0;
}

/* Returns a descriptor of a private directory that is known to be on disk. */
static int
directory_make(int parent, const char *name)
{
    int fd;

    if ((mkdirat(parent, name, 0700) < 0 && errno != EEXIST) || fsync(parent) < 0) {
        return -errno;
    }
    fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    return fd < 0 ? -errno : fd;
}

static int
entries_move(int state, int retired, struct dirent **entries, int count)
{
    int target = directory_make(retired, INCOMPLETE);
    int rc = 0;

    if (target < 0) {
        return target;
    }
    for (int i = 0; i < count && rc == 0; i++) {
        const char *name = entries[i]->d_name;
        char other[NAME_MAX + NAME_SIZE];
        struct stat about;

        /* An entry may have been created again since an interrupted call. */
        (void)snprintf(other, sizeof(other), "%s", name);
        for (int n = 1; fstatat(target, other, &about, AT_SYMLINK_NOFOLLOW) == 0; n++) {
            (void)snprintf(other, sizeof(other), "%s.%d", name, n);
        }
        /* A running daemon can have renamed its temporary file since the listing. */
        rc = renameat(state, name, target, other) < 0 && errno != ENOENT ? -errno : 0;
    }
    if (rc == 0 && (fsync(target) < 0 || fsync(state) < 0)) {
        rc = -errno;
    }
    (void)close(target);
    return rc;
}

static int
rename_with_timestamp(int retired, char ret_name[static NAME_SIZE])
{
    time_t now = (time_t)(mu_clock_wall_ms() / 1000);
    char stamp[STAMP_SIZE];
    struct tm utc;

    if (gmtime_r(&now, &utc) == NULL ||
        strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &utc) == 0) {
        return -ERANGE;
    }
    (void)snprintf(ret_name, NAME_SIZE, "%s", stamp);
    for (int n = 1; n <= SAME_SECOND_MAX; n++) {
        if (renameat(retired, INCOMPLETE, retired, ret_name) == 0) {
            return fsync(retired) < 0 ? -errno : 0;
        }
        if (errno != EEXIST && errno != ENOTEMPTY) {
            return -errno;
        }
        (void)snprintf(ret_name, NAME_SIZE, "%s.%d", stamp, n);
    }
    return -EEXIST;
}

static int
entries_archive(const char *directory, struct dirent **entries, int count,
                char ret_name[static NAME_SIZE])
{
    int state = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int retired;
    int rc;

    if (state < 0) {
        return -errno;
    }
    /* The reserve of the store holds no data, and a full disk needs its space for the archive. */
    (void)unlinkat(state, "reserve", 0);
    rc = retired = directory_make(state, RETIRED);
    if (retired >= 0) {
        rc = entries_move(state, retired, entries, count);
        if (rc == 0) {
            rc = rename_with_timestamp(retired, ret_name);
        }
        (void)close(retired);
    }
    (void)close(state);
    return rc;
}

bool
mu_retire_is_interrupted(const char *directory)
{
    int state = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_interrupted;

    if (state < 0) {
        return false;
    }
    is_interrupted = faccessat(state, RETIRED "/" INCOMPLETE, F_OK, 0) == 0;
    (void)close(state);
    return is_interrupted;
}

int
mu_retire_archive_state_dir(const char *directory, char ret_path[static PATH_MAX],
                            struct mu_errbuf *err)
{
    struct dirent **entries = NULL;
    char name[NAME_SIZE];
    int count = scandir(directory, &entries, is_state_file, alphasort);
    int rc = count < 0 && errno != ENOENT ? -errno : 0;

    ret_path[0] = '\0';
    if (count > 0 || (count == 0 && mu_retire_is_interrupted(directory))) {
        rc = entries_archive(directory, entries, count, name);
        if (rc == 0 &&
            snprintf(ret_path, PATH_MAX, "%s/" RETIRED "/%s", directory, name) >= PATH_MAX) {
            rc = -ENAMETOOLONG;
        }
    }
    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
    if (rc < 0) {
        mu_errbuf_set(err,
                      "cannot move the state from \"%s\" to "
                      "\"%s/" RETIRED "\": %s",
                      directory, directory, strerror(-rc));
    }
    return rc;
}
