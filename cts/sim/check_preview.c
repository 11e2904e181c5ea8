/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariant D1: a change that meets no fault causes exactly the planned disruptions of its preview.
 *
 * A cluster that has recovered gets one change after another. Each is previewed on a dump of the
 * state, and compared with what the agents are asked to do until the cluster is idle again.
 *
 * What the preview lists as possible is accepted only if its cause has occurred: an agent has
 * changed a promotion score, a plan was replaced before its end, a timer or a retry was due, or an
 * instance was only presumed to be active.
 * Only fencings must match if an agent is missing, if a timer has changed one of the plans, or if
 * the monitor of an instance that the change does not touch reports a new promotion score. */

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "cts/sim/sim.h"
#include "model/failure_mark.h"
#include "model/lookup.h"
#include "replica/state_dump.h"
#include "review/review.h"
#include "sched/sched.h"

enum {
    CHANGES_COUNT = 12,
    FREE_CHANGES_COUNT = 8, /* After these, the agents keep their scores, as previews assume. */
    POLL_US = 250000,
    CALM_US = 2500000,
};

struct entry {
    const char *text; /* Such as "stop p1 on n2". */
    const char *kind;
    const char *resource; /* Null for a fencing. */
    int32_t previewed;
    int32_t certain;     /* Of those that were previewed. */
    int32_t conditional; /* Of the certain ones: a new score can prevent them. */
    int32_t probed;      /* Of the others: a probe decides, also without a race. */
    int32_t observed;
};

struct mu_check_preview {
    uint64_t config_index; /* Of the previewed configuration, or 0. */
    struct mu_prng prng;
    uint32_t changes_count;
    const struct mu_sim_request *request; /* Null before the first change. */
    MU_VEC(struct entry) entries;
    bool is_refusal_previewed;
    struct mu_arena *arena;            /* It holds the preview of the current change. */
    const struct mu_plan_chain *chain; /* Null after a refusal. */
    mu_disruptions possible;           /* Those on any node. */
    bool has_fault;
    bool has_new_score;
    bool has_race;           /* The cluster had a cause to leave the previewed plans. */
    uint64_t position;       /* Of the newest state that was seen. */
    uint64_t open_plan;      /* The number of its plan, if that has open actions; or 0. */
    uint64_t previewed_plan; /* The number of the plan when the preview was made. */
    int64_t asked_us;
    int64_t busy_us; /* When the cluster was last seen at work. */
};

static bool
is_applicable(const struct mu_check_preview *self, const struct mu_disruption *possible)
{
    return self->has_new_score || (self->has_race && possible->condition == MU_DISRUPTION_ALWAYS);
}

