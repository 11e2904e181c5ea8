/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/exec_process.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/panic.h"
#include "sys/clock.h"

enum {
    RETRY_MS = 20,      /* Between two checks for the exit of processes. */
    KILL_MS_MAX = 5000, /* A process that survives this long hangs in the kernel. */
};

static void
exit_poll_schedule(struct mu_exec_process *process, int64_t delay_ms)
{
    mu_loop_timer_arm(&process->timer, mu_instant_after(mu_clock_now(), delay_ms));
}

static bool
has_leader_exited(const struct mu_exec_process *process)
{
    struct pollfd poll_fd = {.fd = process->pidfd, .events = POLLIN};

    return poll(&poll_fd, 1, 0) == 1;
}

static void
report_exit(struct mu_exec_process *process, bool has_survivors)
{
    struct mu_exec_exit exit = {.is_killed = process->state != MU_EXEC_PROCESS_RUNNING,
                                .has_survivors = has_survivors,
                                .is_leader_alive = has_survivors && !has_leader_exited(process)};

    mu_loop_timer_disarm(&process->timer);
    mu_loop_fd_remove(process->loop, process->pidfd);
    if (exit.is_leader_alive) {
        exit.status = -1;
    } else if (!process->is_adopted) {
        siginfo_t info = {.si_code = CLD_EXITED};
        int rc = waitid(P_PID, (id_t)process->tree.leader, &info, WEXITED);

        mu_assert(rc == 0); /* Nothing else reaps these children. */
        exit.status = info.si_code == CLD_EXITED ? info.si_status : -1;
        exit.signal = info.si_code == CLD_EXITED ? 0 : info.si_status;
    }
    for (int i = 0; process->streams && i < MU_EXEC_STREAMS_COUNT; i++) {
        mu_exec_output_finish(&process->streams[i]);
    }
    process->state = MU_EXEC_PROCESS_IDLE;
    process->function(process->user, &exit);
}

/* Runs again until the tree is gone or is given up. */
static void
kill_tree(struct mu_exec_process *process)
{
    struct mu_instant now = mu_clock_now();
    bool is_gone;

    if (process->state != MU_EXEC_PROCESS_KILLING) {
        process->state = MU_EXEC_PROCESS_KILLING;
        process->kill_end = mu_instant_after(now, KILL_MS_MAX);
    }
    is_gone = mu_exec_tree_kill(&process->tree) == 0 && has_leader_exited(process);
    if (is_gone || mu_instant_is_due(process->kill_end, now)) {
        report_exit(process, !is_gone);
    } else {
        exit_poll_schedule(process, RETRY_MS);
    }
}

static void
on_exit_poll(void *user)
{
    struct mu_exec_process *process = user;
    bool has_exited = has_leader_exited(process);

    /* A child keeps its pid until it is reaped; an adopted process does not. */
    process->tree.is_leader_gone = has_exited && process->is_adopted;
    if (process->state != MU_EXEC_PROCESS_RUNNING) {
        kill_tree(process);
    } else if (has_exited) {
        report_exit(process, false); /* Its remaining processes are the service. */
    } else {
        exit_poll_schedule(process, RETRY_MS);
    }
}

static void
on_pidfd(void *user, int fd, int events)
{
    struct mu_exec_process *process = user;

    (void)events;
    mu_loop_fd_remove(process->loop, fd); /* It stays readable. */
    on_exit_poll(process);
}

/* The process runs already, so this must not fail: it falls back to polling. */
static void
exit_watch_start(struct mu_exec_process *process, const struct mu_exec_tree *tree, int pidfd)
{
    mu_assert(process->pidfd < 0);
    process->state = MU_EXEC_PROCESS_RUNNING;
    process->tree = *tree;
    process->pidfd = pidfd;
    if (mu_loop_fd_add(process->loop, pidfd, POLLIN, on_pidfd, process) < 0) {
        exit_poll_schedule(process, RETRY_MS);
    }
}

