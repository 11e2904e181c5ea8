/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_PROCESS_H
#define MU_DAEMON_GUARD_PROCESS_H

/* Process: the signals, the clock, the timer and the priority of a guard or a witness. */

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/instant.h"

enum mu_guardd_exit {
    MU_GUARDD_EXIT_OK,
    MU_GUARDD_EXIT_FAILED,
    MU_GUARDD_EXIT_USAGE,
    MU_GUARDD_EXIT_BUSY,                         /* Another one is running. */
    MU_GUARDD_EXIT_ABSENT = MU_GUARDD_EXIT_BUSY, /* --status: none is running. */
};

/* So many entries at the start of a poll set belong to this module. */
enum { MU_GUARDD_PROCESS_FDS = 3 };

struct mu_guardd_process {
    int signal_fd;
    int timer_fd;
    struct mu_instant armed; /* When the timer fires. */
    struct mu_instant now;
    /* These are set by a wait, and cleared by the code that handles them. */
    bool has_stop_signal;
    bool has_reload_signal;
    bool has_shutdown_signal; /* The machine shuts down. */
};

/* Comes before the first thread. Returns false after logging the cause. */
MU_NODISCARD bool mu_guardd_process_init(struct mu_guardd_process *process);

/* Locks the memory, takes real-time priority and evades the OOM killer, as far as permitted. */
void mu_guardd_process_protect(void);

/* Reads the clock of the guard's events, which never goes back. */
struct mu_instant mu_guardd_process_now(struct mu_guardd_process *process);

/* Waits for 'fds', a signal, a worker or 'deadline'. It can return early. */
void mu_guardd_process_wait(struct mu_guardd_process *process, struct pollfd *fds, nfds_t count,
                            struct mu_instant deadline);

/* Returns a random number that is not 0. */
uint64_t mu_guardd_process_random(void);

#endif /* MU_DAEMON_GUARD_PROCESS_H */
