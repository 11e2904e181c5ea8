/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_UNIT_CONFLICT_H
#define MU_MODEL_UNIT_CONFLICT_H

/* Unit conflict: lists the systemd units that start the same server as an OCF agent.
 *
 * Packages let systemd start their server at boot. When the cluster is to manage it by an agent, it
 * would run on every node. */

/* Returns the units of the agent 'type', a list that ends with null; an empty one
 * when none is known. */
const char *const *mu_unit_conflict_list(const char *type);

#endif /* MU_MODEL_UNIT_CONFLICT_H */
