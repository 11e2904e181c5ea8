/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_STATE_H
#define MU_REPLICA_STATE_H

/* State: what all members of a view agree on.
 *
 * Everything in here is encoded, digested and handed to joiners; nothing local
 * is. It changes only through apply.c. Readers (the daemon's interface, the
 * simulator's checkers) see it as const.
 *
 * Invariant: nodes are sorted by id; histories by node, resource and slot;
 * locks by node and resource; flights, fences and actions by their ids. Encoding and decoding again gives
 * the same bytes. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/digest.h"
#include "base/limits.h"
#include "base/node_set.h"
#include "base/span.h"
#include "job/job.h"
#include "model/config.h"
#include "model/config_part.h"
#include "model/op.h"
#include "model/snapshot.h"
#include "replica/reason.h"
#include "replica/revision.h"
#include "sched/plan.h"

enum mu_node_state {
    MU_NODE_STATE_UNKNOWN,    /* Configured, not seen since this state began. */
    MU_NODE_STATE_PENDING,    /* In the view, has not got the state yet. */
    MU_NODE_STATE_ACTIVE,     /* In the view, takes part. */
    MU_NODE_STATE_LEAVING,    /* Active, asked to leave; its work is moved. */
    MU_NODE_STATE_LOST_GRACE, /* Its daemon died, its node is in the ring. */
    MU_NODE_STATE_UNCLEAN,    /* Lost: may still run anything. */
    MU_NODE_STATE_DOWN,       /* Known to run nothing: fenced, confirmed by a
                                 person, or left in order. */
};

/* Names one connection to a remote node: the epoch and the id of the operation that made it, a
 * start or migrate_from of the connection resource. Later ones are greater; zero is none. */
struct mu_state_link {
    uint64_t epoch;
    uint64_t op_id;
};

enum mu_link_cause { /* Why a link has ended, or could not be made. */
    MU_LINK_CAUSE_NONE,
    MU_LINK_CAUSE_SILENT,     /* The node did not answer in time. */
    MU_LINK_CAUSE_CLOSED,     /* The node closed or refused the connection. */
    MU_LINK_CAUSE_MISBEHAVED, /* The node violated the protocol. */
    MU_LINK_CAUSE_EXECUTOR,   /* Its executor left the view, or hangs. */
};

/* What only a remote node has; see remotes.h. Texts are empty when unknown. */
struct mu_state_remote {
    enum mu_remote_kind kind;
    struct mu_state_link link; /* It is up while 'executor_id' is set; the next is higher. */
    uint64_t released;         /* Counts the operations that were released for the node. */
    uint32_t processors;
    const char *version;       /* Of its daemon. */
    enum mu_link_cause cause;  /* Of the newest failure; NONE while it is connected. */
    const char *failure;       /* The reason of that failure. */
    uint32_t avoid_id;         /* The member that lost or failed to reach it last, or 0. */
    uint32_t silences;         /* Links and attempts that ended in silence since it was up. */
    uint32_t attempts;         /* Attempts that failed since it was up. */
    int64_t failed_ms;         /* Cluster time from which its grace period counts. */
    int64_t retry_ms;          /* Cluster time before which it is not tried again, or 0. */
    bool is_unprobed;          /* Its history was discarded, and probes are outstanding. */
    bool is_released;          /* A user has exempted it from the fencing pause. */
    bool has_shut_down;        /* Its last link ended with a clean shutdown. */
    bool is_suspected;         /* While it is unknown: it is down if it cannot be reached. */
    bool is_condemned;         /* It is fenced although it was reachable. */
    uint64_t kept_serial;      /* 'kept_serial' of the state when it was last connected anew. */
    int64_t lease_ms;          /* The lease that its executor is to grant; 0: disarm it. */
    int64_t watchdog_ms;       /* The timeout of its watchdog; 0: it is not armed. */
    int64_t lease_wait_ms;     /* The longest lease plus timeout that it might hold; or 0. */
    uint64_t lost_position;    /* Position since which no member can grant a lease, or 0. */
    int64_t lease_end_ms;      /* Cluster time at which it has reset itself; 0: not known. */
    uint64_t first_op_id;      /* Derived: see mu_state_next_pending_op(). */
};

/* A node is where resources run. A voter is a node in Corosync's nodelist; only a voter
 * can be a member of a view, and only voters count for a majority. A remote node is never
 * PENDING; it is ACTIVE or LEAVING exactly while it has an executor. */
