/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_RUNNER_H
#define MU_REPLICA_RUNNER_H

/* Runner: which actions of the plan may go now?
 *
 * Part of apply: every replica releases the same actions at the same position.
 * An action goes when all it waits for have succeeded, when its node's limit
 * allows it, and when the safety kernel has no objection; if it has, that action
 * and what follows it are held, and nothing else. Giving a plan up never touches
 * what is in flight. */

#include "replica/apply.h"

/* Replaces the plan by 'body' and releases what may go. Actions in flight keep
 * their operation; an operation that has ended meanwhile counts as done. */
void mu_runner_install(struct mu_apply *apply,
                       const struct mu_body_decide *body);

/* Gives the plan up: nothing more of it is released. */
void mu_runner_drop(struct mu_apply *apply);

/* Records that 'action' of the current plan has succeeded or failed, and goes
 * on. A failure gives the plan up unless the action may fail. MU_PLAN_NONE is
 * accepted: the plan that knew the action is gone. */
void mu_runner_end(struct mu_apply *apply, uint32_t action, bool is_success);

/* The same for the action of 'op', which can be one probe of a set. */
void mu_runner_end_op(struct mu_apply *apply, const struct mu_pending_op *op, bool is_success);

/* Lets a node go that has nothing left to do here, and tells it so; false with the
 * reason if it still has. */
bool mu_runner_let_leave(struct mu_apply *apply, struct mu_state_node *node,
                         struct mu_errbuf *err);

/* Releases what a limit has held back and holds back no more. */
void mu_runner_advance(struct mu_apply *apply);

/* A remote node is connected again: its pending operations get their full time anew. */
void mu_runner_resume(struct mu_state *state, const struct mu_state_node *node);

/* Starts an operation outside the plan. 'like' is a copy of one that has ended. */
void mu_runner_launch_unplanned(struct mu_apply *apply, const struct mu_pending_op *like);

/* Returns whether the plan was dropped, or was made for an earlier state. */
bool mu_runner_is_outdated(const struct mu_state *state);

/* Tells whether the plan has 'task' for 'resource' and has not finished it, or is outdated.
 * MU_TASK_MONITOR stands for a probe. */
bool mu_runner_may_plan(const struct mu_state *state, const char *resource, enum mu_task task);

/* Ends operations whose node owes a result for too long. */
void mu_runner_tick(struct mu_apply *apply);

/* Returns the earliest cluster time at which mu_runner_tick() has work, or
 * INT64_MAX. */
int64_t mu_runner_deadline(const struct mu_state *state);

/* Returns for how long an operation has been under way. */
int64_t mu_runner_age_ms(const struct mu_state *state,
                         const struct mu_pending_op *flight);

/* Returns for how long what comes next for an instance waits for a run of its
 * monitor: short enough for the result to come in time all the same. */
int64_t mu_runner_patience_ms(const struct mu_state *state);

/* Returns whether a notification of 'resource' waits until its running monitor has finished. It
 * does, unless the plan cancels the monitor anyway to stop the instance or to change its role. */
bool mu_runner_spares_monitor(const struct mu_state *state, uint32_t node_id, const char *resource);

/* Gives an operation its timeout again, from now. */
void mu_runner_extend(const struct mu_state *state, struct mu_pending_op *pending);

/* True when every action of the current plan has ended well. */
bool mu_runner_is_finished(const struct mu_state *state);

/* True when the safety kernel holds an action of the current plan: what it
 * objects to may have ended meanwhile, so the plan is to be made again. */
bool mu_runner_is_held(const struct mu_state *state);

#endif /* MU_REPLICA_RUNNER_H */
