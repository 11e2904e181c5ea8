/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_ACTION_H
#define MU_SCHED_ACTION_H

/* Action: what may be done, can it be done there, and what must whoever does it
 * know?
 *
 * Actions are made on demand and once only: asking again for the same action
 * returns it, and makes it required if the second asker needs it. Whether an
 * action becomes part of the plan is decided by the orderings. */

#include "sched/state.h"

/* Returns the action 'key' of 'resource' on 'node' (NONE: not placed). With
 * 'is_required' it must happen. */
struct mu_sched_action *mu_action_get(struct mu_sched *sched,
                                      struct mu_sched_resource *resource,
                                      uint64_t key, uint32_t node,
                                      bool is_required);

/* Returns a required probe of 'resource' on 'node', where it has none yet. */
struct mu_sched_action *mu_action_new_probe(struct mu_sched *sched,
                                            struct mu_sched_resource *resource, uint32_t node);

/* Returns a pseudo action of a group or clone. */
struct mu_sched_action *mu_action_get_pseudo(struct mu_sched *sched,
                                             struct mu_sched_resource *resource,
                                             uint64_t key, bool is_required);

/* Returns the pseudo action 'name', which belongs to no resource. */
struct mu_sched_action *mu_action_get_point(struct mu_sched *sched,
                                            const char *name);

/* Returns the action that shuts down or clears something on 'node'; 'verb' is
 * one of the verbs about nodes. 'resource' may be null. */
struct mu_sched_action *mu_action_new(struct mu_sched *sched,
                                      struct mu_sched_resource *resource,
                                      uint64_t key, uint32_t node);

/* Finds an existing action. 'node' NONE: on any node. Null: none. */
struct mu_sched_action *mu_action_find(const struct mu_sched_resource *resource,
                                       uint64_t key, uint32_t node);

/* Finds the next one with the same key after 'action', on any node. */
struct mu_sched_action *
mu_action_find_next(const struct mu_sched_action *action);

/* Marks an action as needed, unless its resource must be left alone. */
void mu_action_require(struct mu_sched_action *action);

/* The stop, start, promote or demote of a primitive. */
struct mu_sched_action *mu_action_of(struct mu_sched *sched,
                                     struct mu_sched_resource *resource,
                                     enum mu_verb verb, uint32_t node,
                                     bool is_required);

/* What 'action' needs before it may run. Only start and promote need more
 * than nothing. */
enum mu_requires mu_action_requires(const struct mu_sched_action *action);

static inline bool
mu_action_has(const struct mu_sched_action *action, uint32_t flags)
{
    return (action->flags & flags) == flags;
}

/* Returns whether 'action', which can be null, is both required and runnable. */
static inline bool
mu_action_will_run(const struct mu_sched_action *action)
{
    return action && !mu_action_has(action, MU_FLAG_OPTIONAL) &&
           mu_action_has(action, MU_FLAG_RUNNABLE);
}

/* Sets and clears MU_FLAG_*. What was concluded about a whole clone from the
 * flags of its parts is concluded again when they change: from propagation on
 * flags are changed by these two only. */
static inline void
mu_action_set(struct mu_sched_action *action, uint32_t flags)
{
    if (!mu_action_has(action, flags)) {
        action->flags |= flags;
        mu_state_note_change(action->resource);
    }
}

static inline void
mu_action_clear(struct mu_sched_action *action, uint32_t flags)
{
    if (action->flags & flags) {
        action->flags &= ~flags;
        mu_state_note_change(action->resource);
    }
}

/* Returns what the action is in the plan's words. */
enum mu_task mu_action_task(const struct mu_sched_action *action);

/* Returns the word for 'verb'. */
const char *mu_action_verb_name(enum mu_verb verb);

/* Returns the verb of what is in flight, by the word for it; or NONE. */
enum mu_verb mu_action_verb_of(const char *task);

/* Returns the verb of members that 'verb' of a group or clone is about: start
 * for both start and running. */
enum mu_verb mu_action_member_verb(enum mu_verb verb);

/* Returns the verb that says that 'verb' is complete: running for start. */
enum mu_verb mu_action_done_verb(enum mu_verb verb);

/* Returns the name of a point of order such as web-group_running_0. */
const char *mu_action_pseudo_name(struct mu_sched *sched,
                                  const struct mu_sched_action *action);

/* Fills timeout, start delay and meta attributes. */
void mu_action_fill(struct mu_sched *sched,
                    const struct mu_sched_action *action,
                    struct mu_action *out);

/* Returns what the operation needs on node 'node' (or MU_STATE_NONE). Must be
 * a configured resource. */
const struct mu_params *
mu_action_params(struct mu_sched *sched,
                 const struct mu_sched_resource *resource, uint32_t node,
                 const char *op_name, int64_t interval_ms);

/* Returns the timeout of an operation on a resource that left the
 * configuration. */
int64_t mu_action_timeout_removed(struct mu_sched *sched,
                                  const struct mu_sched_resource *resource,
                                  const char *op_name, int64_t interval_ms, bool is_advised);

/* Tells whether 'action' is part of the plan. */
bool mu_action_is_in_plan(const struct mu_sched *sched,
                          const struct mu_sched_action *action);

/* Declares 'action', and loops over all that mu_action_find() and mu_action_find_next() return. */
#define MU_ACTION_FOREACH(action, resource, key, node) \
    for (struct mu_sched_action *(action) = mu_action_find(resource, key, node); (action); \
         (action) = mu_action_find_next(action))

#endif /* MU_SCHED_ACTION_H */
