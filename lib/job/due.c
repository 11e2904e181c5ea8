/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/due.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"

enum {
    DAY_S = 86400,
    NEAR_S = 7 * DAY_S, /* A zone's table is valid at least this far beyond its time. */
    CRON_FIELDS_COUNT = 5,
};

static bool
is_utc(const char *name)
{
    return mu_text_casecmp(name, "UTC") == 0;
}

/* Copies 'when' without the whitespace around it. Returns its number of fields. */
static unsigned
expression_trim_copy(const char *when, char text[MU_CALENDAR_TEXT_SIZE])
{
    unsigned count = 0;
    size_t size = 0;

    for (when += strspn(when, MU_CALENDAR_SPACES); *when; count++) {
        size_t length = strcspn(when, MU_CALENDAR_SPACES);

        if (count > 0) {
            text[size++] = ' ';
        }
        memcpy(text + size, when, length);
        size += length;
        when += length + strspn(when + length, MU_CALENDAR_SPACES);
    }
    text[size] = '\0';
    return count;
}

/* Cuts the time zone off 'text' and returns it, or "". Apart from the first field, only the
 * last two of cron format can start with a letter. */
static const char *
timezone_split_off(char *text, unsigned fields_count)
{
    char *space = strrchr(text, ' ');

    if (!space || fields_count == CRON_FIELDS_COUNT || (space[1] | 0x20) < 'a' ||
        (space[1] | 0x20) > 'z') {
        return "";
    }
    *space = '\0';
    return space + 1;
}

/* Rewrites "@SECONDS" as a date and time in UTC. Returns false for any other text. */
static bool
timestamp_expand(char text[MU_CALENDAR_TEXT_SIZE])
{
    char date[MU_TIME_SIZE];
    int64_t seconds;

    if (text[0] != '@' || mu_text_parse_int64(text + 1, &seconds) < 0 || seconds < 0 ||
        seconds >= mu_time_days_of(MU_CALENDAR_YEAR_MAX + 1, 1, 1) * DAY_S) {
        return false;
    }
    mu_time_format(seconds * 1000, date);
    return mu_text_format(text, MU_CALENDAR_TEXT_SIZE, "%.10s %.8s", date, date + 11);
}

int
mu_due_check_zone(const char *name, const struct mu_zone_database *zones, struct mu_errbuf *err)
{
    if (is_utc(name) || (strlen(name) < MU_DUE_ZONE_SIZE && zones->exists(name))) {
        return 0;
    }
    mu_errbuf_set(err,
                  "time zone \"%.64s\" not found on this node: expected UTC or a name such as "
                  "Europe/Berlin from /usr/share/zoneinfo (package tzdata)",
                  name);
    return -ENOENT;
}

int
mu_due_parse_calendar(const char *when, const char *timezone, const struct mu_zone_database *zones,
                      struct mu_due *ret_due, struct mu_errbuf *err)
{
    char text[MU_CALENDAR_TEXT_SIZE];
    const char *zone;

    *ret_due = (struct mu_due){.zones = zones};
    if (strlen(when) >= sizeof(text)) {
        return mu_calendar_read(when, &ret_due->calendar, err); /* It has the message. */
    }
    zone = timezone_split_off(text, expression_trim_copy(when, text));
    if (zone[0] && timezone[0] && mu_text_casecmp(zone, timezone) != 0) {
        mu_errbuf_set(err, "conflicting time zones \"%.64s\" and \"%.64s\"; specify only one", zone,
                      timezone);
        return -EBADMSG;
    }
    zone = zone[0] ? zone : timezone;
    (void)mu_text_format(ret_due->zone, sizeof(ret_due->zone), "%s", is_utc(zone) ? "UTC" : zone);
    if (zone[0] && mu_due_check_zone(zone, zones, err) < 0) {
        return mu_calendar_read(text, &ret_due->calendar, err) < 0 ? -EBADMSG : -ENOENT;
    }
    if (timestamp_expand(text)) {
        (void)mu_text_format(ret_due->zone, sizeof(ret_due->zone), "UTC");
    }
    return mu_calendar_read(text, &ret_due->calendar, err);
}

int64_t
mu_due_next_s(const struct mu_due *due, int64_t after_s)
{
    for (;;) {
        struct mu_zone zone;
        int64_t next_s;

        due->zones->load(due->zone, after_s * 1000, &zone);
        next_s = mu_calendar_next_s(&due->calendar, &zone, after_s);
        if (next_s == MU_CALENDAR_NEVER || next_s - after_s <= NEAR_S) {
            return next_s;
        }
        after_s = next_s - (int64_t)2 * DAY_S; /* No two offsets differ by more. */
    }
}

int64_t
mu_due_last_s(const struct mu_due *due, int64_t after_s, int64_t until_s)
{
    int64_t last_s = mu_due_next_s(due, after_s);

    if (last_s > until_s) {
        return MU_CALENDAR_NEVER;
    }
    /* Bisection: 'last_s' is due, and no time between 'until_s' and its first value is. */
    while (last_s < until_s) {
        int64_t middle_s = last_s + (until_s - last_s) / 2;
        int64_t next_s = mu_due_next_s(due, middle_s);

        if (next_s <= until_s) {
            last_s = next_s;
        } else {
            until_s = middle_s;
        }
    }
    return last_s;
}

int32_t
mu_due_utc_offset_s(const struct mu_due *due, int64_t at_s)
{
    struct mu_zone zone;

    due->zones->load(due->zone, at_s * 1000, &zone);
    return mu_zone_offset_s(&zone, at_s);
}