struct mu_state_node {
    uint32_t id;
    const char *name;
    enum mu_node_state state;
    uint64_t incarnation;   /* Of its newest daemon; 0: never seen. */
    const char *boot_id;    /* Of that daemon; empty when never seen. */
    uint64_t machine_id;    /* See node/machine_id.h. */
    uint64_t joined_view;   /* Number of the view in which it joined. */
    int64_t since_ms;       /* Wall clock of the newest change of 'state'. */
    int64_t grace_until_ms; /* LOST_GRACE: cluster time at which it becomes
                               unclean, INT64_MAX: it has left in order, and
                               what runs there is left alone. PENDING: until
                               then what ran there counts as there, and nothing
                               moves because of it. Else 0. */
    bool has_run;           /* Something may have been started there since it
                               was last known to run nothing. */
    bool was_fenced;        /* DOWN because of a fencing. */
    bool is_confirmed_off;  /* By a user, and it has not joined since. */
    bool is_newly_down;     /* Since the state was last complete. */
    bool is_doubted;        /* UNKNOWN, UNCLEAN: only provisionally; see doubt.h. */
    bool is_unheard;        /* LOST_GRACE, UNCLEAN: it may have done more than is recorded. */
    bool is_remote;         /* It is no voter; see mu_state_is_voter(). */
    uint32_t executor_id;   /* Remote: see mu_state_find_executor(). Else 0. */
    struct mu_pair *attributes; /* Transient, sorted by name. */
    uint32_t attributes_count;
    struct mu_state_remote remote; /* Zero for a voter. */
};

/* Which entry of a resource's history on a node. Sorted as listed. */
enum mu_slot {
    MU_SLOT_LAST,      /* The newest operation without interval. */
    MU_SLOT_FAILURE,   /* The newest failed one. */
    MU_SLOT_RECURRING, /* One per interval and name. */
};

/* Digests of some of the parameters, each with the names of those that it
 * covers, or leaves out: they tell later what kind of change there was. Texts are
 * empty when nothing is known. */
struct mu_state_parts {
    const char *restart_params; /* As in mu_reload. */
    const char *restart_digest;
    const char *private_params;
    const char *nonprivate_digest;
};

struct mu_state_history {
    uint32_t node_id;
    struct mu_op op;
    enum mu_slot slot;
    enum mu_agent_class agent_class;
    struct mu_agent_spec agent; /* The provider is empty when the class has none. */
    int32_t call_id;        /* Grows with each result in the cluster. */
    int32_t rc;
    int32_t expected_rc;
    enum mu_op_status status;
    int64_t changed_ms;     /* Wall clock of the result's newest change. */
    int64_t exec_ms;
    const char *exit_reason;   /* For display; empty when none. Set by replica/reason.h. */
    const char *params_digest; /* 32 hex digits, or empty. */
    const char *migrate_source; /* Empty except for migrations. */
    const char *migrate_target;
    struct mu_state_parts parts; /* LAST only. */
    enum mu_failure_code reason_code;
    bool was_promoted; /* Or may have been, before this. LAST only. */
};

/* The operation history of one node. It is not part of the node's row, because it outlives
 * the removal of the node from the nodelist. */
struct mu_state_node_history {
    uint32_t node_id;
    uint32_t count;
    uint32_t capacity;
    struct mu_state_history *rows; /* Sorted by resource and slot. */
    int32_t call_id_max;           /* Derived: no row has a greater call id. */
};

/* The remote nodes on which a probe has found a resource not running; see inactive_set.h. */
struct mu_state_inactive {
    struct mu_state_history row; /* Its node id is 0. */
    struct mu_node_set nodes;    /* Positions in the nodes of the state. */
};

/* A position among the history entries of all nodes. Zero is the first. */
struct mu_state_history_cursor {
    uint32_t node;
    uint32_t row;
};

/* An agent's operation that has been released and has not answered. */
struct mu_pending_op {
    uint64_t op_id;
    uint32_t node_id;       /* Where it runs. */
    struct mu_op op;
    const char *instance;   /* Numbered name; equal to 'resource' mostly. */
    enum mu_task task;
    int64_t timeout_ms;
    int32_t expected_rc;
    struct mu_agent_spec agent;
    const char *migrate_source; /* Node names; empty except for migrations. */
    const char *migrate_target;
    struct mu_pair *meta;   /* What only the plan knew. */
    uint32_t meta_count;
    int64_t deadline_ms;    /* Cluster time by which a result must be here. */
    int64_t released_wall_ms;
    uint32_t action;        /* Of the current plan, or MU_PLAN_NONE. */
    int64_t lock_ms;        /* As in mu_action. */
    uint64_t sequence;      /* On a remote node: its 'released' after this one. Else 0. */
    uint64_t link_epoch;    /* It makes the link (link_epoch, op_id). Else 0. */
    uint32_t remote_id;     /* An operation of a connection: the id of its node. Else 0. */
    uint64_t next_op_id;    /* Derived: see mu_state_next_pending_op(). */
};

enum mu_fence_state {
    MU_FENCE_RUNNING, /* An agent has been asked. */
    MU_FENCE_PAUSING, /* The next try waits for 'due_ms'. */
    MU_FENCE_DONE,
    MU_FENCE_CANCELLED, /* The target came back, or was found down. */
};

