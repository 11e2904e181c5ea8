/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The watchdog devices of Linux; see Documentation/watchdog/watchdog-api.rst there.
 *
 * Opening a device starts it. The last close stops it only after the magic character, and
 * otherwise feeds it. With "nowayout" nothing stops it, so that is refused before the open. */

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/device.h"
#include "daemon/guard/file.h"
#include "sys/watchdog_device.h"

enum { VALUE_SIZE = 40 };

static bool
errno_error_set(struct mu_guardd_device *device, const char *verb)
{
    return mu_guardd_device_set_error(device,
                                      "cannot %s watchdog \"%s\": %s; use another device, such as "
                                      "softdog",
                                      verb, device->path, strerror(errno));
}

static bool
nowayout_refuse(struct mu_guardd_device *device)
{
    return mu_guardd_device_set_error(
        device,
        "watchdog \"%s\" cannot be stopped, so it would reset an idle "
        "node; load its driver with nowayout=0",
        device->path);
}

static const char IPMI[] = "IPMI";

/* The IPMI driver supports the magic close without announcing it. */
static bool
magic_close_check(struct mu_guardd_device *device, unsigned long options, const char *identity)
{
    return (options & WDIOF_MAGICCLOSE) || strcmp(identity, IPMI) == 0 ||
           mu_guardd_device_set_error(
               device,
               "watchdog \"%s\" would stop if muster-guard were killed, because "
               "its driver has no magic close; use another device, such as "
               "softdog",
               device->path);
}

static bool
kernel_inspect(struct mu_guardd_device *device)
{
    char identity[VALUE_SIZE];
    char value[VALUE_SIZE];
    bool is_known = mu_guardd_file_read_line(device->sysfs, "identity", identity, VALUE_SIZE);

    (void)mu_text_format(device->name, sizeof(device->name), "%s (%s)", device->path,
                         is_known ? identity : "unknown driver");
    if (mu_guardd_file_read_line(device->sysfs, "uevent", value, VALUE_SIZE) && !is_known &&
        !strstr(device->sysfs, "watchdog") && !strstr(device->path, "watchdog")) {
        return mu_guardd_device_set_error(
            device, "\"%s\" is not a watchdog; change \"watchdog\" in muster.conf", device->path);
    }
    if (mu_guardd_file_read_line(device->sysfs, "nowayout", value, VALUE_SIZE) && value[0] != '0') {
        return nowayout_refuse(device);
    }
    return !mu_guardd_file_read_line(device->sysfs, "options", value, VALUE_SIZE) ||
           magic_close_check(device, strtoul(value, NULL, 16), identity);
}

static bool
kernel_open(struct mu_guardd_device *device)
{
    device->fd = open(device->path, O_WRONLY | O_CLOEXEC | O_NOCTTY);
    device->is_busy = device->fd < 0 && errno == EBUSY;
    return device->fd >= 0 || errno_error_set(device, "open");
}

static bool
kernel_identify(struct mu_guardd_device *device)
{
    struct mu_watchdog_device_info info;

    if (!mu_watchdog_device_identify(device->fd, &info)) {
        return errno_error_set(device, "identify");
    }
    mu_text_format(device->name, sizeof(device->name), "%s (%s)", device->path, info.identity);
    device->has_fired = mu_watchdog_device_has_fired(device->fd);
    return magic_close_check(device, info.options, info.identity);
}

static int
kernel_get_timeout(struct mu_guardd_device *device)
{
    return mu_watchdog_device_get_timeout(device->fd);
}

static int
kernel_set_timeout(struct mu_guardd_device *device, int seconds)
{
    /* A pretimeout can panic the kernel before the outage to survive is over. */
    (void)mu_watchdog_device_clear_pretimeout(device->fd);
    if (!mu_watchdog_device_set_timeout(device->fd, seconds)) {
        return errno == ENOTTY ? -EOPNOTSUPP : -errno;
    }
    return kernel_get_timeout(device);
}

static bool
has_identity(const struct mu_guardd_device *device, const char *identity)
{
    struct mu_watchdog_device_info info;

    return mu_watchdog_device_identify(device->fd, &info) && strcmp(info.identity, identity) == 0;
}

/* softdog is a timer of the kernel. cts/vm/self_fencing.py times it and QEMU's i6300esb. */
static bool
kernel_has_exact_timeout(struct mu_guardd_device *device, int64_t timeout_ms)
{
    (void)timeout_ms;
    return has_identity(device, "Software Watchdog") || has_identity(device, "i6300ESB timer");
}

/* ipmi_watchdog reports success for a start or stop that the BMC has refused, so each is sent
 * twice. Only a keepalive reports a refusal. */
static bool
watchdog_set_running(const struct mu_guardd_device *device, bool is_running)
{
    if (has_identity(device, IPMI)) {
        (void)mu_watchdog_device_set_running(device->fd, is_running);
    }
    return mu_watchdog_device_set_running(device->fd, is_running);
}

/* A stop that a busy BMC ignores would leave the timer running without keepalives. */
static bool
is_bmc_busy(const struct mu_guardd_device *device)
{
    return has_identity(device, IPMI) && write(device->fd, "", 1) < 0 && errno != ENODEV;
}

static bool
kernel_feed(struct mu_guardd_device *device, bool must_start)
{
    if (must_start && !watchdog_set_running(device, true)) {
        return errno_error_set(device, "start");
    }
    /* Every driver takes a write as a keepalive. It also cancels an earlier magic character. */
    return write(device->fd, "", 1) == 1 || errno_error_set(device, "feed");
}

static bool
kernel_stop(struct mu_guardd_device *device)
{
    if (is_bmc_busy(device)) {
        return errno_error_set(device, "stop");
    }
    return watchdog_set_running(device, false) ||
           (errno == EBUSY ? nowayout_refuse(device) : errno_error_set(device, "stop"));
}

/* A driver that does not know the ioctl stops at the close. */
static bool
kernel_release(struct mu_guardd_device *device)
{
    bool is_marked;

    if (is_bmc_busy(device)) {
        return false;
    }
    is_marked = write(device->fd, "V", 1) == 1;
    return watchdog_set_running(device, false) || errno == ENODEV ||
           (is_marked && (errno == ENOTTY || errno == EINVAL || errno == EOPNOTSUPP));
}

const struct mu_guardd_driver mu_guardd_kernel_driver = {
    .inspect = kernel_inspect,
    .open = kernel_open,
    .identify = kernel_identify,
    .set_timeout = kernel_set_timeout,
    .get_timeout = kernel_get_timeout,
    .is_exact = kernel_has_exact_timeout,
    .feed = kernel_feed,
    .stop = kernel_stop,
    .release = kernel_release,
};
