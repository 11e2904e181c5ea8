/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_pool.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon/exec/exec_process.h"
#include "daemon/job/job_cgroup.h"
#include "daemon/job/job_serve.h"
#include "sys/clock.h"
#include "sys/log.h"

enum { WARNING_PAUSE_MS = 10 * 60 * 1000 };

struct mu_job_supervisor {
    struct mu_job_supervisor *next;
    struct mu_job_pool *pool;
    struct mu_exec_process process;
    struct mu_loop_timer idle_timer;
    uint64_t job;
    int fd;    /* Negative once it takes no more orders. */
    void *run; /* Null while it is idle. */
    char cgroup[MU_CGROUP_PATH_SIZE];
};

static void
disconnect(struct mu_job_supervisor *supervisor)
{
    mu_loop_timer_disarm(&supervisor->idle_timer);
    if (supervisor->fd >= 0) {
        mu_loop_fd_remove(supervisor->pool->loop, supervisor->fd);
        (void)shutdown(supervisor->fd, SHUT_RDWR); /* A forked worker may hold a copy. */
        (void)close(supervisor->fd);
        supervisor->fd = -1;
    }
}

static void
supervisor_free(struct mu_job_supervisor *supervisor)
{
    struct mu_job_supervisor **at = &supervisor->pool->first;

    while (*at != supervisor) {
        at = &(*at)->next;
    }
    *at = supervisor->next;
    disconnect(supervisor);
    mu_exec_process_done(&supervisor->process);
    free(supervisor);
}

static void
on_idle_timeout(void *user)
{
    disconnect(user);
}

static void
scope_failure_warn(struct mu_job_pool *pool, const char *cause)
{
    int64_t now_ms = mu_clock_now().ms;

    if (cause[0] && (pool->warned_ms == 0 || now_ms - pool->warned_ms >= WARNING_PAUSE_MS)) {
        pool->warned_ms = now_ms;
        mu_log(MU_TRACE_WARNING,
               "cannot start a systemd scope for a job: %s; jobs run in the cgroup of musterd, "
               "where their limits might not be enforced; check \"systemctl status dbus\"",
               cause);
    }
}

static void
on_reply(void *user, int fd, int events)
{
    struct mu_job_supervisor *supervisor = user;
    struct mu_job_serve_reply reply = {0};
    ssize_t size = recv(fd, &reply, sizeof(reply), MSG_DONTWAIT);
    void *run = supervisor->run;

    (void)events;
    if (size < 0 && errno == EAGAIN) {
        return;
    }
    if (size <= 0 || !run) {
        disconnect(supervisor); /* Its exit follows. */
        return;
    }
    supervisor->run = NULL;
    memcpy(supervisor->cgroup, reply.cgroup, sizeof(reply.cgroup) - 1);
    if (reply.is_reusable) {
        mu_loop_timer_arm(&supervisor->idle_timer,
                          mu_instant_after(mu_clock_now(), MU_JOB_SERVE_IDLE_MS));
    } else {
        disconnect(supervisor);
    }
    reply.scope_error[sizeof(reply.scope_error) - 1] = '\0';
    scope_failure_warn(supervisor->pool, reply.scope_error);
    supervisor->pool->function(run, reply.error);
}

static void
on_process_exit(void *user, const struct mu_exec_exit *exit)
{
    struct mu_job_supervisor *supervisor = user;
    struct mu_job_pool *pool = supervisor->pool;
    void *run;

    if (supervisor->fd >= 0) {
        on_reply(supervisor, supervisor->fd, POLLIN);
    }
    if (exit->status != 0) {
        mu_job_cgroup_remove_everywhere(supervisor->cgroup);
    }
    run = supervisor->run;
    supervisor_free(supervisor);
    if (run) {
        pool->function(run, 0);
    }
}

static int
supervisor_spawn(struct mu_job_supervisor *supervisor)
{
    const struct mu_job_pool *pool = supervisor->pool;
    int ends[2];
    int rc;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0) {
        return -errno;
    }
    supervisor->fd = ends[0];
    rc = mu_loop_fd_add(pool->loop, ends[0], POLLIN, on_reply, supervisor);
    if (rc == 0) {
        rc = mu_exec_process_spawn(
            &supervisor->process,
            &(struct mu_spawn){.path = pool->program,
                               .argv =
                                   (const char *[]){"muster-job", "--serve", pool->directory, NULL},
                               .options = {.resets_signals = true,
                                           .group = MU_SPAWN_NEW_SESSION,
                                           .stdin_fd = ends[1],
                                           .stdout_fd = MU_SPAWN_NULL,
                                           .stderr_fd = MU_SPAWN_NULL}});
    }
    (void)close(ends[1]);
    return rc;
}

static int
supervisor_new(struct mu_job_pool *pool, uint64_t job, struct mu_job_supervisor **ret_supervisor)
{
    struct mu_job_supervisor *supervisor = calloc(1, sizeof(*supervisor));
    int rc;

    if (!supervisor) {
        return -ENOMEM;
    }
    *supervisor =
        (struct mu_job_supervisor){.next = pool->first, .pool = pool, .job = job, .fd = -1};
    pool->first = supervisor;
    mu_exec_process_init(&supervisor->process, pool->loop, on_process_exit, supervisor);
    mu_loop_timer_init(&supervisor->idle_timer, pool->loop, on_idle_timeout, supervisor);
    rc = supervisor_spawn(supervisor);
    if (rc < 0) {
        supervisor_free(supervisor);
        return rc;
    }
    *ret_supervisor = supervisor;
    return 0;
}

static int
order_send(struct mu_job_supervisor *supervisor, struct mu_span order)
{
    ssize_t size = send(supervisor->fd, order.data, order.size, MSG_DONTWAIT | MSG_NOSIGNAL);
    int rc = size < 0 ? -errno : 0;

    mu_loop_timer_disarm(&supervisor->idle_timer);
    if (rc < 0) {
        disconnect(supervisor);
    }
    return rc;
}

int
mu_job_pool_start_run(struct mu_job_pool *pool, uint64_t job, struct mu_span order, void *run,
                      struct mu_job_supervisor **ret_supervisor)
{
    struct mu_job_supervisor *supervisor = pool->first;
    int rc = 0;

    while (supervisor && (supervisor->job != job || supervisor->run || supervisor->fd < 0 ||
                          order_send(supervisor, order) < 0)) {
        supervisor = supervisor->next;
    }
    if (!supervisor) {
        rc = supervisor_new(pool, job, &supervisor);
        rc = rc < 0 ? rc : order_send(supervisor, order);
    }
    if (rc == 0) {
        supervisor->run = run;
        *ret_supervisor = supervisor;
    }
    return rc;
}

void
mu_job_pool_stop_run(struct mu_job_supervisor *supervisor)
{
    if (supervisor->fd >= 0) {
        (void)send(supervisor->fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
}

void
mu_job_pool_detach_supervisor(struct mu_job_supervisor *supervisor)
{
    supervisor->run = NULL;
    disconnect(supervisor);
}

void
mu_job_pool_done(struct mu_job_pool *pool)
{
    struct mu_job_supervisor *next;

    for (struct mu_job_supervisor *supervisor = pool->first; supervisor; supervisor = next) {
        next = supervisor->next;
        supervisor_free(supervisor);
    }
}
