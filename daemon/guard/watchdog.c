/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/watchdog.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/reboot.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/logger.h"
#include "daemon/guard/notes.h"
#include "daemon/guard/systemd.h"
#include "sys/clock.h"

#define FD_VARIABLE "MUSTER_GUARD_WATCHDOG_FD"

enum {
    /* systemd or a dying guard might be about to close the device. */
    BUSY_TRIES = 20,
    BUSY_PAUSE_US = 25000,
    STUCK_PERIOD_MS = 400,
    RESET_WAIT_MS = 3000,
};

static bool
device_acquire(struct mu_guardd_watchdog *watchdog)
{
    struct mu_guardd_device *device = &watchdog->device;
    struct mu_guardd_trail *trail = watchdog->trail;
    bool was_running = atomic_load(&trail->is_running);

    /* The setting might have changed since a former process started its watchdog. */
    if (was_running ? !mu_guardd_device_select_path(device, trail->path)
                    : !mu_guardd_device_choose(device, &watchdog->choice, false)) {
        atomic_store(&trail->is_running, 0);
        return false;
    }
    if (!was_running) {
        memcpy(trail->path, device->path, sizeof(trail->path));
    }
    for (unsigned tries = 1; !device->driver->open(device); tries++) {
        if (!device->is_busy || tries == BUSY_TRIES) {
            atomic_store(&trail->is_running, 0);
            return device->is_busy && mu_guardd_device_fail_busy(device);
        }
        (void)usleep(BUSY_PAUSE_US);
    }
    atomic_store(&trail->is_running, 1);
    return true;
}

static bool
device_prepare(struct mu_guardd_watchdog *watchdog)
{
    const struct mu_guardd_open *request = &watchdog->request;
    struct mu_guardd_device *device = &watchdog->device;

    if (device->fd < 0 && !device_acquire(watchdog)) {
        return false;
    }
    watchdog->is_kept = watchdog->is_kept || mu_guardd_systemd_store_fd(device->fd);
    if (!device->driver->identify(device)) {
        return false;
    }
    if (request->is_running) {
        return true;
    }
    atomic_store(&watchdog->trail->is_running, 1);
    if (!mu_guardd_notes_accept_device(request->refused, device) ||
        !mu_guardd_device_set_timeout(device, request->timeout_ms)) {
        return false;
    }
    atomic_store(&watchdog->trail->is_running, 0);
    return true;
}

static void
open_task_run(void *context)
{
    struct mu_guardd_watchdog *watchdog = context;
    struct mu_guardd_device *device = &watchdog->device;

    watchdog->answer = (struct mu_guard_watchdog){.fault = device->fault};
    if (device_prepare(watchdog)) {
        watchdog->answer = (struct mu_guard_watchdog){
            .timeout_ms = (int64_t)device->driver->get_timeout(device) * 1000,
            .is_unkept = !watchdog->is_kept && device->driver != &mu_guardd_stand_in_driver};
        watchdog->answer.timing = device->driver->is_exact(device, watchdog->answer.timeout_ms)
                                      ? MU_GUARD_TIMING_EXACT
                                      : MU_GUARD_TIMING_UNTESTED;
    }
}

void
mu_guardd_watchdog_init(struct mu_guardd_watchdog *watchdog, const struct mu_guardd_choice *choice,
                        struct mu_guardd_trail *trail)
{
    struct mu_guardd_device *device = &watchdog->device;
    const char *passed = getenv(FD_VARIABLE);
    int64_t fd = mu_guardd_systemd_init();
    struct stat status;

    *watchdog = (struct mu_guardd_watchdog){.worker = {.run = open_task_run, .context = watchdog},
                                            .choice = *choice,
                                            .trail = trail,
                                            .sysrq_fd = -1,
                                            .is_container = mu_machine_is_container(),
                                            .stuck_due = MU_INSTANT_NEVER,
                                            .device.fd = -1,
                                            .is_kept = fd >= 0};
    if (passed && mu_text_parse_int64(passed, &fd) < 0) {
        fd = -1;
    }
    (void)unsetenv(FD_VARIABLE);
    if (fd >= 0 && fstat((int)fd, &status) == 0 && fcntl((int)fd, F_SETFD, FD_CLOEXEC) == 0) {
        device->fd = (int)fd;
        device->driver =
            S_ISSOCK(status.st_mode) ? &mu_guardd_stand_in_driver : &mu_guardd_kernel_driver;
        memcpy(device->path, trail->path, sizeof(device->path));
    }
    watchdog->is_stand_in = mu_guardd_device_is_stand_in(choice);
    if (!watchdog->is_stand_in) {
        watchdog->sysrq_fd = mu_machine_open_sysrq();
    }
}

static void
worker_start(struct mu_guardd_watchdog *watchdog, const struct mu_guardd_open *request)
{
    watchdog->request = *request;
    watchdog->is_running = false;
    watchdog->stuck_due = MU_INSTANT_NEVER;
    mu_guardd_worker_start(&watchdog->worker);
}

void
mu_guardd_watchdog_open(struct mu_guardd_watchdog *watchdog, const struct mu_guardd_open *request)
{
    if (watchdog->worker.is_busy) {
        watchdog->next = *request;
        watchdog->has_next = true;
    } else {
        worker_start(watchdog, request);
    }
}

static void
device_release(struct mu_guardd_watchdog *watchdog)
{
    struct mu_guardd_device *device = &watchdog->device;

    watchdog->name[0] = '\0';
    watchdog->is_running = false;
    if (device->fd < 0) {
        return;
    }
    if (!device->driver->release(device)) {
        watchdog->stuck_due.ms = 0;
        return;
    }
    atomic_store(&watchdog->trail->is_running, 0);
    mu_guardd_systemd_remove_fd();
    watchdog->is_kept = false;
    watchdog->stuck_due = MU_INSTANT_NEVER;
    (void)close(device->fd);
    device->fd = -1;
}

