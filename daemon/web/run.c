/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/run.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ANSWER_SIZE_MAX = 32 << 20 };

/* Starts the program with its output in 'out' and 'said'. */
static int
start(const char *const *words, int out, int said, pid_t *ret_pid)
{
    char program[] = "muster";
    char *line[MU_WEB_RUN_WORDS_MAX + 2] = {NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t how;
    sigset_t signals;
    int error;

    line[0] = program;
    for (unsigned i = 0; words[i]; i++) {
        if (i == MU_WEB_RUN_WORDS_MAX) {
            return -E2BIG;
        }
        /* They are only read, whatever the type says. */
        memcpy(&line[i + 1], &words[i], sizeof(line[0]));
    }
    (void)posix_spawn_file_actions_init(&files);
    (void)posix_spawnattr_init(&how);
    (void)sigfillset(&signals);
    (void)posix_spawnattr_setsigdefault(&how, &signals);
    (void)sigemptyset(&signals);
    (void)posix_spawnattr_setsigmask(&how, &signals);
    (void)posix_spawnattr_setflags(&how,
                                   POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
    error = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", 0, 0);
    if (!error) {
        error = posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
    }
    if (!error) {
        error = posix_spawn_file_actions_adddup2(&files, said, STDERR_FILENO);
    }
    if (!error) {
        error = posix_spawnp(ret_pid, program, &files, &how, line, environ);
    }
    (void)posix_spawnattr_destroy(&how);
    (void)posix_spawn_file_actions_destroy(&files);
    return -error;
}

/* Waits for the end of 'pid', and brings it about when it is late. */
static int
wait_for(pid_t pid, int64_t timeout_ms, int *ret_code)
{
    struct pollfd end = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    int status = 0;
    int ready;

    do {
        ready = end.fd < 0 ? 0 : poll(&end, 1, (int)timeout_ms);
    } while (ready < 0 && errno == EINTR);
    if (ready <= 0) {
        (void)kill(pid, SIGKILL);
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (end.fd >= 0) {
        (void)close(end.fd);
    }
    *ret_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return ready <= 0 ? -ETIMEDOUT : 0;
}

static int
take(int fd, char **ret_text, size_t *ret_size)
{
    struct stat status;
    size_t got = 0;
    size_t size;
    char *text;

    if (fstat(fd, &status) < 0 || status.st_size > ANSWER_SIZE_MAX) {
        return -E2BIG;
    }
    size = (size_t)status.st_size;
    text = malloc(size + 1);
    if (!text) {
        return -ENOMEM;
    }
    while (got < size) {
        ssize_t count = pread(fd, text + got, size - got, (off_t)got);

        if (count <= 0) {
            free(text);
            return -EIO;
        }
        got += (size_t)count;
    }
    text[size] = '\0';
    *ret_text = text;
    *ret_size = size;
    return 0;
}

int
mu_web_run(const char *const *words, int64_t timeout_ms,
           struct mu_web_run_answer *ret_answer)
{
    struct mu_web_run_answer answer = {0};
    int out = memfd_create("out", MFD_CLOEXEC);
    int said = memfd_create("said", MFD_CLOEXEC);
    size_t said_size;
    pid_t pid = 0;
    int error = out < 0 || said < 0 ? -errno : start(words, out, said, &pid);

    if (!error) {
        error = wait_for(pid, timeout_ms, &answer.code);
    }
    if (!error) {
        error = take(out, &answer.out, &answer.out_size);
    }
    if (!error) {
        error = take(said, &answer.said, &said_size);
    }
    if (error) {
        free(answer.out);
    } else {
        *ret_answer = answer;
    }
    if (out >= 0) {
        (void)close(out);
    }
    if (said >= 0) {
        (void)close(said);
    }
    return error;
}
