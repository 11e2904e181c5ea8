/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_JOB_FIND_H
#define MU_DAEMON_API_API_JOB_FIND_H

/* Api job find: finds the job that a request is about, in the job table or in the archives.
 *
 * A request that needs the archives is handed to the host, and is handled again from its start,
 * authorization included, when the results have arrived.
 *
 * Invariant: a job that the client may not see is refused like one that never existed. */

#include "daemon/api/api_private.h"
#include "daemon/job/job_lookup.h"

/* Valid until the request is answered. */
struct mu_api_job {
    struct mu_job_results_query query; /* Set by the caller, except for 'submitted_ms'. */
    bool needs_runs;                   /* Set by the caller: all finished runs are wanted. */
    uint64_t run;             /* Set by the caller: only this run of one task is wanted; or 0. */
    const struct mu_job *job; /* Null if the table has dropped it. */
    struct mu_job_results_list list;
    struct mu_job_results *results; /* In 'list', after mu_job_results_filter_runs(). */
    const char *outcome;            /* As mu_job_outcome_name(). */
    const char *unasked;            /* As in struct mu_job_search. */
};

/* Returns true if the job was found and the client may see it. Otherwise the request has been
 * refused, or will be handled again. */
bool mu_api_job_find(struct mu_api *api, const struct mu_api_call *call, struct mu_api_job *found);

/* Returns the answer to 'query'; or null, as above. */
struct mu_job_search *mu_api_job_search_archives(struct mu_api *api, const struct mu_api_call *call,
                                                 const struct mu_job_results_query *query);

/* Returns the state, or null if it cannot answer for job 'id' (0: for all jobs). Until this node
 * is active, its job table may be empty or old: a missing job proves nothing. */
const struct mu_state *mu_api_job_get_ready_state(struct mu_api *api, json_int_t id);

/* Returns whether the client's roles remove 'job' from the answer to "jobs". */
bool mu_api_job_is_hidden(struct mu_api *api, const struct mu_api_call *call,
                          const struct mu_job *job);

void mu_api_job_refuse_unknown(struct mu_api *api, const struct mu_api_call *call);

/* Refuses a request because 'what' is in no archive that could be read. */
void mu_api_job_refuse_expired(struct mu_api *api, const struct mu_api_call *call, int error,
                               const char *what, const char *unasked);

void mu_api_job_refuse_busy(struct mu_api *api, uint64_t client);

#endif /* MU_DAEMON_API_API_JOB_FIND_H */
