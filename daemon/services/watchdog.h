/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_WATCHDOG_H
#define MU_DAEMON_SERVICES_WATCHDOG_H

/* Watchdog: will this machine be reset when we do not live any more?
 *
 * Feeds a watchdog device from the loop while it is told to. It knows nothing
 * of why. Closing it in good order disarms it; starving it, or dying, lets it
 * reset the machine.
 *
 * Invariant: while it is starved the device gets nothing. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "sys/loop.h"

struct mu_watchdog {
    struct mu_loop_timer timer; /* Next meal. */
    const char *path;
    int fd;                     /* Of the device, or -1: it is not open. */
    int64_t timeout_ms;         /* After which the device resets us; 0 without
                                   a device. */
    int wanted_s;               /* The timeout that the device is asked for. */
    bool is_fed;
    bool is_nowayout; /* The device has refused to stop. */
};

/* 'path' is borrowed; an empty one means no watchdog. */
void mu_watchdog_init(struct mu_watchdog *watchdog, struct mu_loop *loop, const char *path);

/* Opens the device, if there is one, and feeds it from now on. 0 or a negative errno with a
 * sentence. */
MU_NODISCARD int mu_watchdog_open(struct mu_watchdog *watchdog, struct mu_errbuf *err);

/* Adapts the timeout to the pause of ring/pause.h. */
void mu_watchdog_set_pause(struct mu_watchdog *watchdog, int64_t pause_ms);

/* Returns the longest pause that the device allows; 0 if it is not open. */
int64_t mu_watchdog_get_pause_ms(const struct mu_watchdog *watchdog);

/* Tells whether there is a device, and it is not open. */
bool mu_watchdog_is_released(const struct mu_watchdog *watchdog);

/* Feeds it from now on, or starves it. */
void mu_watchdog_feed(struct mu_watchdog *watchdog, bool is_fed);

/* Resets or powers off this machine now, without waiting for a device; in a container, the
 * container. Returns only when that is not permitted. */
void mu_watchdog_reset(bool is_power_off);

/* Disarms a device that is fed and closes it; a starved one stays armed. */
void mu_watchdog_release(struct mu_watchdog *watchdog);

/* Releases the device for muster-guard, unless it cannot be stopped: the guard refuses such a
 * device, and nobody would feed it. */
void mu_watchdog_yield(struct mu_watchdog *watchdog);

#endif /* MU_DAEMON_SERVICES_WATCHDOG_H */
