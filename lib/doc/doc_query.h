/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_DOC_QUERY_H
#define MU_DOC_DOC_QUERY_H

/* Doc query: loops over the elements of a document, and tests their attributes.
 *
 * A loop declares 'element', which is a handle for editing if its starting point is one. The body
 * must not remove or move 'element'. */

#include "doc/doc.h"

/* NOLINTBEGIN(bugprone-macro-parentheses): 'element' is a declarator. */

/* The child elements of 'parent', which is evaluated once and may be null. */
#define MU_DOC_FOREACH(element, parent) \
    for (__typeof__(&*(parent)) element##_parent = (parent), \
                                element = element##_parent ? mu_doc_first(element##_parent) \
                                                           : NULL; \
         element; element = mu_doc_next(element))

/* The same, only for the children called 'name'. */
#define MU_DOC_FOREACH_NAMED(element, parent, name) \
    for (__typeof__(&*(parent)) \
             element##_parent = (parent), \
             element = element##_parent ? mu_doc_first_named(element##_parent, name) : NULL; \
         element; element = mu_doc_next_named(element, name))

/* Like MU_DOC_FOREACH(), but the body may remove or move 'element'. */
#define MU_DOC_FOREACH_SAFE(element, parent) \
    for (struct mu_doc_element *element##_parent = (parent), *element##_next = NULL, \
                               *element = element##_parent ? mu_doc_first(element##_parent) \
                                                           : NULL; \
         element && ((void)(element##_next = mu_doc_next(element)), true); \
         element = element##_next)

/* 'top' and all elements below it, in document order. */
#define MU_DOC_FOREACH_IN_TREE(element, top) \
    for (__typeof__(&*(top)) element = (top); element; element = mu_doc_walk(element, top))

/* NOLINTEND(bugprone-macro-parentheses) */

/* Returns whether the attribute 'name' is present and equal to 'value'. */
static inline bool
mu_doc_attribute_equals(const struct mu_doc_element *element, const char *name, const char *value)
{
    const char *own = mu_doc_get(element, name);

    return own && mu_text_equal(own, value);
}

static inline const char *
mu_doc_get_or(const struct mu_doc_element *element, const char *name, const char *fallback)
{
    const char *value = mu_doc_get(element, name);

    return value ? value : fallback;
}

static inline void
mu_doc_copy_attributes(struct mu_doc_element *to, const struct mu_doc_element *from)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(from); i++) {
        mu_doc_set(to, mu_doc_attribute_name(from, i), mu_doc_attribute_value(from, i));
    }
}

#endif /* MU_DOC_DOC_QUERY_H */
