/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/finish.h"

/* A later entry of the same batch can change the table's ranges in place. */
static struct mu_job_ranges
ranges_copy(struct mu_arena *scratch, const struct mu_job_ranges *ranges)
{
    return (struct mu_job_ranges){
        .items = mu_arena_copy(scratch, ranges->items, ranges->count * sizeof(*ranges->items)),
        .count = ranges->count,
        .capacity = ranges->count};
}

void
mu_job_finishes_add(struct mu_job_finishes *list, struct mu_arena *scratch,
                    const struct mu_job *job, const struct mu_job_end *end)
{
    struct mu_job_finish *finish = mu_arena_new(scratch, struct mu_job_finish, 1);

    finish->job = *job;
    finish->job.again = (struct mu_job_ranges){0};
    if (end) {
        finish->job.failed = (struct mu_job_ranges){0};
        finish->end = mu_arena_copy(scratch, end, sizeof(*end));
    } else {
        finish->job.failed = ranges_copy(scratch, &job->failed);
    }
    mu_job_finishes_append_list(list, finish);
}

void
mu_job_finishes_append_list(struct mu_job_finishes *list, struct mu_job_finish *first)
{
    *(list->last ? &list->last->next : &list->first) = first;
    for (; first; first = first->next) {
        list->last = first;
    }
}
