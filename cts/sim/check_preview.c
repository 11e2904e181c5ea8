/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariant D1: a change that meets no fault causes all the certain disruptions of its
 * preview, and none that the preview does not list.
 *
 * A cluster that has recovered gets one change after another. Each is previewed on a dump of the
 * state, and compared with what the agents are asked to do until the cluster is idle again.
 * Only fencings must match if an agent is missing, if a timer has changed one of the plans, or if
 * the monitor of an instance that the change does not touch reports a new promotion score. */

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "cts/sim/sim.h"
#include "model/lookup.h"
#include "replica/state_dump.h"
#include "review/review.h"
#include "sched/sched.h"

enum { CHANGES_COUNT = 8, POLL_US = 250000, CALM_US = 2500000 };

struct entry {
    const char *text; /* Such as "stop p1 on n2". */
    bool is_fencing;
    int32_t previewed;
    int32_t certain;  /* Of those that were previewed. */
    bool is_possible; /* It may happen any number of times. */
    int32_t observed;
};

struct mu_check_preview {
    struct mu_prng prng;
    uint32_t changes_count;
    const struct mu_sim_request *request; /* Null before the first change. */
    MU_VEC(struct entry) entries;
    bool is_refusal_previewed;
    struct mu_arena *arena;            /* It holds the preview of the current change. */
    const struct mu_plan_chain *chain; /* Null after a refusal. */
    mu_disruptions possible;           /* Those on any node. */
    bool has_fault;
    int64_t asked_us;
    int64_t busy_us; /* When the cluster was last seen at work. */
};

static bool
is_possible(const struct mu_check_preview *self, const char *kind, const char *resource)
{
    const char *id = mu_arena_strndup(self->arena, resource, strcspn(resource, ":"));

    return MU_ANY(one, self->possible.items, self->possible.count,
                  strcmp(mu_outcome_disruption_name(one->kind), kind) == 0 &&
                      strcmp(one->resource, id) == 0);
}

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
        *entry = (struct entry){.text = text,
                                .is_fencing = !resource,
                                .is_possible = resource && is_possible(self, kind, resource)};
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
        sim->checks.preview->has_fault = true;
    }
}

static bool
acts_on(const struct mu_plan_step *step, uint32_t node, const char *resource)
{
    return MU_ANY(one, step->plan->actions, step->plan->actions_count,
                  one->node == node && mu_text_equal_or_null(one->op.resource, resource));
}

void
mu_check_preview_note_score(struct mu_sim *sim, uint32_t node, const char *resource, uint32_t score)
{
    struct mu_check_preview *self = sim->checks.preview;
    const struct mu_status *status;
    const struct mu_pair *known;
    uint32_t index;

    if (!self || !self->chain) {
        return;
    }
    status = self->chain->steps[0].snapshot->status;
    index = mu_status_find_node(status, sim->nodes[node].name);
    if (index == MU_CONFIG_NONE ||
        MU_ANY(step, self->chain->steps, self->chain->count, acts_on(step, index, resource))) {
        return;
    }
    known = mu_lookup_transient(&status->nodes[index],
                                mu_text_make(self->arena, "master-%s", resource));
    self->has_fault |=
        !known || !mu_text_equal_or_null(known->value, mu_text_make(self->arena, "%u", score));
}

static void
record_entry(struct mu_sim *sim, const char *kind, const struct mu_disruption *one)
{
    struct entry *entry = find_entry(sim, kind, one->resource, one->node);

    entry->previewed++;
    entry->certain += one->is_possible ? 0 : 1;
    mu_sim_story_tell(sim, 0, "preview: %s%s", one->is_possible ? "possibly " : "", entry->text);
}

