/* SPDX-License-Identifier: GPL-2.0-or-later */
/* No due time is lost or doubled by a restart, a change, another time zone or a wrong clock. */

#include <check.h>
#include <stdlib.h>

#include "base/time.h"
#include "job/schedule_timer.h"
#include "sys/zone.h"

static struct mu_arena arena;
static struct mu_schedule schedule;
static struct mu_schedule_timer timer;

static int64_t
at(const char *text)
{
    int64_t wall_ms = 0;

    ck_assert_int_eq(mu_time_parse(text, &wall_ms), 0);
    return wall_ms;
}

/* Prepares a timer for 'when', with one more parameter. */
static void
configure(const char *when, const char *name, const char *value)
{
    const struct mu_pair params[] = {{.name = "when", .value = when},
                                     {.name = "command", .value = "true"},
                                     {.name = name, .value = value}};
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {
        .arena = &arena, .zones = &mu_zone_database, .err = &err};

    ck_assert_msg(mu_schedule_read(&reader, params, 3, &schedule) == 0, "%s", err.text);
    timer =
        (struct mu_schedule_timer){.schedule = &schedule,
                                   .series = "nightly",
                                   .calendar = mu_schedule_timer_calendar_text(&schedule, &arena)};
}

/* The series of a schedule that ran on 1 December and announced the next day. */
static const struct mu_job_series *
series_of(const char *calendar)
{
    static struct mu_job_series series;

    series = (struct mu_job_series){.newest_due_ms = at("2026-12-01T02:30:00Z"),
                                    .next_due_ms = calendar[0] ? at("2026-12-02T02:30:00Z") : 0,
                                    .calendar = calendar};
    return &series;
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
    ck_assert_int_eq(setenv("TZ", "UTC", 1), 0);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static const struct {
    const char *when;
    const char *missed;
    const char *stored; /* The calendar of the series. */
    const char *node_zone;
    const char *now;
    const char *next;
} starts[] = {
    {"02:30", "once", "02:30", "UTC", "2026-12-01T15:00:00Z", "2026-12-02T02:30:00Z"},
    {"02:30", "once", "02:30", "UTC", "2026-12-05T15:00:00Z", "2026-12-02T02:30:00Z"},
    {"02:30", "skip", "02:30", "UTC", "2026-12-05T15:00:00Z", "2026-12-06T02:30:00Z"},
    /* Stored by release 0.2. */
    {"02:30", "once", "", "UTC", "2026-12-05T15:00:00Z", "2026-12-02T02:30:00Z"},
    /* A changed calendar does not apply to the past. */
    {"04:00", "once", "02:30", "UTC", "2026-12-01T15:00:00Z", "2026-12-02T04:00:00Z"},
    /* A failover to a node in another zone, to the west and to the east. */
    {"02:30", "once", "02:30", "XXX2", "2026-12-01T15:00:00Z", "2026-12-02T04:30:00Z"},
    {"02:30", "once", "02:30", "XXX-2", "2026-12-01T15:00:00Z", "2026-12-02T00:30:00Z"},
    /* The clock of this node is a little behind; that of the last one was far ahead. */
    {"02:30", "skip", "02:30", "UTC", "2026-12-01T02:29:00Z", "2026-12-02T02:30:00Z"},
    {"02:30", "once", "02:30", "UTC", "2025-12-01T15:00:00Z", "2025-12-02T02:30:00Z"},
};

START_TEST(starts_from_what_is_stored)
{
    ck_assert_int_eq(setenv("TZ", starts[_i].node_zone, 1), 0);
    configure(starts[_i].when, "missed", starts[_i].missed);
    mu_schedule_timer_start(&timer, series_of(starts[_i].stored), at(starts[_i].now));
    ck_assert_int_eq(mu_schedule_timer_make_next_due_notice(&timer).next_due_ms,
                     at(starts[_i].next));
    ck_assert(!mu_schedule_timer_adjust_to_clock(&timer, at(starts[_i].now)));
}
END_TEST

START_TEST(catches_up_with_the_newest_time_only)
{
    int64_t now_ms = at("2029-07-05T03:10:07Z");
    struct mu_schedule_submission submission;

    configure("*:*:0/5", "timezone", "Europe/Berlin");
    mu_schedule_timer_start(&timer, series_of(""), now_ms);
    ck_assert(mu_schedule_timer_is_due(&timer, now_ms));
    submission = mu_schedule_timer_fire(&timer, now_ms);
    ck_assert_int_eq(submission.due_ms, now_ms - 2000);
    ck_assert_int_eq(submission.next_due_ms, now_ms + 3000);
    ck_assert(!submission.is_left_out && !mu_schedule_timer_is_due(&timer, now_ms));
}
END_TEST

START_TEST(a_date_in_summer_comes_once)
{
    const struct mu_job_series series = {.newest_due_ms = at("2024-07-01T10:00:00Z"),
                                         .calendar = ""};

    configure("2024-07-01 12:00", "timezone", "Europe/Berlin");
    mu_schedule_timer_start(&timer, &series, at("2027-01-01T00:00:00Z"));
    ck_assert_int_eq(timer.next_s, MU_CALENDAR_NEVER);
}
END_TEST

START_TEST(skips_what_a_pause_has_missed)
{
    configure("02:30", "missed", "skip");
    mu_schedule_timer_start(&timer, NULL, at("2026-12-01T00:00:00Z"));
    ck_assert(!mu_schedule_timer_is_missed(&timer, at("2026-12-01T02:30:40Z")));
    ck_assert(mu_schedule_timer_is_missed(&timer, at("2026-12-01T09:00:00Z")));
    ck_assert(!mu_schedule_timer_is_missed(&timer, at("2026-12-02T02:30:01Z")));
}
END_TEST

START_TEST(follows_a_corrected_clock)
{
    configure("02:30", "missed", "once");
    mu_schedule_timer_start(&timer, NULL, at("2027-12-01T00:00:00Z"));
    (void)mu_schedule_timer_fire(&timer, at("2027-12-01T02:30:00Z"));
    ck_assert(!mu_schedule_timer_adjust_to_clock(&timer, at("2027-12-01T01:30:00Z")));
    ck_assert(mu_schedule_timer_adjust_to_clock(&timer, at("2026-12-01T01:30:00Z")));
    ck_assert_int_eq(timer.next_s * 1000, at("2026-12-01T02:30:00Z"));
}
END_TEST

START_TEST(a_random_delay_ends_before_the_next_run)
{
    int64_t bound_ms = _i ? 3600000 : 600000;
    unsigned late_count = 0;

    configure("hourly", "random_delay", _i ? "1d" : "10m");
    mu_schedule_timer_start(&timer, NULL, at("2026-12-01T00:00:00Z"));
    for (int i = 0; i < 100; i++) {
        struct mu_schedule_submission one = mu_schedule_timer_fire(&timer, timer.next_s * 1000);

        ck_assert(one.not_before_ms >= one.due_ms && one.not_before_ms < one.due_ms + bound_ms);
        late_count += one.not_before_ms > one.due_ms + bound_ms / 2;
    }
    ck_assert(late_count > 30 && late_count < 70);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("schedule_timer");
    TCase *tcase = tcase_create("schedule_timer");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, starts_from_what_is_stored, 0, sizeof(starts) / sizeof(starts[0]));
    tcase_add_test(tcase, catches_up_with_the_newest_time_only);
    tcase_add_test(tcase, a_date_in_summer_comes_once);
    tcase_add_test(tcase, skips_what_a_pause_has_missed);
    tcase_add_test(tcase, follows_a_corrected_clock);
    tcase_add_loop_test(tcase, a_random_delay_ends_before_the_next_run, 0, 2);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
