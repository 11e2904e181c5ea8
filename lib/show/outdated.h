/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_OUTDATED_H
#define MU_SHOW_OUTDATED_H

/* Outdated: describes daemons that are too old for this release, which cannot report that
 * themselves.
 *
 * Invariant: an old peer is an error exactly if its node might run resources. */

#include "base/diagnostic.h"
#include "replica/state.h"

/* The daemon on 'node' cannot join this cluster. */
struct mu_diagnostic mu_outdated_describe_peer(const struct mu_state_node *node);

/* This daemon cannot join the cluster of the nodes 'names'. */
struct mu_diagnostic mu_outdated_describe_cluster(const char *names, struct mu_arena *arena);

#endif /* MU_SHOW_OUTDATED_H */
