/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_RECORDER_PAST_QUERY_H
#define MU_DAEMON_RECORDER_PAST_QUERY_H

/* Past query: answers the request "recorded", for clients that cannot read the files. It blocks,
 * and so runs in a worker of the API. */

#include "api/recorded.h"

/* Returns the text of the response on the heap, or null. */
char *mu_past_query_answer(const char *state_directory, const struct mu_recorded_query *query);

#endif /* MU_DAEMON_RECORDER_PAST_QUERY_H */