/* A fencing, pending or past. All pending ones are kept, and the newest MU_STATE_FENCES_MAX. */
struct mu_state_fence {
    uint64_t op_id;        /* As in plans and snapshots. */
    uint32_t target_id;
    const char *action;    /* reboot, off, on. */
    enum mu_fence_state state;
    uint32_t executor_id;  /* Node that runs the agent; 0: none found yet. */
    uint64_t target_incarnation; /* Which life of the target is to be ended. */
    const char *device;    /* Id of the stonith resource, or how it was
                              confirmed. */
    uint32_t attempt;      /* From 1; a result of another one is ignored. */
    uint32_t step;         /* Position in the list of steps; see fence.h. */
    uint32_t tries;        /* Of this step. */
    uint32_t rounds;       /* How often all steps have failed. */
    int64_t due_ms;        /* Cluster time of the next try, or of giving up on
                              the running one. Once it has ended:
                              until when a shot may still come; or 0. */
    int64_t delay_ms;      /* To wait before the first try; negative: skip all delays. */
    int64_t asked_wall_ms;
    int64_t ended_wall_ms; /* 0 while pending. */
    struct mu_failure_reason failure;  /* The newest. */
    struct mu_failure_reason obstacle; /* Why the lease step could not be tried after it. */
    const char *reason;    /* Both, for display; empty when none. Set by replica/reason.h. */
    const char *cause;     /* Why the node is fenced; empty when unknown. */
    const char *cause_resource; /* The instance whose failure is the cause, or empty. */
    const char *client;    /* The name that the requester gave itself, or null. */
    uint32_t origin_id;    /* The node of that requester; 0 if there is none. */
    int64_t timeout_ms;    /* Its limit for the agents of the first round; or 0. */
    uint32_t action_index; /* Of the current plan, or MU_PLAN_NONE. */
    uint32_t lease_attempt; /* Counts the requests to a guard that have ended. */
    int64_t lease_due_ms;   /* Cluster time of the next such request; 0: it stands.
                               After a proof: when a device's agent that still
                               runs is cancelled; 0: none runs. */
    bool is_by_lease;       /* DONE, and proven by the target's lease alone. */
    bool was_member;        /* The target, when the fencing was requested; so it had power. */
    bool has_device_failed; /* In any attempt. */
};

enum {
    /* How long a cluster that has just become quorate waits for nodes that
     * nobody has seen, before it takes them to be lost. */
    MU_STATE_UNSEEN_GRACE_MS = 20000,
    /* How long a daemon may be away before its node counts as lost. */
    MU_STATE_GRACE_MS = 10000,
    MU_STATE_FENCES_MAX = 64,
    MU_STATE_REQUESTS_MAX = 256,
};

enum mu_run { /* Progress of one action of the plan. */
    MU_RUN_WAITING,
    MU_RUN_RUNNING,
    MU_RUN_DONE,
    MU_RUN_FAILED,
    MU_RUN_HELD,    /* The safety kernel objects to it for now. */
    MU_RUN_DROPPED, /* The plan was given up before it was released. */
};

struct mu_state_action {
    enum mu_action_kind kind;
    enum mu_task task;
    struct mu_op op;       /* As in mu_action; absent strings are empty. */
    const char *instance;
    struct mu_agent_spec agent;
    uint32_t node_id;      /* 0 for pseudo actions. */
    struct mu_node_set *nodes; /* A probe set: the positions of the nodes whose result is
                                  outstanding. Else null. */
    int64_t timeout_ms;
    int64_t start_delay_ms;
    int64_t fence_delay_ms;
    int64_t lock_ms;
    int32_t expected_rc;
    int32_t priority;
    bool can_fail;
    uint64_t op_id;        /* Given at DECIDE; of the flight if it was in
                              flight already. */
    struct mu_pair *meta;
    uint32_t meta_count;
    uint32_t *after;       /* Indexes of actions. */
    uint32_t after_count;
    enum mu_run run;
};

struct mu_state_member { /* Of the current view. */
    uint32_t node_id;
    uint64_t incarnation;
    uint32_t feature_level;
    uint32_t processors; /* Of its machine; for limits of parallel work. */
    bool has_promised;   /* Its promise for the current epoch is durable. */
    uint64_t kept_serial; /* The newest 'kept_serial' of the state that is on its disk. */
    int64_t links_due_ms; /* Cluster time by which its next LINKS must come; 0: none must. */
};

/* A resource that its node took down in order: it waits for that node. Sorted
 * by node, then resource. */
struct mu_state_lock {
    uint32_t node_id;
    const char *resource; /* History id. */
    int64_t since_ms;     /* Wall clock: when the node was asked to leave. */
};

/* An attribute that waits before it counts; see dampen.c. */
struct mu_state_damped {
    uint32_t node_id;
    const char *name;
    const char *value;
    bool has_value; /* Else it will be removed. */
    int64_t due_ms; /* Cluster time. */
};

/* A live move whose beginning was lost from sight with its node's daemon: it may
 * still be under way. Nothing that is done on its target before the source has
 * spoken again says anything about the resource. */
struct mu_state_move {
    uint32_t node_id;     /* The source. */
    uint32_t target_id;
    const char *resource; /* History id. */
};

/* How long the successes of one operation took: of a resource by its history
 * id, of a fencing by the name of its target. Sorted by name, then task. */
struct mu_state_duration {
    const char *name;
    enum mu_task task;
    uint32_t node_id;  /* Where it was last; 0 for a fencing. */
    int32_t call_id;   /* Of the newest; 0 for a fencing. */
    int64_t newest_ms;
    int64_t mean_ms;   /* Of all, the newer the heavier. */
};

