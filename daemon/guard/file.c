/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"

enum { FILE_SIZE_MAX = 256 << 10 };

static int
temp_file_write(const char *path, struct mu_span content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    int error;

    if (fd < 0) {
        return -errno;
    }
    error = mu_atomic_file_write_all(fd, content);
    if (!error && (ftruncate(fd, (off_t)content.size) < 0 || fsync(fd) < 0)) {
        error = -errno;
    }
    (void)close(fd);
    return error;
}

static void
temp_file_preallocate(const char *path, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (fd >= 0) {
        (void)posix_fallocate(fd, 0, (off_t)size);
        (void)close(fd);
    }
}

static int
file_replace(const struct mu_guardd_file *file)
{
    char spare[MU_GUARDD_PATH_SIZE + sizeof(".spare")];
    int directory_fd;
    int error;

    (void)mu_text_format(spare, sizeof(spare), "%s.spare", file->path);
    (void)mkdir(file->directory, 0750);
    directory_fd = open(file->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory_fd < 0) {
        return -errno;
    }
    error = temp_file_write(spare, file->content);
    if (!error && renameat2(AT_FDCWD, spare, AT_FDCWD, file->path, RENAME_EXCHANGE) < 0 &&
        rename(spare, file->path) < 0) {
        error = -errno;
    }
    if (!error && fsync(directory_fd) < 0) {
        error = -errno;
    }
    (void)close(directory_fd);
    if (!error) {
        temp_file_preallocate(spare, file->content.size);
    }
    return error;
}

static void
write_task_run(void *context)
{
    struct mu_guardd_file *file = context;
    int error = file_replace(file);

    file->fault[0] = '\0';
    if (error) {
        (void)mu_text_format(file->fault, sizeof(file->fault), "cannot write \"%s\": %s",
                             file->path, strerror(-error));
    }
}

void
mu_guardd_file_init(struct mu_guardd_file *file, const char *directory, const char *name)
{
    *file = (struct mu_guardd_file){.worker = {.run = write_task_run, .context = file}};
    (void)mu_text_format(file->directory, sizeof(file->directory), "%s", directory);
    (void)mu_text_format(file->path, sizeof(file->path), "%s/%s", directory, name);
    mu_arena_init(&file->arena, FILE_SIZE_MAX + 1);
}

int
mu_guardd_file_read(struct mu_guardd_file *file)
{
    int error;

    mu_arena_reset(&file->arena);
    file->content = (struct mu_span){(const unsigned char *)"", 0};
    error = mu_file_load(AT_FDCWD, file->path, FILE_SIZE_MAX, &file->arena, &file->content);
    return error == -ENOENT ? 0 : error;
}

void
mu_guardd_file_write(struct mu_guardd_file *file, struct mu_span content)
{
    if (content.data != file->content.data) {
        mu_arena_reset(&file->arena);
        file->content.data = mu_arena_copy(&file->arena, content.data, content.size);
        file->content.size = content.size;
    }
    mu_guardd_worker_start(&file->worker);
}

bool
mu_guardd_file_read_line(const char *directory, const char *name, char *buffer, size_t size)
{
    char path[2 * MU_GUARDD_PATH_SIZE];
    ssize_t count;

    (void)mu_text_format(path, sizeof(path), "%s/%s", directory, name);
    count = mu_file_read(path, 0, buffer, size - 1);
    buffer[count > 0 ? count : 0] = '\0';
    buffer[strcspn(buffer, "\n")] = '\0';
    return count > 0;
}
