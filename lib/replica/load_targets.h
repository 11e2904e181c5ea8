/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_LOAD_TARGETS_H
#define MU_REPLICA_LOAD_TARGETS_H

/* Load targets: derives from the state which resources a node has to measure. */

#include "load/target.h"
#include "replica/state.h"

/* Describes one resource. The result borrows nothing. */
struct mu_load_target mu_load_target_make(const struct mu_config *config, const char *id,
                                          struct mu_arena *arena);

/* Lists the resources that are active on a node. The result borrows nothing. */
struct mu_load_targets mu_load_targets_list(const struct mu_state *state, uint32_t node_id,
                                            struct mu_arena *arena);

/* Returns a checksum of what that list is made of. */
uint64_t mu_load_targets_checksum(const struct mu_state *state, uint32_t node_id);

#endif /* MU_REPLICA_LOAD_TARGETS_H */
