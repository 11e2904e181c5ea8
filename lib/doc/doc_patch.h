/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_DOC_PATCH_H
#define MU_DOC_DOC_PATCH_H

/* Doc patch: creates and applies the differences between two documents.
 *
 * A patch is a <diff format="2"> of <change> elements, as tools for Pacemaker exchange them:
 * delete, modify, create and move, each with the path of an element. Elements are the same if their
 * names and ids are, and their numbers among those of this name and id; positions count the
 * elements of a parent as they stand in the end. Comments and texts are ignored.
 *
 * The "exact" functions write and read patches as crm_diff does: comments are compared and count in
 * positions, and the order of attributes is kept. */

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "doc/doc.h"

/* Returns the patch from one document to the other, or null when they are equivalent. The caller
 * frees it. */
struct mu_doc *mu_doc_patch_make(struct mu_arena *arena, const struct mu_doc *from,
                                 const struct mu_doc *to);

/* Applies 'patch' to 'doc'. Returns -EBADMSG if the patch is invalid, or -ENOENT if it refers to a
 * missing element; 'doc' is then partly changed. */
MU_NODISCARD int mu_doc_patch_apply(struct mu_arena *arena, struct mu_doc *doc,
                                    const struct mu_doc *patch, struct mu_errbuf *err);

/* With 'is_ordered', an attribute that only moved counts as changed. */
struct mu_doc *mu_doc_patch_make_exact(struct mu_arena *arena, const struct mu_doc *from,
                                       const struct mu_doc *to, bool is_ordered);
MU_NODISCARD int mu_doc_patch_apply_exact(struct mu_arena *arena, struct mu_doc *doc,
                                          const struct mu_doc *patch, struct mu_errbuf *err);

/* Returns the path of an element as patches have it, on 'arena':
 * /cib/configuration/resources/primitive[@id='web']. */
const char *mu_doc_patch_element_xpath(struct mu_arena *arena,
                                       const struct mu_doc_element *element);

#endif /* MU_DOC_DOC_PATCH_H */
