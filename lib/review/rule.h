/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REVIEW_RULE_H
#define MU_REVIEW_RULE_H

/* Rule: declares the function of each row of rule.def, and what these functions share.
 *
 * Invariants: a rule states what the change would do, and leaves the consequence to the table. An
 * advisory rule runs only if both snapshots and a complete plan exist. */

#include "review/review.h"

#define RULE(name, ...) void mu_rule_check_##name(struct mu_review *review);
#include "review/rule.def"
#undef RULE

/* Adds a finding of the current rule about 'object', which may be null. The result is valid until
 * the next finding. */
struct mu_diagnostic *mu_rule_report(struct mu_review *review, const char *object,
                                     const char *message);

/* Returns the plan without the change. It requires the snapshot 'before'. */
const struct mu_plan *mu_rule_get_former_plan(struct mu_review *review);

#endif /* MU_REVIEW_RULE_H */
