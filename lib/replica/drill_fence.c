/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/drill_fence.h"

#include <string.h>

#include "base/array.h"

bool
mu_drill_fence_is_done(const struct mu_state *state)
{
    const struct mu_procedures *record = &state->jobs.procedures;
    const struct mu_state_node *origin = mu_state_find_node_by_name(state, record->drill.origin);

    return origin && MU_ANY(fence, state->fences, state->fences_count,
                            fence->target_id == origin->id && fence->state == MU_FENCE_DONE &&
                                fence->asked_wall_ms >= record->current.started_ms &&
                                strcmp(fence->action, "on") != 0);
}

const char *
mu_drill_fence_find_standby(const struct mu_state *state)
{
    const struct mu_drill_record *drill = &state->jobs.procedures.drill;
    const bool is_unconfigured = mu_procedure_has_drill(&state->jobs.procedures) &&
                                 drill->method == MU_DRILL_FENCE &&
                                 drill->progress.stage == MU_DRILL_LEAVING &&
                                 !(drill->progress.is_fenced && drill->progress.is_applied);

    /* It must end even if no step can be stored. */
    if (!is_unconfigured ||
        mu_procedure_find_active(&state->jobs, state->wall_ms).owner != drill->owner) {
        return NULL;
    }
    return mu_drill_fence_is_done(state) ? drill->origin : NULL;
}
