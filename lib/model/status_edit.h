/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_STATUS_EDIT_H
#define MU_MODEL_STATUS_EDIT_H

/* Status edit: applies events to a status.
 *
 * The replicated state and the simulations share this code, so a preview cannot differ from the
 * real result. It determines for both which history entries an operation leaves; the replicated
 * state stores them in its own rows. For fail counts see failcount.h.
 *
 * Invariant: arrays stay sorted by name or id. They are reallocated on 'arena'; names and values
 * are borrowed. */

#include "model/status.h"

/* Returns the attributes with 'attribute' among them; a null value removes it. */
struct mu_pair *mu_status_put_attribute(struct mu_arena *arena, const struct mu_pair *attributes,
                                        uint32_t *count, const struct mu_pair *attribute);

/* Marks 'node' as down and clears its attributes. The caller clears its resource history. */
void mu_status_set_node_down(struct mu_status_node *node);

/* The history entries that a finished operation leaves. */
struct mu_status_mark {
    bool is_expected;     /* The result is the expected one. */
    bool is_newest;       /* It takes the place of its like, see below. */
    bool is_reload;       /* The resource has the parameters of today from now on: it
                             is what it was, promoted or not. */
    bool is_failure;      /* It is the newest failure as well. */
    bool may_stay_locked; /* A resource that waits for this node still does. */
};

/* Classifies 'op' by its task, interval and result. */
struct mu_status_mark mu_status_mark(const struct mu_status_op *op);

/* Removes the entries of the same kind as 'like' from the history of 'resource': failures,
 * non-recurring or recurring operations. With a name, only those of this name and interval. */
void mu_status_remove_ops(struct mu_arena *arena, struct mu_status_resource *resource,
                          const struct mu_status_op *like);

/* Puts 'op' into the history of 'resource', as the newest of its like. */
void mu_status_put_op(struct mu_arena *arena, struct mu_status_resource *resource,
                      const struct mu_status_op *op);

/* Returns the ticket 'id' of 'tickets', which is reallocated. A new ticket is neither granted nor
 * in standby. */
struct mu_status_ticket *mu_status_ensure_ticket(struct mu_arena *arena,
                                                 struct mu_status_ticket **tickets, uint32_t *count,
                                                 const char *id);

/* Applies 'verb': grant, revoke, standby or activate. Returns false for any other value. */
bool mu_status_change_ticket(struct mu_status_ticket *ticket, const char *verb, int64_t now_ms);

/* Returns whether the exit code of a monitor shows that the resource runs. */
bool mu_status_rc_is_running(int32_t rc);

#endif /* MU_MODEL_STATUS_EDIT_H */
