/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_shm.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "daemon/job/job_pages.h"

#define DIRECTORY "/dev/shm"
#define TRUNCATED_MARK "trusted.muster.truncated" /* An attribute that only root can set. */

enum {
    RESERVE_MAX = 32 << 20,
    RESERVE_DIVISOR = 16,
    DEPTH_MAX = 16,
    TICK_MS_MAX = 10, /* The times of files lag by up to one tick of the kernel. */
    FILE_SIZE_MIN = 1 << 20,
    BLOCK_SIZE = 512, /* The unit of stx_blocks. */
};

struct walk {
    const struct mu_job_shm *run;
    int64_t charged_bytes;
    int64_t found_bytes;
    int64_t size_min; /* Smaller files are ignored. */
    bool truncates;
};

/* Returns the bytes by which the free space falls short of the reserve, or 0. */
static int64_t
shortage_measure(void)
{
    struct statvfs space;
    int64_t reserve;
    int64_t shortage;

    if (statvfs(DIRECTORY, &space) < 0) {
        return 0;
    }
    reserve = (int64_t)space.f_blocks * (int64_t)space.f_frsize / RESERVE_DIVISOR;
    shortage = (reserve < RESERVE_MAX ? reserve : RESERVE_MAX) -
               (int64_t)space.f_bavail * (int64_t)space.f_frsize;
    return shortage > 0 ? shortage : 0;
}

static bool
is_during_run(const struct mu_job_shm *run, struct statx_timestamp when)
{
    return when.tv_sec * 1000 + when.tv_nsec / 1000000 >= run->started_ms - TICK_MS_MAX;
}

static bool
is_changed_by_user(const struct mu_job_shm *run, const struct statx *file)
{
    return S_ISREG(file->stx_mode) && file->stx_uid == run->uid &&
           is_during_run(run, file->stx_ctime);
}

/* A retry fills the file that was truncated after the last try. Before Linux 5.18, a tmpfs has no
 * time of creation. */
static bool
is_new(const struct mu_job_shm *run, int fd, const struct statx *file)
{
    return !(file->stx_mask & STATX_BTIME) || is_during_run(run, file->stx_btime) ||
           fgetxattr(fd, TRUNCATED_MARK, NULL, 0) >= 0;
}

/* The kernel grants a write lease only on a file that no other process has open or mapped, and
 * delays later opens. The file is not unlinked, because another program might have created its
 * name, or might rename another file to it. */
static bool
own_file_truncate(const struct mu_job_shm *run, int fd)
{
    struct mu_job_pages pages;
    struct statx file;

    /* The default signal for a broken lease would end this process. */
    if (fcntl(fd, F_SETSIG, SIGURG) < 0 || fcntl(fd, F_SETLEASE, F_WRLCK) < 0 ||
        statx(fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &file) < 0 ||
        !is_changed_by_user(run, &file) || !is_new(run, fd, &file)) {
        return false;
    }
    pages = mu_job_pages_count(fd, run->confinement->memory_directory, INT64_MAX);
    if (pages.foreign_bytes > 0 || pages.own_bytes != (int64_t)file.stx_blocks * BLOCK_SIZE ||
        fcntl(fd, F_GETLEASE) != F_WRLCK || ftruncate(fd, 0) < 0) {
        return false;
    }
    (void)fsetxattr(fd, TRUNCATED_MARK, "1", 1, 0);
    return true;
}

/* Returns whether the file counts for the walk. A sample of its pages rules out most files of
 * other programs. */
static bool
file_visit(const struct walk *walk, int directory_fd, const char *name, const struct statx *file)
{
    const int fd =
        openat(directory_fd, name,
               (walk->truncates ? O_RDWR : O_RDONLY) | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct mu_job_pages sample;
    bool is_counted;

    if (fd < 0) {
        return false;
    }
    sample = mu_job_pages_count(fd, walk->run->confinement->memory_directory, FILE_SIZE_MIN);
    is_counted = is_new(walk->run, fd, file) && sample.own_bytes >= sample.foreign_bytes &&
                 (!walk->truncates || own_file_truncate(walk->run, fd));
    (void)close(fd);
    return is_counted;
}

/* Any user can write there, so no link is followed. */
static void
/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds the depth. */
directory_walk(struct walk *walk, int parent_fd, const char *name, int depth)
{
    const int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    struct statx file;

    while (entries && (entry = readdir(entries))) {
        int64_t bytes;

        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
            statx(fd, entry->d_name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, &file) <
                0 ||
            (file.stx_attributes & STATX_ATTR_MOUNT_ROOT)) {
            continue;
        }
        bytes = (int64_t)file.stx_blocks * BLOCK_SIZE;
        if (S_ISDIR(file.stx_mode) && depth < DEPTH_MAX) {
            directory_walk(walk, fd, entry->d_name, depth + 1);
        } else if (is_changed_by_user(walk->run, &file) && bytes >= walk->size_min &&
                   (!walk->truncates || bytes < 2 * walk->size_min) &&
                   walk->found_bytes + bytes <= walk->charged_bytes &&
                   file_visit(walk, fd, entry->d_name, &file)) {
            walk->found_bytes += bytes;
        }
    }
    (void)(entries ? closedir(entries) : close(fd));
}

/* The kernel updates the counters of a cgroup in batches, so the charge gets a margin. */
static struct walk
walk_make(const struct mu_job_shm *run, bool truncates)
{
    const int64_t charged_bytes = mu_job_confine_shared_bytes(run->confinement);

    return (struct walk){.run = run,
                         .charged_bytes = charged_bytes + charged_bytes / 8,
                         .size_min = FILE_SIZE_MIN,
                         .truncates = truncates};
}

bool
mu_job_shm_is_filled(const struct mu_job_shm *run)
{
    const int64_t shortage = shortage_measure();
    struct walk walk;

    if (shortage == 0) {
        return false;
    }
    walk = walk_make(run, false);
    if (walk.charged_bytes > 0) {
        directory_walk(&walk, AT_FDCWD, DIRECTORY, 0);
    }
    return walk.found_bytes >= shortage;
}

/* The largest files go first, and the others stay if that is enough. */
bool
mu_job_shm_truncate_files(const struct mu_job_shm *run)
{
    struct walk walk = walk_make(run, true);

    while (walk.size_min * 2 <= walk.charged_bytes) {
        walk.size_min *= 2;
    }
    for (; walk.size_min >= FILE_SIZE_MIN && shortage_measure() > 0; walk.size_min /= 2) {
        directory_walk(&walk, AT_FDCWD, DIRECTORY, 0);
    }
    return shortage_measure() == 0 && walk.found_bytes > 0;
}
