/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_WANTED_H
#define MU_WHATIF_WANTED_H

/* Wanted: lists the services that the administrator expects to run.
 *
 * All primitives but fence devices, except those that are down on purpose: disabled, unmanaged,
 * without their ticket, or dependent on such a one. */

#include "model/snapshot.h"
#include "sched/plan.h"

/* Returns, indexed like config->resources, the role that at least one instance
 * of each primitive should have: STOPPED, STARTED or PROMOTED. */
const enum mu_role *mu_wanted_roles(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                    const struct mu_plan *plan);

#endif /* MU_WHATIF_WANTED_H */
