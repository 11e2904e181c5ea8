/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_DISPATCH_H
#define MU_JOB_DISPATCH_H

/* Dispatch: decides which task of a map a free slot runs next, and what its result means.
 *
 * The job of a map has slots, which the cluster places. Its tasks are known only to the client,
 * which numbers them from 0 in input order, and numbers the nodes as it likes.
 *
 * Invariants: a task is in at most one slot. It finishes once, and is released in input order. At
 * most MU_DISPATCH_WINDOW tasks are between those two ends, so memory does not grow. */

#include "base/limits.h"
#include "job/suspect.h"

enum {
    MU_DISPATCH_WINDOW = 1 << 15,
    MU_DISPATCH_SLOTS_MAX = 4096,
};

/* How one run of a task has ended. */
enum mu_dispatch_result {
    MU_DISPATCH_SUCCEEDED,
    MU_DISPATCH_FAILED,
    MU_DISPATCH_NOT_STARTED, /* The node could not execute the command. */
    MU_DISPATCH_LOST,        /* The cluster has recorded the end of its slot. */
    MU_DISPATCH_ABORTED,     /* It has failed, and would fail again. */
};

struct mu_dispatch_task {
    uint16_t failures;
    uint8_t losses;
    uint8_t refusals;
    uint16_t failed_node; /* Counted from 1; 0: none. */
    bool is_finished;
};

struct mu_dispatch_node {
    struct mu_job_tally tally;
    bool has_slots; /* The client sets it. */
    int64_t next_move_ms;
};

/* Starts zeroed, except for the two options. */
struct mu_dispatch {
    uint32_t retries;
    bool is_once;
    uint64_t first; /* The oldest task that is not released. */
    uint64_t next;  /* The first that has never run. */
    uint64_t end;   /* The number of tasks so far; the client adds to it while there is room. */
    int64_t moving_until_ms; /* Repeated runs wait for a slot that is on its way. */
    uint32_t again_count;
    uint64_t again[MU_DISPATCH_WINDOW]; /* Tasks that wait for another run. */
    struct mu_dispatch_task tasks[MU_DISPATCH_WINDOW];
    struct mu_dispatch_node nodes[MU_NODES_COUNT_MAX];
};

bool mu_dispatch_has_room(const struct mu_dispatch *dispatch);

/* Takes a task for a free slot on 'node'. Without 'may_advance', only one that later output waits
 * for. Returns false if there is none. */
bool mu_dispatch_take_task(struct mu_dispatch *dispatch, uint32_t node, bool may_advance,
                           int64_t now_ms, uint64_t *ret_task);

/* Returns whether the task has finished; otherwise it runs again. */
bool mu_dispatch_record_result(struct mu_dispatch *dispatch, uint64_t task, uint32_t node,
                               enum mu_dispatch_result result, int64_t now_ms);

/* Returns whether a slot that has just finished a task on 'node' must ask for another node, because
 * no slot is on one that is known to work. */
bool mu_dispatch_claim_move(struct mu_dispatch *dispatch, uint32_t node, int64_t now_ms);

/* Returns whether task 'first' has finished. The client then prints and releases it. */
bool mu_dispatch_is_first_finished(const struct mu_dispatch *dispatch);
void mu_dispatch_release_first(struct mu_dispatch *dispatch);

/* Returns whether tasks keep failing on 'node', and succeed elsewhere. */
bool mu_dispatch_is_node_broken(const struct mu_dispatch *dispatch, uint32_t node);

#endif /* MU_JOB_DISPATCH_H */
