/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_DOC_PATTERN_H
#define MU_DOC_DOC_PATTERN_H

/* Parses and evaluates patterns: the XPath expressions that one pass over a document can match.
 *
 *     pattern = (("/" | "//") (NAME | "*") ["[" test {(" and " | " or ") test} "]"])+
 *     test    = "@" NAME ["=" LITERAL]
 *
 * Invariants: whether an element matches depends only on it and on its ancestors. In a document
 * without namespaces, the result is that of XPath 1.0. */

#include "base/vec.h"
#include "doc/doc_path.h"

struct mu_doc_pattern_test {
    const char *attribute;
    const char *value;   /* Null: any. */
    bool is_alternative; /* It follows "or". */
};

struct mu_doc_pattern_step {
    const char *name;   /* Null: any. */
    bool is_descendant; /* It follows "//". */
    MU_VEC(struct mu_doc_pattern_test) tests;
};

struct mu_doc_pattern {
    MU_VEC(struct mu_doc_pattern_step) steps;
};

/* Returns false if 'xpath' is no pattern. */
bool mu_doc_pattern_parse(struct mu_arena *arena, const char *xpath,
                          struct mu_doc_pattern *ret_pattern);

struct mu_doc_path mu_doc_pattern_find_elements(struct mu_arena *arena,
                                                const struct mu_doc_pattern *pattern,
                                                const struct mu_doc *doc);

/* Returns whether 'doc' declares no namespace. */
bool mu_doc_pattern_supports_doc(const struct mu_doc *doc);

#endif /* MU_DOC_DOC_PATTERN_H */
