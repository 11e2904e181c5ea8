/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which ends of runs wait for others, and for how long. */

#include <check.h>
#include <stdlib.h>

#include "node/wave.h"

static struct mu_arena arena;
static struct mu_wave wave;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
    wave = (struct mu_wave){0};
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static void
start(uint64_t number, int64_t now_ms)
{
    mu_wave_add(&wave, &arena, number, (struct mu_instant){now_ms});
}

static int64_t
due_ms(uint64_t number, int64_t now_ms)
{
    return mu_wave_end(&wave, number, (struct mu_instant){now_ms}).ms;
}

START_TEST(short_runs_wait_for_the_last)
{
    start(1, 100);
    start(2, 100);
    start(3, 110);
    ck_assert_int_eq(due_ms(2, 111), 100 + MU_WAVE_MS);
    ck_assert_int_eq(due_ms(3, 112), 110 + MU_WAVE_MS);
    ck_assert_int_eq(due_ms(1, 113), 113);
}
END_TEST

START_TEST(long_run_neither_waits_nor_delays)
{
    start(1, 100);
    start(2, 100);
    start(3, 1000);
    ck_assert_int_eq(due_ms(1, 1001), 1001);
    ck_assert_int_eq(due_ms(3, 1002), 1002);
    ck_assert_uint_eq(wave.runs.count, 0);
}
END_TEST

START_TEST(run_of_an_earlier_daemon_does_not_wait)
{
    start(2, 100);
    ck_assert_int_eq(due_ms(1, 101), 101);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("wave");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, short_runs_wait_for_the_last);
    tcase_add_test(tcase, long_run_neither_waits_nor_delays);
    tcase_add_test(tcase, run_of_an_earlier_daemon_does_not_wait);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
