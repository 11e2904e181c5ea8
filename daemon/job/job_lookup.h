/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_LOOKUP_H
#define MU_DAEMON_JOB_JOB_LOOKUP_H

/* Job lookup: finds the results of jobs in the archives of the cluster.
 *
 * This node's archive is read first. Unless that proves to be complete, the other nodes are sent
 * the query JOB_RESULTS, one at a time. A failure is never proof: the job might have been retried
 * while this node was away. A node that knows nothing new replies with an empty text.
 *
 * Invariant: each lookup is answered once, within a deadline, and never inside a call. */

#include <stdbool.h>
#include <stdint.h>

#include "api/node_query.h"
#include "daemon/job/job_archiver.h"
#include "job/results.h"

/* A lookup, and what it has found. */
struct mu_job_search {
    struct mu_job_results_query query;
    uint64_t client;     /* The caller's. */
    const char *request; /* The caller's; it is copied. */
    /* The other members are for the answer. */
    struct mu_job_results_list list;
    struct mu_arena *arena; /* The arena of 'list'. */
    const char *unasked;    /* A node that might know more but did not answer; or null. */
};

struct mu_job_lookups;

struct mu_job_lookup_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    struct mu_job_archiver *archiver;
    /* Multicasts a query. Returns the number of the request, or 0. */
    uint64_t (*query)(void *user, const struct mu_node_query *query);
    /* Multicasts the reply to another node's query. */
    void (*reply)(void *user, const struct mu_effect_node_query *query, const char *text);
    /* Gets the answer, which is borrowed. */
    void (*found)(void *user, struct mu_job_search *search);
    void *user;
};

/* Returns null if there is no memory. */
struct mu_job_lookups *mu_job_lookups_new(const struct mu_job_lookup_config *config);

/* Starts a lookup. Returns false if too many are in progress. */
bool mu_job_lookups_start(struct mu_job_lookups *lookups, const struct mu_job_search *search);

/* Handles the query JOB_RESULTS with the argument 'text'; the reply is sent later. */
void mu_job_lookups_handle_query(struct mu_job_lookups *lookups,
                                 const struct mu_effect_node_query *effect, const char *text);

/* Takes each reply to a query of this node. Returns true if it was for a lookup. */
bool mu_job_lookups_take_reply(struct mu_job_lookups *lookups,
                               const struct mu_effect_node_query *reply);

/* Call this after mu_job_archiver_free(). Null is accepted. */
void mu_job_lookups_free(struct mu_job_lookups *lookups);

#endif /* MU_DAEMON_JOB_JOB_LOOKUP_H */