/* Returns whether 'entry' may happen any number of times. */
static bool
is_possible(const struct mu_check_preview *self, const struct entry *entry)
{
    const char *name = entry->resource ? entry->resource : "";
    const char *id = mu_arena_strndup(self->arena, name, strcspn(name, ":"));

    return MU_ANY(one, self->possible.items, self->possible.count,
                  is_applicable(self, one) &&
                      strcmp(mu_outcome_disruption_name(one->kind), entry->kind) == 0 &&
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
                                .kind = mu_arena_strdup(&sim->world.arena, kind),
                                .resource =
                                    resource ? mu_arena_strdup(&sim->world.arena, resource) : NULL};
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

static bool
is_open(const struct mu_state_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->task != MU_TASK_MONITOR &&
           action->run != MU_RUN_DONE;
}

void
mu_check_preview_step(struct mu_sim *sim, uint32_t node)
{
    struct mu_check_preview *self = sim->checks.preview;
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);

    if (!self || !mu_sim_node_is_active(sim, node)) {
        return;
    }
    /* A timer has started a plan between the preview and the request. */
    self->has_race |= self->request && self->request->node == node &&
                      self->request->state == MU_SIM_REQUEST_OPEN &&
                      state->plan_number != self->previewed_plan && state->actions_count > 0;
    if (state->position <= self->position) {
        return;
    }
    self->position = state->position;
    self->has_race |= self->open_plan != 0 && self->open_plan != state->plan_number;
    self->open_plan =
        MU_ANY(one, state->actions, state->actions_count, is_open(one)) ? state->plan_number : 0;
    /* A timer has started work between the preview and the commit. */
    self->has_fault |= self->open_plan != 0 && state->config_index < self->config_index;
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

bool
mu_check_preview_admit_score(struct mu_sim *sim, uint32_t node, const char *resource,
                             uint32_t score, bool is_recurring)
{
    struct mu_check_preview *self = sim->checks.preview;
    const struct mu_status *status;
    const struct mu_pair *known;
    uint32_t index;

    if (!self || !self->chain) {
        return true;
    }
    status = self->chain->steps[0].snapshot->status;
    index = mu_status_find_node(status, sim->nodes[node].name);
    if (index == MU_CONFIG_NONE) {
        return true;
    }
    known = mu_lookup_transient(&status->nodes[index],
                                mu_text_make(self->arena, "master-%s", resource));
    if (mu_text_equal_or_null(known ? known->value : "0", mu_text_make(self->arena, "%u", score))) {
        return true;
    }
    if (self->changes_count > FREE_CHANGES_COUNT) {
        return false;
    }
    self->has_new_score = true;
    self->has_fault |= is_recurring && !MU_ANY(step, self->chain->steps, self->chain->count,
                                               acts_on(step, index, resource));
    return true;
}

static bool
clears_failure(const struct mu_plan_step *step, const char *resource)
{
    return MU_ANY(one, step->plan->actions, step->plan->actions_count,
                  one->task == MU_TASK_CLEAR_FAILCOUNT &&
                      mu_text_equal(one->op.resource, resource));
}

/* A user can report a failure where a resource does not run. If the resource is then removed or the
 * failure is cleared, a new plan can omit its stop there, which makes no difference to any client.
 */
static bool
is_forgotten_and_inactive(const struct mu_sim *sim, const struct mu_disruption *one)
{
    const struct mu_sim_agents *agents = &sim->agents;
    const struct mu_plan_chain *chain = sim->checks.preview->chain;
    const struct mu_sim_node *node =
        MU_FIND(each, sim->nodes + 1, sim->options.nodes_count, strcmp(each->name, one->node) == 0);

    if (!node || one->kind != MU_DISRUPTION_STOP ||
        (one->primitive != MU_CONFIG_NONE &&
         !MU_ANY(step, chain->steps, chain->count, clears_failure(step, one->resource)))) {
        return false;
    }
    for (uint32_t i = 0; i < agents->names_count; i++) {
        if (!agents->is_device[i] && strcmp(agents->names[i], one->resource) == 0) {
            return !agents->instances[node - sim->nodes][i].is_active;
        }
    }
    return false;
}

static void
record_entry(struct mu_sim *sim, const char *kind, const struct mu_disruption *one)
{
    struct entry *entry = find_entry(sim, kind, one->resource, one->node);

    entry->previewed++;
    entry->certain += one->is_possible || is_forgotten_and_inactive(sim, one) ? 0 : 1;
    entry->probed += one->needs_probe ? 1 : 0;
    entry->conditional += one->condition == MU_DISRUPTION_IF_SAME_SCORES ? 1 : 0;
    mu_sim_story_tell(sim, 0, "preview: %s%s", one->is_possible ? "possibly " : "", entry->text);
}

static void
record_disruptions(struct mu_sim *sim, struct mu_review_outcome *outcome)
{
    struct mu_check_preview *self = sim->checks.preview;
    mu_disruptions list = mu_outcome_list_disruptions(outcome);

    self->chain = outcome->chain;
    /* A possible fencing needs a fault, and a connection has no agent that could be observed. */
    MU_KEEP_IF(one, list.items, list.count,
               one->resource ? mu_sim_remote_find_machine(sim, one->resource) == UINT32_MAX
                             : !one->is_possible);
    while (list.count > 0 && !list.items[list.count - 1].node) {
        const struct mu_disruption *one = &list.items[--list.count];

        *mu_vec_add(self->arena, &self->possible) = *one;
        mu_sim_story_tell(sim, 0, "preview: possibly %s %s on any node%s",
                          mu_outcome_disruption_name(one->kind), one->resource,
                          one->condition == MU_DISRUPTION_IF_NEW_SCORE ? " after a new score" : "");
    }
    for (size_t i = 0; i < list.count; i++) {
        record_entry(sim, mu_outcome_disruption_name(list.items[i].kind), &list.items[i]);
        if (list.items[i].kind == MU_DISRUPTION_MIGRATE) {
            record_entry(sim, "stop", &list.items[i]);
        }
    }
}

/* A refused change has no plans, but a timer can still be due. */
static const struct mu_plan_chain *
idle_chain_make(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    struct mu_plan_chain *chain = mu_arena_new(arena, struct mu_plan_chain, 1);
    const struct mu_plan *plan = snapshot ? mu_sched_plan(arena, snapshot, 0) : NULL;

    chain->steps[0] = (struct mu_plan_step){.snapshot = snapshot, .plan = plan, .expected = plan};
    chain->count = plan ? 1 : 0;
    return chain;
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
        if (request->type == MU_REQUEST_CONFIG) {
            self->config_index = mu_core_get_state(sim->nodes[node].core)->config_index + 1;
        }
    } else {
        self->chain =
            idle_chain_make(arena, mu_state_make_snapshot(state, coordinator, wall_ms, arena));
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

static int64_t
elapsed_ms(const struct mu_check_preview *self)
{
    return (self->busy_us + CALM_US - self->asked_us) / 1000;
}

/* Returns whether the time that the change has taken gives 'step' another plan. */
static bool
is_changed_by_timer(const struct mu_check_preview *self, const struct mu_plan_step *step)
{
    struct mu_snapshot later = *step->snapshot;
    const struct mu_plan *old;
    const struct mu_plan *new;

    later.now_ms += elapsed_ms(self);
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
has_expired_mark(const struct mu_status_node *node, int64_t now_ms)
{
    struct mu_failure_mark mark;
    uint32_t at = 0;

    while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
        if (mark.until_ms > 0 && mark.until_ms <= now_ms) {
            return true;
        }
    }
    return false;
}

static bool
has_timer_or_retry(const struct mu_check_preview *self, const struct mu_plan_step *step)
{
    const struct mu_status *status = step->snapshot->status;
    const int64_t end_ms = step->snapshot->now_ms + elapsed_ms(self);

    return self->chain->has_due_retry || step->expected != step->plan ||
           is_changed_by_timer(self, step) ||
           MU_ANY(node, status->nodes, status->nodes_count, has_expired_mark(node, end_ms));
}

static bool
is_overtaken(const struct mu_check_preview *self)
{
    return self->has_fault || (self->chain && MU_ANY(step, self->chain->steps, self->chain->count,
                                                     has_timer_or_retry(self, step)));
}

static bool
is_violated(const struct mu_check_preview *self, const struct entry *entry)
{
    if (!self->has_race && !self->has_new_score) {
        return entry->observed > entry->previewed ||
               entry->observed < entry->previewed - entry->probed;
    }
    return entry->observed < entry->certain - (self->has_new_score ? entry->conditional : 0) ||
           (entry->observed > entry->previewed && !is_possible(self, entry));
}

static enum mu_check_preview_result
classify_change(const struct mu_check_preview *self, bool has_violation)
{
    const bool is_exact =
        !MU_ANY(one, self->entries.items, self->entries.count, one->previewed != one->observed);

    if (has_violation && self->has_fault) {
        return MU_CHECK_PREVIEW_FAULT;
    }
    if (has_violation && self->chain &&
        MU_ANY(step, self->chain->steps, self->chain->count, is_changed_by_timer(self, step))) {
        return MU_CHECK_PREVIEW_TIMER;
    }
    if (!MU_ANY(one, self->possible.items, self->possible.count, is_applicable(self, one))) {
        return self->entries.count > 0 ? MU_CHECK_PREVIEW_DISRUPTIVE : MU_CHECK_PREVIEW_HARMLESS;
    }
    if (self->has_new_score) {
        return is_exact ? MU_CHECK_PREVIEW_SCORE_EXACT : MU_CHECK_PREVIEW_SCORE_LOST;
    }
    return is_exact ? MU_CHECK_PREVIEW_RACE_EXACT : MU_CHECK_PREVIEW_RACE_LOST;
}

static void
compare_disruptions(struct mu_sim *sim)
{
    const struct mu_check_preview *self = sim->checks.preview;
    const struct entry *violation =
        MU_FIND(one, self->entries.items, self->entries.count, is_violated(self, one));
    const struct entry *fencing = MU_FIND(one, self->entries.items, self->entries.count,
                                          !one->resource && is_violated(self, one));
    const enum mu_check_preview_result result = classify_change(self, violation != NULL);

    if (self->is_refusal_previewed != (self->request->state == MU_SIM_REQUEST_REFUSED)) {
        mu_sim_fail(sim, "D1: only the %s has refused the change",
                    self->is_refusal_previewed ? "preview" : "cluster");
    }
    sim->checks.previews[result]++;
    if (result == MU_CHECK_PREVIEW_FAULT || result == MU_CHECK_PREVIEW_TIMER) {
        violation = fencing;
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
    self->previewed_plan = mu_core_get_state(sim->nodes[node].core)->plan_number;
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
            self->has_race |= is_overtaken(self);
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

void
mu_check_preview_require_exact(struct mu_sim *sim, const struct mu_request *request,
                               int64_t duration_us)
{
    struct mu_check_preview *self = mu_arena_new(&sim->world.arena, struct mu_check_preview, 1);
    const uint32_t node = mu_check_live_observer(sim);

    self->changes_count = CHANGES_COUNT;
    self->arena = mu_arena_new_child(&sim->world.arena, sim->checks.scratch.size_max);
    sim->checks.preview = self;
    preview_request(sim, node, request);
    self->request = mu_sim_client_ask(sim, node, &(struct mu_event){.request = *request});
    mu_sim_run_until(sim, sim->world.now_us + duration_us);
    self->has_race = false;
    compare_disruptions(sim);
    sim->checks.preview = NULL;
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
