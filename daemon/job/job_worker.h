/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_WORKER_H
#define MU_DAEMON_JOB_JOB_WORKER_H

/* Job worker: runs file operations on one thread, so that the event loop never waits for a
 * disk.
 *
 * Invariants: work runs in the order in which it was added. From then until 'finish' is called,
 * it belongs to the thread. */

#include <stdbool.h>

#include "sys/loop.h"

/* The first member of the caller's own struct. */
struct mu_job_work {
    struct mu_job_work *next;
    void (*run)(struct mu_job_work *work);    /* On the thread. */
    void (*finish)(struct mu_job_work *work); /* Afterwards, on the loop. */
};

struct mu_job_worker;

/* Returns null and sets errno on failure. */
struct mu_job_worker *mu_job_worker_new(struct mu_loop *loop);

void mu_job_worker_add(struct mu_job_worker *worker, struct mu_job_work *work);

/* Runs and finishes the remaining work. Returns false if that takes more than two seconds: the
 * thread then still uses whatever the work refers to. Null is accepted. */
bool mu_job_worker_free(struct mu_job_worker *worker);

#endif /* MU_DAEMON_JOB_JOB_WORKER_H */
