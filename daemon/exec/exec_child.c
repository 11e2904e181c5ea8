/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/exec_child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum { PATH_SIZE_MAX = 512 };

/* Ends of the pipes and the standard input, while a child is being made. */
struct plumbing {
    int input;
    int out[2];
    int err[2];
};

/* What the child needs, all of it made before: it may do nothing but system
 * calls. */
struct birth {
    const struct mu_exec_child_plan *plan;
    struct plumbing plumbing;
    char record_path[PATH_SIZE_MAX];
    char record_text[MU_EXEC_RECORD_SIZE_MAX];
    char *record_pid; /* Where its number goes in the text. */
};

/* What the child reads lies in memory as a whole, so that nobody has to feed
 * it and a child that does not read hurts nobody. */
static int
input_open(struct mu_span input)
{
    int fd = input.size > 0 ? mu_file_open_memory(input.data, input.size)
                            : open("/dev/null", O_RDONLY | O_CLOEXEC);

    return fd < 0 ? -errno : fd;
}

static int
pipe_open(int ends[2])
{
    if (pipe2(ends, O_CLOEXEC) < 0) {
        return -errno;
    }
    /* Only our end: agents do not expect writes to fail with EAGAIN. */
    if (fcntl(ends[0], F_SETFL, O_NONBLOCK) < 0) {
        return -errno;
    }
    return 0;
}

static int
plumbing_open(struct plumbing *plumbing, struct mu_span input)
{
    int rc;

    *plumbing = (struct plumbing){-1, {-1, -1}, {-1, -1}};
    rc = input_open(input);
    if (rc < 0) {
        return rc;
    }
    plumbing->input = rc;
    rc = pipe_open(plumbing->out);
    if (rc == 0) {
        rc = pipe_open(plumbing->err);
    }
    return rc;
}

static int
birth_prepare(struct birth *birth)
{
    const struct mu_exec_child_plan *plan = birth->plan;

    if (!mu_text_format(birth->record_path, sizeof(birth->record_path), "%s/%s",
                        plan->ops_folder, plan->record->marker)) {
        return -ENAMETOOLONG;
    }
    return mu_exec_record_format(plan->record, birth->record_text,
                                 &birth->record_pid);
}

/* Without its record the agent runs all the same: it is only lost if the
 * daemon dies meanwhile. */
static void
record_write(struct birth *birth)
{
    uint32_t pid = (uint32_t)syscall(SYS_getpid);
    int fd;

    for (char *digit = birth->record_pid; pid > 0; digit--) {
        *digit = (char)('0' + pid % 10);
        pid /= 10;
    }
    fd = open(birth->record_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
              0600);
    if (fd >= 0) {
        if (write(fd, birth->record_text, strlen(birth->record_text)) < 0) {
            (void)unlink(birth->record_path);
        }
        (void)close(fd);
    }
}

/* Runs in the child, on the daemon's memory. */
static int
child_prepare(void *context)
{
    struct birth *birth = context;
    struct rlimit locks;

    if (birth->plan->tag != 0 && getrlimit(RLIMIT_LOCKS, &locks) == 0) {
        locks.rlim_cur = birth->plan->tag;
        (void)setrlimit(RLIMIT_LOCKS, &locks);
    }
    if (birth->plan->is_sigpipe_ignored) {
        (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    }
    record_write(birth);
    (void)mu_file_write_oom_score("0"); /* Not that of musterd. */
    /* Pacemaker's: services may enter what agents make, and only root's group reads it. */
    (void)umask(026);
    return 0;
}

static int
birth_give(struct birth *birth, struct mu_exec_child *ret_child)
{
    const struct mu_exec_child_plan *plan = birth->plan;
    const struct mu_spawn spawn = {
        .path = plan->command->path,
        .argv = mu_spawn_const_argv(plan->command->argv),
        .envp = plan->command->envp,
        .options = {.resets_signals = true,
                    .group = MU_SPAWN_NEW_SESSION,
                    .stdin_fd = birth->plumbing.input,
                    .stdout_fd = birth->plumbing.out[1],
                    .stderr_fd = birth->plumbing.err[1],
                    .prepare = child_prepare,
                    .context = birth,
                    .closes_fds = true, /* Libraries do not mark all their descriptors. */
                    .directory = plan->work_folder,
                    .user = plan->user}};
    int pidfd = -1;
    pid_t pid = mu_spawn_start(&spawn, &pidfd);

    if (pid < 0) {
        (void)unlink(birth->record_path);
        return pid;
    }
    *ret_child = (struct mu_exec_child){.pid = pid,
                                        .pidfd = pidfd,
                                        .stdout_fd = birth->plumbing.out[0],
                                        .stderr_fd = birth->plumbing.err[0]};
    birth->plumbing.out[0] = -1;
    birth->plumbing.err[0] = -1;
    return 0;
}

static void
fd_close(int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
        *fd = -1;
    }
}

static void
plumbing_close(struct plumbing *plumbing)
{
    fd_close(&plumbing->input);
    for (int i = 0; i < 2; i++) {
        fd_close(&plumbing->out[i]);
        fd_close(&plumbing->err[i]);
    }
}

int
mu_exec_child_start(const struct mu_exec_child_plan *plan,
                    struct mu_exec_child *ret_child)
{
    struct birth birth = {.plan = plan};
    int rc = plumbing_open(&birth.plumbing, plan->command->input);

    if (rc == 0) {
        rc = birth_prepare(&birth);
    }
    if (rc == 0) {
        rc = birth_give(&birth, ret_child);
    }
    plumbing_close(&birth.plumbing);
    return rc;
}
