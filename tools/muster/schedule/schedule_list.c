/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster schedule list": joins the configuration, the status and the job table. */

#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "model/params.h"
#include "model/series_name.h"
#include "show/show.h"
#include "sys/zone.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"
#include "tools/muster/schedule/schedule.h"

struct listing {
    struct mu_tool *tool;
    const struct mu_config *config;
    json_t *status; /* Both are null for a file. */
    json_t *jobs;
    json_t *rows;
};

/* A schedule, or the instance of a cloned schedule on one node. Pointers can be null. */
struct entry {
    struct mu_schedule_place place;
    const char *name; /* The name of its series. */
    const char *node;
    const json_t *instance; /* In the status. */
    const json_t *series;
    const json_t *job; /* Waiting or running. */
    const char *overdue;
    bool has_failure;    /* It is not cleaned up, and no user has stopped the schedule. */
    const char *invalid; /* Why 'schedule' could not be read. */
    struct mu_schedule schedule;
    int64_t next_ms; /* 0: none, or unknown. */
};

static const char *
schedule_state_name(const struct listing *listing, const struct entry *entry)
{
    if (!listing->status || mu_field_text_equals(entry->instance, "state", "unknown")) {
        return "unknown";
    }
    if (entry->overdue) {
        return "overdue";
    }
    if (!mu_schedule_is_started(entry->instance)) {
        return mu_field_is_true(entry->instance, "failed") || entry->has_failure ? "failed"
                                                                                 : "stopped";
    }
    if (entry->job) {
        return mu_field_text_equals(entry->job, "state", "running") ? "running" : "waiting";
    }
    return entry->next_ms > 0 || entry->invalid ? "active" : "finished";
}

/* What the agent has announced comes first: it knows the time zone of its node. */
static int64_t
next_due_ms_find(const struct listing *listing, const struct entry *entry)
{
    int64_t next_s;

    if (listing->status && !mu_schedule_is_started(entry->instance)) {
        return 0;
    }
    if (mu_field_text(entry->series, "calendar")) {
        return mu_field_number(entry->series, "next_due_ms");
    }
    next_s = entry->invalid ? MU_CALENDAR_NEVER
                            : mu_due_next_s(&entry->schedule.due, mu_tool_now_ms() / 1000);
    return next_s == MU_CALENDAR_NEVER ? 0 : next_s * 1000;
}

static const char *
state_reason_text(struct mu_arena *arena, const struct entry *entry)
{
    const char *cause = mu_field_text(entry->job, "reason");

    if (entry->overdue && cause) {
        return mu_text_make(arena, "%s: %s", entry->overdue, cause);
    }
    if (entry->overdue || entry->invalid) {
        return entry->overdue ? entry->overdue : entry->invalid;
    }
    return mu_field_text(mu_schedule_is_started(entry->instance) ? entry->job : entry->instance,
                         "reason");
}

static json_t *
last_run_json(const json_t *series)
{
    if (mu_field_number(series, "last_job") == 0) {
        return json_null();
    }
    return json_pack("{s:O, s:O?, s:O?, s:o}", "job", json_object_get(series, "last_job"),
                     "outcome", json_object_get(series, "last_outcome"), "status",
                     json_object_get(series, "last_status"), "ended",
                     mu_show_time(mu_field_number(series, "last_ended_ms")));
}

static json_t *
entry_json(const struct listing *listing, const struct entry *entry)
{
    const struct mu_params_context context = {.config = listing->config,
                                              .resource = entry->place.resource,
                                              .now_ms = entry->place.now_ms};
    const char *reason = state_reason_text(&listing->tool->arena, entry);

    return json_pack("{s:s, s:s, s:s?, s:s?, s:s?, s:s?, s:s, s:s?, s:o, s:O?, s:o, s:o}", "name",
                     entry->name, "resource", listing->config->resources[entry->place.resource].id,
                     "when", mu_params_lookup_param(&context, "when"), "timezone",
                     mu_params_lookup_param(&context, "timezone"), "user",
                     entry->invalid ? NULL : entry->schedule.user, "node", entry->node, "state",
                     schedule_state_name(listing, entry), "reason",
                     reason ? mu_text_clean(&listing->tool->arena, reason, MU_TEXT_LINE) : NULL,
                     "next", mu_show_time(entry->next_ms), "job", json_object_get(entry->job, "id"),
                     "last", last_run_json(entry->series), "last_success",
                     mu_show_time(mu_field_number(entry->series, "last_success_ms")));
}

