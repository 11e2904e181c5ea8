/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_POLICY_H
#define MU_AGENTS_PG_POLICY_H

/* Policy: the decisions of the PostgreSQL agent. Pure: facts in, one step out. The process can be
 * killed between any two steps, or within one.
 *
 * Invariant: in synchronous mode, each holder of the record has every acknowledged commit.
 *
 * 1. The primary acknowledges a commit only when all other holders have flushed it. It stops
 *    waiting for a standby only after the cluster has stored a record without it.
 * 2. A standby becomes a holder only after the primary waits for it, and after it has then
 *    reached the primary's position (the barrier).
 * 3. Only a holder with unaltered data is promoted, after the cluster has stored its new term.
 * 4. A standby follows a primary only if its WAL is a prefix of that primary's. Otherwise it
 *    leaves the holders in a durable record, and is rewound or copied.
 * 5. Data that might have a commit that the primary lacks is kept, and never rewound.
 *
 * quorum.h relaxes the invariant and rule 1 by one standby, and tightens rule 3 to match. */

#include "agents/pg/core/record.h"

/* A node's part in a rolling restart; see turn.h. */
enum mu_pg_turn {
    MU_PG_TURN_NONE,
    MU_PG_TURN_IDLE,
    MU_PG_TURN_REQUESTED,
    MU_PG_TURN_DEFERRED, /* The standby restarts once more, after the primary. */
    MU_PG_TURN_RUNNING,
    MU_PG_TURN_CANCELLED,
    MU_PG_TURN_FAILED,
};

/* What the cluster reports. It can be outdated; a record that is based on it is then refused. */
struct mu_pg_cluster_facts {
    struct mu_pg_record record;
    mu_pg_nodes known; /* Are nodes of the cluster. */
    mu_pg_nodes online;
    mu_pg_nodes promotable; /* Have a positive promotion score. */
    mu_pg_nodes forced;     /* Have the operator's request for a promotion. */
    enum mu_pg_turn turns[MU_PG_NODES_MAX];
    struct mu_pg_report reports[MU_PG_NODES_MAX]; /* Of the other online nodes. */
    uint64_t generation;                          /* Changes with each forced start. */
    struct mu_pg_mark mark;                       /* The newest of this term or the last. */
    bool is_managed;
    bool is_stopping;         /* The target role allows no primary. */
    bool is_read_only;        /* The target role is Unpromoted. */
    bool is_promotion_forced; /* On this node, by the operator. */
};

enum mu_pg_directory {
    MU_PG_EMPTY,
    MU_PG_FILES,  /* Has no readable control file. */
    MU_PG_UNUSED, /* A database without user data. */
    MU_PG_DATABASE,
};

enum mu_pg_role { MU_PG_STOPPED, MU_PG_STANDBY, MU_PG_PRIMARY };

struct mu_pg_server_facts {
    enum mu_pg_directory directory;
    enum mu_pg_role role;
    uint64_t system_id;
    uint64_t checkpoint;
    uint64_t checkpoint_timeline;
    uint64_t followed_term; /* Configured; 0: it follows no primary. */
    mu_pg_nodes awaited;    /* The configured synchronous standbys; 0 if is_edited. */
    bool is_quorum;         /* A commit waits for all of 'awaited' but one. */
    bool is_clean;          /* It has shut down as a primary, and can start without a recovery. */
    bool is_uncontrolled;   /* It refuses a new connection of the agent, or a reload. */
    bool is_hung;           /* Its storage completes no flush. */
    bool is_edited;         /* Someone else has written synchronous_standby_names. */
    bool has_signal;        /* standby.signal */
    bool is_expected;       /* It has accepted connections, and the agent has not stopped it. */
    bool is_disk_full;
    int64_t full_ms;         /* For how long. */
    bool needs_restart;      /* To follow the primary, it needs other settings. */
    unsigned failed_starts;  /* In a row, with a valid configuration. */
    int64_t stalled_ms;      /* So long a standby has lacked WAL, or a primary is_applied. */
    uint64_t stalled_before; /* Until it opens: the end of the segment in which it waits. */
    bool is_responding;      /* If not, all of the following are zero. */
    bool is_streaming;
    bool is_replayed; /* It has replayed all its WAL, and receives none. */
    bool is_detached; /* It has no source, and 'received' is the end of its WAL. */
    bool is_paused;
    bool has_conflict;       /* A query holds up the replay. */
    int64_t replay_delay_ms; /* At least so long, some WAL has waited for its replay. */
    uint64_t failover_slots; /* As in the report. */
    bool is_commit_weak;     /* synchronous_commit does not wait for a standby's flush. */
    bool is_applied;         /* The server and all WAL senders use 'awaited'. */
    uint64_t timeline;
    uint64_t position; /* Flushed by a primary, replayed by a standby. */
    uint64_t received;
    uint64_t lag;
    mu_pg_nodes slots; /* Have a slot of the record's term. */
    bool has_old_slots;
};

/* The standbys as the primary sees them; see peers.h. */
struct mu_pg_peer_facts {
    mu_pg_nodes near; /* Stream, with little lag. */
    mu_pg_nodes lost; /* Have timed out or, in asynchronous mode, exceed max_lag. */
    mu_pg_nodes slow;
    mu_pg_nodes at_barrier;
    mu_pg_nodes oversized; /* Their slots retain too much. */
};

