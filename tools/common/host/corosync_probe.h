/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_COROSYNC_PROBE_H
#define MU_TOOLS_COMMON_COROSYNC_PROBE_H

/* Corosync probe: finds nodes whose Corosync runs outside this node's membership, for example with
 * another key.
 *
 * Such a machine answers a TCP connection, if only with a reset, and does not reject a datagram to
 * Corosync's port. A node that the probe does not find can still be running. */

#include "tools/common/cli/tool.h"

/* Returns the first such node of corosync.conf that 'members' lacks, or null. 'members' is a JSON
 * array of objects with the field "id". Takes up to 5 s, after names are resolved. */
const char *mu_corosync_probe_find_outsider(struct mu_tool *tool, const json_t *members);

#endif /* MU_TOOLS_COMMON_COROSYNC_PROBE_H */
