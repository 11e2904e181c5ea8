/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_WATCHDOG_H
#define MU_DAEMON_GUARD_WATCHDOG_H

/* Watchdog: performs the guard's effects on its device, and hands the device on to the next
 * process. An open can take seconds, so it runs on a worker.
 *
 * Invariant: a watchdog that was to be closed is stopped; one that cannot be stopped is fed. */

#include "daemon/guard/device.h"
#include "daemon/guard/memory.h"
#include "daemon/guard/worker.h"
#include "guard/guard.h"

struct mu_guardd_open {
    int64_t timeout_ms; /* As in MU_GUARD_EFFECT_OPEN. */
    bool is_running;
    char refused[MU_GUARDD_NAME_SIZE]; /* A device with this name has failed its test. */
};

struct mu_guardd_watchdog {
    struct mu_guardd_worker worker;
    struct mu_guardd_choice choice;
    struct mu_guardd_trail *trail;
    int sysrq_fd;
    bool is_container;
    bool is_stand_in;
    bool was_reset;
    struct mu_guardd_open next; /* Waits for the worker. */
    bool has_next;
    bool must_close;                /* When the worker has finished. */
    bool is_running;                /* This process has fed it and not stopped it. */
    struct mu_instant stuck_due;    /* When a watchdog that cannot be stopped is fed next. */
    char name[MU_GUARDD_NAME_SIZE]; /* Empty unless the device is open. */
    bool has_fired;                 /* As in the device. */

    /* The worker has these while it is busy. */
    struct mu_guardd_open request;
    struct mu_guardd_device device;
    struct mu_guard_watchdog answer;
    bool is_kept; /* By systemd. */
};

/* Takes over the descriptor of a former process. The arguments must outlive the watchdog. */
void mu_guardd_watchdog_init(struct mu_guardd_watchdog *watchdog,
                             const struct mu_guardd_choice *choice, struct mu_guardd_trail *trail);

void mu_guardd_watchdog_open(struct mu_guardd_watchdog *watchdog,
                             const struct mu_guardd_open *request);

/* Does what is due. Returns true, with the answer to the newest open, once that is known. */
bool mu_guardd_watchdog_poll(struct mu_guardd_watchdog *watchdog, struct mu_instant now,
                             struct mu_guard_watchdog *ret_answer);

/* Each returns null, or the fault. */
const char *mu_guardd_watchdog_feed(struct mu_guardd_watchdog *watchdog);
const char *mu_guardd_watchdog_stop(struct mu_guardd_watchdog *watchdog);

void mu_guardd_watchdog_close(struct mu_guardd_watchdog *watchdog);

/* Ends this boot by sysrq or the stand-in, with the watchdog as the backstop. It returns if
 * the end is only requested or impossible; the watchdog must then not be fed again. A second
 * call does not rely on the watchdog. */
void mu_guardd_watchdog_reset_node(struct mu_guardd_watchdog *watchdog,
                                   enum mu_guard_action action);

/* Executes 'path' with the device kept open. The worker must be idle. Returns only with a
 * negative errno. */
int mu_guardd_watchdog_reexec(struct mu_guardd_watchdog *watchdog, const char *path, char **argv);

#endif /* MU_DAEMON_GUARD_WATCHDOG_H */
