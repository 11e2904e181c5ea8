/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_SCHEDULE_REMOTE_H
#define MU_API_SCHEDULE_REMOTE_H

/* Schedule remote: decodes the one kind of job that a remote node may submit.
 *
 * A job can run as root on any node, so a remote node is trusted only with its timing: it reports
 * a due time of a schedule that is active on it.
 *
 * Invariant: the command, the user and the placement come from the configuration. */

#include "api/job_request.h"
#include "job/schedule.h"

/* Turns 'request' of the client 'who' into an entry on the reader's arena. Returns 0, or a
 * negative errno with a message. */
MU_NODISCARD int mu_schedule_remote_read_request(const struct mu_schedule_reader *reader,
                                                 const struct mu_state *state,
                                                 const struct mu_api_credentials *who,
                                                 const json_t *request,
                                                 struct mu_job_entry *ret_entry);

#endif /* MU_API_SCHEDULE_REMOTE_H */
