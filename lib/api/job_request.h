/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_JOB_REQUEST_H
#define MU_API_JOB_REQUEST_H

/* Job request: decodes a JSON request about jobs.
 *
 * Shared by the daemon, which executes it, and by tools that preview it. */

#include <jansson.h>

#include "api/credentials.h"
#include "base/arena.h"
#include "base/errbuf.h"
#include "job/job.h"

struct mu_state;

/* Turns 'request', a submission or a control request as in muster-api(7), into an entry on 'arena'.
 * 0 or negative errno with a message. */
MU_NODISCARD int mu_job_request_read(const json_t *request,
                                     const struct mu_api_credentials *credentials,
                                     struct mu_arena *arena, struct mu_job_entry *ret_entry,
                                     struct mu_errbuf *err);

/* Returns a new JSON value for an argument, path, script or value of a variable: a string,
 * or {"hex": DIGITS} if 'bytes' is not UTF-8. */
json_t *mu_job_request_encode_bytes(const char *bytes, struct mu_arena *scratch);

/* Checks such an entry against the cluster (job_admit.c): its queues and the limits of the user.
 * Adds the options that the job needs. Returns 0, or a negative errno with a message. */
MU_NODISCARD int mu_job_request_admit(const struct mu_state *state,
                                      const struct mu_api_credentials *credentials,
                                      struct mu_job_entry *entry, struct mu_errbuf *err);

#endif /* MU_API_JOB_REQUEST_H */
