/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_EXECUTION_H
#define MU_NODE_EXECUTION_H

/* Execution: runs the operations that the replica releases for this node and for the remote
 * nodes whose executor it is; see agents.h.
 *
 * Nothing is launched without a valid lease. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/agents.h"
#include "replica/body.h"

/* The stops of a node that was fenced and still runs, in rounds. */
struct mu_core_fenced {
    MU_VEC(const char *) active; /* Resources for the next round. */
    size_t round_count;          /* Resources in this round. */
    size_t running_count;        /* Those whose stop has not finished. */
    bool is_to_rejoin;           /* A new daemon follows, also if all stops succeed. */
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
    struct mu_agents local;
    uint64_t next_exec_id;
    MU_VEC(struct mu_core_move) moved;
    struct mu_arena memory_arena;
    size_t memory_live; /* Used after what is gone was last forgotten. */
    MU_VEC(struct mu_core_param_cache) memories;
    bool is_fenced;            /* We were, and still run: our work is ended. */
    struct mu_core_fenced fenced;
    struct mu_instant extend_due; /* Of the next EXTEND for a deferred fencing; or 0. */
    uint64_t serial; /* Grows whenever the state's history may have changed. */
};

/* execution.c: agents of this node. What the lease does not allow yet, or a monitor
 * is in the way of, begins later. */
void mu_execution_launch(struct mu_core *core, uint64_t op_id);
void mu_execution_boot(struct mu_core *core, const struct mu_event_boot *event);
/* The history may have changed, and with it the recurring operations. */
void mu_execution_invalidate(struct mu_core *core);
void mu_execution_fence(struct mu_core *core, uint64_t op_id);
void mu_execution_cancel(struct mu_core *core, uint32_t node_id, uint64_t op_id);
void mu_execution_result(struct mu_core *core,
                         const struct mu_exec_result *event);
/* Takes a result of a remote node. Returns false if it was not asked for. */
MU_NODISCARD bool mu_execution_done(struct mu_core *core, struct mu_agents *agents,
                                    uint64_t exec_id, struct mu_link_done *done);
/* Launches a live migration that its target has acknowledged. */
void mu_execution_start(struct mu_core *core, struct mu_agents *agents,
                        const struct mu_pending_op *pending);
/* Tells whether a former executor might have started 'pending'. */
bool mu_execution_is_inherited(const struct mu_agents *agents, const struct mu_pending_op *pending);
/* Each sends a result until it is applied. A refused operation is planned anew. */
void mu_execution_report(struct mu_core *core, struct mu_body_result *result);
void mu_execution_refuse(struct mu_core *core, uint64_t op_id);

/* Returns whether the state is recent enough to launch operations from; see node/lease.h. */
bool mu_execution_is_lease_fresh(const struct mu_core *core);
void mu_execution_fail(struct mu_core *core, const struct mu_pending_op *pending,
                       const char *reason);
/* Returns the digests of the parameters that 'done' has run with. */
struct mu_state_parts mu_execution_make_parts(struct mu_core *core,
                                              const struct mu_link_done *done);
/* Disowns what is running: the state that asked for it is gone. */
void mu_execution_disown(struct mu_core *core);
/* Keeps in mind that a live move of 'resource' began here of which no later state
 * knows. */
void mu_execution_note_move(struct mu_core *core, const char *resource);
/* Starts what is due. For this node it is called after every event. */
void mu_execution_consider(struct mu_core *core, struct mu_agents *agents);
/* Runs an agent outside any plan; the result goes to mu_fenced_result(). */
void mu_execution_run_unplanned(struct mu_core *core, const char *resource, const char *op_name);
struct mu_instant mu_execution_deadline(const struct mu_core *core, const struct mu_agents *agents);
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

/* param_cache.c. The key is a recurring operation, or this one for a resource's parameters. */
static inline struct mu_op
mu_param_cache_key(const char *resource)
{
    return (struct mu_op){.resource = resource, .name = ""};
}

void mu_param_cache_put(struct mu_core *core, struct mu_op key, const struct mu_pair *pairs,
                        uint32_t count);
/* Returns a copy that lasts for the step. False, with nothing set, if there is none. */
bool mu_param_cache_get(struct mu_core *core, struct mu_op key, const struct mu_pair **ret_pairs,
                        uint32_t *ret_count);

#endif /* MU_NODE_EXECUTION_H */
