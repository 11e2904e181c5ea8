/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "doc/doc_query.h"
#include "model/config_read.h"
#include "model/health_check.h"
#include "model/lease.h"
#include "model/names.h"

/* A block with what decides about its place. */
struct ranked {
    struct mu_config_block block;
    bool is_first;     /* The block that comes before all. */
    uint32_t position; /* In the order of reading. */
};

static void
pairs_read(struct mu_config_reader *reader,
           const struct mu_doc_element *element, struct mu_config_block *block)
{
    MU_VEC(struct mu_pair) pairs = {0};

    MU_DOC_FOREACH_NAMED (nvpair, element, "nvpair") {
        const struct mu_doc_element *real =
            mu_config_check_resolve(reader, nvpair);
        const char *name = mu_doc_get(nvpair, "name");
        const char *value;

        if (!real || !mu_config_reader_may_go_on(reader)) {
            continue;
        }
        /* A reference may give the value another name. */
        name = name ? name : mu_doc_get(real, "name");
        value = mu_doc_get(real, "value");
        if (!name || (value && mu_text_casecmp(value, "#default") == 0)) {
            continue;
        }
        *mu_vec_add(reader->arena, &pairs) =
            (struct mu_pair){mu_arena_strdup(reader->arena, name),
                             mu_arena_strdup(reader->arena, value)};
    }
    block->pairs = pairs.items;
    block->pairs_count = (uint32_t)pairs.count;
}

static struct mu_config_block
block_read(struct mu_config_reader *reader,
           const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");
    uint32_t known = mu_index_find(&reader->blocks_index, id);
    const struct mu_doc_element *pairs = element;
    struct mu_config_block block = {0};

    if (known != MU_INDEX_NONE) {
        return reader->blocks.items[known];
    }
    block.id = mu_arena_strdup(reader->arena, id);
    block.score = mu_config_reader_score(reader, element, "score", 0);
    block.rule = mu_rule_read_any(reader, element);
    /* Files of the first schemas have one more level. */
    if (mu_doc_first_named(element, "attributes")) {
        pairs = mu_doc_first_named(element, "attributes");
    }
    pairs_read(reader, pairs, &block);
    if (id) {
        (void)mu_index_add(&reader->blocks_index, block.id,
                           (uint32_t)reader->blocks.count);
        *mu_vec_add(reader->scratch, &reader->blocks) = block;
    }
    return block;
}

/* Higher scores first; of equal ones the later wins, as existing files rely
 * on. */
static int
ranked_cmp(const void *a, const void *b)
{
    const struct ranked *left = a;
    const struct ranked *right = b;

    if (left->is_first != right->is_first) {
        return left->is_first ? -1 : 1;
    }
    if (left->block.score != right->block.score) {
        return left->block.score > right->block.score ? -1 : 1;
    }
    return left->position > right->position ? -1 : 1;
}

struct mu_config_blocks
mu_config_blocks_read(struct mu_config_reader *reader,
                      const struct mu_config_blocks_source *source)
{
    MU_VEC(struct ranked) ranked = {0};
    struct mu_config_block *blocks;
    uint32_t first = source->attributes_count > 0;
    uint32_t count;

    for (unsigned i = 0; i < MU_CONFIG_BLOCKS_OWNERS_MAX; i++) {
        MU_DOC_FOREACH_NAMED (element, source->owners[i], source->name) {
            const struct mu_doc_element *real =
                mu_config_check_resolve(reader, element);
            struct ranked *row;

            if (!real || !mu_config_reader_may_go_on(reader)) {
                continue;
            }
            row = mu_vec_add(reader->scratch, &ranked);
            row->block = block_read(reader, real);
            row->block.is_of_template =
                mu_doc_is(source->owners[i], "template");
            row->position = (uint32_t)ranked.count;
            row->is_first = source->first_id && row->block.id &&
                            strcmp(row->block.id, source->first_id) == 0;
        }
    }
    count = (uint32_t)ranked.count + first;
    if (count == 0) {
        return (struct mu_config_blocks){0};
    }
    MU_SORT(ranked.items, ranked.count, ranked_cmp);
    blocks = mu_arena_new(reader->arena, struct mu_config_block, count);
    if (first) {
        blocks[0].score = MU_SCORE_INFINITY;
        blocks[0].pairs = source->attributes;
        blocks[0].pairs_count = source->attributes_count;
    }
    for (size_t i = 0; i < ranked.count; i++) {
        blocks[first + i] = ranked.items[i].block;
    }
    return (struct mu_config_blocks){blocks, count};
}

static void
value_check(struct mu_config_reader *reader,
            const struct mu_doc_element *nvpair, const struct mu_option *option)
{
    const char *value = mu_doc_get(nvpair, "value");
    const char *fault = option && value
                            ? mu_option_judge(option, value, reader->scratch)
                            : NULL;

    if (fault) {
        mu_config_reader_reject(reader, nvpair, -EBADMSG, "\"%s\" %s", value,
                                fault);
    }
}

/* Meta attributes of resources and of their operations may stand in each
 * other's place; other names are free. */
static void
meta_check(struct mu_config_reader *reader, const struct mu_doc_element *nvpair)
{
    const char *name = mu_doc_get(nvpair, "name");
    const char *value = mu_doc_get(nvpair, "value");
    const struct mu_option *option =
        name ? mu_option_find(MU_SCOPE_RESOURCE, name) : NULL;

    if (name && mu_health_check_is_option(name)) {
        return; /* See mu_health_check_validate_change(). */
    }
    if (name && !option) {
        option = mu_option_find(MU_SCOPE_OPERATION, name);
    }
    if (value && mu_text_casecmp(value, "#default") != 0) {
        value_check(reader, nvpair, option);
    }
}

void
mu_config_blocks_check_meta(struct mu_config_reader *reader,
                            const struct mu_doc_element *owner)
{
    MU_DOC_FOREACH_NAMED (block, owner, "meta_attributes") {
        MU_DOC_FOREACH_NAMED (nvpair, block, "nvpair") {
            meta_check(reader, nvpair);
        }
    }
}

/* Other software keeps values of its own among the options. */
static void
option_check(struct mu_config_reader *reader,
             const struct mu_doc_element *nvpair)
{
    const char *name = mu_doc_get(nvpair, "name");

    if (name && mu_lease_is_property(name)) {
        return; /* See mu_lease_validate_change(). */
    }
    value_check(reader, nvpair,
                name ? mu_option_find(MU_SCOPE_CLUSTER, name) : NULL);
}

void
mu_config_blocks_check_options(struct mu_config_reader *reader,
                               const struct mu_doc_element *owner)
{
    MU_DOC_FOREACH (block, owner) {
        MU_DOC_FOREACH_NAMED (nvpair, block, "nvpair") {
            option_check(reader, nvpair);
        }
    }
}

struct mu_config_blocks
mu_config_blocks_make(struct mu_arena *arena, const struct mu_pair *pairs, size_t count)
{
    struct mu_config_block *block = mu_arena_new(arena, struct mu_config_block, 1);
    struct mu_pair *kept = mu_arena_new(arena, struct mu_pair, count);

    for (size_t i = 0; i < count; i++) {
        if (pairs[i].value) {
            kept[block->pairs_count++] = pairs[i];
        }
    }
    block->pairs = kept;
    return (struct mu_config_blocks){.blocks = block, .count = block->pairs_count > 0 ? 1 : 0};
}
