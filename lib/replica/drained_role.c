/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/drained_role.h"

#include <string.h>

#include "base/text.h"
#include "model/drain_mark.h"
#include "replica/safety.h"

static const char *
mark_find(const struct mu_state *state, const char *name)
{
    const char *value = NULL;

    for (uint32_t i = 0; i < state->nodes_count && !value; i++) {
        value = mu_state_get_attribute(&state->nodes[i], name);
    }
    return value;
}

/* A null 'value' deletes the mark. */
static void
mark_put(struct mu_state *state, const char *name, const char *value)
{
    const char *first = value ? mark_find(state, name) : NULL;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (!value || (mu_state_is_voter(node) && node->state == MU_NODE_STATE_ACTIVE)) {
            (void)mu_state_set_attribute(state, node, name, first ? first : value);
        }
    }
}

bool
mu_drained_role_set_mark(struct mu_apply *apply, const char *name, const char *home)
{
    if (strncmp(name, MU_DRAIN_MARK, strlen(MU_DRAIN_MARK)) != 0 ||
        mu_state_level(apply->state) < MU_FEATURE_DRAINED_ROLE) {
        return false;
    }
    mark_put(apply->state, name, home);
    return true;
}

/* The instance that an operation acts on. */
struct instance {
    struct mu_params_context context;
    const char *node;
    const char *drained; /* The name of its primitive's MU_DRAIN_MARK. */
    const char *demoted; /* The name of its MU_DRAIN_MARK_DEMOTED. */
};

/* Returns false if the resource has no marks. */
static bool
instance_find(struct mu_apply *apply, const struct mu_pending_op *operation, struct instance *ret)
{
    const struct mu_state *state = apply->state;
    const uint32_t primitive = mu_state_find_primitive(state->config, operation->op.resource);
    const char *id;

    if (primitive == MU_CONFIG_NONE ||
        !mu_params_is_promotable(state->config, primitive, state->wall_ms) ||
        mu_state_level(state) < MU_FEATURE_DRAINED_ROLE) {
        return false;
    }
    id = state->config->resources[primitive].id;
    ret->context = (struct mu_params_context){
        .config = state->config, .resource = primitive, .now_ms = state->wall_ms};
    ret->node = mu_apply_node_name(apply, operation->node_id);
    ret->drained = mu_text_make(apply->scratch, MU_DRAIN_MARK "%s", id);
    ret->demoted = mu_drain_mark_demoted_attribute_name(apply->scratch, id, ret->node);
    return true;
}

static bool
is_updating(const struct mu_state *state)
{
    return mu_update_is_unfinished(&state->jobs.update) && state->jobs.update.started_ms != 0;
}

void
mu_drained_role_on_op_launch(struct mu_apply *apply, const struct mu_pending_op *operation)
{
    struct mu_state *state = apply->state;
    struct instance one;

    if (operation->task != MU_TASK_DEMOTE || !instance_find(apply, operation, &one)) {
        return;
    }
    if (is_updating(state)) {
        mark_put(state, one.drained, one.node);
    }
    if (mu_drain_mark_needs_stop(&one.context, mark_find(state, one.drained) != NULL)) {
        mark_put(state, one.demoted, "true");
    }
}

void
mu_drained_role_on_op_success(struct mu_apply *apply, const struct mu_pending_op *operation)
{
    struct mu_state *state = apply->state;
    const enum mu_task task = operation->task;
    struct instance one;
    const char *home;
    bool is_over;

    if ((task != MU_TASK_START && task != MU_TASK_STOP && task != MU_TASK_PROMOTE) ||
        !instance_find(apply, operation, &one)) {
        return;
    }
    mark_put(state, one.demoted, NULL);
    home = mark_find(state, one.drained);
    if (!home) {
        return;
    }
    is_over =
        task == MU_TASK_PROMOTE && !is_updating(state) && mu_text_casecmp(home, one.node) == 0;
    for (uint32_t i = 0; i < state->nodes_count && is_over; i++) {
        is_over = !mu_safety_is_said_of(state, &state->nodes[i], "standby");
    }
    mark_put(state, one.drained, is_over ? NULL : home);
}