/* A primitive that the configuration does not name any more. */
struct mu_state_removed {
    const char *resource;
    enum mu_agent_class agent_class;
    const char *class_name;
    const char *provider; /* Empty when the class has none. */
    const char *type;
};

/* The agent of a primitive that has never been seen running. */
struct mu_state_new_agent {
    uint64_t key;     /* A digest of the primitive's id and the agent's name. */
    int64_t store_ms; /* Cluster time from which the disks keep it; 0: they do. */
    uint32_t *promoted_ids; /* The nodes where it has started and promoted. Not on disk. */
    uint32_t promoted_count;
    uint32_t promoted_capacity;
};

/* A stop that has failed. */
struct mu_state_block {
    uint64_t key; /* That of the agent. */
    uint32_t node_id;
    const char *resource; /* History id. */
};

/* See unproven.h. */
struct mu_state_unproven {
    uint64_t serial;                   /* Counts the changes of what the disks keep. */
    struct mu_state_new_agent *agents; /* Sorted by key. */
    uint32_t agents_count;
    uint32_t agents_capacity;
    struct mu_state_block *blocks;
    uint32_t blocks_count;
    uint32_t blocks_capacity;
    struct mu_state_block *failed_stops; /* Of any agent. They outlast a fencing, but on no disk. */
    uint32_t failed_stops_count;
    uint32_t failed_stops_capacity;
};

/* Requests that were carried out; a repetition is not carried out again. */
struct mu_state_request {
    uint64_t incarnation; /* Of the daemon that took it from the client. */
    uint64_t request;
};

/* A configuration that has been proposed and is not on enough disks yet. */
struct mu_state_proposal {
    bool is_present;
    uint64_t index;            /* The revision it would become. */
    uint64_t origin_incarnation;
    uint64_t request;
    uint32_t acked[MU_MEMBERS_COUNT_MAX]; /* Node ids that have it on disk. */
    uint32_t acked_count;
    uint32_t refused[MU_MEMBERS_COUNT_MAX]; /* Node ids that cannot store it. */
    uint32_t refused_count;
    uint32_t asked[MU_MEMBERS_COUNT_MAX]; /* Node ids that may have stored it:
                                           members since it was proposed. */
    uint32_t asked_count;
    uint32_t needed_count;     /* The fewest that could have decided it so far. */
    bool is_refused;           /* Never to come into force; the client is told
                                  once a new epoch makes sure of that. */
    const char *refusal;       /* Why, of the first; empty when none. */
    union { /* Selected by 'is_jobs'; one field on the wire. */
        struct mu_span xml;       /* The configuration. */
        struct mu_span job_batch; /* Encoded entries for the job table. */
    };
    struct mu_span former; /* Leads from 'xml' back to the configuration. */
    struct mu_revision_author author;
    struct mu_writers writers; /* Those of 'xml'. */
    struct mu_span kept;   /* A revision that precedes 'xml' and never comes into force;
                              'former' then leads back from it. Empty: none. */
    bool was_interrupted;  /* A node that was asked has left the view since. */
    bool is_jobs;          /* Proposes 'job_batch', not a configuration; see
                              apply_jobs.c. */
};

/* A step in the life of a job that waits for its turn to be stored. */
struct mu_state_job_entry {
    enum mu_job_entry_type type;
    uint64_t incarnation; /* Of the daemon that has passed it on, */
    uint64_t request;     /* for which request; 0: none. */
    uint32_t node_id;     /* LOST: which. */
    struct mu_span bytes;
};

/* Actions that only a limit holds back, highest priority first. */
struct mu_state_queue {
    uint32_t head; /* Index of an action; MU_PLAN_NONE: the queue is empty. */
    uint32_t tail;
};

/* What the model of a revision lacks. */
enum mu_omission {
    MU_OMISSION_NONE,
    MU_OMISSION_CONSTRAINTS,
    MU_OMISSION_DETAILS, /* Also all that mu_config_partial_strip() removes. */
};

/* See node/crash_loop.h. */
struct mu_state_omission {
    enum mu_omission current;
    enum mu_omission earlier; /* It is never less than 'current'. */
};

struct mu_state {
    struct mu_arena *arena;   /* Rows and strings. */
    uint64_t position;        /* Messages applied since this state began. */
    uint64_t epoch;           /* Of the newest quorate view; see PROMISED. */
    uint64_t view;            /* Number of the current view. */
    bool is_quorate;
    bool had_quorum;
    bool is_complete;         /* Enough promises: configuration may change. */
    bool is_forced;           /* This view may be complete without a majority. */
    uint64_t version;         /* Counts what matters to the scheduler. */
    uint64_t next_op_id;
    int32_t next_call_id;
    int64_t time_ms;          /* Cluster time: moves with TICK only. */
    int64_t wall_ms;          /* Wall clock of the newest TICK or VIEW. */
    int64_t quorate_since_ms; /* Cluster time since when quorate. */
    uint32_t pause_ms;        /* The coordinator's token timeout, or 0; see ring/pause.h. */
    struct mu_zone zone;      /* The coordinator's. */

