/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/hidden.h"

#include <string.h>

#include "base/array.h"
#include "model/lookup.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/former_agent.h"
#include "replica/former_params.h"
#include "replica/removed.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/waiver.h"

bool
mu_hidden_has_former_name(const struct mu_state *state, const char *id)
{
    const uint32_t primitive = mu_state_find_primitive(state->config, id);
    const struct mu_params_context clone = {.config = state->config,
                                            .resource = mu_lookup_clone(state->config, primitive),
                                            .now_ms = state->wall_ms};

    return clone.resource != MU_CONFIG_NONE &&
           mu_text_equal(state->config->resources[primitive].id, id) ==
               mu_params_is_unique(&clone) &&
           mu_state_level(state) >= MU_FEATURE_HIDDEN;
}

bool
mu_hidden_is_one_of_many(const struct mu_state *state, const char *id)
{
    const uint32_t primitive = mu_config_find_primitive(state->config, id);

    return mu_lookup_clone(state->config, primitive) != MU_CONFIG_NONE &&
           mu_lookup_clone_max(state->config, primitive, state->wall_ms) != 1 &&
           !mu_hidden_has_former_name(state, id);
}

bool
mu_hidden_is_instance(const struct mu_state *state, const struct mu_state_history *last)
{
    const char *id = last->op.resource;
    const struct mu_state_node *node = mu_state_find_node(state, last->node_id);

    return node && mu_evidence_get_activity(state, last) == MU_HOLD_YES &&
           (mu_hidden_has_former_name(state, id) || mu_safety_is_undiscoverable(state, node, id) ||
            mu_waiver_is_possible(state, node, mu_state_find_primitive(state->config, id))) &&
           !mu_removed_is_unconfigured(state, id) && mu_state_level(state) >= MU_FEATURE_HIDDEN;
}

static bool
is_busy(const struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    const struct mu_pending_op *pending = NULL;

    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (strcmp(pending->op.resource, resource) == 0) {
            return true;
        }
    }
    return false;
}

/* Only a plan supplies the default of clone-max. Without it, agents do not recognize a clone, or
 * choose a primary from too few nodes. */
static void
clone_max_add(struct mu_state *state, uint32_t primitive, struct mu_pending_op *probe)
{
    if (mu_lookup_clone(state->config, primitive) != MU_CONFIG_NONE &&
        mu_lookup_clone_max(state->config, primitive, state->wall_ms) < 0) {
        probe->meta = mu_arena_new(state->arena, struct mu_pair, 1);
        probe->meta[probe->meta_count++] =
            (struct mu_pair){"clone_max", mu_text_make(state->arena, "%u", state->nodes_count)};
    }
}

bool
mu_hidden_launch_probe(struct mu_apply *apply, const struct mu_state_node *node,
                       const char *resource)
{
    struct mu_state *state = apply->state;
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);
    struct mu_params_context context = {.config = state->config, .now_ms = state->wall_ms};
    struct mu_params params;
    struct mu_pending_op probe;

    /* A probe with other parameters than those of the start could miss the instance. */
    if (!last || (node->state != MU_NODE_STATE_ACTIVE && node->state != MU_NODE_STATE_LEAVING) ||
        !mu_state_is_reachable(state, node->id) || !mu_hidden_is_instance(state, last) ||
        is_busy(state, node, resource) || mu_former_params_differ(apply, last)) {
        return false;
    }
    context.resource = mu_state_find_primitive(state->config, resource);
    context.node = mu_state_node_status(state, node->id, apply->scratch);
    mu_params_resolve(apply->scratch, &context, "monitor", 0, &params);
    mu_apply_touch(apply);
    probe = (struct mu_pending_op){.node_id = node->id,
                                   .op = {.resource = last->op.resource, .name = "monitor"},
                                   .instance = last->op.resource,
                                   .task = MU_TASK_MONITOR,
                                   .timeout_ms = params.timeout_ms,
                                   .expected_rc = MU_RC_NOT_RUNNING,
                                   .agent = last->agent,
                                   .migrate_source = "",
                                   .migrate_target = ""};
    clone_max_add(state, context.resource, &probe);
    mu_runner_launch_unplanned(apply, &probe);
    return true;
}

