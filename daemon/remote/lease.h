/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_LEASE_H
#define MU_DAEMON_REMOTE_LEASE_H

/* Lease: keeps the lease for the next process of this boot, and drives the watchdog, both with
 * the modules of muster-guard.
 *
 * Invariant: no device is touched before the server asks for it. */

#include "daemon/guard/notes.h"
#include "daemon/guard/watchdog.h"
#include "remote/remote.h"
#include "sys/loop.h"

struct mu_remoted_lease_config {
    struct mu_loop *loop;
    const char *run_directory;
    const char *state_directory;
    const char *boot_id;
    const char *settings_path; /* Names the device. It must outlive the process. */
    bool is_first_process;     /* No process of an earlier run is left. */
    /* Gets the events WATCHDOG, from the loop. */
    void (*step)(void *user, struct mu_remote_event *event);
    void *user;
};

/* Zeroed at first. It must stay in place until the process ends. */
struct mu_remoted_lease {
    struct mu_remoted_lease_config config;
    struct mu_guardd_memory *memory;
    struct mu_guardd_watchdog watchdog;
    struct mu_guardd_notes notes; /* Only for the test of the watchdog. */
    bool has_watchdog;            /* These two are initialized. */
    bool is_test;                 /* Of the newest open. */
    struct mu_loop_timer timer;
    struct mu_instant reset_due;    /* When a node that still runs is reset once more. */
    char fault[MU_GUARD_TEXT_SIZE]; /* Of a keepalive, until it is reported. */
};

MU_NODISCARD int mu_remoted_lease_open(struct mu_remoted_lease *lease,
                                       const struct mu_remoted_lease_config *config,
                                       struct mu_errbuf *err);

/* Returns false if no process of this boot has remembered anything. */
bool mu_remoted_lease_restore(const struct mu_remoted_lease *lease,
                              struct mu_remote_memory *ret_memory);

/* Performs REMEMBER, RESET or one of WATCHDOG_*. */
void mu_remoted_lease_perform_effect(struct mu_remoted_lease *lease,
                                     const struct mu_remote_effect *effect);

/* Returns whether the watchdog resets the node if no process feeds it. */
bool mu_remoted_lease_is_watchdog_running(const struct mu_remoted_lease *lease);

/* Waits briefly until a watchdog that was to be closed is stopped. */
void mu_remoted_lease_await_close(struct mu_remoted_lease *lease);

#endif /* MU_DAEMON_REMOTE_LEASE_H */
