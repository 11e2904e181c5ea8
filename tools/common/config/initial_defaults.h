/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_INITIAL_DEFAULTS_H
#define MU_TOOLS_COMMON_INITIAL_DEFAULTS_H

/* Initial defaults: the settings that a new cluster gets automatically.
 *
 * Without stickiness, services move whenever the number of nodes changes, and without a threshold,
 * a crashing service never moves. So a new cluster gets defaults that are visible in its
 * configuration. Existing configurations, files and complete XML documents are not changed. */

#include "tools/common/config/cib_edit.h"

/* Completes 'edit->doc' after configuration text was loaded. The first resources of a cluster get
 * each default that the text does not set. 'is_whole': the text replaces the
 * configuration; an initial default that it does not mention is kept. */
void mu_initial_defaults_add(struct mu_cib_edit *edit, bool is_whole);

#endif /* MU_TOOLS_COMMON_INITIAL_DEFAULTS_H */
