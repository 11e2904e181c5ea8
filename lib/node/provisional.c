/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/provisional.h"

#include "model/lease.h"
#include "model/stateless.h"
#include "node/core_private.h"
#include "replica/evidence.h"
#include "replica/safety.h"

/* Machines that boot together find each other within this time. */
static const int64_t PEER_WAIT_MS = 10000;

/* Where fencing exists, this node might have been fenced, and must stay out. */
static bool
is_plain_pair(struct mu_core *core)
{
    const struct mu_config *config = core->state.config;

    return core->is_two_node && core->nodelist_count == 2 && config &&
           mu_stateless_applies_to_all(config, core->wall_ms) && config->devices_count == 0 &&
           !mu_lease_read_policy(&core->scratch, config, core->wall_ms).is_on;
}

struct mu_instant
mu_provisional_get_deadline(const struct mu_core *core)
{
    const struct mu_instant due = mu_instant_after(core->membership.ring_started, PEER_WAIT_MS);

    return core->is_two_node && !mu_instant_is_due(due, core->now) ? due : MU_INSTANT_NEVER;
}

void
mu_provisional_enter_if_due(struct mu_core *core)
{
    const struct mu_core_hello *own = mu_view_find_hello(core, core->node_id);
    struct mu_body_view view = {.is_cold = true,
                                .number = 1,
                                .source_id = core->node_id,
                                .wall_ms = core->wall_ms,
                                .nodelist = core->nodelist,
                                .nodelist_count = core->nodelist_count,
                                .ring_nodes = core->membership.ring_nodes,
                                .ring_nodes_count = core->membership.ring_nodes_count};

    if (!own || core->membership.is_hot || core->membership.members_count != 1 ||
        core->now.ms - core->membership.ring_started.ms < PEER_WAIT_MS || core->is_damaged ||
        core->feature_level < MU_FEATURE_STATELESS || mu_force_is_pending(core) ||
        mu_fallback_get_if_newer(core).size > 0 || !is_plain_pair(core)) {
        return;
    }
    mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_VIEW,
                  "the other node has not joined; running the stateless resources of the stored "
                  "configuration, which is read-only until that node joins");
    view.members = mu_arena_new(&core->scratch, struct mu_body_view_member, 2);
    mu_view_add_member(&view, own, false);
    mu_fallback_set_provisional(core, true);
    mu_view_enter_provisional(core, &view);
}

bool
mu_provisional_is_active(const struct mu_core *core)
{
    return core->membership.is_provisional && core->phase == MU_CORE_ACTIVE;
}

static bool
is_outdated(const struct mu_core *core, const struct mu_body_hello *peer)
{
    const struct mu_core_place own = core->storage.record.place;

    return peer->durable_index > own.index ||
           (peer->state_index & ~MU_HELLO_PROPOSED) > own.index ||
           mu_state_epoch_generation(peer->durable_epoch) > mu_state_epoch_generation(own.epoch);
}

static void
resources_stop(struct mu_core *core, const struct mu_state_node *self)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_node_history *history = mu_state_node_history(state, core->node_id);

    for (uint32_t i = history->count; i-- > 0;) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_LAST &&
            mu_safety_hold(state, self, row->op.resource) != MU_HOLD_NO) {
            (void)mu_recurring_stop_stateless(core, row->op.resource);
        }
    }
    /* An earlier daemon might have started what this one has not probed. */
    for (uint32_t i = state->config ? state->config->resources_count : 0; i-- > 0;) {
        const struct mu_config_resource *one = &state->config->resources[i];

        if (one->kind == MU_RESOURCE_PRIMITIVE &&
            !mu_evidence_find_last_op(state, core->node_id, one->id) &&
            mu_safety_may_probe(state, state->config, i, self)) {
            (void)mu_recurring_stop_stateless(core, one->id);
        }
    }
}

void
mu_provisional_stop_if_outdated(struct mu_core *core, const struct mu_body_hello *peer)
{
    const struct mu_state_node *self;

    if (!mu_fallback_is_provisional(core) || core->membership.is_hot ||
        core->phase == MU_CORE_SYNCING || (peer && !is_outdated(core, peer))) {
        return;
    }
    mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_VIEW,
                  "the other node %s a newer configuration; stopping the resources that this "
                  "node has run alone",
                  peer ? "has" : "might have");
    mu_gather_show_stored(core);
    self = mu_state_find_node(&core->state, core->node_id);
    if (self) {
        resources_stop(core, self);
    }
    mu_fallback_set_provisional(core, false);
    mu_view_discard_provisional(core);
}
