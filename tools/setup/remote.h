/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_REMOTE_H
#define MU_TOOLS_SETUP_REMOTE_H

/* Setup remote: what "cluster join", "remove", "destroy" and "restore" do for remote nodes.
 *
 * Such a machine has a key and muster-remoted, and nothing of Corosync. It might have no systemd
 * either. A function that returns an int returns an exit code. */

#include <jansson.h>
#include <stdbool.h>

#include "base/attr.h"
#include "base/span.h"
#include "tools/common/cli/tool.h"
#include "tools/common/client/admission.h"
#include "tools/setup/machine.h"

#define MU_SETUP_REMOTE_UNIT "muster-remoted"

/* remote_join.c: 'address' and 'code' are the arguments of the command. */
MU_NODISCARD int mu_setup_remote_join(struct mu_tool *tool, const char *address, const char *code);

/* remote_destroy.c */

/* Returns whether a cluster has ever connected to this machine. */
bool mu_setup_remote_is_bound(struct mu_tool *tool);

/* Returns whether this machine has the key of a remote node, or is bound to a cluster as one. */
bool mu_setup_remote_is_configured(struct mu_tool *tool);

/* Fails if it is so. */
MU_NODISCARD int mu_setup_remote_fail_if_set_up(struct mu_tool *tool);

/* Stops the daemon, deletes the key and retires the state. */
MU_NODISCARD int mu_setup_remote_destroy(struct mu_tool *tool);

/* remote_remove.c */

/* Removes the node 'name', which 'status' lists, and which has passed the checks that all nodes
 * share. */
MU_NODISCARD int mu_setup_remote_remove(struct mu_tool *tool, const json_t *status,
                                        struct mu_admission *admission);

/* Has all remote and guest nodes that are online destroy themselves once they are disconnected. */
MU_NODISCARD int mu_setup_remote_destroy_all(struct mu_tool *tool);

/* Returns the remote and guest nodes of 'status' that are online, or those that are not, with
 * commas between them; "" for none. */
const char *mu_setup_remote_names(struct mu_tool *tool, const json_t *status, bool are_online);

/* remote_restore.c */

/* Returns a CIB with only the connections of the backup 'xml', to be loaded before it. Returns
 * null if there is none, or if the cluster already has other resources. */
const char *mu_setup_remote_connections_cib(struct mu_tool *tool, struct mu_span xml);

/* Waits until those remote nodes are online. With --force, a timeout only warns. */
MU_NODISCARD int mu_setup_remote_wait_online(struct mu_tool *tool);

#endif /* MU_TOOLS_SETUP_REMOTE_H */
