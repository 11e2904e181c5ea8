/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_NODE_REPLY_H
#define MU_DAEMON_SERVICES_NODE_REPLY_H

/* Node reply: runs the handler of a node query; see lib/api/node_query.def.
 *
 * The asking node has authorized the client. A query that is not in the table, or that is
 * for another node, gets no reply. */

#include <stdbool.h>

#include "daemon/api/api.h"
#include "daemon/corosync/ring_admin.h"
#include "daemon/drill/service.h"
#include "daemon/job/job_link.h"
#include "daemon/job/job_lookup.h"
#include "daemon/job/job_transfer.h"
#include "daemon/link/keyring.h"
#include "daemon/services/fence_check.h"
#include "daemon/services/fence_watch.h"
#include "daemon/services/log_export.h"
#include "daemon/services/query_relay.h"
#include "node/effect.h"

/* What the handlers use; all borrowed. */
struct mu_node_reply_context {
    const char *node; /* The name of this node. */
    const struct mu_state *state;
    uint32_t node_id;
    struct mu_api *api;
    struct mu_job_link *jobs;
    struct mu_job_transfers *transfers;
    struct mu_job_lookups *lookups;
    struct mu_log_exports *logs;
    struct mu_query_relay *relay;
    struct mu_fence_checks *fence_checks;
    struct mu_fence_watch *fence_watch;
    struct mu_drills *drills;
    struct mu_ring_admin *ring_admin;
    struct mu_ring_admin_node ring_node;
    struct mu_keyring keyring;
    bool *has_cluster_shutdown; /* Set if the query shuts all daemons down. */
};

/* Returns the reply as JSON text on the heap. Returns null if there is none, or if the
 * handler's service sends it later. */
char *mu_node_reply_make(const struct mu_node_reply_context *context,
                         const struct mu_effect_node_query *effect);

#endif /* MU_DAEMON_SERVICES_NODE_REPLY_H */
