/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/disk_probe.h"

#include <errno.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/file_io.h"
#include "sys/worker.h"

enum {
    INTERVAL_S = 3,
    STALLED_S = 6,  /* A write hangs if its device completes no other write for this long. */
    TIMEOUT_S = 30, /* The limit on a device that is busy or has no statistics. */
    EXIT_WAIT_MS = 1000,
    FREE_BYTES_MIN = 64 << 10, /* With less, a disk counts as full. */
    WRITE_SIZE = 4096,
    TEXT_SIZE = 512,
    WRITES_COLUMN = 4, /* In the statistics of a block device. */
};

enum { MUSTER, COROSYNC, DIRECTORIES_COUNT };

struct mu_disk_probe {
    struct mu_worker_item work;
    struct mu_worker *worker;
    void *block;
    char directories[DIRECTORIES_COUNT][PATH_MAX];
    int error;          /* The errno of the last test, or 0. */
    atomic_int current; /* The directory that is being tested, or has failed. */
    atomic_uint major;  /* The device of that directory. */
    atomic_uint minor;

    /* Only the event loop uses the rest. */
    int64_t age_s; /* Of the last test. */
    int64_t stalled_s;
    int64_t writes_count;
    bool has_result;
    char fault[TEXT_SIZE];
};

/* Returns 0 or an errno. Other errors than these, such as EMFILE, are no faults of the disk. */
static int
write_block(const char *directory, const void *block)
{
    int fd = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR);
    int error = errno;

    if (fd >= 0) {
        (void)fcntl(fd, F_SETFL, O_DIRECT); /* Not every file system supports it. */
        error = write(fd, block, WRITE_SIZE) < 0 ? errno : 0;
        (void)close(fd);
    }
    return error == EROFS || error == EIO || error == ENOSPC || error == EDQUOT || error == EUCLEAN
               ? error
               : 0;
}

static int
check_file_system(const char *directory)
{
    struct statvfs disk;

    if (statvfs(directory, &disk) < 0) {
        return errno;
    }
    if (disk.f_flag & ST_RDONLY) {
        return EROFS;
    }
    if (disk.f_blocks > 0 && disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN) {
        return ENOSPC;
    }
    return disk.f_files > 0 && disk.f_favail == 0 ? ENFILE : 0;
}

static void
test_directories(struct mu_worker_item *work)
{
    struct mu_disk_probe *probe = (struct mu_disk_probe *)work;
    dev_t tested = 0;

    probe->error = 0;
    for (int i = 0; i < DIRECTORIES_COUNT && !probe->error; i++) {
        const char *directory = probe->directories[i];
        struct stat status;

        probe->current = i;
        if (stat(directory, &status) < 0) {
            /* Corosync can have been built with another directory. */
            probe->error = i == COROSYNC && errno != EIO ? 0 : errno;
            continue;
        }
        probe->major = major(status.st_dev);
        probe->minor = minor(status.st_dev);
        probe->error = check_file_system(directory);
        if (!probe->error && status.st_dev != tested) {
            probe->error = write_block(directory, probe->block);
        }
        tested = status.st_dev;
    }
}

/* Returns how many writes the device has completed, or -1. */
static int64_t
count_writes(const struct mu_disk_probe *probe)
{
    char path[TEXT_SIZE];
    char text[TEXT_SIZE] = "";
    char *rest = NULL;
    const char *column;
    int64_t count;

    (void)mu_text_format(path, sizeof(path), "/sys/dev/block/%u:%u/stat", (unsigned)probe->major,
                         (unsigned)probe->minor);
    (void)mu_file_read(path, 0, text, sizeof(text) - 1);
    column = strtok_r(text, " ", &rest);
    for (int i = 0; column && i < WRITES_COLUMN; i++) {
        column = strtok_r(NULL, " ", &rest);
    }
    return column && mu_text_parse_int64(column, &count) == 0 && count > 0 ? count : -1;
}

static const char *
describe_error(int error)
{
    switch (error) {
    case EROFS:
        return "read-only";
    case ENOSPC:
    case EDQUOT:
        return "full";
    case ENFILE:
        return "out of inodes";
    case EIO:
    case EUCLEAN:
        return "failing with I/O errors";
    default:
        return "not accessible";
    }
}

static void
set_fault(struct mu_disk_probe *probe, const char *condition)
{
    (void)mu_text_format(probe->fault, sizeof(probe->fault), "the disk of %s is %s",
                         probe->directories[probe->current], condition);
}

const char *
mu_disk_probe_poll(struct mu_disk_probe *probe, const char *corosync_directory)
{
    probe->age_s++;
    if (!mu_worker_wait(probe->worker, 0)) {
        const int64_t count = count_writes(probe);

        probe->stalled_s = count >= 0 && count == probe->writes_count ? probe->stalled_s + 1 : 0;
        probe->writes_count = count;
        if (probe->stalled_s >= STALLED_S || probe->age_s >= TIMEOUT_S) {
            set_fault(probe, "not responding");
        }
        return *probe->fault ? probe->fault : NULL;
    }
    probe->has_result = *probe->directories[COROSYNC] != '\0';
    *probe->fault = '\0';
    if (probe->error) {
        set_fault(probe, describe_error(probe->error));
    }
    if (probe->error || probe->age_s >= INTERVAL_S) {
        if (corosync_directory) {
            (void)mu_text_format(probe->directories[COROSYNC], PATH_MAX, "%s", corosync_directory);
        }
        probe->age_s = probe->stalled_s = 0;
        (void)mu_worker_submit(probe->worker, &probe->work);
    }
    return *probe->fault ? probe->fault : NULL;
}

bool
mu_disk_probe_has_result(const struct mu_disk_probe *probe)
{
    return probe->has_result;
}

struct mu_disk_probe *
mu_disk_probe_new(const char *state_directory)
{
    struct mu_worker *worker = mu_worker_new(&(struct mu_worker_config){0});
    struct mu_disk_probe *probe;

    if (!worker) {
        return NULL;
    }
    probe = calloc(1, sizeof(*probe));
    mu_assert(probe);
    probe->work.run = test_directories;
    probe->worker = worker;
    probe->block = aligned_alloc(WRITE_SIZE, WRITE_SIZE);
    mu_assert(probe->block);
    memset(probe->block, 0, WRITE_SIZE);
    (void)mu_text_format(probe->directories[MUSTER], PATH_MAX, "%s", state_directory);
    (void)mu_worker_submit(worker, &probe->work);
    return probe;
}

void
mu_disk_probe_free(struct mu_disk_probe *probe)
{
    if (probe && mu_worker_free(probe->worker, EXIT_WAIT_MS)) {
        free(probe->block);
        free(probe);
    }
}
