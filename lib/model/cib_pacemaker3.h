/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CIB_PACEMAKER3_H
#define MU_MODEL_CIB_PACEMAKER3_H

/* Recognizes a CIB of Pacemaker 3, and preserves its meaning outside that CIB.
 *
 * Only the attributes of <cib> identify the release. A cluster stores <configuration> alone, so it
 * always has the defaults of Pacemaker 2.1. A configuration that moves between the two must first
 * state the values whose defaults differ. */

#include "base/arena.h"
#include "base/text.h"
#include "doc/doc.h"

/* The feature set of Pacemaker 3.0.0. */
#define MU_CIB_PACEMAKER3_FEATURE_SET "3.20.0"

/* 'feature_set' may be null. Inline, so that muster-remoted does not link the CIB's reader. */
static inline bool
mu_cib_pacemaker3_has_feature_set(const char *feature_set)
{
    return feature_set && mu_text_natural_cmp(feature_set, MU_CIB_PACEMAKER3_FEATURE_SET) >= 0;
}

/* Returns whether the feature set or the schema of 'cib' requires Pacemaker 3. */
bool mu_cib_pacemaker3_is_required(const struct mu_doc_element *cib);

/* Sets globally-unique=true in the clones that are unique only because 'doc' is a CIB of
 * Pacemaker 3. Returns their number. */
unsigned mu_cib_pacemaker3_pin_defaults(struct mu_arena *scratch, struct mu_doc *doc);

/* Sets globally-unique=false in the clones that are anonymous only because 'doc' is not a CIB of
 * Pacemaker 3. Returns their number. */
unsigned mu_cib_pacemaker3_pin_anonymous(struct mu_arena *scratch, struct mu_doc *doc);

#endif /* MU_MODEL_CIB_PACEMAKER3_H */
