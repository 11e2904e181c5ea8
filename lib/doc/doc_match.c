/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "doc/doc_match.h"

#include "base/array.h"
#include "base/text.h"
#include "doc/doc_private.h"

static bool
has_name_and_id(const struct mu_doc_element *node, const char *name, const char *id)
{
    return mu_doc_is(node, name) && mu_text_equal_or_null(mu_doc_get(node, "id"), id);
}

const struct mu_doc_element *
mu_doc_match_find_counterpart(const struct mu_doc_element *parent,
                              const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");
    unsigned number = 0;

    for (const struct mu_doc_element *one = element->previous; one; one = one->previous) {
        number += has_name_and_id(one, element->name, id);
    }
    for (const struct mu_doc_element *one = parent->first; one; one = one->next) {
        if (has_name_and_id(one, element->name, id) && number-- == 0) {
            return one;
        }
    }
    return NULL;
}

bool
mu_doc_match_attributes(const struct mu_doc_element *a, const struct mu_doc_element *b)
{
    return !MU_ANY(attribute, a->attributes, a->attributes_count,
                   !mu_text_equal_or_null(attribute->value, mu_doc_get(b, attribute->name))) &&
           a->attributes_count == b->attributes_count;
}

/* Depth is bounded by the parser. */
bool
/* NOLINTNEXTLINE(misc-no-recursion) */
mu_doc_match_trees(const struct mu_doc_element *a, const struct mu_doc_element *b, bool is_ordered)
{
    if (!a || !b) {
        return a == b;
    }
    if (a->kind != b->kind || !mu_text_equal(a->name, b->name) || !mu_doc_match_attributes(a, b)) {
        return false;
    }
    for (unsigned i = 0; is_ordered && i < a->attributes_count; i++) {
        if (!mu_text_equal(a->attributes[i].name, b->attributes[i].name)) {
            return false;
        }
    }
    for (a = a->first, b = b->first; a && b; a = a->next, b = b->next) {
        if (!mu_doc_match_trees(a, b, is_ordered)) {
            return false;
        }
    }
    return a == b;
}
