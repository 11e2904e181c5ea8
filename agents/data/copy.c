/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/data/copy.h"

#include <errno.h>
#include <fts.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/vec.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum {
    CHUNK_BYTES = 1 << 18,
    BLOCK_BYTES = 4096,
    SECTOR_BYTES = 512,
    TICK_MS = 1050, /* Longer than a tick of the coarsest timestamps. */
    PROGRESS_MS = 1000,
    RSYNC_PARTIAL = 23,
    RSYNC_VANISHED = 24,
};

static const char list_path[] = MU_DATA_RUN_DIRECTORY "/versions";

struct copy {
    struct mu_data_task *task;
    bool is_first;
    bool is_final;
    int64_t start_ms;       /* A file that has changed since then is not listed. */
    const uint64_t *copied; /* The sorted list of the previous pass. */
    size_t copied_count;
    MU_VEC(uint64_t) versions; /* The list of this pass. */
    uint64_t sum;              /* Of the versions of all entries. */
    bool has_times;            /* A write through mmap(2) updates the change time. */
    int64_t bytes;             /* What the copy has so far. */
    struct mu_instant report;  /* When the progress is due. */
};

static void
progress_write(struct copy *copy, int64_t more_bytes)
{
    if (mu_instant_is_due(copy->report, mu_clock_now())) {
        json_auto_t *progress =
            json_pack("{s:I, s:b}", "copied", (json_int_t)copy->bytes + more_bytes, "verifying",
                      !copy->is_first);

        (void)json_dump_file(progress, MU_DATA_PROGRESS, 0);
        copy->report = mu_instant_after(mu_clock_now(), PROGRESS_MS);
    }
}

static uint64_t
version_make(const FTSENT *entry)
{
    const struct stat *status = entry->fts_statp;
    const int64_t facts[] = {(int64_t)status->st_ino, status->st_ctim.tv_sec,
                             status->st_ctim.tv_nsec, status->st_size};

    return mu_digest_keyed(mu_digest_of(facts, sizeof(facts)), entry->fts_path, entry->fts_pathlen)
        .low;
}

static int
versions_compare(const void *left, const void *right)
{
    const uint64_t a = *(const uint64_t *)left;
    const uint64_t b = *(const uint64_t *)right;

    return (a > b) - (a < b);
}

static bool
is_listed(const struct copy *copy, uint64_t version)
{
    return copy->copied_count > 0 &&
           bsearch(&version, copy->copied, copy->copied_count, sizeof(version), versions_compare);
}

/* Returns how the list has a version that was left to rsync. That copy can have zeros after a read
 * error, or the contents of another file if a directory was renamed and renamed back. */
static uint64_t
unverified_make(uint64_t version)
{
    return ~version;
}

static off_t
hole_skip(int fd, off_t offset, off_t size)
{
    const off_t next = lseek(fd, offset, SEEK_DATA);

    if (next < 0) {
        return errno == ENXIO ? size : offset;
    }
    return next;
}

/* Writes only the blocks that differ, because a mirror writes more slowly than it reads. Returns 0,
 * or -1 with errno set. */
static int
blocks_update(int from, int to, off_t size)
{
    static char wanted[CHUNK_BYTES];
    static char present[CHUNK_BYTES];

    for (off_t offset = 0; offset < size;) {
        const off_t next_from = hole_skip(from, offset, size);
        const off_t next_to = hole_skip(to, offset, size);
        ssize_t count;
        ssize_t old_count;

        offset = next_from < next_to ? next_from : next_to;
        count = pread(from, wanted, sizeof(wanted), offset);
        old_count = pread(to, present, sizeof(present), offset);
        if (count <= 0) {
            return (int)count;
        }
        for (ssize_t at = 0; at < count; at += BLOCK_BYTES) {
            const ssize_t length = count - at < BLOCK_BYTES ? count - at : BLOCK_BYTES;

            errno = ENOSPC; /* A short write sets none. */
            if ((at + length > old_count ||
                 memcmp(wanted + at, present + at, (size_t)length) != 0) &&
                pwrite(to, wanted + at, (size_t)length, offset + at) != length) {
                return -1;
            }
        }
        offset += count;
    }
    return 0;
}

