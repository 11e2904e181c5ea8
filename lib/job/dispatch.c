/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/dispatch.h"

#include <string.h>

#include "base/array.h"

enum {
    /* A command that is missing everywhere must fail soon, also among a thousand nodes. */
    REFUSALS_MAX = 8,
    MOVE_MS = 1000,
    MOVE_PAUSE_MS = 30000, /* For one node; the tasks might fail anywhere. */
};

bool
mu_dispatch_has_room(const struct mu_dispatch *dispatch)
{
    return dispatch->end - dispatch->first < MU_DISPATCH_WINDOW;
}

static struct mu_job_tally
reference_sum(const struct mu_dispatch *dispatch)
{
    struct mu_job_tally reference = {0};

    for (uint32_t i = 0; i < MU_NODES_COUNT_MAX; i++) {
        mu_job_tally_add_to_reference(&reference, &dispatch->nodes[i].tally);
    }
    return reference;
}

static bool
has_other_node(const struct mu_dispatch *dispatch, uint32_t node,
               const struct mu_job_tally *reference)
{
    for (uint32_t i = 0; i < MU_NODES_COUNT_MAX; i++) {
        if (i != node && dispatch->nodes[i].has_slots &&
            !mu_job_tally_is_suspect(&dispatch->nodes[i].tally, reference)) {
            return true;
        }
    }
    return false;
}

bool
mu_dispatch_take_task(struct mu_dispatch *dispatch, uint32_t node, bool may_advance, int64_t now_ms,
                      uint64_t *ret_task)
{
    const struct mu_job_tally *tally = &dispatch->nodes[node].tally;
    const bool must_wait = tally->streak > 0 && now_ms < dispatch->moving_until_ms;
    bool has_other = false;

    if (tally->streak > 0 || dispatch->again_count > 0) {
        const struct mu_job_tally reference = reference_sum(dispatch);

        has_other = has_other_node(dispatch, node, &reference);
        if (has_other && mu_job_tally_is_paused(tally, &reference, now_ms)) {
            return false;
        }
    }
    for (uint32_t i = 0; !must_wait && i < dispatch->again_count; i++) {
        *ret_task = dispatch->again[i];
        if (!has_other || dispatch->tasks[*ret_task % MU_DISPATCH_WINDOW].failed_node != node + 1) {
            dispatch->again_count--;
            memmove(&dispatch->again[i], &dispatch->again[i + 1],
                    (dispatch->again_count - i) * sizeof(*dispatch->again));
            return true;
        }
    }
    if (dispatch->next == dispatch->end || (!may_advance && dispatch->next != dispatch->first)) {
        return false;
    }
    *ret_task = dispatch->next++;
    return true;
}

static bool
must_run_again(const struct mu_dispatch *dispatch, struct mu_dispatch_task *task,
               enum mu_dispatch_result result)
{
    switch (result) {
    case MU_DISPATCH_FAILED:
        return ++task->failures <= dispatch->retries;
    case MU_DISPATCH_NOT_STARTED:
        return ++task->refusals < REFUSALS_MAX;
    case MU_DISPATCH_LOST:
        return !dispatch->is_once && ++task->losses < MU_JOB_LOSSES_MAX;
    case MU_DISPATCH_SUCCEEDED:
    case MU_DISPATCH_ABORTED:
        break;
    }
    return false;
}

bool
mu_dispatch_record_result(struct mu_dispatch *dispatch, uint64_t task, uint32_t node,
                          enum mu_dispatch_result result, int64_t now_ms)
{
    struct mu_dispatch_task *row = &dispatch->tasks[task % MU_DISPATCH_WINDOW];

    if (result != MU_DISPATCH_LOST && result != MU_DISPATCH_ABORTED) {
        mu_job_tally_add_result(&dispatch->nodes[node].tally, result == MU_DISPATCH_SUCCEEDED,
                                now_ms);
        row->failed_node = (uint16_t)(node + 1);
    }
    row->is_finished = !must_run_again(dispatch, row, result);
    if (!row->is_finished) {
        dispatch->again[dispatch->again_count++] = task;
    }
    return row->is_finished;
}

bool
mu_dispatch_claim_move(struct mu_dispatch *dispatch, uint32_t node, int64_t now_ms)
{
    struct mu_dispatch_node *own = &dispatch->nodes[node];

    if (own->tally.streak == 0 || now_ms < own->next_move_ms ||
        MU_ANY(other, dispatch->nodes, MU_NODES_COUNT_MAX,
               other->has_slots && other->tally.successes > 0 && other->tally.streak == 0)) {
        return false;
    }
    own->next_move_ms = now_ms + MOVE_PAUSE_MS;
    dispatch->moving_until_ms = now_ms + MOVE_MS;
    return true;
}

bool
mu_dispatch_is_first_finished(const struct mu_dispatch *dispatch)
{
    return dispatch->first < dispatch->next &&
           dispatch->tasks[dispatch->first % MU_DISPATCH_WINDOW].is_finished;
}

void
mu_dispatch_release_first(struct mu_dispatch *dispatch)
{
    dispatch->tasks[dispatch->first++ % MU_DISPATCH_WINDOW] = (struct mu_dispatch_task){0};
}

bool
mu_dispatch_is_node_broken(const struct mu_dispatch *dispatch, uint32_t node)
{
    const struct mu_job_tally reference = reference_sum(dispatch);

    return reference.successes > 0 &&
           mu_job_tally_is_suspect(&dispatch->nodes[node].tally, &reference);
}
