/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_partial.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "cts/sim/sim.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/removed.h"
#include "replica/state.h"
#include "replica/unproven.h"

static const char *const names[MU_SIM_PARTIALS_MAX] = {"x0", "x1", "x2"};

static const struct {
    const char *type;
    const char *standard;
} agents[MU_SIM_PARTIAL_AGENTS] = {
    {"Rare", "class=\"ocf\" provider=\"sim\""},
    {"Other", "class=\"ocf\" provider=\"sim\""},
    {"unit", "class=\"systemd\""},
};

static uint32_t
draw(struct mu_sim *sim, uint32_t low, uint32_t high)
{
    return (uint32_t)mu_sim_world_draw(&sim->partials.prng, low, high);
}

static bool
chance(struct mu_sim *sim, uint32_t per_thousand)
{
    return mu_sim_world_chance(&sim->partials.prng, per_thousand);
}

static uint32_t
draw_mask(struct mu_sim *sim)
{
    return draw(sim, 0, (1U << sim->options.nodes_count) - 1) << 1;
}

static enum mu_sim_confinement
draw_confinement(struct mu_sim *sim, const struct mu_sim_partial_site *site)
{
    return (enum mu_sim_confinement)draw(
        sim, site->is_undiscovered ? MU_SIM_CONFINED_BY_NEVER : MU_SIM_CONFINED_BY_AGENT,
        MU_SIM_CONFINED_BY_EXCLUSIVE);
}

void
mu_sim_partial_init(struct mu_sim *sim)
{
    mu_prng_init(&sim->partials.prng, sim->options.seed ^ 0x70617274);
    sim->partials.is_played = true;
    for (uint32_t i = 0; i < MU_SIM_PARTIALS_MAX; i++) {
        struct mu_sim_partial_site *site = &sim->partials.sites[i];
        uint32_t anchor_mask = 1U << draw(sim, 1, sim->options.nodes_count);

        site->home_mask = draw_mask(sim) | anchor_mask;
        site->installed_masks[0] = site->home_mask;
        for (uint32_t agent = 1; agent < MU_SIM_PARTIAL_AGENTS; agent++) {
            site->installed_masks[agent] = (draw_mask(sim) & site->home_mask) | anchor_mask;
        }
        site->is_undiscovered = chance(sim, 400);
        site->changes_agent = chance(sim, 400);
        site->may_migrate = !site->changes_agent && chance(sim, 400);
        site->lacks_program = chance(sim, 500);
        sim->configs.wishes.partials[i].exists = chance(sim, 800);
        sim->configs.wishes.partials[i].confinement = draw_confinement(sim, site);
    }
}

/* The documented exceptions: release 0.3 does not track a former agent, and a forced start
 * can lose whole revisions. */
static bool
can_lose_former_agent(const struct mu_sim *sim)
{
    return mu_sim_has(&sim->options, MU_SIM_FORCE) || mu_sim_node_has_oldest_release(sim);
}

void
mu_sim_partial_change(struct mu_sim *sim)
{
    for (uint32_t i = 0; sim->partials.is_played && i < MU_SIM_PARTIALS_MAX; i++) {
        struct mu_sim_partial_site *site = &sim->partials.sites[i];
        struct mu_sim_partial *self = &sim->configs.wishes.partials[i];

        self->exists ^= chance(sim, 400);
        self->is_stopped ^= chance(sim, 200);
        if (chance(sim, 300)) {
            self->confinement = draw_confinement(sim, site);
        }
        if (site->changes_agent && chance(sim, 500)) {
            self->agent = draw(sim, 0, MU_SIM_PARTIAL_AGENTS - 1);
            site->has_former_agent = true;
            site->is_untracked |= can_lose_former_agent(sim);
        }
    }
}

void
mu_sim_partial_note_downgrade(struct mu_sim *sim)
{
    for (uint32_t i = 0; i < MU_SIM_PARTIALS_MAX; i++) {
        struct mu_sim_partial_site *site = &sim->partials.sites[i];

        site->is_untracked |= site->has_former_agent && can_lose_former_agent(sim);
    }
}

