/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ATTRIBUTE_MARK_H
#define MU_MODEL_ATTRIBUTE_MARK_H

/* Attribute mark: the options of a transient attribute that attrd_updater sets.
 *
 * The options of NAME are the value of the node's attribute MU_ATTRIBUTE_MARK NAME, so they are
 * replicated and cleared like the attribute.
 *
 * Invariant: no mark hides an attribute that the replicas interpret, because the scheduler would
 * then disagree with the safety check. */

#include "base/arena.h"
#include "model/status.h"

#define MU_ATTRIBUTE_MARK "#attrd-"

/* The values are stored. */
enum mu_attribute_kind {
    MU_ATTRIBUTE_PLAIN = 'a',
    MU_ATTRIBUTE_PRIVATE = 'p',     /* Not in the CIB, and unknown to rules. */
    MU_ATTRIBUTE_UTILIZATION = 'u', /* A capacity of the node. */
};

struct mu_attribute_options {
    enum mu_attribute_kind kind;
    int64_t delay_ms; /* The dampening of changes that specify none. */
    const char *set;  /* The id of its set in the CIB; null: the default. */
};

/* Returns the attribute that 'name' is the mark of, or null. */
const char *mu_attribute_mark_get_subject(const char *name);

/* Returns whether the attribute 'name' must be plain. */
bool mu_attribute_mark_is_reserved(const char *name);

/* Convert the value of a mark. A null or invalid value means the defaults. */
struct mu_attribute_options mu_attribute_mark_parse(const char *value);
const char *mu_attribute_mark_format(struct mu_arena *arena,
                                     const struct mu_attribute_options *options);

/* Returns the options of the attribute 'name' of 'node'. */
struct mu_attribute_options mu_attribute_mark_find(const struct mu_status_node *node,
                                                   const char *name);

/* Returns whether 'node' has any mark. */
bool mu_attribute_mark_exists(const struct mu_status_node *node);

/* Removes the private attributes of 'node', and moves capacities to its utilization. Only the
 * marks that name a set remain. */
void mu_attribute_mark_apply(struct mu_arena *arena, struct mu_status_node *node);

#endif /* MU_MODEL_ATTRIBUTE_MARK_H */
