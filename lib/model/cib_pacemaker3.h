/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CIB_PACEMAKER3_H
#define MU_MODEL_CIB_PACEMAKER3_H

/* Recognizes a CIB of Pacemaker 3. Only the attributes of <cib> identify the release. */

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

#endif /* MU_MODEL_CIB_PACEMAKER3_H */
