/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_REVIEW_JSON_H
#define MU_API_REVIEW_JSON_H

/* Encodes and decodes the options and the findings of a review; see muster-api(7), REVIEW.
 *
 * Invariant: every user gets the same findings with the same codes, but no hidden name. */

#include <jansson.h>

#include "review/review.h"

struct mu_acl_view;

/* Returns whether the daemon reviews 'request' unasked. Other requests can be urgent, as when an
 * agent publishes a score or DLM needs a fencing, and no rule refuses them. */
bool mu_review_json_is_required(const json_t *request);

/* Reads the fields "review" and "restore" of a change, which can be inside a request "review".
 * Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_review_json_read_options(const json_t *request,
                                             struct mu_review_options *ret_options,
                                             struct mu_errbuf *err);

/* Returns a new value for the field "review". */
json_t *mu_review_json_write_options(const struct mu_review_options *options);

/* Returns a new array. 'view' is null for a user without restrictions. */
json_t *mu_review_json_write_findings(const mu_review_findings *findings,
                                      const struct mu_acl_view *view, struct mu_arena *arena);

/* Returns the action of an item of that array. An action of a later release is a warning. */
enum mu_review_action mu_review_json_read_action(const json_t *finding);

/* Returns a new array. The node of a hidden resource is hidden too. */
json_t *mu_review_json_write_disruptions(struct mu_review_outcome *outcome,
                                         const struct mu_acl_view *view);

/* Returns the new error response if 'findings' hold a change back, or else null. 'diagnostics' is
 * their encoding. */
json_t *mu_review_json_make_refusal(const mu_review_findings *findings, json_t *diagnostics);

#endif /* MU_API_REVIEW_JSON_H */