/* Adds the row of a schedule, or of its instance on 'clone_node' if there is or was one. */
static void
entry_add(const struct listing *listing, uint32_t resource, const char *clone_node)
{
    struct mu_tool *tool = listing->tool;
    const char *id = listing->config->resources[resource].id;
    const char *name = mu_series_name_join(&tool->arena, id, clone_node ? clone_node : "");
    struct entry entry = {
        .place = {.config = listing->config, .resource = resource, .now_ms = mu_tool_now_ms()},
        .name = name,
        .instance = mu_schedule_find_instance(listing->status, id, clone_node),
        .series = mu_field_find(json_object_get(listing->jobs, "series"), "name", name),
        .job = mu_field_find(json_object_get(listing->jobs, "jobs"), "schedule", name),
        .overdue = mu_field_text(
            mu_field_find(json_object_get(listing->status, "schedules"), "name", name), "overdue"),
    };

    entry.has_failure = !mu_field_text_equals(entry.instance, "target_role", "Stopped") &&
                        mu_schedule_cleanup_command(listing->status, id, clone_node);
    if (clone_node && !entry.instance && !entry.series && !entry.has_failure) {
        return;
    }
    entry.node = json_string_value(json_array_get(json_object_get(entry.instance, "nodes"), 0));
    entry.invalid = mu_schedule_read_parameters(tool, &entry.place, &entry.schedule);
    entry.next_ms = next_due_ms_find(listing, &entry);
    (void)json_array_append_new(listing->rows, entry_json(listing, &entry));
}

static void
schedule_rows_add(const struct listing *listing, uint32_t resource)
{
    size_t count = json_array_size(listing->rows);

    mu_field_foreach(node, listing->status, "nodes")
    {
        if (mu_schedule_is_cloned(listing->config, resource)) {
            entry_add(listing, resource, mu_field_text(node, "name"));
        }
    }
    if (json_array_size(listing->rows) == count) {
        entry_add(listing, resource, NULL);
    }
}

/* Returns the time 'name' of 'object' as a local time, as an age, or with --utc as it is. */
static const char *
time_text(struct mu_tool *tool, const json_t *object, const char *name, bool is_age)
{
    const char *text = mu_field_text(object, name);
    struct mu_zone zone;
    int64_t wall_ms;

    if (!text || mu_time_parse(text, &wall_ms) < 0) {
        return "-";
    }
    if (tool->is_utc) {
        return mu_text_make(&tool->arena, "%.19sZ", text);
    }
    if (is_age) {
        return mu_schedule_relative_time_text(tool, wall_ms);
    }
    mu_zone_read_local(wall_ms, &zone);
    text = mu_schedule_time_text(tool, wall_ms / 1000, mu_zone_offset_s(&zone, wall_ms / 1000));
    return mu_text_make(&tool->arena, "%.*s", wall_ms % 60000 ? 19 : 16, text + strlen("Sun "));
}

static struct mu_table_cell
result_cell(struct mu_tool *tool, const json_t *last)
{
    const char *outcome = mu_field_text(last, "outcome");
    long long job = (long long)mu_field_number(last, "job");

    if (!outcome) {
        return (struct mu_table_cell){.text = "-"};
    }
    return (struct mu_table_cell){
        .text = strcmp(outcome, "failed") == 0
                    ? mu_text_make(&tool->arena, "failed, exit status %d (job %lld)",
                                   (int)mu_field_number(last, "status"), job)
                    : mu_text_make(&tool->arena, "%s (job %lld)", outcome, job),
        .color = strcmp(outcome, "ok") == 0 ? MU_TABLE_PLAIN : MU_TABLE_RED};
}

