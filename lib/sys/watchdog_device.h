/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_WATCHDOG_DEVICE_H
#define MU_SYS_WATCHDOG_DEVICE_H

/* Watchdog device: the ioctls of a Linux watchdog; see Documentation/watchdog/watchdog-api.rst
 * there. No other module makes them. Each function takes an open device, and sets errno if it
 * returns false. */

#include <stdbool.h>
#include <stdint.h>

struct mu_watchdog_device_info {
    char identity[40];
    uint32_t options; /* WDIOF_* */
};

bool mu_watchdog_device_identify(int fd, struct mu_watchdog_device_info *ret_info);

/* Returns whether the driver reports that the watchdog ended the previous boot. */
bool mu_watchdog_device_has_fired(int fd);

/* Returns the timeout in seconds, or a negative errno. */
int mu_watchdog_device_get_timeout(int fd);
bool mu_watchdog_device_set_timeout(int fd, int seconds);
bool mu_watchdog_device_clear_pretimeout(int fd);

/* Starts or stops the timer. EBUSY: the driver has "nowayout". */
bool mu_watchdog_device_set_running(int fd, bool is_running);
bool mu_watchdog_device_keep_alive(int fd);

#endif /* MU_SYS_WATCHDOG_DEVICE_H */
