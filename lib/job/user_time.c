/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/user_time.h"

#include <errno.h>

#include "base/text.h"
#include "base/time.h"
#include "job/due.h"

#define DIGITS "0123456789"
#define DAY_MS (INT64_C(24) * 3600 * 1000)
#define SECONDS_MAX INT64_C(253402300799) /* The end of the year 9999. */

enum { DATE_LENGTH = 10 };

static bool
skip_prefix(const char **at, const char *prefix)
{
    bool is_there = strncmp(*at, prefix, strlen(prefix)) == 0;

    *at += is_there ? strlen(prefix) : 0;
    return is_there;
}

/* Reads 'count' digits; returns -1 if they are missing or exceed 'max'. */
static int64_t
read_digits(const char **at, size_t count, int64_t max)
{
    int64_t value = 0;

    if (strspn(*at, DIGITS) < count) {
        return -1;
    }
    for (size_t i = 0; i < count; i++) {
        value = value * 10 + (*(*at)++ - '0');
    }
    return value <= max ? value : -1;
}

/* Returns the days since 1970, or -1. */
static int64_t
read_date(const char **at)
{
    int64_t year = read_digits(at, 4, 9999);
    int month = skip_prefix(at, "-") ? (int)read_digits(at, 2, 12) : -1;
    int day = month > 0 && skip_prefix(at, "-")
                  ? (int)read_digits(at, 2, mu_time_days_in_month(year, month))
                  : -1;

    return day > 0 && (!**at || skip_prefix(at, "T") || skip_prefix(at, " "))
               ? mu_time_days_of(year, month, day)
               : -1;
}

/* Returns the milliseconds since midnight, or -1. */
static int64_t
read_time_of_day(const char **at)
{
    int64_t hour = read_digits(at, strspn(*at, DIGITS) == 1 ? 1 : 2, 23);
    int64_t minute = skip_prefix(at, ":") ? read_digits(at, 2, 59) : -1;
    bool has_second = skip_prefix(at, ":");
    int64_t second = has_second ? read_digits(at, 2, 60) : 0;
    int64_t ms = ((hour * 60 + minute) * 60 + second) * 1000;

    if (has_second && skip_prefix(at, ".")) {
        for (int64_t unit = 100; strspn(*at, DIGITS) > 0; unit /= 10) {
            ms += read_digits(at, 1, 9) * unit;
        }
    }
    return hour < 0 || minute < 0 || second < 0 ? -1 : ms;
}

static bool
read_zone(const char *at, int64_t *ret_offset_ms)
{
    int64_t sign;
    int64_t hours;
    int64_t minutes;

    (void)skip_prefix(&at, " ");
    if (*at == '\0' || strcmp(at, "Z") == 0 || strcmp(at, "UTC") == 0) {
        return true;
    }
    sign = skip_prefix(&at, "+") ? 1 : skip_prefix(&at, "-") ? -1 : 0;
    hours = read_digits(&at, 2, 23);
    minutes = skip_prefix(&at, ":") || *at ? read_digits(&at, 2, 59) : 0;
    *ret_offset_ms = sign * (hours * 60 + minutes) * 60000;
    return sign != 0 && hours >= 0 && minutes >= 0 && *at == '\0';
}

static int64_t
local_to_utc_ms(const struct mu_user_time_rules *rules, int64_t local_ms)
{
    struct mu_zone zone;

    rules->zones->load(rules->zone, local_ms, &zone);
    return mu_zone_local_to_utc_s(&zone, local_ms / 1000) * 1000 + local_ms % 1000;
}

static bool
parse_absolute(const char *at, const struct mu_user_time_rules *rules, int64_t *ret_ms)
{
    bool has_date = strspn(at, DIGITS "-") == DATE_LENGTH;
    bool is_past = rules->kind == MU_USER_TIME_PAST;
    int64_t step = is_past ? -1 : 1;
    int64_t days = has_date ? read_date(&at) : rules->now_ms / DAY_MS - step;
    int64_t ms = has_date && is_past && !*at ? 0 : read_time_of_day(&at);
    int64_t offset_ms = 0;

    if (days < 0 || ms < 0 || !read_zone(at, &offset_ms) ||
        (!has_date && rules->kind == MU_USER_TIME_DATED)) {
        return false;
    }
    do {
        *ret_ms = *at ? days * DAY_MS + ms - offset_ms : local_to_utc_ms(rules, days * DAY_MS + ms);
        days += step;
    } while (!has_date && (*ret_ms > rules->now_ms) == is_past);
    return true;
}

static bool
parse_relative(const char *text, const struct mu_user_time_rules *rules, int64_t *ret_ms)
{
    bool is_past = rules->kind == MU_USER_TIME_PAST;
    const char *last = strrchr(text, ' ');
    size_t length =
        is_past && mu_text_equal_or_null(last, " ago") ? (size_t)(last - text) : strlen(text);
    char duration[MU_CALENDAR_TEXT_SIZE];
    int64_t span_ms = 0;

    if (strcmp(text, "now") != 0 &&
        (!mu_text_format(duration, sizeof(duration), "%.*s", (int)length, text) ||
         mu_text_parse_user_duration(duration + (!is_past && *text == '+'), &span_ms) < 0)) {
        return false;
    }
    if (is_past) {
        *ret_ms = span_ms < rules->now_ms ? rules->now_ms - span_ms : 0;
        return true;
    }
    return !__builtin_add_overflow(rules->now_ms, span_ms, ret_ms) && *ret_ms / 1000 <= SECONDS_MAX;
}

/* Reads what only a calendar expression has: a weekday, a date alone, the name of a zone. */
static bool
parse_calendar(const char *text, const struct mu_user_time_rules *rules, int64_t *ret_ms)
{
    bool is_next = rules->kind == MU_USER_TIME_NEXT;
    char when[MU_CALENDAR_TEXT_SIZE];
    struct mu_due due;
    int64_t at_s;

    if (rules->kind == MU_USER_TIME_PAST || !mu_text_format(when, sizeof(when), "%s", text)) {
        return false;
    }
    if (strspn(when, DIGITS "-") == DATE_LENGTH && when[DATE_LENGTH] == 'T') {
        when[DATE_LENGTH] = ' ';
    }
    if (mu_due_parse_calendar(when, "", rules->zones, &due, NULL) < 0) {
        return false;
    }
    if (!due.zone[0]) {
        (void)mu_text_format(due.zone, sizeof(due.zone), "%s", rules->zone);
    }
    at_s = is_next ? mu_due_next_s(&due, rules->now_ms / 1000) : MU_CALENDAR_NEVER;
    at_s = at_s == MU_CALENDAR_NEVER ? mu_due_next_s(&due, -1) : at_s;
    if (at_s == MU_CALENDAR_NEVER) {
        return false;
    }
    *ret_ms = at_s * 1000;
    return is_next || mu_due_next_s(&due, at_s) == MU_CALENDAR_NEVER;
}

int
mu_user_time_parse(const char *text, const struct mu_user_time_rules *rules, int64_t *ret_wall_ms)
{
    int64_t number = 0;

    if (*text == '@' && mu_text_parse_int64(text + 1, &number) == 0 && number >= 0 &&
        number <= SECONDS_MAX) {
        number *= 1000;
    } else if (!parse_relative(text, rules, &number) && !parse_absolute(text, rules, &number) &&
               !parse_calendar(text, rules, &number)) {
        return -EBADMSG;
    }
    *ret_wall_ms = number;
    return 0;
}
