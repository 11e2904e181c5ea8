/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_CALENDAR_H
#define MU_JOB_CALENDAR_H

/* Calendar: parses calendar expressions and computes their next due time.
 *
 * Reads the syntax of cron ("30 2 * * 1-5", "@daily") and of systemd ("Mon..Fri 02:30", "*-*~1",
 * "weekly"; see systemd.time(7)). It reads no clock and no time zone: both are given. An expression
 * that names its zone is read by due.h. Due times are whole seconds; a fraction is dropped.
 *
 * Daylight saving time: an expression with specific hours is due once in a repeated hour, and right
 * after the change for a skipped hour. An expression that matches every hour follows elapsed
 * time. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "zone/zone.h"

enum {
    MU_CALENDAR_YEAR_MIN = 1970,
    MU_CALENDAR_YEAR_MAX = 2199,
    MU_CALENDAR_TEXT_SIZE = 512,
};

#define MU_CALENDAR_NEVER INT64_MAX
#define MU_CALENDAR_LONG_STEP \
    "has a step that is longer than its field, so only the first value matches: */90 " \
    "as the minute is once an hour, not every 90 minutes"
#define MU_CALENDAR_SPACES " \t\r\n"

/* Numbers from 0 to 255. */
struct mu_calendar_set {
    uint64_t words[4];
    bool has_long_step; /* An item had a step that is longer than the whole field. */
};

struct mu_calendar {
    struct mu_calendar_set years;     /* Since MU_CALENDAR_YEAR_MIN. */
    struct mu_calendar_set months;    /* From 1. */
    struct mu_calendar_set days;      /* From 1. */
    struct mu_calendar_set days_left; /* 1: the last of the month. */
    struct mu_calendar_set weekdays;  /* From 0, Sunday. */
    struct mu_calendar_set hours;
    struct mu_calendar_set minutes;
    struct mu_calendar_set seconds;
    bool is_either; /* One of day and weekday is enough: cron's rule when neither
                       begins with a star. */
};

/* Reads 'text'. 0, or -EBADMSG with a message; an expression that is never due is refused. */
MU_NODISCARD int mu_calendar_read(const char *text, struct mu_calendar *ret_calendar,
                                  struct mu_errbuf *err);

/* Returns whether a step exceeds its field, as 90 for the minute does. cron accepts it, but
 * it matches once an hour and not every 90 minutes. */
bool mu_calendar_has_step_beyond_range(const struct mu_calendar *calendar);

/* Returns the first second since 1970 after 'after_s' at which 'calendar' is due where
 * clocks show 'zone', or MU_CALENDAR_NEVER. */
int64_t mu_calendar_next_s(const struct mu_calendar *calendar, const struct mu_zone *zone,
                           int64_t after_s);

#endif /* MU_JOB_CALENDAR_H */
