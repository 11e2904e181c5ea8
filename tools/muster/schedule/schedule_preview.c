/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster schedule preview": prints the next due times of a schedule or an expression. */

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "model/series_name.h"
#include "show/show.h"
#include "sys/zone.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"
#include "tools/muster/schedule/schedule.h"

enum { COUNT_DEFAULT = 5, COUNT_MAX = 10000 };

/* An expression needs no cluster, so its absence is not reported here. */
static bool
has_configuration(const struct mu_tool *tool)
{
    json_auto_t *status = tool->file ? NULL : mu_client_try_status();
    bool has_status = status != NULL;

    return tool->file || has_status;
}

static bool
is_configured(struct mu_tool *tool, const char *name)
{
    const struct mu_config *config = NULL;
    uint32_t index = mu_schedule_get_config(tool, &config) ? MU_CONFIG_NONE
                                                           : mu_config_find_resource(config, name);

    return index != MU_CONFIG_NONE && mu_series_is_schedule(&config->resources[index]);
}

static int
configured_schedule_read(struct mu_tool *tool, const char *name, struct mu_schedule *schedule)
{
    struct mu_schedule_place place = {.now_ms = mu_tool_now_ms()};
    const char *invalid;
    int code;

    if (mu_arguments_has(tool, "--timezone")) {
        return mu_tool_usage(tool,
                             "--timezone applies only to a calendar expression, and \"%s\" is "
                             "read as the name of a schedule",
                             name);
    }
    code = mu_schedule_get_config(tool, &place.config);
    code = code ? code : mu_schedule_find(tool, place.config, name, &place.resource);
    if (code) {
        return code;
    }
    invalid = mu_schedule_read_parameters(tool, &place, schedule);
    return invalid ? mu_tool_fail(tool, "schedule \"%s\": %s", name, invalid) : MU_TOOL_OK;
}

/* Fills in at least 'when', 'due' and the delay of 'schedule'. */
static int
schedule_or_calendar_read(struct mu_tool *tool, const char *text, struct mu_schedule *schedule)
{
    const char *timezone = mu_arguments_text(tool, "--timezone");
    struct mu_errbuf err = {.text = ""};
    int rc;

    *schedule = (struct mu_schedule){.when = text};
    rc = mu_due_parse_calendar(text, timezone ? timezone : "", &mu_zone_database, &schedule->due,
                               &err);
    if (!mu_text_is_id(text) || rc == -ENOENT) {
        return rc < 0 ? mu_tool_fail(tool, "%s", err.text) : MU_TOOL_OK;
    }
    /* A schedule called "daily" comes before the expression. */
    if (has_configuration(tool) && (rc < 0 || is_configured(tool, text))) {
        return configured_schedule_read(tool, text, schedule);
    }
    return rc < 0 ? mu_tool_fail(tool,
                                 "\"%s\" is not a calendar expression, and musterd cannot be "
                                 "asked for a schedule of that name; see muster-schedule(8)",
                                 text)
                  : MU_TOOL_OK;
}

/* Reads --from: a duration, or a date and time, by default on the schedule's clock. */
static int
from_option_read(struct mu_tool *tool, const struct mu_due *due, int64_t *ret_from_s)
{
    const char *text = mu_arguments_text(tool, "--from");
    const struct mu_timespec spec = {"--from", text, MU_USER_TIME_DATED, .is_local = true,
                                     .zone = due->zone[0] ? due->zone : NULL};
    int64_t wall_ms = mu_tool_now_ms();
    int code;

    /* Four digits are rather meant as a year or a time of day than as seconds. */
    if (text && strlen(text) == strlen("YYYY") && !text[strspn(text, "0123456789")]) {
        return mu_error_invalid_value(tool, text, "--from",
                                      "a complete date, or a duration with a unit");
    }
    code = text ? mu_timespec_parse(tool, spec, &wall_ms) : MU_TOOL_OK;
    *ret_from_s = wall_ms / 1000;
    return code;
}

static void
times_print(struct mu_tool *tool, const struct mu_schedule *schedule, int64_t at_s, int64_t count)
{
    const struct mu_due *due = &schedule->due;
    bool is_from_now = !mu_arguments_has(tool, "--from");
    json_t *times = json_array();
    char span[MU_TIME_SIZE];

    while (count-- > 0 && (at_s = mu_due_next_s(due, at_s)) != MU_CALENDAR_NEVER) {
        (void)json_array_append_new(times, mu_show_time(at_s * 1000));
        if (!tool->is_json) {
            mu_output_format("%s%s%s\n",
                             mu_schedule_time_text(
                                 tool, at_s, tool->is_utc ? 0 : mu_due_utc_offset_s(due, at_s)),
                             is_from_now ? "  " : "",
                             is_from_now ? mu_schedule_relative_time_text(tool, at_s * 1000) : "");
        }
    }
    if (json_array_size(times) == 0 && !tool->is_json) {
        mu_output_line("There is no further due time.");
    } else if (schedule->random_delay_ms > 0) {
        mu_time_span(schedule->random_delay_ms, span);
        mu_tool_say(tool, "each run starts up to %s later (random_delay)", span);
    }
    /* clang-format off */
    (void)mu_tool_answer(tool, json_pack("{s:s, s:s?, s:I, s:o}", "when", schedule->when,
                                         "timezone", due->zone[0] ? due->zone : NULL,
                                         "random_delay_ms", (json_int_t)schedule->random_delay_ms,
                                         "times", times));
    /* clang-format on */
}

int
mu_muster_schedule_preview(struct mu_tool *tool, int argc, char **argv)
{
    int64_t count = mu_arguments_number(tool, "--count", COUNT_DEFAULT);
    struct mu_schedule schedule;
    const char *text = argv[0];
    int64_t from_s = 0;
    int code;

    if (count < 1 || count > COUNT_MAX) {
        return mu_error_invalid_value(tool, mu_arguments_text(tool, "--count"), "--count",
                                      "a number from 1 to 10000");
    }
    for (int i = 1; i < argc; i++) {
        text = mu_text_make(&tool->arena, "%s %s", text, argv[i]);
    }
    code = schedule_or_calendar_read(tool, text, &schedule);
    code = code ? code : from_option_read(tool, &schedule.due, &from_s);
    if (code) {
        return code;
    }
    if (mu_calendar_has_step_beyond_range(&schedule.due.calendar)) {
        mu_tool_warn(tool, "\"%s\" %s", schedule.when, MU_CALENDAR_LONG_STEP);
    }
    times_print(tool, &schedule, from_s, count);
    return MU_TOOL_OK;
}
