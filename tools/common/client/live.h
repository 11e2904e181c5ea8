/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LIVE_H
#define MU_TOOLS_COMMON_LIVE_H

/* Live: questions about the running cluster that several commands ask.
 *
 * Answers come from the daemon's status as JSON (see muster(8), STATUS). */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/common/cli/tool.h"

/* Asks for the status; a new reference on MU_TOOL_OK. Returns an exit code. */
MU_NODISCARD int mu_live_status(struct mu_tool *tool, json_t **ret_status);

/* Return the entry of the status called that, or null; null for null. */
const json_t *mu_live_resource(const json_t *status, const char *id);
const json_t *mu_live_node(const json_t *status, const char *name);

/* Tells whether an entry of the status is 'id', an instance of it, or in it;
 * null is not. */
bool mu_live_is_below(const json_t *status, const json_t *resource,
                      const char *id);

/* Tells whether the primitive 'resource' is stopped on purpose: it is disabled, or follows a
 * disabled member of its group. */
bool mu_live_is_disabled(const json_t *status, const json_t *resource);

/* Where the resource 'id' is active: names with ", " between them, on the
 * tool's arena; "" when nowhere. */
const char *mu_live_places(struct mu_tool *tool, const json_t *status,
                           const char *id);

/* Tells whether the node 'name' is in 'names', a result of mu_live_places(). */
bool mu_live_has_place(const char *names, const char *name);

/* Why the resource 'id' is not as wanted, in the words of a problem or of the
 * planner; null when nothing is known. Borrowed from 'status'. */
const char *mu_live_reason(const json_t *status, const char *id);

/* Tells whether an intention of that kind ("move", "restart") is under way for
 * the resource 'id' or what it is in. */
bool mu_live_is_intended(const json_t *status, const char *kind,
                         const char *id);

/* Reports that the lost quorum prevents the 'action' on the resource 'id'. Without quorum no change
 * applies, so a forecast cannot give that reason. Returns an exit code. */
MU_NODISCARD int mu_live_fail_without_quorum(struct mu_tool *tool, const char *action,
                                             const char *id);

/* Returns what is left of --timeout, which counts from the start of the command; without that
 * option, 'default_ms'. */
int64_t mu_live_time_left_ms(const struct mu_tool *tool, int64_t default_ms);

/* A command that has waited this long reports what it is waiting for. */
enum { MU_LIVE_SILENCE_MS = 5000 };

/* Prints what the cluster is waiting for, once per command. If 'status' does not show that, it
 * prints 'otherwise', unless that is null. It also warns once if a fencing is failing.
 * Pacemaker's commands print nothing. */
void mu_live_announce_wait(struct mu_tool *tool, const json_t *status, const char *otherwise);

/* Judges a status while mu_live_wait() waits: true when it is enough. */
typedef bool mu_live_enough(const json_t *status, void *context);

/* Waits until 'is_enough' is true of the status, at most 'timeout_ms'.
 * '*ret_status' is the newest one, a new reference on MU_TOOL_OK and when the
 * time is over; '*ret_is_enough' tells which. Returns an exit code. */
MU_NODISCARD int mu_live_wait(struct mu_tool *tool, int64_t timeout_ms,
                              mu_live_enough *is_enough, void *context,
                              json_t **ret_status, bool *ret_is_enough);

/* Returns the kind of the entries below 'id' whose nodes tell where it runs: a bundle is on the
 * hosts of its replicas, not on the nodes inside them. */
const char *mu_live_placed_kind(const json_t *status, const char *id);

#endif /* MU_TOOLS_COMMON_LIVE_H */
