/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/prerequisite.h"

#include "base/array.h"
#include "base/text.h"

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
    bool is_needed =
        resource_visit(search, order->first, resource_visit(search, order->then, false));

    for (uint32_t i = order->sets_count; i-- > 0;) {
        const struct mu_config_set *set = &order->sets[i];
        const bool is_later_set_needed = is_needed;

        for (uint32_t k = set->resources_count; k-- > 0;) {
            is_needed |= resource_visit(search, set->resources[k],
                                        set->is_sequential ? is_needed : is_later_set_needed);
        }
    }
}

static bool
brings_up(const char *action)
{
    return !action || mu_text_equal(action, "start") || mu_text_equal(action, "promote");
}

static bool
delays_start(const struct mu_config_order *order)
{
    return order->kind == MU_ORDER_MANDATORY && brings_up(order->first_action) &&
           brings_up(order->then_action) &&
           MU_ALL(set, order->sets, order->sets_count, brings_up(set->action));
}

const bool *
mu_prerequisite_mark_all(struct mu_arena *arena, const struct mu_config *config)
{
    struct search search = {.config = config,
                            .is_needed = mu_arena_new(arena, bool, config->resources_count)};
    bool has_any = false;

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        if (config->nodes[i].remote_kind == MU_REMOTE_KIND_REMOTE) {
            const uint32_t connection = config->nodes[i].connection;

            (void)resource_visit(&search, connection, true);
            has_any |= connection != MU_CONFIG_NONE &&
                       config->resources[connection].parent != MU_CONFIG_NONE;
        }
    }
    while (search.is_changed) {
        search.is_changed = false;
        for (uint32_t i = 0; i < config->orders_count; i++) {
            if (delays_start(&config->orders[i])) {
                order_visit(&search, &config->orders[i]);
            }
        }
        has_any |= search.is_changed;
    }
    for (uint32_t i = 0; has_any && i < config->resources_count; i++) {
        search.is_needed[i] = resource_visit(&search, i, false);
    }
    return has_any ? search.is_needed : NULL;
}

bool
mu_prerequisite_is_of_remote(const struct mu_config *config, uint32_t resource)
{
    struct mu_arena arena;
    const bool *flags;
    bool is_needed;

    mu_arena_init(&arena, SIZE_MAX);
    flags = mu_prerequisite_mark_all(&arena, config);
    is_needed = flags && resource != MU_CONFIG_NONE && flags[resource];
    mu_arena_done(&arena);
    return is_needed;
}
