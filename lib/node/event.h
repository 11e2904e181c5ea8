/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_EVENT_H
#define MU_NODE_EVENT_H

/* Event: everything that can happen to a core.
 *
 * An event is borrowed for the call of mu_core_step(); the core copies what it
 * keeps. Time is inside: 'now' is the node's boot-time clock (it goes on while
 * the machine sleeps and never jumps), 'wall_ms' is what people call the time
 * (it may jump). Both are only ever read from events.
 *
 * Results may come late, twice or never: they carry the number of the effect
 * that asked for them, and the core ignores numbers it does not know. */

#include <stdbool.h>
#include <stdint.h>

#include "base/instant.h"
#include "base/span.h"
#include "job/job.h"
#include "load/load.h"
#include "model/exec_request.h"
#include "model/op.h"
#include "zone/zone.h"
#include "node/site.h"
#include "node/link_io.h"
#include "replica/request.h"

enum mu_event_type {
    MU_EVENT_BOOT,        /* First and once: who we are, what the disk holds. */
    MU_EVENT_RING,        /* A new ring is installed. */
    MU_EVENT_QUORUM,      /* Quorum notification for a ring. */
    MU_EVENT_GROUP,       /* Daemons joined or left the group in the ring. */
    MU_EVENT_MESSAGE,     /* A message was delivered. */
    MU_EVENT_RING_LOST,   /* The connection to Corosync broke. */
    MU_EVENT_OP_RESULT,   /* An agent has answered, or was given up. */
    MU_EVENT_STORED,      /* A persist effect is done, or failed. */
    MU_EVENT_REQUEST,     /* A client wants something changed. */
    MU_EVENT_CLIENT_GONE, /* A client's connection is closed. */
    MU_EVENT_TIMER,       /* The time of mu_core_deadline() came. */
    MU_EVENT_CHECK,       /* A resource looks different: look at it now. */
    MU_EVENT_NODELIST,    /* Corosync's nodelist is another one. */
    MU_EVENT_SHUTDOWN,    /* The daemon was asked to stop. */
    MU_EVENT_JOB,         /* A client submits a job, or wants something of one. */
    MU_EVENT_JOB_END,     /* A run of a job has ended here. */
    MU_EVENT_SITE,        /* The facts of the site, at first and when they change. */
    MU_EVENT_GUARD_LINK,  /* The connection to the guard was made, is lost or has failed. */
    MU_EVENT_GUARD_REPORT, /* From the connected guard. */
    MU_EVENT_LOAD,        /* A measurement of this node that all members shall have. */
    MU_EVENT_REMOTE_QUERY, /* A node query is also for the remote nodes of this member. */
    MU_EVENT_LINK,        /* Something has happened on the link to a remote node. */
};

struct mu_node_id_name {
    uint32_t id;      /* Corosync node id. */
    uint32_t votes;   /* Its quorum_votes. */
    const char *name; /* From the nodelist. */
};

struct mu_event_boot {
    uint32_t node_id;         /* Ours. */
    const char *boot_id;      /* Of the kernel, or MUSTER_BOOT_ID. */
    uint64_t machine_id;      /* See machine_id.h. */
    uint64_t incarnation;     /* Random, drawn by the daemon at its start. */
    const struct mu_node_id_name *nodelist; /* Corosync's nodelist. */
    uint32_t nodelist_count;
    bool allows_minority;     /* Corosync can grant quorum to fewer than half of the
                                 nodes (lms, last_man_standing). */
    bool is_two_node;         /* Each of two nodes keeps quorum without the other. */
    const char *cluster_name; /* totem.cluster_name, or null. */
    struct mu_span epoch;     /* Content of the epoch record, empty if none. */
    struct mu_span config;    /* Content of the newest sound configuration
                                 record, empty if none. */
    const struct mu_span *steps; /* Those stored since, oldest first. */
    uint32_t steps_count;
    struct mu_span fallback;  /* Of the last MU_EFFECT_FALLBACK in this boot, empty if none. */
    bool is_damaged;          /* Something on disk was unreadable and has been
                                 set aside: we have no durable vote. */
    uint32_t feature_level;   /* That we speak; 0: the newest. */
    uint32_t processors;      /* Of this machine. */
    int64_t watchdog_ms;      /* Time after which our watchdog resets us; 0:
                                 none. */
    const char *const *moved; /* Resources that a daemon before this one had
                                 begun to move live to other nodes. */
    uint32_t moved_count;
    uint32_t crashes_count;   /* Recent failures of the daemons before this one. */
    uint64_t crashed_config;  /* The configuration of the last; see crash_loop.h. */
    bool has_crashed_loading; /* The last daemon had not read the whole configuration. */
};

