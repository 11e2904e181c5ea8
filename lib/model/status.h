/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_STATUS_H
#define MU_MODEL_STATUS_H

/* Status: what is known to have happened?
 *
 * Nodes with their membership, attributes and operation histories, tickets,
 * and what is in flight at this moment. It holds results, not conclusions:
 * where a resource runs is for the scheduler to conclude.
 *
 * Made either from the <status> of a CIB (cib_status.h) or from the replicated
 * state (core). Sealed after building: passed as const.
 *
 * Invariant: nodes are in the order of 'nodes' everywhere; resources of a node
 * are sorted by id; operations are in the order in which they happened: by call
 * id, a pending one by its transition. */

#include <stdbool.h>
#include <stdint.h>

#include "base/node_set.h"
#include "base/pair.h"
#include "model/config.h"
#include "model/op.h"

enum mu_op_status { /* Numbers as in lrm_rsc_op/op-status. */
                    MU_OP_STATUS_PENDING = -1,
                    MU_OP_STATUS_DONE = 0,
                    MU_OP_STATUS_CANCELLED = 1,
                    MU_OP_STATUS_TIMEOUT = 2,
                    MU_OP_STATUS_NOT_SUPPORTED = 3,
                    MU_OP_STATUS_ERROR = 4,
                    MU_OP_STATUS_ERROR_HARD = 5,
                    MU_OP_STATUS_ERROR_FATAL = 6,
                    MU_OP_STATUS_NOT_INSTALLED = 7,
                    MU_OP_STATUS_NOT_CONNECTED = 8,
                    MU_OP_STATUS_INVALID = 9,
};

enum mu_rc { /* Exit codes of agents. */
             MU_RC_OK = 0,
             MU_RC_INVALID_PARAM = 2,
             MU_RC_UNIMPLEMENTED = 3,
             MU_RC_NO_PERMISSION = 4,
             MU_RC_NOT_INSTALLED = 5,
             MU_RC_NOT_CONFIGURED = 6,
             MU_RC_NOT_RUNNING = 7,
             MU_RC_PROMOTED = 8,
             MU_RC_FAILED_PROMOTED = 9,
             MU_RC_DEGRADED = 190,
             MU_RC_DEGRADED_PROMOTED = 191,
};

enum mu_op_task { /* What an operation does, as its name says. */
                  MU_OP_TASK_OTHER,
                  MU_OP_TASK_MONITOR,
                  MU_OP_TASK_START,
                  MU_OP_TASK_STOP,
                  MU_OP_TASK_PROMOTE,
                  MU_OP_TASK_DEMOTE,
                  MU_OP_TASK_MIGRATE_TO,
                  MU_OP_TASK_MIGRATE_FROM,
                  MU_OP_TASK_NOTIFY,
                  MU_OP_TASK_RELOAD_AGENT,
                  MU_OP_TASK_META_DATA,
};

/* One entry of the operation history (lrm_rsc_op). */
struct mu_status_op {
    const char *id; /* Entry id such as web_last_0, or null. */
    struct mu_op key;
    enum mu_op_task task; /* Of 'key.name'. */
    bool is_failure;      /* A ..._last_failure_... entry. */
    int32_t call_id;      /* -1 while pending. */
    int32_t rc;
    int32_t expected_rc; /* -1 when not known. */
    enum mu_op_status status;
    int64_t last_change_ms; /* Wall clock; 0 when not known. */
    int64_t last_run_ms;
    int64_t exec_ms;
    int64_t queue_ms;
    bool lacks_durations;          /* Neither of the two was recorded. */
    bool is_presumed;              /* No agent has confirmed this record. Not in a CIB. */
    const char *exit_reason;       /* Null when none. */
    const char *digest_all;        /* op-digest, or null. */
    const char *digest_restart;    /* op-restart-digest, or null. */
    const char *restart_params;    /* op-force-restart, or null. */
    const char *digest_nonprivate; /* op-secure-digest, or null. */
    const char *private_params;    /* op-secure-params, or null. */
    const char *migrate_source;
    const char *migrate_target;
    const char *on_node;          /* Null when not recorded. */
    const char *transition_magic; /* As recorded, or null. */
    int64_t transition;           /* From transition-key; -1 unknown. */
    const char *feature_set;      /* crm_feature_set, or null. */
};

/* The history of one resource on one node (lrm_resource). */
struct mu_status_resource {
    const char *id; /* As agents see it: web, or web:1 if unique. */
    const char *class_name;
    const char *provider;
    const char *type;
    uint32_t listed;          /* Its place among those of its node in the CIB. */
    bool is_blocked;          /* It has never run anywhere, and its stop has failed here. */
    bool is_unproven;         /* It has never run anywhere, and an operation has failed here. */
    bool is_numbered;         /* Its agent knows it by its number. A file does not show that. */
    const char *container;    /* Or null. */
    int64_t shutdown_lock_ms; /* Wall clock; 0: not locked. */
    const struct mu_status_op *ops;
    uint32_t ops_count;
};

/* The history that many remote nodes have of a resource; see model/inactive.h. */
struct mu_status_inactive {
    struct mu_status_resource history;
    struct mu_node_set nodes;
};

enum mu_join { /* As in node_state/join. */
               MU_JOIN_NONE,
               MU_JOIN_DOWN,
               MU_JOIN_PENDING,
               MU_JOIN_MEMBER,
               MU_JOIN_BANNED,
};

enum mu_expected { /* As in node_state/expected. */
                   MU_EXPECTED_NONE,
                   MU_EXPECTED_DOWN,
                   MU_EXPECTED_MEMBER,
};

