/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_DEVICE_H
#define MU_DAEMON_GUARD_DEVICE_H

/* Device: one watchdog, which is a kernel device or the stand-in socket of a lab.
 *
 * Each function returns false with cause and remedy in 'fault'. Those that can block are marked.
 *
 * Invariant: in a container or a lab no kernel device is opened. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "guard/control.h"

enum { MU_GUARDD_NAME_SIZE = MU_GUARD_PATH_SIZE + 40 };

struct mu_guardd_device;

/* What the two kinds implement. */
struct mu_guardd_driver {
    /* Sets 'name' and refuses what is unusable, without opening or starting anything. */
    bool (*inspect)(struct mu_guardd_device *device);
    /* Sets 'fd'. The watchdog might then be running. */
    bool (*open)(struct mu_guardd_device *device);
    /* Sets 'name' and 'has_fired' for an open device, and refuses one that is unusable. */
    bool (*identify)(struct mu_guardd_device *device);
    /* Each returns the timeout in force, or a negative errno: -EINVAL if 'seconds' is out of
     * range, -EOPNOTSUPP if the timeout is fixed. */
    int (*set_timeout)(struct mu_guardd_device *device, int seconds);
    int (*get_timeout)(struct mu_guardd_device *device);
    /* Returns whether the open device is known to fire after 'timeout_ms', without a test. */
    bool (*is_exact)(struct mu_guardd_device *device, int64_t timeout_ms);
    bool (*feed)(struct mu_guardd_device *device, bool must_start);
    bool (*stop)(struct mu_guardd_device *device);
    /* Stops the watchdog before its descriptor is closed. False: it goes on running. */
    bool (*release)(struct mu_guardd_device *device);
};

struct mu_guardd_device {
    const struct mu_guardd_driver *driver;
    int fd;         /* -1: it is closed. */
    bool is_busy;   /* The newest open has failed because another process has the device. */
    bool has_fired; /* The driver reports that the watchdog ended the previous boot. */
    char path[MU_GUARD_PATH_SIZE];
    char name[MU_GUARDD_NAME_SIZE]; /* "PATH (DRIVER)" */
    char fault[MU_GUARD_TEXT_SIZE];
    char sysfs[MU_GUARD_PATH_SIZE]; /* Its directory there; it need not exist. */
};

/* Where the device is named. */
struct mu_guardd_choice {
    const char *path;   /* From the command line, or null. */
    const char *config; /* The path of muster.conf. */
};

extern const struct mu_guardd_driver mu_guardd_kernel_driver;
extern const struct mu_guardd_driver mu_guardd_stand_in_driver;

/* Sets the fault, and returns false. */
MU_PRINTF(2, 3)
bool mu_guardd_device_set_error(struct mu_guardd_device *device, const char *format, ...);

/* Selects the closed device at 'path'. */
bool mu_guardd_device_select_path(struct mu_guardd_device *device, const char *path);

/* Selects and inspects the configured device. If there is none, it loads softdog; for
 * 'is_probe' it only checks that this is possible. Blocks. */
bool mu_guardd_device_choose(struct mu_guardd_device *device, const struct mu_guardd_choice *choice,
                             bool is_probe);

/* Returns whether the configured device is a stand-in. Blocks. */
bool mu_guardd_device_is_stand_in(const struct mu_guardd_choice *choice);

/* Each repeats a call that fails, because ipmi_watchdog reports a busy BMC as an error. */
bool mu_guardd_device_feed(struct mu_guardd_device *device, bool must_start);
bool mu_guardd_device_stop(struct mu_guardd_device *device);

/* Sets the smallest timeout of at least 'timeout_ms' that the open device takes, or else its
 * largest. The device runs meanwhile, and is left stopped. Blocks. */
bool mu_guardd_device_set_timeout(struct mu_guardd_device *device, int64_t timeout_ms);

/* Returns the process that has the selected kernel device open, and its name; or 0. systemd
 * counts last, because it also keeps descriptors for others. Blocks. */
int mu_guardd_device_find_owner(const struct mu_guardd_device *device, char *ret_name, size_t size);

/* Sets the fault for a device that is busy, and returns false. Blocks. */
bool mu_guardd_device_fail_busy(struct mu_guardd_device *device);

/* Lets the open stand-in end this boot. */
bool mu_guardd_stand_in_reset_node(struct mu_guardd_device *device, enum mu_guard_action action);

#endif /* MU_DAEMON_GUARD_DEVICE_H */
