/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "review/caveat.h"

#include <string.h>

#include "base/value.h"
#include "model/lookup.h"
#include "replica/earlier.h"
#include "replica/safety.h"
#include "review/race.h"
#include "review/rule.h"

static bool
is_postgresql(const struct mu_config_resource *resource)
{
    return mu_text_equal_or_null(resource->provider, "muster") &&
           mu_text_equal_or_null(resource->type, "postgresql");
}

static bool
lacks_host(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char *id,
           const char *node)
{
    const struct mu_params_context context = {.config = snapshot->config,
                                              .resource =
                                                  mu_config_find_resource(snapshot->config, id),
                                              .now_ms = snapshot->now_ms};
    const char *hosts =
        context.resource != MU_CONFIG_NONE ? mu_params_lookup_param(&context, "hosts") : NULL;

    return !hosts || !strstr(mu_text_make(arena, " %s", hosts), mu_text_make(arena, " %s=", node));
}

static void
add_dropped_hosts(const struct mu_review_outcome *outcome, const char *id, mu_caveats *list)
{
    const struct mu_state *state = outcome->state;
    struct mu_arena *arena = outcome->arena;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const char *node = state->nodes[i].name;

        if (mu_safety_hold(state, &state->nodes[i], id) == MU_HOLD_YES &&
            lacks_host(arena, outcome->after, id, node) &&
            !lacks_host(arena, outcome->before, id, node)) {
            *mu_vec_add(arena, list) = mu_text_make(
                arena,
                "parameter hosts of resource \"%s\" would lose node \"%s\", which runs the "
                "database: while that node is the primary, replication fails unless its name "
                "resolves to its replication address; keep %s=ADDRESS in hosts",
                id, node, node);
        }
    }
}

static bool
was_unmanaged(const struct mu_config *config, const char *id, int64_t now_ms)
{
    uint32_t index = mu_config_find_resource(config, id);

    return !mu_value_bool(mu_lookup_meta(config, index, now_ms, "is-managed"), true) ||
           mu_value_bool(mu_lookup_meta(config, index, now_ms, "maintenance"),
                         config->options.maintenance_mode);
}

/* Returns the warning for a primitive that the change adds, or null. */
static const char *
describe_addition(const struct mu_review_outcome *outcome, const struct mu_earlier_lookup *added)
{
    const struct mu_config *config = outcome->after->config;
    uint32_t index = mu_config_find_resource(config, added->id);
    const struct mu_state_node *node = mu_state_find_node_by_name(outcome->state, added->id);
    int64_t now_ms = outcome->after->now_ms;

    if (is_postgresql(&config->resources[index])) {
        return mu_text_make(outcome->arena,
                            "if the database of resource \"%s\" runs outside the cluster, as it "
                            "does after \"muster unprotect\", the cluster can demote it and leave "
                            "it down; to take it over, run \"muster protect postgresql\" instead",
                            added->id);
    }
    if (!added->was_applied) {
        return NULL;
    }
    if (node && node->remote.kind == MU_REMOTE_KIND_REMOTE && node->state == MU_NODE_STATE_DOWN &&
        !mu_lookup_is_disabled(config, index, now_ms)) {
        return mu_text_make(
            outcome->arena,
            "remote node \"%s\" was removed, and the plan assumes that it answers again; otherwise "
            "it stays offline; if the machine has left the cluster, leave its connection out",
            added->id);
    }
    if (was_unmanaged(added->config, added->id, now_ms)) {
        return mu_text_make(outcome->arena,
                            "resource \"%s\" was removed while it was unmanaged, and might still "
                            "run outside the cluster: the plan takes it for stopped, so it can be "
                            "restarted or moved; add it with is-managed=false first",
                            added->id);
    }
    return NULL;
}

static void
add_absent_members(const struct mu_review_outcome *outcome, mu_caveats *list)
{
    const struct mu_config *config = outcome->after->config;

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const char *name = config->nodes[i].name;

        if (config->nodes[i].kind == MU_NODE_MEMBER &&
            !mu_config_find_node(outcome->before->config, name) &&
            !mu_state_find_node_by_name(outcome->state, name)) {
            *mu_vec_add(outcome->arena, list) = mu_text_make(
                outcome->arena,
                "node \"%s\" was removed or has never joined, and its entry does not make it a member; "
                "join the machine to the cluster, or delete the entry",
                name);
        }
    }
}

static mu_caveats
list_outdated(const struct mu_review_outcome *outcome)
{
    const struct mu_config *config = outcome->after->config;
    struct mu_arena *arena = outcome->arena;
    MU_VEC(struct mu_earlier_lookup) added = {0};
    mu_caveats list = {0};

    if (!outcome->state || !outcome->before) {
        return list;
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class == MU_AGENT_FENCE) {
            continue;
        }
        if (is_postgresql(resource)) {
            add_dropped_hosts(outcome, resource->id, &list);
        }
        if (mu_config_find_primitive(outcome->before->config, resource->id) == MU_CONFIG_NONE &&
            mu_safety_is_managed(outcome->state, resource->id)) {
            mu_vec_add(arena, &added)->id = resource->id;
        }
    }
    add_absent_members(outcome, &list);
    mu_earlier_find_last(arena, outcome->state, added.items, added.count);
    for (size_t i = 0; i < added.count; i++) {
        const char *warning = describe_addition(outcome, &added.items[i]);

        if (warning) {
            *mu_vec_add(arena, &list) = warning;
        }
    }
    return list;
}