void
mu_sim_partial_write_resources(const struct mu_sim *sim, struct mu_text_buffer *text)
{
    for (uint32_t i = 0; sim->partials.is_played && i < MU_SIM_PARTIALS_MAX; i++) {
        const struct mu_sim_partial *self = &sim->configs.wishes.partials[i];
        const char *id = names[i];

        if (!self->exists) {
            continue;
        }
        mu_text_buffer_add(text, "<primitive id=\"%s\" %s type=\"%s\">", id,
                           agents[self->agent].standard, agents[self->agent].type);
        mu_text_buffer_add(text,
                           "<instance_attributes id=\"%s-params\"><nvpair "
                           "id=\"%s-for\" name=\"for\" value=\"%s\"/>"
                           "</instance_attributes>",
                           id, id, agents[self->agent].type);
        mu_text_buffer_add(text,
                           "<meta_attributes id=\"%s-meta\">"
                           "<nvpair id=\"%s-role\" name=\"target-role\" value=\"%s\"/>"
                           "<nvpair id=\"%s-live\" name=\"allow-migrate\" value=\"%s\"/>"
                           "</meta_attributes>",
                           id, id, self->is_stopped ? "Stopped" : "Started", id,
                           sim->partials.sites[i].may_migrate ? "true" : "false");
        mu_text_buffer_add(text,
                           "<operations><op id=\"%s-monitor\" name=\"monitor\" "
                           "interval=\"10s\"/></operations></primitive>",
                           id);
    }
}

void
mu_sim_partial_write_constraints(const struct mu_sim *sim, struct mu_text_buffer *text)
{
    static const char *const terms[] = {
        [MU_SIM_CONFINED_BY_BAN] = "score=\"-INFINITY\"",
        [MU_SIM_CONFINED_BY_NEVER] = "score=\"-INFINITY\" resource-discovery=\"never\"",
        [MU_SIM_CONFINED_BY_EXCLUSIVE] = "score=\"0\" resource-discovery=\"exclusive\""};

    for (uint32_t i = 0; sim->partials.is_played && i < MU_SIM_PARTIALS_MAX; i++) {
        const struct mu_sim_partial *self = &sim->configs.wishes.partials[i];

        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            bool is_home = sim->partials.sites[i].home_mask >> node & 1;

            if (self->exists && terms[self->confinement] &&
                is_home == (self->confinement == MU_SIM_CONFINED_BY_EXCLUSIVE)) {
                mu_text_buffer_add(text, "<rsc_location id=\"%s-%s\" rsc=\"%s\" node=\"%s\" %s/>",
                                   names[i], sim->nodes[node].name, names[i], sim->nodes[node].name,
                                   terms[self->confinement]);
            }
        }
    }
}

static const struct mu_sim_partial_site *
find_site(const struct mu_sim *sim, const char *resource)
{
    for (uint32_t i = 0; sim->partials.is_played && i < MU_SIM_PARTIALS_MAX; i++) {
        if (strcmp(names[i], resource) == 0) {
            return &sim->partials.sites[i];
        }
    }
    return NULL;
}

/* A forced start can lose every revision with the resource; see force-lost-params.txt. */
static bool
is_definition_lost(struct mu_sim *sim, uint32_t node, const struct mu_exec_request *effect)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);

    return sim->survivor.is_forced &&
           MU_ANY(one, state->removed, state->removed_count,
                  strcmp(one->resource, effect->op.resource) == 0 &&
                      strcmp(one->type, effect->type) == 0) &&
           !mu_removed_read_config(&sim->checks.scratch, state, effect->op.resource, NULL);
}

/* Release 0.3 does not probe a resource that is added again where it has just been stopped, so it
 * can migrate the resource to a node without the agent. The upgrade guide warns of that. */
static bool
is_unprobed_arrival(const struct mu_sim *sim, uint32_t node, const struct mu_exec_request *effect)
{
    return strcmp(effect->op.name, "migrate_from") == 0 &&
           mu_state_level(mu_core_get_state(sim->nodes[node].core)) < MU_FEATURE_KEEP_PRESUMED;
}

/* The cluster ignores the failed stop of a removed resource whose agent is not known to work, and
 * tells the operator to check the node for leftovers; see replica/unproven.h. */
