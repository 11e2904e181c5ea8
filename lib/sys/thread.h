/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_THREAD_H
#define MU_SYS_THREAD_H

/* Thread: starts a background thread for work that can block. */

#include "base/attr.h"

/* Runs 'function' in a detached thread with a small stack. All signals are blocked there,
 * because they are for the event loop. Returns 0 or a negative errno. */
MU_NODISCARD int mu_thread_start(void *(*function)(void *user), void *user);

#endif /* MU_SYS_THREAD_H */