    /* The configuration: content, and its place in the history. */
    struct mu_span config_xml; /* A <configuration> element. */
    struct mu_digest config_digest; /* Of those bytes. */
    struct mu_state_omission omission; /* It is local, and mu_state_decode() keeps it. */
    int64_t admin_epoch;
    int64_t config_epoch;      /* "epoch" of the CIB: counts changes. */
    uint64_t config_view_epoch; /* Epoch in which it was accepted. */
    uint64_t config_index;     /* Counts accepted configurations. */
    struct mu_revisions revisions; /* The newest belongs to it. */
    struct mu_writers writers; /* Of the configuration's entries. */
    struct mu_state_proposal proposal;

    struct mu_state_member *members; /* Of the view, sorted by node id. */
    uint32_t members_count;
    struct mu_state_node *nodes;
    uint32_t nodes_count;
    uint32_t nodes_capacity;
    uint64_t kept_serial; /* Counts the remote nodes that were connected after being down. */
    struct mu_state_node_history *node_histories; /* Sorted by node id. */
    uint32_t node_histories_count;
    uint32_t node_histories_capacity;
    struct mu_state_inactive *inactive; /* Sorted by resource. */
    uint32_t inactive_count;
    uint32_t inactive_capacity;
    struct mu_pending_op *pending_ops;
    uint32_t pending_ops_count;
    uint32_t pending_ops_capacity;
    struct mu_state_fence *fences;
    uint32_t fences_count;
    uint32_t fences_capacity;
    struct mu_status_ticket *tickets; /* Sorted by id. */
    uint32_t tickets_count;
    struct mu_state_lock *locks;
    uint32_t locks_count;
    struct mu_state_move *moves; /* As they were lost. */
    uint32_t moves_count;
    struct mu_state_damped *damped; /* In any order. */
    uint32_t damped_count;
    struct mu_pair *user_values; /* Transient attributes that restricted users have set. */
    uint32_t user_values_count;
    struct mu_state_removed *removed; /* See removed.h. */
    uint32_t removed_count;
    uint64_t removed_index; /* The newest configuration that has removed any. */
    struct mu_pair *exempt_nodes; /* Resource and node name; see former_agent.h. */
    uint32_t exempt_nodes_count;
    uint32_t exempt_nodes_capacity;
    uint64_t agent_change_op_id;  /* The first operation after the latest change of an agent. */
    int32_t agent_change_call_id; /* Later results of former agents are of such operations. */
    uint64_t superseded_index;    /* The older configuration of an unfenced voter, or 0. */
    uint64_t complete_epoch;      /* The newest in which this state was complete. */
    uint64_t complete_view;       /* The number of the newest such view. */
    bool is_unconfirmed;          /* No view has been complete since its cold start. */
    struct mu_state_unproven unproven;
    struct mu_state_duration *durations;
    uint32_t durations_count;
    uint32_t durations_capacity;
    struct mu_state_request *requests; /* The newest ones, oldest first. */
    uint32_t requests_count;

    /* Jobs. Of their changes, only those of a cluster update raise 'version'. */
    struct mu_jobs jobs;
    struct mu_state_job_entry *job_entries; /* Oldest first. */
    uint32_t job_entries_count;
    uint32_t job_entries_capacity;
    uint32_t job_entries_proposed; /* So many of them are being stored. */
    bool is_config_waiting; /* A configuration was put off because of jobs: it is
                               next. */

    /* The plan being carried out. */
    uint64_t plan_version;  /* 'version' for which it was made. */
    uint64_t plan_number;   /* Counts accepted plans. */
    bool is_plan_dropped;   /* Given up: a new one is due. */
    struct mu_state_action *actions;
    uint32_t actions_count;

    /* Derived from the above; not encoded. */
    const struct mu_config *config; /* Null while there is none. */
    struct mu_arena *config_arena;  /* Holds 'config' and 'config_xml'. */
    unsigned char *config_room;     /* Where 'config_xml' is: the next may fit, too. */
    size_t config_room_size;
    size_t config_size;             /* In 'config_arena' after all of it was read. */
    size_t live_bytes;              /* In 'arena' after the last compaction. */
    uint64_t compactions_count;     /* Each one invalidates all pointers into 'arena'. */
    uint32_t *blockers;             /* Per action: predecessors not done. */
    uint32_t *successors_start;     /* Per action and one more: into the next. */
    uint32_t *successors;           /* Actions that wait for an action. */
    uint32_t *ready_next;           /* Per action: the next in its queue. */
    struct mu_state_queue *ready;   /* One per position in 'nodes', and a last one for
                                       the actions that no limit concerns. */
    uint32_t ready_count;
    struct mu_node_set due;         /* The nodes whose queues the runner is to visit; valid
                                       within one message. */
    uint32_t *probe_sets;           /* Such actions that are not done, in the order of release. */
    uint32_t probe_sets_count;
    uint32_t done_count;            /* Actions that are MU_RUN_DONE. */
    uint32_t held_count;            /* Actions that are MU_RUN_HELD. */
    uint32_t remotes_count;         /* Nodes that are no voters. */
};

