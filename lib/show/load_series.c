/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/load_series.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "show/name_list.h"
#include "show/show.h"

enum {
    MINUTE_MS = 60000,
    MINUTES_COUNT = 24 * 60,
    MINUTES_DEFAULT = 60,
    POINTS_COUNT_MAX = 240,
    CHOSEN_COUNT_MAX = 8,
    CHOSEN_LENGTH_MAX = CHOSEN_COUNT_MAX * 256,
    UNKNOWN = UINT8_MAX,
};

enum metric { CPU, MEMORY, METRICS_COUNT };

struct mu_load_series_row {
    int64_t newest_minute;
    uint8_t percents[METRICS_COUNT][MINUTES_COUNT]; /* Rings, by minute. */
    char node[];
};

struct tally {
    uint32_t sum, count, max;
};

/* The points of a response, each of which covers 'step' minutes. */
struct axis {
    int64_t first_minute;
    int64_t step;
    uint32_t count;
};

void
mu_load_series_done(struct mu_load_series *series)
{
    while (series->rows_count > 0) {
        free(series->rows[--series->rows_count]);
    }
}

/* Returns the place for a new row. */
static uint32_t
row_allocate(struct mu_load_series *series)
{
    uint32_t oldest = 0;

    if (series->rows_count < MU_NODES_COUNT_MAX) {
        return series->rows_count++;
    }
    for (uint32_t i = 1; i < series->rows_count; i++) {
        if (series->rows[i]->newest_minute < series->rows[oldest]->newest_minute) {
            oldest = i;
        }
    }
    free(series->rows[oldest]);
    return oldest;
}

/* Reports keep their order, so the search starts after the previous row, at '*cursor'. Returns
 * null if there is no memory. */
static struct mu_load_series_row *
row_get(struct mu_load_series *series, const char *node, int64_t minute, uint32_t *cursor)
{
    struct mu_load_series_row *row;

    for (uint32_t i = 0; i < series->rows_count; i++) {
        row = series->rows[(*cursor)++ % series->rows_count];
        if (strcmp(row->node, node) == 0) {
            return row;
        }
    }
    row = calloc(1, sizeof(*row) + strlen(node) + 1);
    if (row) {
        row->newest_minute = minute;
        memset(row->percents, UNKNOWN, sizeof(row->percents));
        memcpy(row->node, node, strlen(node) + 1);
        series->rows[row_allocate(series)] = row;
    }
    return row;
}

static uint8_t
percent_of(int32_t part, int32_t whole)
{
    int32_t percent = mu_load_percent(part, whole);

    return percent == MU_LOAD_UNKNOWN ? UNKNOWN : (uint8_t)percent;
}

void
mu_load_series_add(struct mu_load_series *series, const struct mu_loads *loads,
                   struct mu_instant now)
{
    const int64_t minute = now.ms / MINUTE_MS;
    uint32_t cursor = 0;

    if (series->rows_count == 0) {
        series->first_minute = minute;
    }
    for (uint32_t i = 0; i < loads->count; i++) {
        const struct mu_load *load = &loads->items[i];
        struct mu_load_series_row *row = row_get(series, load->node, minute, &cursor);

        if (!row) {
            continue;
        }
        for (int64_t gap = minute; gap > row->newest_minute && gap > minute - MINUTES_COUNT;
             gap--) {
            row->percents[CPU][gap % MINUTES_COUNT] = UNKNOWN;
            row->percents[MEMORY][gap % MINUTES_COUNT] = UNKNOWN;
        }
        row->newest_minute = minute;
        row->percents[CPU][minute % MINUTES_COUNT] =
            percent_of(load->cpu_used_milli, load->cpu_capacity_milli);
        row->percents[MEMORY][minute % MINUTES_COUNT] =
            percent_of(mu_load_memory_used_mib(load), load->memory_total_mib);
    }
}

/* The last point contains the current minute, and can be shorter than the others. */
static struct axis
time_axis_make(const struct mu_load_series *series, int64_t minute, int64_t minutes)
{
    const int64_t recorded = series->rows_count > 0 ? minute - series->first_minute + 1 : 0;
    const int64_t length = minutes < recorded ? minutes : recorded;
    const int64_t step = length > 0 ? (length + POINTS_COUNT_MAX - 1) / POINTS_COUNT_MAX : 1;

    return (struct axis){.first_minute = minute - length + 1,
                         .step = step,
                         .count = (uint32_t)((length + step - 1) / step)};
}

static void
tally_add(struct tally *tally, struct tally other)
{
    tally->sum += other.sum;
    tally->count += other.count;
    tally->max = other.max > tally->max ? other.max : tally->max;
}

/* Adds the samples of a row to 'points', and returns their total. */
static struct tally
row_samples_aggregate(const struct mu_load_series_row *row, enum metric metric,
                      const struct axis *axis, struct tally *points)
{
    struct tally total = {0};
    int64_t minute = axis->first_minute;

    for (uint32_t i = 0; i < axis->count; i++) {
        for (int64_t j = 0; j < axis->step && minute <= row->newest_minute; j++, minute++) {
            const uint8_t percent = row->percents[metric][minute % MINUTES_COUNT];
            const struct tally sample = {.sum = percent, .count = 1, .max = percent};

            if (percent != UNKNOWN) {
                tally_add(&points[i], sample);
                tally_add(&total, sample);
            }
        }
    }
    return total;
}

