/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariant D1: a change that meets no fault causes exactly the disruptions of its preview.
 *
 * A cluster that has recovered gets one change after another. Each is previewed on a dump of the
 * state, and compared with what the agents are asked to do until the cluster is idle again.
 * Only fencings must match if the preview states that it depends on timing, or if a timer, a
 * missing agent or an agent's change of its promotion score intervenes. */

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "cts/sim/sim.h"
#include "replica/state_dump.h"
#include "review/caveat.h"
#include "review/review.h"

enum { CHANGES_COUNT = 8, POLL_US = 250000, CALM_US = 2500000 };

struct entry {
    const char *text; /* Such as "stop p1 on n2". */
    bool is_fencing;
    int32_t previewed;
    int32_t observed;
};

struct mu_check_preview {
    struct mu_prng prng;
    uint32_t changes_count;
    const struct mu_sim_request *request; /* Null before the first change. */
    MU_VEC(struct entry) entries;
    bool is_refusal_previewed;
    bool depends_on_timing; /* The preview has stated that. */
    bool is_overtaken;
    int64_t valid_us; /* From then on, a rule or a timer changes the plan. */
    int64_t asked_us;
    int64_t busy_us; /* When the cluster was last seen at work. */
};

static struct entry *
find_entry(struct mu_sim *sim, const char *kind, const char *resource, const char *node)
{
    struct mu_check_preview *self = sim->checks.preview;
    const char *text =
        mu_text_make(&sim->world.arena, "%s %s on %s", kind, resource ? resource : "all", node);
    struct entry *entry =
        MU_FIND(one, self->entries.items, self->entries.count, strcmp(one->text, text) == 0);

    if (!entry) {
        entry = mu_vec_add(&sim->world.arena, &self->entries);
        *entry = (struct entry){.text = text, .is_fencing = !resource};
    }
    return entry;
}

void
mu_check_preview_exec(struct mu_sim *sim, const char *node, const struct mu_exec_request *request)
{
    const char *name = request->op.name;

    if (!sim->checks.preview) {
        return;
    }
    if (request->target) {
        find_entry(sim, "fence", NULL, request->target)->observed++;
    } else if (strcmp(name, "migrate_to") == 0) {
        find_entry(sim, "migrate", request->op.resource, node)->observed++;
    } else if (strcmp(name, "stop") == 0 || strcmp(name, "demote") == 0 ||
               strcmp(name, "promote") == 0) {
        find_entry(sim, name, request->op.resource, node)->observed++;
    }
}

void
mu_check_preview_note_interference(struct mu_sim *sim)
{
    if (sim->checks.preview) {
        sim->checks.preview->is_overtaken = true;
    }
}

static void
record_disruptions(struct mu_sim *sim, struct mu_review_outcome *outcome)
{
    const mu_disruptions list = mu_outcome_list_disruptions(outcome);

    for (size_t i = 0; i < list.count; i++) {
        const struct mu_disruption *one = &list.items[i];
        struct entry *entry;

        /* A possible fencing needs a fault, and a connection has no agent that could be observed.
         */
        if (one->kind == MU_DISRUPTION_POSSIBLE_FENCE ||
            (one->resource && mu_sim_remote_find_machine(sim, one->resource) != UINT32_MAX)) {
            continue;
        }
        entry = find_entry(sim, mu_outcome_disruption_name(one->kind), one->resource, one->node);
        entry->previewed++;
        mu_sim_story_tell(sim, 0, "preview: %s", entry->text);
        if (one->kind == MU_DISRUPTION_MIGRATE) {
            find_entry(sim, "stop", one->resource, one->node)->previewed++;
        }
    }
}

static void
preview_request(struct mu_sim *sim, uint32_t node, const struct mu_request *request)
{
    struct mu_check_preview *self = sim->checks.preview;
    struct mu_arena *arena = &sim->checks.scratch;
    uint32_t coordinator = mu_core_get_coordinator(sim->nodes[node].core);
    int64_t wall_ms = mu_sim_node_wall_ms(sim, coordinator);
    struct mu_review review = {.arena = arena, .host.now_ms = wall_ms};
    struct mu_review_outcome *outcome;
    struct mu_state *state;
    struct mu_span dump;

    mu_arena_reset(arena);
    state = mu_arena_new(arena, struct mu_state, 1);
    mu_state_init(state, mu_arena_new_child(arena, arena->size_max),
                  mu_arena_new_child(arena, arena->size_max));
    dump = mu_state_dump_encode(mu_core_get_state(sim->nodes[node].core), coordinator, "", arena);
    mu_assert(mu_state_dump_decode(dump, "", state, &coordinator) == 0);
    self->is_refusal_previewed = mu_review_propose_request(&review, state, coordinator, request,
                                                           &(struct mu_errbuf){0}) < 0 ||
                                 !review.outcome->applied;
    outcome = review.outcome;
    if (!self->is_refusal_previewed) {
        const mu_review_findings findings = mu_review_run(&review);
        int64_t change_ms = mu_outcome_get_plan(outcome)->next_change_ms;

        if (review.obstacle || mu_review_find_objection(&findings)) {
            mu_sim_fail(sim, "the review has not passed a valid change: %s",
                        findings.items[findings.count - 1].diagnostic.message);
        }
        record_disruptions(sim, outcome);
        self->depends_on_timing = mu_caveat_depends_on_timing(outcome);
        if (change_ms != INT64_MAX) {
            self->valid_us = sim->world.now_us + (change_ms - wall_ms) * 1000;
        }
    }
}

