/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/health.h"

#include <string.h>

#include "whatif/wanted.h"

/* Returns whether a pending fencing has failed with every device. */
static bool
is_fencing_stuck(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *one = &state->fences[i];

        if (one->ended_wall_ms == 0 && one->rounds > 0) {
            return true;
        }
    }
    return false;
}

static bool
has_failed(const struct mu_state *state, const char *resource)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot == MU_SLOT_FAILURE && strcmp(row->op.resource, resource) == 0) {
            return true;
        }
    }
    return false;
}

/* 'copies' are all instances of one primitive. A busy cluster might yet place a
 * resource that the current plan does not, as after a probe or a promotion;
 * that is not assumed for a resource that has failed. */
static bool
is_down(const struct mu_sight *sight, struct mu_tree_item *const *copies,
        uint32_t count, enum mu_role wanted)
{
    bool is_placed = false;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_tree_item *one = copies[i];

        if (one->nodes_count > 0 && !one->is_unknown && !one->is_failed &&
            (wanted != MU_ROLE_PROMOTED || one->role == MU_ROLE_PROMOTED)) {
            return false;
        }
        is_placed =
            is_placed || (one->after && one->after->role > MU_ROLE_STOPPED &&
                          !one->is_blocked);
    }
    return sight->is_idle || is_fencing_stuck(sight->state) ||
           (!is_placed && has_failed(sight->state, copies[0]->resource));
}

json_t *
mu_health_list_down(const struct mu_sight *sight, const struct mu_tree *tree,
                    struct mu_arena *arena)
{
    json_t *down = json_array();
    const enum mu_role *roles;

    if (!sight->snapshot) {
        return down;
    }
    roles = mu_wanted_roles(arena, sight->snapshot, sight->plan);
    for (uint32_t i = 0, end; i < tree->instances_count; i = end) {
        uint32_t index = tree->instances[i]->index;

        end = i + 1;
        while (end < tree->instances_count &&
               tree->instances[end]->index == index) {
            end++;
        }
        if (index != MU_CONFIG_NONE && roles[index] > MU_ROLE_STOPPED &&
            is_down(sight, &tree->instances[i], end - i, roles[index])) {
            (void)json_array_append_new(
                down,
                json_string(sight->snapshot->config->resources[index].id));
        }
    }
    return down;
}
