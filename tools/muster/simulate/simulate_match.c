/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/simulate/simulate_match.h"

#include "model/params.h"

/* What a candidate has in common with the instance, in the order of preference. */
enum likeness { LIKENESS_NODE, LIKENESS_ACTIVITY, LIKENESS_RESOURCE, LIKENESS_COUNT };

static bool
is_anonymous(const struct mu_snapshot *snapshot, const struct mu_plan_instance *instance)
{
    const struct mu_config *config = snapshot->config;
    struct mu_params_context context = {.config = config, .now_ms = snapshot->now_ms};

    if (instance->config == MU_PLAN_NONE || instance->parent == MU_PLAN_NONE) {
        return false;
    }
    context.resource = mu_config_outermost(config, instance->config);
    return config->resources[context.resource].kind == MU_RESOURCE_CLONE &&
           !mu_params_is_unique(&context);
}

static bool
instances_match(const struct mu_plan_instance *one, const struct mu_plan_instance *other,
                enum likeness likeness)
{
    if (one->config != other->config) {
        return false;
    }
    if (likeness == LIKENESS_NODE) {
        return one->current != MU_PLAN_NONE && one->current == other->current;
    }
    return likeness == LIKENESS_RESOURCE ||
           (one->current == MU_PLAN_NONE) == (other->current == MU_PLAN_NONE);
}

/* Returns the first free instance of 'last' that is like 'one', or MU_PLAN_NONE. */
static uint32_t
matching_instance_claim(const struct mu_plan_instance *one, const struct mu_plan *last,
                        enum likeness likeness, bool *is_taken)
{
    for (uint32_t i = 0; i < last->instances_count; i++) {
        if (!is_taken[i] && instances_match(one, &last->instances[i], likeness)) {
            is_taken[i] = true;
            return i;
        }
    }
    return MU_PLAN_NONE;
}

const uint32_t *
mu_simulate_match_instances(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                            const struct mu_plan *first, const struct mu_plan *last)
{
    uint32_t *matches = mu_arena_new(arena, uint32_t, first->instances_count + 1);
    bool *is_taken = mu_arena_new(arena, bool, last->instances_count + 1);

    for (uint32_t i = 0; i < first->instances_count; i++) {
        matches[i] = is_anonymous(snapshot, &first->instances[i]) ? MU_PLAN_NONE : i;
        if (matches[i] < last->instances_count) {
            is_taken[i] = true;
        }
    }
    for (enum likeness likeness = LIKENESS_NODE; likeness < LIKENESS_COUNT; likeness++) {
        for (uint32_t i = 0; i < first->instances_count; i++) {
            if (matches[i] == MU_PLAN_NONE) {
                matches[i] =
                    matching_instance_claim(&first->instances[i], last, likeness, is_taken);
            }
        }
    }
    return matches;
}
