/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/range.h"

#include <string.h>

#include "base/array.h"
#include "base/panic.h"

/* The first range that ends behind 'part' or at it. */
static uint32_t
range_find(const struct mu_job_ranges *ranges, uint32_t part)
{
    uint32_t count = ranges->count;

    /* A merge and a selection only append. */
    if (count > 0 && ranges->items[count - 1].first + ranges->items[count - 1].count <= part) {
        return count;
    }
    return MU_LOWER_BOUND(range, ranges->items, count, range->first + range->count <= part);
}

static void
ranges_reserve(struct mu_job_ranges *ranges, struct mu_arena *arena, uint32_t more)
{
    struct mu_job_range *old = ranges->items;

    if (ranges->count + more <= ranges->capacity) {
        return;
    }
    ranges->capacity = 2 * ranges->capacity + more + 3;
    ranges->items = mu_arena_new(arena, struct mu_job_range, ranges->capacity);
    if (ranges->count > 0) {
        memcpy(ranges->items, old, ranges->count * sizeof(*old));
    }
}

static struct mu_job_range *
range_insert(struct mu_job_ranges *ranges, struct mu_arena *arena, uint32_t at)
{
    ranges_reserve(ranges, arena, 1);
    memmove(&ranges->items[at + 1], &ranges->items[at],
            (ranges->count - at) * sizeof(*ranges->items));
    ranges->count++;
    return &ranges->items[at];
}

static void
range_remove(struct mu_job_ranges *ranges, uint32_t at)
{
    ranges->count--;
    memmove(&ranges->items[at], &ranges->items[at + 1],
            (ranges->count - at) * sizeof(*ranges->items));
}

static bool
are_mergeable(const struct mu_job_range *a, const struct mu_job_range *b)
{
    return a->first + a->count == b->first && a->tries == b->tries && a->losses == b->losses &&
           a->ready_ms == b->ready_ms && a->is_fresh == b->is_fresh && a->outcome == b->outcome;
}

void
mu_job_ranges_add_tasks(struct mu_job_ranges *ranges, struct mu_arena *arena,
                        struct mu_job_range parts)
{
    uint32_t at = range_find(ranges, parts.first);

    mu_assert(at == ranges->count || ranges->items[at].first >= parts.first + parts.count);
    if (parts.count == 0) {
        return;
    }
    if (at > 0 && are_mergeable(&ranges->items[at - 1], &parts)) {
        ranges->items[--at].count += parts.count;
    } else {
        *range_insert(ranges, arena, at) = parts;
    }
    if (at + 1 < ranges->count && are_mergeable(&ranges->items[at], &ranges->items[at + 1])) {
        ranges->items[at].count += ranges->items[at + 1].count;
        range_remove(ranges, at + 1);
    }
}

struct mu_job_range
mu_job_ranges_remove_task(struct mu_job_ranges *ranges, struct mu_arena *arena, uint32_t part)
{
    uint32_t at = range_find(ranges, part);
    struct mu_job_range before;
    struct mu_job_range behind;

    if (at == ranges->count || ranges->items[at].first > part) {
        return (struct mu_job_range){.first = part};
    }
    before = behind = ranges->items[at];
    before.count = part - before.first;
    behind.count -= before.count + 1;
    behind.first = part + 1;
    range_remove(ranges, at);
    if (behind.count > 0) {
        *range_insert(ranges, arena, at) = behind;
    }
    if (before.count > 0) {
        *range_insert(ranges, arena, at) = before;
    }
    before.first = part;
    before.count = 1;
    return before;
}

void
mu_job_ranges_merge(struct mu_job_ranges *ranges, struct mu_arena *arena,
                    const struct mu_job_ranges *more)
{
    struct mu_job_ranges old = {.count = ranges->count};
    uint32_t i = 0;
    uint32_t k = 0;

    if (more->count <= 1) {
        if (more->count == 1) {
            mu_job_ranges_add_tasks(ranges, arena, more->items[0]);
        }
        return;
    }
    /* In place: the old ranges move so far back that the result never overtakes them. */
    ranges_reserve(ranges, arena, more->count);
    old.items = memmove(ranges->items + more->count, ranges->items, old.count * sizeof(*old.items));
    ranges->count = 0;
    while (i < old.count || k < more->count) {
        bool is_old =
            k == more->count || (i < old.count && old.items[i].first < more->items[k].first);

        mu_job_ranges_add_tasks(ranges, arena, is_old ? old.items[i++] : more->items[k++]);
    }
}

/* Returns an upper bound for the number of ranges in a selection. */
static uint32_t
selected_ranges_max(const struct mu_job_ranges *ranges, const bool *is_selected, bool value)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < ranges->count; i++) {
        const bool *flags = is_selected + ranges->items[i].first;

        for (uint32_t k = 0; k < ranges->items[i].count; k++) {
            count += flags[k] == value && (k == 0 || flags[k - 1] != value);
        }
    }
    return count;
}

struct mu_job_ranges
mu_job_ranges_select(const struct mu_job_ranges *ranges, struct mu_arena *arena,
                     const bool *is_selected, bool value)
{
    struct mu_job_ranges result = {0};

    ranges_reserve(&result, arena, selected_ranges_max(ranges, is_selected, value));
    for (uint32_t i = 0; i < ranges->count; i++) {
        struct mu_job_range one = ranges->items[i];
        uint32_t end = one.first + one.count;

        for (one.count = 1; one.first < end; one.first++) {
            if (is_selected[one.first] == value) {
                mu_job_ranges_add_tasks(&result, arena, one);
            }
        }
    }
    return result;
}

uint32_t
mu_job_ranges_count_tasks(const struct mu_job_ranges *ranges)
{
    uint32_t size = 0;

    for (uint32_t i = 0; i < ranges->count; i++) {
        size += ranges->items[i].count;
    }
    return size;
}
