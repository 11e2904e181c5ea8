/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REVIEW_CAVEAT_H
#define MU_REVIEW_CAVEAT_H

/* Caveat: describes what can follow from a change although no plan shows it, because it depends on
 * a machine or an agent that has not answered yet.
 *
 * The functions require the outcome's 'after'. Their results are on its arena. */

#include "review/outcome.h"

typedef MU_VEC(const char *) mu_caveats;

/* Lists the risks of harm, each with a remedy. This makes no plan. Most need the outcome's
 * 'state'. */
mu_caveats mu_caveat_list_warnings(const struct mu_review_outcome *outcome);

/* Lists the reasons why the plans might be incomplete. */
mu_caveats mu_caveat_list_limits(struct mu_review_outcome *outcome);

#endif /* MU_REVIEW_CAVEAT_H */
