/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/calendar.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"

enum {
    DAY_S = 86400,
    NUMBER_MAX = 9999,
    CRON_FIELDS_COUNT = 5,
    MICROS = 1000000,
};

/* One field of a calendar expression. */
struct field {
    const char *name;         /* In sentences. */
    const char *const *words; /* For 'first' and on; ended by null. Or null. */
    int first;
    int min;
    int max;
};

/* One item of a list, in millionths: systemd allows fractions of a second. */
struct item {
    int64_t first;
    int64_t last;
    int64_t step;
    bool is_open; /* "5/2": a step, and no end. */
};

static const char *const month_words[] = {"jan", "feb", "mar", "apr", "may", "jun", "jul",
                                          "aug", "sep", "oct", "nov", "dec", NULL};
static const char *const weekday_words[] = {"sunday",   "monday", "tuesday",  "wednesday",
                                            "thursday", "friday", "saturday", NULL};

static const struct field second_field = {"second", NULL, 0, 0, 59};
static const struct field minute_field = {"minute", NULL, 0, 0, 59};
static const struct field hour_field = {"hour", NULL, 0, 0, 23};
static const struct field day_field = {"day of the month", NULL, 0, 1, 31};
static const struct field day_left_field = {"day from the end of the month", NULL, 0, 1, 31};
static const struct field month_field = {"month", month_words, 1, 1, 12};
static const struct field year_field = {"year", NULL, 0, MU_CALENDAR_YEAR_MIN,
                                        MU_CALENDAR_YEAR_MAX};
/* 7 is Sunday, too, so that Friday to Sunday can be specified. */
static const struct field weekday_field = {"day of the week", weekday_words, 0, 0, 7};

