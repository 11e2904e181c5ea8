/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/prerequisite.h"

#include "base/arena.h"

struct search {
    const struct mu_config *config;
    bool *is_needed; /* For each outermost resource. */
    bool is_changed;
};

/* Visits the resources of one constraint from the last to the first. Returns whether 'resource' is
 * needed, which it is if a later one is. */
static bool
resource_visit(struct search *search, uint32_t resource, bool is_later_needed)
{
    bool *is_needed;

    if (resource == MU_CONFIG_NONE) {
        return is_later_needed;
    }
    is_needed = &search->is_needed[mu_config_outermost(search->config, resource)];
    search->is_changed |= is_later_needed && !*is_needed;
    *is_needed |= is_later_needed;
    return *is_needed;
}

static void
order_visit(struct search *search, const struct mu_config_order *order)
{
    bool is_needed = resource_visit(search, order->first, resource_visit(search, order->then, false));

    for (uint32_t i = order->sets_count; i-- > 0;) {
        const struct mu_config_set *set = &order->sets[i];
        const bool is_later_set_needed = is_needed;

        for (uint32_t k = set->resources_count; k-- > 0;) {
            is_needed |= resource_visit(search, set->resources[k],
                                        set->is_sequential ? is_needed : is_later_set_needed);
        }
    }
}

bool
mu_prerequisite_is_needed(const struct mu_config *config, uint32_t first, uint32_t then)
{
    struct search search = {.config = config};
    struct mu_arena arena;
    bool is_needed;

    mu_arena_init(&arena, SIZE_MAX);
    search.is_needed = mu_arena_new(&arena, bool, config->resources_count);
    (void)resource_visit(&search, then, true);
    while (search.is_changed) {
        search.is_changed = false;
        for (uint32_t i = 0; i < config->orders_count; i++) {
            if (config->orders[i].kind == MU_ORDER_MANDATORY) {
                order_visit(&search, &config->orders[i]);
            }
        }
    }
    is_needed = resource_visit(&search, first, false);
    mu_arena_done(&arena);
    return is_needed;
}
