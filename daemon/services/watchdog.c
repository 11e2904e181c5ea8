/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/watchdog.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/reboot.h>
#include <unistd.h>

#include "ring/pause.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/machine.h"
#include "sys/watchdog_device.h"

enum {
    TIMEOUT_S = 10,
    MEALS_IN_TIMEOUT = 4,
};

static void
watchdog_meal(void *user)
{
    struct mu_watchdog *watchdog = user;

    if (watchdog->fd < 0 || !watchdog->is_fed) {
        return;
    }
    if (!mu_watchdog_device_keep_alive(watchdog->fd)) {
        mu_log(MU_TRACE_ERROR, "cannot feed the watchdog: %s", strerror(errno));
    }
    mu_loop_timer_arm(&watchdog->timer,
                      mu_instant_after(mu_clock_now(), watchdog->timeout_ms /
                                                           MEALS_IN_TIMEOUT));
}

void
mu_watchdog_init(struct mu_watchdog *watchdog, struct mu_loop *loop, const char *path)
{
    *watchdog = (struct mu_watchdog){
        .path = path, .fd = -1, .timeout_ms = *path ? TIMEOUT_S * 1000 : 0, .is_fed = true};
    watchdog->wanted_s = TIMEOUT_S;
    mu_loop_timer_init(&watchdog->timer, loop, watchdog_meal, watchdog);
}

bool
mu_watchdog_is_released(const struct mu_watchdog *watchdog)
{
    return *watchdog->path && watchdog->fd < 0;
}

static void
timeout_apply(struct mu_watchdog *watchdog)
{
    int timeout_s;

    /* Some devices know one timeout only; then that one counts. */
    (void)mu_watchdog_device_set_timeout(watchdog->fd, watchdog->wanted_s);
    timeout_s = mu_watchdog_device_get_timeout(watchdog->fd);
    timeout_s = timeout_s > 0 ? timeout_s : TIMEOUT_S;
    watchdog->timeout_ms = (int64_t)timeout_s * 1000;
    mu_log(MU_TRACE_INFO, "using watchdog device \"%s\" with a timeout of %d s",
           watchdog->path, timeout_s);
    watchdog_meal(watchdog);
}

void
mu_watchdog_set_pause(struct mu_watchdog *watchdog, int64_t pause_ms)
{
    const int64_t needed_ms = pause_ms * MEALS_IN_TIMEOUT / (MEALS_IN_TIMEOUT - 1);
    const int former_s = watchdog->wanted_s;

    watchdog->wanted_s = (int)(mu_pause_extend_ms(needed_ms, TIMEOUT_S * INT64_C(1000)) / 1000);
    /* Setting the timeout also feeds the device. */
    if (watchdog->wanted_s != former_s && watchdog->fd >= 0 && watchdog->is_fed) {
        timeout_apply(watchdog);
    }
}

int64_t
mu_watchdog_get_pause_ms(const struct mu_watchdog *watchdog)
{
    return watchdog->fd < 0 ? 0 : watchdog->timeout_ms - watchdog->timeout_ms / MEALS_IN_TIMEOUT;
}

int
mu_watchdog_open(struct mu_watchdog *watchdog, struct mu_errbuf *err)
{
    const char *path = watchdog->path;

    if (!mu_watchdog_is_released(watchdog)) {
        return 0;
    }
    watchdog->fd = open(path, O_WRONLY | O_CLOEXEC);
    if (watchdog->fd < 0) {
        int error = -errno;

        mu_errbuf_set(err, "cannot open watchdog device \"%s\": %s", path,
                      strerror(-error));
        return error;
    }
    timeout_apply(watchdog);
    return 0;
}

void
mu_watchdog_feed(struct mu_watchdog *watchdog, bool is_fed)
{
    if (watchdog->is_fed == is_fed) {
        return;
    }
    watchdog->is_fed = is_fed;
    if (is_fed) {
        watchdog_meal(watchdog);
    } else {
        mu_loop_timer_disarm(&watchdog->timer);
    }
}

void
mu_watchdog_reset(bool is_power_off)
{
    int fd = mu_machine_open_sysrq();
    bool is_started;

    /* What is not on disk yet stays away from it: others may write there. reboot(2) stops the
     * watchdog and can block in a driver, so it comes second. */
    is_started = mu_machine_sysrq(fd, is_power_off ? 'o' : 'b');
    if (fd >= 0) {
        (void)close(fd);
    }
    if (!is_started && reboot(is_power_off ? RB_POWER_OFF : RB_AUTOBOOT) < 0) {
        mu_log(MU_TRACE_ERROR, "cannot reset this machine: %s",
               strerror(errno));
    }
}

void
mu_watchdog_release(struct mu_watchdog *watchdog)
{
    mu_loop_timer_disarm(&watchdog->timer);
    if (watchdog->fd < 0) {
        return;
    }
    /* The letter V says that the end is on purpose. */
    if (watchdog->is_fed && write(watchdog->fd, "V", 1) != 1) {
        mu_log(MU_TRACE_ERROR, "cannot disarm the watchdog: %s",
               strerror(errno));
    }
    close(watchdog->fd);
    watchdog->fd = -1;
}

void
mu_watchdog_yield(struct mu_watchdog *watchdog)
{
    if (watchdog->is_nowayout) {
        return;
    }
    if (watchdog->fd >= 0 && watchdog->is_fed &&
        !mu_watchdog_device_set_running(watchdog->fd, false) && errno == EBUSY) {
        watchdog->is_nowayout = true;
        mu_log(MU_TRACE_WARNING,
               "cannot use watchdog \"%s\" for self-fencing: it cannot be stopped; load its "
               "driver with nowayout=0 and reboot",
               watchdog->path);
        return;
    }
    mu_watchdog_release(watchdog);
}
