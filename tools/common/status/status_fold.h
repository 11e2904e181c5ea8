/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_STATUS_FOLD_H
#define MU_TOOLS_COMMON_STATUS_FOLD_H

/* Status fold: shortens the status of a cluster with many remote nodes, for display.
 *
 * Nodes, resources and problems that differ only in names and numbers are replaced with one
 * summary. A summary has the fields of its first entry, and these in addition:
 *
 *   "folded"   the number of entries that it stands for
 *   "names"    their names as ranges, if these are too long for the name of the summary
 *   "weight"   resources: the number of primitives, or of replicas, that it stands for
 *   "example"  problems: the subject of the problem whose text is shown
 *
 * Every resource gets "places", its nodes as ranges. The result has "summarized": true.
 *
 * Invariant: entries in different states are never folded together, and members never are. */

#include <jansson.h>
#include <stdbool.h>

#include "base/arena.h"

/* With no more remote nodes, nothing is folded. */
enum { MU_STATUS_FOLD_REMOTE_MAX = 8 };

/* Returns whether an entry of "nodes" is a remote, guest or bundle node. */
bool mu_status_fold_is_remote(const json_t *node);

/* Returns whether an entry of "resources" is as configured, and managed. */
bool mu_status_fold_is_healthy(const json_t *resource);

/* Returns a new reference to the shortened status, or null if the cluster is small enough to
 * be shown as it is. */
json_t *mu_status_fold(const json_t *status, struct mu_arena *arena);

#endif /* MU_TOOLS_COMMON_STATUS_FOLD_H */
