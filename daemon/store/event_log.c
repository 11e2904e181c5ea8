/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/event_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h> /* renameat */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/atomic_file.h"
#include "sys/file_io.h"
#include "sys/worker.h"

enum {
    FILE_SIZE_MAX = 1 << 20, /* Then it becomes the older one. */
    WAITING_SIZE_MAX = 1 << 20,
    CLOSE_MS = 1000,
};

static const char newer_name[] = "history";
static const char older_name[] = "history.1";

struct mu_event_log {
    int directory_fd;
    int fd;                /* Of the newer file; -1: it could not be opened. */
    bool has_partial_line; /* It does not end with a line's end. */
    struct mu_worker *worker;
    atomic_size_t waiting_size;
};

struct line {
    struct mu_worker_item work;
    struct mu_event_log *journal;
    size_t size;
    unsigned char text[];
};

/* A missing file counts as empty. */
static int
read_file(int directory_fd, const char *name, mu_event_log_function *function, void *user,
          bool *ret_has_partial_line)
{
    const size_t size_max = FILE_SIZE_MAX + WAITING_SIZE_MAX;
    char *text = malloc(size_max);
    ssize_t result =
        text ? mu_file_read_at(directory_fd, name, O_NOFOLLOW, text, size_max) : -ENOMEM;
    size_t size = result > 0 ? (size_t)result : 0;

    *ret_has_partial_line = false;
    for (size_t at = 0; at < size;) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t length = end ? (size_t)(end - text) - at : size - at;

        *ret_has_partial_line = !end;
        if (end && length > 0) {
            function(user, text + at, length);
        }
        at += length + 1;
    }
    free(text);
    return result >= 0 || result == -ENOENT ? 0 : (int)result;
}

static void
file_open(struct mu_event_log *journal)
{
    journal->fd = openat(journal->directory_fd, newer_name,
                         O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/* A full disk truncates a line; the next line is intact. */
static void
file_append(struct mu_event_log *journal, struct mu_span line)
{
    struct stat about;

    if (journal->fd < 0) {
        file_open(journal);
    }
    if (journal->fd >= 0 && fstat(journal->fd, &about) == 0 && about.st_size >= FILE_SIZE_MAX) {
        (void)close(journal->fd);
        (void)renameat(journal->directory_fd, newer_name, journal->directory_fd, older_name);
        journal->has_partial_line = false;
        file_open(journal);
    }
    if (journal->fd < 0) {
        return;
    }
    if (journal->has_partial_line && write(journal->fd, "\n", 1) != 1) {
        return;
    }
    journal->has_partial_line = mu_atomic_file_write_all(journal->fd, line) < 0;
}

static void
line_write(struct mu_worker_item *work)
{
    struct line *line = (struct line *)work;

    line->journal->waiting_size -= line->size;
    file_append(line->journal, (struct mu_span){line->text, line->size});
    free(line);
}

static void
event_log_free(struct mu_event_log *journal)
{
    if (journal->fd >= 0) {
        (void)close(journal->fd);
    }
    if (journal->directory_fd >= 0) {
        (void)close(journal->directory_fd);
    }
    free(journal);
}

struct mu_event_log *
mu_event_log_open(const char *directory, mu_event_log_function *function, void *user)
{
    struct mu_event_log *journal = calloc(1, sizeof(*journal));
    int error;

    if (!journal) {
        return NULL;
    }
    journal->fd = -1;
    journal->directory_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    error = journal->directory_fd < 0 ? -errno : 0;
    if (!error) {
        error = read_file(journal->directory_fd, older_name, function, user,
                          &journal->has_partial_line);
    }
    if (!error) {
        error = read_file(journal->directory_fd, newer_name, function, user,
                          &journal->has_partial_line);
    }
    if (!error) {
        journal->worker = mu_worker_new(&(struct mu_worker_config){0});
        error = journal->worker ? 0 : -errno;
    }
    if (error) {
        event_log_free(journal);
        errno = -error;
        return NULL;
    }
    return journal;
}

void
mu_event_log_add(struct mu_event_log *journal, const char *line, size_t size)
{
    bool fits = journal && size > 0 && size < WAITING_SIZE_MAX - journal->waiting_size;
    struct line *copy = fits ? malloc(sizeof(*copy) + size + 1) : NULL;

    if (copy) {
        *copy = (struct line){.work.run = line_write, .journal = journal, .size = size + 1};
        memcpy(copy->text, line, size);
        copy->text[size] = '\n';
        journal->waiting_size += copy->size;
        mu_worker_submit(journal->worker, &copy->work);
    }
}

void
mu_event_log_close(struct mu_event_log *journal)
{
    if (journal && mu_worker_free(journal->worker, CLOSE_MS)) {
        event_log_free(journal);
    }
}
