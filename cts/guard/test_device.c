/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guard's use of a kernel watchdog. The device is a regular file, and ioctl() is a model
 * of the kernel's watchdog core. */

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/file.h"
#include "daemon/guard/watchdog.h"

static struct {
    const char *identity;
    unsigned options;
    bool is_nowayout;
    bool is_running;
    int timeout_s;
    int pretimeout_s;
    int min_s;
    int max_s;
    int step_s; /* It rounds down to a multiple. */
    int boot_status;
    bool needs_running;   /* It refuses a timeout while it is stopped: diag288 under KVM. */
    bool starts_unseen;   /* Setting the timeout starts its timer: diag288 under z/VM. */
    bool is_timer_unseen; /* The timer runs, and the core considers the device stopped. */
    unsigned ignored;     /* So many starts and stops succeed without effect: a busy BMC. */
} kernel;

static char directory[MU_GUARD_NAME_SIZE];
static struct mu_guardd_trail trail;
static struct mu_guardd_watchdog watchdog;

static int
model_answer(unsigned long request, int *value)
{
    switch (request) {
    case WDIOC_SETOPTIONS:
        if (kernel.ignored > 0) {
            kernel.ignored--;
            return 0;
        }
        if (*value == WDIOS_DISABLECARD && kernel.is_nowayout) {
            return EBUSY;
        }
        kernel.is_timer_unseen &= !kernel.is_running;
        kernel.is_running = *value == WDIOS_ENABLECARD;
        return 0;
    case WDIOC_SETTIMEOUT:
        if (!(kernel.options & WDIOF_SETTIMEOUT)) {
            return EOPNOTSUPP;
        }
        if (*value < kernel.min_s || *value > kernel.max_s) {
            return EINVAL;
        }
        kernel.timeout_s = *value - *value % kernel.step_s;
        kernel.is_timer_unseen = kernel.starts_unseen && !kernel.is_running;
        return kernel.needs_running && !kernel.is_running ? EINVAL : 0;
    case WDIOC_SETPRETIMEOUT:
        kernel.pretimeout_s = *value;
        return 0;
    case WDIOC_GETTIMEOUT:
    case WDIOC_GETBOOTSTATUS:
        *value = request == WDIOC_GETTIMEOUT ? kernel.timeout_s : kernel.boot_status;
        return 0;
    default:
        return ENOTTY;
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
int __wrap_ioctl(int fd, unsigned long request, ...);

int
__wrap_ioctl(int fd, unsigned long request, ...)
{
    struct watchdog_info *info;
    void *argument;
    va_list args;

    (void)fd;
    va_start(args, request);
    info = argument = va_arg(args, void *);
    va_end(args);
    if (request == WDIOC_GETSUPPORT) {
        info->options = kernel.options;
        memcpy(info->identity, kernel.identity, strlen(kernel.identity) + 1);
        return 0;
    }
    errno = model_answer(request, argument);
    return errno == 0 ? 0 : -1;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

/* The guard inherits a device that was just opened, and so runs. */
static void
setup(void)
{
    char number[MU_GUARD_NAME_SIZE];

    kernel = (__typeof__(kernel)){.identity = "model",
                                  .options = WDIOF_MAGICCLOSE | WDIOF_SETTIMEOUT,
                                  .is_running = true,
                                  .timeout_s = 30,
                                  .pretimeout_s = 9,
                                  .min_s = 1,
                                  .max_s = 600,
                                  .step_s = 1};
    (void)mu_text_format(directory, sizeof(directory), "/tmp/guard-device.XXXXXX");
    ck_assert(mkdtemp(directory));
    (void)mu_text_format(trail.path, sizeof(trail.path), "%s/watchdog", directory);
    (void)mu_text_format(number, sizeof(number), "%d", open(trail.path, O_WRONLY | O_CREAT, 0600));
    atomic_store(&trail.is_running, 1);
    ck_assert(setenv("MUSTER_GUARD_WATCHDOG_FD", number, 1) == 0);
    ck_assert(setenv("MUSTER_LAB", "test", 1) == 0 && unsetenv("NOTIFY_SOCKET") == 0);
    mu_guardd_watchdog_init(&watchdog, &(struct mu_guardd_choice){trail.path, "/dev/null"}, &trail);
    ck_assert_int_eq(watchdog.sysrq_fd, -1);
}

static void
teardown(void)
{
    (void)unlink(trail.path);
    ck_assert(rmdir(directory) == 0);
}

static struct mu_guard_watchdog
device_open(int64_t timeout_ms, bool is_running)
{
    struct mu_guard_watchdog answer;

    mu_guardd_watchdog_open(&watchdog, &(struct mu_guardd_open){timeout_ms, is_running, ""});
    ck_assert(mu_guardd_worker_wait(&watchdog.worker, INT64_MAX));
    ck_assert(mu_guardd_watchdog_poll(&watchdog, (struct mu_instant){1}, &answer));
    return answer;
}

/* Returns what was written to the device, with a dot for a keepalive. */
static const char *
written(void)
{
    static char bytes[MU_GUARD_NAME_SIZE];
    int fd = open(trail.path, O_RDONLY);
    ssize_t size = read(fd, bytes, sizeof(bytes) - 1);

    ck_assert_int_ge(size, 0);
    bytes[size] = '\0';
    for (ssize_t i = 0; i < size; i++) {
        bytes[i] = bytes[i] == 'V' ? 'V' : '.';
    }
    (void)close(fd);
    return bytes;
}

START_TEST(only_a_close_writes_the_magic_character)
{
    struct mu_guard_watchdog answer;

    kernel.boot_status = WDIOF_CARDRESET;
    answer = device_open(2600, false);
    ck_assert(!answer.fault && answer.is_unkept && watchdog.has_fired && !kernel.is_running);
    ck_assert_int_eq(kernel.pretimeout_s, 0);
    ck_assert(!mu_guardd_watchdog_feed(&watchdog) && kernel.is_running);
    ck_assert(!mu_guardd_watchdog_stop(&watchdog) && !kernel.is_running);
    ck_assert(!mu_guardd_watchdog_feed(&watchdog) && kernel.is_running);
    ck_assert_str_eq(written(), "...");
    mu_guardd_watchdog_close(&watchdog);
    ck_assert(!kernel.is_running && !atomic_load(&trail.is_running) && watchdog.device.fd < 0);
    ck_assert_str_eq(written(), "...V");
}
END_TEST

START_TEST(a_running_watchdog_is_taken_over_untouched)
{
    ck_assert_int_eq(device_open(3000, true).timeout_ms, 30000);
    ck_assert(kernel.is_running);
    ck_assert_str_eq(written(), "");
}
END_TEST

static const struct {
    int min_s, max_s, step_s, asked_ms, taken_ms;
} ranges[] = {
    {1, 600, 1, 2600, 3000},  {5, 600, 1, 1000, 5000},  {10, 600, 10, 13000, 20000},
    {1, 15, 1, 60000, 15000}, {2, 15, 2, 15000, 14000}, {0, 0, 1, 3000, 30000},
};

START_TEST(the_timeout_is_the_shortest_that_suffices)
{
    kernel.min_s = ranges[_i].min_s;
    kernel.max_s = ranges[_i].max_s;
    kernel.step_s = ranges[_i].step_s;
    kernel.options = WDIOF_MAGICCLOSE | (kernel.max_s > 0 ? WDIOF_SETTIMEOUT : 0);
    ck_assert_int_eq(device_open(ranges[_i].asked_ms, false).timeout_ms, ranges[_i].taken_ms);
    ck_assert(!kernel.is_running);
}
END_TEST

START_TEST(the_timeout_is_set_while_the_device_runs)
{
    kernel.min_s = 15;
    kernel.needs_running = _i == 0;
    kernel.starts_unseen = _i == 1;
    ck_assert_int_eq(device_open(3000, false).timeout_ms, 15000);
    ck_assert(!kernel.is_running && !kernel.is_timer_unseen);
    ck_assert_int_eq(device_open(20000, false).timeout_ms, 20000);
    ck_assert(!kernel.is_running && !kernel.is_timer_unseen);
}
END_TEST

START_TEST(only_known_drivers_are_exact_without_a_test)
{
    kernel.identity = "iTCO_wdt";
    ck_assert_int_eq(device_open(3000, false).timing, MU_GUARD_TIMING_UNTESTED);
    kernel.identity = "Software Watchdog";
    ck_assert_int_eq(device_open(3000, false).timing, MU_GUARD_TIMING_EXACT);
}
END_TEST

START_TEST(a_busy_bmc_is_not_taken_for_started_or_stopped)
{
    int working = dup(watchdog.device.fd);
    int failing = open(trail.path, O_RDONLY);

    kernel.identity = "IPMI";
    ck_assert(!device_open(3000, false).fault && working >= 0 && failing >= 0);
    kernel.ignored = 1;
    ck_assert(!mu_guardd_watchdog_feed(&watchdog) && kernel.is_running);
    kernel.ignored = 100;
    ck_assert(dup2(failing, watchdog.device.fd) >= 0);
    ck_assert(mu_guardd_watchdog_stop(&watchdog));
    mu_guardd_watchdog_close(&watchdog);
    ck_assert(watchdog.device.fd >= 0 && watchdog.stuck_due.ms == 0);
    kernel.ignored = 1;
    ck_assert(dup2(working, watchdog.device.fd) >= 0);
    mu_guardd_watchdog_close(&watchdog);
    ck_assert(!kernel.is_running && watchdog.device.fd < 0);
}
END_TEST

START_TEST(a_driver_needs_the_magic_close)
{
    kernel.options = WDIOF_SETTIMEOUT;
    ck_assert(strstr(device_open(3000, false).fault, "no magic close"));
    kernel.identity = "IPMI";
    ck_assert(!device_open(3000, false).fault);
}
END_TEST

START_TEST(a_watchdog_that_cannot_be_stopped_is_refused_and_fed)
{
    struct mu_guard_watchdog answer;

    kernel.is_nowayout = true;
    ck_assert(strstr(device_open(3000, false).fault, "nowayout=0"));
    mu_guardd_watchdog_close(&watchdog);
    ck_assert(!mu_guardd_watchdog_poll(&watchdog, (struct mu_instant){1}, &answer));
    ck_assert(!mu_guardd_watchdog_poll(&watchdog, watchdog.stuck_due, &answer));
    ck_assert_str_eq(written(), "V..");
    ck_assert_int_eq(kernel.timeout_s, 30);
}
END_TEST

START_TEST(sysfs_tells_of_nowayout_before_the_open)
{
    struct mu_guardd_device *device = &watchdog.device;
    char path[MU_GUARDD_PATH_SIZE];
    FILE *file;

    (void)mu_text_format(device->sysfs, sizeof(device->sysfs), "%s", directory);
    (void)mu_text_format(path, sizeof(path), "%s/nowayout", directory);
    ck_assert(device->driver->inspect(device));
    file = fopen(path, "w");
    ck_assert(file && fputs("1\n", file) >= 0 && fclose(file) == 0);
    ck_assert(!device->driver->inspect(device));
    ck_assert(strstr(device->fault, "nowayout=0") && unlink(path) == 0);
}
END_TEST

START_TEST(the_owner_of_a_busy_device_is_named)
{
    char owner[MU_GUARD_NAME_SIZE];

    (void)mu_text_format(owner, sizeof(owner), "in use by test_device (PID %d)", (int)getpid());
    ck_assert(!mu_guardd_device_fail_busy(&watchdog.device));
    ck_assert_msg(strstr(watchdog.device.fault, owner), "%s", watchdog.device.fault);
}
END_TEST

START_TEST(a_close_during_an_open_discards_its_answer)
{
    struct mu_guard_watchdog answer;

    mu_guardd_watchdog_open(&watchdog, &(struct mu_guardd_open){3000, true, ""});
    mu_guardd_watchdog_close(&watchdog);
    ck_assert(mu_guardd_worker_wait(&watchdog.worker, INT64_MAX));
    ck_assert(!mu_guardd_watchdog_poll(&watchdog, (struct mu_instant){1}, &answer));
    ck_assert(!kernel.is_running && watchdog.device.fd < 0);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("device");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_test(all, only_a_close_writes_the_magic_character);
    tcase_add_test(all, a_running_watchdog_is_taken_over_untouched);
    tcase_add_loop_test(all, the_timeout_is_the_shortest_that_suffices, 0,
                        sizeof(ranges) / sizeof(ranges[0]));
    tcase_add_loop_test(all, the_timeout_is_set_while_the_device_runs, 0, 2);
    tcase_add_test(all, only_known_drivers_are_exact_without_a_test);
    tcase_add_test(all, a_busy_bmc_is_not_taken_for_started_or_stopped);
    tcase_add_test(all, a_driver_needs_the_magic_close);
    tcase_add_test(all, a_watchdog_that_cannot_be_stopped_is_refused_and_fed);
    tcase_add_test(all, sysfs_tells_of_nowayout_before_the_open);
    tcase_add_test(all, the_owner_of_a_busy_device_is_named);
    tcase_add_test(all, a_close_during_an_open_discards_its_answer);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
