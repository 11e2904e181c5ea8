/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/timespec.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "job/due.h"
#include "sys/zone.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"

/* Rules know seconds: an end within this one would be over before it began. */
enum { SOONEST_MS = 2000 };

static const char *
zone_choose(const char *fallback)
{
    const char *name = getenv("MUSTER_TIMEZONE");

    return !name || !*name ? fallback : strcmp(name, "local") == 0 ? "" : name;
}

/* Writes RFC 3339, and returns the offset in it, or "UTC". */
static const char *
time_format(int64_t wall_ms, const char *zone_name, char ret_text[MU_TIME_SIZE])
{
    struct mu_zone zone;
    int32_t offset_s;
    size_t length;

    mu_zone_database.load(zone_name, wall_ms, &zone);
    offset_s = mu_zone_offset_s(&zone, wall_ms / 1000);
    mu_time_format(wall_ms + offset_s * INT64_C(1000), ret_text);
    if (offset_s == 0) {
        return "UTC";
    }
    length = strlen(ret_text) - 1;
    (void)mu_text_format(ret_text + length, MU_TIME_SIZE - length, "%c%02d:%02d",
                         offset_s < 0 ? '-' : '+', abs(offset_s) / 3600, abs(offset_s) / 60 % 60);
    return ret_text + length;
}

static const char *
time_describe(struct mu_tool *tool, int64_t wall_ms, const char *zone)
{
    char text[MU_TIME_SIZE];
    const char *offset = time_format(wall_ms, zone, text);

    return mu_text_make(&tool->arena, "%.10s %.8s %s", text, strchr(text, 'T') + 1, offset);
}

const char *
mu_timespec_localize(const char *timestamp, char ret_text[MU_TIME_SIZE])
{
    const char *zone = zone_choose(NULL);
    int64_t wall_ms;

    if (zone && timestamp && mu_time_parse(timestamp, &wall_ms) == 0) {
        (void)time_format(wall_ms, zone, ret_text);
    } else {
        (void)mu_text_format(ret_text, MU_TIME_SIZE, "%s", timestamp ? timestamp : "?");
    }
    return ret_text;
}

int
mu_timespec_parse(struct mu_tool *tool, struct mu_timespec spec, int64_t *ret_wall_ms)
{
    static const char *const expected[] = {
        [MU_USER_TIME_PAST] = "a duration such as 2h, or a time such as 2026-11-22T09:00:00Z",
        [MU_USER_TIME_NEXT] = "a time such as 2h (from now), 22:00 or \"2027-01-31 22:00\"",
        [MU_USER_TIME_DATED] = "a duration such as 2h, or a date such as \"2027-01-31 22:00\""};
    const struct mu_user_time_rules rules = {
        .kind = spec.kind,
        .zone = spec.zone ? spec.zone : zone_choose(spec.is_local ? "" : "UTC"),
        .now_ms = spec.now_ms ? *spec.now_ms : mu_tool_now_ms(),
        .zones = &mu_zone_database};
    struct mu_errbuf err;

    if (*rules.zone && mu_due_check_zone(rules.zone, rules.zones, &err) < 0) {
        return mu_tool_usage(tool, "invalid MUSTER_TIMEZONE: %s, or \"local\"", err.text);
    }
    if (mu_user_time_parse(spec.text, &rules, ret_wall_ms) < 0) {
        return mu_error_invalid_value(tool, spec.text, spec.name, expected[spec.kind]);
    }
    /* Collected standard error becomes the "warnings" of a JSON result. */
    if (!spec.is_quiet && !tool->is_collected && !tool->is_peer) {
        const char *time = time_describe(tool, *ret_wall_ms, rules.zone);
        const char *local = time_describe(tool, *ret_wall_ms, "");

        mu_tool_say(tool, "%s %s means %s%s", spec.name, spec.text, time,
                    strcmp(time, local) ? mu_text_make(&tool->arena, " (local time: %s)", local) : "");
    }
    return MU_TOOL_OK;
}

int
mu_timespec_read(struct mu_tool *tool, const char *text, const char **ret_until)
{
    const struct mu_timespec spec = {"LIFETIME", text, MU_USER_TIME_DATED,
                                     .zone = tool->is_peer ? "UTC" : NULL};
    bool is_number = text[0] >= '0' && text[0] <= '9';
    int64_t ms;
    int code;

    /* Anything else can be the name of a node. Pacemaker's commands print their own error. */
    if (!((is_number || text[0] == 'P') && mu_text_parse_user_duration(text, &ms) == 0) &&
        !(tool->is_peer ? mu_time_parse(text, &ms) == 0
                        : is_number && strchr(text, '-') && strchr(text, ':'))) {
        return MU_TOOL_OK;
    }
    code = mu_timespec_parse(tool, spec, &ms);
    *ret_until = code ? NULL : mu_moment_text(tool, ms);
    return code;
}

int
mu_timespec_after(struct mu_tool *tool, const char *name, const char *text,
                  const char **ret_until)
{
    int64_t when_ms = 0;
    int code = mu_timespec_parse(tool, (struct mu_timespec){name, text, .kind = MU_USER_TIME_DATED},
                                 &when_ms);

    if (code) {
        return code;
    }
    *ret_until = mu_moment_text(tool, when_ms);
    if (when_ms - when_ms % 1000 - mu_tool_now_ms() < SOONEST_MS) {
        return mu_tool_reject(
            tool, MU_TOOL_USAGE, name,
            "invalid value \"%s\" for %s: the change would expire immediately; "
            "specify a longer duration or a later date",
            text, name);
    }
    return MU_TOOL_OK;
}

int
mu_timespec_before(struct mu_tool *tool, const char *name, int64_t *ret_wall_ms)
{
    const struct mu_timespec spec = {name, mu_arguments_text(tool, name), .kind = MU_USER_TIME_PAST};

    return spec.text ? mu_timespec_parse(tool, spec, ret_wall_ms) : MU_TOOL_OK;
}

const char *
mu_moment_text(struct mu_tool *tool, int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms, text);
    text[10] = ' ';
    return mu_text_make(&tool->arena, "%.19sZ", text);
}