static const struct mu_state_history *
probed_record_find(const struct mu_state *state, const struct mu_pending_op *pending)
{
    return pending->task == MU_TASK_MONITOR && pending->op.interval_ms == 0
               ? mu_evidence_find_last_op(state, pending->node_id, pending->op.resource)
               : NULL;
}

bool
mu_hidden_on_result(struct mu_apply *apply, const struct mu_pending_op *pending,
                    const struct mu_op_result *result)
{
    struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(state, pending->node_id);
    const struct mu_state_history *last = probed_record_find(state, pending);
    const bool has_exited = result->end == MU_OP_END_EXITED;

    if (!last || !mu_hidden_is_instance(state, last)) {
        return false;
    }
    /* No other result of a former agent would be recorded, and the probe would repeat. */
    if ((has_exited && result->rc == MU_RC_NOT_RUNNING) ||
        (mu_hidden_is_unverified(state, last) && mu_former_agent_is_probe(state, pending) &&
         mu_former_agent_probe_found_inactive(result))) {
        node->remote.is_unprobed |= node->is_remote; /* The present name is probed next. */
        (void)mu_apply_moves_doubt(state, node, pending->op.resource);
        (void)mu_state_forget(state, &(struct mu_state_filter){.node_id = node->id,
                                                               .resource = pending->op.resource});
        return true;
    }
    if (mu_hidden_is_unverified(state, last)) {
        mu_apply_touch(apply);
        return false;
    }
    /* The record is better evidence than a probe, unless the role has changed. */
    return !has_exited ||
           result->rc != (mu_evidence_may_be_promoted(state, last) ? MU_RC_OK : MU_RC_PROMOTED);
}

const struct mu_state_history *
mu_hidden_record_unverified(struct mu_state *state, uint32_t node_id, const char *resource,
                            struct mu_agent_spec agent, bool may_be_promoted)
{
    struct mu_state_history *row;

    (void)mu_state_forget(state,
                          &(struct mu_state_filter){.node_id = node_id, .resource = resource});
    row = mu_state_put_history(state, &(struct mu_state_history){.node_id = node_id,
                                                                 .op.resource = resource,
                                                                 .op.name = "monitor",
                                                                 .slot = MU_SLOT_LAST});
    row->rc = row->expected_rc = may_be_promoted ? MU_RC_PROMOTED : MU_RC_OK;
    row->status = MU_OP_STATUS_DONE;
    row->agent_class =
        state->config->resources[mu_state_find_primitive(state->config, resource)].agent_class;
    row->agent.class_name = mu_state_text(state, agent.class_name);
    row->agent.provider = mu_state_text(state, agent.provider);
    row->agent.type = mu_state_text(state, agent.type);
    row->call_id = state->next_call_id++;
    row->changed_ms = state->wall_ms;
    return row;
}

bool
mu_hidden_is_unverified(const struct mu_state *state, const struct mu_state_history *last)
{
    /* A real probe expects "not running", and has a digest. */
    return last->slot == MU_SLOT_LAST && !*last->params_digest && last->rc == last->expected_rc &&
           strcmp(last->op.name, "monitor") == 0 && !mu_evidence_is_presumed(state, last) &&
           mu_hidden_is_instance(state, last);
}

bool
mu_hidden_awaits_probe(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    return MU_ANY(row, history->rows, history->count, mu_hidden_is_unverified(state, row));
}

void
mu_hidden_probe_unverified(struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        if (mu_hidden_is_unverified(state, row)) {
            (void)mu_hidden_launch_probe(apply, mu_state_find_node(state, row->node_id),
                                         row->op.resource);
        }
    }
}

bool
mu_hidden_is_verifying(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *pending = &state->pending_ops[i];
        const struct mu_state_history *last = probed_record_find(state, pending);

        if (last && mu_hidden_is_unverified(state, last) &&
            mu_state_is_reachable(state, pending->node_id)) {
            return true;
        }
    }
    return false;
}
