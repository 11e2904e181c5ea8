/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/fence_methods.h"

#include <inttypes.h>

#include "base/text.h"
#include "replica/fence.h"

static const size_t arena_size_max = (size_t)1 << 30;

/* Adds which devices would fence a node, and which nodes would run them. A new
 * daemon has no earlier answers, so its incarnation counts too. */
static void
fence_methods_append(struct mu_text_buffer *text, const struct mu_state *state,
                     const struct mu_state_node *node)
{
    const struct mu_fence_way *ways;
    struct mu_arena arena;
    uint32_t count;

    mu_arena_init(&arena, arena_size_max);
    count = mu_fence_ways(state, node->id, &arena, &ways);
    mu_text_buffer_add(text, "%s %" PRIu64 ":", node->name, node->incarnation);
    for (uint32_t i = 0; i < count; i++) {
        mu_text_buffer_add(text, "%" PRIu32 " %" PRIu32 " %" PRIu32 " %s,", ways[i].device,
                           ways[i].level, ways[i].executor_id, ways[i].port);
    }
    mu_arena_done(&arena);
}

static void
device_params_append(struct mu_text_buffer *text, const struct mu_config_resource *device)
{
    for (uint32_t i = 0; i < device->params.count; i++) {
        const struct mu_config_block *block = &device->params.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const struct mu_pair *pair = &block->pairs[k];

            mu_text_buffer_add(text, "%s %s=%s;", device->id, pair->name,
                               pair->value ? pair->value : "");
        }
    }
}

struct mu_digest
mu_fence_methods_digest(const struct mu_state *state)
{
    struct mu_text_buffer text;
    struct mu_digest digest;
    struct mu_arena arena;

    mu_arena_init(&arena, arena_size_max);
    mu_text_buffer_init(&text, &arena);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        fence_methods_append(&text, state, &state->nodes[i]);
    }
    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        if (state->config->resources[i].agent_class == MU_AGENT_FENCE) {
            device_params_append(&text, &state->config->resources[i]);
        }
    }
    digest = mu_digest_of(text.data, text.length);
    mu_arena_done(&arena);
    return digest;
}
