/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/simulate/simulate_outcome.h"

#include <string.h>

#include "base/text.h"
#include "explain/why.h"
#include "sched/intent.h"
#include "tools/muster/simulate/simulate_match.h"

/* The instances of a primitive that work when the cluster has settled. */
struct tally {
    uint32_t active;
    uint32_t promoted;
};

struct build {
    struct mu_arena *arena;
    const struct mu_simulate_course *course;
    const uint32_t *in_first; /* By instance of 'before': its index in 'first'. */
    const uint32_t *in_last;  /* By instance of 'before': its index in 'last'. */
    const char **reasons;     /* By instance of 'last': why it is not where it is wanted. */
    struct tally *tallies;    /* By configured resource. */
};

void
mu_simulate_timeline_init(struct mu_simulate_timeline *timeline, struct mu_arena *arena)
{
    *timeline = (struct mu_simulate_timeline){.arena = arena};
    mu_index_init(&timeline->services, arena);
}

static const char *
service_key(struct mu_arena *arena, const char *name, bool is_promotion)
{
    return is_promotion ? mu_text_make(arena, "%s promoted", name) : name;
}

void
mu_simulate_timeline_add(struct mu_simulate_timeline *timeline,
                         const struct mu_downtimes *downtimes)
{
    for (uint32_t i = 0; i < downtimes->count; i++) {
        struct mu_downtime one = downtimes->items[i];
        const char *key = service_key(timeline->arena, one.service, one.is_promotion);
        uint32_t at = mu_index_find(&timeline->services, key);
        struct mu_downtime *known;

        one.begin_ms += one.kind == MU_DOWNTIME_BEGINS ? 0 : timeline->elapsed_ms;
        one.end_ms += one.end_ms == INT64_MAX ? 0 : timeline->elapsed_ms;
        if (timeline->is_assumed) {
            one.unmeasured = 0; /* Here it only matters whether there is such an action. */
        }
        if (at == MU_INDEX_NONE) {
            (void)mu_index_add(&timeline->services, key, (uint32_t)timeline->items.count);
            *mu_vec_add(timeline->arena, &timeline->items) = one;
            continue;
        }
        known = &timeline->items.items[at];
        one.begin_ms = known->begin_ms;
        *known = one;
    }
    timeline->elapsed_ms += downtimes->whole_ms;
    timeline->is_assumed = timeline->is_assumed || downtimes->unmeasured != MU_PLAN_NONE;
}

/* Returns the downtime of the instance 'index' of 'before' or of its promoted role, or null. */
static const struct mu_downtime *
downtime_find(const struct build *build, uint32_t index, bool is_promotion)
{
    const struct mu_simulate_course *course = build->course;
    uint32_t primitive = course->before->instances[index].config;
    const char *name;
    uint32_t at;

    if (build->in_first[index] >= course->first->instances_count ||
        (is_promotion && primitive == MU_PLAN_NONE)) {
        return NULL;
    }
    name = is_promotion ? course->snapshot->config->resources[primitive].id
                        : course->first->instances[build->in_first[index]].id;
    at = mu_index_find(&course->timeline->services, service_key(build->arena, name, is_promotion));
    return at == MU_INDEX_NONE ? NULL : &course->timeline->items.items[at];
}

static bool
is_on_lost_node(const struct mu_plan *plan, const struct mu_plan_instance *instance)
{
    return instance->current != MU_PLAN_NONE && (plan->nodes_before[instance->current].is_unclean ||
                                                 !plan->nodes_before[instance->current].is_online);
}

static bool
is_running_healthy(const struct mu_plan *plan, const struct mu_plan_instance *instance)
{
    return instance->current != MU_PLAN_NONE && !instance->is_failed &&
           !is_on_lost_node(plan, instance);
}

/* Returns the name of the outcome of the instance 'index' of 'before', or null if it has none. */
static const char *
outcome_classify(const struct build *build, uint32_t index, const struct mu_plan_instance *now)
{
    const struct mu_plan_instance *was = &build->course->before->instances[index];
    bool was_working = is_running_healthy(build->course->before, was);
    bool is_promoted = now->role_before == MU_ROLE_PROMOTED;

    if (!is_running_healthy(build->course->last, now)) {
        return !was_working ? NULL : now->current == MU_PLAN_NONE ? "stops" : "blocked";
    }
    if (was->current != now->current) {
        return was->current == MU_PLAN_NONE ? "starts" : "moves";
    }
    if (is_promoted != (was->role_before == MU_ROLE_PROMOTED)) {
        return is_promoted ? "promoted" : "demoted";
    }
    if (downtime_find(build, index, false)) {
        return "restarts";
    }
    return is_promoted && downtime_find(build, index, true) ? "promoted" : NULL;
}

/* Returns why the instance 'index' of 'last' does not work, or null if that is not known. */
static const char *
reason_find(const struct build *build, uint32_t index)
{
    const struct mu_simulate_course *course = build->course;
    const struct mu_plan_instance *now = &course->last->instances[index];

    if (course->obstacles[index]) {
        return course->obstacles[index];
    }
    if (now->current != MU_PLAN_NONE && (!now->is_managed || now->is_blocked)) {
        return mu_why_kept(&(struct mu_why){.arena = build->arena,
                                            .snapshot = course->snapshot,
                                            .plan = course->last},
                           index);
    }
    if (build->reasons[index]) {
        return build->reasons[index];
    }
    if (!course->snapshot->is_quorate) {
        return "this partition does not have quorum";
    }
    return is_on_lost_node(course->last, now) ? "its node is not fenced" : now->blocked;
}