static void
rows_print(struct mu_tool *tool, const json_t *rows)
{
    struct mu_table table = {.arena = &tool->arena,
                             .columns_count = 7,
                             .dispensable = 3,
                             .width = tool->width,
                             .is_color = tool->is_color};
    struct mu_text_buffer text;

    mu_table_add_heading(
        &table, 0,
        (const char *[]){"Schedule", "When", "State", "Node", "Next run", "Last run", "Result"});
    mu_field_foreach_in(row, rows)
    {
        const json_t *last = json_object_get(row, "last");
        bool is_bad = mu_field_text_equals(row, "state", "overdue") ||
                      mu_field_text_equals(row, "state", "failed");

        *mu_table_add(&table) =
            (struct mu_table_row){.cells = {{.text = mu_field_text(row, "name")},
                                            {.text = mu_field_text(row, "when")},
                                            {.text = mu_field_text(row, "state"),
                                             .color = is_bad ? MU_TABLE_RED : MU_TABLE_PLAIN},
                                            {.text = mu_field_text(row, "node")},
                                            {.text = time_text(tool, row, "next", false)},
                                            {.text = time_text(tool, last, "ended", true)},
                                            result_cell(tool, last)}};
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_table_write(&table, &text);
    mu_field_foreach_in(row, rows)
    {
        if (mu_field_text(row, "reason")) {
            mu_text_buffer_add(&text, "%s: %s\n", mu_field_text(row, "name"),
                               mu_field_text(row, "reason"));
        }
    }
    mu_output_print(text.data);
}

/* Adds the rows for an argument NAME or NAME@NODE. Returns an exit code. */
static int
named_schedule_rows_add(const struct listing *listing, const char *argument)
{
    struct mu_tool *tool = listing->tool;
    const struct mu_series_name name = mu_series_name_split(argument);
    size_t count = json_array_size(listing->rows);
    const json_t *node;
    uint32_t resource;
    int code = mu_schedule_find(tool, listing->config, name.resource, &resource);

    if (code) {
        return code;
    }
    node = name.node ? mu_field_find_any_case(json_object_get(listing->status, "nodes"), "name",
                                              name.node)
                     : NULL;
    if (!name.node) {
        schedule_rows_add(listing, resource);
    } else if (node && mu_schedule_is_cloned(listing->config, resource)) {
        entry_add(listing, resource, mu_field_text(node, "name"));
    }
    return json_array_size(listing->rows) > count
               ? MU_TOOL_OK
               : mu_tool_fail(tool, "schedule \"%s\" not found; run \"muster schedule list %s\"",
                              argument, name.resource);
}

static int
rows_make(struct listing *listing, int argc, char **argv)
{
    struct mu_tool *tool = listing->tool;
    int code = mu_schedule_get_config(tool, &listing->config);

    if (!code && !tool->file) {
        code = mu_client_get(tool, "status", &listing->status);
    }
    if (!code && !tool->file) {
        code = mu_client_get(tool, "jobs", &listing->jobs);
    }
    for (int i = 0; !code && i < argc; i++) {
        code = named_schedule_rows_add(listing, argv[i]);
    }
    for (uint32_t i = 0; !code && argc == 0 && i < listing->config->resources_count; i++) {
        if (mu_series_is_schedule(&listing->config->resources[i])) {
            schedule_rows_add(listing, i);
        }
    }
    return code;
}

int
mu_muster_schedule_list(struct mu_tool *tool, int argc, char **argv)
{
    struct listing listing = {.tool = tool, .rows = json_array()};
    int code = rows_make(&listing, argc, argv);

    if (!code && !mu_tool_answer(tool, json_pack("{s:O}", "schedules", listing.rows))) {
        if (json_array_size(listing.rows) > 0) {
            rows_print(tool, listing.rows);
        } else {
            mu_output_line("No schedules are configured; see muster-schedule(8).");
        }
    }
    json_decref(listing.rows);
    json_decref(listing.status);
    json_decref(listing.jobs);
    return code;
}
