/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_PEERS_H
#define MU_TOOLS_SETUP_PEERS_H

/* Setup peers: finds and reaches the other nodes without the local daemon.
 *
 * Corosync reports on which nodes musterd runs. A node without a daemon can
 * only be reached by ssh, as root and without a password. */

#include <stdbool.h>
#include <stdint.h>

#include "ring/ringconf.h"
#include "tools/common/cli/tool.h"

/* Returns the nodes whose musterd is connected to Corosync, with commas between
 * them; "" for none, null if Corosync does not answer. This node is left out
 * unless 'with_local'. */
const char *mu_setup_peers_list_running(struct mu_tool *tool, const struct mu_ringconf *conf,
                                        bool with_local);

/* For a machine whose corosync.conf is gone: fails if its Corosync still is in
 * a cluster with other nodes. Returns an exit code. */
MU_NODISCARD int mu_setup_peers_check_none_running(struct mu_tool *tool);

/* Waits until musterd runs on no node: at most for --timeout, by default as
 * long as systemd waits for the daemon. False after a timeout or a signal, or
 * if Corosync does not answer. */
MU_NODISCARD bool mu_setup_peers_wait_stopped(struct mu_tool *tool, const struct mu_ringconf *conf);

/* Returns whether Corosync runs on this machine, even if it does not answer. */
bool mu_setup_peers_has_corosync(struct mu_tool *tool);

/* Waits until it has exited. False after a timeout or a signal. */
MU_NODISCARD bool mu_setup_peers_wait_corosync_exited(struct mu_tool *tool);

/* Returns whether the node 'id' is in Corosync's membership. */
bool mu_setup_peers_is_member(uint32_t id);

/* Waits until the node 'id' has left Corosync's membership. False if it has not
 * after 'wait_ms'. */
bool mu_setup_peers_wait_left(uint32_t id, int64_t wait_ms);

/* Returns the entry of this machine, as Corosync finds it: by the host name,
 * else by an address. Null if there is none. */
const struct mu_ringconf_node *mu_setup_peers_find_local_node(const struct mu_ringconf *conf);

/* Runs a shell command on 'node'. Returns null on success, else the cause. */
const char *mu_setup_peers_run_by_ssh(struct mu_tool *tool, const struct mu_ringconf_node *node,
                                      const char *command);

#endif /* MU_TOOLS_SETUP_PEERS_H */