static json_t *
tally_mean_json(struct tally tally)
{
    return tally.count > 0 ? json_integer((tally.sum + tally.count / 2) / tally.count)
                           : json_null();
}

static json_t *
tally_max_json(struct tally tally)
{
    return tally.count > 0 ? json_integer(tally.max) : json_null();
}

static json_t *
points_build(const struct tally *points, const struct axis *axis, json_t *(*figure)(struct tally))
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < axis->count; i++) {
        (void)json_array_append_new(array, figure(points[i]));
    }
    return array;
}

static json_t *
curve_build(const struct mu_load_series_row *row, enum metric metric, const struct axis *axis,
            struct mu_arena *scratch)
{
    struct tally *points = mu_arena_new(scratch, struct tally, axis->count + 1);

    (void)row_samples_aggregate(row, metric, axis, points);
    return points_build(points, axis, tally_mean_json);
}

/* No role defines any more who could see a node that was removed. */
static bool
is_visible(const struct mu_acl_view *view, const char *node)
{
    json_t *name;
    bool is_hidden;

    if (!view || view->is_open) {
        return true;
    }
    name = json_string(node);
    is_hidden =
        mu_acl_view_is_item_hidden(view, name) || !mu_state_find_node_by_name(view->state, node);
    json_decref(name);
    return !is_hidden;
}

static json_t *
load_statistics_json(const struct mu_load_series *series, const struct mu_load_series_query *query,
                     const struct axis *axis, const char *chosen)
{
    struct tally *cpu = mu_arena_new(query->scratch, struct tally, axis->count + 1);
    struct tally *memory = mu_arena_new(query->scratch, struct tally, axis->count + 1);
    json_t *nodes = json_array();
    json_t *curves = json_array();

    for (uint32_t i = 0; i < series->rows_count; i++) {
        const struct mu_load_series_row *row = series->rows[i];
        struct tally cpu_total, memory_total;

        if (row->newest_minute < axis->first_minute || !is_visible(query->view, row->node)) {
            continue;
        }
        cpu_total = row_samples_aggregate(row, CPU, axis, cpu);
        memory_total = row_samples_aggregate(row, MEMORY, axis, memory);
        (void)json_array_append_new(nodes, json_pack("{s:s, s:o, s:o, s:o, s:o}", "node", row->node,
                                                     "cpu_mean", tally_mean_json(cpu_total),
                                                     "cpu_max", tally_max_json(cpu_total),
                                                     "memory_mean", tally_mean_json(memory_total),
                                                     "memory_max", tally_max_json(memory_total)));
        if (json_array_size(curves) < CHOSEN_COUNT_MAX &&
            (!chosen || mu_name_list_has(chosen, row->node, strlen(row->node)))) {
            (void)json_array_append_new(
                curves, json_pack("{s:s, s:o, s:o}", "node", row->node, "cpu_mean",
                                  curve_build(row, CPU, axis, query->scratch), "memory_mean",
                                  curve_build(row, MEMORY, axis, query->scratch)));
        }
    }
    if (!chosen && json_array_size(nodes) > CHOSEN_COUNT_MAX) {
        json_decref(curves);
        curves = json_array();
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "cpu_mean",
                     points_build(cpu, axis, tally_mean_json), "cpu_max",
                     points_build(cpu, axis, tally_max_json), "memory_mean",
                     points_build(memory, axis, tally_mean_json), "memory_max",
                     points_build(memory, axis, tally_max_json), "nodes", nodes, "series", curves);
}

static int
node_selection_check(const char *chosen, struct mu_errbuf *err)
{
    size_t count = 1;

    for (const char *at = chosen; at && (at = strchr(at, ',')); at++) {
        count++;
    }
    if (chosen && (count > CHOSEN_COUNT_MAX || strlen(chosen) > CHOSEN_LENGTH_MAX)) {
        mu_errbuf_set(err, "invalid value for \"node\": expected at most %d node names",
                      CHOSEN_COUNT_MAX);
        return -EINVAL;
    }
    return 0;
}

int
mu_load_series_build_json(const struct mu_load_series *series,
                          const struct mu_load_series_query *query, json_t **ret_result,
                          struct mu_errbuf *err)
{
    const json_t *field = json_object_get(query->request, "minutes");
    const char *chosen = mu_field_text(query->request, "node");
    const int64_t minutes = json_is_integer(field) ? json_integer_value(field) : MINUTES_DEFAULT;
    const int64_t offset_ms = query->wall_ms - query->now.ms;
    struct axis axis;

    if (minutes < 1 || minutes > MINUTES_COUNT) {
        mu_errbuf_set(err, "invalid value for \"minutes\": expected 1 to %d", MINUTES_COUNT);
        return -EINVAL;
    }
    if (node_selection_check(chosen, err) < 0) {
        return -EINVAL;
    }
    axis = time_axis_make(series, query->now.ms / MINUTE_MS, minutes);
    *ret_result = load_statistics_json(series, query, &axis, chosen);
    (void)json_object_set_new(*ret_result, "step_ms", json_integer(axis.step * MINUTE_MS));
    (void)json_object_set_new(
        *ret_result, "start",
        axis.count > 0 ? mu_show_time(axis.first_minute * MINUTE_MS + offset_ms) : json_null());
    return 0;
}
