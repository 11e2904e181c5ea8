/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/rule_date.h"

#include <errno.h>
#include <string.h>

#include "base/scan.h"
#include "base/text.h"
#include "base/time.h"

enum { DAY_S = 86400 };

static int64_t
floor_div(int64_t a, int64_t b)
{
    int64_t quotient = a / b;

    return a % b < 0 ? quotient - 1 : quotient;
}

static int
week_day_of(int64_t days)
{
    int64_t since_monday = days + 3; /* 1970 began on a Thursday. */

    return (int)(since_monday - floor_div(since_monday, 7) * 7) + 1;
}

/* A year has 53 weeks when it begins on a Thursday, or on a Wednesday and has
 * a leap day. */
static int
weeks_in_year(int64_t year)
{
    int first = week_day_of(mu_time_days_of(year, 1, 1));

    return first == 4 || (first == 3 && mu_time_is_leap_year(year)) ? 53 : 52;
}

void
mu_rule_date_from(int64_t at_s, struct mu_rule_date *date)
{
    int64_t days = floor_div(at_s, DAY_S);
    int64_t rest = at_s - days * DAY_S;
    int64_t week;
    struct mu_time_date civil = mu_time_date_of(days);

    date->month_day = civil.day;
    date->month = civil.month;
    date->year = civil.year;
    date->hour = (int)(rest / 3600);
    date->minute = (int)(rest / 60 % 60);
    date->second = (int)(rest % 60);
    date->year_day = (int)(days - mu_time_days_of(date->year, 1, 1) + 1);
    date->week_day = week_day_of(days);
    /* The week belongs to the year that its Thursday is in. */
    week = (date->year_day - date->week_day + 10) / 7;
    date->week_year = date->year;
    if (week < 1) {
        date->week_year--;
        week = weeks_in_year(date->week_year);
    } else if (week > weeks_in_year(date->year)) {
        date->week_year++;
        week = 1;
    }
    date->week = (int)week;
}

/* As for Easter: the golden number of a year gives the age of the moon at its
 * beginning, the epact, and 177 days are six months of the moon. */
int
mu_rule_date_moon(const struct mu_rule_date *date)
{
    int64_t golden = (date->year % 19 + 19) % 19 + 1;
    int64_t epact = (11 * golden + 18) % 30;

    if (epact == 24 || (epact == 25 && golden > 11)) {
        epact++;
    }
    return (int)((((date->year_day + epact) * 6 + 11) % 177 / 22) & 7);
}

int64_t
mu_rule_date_day(int64_t year, int64_t month, int64_t day)
{
    int64_t years = floor_div(month - 1, 12);

    return (mu_time_days_of(year + years, (int)(month - 1 - years * 12) + 1, 1) +
            day - 1) *
           DAY_S;
}

/* Reads year and month and day, year and day of the year, or year and week and
 * day of the week, each with or without dashes. */
static int
day_parse(const char **text, int64_t *ret_days)
{
    const char *c = *text;
    int year;
    int month;
    int day = 1;
    unsigned digits = 0;
    bool has_dash;

    if (!mu_scan_digits(&c, 4, &year) || year < 1) {
        return -EBADMSG;
    }
    has_dash = *c == '-';
    c += has_dash;
    if (*c == 'W') {
        int week;

        c++;
        if (!mu_scan_digits(&c, 2, &week) || week < 1 || week > weeks_in_year(year)) {
            return -EBADMSG;
        }
        if (*c == '-' || (*c >= '1' && *c <= '7')) {
            c += *c == '-';
            if (!mu_scan_digits(&c, 1, &day) || day < 1 || day > 7) {
                return -EBADMSG;
            }
        }
        /* The fourth of January is always in the first week. */
        *ret_days = mu_time_days_of(year, 1, 4);
        *ret_days += (week - 1) * 7 + day - week_day_of(*ret_days);
        *text = c;
        return 0;
    }
    while (c[digits] >= '0' && c[digits] <= '9') {
        digits++;
    }
    if (digits == 3) {
        (void)mu_scan_digits(&c, 3, &day);
        if (day < 1 || day > 365 + mu_time_is_leap_year(year)) {
            return -EBADMSG;
        }
        *ret_days = mu_time_days_of(year, 1, 1) + day - 1;
        *text = c;
        return 0;
    }
    if (!mu_scan_digits(&c, 2, &month) || month < 1 || month > 12) {
        return -EBADMSG;
    }
    if (has_dash ? *c == '-' : true) {
        c += has_dash;
        if (!mu_scan_digits(&c, 2, &day)) {
            return -EBADMSG;
        }
    }
    if (day < 1 || day > mu_time_days_in_month(year, month)) {
        return -EBADMSG;
    }
    *ret_days = mu_time_days_of(year, month, day);
    *text = c;
    return 0;
}

/* Reads minutes or seconds, if they follow; the colon is optional. False if they are invalid. */
static bool
sixtieths_read(const char **at, int *value)
{
    return !(mu_scan_skip_prefix(at, ":") || mu_scan_is_digit(**at)) ||
           (mu_scan_digits(at, 2, value) && *value <= 59);
}

