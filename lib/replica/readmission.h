/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_READMISSION_H
#define MU_REPLICA_READMISSION_H

/* Readmission: cancels the fencing of reachable nodes when fencing is disabled.
 *
 * Without fencing, an unclean node counts as off. A node that is to be fenced for a failed stop or
 * on request is evidently not off, so it joins again and is probed, as after a restart of its
 * daemon.
 *
 * Invariant: no plan sees such a node as unclean while fencing is disabled. */

#include "replica/apply.h"

/* Call it whenever the options might have changed. */
void mu_readmission_apply(struct mu_apply *apply);

#endif /* MU_REPLICA_READMISSION_H */
