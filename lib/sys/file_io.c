/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/file_io.h"

#include <errno.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

ssize_t
mu_file_read_fd(int fd, void *buffer, size_t size)
{
    size_t filled = 0;

    for (ssize_t count = 1; count != 0 && filled < size;) {
        count = read(fd, (char *)buffer + filled, size - filled);
        if (count < 0 && errno != EINTR) {
            return -errno;
        }
        filled += count > 0 ? (size_t)count : 0;
    }
    return (ssize_t)filled;
}

ssize_t
mu_file_read_at(int directory_fd, const char *path, int flags, void *buffer, size_t size)
{
    int fd = openat(directory_fd, path, O_RDONLY | O_CLOEXEC | flags);
    ssize_t result = fd < 0 ? -errno : mu_file_read_fd(fd, buffer, size);

    if (fd >= 0) {
        (void)close(fd);
    }
    return result;
}

ssize_t
mu_file_read(const char *path, int flags, void *buffer, size_t size)
{
    return mu_file_read_at(AT_FDCWD, path, flags, buffer, size);
}

int
mu_file_load(int directory_fd, const char *path, size_t size_max, struct mu_arena *arena,
             struct mu_span *ret_content)
{
    int fd = openat(directory_fd, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t size = -EFBIG;
    struct stat status;

    if (fd < 0) {
        return -errno;
    }
    if (fstat(fd, &status) < 0) {
        size = -errno;
    } else if ((uint64_t)status.st_size <= size_max) {
        unsigned char *data = mu_arena_new(arena, unsigned char, (size_t)status.st_size + 1);

        size = mu_file_read_fd(fd, data, (size_t)status.st_size);
        if (size >= 0) {
            *ret_content = (struct mu_span){data, (size_t)size};
        }
    }
    (void)close(fd);
    return size < 0 ? (int)size : 0;
}

int
mu_file_open_memory(const void *data, size_t size)
{
    int fd = memfd_create("input", MFD_CLOEXEC);

    if (fd >= 0 && pwrite(fd, data, size, 0) != (ssize_t)size) {
        (void)close(fd);
        errno = ENOSPC;
        return -1;
    }
    return fd;
}

int
mu_file_write_oom_score(const char *score)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    int error = fd < 0 || write(fd, score, strlen(score)) < 0 ? -errno : 0;

    if (fd >= 0) {
        (void)close(fd);
    }
    return error;
}
