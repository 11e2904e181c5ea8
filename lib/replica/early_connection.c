/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/early_connection.h"

#include "base/array.h"
#include "base/vec.h"
#include "replica/feature.h"
#include "replica/remotes.h"
#include "replica/safety.h"

struct deadlock {
    MU_VEC(uint32_t) held;        /* The actions that the safety check holds. */
    MU_VEC(uint32_t) blocked;     /* The actions that wait for a disconnected node. */
    MU_VEC(uint32_t) connections; /* The starts of the connections of those nodes. */
};

/* Returns the remote node that the action at 'index' is waiting to connect, or null. */
static const struct mu_state_node *
waiting_connection_find(const struct mu_state *state, uint32_t index)
{
    const struct mu_state_action *action = &state->actions[index];
    const struct mu_state_node *node =
        action->task == MU_TASK_START && action->run == MU_RUN_WAITING && state->blockers[index] > 0
            ? mu_remotes_find_by_connection(state, action->op.resource)
            : NULL;

    return node && node->remote.kind == MU_REMOTE_KIND_REMOTE && node->executor_id == 0 ? node
                                                                                        : NULL;
}

/* Returns a flag for each action: whether it is blocked, or waits for one that is. */
static const bool *
followers_mark(struct mu_apply *apply, struct deadlock *deadlock)
{
    const struct mu_state *state = apply->state;
    bool *is_follower = mu_arena_new(apply->scratch, bool, state->actions_count + 1);

    while (deadlock->blocked.count > 0) {
        const uint32_t index = deadlock->blocked.items[--deadlock->blocked.count];

        for (uint32_t i = state->successors_start[index];
             !is_follower[index] && i < state->successors_start[index + 1]; i++) {
            *mu_vec_add(apply->scratch, &deadlock->blocked) = state->successors[i];
        }
        is_follower[index] = true;
    }
    return is_follower;
}

/* Adds what waits for 'node' to the blocked actions. Returns whether anything does. */
static bool
blocked_add(struct mu_apply *apply, struct deadlock *deadlock, const struct mu_state_node *node)
{
    const struct mu_state *state = apply->state;
    const struct mu_pending_op *pending = NULL;
    const size_t count = deadlock->blocked.count;

    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (pending->action != MU_PLAN_NONE) {
            *mu_vec_add(apply->scratch, &deadlock->blocked) = pending->action;
        }
    }
    for (size_t i = 0; i < deadlock->held.count; i++) {
        const uint32_t index = deadlock->held.items[i];

        if (mu_safety_awaits_remote(state, node, state->actions[index].op.resource)) {
            *mu_vec_add(apply->scratch, &deadlock->blocked) = index;
        }
    }
    return deadlock->blocked.count > count;
}

/* Returns whether 'action' had an input that 'is_dropped' marks. */
static bool
inputs_drop(struct mu_state_action *action, const bool *is_dropped)
{
    const uint32_t count = action->after_count;

    MU_KEEP_IF(input, action->after, action->after_count, !is_dropped[*input]);
    return action->after_count < count;
}

bool
mu_early_connection_unblock(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct deadlock deadlock = {0};
    const bool *is_follower;
    bool is_changed = false;

    if (state->remotes_count == 0 || mu_state_level(state) < MU_FEATURE_EARLY_CONNECTION) {
        return false;
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        if (state->actions[i].run == MU_RUN_HELD && state->actions[i].kind == MU_ACTION_RESOURCE) {
            *mu_vec_add(apply->scratch, &deadlock.held) = i;
        }
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_node *node = waiting_connection_find(state, i);

        if (node && blocked_add(apply, &deadlock, node)) {
            *mu_vec_add(apply->scratch, &deadlock.connections) = i;
        }
    }
    if (deadlock.connections.count == 0) {
        return false;
    }
    is_follower = followers_mark(apply, &deadlock);
    for (size_t i = 0; i < deadlock.connections.count; i++) {
        is_changed |= inputs_drop(&state->actions[deadlock.connections.items[i]], is_follower);
    }
    if (is_changed) {
        mu_state_index_plan(state);
    }
    return is_changed;
}
