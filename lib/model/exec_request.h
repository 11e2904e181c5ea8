/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_EXEC_REQUEST_H
#define MU_MODEL_EXEC_REQUEST_H

/* Exec request: what an executor is asked to run, and what it reports.
 *
 * This is the whole interface between the cluster and an executor (daemon/exec), which
 * therefore needs neither the replicated state nor the node's protocol. */

#include <stdbool.h>
#include <stdint.h>

#include "base/pair.h"
#include "base/span.h"
#include "model/config.h"
#include "model/op.h"

/* An operation of an agent. Operations of one resource run one at a time, in the order
 * of their requests; other resources never wait. */
struct mu_exec_request {
    uint64_t exec_id; /* Returned in the result. */
    struct mu_op op;  /* For fencing, the resource is the device. */
    enum mu_agent_class agent_class;
    const char *provider; /* OCF only. */
    const char *type;     /* Agent or unit name. */
    int64_t timeout_ms;
    /* No timeout is configured: the executor raises it to the advice of the agent or the unit. */
    bool is_timeout_open;
    int64_t delay_ms;             /* Wait this long before starting. */
    const struct mu_pair *params; /* Names without OCF_RESKEY_. */
    uint32_t params_count;
    const struct mu_pair *meta; /* Names without OCF_RESKEY_CRM_meta_. */
    uint32_t meta_count;
    const char *target;      /* Fencing: the name of the node; else null. */
    const char *target_port; /* Fencing: the device's name for the node. */
    bool is_beside;          /* Does not wait for the resource's running operation. */
    bool is_return;          /* Fencing: the "on" of a reboot, as opposed to unfencing. */
    /* The container of a bundle's replica: the name of the replica's node; else null. */
    const char *replica_node;
    /* The key file of that node, for a start on a remote node. A member derives it. */
    struct mu_span replica_key;
};

struct mu_exec_result {
    uint64_t exec_id; /* Of the request. */
    enum mu_op_end end;
    int32_t rc;
    int64_t exec_ms;            /* How long the agent ran. */
    int64_t queue_ms;           /* How long the operation was queued. */
    int64_t started_wall_ms;    /* When the agent started. */
    const char *exit_reason;    /* ocf-exit-reason, the executor's own, or null. */
    struct mu_span output;      /* Captured standard output, bounded. */
    const char *restart_params; /* Parameters that cannot be reloaded, as in struct
                                   mu_reload; null if the agent cannot reload. */
    const char *private_params; /* The agent's private parameters, or null. */
};

#endif /* MU_MODEL_EXEC_REQUEST_H */