struct mu_event_nodelist {
    const struct mu_node_id_name *nodes;
    uint32_t nodes_count;
    bool allows_minority; /* As in struct mu_event_boot. */
    bool is_two_node;     /* As in struct mu_event_boot. */
};

struct mu_ring_id {
    uint32_t node; /* Representative. */
    uint64_t seq;
};

struct mu_group_member {
    uint32_t node_id;
    uint32_t pid;
};

struct mu_event_ring {
    struct mu_ring_id ring;
    const uint32_t *ring_nodes; /* Node ids in the totem ring. */
    uint32_t ring_nodes_count;
    const struct mu_group_member *members; /* Of the group, as of now. */
    uint32_t members_count;
    bool is_contested; /* A node is missing that may be healthy: it still answers pings,
                          or the others did not agree on the ring at once. */
};

struct mu_event_quorum {
    struct mu_ring_id ring;
    bool is_quorate;
    /* 0: not known. */
    uint32_t linked_count; /* Nodes that answer on a link, in the ring or not, and this. */
    int64_t round_ms;      /* What one more attempt at a ring takes. */
};

enum mu_leave_reason {
    MU_LEAVE_LEFT,     /* cpg_leave */
    MU_LEAVE_PROCDOWN, /* The process is gone. */
    MU_LEAVE_NODEDOWN, /* Its node left the ring; a RING event follows. */
};

struct mu_event_group {
    const struct mu_group_member *members; /* After the change. */
    uint32_t members_count;
    const struct mu_group_member *joined;
    uint32_t joined_count;
    const struct mu_group_member *left;
    const enum mu_leave_reason *reasons; /* As many as 'left'. */
    uint32_t left_count;
};

struct mu_event_message {
    uint32_t node_id; /* Sender as the ring names it. */
    uint32_t pid;
    struct mu_span bytes;
};

struct mu_event_stored {
    uint64_t persist_id; /* Of the effect. */
    int error;           /* 0, or negative errno. */
};

/* Answered by a REPLY once a majority has it on disk. */
struct mu_event_job {
    uint64_t client;  /* As in a request. */
    uint64_t request;
    const struct mu_job_entry *entry; /* SUBMIT or WORD. */
};

/* May be said again, also after a restart of the daemon: the core forgets what it
 * does not ask for. */
struct mu_event_job_end {
    uint64_t number; /* Of the run. */
    enum mu_job_end_cause how;
    int32_t rc;
    const char *text; /* Why it could not be begun, or null. */
};

struct mu_event_remote_query {
    uint32_t node_id;  /* The only node that it is for; 0: all. */
    uint32_t asker_id; /* The member that gets the replies, */
    uint64_t request;  /* and its number for the query. */
    const char *text;  /* As on the wire. */
    bool is_about_resources; /* The node needs to know the agents of its resources. */
};

/* Until the first of these, no guard is connected and the node is not bound. So it must
 * follow BOOT at once if the record is bound. */
struct mu_event_guard_link {
    bool is_connected;    /* A new connection, on which no order has been sent. */
    bool is_record_bound; /* Read after the former connection has ended. */
    const char *fault;    /* Not connected: cause and remedy; or null. */
};

struct mu_event {
    enum mu_event_type type;
    struct mu_instant now; /* Never earlier than in the event before it. */
    int64_t wall_ms;       /* Milliseconds since 1970. */
    const struct mu_zone *zone; /* Of this machine; null: as before, and UTC at
                                   first. */
    union {
        struct mu_event_boot boot;
        struct mu_event_ring ring;
        struct mu_event_quorum quorum;
        struct mu_event_group group;
        struct mu_event_message message;
        struct mu_exec_result op_result;
        struct mu_event_stored stored;
        struct mu_request request;
        bool is_cluster_shutdown; /* SHUTDOWN: all members were asked to stop. */
        uint64_t client_gone; /* Which client. */
        const char *check_resource; /* As in the effect that ran it. */
        struct mu_event_nodelist nodelist;
        struct mu_event_job job;
        struct mu_event_job_end job_end;
        const struct mu_site *site;
        struct mu_event_guard_link guard_link;
        const struct mu_guard_report *guard_report;
        const struct mu_load *load;
        struct mu_event_remote_query remote_query;
        struct mu_event_link link;
    };
};

#endif /* MU_NODE_EVENT_H */