/* Makes 'state' empty: no nodes, no configuration, position 0. Its rows grow
 * on 'arena', its configuration on 'config_arena'; both are reset. */
void mu_state_init(struct mu_state *state, struct mu_arena *arena,
                   struct mu_arena *config_arena);

/* What 'proposal' is while there is none. */
struct mu_state_proposal mu_state_no_proposal(void);

/* Nothing is known of any part. */
struct mu_state_parts mu_state_no_parts(void);

/* Tells whether something is known of one. Its texts may be null. */
bool mu_state_has_parts(const struct mu_state_parts *parts);

/* Copies 'text' into the state's memory; null becomes empty. */
const char *mu_state_text(struct mu_state *state, const char *text);
/* What only the plan knows of an action, or "". */
const char *mu_state_get_meta(const struct mu_state_action *action, const char *name);

/* Encodes all of 'state' on 'arena'. The same state gives the same bytes. */
struct mu_span mu_state_encode(const struct mu_state *state,
                               struct mu_arena *arena);

/* Replaces the content of 'state' by what 'bytes' say. -EBADMSG when they are
 * no encoded state; 'state' is then empty. */
MU_NODISCARD int mu_state_decode(struct mu_state *state, struct mu_span bytes);

/* Encodes and decodes 'state' when dead rows and strings have piled up. All
 * pointers into it become invalid. */
void mu_state_compact(struct mu_state *state, struct mu_arena *scratch);

/* Reads 'xml' into state->config (strictly). Errors as mu_config_read(). */
MU_NODISCARD int mu_state_set_config(struct mu_state *state,
                                     struct mu_span xml,
                                     struct mu_errbuf *err);

/* The same with what was read from 'xml' before: its digest, and 'config', which is all
 * that is on 'arena'. Afterwards 'arena' is empty. */
void mu_state_take_config(struct mu_state *state, struct mu_span xml,
                          struct mu_digest digest, const struct mu_config *config,
                          struct mu_arena *arena);

/* Finds, on 'arena', how little has to be read of 'xml' to have it take the place of the
 * text in force. False: all of it, because more has changed, or what changed before has
 * left too much behind. */
MU_NODISCARD bool mu_state_find_part(const struct mu_state *state, struct mu_arena *arena,
                                     struct mu_span xml, struct mu_config_part *ret_part);

/* As mu_state_take_config() with the 'part' that was found for 'xml'. */
void mu_state_take_part(struct mu_state *state, struct mu_span xml,
                        struct mu_digest digest, const struct mu_config_part *part);

/* Sets the options of 'config', which can be null, to their values at state->wall_ms. The options
 * of state->config must follow from the encoded state alone, so call this function whenever that
 * time, the zone or the feature level has changed. */
void mu_state_resolve_options(const struct mu_state *state, const struct mu_config *config);

/* From now on dates without an offset are in 'zone'. */
void mu_state_set_zone(struct mu_state *state, const struct mu_zone *zone);

/* Builds 'blockers', 'successors' and the queues for the current plan. */
void mu_state_index_plan(struct mu_state *state);

/* Puts an action that waits for nothing any more into its queue. */
void mu_state_queue_action(struct mu_state *state, uint32_t index);

/* Returns the history of a node; never null. If it has entries, the result follows later
 * changes until another node gets its first entry. */
const struct mu_state_node_history *mu_state_node_history(const struct mu_state *state,
                                                          uint32_t node_id);

/* Returns the entry at 'cursor' and advances it, node by node. Null at the end. */
static inline struct mu_state_history *
mu_state_next_history(const struct mu_state *state, struct mu_state_history_cursor *cursor)
{
    for (; cursor->node < state->node_histories_count; cursor->node++, cursor->row = 0) {
        const struct mu_state_node_history *history = &state->node_histories[cursor->node];

        if (cursor->row < history->count) {
            return &history->rows[cursor->row++];
        }
    }
    return NULL;
}

/* Returns the history entry with the key of 'key' (node, resource, slot, and for
 * recurring ones name and interval), or null. */
const struct mu_state_history *
mu_state_find_history(const struct mu_state *state,
                      const struct mu_state_history *key);

/* Returns the position that the first row of 'resource' has or would get. */
uint32_t mu_state_find_first_row(const struct mu_state_node_history *history, const char *resource);

/* Returns the set of 'resource', or null. */
struct mu_state_inactive *mu_state_find_inactive(const struct mu_state *state, const char *resource);

/* If the node is in the set of 'resource', moves it from there to a row. */
void mu_state_expand_inactive(struct mu_state *state, uint32_t node_id, const char *resource);

/* Removes the node from all sets. */
void mu_state_forget_inactive(struct mu_state *state, uint32_t node_id);

static inline bool
mu_state_is_probe(const struct mu_state_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_MONITOR &&
           action->op.interval_ms == 0;
}

/* Writing rows. Each returns a row that may be filled in at once and is not
 * to be kept: the next insertion moves it. */
