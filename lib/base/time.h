/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_TIME_H
#define MU_BASE_TIME_H

/* Time: how do people and JSON write points in time and spans of time?
 *
 * It reads no clock and no time zone: everything is UTC. Used by the daemon
 * when it answers and by the tools when they read. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"

enum { MU_TIME_SIZE = 32 }; /* Enough for every text made here. */

/* A day of the proleptic Gregorian calendar. */
struct mu_time_date {
    int64_t year;
    int month; /* 1 to 12. */
    int day;   /* From 1. */
};

/* Convert between a date and days since 1970, with Howard Hinnant's civil_from_days
 * and days_from_civil. */
struct mu_time_date mu_time_date_of(int64_t days);
int64_t mu_time_days_of(int64_t year, int month, int day);

bool mu_time_is_leap_year(int64_t year);
int mu_time_days_in_month(int64_t year, int month);

/* Writes 'wall_ms' (since 1970) as RFC 3339 in UTC with milliseconds. */
void mu_time_format(int64_t wall_ms, char ret_text[MU_TIME_SIZE]);

/* Reads what mu_time_format() writes; milliseconds may be missing and the
 * 'T' may be a blank. 0 or -EBADMSG. */
MU_NODISCARD int mu_time_parse(const char *text, int64_t *ret_wall_ms);

/* Writes a span of time in one rounded unit for people: 850ms, 12s, 3m, 5h,
 * 9d. Negative spans (clocks differ) count as none. */
void mu_time_span(int64_t span_ms, char ret_text[MU_TIME_SIZE]);

#endif /* MU_BASE_TIME_H */
