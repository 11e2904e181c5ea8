/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_EXPLAIN_WHY_H
#define MU_EXPLAIN_WHY_H

/* Why: what was noted while deciding, as sentences for people.
 *
 * It adds no knowledge: everything it says was noted by the planner (see
 * explain.h) or is in the snapshot that was planned for. A sentence begins
 * with a small letter and has no full stop: others put it into theirs. It is
 * one line. A long one is a list of steps separated by "; ", the root cause
 * first; mu_steps_split_next() splits it for display. */

#include "sched/plan.h"

/* What sentences are made from. */
struct mu_why {
    struct mu_arena *arena; /* Where they live. */
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan; /* Made by mu_annotate_plan(). */
};

/* A list of reasons that concern an instance on a node. */
struct mu_why_reasons {
    const struct mu_plan_reason **items;
    uint32_t count;
};

enum { MU_WHY_REMEDIES_MAX = 4 };

/* Alternative remedies, most of them commands; none if nothing is known. */
struct mu_why_remedies {
    const char *items[MU_WHY_REMEDIES_MAX];
    uint32_t count;
    bool is_cleanup; /* The first clears a failure, whose cause must be fixed before. */
};

/* Returns a list of 'remedy', or an empty list for null. */
struct mu_why_remedies mu_why_single(const char *remedy);

/* Returns the cleanup of 'resource' on 'node'; "" means all nodes. */
struct mu_why_remedies mu_why_cleanup(const struct mu_why *why, const char *resource,
                                      const char *node);

/* Returns the alternatives as one line, or null. */
const char *mu_why_join(const struct mu_why *why, struct mu_why_remedies remedies);

/* Returns the part of '*rest' to show on the first line, and advances '*rest'
 * like mu_steps_split_next(): all of a short sentence, or the root cause of a long one. */
const char *mu_why_first_line(struct mu_arena *arena, const char **rest);

/* Returns 'text', which is about the resource 'id', with the resource named:
 * "its start timed out" becomes "db's start timed out". */
const char *mu_why_named(const struct mu_why *why, const char *id,
                         const char *text);

/* Returns 'text', which is about 'node', with the node named: "n1 is in
 * standby", "on n1, location ban forbids it". */
const char *mu_why_on_node(const struct mu_why *why, uint32_t node,
                           const char *text);

/* Returns the index of the instance 'id' in the plan, or MU_PLAN_NONE. */
uint32_t mu_why_find(const struct mu_plan *plan, const char *id);

/* Returns what decided on the place of 'instance', and where it would be
 * otherwise: "runs on n1 because ...; not on n2: ...; next choice: n3 (score
 * 50)". */
const char *mu_why_instance(const struct mu_why *why, uint32_t instance);

/* Tells whether the cause of 'action' is that its 'instance' moves to another node. */
bool mu_why_is_for_move(const struct mu_why *why, uint32_t instance,
                        const struct mu_action *action);

/* Returns why 'instance' goes to where it shall be: "it moves from n1 to n2
 * because ...", or with 'is_promotion' why it is promoted or not. */
const char *mu_why_place(const struct mu_why *why, uint32_t instance,
                         bool is_promotion);

/* Returns why 'instance' is promoted, or why it is not while others are. */
const char *mu_why_promotion(const struct mu_why *why, uint32_t instance);

/* Returns what keeps 'instance' from all nodes alike, or null. */
const char *mu_why_everywhere(const struct mu_why *why, uint32_t instance);

/* Returns what keeps 'instance', or part of it, from running anywhere, or with
 * 'is_promotion' from being promoted, at the end of all colocations that lead
 * there: "db's target-role is Stopped". The resource is named unless it is
 * 'subject'. Null when it runs, or when no one thing is to blame. */
const char *mu_why_root(const struct mu_why *why, uint32_t instance,
                        bool is_promotion, uint32_t subject);

/* Returns the command that lifts that root cause or explains it. */
const char *mu_why_root_remedy(const struct mu_why *why, uint32_t instance);

/* Where the target-role of an instance is set. */
struct mu_why_role {
    const char *text;     /* "the target-role of g is Stopped". */
    const char *resource; /* The resource to start. */
    bool is_inherited;    /* 'text' names a group, a clone or rsc_defaults. */
};

/* Finds where 'instance' has the target-role 'role' from. */
struct mu_why_role mu_why_target_role(const struct mu_why *why,
                                      uint32_t instance, enum mu_role role);

/* Returns the primitive inside 'instance', or itself, that is in question: the
 * first that runs nowhere, or else the last. */
uint32_t mu_why_part(const struct mu_why *why, uint32_t instance);