static void
note_abandonment(struct mu_sim *sim, uint32_t node, const struct mu_exec_request *effect)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    const char *resource = effect->op.resource;
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node, resource);
    uint32_t *mask =
        &sim->partials.sites[find_site(sim, resource) - sim->partials.sites].leftover_mask;

    *mask &= ~(1U << node);
    if (strcmp(effect->op.name, "stop") == 0 && last && strcmp(last->op.name, "start") != 0 &&
        mu_unproven_is_listed(state, last) && mu_removed_is_unconfigured(state, resource)) {
        *mask |= 1U << node;
    }
}

enum mu_sim_presence
mu_sim_partial_exec(struct mu_sim *sim, uint32_t node, const struct mu_exec_request *effect)
{
    const struct mu_sim_partial_site *site = find_site(sim, effect->op.resource);
    uint32_t resource;

    if (!site) {
        return MU_SIM_AGENT_PRESENT;
    }
    mu_sim_feature_note(sim, MU_SIM_AGENTS);
    if (site->is_undiscovered && !(site->home_mask >> node & 1)) {
        mu_sim_fail(sim, "S9: n%" PRIu32 " runs %s of %s, where its discovery is off", node,
                    effect->op.name, effect->op.resource);
    }
    if (effect->params_count == 0 && !is_definition_lost(sim, node, effect)) {
        mu_sim_fail(sim, "S9: n%" PRIu32 " runs %s of %s without its parameters", node,
                    effect->op.name, effect->op.resource);
    }
    note_abandonment(sim, node, effect);
    for (uint32_t agent = 0; agent < MU_SIM_PARTIAL_AGENTS; agent++) {
        if (strcmp(agents[agent].type, effect->type) == 0 &&
            site->installed_masks[agent] >> node & 1) {
            return MU_SIM_AGENT_PRESENT;
        }
    }
    resource = mu_sim_agent_resource(sim, effect->op.resource);
    if ((site->is_untracked || is_unprobed_arrival(sim, node, effect)) &&
        sim->agents.instances[node][resource].is_active) {
        mu_sim_agent_die(sim, node, resource); /* The operator has to stop it. */
    }
    return site->lacks_program ? MU_SIM_AGENT_NO_PROGRAM : MU_SIM_AGENT_NO_FILE;
}

/* A failed stop is a fencing, or with fencing off a blocked resource. Injected
 * failures of these resources never say "not installed". */
void
mu_sim_partial_check(struct mu_sim *sim, uint32_t node)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while (sim->partials.is_played && (row = mu_state_next_history(state, &cursor))) {
        if (row->rc == MU_RC_NOT_INSTALLED && strcmp(row->op.name, "stop") == 0 &&
            find_site(sim, row->op.resource)) {
            mu_sim_fail(sim,
                        "S9: healthy n%" PRIu32 " is to be fenced: it lacks the agent %s "
                        "for a stop of %s",
                        row->node_id, row->agent.type, row->op.resource);
        }
    }
}

bool
mu_sim_partial_has(const struct mu_sim *sim, const char *resource)
{
    return find_site(sim, resource) != NULL;
}

const char *
mu_sim_partial_find_wrong(struct mu_sim *sim, const struct mu_sim_wishes *wishes)
{
    for (uint32_t i = 0; sim->partials.is_played && i < MU_SIM_PARTIALS_MAX; i++) {
        const struct mu_sim_partial *self = &wishes->partials[i];
        uint32_t resource = mu_sim_agent_resource(sim, names[i]);
        uint32_t installed_mask = sim->partials.sites[i].installed_masks[self->agent];
        bool is_tracked = !sim->partials.sites[i].is_untracked;
        bool is_wanted = false;
        uint32_t active = 0;

        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            is_wanted |= self->exists && !self->is_stopped && installed_mask >> node & 1 &&
                         node != wishes->standby && !sim->nodes[node].is_dead;
            active += sim->agents.instances[node][resource].is_active &&
                      (self->exists || !(sim->partials.sites[i].leftover_mask >> node & 1)) &&
                      (is_tracked || installed_mask >> node & 1);
        }
        if (active != is_wanted && (self->exists || is_tracked)) {
            return names[i];
        }
    }
    return NULL;
}
