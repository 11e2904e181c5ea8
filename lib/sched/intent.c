/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/intent.h"

#include <stdbool.h>
#include <string.h>

#include "base/array.h"
#include "model/config_bundle.h"
#include "sched/sched.h"
#include "sched/ties.h"

/* Where the instances of a resource are. */
struct places {
    bool is_there;     /* One is where it is wanted. */
    bool is_elsewhere; /* One is active on another node. */
    bool is_changing;  /* Something is in flight, or to be done. */
};

bool
mu_intent_is_multi_instance(const struct mu_config *config, uint32_t resource)
{
    const struct mu_config_resource *top =
        &config->resources[mu_config_outermost(config, resource)];

    return top->kind == MU_RESOURCE_CLONE || (top->bundle && top->bundle->replicas > 1);
}

static bool
is_state_change(enum mu_task task)
{
    return task == MU_TASK_START || task == MU_TASK_STOP || task == MU_TASK_PROMOTE ||
           task == MU_TASK_DEMOTE || task == MU_TASK_MIGRATE_TO || task == MU_TASK_MIGRATE_FROM;
}

bool
mu_intent_awaits_plan(struct mu_arena *arena, const struct mu_override *override,
                      const struct mu_config *config, const struct mu_plan *plan)
{
    const uint32_t *ties;

    if (override->kind == MU_OVERRIDE_RESTART || override->resource == MU_CONFIG_NONE) {
        return false;
    }
    ties = mu_ties_find(arena, config);
    return MU_ANY(one, plan->actions, plan->actions_count,
                  one->kind == MU_ACTION_RESOURCE && is_state_change(one->task) &&
                      (!one->in_flight || (one->primitive != MU_PLAN_NONE &&
                                           ties[one->primitive] == ties[override->resource])));
}

static struct places
placements_collect(const struct mu_override *override, const struct mu_snapshot *snapshot,
                   const struct mu_plan *plan)
{
    const struct mu_config *config = snapshot->config;
    struct places places = {0};

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];
        uint32_t host;

        if (!mu_config_is_descendant(config, one->primitive, override->resource)) {
            continue;
        }
        places.is_changing = places.is_changing || one->is_pending;
        if (one->node == MU_PLAN_NONE || one->role <= MU_ROLE_STOPPED) {
            continue;
        }
        host = mu_intent_find_host_node(snapshot, plan->before, plan->before_count, one);
        if (override->node &&
            mu_text_casecmp(snapshot->status->nodes[host].name, override->node) != 0) {
            places.is_elsewhere = true;
        } else if (one->role >= override->role) {
            places.is_there = true;
        }
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        places.is_changing = places.is_changing ||
                             (one->kind == MU_ACTION_RESOURCE && is_state_change(one->task) &&
                              mu_config_is_descendant(config, one->primitive, override->resource));
    }
    return places;
}

/* Copies of a clone are on other nodes as well. */
static bool
may_run_on_several_nodes(const struct mu_config *config, uint32_t resource)
{
    return config->resources[resource].kind == MU_RESOURCE_CLONE ||
           (mu_config_bundle_of(config, resource) != MU_CONFIG_NONE &&
            mu_intent_is_multi_instance(config, resource));
}

bool
mu_intent_is_met(const struct mu_override *override, const struct mu_snapshot *snapshot,
                 const struct mu_plan *plan)
{
    struct places places;

    if (!override->is_once) {
        return false;
    }
    places = placements_collect(override, snapshot, plan);
    if (places.is_changing) {
        return false;
    }
    if (override->kind == MU_OVERRIDE_RESTART) {
        return !places.is_there && !places.is_elsewhere;
    }
    return places.is_there &&
           (!places.is_elsewhere || may_run_on_several_nodes(snapshot->config, override->resource));
}

/* A completed move is stable if its resource would have no actions without the constraint. */
static bool
is_move_stable(struct mu_arena *arena, const struct mu_override *override,
               const struct mu_snapshot *snapshot)
{
    struct mu_config config = *snapshot->config;
    struct mu_snapshot without = *snapshot;
    struct mu_config_location *locations =
        mu_arena_new(arena, struct mu_config_location, config.locations_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < config.locations_count; i++) {
        if (strcmp(config.locations[i].id, override->id) != 0) {
            locations[count++] = config.locations[i];
        }
    }
    config.locations = locations;
    config.locations_count = count;
    without.config = &config;
    return mu_intent_is_met(override, &without, mu_sched_plan(arena, &without, 0));
}

enum mu_intent_progress
mu_intent_evaluate(struct mu_arena *arena, const struct mu_override *override,
                   const struct mu_snapshot *snapshot, const struct mu_plan *plan, bool is_idle)
{
    bool is_settled = is_idle && mu_plan_is_empty(plan);

    if (!mu_intent_is_met(override, snapshot, plan)) {
        return is_settled ? MU_INTENT_FAILED : MU_INTENT_PENDING;
    }
    return override->role != MU_ROLE_PROMOTED ||
                   (is_settled && is_move_stable(arena, override, snapshot))
               ? MU_INTENT_COMPLETE
               : MU_INTENT_PENDING;
}
