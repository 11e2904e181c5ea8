/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/watchdog_device.h"

#include <errno.h>
#include <linux/watchdog.h>
#include <string.h>
#include <sys/ioctl.h>

bool
mu_watchdog_device_identify(int fd, struct mu_watchdog_device_info *ret_info)
{
    struct watchdog_info info = {0};
    bool is_known = ioctl(fd, WDIOC_GETSUPPORT, &info) >= 0;

    *ret_info = (struct mu_watchdog_device_info){.options = info.options};
    memcpy(ret_info->identity, info.identity, sizeof(info.identity));
    return is_known;
}

bool
mu_watchdog_device_has_fired(int fd)
{
    int status = 0;

    return ioctl(fd, WDIOC_GETBOOTSTATUS, &status) == 0 && (status & WDIOF_CARDRESET);
}

int
mu_watchdog_device_get_timeout(int fd)
{
    int seconds = 0;

    return ioctl(fd, WDIOC_GETTIMEOUT, &seconds) < 0 ? -errno : seconds;
}

bool
mu_watchdog_device_set_timeout(int fd, int seconds)
{
    return ioctl(fd, WDIOC_SETTIMEOUT, &seconds) >= 0;
}

bool
mu_watchdog_device_clear_pretimeout(int fd)
{
    return ioctl(fd, WDIOC_SETPRETIMEOUT, &(int){0}) >= 0;
}

bool
mu_watchdog_device_set_running(int fd, bool is_running)
{
    int options = is_running ? WDIOS_ENABLECARD : WDIOS_DISABLECARD;

    return ioctl(fd, WDIOC_SETOPTIONS, &options) == 0;
}

bool
mu_watchdog_device_keep_alive(int fd)
{
    return ioctl(fd, WDIOC_KEEPALIVE, 0) >= 0;
}
