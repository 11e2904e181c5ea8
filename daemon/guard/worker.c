/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/worker.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/panic.h"
#include "sys/clock.h"
#include "sys/thread.h"

enum { PAUSE_US = 1000 };

int
mu_guardd_worker_fd(void)
{
    static int fd = -1;

    if (fd < 0) {
        fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    }
    return fd;
}

static void
task_run(struct mu_guardd_worker *worker)
{
    worker->run(worker->context);
    atomic_store(&worker->is_finished, true);
    (void)eventfd_write(mu_guardd_worker_fd(), 1);
}

static void *
thread_run(void *context)
{
    struct mu_guardd_worker *worker = context;

    for (;;) {
        if (sem_wait(&worker->started) == 0) {
            task_run(worker);
        }
    }
    return NULL;
}

static bool
thread_make(struct mu_guardd_worker *worker)
{
    return sem_init(&worker->started, 0, 0) == 0 &&
           mu_thread_start(thread_run, worker, MU_THREAD_STACK_SMALL) == 0;
}

void
mu_guardd_worker_start(struct mu_guardd_worker *worker)
{
    mu_assert(!worker->is_busy);
    worker->is_busy = true;
    worker->has_thread = worker->has_thread || thread_make(worker);
    if (worker->has_thread) {
        (void)sem_post(&worker->started);
    } else {
        /* A call that might block is better than a record that is never stored. */
        task_run(worker);
    }
}

bool
mu_guardd_worker_take_finished(struct mu_guardd_worker *worker)
{
    if (!worker->is_busy || !atomic_exchange(&worker->is_finished, false)) {
        return false;
    }
    worker->is_busy = false;
    return true;
}

bool
mu_guardd_worker_wait(struct mu_guardd_worker *worker, int64_t end_ms)
{
    while (worker->is_busy && !atomic_load(&worker->is_finished) &&
           mu_clock_unslewed().ms < end_ms) {
        (void)usleep(PAUSE_US);
    }
    return worker->is_busy && atomic_load(&worker->is_finished);
}
