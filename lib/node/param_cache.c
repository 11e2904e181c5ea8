/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps what agents on this node were passed and must be passed again. */

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"

static const size_t COMPACT_SIZE_MIN = (size_t)1 << 20;

/* Returns whether the state knows anything of a resource on this node. */
static bool
has_history(const struct mu_core *core, const char *resource)
{
    const struct mu_state_node_history *history =
        mu_state_node_history(&core->state, core->node_id);

    return MU_ANY(row, history->rows, history->count, strcmp(row->op.resource, resource) == 0) ||
           mu_agents_find_pending(core, &core->execution.local, resource) != NULL;
}

static struct mu_core_param_cache *
entry_find(const struct mu_core *core, struct mu_op key)
{
    return MU_FIND(entry, core->execution.memories.items, core->execution.memories.count,
                   mu_op_equal(mu_op_from_buffer(&entry->op), key));
}

static const struct mu_pair *
pairs_copy(struct mu_arena *arena, const struct mu_pair *pairs, uint32_t count)
{
    struct mu_pair *copies = mu_arena_new(arena, struct mu_pair, count + 1);

    for (uint32_t i = 0; i < count; i++) {
        copies[i] = (struct mu_pair){.name = mu_arena_strdup(arena, pairs[i].name),
                                     .value = mu_arena_strdup(arena, pairs[i].value)};
    }
    return copies;
}

static bool
has_same_pairs(const struct mu_core_param_cache *entry, const struct mu_pair *pairs, uint32_t count)
{
    if (entry->pairs_count != count) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!mu_text_equal(entry->pairs[i].name, pairs[i].name) ||
            !mu_text_equal(entry->pairs[i].value, pairs[i].value)) {
            return false;
        }
    }
    return true;
}

/* Discards the entries of resources that are gone from this node, and replaced pairs. */
static void
compact(struct mu_core *core)
{
    struct mu_core_execution *execution = &core->execution;
    const struct mu_core_param_cache *items = execution->memories.items;
    size_t count = execution->memories.count;
    struct mu_arena former = execution->memory_arena;

    if (former.used < COMPACT_SIZE_MIN || former.used < 2 * execution->memory_live) {
        return;
    }
    mu_arena_init(&execution->memory_arena, former.size_max);
    memset(&execution->memories, 0, sizeof(execution->memories));
    for (size_t i = 0; i < count; i++) {
        if (has_history(core, items[i].op.resource)) {
            struct mu_core_param_cache *kept =
                mu_vec_add(&execution->memory_arena, &execution->memories);

            *kept = items[i];
            kept->pairs =
                pairs_copy(&execution->memory_arena, items[i].pairs, items[i].pairs_count);
        }
    }
    mu_arena_done(&former);
    execution->memory_live = execution->memory_arena.used;
}

void
mu_param_cache_put(struct mu_core *core, struct mu_op key, const struct mu_pair *pairs,
                   uint32_t count)
{
    struct mu_core_param_cache *entry = entry_find(core, key);

    if (entry && has_same_pairs(entry, pairs, count)) {
        return;
    }
    compact(core);
    entry = entry_find(core, key);
    if (!entry) {
        entry = mu_vec_add(&core->execution.memory_arena, &core->execution.memories);
        mu_op_copy_to_buffer(&entry->op, key);
    }
    entry->pairs = pairs_copy(&core->execution.memory_arena, pairs, count);
    entry->pairs_count = count;
}

bool
mu_param_cache_get(struct mu_core *core, struct mu_op key, const struct mu_pair **ret_pairs,
                   uint32_t *ret_count)
{
    const struct mu_core_param_cache *entry = entry_find(core, key);

    if (entry) {
        *ret_pairs = pairs_copy(&core->scratch, entry->pairs, entry->pairs_count);
        *ret_count = entry->pairs_count;
    }
    return entry != NULL;
}
