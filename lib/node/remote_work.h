/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_REMOTE_WORK_H
#define MU_NODE_REMOTE_WORK_H

/* Remote work: the executor's side of remote/work.h. It drives the runs of the remote nodes that
 * this member executes (runs.h), sends them what to measure, and relays node queries.
 *
 * Invariants: each session starts with SYNC, and then gets all of the node's runs again. A node can
 * report only on its own runs, and reply only to what it was asked. */

#include "node/load_attributes.h"
#include "node/remote_addresses.h"
#include "node/runs.h"
#include "remote/work.h"

enum { MU_REMOTE_WORK_QUERIES_MAX = 16 }; /* Unanswered, per node; PING is not limited. */

/* Whom a reply is for. */
struct mu_remote_work_asker {
    uint32_t node_id; /* 0: the query is a PING. */
    uint64_t request;
};

struct mu_remote_work_node {
    struct mu_runs runs;
    uint64_t session; /* See mu_links_session_id(). */
    struct mu_instant due;
    bool is_synced;
    bool has_listed;    /* The last SYNC has listed runs. */
    size_t unread_size; /* Bytes sent since the last PING that was answered. */
    bool is_pinging;
    uint64_t measure_sum; /* Of the last MEASURE; 0: none was sent. */
    struct mu_load_publisher publisher;
    struct mu_remote_addresses addresses;
    struct mu_remote_work_asker askers[MU_REMOTE_WORK_QUERIES_MAX + 1]; /* Oldest first. */
    uint32_t askers_count;
};

struct mu_core_remote_work {
    struct mu_arena arena;
    MU_VEC(struct mu_remote_work_node *) nodes;  /* Sorted by node ID. */
    MU_VEC(struct mu_remote_work_node *) spares; /* Unused, with the memory of their vectors. */
    struct mu_digest config_digest;              /* At the last visit of all nodes. */
    struct mu_runs_stamp seen;
    bool had_runs;                     /* The job table had runs at 'seen'. */
    struct mu_instant due;             /* The earliest of the nodes. */
    struct mu_instant tick;            /* When all nodes are visited next. */
    uint64_t tick_version;             /* Of the state and its history at the last visit. */
    struct mu_instant unquorate_since; /* Or 0. */
};

/* The session of a node has changed, or work is admitted there now. */
void mu_remote_work_on_link_change(struct mu_core *core, uint32_t node_id);

/* Takes the payload of a JOB frame. Returns null, or how the node has violated the protocol. */
const char *mu_remote_work_receive(struct mu_core *core, uint32_t node_id, struct mu_span payload);

/* Takes MU_EVENT_REMOTE_QUERY. */
void mu_remote_work_relay_query(struct mu_core *core, const struct mu_event_remote_query *event);

/* Stops the runs of a node whose connection is to stop. Returns whether that is done. */
bool mu_remote_work_stop_node_runs(struct mu_core *core, uint32_t node_id);

/* For jobs.c. */
const struct mu_runs *mu_remote_work_get_runs(const struct mu_core *core, uint32_t node_id);
void mu_remote_work_stop_for_resource(struct mu_core *core, uint32_t node_id, const char *resource);
void mu_remote_work_force_resync(struct mu_core *core);

/* For runs.c. A message without a session is dropped. */
void mu_remote_work_send(struct mu_core *core, uint32_t node_id, const struct mu_work *work);
bool mu_remote_work_check_send_window(struct mu_core *core, uint32_t node_id);

/* Called after every event. */
void mu_remote_work_process_due(struct mu_core *core);
struct mu_instant mu_remote_work_deadline(const struct mu_core *core);

#endif /* MU_NODE_REMOTE_WORK_H */
