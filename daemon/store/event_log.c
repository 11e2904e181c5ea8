/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/event_log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h> /* renameat */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "sys/clock.h"

enum {
    FILE_SIZE_MAX = 1 << 20,  /* Then it becomes the older one. */
    WAITING_SIZE_MAX = 1 << 20,
    CLOSE_S = 1,
};

static const char newer_name[] = "history";
static const char older_name[] = "history.1";

struct mu_event_log {
    int folder_fd;
    int fd;       /* Of the newer file; -1: it could not be opened. */
    bool is_torn; /* It does not end with a line's end. */
    pthread_t thread;
    pthread_mutex_t mutex; /* Guards what follows. */
    pthread_cond_t wakeup;
    char *waiting; /* On the heap. */
    size_t waiting_size;
    bool is_closing;
};

/* A file that is not there has no lines. */
static int
read_file(int folder_fd, const char *name, mu_event_log_function *function,
          void *user, bool *ret_is_torn)
{
    int fd = openat(folder_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    const size_t size_max = FILE_SIZE_MAX + WAITING_SIZE_MAX;
    char *text = fd < 0 ? NULL : malloc(size_max);
    size_t size = 0;
    ssize_t part = 1;
    int error = fd < 0 ? -errno : text ? 0 : -ENOMEM;

    *ret_is_torn = false;
    while (!error && part > 0 && size < size_max) {
        part = read(fd, text + size, size_max - size);
        size += part > 0 ? (size_t)part : 0;
        error = part < 0 && errno != EINTR ? -errno : 0;
    }
    for (size_t at = 0; !error && text && at < size;) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t length = end ? (size_t)(end - text) - at : size - at;

        *ret_is_torn = !end;
        if (end && length > 0) {
            function(user, text + at, length);
        }
        at += length + 1;
    }
    free(text);
    if (fd >= 0) {
        (void)close(fd);
    }
    return error == -ENOENT ? 0 : error;
}

static void
file_open(struct mu_event_log *journal)
{
    journal->fd = openat(
        journal->folder_fd, newer_name,
        O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/* What a full disk does not take is missing; the line after it is whole. */
static void
write_lines(struct mu_event_log *journal, const char *lines, size_t size)
{
    struct stat about;

    if (journal->fd < 0) {
        file_open(journal);
    }
    if (journal->fd >= 0 && fstat(journal->fd, &about) == 0 &&
        about.st_size >= FILE_SIZE_MAX) {
        (void)close(journal->fd);
        (void)renameat(journal->folder_fd, newer_name, journal->folder_fd,
                       older_name);
        journal->is_torn = false;
        file_open(journal);
    }
    if (journal->fd < 0) {
        return;
    }
    if (journal->is_torn && write(journal->fd, "\n", 1) != 1) {
        return;
    }
    journal->is_torn = false;
    while (size > 0) {
        ssize_t part = write(journal->fd, lines, size);

        if (part < 0 && errno == EINTR) {
            continue;
        }
        if (part <= 0) {
            journal->is_torn = true;
            return;
        }
        lines += part;
        size -= (size_t)part;
    }
}

static void *
write_all(void *user)
{
    struct mu_event_log *journal = user;

    (void)pthread_mutex_lock(&journal->mutex);
    while (journal->waiting || !journal->is_closing) {
        char *lines = journal->waiting;
        size_t size = journal->waiting_size;

        if (!lines) {
            (void)pthread_cond_wait(&journal->wakeup, &journal->mutex);
            continue;
        }
        journal->waiting = NULL;
        journal->waiting_size = 0;
        (void)pthread_mutex_unlock(&journal->mutex);
        write_lines(journal, lines, size);
        free(lines);
        (void)pthread_mutex_lock(&journal->mutex);
    }
    (void)pthread_mutex_unlock(&journal->mutex);
    return NULL;
}

static int
thread_start(struct mu_event_log *journal)
{
    sigset_t all;
    sigset_t before;
    int error;

    /* Signals are for the loop. */
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    error = -pthread_create(&journal->thread, NULL, write_all, journal);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error;
}

static void
journal_free(struct mu_event_log *journal)
{
    if (journal->fd >= 0) {
        (void)close(journal->fd);
    }
    if (journal->folder_fd >= 0) {
        (void)close(journal->folder_fd);
    }
    (void)pthread_mutex_destroy(&journal->mutex);
    (void)pthread_cond_destroy(&journal->wakeup);
    free(journal->waiting);
    free(journal);
}

struct mu_event_log *
mu_event_log_open(const char *folder, mu_event_log_function *function, void *user)
{
    struct mu_event_log *journal = calloc(1, sizeof(*journal));
    int error;

    if (!journal) {
        return NULL;
    }
    journal->fd = -1;
    journal->folder_fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    error = journal->folder_fd < 0 ? -errno : 0;
    if (!error) {
        error = read_file(journal->folder_fd, older_name, function, user,
                          &journal->is_torn);
    }
    if (!error) {
        error = read_file(journal->folder_fd, newer_name, function, user,
                          &journal->is_torn);
    }
    (void)pthread_mutex_init(&journal->mutex, NULL);
    (void)pthread_cond_init(&journal->wakeup, NULL);
    if (!error) {
        error = thread_start(journal);
    }
    if (error) {
        journal_free(journal);
        errno = -error;
        return NULL;
    }
    return journal;
}

void
mu_event_log_add(struct mu_event_log *journal, const char *line, size_t size)
{
    char *waiting;

    if (!journal || size == 0) {
        return;
    }
    (void)pthread_mutex_lock(&journal->mutex);
    if (size < WAITING_SIZE_MAX - journal->waiting_size) {
        waiting = realloc(journal->waiting, journal->waiting_size + size + 1);
        if (waiting) {
            memcpy(waiting + journal->waiting_size, line, size);
            waiting[journal->waiting_size + size] = '\n';
            journal->waiting = waiting;
            journal->waiting_size += size + 1;
        }
    }
    (void)pthread_cond_signal(&journal->wakeup);
    (void)pthread_mutex_unlock(&journal->mutex);
}

void
mu_event_log_close(struct mu_event_log *journal)
{
    struct timespec deadline;

    if (!journal) {
        return;
    }
    (void)pthread_mutex_lock(&journal->mutex);
    journal->is_closing = true;
    (void)pthread_cond_signal(&journal->wakeup);
    (void)pthread_mutex_unlock(&journal->mutex);
    deadline = mu_clock_timespec(mu_clock_wall_ms() * 1000);
    deadline.tv_sec += CLOSE_S;
    if (pthread_timedjoin_np(journal->thread, NULL, &deadline) == 0) {
        journal_free(journal); /* Else the thread still uses it. */
    }
}
