/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RING_PAUSE_H
#define MU_RING_PAUSE_H

/* Pause: derives Muster's timers from the pause that a node survives.
 *
 * That pause is Corosync's running token timeout, however it was set; 0 if it is unknown.
 *
 * Invariant: each timer has a minimum, which a pause of up to 3 s leaves unchanged. */

#include <stdint.h>

enum {
    MU_PAUSE_HEARTBEAT_MS = 1000, /* A pause can begin so long after the last sign of life. */
    MU_PAUSE_RESTART_MS = 30000,  /* WatchdogSec of musterd.service. */
};

/* Returns a timeout of at least 'least_ms' that a heartbeat meets despite the pause. It has whole
 * seconds, as watchdog devices require. */
static inline int64_t
mu_pause_extend_ms(int64_t pause_ms, int64_t least_ms)
{
    const int64_t timeout_ms = (pause_ms + MU_PAUSE_HEARTBEAT_MS + 999) / 1000 * 1000;

    return timeout_ms > least_ms ? timeout_ms : least_ms;
}

/* Returns after how long systemd restarts a stalled musterd. A third of that time can have passed
 * when the pause begins. */
static inline int64_t
mu_pause_restart_ms(int64_t pause_ms)
{
    return mu_pause_extend_ms(pause_ms * 3 / 2, MU_PAUSE_RESTART_MS);
}

#endif /* MU_RING_PAUSE_H */
