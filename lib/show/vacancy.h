/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_VACANCY_H
#define MU_SHOW_VACANCY_H

/* Vacancy: finds promotable clones and bundles that should have a promoted instance and have none.
 * All their instances can be running while no client is served. */

#include "show/status_context.h"
#include "show/tree.h"

/* Returns whether 'clone' is managed, has running instances, and lacks its promoted one. */
bool mu_vacancy_exists(const struct mu_status_context *context, const struct mu_tree *tree,
                       const struct mu_tree_item *clone);

/* Returns whether the plan promotes an instance of 'clone'. */
bool mu_vacancy_has_planned_promotion(const struct mu_tree *tree, const struct mu_tree_item *clone);

/* For a clone without a planned promotion, returns whether an instance has been chosen for one. */
bool mu_vacancy_is_blocked(const struct mu_status_context *context, const struct mu_tree *tree,
                           const struct mu_tree_item *clone);

/* Returns why each instance is not promoted, as in "node1: its score for promotion, ...". */
const char *mu_vacancy_explain(struct mu_arena *arena, const struct mu_status_context *context,
                               const struct mu_tree *tree, const struct mu_tree_item *clone);

/* Returns whether 'clone' has no promoted instance, and gets none because it is unmanaged. */
bool mu_vacancy_is_unmanaged(const struct mu_tree *tree, const struct mu_tree_item *clone);

#endif /* MU_SHOW_VACANCY_H */