/* The copy is open only for reading, so the update fails at the first difference. */
static bool
is_equal_link(const FTSENT *entry, const struct stat *old, int from, int directory_fd)
{
    const int to = openat(directory_fd, entry->fts_name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    bool is_equal;

    if (to < 0) {
        return false;
    }
    is_equal = old->st_nlink <= entry->fts_statp->st_nlink &&
               old->st_size == entry->fts_statp->st_size &&
               blocks_update(from, to, old->st_size) == 0;
    (void)close(to);
    return is_equal;
}

/* 'directory_fd' is the copy of the file's directory, or -1. What is missing is left to rsync, and
 * sets '*ret_is_missing'. */
static bool
contents_update(struct copy *copy, const FTSENT *entry, int from, int directory_fd,
                bool *ret_is_missing)
{
    const uint64_t version = version_make(entry);
    const off_t size = entry->fts_statp->st_size;
    struct stat old;
    bool is_done;
    int to;

    if (directory_fd < 0 || fstatat(directory_fd, entry->fts_name, &old, AT_SYMLINK_NOFOLLOW) < 0 ||
        !S_ISREG(old.st_mode)) {
        *ret_is_missing = true;
        return true;
    }
    copy->bytes += entry->fts_statp->st_blocks * SECTOR_BYTES;
    if (is_listed(copy, version)) {
        return true;
    }
    /* The other names of the copy might belong to another file by now. */
    if (old.st_nlink > 1) {
        *ret_is_missing = !is_listed(copy, unverified_make(version)) ||
                          !is_equal_link(entry, &old, from, directory_fd);
        return !*ret_is_missing ||
               mu_data_check(copy->task, unlinkat(directory_fd, entry->fts_name, 0), "copy",
                             entry->fts_path);
    }
    to = openat(directory_fd, entry->fts_name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    is_done = mu_data_check(copy->task,
                            to < 0 || ftruncate(to, size) < 0 ? -1 : blocks_update(from, to, size),
                            "copy", entry->fts_path);
    if (to >= 0) {
        (void)close(to);
    }
    return is_done;
}

static bool
file_visit(struct copy *copy, const FTSENT *entry, int directory_fd)
{
    const struct timespec changed = entry->fts_statp->st_ctim;
    const int fd = open(entry->fts_accpath, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    const uint64_t version = version_make(entry);
    bool is_missing = false;
    bool is_done;

    if (fd < 0) {
        return !copy->is_final || mu_data_check(copy->task, fd, "open", entry->fts_path);
    }
    /* The kernel refuses the lease if any process, in any container, could write the file. */
    if (copy->is_final && fcntl(fd, F_SETLEASE, F_RDLCK) < 0 && errno == EAGAIN) {
        is_done = mu_data_fail(
            copy->task,
            "a process outside the service has \"%s\" open for writing; find it with \"fuser -v\", and stop it or specify its unit too",
            entry->fts_path);
    } else {
        is_done = contents_update(copy, entry, fd, directory_fd, &is_missing);
    }
    (void)close(fd);
    if (copy->has_times &&
        (int64_t)changed.tv_sec * 1000 + changed.tv_nsec / 1000000 < copy->start_ms) {
        *mu_vec_add(copy->task->arena, &copy->versions) =
            is_missing ? unverified_make(version) : version;
    }
    progress_write(copy, 0);
    return is_done;
}

/* A directory's fts_number is the descriptor of its copy, so no symbolic link is ever followed. */
static bool
entry_visit(struct copy *copy, FTSENT *entry, const char *target)
{
    const bool is_top = entry->fts_level == FTS_ROOTLEVEL;
    const int parent_fd = is_top ? AT_FDCWD : (int)entry->fts_parent->fts_number;

    switch (entry->fts_info) {
    case FTS_D:
        entry->fts_number = openat(parent_fd, is_top ? target : entry->fts_name,
                                   O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        return entry->fts_number >= 0 || parent_fd == -1 || errno == ENOENT || errno == ENOTDIR ||
               mu_data_check(copy->task, -1, "copy", entry->fts_path);
    case FTS_DP:
        if (entry->fts_number >= 0) {
            (void)close((int)entry->fts_number);
        }
        return true;
    case FTS_F:
        return file_visit(copy, entry, parent_fd);
    default:
        return true;
    }
}

/* Without a 'target', it only adds up the versions. */
static bool
tree_walk(struct copy *copy, const char *directory, const char *target)
{
    char *roots[] = {mu_arena_strdup(copy->task->arena, directory), NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL, NULL);
    bool is_done = true;

    if (!walk) {
        return mu_data_check(copy->task, -1, "read", directory);
    }
    while (is_done) {
        FTSENT *entry = fts_read(walk);

        if (!entry) {
            is_done = !copy->is_final || mu_data_check(copy->task, -errno, "read", directory);
            break;
        }
        if (entry->fts_errno != 0) {
            errno = entry->fts_errno;
            is_done = !copy->is_final || mu_data_check(copy->task, -1, "read", entry->fts_path);
        } else {
            copy->sum += version_make(entry);
            is_done = !target || entry_visit(copy, entry, target);
        }
    }
    (void)fts_close(walk);
    return is_done;
}

static bool
file_system_flush(struct mu_data_task *task, const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool is_done = mu_data_check(task, fd < 0 ? fd : syncfs(fd), "flush", path);

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_done;
}

/* A flush makes mapped pages read-only, so that the next write to one updates the change time. */
static bool
directory_update(struct copy *copy, const char *directory, const char *root)
{
    struct statfs system = {0};

    (void)statfs(directory, &system);
    switch ((uint32_t)system.f_type) {
    case EXT4_SUPER_MAGIC:
    case XFS_SUPER_MAGIC:
    case BTRFS_SUPER_MAGIC:
    case OVERLAYFS_SUPER_MAGIC:
        copy->has_times = true;
        break;
    default:
        copy->has_times = false;
    }
    return (copy->is_final || file_system_flush(copy->task, directory)) &&
           tree_walk(copy, directory, mu_text_make(copy->task->arena, "%s%s", root, directory));
}

static int64_t
usage_read(const char *path)
{
    struct statfs system = {0};

    (void)statfs(path, &system);
    return (int64_t)(system.f_blocks - system.f_bfree) * system.f_bsize;
}

/* Zeros take no space in the copy, so the bytes that rsync has read count if they are more. */
static int64_t
progress_estimate(pid_t pid, int64_t allocated)
{
    char path[32];
    char text[64] = "";
    int64_t consumed;

    (void)mu_text_format(path, sizeof(path), "/proc/%d/io", (int)pid);
    consumed = mu_file_read(path, 0, text, sizeof(text) - 1) > 0
                   ? strtoll(text + strlen("rchar:"), NULL, 10)
                   : 0;
    return consumed > allocated ? consumed : allocated;
}

/* A copy can take any time; the deadline is that of rsync, for an hour without any transfer. */
static bool
rsync_run(struct copy *copy, const char *const *argv, const char *root)
{
    const int64_t before = usage_read(root);
    const int errors_fd = mu_file_open_memory("", 0);
    struct pollfd ending = {.fd = -1, .events = POLLIN};
    const pid_t pid = mu_spawn_start(
        &(struct mu_spawn){.argv = argv, .options.stderr_fd = errors_fd}, &ending.fd);
    char errors[512] = "";
    int status;

    if (pid > 0) {
        while (poll(&ending, 1, PROGRESS_MS) == 0) {
            progress_write(copy, progress_estimate(pid, usage_read(root) - before));
        }
        (void)close(ending.fd);
    }
    status = mu_spawn_exit_status(mu_spawn_wait(pid, MU_DATA_PROGRAM_MS));
    copy->bytes += usage_read(root) - before;
    if (errors_fd >= 0) {
        (void)lseek(errors_fd, 0, SEEK_SET);
        (void)mu_file_read_fd(errors_fd, errors, sizeof(errors) - 1);
        (void)close(errors_fd);
    }
    /* A running service deletes and truncates files. */
    return status == 0 ||
           (!copy->is_final && (status == RSYNC_VANISHED || status == RSYNC_PARTIAL)) ||
           mu_data_fail(copy->task, "cannot copy the data: %s",
                        pid < 0 ? "cannot run rsync" : errors);
}

/* One call copies all directories of a root, which keeps the hard links between them. */
static bool
root_update(struct copy *copy, const char *const *roots, const char *root)
{
    static const char *const command[] = {
        "rsync",    "-aHAXSR",     "--no-implied-dirs",  "--numeric-ids", "--inplace",
        "--delete", "--size-only", "--modify-window=-1", "--timeout=3600"};
    struct mu_data_task *task = copy->task;
    MU_VEC(const char *) argv = {0};

    for (size_t i = 0; i < MU_COUNT(command); i++) {
        *mu_vec_add(task->arena, &argv) = command[i];
    }
    for (size_t i = 0; task->directories[i]; i++) {
        if (mu_text_equal(roots[i], root)) {
            *mu_vec_add(task->arena, &argv) = task->directories[i];
        }
    }
    *mu_vec_add(task->arena, &argv) = root;
    *mu_vec_add(task->arena, &argv) = NULL;
    return rsync_run(copy, argv.items, root) && file_system_flush(task, root);
}

static bool
sum_verify(struct copy *copy)
{
    const uint64_t before = copy->sum;

    copy->sum = 0;
    for (const char **directory = copy->task->directories; *directory; directory++) {
        if (!tree_walk(copy, *directory, NULL)) {
            return false;
        }
    }
    return copy->sum == before ||
           mu_data_fail(
               copy->task,
               "a process outside the service has changed the data during the last copy; stop it, or specify its unit too");
}

static bool
list_write(struct copy *copy)
{
    MU_SORT(copy->versions.items, copy->versions.count, versions_compare);
    errno = -mu_atomic_file_replace(
        &(struct mu_atomic_file){.directory_fd = AT_FDCWD, .name = list_path, .mode = 0600},
        (struct mu_span){(const unsigned char *)copy->versions.items,
                         copy->versions.count * sizeof(uint64_t)});
    return mu_data_check(copy->task, -errno, "write", list_path);
}

static bool
is_repeated(const char *const *roots, size_t index)
{
    return MU_ANY(earlier, roots, index, mu_text_equal(*earlier, roots[index]));
}

static bool
pass_run(struct mu_data_task *task, const char *const *roots, enum mu_data_pass pass)
{
    struct copy copy = {.task = task,
                        .is_first = pass == MU_DATA_PASS_FIRST,
                        .is_final = pass == MU_DATA_PASS_FINAL};
    struct stat list;
    bool is_done = true;

    if (pass != MU_DATA_PASS_FIRST && stat(list_path, &list) == 0) {
        const size_t count = (size_t)list.st_size / sizeof(uint64_t);
        uint64_t *copied = mu_arena_new(task->arena, uint64_t, count + 1);

        copy.copied = copied;
        copy.copied_count =
            mu_file_read(list_path, 0, copied, count * sizeof(uint64_t)) == list.st_size ? count
                                                                                         : 0;
    }
    (void)unlink(list_path);
    if (!copy.is_final) {
        copy.start_ms = mu_clock_wall_ms();
        (void)poll(NULL, 0, TICK_MS); /* Any later change of a listed file gets another time. */
    }
    for (size_t i = 0; is_done && task->directories[i]; i++) {
        is_done = directory_update(&copy, task->directories[i], roots[i]);
    }
    for (size_t i = 0; is_done && task->directories[i]; i++) {
        is_done = is_repeated(roots, i) || root_update(&copy, roots, roots[i]);
    }
    return is_done && (copy.is_final ? sum_verify(&copy) : list_write(&copy));
}

bool
mu_data_copy(struct mu_data_task *task, const char *const *roots, enum mu_data_pass pass)
{
    return pass_run(task, roots, pass) &&
           (pass != MU_DATA_PASS_FIRST || pass_run(task, roots, MU_DATA_PASS_NEXT));
}
