/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ADOPT_VARIABLE_H
#define MU_ADOPT_VARIABLE_H

/* Variable: knows the environment variables of Pacemaker 2.1 and 3.0, and their replacements. */

#include "adopt/assignment.h"
#include "adopt/review.h"

/* Returns true if 'variable' is for the agents, which can inherit it from either manager.
 * Otherwise warns about it, unless it has its default value or belongs to sbd. */
bool mu_variable_review(struct mu_review *review, const struct mu_assignment *variable);

#endif /* MU_ADOPT_VARIABLE_H */
