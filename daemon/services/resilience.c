/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* pipe2, SCHED_IDLE */
#include "daemon/services/resilience.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/spawn.h"
#include "whatif/verdict.h"

enum {
    CHILD_SECONDS_MAX = 120,
    REST_FACTOR = 20, /* A child rests so many times longer than it ran. */
    REAP_MS = 100,    /* It has answered: is it gone? */
    LOWEST_PRIORITY = 19,
    REFRESH_COST_MAX = 5000, /* Nodes cubed times resources. */
};
#define ARENA_SIZE_MAX ((size_t)1 << 32)

struct mu_resilience {
    struct mu_resilience_config config;
    struct mu_loop_timer timer;
    struct mu_instant began;   /* The child that runs or ran last. */
    struct mu_instant rest_to; /* No child before that. */
    pid_t pid;                 /* 0: none. */
    int fd;                    /* Where it answers; -1: it has. */
    bool has_changed;          /* Since the child was started. */
    bool has_answer;
    struct mu_resilience_answer answer;
};

/* It runs at the lowest priority: even its end may take a while on a busy
 * machine, and nobody waits for that. */
static bool
child_is_gone(struct mu_resilience *outlook)
{
    if (outlook->pid > 0 && waitpid(outlook->pid, NULL, WNOHANG) == 0) {
        return false;
    }
    outlook->pid = 0;
    return true;
}

static void
answer_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
            const struct mu_audit_facts *facts, struct mu_resilience_answer *answer)
{
    const struct mu_audit *audit = mu_audit_make_with(arena, snapshot, facts);
    struct mu_verdict_summary summary = mu_verdict_assess(arena, audit);

    *answer = (struct mu_resilience_answer){.tolerates = summary.verdict->tolerates,
                                         .nodes = audit->members,
                                         .lost_nodes = summary.lost_nodes,
                                         .lost_pairs = summary.lost_pairs,
                                         .is_current = true};
    (void)mu_text_format(answer->text, sizeof(answer->text), "%s",
                         summary.verdict->text);
    (void)mu_text_format(answer->figure, sizeof(answer->figure), "%s", summary.figure);
}

/* The child of a daemon that others watch: it must not hold its sockets open,
 * nor outlive it, nor take time from it. */
static void
child_run(const struct mu_resilience *outlook, int answer_fd)
{
    const struct sched_param none = {.sched_priority = 0};
    const struct mu_snapshot *snapshot;
    struct mu_audit_facts facts = {0};
    struct mu_resilience_answer answer;
    struct mu_arena arena;

    (void)sched_setscheduler(0, SCHED_IDLE, &none);
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    snapshot = outlook->config.snapshot(outlook->config.user, &arena, &facts);
    if (snapshot) {
        answer_make(&arena, snapshot, &facts, &answer);
        (void)!write(answer_fd, &answer, sizeof(answer)); /* Below PIPE_BUF: atomic. */
    }
}

static void
pipe_close(struct mu_resilience *outlook)
{
    if (outlook->fd >= 0) {
        mu_loop_fd_remove(outlook->config.loop, outlook->fd);
        (void)close(outlook->fd);
        outlook->fd = -1;
    }
}

static void
on_answer(void *user, int fd, int events)
{
    struct mu_resilience *outlook = user;
    struct mu_resilience_answer answer;
    ssize_t size = read(fd, &answer, sizeof(answer));
    struct mu_instant now = mu_clock_now();

    (void)events;
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    pipe_close(outlook);
    outlook->rest_to = mu_instant_after(
        now, (now.ms - outlook->began.ms) * (int64_t)REST_FACTOR);
    mu_loop_timer_arm(&outlook->timer, mu_instant_after(now, REAP_MS));
    /* An outdated answer must not replace one of mu_resilience_refresh(). */
    if (size == sizeof(answer) && !outlook->answer.is_current) {
        outlook->answer = answer;
        outlook->answer.is_current = !outlook->has_changed;
        outlook->has_answer = true;
    }
    if (size == sizeof(answer)) {
        outlook->config.told(outlook->config.user);
    }
}