static struct mu_request
draw_request(struct mu_sim *sim)
{
    struct mu_prng *prng = &sim->checks.preview->prng;
    const char *node = sim->nodes[mu_sim_world_draw(prng, 1, sim->options.nodes_count)].name;
    const char *resource =
        mu_text_make(&sim->world.arena, "p%d", (int)mu_sim_world_draw(prng, 0, 3));
    struct mu_sim_remote_wishes *remote = &sim->configs.wishes.remote;
    int64_t choice = mu_sim_world_draw(prng, 0, 9);
    uint32_t version;

    if (choice == 0) {
        return (struct mu_request){.type = MU_REQUEST_FAIL, .resource = resource, .node = node};
    }
    if (choice == 1) {
        return (struct mu_request){.type = MU_REQUEST_ATTRIBUTE,
                                   .node = node,
                                   .name = "standby",
                                   .value = mu_sim_world_chance(prng, 600) ? "on" : NULL};
    }
    if (choice >= 7 && sim->options.remotes_count > 0) {
        remote->removed = remote->removed != 0 ? 0 : MU_SIM_REMOTE_FIRST;
    }
    version = choice > 2 ? mu_sim_config_change(sim) : 0;
    if (version == 0) {
        return (struct mu_request){.type = MU_REQUEST_CLEANUP,
                                   .is_all = mu_sim_world_chance(prng, 500)};
    }
    return (struct mu_request){.type = MU_REQUEST_CONFIG,
                               .xml = sim->configs.versions[version - 1].xml};
}

static void
compare_disruptions(struct mu_sim *sim)
{
    const struct mu_check_preview *self = sim->checks.preview;
    const struct entry *wrong =
        MU_FIND(one, self->entries.items, self->entries.count, one->previewed != one->observed);
    const struct entry *violation = MU_FIND(one, self->entries.items, self->entries.count,
                                            one->is_fencing && one->previewed != one->observed);

    if (self->is_refusal_previewed != (self->request->state == MU_SIM_REQUEST_REFUSED)) {
        mu_sim_fail(sim, "D1: only the %s has refused the change",
                    self->is_refusal_previewed ? "preview" : "cluster");
    }
    if (self->is_overtaken || self->busy_us + POLL_US >= self->valid_us) {
        sim->checks.previews[MU_CHECK_PREVIEW_OVERTAKEN]++;
    } else if (self->depends_on_timing) {
        sim->checks.previews[wrong ? MU_CHECK_PREVIEW_RACE_LOST : MU_CHECK_PREVIEW_RACE_EXACT]++;
    } else {
        sim->checks.previews[self->entries.count > 0 ? MU_CHECK_PREVIEW_DISRUPTIVE
                                                     : MU_CHECK_PREVIEW_HARMLESS]++;
        violation = wrong;
    }
    if (violation) {
        mu_sim_fail(sim, "D1: \"%s\" was previewed %d times, and happened %d times",
                    violation->text, violation->previewed, violation->observed);
    }
}

static void
begin_change(struct mu_sim *sim, uint32_t node)
{
    struct mu_check_preview *self = sim->checks.preview;
    struct mu_event event = {.request = draw_request(sim)};

    *self = (struct mu_check_preview){.prng = self->prng,
                                      .changes_count = self->changes_count + 1,
                                      .valid_us = INT64_MAX,
                                      .asked_us = sim->world.now_us,
                                      .busy_us = sim->world.now_us};
    if (event.request.type == MU_REQUEST_CONFIG) {
        mu_sim_story_detail(sim, node, "xml: %.*s", (int)event.request.xml.size,
                            (const char *)event.request.xml.data);
    }
    preview_request(sim, node, &event.request);
    self->request = mu_sim_client_ask(sim, node, &event);
}

static void
on_poll(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_check_preview *self = sim->checks.preview;
    uint32_t node = mu_check_live_observer(sim);

    if (!mu_sim_node_is_active(sim, node) || !mu_core_is_idle(sim->nodes[node].core) ||
        (self->request && self->request->state == MU_SIM_REQUEST_OPEN)) {
        self->busy_us = sim->world.now_us;
    }
    if (sim->world.now_us - self->asked_us > 2 * sim->options.bound_us) {
        mu_sim_fail(sim, "D1: the cluster does not become idle after a change");
    } else if (sim->world.now_us - self->busy_us >= CALM_US) {
        if (self->request) {
            compare_disruptions(sim);
        }
        if (sim->is_failed || self->changes_count == CHANGES_COUNT) {
            sim->is_finished = true;
            return;
        }
        begin_change(sim, node);
    }
    mu_sim_world_after(&sim->world, POLL_US, *event);
}

void
mu_check_preview_begin(struct mu_sim *sim)
{
    struct mu_check_preview *self = mu_arena_new(&sim->world.arena, struct mu_check_preview, 1);

    mu_sim_feature_init_prng(&self->prng, sim->options.seed, MU_SIM_PREVIEW);
    self->asked_us = sim->world.now_us;
    sim->checks.preview = self;
    mu_sim_world_after(&sim->world, 0, (struct mu_sim_event){.handler = on_poll});
}

bool
mu_check_preview_repair(struct mu_sim *sim)
{
    uint32_t victim = sim->remotes.victim;

    if (victim == 0 || !sim->remotes.machines[victim].is_dead) {
        return false;
    }
    sim->remotes.machines[victim].is_dead = false;
    mu_sim_remote_power_on(sim, victim);
    return true;
}
