/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/failure_mark.h"

#include <inttypes.h>

#include "base/value.h"
#include "model/failcount.h"
#include "model/lookup.h"

enum { DELAY_MS_MAX = 300000, FIELDS_COUNT = 10 };
/* The parts of the last field. Release 0.4 accepts no further field, but ignores further bits. */
enum {
    DATA_PRIMARY = 1 << 0,
    DATA_STALE = 1 << 1,
    CAUSE_SHIFT = 2,
    CAUSE_MASK = 3,
    STREAK_SHIFT = 4
};

static const char *const PREFIXES[] = {MU_FAILURE_MARK_SERIES, MU_FAILURE_MARK_STOPS,
                                       MU_FAILURE_MARK_UNTESTED, MU_FAILURE_MARK_DUPLICATE,
                                       MU_FAILURE_MARK_DRILL};

bool
mu_failure_mark_is_name(const char *name)
{
    return strncmp(name, MU_FAILURE_MARK, strlen(MU_FAILURE_MARK)) == 0;
}

/* An administrator can set any value. The bound keeps sums from overflowing. */
static bool
fields_parse(const char *text, int64_t fields[FIELDS_COUNT])
{
    for (unsigned i = 0; i < FIELDS_COUNT; i++) {
        const size_t length = strspn(text, "0123456789");

        if (length == 0 || length > 15 || text[length] != (i + 1 < FIELDS_COUNT ? ',' : '\0')) {
            return false;
        }
        for (fields[i] = 0; *text >= '0'; text++) {
            fields[i] = fields[i] * 10 + (*text - '0');
        }
        text++;
    }
    return fields[3] <= MU_SERIES_STABLE;
}

struct mu_failure_mark
mu_failure_mark_parse(const struct mu_pair *attribute)
{
    int64_t fields[FIELDS_COUNT];

    for (unsigned kind = 0; attribute->value && kind <= MU_MARK_DRILL; kind++) {
        const size_t length = strlen(PREFIXES[kind]);

        if (strncmp(attribute->name, PREFIXES[kind], length) == 0 &&
            fields_parse(attribute->value, fields)) {
            return (struct mu_failure_mark){
                .kind = (enum mu_failure_mark_kind)kind,
                .resource = attribute->name + length,
                .count = fields[0],
                .last_ms = fields[1],
                .until_ms = fields[2],
                .phase = (enum mu_failure_phase)fields[3],
                .retries = fields[4],
                .started_ms = fields[5],
                .uptime_ms = fields[6],
                .is_here = fields[7] != 0,
                .is_loop = fields[8] != 0,
                .was_primary = (fields[9] & DATA_PRIMARY) != 0,
                .is_stale = (fields[9] & DATA_STALE) != 0,
                .cause = (enum mu_failure_cause)(fields[9] >> CAUSE_SHIFT & CAUSE_MASK),
                .streak = fields[9] >> STREAK_SHIFT};
        }
    }
    return (struct mu_failure_mark){.resource = ""};
}

struct mu_pair
mu_failure_mark_format(struct mu_arena *arena, const struct mu_failure_mark *mark)
{
    struct mu_pair pair = {mu_text_make(arena, "%s%s", PREFIXES[mark->kind], mark->resource), NULL};

    if (mark->count > 0) {
        pair.value = mu_text_make(
            arena,
            "%" PRId64 ",%" PRId64 ",%" PRId64 ",%d,%" PRId64 ",%" PRId64 ",%" PRId64
            ",%d,%d,%" PRId64,
            mark->count, mark->last_ms, mark->until_ms, (int)mark->phase, mark->retries,
            mark->started_ms, mark->uptime_ms, mark->is_here, mark->is_loop,
            (mark->was_primary ? DATA_PRIMARY : 0) | (mark->is_stale ? DATA_STALE : 0) |
                (int64_t)mark->cause << CAUSE_SHIFT | mark->streak << STREAK_SHIFT);
    }
    return pair;
}

static int
name_cmp(const char *name, const char *prefix, const char *resource)
{
    const int order = strncmp(name, prefix, strlen(prefix));

    return order != 0 ? order : strcmp(name + strlen(prefix), resource);
}

struct mu_failure_mark
mu_failure_mark_find(const struct mu_pair *attributes, uint32_t count,
                     enum mu_failure_mark_kind kind, const char *resource)
{
    const uint32_t at =
        MU_LOWER_BOUND(one, attributes, count, name_cmp(one->name, PREFIXES[kind], resource) < 0);
    struct mu_failure_mark mark = {0};

    if (at < count && name_cmp(attributes[at].name, PREFIXES[kind], resource) == 0) {
        mark = mu_failure_mark_parse(&attributes[at]);
    }
    mark.kind = kind;
    mark.resource = resource;
    return mark;
}

bool
mu_failure_mark_next(const struct mu_pair *attributes, uint32_t count, uint32_t *cursor,
                     struct mu_failure_mark *ret_mark)
{
    while (*cursor < count && attributes[*cursor].name[0] <= MU_FAILURE_MARK[0]) {
        *ret_mark = mu_failure_mark_parse(&attributes[(*cursor)++]);
        if (ret_mark->count > 0) {
            return true;
        }
    }
    return false;
}

bool
mu_failure_mark_is_repaired(const struct mu_failure_mark *mark)
{
    return mark->phase > MU_SERIES_HOLDING && mark->retries > 0 && mark->cause == MU_SERIES_START;
}

int64_t
mu_failure_sum_counts(const struct mu_pair *attributes, uint32_t count, const char *resource)
{
    int64_t sum = 0;

    for (uint32_t i = 0; i < count; i++) {
        struct mu_failcount_key key;

        if (mu_failcount_parse_name(attributes[i].name, &key) && !key.is_time &&
            mu_failcount_matches_op(&key, &(struct mu_op){resource, NULL, -1})) {
            sum += mu_value_score(attributes[i].value, 0);
        }
    }
    return sum;
}

int64_t
mu_failure_backoff_ms(const struct mu_config *config, uint32_t primitive, int64_t now_ms)
{
    const int64_t backoff_ms =
        mu_value_duration_ms(mu_lookup_meta(config, primitive, now_ms, "failure-backoff"), 0);

    return backoff_ms > 0 && backoff_ms <= INT32_MAX ? backoff_ms : 0;
}

bool
mu_failure_retries_any_replica(const struct mu_config *config, uint32_t primitive, int64_t now_ms)
{
    return mu_value_bool(mu_lookup_meta(config, primitive, now_ms, "retry-any-replica"), false);
}

const char *
mu_failure_describe_block(struct mu_arena *arena, const char *resource, const char *node)
{
    return mu_text_make(
        arena,
        "blocked after three fencings: no node that might run it can shut down; stop it on %s, fix the cause, and run \"muster resource cleanup %.*s\"; or run \"muster node fence %s --action off\"",
        node, (int)strcspn(resource, ":"), resource, node);
}

int64_t
mu_failure_delay_ms(int64_t backoff_ms, int64_t retries)
{
    int64_t delay_ms = backoff_ms;

    for (; retries > 0 && delay_ms > 0 && delay_ms < DELAY_MS_MAX; retries--) {
        delay_ms = 2 * delay_ms < DELAY_MS_MAX ? 2 * delay_ms : DELAY_MS_MAX;
    }
    return delay_ms;
}
