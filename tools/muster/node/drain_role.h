/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_DRAIN_ROLE_H
#define MU_TOOLS_MUSTER_DRAIN_ROLE_H

/* Sets the marks of model/drain_mark.h. Call these functions before the change that displaces the
 * roles, so that an interruption leaves no role unprotected. A failure is only a warning. */

#include "model/snapshot.h"
#include "tools/common/cli/tool.h"

/* Marks the role of 'primitive' on 'home'. That requires the right to put 'node' in standby. */
void mu_drain_role_mark_displaced(struct mu_tool *tool, const char *node, const char *primitive,
                                  const char *home);

/* Marks each promoted role that a standby of 'node' displaces; without a snapshot, all in 'status'.
 */
void mu_drain_role_mark_all_displaced(struct mu_tool *tool, const char *node,
                                      const struct mu_snapshot *snapshot, const json_t *status);

/* Warns of each promotable primitive whose stop-before-promote an older member would ignore.
 * 'is_displaced' is as for mu_drain_mark_needs_stop(). */
void mu_drain_role_warn_old_members(struct mu_tool *tool, bool is_displaced);

#endif /* MU_TOOLS_MUSTER_DRAIN_ROLE_H */
