/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_REVIEW_H
#define MU_TOOLS_COMMON_REVIEW_H

/* Gets the review of a change, prints its findings, and asks its questions.
 *
 * The daemon reviews. For a file, a draft or a daemon of release 0.4, this module runs the same
 * library on the CIB. Each function returns an exit code; unless it is OK, the change must not be
 * made.
 *
 * Invariants: this module has no rule. A command prints or asks each finding at most once. */

#include "review/review.h"
#include "tools/common/config/cib_edit.h"

/* Returns the options for the review of 'edit'. */
struct mu_review_options mu_review_options_for_edit(const struct mu_cib_edit *edit);

/* Records that the command prints 'text'. Returns false if it has done so before. */
bool mu_review_record_finding(struct mu_tool *tool, const char *text);

/* Handles 'diagnostics' of a response, which may be null. */
MU_NODISCARD int mu_review_present(struct mu_tool *tool, const json_t *diagnostics);

/* The same for the result of a change, from which it removes them. */
MU_NODISCARD int mu_review_take_findings(struct mu_tool *tool, json_t *result);

/* Reviews 'edit' without the daemon. */
MU_NODISCARD int mu_review_check_locally(const struct mu_cib_edit *edit);

/* Rejects only the invalid values of 'edit', so that a statement can fail at once. */
MU_NODISCARD int mu_review_check_values(const struct mu_cib_edit *edit);

/* Reviews the request 'change' without making it. 'edit' is its source, which gets the disruptions;
 * or null. */
MU_NODISCARD int mu_review_check_request(struct mu_tool *tool, const json_t *change,
                                         struct mu_cib_edit *edit);

/* Reviews the drain or the shutdown of 'node'. */
MU_NODISCARD int mu_review_check_departure(struct mu_tool *tool, enum mu_review_subject subject,
                                           const char *node);

#endif /* MU_TOOLS_COMMON_REVIEW_H */
