/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_INITIAL_DEFAULTS_H
#define MU_TOOLS_COMMON_INITIAL_DEFAULTS_H

/* Begin: what does a new cluster get without asking?
 *
 * Services that nothing holds are moved whenever the number of nodes changes.
 * Who begins a cluster gets a little stickiness, visible in its configuration.
 * What is there already, files, and whole documents in XML, which some cluster
 * has lived with, are left as they are. */

#include "tools/common/config/cib_edit.h"

/* Completes 'edit->doc', into which a text has gone: the first resources of a
 * cluster that had none come with a default for resource-stickiness, unless the
 * text says its own. 'is_whole': the text is all there shall be; what it does
 * not speak of and the cluster began with stays then. */
void mu_initial_defaults_add(struct mu_cib_edit *edit, bool is_whole);

#endif /* MU_TOOLS_COMMON_INITIAL_DEFAULTS_H */
