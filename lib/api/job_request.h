/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_JOB_REQUEST_H
#define MU_API_JOB_REQUEST_H

/* Job request: decodes a JSON request about jobs.
 *
 * Shared by the daemon, which has it carried out, and by tools that show what would
 * come of it. */

#include <jansson.h>

#include "api/credentials.h"
#include "base/arena.h"
#include "base/errbuf.h"
#include "job/job.h"

/* Turns 'request', a submission or a word about a job as in muster-api(7), into an entry
 * on 'arena'. 0 or negative errno with a sentence. */
MU_NODISCARD int mu_job_request_read(const json_t *request,
                                     const struct mu_api_credentials *credentials,
                                     struct mu_arena *arena,
                                     struct mu_job_entry *ret_entry,
                                     struct mu_errbuf *err);

/* One user may not fill the table for all. 0 or -EDQUOT with a sentence. */
MU_NODISCARD int mu_job_request_check_count(const struct mu_jobs *jobs,
                                            const struct mu_api_credentials *credentials,
                                            struct mu_errbuf *err);

#endif /* MU_API_JOB_REQUEST_H */
