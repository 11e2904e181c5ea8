/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DOC_CUT_H
#define MU_DOC_CUT_H

/* Doc cut: reduces two XML documents to the part in which they differ, before parsing.
 *
 * A common prefix and suffix contain the same objects. Only the nesting depth is tracked; a
 * document that contains anything but elements is not reduced. */

#include "base/arena.h"
#include "base/span.h"

/* Reduces two documents to the differing children of the one section (a child of the root) in which
 * they differ. The results are documents of the same form, on 'arena'. Changes nothing if there is
 * no such section. */
void mu_doc_cut_to_difference(struct mu_arena *arena, struct mu_span *before,
                              struct mu_span *after);

#endif /* MU_DOC_CUT_H */
