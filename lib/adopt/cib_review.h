/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ADOPT_CIB_REVIEW_H
#define MU_ADOPT_CIB_REVIEW_H

/* CIB review: finds the settings of a CIB that only one of the two managers obeys.
 *
 * It complements crm/verify.h, which already reports most options that Muster ignores. Cluster
 * options and their defaults vary with the release and the build of Pacemaker, so they come from
 * the installed programs. */

#include <stdint.h>

#include "adopt/review.h"
#include "base/pair.h"
#include "doc/doc.h"

/* The installed Pacemaker. */
struct mu_cib_review_pacemaker {
    MU_VEC(struct mu_pair) options; /* Cluster options with their defaults; none if unknown. */
    const char *features;           /* The output of "pacemakerd --features"; null if unknown. */
};

/* Adds the cluster options in 'metadata', which has the format of an agent's. */
void mu_cib_review_add_options(struct mu_arena *arena, const char *metadata,
                               struct mu_cib_review_pacemaker *pacemaker);

/* 'cib' is already converted for the new manager. */
void mu_cib_review_run(struct mu_review *review, const struct mu_doc *cib,
                       const struct mu_cib_review_pacemaker *pacemaker, int64_t now_ms);

/* Warns about the values and expressions that Pacemaker's schema upgrade has removed. */
void mu_cib_review_upgrade(struct mu_review *review, const struct mu_doc *before,
                           const struct mu_doc *after);

/* Returns the systemd units of the resources in 'cib', separated by spaces. */
const char *mu_cib_review_list_units(struct mu_arena *arena, const struct mu_doc *cib);

#endif /* MU_ADOPT_CIB_REVIEW_H */
