/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dampened attributes: delays changes so that they take effect together.
 *
 * Agents on several nodes detect the same fault one after another. The first report must not move
 * services to a node that has not checked yet, so each change restarts the delay for all values of
 * the attribute. */

#include <string.h>

#include "base/array.h"
#include "replica/apply.h"

static struct mu_state_damped *
dampened_find(struct mu_state *state, uint32_t node_id, const char *name)
{
    return MU_FIND(one, state->damped, state->damped_count,
                   one->node_id == node_id && strcmp(one->name, name) == 0);
}

static bool
is_same_value(const char *value, bool has_value, const char *other)
{
    return has_value ? other && strcmp(value, other) == 0 : !other;
}

void
mu_dampen_put(struct mu_state *state, const struct mu_state_node *node,
              const struct mu_body_request *body)
{
    struct mu_state_damped *found = dampened_find(state, node->id, body->name);
    struct mu_state_damped *grown;
    const char *current = mu_state_get_attribute(node, body->name);

    if (found) {
        current = found->has_value ? found->value : NULL;
    }
    if (is_same_value(body->value, body->has_value, current)) {
        return; /* An unchanged value does not restart the delay. */
    }
    if (!found) {
        grown = mu_arena_new(state->arena, struct mu_state_damped, state->damped_count + 1);
        for (uint32_t i = 0; i < state->damped_count; i++) {
            grown[i] = state->damped[i];
        }
        state->damped = grown;
        found = &grown[state->damped_count++];
        found->node_id = node->id;
        found->name = mu_state_text(state, body->name);
    }
    found->value = mu_state_text(state, body->value);
    found->has_value = body->has_value;
    for (uint32_t i = 0; i < state->damped_count; i++) {
        if (strcmp(state->damped[i].name, body->name) == 0) {
            state->damped[i].due_ms = state->time_ms + body->delay_ms;
        }
    }
}

void
mu_dampen_forget(struct mu_state *state, uint32_t node_id, const char *name)
{
    struct mu_state_damped *found = dampened_find(state, node_id, name);

    if (found) {
        *found = state->damped[--state->damped_count];
    }
}

void
mu_dampen_tick(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    bool is_changed = false;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < state->damped_count; i++) {
        const struct mu_state_damped one = state->damped[i];
        struct mu_state_node *node = mu_state_get_node(state, one.node_id);

        if (one.due_ms > state->time_ms) {
            state->damped[kept++] = one;
        } else if (node && node->state == MU_NODE_STATE_ACTIVE) {
            is_changed |=
                mu_state_set_attribute(state, node, one.name, one.has_value ? one.value : NULL);
        }
    }
    state->damped_count = kept;
    if (is_changed) {
        mu_apply_touch(apply);
    }
}