struct mu_state_node *mu_state_get_node(struct mu_state *state, uint32_t id);
struct mu_state_node *mu_state_add_node(struct mu_state *state, uint32_t id,
                                        const char *name);
void mu_state_remove_node(struct mu_state *state, uint32_t position);
/* Adds a remote node that is DOWN. No node may have the id mu_state_remote_id(name). */
struct mu_state_node *mu_state_add_remote(struct mu_state *state, const char *name,
                                          enum mu_remote_kind kind);
struct mu_state_member *mu_state_get_member(struct mu_state *state,
                                            uint32_t node_id);
/* Null if the node has no history. */
struct mu_state_node_history *mu_state_get_node_history(struct mu_state *state,
                                                        uint32_t node_id);
/* Null if there is no entry with the key of 'key'. */
struct mu_state_history *mu_state_get_history(struct mu_state *state,
                                              const struct mu_state_history *key);
/* Finds or makes the row, and writes down what was done and by which agent; that is
 * borrowed from 'key'. The rest is the caller's to say. */
struct mu_state_history *
mu_state_put_history(struct mu_state *state,
                     const struct mu_state_history *key);
struct mu_pending_op *mu_state_add_pending_op(struct mu_state *state,
                                            uint64_t op_id);
struct mu_pending_op *mu_state_get_pending_op(struct mu_state *state,
                                            uint64_t op_id);
/* Enters a pending operation into the index of its node, once 'node_id' is set. */
void mu_state_index_pending_op(struct mu_state *state, struct mu_pending_op *pending);
void mu_state_remove_pending_op(struct mu_state *state, uint64_t op_id);
struct mu_state_fence *mu_state_add_fence(struct mu_state *state,
                                          uint64_t op_id);
struct mu_state_fence *mu_state_get_fence(struct mu_state *state,
                                          uint64_t op_id);

/* Locks a resource to a node. */
void mu_state_put_lock(struct mu_state *state, const struct mu_state_lock *lock);

/* Ends the lock of the resource with history id 'resource' (null: of all) to a
 * node. Returns whether there was one. */
bool mu_state_end_locks(struct mu_state *state, uint32_t node_id,
                     const char *resource);

/* Forgets the locks of resources that are not configured any more. */
void mu_state_forget_locks(struct mu_state *state);

/* Visits what outlives a stop of the whole cluster, beside the configuration:
 * the locks and the tickets; see archive.h. */
void mu_state_visit_kept(struct mu_archive *archive, struct mu_state *state);

/* Takes a measured time into account; 'seen->mean_ms' is not regarded. */
void mu_state_measure(struct mu_state *state,
                      const struct mu_state_duration *seen);

/* Forgets the times of resources that are not configured any more. */
void mu_state_forget_durations(struct mu_state *state);

/* Remembers that a request was carried out, and tells whether one was. */
void mu_state_add_request(struct mu_state *state, uint64_t incarnation,
                          uint64_t request);
bool mu_state_find_request(const struct mu_state *state, uint64_t incarnation,
                           uint64_t request);

/* Returns the fencing of node 'target_id' that has not ended, or null. That it
 * is let in again ("on") is no fencing. */
struct mu_state_fence *mu_state_find_fence(const struct mu_state *state,
                                           uint32_t target_id);

/* Likewise the unfencing of it. */
struct mu_state_fence *mu_state_find_unfence(struct mu_state *state,
                                             uint32_t target_id);

/* Which history entries to forget. */
struct mu_state_filter {
    uint32_t node_id;      /* 0: on every node. */
    const char *resource;  /* Null: of every resource. */
    bool recurring_only;   /* Only recurring entries, */
    int64_t interval_ms;   /* of this interval; -1: of any. */
    const char *op_name;   /* Null: of any operation. */
    bool failures_only;    /* Only entries that record a failure. */
};

/* Forgets the history entries that 'filter' names; returns how many. */
uint32_t mu_state_forget(struct mu_state *state,
                         const struct mu_state_filter *filter);

/* Sets a transient attribute of 'node'; a null 'value' deletes it. Returns
 * whether anything changed. */
bool mu_state_set_attribute(struct mu_state *state, struct mu_state_node *node,
                            const char *name, const char *value);

/* Returns the value of a transient attribute, or null. */
const char *mu_state_get_attribute(const struct mu_state_node *node,
                                   const char *name);

/* Returns the member on the node with 'node_id', or null. */
const struct mu_state_member *mu_state_find_member(const struct mu_state *state,
                                                   uint32_t node_id);

/* Returns the node with 'id', or null. */
const struct mu_state_node *mu_state_find_node(const struct mu_state *state,
                                               uint32_t id);

static inline bool
mu_state_is_voter(const struct mu_state_node *node)
{
    return !node->is_remote;
}

/* Returns the id that the remote node 'name' has or would get. */
uint32_t mu_state_remote_id(const char *name);

/* Returns the pending operation with 'op_id', or null. */
const struct mu_pending_op *mu_state_find_pending_op(const struct mu_state *state, uint64_t op_id);

