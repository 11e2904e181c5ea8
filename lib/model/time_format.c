/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/time_format.h"

#include <string.h>

#include "base/text.h"
#include "model/rule_date.h"

enum { FRACTION_DIGITS = 6 };

static const char *const days[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                   "Friday", "Saturday", "Sunday"};
static const char *const months[] = {"January",   "February", "March",    "April",
                                     "May",       "June",     "July",     "August",
                                     "September", "October",  "November", "December"};

struct local_time {
    struct mu_rule_date date; /* As the wall clock shows it. */
    int64_t at_s;
    int32_t offset_s;
    int32_t ms;
};

/* Returns the expansion of a shorthand specifier. */
static const char *
shorthand_expansion(char letter)
{
    switch (letter) {
    case 'c':
        return "%a %b %e %H:%M:%S %Y";
    case 'D':
    case 'x':
        return "%m/%d/%y";
    case 'F':
        return "%Y-%m-%d";
    case 'r':
        return "%I:%M:%S %p";
    case 'R':
        return "%H:%M";
    case 'T':
    case 'X':
        return "%H:%M:%S";
    default:
        return NULL;
    }
}

static void
add_utc_offset(struct mu_text_buffer *text, int32_t offset_s)
{
    int32_t minutes = (offset_s < 0 ? -offset_s : offset_s) / 60;

    mu_text_buffer_add(text, "%c%02d%02d", offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static void
add_fraction(struct mu_text_buffer *text, int32_t ms, int digits)
{
    char all[16];

    mu_text_format(all, sizeof(all), "%03d000000", ms % 1000);
    mu_text_buffer_add(text, "%.*s", digits > 0 ? digits : FRACTION_DIGITS, all);
}

/* Returns false if the specifier is not a date field. */
static bool
add_date_field(struct mu_text_buffer *text, const struct mu_rule_date *date, char letter)
{
    const char *day = days[date->week_day - 1];
    const char *month = months[date->month - 1];
    int since_sunday = date->week_day % 7;
    int year_day = date->year_day - 1;

    switch (letter) {
    case 'a':
        mu_text_buffer_add(text, "%.3s", day);
        return true;
    case 'A':
        mu_text_buffer_add(text, "%s", day);
        return true;
    case 'b':
    case 'h':
        mu_text_buffer_add(text, "%.3s", month);
        return true;
    case 'B':
        mu_text_buffer_add(text, "%s", month);
        return true;
    case 'u':
        mu_text_buffer_add(text, "%d", date->week_day);
        return true;
    case 'w':
        mu_text_buffer_add(text, "%d", since_sunday);
        return true;
    case 'U':
        mu_text_buffer_add(text, "%02d", (year_day + 7 - since_sunday) / 7);
        return true;
    case 'W':
        mu_text_buffer_add(text, "%02d", (year_day + 7 - (date->week_day - 1)) / 7);
        return true;
    default:
        return false;
    }
}

/* The same for plain numbers. */
static bool
add_number(struct mu_text_buffer *text, const struct local_time *local_time, char letter)
{
    const struct mu_rule_date *date = &local_time->date;
    int hour = date->hour % 12 == 0 ? 12 : date->hour % 12;
    const struct {
        char letter;
        int width; /* Padded with zeros; negative: with spaces. */
        int64_t value;
    } rows[] = {
        {'C', 2, date->year / 100},
        {'d', 2, date->month_day},
        {'e', -2, date->month_day},
        {'g', 2, date->week_year % 100},
        {'G', 1, date->week_year},
        {'H', 2, date->hour},
        {'I', 2, hour},
        {'j', 3, date->year_day},
        {'k', -2, date->hour},
        {'l', -2, hour},
        {'m', 2, date->month},
        {'M', 2, date->minute},
        {'s', 1, local_time->at_s},
        {'S', 2, date->second},
        {'V', 2, date->week},
        {'y', 2, date->year % 100},
        {'Y', 1, date->year},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        long long value = rows[i].value;

        if (rows[i].letter == letter && rows[i].width < 0) {
            mu_text_buffer_add(text, "%*lld", -rows[i].width, value);
            return true;
        }
        if (rows[i].letter == letter) {
            mu_text_buffer_add(text, "%0*lld", rows[i].width, value);
            return true;
        }
    }
    return false;
}

/* Adds what '%' with 'digits' (0: none) and 'letter' stands for. */
static void
add_specifier(struct mu_text_buffer *text, const struct local_time *local_time, int digits,
              char letter)
{
    switch (letter) {
    case 'N':
        add_fraction(text, local_time->ms, digits);
        break;
    case 'n':
        mu_text_buffer_add(text, "\n");
        break;
    case 't':
        mu_text_buffer_add(text, "\t");
        break;
    case 'p':
        mu_text_buffer_add(text, local_time->date.hour < 12 ? "AM" : "PM");
        break;
    case 'z':
    case 'Z':
        add_utc_offset(text, local_time->offset_s);
        break;
    case '%':
        mu_text_buffer_add(text, "%%");
        break;
    default:
        if (!add_date_field(text, &local_time->date, letter) &&
            !add_number(text, local_time, letter)) {
            mu_text_buffer_add(text, "%%%c", letter);
        }
    }
}

/* Returns 'format' with its shorthand specifiers expanded. */
static const char *
format_expand(struct mu_arena *arena, const char *format)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const char *at = format; *at; at++) {
        const char *full = *at == '%' && at[1] ? shorthand_expansion(at[1]) : NULL;
        size_t length = *at == '%' && at[1] ? 2 : 1;

        if (full) {
            mu_text_buffer_add(&text, "%s", full);
        } else {
            mu_text_buffer_append(&text, at, length);
        }
        at += length - 1;
    }
    return text.data ? text.data : "";
}

static void
add_format(struct mu_text_buffer *text, const struct local_time *local_time, const char *format)
{
    for (const char *at = format; *at; at++) {
        int digits = 0;

        if (*at != '%' || at[1] == '\0') {
            mu_text_buffer_append(text, at, 1);
            continue;
        }
        at++;
        while (*at >= '0' && *at <= '9') {
            digits = digits < 100 ? digits * 10 + (*at - '0') : digits;
            at++;
        }
        if (*at == '\0') {
            break;
        }
        add_specifier(text, local_time, digits, *at);
    }
}

const char *
mu_time_format_custom(struct mu_arena *arena, const char *format, int64_t wall_ms,
                      const struct mu_zone *zone)
{
    int64_t at_s = wall_ms / 1000;
    struct local_time local_time = {
        .at_s = at_s, .offset_s = mu_zone_offset_s(zone, at_s), .ms = (int32_t)(wall_ms % 1000)};
    struct mu_text_buffer text;

    mu_rule_date_from(at_s + local_time.offset_s, &local_time.date);
    mu_text_buffer_init(&text, arena);
    add_format(&text, &local_time, format_expand(arena, format));
    return text.data ? text.data : "";
}
