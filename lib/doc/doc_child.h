/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_DOC_CHILD_H
#define MU_DOC_DOC_CHILD_H

/* Doc child: finds a child element, and adds it if it is missing. */

#include "doc/doc.h"

/* With a null 'id', any child called 'name' matches. */
struct mu_doc_element *mu_doc_ensure_child(struct mu_doc_element *parent, const char *name,
                                           const char *id);

#endif /* MU_DOC_DOC_CHILD_H */