void
mu_guardd_watchdog_close(struct mu_guardd_watchdog *watchdog)
{
    watchdog->has_next = false;
    if (!watchdog->worker.is_busy && watchdog->device.fd < 0 &&
        atomic_load(&watchdog->trail->is_running)) {
        worker_start(watchdog, &(struct mu_guardd_open){.is_running = true});
    }
    watchdog->must_close = watchdog->worker.is_busy;
    if (!watchdog->must_close) {
        device_release(watchdog);
    }
}

bool
mu_guardd_watchdog_poll(struct mu_guardd_watchdog *watchdog, struct mu_instant now,
                        struct mu_guard_watchdog *ret_answer)
{
    bool is_wanted = !watchdog->must_close && !watchdog->has_next;

    if (mu_instant_is_due(watchdog->stuck_due, now)) {
        (void)mu_guardd_device_feed(&watchdog->device, false);
        watchdog->stuck_due = mu_instant_after(now, STUCK_PERIOD_MS);
    }
    if (!mu_guardd_worker_take_finished(&watchdog->worker)) {
        return false;
    }
    *ret_answer = watchdog->answer;
    watchdog->has_fired = watchdog->device.has_fired;
    if (watchdog->device.fd >= 0) {
        watchdog->is_stand_in = watchdog->device.driver == &mu_guardd_stand_in_driver;
    }
    (void)mu_text_format(watchdog->name, sizeof(watchdog->name), "%s",
                         watchdog->answer.fault ? "" : watchdog->device.name);
    if (watchdog->must_close) {
        watchdog->must_close = false;
        device_release(watchdog);
    }
    if (watchdog->has_next) {
        watchdog->has_next = false;
        worker_start(watchdog, &watchdog->next);
    }
    return is_wanted;
}

const char *
mu_guardd_watchdog_feed(struct mu_guardd_watchdog *watchdog)
{
    struct mu_guardd_device *device = &watchdog->device;

    if (watchdog->worker.is_busy || device->fd < 0) {
        return "the watchdog is not open";
    }
    atomic_store(&watchdog->trail->is_running, 1);
    if (!mu_guardd_device_feed(device, !watchdog->is_running)) {
        return device->fault;
    }
    watchdog->is_running = true;
    return NULL;
}

const char *
mu_guardd_watchdog_stop(struct mu_guardd_watchdog *watchdog)
{
    struct mu_guardd_device *device = &watchdog->device;

    if (watchdog->worker.is_busy || device->fd < 0) {
        return "the watchdog is not open";
    }
    if (!mu_guardd_device_stop(device)) {
        return device->fault;
    }
    atomic_store(&watchdog->trail->is_running, 0);
    watchdog->is_running = false;
    return NULL;
}

static bool
stand_in_reset(struct mu_guardd_watchdog *watchdog, enum mu_guard_action action)
{
    struct mu_guardd_device *device = &watchdog->device;

    (void)mu_guardd_worker_wait(&watchdog->worker, mu_clock_unslewed().ms + RESET_WAIT_MS);
    (void)mu_guardd_worker_take_finished(&watchdog->worker);
    return !watchdog->worker.is_busy && (device->fd >= 0 || device_acquire(watchdog)) &&
           device->driver == &mu_guardd_stand_in_driver &&
           mu_guardd_stand_in_reset_node(device, action);
}

void
mu_guardd_watchdog_reset_node(struct mu_guardd_watchdog *watchdog, enum mu_guard_action action)
{
    static const char letters[] = {
        [MU_GUARD_REBOOT] = 'b', [MU_GUARD_OFF] = 'o', [MU_GUARD_CRASHDUMP] = 'c'};
    bool is_watched = atomic_load(&watchdog->trail->is_running) && !watchdog->was_reset;

    watchdog->was_reset = true;
    if (watchdog->is_container || watchdog->is_stand_in) {
        if (!stand_in_reset(watchdog, action)) {
            mu_guardd_log(MU_TRACE_ERROR, "cannot reset this node: %s",
                          watchdog->worker.is_busy ? "the watchdog does not answer"
                                                   : watchdog->device.fault);
        }
        return;
    }
    /* reboot(2) would stop the watchdog, and can then hang in a driver. */
    if (!mu_machine_sysrq(watchdog->sysrq_fd, letters[action]) && !is_watched) {
        (void)reboot(action == MU_GUARD_OFF ? RB_POWER_OFF : RB_AUTOBOOT);
    }
}

int
mu_guardd_watchdog_reexec(struct mu_guardd_watchdog *watchdog, const char *path, char **argv)
{
    enum { VARIABLES_MAX = 1024 };
    static char *variables[VARIABLES_MAX + 1];
    static char passed[sizeof(FD_VARIABLE) + sizeof("2147483647")];
    int fd = watchdog->device.fd;
    size_t count = 0;
    int error;

    /* setenv() allocates, and the heap might be the cause of a crash. */
    if (fd >= 0) {
        (void)mu_text_format(passed, sizeof(passed), "%s=%d", FD_VARIABLE, fd);
        variables[count++] = passed;
    }
    for (char **variable = environ; *variable && count < VARIABLES_MAX; variable++) {
        variables[count++] = *variable;
    }
    variables[count] = NULL;
    if (fd < 0 || fcntl(fd, F_SETFD, 0) == 0) {
        (void)execve(path, argv, variables);
    }
    error = -errno;
    (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    return error;
}
