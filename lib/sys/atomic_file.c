/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/atomic_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/panic.h"

int
mu_atomic_file_write_all(int fd, struct mu_span content)
{
    for (size_t done = 0; done < content.size;) {
        ssize_t size = write(fd, content.data + done, content.size - done);

        if (size > 0) {
            done += (size_t)size;
        } else if (size == 0 || errno != EINTR) {
            return size == 0 ? -EIO : -errno;
        }
    }
    return 0;
}

static int
temporary_create(int directory_fd, const char *name)
{
    const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
    int fd = openat(directory_fd, name, flags, 0600);

    if (fd < 0 && errno == EEXIST && unlinkat(directory_fd, name, 0) == 0) {
        fd = openat(directory_fd, name, flags, 0600);
    }
    return fd;
}

static int
temporary_fill(const struct mu_atomic_file *file, int fd, struct mu_span content)
{
    const struct mu_atomic_file_owner *owner = file->owner;
    int error = 0;

    if (owner && fchown(fd, owner->uid, owner->gid) < 0 && !owner->is_optional) {
        return -EPERM; /* File systems differ in how they refuse. */
    }
    if (fchmod(fd, file->mode) < 0) {
        return -errno;
    }
    if (file->header) {
        error = mu_atomic_file_write_all(
            fd, (struct mu_span){(const unsigned char *)file->header, strlen(file->header)});
    }
    if (!error) {
        error = (file->write ? file->write : mu_atomic_file_write_all)(fd, content);
    }
    if (!error && file->sync != MU_ATOMIC_FILE_SYNC_NONE && fsync(fd) < 0) {
        error = -errno;
    }
    return error;
}

/* Takes 'fd', the result of creating the temporary file. */
static int
replace_with_temporary(const struct mu_atomic_file *file, const char *temporary_name, int fd,
                       struct mu_span content)
{
    int directory_fd = file->directory_fd;
    int error;

    if (fd < 0) {
        return -errno;
    }
    error = temporary_fill(file, fd, content);
    if (close(fd) < 0 && !error) {
        error = -errno;
    }
    if (!error && renameat(directory_fd, temporary_name, directory_fd, file->name) < 0) {
        error = -errno;
    }
    if (error) {
        (void)unlinkat(directory_fd, temporary_name, 0);
        return error;
    }
    return file->sync == MU_ATOMIC_FILE_SYNC_DIRECTORY && fsync(directory_fd) < 0 ? -errno : 0;
}

int
mu_atomic_file_replace(const struct mu_atomic_file *file, struct mu_span content)
{
    char *unique;
    int error;

    if (file->temporary_name) {
        return replace_with_temporary(file, file->temporary_name,
                                      temporary_create(file->directory_fd, file->temporary_name),
                                      content);
    }
    mu_assert(file->directory_fd == AT_FDCWD);
    if (asprintf(&unique, "%s.XXXXXX", file->name) < 0) {
        return -ENOMEM;
    }
    error = replace_with_temporary(file, unique, mkostemp(unique, O_CLOEXEC), content);
    free(unique);
    return error;
}
