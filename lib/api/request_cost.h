/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_REQUEST_COST_H
#define MU_API_REQUEST_COST_H

/* Decides which work for a client is cheap enough for the daemon's event loop.
 *
 * The limits aim at half of the budget of 20 ms; cts/bench/requests measures the result. In all
 * functions, 'state' may be null.
 *
 * Invariant: the event loop runs no XPath of a role in libxml2, where it can take any time. */

#include "api/credentials.h"
#include "api/request_kind.h"
#include "replica/request.h"
#include "replica/state.h"

/* The largest JSON text that is cheap to parse or to filter. */
enum { MU_REQUEST_COST_TEXT_SIZE_MAX = 32 << 10 };

/* Returns whether a request applies the roles of 'who' or the masking of secrets to more than a
 * small present configuration, which is never cheap. */
bool mu_request_cost_has_acl_work(const struct mu_state *state,
                                  const struct mu_api_credentials *who,
                                  const struct mu_request_kind *kind, const json_t *request);

/* For mu_authorize_client() with a frugal view. */
bool mu_request_cost_is_view_cheap(const struct mu_state *state,
                                   const struct mu_api_credentials *who);

/* For the handler of 'request', without its authorization. */
bool mu_request_cost_is_cheap(const struct mu_state *state, const struct mu_request_kind *kind,
                              const json_t *request);

/* Refuses a change with an overlong field, which every member would otherwise read in its event
 * loop. 'change' was decoded from 'request'. Returns 0, or -E2BIG with a message. */
MU_NODISCARD int mu_request_cost_check_fields(json_t *request, const struct mu_request *change,
                                              struct mu_errbuf *err);

/* Refuses a change that lets the transient attributes grow beyond their limits, because each plan
 * and status reads all of them. Returns 0, or -ENOSPC with a message. */
MU_NODISCARD int mu_request_cost_check_attribute(const struct mu_state *state,
                                                 const struct mu_request *change,
                                                 struct mu_errbuf *err);

#endif /* MU_API_REQUEST_COST_H */
