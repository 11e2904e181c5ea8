/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/load_targets.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/text.h"
#include "model/process_signs.h"
#include "model/unit_name.h"
#include "replica/evidence.h"
#include "replica/remotes.h"

/* Ignores rules about nodes, which rarely choose such a parameter. */
static const char *
parameter_get(const struct mu_config_resource *resource, const char *name)
{
    return name ? mu_config_lookup(&resource->params, name, &(struct mu_rule_input){0}, NULL)
                : NULL;
}

struct mu_load_target
mu_load_target_make(const struct mu_config *config, const char *id, struct mu_arena *arena)
{
    struct mu_load_target target = {.id = mu_arena_strdup(arena, id)};
    const char *plain = mu_arena_strndup(arena, id, strcspn(id, ":"));
    uint32_t index = config ? mu_config_find_resource(config, plain) : MU_CONFIG_NONE;
    const struct mu_config_resource *resource =
        index != MU_CONFIG_NONE ? &config->resources[index] : NULL;
    char unit[MU_NAME_SIZE_MAX + 16];

    if (!resource || resource->kind != MU_RESOURCE_PRIMITIVE) {
        return target;
    }
    if (resource->agent_class == MU_AGENT_FENCE) {
        target.is_processless = true;
    } else if (resource->agent_class == MU_AGENT_OCF) {
        const struct mu_process_signs signs = mu_process_signs_find(resource->type);

        target.is_processless = signs.is_processless;
        target.programs = signs.programs;
        target.argument = mu_process_signs_make_argument(
            resource->type, resource->id, parameter_get(resource, signs.parameter), arena);
    } else if (mu_unit_name_make(resource->type, unit, sizeof(unit)) == 0) {
        target.unit = mu_arena_strdup(arena, unit);
        target.is_processless = strstr(unit, ".mount") != NULL;
    }
    return target;
}

/* A connection is part of musterd, and a member can hold hundreds. */
static bool
is_active(const struct mu_state *state, const struct mu_state_history *row)
{
    return row->slot == MU_SLOT_LAST && mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
           (state->remotes_count == 0 || !mu_remotes_find_by_connection(state, row->op.resource));
}

struct mu_load_targets
mu_load_targets_list(const struct mu_state *state, uint32_t node_id, struct mu_arena *arena)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    struct mu_load_target *items = mu_arena_new(arena, struct mu_load_target, history->count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < history->count; i++) {
        if (is_active(state, &history->rows[i])) {
            items[count++] =
                mu_load_target_make(state->config, history->rows[i].op.resource, arena);
        }
    }
    qsort(items, count, sizeof(*items), mu_load_target_compare);
    return (struct mu_load_targets){.items = items, .count = count};
}

uint64_t
mu_load_targets_checksum(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    uint64_t sum = state->config_index;

    for (uint32_t i = 0; i < history->count; i++) {
        const char *id = history->rows[i].op.resource;

        sum += is_active(state, &history->rows[i]) ? mu_digest_of(id, strlen(id)).low : 0;
    }
    return sum;
}
