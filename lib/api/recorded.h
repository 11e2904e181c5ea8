/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_RECORDED_H
#define MU_API_RECORDED_H

/* Recorded: reads the request "recorded", and builds its response from a segment.
 *
 * Invariant: a client that may not read all present secrets gets no past secret either. */

#include "api/authorize.h"

/* Strings are borrowed from the request and the client. */
struct mu_recorded_query {
    int64_t wall_ms;
    const char *name; /* The name of the request to answer; see recording/past.h. */
    const char *user; /* Null: root. */
    bool hides_secrets;
};

/* Returns 0, or a negative errno with a message. */
MU_NODISCARD int mu_recorded_parse_query(const json_t *request,
                                         const struct mu_authorize_client *client,
                                         struct mu_recorded_query *ret_query,
                                         struct mu_errbuf *err);

/* Returns the text of the response on the heap, or null. */
char *mu_recorded_make_response(const struct mu_recorded_query *query, struct mu_span entries,
                                struct mu_arena *arena);

#endif /* MU_API_RECORDED_H */
