/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_MONITOR_H
#define MU_MODEL_MONITOR_H

/* Monitor: decides from the configuration whether the cluster would detect a resource's failure.
 *
 * Invariant: the result depends on no node and no time, so it ignores maintenance. */

#include "model/config.h"

/* Returns whether a failure of the primitive 'resource' in the active 'role' would be detected. */
bool mu_monitor_is_configured(const struct mu_config_resource *resource, enum mu_role role);

#endif /* MU_MODEL_MONITOR_H */
