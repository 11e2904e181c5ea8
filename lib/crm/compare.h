/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_COMPARE_H
#define MU_CRM_COMPARE_H

/* Compare: does a text say the same as an element?
 *
 * Attributes that have their default value count as absent, comments do not
 * count, and the order of a container's members and sets among each other does
 * not either. */

#include <stdbool.h>

#include "crm/workspace.h"

/* Tells whether the statement in 'text' describes 'object'. Ids that the text
 * does not give are ignored, unless 'is_full': then those it would be given
 * must be those it has. What is read is made in the document of the
 * workspace, and is nowhere in it. */
bool mu_compare_text(const struct mu_workspace *workspace, const char *text,
                     const struct mu_doc_element *object, bool is_full);

/* Tells whether two elements are the same; 'ignores_ids' as above. */
bool mu_compare_elements(const struct mu_doc_element *read,
                         const struct mu_doc_element *object, bool ignores_ids);

#endif /* MU_CRM_COMPARE_H */
