/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_MACHINES_H
#define MU_TOOLS_COMMON_MACHINES_H

/* Machines: what each machine of the cluster tells of itself.
 *
 * The daemon here passes the question on to all; what they say is described in
 * muster(8), CHECK. Who does not answer in time stays silent: that is an answer
 * too. */

#include <jansson.h>

#include "api/node_query.h"
#include "client/connection.h"
#include "ring/ring_change.h"
#include "tools/common/cli/tool.h"

/* The shortest wait for fence devices, which are slow and are queried one by one. */
enum { MU_MACHINES_DEVICES_MS = 60000 };

/* Returns the API request that sends 'query'; null is HOST_INFO. A new reference. */
json_t *mu_machines_request(struct mu_tool *tool, const struct mu_node_query *query);

/* Returns the smallest offset from our clock that explains a node's reading of its own, which it
 * took between 'asked_ms' and 'answered_ms'. So a slow answer is not mistaken for a slow clock. */
int64_t mu_machines_bound_offset(int64_t read_ms, int64_t asked_ms, int64_t answered_ms);

/* Asks all nodes, on an open connection. '*ret_machines' is an array, one entry
 * a node: "node", "member", and "facts", null for one that is silent, with
 * "offset_ms", its clock less ours. A new reference on MU_TOOL_OK. Returns an
 * exit code. A null 'query' is HOST_INFO. */
MU_NODISCARD int mu_machines_ask(struct mu_tool *tool,
                                 struct mu_connection *ipc,
                                 const struct mu_node_query *query,
                                 json_t **ret_machines);

/* As mu_machines_ask(), on a connection of its own. */
MU_NODISCARD int mu_machines_query(struct mu_tool *tool, const struct mu_node_query *query,
                                   json_t **ret_machines);

/* Reads what a node reports of Corosync's files; see daemon/corosync/ring_admin.h. The result
 * borrows from both arguments. Without a report, the node is silent. */
struct mu_ring_node mu_machines_read_ring_node(const char *name, const json_t *report);

#endif /* MU_TOOLS_COMMON_MACHINES_H */
