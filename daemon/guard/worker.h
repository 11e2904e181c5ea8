/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_WORKER_H
#define MU_DAEMON_GUARD_WORKER_H

/* Worker: runs a function that can block on a thread of its own, one call at a time.
 * Unlike sys/worker.h it takes no lock and needs no event loop, as the guard requires.
 *
 * Invariant: from start until take, the context belongs to the thread. */

#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Zeroed, with 'run' and 'context' set. It must stay in place until the process ends. */
struct mu_guardd_worker {
    void (*run)(void *context);
    void *context;
    bool is_busy; /* It was started, and has not been taken. */
    bool has_thread;
    atomic_bool is_finished;
    sem_t started;
};

/* Returns the descriptor that becomes readable when any worker has finished. */
int mu_guardd_worker_fd(void);

/* The worker must not be busy. */
void mu_guardd_worker_start(struct mu_guardd_worker *worker);

/* Returns true once for each call that has finished. */
bool mu_guardd_worker_take_finished(struct mu_guardd_worker *worker);

/* Blocks until a busy worker can be taken, but at most until 'end_ms' on the guard's clock.
 * Returns false if it is idle, or still running then. */
bool mu_guardd_worker_wait(struct mu_guardd_worker *worker, int64_t end_ms);

#endif /* MU_DAEMON_GUARD_WORKER_H */
