/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/timespec.h"

#include <string.h>

#include "base/past_time.h"
#include "base/text.h"
#include "base/time.h"
#include "sys/zone.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"

/* Rules know seconds: an end within this one would be over before it began. */
enum { SOONEST_MS = 2000 };

int
mu_timespec_read(struct mu_tool *tool, const char *text, const char **ret_until)
{
    bool is_span = text[0] == 'P' || (text[0] >= '0' && text[0] <= '9');
    int64_t when_ms;
    int64_t span_ms;

    if (mu_time_parse(text, &when_ms) == 0) {
        *ret_until = mu_moment_text(tool, when_ms);
    } else if (is_span && mu_text_parse_user_duration(text, &span_ms) == 0) {
        *ret_until = mu_moment_text(tool, mu_tool_now_ms() + span_ms);
    }
    return MU_TOOL_OK;
}

int
mu_timespec_after(struct mu_tool *tool, const char *name, const char *text,
                  const char **ret_until)
{
    int64_t when_ms;

    *ret_until = NULL;
    if (mu_timespec_read(tool, text, ret_until) != MU_TOOL_OK || !*ret_until) {
        return mu_error_invalid(tool, text, name,
                                "a duration such as 2h, or a date");
    }
    if (mu_time_parse(*ret_until, &when_ms) == 0 &&
        when_ms - mu_tool_now_ms() < SOONEST_MS) {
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
    const char *text = mu_arguments_text(tool, name);
    struct mu_past_time past;
    struct mu_zone zone;

    if (!text) {
        return MU_TOOL_OK;
    }
    if (mu_past_time_parse(text, mu_tool_now_ms(), &past) < 0) {
        return mu_error_invalid(tool, text, name,
                                "a duration such as 2h, or a time such as "
                                "2026-11-22T09:00:00Z");
    }
    mu_zone_here(mu_tool_now_ms(), &zone);
    if (past.lacks_zone && mu_zone_offset_s(&zone, past.wall_ms / 1000) != 0) {
        mu_tool_say(tool, "%s: \"%s\" is read as UTC; for local time, add its offset, as in +01:00",
                    tool->program, text);
    }
    *ret_wall_ms = past.wall_ms;
    return MU_TOOL_OK;
}

const char *
mu_moment_text(struct mu_tool *tool, int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms, text);
    text[10] = ' ';
    return mu_text_make(&tool->arena, "%.19sZ", text);
}
