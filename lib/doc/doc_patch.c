/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "doc/doc_patch.h"

#include <string.h>

#include "base/index.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/vec.h"
#include "doc/doc_match.h"
#include "doc/doc_query.h"

/* A patch in the making. Deletions come first: positions count without them. */
struct maker {
    struct mu_arena *arena;
    struct mu_doc *patch;
    bool is_exact;
    bool is_ordered;
};

/* A child or an attribute, in the old or the new version of an element. */
struct slot {
    const struct mu_doc_element *node;
    struct slot *counterpart; /* In the other version, or null. */
    struct slot *next_namesake;
    struct slot *first_unmatched; /* Set in the last of all namesakes. */
    bool is_skipped;              /* It no longer counts in positions. */
    bool is_moved;
};

struct row {
    struct slot *items;
    size_t count;
    size_t capacity;
};

/* Which of its namesakes an element is, from 1; of those with its id, as two of
 * a status may have the same, or of all. */
static unsigned
sibling_position(const struct mu_doc_element *element, bool is_of_all)
{
    const struct mu_doc_element *parent = mu_doc_parent(element);
    const char *name = mu_doc_name(element);
    unsigned number = 1;

    for (const struct mu_doc_element *one = parent ? mu_doc_first_named(parent, name) : element;
         one != element; one = mu_doc_next_named(one, name)) {
        number +=
            is_of_all || mu_text_equal_or_null(mu_doc_get(one, "id"), mu_doc_get(element, "id"))
                ? 1
                : 0;
    }
    return number;
}

static const char *
child_xpath_make(struct mu_arena *arena, const char *parent, const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");
    const char *name = mu_doc_name(element);
    unsigned number;

    if (id && sibling_position(element, false) == 1) {
        return mu_text_make(arena, "%s/%s[@id='%s']", parent, name, id);
    }
    number = sibling_position(element, true);
    return number == 1 ? mu_text_make(arena, "%s/%s", parent, name)
                       : mu_text_make(arena, "%s/%s[%u]", parent, name, number);
}

const char *
mu_doc_patch_element_xpath(struct mu_arena *arena, const struct mu_doc_element *element)
{
    const struct mu_doc_element *steps[MU_DOCUMENT_DEPTH_MAX + 1];
    const char *path = "";
    size_t count = 0;

    for (; element && count <= MU_DOCUMENT_DEPTH_MAX; element = mu_doc_parent(element)) {
        steps[count++] = element;
    }
    while (count > 0) {
        path = child_xpath_make(arena, path, steps[--count]);
    }
    return path;
}

static struct mu_doc_element *
change_add(struct maker *maker, const char *operation, const char *path)
{
    struct mu_doc_element *change =
        mu_doc_add(mu_doc_edit(maker->patch, mu_doc_root(maker->patch)), "change");

    mu_doc_set(change, "operation", operation);
    mu_doc_set(change, "path", path);
    return change;
}

static void
attribute_change_add(struct mu_doc_element *list, const char *name, const char *value)
{
    struct mu_doc_element *one = mu_doc_add(list, "change-attr");

    mu_doc_set(one, "name", name);
    mu_doc_set(one, "operation", value ? "set" : "unset");
    if (value) {
        mu_doc_set(one, "value", value);
    }
}

static size_t
slot_position(const struct row *row, const struct slot *slot)
{
    size_t position = 0;

    for (size_t i = 0; i < row->count && &row->items[i] != slot; i++) {
        position += !row->items[i].is_skipped;
    }
    return position;
}

/* Marks 'slot' of 'after' as moved if it is not where its twin was. */
static void
slot_mark_if_moved(const struct row *before, const struct row *after, struct slot *slot)
{
    size_t old_position = slot_position(before, slot->counterpart);
    size_t position = slot_position(after, slot);

    slot->is_moved = old_position != position;
    if (slot->is_moved) {
        (old_position > position ? slot->counterpart : slot)->is_skipped = true;
    }
}

