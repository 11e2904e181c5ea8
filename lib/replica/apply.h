/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_APPLY_H
#define MU_REPLICA_APPLY_H

/* Apply: what does an agreed message change?
 *
 * The replicated part of the core. It sees only the state and agreed bytes: no
 * local clock, no local node, no disk. It is total: whatever a message says,
 * it is applied or ignored, the same way everywhere. What follows for a single
 * node (run this agent, store this, answer that client) comes out as outcomes,
 * which each core reads with its own identity in mind. */

#include "base/vec.h"
#include "model/failcount.h"
#include "replica/body.h"
#include "replica/state.h"
#include "replica/trace.h"

enum mu_outcome_type {
    MU_OUTCOME_LAUNCH,     /* Flight 'op_id' was released on 'node_id'. */
    MU_OUTCOME_FENCE,      /* Fencing 'op_id' has a new attempt to run. */
    MU_OUTCOME_CANCEL,     /* The agent of 'op_id' is not wanted any more. */
    MU_OUTCOME_ANSWER,     /* Request 'request' of 'incarnation' is done. */
    MU_OUTCOME_MAY_LEAVE,  /* 'node_id' has nothing left to do here. */
    MU_OUTCOME_NODE_QUERY, /* 'node_id' asks with 'request' what we find. */
    MU_OUTCOME_NODE_REPLY, /* 'text' is what 'node_id' found for our 'request';
                              'index' is our node id. */
    MU_OUTCOME_JOBS_APPLIED, /* Batch number 'index' of the job table; see 'finished'. */
    MU_OUTCOME_LINK,       /* The link, the executor or the lease of the remote node
                              'node_id' has changed, or an attempt to connect is over. */
    MU_OUTCOME_RESERVED,   /* 'node_id' has tentatively promised the epoch 'index'. */
    MU_OUTCOME_READMITTED, /* The member 'node_id' is pending again, without a new view. */
    MU_OUTCOME_TRACE,      /* A line of the story. */
};

struct mu_outcome {
    enum mu_outcome_type type;
    uint32_t node_id;
    uint64_t op_id;
    uint64_t index;
    uint64_t incarnation;
    uint64_t request;
    int error;
    const char *text;     /* On the scratch arena. */
    const char *revision; /* ANSWER to a CONFIG: the new one; or null. */
    uint64_t job;         /* ANSWER to a submission: its id. */
    const struct mu_job_finish *finished; /* JOBS_APPLIED: see job/finish.h; or null. */
    struct mu_trace trace;
};

/* The configuration that was read when it was proposed, so that it need not be read
 * again when it comes into force. It is no part of the state: without it, the text is
 * read. */
struct mu_apply_draft {
    struct mu_arena arena;          /* Holds 'config' or 'part'. */
    const struct mu_config *config; /* Null: there is none. */
    bool has_part;                  /* Only that was read, and differs from 'base'. */
    struct mu_config_part part;
    struct mu_digest base;          /* Of the text that was in force. */
    struct mu_digest digest;        /* Of its text. */
    uint64_t incarnation;           /* Of the request that it belongs to. */
    uint64_t request;
};

struct mu_apply {
    struct mu_state *state;
    struct mu_apply_draft *draft; /* Or null. */
    struct mu_arena *scratch;
    uint32_t sender_id;          /* Node id of the sender. */
    uint64_t sender_incarnation;
    MU_VEC(struct mu_outcome) outcomes;
    struct mu_revision_author forced_by; /* With has_forced_start; on 'scratch'. */
    bool has_forced_start;       /* A user's force-start was applied. */
    bool has_new_probe_set; /* The runner has yet to offer it to all nodes. */
    bool has_full_cleanup;       /* A cleanup of all resources on all nodes was applied. */
};

/* Applies one agreed message other than VIEW and SNAPSHOT; the position moves
 * by one. A body that cannot be decoded changes nothing else. */
void mu_apply_message(struct mu_apply *apply, enum mu_msg_type type,
                      struct mu_span body);

/* Applies an announced view (apply_view.c). */
void mu_apply_view(struct mu_apply *apply, const struct mu_body_view *view);

/* Returns whether 'state', as kept at 'level', has had no complete view since its cold start. */
bool mu_apply_is_unconfirmed(const struct mu_state *state, uint32_t level);

bool mu_apply_is_in_view(const struct mu_body_view *view, uint32_t node_id);
/* Tells whether a view gives a node the new name 'name' from its nodelist. */
bool mu_apply_may_rename(const struct mu_state *state, const char *name);
/* Tells whether the limits let a view add a node from its nodelist. */
bool mu_apply_may_add_voter(const struct mu_state *state);
/* Tells whether a view with 'nodelist' removes 'node'. */
bool mu_apply_is_unlisted(const struct mu_state_node *node, const struct mu_body_node *nodelist,
                          uint32_t count);