mu_caveats
mu_caveat_list_warnings(const struct mu_review_outcome *outcome)
{
    struct mu_arena *arena = outcome->arena;
    mu_caveats list = list_outdated(outcome);

    for (size_t i = 0; i < outcome->fencings.count; i++) {
        if (outcome->fencings.items[i].warning) {
            *mu_vec_add(arena, &list) = outcome->fencings.items[i].warning;
        }
    }
    return list;
}

void
mu_rule_check_outdated(struct mu_review *review)
{
    const mu_caveats list = list_outdated(review->outcome);

    for (size_t i = 0; i < list.count; i++) {
        (void)mu_rule_report(review, NULL, list.items[i]);
    }
}

static bool
is_unscored_start(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                  const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_START &&
           action->primitive != MU_PLAN_NONE &&
           mu_params_is_promotable(snapshot->config, action->primitive, snapshot->now_ms) &&
           !mu_lookup_transient(&snapshot->status->nodes[action->node],
                                mu_text_make(arena, "master-%s", action->op.resource));
}

/* Lists the promotable primitives whose agents have yet to set a score where they start. */
static mu_caveats
list_unscored(struct mu_review_outcome *outcome)
{
    const struct mu_plan_chain *chain = mu_outcome_get_chain(outcome);
    const struct mu_config *config = outcome->after->config;
    bool *is_listed = mu_arena_new(outcome->arena, bool, config->resources_count + 1);
    mu_caveats list = {0};

    for (const struct mu_plan_step *step = chain->steps; step < chain->steps + chain->count;
         step++) {
        for (uint32_t i = 0; i < step->expected->actions_count; i++) {
            const struct mu_action *action = &step->expected->actions[i];

            if (is_unscored_start(outcome->arena, step->snapshot, action) &&
                !is_listed[action->primitive]) {
                is_listed[action->primitive] = true;
                *mu_vec_add(outcome->arena, &list) = config->resources[action->primitive].id;
            }
        }
    }
    return list;
}

static bool
has_retry(const struct mu_plan_chain *chain)
{
    return MU_ANY(step, chain->steps, chain->count, step->expected != step->plan);
}

/* Names the resources that are undecided in 'race', but not in 'known', which may be null. */
static void
add_undecided(const struct mu_review_outcome *outcome, const struct mu_race *race,
              const struct mu_race *known, const char *cause, mu_caveats *list)
{
    enum { NAMES_MAX = 8 };
    const struct mu_config *config = outcome->after->config;
    struct mu_text_buffer names;
    unsigned count = 0;

    mu_text_buffer_init(&names, outcome->arena);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (race->is_undecided[i] && !(known && known->is_undecided[i]) && count++ < NAMES_MAX) {
            mu_text_buffer_add(&names, "%s%s", count > 1 ? ", " : "", config->resources[i].id);
        }
    }
    if (count > NAMES_MAX) {
        mu_text_buffer_add(&names, " and %u more", count - NAMES_MAX);
    }
    if (count > 0) {
        *mu_vec_add(outcome->arena, list) = mu_text_make(
            outcome->arena, "%s can choose other nodes or roles for %s", cause, names.data);
    }
}

static void
add_races(const struct mu_review_outcome *outcome, mu_caveats *list)
{
    const struct mu_race same = mu_race_find(outcome, MU_RACE_SAME_SCORES);
    const struct mu_race any = mu_race_find(outcome, MU_RACE_ANY_SCORES);

    add_undecided(
        outcome, &same, NULL,
        "the cluster plans again while these actions run; depending on how the agents answer, it",
        list);
    add_undecided(
        outcome, &any, &same,
        "this preview assumes that no agent changes a promotion score; otherwise the cluster",
        list);
}

mu_caveats
mu_caveat_list_limits(struct mu_review_outcome *outcome)
{
    const mu_caveats unscored = list_unscored(outcome);
    struct mu_arena *arena = outcome->arena;
    mu_caveats list = {0};

    if (outcome->obstacle) {
        *mu_vec_add(arena, &list) = mu_text_make(
            arena, "this preview uses only the CIB, and can miss a fencing or a stop: %s",
            outcome->obstacle);
    }
    if (outcome->chain->is_truncated) {
        *mu_vec_add(arena, &list) =
            mu_text_make(arena, "further actions follow: this preview covers only %d plans",
                         MU_PLAN_CHAIN_STEPS_MAX);
    }
    if (has_retry(outcome->chain)) {
        *mu_vec_add(arena, &list) = "this preview assumes that the remote nodes whose last "
                                    "connection has failed stay unreachable";
    }
    add_races(outcome, &list);
    for (size_t i = 0; i < unscored.count; i++) {
        *mu_vec_add(arena, &list) = mu_text_make(
            arena, "a promotion of resource \"%s\" can follow when its agent sets a score",
            unscored.items[i]);
    }
    return list;
}
