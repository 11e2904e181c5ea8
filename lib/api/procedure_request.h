/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_PROCEDURE_REQUEST_H
#define MU_API_PROCEDURE_REQUEST_H

/* Decodes and admits the request "procedure-control" of muster-api(7).
 *
 * Invariant: a client that ACLs restrict obeys admission, and makes others wait only for a drain
 * or a live drill that its roles permit. */

#include "api/authorize.h"
#include "job/job.h"

/* Returns 1 and an entry on 'arena', 0 if the request is admitted but nothing is to be stored, or a
 * negative errno: -EBUSY for a conflict, and -ECANCELED if the procedure must stop. */
MU_NODISCARD int mu_procedure_request_read(const json_t *json,
                                           const struct mu_authorize_client *client,
                                           struct mu_arena *arena, struct mu_job_entry *ret_entry,
                                           struct mu_errbuf *err);

/* Returns the result of a request that stores nothing, a new reference. It has nothing that the
 * client's roles hide. */
json_t *mu_procedure_request_make_result(const json_t *json,
                                         const struct mu_authorize_client *client, int64_t wall_ms,
                                         struct mu_arena *arena);

#endif /* MU_API_PROCEDURE_REQUEST_H */
