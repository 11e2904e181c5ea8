/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Printing a whole configuration, or what a selection names. */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/vec.h"
#include "crm/crm.h"
#include "crm/print.h"
#include "crm/select.h"
#include "crm/workspace.h"

struct item {
    const struct mu_doc_element *object;
    const char *name;
    unsigned rank;
    size_t position; /* In the document. */
};

struct items {
    struct item *items;
    size_t count;
    size_t capacity;
};

static bool
is_empty_topology(const struct mu_doc_element *object)
{
    return mu_doc_is(object, "fencing-topology") &&
           !mu_doc_first_named(object, "fencing-level");
}

static int
items_collect(struct mu_workspace *workspace, const struct mu_select *select,
              struct items *items)
{
    struct mu_doc_element *object = NULL;

    while ((object = mu_workspace_next(workspace, object))) {
        struct item *item;

        if (!mu_select_has(select, object) || is_empty_topology(object)) {
            continue;
        }
        item = mu_vec_add(workspace->arena, items);
        item->object = object;
        item->name = mu_kinds_name_of(object);
        item->name = item->name ? item->name : "";
        item->rank = mu_kinds_info(mu_kinds_of(object))->rank;
        item->position = items->count;
    }
    return 0;
}

/* Ids that other objects refer to are always printed, or they would be lost. */
static void
references_index(const struct mu_workspace *workspace, struct mu_index *index)
{
    struct mu_doc_element *element = workspace->configuration;

    while ((element = mu_doc_walk(element, workspace->configuration))) {
        const char *id = mu_doc_get(element, "id-ref");

        if (id) {
            (void)mu_index_add(index, id, 0);
        }
    }
}

static int
item_cmp(const void *a, const void *b)
{
    const struct item *left = a;
    const struct item *right = b;
    int order;

    if (left->rank != right->rank) {
        return left->rank < right->rank ? -1 : 1;
    }
    order = strcmp(left->name, right->name);
    if (order != 0) {
        return order;
    }
    return left->position < right->position ? -1
                                            : left->position > right->position;
}

/* Returns a copy of 'cib' without the values that the selection obscures, or null for none. No form
 * of output can then show them. */
static struct mu_doc *
masked_copy_make(const struct mu_doc *cib, const struct mu_crm_selection *selection)
{
    struct mu_doc *copy = NULL;

    for (size_t i = 0; i < selection->count; i++) {
        const char *pattern = mu_select_get_obscured(selection->words[i]);

        if (!pattern) {
            continue;
        }
        copy = copy ? copy : mu_doc_copy(cib);
        for (const struct mu_doc_element *one = mu_doc_root(copy); one;
             one = mu_doc_walk(one, mu_doc_root(copy))) {
            const char *name = mu_doc_is(one, "nvpair") ? mu_doc_get(one, "name") : NULL;

            if (name && mu_doc_get(one, "value") && mu_print_glob(pattern, name)) {
                mu_doc_set(mu_doc_edit(copy, one), "value", MU_PRINT_MASK);
            }
        }
    }
    return copy;
}

int
mu_crm_print(const struct mu_doc *cib, const struct mu_crm_selection *selection,
             const struct mu_crm_print_options *options,
             struct mu_report *report, struct mu_text_buffer *buffer)
{
    struct mu_arena arena;
    struct mu_workspace workspace;
    struct mu_index referenced;
    struct mu_select select = {0};
    struct items items = {0};
    struct mu_doc *masked = masked_copy_make(cib, selection);
    int r;

    mu_arena_init(&arena, SIZE_MAX);
    r = mu_workspace_open(&workspace, &arena, masked ? masked : cib, report);
    if (r == 0) {
        r = mu_select_read(&select, &workspace, selection->words,
                           selection->count);
    }
    if (r == 0) {
        r = items_collect(&workspace, &select, &items);
    }
    if (r == 0 && items.count > 0) {
        struct mu_print print = {
            .arena = &arena,
            .workspace = &workspace,
            .referenced = &referenced,
            .is_full = options->detail == MU_CRM_FULL,
            .obscured = options->detail == MU_CRM_FULL ? NULL
                        : select.obscured              ? select.obscured
                                                       : options->obscured,
        };

        mu_index_init(&referenced, &arena);
        references_index(&workspace, &referenced);
        if (!options->is_unsorted) {
            qsort(items.items, items.count, sizeof(struct item), item_cmp);
        }
        for (size_t i = 0; i < items.count; i++) {
            const char *text =
                options->detail == MU_CRM_XML
                    ? mu_print_xml(&arena, items.items[i].object, false)
                    : mu_print_object(&print, items.items[i].object);

            mu_text_buffer_append(buffer, text, strlen(text));
        }
    }
    mu_workspace_close(&workspace);
    mu_doc_free(masked);
    mu_arena_done(&arena);
    return r;
}
