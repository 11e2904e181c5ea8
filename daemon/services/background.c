/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/background.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/size.h"
#include "sys/spawn.h"

enum { CHILD_SECONDS_MAX = 120 };
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

static void
pipe_close(struct mu_background *background)
{
    if (background->is_awaited) {
        mu_loop_fd_remove(background->loop, background->fd);
        (void)close(background->fd);
        background->is_awaited = false;
    }
}

static void
on_answer(void *user, int fd, int events)
{
    struct mu_background *background = user;
    ssize_t size = read(fd, background->answer, background->answer_size);

    (void)events;
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    pipe_close(background);
    background->done(background->user, size == (ssize_t)background->answer_size);
}

static void
child_run(const struct mu_background *background, int answer_fd)
{
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (background->compute(background->user, &arena)) {
        (void)!write(answer_fd, background->answer, background->answer_size);
    }
}

int
mu_background_start(struct mu_background *background)
{
    int pipe_fds[2];
    int error;
    pid_t pid;

    mu_assert(background->answer_size <= PIPE_BUF);
    if (pipe2(pipe_fds, O_CLOEXEC | O_NONBLOCK) < 0) {
        return -errno;
    }
    pid = mu_spawn_fork_confined((struct mu_spawn_worker){
        .name = background->name,
        .timeout_s = CHILD_SECONDS_MAX + background->extra_s,
        .options = {.kept_fd = pipe_fds[1], .niceness = background->niceness}});
    if (pid == 0) {
        child_run(background, pipe_fds[1]);
        _exit(EXIT_SUCCESS);
    }
    (void)close(pipe_fds[1]);
    background->pid = pid > 0 ? pid : 0;
    background->fd = pipe_fds[0];
    background->is_awaited = true;
    error = pid < 0
                ? pid
                : mu_loop_fd_add(background->loop, background->fd, POLLIN, on_answer, background);
    if (error) {
        mu_background_stop(background);
    }
    return error;
}

bool
mu_background_reap(struct mu_background *background)
{
    if (background->is_awaited ||
        (background->pid > 0 && waitpid(background->pid, NULL, WNOHANG) == 0)) {
        return false;
    }
    background->pid = 0;
    return true;
}

void
mu_background_stop(struct mu_background *background)
{
    if (background->pid > 0) {
        (void)kill(background->pid, SIGKILL);
    }
    pipe_close(background);
}
