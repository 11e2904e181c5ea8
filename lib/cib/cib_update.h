/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_CIB_UPDATE_H
#define MU_CIB_CIB_UPDATE_H

/* CIB update: Pacemaker's rules for merging XML into a CIB, and for its
 * version. */

#include "doc/doc.h"

/* The feature set of Pacemaker 2.1.5. */
#define MU_CIB_UPDATE_FEATURE_SET "3.16.1"

/* Sets an attribute. If it exists, "NAME++" and "NAME+=N" add to its value. */
void mu_cib_update_set_attribute(struct mu_doc_element *element, const char *name,
                                 const char *value);

/* Resolves every "NAME++" and "NAME+=N" left in 'doc', counting from 0, and
 * removes text between elements. */
void mu_cib_update_expand_increments(struct mu_doc *doc);

/* Sets the attributes of 'from' in 'to', and merges each child into the child
 * with its name and id (or id-ref), which is appended if it is missing. */
void mu_cib_update_merge(struct mu_doc *doc, struct mu_doc_element *to,
                         const struct mu_doc_element *from);

/* Returns a version counter of a <cib>, or 'fallback' if it has none. */
int64_t mu_cib_update_counter_get(const struct mu_doc_element *cib, const char *name,
                                  int64_t fallback);
void mu_cib_update_counter_set(struct mu_doc_element *cib, const char *name, int64_t value);

/* Compares the first 'count' of admin_epoch, epoch and num_updates. A missing
 * counter is less than any other. */
int mu_cib_update_version_cmp(const struct mu_doc_element *a, const struct mu_doc_element *b,
                              unsigned count);

#endif /* MU_CIB_CIB_UPDATE_H */
