/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_JOBS_H
#define MU_NODE_JOBS_H

/* Jobs: passes on requests about jobs, drives the runs of this node (runs.h), and places tasks
 * while this node coordinates. */

#include <stdbool.h>
#include <stdint.h>

#include "node/core.h"
#include "node/runs.h"

/* Since when a node is to be empty. */
struct mu_core_drain {
    uint32_t node_id;
    struct mu_instant since;
};

/* Job runs of this node, and their placement while it coordinates. */
struct mu_core_jobs {
    struct mu_arena arena;
    struct mu_runs_stamp seen;
    struct mu_runs runs;
    struct mu_runs_stamp pick_seen;
    uint64_t pick_ends;     /* Changes when a run finishes; as of the last pick. */
    int64_t pick_wall_ms;   /* The time of the state at the last pick. */
    uint64_t pick_sequence; /* The sequence of this node's pending JOBS message, or 0. */
    struct mu_instant pick_sent;
    struct mu_core_drain drains[MU_NODES_COUNT_MAX];
    uint32_t drains_count;
};

/* jobs.c: submissions, control requests, and ends of runs. */
void mu_jobs_handle_request(struct mu_core *core, const struct mu_event_job *event);
void mu_jobs_on_run_finished(struct mu_core *core, const struct mu_event_job_end *event);
/* Starts and stops runs according to the job table, and reports their results. The coordinator also
 * assigns tasks to nodes. Called after every event. */
void mu_jobs_reconcile(struct mu_core *core);
struct mu_instant mu_jobs_deadline(const struct mu_core *core);
/* This node's message 'sequence' was delivered to it. */
void mu_jobs_on_delivered(struct mu_core *core, uint64_t sequence);
/* The state that asked for runs is gone: the next one asks again. */
void mu_jobs_reset_run_tracking(struct mu_core *core);
/* Stops the local runs for a clean shutdown, unless the node is in maintenance. */
void mu_jobs_stop_for_shutdown(struct mu_core *core);
/* Stops all local runs, because this node was fenced. */
void mu_jobs_stop_all(struct mu_core *core);
/* Stops the runs on a node that are bound to the instance 'resource', or to its group or clone. */
void mu_jobs_stop_for_resource(struct mu_core *core, uint32_t node_id, const char *resource);

#endif /* MU_NODE_JOBS_H */
