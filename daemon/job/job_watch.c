/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_watch.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sys/clock.h"

enum {
    KILL_PAUSE_MS = 100,
    CHECK_MS = 1000,
    /* Of what is left in the pipe. A process outside of the run may hold it and write on. */
    LAST_CHUNKS_COUNT_MAX = 64,
};

struct run {
    struct mu_job_watch watch;
    struct mu_job_result *result;
    bool is_ending;   /* SIGTERM was sent. */
    int64_t next_ms;  /* When the time limit or the grace period passes. */
    int64_t check_ms; /* When may_continue() is due. */
};

/* Returns whether there was any. */
static bool
output_read(struct run *run)
{
    static char chunk[MU_JOB_RECORD_CHUNK_SIZE];
    ssize_t size = read(run->watch.output_fd, chunk, sizeof(chunk));

    if (size > 0) {
        mu_job_record_append_output(run->watch.record, chunk, (size_t)size);
    } else if (size == 0 || errno != EAGAIN) {
        run->watch.output_fd = -1;
    }
    return size > 0;
}

static void
terminate(struct run *run)
{
    if (!run->is_ending) {
        mu_exec_tree_term_all(&run->watch.tree);
        run->is_ending = true;
        run->next_ms = mu_clock_now().ms + run->watch.order->patience_ms;
    }
}

/* Returns whether none of the run's processes is left. */
static bool
reap(struct run *run)
{
    struct mu_exec_tree *tree = &run->watch.tree;

    for (;;) {
        int status;
        pid_t pid = waitpid(-1, &status, WNOHANG | __WALL);

        if (pid <= 0) {
            return pid < 0 && errno == ECHILD;
        }
        if (pid != tree->leader || tree->is_leader_gone) {
            continue;
        }
        tree->is_leader_gone = true;
        /* A command that exits after SIGTERM has not finished by itself. */
        if (!run->is_ending) {
            run->result->how = WIFEXITED(status) ? MU_JOB_EXITED : MU_JOB_SIGNALLED;
            run->result->rc = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
        }
    }
}

/* Terminates the run for the reason 'how', unless its command has exited meanwhile. */
static void
terminate_with_reason(struct run *run, enum mu_job_end_cause how)
{
    if (!reap(run) && !run->is_ending && !run->watch.tree.is_leader_gone) {
        run->result->how = how;
        terminate(run);
    }
}

static void
events_wait(struct run *run)
{
    struct pollfd fds[] = {{.fd = run->watch.output_fd, .events = POLLIN},
                           {.fd = run->watch.signal_fd, .events = POLLIN},
                           {.fd = run->watch.daemon_fd, .events = POLLIN}};
    int64_t left_ms =
        (run->next_ms < run->check_ms ? run->next_ms : run->check_ms) - mu_clock_now().ms;
    struct signalfd_siginfo signal = {0};
    char request;

    (void)poll(fds, 3, left_ms < 0 ? 0 : (int)left_ms);
    if (fds[0].revents) {
        (void)output_read(run);
    }
    if (fds[1].revents && read(fds[1].fd, &signal, sizeof(signal)) > 0 &&
        signal.ssi_signo == SIGTERM) {
        terminate_with_reason(run, MU_JOB_STOPPED);
    }
    if (signal.ssi_signo == SIGURG) {
        run->check_ms = 0; /* See mu_job_ceiling_watch(). */
    }
    if (fds[2].revents) {
        if (recv(fds[2].fd, &request, 1, MSG_DONTWAIT) > 0) {
            terminate_with_reason(run, MU_JOB_STOPPED);
        } else {
            run->watch.daemon_fd = -1; /* The run outlives the daemon. */
        }
    }
}

void
mu_job_watch_run(const struct mu_job_watch *watch, struct mu_job_result *result)
{
    int64_t limit_ms = watch->order->limit_ms;
    struct run run = {.watch = *watch,
                      .result = result,
                      .check_ms = mu_clock_now().ms + CHECK_MS,
                      .next_ms = limit_ms > 0 ? mu_clock_now().ms + limit_ms : INT64_MAX};

    while (!reap(&run)) {
        /* What the command leaves behind must not outlive it. */
        if (run.watch.tree.is_leader_gone) {
            terminate(&run);
        }
        events_wait(&run);
        if (mu_clock_now().ms >= run.check_ms) {
            if (!watch->may_continue() && !run.is_ending) {
                result->how = MU_JOB_SIGNALLED;
                result->rc = SIGTERM;
                terminate(&run);
            }
            run.check_ms = mu_clock_now().ms + CHECK_MS;
        }
        if (mu_clock_now().ms < run.next_ms) {
            continue;
        }
        if (run.is_ending) {
            (void)mu_exec_tree_kill(&run.watch.tree);
            run.next_ms = mu_clock_now().ms + KILL_PAUSE_MS;
        } else {
            terminate_with_reason(&run, MU_JOB_LATE);
        }
    }
    for (int i = 0; i < LAST_CHUNKS_COUNT_MAX && run.watch.output_fd >= 0; i++) {
        if (!output_read(&run)) {
            break;
        }
    }
}
