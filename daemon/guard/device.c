/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/device.h"

#include <dirent.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/file.h"
#include "sys/machine.h"
#include "sys/sbd_settings.h"
#include "sys/settings.h"
#include "sys/spawn.h"

#define DEFAULT_PATH "/dev/watchdog"

enum {
    MISC_MAJOR = 10,
    WATCHDOG_MINOR = 130,
    MODPROBE_TIMEOUT_MS = 20000,
    LONGER_S_MAX = 120, /* No known device has a larger minimum or coarser steps. */
    NAME_SIZE = 32,
    CALL_TRIES = 2,
};

bool
mu_guardd_device_set_error(struct mu_guardd_device *device, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)mu_text_vformat(device->fault, sizeof(device->fault), format, args);
    va_end(args);
    return false;
}

static bool
refuse_in_container(struct mu_guardd_device *device)
{
    return mu_guardd_device_set_error(
        device,
        "cannot use watchdog \"%s\" in a container: it would reset the "
        "host; use a fence device, or \"muster-lab up --watchdog\"",
        device->path);
}

bool
mu_guardd_device_select_path(struct mu_guardd_device *device, const char *path)
{
    char number[MU_GUARD_PATH_SIZE];
    struct stat status;

    (void)mu_text_format(device->path, sizeof(device->path), "%s", path);
    if (stat(path, &status) < 0) {
        return mu_guardd_device_set_error(
            device,
            "cannot use watchdog \"%s\": %s; load its driver, or change "
            "\"watchdog\" in muster.conf",
            path, strerror(errno));
    }
    if (S_ISSOCK(status.st_mode)) {
        device->driver = &mu_guardd_stand_in_driver;
        return true;
    }
    if (!S_ISCHR(status.st_mode)) {
        return mu_guardd_device_set_error(
            device,
            "cannot use watchdog \"%s\": it is not a character device; "
            "change \"watchdog\" in muster.conf",
            path);
    }
    if (mu_machine_is_container()) {
        return refuse_in_container(device);
    }
    device->driver = &mu_guardd_kernel_driver;
    (void)mu_text_format(number, sizeof(number), "/sys/dev/char/%u:%u", major(status.st_rdev),
                         minor(status.st_rdev));
    /* /dev/watchdog is a second name of watchdog0. */
    (void)mu_text_format(device->sysfs, sizeof(device->sysfs), "%s",
                         status.st_rdev == makedev(MISC_MAJOR, WATCHDOG_MINOR)
                             ? "/sys/class/watchdog/watchdog0"
                             : number);
    return true;
}

/* The files are read each time, so that a correction needs no restart. */
static void
path_find(const struct mu_guardd_choice *choice, char path[static MU_GUARD_PATH_SIZE])
{
    static struct mu_sbd_settings sbd;
    struct mu_settings settings;

    mu_settings_init(&settings);
    /* The valid lines of a faulty file count. */
    (void)!mu_settings_read(&settings, choice->config, NULL);
    mu_sbd_read_settings(&sbd);
    (void)mu_text_format(path, MU_GUARD_PATH_SIZE, "%s",
                         choice->path                   ? choice->path
                         : settings.watchdog[0] != '\0' ? settings.watchdog
                         : sbd.watchdog[0] != '\0'      ? sbd.watchdog
                                                        : DEFAULT_PATH);
}

bool
mu_guardd_device_is_stand_in(const struct mu_guardd_choice *choice)
{
    char path[MU_GUARD_PATH_SIZE];
    struct stat status;

    path_find(choice, path);
    return stat(path, &status) == 0 && S_ISSOCK(status.st_mode);
}

static bool
softdog_load(struct mu_guardd_device *device, bool is_probe)
{
    const char *const load[] = {"modprobe", "--quiet", "softdog", "nowayout=0", NULL};
    const char *const check[] = {"modprobe", "--quiet", "--dry-run", "softdog", NULL};
    const struct mu_spawn spawn = {.argv = is_probe ? check : load,
                                   .options = {.resets_signals = true, .closes_fds = true}};

    (void)mu_text_format(device->path, sizeof(device->path), DEFAULT_PATH);
    if (mu_machine_is_container()) {
        return refuse_in_container(device);
    }
    if (mu_spawn_run(&spawn, MODPROBE_TIMEOUT_MS) != 0) {
        return mu_guardd_device_set_error(
            device, "this node has no watchdog, and \"modprobe softdog\" fails; "
                    "add a watchdog device, or install a kernel that has softdog");
    }
    (void)mu_text_format(device->name, sizeof(device->name), DEFAULT_PATH " (Software Watchdog)");
    return true;
}

bool
mu_guardd_device_choose(struct mu_guardd_device *device, const struct mu_guardd_choice *choice,
                        bool is_probe)
{
    char path[MU_GUARD_PATH_SIZE];

    path_find(choice, path);
    if (strcmp(path, DEFAULT_PATH) == 0 && access(path, F_OK) < 0) {
        bool is_loaded = softdog_load(device, is_probe);

        if (!is_loaded || is_probe) {
            return is_loaded;
        }
    }
    return mu_guardd_device_select_path(device, path) && device->driver->inspect(device);
}