static int
time_parse(const char **text, int64_t *ret_s)
{
    const char *c = *text;
    int hour;
    int minute = 0;
    int second = 0;

    if (!mu_scan_digits(&c, 2, &hour) || hour > 24 || !sixtieths_read(&c, &minute) ||
        !sixtieths_read(&c, &second)) {
        return -EBADMSG;
    }
    if (hour == 24 && (minute > 0 || second > 0)) {
        return -EBADMSG;
    }
    *ret_s = hour * 3600 + minute * 60 + second;
    *text = c;
    return 0;
}

static int
offset_parse(const char **text, int64_t *ret_s)
{
    const char *c = *text;
    bool is_negative = *c == '-';
    int hour;
    int minute = 0;

    *ret_s = 0;
    if (*c == 'Z') {
        *text = c + 1;
        return 0;
    }
    if (*c != '+' && *c != '-') {
        return 0;
    }
    c++;
    if (!mu_scan_digits(&c, 2, &hour) || hour > 23 || !sixtieths_read(&c, &minute)) {
        return -EBADMSG;
    }
    *ret_s = (is_negative ? -1 : 1) * (hour * 3600 + minute * 60);
    *text = c;
    return 0;
}

int
mu_rule_date_parse(const char *text, int64_t *ret_s, bool *ret_is_wall)
{
    int64_t offset_s;

    return mu_rule_date_parse_offset(text, ret_s, ret_is_wall, &offset_s);
}

int
mu_rule_date_parse_offset(const char *text, int64_t *ret_s, bool *ret_is_wall,
                          int64_t *ret_offset_s)
{
    int64_t days;
    int64_t time_s = 0;
    int64_t offset_s = 0;
    bool is_wall = false;

    text += strspn(text, " ");
    if (day_parse(&text, &days) < 0) {
        return -EBADMSG;
    }
    if (*text == 'T' || *text == ' ') {
        text += strspn(text, "T ");
        is_wall = *text;
        if (is_wall && time_parse(&text, &time_s) < 0) {
            return -EBADMSG;
        }
        text += strspn(text, " ");
        is_wall = is_wall && !*text;
        if (offset_parse(&text, &offset_s) < 0) {
            return -EBADMSG;
        }
    } else if (*text == 'Z') {
        text++;
    }
    text += strspn(text, " ");
    if (*text) {
        return -EBADMSG;
    }
    *ret_s = days * DAY_S + time_s - offset_s;
    *ret_is_wall = is_wall;
    *ret_offset_s = offset_s;
    return 0;
}

bool
mu_rule_date_range_parse(const char *text, int64_t *ret_low, int64_t *ret_high)
{
    const char *dash = strchr(text, '-');
    char number[24];

    *ret_low = INT64_MIN;
    *ret_high = INT64_MAX;
    if (!dash) {
        bool is_number = *text >= '0' && *text <= '9' &&
                         mu_text_parse_int64(text, ret_low) == 0;

        *ret_high = *ret_low;
        return is_number;
    }
    if ((dash == text && !dash[1]) || (size_t)(dash - text) >= sizeof(number)) {
        return false;
    }
    memcpy(number, text, (size_t)(dash - text));
    number[dash - text] = '\0';
    return (!*number || mu_text_parse_int64(number, ret_low) == 0) &&
           (!dash[1] || (dash[1] != '-' && dash[1] != '+' &&
                         mu_text_parse_int64(dash + 1, ret_high) == 0));
}

static int64_t
limited_add(int64_t a, int64_t b)
{
    int64_t sum;

    if (__builtin_add_overflow(a, b, &sum)) {
        return b < 0 ? INT64_MIN / 2 : INT64_MAX / 2;
    }
    return sum;
}

int64_t
mu_rule_date_add(int64_t at_s, const struct mu_rule_duration *duration)
{
    struct mu_rule_date date;
    int64_t latest_s = mu_rule_date_day(MU_RULE_DATE_YEAR_MAX, 12, 31);
    int64_t months;
    int64_t year;
    int64_t sum_s;
    int month;
    int day;

    mu_rule_date_from(at_s, &date);
    months = limited_add(duration->years * 12, duration->months);
    months = limited_add(months, date.month - 1);
    year = limited_add(date.year, floor_div(months, 12));
    month = (int)(months - floor_div(months, 12) * 12) + 1;
    if (year > MU_RULE_DATE_YEAR_MAX || year < 0) {
        return latest_s;
    }
    day = date.month_day;
    if (day > mu_time_days_in_month(year, month)) {
        day = mu_time_days_in_month(year, month);
    }
    sum_s = mu_time_days_of(year, month, day) * DAY_S + date.hour * 3600 +
            date.minute * 60 + date.second;
    sum_s = limited_add(sum_s, duration->weeks * 7 * DAY_S);
    sum_s = limited_add(sum_s, duration->days * DAY_S);
    sum_s = limited_add(sum_s, duration->hours * 3600);
    sum_s = limited_add(sum_s, duration->minutes * 60);
    sum_s = limited_add(sum_s, duration->seconds);
    return sum_s < latest_s ? sum_s : latest_s;
}
