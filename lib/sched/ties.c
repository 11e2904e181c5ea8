/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/ties.h"

#include "base/array.h"
#include "base/union_find.h"

static void
components_join(uint32_t *ties, uint32_t a, uint32_t b)
{
    if (a != MU_CONFIG_NONE && b != MU_CONFIG_NONE) {
        mu_union_find_join(ties, a, b);
    }
}

static void
sets_join(uint32_t *ties, const struct mu_config_set *sets, uint32_t sets_count)
{
    uint32_t first = MU_CONFIG_NONE;

    for (uint32_t i = 0; i < sets_count; i++) {
        for (uint32_t k = 0; k < sets[i].resources_count; k++) {
            components_join(ties, sets[i].resources[k], first);
            first = sets[i].resources[k];
        }
    }
}

uint32_t *
mu_ties_find(struct mu_arena *arena, const struct mu_config *config)
{
    uint32_t *ties = mu_union_find_new(arena, config->resources_count);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        components_join(ties, i, config->resources[i].parent);
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        components_join(ties, config->colocations[i].dependent, config->colocations[i].primary);
        sets_join(ties, config->colocations[i].sets, config->colocations[i].sets_count);
    }
    for (uint32_t i = 0; i < config->orders_count; i++) {
        components_join(ties, config->orders[i].first, config->orders[i].then);
        sets_join(ties, config->orders[i].sets, config->orders[i].sets_count);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        ties[i] = mu_union_find_get(ties, i);
    }
    return ties;
}

static bool
set_has_tie(const struct mu_config_set *set, const uint32_t *ties, uint32_t tie)
{
    return MU_ANY(one, set->resources, set->resources_count,
                  *one != MU_CONFIG_NONE && ties[*one] == tie);
}

static bool
ticket_has_tie(const struct mu_config_ticket *ticket, const uint32_t *ties, uint32_t tie)
{
    return (ticket->resource != MU_CONFIG_NONE && ties[ticket->resource] == tie) ||
           MU_ANY(set, ticket->sets, ticket->sets_count, set_has_tie(set, ties, tie));
}

bool
mu_ties_have_ticket(const struct mu_config *config, const uint32_t *ties, uint32_t resource)
{
    return MU_ANY(one, config->tickets, config->tickets_count,
                  ticket_has_tie(one, ties, ties[resource]));
}
