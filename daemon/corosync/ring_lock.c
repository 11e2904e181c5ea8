/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/corosync/ring_lock.h"

#include <malloc.h>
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
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
}

cs_error_t
mu_ring_lock_release(cs_error_t result)
{
    (void)mallopt(M_MMAP_THRESHOLD, MU_RING_LOCK_MMAP_THRESHOLD);
    (void)pthread_mutex_unlock(&lock);
    return result;
}
