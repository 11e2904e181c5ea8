/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_SHOW_H
#define MU_SHOW_SHOW_H

/* Show: renders the cluster's state for clients.
 *
 * Each function makes one response from a status context, or a part of one, as JSON.
 *
 * lib/show/status.c makes the fields of "muster status" for all programs;
 * tools/common/status/muster_status.c prints them as text. */

#include <jansson.h>

#include "alert/alert.h"
#include "base/errbuf.h"
#include "show/status_context.h"
#include "show/tree.h"

/* The answers. Each returns a new reference. */
json_t *mu_show_status(const struct mu_status_context *context, struct mu_arena *scratch);
/* Nodes with their transient attributes; it needs no plan. */
json_t *mu_show_nodes(const struct mu_status_context *context, struct mu_arena *scratch);
json_t *mu_show_plan(const struct mu_status_context *context, struct mu_arena *scratch);
json_t *mu_show_cib(const struct mu_status_context *context, bool with_status,
                    struct mu_arena *scratch);
/* The same with the member "xml", which is long, beside it on 'scratch'. */
json_t *mu_show_cib_apart(const struct mu_status_context *context, bool with_status,
                          struct mu_arena *scratch, struct mu_span *ret_xml);

/* The actions of 'plan', and what each waits for. */
json_t *mu_show_actions(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                        struct mu_arena *scratch);

struct mu_job_results_list;
struct mu_job_results_query;

/* A query about jobs. */
struct mu_show_jobs_call {
    /* One job or a page of the archive, and what mu_job_results_filter_runs() has left of their
     * results. Null: list the job table. */
    const struct mu_job_results_query *query;
    const struct mu_job_results_list *found;
    const char *schedule; /* Only of this one; or null. */
    const char *user;     /* The client, who may read only its own commands; null: all. */
    bool is_paged;        /* List only a few hundred jobs, whose IDs are over 'above'. */
    uint64_t above;
    bool is_own_only;             /* Nothing of the jobs of others. */
    bool is_all;                  /* Include finished jobs. */
    const struct mu_loads *loads; /* For reasons for waiting and usage; may be null. */
    const struct mu_core *core;   /* Knows results that are not stored yet; may be null. */
};

/* Jobs, queues and schedules. The caller checks that the user may see a single job. */
json_t *mu_show_jobs(const struct mu_state *state, const struct mu_show_jobs_call *call,
                     int64_t wall_ms, struct mu_arena *scratch);

/* Returns the revision that the newest change has kept from a conflict, or null. */
const struct mu_revision *mu_show_kept_revision(const struct mu_state *state);

/* All revisions that are known, newest first. */
json_t *mu_show_revisions(const struct mu_state *state);

/* One revision with its content. Null when there is none called 'name'; 'err' has the remedy. */
json_t *mu_show_revision(const struct mu_state *state, const char *name, struct mu_arena *scratch,
                         struct mu_errbuf *err);

/* How many objects 'xml' changes in the configuration of 'state'. */
uint32_t mu_show_changes_count(const struct mu_state *state, struct mu_span xml,
                               struct mu_arena *scratch);

/* Builds the array "fencing": the requests and their results. */
json_t *mu_show_fencing(const struct mu_status_context *context, struct mu_arena *scratch);

/* Builds the array "problems". '*ret_is_degraded' indicates whether one of them is
 * about something that is not as wanted. */
json_t *mu_show_problems(const struct mu_status_context *context, const struct mu_tree *tree,
                         bool *ret_is_degraded, struct mu_arena *arena);

/* Returns the cluster's health, except 'is_busy', on 'arena'. */
struct mu_alert_health mu_show_stand(const struct mu_status_context *context,
                                     struct mu_arena *arena);

/* Builds the array "overrides": what operators have set, with its end. */
json_t *mu_show_overrides(const struct mu_status_context *context, struct mu_arena *scratch);

/* The revision of the configuration: "0.12.3" in full, "0.12" as the base of a
 * change. On 'arena'. */
const char *mu_show_revision_name(const struct mu_state *state, struct mu_arena *arena,
                                  bool is_full);

/* Returns whether a fencing was proven by the target's lease, or is at the lease step. */
bool mu_show_is_by_lease(const struct mu_state *state, const struct mu_state_fence *fence);

/* Name of the node with 'id', or null. */
const char *mu_show_node(const struct mu_state *state, uint32_t id);

/* Replaces invalid UTF-8 in 'text' with question marks and returns it. Agent output is arbitrary,
 * but JSON must be valid. */
char *mu_show_clean(char *text);

/* A time for JSON: a string, or null for 0. */
json_t *mu_show_time(int64_t wall_ms);

#endif /* MU_SHOW_SHOW_H */
