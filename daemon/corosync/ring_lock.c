/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/corosync/ring_lock.h"

#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void
lock_reset(void)
{
    (void)pthread_mutex_init(&lock, NULL);
}

/* A forked worker opens handles too, and lacks the thread that might hold the lock. The parent
 * does not take the lock for the fork, because it must not wait for Corosync. */
__attribute__((constructor)) static void
fork_handler_register(void)
{
    (void)pthread_atfork(NULL, NULL, lock_reset);
}

void
mu_ring_lock_acquire(void)
{
    (void)pthread_mutex_lock(&lock);
}

cs_error_t
mu_ring_lock_release(cs_error_t result)
{
    (void)pthread_mutex_unlock(&lock);
    return result;
}
