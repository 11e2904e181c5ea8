/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_DOC_MATCH_H
#define MU_DOC_DOC_MATCH_H

/* Doc match: pairs and compares the elements of two documents. */

#include "doc/doc.h"

/* Returns the child of 'parent' that has the name and id of 'element', and the
 * same number of siblings with that name and id before it; or null. */
const struct mu_doc_element *mu_doc_match_find_counterpart(const struct mu_doc_element *parent,
                                                           const struct mu_doc_element *element);

/* Returns whether two elements have the same attributes, in any order. */
bool mu_doc_match_attributes(const struct mu_doc_element *a, const struct mu_doc_element *b);

/* Returns whether two trees are equal, comments included; null equals only null.
 * With 'is_ordered', the order of attributes counts. */
bool mu_doc_match_trees(const struct mu_doc_element *a, const struct mu_doc_element *b,
                        bool is_ordered);

#endif /* MU_DOC_DOC_MATCH_H */
