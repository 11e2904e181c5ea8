/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_DOC_PATH_H
#define MU_DOC_DOC_PATH_H

/* Doc path: which elements does this XPath name?
 *
 * All of XPath 1.0, by libxml2. An attribute or a text stands for the element
 * that has it.
 *
 * Invariant: each element comes once, in document order. */

#include "base/errbuf.h"
#include "doc/doc.h"

struct mu_doc_path {
    const struct mu_doc_element **items; /* On the arena. */
    size_t count;
};

/* Finds the elements of 'doc' that 'path' names. -EBADMSG when it is no such
 * path; 'err' says at which character. */
MU_NODISCARD int mu_doc_path_find(const struct mu_doc *doc, const char *path,
                                  struct mu_arena *arena,
                                  struct mu_doc_path *ret_found,
                                  struct mu_errbuf *err);

/* For many searches in a document that does not change meanwhile. Set 'doc', and zero the rest. */
struct mu_doc_path_finder {
    const struct mu_doc *doc;
    void *tree; /* The copy that libxml2 searches; the first search creates it. */
    bool is_frugal; /* A search fails with -E2BIG if it needs far more steps than one pass. */
};

/* As mu_doc_path_find(), without copying the document again. */
MU_NODISCARD int mu_doc_path_finder_run(struct mu_doc_path_finder *finder, const char *path,
                                        struct mu_arena *arena, struct mu_doc_path *ret_found,
                                        struct mu_errbuf *err);

void mu_doc_path_finder_done(struct mu_doc_path_finder *finder);

#endif /* MU_DOC_DOC_PATH_H */