/* Each replica of a bundle has a container, an address and a connection of its own. The parts of
 * one kind count as instances of each other. */
static struct tally *
instance_counts_find(const struct build *build, uint32_t resource)
{
    const struct mu_config *config = build->course->snapshot->config;
    const struct mu_config_resource *own = &config->resources[resource];
    uint32_t outermost = mu_config_outermost(config, resource);

    for (uint32_t i = 0; own->is_implied && own->type && i < resource; i++) {
        const struct mu_config_resource *other = &config->resources[i];

        if (other->is_implied && other->type && mu_config_outermost(config, i) == outermost &&
            strcmp(other->type, own->type) == 0) {
            return &build->tallies[i];
        }
    }
    return &build->tallies[resource];
}

static void
downtime_set(json_t *outcome, const struct mu_downtime *downtime)
{
    if (!downtime || downtime->end_ms == INT64_MAX) {
        return;
    }
    (void)json_object_set_new(outcome, "downtime_ms",
                              json_integer(downtime->kind == MU_DOWNTIME_MIGRATES
                                               ? 0
                                               : downtime->end_ms - downtime->begin_ms));
    (void)json_object_set_new(outcome, "measured",
                              json_boolean(downtime->unmeasured == MU_PLAN_NONE));
}

/* Returns the outcome of the instance 'index' of 'before', or null if it has none. */
static json_t *
outcome_build(const struct build *build, uint32_t index)
{
    const struct mu_simulate_course *course = build->course;
    const struct mu_status_node *nodes = course->snapshot->status->nodes;
    const struct mu_plan_instance *was = &course->before->instances[index];
    const struct mu_plan_instance *now = &course->last->instances[build->in_last[index]];
    const char *name = outcome_classify(build, index, now);
    bool is_up = is_running_healthy(course->last, now);
    bool is_promoted = is_up && now->role_before == MU_ROLE_PROMOTED;
    json_t *outcome;

    if (!name) {
        return NULL;
    }
    outcome = json_pack("{s:s, s:s, s:s?, s:s?, s:b, s:b, s:s?}", "rsc", was->id, "outcome", name,
                        "from", was->current == MU_PLAN_NONE ? NULL : nodes[was->current].name,
                        "to", is_up ? nodes[now->current].name : NULL, "was_promoted",
                        was->role_before == MU_ROLE_PROMOTED, "promoted", is_promoted, "reason",
                        is_up ? NULL : reason_find(build, build->in_last[index]));
    if (is_up) {
        downtime_set(outcome, downtime_find(build, index, is_promoted));
    }
    if (was->config != MU_PLAN_NONE &&
        mu_intent_is_multi_instance(course->snapshot->config, was->config)) {
        const struct tally *tally = instance_counts_find(build, was->config);

        (void)json_object_set_new(outcome, "instances_left", json_integer(tally->active));
        (void)json_object_set_new(outcome, "promoted_left", json_integer(tally->promoted));
    }
    return outcome;
}

static void
final_instances_count(struct build *build)
{
    const struct mu_plan *last = build->course->last;

    build->reasons = mu_arena_new(build->arena, const char *, (size_t)last->instances_count + 1);
    build->tallies = mu_arena_new(build->arena, struct tally,
                                  (size_t)build->course->snapshot->config->resources_count + 1);
    for (uint32_t i = 0; i < last->after_count; i++) {
        build->reasons[last->after[i].index] = last->after[i].reason;
    }
    for (uint32_t i = 0; i < last->instances_count; i++) {
        const struct mu_plan_instance *one = &last->instances[i];

        if (one->config != MU_PLAN_NONE && is_running_healthy(last, one)) {
            struct tally *tally = instance_counts_find(build, one->config);

            tally->active++;
            tally->promoted += one->role_before == MU_ROLE_PROMOTED;
        }
    }
}

json_t *
mu_simulate_outcomes_build(struct mu_arena *arena, const struct mu_simulate_course *course)
{
    const struct mu_plan *before = course->before;
    struct build build = {
        .arena = arena,
        .course = course,
        .in_first = mu_simulate_match_instances(arena, course->snapshot, before, course->first),
        .in_last = mu_simulate_match_instances(arena, course->snapshot, before, course->last)};
    json_t *outcomes = json_array();

    final_instances_count(&build);
    for (uint32_t i = 0; i < before->before_count; i++) {
        uint32_t index = before->before[i].index;
        json_t *outcome;

        /* An instance that is active on several nodes has a placement for each. */
        if ((i > 0 && before->before[i - 1].index == index) || before->before[i].is_removed ||
            build.in_last[index] >= course->last->instances_count) {
            continue;
        }
        outcome = outcome_build(&build, index);
        if (outcome) {
            (void)json_array_append_new(outcomes, outcome);
        }
    }
    return outcomes;
}
