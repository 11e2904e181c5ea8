/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How long operations have taken. A history keeps the newest operation only;
 * what a stop costs must be known while the resource runs. */

#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "replica/state.h"

static int
duration_cmp(const struct mu_state_duration *row, const char *name,
             enum mu_task task)
{
    int order = strcmp(row->name, name);

    return order != 0 ? order : (int)row->task - (int)task;
}

void
mu_state_measure(struct mu_state *state, const struct mu_state_duration *seen)
{
    struct mu_state_duration *row;
    uint32_t at = MU_LOWER_BOUND(other, state->durations, state->durations_count,
                                 duration_cmp(other, seen->name, seen->task) < 0);

    if (at == state->durations_count ||
        duration_cmp(&state->durations[at], seen->name, seen->task) != 0) {
        MU_ROWS_ROOM(state->arena, state->durations, state->durations_count,
                     state->durations_capacity);
        memmove(&state->durations[at + 1], &state->durations[at],
                (state->durations_count - at) * sizeof(*state->durations));
        state->durations_count++;
        state->durations[at] = (struct mu_state_duration){
            .name = mu_state_text(state, seen->name),
            .task = seen->task,
            .mean_ms = seen->newest_ms};
    }
    row = &state->durations[at];
    row->node_id = seen->node_id;
    row->call_id = seen->call_id;
    row->newest_ms = seen->newest_ms;
    /* One slow night does not decide, and is not forgotten at once. */
    row->mean_ms = (3 * row->mean_ms + seen->newest_ms) / 4;
}

void
mu_state_forget_durations(struct mu_state *state)
{
    MU_KEEP_IF(row, state->durations, state->durations_count,
               mu_state_find_primitive(state->config, row->name) != MU_CONFIG_NONE ||
                   mu_state_find_node_by_name(state, row->name));
}
