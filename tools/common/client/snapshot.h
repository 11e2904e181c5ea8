/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_SNAPSHOT_H
#define MU_TOOLS_COMMON_SNAPSHOT_H

/* Snapshot: what the scheduler would see, for commands that only look.
 *
 * Of the cluster, of a file (--file, CIB_file), or of a draft with the
 * cluster's status. */

#include "base/attr.h"
#include "base/span.h"
#include "model/snapshot.h"
#include "tools/common/cli/tool.h"

struct mu_doc;
struct mu_plan;
struct mu_review_outcome;
struct mu_state;

/* Warns that the state of nodes and resources is unknown, if ACLs hide the status of the
 * CIB that was read. */
void mu_snapshot_warn_hidden(const struct mu_tool *tool);

/* Refuses to plan from a CIB whose status ACLs hide: every resource would appear to be
 * stopped. Pacemaker's commands keep their output and exit code, and only warn. Returns
 * an exit code. The functions below that read a CIB call it. */
MU_NODISCARD int mu_snapshot_require_status(const struct mu_tool *tool);

/* Gets it onto the tool's arena. Returns an exit code, and says itself what is
 * wrong. */
MU_NODISCARD int mu_snapshot_get(struct mu_tool *tool,
                                 const struct mu_snapshot **ret_snapshot);

/* Gets the state that the cluster has now, to try something out on it, and the id
 * of the node that coordinates. */
MU_NODISCARD int mu_snapshot_get_state(struct mu_tool *tool,
                                       struct mu_state **ret_state,
                                       uint32_t *ret_coordinator);

/* The same at once and without a word: null when the daemon does not show its
 * state within 'timeout_ms'. Returns the snapshot of '*ret_state'. */
const struct mu_snapshot *mu_snapshot_try(struct mu_tool *tool,
                                          int64_t timeout_ms,
                                          struct mu_state **ret_state,
                                          uint32_t *ret_coordinator);

/* Returns whether 'node', of which no fencing is recorded, is down by a confirmation. */
bool mu_snapshot_is_confirmed_off(struct mu_tool *tool, const char *node);

/* As mu_snapshot_get(), and plans for it, with reasons. When parameters were changed,
 * earlier configurations are looked at, where these are known. */
MU_NODISCARD int mu_snapshot_plan(struct mu_tool *tool,
                                  const struct mu_snapshot **ret_snapshot,
                                  const struct mu_plan **ret_plan);

/* Gets what the scheduler would see if the configuration of 'cib' were in force: the
 * cluster's own state, to which this change is made; else what 'cib' says. Returns an
 * exit code. */
MU_NODISCARD int mu_snapshot_foretell(struct mu_tool *tool, const struct mu_doc *cib,
                                      struct mu_snapshot **ret_snapshot);

/* As mu_snapshot_foretell(), but gets the whole outcome, of which that snapshot is 'after'. */
MU_NODISCARD int mu_snapshot_get_outcome(struct mu_tool *tool, const struct mu_doc *cib,
                                         struct mu_review_outcome *ret_outcome);

/* Returns why the membership of the cluster, such as a lack of quorum, would refuse the
 * new <configuration>. Returns null unless that is certain. */
const char *mu_snapshot_find_refusal(struct mu_tool *tool, struct mu_span configuration);

/* Waits while a partition with quorum refuses changes because a lost node is not fenced yet. */
void mu_snapshot_await_fencing(const struct mu_tool *tool, int64_t timeout_ms);

/* Plans for 'snapshot', with reasons; 'before' is the <cib> that was in force
 * before. It is read only when parameters were changed. */
const struct mu_plan *mu_snapshot_plan_change(struct mu_tool *tool,
                                              struct mu_snapshot *snapshot,
                                              struct mu_span before);

#endif /* MU_TOOLS_COMMON_SNAPSHOT_H */
