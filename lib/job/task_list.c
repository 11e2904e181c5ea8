/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/task_list.h"

static bool
index_read(const char **text, uint32_t *ret_index)
{
    const char *start = *text;
    uint64_t index = 0;

    for (; **text >= '0' && **text <= '9' && index <= MU_JOB_INDEX_MAX; (*text)++) {
        index = index * 10 + (uint64_t)(**text - '0');
    }
    *ret_index = (uint32_t)index;
    return *text > start && index <= MU_JOB_INDEX_MAX;
}

static bool
skip_char(const char **text, char expected)
{
    bool is_there = **text == expected;

    *text += is_there ? 1 : 0;
    return is_there;
}

static bool
index_range_read(const char **text, struct mu_job_span *span)
{
    if (!index_read(text, &span->first)) {
        return false;
    }
    span->last = span->first;
    span->step = 1;
    if (skip_char(text, '-') && (!index_read(text, &span->last) ||
                                 (skip_char(text, ':') && !index_read(text, &span->step)))) {
        return false;
    }
    return span->first <= span->last && span->step > 0;
}

uint32_t
mu_job_task_list_read(const char *text, struct mu_arena *arena, struct mu_job_span **ret_spans)
{
    uint32_t count = 0;

    *ret_spans = mu_arena_new(arena, struct mu_job_span, MU_JOB_SPANS_MAX);
    do {
        if (count == MU_JOB_SPANS_MAX || !index_range_read(&text, &(*ret_spans)[count++])) {
            return 0;
        }
    } while (skip_char(&text, ','));
    return *text ? 0 : count;
}
