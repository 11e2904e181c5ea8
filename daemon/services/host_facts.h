/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_HOST_FACTS_H
#define MU_DAEMON_SERVICES_HOST_FACTS_H

/* Host facts: the part of host_info.h that needs neither Corosync nor the configuration, and
 * that remote nodes report too. */

#include <jansson.h>

#include "daemon/exec/exec.h"
#include "model/config.h"

struct mu_host_facts_context {
    const struct mu_config_resource *resources; /* Only kinds, IDs and agents are read. */
    uint32_t resources_count;
    const struct mu_exec_config *exec; /* Where agents are. */
    const char *state_directory;
    int64_t wall_ms;
};

/* Returns a new object, or null without memory. */
json_t *mu_host_facts_make(const struct mu_host_facts_context *context);

/* Returns whether systemd starts 'unit' at boot. */
bool mu_host_facts_starts_at_boot(const char *unit);

#endif /* MU_DAEMON_SERVICES_HOST_FACTS_H */
