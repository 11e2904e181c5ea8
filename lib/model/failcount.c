/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/failcount.h"

#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"

#define COUNT "fail-count-"
#define LAST "last-failure-"

static const char *
name_make(struct mu_arena *arena, const char *prefix, const struct mu_op *op)
{
    return mu_text_make(arena, "%s%s#%s_%lld", prefix, op->resource, op->name,
                        (long long)op->interval_ms);
}

const char *
mu_failcount_name(struct mu_arena *arena, const struct mu_op *op)
{
    return name_make(arena, COUNT, op);
}

bool
mu_failcount_parse_name(const char *name, struct mu_failcount_key *ret_key)
{
    bool is_time = strncmp(name, LAST, strlen(LAST)) == 0;
    const char *resource = name + strlen(is_time ? LAST : COUNT);
    const char *hash;
    const char *interval;

    if (!is_time && strncmp(name, COUNT, strlen(COUNT)) != 0) {
        return false;
    }
    hash = strrchr(resource, '#');
    *ret_key = (struct mu_failcount_key){.is_time = is_time,
                                         .resource = resource,
                                         .resource_length =
                                             hash ? (size_t)(hash - resource) : strlen(resource),
                                         .op = hash ? hash + 1 : NULL,
                                         .interval_ms = -1};
    if (hash) {
        interval = strrchr(hash, '_');
        ret_key->op_length = interval ? (size_t)(interval - hash - 1) : strlen(hash + 1);
        if (interval && mu_text_parse_int64(interval + 1, &ret_key->interval_ms) < 0) {
            ret_key->interval_ms = -1;
        }
    }
    return true;
}

static bool
text_equals(const char *text, size_t length, const char *wanted)
{
    return strlen(wanted) == length && memcmp(text, wanted, length) == 0;
}

bool
mu_failcount_matches_op(const struct mu_failcount_key *key, const struct mu_op *op)
{
    return key->op && text_equals(key->resource, key->resource_length, op->resource) &&
           (!op->name || text_equals(key->op, key->op_length, op->name)) &&
           (op->interval_ms < 0 || op->interval_ms == key->interval_ms);
}

/* A failed stop is never retried, and a failed start only if the configuration allows it. */
static bool
is_counted(const struct mu_failcount_failure *failure, bool *ret_is_fatal)
{
    const char *name = failure->op.name;
    bool is_start = strcmp(name, "start") == 0;
    bool is_stop = strcmp(name, "stop") == 0;

    *ret_is_fatal = is_stop || (is_start && failure->is_start_fatal);
    return is_start || is_stop || failure->op.interval_ms > 0 || strcmp(name, "promote") == 0 ||
           strcmp(name, "demote") == 0 || strcmp(name, "asyncmon") == 0;
}

bool
mu_failcount_add(struct mu_arena *arena, const struct mu_pair *attributes,
                 uint32_t attributes_count, const struct mu_failcount_failure *failure,
                 struct mu_pair ret_pairs[2])
{
    bool is_fatal;
    int32_t count;

    if (!is_counted(failure, &is_fatal)) {
        return false;
    }
    ret_pairs[0].name = name_make(arena, COUNT, &failure->op);
    ret_pairs[1].name = name_make(arena, LAST, &failure->op);
    count = mu_value_score(mu_pair_find(attributes, attributes_count, ret_pairs[0].name), 0);
    ret_pairs[0].value = is_fatal || count >= MU_SCORE_INFINITY - 1
                             ? "INFINITY"
                             : mu_text_make(arena, "%d", (int)count + 1);
    ret_pairs[1].value = mu_text_make(arena, "%lld", (long long)(failure->now_ms / 1000));
    return true;
}