static void
record_disruptions(struct mu_sim *sim, struct mu_review_outcome *outcome)
{
    struct mu_check_preview *self = sim->checks.preview;
    mu_disruptions list = mu_outcome_list_disruptions(outcome);

    /* A possible fencing needs a fault, and a connection has no agent that could be observed. */
    MU_KEEP_IF(one, list.items, list.count,
               one->resource ? mu_sim_remote_find_machine(sim, one->resource) == UINT32_MAX
                             : !one->is_possible);
    while (list.count > 0 && !list.items[list.count - 1].node) {
        const struct mu_disruption *one = &list.items[--list.count];

        *mu_vec_add(self->arena, &self->possible) = *one;
        mu_sim_story_tell(sim, 0, "preview: possibly %s %s on any node",
                          mu_outcome_disruption_name(one->kind), one->resource);
    }
    for (size_t i = 0; i < list.count; i++) {
        record_entry(sim, mu_outcome_disruption_name(list.items[i].kind), &list.items[i]);
        if (list.items[i].kind == MU_DISRUPTION_MIGRATE) {
            record_entry(sim, "stop", &list.items[i]);
        }
    }
}

static void
preview_request(struct mu_sim *sim, uint32_t node, const struct mu_request *request)
{
    struct mu_check_preview *self = sim->checks.preview;
    struct mu_arena *arena = self->arena;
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

        if (review.obstacle || mu_review_find_objection(&findings)) {
            mu_sim_fail(sim, "the review has not passed a valid change: %s",
                        findings.items[findings.count - 1].diagnostic.message);
        }
        record_disruptions(sim, outcome);
        self->chain = outcome->chain;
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

static bool
is_same_action(const struct mu_action *left, const struct mu_action *right)
{
    return left->task == right->task && left->node == right->node &&
           left->primitive == right->primitive;
}

/* Returns whether the time that the change has taken gives 'step' another plan. */
static bool
is_changed_by_timer(const struct mu_check_preview *self, const struct mu_plan_step *step)
{
    struct mu_snapshot later = *step->snapshot;
    const struct mu_plan *old;
    const struct mu_plan *new;

    later.now_ms += (self->busy_us + CALM_US - self->asked_us) / 1000;
    if (later.now_ms < step->plan->next_change_ms) {
        return false;
    }
    old = mu_sched_plan(self->arena, step->snapshot, 0);
    new = mu_sched_plan(self->arena, &later, 0);
    return old->actions_count != new->actions_count ||
           MU_ANY(one, old->actions, old->actions_count,
                  !is_same_action(one, &new->actions[one - old->actions]));
}

static bool
is_overtaken(const struct mu_check_preview *self)
{
    return self->has_fault || (self->chain && MU_ANY(step, self->chain->steps, self->chain->count,
                                                     is_changed_by_timer(self, step)));
}

static bool
is_violated(const struct entry *entry)
{
    return entry->observed < entry->certain ||
           (entry->observed > entry->previewed && !entry->is_possible);
}

static void
compare_disruptions(struct mu_sim *sim)
{
    const struct mu_check_preview *self = sim->checks.preview;
    const struct entry *wrong =
        MU_FIND(one, self->entries.items, self->entries.count, one->previewed != one->observed);
    const struct entry *fencing =
        MU_FIND(one, self->entries.items, self->entries.count, one->is_fencing && is_violated(one));
    const struct entry *violation =
        MU_FIND(one, self->entries.items, self->entries.count, is_violated(one));

    if (self->is_refusal_previewed != (self->request->state == MU_SIM_REQUEST_REFUSED)) {
        mu_sim_fail(sim, "D1: only the %s has refused the change",
                    self->is_refusal_previewed ? "preview" : "cluster");
    }
    if (violation && is_overtaken(self)) {
        sim->checks.previews[MU_CHECK_PREVIEW_OVERTAKEN]++;
        violation = fencing;
    } else if (self->possible.count > 0) {
        sim->checks.previews[wrong ? MU_CHECK_PREVIEW_RACE_LOST : MU_CHECK_PREVIEW_RACE_EXACT]++;
    } else {
        sim->checks.previews[self->entries.count > 0 ? MU_CHECK_PREVIEW_DISRUPTIVE
                                                     : MU_CHECK_PREVIEW_HARMLESS]++;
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
                                      .arena = self->arena,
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
    self->arena = mu_arena_new_child(&sim->world.arena, sim->checks.scratch.size_max);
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
