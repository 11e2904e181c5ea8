/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_failback.h"

#include <string.h>

#include "base/array.h"
#include "base/name_ranges.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/update_mark.h"
#include "sched/sched.h"
#include "whatif/audit_bundle.h"
#include "whatif/inject.h"

enum { NAMES_LENGTH_MAX = 200 };

bool
mu_update_failback_is_movable(const struct mu_config *config, uint32_t primitive)
{
    enum mu_resource_kind kind = config->resources[mu_config_outermost(config, primitive)].kind;

    return mu_audit_bundle_is_service(config, primitive) &&
           (kind == MU_RESOURCE_PRIMITIVE || kind == MU_RESOURCE_GROUP);
}

struct mu_update_services
mu_update_failback_list_services(const struct mu_update_replicas *now, uint32_t node)
{
    const struct mu_config *config = now->snapshot->config;
    struct mu_update_services returns = {0};

    for (uint32_t i = 0; i < now->plan->before_count; i++) {
        const struct mu_plan_placement *place = &now->plan->before[i];

        if (place->node == node && place->role >= MU_ROLE_STARTED &&
            place->primitive != MU_CONFIG_NONE &&
            mu_update_failback_is_movable(config, place->primitive)) {
            mu_vec_add(now->arena, &returns.list)->id = place->resource;
        }
    }
    return returns;
}

static bool
is_listed(const struct mu_update_services *returns, const char *id)
{
    for (size_t i = 0; i < returns->list.count; i++) {
        if (strcmp(returns->list.items[i].id, id) == 0) {
            return true;
        }
    }
    return false;
}

const struct mu_snapshot *
mu_update_failback_inject_marks(struct mu_arena *arena, const struct mu_update_plan_input *input,
                                const struct mu_update_services *returns, bool is_set)
{
    const struct mu_snapshot *snapshot = input->snapshot;

    for (uint32_t i = 0; i < input->nodes_count; i++) {
        const uint32_t node = mu_status_find_node(snapshot->status, input->nodes[i]);

        if (returns[i].list.count == 0 || node == MU_PLAN_NONE) {
            continue;
        }
        snapshot = mu_inject_update_mark(arena, snapshot, &input->nodes[i], 1, MU_UPDATE_MARK_DONE);
        for (size_t k = 0; k < returns[i].list.count; k++) {
            mu_inject_set_attribute(
                arena, &snapshot->status->nodes[node],
                mu_text_make(arena, MU_UPDATE_MARK_RETURN "%s", returns[i].list.items[k].id),
                is_set ? "true" : NULL);
        }
    }
    return snapshot;
}

static uint32_t
demotions_count(const struct mu_plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        count +=
            plan->actions[i].kind == MU_ACTION_RESOURCE && plan->actions[i].task == MU_TASK_DEMOTE;
    }
    return count;
}

/* The marks hold a promoted role against preferences, so the end of the update counts too. */
static uint32_t
demotions_predict(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan = mu_sched_plan(arena, snapshot, MU_SCHED_AHEAD);
    const uint32_t count = snapshot->status->nodes_count;
    const char **names = mu_arena_new(arena, const char *, count);

    for (uint32_t i = 0; i < count; i++) {
        names[i] = snapshot->status->nodes[i].name;
    }
    snapshot =
        mu_inject_update_mark(arena, mu_inject_plan(arena, snapshot, plan), names, count, NULL);
    return demotions_count(plan) + demotions_count(mu_sched_plan(arena, snapshot, MU_SCHED_AHEAD));
}

const char *
mu_update_failback_find_obstacle(struct mu_arena *arena, const struct mu_update_plan_input *input,
                                 const struct mu_update_services *returns)
{
    const struct mu_snapshot *marked = mu_update_failback_inject_marks(arena, input, returns, true);
    const uint32_t demotions = marked == input->snapshot ? 0 : demotions_predict(arena, marked);

    for (uint32_t i = 0; i < input->nodes_count; i++) {
        for (uint32_t k = 0; k < input->failed_drills_count; k++) {
            const struct mu_audit_obstacle *drill = &input->failed_drills[k];

            if (strcmp(drill->node, input->nodes[i]) == 0 &&
                is_listed(&returns[i], drill->resource)) {
                return mu_text_make(arena,
                                    "no failback, because resource \"%s\" failed the drill on "
                                    "node \"%s\"",
                                    drill->resource, drill->node);
            }
        }
    }
    return demotions > 0 && demotions > demotions_predict(arena, input->snapshot)
               ? "no failback, because it would cause another switchover"
               : NULL;
}

/* A promoted role does not return, so such a resource is where it belongs. */
static bool
follows_promoted_role(const struct mu_config *config, uint32_t primitive)
{
    return primitive != MU_CONFIG_NONE &&
           MU_ANY(one, config->colocations, config->colocations_count,
                  (one->dependent == primitive ||
                   one->dependent == mu_config_outermost(config, primitive)) &&
                      one->primary_role == MU_ROLE_PROMOTED && one->score >= MU_SCORE_INFINITY);
}

const char *
mu_update_failback_describe_remaining(const struct mu_update_replicas *now, const char *name,
                                      const struct mu_update_services *returns)
{
    const uint32_t node = mu_status_find_node(now->snapshot->status, name);
    MU_VEC(const char *) ids = {0};

    for (uint32_t i = 0; i < now->plan->before_count; i++) {
        const struct mu_plan_placement *place = &now->plan->before[i];

        if (place->node != node && place->node != MU_PLAN_NONE &&
            is_listed(returns, place->resource) &&
            !follows_promoted_role(now->snapshot->config, place->primitive)) {
            *mu_vec_add(now->arena, &ids) = place->resource;
        }
    }
    return ids.count == 0 ? ""
                          : mu_text_make(now->arena, "not moved back: %s",
                                         mu_name_ranges_format(now->arena, ids.items, ids.count,
                                                               NAMES_LENGTH_MAX));
}
