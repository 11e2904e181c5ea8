/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_STATUS_CAUSE_H
#define MU_TOOLS_COMMON_STATUS_CAUSE_H

/* Status cause: moves the consequences of a fault under the problem that is their cause, for
 * display.
 *
 * A cause is a node that is unclean or offline, the lack of quorum, or a group member that stays
 * stopped or blocks its group. Its consequences leave "problems", and these fields are added:
 *
 *   "details"    of a cause: further lines, such as the error of the fence device
 *   "affected"   of a cause: one line that names the top-level resources, or the other group
 *                members, that it affects
 *   "explained"  of a node: its problem reports its fencing;
 *                of a clone instance: a cause accounts for its state
 *
 * Invariant: a problem stays in the list unless its fields identify it as a consequence. Texts are
 * compared only with other fields of the status, to find repetitions. */

#include <jansson.h>
#include <stdbool.h>

#include "base/arena.h"

/* Returns a new reference to the rearranged status, or null if no problem is a cause. */
json_t *mu_status_cause_group(const json_t *status, struct mu_arena *arena);

/* Returns the unfinished fencing of 'node', or null. An unfencing is none. */
const json_t *mu_status_cause_find_fencing(const json_t *status, const char *node);

/* Returns whether an entry of "resources" is managed, and neither blocked nor in an operation. */
bool mu_status_cause_is_controlled(const json_t *resource);

#endif /* MU_TOOLS_COMMON_STATUS_CAUSE_H */
