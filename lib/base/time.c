/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/time.h"

#include <errno.h>

#include "base/panic.h"
#include "base/scan.h"
#include "base/text.h"

enum {
    SECOND_MS = 1000,
    MINUTE_MS = 60 * SECOND_MS,
    HOUR_MS = 60 * MINUTE_MS,
};
#define DAY_MS (24 * (int64_t)HOUR_MS)

/* Both conversions count in eras of 400 years that begin in March, so that a leap day
 * is the last of its year. */
struct mu_time_date
mu_time_date_of(int64_t days)
{
    int64_t shifted = days + 719468;
    int64_t era = (shifted >= 0 ? shifted : shifted - 146096) / 146097;
    int64_t day_of_era = shifted - era * 146097;
    int64_t year_of_era =
        (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365;
    int64_t day_of_year =
        day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    int64_t month_index = (5 * day_of_year + 2) / 153;
    int month = (int)(month_index < 10 ? month_index + 3 : month_index - 9);

    return (struct mu_time_date){.year = year_of_era + era * 400 + (month <= 2),
                                 .month = month,
                                 .day = (int)(day_of_year - (153 * month_index + 2) / 5 + 1)};
}

int64_t
mu_time_days_of(int64_t year, int month, int day)
{
    int64_t shifted = month <= 2 ? year - 1 : year;
    int64_t era = (shifted >= 0 ? shifted : shifted - 399) / 400;
    int64_t year_of_era = shifted - era * 400;
    int64_t month_index = month > 2 ? month - 3 : month + 9;
    int64_t day_of_year = (153 * month_index + 2) / 5 + day - 1;

    mu_assert(month >= 1 && month <= 12);
    return era * 146097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 +
           day_of_year - 719468;
}

bool
mu_time_is_leap_year(int64_t year)
{
    return (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
}

int
mu_time_days_in_month(int64_t year, int month)
{
    static const int lengths[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};

    return lengths[month - 1] + (month == 2 && mu_time_is_leap_year(year));
}

void
mu_time_format(int64_t wall_ms, char ret_text[MU_TIME_SIZE])
{
    int64_t days = wall_ms / DAY_MS;
    int64_t rest = wall_ms % DAY_MS;
    struct mu_time_date date;

    if (rest < 0) {
        rest += DAY_MS;
        days--;
    }
    date = mu_time_date_of(days);
    mu_text_format(ret_text, MU_TIME_SIZE,
                   "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", (int)date.year, date.month,
                   date.day, (int)(rest / HOUR_MS),
                   (int)(rest / MINUTE_MS % 60), (int)(rest / SECOND_MS % 60),
                   (int)(rest % SECOND_MS));
}

/* Reads exactly 'digits' digits and, unless it is NUL, the character 'after'.
 */
static int
read_number(const char **at, unsigned digits, char after, int64_t *ret_value)
{
    int value;

    if (!mu_scan_digits(at, digits, &value) || (after != '\0' && *(*at)++ != after)) {
        return -EBADMSG;
    }
    *ret_value = value;
    return 0;
}

int
mu_time_parse(const char *text, int64_t *ret_wall_ms)
{
    int64_t year, month, day, hour, minute, second;
    int64_t milli = 0;
    const char *at = text;

    if (read_number(&at, 4, '-', &year) || read_number(&at, 2, '-', &month) ||
        read_number(&at, 2, *at && at[1] && at[2] == ' ' ? ' ' : 'T', &day) ||
        read_number(&at, 2, ':', &hour) || read_number(&at, 2, ':', &minute) ||
        read_number(&at, 2, '\0', &second)) {
        return -EBADMSG;
    }
    if (*at == '.') {
        at++;
        if (read_number(&at, 3, '\0', &milli)) {
            return -EBADMSG;
        }
    }
    if (*at == 'Z') {
        at++;
    }
    if (*at != '\0' || month < 1 || month > 12 || day < 1 || day > 31 ||
        hour > 23 || minute > 59 || second > 60) {
        return -EBADMSG;
    }
    *ret_wall_ms = mu_time_days_of(year, (int)month, (int)day) * DAY_MS +
                   hour * HOUR_MS + minute * MINUTE_MS + second * SECOND_MS + milli;
    return 0;
}

void
mu_time_span(int64_t span_ms, char ret_text[MU_TIME_SIZE])
{
    static const struct {
        int64_t below_ms;
        int64_t unit_ms;
        const char *unit;
    } units[] = {
        {SECOND_MS, 1, "ms"},
        {2 * (int64_t)MINUTE_MS, SECOND_MS, "s"},
        {2 * (int64_t)HOUR_MS, MINUTE_MS, "m"},
        {2 * DAY_MS, HOUR_MS, "h"},
        {INT64_MAX, DAY_MS, "d"},
    };
    unsigned i = 0;

    if (span_ms < 0) {
        span_ms = 0;
    }
    while (span_ms >= units[i].below_ms && units[i].below_ms != INT64_MAX) {
        i++;
    }
    mu_text_format(ret_text, MU_TIME_SIZE, "%lld%s",
                   (long long)(span_ms / units[i].unit_ms), units[i].unit);
}