/* Returns which parameter of the primitive at 'resource' of the configuration
 * is not what it was when 'op' ran on 'node': "its parameter port was changed
 * from 80 to 81"; or which ones may be, as far as that can be known. */
const char *mu_why_changed(const struct mu_why *why, uint32_t resource,
                           uint32_t node, const struct mu_status_op *op);

/* Returns why 'instance' runs nowhere, or is not where or what it shall be;
 * null when it is. */
const char *mu_why_stopped(const struct mu_why *why, uint32_t instance);

/* Returns where and when a stopped instance is retried, or an empty string. */
const char *mu_why_retry(const struct mu_why *why, uint32_t instance);

/* Returns what has to be done so that 'instance' can run on 'node' (or
 * anywhere, with MU_PLAN_NONE). */
struct mu_why_remedies mu_why_remedy(const struct mu_why *why, uint32_t instance,
                                     uint32_t node);

/* Returns why 'instance' cannot run on 'node', or null when it can. */
const char *mu_why_not(const struct mu_why *why, uint32_t instance,
                       uint32_t node);

/* Lists what counted for 'instance' on 'node' (MU_PLAN_NONE: about all
 * nodes), in the order in which it did. */
void mu_why_list(const struct mu_why *why, uint32_t instance, uint32_t node,
                 struct mu_why_reasons *ret_reasons);

/* Returns what 'reason' adds on 'node'; 0 when it says nothing there. */
int32_t mu_why_score(const struct mu_plan_reason *reason, uint32_t node);

/* Returns the instance of a clone that 'instance' is, or is part of. */
uint32_t mu_why_whole(const struct mu_why *why, uint32_t instance);

/* Returns the word for a kind of reason, for programs: "location". */
const char *mu_why_kind(enum mu_reason_kind kind);

/* Returns the sentence for 'reason' on 'node': "location ban-web-n2 forbids
 * it". */
const char *mu_why_reason(const struct mu_why *why,
                          const struct mu_plan_reason *reason, uint32_t node);

/* Returns what lifts 'reason', which is about 'instance', on 'node'; nothing
 * when that is not in anybody's hands. */
struct mu_why_remedies mu_why_lift(const struct mu_why *why,
                                   const struct mu_plan_reason *reason, uint32_t instance,
                                   uint32_t node);

/* Returns the newest failure that is known of 'instance' on 'node', or null. */
const struct mu_status_op *mu_why_failure(const struct mu_why *why,
                                          uint32_t instance, uint32_t node);

/* Returns why 'instance', which is not managed, is left as it is: "its stop
 * timed out, and n1 cannot be fenced", "n1 is in maintenance". */
const char *mu_why_kept(const struct mu_why *why, uint32_t instance);

/* Returns what has to be done so that it is not left alone any more. */
struct mu_why_remedies mu_why_release(const struct mu_why *why, uint32_t instance);

/* Returns why the node can run nothing before the plan is carried out: "the
 * node is in standby"; or null. */
const char *mu_why_node(const struct mu_why *why, uint32_t node);

/* Returns whether a remote node that might run resources has not been connected since the
 * cluster started. */
bool mu_why_has_unseen_remote(const struct mu_status *status);

/* Returns why a resource without a record might be running just after the cluster has started, or
 * null. */
const char *mu_why_unseen(const struct mu_snapshot *snapshot);

/* Returns whether 'before' is recorded nowhere, but is of a kind to which that applies. */
bool mu_why_might_run_unseen(const struct mu_config *config,
                             const struct mu_plan_placement *before);

/* Which actions others wait for. */
struct mu_why_waits {
    const struct mu_why *why;
    uint32_t *seen; /* Per action: the mark of the search that met it. */
    uint32_t mark;
};

/* Prepares to look for them; 'why' is borrowed. */
struct mu_why_waits mu_why_waits_look(const struct mu_why *why);

/* Returns what 'action' of the plan waits for, and why: "stop db on n1 (order
 * db-first), fence n2"; null when for nothing. Unless 'is_full' without
 * steps of the same resource in the same place, and its probes. */
const char *mu_why_wait(struct mu_why_waits *waits, uint32_t action,
                        bool is_full);

/* The same for an action that takes a healthy service down later than it could:
 * "fence n2 (keeps running until then)"; null for all others. */
const char *mu_why_spared(struct mu_why_waits *waits, uint32_t action);

/* Returns what people call 'action' of the plan: "stop db on n1". */
const char *mu_why_action(const struct mu_why *why, uint32_t action);

#endif /* MU_EXPLAIN_WHY_H */
