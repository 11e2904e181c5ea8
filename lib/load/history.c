/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/history.h"

#include "base/digest.h"
#include "wire/reader.h"
#include "wire/writer.h"

enum {
    FORMAT = 1,
    DAYS_COUNT = 7,
    DAY_MS = 24 * 60 * 60 * 1000,
    EXACT_BELOW = 32,
    PERCENTILE = 95,
    CELL_SIZE = 12,
    CHECKSUM_SIZE = 8,
};

struct cell {
    int32_t amount;
    uint32_t day; /* Since 1970. */
    uint32_t ms;
};

/* Sorted by amount, the largest first. */
typedef MU_VEC(struct cell) series;

struct mu_load_history_row {
    const char *id;
    series cpu, memory;
};

void
mu_load_history_init(struct mu_load_history *history, struct mu_arena *arena)
{
    *history = (struct mu_load_history){.arena = arena};
    mu_index_init(&history->index, arena);
}

static struct mu_load_history_row *
resource_row_ensure(struct mu_load_history *history, const char *id)
{
    uint32_t found = mu_index_find(&history->index, id);
    struct mu_load_history_row *row;

    if (found != MU_INDEX_NONE) {
        return &history->rows.items[found];
    }
    row = mu_vec_add(history->arena, &history->rows);
    row->id = mu_arena_strdup(history->arena, id);
    (void)mu_index_add(&history->index, row->id, (uint32_t)history->rows.count - 1);
    return row;
}

static uint32_t
days_since_epoch(int64_t wall_ms)
{
    return wall_ms > 0 ? (uint32_t)(wall_ms / DAY_MS) : 0;
}

static bool
is_recent(const struct cell *cell, uint32_t today)
{
    return cell->day <= today && today - cell->day < DAYS_COUNT;
}

static int32_t
amount_round_to_bucket(int32_t amount)
{
    int64_t step = 1;
    int64_t rounded;

    while (amount / step >= EXACT_BELOW) {
        step *= 2;
    }
    rounded = (amount + step - 1) / step * step;
    return rounded > INT32_MAX ? INT32_MAX : (int32_t)rounded;
}

static void
histogram_add(struct mu_arena *arena, series *cells, struct cell cell)
{
    size_t at = 0;

    for (; at < cells->count && cells->items[at].amount >= cell.amount; at++) {
        struct cell *old = &cells->items[at];

        if (old->amount == cell.amount && old->day == cell.day) {
            old->ms = (uint64_t)old->ms + cell.ms < DAY_MS ? old->ms + cell.ms : DAY_MS;
            return;
        }
    }
    (void)mu_vec_add(arena, cells);
    memmove(&cells->items[at + 1], &cells->items[at], (cells->count - 1 - at) * sizeof(cell));
    cells->items[at] = cell;
}

static int64_t
histogram_total_ms(const series *cells, uint32_t today)
{
    int64_t ms = 0;

    for (size_t i = 0; i < cells->count; i++) {
        ms += is_recent(&cells->items[i], today) ? cells->items[i].ms : 0;
    }
    return ms;
}

static int32_t
histogram_percentile(const series *cells, uint32_t today)
{
    int64_t allowed = histogram_total_ms(cells, today) * (100 - PERCENTILE);

    for (size_t i = 0; i < cells->count; i++) {
        allowed -= is_recent(&cells->items[i], today) ? (int64_t)cells->items[i].ms * 100 : 0;
        if (allowed < 0) {
            return cells->items[i].amount;
        }
    }
    return MU_LOAD_UNKNOWN;
}

void
mu_load_history_add_usage(struct mu_load_history *history, struct mu_load_resource *resource,
                          int64_t elapsed_ms, int64_t wall_ms)
{
    struct mu_load_history_row *row = resource_row_ensure(history, resource->id);
    struct cell cell = {.day = days_since_epoch(wall_ms), .ms = (uint32_t)elapsed_ms};

    if (resource->cpu_milli >= 0 && resource->memory_mib >= 0 && elapsed_ms > 0 &&
        elapsed_ms <= DAY_MS) {
        cell.amount = amount_round_to_bucket(resource->cpu_milli);
        histogram_add(history->arena, &row->cpu, cell);
        cell.amount = amount_round_to_bucket(resource->memory_mib);
        histogram_add(history->arena, &row->memory, cell);
    }
    resource->cpu_p95_milli = histogram_percentile(&row->cpu, cell.day);
    resource->memory_p95_mib = histogram_percentile(&row->memory, cell.day);
    resource->observed_ms = histogram_total_ms(&row->cpu, cell.day);
}

static void
histogram_write(struct mu_writer *writer, const series *cells, uint32_t today)
{
    uint32_t count = 0;

    for (size_t i = 0; i < cells->count; i++) {
        count += is_recent(&cells->items[i], today);
    }
    mu_writer_u32(writer, count);
    for (size_t i = 0; i < cells->count; i++) {
        if (is_recent(&cells->items[i], today)) {
            mu_writer_i32(writer, cells->items[i].amount);
            mu_writer_u32(writer, cells->items[i].day);
            mu_writer_u32(writer, cells->items[i].ms);
        }
    }
}

struct mu_span
mu_load_history_encode(const struct mu_load_history *history, int64_t wall_ms,
                       struct mu_arena *arena)
{
    uint32_t today = days_since_epoch(wall_ms);
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    mu_writer_u32(&writer, FORMAT);
    for (size_t i = 0; i < history->rows.count; i++) {
        const struct mu_load_history_row *row = &history->rows.items[i];

        if (histogram_total_ms(&row->cpu, today) > 0) {
            mu_writer_text(&writer, row->id);
            histogram_write(&writer, &row->cpu, today);
            histogram_write(&writer, &row->memory, today);
        }
    }
    mu_writer_u64(&writer, mu_digest_of(writer.data, writer.size).low);
    return mu_writer_get(&writer);
}

static void
histogram_read(struct mu_reader *reader, struct mu_arena *arena, series *cells)
{
    cells->count = cells->capacity = mu_reader_count(reader, CELL_SIZE);
    cells->items = mu_arena_new(arena, struct cell, cells->count + 1);
    for (size_t i = 0; i < cells->count; i++) {
        cells->items[i].amount = mu_reader_i32(reader) & INT32_MAX;
        cells->items[i].day = mu_reader_u32(reader);
        cells->items[i].ms = mu_reader_u32(reader);
    }
}

bool
mu_load_history_decode(struct mu_load_history *history, struct mu_span bytes)
{
    struct mu_reader reader;

    if (bytes.size < CHECKSUM_SIZE) {
        return false;
    }
    bytes.size -= CHECKSUM_SIZE;
    mu_reader_init(&reader, (struct mu_span){bytes.data + bytes.size, CHECKSUM_SIZE});
    if (mu_reader_u64(&reader) != mu_digest_of(bytes.data, bytes.size).low) {
        return false;
    }
    mu_reader_init(&reader, bytes);
    if (mu_reader_u32(&reader) != FORMAT) {
        return false;
    }
    while (reader.size > 0 && !reader.has_failed) {
        struct mu_load_history_row *row =
            resource_row_ensure(history, mu_reader_text(&reader, history->arena));

        histogram_read(&reader, history->arena, &row->cpu);
        histogram_read(&reader, history->arena, &row->memory);
    }
    if (reader.has_failed) {
        mu_load_history_init(history, history->arena);
    }
    return !reader.has_failed;
}