/* Returns the pending operation on 'node' that follows 'previous' (null: the first), in the
 * order of their ids; or null. For a remote node this does not search those of other nodes. */
const struct mu_pending_op *mu_state_next_pending_op(const struct mu_state *state,
                                                     const struct mu_state_node *node,
                                                     const struct mu_pending_op *previous);

/* Returns the number of voters, present or not. Every majority is derived from it. */
uint32_t mu_state_count_voters(const struct mu_state *state);

/* Returns the smallest number that is more than half of the voters. */
uint32_t mu_state_majority(const struct mu_state *state);

/* Returns the voter that executes and reports the operations of the node with 'node_id':
 * for a voter, the node itself. Null if the node is unknown or has no executor. */
const struct mu_state_node *mu_state_find_executor(const struct mu_state *state,
                                                   uint32_t node_id);

/* Tells whether the executor of the node with 'node_id' is a member of the view, and is not down.
 * A node that has shut down stays a member until the next view. */
bool mu_state_is_reachable(const struct mu_state *state, uint32_t node_id);

/* Returns the index of the node called 'name' in config->nodes, or
 * MU_CONFIG_NONE. */
uint32_t mu_state_find_configured(const struct mu_state *state,
                                  const char *name);

/* Returns the entry that has the id of 'node' and a name that no node has any more,
 * unless 'node' has an entry under its own name. Else null. */
const struct mu_config_node *mu_state_find_renamed(const struct mu_state *state,
                                                   const struct mu_state_node *node);

/* Returns the primitive that the history id 'resource' belongs to (with or
 * without an instance number), or MU_CONFIG_NONE. */
uint32_t mu_state_find_primitive(const struct mu_config *config, const char *resource);

/* The same for a resource of any kind, such as a group with the ID of a removed primitive. */
uint32_t mu_state_find_resource(const struct mu_config *config, const char *resource);

/* The same for an ID from the history, or that of a guest's container, which can be a group. A
 * group does not stand for a removed primitive with its ID, unless a connection names the group. */
uint32_t mu_state_resolve_id(const struct mu_state *state, const char *id);

/* Returns the node called 'name', or null. */
const struct mu_state_node *
mu_state_find_node_by_name(const struct mu_state *state, const char *name);

/* Builds all that the scheduler needs at 'wall_ms', on 'arena'; texts, attributes
 * and tickets are borrowed from 'state'. 'coordinator' is a node id, or 0. Null while there is
 * no configuration. */
const struct mu_snapshot *mu_state_make_snapshot(const struct mu_state *state,
                                                 uint32_t coordinator,
                                                 int64_t wall_ms,
                                                 struct mu_arena *arena);

/* Builds the typed status for the scheduler on 'arena', borrowing likewise. Nodes come in the scheduler's order. */
const struct mu_status *mu_state_make_status(const struct mu_state *state,
                                             struct mu_arena *arena);

/* Makes what rules may look at of a node on 'arena': its name and attributes, and
 * nothing else of a status. Null when there is no such node. */
const struct mu_status_node *mu_state_node_status(const struct mu_state *state,
                                                  uint32_t node_id,
                                                  struct mu_arena *arena);

/* Configurations and batches for the table of jobs are decided one after the other:
 * how many have been. */
uint64_t mu_state_sequence(const struct mu_state *state);

/* The lowest feature level among the members: what a later one has added to the
 * state is neither encoded nor sent before all of them can read it. */
uint32_t mu_state_level(const struct mu_state *state);

/* Epochs are hundreds. Those between them are begun by so few members that they may
 * never change the configuration: it is that of the hundred before, and what others
 * have acknowledged meanwhile has a later hundred. */
uint64_t mu_state_epoch_after(uint64_t epoch);
uint64_t mu_state_epoch_of_few(uint64_t epoch);
/* Forced operation starts a new generation of epochs. Its number is the wall clock in
 * seconds, so that of two nodes that were forced separately the later one wins. */
uint64_t mu_state_epoch_forced(uint64_t epoch, int64_t wall_ms);

/* Returns what to add to that epoch, so that its shortened form also exceeds that of 'epoch'. */
uint64_t mu_state_epoch_carry(uint64_t epoch);
uint64_t mu_state_epoch_generation(uint64_t epoch);
uint64_t mu_state_epoch_first_of_generation(uint64_t generation);
/* Maps a forced epoch to 29 bits. The order is kept if views last 8 s on average. */
uint64_t mu_state_epoch_shorten(uint64_t epoch);
/* The epoch up to which a state knows what was acknowledged. */
uint64_t mu_state_epoch_known(uint64_t epoch);

/* Returns the digest of the whole state. What has not changed since the
 * last time costs nothing: the configuration, and each job. */
struct mu_digest mu_state_digest(const struct mu_state *state,
                                 struct mu_arena *scratch);

/* Tells whether 'node' has left in order while something in maintenance runs on
 * it: it is not lost before the maintenance is over. */
bool mu_state_is_left_alone(const struct mu_state_node *node);

/* A short word for a node's state: "active", "unclean", ... */
const char *mu_state_node_word(enum mu_node_state state);

#endif /* MU_REPLICA_STATE_H */
