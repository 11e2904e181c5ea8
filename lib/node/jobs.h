/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_JOBS_H
#define MU_NODE_JOBS_H

/* Jobs: passes on requests about jobs, and starts and stops the runs of this node.
 *
 * The end of a run is reported until the job table has it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/core.h"
#include "node/wave.h"

/* A run of a job that has ended here; kept until the table knows. */
struct mu_core_job_end {
    uint64_t number;
    enum mu_job_how how;
    int32_t rc;
    char text[MU_REASON_SIZE_MAX];
    struct mu_instant sent; /* Not sent: 0. */
};

/* An active run of this node that may run only beside a resource. */
struct mu_core_job_binding {
    uint64_t number;
    char resource[MU_NAME_SIZE_MAX]; /* A primitive, group or clone. */
};

/* Since when a node is to be empty. */
struct mu_core_drain {
    uint32_t node_id;
    struct mu_instant since;
};

/* What the table of jobs, and what is to follow from it, depends on. */
struct mu_core_job_stamp {
    uint64_t decided;
    uint64_t epoch;
    uint64_t view;
    uint64_t version;
    bool is_complete;
};

/* Job runs of this node, and their placement while it coordinates. */
struct mu_core_jobs {
    struct mu_arena arena;
    struct mu_core_job_stamp seen;
    uint64_t begun;        /* Our runs up to this number were begun; 0 when the
                                  state is new. */
    MU_VEC(uint64_t) stops; /* Runs that were told to end. */
    MU_VEC(struct mu_core_job_end) ends;
    struct mu_wave wave;
    MU_VEC(struct mu_core_job_binding) bindings; /* Kept when the state is replaced. */
    uint32_t prefetched;              /* Our runs that wait for a CPU; see job/prefetch.h. */
    bool is_prefetch_over;            /* That time has come, and some have not started yet. */
    uint64_t first_fresh;             /* No earlier daemon has started runs from this number on. */
    struct mu_instant prefetch_until; /* When they start anyway. */
    struct mu_core_job_stamp pick_seen;
    uint64_t pick_ends;        /* Changes when a run finishes; as of the last pick. */
    int64_t pick_wall_ms;      /* The time of the state at the last pick. */
    uint64_t pick_sequence;    /* Of a JOBS of ours that is under way, or 0. */
    struct mu_instant pick_sent;
    struct mu_core_drain drains[MU_NODES_COUNT_MAX];
    uint32_t drains_count;
};

/* jobs.c: submissions, words about jobs, and ends of runs. */
void mu_jobs_request(struct mu_core *core, const struct mu_event_job *event);
void mu_jobs_ended(struct mu_core *core, const struct mu_event_job_end *event);
/* Begins and ends runs as the table says, and tells the others how they ended; as
 * coordinator, says what is to run where. Called after every event. */
void mu_jobs_consider(struct mu_core *core);
struct mu_instant mu_jobs_deadline(const struct mu_core *core);
/* This node's message 'sequence' was delivered to it. */
void mu_jobs_delivered(struct mu_core *core, uint64_t sequence);
/* The state that asked for runs is gone: the next one asks again. */
void mu_jobs_disown(struct mu_core *core);
/* This node leaves in order: what runs here has to end, unless people look after it. */
void mu_jobs_leave(struct mu_core *core);
/* What runs here has to end: this node was fenced. */
void mu_jobs_stop_all(struct mu_core *core);
/* Stops the runs that are bound to the instance 'resource', or to its group or clone. */
void mu_jobs_stop_bound(struct mu_core *core, const char *resource);

#endif /* MU_NODE_JOBS_H */
