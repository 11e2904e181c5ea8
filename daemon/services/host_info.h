/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_HOST_INFO_H
#define MU_DAEMON_SERVICES_HOST_INFO_H

/* Host info: collects the reply to the node query of that name.
 *
 * Looks at what a report on the whole cluster needs and only this machine can
 * tell: clock, versions, agents, disk space, addresses, links, units that
 * systemd would start by itself. It judges nothing, and asks only what is on
 * this machine and answers at once: no name service, no other host. */

#include <stdint.h>

#include "daemon/exec/exec.h"
#include "model/config.h"

struct mu_host_info_context {
    const struct mu_config *config;    /* Null before the node has one. */
    const struct mu_exec_config *exec; /* Where agents are. */
    const char *state_folder;
    uint32_t node_id; /* Ours. */
    int64_t wall_ms;
    int64_t pause_ms;          /* That of the cluster state. */
    int64_t watchdog_pause_ms; /* The pause that musterd's watchdog device allows, or 0. */
};

/* Returns the facts as JSON text on the heap, or null without memory. Its
 * shape is in muster(8), CHECK. */
char *mu_host_info_make(const struct mu_host_info_context *context);

#endif /* MU_DAEMON_SERVICES_HOST_INFO_H */
