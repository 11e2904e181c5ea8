/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/target.h"

#include <stdlib.h>
#include <string.h>

int
mu_load_target_compare(const void *a, const void *b)
{
    return strcmp(((const struct mu_load_target *)a)->id, ((const struct mu_load_target *)b)->id);
}

struct mu_load_targets
mu_load_targets_copy(const struct mu_load_targets *targets, struct mu_arena *arena)
{
    struct mu_load_target *items = mu_arena_new(arena, struct mu_load_target, targets->count + 1);

    for (uint32_t i = 0; i < targets->count; i++) {
        const struct mu_load_target *target = &targets->items[i];

        items[i] = (struct mu_load_target){.id = mu_arena_strdup(arena, target->id),
                                           .unit = mu_arena_strdup(arena, target->unit),
                                           .programs = mu_arena_strdup(arena, target->programs),
                                           .argument = mu_arena_strdup(arena, target->argument),
                                           .is_processless = target->is_processless};
    }
    return (struct mu_load_targets){.items = items, .count = targets->count};
}

uint32_t
mu_load_targets_find(const struct mu_load_targets *targets, const char *id)
{
    const struct mu_load_target key = {.id = id};
    const struct mu_load_target *found =
        targets->count > 0
            ? bsearch(&key, targets->items, targets->count, sizeof(key), mu_load_target_compare)
            : NULL;

    return found ? (uint32_t)(found - targets->items) : UINT32_MAX;
}
