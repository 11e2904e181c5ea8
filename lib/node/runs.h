/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_RUNS_H
#define MU_NODE_RUNS_H

/* Runs: starts and stops the runs of one node according to the job table, and reports their ends.
 *
 * The node is this member, or a remote node that it executes. Both get the same orders, as effects
 * or as messages (remote_work.h).
 *
 * Invariants: runs start in the order of their numbers. The end of a run is reported until the job
 * table has it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/core.h"
#include "node/wave.h"

/* What was sent and is not in the job table by then is sent again. */
enum { MU_RUNS_RESEND_MS = 2000 };
/* The most job entries in one message. */
enum { MU_RUNS_ENTRIES_MAX = 256 };

/* A run that has ended; kept until the table knows. */
struct mu_runs_end {
    uint64_t number;
    enum mu_job_end_cause how;
    int32_t rc;
    char text[MU_REASON_SIZE_MAX];
    struct mu_instant at;   /* When this member learned of it. */
    struct mu_instant sent; /* Not sent: 0. */
};

/* An active run that may run only beside a resource. */
struct mu_runs_binding {
    uint64_t number;
    char resource[MU_NAME_SIZE_MAX]; /* A primitive, group or clone. */
};

/* Identifies the state that the job table and its effects depend on. */
struct mu_runs_stamp {
    uint64_t decided;
    uint64_t epoch;
    uint64_t view;
    uint64_t version;
    bool is_complete;
};

struct mu_runs {
    struct mu_arena *arena; /* The arena of the vectors. */
    uint32_t node_id;
    uint64_t life;
    MU_VEC(uint64_t) numbers; /* The runs that the table has for this life, in order. */
    uint64_t last_started;    /* Those up to this number were started; 0 when the state is new. */
    bool is_waiting;          /* One of them could not start yet. */
    MU_VEC(uint64_t) stops;   /* Runs that were ordered to stop. */
    MU_VEC(struct mu_runs_end) ends;
    struct mu_wave wave;
    MU_VEC(struct mu_runs_binding) bindings; /* Kept when the state is replaced. */
    uint32_t prefetched;                     /* Runs that wait for a CPU; see job/prefetch.h. */
    bool is_prefetch_over;            /* That time has come, and some have not started yet. */
    uint64_t first_fresh;             /* No earlier daemon has started runs from this number on. */
    struct mu_instant prefetch_until; /* When they start anyway. */
};

struct mu_runs_stamp mu_runs_state_stamp(const struct mu_core *core);
bool mu_runs_stamp_is_equal(const struct mu_runs_stamp *a, const struct mu_runs_stamp *b);

/* Adds 'run' to 'numbers' if it belongs there. The owner empties and refills 'numbers' whenever
 * the stamp changes. */
void mu_runs_add_if_assigned(struct mu_runs *runs, const struct mu_job_run *run);

/* Starts what is new, and stops what has to end. It is due after 'numbers' was refilled, and
 * for as long as 'is_waiting' is set. */
void mu_runs_start_and_stop(struct mu_core *core, struct mu_runs *runs);

/* Takes the end of a run; it may come repeatedly. */
void mu_runs_record_result(struct mu_core *core, struct mu_runs *runs,
                           const struct mu_event_job_end *end);
bool mu_runs_has_ended(const struct mu_runs *runs, uint64_t number);

/* Multicasts the ends that are due, and releases those that the table has. */
void mu_runs_report_results(struct mu_core *core, struct mu_runs *runs);
struct mu_instant mu_runs_deadline(const struct mu_core *core, const struct mu_runs *runs);

/* Stops the runs up to the number 'last'. */
void mu_runs_stop(struct mu_core *core, struct mu_runs *runs, uint64_t last);

/* Returns whether mu_runs_stop() lets the run 'number' continue: the command of a cluster update,
 * except on a remote node that would reset itself if its lease ended during a run. */
bool mu_runs_is_exempt_from_stop(const struct mu_core *core, uint64_t number);
/* Stops the runs that are bound to the instance 'resource', or to its group or clone. */
void mu_runs_stop_for_resource(struct mu_core *core, struct mu_runs *runs, const char *resource);

/* Whether no-quorum-policy requires that runs stop. */
bool mu_runs_must_stop(const struct mu_core *core);

/* Discards what was ordered, so that all is ordered again. */
void mu_runs_reset_tracking(struct mu_runs *runs);

#endif /* MU_NODE_RUNS_H */
