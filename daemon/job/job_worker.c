/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_worker.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "sys/clock.h"

enum { CLOSE_MS = 2000 };

struct queue {
    struct mu_job_work *first;
    struct mu_job_work *last;
};

struct mu_job_worker {
    struct mu_loop *loop;
    int event_fd; /* Readable when 'done' has work. */
    pthread_t thread;
    pthread_mutex_t mutex; /* Guards the following members. */
    pthread_cond_t wakeup;
    struct queue waiting;
    struct queue done;
    bool is_closing;
};

static void
queue_add(struct queue *queue, struct mu_job_work *work)
{
    work->next = NULL;
    *(queue->first ? &queue->last->next : &queue->first) = work;
    queue->last = work;
}

static void *
thread_run(void *user)
{
    struct mu_job_worker *worker = user;

    (void)pthread_mutex_lock(&worker->mutex);
    while (worker->waiting.first || !worker->is_closing) {
        struct mu_job_work *work = worker->waiting.first;

        if (!work) {
            (void)pthread_cond_wait(&worker->wakeup, &worker->mutex);
            continue;
        }
        worker->waiting.first = work->next;
        (void)pthread_mutex_unlock(&worker->mutex);
        work->run(work);
        (void)pthread_mutex_lock(&worker->mutex);
        queue_add(&worker->done, work);
        (void)eventfd_write(worker->event_fd, 1);
    }
    (void)pthread_mutex_unlock(&worker->mutex);
    return NULL;
}

static void
on_done(void *user, int fd, int events)
{
    struct mu_job_worker *worker = user;
    struct mu_job_work *work;
    eventfd_t count;

    (void)events;
    (void)eventfd_read(fd, &count);
    (void)pthread_mutex_lock(&worker->mutex);
    work = worker->done.first;
    worker->done.first = NULL;
    (void)pthread_mutex_unlock(&worker->mutex);
    while (work) {
        struct mu_job_work *next = work->next;

        work->finish(work);
        work = next;
    }
}

static void
worker_release(struct mu_job_worker *worker)
{
    if (worker->event_fd >= 0) {
        (void)close(worker->event_fd);
    }
    (void)pthread_mutex_destroy(&worker->mutex);
    (void)pthread_cond_destroy(&worker->wakeup);
    free(worker);
}

struct mu_job_worker *
mu_job_worker_new(struct mu_loop *loop)
{
    struct mu_job_worker *worker = calloc(1, sizeof(*worker));
    sigset_t all;
    sigset_t before;
    int error;

    if (!worker) {
        return NULL;
    }
    worker->loop = loop;
    (void)pthread_mutex_init(&worker->mutex, NULL);
    (void)pthread_cond_init(&worker->wakeup, NULL);
    worker->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    error = worker->event_fd < 0 ? errno
                                 : -mu_loop_fd_add(loop, worker->event_fd, POLLIN, on_done, worker);
    if (!error) {
        (void)sigfillset(&all); /* The loop handles signals. */
        (void)pthread_sigmask(SIG_SETMASK, &all, &before);
        error = pthread_create(&worker->thread, NULL, thread_run, worker);
        (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    }
    if (error) {
        mu_loop_fd_remove(loop, worker->event_fd);
        worker_release(worker);
        errno = error;
        return NULL;
    }
    return worker;
}

void
mu_job_worker_add(struct mu_job_worker *worker, struct mu_job_work *work)
{
    (void)pthread_mutex_lock(&worker->mutex);
    queue_add(&worker->waiting, work);
    (void)pthread_cond_signal(&worker->wakeup);
    (void)pthread_mutex_unlock(&worker->mutex);
}

bool
mu_job_worker_free(struct mu_job_worker *worker)
{
    struct timespec deadline = mu_clock_timespec((mu_clock_wall_ms() + CLOSE_MS) * 1000);

    if (!worker) {
        return true;
    }
    mu_loop_fd_remove(worker->loop, worker->event_fd);
    (void)pthread_mutex_lock(&worker->mutex);
    worker->is_closing = true;
    (void)pthread_cond_signal(&worker->wakeup);
    (void)pthread_mutex_unlock(&worker->mutex);
    if (pthread_timedjoin_np(worker->thread, NULL, &deadline) != 0) {
        return false;
    }
    on_done(worker, worker->event_fd, POLLIN);
    worker_release(worker);
    return true;
}
