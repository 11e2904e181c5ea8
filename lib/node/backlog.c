/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/backlog.h"

#include <string.h>

void
mu_backlog_clear(struct mu_backlog *backlog)
{
    if (backlog->batches.count > 0) {
        memset(&backlog->batches, 0, sizeof(backlog->batches));
        mu_arena_reset(&backlog->arena);
    }
}

static uint64_t
last_index(const struct mu_backlog *backlog)
{
    return backlog->first + backlog->batches.count - 1;
}

static bool
has_open_batch(const struct mu_state *state)
{
    return state->proposal.is_present && state->proposal.is_jobs && !state->proposal.is_refused;
}

/* Whether the last batch is the newest committed one, or the one that is being decided. */
static bool
has_newest_batch(const struct mu_backlog *backlog, const struct mu_state *state)
{
    if (backlog->batches.count == 0 || backlog->epoch != state->epoch ||
        backlog->view != state->view) {
        return false;
    }
    return last_index(backlog) == mu_state_sequence(state) ||
           (has_open_batch(state) && last_index(backlog) == state->proposal.index &&
            backlog->request == state->proposal.request);
}

void
mu_backlog_record_proposal(struct mu_backlog *backlog, const struct mu_state *state,
                           uint64_t stored_index)
{
    const struct mu_state_proposal *proposal = &state->proposal;

    if (!has_newest_batch(backlog, state) || backlog->arena.used > MU_BACKLOG_SIZE_MAX ||
        (last_index(backlog) == mu_state_sequence(state) && stored_index >= last_index(backlog))) {
        mu_backlog_clear(backlog);
    }
    if (!has_open_batch(state) ||
        (backlog->batches.count > 0 && last_index(backlog) == proposal->index)) {
        return;
    }
    if (backlog->batches.count == 0) {
        backlog->epoch = state->epoch;
        backlog->view = state->view;
        backlog->first = proposal->index;
    }
    backlog->request = proposal->request;
    *mu_vec_add(&backlog->arena, &backlog->batches) = (struct mu_span){
        mu_arena_copy(&backlog->arena, proposal->job_batch.data, proposal->job_batch.size),
        proposal->job_batch.size};
}

struct mu_backlog_batches
mu_backlog_batches_after(const struct mu_backlog *backlog, const struct mu_state *state,
                         uint64_t stored_index)
{
    uint64_t sequence = mu_state_sequence(state);

    if (!has_newest_batch(backlog, state) || stored_index + 1 < backlog->first ||
        stored_index >= sequence) {
        return (struct mu_backlog_batches){0};
    }
    return (struct mu_backlog_batches){
        .items = &backlog->batches.items[stored_index + 1 - backlog->first],
        .count = (uint32_t)(sequence - stored_index)};
}
