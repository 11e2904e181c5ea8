/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When something is due next: as cron's and systemd's manuals say, also on the days on
 * which clocks are changed. cts/tools/test_calendar_oracle.py compares with systemd. */

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "job/calendar.h"

/* Berlin, 2026: forward on 29 March at 01:00 UTC, back on 25 October at 01:00 UTC. */
static const struct mu_zone berlin = {
    .offset_s = 3600,
    .changes_count = 2,
    .changes = {{.at_s = 1774746000, .offset_s = 7200}, {.at_s = 1792890000, .offset_s = 3600}},
};

/* Returns the UTC time that 'text' names. */
static int64_t
at(const char *text)
{
    struct tm date = {0};

    ck_assert_ptr_nonnull(strptime(text, "%Y-%m-%d %H:%M:%S", &date));
    return timegm(&date);
}

static void
check_next(const char *text, const struct mu_zone *zone, const char *after, const char *expected)
{
    struct mu_calendar calendar;
    struct mu_errbuf err = {0};
    char found[32] = "never";
    int64_t next_s;

    ck_assert_msg(mu_calendar_read(text, &calendar, &err) == 0, "%s: %s", text, err.text);
    next_s = mu_calendar_next_s(&calendar, zone, at(after));
    if (next_s != MU_CALENDAR_NEVER) {
        time_t next = (time_t)next_s;

        strftime(found, sizeof(found), "%Y-%m-%d %H:%M:%S", gmtime(&next));
    }
    ck_assert_msg(strcmp(found, expected) == 0, "\"%s\" after %s: %s, not %s", text, after, found,
                  expected);
}

/* A Thursday. */
static const char now[] = "2026-12-24 09:37:00";

static const struct {
    const char *text;
    const char *expected;
} plain[] = {
    {"* * * * *", "2026-12-24 09:38:00"},
    {"37 9 * * *", "2026-12-25 09:37:00"},
    {"0 2 * * *", "2026-12-25 02:00:00"},
    {"*/15 * * * *", "2026-12-24 09:45:00"},
    {"5/20 * * * *", "2026-12-24 09:45:00"},
    {"0 8-18/5 * * *", "2026-12-24 13:00:00"},
    {"0 0 1,15 * *", "2027-01-01 00:00:00"},
    {"0 0 * * fri-sun", "2026-12-25 00:00:00"},
    {"0 0 * * 5-7", "2026-12-25 00:00:00"},
    {"0 0 * Feb Mon", "2027-02-01 00:00:00"},
    {"0 0 29 2 *", "2028-02-29 00:00:00"},
    /* A day or a weekday, unless one of them begins with a star. */
    {"0 0 1 * 6", "2026-12-26 00:00:00"},
    {"0 0 */2 * 6", "2027-01-09 00:00:00"},
    {"@daily", "2026-12-25 00:00:00"},
    {"@weekly", "2026-12-27 00:00:00"},
    {"weekly", "2026-12-28 00:00:00"},
    {"Hourly", "2026-12-24 10:00:00"},
    {"quarterly", "2027-01-01 00:00:00"},
    {"02:30", "2026-12-25 02:30:00"},
    {"Sat", "2026-12-26 00:00:00"},
    {"Mon..Wed,Sat 12:00", "2026-12-26 12:00:00"},
    {"*-*~1 23:59:59", "2026-12-31 23:59:59"},
    {"*-2~1", "2027-02-28 00:00:00"},
    {"Mon *-05~07/1", "2027-05-31 00:00:00"},
    {"*:0/10:30", "2026-12-24 09:40:30"},
    {"*:*:0/5", "2026-12-24 09:37:05"},
    {"2026-12-24", "never"},
    {"2027..2028-1-2 3:4", "2027-01-02 03:04:00"},
};

START_TEST(finds_what_cron_and_systemd_mean)
{
    static const struct mu_zone utc = {0};

    check_next(plain[_i].text, &utc, now, plain[_i].expected);
}
END_TEST

/* In UTC: Berlin is one hour ahead in winter and two in summer. */
static const struct {
    const char *text;
    const char *after;
    const char *expected;
} changed[] = {
    /* 02:30 does not come on 29 March: right after the change. */
    {"30 2 * * *", "2026-03-28 02:00:00", "2026-03-29 01:00:00"},
    {"30 2 * * *", "2026-03-29 01:00:00", "2026-03-30 00:30:00"},
    {"10,20,30 2 * * *", "2026-03-29 01:00:00", "2026-03-30 00:10:00"},
    /* 02:30 comes twice on 25 October: the first one counts. */
    {"30 2 * * *", "2026-10-24 12:00:00", "2026-10-25 00:30:00"},
    {"30 2 * * *", "2026-10-25 00:30:00", "2026-10-26 01:30:00"},
    {"30 2 * * *", "2026-10-25 01:10:00", "2026-10-26 01:30:00"},
    /* What comes each hour does not stop for one. */
    {"30 * * * *", "2026-10-25 00:30:00", "2026-10-25 01:30:00"},
    {"30 * * * *", "2026-03-29 00:30:00", "2026-03-29 01:30:00"},
    {"* * * * *", "2026-10-25 00:59:00", "2026-10-25 01:00:00"},
    {"* * * * *", "2026-03-29 00:59:00", "2026-03-29 01:00:00"},
};

START_TEST(runs_once_when_clocks_are_changed)
{
    check_next(changed[_i].text, &berlin, changed[_i].after, changed[_i].expected);
}
END_TEST

static const struct {
    const char *text;
    const char *sentence; /* A part of it. */
} wrong[] = {
    {"", "invalid calendar expression"},
    {"@reboot", "@reboot is not supported"},
    {"61 * * * *", "invalid value \"61\" for the minute: expected 0 to 59"},
    {"* 24 * * *", "for the hour:"},
    {"* * 0 * *", "for the day of the month:"},
    {"* * L * *", "for the day of the month:"},
    {"* * * * 8", "for the day of the week:"},
    {"* * * foo *", "for the month:"},
    {"*/0 * * * *", "number after the slash"},
    {"5- * * * *", "for the minute:"},
    {"30-10 * * * *", "the end is before the start"},
    {"0 0 30 2 *", "never matches"},
    {"2027-02-29", "never matches"},
    {"0 0 1 1 * root", "invalid calendar expression"},
    {"* * * *", "invalid date"},
    {"02:30 Europe/Berlin", "after the time"},
    {"1815-06-18", "for the year:"},
    {"tomorrow", "for the day of the week:"},
    {"99999999999999999999 * * * *", "for the minute:"},
};

START_TEST(refuses_with_a_sentence)
{
    struct mu_calendar calendar;
    struct mu_errbuf err = {0};

    ck_assert_int_eq(mu_calendar_read(wrong[_i].text, &calendar, &err), -EBADMSG);
    ck_assert_msg(strstr(err.text, wrong[_i].sentence) != NULL, "\"%s\": %s", wrong[_i].text,
                  err.text);
}
END_TEST

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

int
main(void)
{
    Suite *suite = suite_create("calendar");
    TCase *tcase = tcase_create("calendar");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_add_loop_test(tcase, finds_what_cron_and_systemd_mean, 0, COUNT(plain));
    tcase_add_loop_test(tcase, runs_once_when_clocks_are_changed, 0, COUNT(changed));
    tcase_add_loop_test(tcase, refuses_with_a_sentence, 0, COUNT(wrong));
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
