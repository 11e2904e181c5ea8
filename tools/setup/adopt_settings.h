/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_ADOPT_SETTINGS_H
#define MU_TOOLS_SETUP_ADOPT_SETTINGS_H

/* Adopt settings: reads this node's settings for lib/adopt, and writes the copies.
 *
 * The paths come from systemd, so they are those of any distribution. An int result is an
 * exit code.
 *
 * Invariant: Pacemaker's files are only read. The copies affect musterd alone, so a handover that
 * fails need not remove them. */

#include "adopt/service.h"
#include "tools/setup/adopt.h"

struct mu_adopt_settings {
    struct mu_review review;
    struct mu_service_copy copy;
    const char *environment_file; /* The destination of the variables; null: nothing is copied. */
};

/* Reviews this node and the old manager's 'cib'. Changes nothing. */
MU_NODISCARD int mu_adopt_settings_review(const struct mu_adopt *adopt, const struct mu_doc *cib,
                                          struct mu_adopt_settings *ret_settings);

MU_NODISCARD int mu_adopt_settings_write(const struct mu_adopt *adopt,
                                         const struct mu_adopt_settings *settings);

/* Names the files that still have copies. They stay, because a node that rejoins needs them. */
void mu_adopt_settings_print_copies(struct mu_tool *tool);

#endif /* MU_TOOLS_SETUP_ADOPT_SETTINGS_H */
