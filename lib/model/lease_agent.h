/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_LEASE_AGENT_H
#define MU_MODEL_LEASE_AGENT_H

/* Lease agent: the metadata and the parameters of the built-in lease devices.
 *
 * They accept the parameters of the agents that they replace, so that an imported
 * configuration stays valid. Each parameter is obeyed, or has a reason why it is not. */

#include "base/arena.h"
#include "model/lease.h"

/* Returns the metadata of 'type' as XML on 'arena'; null if it is no lease device. */
char *mu_lease_agent_metadata(struct mu_arena *arena, const char *type);

/* Returns why the parameter 'name' with 'value' has no effect on self-fencing, and what to do
 * instead. Null if it is obeyed, or unknown. */
const char *mu_lease_agent_validate(const char *name, const char *value);

#endif /* MU_MODEL_LEASE_AGENT_H */