/* What a live cluster knows of a remote, guest or bundle node. */
enum mu_remote_state {
    MU_REMOTE_STATE_UNSET,   /* A file: it follows from the history of the connection. */
    MU_REMOTE_STATE_ONLINE,  /* Operations can be run there. */
    MU_REMOTE_STATE_HELD,    /* Not reachable at the moment: what runs there stays, nothing is
                                asked of it, it is not fenced, its connection is started again. */
    MU_REMOTE_STATE_UNCLEAN, /* To be fenced. */
    MU_REMOTE_STATE_DOWN,    /* Not connected, and nothing runs there. */
};

struct mu_status_node {
    const char *name;
    const char *id;           /* CIB id. */
    uint32_t config_node;     /* Index into config->nodes, or NONE: only the
                                 status knows it. */
    bool is_remote;           /* node_state/remote_node, or so configured. */
    uint32_t listed;          /* Histories are read in this order, ties in that of
                                 the nodes: it numbers anonymous instances. */
    bool is_seen;             /* There is a node_state for it. */
    bool is_member;           /* In the membership (in_ccm). */
    bool is_process_up;       /* Its daemon is up (crmd). */
    bool is_member_unknown;   /* The node_state does not say whether it is in
                                 the membership: as if never seen, though it
                                 may have a history. */
    int64_t member_since_ms;  /* Wall clock; 0 when only a flag is known. */
    int64_t process_since_ms; /* Likewise. */
    enum mu_join join;
    enum mu_expected expected;
    bool is_held;                      /* Its daemon is away for a moment: what runs
                                          there is kept, nothing is asked of it, and
                                          it is not to be fenced yet. */
    bool is_in_maintenance;            /* node_in_maintenance, remote nodes only. */
    bool is_fenced;                    /* Remote nodes: node_fenced. */
    enum mu_remote_state remote_state; /* Unless UNSET, it takes the place of 'is_member',
                                          'is_process_up', 'join', 'expected' and 'is_held'. */
    bool is_armed;                     /* A remote node that resets itself when its lease ends. */
    int64_t lease_wait_ms; /* From the last grant of that lease to the proof; 0: unknown. */
    const char *avoid;     /* The member that has just lost or failed to reach this remote node, or
                              null: another one is tried first. */
    bool is_reconnect_delayed; /* Its connection has just failed: it is not started yet. */
    bool is_orphaned; /* Its connection was removed, but can start in order to empty the node. */
    bool is_overdue;  /* Its connection cannot wait: it would be fenced, or needs a probe. Of an
                         unclean node: a connection would end that state. */
    const struct mu_pair *attributes; /* Transient ones, sorted by name;
                                  fail counts are among them under the names
                                  fail-count-RSC#OP_MS, last-failure-... */
    uint32_t attributes_count;
    const struct mu_pair *utilization; /* Transient ones. */
    uint32_t utilization_count;
    const struct mu_status_resource *resources;
    uint32_t resources_count;
};

/* The node attribute that names the container in which a guest still runs, after the configuration
 * has given it another one. It is deleted when the guest is down. */
#define MU_STATUS_FORMER_CONTAINER "#former-container"

struct mu_status_ticket {
    const char *id;
    bool is_granted;
    bool is_standby;
    int64_t last_granted_s;     /* -1: never. */
    struct mu_pair *attributes; /* What its keeper (booth) left there, sorted by
                                   name. */
    uint32_t attributes_count;
};

/* An operation that has been asked for and has not answered yet. */
struct mu_status_flight {
    uint64_t op_id;             /* Handed back in mu_action.in_flight. */
    struct mu_op op;            /* For fencing, the resource is null. */
    uint32_t node;              /* Where it runs; for fencing: the target. */
    const char *migrate_source; /* Node names, migrations only. */
    const char *migrate_target;
};

/* What an instance of a clone hears of others, by the plan that is being carried
 * out: it was told, it is being told, or it is still to be told. */
struct mu_status_notice {
    uint64_t op_id;       /* Handed back in mu_action.in_flight; 0: not sent. */
    bool has_ended;       /* It was sent, and no answer is waited for. */
    const char *resource; /* History id of who hears it. */
    uint32_t node;
    bool is_post;
    const char *task;           /* What it is about: start, stop, promote, demote. */
    const char *about;          /* Who does that, as "INSTANCE@NODE ...". */
    const char *news;           /* Those of them that have not started; with 'is_post'
                                   those that are done. */
    const struct mu_pair *meta; /* What it says. */
    uint32_t meta_count;
};

/* How long an operation has taken so far. */
struct mu_status_duration {
    const char *name; /* History id of a resource; for fencing: the target. */
    const char *task; /* start, stop, ..., reboot, off, on. */
    int64_t ms;
};

struct mu_status {
    struct mu_status_node *nodes;
    uint32_t nodes_count;
    struct mu_status_inactive *inactive; /* Sorted by id. */
    uint32_t inactive_count;
    bool has_probe_sets; /* The cluster can run the actions of sched/probe_set.h. */
    struct mu_status_ticket *tickets;
    uint32_t tickets_count;
    struct mu_status_flight *flights;
    uint32_t flights_count;
    struct mu_status_notice *notices;
    uint32_t notices_count;
    struct mu_status_duration *durations; /* Not for planning: for estimates. */
    uint32_t durations_count;
    /* Configured nodes that Corosync does not list. They are not in 'nodes':
     * unlike a node that has not been seen yet, they are never fenced. */
    const char **absent_nodes;
    uint32_t absent_nodes_count;
    bool is_remote_fencing_paused; /* UNCLEAN remote nodes (not guests) are treated as HELD. */
};

/* Returns the index of the node 'name' in status->nodes, or MU_CONFIG_NONE. */
uint32_t mu_status_find_node(const struct mu_status *status, const char *name);

#endif /* MU_MODEL_STATUS_H */
