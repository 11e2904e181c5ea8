/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_COROSYNC_PROBE_H
#define MU_TOOLS_COMMON_COROSYNC_PROBE_H

/* Corosync probe: finds nodes whose Corosync runs outside this node's membership, for example with
 * another key.
 *
 * Such a machine answers a ping or a TCP connection, if only with a rejection, and does not reject
 * a datagram to Corosync's port. A node that the probe does not find can still be running. */

#include "tools/common/cli/tool.h"

/* Each is the first such node, or null. */
struct mu_corosync_probe_result {
    const char *running;
    const char *answering; /* Corosync is stopped there, or has another address. */
};

/* Probes the nodes of corosync.conf that 'members' lacks, a JSON array of objects with the field
 * "id". Takes up to 5 s, after names are resolved. */
struct mu_corosync_probe_result mu_corosync_probe_find_outsiders(struct mu_tool *tool,
                                                                 const json_t *members);

#endif /* MU_TOOLS_COMMON_COROSYNC_PROBE_H */
