/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_EXPLAIN_WHY_BUNDLE_H
#define MU_EXPLAIN_WHY_BUNDLE_H

/* Why bundle: what explanations must know of replicas.
 *
 * The node of a replica is for one instance, and that instance has no other node. Explanations
 * leave out all other pairs unless they are asked for. */

#include "explain/why.h"

/* Returns the id of the bundle that 'instance' is, or is part of; or null. */
const char *mu_why_bundle_find_id(const struct mu_why *why, uint32_t instance);

/* Returns why 'node' is out of the question for 'instance' because of a bundle, or null. */
const char *mu_why_bundle_explain_exclusion(const struct mu_why *why, uint32_t instance,
                                            uint32_t node);

/* If 'instance' is a bundle, returns the first of its containers that will run or, with
 * 'is_inside', the first such instance of its primitive. Otherwise returns NONE. */
uint32_t mu_why_bundle_find_placed_instance(const struct mu_why *why, uint32_t instance,
                                            bool is_inside);

#endif /* MU_EXPLAIN_WHY_BUNDLE_H */
