/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_INSTANCE_H
#define MU_SCHED_INSTANCE_H

/* Instance: which one of a clone is meant?
 *
 * The first to be placed, the partner of another clone's instance (on the same
 * node, or on the best node that has one), or those that a colocation with the
 * clone is about. */

#include "sched/state.h"

/* Sorts the instances by number. */
void mu_instance_sort_by_number(struct mu_sched_resource *clone);

/* Sorts the instances in the order in which they are placed. */
void mu_instance_sort(struct mu_sched *sched, struct mu_sched_resource *clone);

/* Compares two instances, for whose promotion speak 'promotions': negative, 'a'
 * comes first. 'sched' may be used for scratch memory. */
int mu_instance_cmp(struct mu_sched *sched, const struct mu_sched_resource *a,
                    const struct mu_sched_resource *b,
                    const int32_t promotions[2]);

/* Returns the one node that an instance is assigned to, or NONE. */
uint32_t mu_instance_node_of(const struct mu_sched_resource *instance);

/* Returns the instance of 'clone' that goes with 'resource' on its node, in
 * 'role' (UNKNOWN: any); null if there is none. */
struct mu_sched_resource *mu_instance_find_partner(
    struct mu_sched *sched, const struct mu_sched_resource *resource,
    struct mu_sched_resource *clone, enum mu_role role, bool is_current);

/* The same for a colocation, in which what is inside a bundle counts as being on its host. */
struct mu_sched_resource *mu_instance_find_colocated(struct mu_sched *sched,
                                                     const struct mu_sched_resource *resource,
                                                     struct mu_sched_resource *clone,
                                                     enum mu_role role);

/* Returns a mandatory colocation with a bundle that forbids to promote 'instance' where it is
 * placed, or null. Scores cannot tell: they only favor the instance beside the right replica. */
const struct mu_colocation *mu_instance_find_unmet(struct mu_sched *sched,
                                                   const struct mu_sched_resource *instance);

/* Binds 'dependent' to the instances of the clone or bundle 'primary'. Returns what that
 * adds to what speaks for its promotion. */
int32_t mu_instance_colocate(struct mu_sched *sched,
                             struct mu_sched_resource *dependent,
                             struct mu_sched_resource *primary,
                             const struct mu_colocation *colocation);

#endif /* MU_SCHED_INSTANCE_H */
