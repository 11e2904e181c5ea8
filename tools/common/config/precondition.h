/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_PRECONDITION_H
#define MU_TOOLS_COMMON_PRECONDITION_H

/* Precondition: implements --if-revision, and reports who changed the configuration first.
 *
 * The revision is checked before a command runs, and again in its first commit, which the
 * daemon accepts only for that revision. Further commits of the command are not conditional:
 * a command that has started to change the cluster must be able to finish. */

#include "base/limits.h"
#include "tools/common/config/cib_edit.h"

/* Only one of the concurrent writers wins each round, and every member can have one. */
enum { MU_PRECONDITION_TRIES_MAX = MU_MEMBERS_COUNT_MAX };

/* Checks --if-revision, if it was given, against the cluster or file. Returns an exit code. */
MU_NODISCARD int mu_precondition_check_current(struct mu_tool *tool);

/* The same against the revision from which 'edit' was read. */
MU_NODISCARD int mu_precondition_check_revision(const struct mu_cib_edit *edit);

/* Makes the remaining commits of the command unconditional. */
void mu_precondition_clear(struct mu_tool *tool);

/* Prints an error that lists the revisions after 'since'. Returns MU_TOOL_MOVED. */
int mu_precondition_report_conflict(struct mu_tool *tool, const char *since);

/* Return the author and the time of an item of the response to "revisions". */
const char *mu_precondition_revision_author(struct mu_tool *tool, const json_t *revision);
const char *mu_precondition_revision_time(struct mu_tool *tool, const json_t *revision);

#endif /* MU_TOOLS_COMMON_PRECONDITION_H */