/* The parts, one file each (apply_config.c, apply_result.c, ...). */
/* Takes a proposal; the text of 'body' becomes the whole configuration. */
void mu_apply_config(struct mu_apply *apply, struct mu_body_config *body);
/* Accepts or rejects the proposal once enough members have answered. */
void mu_apply_settle_proposal(struct mu_apply *apply);
/* The members have changed while a proposal is being decided. */
void mu_apply_ask_members(struct mu_state *state, bool is_new_epoch);
void mu_apply_stored(struct mu_apply *apply, const struct mu_body_stored *body);
/* Raises the fail count of 'op' on a node. */
void mu_apply_count_failure(struct mu_apply *apply, uint32_t node_id, struct mu_op op);
/* If a stop of 'resource' recovers a replica that has crashed, records that as a failure. */
void mu_apply_count_crash(struct mu_apply *apply, uint32_t node_id, const char *resource);
void mu_apply_result(struct mu_apply *apply, const struct mu_body_result *body);
/* Ends an operation that something else cannot wait for: it has said nothing. A
 * recurring one is repeated by its node. */
void mu_apply_cut_short(struct mu_apply *apply, uint64_t op_id);
/* As mu_apply_result(), unless the sender is not the executor of the operation. */
void mu_apply_reported_result(struct mu_apply *apply, const struct mu_body_result *body);
/* Renews the deadline of a pending operation, if the sender is its executor. */
void mu_apply_extend(struct mu_apply *apply, const struct mu_body_extend *body);
/* Records a changed result of a recurring operation on the node with 'node_id', if the
 * sender is the executor of that node. */
void mu_apply_recurring(struct mu_apply *apply, uint32_t node_id,
                        const struct mu_body_recurring *body);
void mu_apply_request(struct mu_apply *apply,
                      const struct mu_body_request *body);

/* Tells whether the configuration, and what else is stored like it, can be changed
 * now; 'what' begins the sentence that says why not: "the configuration". */
int mu_apply_may_change(const struct mu_state *state, const char *what,
                        struct mu_errbuf *err);

/* Jobs (apply_jobs.c): takes entries; begins to store those that wait when nothing
 * else is being stored; applies a batch that was stored, or tells who asked for what
 * is in it that it cannot be. */
void mu_apply_jobs(struct mu_apply *apply, const struct mu_body_jobs *body);
void mu_apply_jobs_propose(struct mu_apply *apply);

/* Removes the procedures that a member does not support from the state and from waiting entries. */
void mu_apply_procedures_downgrade(struct mu_apply *apply);
void mu_apply_jobs_commit(struct mu_apply *apply,
                          const struct mu_state_proposal *proposal);
void mu_apply_jobs_reject(struct mu_apply *apply,
                          const struct mu_state_proposal *proposal);
/* Removes the options of jobs from the table and from the pending entries. */
void mu_apply_jobs_downgrade(struct mu_apply *apply);
/* Applies a batch to a table that nobody looks at yet. */
void mu_apply_jobs_replay(struct mu_jobs *jobs, struct mu_arena *arena,
                          struct mu_arena *scratch, struct mu_span bytes);
/* Whether a release of feature level 'level' can decode the batch. */
bool mu_apply_jobs_is_readable(struct mu_arena *scratch, struct mu_span bytes, uint32_t level);

/* Once all outdated voters have returned or are down, looks for what they have left on remote nodes.
 * It can add nodes, so only a view and a TICK call it: no caller holds a pointer to a node then. */
void mu_apply_recheck_superseded(struct mu_apply *apply);

/* People may have moved the promoted role; its score goes with it. */
void mu_apply_roles_moved(struct mu_apply *apply);

/* Recounts promises; called whenever members or node states change. */
void mu_apply_completeness(struct mu_apply *apply);
/* Returns whether a voter is neither a member nor known to be down. */
bool mu_apply_has_unfenced_voter(const struct mu_state *state);
/* Tells whether the members could confirm this membership: they are a majority
 * of all nodes; or half of them, and the others are known to be down. Fewer
 * cannot, unless they are forced: a majority without any of them could start from
 * its disks. */
bool mu_apply_may_complete(const struct mu_state *state);
/* Starts 'epoch' within the view: all members have to promise it. */
void mu_apply_epoch_begin(struct mu_state *state, uint64_t epoch);
/* Records that 'user' has confirmed that 'node' is off. */
void mu_apply_confirm(struct mu_apply *apply, struct mu_state_node *node, const char *user);
/* Refuses the sender's proposal whose request number is body->name, if it is open. */
void mu_apply_withdraw(struct mu_apply *apply, const struct mu_body_request *body);

/* Forced operation (apply_force.c). body->value lists the ids of the nodes that are
 * confirmed to be off, each between spaces. */
int mu_apply_force(struct mu_apply *apply, const struct mu_body_request *body,
                   struct mu_errbuf *err);
