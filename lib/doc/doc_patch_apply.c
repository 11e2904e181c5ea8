/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc_patch.h"
#include "doc/doc_path.h"
#include "doc/doc_query.h"

#define COMMENT_STEP "/comment"

/* A change that is carried out. */
struct step {
    const struct mu_doc_element *change;
    struct mu_doc_element *element;
    struct mu_doc_element *parent; /* Where it is to be put; null: nowhere. */
    int64_t position;
    size_t number;
    bool is_exact;
    bool is_comment; /* It deletes a comment in 'element'. */
};

static int
element_find(struct mu_arena *arena, struct mu_doc *doc, struct mu_doc_path_finder *finder,
             struct step *step, struct mu_errbuf *err)
{
    const struct mu_doc_element *change = step->change;
    const char *path = mu_doc_get(change, "path");
    const char *last = path ? strrchr(path, '/') : NULL;
    struct mu_doc_path found = {.count = 0};

    step->is_comment = last && strcmp(last, COMMENT_STEP) == 0;
    if (step->is_comment) {
        path = mu_arena_strndup(arena, path, (size_t)(last - path));
    }
    if (!path || mu_doc_path_finder_run(finder, path, arena, &found, err) < 0) {
        mu_errbuf_set(err, "a change in the patch has a missing or invalid \"path\" "
                           "attribute");
        return -EBADMSG;
    }
    if (found.count == 0 && mu_text_equal_or_null(mu_doc_get(change, "operation"), "delete")) {
        return 0; /* A missing element counts as deleted. */
    }
    if (found.count == 0) {
        mu_errbuf_set(err, "element %s not found", path);
        return -ENOENT;
    }
    step->element = mu_doc_edit(doc, found.items[0]);
    return 0;
}

/* Returns the child at 'position', or null. */
static struct mu_doc_element *
child_at(const struct step *step, struct mu_doc_element *parent)
{
    struct mu_doc_element *node = step->is_exact ? mu_doc_first_node(parent) : mu_doc_first(parent);

    for (int64_t i = 0; node && i < step->position; i++) {
        node = step->is_exact ? mu_doc_next_node(node) : mu_doc_next(node);
    }
    return node;
}

static void
attributes_replace(struct mu_doc_element *element, const struct mu_doc_element *result)
{
    while (mu_doc_attributes_count(element) > 0) {
        mu_doc_unset(element, mu_doc_attribute_name(element, 0));
    }
    mu_doc_copy_attributes(element, result);
}

static void
attributes_apply(struct mu_doc_element *element, const struct mu_doc_element *change)
{
    const struct mu_doc_element *list = mu_doc_first_named(change, "change-list");

    MU_DOC_FOREACH(one, list)
    {
        const char *name = mu_doc_get(one, "name");
        const char *value = mu_doc_get(one, "value");

        if (name && value && mu_text_equal_or_null(mu_doc_get(one, "operation"), "set")) {
            mu_doc_set(element, name, value);
        } else if (name) {
            mu_doc_unset(element, name);
        }
    }
}

/* Changes 'step->element', or leaves in 'step' what is to be put where. */
static int
step_apply(struct mu_doc *doc, struct step *step, struct mu_errbuf *err)
{
    const char *operation = mu_doc_get(step->change, "operation");
    const char *position = mu_doc_get(step->change, "position");
    const struct mu_doc_element *parent = mu_doc_parent(step->element);
    const struct mu_doc_element *result = mu_doc_first_named(step->change, "change-result");
    const struct mu_doc_element *content = mu_doc_first_node(step->change);

    if (position && mu_text_parse_int64(position, &step->position) < 0) {
        mu_errbuf_set(err, "invalid position \"%s\"", position);
        return -EBADMSG;
    }
    if (step->is_comment) {
        struct mu_doc_element *node = child_at(step, step->element);

        if (node && mu_doc_kind(node) == MU_DOC_COMMENT &&
            mu_text_equal_or_null(operation, "delete")) {
            mu_doc_remove(node);
        }
        return 0;
    }
    if (mu_text_equal_or_null(operation, "modify")) {
        if (step->is_exact && result && mu_doc_first(result)) {
            attributes_replace(step->element, mu_doc_first(result));
        } else {
            attributes_apply(step->element, step->change);
        }
        return 0;
    }
    if (mu_text_equal_or_null(operation, "create") && content) {
        step->parent = step->element;
        step->element = mu_doc_make_copy(
            doc, mu_doc_first(step->change) ? mu_doc_first(step->change) : content);
        return 0;
    }
    if (parent && mu_text_equal_or_null(operation, "move")) {
        step->parent = mu_doc_edit(doc, parent);
    } else if (!parent || !mu_text_equal_or_null(operation, "delete")) {
        mu_errbuf_set(err, "invalid change in the patch: expected the "
                           "operation delete, modify, create or move");
        return -EBADMSG;
    }
    mu_doc_remove(step->element);
    return 0;
}

static void
step_insert_element(const struct step *step)
{
    struct mu_doc_element *next = child_at(step, step->parent);

    if (next) {
        mu_doc_insert_before(next, step->element);
    } else {
        mu_doc_append(step->parent, step->element);
    }
}

/* Orders by position, then as in the patch. */
static int
step_cmp(const void *a, const void *b)
{
    const struct step *left = a;
    const struct step *right = b;

    if (left->position != right->position) {
        return left->position < right->position ? -1 : 1;
    }
    return left->number < right->number ? -1 : 1;
}

static int
patch_apply(struct mu_arena *arena, struct mu_doc *doc, const struct mu_doc *patch, bool is_exact,
            struct mu_errbuf *err)
{
    const struct mu_doc_element *root = mu_doc_root(patch);
    struct mu_doc_path_finder finder = {.doc = doc};
    struct step *steps;
    size_t count = 0;
    int rc = 0;

    if (!mu_doc_is(root, "diff") || !mu_text_equal_or_null(mu_doc_get(root, "format"), "2")) {
        mu_errbuf_set(err, "expected a <diff format=\"2\"> document; create "
                           "the patch with crm_diff");
        return -EBADMSG;
    }
    MU_DOC_FOREACH(one, root)
    {
        count++;
    }
    steps = mu_arena_new(arena, struct step, count + 1);
    count = 0;
    /* Paths are those of before. */
    for (const struct mu_doc_element *change = mu_doc_first_named(root, "change");
         change && rc == 0; change = mu_doc_next_named(change, "change")) {
        struct step *step = &steps[count];

        step->change = change;
        step->number = count++;
        step->is_exact = is_exact;
        rc = element_find(arena, doc, &finder, step, err);
    }
    mu_doc_path_finder_done(&finder);
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = steps[i].element ? step_apply(doc, &steps[i], err) : 0;
    }
    qsort(steps, count, sizeof(*steps), step_cmp);
    for (size_t i = 0; i < count && rc == 0; i++) {
        if (steps[i].parent) {
            step_insert_element(&steps[i]);
        }
    }
    return rc;
}

int
mu_doc_patch_apply(struct mu_arena *arena, struct mu_doc *doc, const struct mu_doc *patch,
                   struct mu_errbuf *err)
{
    return patch_apply(arena, doc, patch, false, err);
}

int
mu_doc_patch_apply_exact(struct mu_arena *arena, struct mu_doc *doc, const struct mu_doc *patch,
                         struct mu_errbuf *err)
{
    return patch_apply(arena, doc, patch, true, err);
}
