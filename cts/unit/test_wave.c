/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which ends of runs wait for others, and for how long. */

#include <check.h>
#include <stdlib.h>

#include "node/wave.h"

enum { PROCESSORS = 2 };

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
start(uint64_t first, uint64_t last, int64_t now_ms)
{
    for (uint64_t number = first; number <= last; number++) {
        mu_wave_add_started_run(&wave, &arena, number, (struct mu_instant){now_ms});
    }
}

static int64_t
due_ms(uint64_t number, int64_t now_ms)
{
    mu_wave_remove_finished_run(&wave, number, PROCESSORS, (struct mu_instant){now_ms});
    return wave.due.ms;
}

START_TEST(ends_wait_until_a_processor_is_idle)
{
    start(1, 4, 100);
    ck_assert_int_eq(due_ms(2, 111), 111 + MU_WAVE_GAP_MS);
    ck_assert_int_eq(due_ms(3, 112), 112 + MU_WAVE_GAP_MS);
    ck_assert_int_eq(due_ms(1, 113), 113);
}
END_TEST

START_TEST(stream_of_ends_is_reported_at_intervals)
{
    start(1, 200, 1000);
    for (int64_t i = 1; i <= MU_WAVE_WAIT_MS; i++) {
        ck_assert_int_le(due_ms((uint64_t)i, 1000 + i), 1001 + MU_WAVE_WAIT_MS);
    }
    ck_assert_int_eq(wave.due.ms, 1001 + MU_WAVE_WAIT_MS);
    ck_assert_int_eq(due_ms(200, 1200), 1200 + MU_WAVE_GAP_MS);
}
END_TEST

START_TEST(long_run_neither_waits_nor_delays)
{
    start(1, 8, 100);
    start(9, 10, 1000);
    ck_assert_int_eq(due_ms(1, 1001), 1001);
    ck_assert_int_eq(due_ms(9, 1002), 1002);
}
END_TEST

START_TEST(run_of_an_earlier_daemon_does_not_wait)
{
    start(2, 8, 100);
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
    tcase_add_test(tcase, ends_wait_until_a_processor_is_idle);
    tcase_add_test(tcase, stream_of_ends_is_reported_at_intervals);
    tcase_add_test(tcase, long_run_neither_waits_nor_delays);
    tcase_add_test(tcase, run_of_an_earlier_daemon_does_not_wait);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
