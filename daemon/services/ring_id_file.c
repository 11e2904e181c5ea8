/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/ring_id_file.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/file_io.h"
#include "sys/log.h"
#include "sys/worker.h"

#define LABEL_NAME "security.selinux"

enum { EXIT_WAIT_MS = 1000, LABEL_SIZE = 256 };

enum location { LOCATION_UNKNOWN, LOCATION_DISK, LOCATION_MEMORY };

struct mu_ring_id_file {
    struct mu_worker_item work;
    struct mu_worker *worker;
    char path[PATH_MAX];
    char copy_path[PATH_MAX];
    uint64_t ring_seq;
    enum location location;
    int path_fd;      /* Keeps the path cached, so that its lookup needs no disk; or negative. */
    int error;        /* The errno of the last mount, or 0. */
    int logged_error; /* Only the event loop uses this. */
};

/* A mount of the administrator is another file. */
static bool
is_copy_mounted(const struct mu_ring_id_file *file)
{
    struct stat copy;
    struct stat target;

    return stat(file->copy_path, &copy) == 0 && stat(file->path, &target) == 0 &&
           copy.st_dev == target.st_dev && copy.st_ino == target.st_ino;
}

static uint64_t
read_sequence(const char *path)
{
    uint64_t seq = 0;

    return mu_file_read(path, 0, &seq, sizeof(seq)) == (ssize_t)sizeof(seq) ? seq : 0;
}

/* Returns 0 or an errno. */
static int
write_sequence(const char *path, uint64_t seq)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
    int error = errno;

    if (fd >= 0) {
        error = write(fd, &seq, sizeof(seq)) < 0 ? errno : 0;
        (void)close(fd);
    }
    return error;
}

/* Returns 0 or an errno. With another SELinux label, Corosync might not be allowed to write. */
static int
mount_copy(const struct mu_ring_id_file *file)
{
    char label[LABEL_SIZE];
    const ssize_t size = access("/sys/fs/selinux/enforce", F_OK) == 0
                             ? getxattr(file->path, LABEL_NAME, label, sizeof(label))
                             : 0;
    const int error = write_sequence(file->copy_path, file->ring_seq);

    if (error) {
        return error;
    }
    if (size > 0 && setxattr(file->copy_path, LABEL_NAME, label, (size_t)size, 0) < 0) {
        return errno;
    }
    return mount(file->copy_path, file->path, NULL, MS_BIND, NULL) < 0 ? errno : 0;
}

static void
move_to_memory(struct mu_worker_item *work)
{
    struct mu_ring_id_file *file = (struct mu_ring_id_file *)work;

    file->error = is_copy_mounted(file) ? 0 : mount_copy(file);
    file->location = file->error ? LOCATION_UNKNOWN : LOCATION_MEMORY;
}

static void
move_to_disk(struct mu_worker_item *work)
{
    struct mu_ring_id_file *file = (struct mu_ring_id_file *)work;

    if (is_copy_mounted(file) && umount2(file->path, MNT_DETACH) == 0) {
        const uint64_t seq = read_sequence(file->copy_path);

        /* Corosync might have stored a newer number already. */
        if (seq > read_sequence(file->path)) {
            (void)write_sequence(file->path, seq);
        }
        (void)unlink(file->copy_path);
    }
    if (file->path_fd < 0) {
        file->path_fd = open(file->path, O_PATH | O_CLOEXEC);
    }
    file->error = 0;
    file->location = LOCATION_DISK;
}

void
mu_ring_id_file_update(struct mu_ring_id_file *file, const struct mu_ring_id_file_status *status)
{
    if (!status->directory || status->ring_seq == 0 || !mu_worker_wait(file->worker, 0)) {
        return;
    }
    if (file->error && file->error != file->logged_error) {
        mu_log(
            MU_TRACE_WARNING,
            "cannot mount a copy over \"%s\": %s; repair the disk, or Corosync might fail at the next membership change",
            file->path, strerror(file->error));
    }
    file->logged_error = file->error;
    if (file->location != (status->has_disk_fault ? LOCATION_MEMORY : LOCATION_DISK) &&
        mu_text_format(file->path, sizeof(file->path), "%s/ringid_%" PRIu32, status->directory,
                       status->node_id)) {
        file->ring_seq = status->ring_seq;
        file->work.run = status->has_disk_fault ? move_to_memory : move_to_disk;
        (void)mu_worker_submit(file->worker, &file->work);
    }
}

struct mu_ring_id_file *
mu_ring_id_file_new(const char *run_directory)
{
    struct mu_worker *worker = mu_worker_new(&(struct mu_worker_config){.is_on_demand = true});
    struct mu_ring_id_file *file;

    if (!worker) {
        return NULL;
    }
    file = calloc(1, sizeof(*file));
    mu_assert(file);
    file->worker = worker;
    file->path_fd = -1;
    (void)mu_text_format(file->copy_path, sizeof(file->copy_path), "%s/ringid", run_directory);
    return file;
}

void
mu_ring_id_file_free(struct mu_ring_id_file *file)
{
    if (file && mu_worker_free(file->worker, EXIT_WAIT_MS)) {
        if (file->path_fd >= 0) {
            (void)close(file->path_fd);
        }
        free(file);
    }
}
