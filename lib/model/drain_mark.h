/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_DRAIN_MARK_H
#define MU_MODEL_DRAIN_MARK_H

/* The transient attributes that decide whether a former primary must stop before a promotion
 * (sched/switchover.h). A mark counts if any node has it. */

#include "model/params.h"

/* A drain, a live drill or a cluster update has displaced a promoted role, which can return at any
 * later time. The name ends with the ID of the primitive; the value is the node that had the role.
 */
#define MU_DRAIN_MARK "#drained-"

/* An instance was demoted and has not stopped since. A probe erases that from the history. */
#define MU_DRAIN_MARK_DEMOTED "#demoted-"

/* Returns the full name of that mark. */
const char *mu_drain_mark_demoted_attribute_name(struct mu_arena *arena, const char *primitive,
                                                 const char *node);

/* The last operation of an instance is a demotion, but another instance was promoted after it. The
 * name ends with the history ID. This mark is derived, and counts only on the node that has it. */
#define MU_DRAIN_MARK_REPLACED "#replaced-"

/* Returns stop-before-promote of a primitive. It is unknown whether a demotion stops writes, so the
 * default is true if 'is_displaced': during an update, or with MU_DRAIN_MARK. */
bool mu_drain_mark_needs_stop(const struct mu_params_context *context, bool is_displaced);

#endif /* MU_MODEL_DRAIN_MARK_H */