/* The shorthands of cron and systemd. */
static const struct {
    const char *word;
    const char *means;
} known_words[] = {
    {"@hourly", "0 * * * *"},
    {"@daily", "0 0 * * *"},
    {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"},
    {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
    {"minutely", "*-*-* *:*:00"},
    {"hourly", "*-*-* *:00:00"},
    {"daily", "*-*-* 00:00:00"},
    {"weekly", "Mon *-*-* 00:00"},
    {"monthly", "*-*-01 00:00:00"},
    {"yearly", "*-01-01 00:00"},
    {"annually", "*-01-01 00:00"},
    {"quarterly", "*-01,04,07,10-01 00:00"},
    {"semiannually", "*-01,07-01 00:00"},
    /* systemd accepts these spellings too, without documenting them. */
    {"semi-annually", "*-01,07-01 00:00"},
    {"biannually", "*-01,07-01 00:00"},
    {"bi-annually", "*-01,07-01 00:00"},
    {"anually", "*-01-01 00:00"},
};

/* ---- Sets -------------------------------------------------------------------------- */

static void
set_add(struct mu_calendar_set *set, int number)
{
    set->words[number / 64] |= UINT64_C(1) << (number % 64);
}

static bool
set_has(const struct mu_calendar_set *set, int number)
{
    return set->words[number / 64] >> (number % 64) & 1;
}

/* Returns the first number of 'set' from 'from' to 'max', or -1. */
static int
set_next(const struct mu_calendar_set *set, int from, int max)
{
    for (int number = from; number <= max; number++) {
        if (set_has(set, number)) {
            return number;
        }
    }
    return -1;
}

/* ---- Reading ------------------------------------------------------------------------- */

/* Reads one number or name from '*at' on. False when there is none. */
static bool
value_read(const struct field *field, const char **at, int *ret_value)
{
    const char *text = *at;
    size_t length = 0;
    int value = 0;

    while (text[length] >= '0' && text[length] <= '9' && value <= NUMBER_MAX) {
        value = value * 10 + (text[length++] - '0');
    }
    if (length > 0) {
        *at += length;
        *ret_value = value;
        return true;
    }
    while ((text[length] | 0x20) >= 'a' && (text[length] | 0x20) <= 'z') {
        length++;
    }
    /* Three letters, or the whole word. */
    for (int i = 0; length >= 3 && field->words && field->words[i]; i++) {
        const char *word = field->words[i];
        size_t same = 0;

        while (same < length && word[same] == (text[same] | 0x20)) {
            same++;
        }
        if (same == length && (length == 3 || word[length] == '\0')) {
            *at += length;
            *ret_value = field->first + i;
            return true;
        }
    }
    return false;
}

static int
invalid_value_report(const struct field *field, const char *item, struct mu_errbuf *err)
{
    mu_errbuf_set(err,
                  "invalid value \"%s\" for the %s: expected %d to %d, "
                  "such as \"%d\", \"%d,%d\" or \"*\"",
                  item, field->name, field->min, field->max, field->min, field->min,
                  field->min + 1);
    return -EBADMSG;
}

/* Reads the ".25" behind a second, rounded to millionths. */
static int64_t
fraction_read(const char **at)
{
    const char *text = *at;
    int64_t weight = MICROS;
    int64_t tenths = 0; /* Of a millionth. */

    if (text[0] != '.' || text[1] < '0' || text[1] > '9') {
        return 0;
    }
    for (text++; *text >= '0' && *text <= '9'; text++, weight /= 10) {
        tenths += (*text - '0') * weight;
    }
    *at = text;
    return (tenths + 5) / 10;
}

/* Reads the start or the end of a range, in millionths. */
static bool
range_bound_read(const struct field *field, const char **at, int64_t *ret_micros)
{
    int value;

    if (!value_read(field, at, &value)) {
        return false;
    }
    if (field == &year_field && value < 100) {
        value += value < 70 ? 2000 : 1900;
    }
    *ret_micros = (int64_t)value * MICROS + (field == &second_field ? fraction_read(at) : 0);
    return true;
}

/* Reads "*", "5", "5-9" or "5..9". */
static bool
range_read(const struct field *field, const char **at, struct item *item)
{
    size_t length;

    *item = (struct item){.first = (int64_t)field->min * MICROS,
                          .last = (int64_t)(field->max + 1) * MICROS - 1,
                          .step = MICROS};
    if (**at == '*') {
        ++*at;
        return true;
    }
    if (!range_bound_read(field, at, &item->first)) {
        return false;
    }
    item->is_open = **at == '/';
    item->last = item->is_open ? item->last : item->first;
    length = strncmp(*at, "..", 2) == 0 ? 2 : **at == '-';
    *at += length;
    if (length > 0 && !range_bound_read(field, at, &item->last)) {
        return false;
    }
    if (field == &weekday_field && item->last == 0 && item->first > 0) {
        item->last = (int64_t)7 * MICROS;
    }
    return true;
}

/* Reads one item of a list: a range, with or without a step such as "/2". */
static int
item_read(const struct field *field, const char *text, struct item *item, struct mu_errbuf *err)
{
    const char *at = text;

    if (strchr(text, '~')) {
        mu_errbuf_set(err,
                      "invalid value \"%s\" for the %s: random ranges are not supported; "
                      "specify a fixed value, and set random_delay",
                      text, field->name);
        return -EBADMSG;
    }
    if (!range_read(field, &at, item)) {
        return invalid_value_report(field, text, err);
    }
    if (*at == '/') {
        at++;
        if (!range_bound_read(field == &second_field ? field : &minute_field, &at, &item->step) ||
            item->step < MICROS) {
            mu_errbuf_set(err,
                          "invalid step in \"%s\": expected a number after the slash that is "
                          "at least 1",
                          text);
            return -EBADMSG;
        }
    }
    if (*at != '\0' || item->first / MICROS < field->min || item->first / MICROS > field->max ||
        item->last / MICROS > field->max) {
        return invalid_value_report(field, text, err);
    }
    if (item->first > item->last) {
        mu_errbuf_set(err,
                      "invalid range \"%s\": the end is before the start; "
                      "use two ranges separated by a comma",
                      text);
        return -EBADMSG;
    }
    return 0;
}

static void
item_add_to_set(const struct field *field, struct item item, struct mu_calendar_set *set)
{
    /* A step moves forward in time, so "~7/2" is the seventh, fifth, third and last day. */
    if (field == &day_left_field && item.is_open) {
        item.last = item.first;
        item.first = (item.first - MICROS) % item.step + MICROS;
    }
    for (int64_t micros = item.first; micros <= item.last; micros += item.step) {
        int number = (int)(micros / MICROS);

        set_add(set, field == &year_field      ? number - MU_CALENDAR_YEAR_MIN
                     : field == &weekday_field ? number % 7
                                               : number);
    }
    if (item.step > (int64_t)(field->max - field->min + 1) * MICROS) {
        set->has_long_step = true;
    }
}

/* Reads a list with commas; 'text' is taken apart. */
static int
list_read(const struct field *field, char *text, struct mu_calendar_set *set, struct mu_errbuf *err)
{
    while (text) {
        char *comma = strchr(text, ',');
        struct item item;

        if (comma) {
            *comma = '\0';
        }
        if (item_read(field, text, &item, err) < 0) {
            return -EBADMSG;
        }
        item_add_to_set(field, item, set);
        text = comma ? comma + 1 : NULL;
    }
    return 0;
}

static int
cron_read(char **fields, struct mu_calendar *calendar, struct mu_errbuf *err)
{
    /* A list that begins with a star limits nothing by itself, even "*" "/2". */
    bool is_either = fields[2][0] != '*' && fields[4][0] != '*';
    int rc = list_read(&minute_field, fields[0], &calendar->minutes, err);

    rc = rc ? rc : list_read(&hour_field, fields[1], &calendar->hours, err);
    rc = rc ? rc : list_read(&day_field, fields[2], &calendar->days, err);
    rc = rc ? rc : list_read(&month_field, fields[3], &calendar->months, err);
    rc = rc ? rc : list_read(&weekday_field, fields[4], &calendar->weekdays, err);
    calendar->is_either = is_either;
    set_add(&calendar->seconds, 0);
    for (int year = 0; year <= MU_CALENDAR_YEAR_MAX - MU_CALENDAR_YEAR_MIN; year++) {
        set_add(&calendar->years, year);
    }
    return rc;
}

/* Reads "2026-12-24", "12-24", "*-*-1", "*-2~1". */
static int
date_read(char *text, struct mu_calendar *calendar, struct mu_errbuf *err)
{
    char all[] = "*";
    char *day = text + strcspn(text, "~");
    bool is_left = *day == '~';
    char *month;
    char *year = all;
    int rc;

    if (!is_left) {
        day = strrchr(text, '-');
        if (!day) {
            mu_errbuf_set(err,
                          "invalid date \"%s\": expected a date such as "
                          "2026-12-24 or *-*-24, a time such as 02:30, or the five "
                          "fields of cron format",
                          text);
            return -EBADMSG;
        }
    }
    *day++ = '\0';
    month = strrchr(text, '-');
    if (month) {
        *month++ = '\0';
        year = text;
    } else {
        month = text;
    }
    rc = list_read(&year_field, year, &calendar->years, err);
    rc = rc ? rc : list_read(&month_field, month, &calendar->months, err);
    if (rc == 0) {
        rc = is_left ? list_read(&day_left_field, day, &calendar->days_left, err)
                     : list_read(&day_field, day, &calendar->days, err);
    }
    return rc;
}

/* Reads "02:30" and "02:30:15". */
static int
time_read(char *text, struct mu_calendar *calendar, struct mu_errbuf *err)
{
    char zero[] = "0";
    char *minutes = strchr(text, ':');
    char *seconds = minutes ? strchr(minutes + 1, ':') : NULL;
    int rc;

    if (!minutes) {
        mu_errbuf_set(err, "invalid time \"%s\": expected a time such as 02:30", text);
        return -EBADMSG;
    }
    *minutes++ = '\0';
    if (seconds) {
        *seconds++ = '\0';
    }
    rc = list_read(&hour_field, text, &calendar->hours, err);
    rc = rc ? rc : list_read(&minute_field, minutes, &calendar->minutes, err);
    return rc ? rc : list_read(&second_field, seconds ? seconds : zero, &calendar->seconds, err);
}

/* Reads "Mon..Fri 2026-*-* 02:30:00", of which any part may be missing. */
static int
systemd_format_read(char **parts, int count, struct mu_calendar *calendar, struct mu_errbuf *err)
{
    char all[] = "*";
    char each_day[] = "*-*-*";
    char midnight[] = "00:00";
    bool has_weekdays = (parts[0][0] | 0x20) >= 'a' && (parts[0][0] | 0x20) <= 'z';
    char *last = parts[0] + strlen(parts[0]) - 1;
    int i = 0;
    int rc;

    if (has_weekdays && *last == ',') {
        *last = '\0'; /* "Wed, 17:48" */
    }
    rc = list_read(&weekday_field, has_weekdays ? parts[i++] : all, &calendar->weekdays, err);
    if (rc == 0) {
        rc = date_read(i < count && !strchr(parts[i], ':') ? parts[i++] : each_day, calendar, err);
    }
    if (rc == 0) {
        rc = time_read(i < count ? parts[i++] : midnight, calendar, err);
    }
    if (rc == 0 && i < count) {
        mu_errbuf_set(err,
                      "unexpected \"%s\" after the time: expected the days of the "
                      "week, the date and the time in this order",
                      parts[i]);
        rc = -EBADMSG;
    }
    return rc;
}

/* Returns the expression for which 'text' is a shorthand, or 'text'. */
static const char *
shorthand_expand(const char *text)
{
    for (size_t i = 0; i < sizeof(known_words) / sizeof(known_words[0]); i++) {
        if (mu_text_casecmp(text, known_words[i].word) == 0) {
            return known_words[i].means;
        }
    }
    return text;
}

int
mu_calendar_read(const char *text, struct mu_calendar *ret_calendar, struct mu_errbuf *err)
{
    static const struct mu_zone utc = {0};
    char copy[MU_CALENDAR_TEXT_SIZE];
    char *parts[CRON_FIELDS_COUNT + 1];
    char *rest = NULL;
    int count = 0;
    int rc;

    *ret_calendar = (struct mu_calendar){0};
    if (!mu_text_format(copy, sizeof(copy), "%s", shorthand_expand(text))) {
        mu_errbuf_set(err, "a calendar expression can have at most %d characters",
                      MU_CALENDAR_TEXT_SIZE - 1);
        return -EBADMSG;
    }
    if (mu_text_casecmp(text, "@reboot") == 0) {
        mu_errbuf_set(err, "@reboot is not supported, because it is not a time; to start a "
                           "program with the cluster, configure it as a resource");
        return -EBADMSG;
    }
    for (char *part = strtok_r(copy, MU_CALENDAR_SPACES, &rest); part && count <= CRON_FIELDS_COUNT;
         part = strtok_r(NULL, MU_CALENDAR_SPACES, &rest)) {
        parts[count++] = part;
    }
    if (count == 0 || count > CRON_FIELDS_COUNT || parts[0][0] == '@') {
        mu_errbuf_set(err,
                      "invalid calendar expression \"%s\": expected cron "
                      "format (\"30 2 * * *\" or \"@daily\") or systemd "
                      "format (\"Mon..Fri 02:30\")",
                      text);
        return -EBADMSG;
    }
    rc = count == CRON_FIELDS_COUNT ? cron_read(parts, ret_calendar, err)
                                    : systemd_format_read(parts, count, ret_calendar, err);
    if (rc == 0 && mu_calendar_next_s(ret_calendar, &utc, -1) == MU_CALENDAR_NEVER) {
        mu_errbuf_set(err,
                      "calendar expression \"%s\" never matches: the date "
                      "does not exist",
                      text);
        rc = -EBADMSG;
    }
    return rc;
}

bool
mu_calendar_has_step_beyond_range(const struct mu_calendar *calendar)
{
    return calendar->seconds.has_long_step || calendar->minutes.has_long_step ||
           calendar->hours.has_long_step || calendar->days.has_long_step ||
           calendar->months.has_long_step || calendar->weekdays.has_long_step;
}

/* ---- Looking ahead --------------------------------------------------------------------- */

/* A day of the calendar that is in force since 1582. */
struct day {
    int year;
    int month;
    int day;
    int weekday;
};

/* 'number' counts from the first of January 1970, a Thursday. */
static struct day
day_from_number(int64_t number)
{
    struct mu_time_date date = mu_time_date_of(number);

    return (struct day){.year = (int)date.year,
                        .month = date.month,
                        .day = date.day,
                        .weekday = (int)((number + 4) % 7)};
}

static void
day_advance(struct day *day)
{
    day->weekday = (day->weekday + 1) % 7;
    if (++day->day > mu_time_days_in_month(day->year, day->month)) {
        day->day = 1;
        if (++day->month > 12) {
            day->month = 1;
            day->year++;
        }
    }
}

static bool
day_is_due(const struct mu_calendar *calendar, const struct day *day)
{
    int left = mu_time_days_in_month(day->year, day->month) - day->day + 1;
    bool is_day = set_has(&calendar->days, day->day) || set_has(&calendar->days_left, left);
    bool is_weekday = set_has(&calendar->weekdays, day->weekday);

    return set_has(&calendar->years, day->year - MU_CALENDAR_YEAR_MIN) &&
           set_has(&calendar->months, day->month) &&
           (calendar->is_either ? is_day || is_weekday : is_day && is_weekday);
}

/* Returns the first second of a day from 'from_s' on that is due, or -1. */
static int
next_time_of_day_find(const struct mu_calendar *calendar, int from_s)
{
    int hour = from_s / 3600;
    int minute = from_s / 60 % 60;
    int second = set_next(&calendar->seconds, from_s % 60, 59);

    if (second < 0) {
        minute++;
    }
    if (set_next(&calendar->minutes, minute, 59) != minute) {
        second = -1;
    }
    minute = set_next(&calendar->minutes, minute, 59);
    if (minute < 0) {
        hour++;
    }
    if (set_next(&calendar->hours, hour, 23) != hour) {
        minute = -1;
    }
    hour = set_next(&calendar->hours, hour, 23);
    if (hour < 0) {
        return -1;
    }
    if (minute < 0) {
        minute = set_next(&calendar->minutes, 0, 59);
        second = -1;
    }
    if (second < 0) {
        second = set_next(&calendar->seconds, 0, 59);
    }
    return hour * 3600 + minute * 60 + second;
}

/* Returns what a clock on the wall shows when it is due first, from 'from_s' on. */
static int64_t
next_local_time_find(const struct mu_calendar *calendar, int64_t from_s)
{
    int64_t number = from_s > 0 ? from_s / DAY_S : 0;
    int time_s = from_s > 0 ? (int)(from_s % DAY_S) : 0;

    for (struct day day = day_from_number(number); day.year <= MU_CALENDAR_YEAR_MAX;
         day_advance(&day), number++, time_s = 0) {
        int found_s = day_is_due(calendar, &day) ? next_time_of_day_find(calendar, time_s) : -1;

        if (found_s >= 0) {
            return number * DAY_S + found_s;
        }
    }
    return MU_CALENDAR_NEVER;
}

static bool
matches_every_hour(const struct mu_calendar *calendar)
{
    for (int hour = 0; hour < 24; hour++) {
        if (!set_has(&calendar->hours, hour)) {
            return false;
        }
    }
    return true;
}

int64_t
mu_calendar_next_s(const struct mu_calendar *calendar, const struct mu_zone *zone, int64_t after_s)
{
    int64_t from_s = after_s + 1;
    int64_t wall_s = after_s + mu_zone_offset_s(zone, after_s);
    int64_t at_s = after_s;

    /* Each turn of this one looks between two changes of the clock. */
    while (matches_every_hour(calendar)) {
        int32_t offset_s = mu_zone_offset_s(zone, from_s);
        int64_t change_s = mu_zone_next_transition_s(zone, from_s);

        wall_s = next_local_time_find(calendar, from_s + offset_s);
        if (wall_s == MU_CALENDAR_NEVER || wall_s - offset_s < change_s) {
            return wall_s == MU_CALENDAR_NEVER ? wall_s : wall_s - offset_s;
        }
        from_s = change_s;
    }
    /* A repeated local time is not due again. */
    while (at_s <= after_s) {
        wall_s = next_local_time_find(calendar, wall_s + 1);
        if (wall_s == MU_CALENDAR_NEVER) {
            return wall_s;
        }
        at_s = mu_zone_local_to_utc_s(zone, wall_s);
    }
    return at_s;
}
