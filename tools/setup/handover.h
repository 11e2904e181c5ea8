/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_HANDOVER_H
#define MU_TOOLS_SETUP_HANDOVER_H

/* Handover: passes a configuration from one cluster manager to another.
 *
 * The cluster is in maintenance meanwhile, by a property set with an id of
 * ours, the mark. Transient attributes would be lost with the old manager, so
 * they are saved in the configuration. Every step can be repeated.
 *
 * Invariant: a manager that has the mark, or no configuration, can be stopped
 * and started without an effect on any service. */

#include <stdbool.h>

#include "adopt/review.h"
#include "base/attr.h"
#include "doc/doc.h"
#include "tools/common/cli/tool.h"
#include "tools/common/host/adoption.h"
#include "tools/setup/manager.h"

/* Returns whether a handover has started in 'cib'. */
bool mu_handover_is_in_progress(const struct mu_doc *cib);

/* Returns whether the mark in 'cib' still enables maintenance mode, which a user
 * can turn off without removing the mark. */
bool mu_handover_is_in_maintenance(const struct mu_doc *cib);

/* Returns whether 'cib' has only what a manager writes by itself. */
bool mu_handover_is_unconfigured(const struct mu_doc *cib);

/* Writes 'cib' to 'path' in MU_HANDOVER_DIRECTORY. Returns an exit code. */
MU_NODISCARD int mu_handover_save_cib(struct mu_tool *tool, const struct mu_doc *cib,
                                      const char *path);

/* Checks that 'to' would accept 'cib' and, unless --force is given, leave all
 * services alone. In a handover that is in progress, checks only Pacemaker's
 * schema. Changes nothing. Returns an exit code. */
MU_NODISCARD int mu_handover_check(struct mu_tool *tool, const struct mu_setup_manager *to,
                                   const struct mu_doc *cib);

/* Puts 'from', whose CIB is 'cib', into maintenance. Returns an exit code. */
MU_NODISCARD int mu_handover_enter_maintenance(struct mu_tool *tool,
                                               const struct mu_setup_manager *from,
                                               const struct mu_doc *cib);

/* Gives 'to' what it lacks of 'saved' (null: nothing was saved): transient
 * attributes, tickets and the configuration. Returns an exit code. */
MU_NODISCARD int mu_handover_load_saved_cib(struct mu_tool *tool, const struct mu_setup_manager *to,
                                            const struct mu_doc *saved);

/* Checks that 'to' would leave all services alone after the maintenance.
 * Returns an exit code. */
MU_NODISCARD int mu_handover_check_final_plan(struct mu_tool *tool,
                                              const struct mu_setup_manager *to);

/* Gives 'to' a short time to finish its probes. */
void mu_handover_wait_probes(struct mu_tool *tool, const struct mu_setup_manager *to);

/* Removes the mark, which ends the maintenance. Returns an exit code. */
MU_NODISCARD int mu_handover_leave_maintenance(struct mu_tool *tool,
                                               const struct mu_setup_manager *to);

/* Converts '*cib' to the schema with which 'to' starts, and rewrites what 'to' would misread.
 * '*cib' can be replaced. 'review' gets the changes, unless it is null. Returns an exit code. */
MU_NODISCARD int mu_handover_convert_cib(struct mu_tool *tool, const struct mu_setup_manager *to,
                                         struct mu_doc **cib, struct mu_review *review);

#endif /* MU_TOOLS_SETUP_HANDOVER_H */
