/* SPDX-License-Identifier: GPL-2.0-or-later */
/* musterd leaves its own watchdog to the guard. The device is /dev/null, and ioctl() is a model. */

#include <check.h>
#include <errno.h>
#include <linux/watchdog.h>
#include <stdlib.h>

#include "daemon/services/watchdog.h"

/* What a driver answers to a stop: done, unknown request, nowayout. */
static const int stop_errors[] = {0, ENOTTY, EBUSY};
static int stop_error;
static int stops_count;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
int __wrap_ioctl(int fd, unsigned long request, ...);

int
__wrap_ioctl(int fd, unsigned long request, ...)
{
    (void)fd;
    stops_count += request == WDIOC_SETOPTIONS;
    errno = request == WDIOC_SETOPTIONS ? stop_error : 0;
    return errno == 0 ? 0 : -1;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

START_TEST(only_a_watchdog_that_cannot_be_stopped_is_still_fed)
{
    struct mu_loop *loop = mu_loop_new();
    struct mu_watchdog watchdog;
    struct mu_errbuf err;

    stop_error = stop_errors[_i];
    stops_count = 0;
    mu_watchdog_init(&watchdog, loop, "/dev/null");
    ck_assert_int_eq(mu_watchdog_open(&watchdog, &err), 0);
    mu_watchdog_yield(&watchdog);
    mu_watchdog_yield(&watchdog);
    ck_assert_int_eq(stops_count, 1);
    ck_assert_int_eq(mu_watchdog_is_released(&watchdog), stop_error != EBUSY);
    ck_assert_int_eq(watchdog.timer.deadline.ms != INT64_MAX, stop_error == EBUSY);
    mu_watchdog_release(&watchdog);
    mu_loop_free(loop);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("yield");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_loop_test(all, only_a_watchdog_that_cannot_be_stopped_is_still_fed, 0,
                        sizeof(stop_errors) / sizeof(stop_errors[0]));
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