static int
child_start(struct mu_resilience *outlook)
{
    int pipe_fds[2];
    int error = 0;

    if (pipe2(pipe_fds, O_CLOEXEC | O_NONBLOCK) < 0) {
        return -errno;
    }
    outlook->pid = mu_spawn_fork(&(struct mu_spawn_worker){
        .name = "muster-outlook", /* So that pidof finds only the daemon. */
        .timeout_s = CHILD_SECONDS_MAX,
        .options = {.closes_fds = true,
                    .kept_fd = pipe_fds[1],
                    .niceness = LOWEST_PRIORITY,
                    .parent_death_signal = SIGKILL}});
    if (outlook->pid == 0) {
        child_run(outlook, pipe_fds[1]);
        _exit(EXIT_SUCCESS);
    }
    error = outlook->pid < 0 ? outlook->pid : 0;
    (void)close(pipe_fds[1]);
    outlook->fd = pipe_fds[0];
    if (!error) {
        error = mu_loop_fd_add(outlook->config.loop, outlook->fd, POLLIN,
                               on_answer, outlook);
    }
    if (error) {
        pipe_close(outlook);
        if (outlook->pid > 0) {
            (void)kill(outlook->pid, SIGKILL);
            mu_loop_timer_arm(&outlook->timer,
                              mu_instant_after(mu_clock_now(), REAP_MS));
        } else {
            outlook->pid = 0;
        }
    }
    return error;
}

static void
on_timer(void *user)
{
    struct mu_resilience *outlook = user;
    int error;

    if (!child_is_gone(outlook)) {
        mu_loop_timer_arm(&outlook->timer,
                          mu_instant_after(mu_clock_now(), REAP_MS));
        return;
    }
    if (!outlook->has_changed) {
        return;
    }
    if (mu_clock_now().ms < outlook->rest_to.ms) {
        mu_loop_timer_arm(&outlook->timer, outlook->rest_to);
        return;
    }
    outlook->has_changed = false;
    if (outlook->answer.is_current) {
        outlook->config.told(outlook->config.user);
        return;
    }
    outlook->began = mu_clock_now();
    error = child_start(outlook);
    if (error) {
        /* Nothing depends on it; the next change tries again. */
        mu_log(MU_TRACE_WARNING,
               "cannot analyze which failures the cluster tolerates: %s",
               strerror(-error));
    }
}

struct mu_resilience *
mu_resilience_new(const struct mu_resilience_config *config)
{
    struct mu_resilience *outlook = calloc(1, sizeof(*outlook));

    if (!outlook) {
        return NULL;
    }
    outlook->config = *config;
    outlook->fd = -1;
    mu_loop_timer_init(&outlook->timer, config->loop, on_timer, outlook);
    return outlook;
}

void
mu_resilience_free(struct mu_resilience *outlook)
{
    if (!outlook) {
        return;
    }
    mu_loop_timer_disarm(&outlook->timer);
    if (outlook->pid > 0) {
        (void)kill(outlook->pid, SIGKILL);
    }
    pipe_close(outlook);
    free(outlook);
}

void
mu_resilience_changed(struct mu_resilience *outlook)
{
    outlook->has_changed = true;
    outlook->answer.is_current = false;
    if (outlook->pid == 0) {
        mu_loop_timer_arm(
            &outlook->timer,
            mu_instant_after(mu_clock_now(), outlook->config.quiet_ms));
    }
}

bool
mu_resilience_refresh(struct mu_resilience *outlook)
{
    const struct mu_snapshot *snapshot;
    struct mu_audit_facts facts = {0};
    struct mu_arena arena;

    if (outlook->answer.is_current) {
        return false;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    snapshot = outlook->config.snapshot(outlook->config.user, &arena, &facts);
    if (snapshot) {
        uint64_t nodes = snapshot->status->nodes_count;

        if (nodes * nodes * nodes * (snapshot->config->resources_count + 1) <=
            REFRESH_COST_MAX) {
            answer_make(&arena, snapshot, &facts, &outlook->answer);
            outlook->has_answer = true;
        }
    }
    mu_arena_done(&arena);
    return outlook->answer.is_current;
}

const struct mu_resilience_answer *
mu_resilience_get(const struct mu_resilience *outlook)
{
    return outlook->has_answer ? &outlook->answer : NULL;
}
