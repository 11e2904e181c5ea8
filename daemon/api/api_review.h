/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_REVIEW_H
#define MU_DAEMON_API_API_REVIEW_H

/* Runs review/review.h for a client, on all that the daemon knows, in a worker with limits.
 *
 * Invariants: the client gets exactly one response, even if the worker dies. A configuration on
 * which the worker dies before the end of the essential stage is not submitted. */

#include "daemon/api/api_private.h"
#include "review/review.h"

struct mu_api_proposal {
    const struct mu_api_call *call;
    const struct mu_request *change; /* It is authorized. Null for a drain or a shutdown. */
    enum mu_review_subject subject;  /* Of a drain or a shutdown. */
    const char *node;                /* Of a drain or a shutdown. */

    /* Hands the accepted change to the daemon. It can be called twice, of which only one call has
     * an effect, and it must not read the state. Null: only the findings are sent. */
    void (*submit)(struct mu_api *api, const struct mu_api_proposal *proposal);
    void *context;
};

/* Reviews 'proposal', and submits it or responds. This must be the last step of a request. */
void mu_api_review_run(struct mu_api *api, const struct mu_api_proposal *proposal);

/* Handles the request "review". */
mu_api_handler mu_api_review_handle_request;

#endif /* MU_DAEMON_API_API_REVIEW_H */