/* The primary of the record's term, as a standby that does not stream sees it. */
struct mu_pg_source_facts {
    bool is_reachable;
    bool is_slot_active;
    bool is_checkpointed; /* On its current timeline. */
    uint64_t fork;        /* The end of the standby's timeline in its history; 0: not in it. */
    uint64_t position;
};

/* What this process has done. */
struct mu_pg_progress {
    uint64_t claimed_term;
    uint64_t barrier;
    uint64_t barrier_serial; /* Of the record then. MU_PG_AWAIT resets it, and the two flags. */
    mu_pg_nodes donor;       /* Of the last MU_PG_CATCH_UP. */
    bool is_resuming;        /* The claim has kept the timeline. */
    bool is_checkpointing;
    bool is_checkpointed;
    bool is_new; /* It has started within standby_timeout. */
};

struct mu_pg_settings {
    bool is_async;
    bool is_quorum;
    mu_pg_nodes async_nodes; /* Are never awaited, and so never holders. */
    bool blocks;             /* Without a standby. */
    uint64_t max_lag;
    uint64_t max_slot_size; /* 0: only the free space limits it. */
    int64_t standby_timeout_ms;
};

struct mu_pg_facts {
    mu_pg_nodes self;
    bool is_promoting; /* This process is the promote action. */
    bool is_demoting;  /* The demote action is about to stop the server. */
    uint64_t wall_s;
    uint64_t nonce; /* Differs from every earlier ballot. */
    struct mu_pg_settings settings;
    struct mu_pg_cluster_facts cluster;
    struct mu_pg_local local;
    struct mu_pg_server_facts server;
    struct mu_pg_peer_facts peers;
    struct mu_pg_source_facts source;
    struct mu_pg_progress progress;
};

enum mu_pg_action {
    MU_PG_WAIT,
    MU_PG_STORE,   /* Store 'record' in the cluster, then save it as local.stored. */
    MU_PG_CLAIM,   /* Report its term, do the same, and set claimed_term and is_resuming. */
    MU_PG_FORCE,   /* The same as MU_PG_STORE, then MU_PG_SAVE and MU_PG_DISMISS. */
    MU_PG_DISMISS, /* Delete the operator's request for a promotion. */
    MU_PG_SAVE,    /* Save 'local'. */
    MU_PG_SEAL,    /* Await MU_PG_SENTINEL, create standby.signal, then clear may_write. */
    MU_PG_START,   /* As a standby that follows no primary. */
    MU_PG_DETACH,
    MU_PG_FOLLOW,     /* Save 'local', then stream from the slot of the record's term. */
    MU_PG_REWIND,     /* Through MU_PG_REWINDING to 'local'. */
    MU_PG_COPY,       /* Through MU_PG_COPYING to 'local'; see 'keeps_data'. */
    MU_PG_SET_SLOTS,  /* Only 'nodes' have a slot. */
    MU_PG_AWAIT,      /* Make 'nodes' the synchronous standbys, and follow no primary. */
    MU_PG_CHECKPOINT, /* Begin one. */
    MU_PG_SET_BARRIER,
    MU_PG_CATCH_UP, /* Stream from the standby in 'nodes', and set 'donor'. */
    MU_PG_RESUME,   /* Save 'local', await 'nodes', delete standby.signal, then start. */
    MU_PG_PROMOTE,
    MU_PG_REFUSE, /* The promotion. */
};

struct mu_pg_step {
    enum mu_pg_action action;
    struct mu_pg_record record;
    struct mu_pg_local local;
    mu_pg_nodes nodes;
    bool keeps_data;
    bool is_quorum;   /* MU_PG_AWAIT: all of 'nodes' but one are enough. */
    bool is_resuming; /* MU_PG_CLAIM */
};

/* Why a standby cannot be promoted. */
enum mu_pg_obstacle {
    MU_PG_ELIGIBLE,
    MU_PG_NO_RECORD,
    MU_PG_FOREIGN, /* The directory has something else than this database. */
    MU_PG_PROMOTED_BY_HAND,
    MU_PG_EXITED,
    MU_PG_PAUSED,
    MU_PG_DOUBTFUL,
    MU_PG_NO_HOLDER,
    MU_PG_ALTERED,
    MU_PG_NOT_READY,
    MU_PG_NO_VOTER,
};

struct mu_pg_step mu_pg_policy_decide(const struct mu_pg_facts *facts);
enum mu_pg_obstacle mu_pg_policy_find_obstacle(const struct mu_pg_facts *facts);

/* Returns whether the stopped server can become the primary again without a recovery, which would
 * empty its unlogged tables. It stays stopped for as long as that holds. */
bool mu_pg_policy_can_resume(const struct mu_pg_facts *facts);

/* Returns whether the data of this running standby is all that it has ever confirmed. */
bool mu_pg_policy_is_intact(const struct mu_pg_facts *facts);

/* Returns whether the cluster has promoted this node's data in the current term. */
bool mu_pg_policy_is_authorized(const struct mu_pg_facts *facts);

/* Returns whether another node runs as the primary of the current term. */
bool mu_pg_policy_has_source(const struct mu_pg_facts *facts);

/* Returns the other nodes that report 'phase' or a later one. */
mu_pg_nodes mu_pg_policy_select_nodes(const struct mu_pg_facts *facts, enum mu_pg_phase phase);

/* Returns the members that might have stored a newer record. */
mu_pg_nodes mu_pg_policy_select_unconfirmed(const struct mu_pg_facts *facts);

#endif /* MU_AGENTS_PG_POLICY_H */