void
mu_exec_process_init(struct mu_exec_process *process, struct mu_loop *loop,
                     mu_exec_process_function *function, void *user)
{
    *process =
        (struct mu_exec_process){.loop = loop, .function = function, .user = user, .pidfd = -1};
    mu_loop_timer_init(&process->timer, loop, on_exit_poll, process);
}

static int
capture_output(struct mu_exec_process *process, const struct mu_exec_child *child)
{
    const int fds[MU_EXEC_STREAMS_COUNT] = {child->stdout_fd, child->stderr_fd};
    int rc = 0;

    process->streams = calloc(MU_EXEC_STREAMS_COUNT, sizeof(*process->streams));
    mu_assert(process->streams);
    for (int i = 0; i < MU_EXEC_STREAMS_COUNT; i++) {
        int error = mu_exec_output_init(&process->streams[i], process->loop, fds[i]);

        rc = rc < 0 ? rc : error;
    }
    return rc;
}

int
mu_exec_process_start(struct mu_exec_process *process, const struct mu_exec_child_plan *plan)
{
    struct mu_exec_child child;
    int rc = mu_exec_child_start(plan, &child);

    if (rc < 0) {
        return rc;
    }
    exit_watch_start(process,
                     &(struct mu_exec_tree){.leader = child.pid, .marker = plan->record->marker},
                     child.pidfd);
    rc = capture_output(process, &child);
    if (rc < 0) {
        (void)kill(-child.pid, SIGKILL);
        (void)waitpid(child.pid, NULL, 0);
        mu_exec_record_remove(plan->ops_folder, plan->record->marker);
        mu_exec_process_done(process);
    }
    return rc;
}

int
mu_exec_process_spawn(struct mu_exec_process *process, const struct mu_spawn *spawn)
{
    int pidfd = -1;
    pid_t pid = mu_spawn_start(spawn, &pidfd);

    if (pid < 0) {
        return (int)pid;
    }
    exit_watch_start(process, &(struct mu_exec_tree){.leader = pid}, pidfd);
    return 0;
}

int
mu_exec_process_adopt(struct mu_exec_process *process, const struct mu_exec_tree *tree)
{
    int pidfd = mu_spawn_pidfd(tree->leader);

    if (pidfd < 0) {
        return pidfd;
    }
    process->is_adopted = true;
    exit_watch_start(process, tree, pidfd);
    return 0;
}

void
mu_exec_process_signal(const struct mu_exec_process *process, int signal)
{
    mu_assert(process->state != MU_EXEC_PROCESS_IDLE);
    (void)syscall(SYS_pidfd_send_signal, process->pidfd, signal, NULL, 0);
}

void
mu_exec_process_kill(struct mu_exec_process *process, int64_t grace_ms)
{
    struct mu_exec_tree *tree = &process->tree;

    mu_assert(process->state == MU_EXEC_PROCESS_RUNNING && tree->marker);
    /* A child has not been reaped, so it is in /proc, dead or alive. */
    if (!process->is_adopted && mu_exec_tree_start_ticks(tree->leader, &tree->start_ticks) < 0) {
        tree->start_ticks = 0;
    }
    process->state = MU_EXEC_PROCESS_TERMINATING;
    if (grace_ms > 0) {
        mu_exec_tree_term(tree);
    }
    exit_poll_schedule(process, grace_ms);
}

int
mu_exec_process_take_pidfd(struct mu_exec_process *process)
{
    int pidfd = process->pidfd;

    mu_assert(process->state == MU_EXEC_PROCESS_IDLE);
    process->pidfd = -1;
    return pidfd;
}

void
mu_exec_process_done(struct mu_exec_process *process)
{
    mu_loop_timer_disarm(&process->timer);
    if (process->pidfd >= 0) {
        mu_loop_fd_remove(process->loop, process->pidfd);
        (void)close(process->pidfd);
    }
    for (int i = 0; process->streams && i < MU_EXEC_STREAMS_COUNT; i++) {
        mu_exec_output_done(&process->streams[i]);
    }
    free(process->streams);
    mu_exec_process_init(process, process->loop, process->function, process->user);
}
