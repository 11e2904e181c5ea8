/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_STATUS_EDIT_H
#define MU_MODEL_STATUS_EDIT_H

/* Status edit: what is different once something has happened?
 *
 * The parts of a status that the replicated state and every "what if" share, and
 * how they change: so a preview cannot differ from what it foretells. Which entries
 * of a history an operation leaves is decided here for both; the replicated state
 * keeps them in rows of its own. What is counted of a failure is in failcount.h.
 *
 * Invariant: what was sorted by name or id stays so. Arrays are made anew on
 * 'arena'; names and values are borrowed. */

#include "model/status.h"

/* Returns the attributes with 'attribute' among them; a null value removes it. */
struct mu_pair *mu_status_put_attribute(struct mu_arena *arena,
                                        const struct mu_pair *attributes,
                                        uint32_t *count,
                                        const struct mu_pair *attribute);

/* 'node' is known to be down. Its attributes are gone; what is known of resources on
 * it is the caller's to forget. */
void mu_status_set_node_down(struct mu_status_node *node);

/* What an operation that has ended leaves behind. */
struct mu_status_mark {
    bool is_expected;      /* It came out as it should. */
    bool is_newest;        /* It takes the place of its like, see below. */
    bool is_reload;        /* The resource has the parameters of today from now on: it
                              is what it was, promoted or not. */
    bool is_failure;       /* It is the newest failure as well. */
    bool may_stay_locked;  /* A resource that waits for this node still does. */
};

/* Judges by task, interval and result of 'op'. */
struct mu_status_mark mu_status_mark(const struct mu_status_op *op);

/* Forgets the like of 'like' in the history of 'resource': failures, or all without
 * an interval, or all with one; with a name only those of this name and interval. */
void mu_status_remove_ops(struct mu_arena *arena, struct mu_status_resource *resource,
                          const struct mu_status_op *like);

/* Puts 'op' into the history of 'resource', as the newest of its like. */
void mu_status_put_op(struct mu_arena *arena, struct mu_status_resource *resource,
                      const struct mu_status_op *op);

/* Returns the ticket 'id' of 'tickets', which is an array made anew; one that
 * nobody has seen yet is neither granted nor in standby. */
struct mu_status_ticket *mu_status_get_ticket(struct mu_arena *arena,
                                              struct mu_status_ticket **tickets,
                                              uint32_t *count, const char *id);

/* Does what 'verb' says: grant, revoke, standby or activate. Returns false for
 * any other word. */
bool mu_status_change_ticket(struct mu_status_ticket *ticket, const char *verb,
                            int64_t now_ms);

#endif /* MU_MODEL_STATUS_EDIT_H */