/* Returns a slot for each attribute of 'to'. */
static struct row
moved_attributes_find(const struct maker *maker, const struct mu_doc_element *from,
                      const struct mu_doc_element *to)
{
    struct row before = {.count = mu_doc_attributes_count(from)};
    struct row after = {.count = mu_doc_attributes_count(to)};

    before.items = mu_arena_new(maker->arena, struct slot, before.count + 1);
    after.items = mu_arena_new(maker->arena, struct slot, after.count + 1);
    for (unsigned i = 0; maker->is_ordered && i < before.count; i++) {
        for (unsigned k = 0; k < after.count; k++) {
            if (mu_text_equal(mu_doc_attribute_name(from, i), mu_doc_attribute_name(to, k)) &&
                mu_text_equal(mu_doc_attribute_value(from, i), mu_doc_attribute_value(to, k))) {
                after.items[k].counterpart = &before.items[i];
                slot_mark_if_moved(&before, &after, &after.items[k]);
            }
        }
    }
    return after;
}

static void
attributes_compare(struct maker *maker, const struct mu_doc_element *from,
                   const struct mu_doc_element *to, const char *path)
{
    struct mu_doc_element *list = mu_doc_make(maker->patch, "change-list");
    struct row moves = moved_attributes_find(maker, from, to);
    struct mu_doc_element *change;
    struct mu_doc_element *result;

    for (unsigned i = 0; i < mu_doc_attributes_count(to); i++) {
        const char *name = mu_doc_attribute_name(to, i);
        const char *value = mu_doc_attribute_value(to, i);

        if (moves.items[i].is_moved || !mu_text_equal_or_null(mu_doc_get(from, name), value)) {
            attribute_change_add(list, name, value);
        }
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(from); i++) {
        const char *name = mu_doc_attribute_name(from, i);

        if (!mu_doc_get(to, name)) {
            attribute_change_add(list, name, NULL);
        }
    }
    if (!mu_doc_first(list)) {
        return;
    }
    change = change_add(maker, "modify", path);
    mu_doc_append(change, list);
    result = mu_doc_add(mu_doc_add(change, "change-result"), mu_doc_name(to));
    mu_doc_copy_attributes(result, to);
}

static struct row
child_slots_make(const struct maker *maker, const struct mu_doc_element *parent)
{
    struct row row = {.count = 0};

    for (const struct mu_doc_element *node = mu_doc_first_node(parent); node;
         node = mu_doc_next_node(node)) {
        if (mu_doc_kind(node) == MU_DOC_ELEMENT ||
            (maker->is_exact && mu_doc_kind(node) == MU_DOC_COMMENT)) {
            mu_vec_add(maker->arena, &row)->node = node;
        }
    }
    return row;
}

static const char *
element_key_make(struct mu_arena *arena, const struct mu_doc_element *node)
{
    const char *id = mu_doc_get(node, "id");

    return id ? mu_text_make(arena, "%s %s", mu_doc_name(node), id) : mu_doc_name(node);
}

/* Returns an index from each name and id to the last slot of 'row' that has them. */
static struct mu_index
slots_index_by_key(struct mu_arena *arena, const struct row *row)
{
    struct mu_index index;

    mu_index_init(&index, arena);
    for (size_t i = row->count; i-- > 0;) {
        const char *key = element_key_make(arena, row->items[i].node);
        struct slot *last;

        (void)mu_index_add(&index, key, (uint32_t)i);
        last = &row->items[mu_index_find(&index, key)];
        row->items[i].next_namesake = last->first_unmatched;
        last->first_unmatched = &row->items[i];
    }
    return index;
}

/* Namesakes are matched in order. A comment has no name, so its twin has the same text at the same
 * position. */
static struct slot *
matching_slot_claim(const struct row *after, const struct mu_index *index,
                    const struct mu_doc_element *node, size_t position)
{
    struct slot *counterpart;
    uint32_t last;

    if (mu_doc_kind(node) == MU_DOC_COMMENT) {
        return position < after->count &&
                       mu_doc_match_trees(node, after->items[position].node, false)
                   ? &after->items[position]
                   : NULL;
    }
    last = mu_index_find(index, element_key_make(index->arena, node));
    counterpart = last < after->count ? after->items[last].first_unmatched : NULL;
    if (counterpart) {
        after->items[last].first_unmatched = counterpart->next_namesake;
    }
    return counterpart;
}

static void
position_set(const struct maker *maker, struct mu_doc_element *change, size_t position)
{
    mu_doc_set(change, "position", mu_text_make(maker->arena, "%zu", position));
}

