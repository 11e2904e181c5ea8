/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_THREAD_H
#define MU_SYS_THREAD_H

/* Thread: starts a background thread for work that can block. No other module creates a
 * thread. For work that ends, use worker.h. */

#include <stddef.h>

#include "base/attr.h"

enum {
    MU_THREAD_STACK_SMALL = 256 << 10,
    MU_THREAD_STACK_NORMAL = 1 << 20,
    MU_THREAD_STACK_LARGE = 8 << 20, /* Corosync's libraries put large buffers on the stack. */
};

/* Runs 'function' in a detached thread. Signals other than faults are blocked there, because they
 * are for the event loop. Returns 0 or a negative errno. */
MU_NODISCARD int mu_thread_start(void *(*function)(void *user), void *user, size_t stack_size);

#endif /* MU_SYS_THREAD_H */