bool
mu_guardd_device_feed(struct mu_guardd_device *device, bool must_start)
{
    for (unsigned i = 0; i < CALL_TRIES; i++) {
        if (device->driver->feed(device, must_start)) {
            return true;
        }
    }
    return false;
}

bool
mu_guardd_device_stop(struct mu_guardd_device *device)
{
    for (unsigned i = 0; i < CALL_TRIES; i++) {
        if (device->driver->stop(device)) {
            return true;
        }
    }
    return false;
}

static int
supported_timeout_set(struct mu_guardd_device *device, int wanted_s)
{
    int result = -EINVAL;
    bool has_shorter = false;

    for (int seconds = wanted_s; seconds <= wanted_s + LONGER_S_MAX; seconds++) {
        result = device->driver->set_timeout(device, seconds);
        if (result >= wanted_s || (result < 0 && result != -EINVAL)) {
            return result;
        }
        has_shorter = has_shorter || result > 0;
    }
    for (int seconds = wanted_s - 1; !has_shorter && result == -EINVAL && seconds > 0; seconds--) {
        result = device->driver->set_timeout(device, seconds);
    }
    return result;
}

/* Some drivers refuse a timeout while they are stopped. Others start their timer without the
 * knowledge of the kernel's watchdog core, which then skips the stop. So the device runs while its
 * timeout is set. The first stop finds "nowayout" before the timeout is shortened. */
bool
mu_guardd_device_set_timeout(struct mu_guardd_device *device, int64_t timeout_ms)
{
    int result;

    if (!mu_guardd_device_stop(device) || !mu_guardd_device_feed(device, true)) {
        return false;
    }
    result = supported_timeout_set(device, (int)((timeout_ms + 999) / 1000));
    if (!mu_guardd_device_stop(device)) {
        return false;
    }
    if (result < 0 && result != -EINVAL && result != -EOPNOTSUPP) {
        return mu_guardd_device_set_error(
            device,
            "cannot set the timeout of watchdog \"%s\": %s; use another "
            "device, such as softdog",
            device->path, strerror(-result));
    }
    return true;
}

/* The links are compared, because stat() would hang on a descriptor of a dead NFS server. */
static bool
process_has_device_open(const char *process, const char *const names[2])
{
    char path[MU_GUARDD_PATH_SIZE];
    char target[MU_GUARD_PATH_SIZE];
    const struct dirent *entry;
    bool is_found = false;
    DIR *fds;

    (void)mu_text_format(path, sizeof(path), "%s/fd", process);
    fds = opendir(path);
    while (fds && !is_found && (entry = readdir(fds))) {
        ssize_t size = readlinkat(dirfd(fds), entry->d_name, target, sizeof(target) - 1);

        target[size > 0 ? size : 0] = '\0';
        is_found = strcmp(target, names[0]) == 0 || strcmp(target, names[1]) == 0;
    }
    if (fds) {
        (void)closedir(fds);
    }
    return is_found;
}

int
mu_guardd_device_find_owner(const struct mu_guardd_device *device, char *ret_name, size_t size)
{
    char *real = realpath(device->path, NULL);
    const char *names[2] = {real ? real : device->path, device->path};
    DIR *processes = opendir("/proc");
    const struct dirent *entry;
    int owner = 0;

    if (strcmp(names[0], DEFAULT_PATH) == 0 || strcmp(names[0], DEFAULT_PATH "0") == 0) {
        names[0] = DEFAULT_PATH;
        names[1] = DEFAULT_PATH "0";
    }
    while (processes && owner <= 1 && (entry = readdir(processes))) {
        char process[MU_GUARDD_PATH_SIZE];
        int64_t pid = 0;

        (void)mu_text_format(process, sizeof(process), "/proc/%s", entry->d_name);
        if (mu_text_parse_int64(entry->d_name, &pid) == 0 &&
            process_has_device_open(process, names)) {
            owner = (int)pid;
            (void)mu_guardd_file_read_line(process, "comm", ret_name, size);
        }
    }
    if (processes) {
        (void)closedir(processes);
    }
    free(real);
    return owner;
}

bool
mu_guardd_device_fail_busy(struct mu_guardd_device *device)
{
    char name[NAME_SIZE] = "";
    int owner = mu_guardd_device_find_owner(device, name, sizeof(name));

    if (owner == 0) {
        return mu_guardd_device_set_error(
            device,
            "watchdog \"%s\" is busy; stop the program that uses it, or "
            "set another \"watchdog\" in muster.conf",
            device->path);
    }
    return mu_guardd_device_set_error(
        device,
        "watchdog \"%s\" is in use by %s (PID %d); %s, or set another \"watchdog\" in muster.conf",
        device->path, name, owner,
        owner == 1                      ? "set RuntimeWatchdogSec=0 in systemd-system.conf(5)"
        : strcmp(name, "sbd") == 0      ? "disable sbd.service"
        : strcmp(name, "corosync") == 0 ? "set \"watchdog_device: off\" in corosync.conf"
                                        : "stop that program");
}
