/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_SYSTEMD_H
#define MU_DAEMON_GUARD_SYSTEMD_H

/* systemd: its notification protocol and its file descriptor store; see sd_notify(3).
 *
 * libsystemd would double the memory of the guard, and can block. Without systemd these
 * functions do nothing. */

#include <stdbool.h>

/* Reads the environment. Returns the descriptor that systemd has kept for this unit, or -1. */
int mu_guardd_systemd_init(void);

/* Sends 'state' without blocking. */
void mu_guardd_systemd_notify(const char *state);

/* Sends READY=1. This and the next function wait up to a second for a busy systemd. */
void mu_guardd_systemd_ready(void);

/* Lets systemd keep 'fd' for the next process. Returns false if it does not. */
bool mu_guardd_systemd_store_fd(int fd);

/* Lets systemd close its copy, without blocking. */
void mu_guardd_systemd_remove_fd(void);

#endif /* MU_DAEMON_GUARD_SYSTEMD_H */