static void
deletion_add(struct maker *maker, const struct mu_doc_element *node, const char *parent,
             size_t position)
{
    bool is_comment = mu_doc_kind(node) == MU_DOC_COMMENT;
    struct mu_doc_element *change =
        change_add(maker, "delete",
                   is_comment ? mu_text_make(maker->arena, "%s/comment", parent)
                              : child_xpath_make(maker->arena, parent, node));

    if (is_comment) {
        position_set(maker, change, position);
    }
}

static void
moved_children_mark(const struct maker *maker, const struct row *before, const struct row *after)
{
    const struct slot *passed = before->items; /* The last that kept its place. */

    for (size_t i = 0; i < after->count; i++) {
        struct slot *slot = &after->items[i];

        if (!slot->counterpart) {
            slot->is_skipped = true;
        } else if (maker->is_exact) {
            slot_mark_if_moved(before, after, slot);
        } else {
            slot->is_moved = slot->counterpart < passed;
            passed = slot->is_moved ? passed : slot->counterpart;
        }
    }
}

/* Adds the deletions below 'from' or, without 'is_deleting', the other changes.
 * Depth is bounded by the parser. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
elements_compare(struct maker *maker, const struct mu_doc_element *from,
                 const struct mu_doc_element *to, const char *path, bool is_deleting)
{
    struct row before = child_slots_make(maker, from);
    struct row after = child_slots_make(maker, to);
    size_t kept = 0;
    const struct mu_index index = slots_index_by_key(maker->arena, &after);

    for (size_t i = 0; i < before.count; i++) {
        const struct mu_doc_element *node = before.items[i].node;
        struct slot *counterpart = matching_slot_claim(&after, &index, node, kept);

        before.items[i].is_skipped = !counterpart;
        if (counterpart) {
            counterpart->counterpart = &before.items[i];
            kept++;
        }
        if (is_deleting && !counterpart) {
            deletion_add(maker, node, path, kept);
        } else if (is_deleting && mu_doc_first_node(node) &&
                   !mu_doc_match_trees(node, counterpart->node, true)) {
            elements_compare(maker, node, counterpart->node,
                             child_xpath_make(maker->arena, path, node), true);
        }
    }
    if (is_deleting) {
        return;
    }
    attributes_compare(maker, from, to, path);
    moved_children_mark(maker, &before, &after);
    for (size_t i = 0; i < after.count; i++) {
        const struct slot *slot = &after.items[i];

        if (!slot->counterpart) {
            struct mu_doc_element *change = change_add(maker, "create", path);

            position_set(maker, change, i);
            mu_doc_append(change, mu_doc_make_copy(maker->patch, slot->node));
        } else if (mu_doc_kind(slot->node) == MU_DOC_ELEMENT &&
                   (slot->is_moved ||
                    !mu_doc_match_trees(slot->counterpart->node, slot->node, true))) {
            const char *own = child_xpath_make(maker->arena, path, slot->counterpart->node);

            elements_compare(maker, slot->counterpart->node, slot->node, own, false);
            if (slot->is_moved) {
                position_set(maker, change_add(maker, "move", own), i);
            }
        }
    }
}

static struct mu_doc *
patch_make(struct maker maker, const struct mu_doc *from, const struct mu_doc *to)
{
    const char *path = child_xpath_make(maker.arena, "", mu_doc_root(from));
    struct mu_doc_element *root;

    maker.patch = mu_doc_new("diff");
    root = mu_doc_edit(maker.patch, mu_doc_root(maker.patch));
    mu_doc_set(root, "format", "2");
    elements_compare(&maker, mu_doc_root(from), mu_doc_root(to), path, true);
    elements_compare(&maker, mu_doc_root(from), mu_doc_root(to), path, false);
    if (!mu_doc_first(root)) {
        mu_doc_free(maker.patch);
        return NULL;
    }
    return maker.patch;
}

struct mu_doc *
mu_doc_patch_make(struct mu_arena *arena, const struct mu_doc *from, const struct mu_doc *to)
{
    return patch_make((struct maker){.arena = arena}, from, to);
}

struct mu_doc *
mu_doc_patch_make_exact(struct mu_arena *arena, const struct mu_doc *from, const struct mu_doc *to,
                        bool is_ordered)
{
    return patch_make((struct maker){.arena = arena, .is_exact = true, .is_ordered = is_ordered},
                      from, to);
}
