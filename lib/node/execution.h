/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_EXECUTION_H
#define MU_NODE_EXECUTION_H

/* Execution: runs the operations that the replica releases for this node, and repeats
 * the recurring ones.
 *
 * Nothing is launched without a valid lease. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/core.h"
#include "replica/state.h"

enum {
    MU_CORE_DIGEST_SIZE = 33,
};

enum mu_core_exec_kind {
    MU_CORE_EXEC_FLIGHT,
    MU_CORE_EXEC_FENCE,
    MU_CORE_EXEC_RECURRING,
    MU_CORE_EXEC_END, /* A stop that nobody has planned: we were fenced. */
};

/* An agent of ours that is running. */
struct mu_core_exec {
    uint64_t exec_id; /* 0: free. */
    enum mu_core_exec_kind kind;
    uint64_t op_id;   /* 0: its result is of no interest any more. */
    uint32_t attempt;
    struct mu_op_buffer op;
    int64_t again_ms; /* A recurring one: so long until the next run. */
    struct mu_instant began;
    bool is_probe_for_stop; /* A probe runs in place of this stop, which may follow. */
    char params_digest[MU_CORE_DIGEST_SIZE];
};

/* The stops of a node that was fenced and still runs, in rounds. */
struct mu_core_fenced {
    MU_VEC(const char *) active; /* Resources for the next round. */
    size_t round_count;          /* Resources in this round. */
    size_t running_count;        /* Those whose stop has not finished. */
    bool is_to_rejoin;           /* A new daemon follows, also if all stops succeed. */
};

/* A recurring operation that this node repeats. */
struct mu_core_recurring {
    struct mu_op_buffer op; /* An empty resource marks a free entry. */
    struct mu_instant due;
    uint64_t exec_id;           /* Running now, or 0. */
    struct mu_instant reported; /* When a change was last sent. */
    bool is_wanted;             /* Seen in the state in this pass. */
    struct mu_instant rests_until; /* A plan is about to end it; or 0. */
    bool is_to_choose; /* It has not run since a demotion; see no_primary.c. */
};

/* A live move from here that began under a state that is gone. */
struct mu_core_move {
    const char *resource;
    bool is_told; /* To the present one. */
};

/* What an agent was told here and must be told again: the parameters with which
 * a resource was last run, because a removed one must be stopped with them; and
 * what only the plan knew of a recurring operation, for each time it repeats.
 */
struct mu_core_param_cache {
    struct mu_op_buffer op; /* Without name and interval: the resource's parameters. */
    const struct mu_pair *pairs;        /* On the memory arena. */
    uint32_t pairs_count;
};

/* Operations of this node. */
struct mu_core_execution {
    struct mu_arena arena;
    MU_VEC(struct mu_core_exec) execs;
    MU_VEC(struct mu_core_recurring) recurring;
    uint64_t next_exec_id;
    MU_VEC(uint64_t) deferred; /* Flights and fencings that are to begin later. */
    MU_VEC(uint64_t) unheard; /* Live moves of whose release their target has not
                                 said yet that it knows. */
    MU_VEC(uint64_t) arrivals; /* Live migrations to this node that wait for the guard. */
    MU_VEC(struct mu_core_move) moved;
    struct mu_arena memory_arena;
    size_t memory_live; /* Used after what is gone was last forgotten. */
    MU_VEC(struct mu_core_param_cache) memories;
    bool is_fenced;            /* We were, and still run: our work is ended. */
    struct mu_core_fenced fenced;
    bool is_recurring_stale;   /* The state's history may have changed. */
};

/* execution.c: agents of this node. What the lease does not allow yet, or a monitor
 * is in the way of, begins later. */
void mu_execution_launch(struct mu_core *core, uint64_t op_id);
void mu_execution_boot(struct mu_core *core, const struct mu_event_boot *event);
/* The history may have changed, and with it the recurring operations. */
void mu_execution_invalidate(struct mu_core *core);
void mu_execution_fence(struct mu_core *core, uint64_t op_id);
void mu_execution_cancel(struct mu_core *core, uint64_t op_id);
void mu_execution_result(struct mu_core *core,
                         const struct mu_exec_result *event);
/* Brings the monitors of a resource forward: something about it has changed. */
void mu_execution_check(struct mu_core *core, const char *resource);
/* Disowns what is running: the state that asked for it is gone. */
void mu_execution_disown(struct mu_core *core);
/* Says of the live moves to this node that it knows of them. */
void mu_execution_say_moves(struct mu_core *core);
/* 'node_id' has said so of one. */
void mu_execution_hear_move(struct mu_core *core, uint32_t node_id, uint64_t op_id);
/* Gives up moves that have not begun to nodes that are gone. */
void mu_execution_check_moves(struct mu_core *core);
/* Keeps in mind that a live move of 'resource' began here of which no later state
 * knows. */
void mu_execution_note_move(struct mu_core *core, const char *resource);
/* Starts recurring operations that are due. Called after every event. */
void mu_execution_consider(struct mu_core *core);
/* Runs an agent outside any plan; the result goes to mu_fenced_result(). */
void mu_execution_run_unplanned(struct mu_core *core, const char *resource, const char *op_name);
struct mu_instant mu_execution_deadline(const struct mu_core *core);
/* Whether what this node is told to begin may begin now. When it may not because
 * older messages can wait, asks for the word that ends them. */
bool mu_execution_may_begin(struct mu_core *core);
/* Tells whether a launch of work, or the arrival of a live migration, is waiting. */
bool mu_execution_has_waiting_work(const struct mu_core *core);
/* Reports the waiting launches of work as not begun, so that they are planned anew. */
void mu_execution_give_back(struct mu_core *core);

/* fenced.c: stops the resources, or resets the machine, once this node learns that it was
 * fenced. Called after every event. */
void mu_fenced_consider(struct mu_core *core);
void mu_fenced_result(struct mu_core *core, const struct mu_core_exec *exec,
                      const struct mu_exec_result *event);

/* no_primary.c: an instance here is being told something; and whether a monitor is to run
 * before its time because of that. */
void mu_no_primary_hear(struct mu_core *core, const struct mu_pending_op *notify);
bool mu_no_primary_is_due(const struct mu_core *core,
                          const struct mu_core_recurring *recurring);

#endif /* MU_NODE_EXECUTION_H */