/* Tells whether every node outside the view is known to be down. */
bool mu_apply_are_others_down(const struct mu_state *state);
/* Tells whether the view may change nothing but the configuration of fencing. */
bool mu_apply_is_fencing_only(const struct mu_state *state);
/* Tells whether 'xml' differs from the configuration in force, and only in fence devices,
 * their locations, the topology, or the properties that tune a fencing. */
bool mu_apply_is_fencing_change(const struct mu_state *state, struct mu_span xml);

/* Says that the scheduler's input has changed: the plan is given up, what is
 * in flight goes on. */
void mu_apply_touch(struct mu_apply *apply);
/* Tells whether a history id is one of the resource at index 'resource', or
 * of one in it. */
bool mu_apply_belongs_to(const struct mu_config *config,
                         const char *history_id, uint32_t resource);

/* Moves 'node' to 'to' and tells the story. */
void mu_apply_node_state(struct mu_apply *apply, struct mu_state_node *node,
                         enum mu_node_state to, const char *why);

/* Turns what is in flight on a lost node into entries of its history: it may
 * have been started. */
void mu_apply_node_lost(struct mu_apply *apply, struct mu_state_node *node);

/* A live move was lost from sight. */
void mu_apply_move_lost(struct mu_state *state,
                        const struct mu_pending_op *flight);

/* What 'node' did last with 'resource' (null: with everything) is about to be
 * replaced or forgotten. What had been moved from it before anything was done on
 * the target is looked for there anew. Returns whether there was any. */
bool mu_apply_moves_doubt(struct mu_state *state,
                          const struct mu_state_node *node,
                          const char *resource);

/* Call it when the result of 'ended', a copy, is recorded for 'node'. The result can show that
 * a live migration from there has ended, or leave open whether it still runs. Returns true if it
 * is that of a probe that came too early, and was discarded. */
bool mu_apply_move_on_result(struct mu_apply *apply, const struct mu_state_node *node,
                             const struct mu_pending_op *ended, const struct mu_body_result *body);

/* The removed operation 'flight' never ran. If it was the only record of an arrival, the resource is
 * probed on its node again. */
void mu_apply_move_not_begun(struct mu_state *state, const struct mu_pending_op *flight);

/* 'node' has spoken of 'resource' (null: of everything, or it never will): live
 * moves of it that were lost from sight are over, and where they went it is
 * looked for anew. */
void mu_apply_moves_end(struct mu_apply *apply,
                        const struct mu_state_node *node,
                        const char *resource);

/* 'node' has ended. What it had not reported on can have migrated from it to a node that was probed
 * before the arrival, so it is probed there again. */
void mu_apply_unreported_moves_end(struct mu_apply *apply, const struct mu_state_node *node);

/* Has the voided probes of 'node' repeated, unless they still run. The node must be reachable. */
void mu_apply_repeat_void_probes(struct mu_apply *apply, const struct mu_state_node *node);

/* Forgets what will be probed anew on a node whose daemon has restarted. */
void mu_apply_node_reset(struct mu_apply *apply, struct mu_state_node *node);

/* Forgets all that is known to have happened on a node. */
void mu_apply_node_forget(struct mu_apply *apply, struct mu_state_node *node);

/* Clears the history and the fail counts of 'node', so that its resources are probed again. */
void mu_apply_node_refresh(struct mu_apply *apply, struct mu_state_node *node);

/* Clears the failures of 'resource' on 'node', so that it is probed again. */
void mu_apply_resource_cleanup(struct mu_apply *apply, struct mu_state_node *node,
                               const char *resource);

/* Adds an outcome; fill in the rest. */
struct mu_outcome *mu_apply_add(struct mu_apply *apply,
                                enum mu_outcome_type type);

/* Adds an answer to a request. */
void mu_apply_answer(struct mu_apply *apply, uint64_t request, int error,
                     const char *text);

/* Adds a line of the story. 'about' may hold resource, node and op_name. */
MU_PRINTF(5, 6)
void mu_apply_trace(struct mu_apply *apply, enum mu_trace_level level,
                    enum mu_topic topic, const struct mu_trace *about,
                    const char *format, ...);

/* Returns the wall clock that the sender of a message read, kept near the
 * cluster's: a failure that a node with a wrong clock reports must be neither
 * expired at once nor remembered for years. */
int64_t mu_apply_bound_wall_ms(const struct mu_apply *apply, int64_t wall_ms);

/* The name of a node for people, also when it is not known. */
const char *mu_apply_node_name(const struct mu_apply *apply, uint32_t node_id);

/* Lets an attribute of 'node' wait for 'body->delay_ms' before it counts, and
 * all that wait under its name with it; forgets one that waits; lets those
 * count whose time has come. See dampen.c. */
void mu_dampen_put(struct mu_state *state, const struct mu_state_node *node,
                   const struct mu_body_request *body);
void mu_dampen_forget(struct mu_state *state, uint32_t node_id,
                      const char *name);
void mu_dampen_tick(struct mu_apply *apply);

#endif /* MU_REPLICA_APPLY_H */
