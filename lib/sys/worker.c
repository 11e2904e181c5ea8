/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/worker.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/thread.h"

struct queue {
    struct mu_worker_item *first;
    struct mu_worker_item *last;
};

struct mu_worker {
    struct mu_worker_config config;
    int event_fd;          /* Readable when 'done' has work. -1 without a loop. */
    pthread_mutex_t mutex; /* Guards the following members. */
    pthread_cond_t changed;
    struct queue waiting;
    struct queue done;
    size_t pending_count; /* Of the work that waits or runs. */
    bool has_thread;
    bool exits_when_idle;
};

static void
queue_add(struct queue *queue, struct mu_worker_item *work)
{
    work->next = NULL;
    *(queue->first ? &queue->last->next : &queue->first) = work;
    queue->last = work;
}

void
mu_worker_post_result(struct mu_worker *worker, struct mu_worker_item *result)
{
    (void)pthread_mutex_lock(&worker->mutex);
    queue_add(&worker->done, result);
    (void)pthread_mutex_unlock(&worker->mutex);
    (void)eventfd_write(worker->event_fd, 1);
}

static void *
thread_run(void *user)
{
    struct mu_worker *worker = user;

    (void)pthread_mutex_lock(&worker->mutex);
    while (worker->waiting.first || !worker->exits_when_idle) {
        struct mu_worker_item *work = worker->waiting.first;
        bool has_finish = work && work->finish;

        if (!work) {
            (void)pthread_cond_wait(&worker->changed, &worker->mutex);
            continue;
        }
        worker->waiting.first = work->next;
        (void)pthread_mutex_unlock(&worker->mutex);
        work->run(work);
        if (has_finish) {
            mu_worker_post_result(worker, work);
        }
        (void)pthread_mutex_lock(&worker->mutex);
        worker->pending_count--;
        (void)pthread_cond_broadcast(&worker->changed);
    }
    worker->has_thread = false;
    (void)pthread_cond_broadcast(&worker->changed);
    (void)pthread_mutex_unlock(&worker->mutex);
    return NULL;
}

static int
thread_start(struct mu_worker *worker)
{
    size_t size = worker->config.has_large_stack ? MU_THREAD_STACK_LARGE : MU_THREAD_STACK_NORMAL;
    int error = mu_thread_start(thread_run, worker, size);

    worker->has_thread = !error;
    return error;
}

static void
on_done(void *user, int fd, int events)
{
    struct mu_worker *worker = user;
    struct mu_worker_item *work;
    eventfd_t count;

    (void)events;
    (void)eventfd_read(fd, &count);
    (void)pthread_mutex_lock(&worker->mutex);
    work = worker->done.first;
    worker->done.first = NULL;
    (void)pthread_mutex_unlock(&worker->mutex);
    while (work) {
        struct mu_worker_item *next = work->next;

        work->finish(work);
        work = next;
    }
}

struct mu_worker *
mu_worker_new(const struct mu_worker_config *config)
{
    struct mu_worker *worker = malloc(sizeof(*worker));
    int error = 0;

    if (!worker) {
        return NULL;
    }
    *worker = (struct mu_worker){
        .config = *config, .event_fd = -1, .exits_when_idle = config->is_on_demand};
    (void)pthread_mutex_init(&worker->mutex, NULL);
    (void)pthread_cond_init(&worker->changed, NULL);
    if (config->loop) {
        struct mu_loop_watch watch = {.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                      .events = POLLIN,
                                      .priority = config->is_urgent ? MU_LOOP_HIGH : MU_LOOP_MIDDLE,
                                      .function = on_done,
                                      .user = worker};

        worker->event_fd = watch.fd;
        error = watch.fd < 0 ? -errno : mu_loop_fd_add_with(config->loop, &watch);
    }
    error = error || config->is_on_demand ? error : thread_start(worker);
    if (error) {
        (void)mu_worker_free(worker, 0);
        errno = -error;
        return NULL;
    }
    return worker;
}

bool
mu_worker_submit(struct mu_worker *worker, struct mu_worker_item *work)
{
    bool is_added;

    (void)pthread_mutex_lock(&worker->mutex);
    is_added = worker->has_thread || thread_start(worker) == 0;
    if (is_added) {
        queue_add(&worker->waiting, work);
        worker->pending_count++;
    }
    (void)pthread_mutex_unlock(&worker->mutex);
    (void)pthread_cond_broadcast(&worker->changed);
    return is_added;
}

bool
mu_worker_wait(struct mu_worker *worker, int64_t timeout_ms)
{
    const struct timespec end = mu_clock_timespec(mu_clock_monotonic_us() + timeout_ms * 1000);
    bool is_idle;

    (void)pthread_mutex_lock(&worker->mutex);
    for (int rc = 0; worker->pending_count > 0 && rc == 0;) {
        rc = timeout_ms == MU_WORKER_NO_TIMEOUT
                 ? pthread_cond_wait(&worker->changed, &worker->mutex)
                 : pthread_cond_clockwait(&worker->changed, &worker->mutex, CLOCK_MONOTONIC, &end);
    }
    is_idle = worker->pending_count == 0;
    (void)pthread_mutex_unlock(&worker->mutex);
    return is_idle;
}

bool
mu_worker_free(struct mu_worker *worker, int64_t timeout_ms)
{
    if (!worker) {
        return true;
    }
    if (worker->event_fd >= 0) {
        mu_loop_fd_remove(worker->config.loop, worker->event_fd);
    }
    if (!mu_worker_wait(worker, timeout_ms)) {
        return false;
    }
    (void)pthread_mutex_lock(&worker->mutex);
    worker->exits_when_idle = true;
    (void)pthread_cond_broadcast(&worker->changed);
    while (worker->has_thread) { /* It is idle, so it cannot block. */
        (void)pthread_cond_wait(&worker->changed, &worker->mutex);
    }
    worker->has_thread = true; /* Work that a 'finish' adds now must not start another. */
    (void)pthread_mutex_unlock(&worker->mutex);
    if (worker->event_fd >= 0) {
        on_done(worker, worker->event_fd, POLLIN);
        (void)close(worker->event_fd);
    }
    (void)pthread_mutex_destroy(&worker->mutex);
    (void)pthread_cond_destroy(&worker->changed);
    free(worker);
    return true;
}
