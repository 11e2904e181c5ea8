/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_WORKER_H
#define MU_SYS_WORKER_H

/* Worker: runs work that can block on one thread, so that the event loop never waits for it.
 *
 * Invariants: work runs and finishes in the order in which it was added. It belongs to the thread
 * until 'finish' is called, or until mu_worker_wait() has returned true. */

#include <stdbool.h>
#include <stdint.h>

#include "sys/loop.h"

enum { MU_WORKER_NO_TIMEOUT = -1 };

/* The first member of the caller's own struct. */
struct mu_worker_item {
    struct mu_worker_item *next;
    /* On the thread. Without 'finish' it may free 'work'. */
    void (*run)(struct mu_worker_item *work);
    void (*finish)(struct mu_worker_item *work); /* Optional: afterwards, on the loop. */
};

struct mu_worker_config {
    struct mu_loop *loop; /* Required only for 'finish'. */
    bool is_urgent;       /* 'finish' has the loop's high priority. */
    bool is_on_demand;    /* The thread exists only while there is work. */
    bool has_large_stack;
};

struct mu_worker;

/* Returns null and sets errno on failure. */
struct mu_worker *mu_worker_new(const struct mu_worker_config *config);

/* Returns false only if an on-demand worker cannot start its thread. */
bool mu_worker_submit(struct mu_worker *worker, struct mu_worker_item *work);

/* From the thread: lets the loop finish 'result', while the current work continues. */
void mu_worker_post_result(struct mu_worker *worker, struct mu_worker_item *result);

/* Returns whether all work has run within 'timeout_ms', which can be 0. */
bool mu_worker_wait(struct mu_worker *worker, int64_t timeout_ms);

/* Runs and finishes the remaining work. Returns false after 'timeout_ms': nothing is finished
 * then, and the thread still uses whatever the work refers to. Null is accepted. */
bool mu_worker_free(struct mu_worker *worker, int64_t timeout_ms);

#endif /* MU_SYS_WORKER_H */
