/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_WAIT_H
#define MU_TOOLS_MUSTER_JOB_WAIT_H

/* Job wait: requests for commands that outlast a restart of the local daemon. */

#include <jansson.h>
#include <stdint.h>

#include "base/attr.h"
#include "tools/common/client/client.h"

struct mu_job_wait_limit {
    int64_t until_ms;  /* Of mu_tool_now_ms(): the command gives up. */
    bool has_answered; /* Until the daemon has answered once, its absence is an error. */
};

/* Sends 'request', whose reference is taken, and repeats it while the daemon restarts.
 * Otherwise as mu_client_ask_on(). */
MU_NODISCARD int mu_job_wait_request_with_retry(struct mu_tool *tool,
                                                struct mu_job_wait_limit *wait_limit,
                                                json_t *request, struct mu_client_answer *answer);

#endif /* MU_TOOLS_MUSTER_JOB_WAIT_H */
