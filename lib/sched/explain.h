/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_EXPLAIN_H
#define MU_SCHED_EXPLAIN_H

/* Explain: records the reasons for the scheduler's decisions, for lib/explain.
 *
 * Reasons are recorded only on request, at the point of each decision. They are numbers and
 * pointers; text is generated only for those that are shown. */

#include "sched/state.h"

/* Notes a reason for 'resource' and all inside it; 'reason->instance' and
 * 'next' need not be set. The reason is copied, not what it points at. */
void mu_explain_add_reason(struct mu_sched *sched, struct mu_sched_resource *resource,
                           const struct mu_plan_reason *reason);

/* A mark to go back to with mu_explain_discard_since(). */
size_t mu_explain_checkpoint(const struct mu_sched *sched);

/* Takes back what was noted for 'resource' and all inside it since 'mark': it
 * was only a try. */
void mu_explain_discard_since(struct mu_sched *sched, const struct mu_sched_resource *resource,
                              size_t mark);

/* Returns a copy of 'scores', one per node, to compare with later, or null when
 * reasons are not asked for. */
int32_t *mu_explain_save_scores(struct mu_sched *sched, const int32_t *scores);

/* Returns scores per node that are still unset, or null when reasons are not asked for. */
int32_t *mu_explain_new_scores(struct mu_sched *sched);

/* Notes 'reason' for 'resource' with what became of 'scores' since 'before'
 * (which is used up, and may be null). Nothing is noted when nothing did. */
void mu_explain_record_score_change(struct mu_sched *sched, struct mu_sched_resource *resource,
                                    int32_t *before, const int32_t *scores,
                                    const struct mu_plan_reason *reason);

/* Notes what decided on the place of 'resource': 'next' is the next best node
 * or MU_STATE_NONE. */
void mu_explain_record_node_choice(struct mu_sched *sched, struct mu_sched_resource *resource,
                                   enum mu_choice choice, uint32_t next);

/* Notes the remote nodes that are unavailable to 'resource' because their connections are placed
 * later, or because they have just become unclean. 'score' is what the caller adds on them. */
void mu_explain_record_unconnected_nodes(struct mu_sched *sched, struct mu_sched_resource *resource,
                                         int32_t score);

/* Sets the cause of an action unless it has one already. 'text' is kept. */
void mu_explain_set_cause(struct mu_sched *sched, struct mu_sched_action *action, const char *text);

/* Notes that the action is needed as parameters are not those any more with
 * which 'op' ran on 'node', unless it has a cause already. */
void mu_explain_blame_param_change(struct mu_sched *sched, struct mu_sched_action *action,
                                   uint32_t node, const struct mu_status_op *op);

/* Notes that the action is needed because of where its resource shall be, or
 * which instances are to be promoted, unless it has a cause already. */
void mu_explain_blame_placement(struct mu_sched *sched, struct mu_sched_action *action);

/* Notes that 'then' is needed because of 'first', by the ordering 'source' (an id, or null:
 * implicit), unless it has a cause already. 'is_before': it comes before 'first'. */
void mu_explain_blame_ordering(struct mu_sched *sched, struct mu_sched_action *then,
                               const struct mu_sched_action *first, const char *source,
                               bool is_before);

/* Notes that 'then' cannot be done because 'first' cannot, by the ordering
 * 'source' (or null), or by the colocation 'source' with 'is_together'. */
void mu_explain_record_blocker(struct mu_sched *sched, struct mu_sched_action *then,
                               const struct mu_sched_action *first, const char *source,
                               bool is_together);

/* Notes that an instance of a clone lost its place: by the ordering 'source' it
 * would have to wait for an instance of 'first' there, and there is none. */
void mu_explain_record_unpaired_instance(struct mu_sched *sched, struct mu_sched_resource *resource,
                                         const struct mu_sched_resource *first, const char *source);

/* Adds a sentence to the plan's warnings; 'text' is kept, not copied. */
void mu_explain_warn(struct mu_sched *sched, const char *text);

#endif /* MU_SCHED_EXPLAIN_H */
