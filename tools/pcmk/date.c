/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dates and durations, and iso8601, the command that prints them. */
#include "tools/pcmk/date.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

enum { INVALID_PARAMETER = 2, MINUTE_S = 60, HOUR_S = 3600 };

const struct option mu_pcmk_date_options[] = {
    {"now", no_argument, NULL, 'n'},
    {"date", required_argument, NULL, 'd'},
    {"period", required_argument, NULL, 'p'},
    {"duration", required_argument, NULL, 'D'},
    {"expected", required_argument, NULL, 'E'},
    {"seconds", no_argument, NULL, 's'},
    {"epoch", no_argument, NULL, 'S'},
    {"local", no_argument, NULL, 'L'},
    {"ordinal", no_argument, NULL, 'O'},
    {"week", no_argument, NULL, 'W'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

/* Output modifiers; of the first four, the first that is set applies. */
enum { SECONDS = 1, EPOCH = 2, WEEK = 4, ORDINAL = 8, LOCAL = 16 };

struct call {
    const char *date; /* "now" for --now. */
    const char *duration;
    const char *period;
    const char *expected;
    unsigned form;
};

struct mu_pcmk_date
mu_pcmk_date_now(void)
{
    time_t now_s = (time_t)(mu_tool_now_ms() / 1000);
    struct tm parts;

    return (struct mu_pcmk_date){now_s, localtime_r(&now_s, &parts) ? parts.tm_gmtoff : 0};
}

/* Completes "epoch", a time without a date, and a month, day or hour of one
 * digit to what the scheduler's parser takes. */
static const char *
partial_date_expand(struct mu_arena *arena, const char *text)
{
    struct mu_text_buffer full;

    if (mu_text_casecmp(text, "epoch") == 0) {
        return "1970-01-01";
    }
    mu_text_buffer_init(&full, arena);
    if (text[0] == 'T' || strcspn(text, ":") == 2) {
        struct mu_pcmk_date now = mu_pcmk_date_now();
        struct mu_rule_date today;

        mu_rule_date_from(now.at_s + now.offset_s, &today);
        mu_text_buffer_add(&full, "%" PRId64 "-%03d ", today.year, today.year_day);
    }
    for (const char *at = text; *at; at++) {
        bool is_week_day = at == text + strlen("2020-W01-") && text[5] == 'W';
        bool is_lone =
            at > text && strchr("- T:+", at[-1]) && strspn(at, "0123456789") == 1 && !is_week_day;

        mu_text_buffer_add(&full, "%s%c", is_lone ? "0" : "", *at);
    }
    return full.data ? full.data : "";
}

bool
mu_pcmk_date_parse(struct mu_arena *arena, const char *text, struct mu_pcmk_date *ret_date)
{
    struct tm parts;
    time_t wall_s;
    bool is_wall;

    if (mu_rule_date_parse_offset(partial_date_expand(arena, text), &ret_date->at_s, &is_wall,
                                  &ret_date->offset_s)) {
        return false;
    }
    wall_s = (time_t)ret_date->at_s;
    if (is_wall && gmtime_r(&wall_s, &parts)) {
        parts.tm_isdst = -1;
        ret_date->at_s = (int64_t)mktime(&parts);
        ret_date->offset_s = wall_s - ret_date->at_s;
    }
    return true;
}

bool
mu_pcmk_date_parse_duration(const char *text, struct mu_rule_duration *ret_duration)
{
    static const char units[] = "YMWDHmS"; /* m: M after T. */
    struct mu_rule_duration *duration = ret_duration;
    int64_t *const parts[] = {&duration->years,  &duration->months, &duration->weeks,
                              &duration->days,   &duration->hours,  &duration->minutes,
                              &duration->seconds};
    bool is_time = false;

    *duration = (struct mu_rule_duration){0};
    if (text[0] != 'P' || text[1] == '\0' || text[1] == ' ') {
        return false;
    }
    for (text++; *text && *text != ' '; text++) {
        const char *unit;
        long long number;
        char *end;

        if (*text == 'T') {
            is_time = true;
            continue;
        }
        number = strtoll(text, &end, 10);
        unit = strchr(units, *end == 'M' && is_time ? 'm' : *end);
        if (end == text || !*end || *end == 'm' || !unit || number > INT32_MAX ||
            number < -INT32_MAX) {
            return false;
        }
        *parts[unit - units] += number;
        text = end;
    }
    return true;
}

struct mu_pcmk_date
mu_pcmk_date_add(struct mu_pcmk_date date, const struct mu_rule_duration *duration)
{
    date.at_s = mu_rule_date_add(date.at_s + date.offset_s, duration) - date.offset_s;
    return date;
}

static const char *
date_format(struct mu_arena *arena, struct mu_pcmk_date date, unsigned form)
{
    int64_t offset_s = form & LOCAL ? date.offset_s : 0;
    int minutes = abs((int)(offset_s / MINUTE_S));
    struct mu_rule_date parts;
    const char *day;

    if (form & (SECONDS | EPOCH)) {
        int64_t origin_s = form & SECONDS ? mu_rule_date_day(1, 1, 1) : 0;

        return mu_text_make(arena, "%" PRId64, date.at_s - origin_s);
    }
    mu_rule_date_from(date.at_s + offset_s, &parts);
    if (form & WEEK) {
        day = mu_text_make(arena, "%" PRId64 "-W%02d-%d", parts.week_year, parts.week,
                           parts.week_day);
    } else if (form & ORDINAL) {
        day = mu_text_make(arena, "%" PRId64 "-%03d", parts.year, parts.year_day);
    } else {
        day = mu_text_make(arena, "%04" PRId64 "-%02d-%02d", parts.year, parts.month,
                           parts.month_day);
    }
    return mu_text_make(arena, "%s %02d:%02d:%02d%s", day, parts.hour, parts.minute, parts.second,
                        offset_s ? mu_text_make(arena, " %c%02d:%02d", offset_s < 0 ? '-' : '+',
                                                minutes / 60, minutes % 60)
                                 : "Z");
}

/* Appends "NUMBER UNITs" and 'after', unless the number is 0. */
static void
duration_unit_add(struct mu_text_buffer *text, int width, int64_t number, const char *unit,
                  const char *after)
{
    if (number != 0) {
        mu_text_buffer_add(text, "%*" PRId64 " %s%s%s", width, number, unit, number == 1 ? "" : "s",
                           after);
    }
}

static const char *
duration_format(struct mu_arena *arena, const struct mu_rule_duration *duration)
{
    int64_t days = duration->weeks * 7 + duration->days;
    int64_t seconds = duration->hours * HOUR_S + duration->minutes * MINUTE_S + duration->seconds;
    int64_t size_s = imaxabs(seconds);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    duration_unit_add(&text, 4, duration->years, "year", " ");
    duration_unit_add(&text, 2, duration->months, "month", " ");
    duration_unit_add(&text, 2, days, "day", " ");
    duration_unit_add(&text, 0, seconds, "second", "");
    if (size_s >= MINUTE_S) {
        mu_text_buffer_add(&text, " (");
        duration_unit_add(&text, 0, size_s / HOUR_S, "hour", size_s % HOUR_S ? " " : "");
        duration_unit_add(&text, 0, size_s % HOUR_S / MINUTE_S, "minute",
                          size_s % MINUTE_S ? " " : "");
        duration_unit_add(&text, 0, size_s % MINUTE_S, "second", "");
        mu_text_buffer_add(&text, ")");
    }
    return text.data ? text.data : "0 seconds";
}

static void
value_print(struct mu_tool *tool, const char *tag, const char *label, const char *value)
{
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(tool, tag, NULL, value);
    } else {
        (void)printf("%s: %s\n", label, value);
    }
}

/* Reads START/END, START/DURATION, DURATION/END, or a duration from now on. */
static bool
period_parse(struct mu_arena *arena, const char *text, struct mu_pcmk_date *ret_start,
             struct mu_pcmk_date *ret_end)
{
    const char *slash = strchr(text, '/');
    const char *last = slash ? slash + 1 : text;
    const char *first = slash ? mu_text_make(arena, "%.*s", (int)(slash - text), text) : NULL;
    struct mu_rule_duration span;

    if (first && mu_pcmk_date_parse_duration(first, &span)) {
        if (!mu_pcmk_date_parse(arena, last, ret_end)) {
            return false;
        }
        span = (struct mu_rule_duration){-span.years, -span.months,  -span.weeks,  -span.days,
                                         -span.hours, -span.minutes, -span.seconds};
        *ret_start = mu_pcmk_date_add(*ret_end, &span);
        return true;
    }
    *ret_start = mu_pcmk_date_now();
    if (first && !mu_pcmk_date_parse(arena, first, ret_start)) {
        return false;
    }
    if (mu_pcmk_date_parse_duration(last, &span)) {
        *ret_end = mu_pcmk_date_add(*ret_start, &span);
        return true;
    }
    return first && mu_pcmk_date_parse(arena, last, ret_end);
}

/* Sums saturate at the end of the calendar. */
static bool
is_in_supported_range(struct mu_pcmk_date date)
{
    int64_t wall_s = date.at_s + date.offset_s;

    return wall_s >= mu_rule_date_day(1, 1, 1) &&
           wall_s < mu_rule_date_day(MU_RULE_DATE_YEAR_MAX, 12, 31);
}

static int
fail_invalid(struct mu_tool *tool, const char *what, const char *text)
{
    return mu_pcmk_result_error(tool, INVALID_PARAMETER, "Invalid %s specified: %s", what, text);
}

static bool
is_refused_as_zero(const char *text)
{
    const char *duration = strchr(text, 'P');

    return mu_pcmk_dialect_is_forced_v3() && duration &&
           strcspn(duration, "123456789") >= strcspn(duration, "/");
}

static int
iso8601_options_run(struct mu_tool *tool, const struct call *call)
{
    struct mu_arena *arena = &tool->arena;
    struct mu_pcmk_date date = mu_pcmk_date_now();
    struct mu_rule_duration duration = {0};

    if (call->date) {
        bool is_now = mu_text_casecmp(call->date, "now") == 0;

        if (!is_now && !mu_pcmk_date_parse(arena, call->date, &date)) {
            return fail_invalid(tool, "date/time", call->date);
        }
        value_print(tool, "date", is_now ? "Current date/time" : "Date",
                    date_format(arena, date, call->form));
    }
    if (call->duration) {
        if (!mu_pcmk_date_parse_duration(call->duration, &duration) ||
            is_refused_as_zero(call->duration)) {
            return fail_invalid(tool, "duration", call->duration);
        }
        value_print(tool, "duration", "Duration", duration_format(arena, &duration));
    }
    if (call->period) {
        struct mu_pcmk_date start;
        struct mu_pcmk_date end;

        if (!period_parse(arena, call->period, &start, &end) || is_refused_as_zero(call->period) ||
            (strchr(call->period, 'P') &&
             !(is_in_supported_range(start) && is_in_supported_range(end)))) {
            return fail_invalid(tool, "interval", call->period);
        }
        (void)printf(mu_pcmk_result_wants_xml()
                         ? "  <period>\n    <start>%s</start>\n    <end>%s</end>\n  </period>\n"
                         : "Period: %s to %s\n",
                     date_format(arena, start, call->form), date_format(arena, end, call->form));
    }
    if (call->date && call->duration) {
        date = mu_pcmk_date_add(date, &duration);
        if (!is_in_supported_range(date)) {
            return fail_invalid(tool, "duration", call->duration);
        }
        value_print(tool, "duration_ends", "Duration ends at",
                    date_format(arena, date, call->form | LOCAL));
    }
    return call->date && call->expected &&
                   mu_text_casecmp(call->expected, date_format(arena, date, call->form)) != 0
               ? MU_PCMK_ERROR
               : MU_PCMK_OK;
}

int
mu_pcmk_date_run(struct mu_tool *tool, int argc, char **argv)
{
    static const char modifiers[] = "sSWOL"; /* In the order of their bits. */
    struct call call = {0};
    int option;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_date_options)) != -1) {
        switch (option) {
        case '?':
            return MU_PCMK_USAGE;
        case 'n':
        case 'd':
            call.date = option == 'n' ? "now" : optarg;
            break;
        case 'D':
            call.duration = optarg;
            break;
        case 'p':
            call.period = optarg;
            break;
        case 'E':
            call.expected = optarg;
            break;
        default:
            call.form |= 1U << (strchr(modifiers, option) - modifiers);
            break;
        }
    }
    return iso8601_options_run(tool, &call);
}
