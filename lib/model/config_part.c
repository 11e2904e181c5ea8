/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* memmem; NOLINT(bugprone-reserved-identifier) */
#include "model/config_part.h"

#include <string.h>

#include "base/limits.h"
#include "base/panic.h"
#include "doc/doc.h"
#include "doc/doc_cut.h"
#include "doc/doc_query.h"
#include "model/health_check.h"

enum {
    /* A shorter text has no more elements than a document may have. */
    TEXT_SIZE_MAX = 2 * MU_DOCUMENT_NODES_MAX,
    /* More is read as fast with all the rest: one such part of the text, */
    SHARE_MAX = 4,
    /* and so many ids that the text is searched for. */
    IDS_COUNT_MAX = 16,
};

static bool
is_quote(unsigned char c)
{
    return c == '"' || c == '\'';
}

/* Returns whether 'id' may be the value of any attribute. */
static bool
is_id_mentioned(struct mu_span text, const char *id)
{
    const unsigned char *end = text.data + text.size;
    size_t length = strlen(id);

    if (memmem(text.data, text.size, "&#", 2)) {
        return true; /* The id might be written with character references. */
    }
    for (;;) {
        const unsigned char *at = memmem(text.data, text.size, id, length);

        if (!at) {
            return false;
        }
        if (at > text.data && is_quote(at[-1]) && at + length < end && is_quote(at[length])) {
            return true;
        }
        text = (struct mu_span){at + 1, (size_t)(end - at) - 1};
    }
}

/* Returns whether 'text' mentions an id that is in 'doc' and not in 'other', or there are too many
 * to check. */
static bool
mentions_id_missing_from_other(struct mu_arena *arena, const struct mu_doc *doc,
                               const struct mu_doc *other, struct mu_span text)
{
    const struct mu_doc_element *top = mu_doc_root(other);
    struct mu_index known;
    unsigned count = 0;

    mu_index_init(&known, arena);
    MU_DOC_FOREACH_IN_TREE(at, top)
    {
        const char *id = mu_doc_get(at, "id");

        if (id) {
            (void)mu_index_add(&known, id, 0);
        }
    }
    top = mu_doc_root(doc);
    MU_DOC_FOREACH_IN_TREE(at, top)
    {
        const char *id = mu_doc_get(at, "id");

        if (id && mu_index_find(&known, id) == MU_INDEX_NONE &&
            (++count > IDS_COUNT_MAX || is_id_mentioned(text, id))) {
            return true;
        }
    }
    return false;
}

/* Returns how many objects the only section of a part holds; 0 when a rule is
 * among them: rules are counted over the whole. */
static uint32_t
objects_count(const struct mu_doc *doc)
{
    const struct mu_doc_element *root = mu_doc_root(doc);
    const struct mu_doc_element *section = mu_doc_first(root);
    uint32_t count = 0;

    MU_DOC_FOREACH_IN_TREE(at, root)
    {
        if (mu_doc_is(at, "rule")) {
            return 0;
        }
        count += mu_doc_parent(at) == section ? 1 : 0;
    }
    return count;
}

static bool
is_self_contained(const struct mu_config_resource *resource)
{
    return !resource->is_only_kept && resource->guest_node == MU_CONFIG_NONE &&
           resource->container == MU_CONFIG_NONE;
}

/* Returns whether others see the same resource in both, which is 'first' places
 * further in 'config'. */
static bool
is_same_resource(const struct mu_config_resource *former, const struct mu_config_resource *resource,
                 uint32_t first)
{
    uint32_t parent =
        resource->parent == MU_CONFIG_NONE ? MU_CONFIG_NONE : resource->parent + first;

    /* Connections and containers are tied to nodes and resources outside the part. */
    return is_self_contained(former) && is_self_contained(resource) &&
           strcmp(former->id, resource->id) == 0 && former->kind == resource->kind &&
           former->agent_class == resource->agent_class && former->parent == parent &&
           former->children_count == resource->children_count;
}

/* Finds the place of what was read of a part that has 'count' objects. */
static bool
first_resource_index_find(const struct mu_config *config, const struct mu_config *part,
                          uint32_t count, uint32_t *ret_first)
{
    uint32_t first = part->resources_count > 0
                         ? mu_config_find_resource(config, part->resources[0].id)
                         : MU_CONFIG_NONE;

    if (first == MU_CONFIG_NONE || part->resources_count > config->resources_count - first) {
        return false;
    }
    for (uint32_t i = 0; i < part->resources_count; i++) {
        if (!is_same_resource(&config->resources[first + i], &part->resources[i], first)) {
            return false;
        }
        count -= part->resources[i].parent == MU_CONFIG_NONE ? 1 : 0;
    }
    *ret_first = first;
    return count == 0;
}

static bool
part_validate(struct mu_arena *arena, const struct mu_config *config, const struct mu_doc *doc,
              uint32_t *ret_first)
{
    const struct mu_config *part;

    return mu_config_read(arena, doc, MU_CONFIG_STRICT, &part, NULL) == 0 &&
           part->warnings_count == 0 && !part->has_references &&
           !mu_health_check_validate_change(arena, part, NULL) &&
           first_resource_index_find(config, part, objects_count(doc), ret_first);
}

bool
mu_config_part_find_changed(struct mu_arena *arena, const struct mu_config *config,
                            struct mu_span before, struct mu_span after,
                            struct mu_config_part *ret_part)
{
    struct mu_span old_part = before;
    struct mu_span part = after;
    struct mu_doc *old_doc = NULL;
    struct mu_doc *doc = NULL;
    bool is_found;

    /* Warnings and faults name lines, which may be others now. */
    if (config->warnings_count > 0 || config->faults_count > 0 || config->has_references ||
        after.size > TEXT_SIZE_MAX) {
        return false;
    }
    mu_doc_cut_to_difference(arena, &old_part, &part);
    if (part.data == after.data || old_part.size + part.size > after.size / SHARE_MAX) {
        return false;
    }
    is_found = mu_doc_parse(old_part, &old_doc, NULL) == 0 && mu_doc_parse(part, &doc, NULL) == 0 &&
               mu_doc_is(mu_doc_root(doc), "configuration") &&
               objects_count(old_doc) == objects_count(doc) &&
               part_validate(arena, config, doc, &ret_part->first) &&
               !mentions_id_missing_from_other(arena, doc, old_doc, before) &&
               !mentions_id_missing_from_other(arena, old_doc, doc, after);
    ret_part->xml = part;
    mu_doc_free(old_doc);
    mu_doc_free(doc);
    return is_found;
}

void
mu_config_part_apply(struct mu_arena *arena, const struct mu_config *config,
                     const struct mu_config_part *part)
{
    /* The owner of the arena may modify its contents. */
    struct mu_config_resource *resources =
        /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
        (struct mu_config_resource *)(uintptr_t)config->resources;
    const struct mu_config *read;
    struct mu_doc *doc;
    int r = mu_doc_parse(part->xml, &doc, NULL);

    mu_assert(r == 0);
    r = mu_config_read(arena, doc, MU_CONFIG_STRICT, &read, NULL);
    mu_assert(r == 0);
    mu_doc_free(doc);
    mu_assert(part->first + read->resources_count <= config->resources_count);
    for (uint32_t i = 0; i < read->resources_count; i++) {
        struct mu_config_resource *resource = &resources[part->first + i];

        *resource = read->resources[i];
        resource->parent += resource->parent == MU_CONFIG_NONE ? 0 : part->first;
        resource->first_child += resource->first_child == MU_CONFIG_NONE ? 0 : part->first;
    }
}
