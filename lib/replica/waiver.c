/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/waiver.h"

#include "base/array.h"
#include "base/text.h"
#include "model/discovery.h"
#include "model/lookup.h"
#include "model/params.h"
#include "model/prerequisite.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/hidden.h"
#include "replica/remotes.h"
#include "replica/safety.h"

static bool
has_waivers(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->is_remote && node->remote.kind == MU_REMOTE_KIND_REMOTE && state->config &&
           mu_state_level(state) >= MU_FEATURE_EARLY_CONNECTION;
}

bool
mu_waiver_is_possible(const struct mu_state *state, const struct mu_state_node *node,
                      uint32_t primitive)
{
    return has_waivers(state, node) && mu_prerequisite_is_of_remote(state->config, primitive);
}

bool
mu_waiver_applies(const struct mu_state *state, const struct mu_state_node *node,
                  uint32_t primitive)
{
    return has_waivers(state, node) && primitive != MU_CONFIG_NONE &&
           mu_discovery_is_banned(state->config, primitive, node->name) &&
           mu_prerequisite_is_of_remote(state->config, primitive);
}

static bool
is_uncertain(const struct mu_state *state, const struct mu_state_node *node)
{
    return has_waivers(state, node) && node->state != MU_NODE_STATE_DOWN &&
           !mu_remotes_was_down(node) &&
           (node->is_unheard || node->remote.is_unprobed ||
            mu_state_next_pending_op(state, node, NULL));
}

/* Returns the entry of 'waived' for a primitive that has a waiver on 'node', or null. */
static const char *
entry_make(struct mu_apply *apply, const struct mu_state_node *node, uint32_t primitive)
{
    const struct mu_config *config = apply->state->config;

    return config->resources[primitive].kind == MU_RESOURCE_PRIMITIVE &&
                   mu_discovery_is_banned(config, primitive, node->name)
               ? mu_text_make(apply->scratch, "%s %s", node->name, config->resources[primitive].id)
               : NULL;
}

struct mu_waivers
mu_waiver_list(struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;
    struct mu_waivers waivers = {0};
    const bool *is_prerequisite;

    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        if (is_uncertain(state, &state->nodes[i])) {
            *mu_vec_add(apply->scratch, &waivers.node_ids) = state->nodes[i].id;
        }
    }
    is_prerequisite =
        waivers.node_ids.count > 0 ? mu_prerequisite_mark_all(apply->scratch, state->config) : NULL;
    for (uint32_t at = 0; is_prerequisite && at < state->config->resources_count; at++) {
        for (size_t i = 0; is_prerequisite[at] && i < waivers.node_ids.count; i++) {
            const char *entry =
                entry_make(apply, mu_state_find_node(state, waivers.node_ids.items[i]), at);

            if (entry) {
                *mu_vec_add(apply->scratch, &waivers.waived) = entry;
            }
        }
    }
    return waivers;
}

/* The cluster has not started a resource twice, unless that is a clone or is migrating. */
static bool
runs_elsewhere(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive)
{
    const char *id = state->config->resources[primitive].id;

    return mu_lookup_clone(state->config, primitive) == MU_CONFIG_NONE &&
           MU_ANY(other, state->nodes, state->nodes_count,
                  other != node && other->state == MU_NODE_STATE_ACTIVE &&
                      mu_evidence_is_confirmed_active(
                          state, mu_evidence_find_last_op(state, other->id, id)));
}

/* A lost node might have run more than the members have seen, whatever its record says. */
static bool
may_run_unrecorded(const struct mu_state *state, const struct mu_state_node *node,
                   uint32_t primitive)
{
    const char *id = state->config->resources[primitive].id;
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, id);
    const enum mu_hold hold = mu_safety_hold(state, node, id);

    return !(last && mu_evidence_get_activity(state, last) == MU_HOLD_YES) &&
           !mu_hidden_has_former_name(state, id) &&
           mu_safety_may_probe(state, state->config, primitive, node) &&
           (hold == MU_HOLD_YES ||
            ((node->is_unheard || (hold == MU_HOLD_UNKNOWN && node->remote.is_unprobed)) &&
             !runs_elsewhere(state, node, primitive)));
}

static bool
is_new(struct mu_apply *apply, const struct mu_waivers *before, const struct mu_state_node *node,
       uint32_t primitive)
{
    const char *entry = entry_make(apply, node, primitive);

    return entry &&
           !MU_ANY(old, before->waived.items, before->waived.count, mu_text_equal(*old, entry));
}

void
mu_waiver_doubt_new(struct mu_apply *apply, const struct mu_waivers *before,
                    const struct mu_removed *primitives)
{
    struct mu_state *state = apply->state;
    const bool *is_prerequisite =
        before->node_ids.count > 0 ? mu_prerequisite_mark_all(apply->scratch, state->config) : NULL;

    for (uint32_t k = 0; is_prerequisite && k < primitives->count; k++) {
        const struct mu_state_removed *former = &primitives->items[k];
        const uint32_t at = mu_state_find_primitive(state->config, former->resource);

        for (size_t i = 0;
             at != MU_CONFIG_NONE && is_prerequisite[at] && i < before->node_ids.count; i++) {
            const struct mu_state_node *node = mu_state_find_node(state, before->node_ids.items[i]);

            if (node && is_uncertain(state, node) && is_new(apply, before, node, at) &&
                may_run_unrecorded(state, node, at)) {
                (void)mu_hidden_record_unverified(
                    state, node->id, former->resource, mu_removed_get_agent(former),
                    mu_params_is_promotable(state->config, at, state->wall_ms));
            }
        }
    }
}
