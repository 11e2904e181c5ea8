/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_alert.h"

#include <stdlib.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "zone/zone.h"

void
mu_sim_alert_init(struct mu_sim *sim)
{
    sim->alerts.senders =
        mu_arena_new(&sim->world.arena, struct mu_sim_alert_sender, sim->options.nodes_count + 1);
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        struct mu_sim_alert_sender *self = &sim->alerts.senders[node];

        mu_arena_init(&self->arena, (size_t)1 << 28);
        mu_alert_queue_init(&self->queue, &self->arena);
    }
}

void
mu_sim_alert_done(struct mu_sim *sim)
{
    for (uint32_t node = 1; sim->alerts.senders && node <= sim->options.nodes_count; node++) {
        mu_arena_done(&sim->alerts.senders[node].arena);
    }
}

void
mu_sim_alert_write_config(const struct mu_sim *sim, struct mu_text_buffer *text)
{
    if (sim->alerts.senders) {
        mu_text_buffer_add(text, "<alerts><alert id=\"pager\" path=\"/pager\"/></alerts>");
    }
}

static void
deliver(struct mu_sim *sim, uint32_t node, const struct mu_alert_run *run)
{
    const char *kind = mu_pair_find(run->env, run->env_count, "CRM_alert_kind");
    const char *id = mu_pair_find(run->env, run->env_count, "CRM_alert_nodeid");
    const char *description = mu_pair_find(run->env, run->env_count, "CRM_alert_desc");
    unsigned long voter = strcmp(kind, "node") == 0 ? strtoul(id, NULL, 10) : 0;
    bool *is_member = sim->alerts.senders[node].is_member;

    if (voter == 0 || voter > sim->options.nodes_count) {
        return;
    }
    mu_sim_feature_note(sim, MU_SIM_ALERTS);
    mu_sim_story_detail(sim, node, "alert: n%lu is %s", voter, description);
    if (is_member[voter] == (strcmp(description, "member") == 0)) {
        mu_sim_fail(sim, "A1: n%u reports n%lu as %s twice", node, voter, description);
    }
    is_member[voter] = !is_member[voter];
}

/* Without a configuration there is no recipient whose information could be checked. */
void
mu_sim_alert_update(struct mu_sim *sim, uint32_t node)
{
    static const struct mu_zone utc;
    const struct mu_alert_context moment = {.node_id = node,
                                            .wall_ms = mu_sim_node_wall_ms(sim, node),
                                            .zone = &utc,
                                            .now.ms = sim->nodes[node].now_ms};
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    struct mu_alert_queue *queue;
    bool is_changed;

    if (!sim->alerts.senders || !mu_sim_node_is_active(sim, node) || !state->config ||
        state->config->alerts_count == 0) {
        return;
    }
    queue = &sim->alerts.senders[node].queue;
    mu_arena_reset(&sim->checks.scratch);
    if (mu_alert_queue_add_events(queue, state, &moment, &sim->checks.scratch, &is_changed) > 0) {
        mu_sim_fail(sim, "A1: the alert queue of n%u overflows", node);
    }
    while (queue->runs_count > 0) {
        deliver(sim, node, &queue->runs[0]);
        mu_alert_queue_remove_run(queue, queue->runs[0].number);
    }
}

void
mu_sim_alert_reload(struct mu_sim *sim, uint32_t node)
{
    struct mu_alert_queue *queue = sim->alerts.senders ? &sim->alerts.senders[node].queue : NULL;

    if (queue &&
        mu_alert_queue_decode(queue, mu_alert_queue_encode(queue, &sim->world.arena)) < 0) {
        mu_sim_fail(sim, "A1: n%u cannot read its stored alert queue", node);
    }
}

bool
mu_sim_alert_is_missing(const struct mu_sim *sim, uint32_t node)
{
    for (uint32_t voter = 1; sim->alerts.senders && voter <= sim->options.nodes_count; voter++) {
        if (sim->alerts.senders[node].is_member[voter] == sim->nodes[voter].is_dead) {
            return true;
        }
    }
    return false;
}
