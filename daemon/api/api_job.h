/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_JOB_H
#define MU_DAEMON_API_API_JOB_H

/* API job: handles the requests of clients about jobs.
 *
 * The submitter, and the user that a job runs as, come from the client's socket credentials; only
 * root may specify another user. Only the owner and root may read commands and output. Of the
 * environment, only the variable names are returned. */

#include "daemon/api/api_private.h"

/* Answer the requests of these names; see muster-api(7). */
void mu_api_job_handle_request(struct mu_api *api, const struct mu_api_call *call);
void mu_api_job_output(struct mu_api *api, const struct mu_api_call *call);
void mu_api_job_list(struct mu_api *api, const struct mu_api_call *call);

/* Handles "job-wait": responds once the job has ended. */
void mu_api_job_wait(struct mu_api *api, const struct mu_api_call *call);

/* Responds to the clients whose jobs have ended. */
void mu_api_job_answer_waiters(struct mu_api *api);

/* Refuses the requests for output whose node has left before it replied. */
void mu_api_job_fail_offline_fetches(struct mu_api *api);

void mu_api_job_remove_client(struct mu_api *api, uint64_t client);

/* Answer the requests "procedure-control", "update" and "update-control". */
mu_api_handler mu_api_job_control_procedure;
mu_api_handler mu_api_job_show_update;
mu_api_handler mu_api_job_control_update;

#endif /* MU_DAEMON_API_API_JOB_H */
