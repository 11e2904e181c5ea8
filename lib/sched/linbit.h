/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_LINBIT_H
#define MU_SCHED_LINBIT_H

/* LINBIT: infers the state of a DRBD copy for replication.h. ocf:linbit:drbd reports only a
 * promotion score, and its fence-peer handler only a constraint.
 *
 * Invariant: a copy in doubt is not current. The score cannot tell a resynchronization from a
 * failed disk, so no copy is expected to recover by itself. */

#include "base/arena.h"
#include "model/params.h"

bool mu_linbit_is_agent(const struct mu_config_resource *resource);

/* Returns whether 'primitive' has LINBIT's agent, and its handler has not banned the peer yet. */
bool mu_linbit_may_freeze(const struct mu_config *config, uint32_t primitive);

struct mu_linbit_instance {
    struct mu_params_context context;
    int32_t score;
    bool is_promoted;
    bool has_primary; /* An instance of the clone is promoted. */
    bool is_pair;     /* The clone has at most two instances. */
};

/* Returns why the copy of the instance is not current, with the remedy; or null. */
const char *mu_linbit_find_problem(struct mu_arena *arena,
                                   const struct mu_linbit_instance *instance);

#endif /* MU_SCHED_LINBIT_H */
