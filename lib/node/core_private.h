/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_CORE_PRIVATE_H
#define MU_NODE_CORE_PRIVATE_H

/* What the files of the core share about one core. Each group of members has
 * one owner, named with it; others read. */

#include "base/vec.h"
#include "model/op.h"
#include "node/core.h"
#include "node/lease.h"
#include "replica/apply.h"
#include "replica/body.h"
#include "replica/state.h"

enum {
    MU_CORE_DIGEST_SIZE = 33,
    /* A daemon that has not said HELLO within this time is left out; an
     * announced view that was not delivered is announced again. */
    MU_VIEW_SILENCE_MS = 3000,
    /* Rings that hear each other have merged within this time. */
    MU_VIEW_MERGE_MS = 1000,
};

/* A message that has been received in part. */
struct mu_core_partial {
    uint32_t node_id;
    uint64_t sequence;  /* 0: none. */
    enum mu_msg_type type;
    size_t doors_count; /* As they were when it began. */
    uint32_t received;
    uint32_t total;
    unsigned char *data; /* On the partial arena. */
};

/* What a daemon of the ring has said of itself. */
struct mu_core_hello {
    uint32_t node_id;
    uint32_t pid;
    uint64_t incarnation; /* 0: it has not said anything. */
    struct mu_body_hello body;
    bool is_outside; /* It came into the group after the view, and was not let in. */
};

/* A message kept until the state before it is here. */
struct mu_core_held {
    enum mu_msg_type type;
    uint32_t node_id;
    uint64_t incarnation;
    size_t doors_count; /* As they were when it began. */
    struct mu_span body;
};

/* A view that lets us in. Who has no state cannot tell one that came second, and
 * counts for nobody, from one that counts: the state says which it follows. */
struct mu_core_door {
    uint32_t source_id;
    uint64_t sequence; /* Of the message. */
    uint64_t number;
    uint64_t previous;
    size_t held_count; /* So much was held before it. */
};

enum mu_core_exec_kind {
    MU_CORE_EXEC_FLIGHT,
    MU_CORE_EXEC_FENCE,
    MU_CORE_EXEC_RECURRING,
    MU_CORE_EXEC_END, /* A stop that nobody has planned: we were fenced. */
};

/* An agent of ours that is running. */
struct mu_core_exec {
    uint64_t exec_id; /* 0: free. */
    enum mu_core_exec_kind kind;
    uint64_t op_id;   /* 0: its result is of no interest any more. */
    uint32_t attempt;
    struct mu_op_buffer op;
    int64_t again_ms; /* A recurring one: so long until the next run. */
    struct mu_instant began;
    bool is_probe_for_stop; /* A probe runs in place of this stop, which may follow. */
    char params_digest[MU_CORE_DIGEST_SIZE];
};

/* The stops of a node that was fenced and still runs, in rounds. */
struct mu_core_fenced {
    MU_VEC(const char *) active; /* Resources for the next round. */
    size_t round_count;          /* Resources in this round. */
    size_t running_count;        /* Those whose stop has not finished. */
};

/* A recurring operation that this node repeats. */
struct mu_core_recurring {
    struct mu_op_buffer op; /* An empty resource marks a free entry. */
    struct mu_instant due;
    uint64_t exec_id;           /* Running now, or 0. */
    struct mu_instant reported; /* When a change was last sent. */
    bool is_wanted;             /* Seen in the state in this pass. */
    struct mu_instant rests_until; /* A plan is about to end it; or 0. */
    bool is_to_choose; /* It has not run since a demotion; see no_primary.c. */
};

/* A live move from here that began under a state that is gone. */
struct mu_core_move {
    const char *resource;
    bool is_told; /* To the present one. */
};

/* Something that we owe the others until it is applied. */
struct mu_core_owed {
    enum mu_msg_type type;
    enum mu_lane lane;
    struct mu_span body;    /* On the outbox arena. */
    uint64_t sequence;      /* Of the newest sending; 0: not sent. */
    uint64_t op_id;         /* RESULT, else 0. */
    uint64_t client;        /* REQUEST and CONFIG. */
    uint64_t request;
    bool is_request;
    uint32_t target_id;     /* The node that is to be fenced, or said to be down; */
    uint64_t joined_view;   /* only as long as it has not joined again. */
    bool is_for_now;        /* Once refused it is not asked for again. */
    const char *obstacle;   /* Why it could not be done yet; or null. */
    bool is_force;          /* Asks for forced operation. */
    bool is_delivered;      /* The newest sending, to ourselves. */
    bool is_doubtful;       /* Others may have taken an earlier sending. */
    bool is_done;
    struct mu_instant sent; /* Or delivered. */
    struct mu_instant deadline; /* When the client is told; or NEVER. */
};

/* What an agent was told here and must be told again: the parameters with which
 * a resource was last run, because a removed one must be stopped with them; and
 * what only the plan knew of a recurring operation, for each time it repeats.
 */
struct mu_core_memory {
    struct mu_op_buffer op; /* Without name and interval: the resource's parameters. */
    const struct mu_pair *pairs;        /* On the memory arena. */
    uint32_t pairs_count;
};

/* A place in the sequence of what is stored. */
struct mu_core_place {
    uint64_t epoch;       /* In which it was stored, */
    uint64_t index;       /* and its number; 0: none. */
    uint64_t origin;      /* Stored as this proposal; 0: not known. */
    uint64_t request;
};

/* A batch of entries for the table of jobs, stored behind a record. */
struct mu_core_step {
    struct mu_core_place place;
    struct mu_span batch;
};

/* A configuration with the jobs beside it, on disk or on its way there, and the steps
 * that were stored since. */
struct mu_core_record {
    struct mu_core_place place; /* Of the newest step, or as 'base'. */
    struct mu_core_place base;
    struct mu_span bytes;
    bool has_jobs;              /* In 'bytes'. */
    MU_VEC(struct mu_core_step) steps; /* On the same arena. */
    size_t steps_size;
    bool is_superseded;         /* Of another history than the state: to be replaced. */
};

/* A configuration from this disk that the cluster's history does not contain. */
struct mu_core_conflict {
    struct mu_span xml;    /* Empty: there is none. */
    const char *message;   /* For the revision that keeps it. */
    uint64_t request;      /* Number of the proposal of that revision. */
    bool is_saved;         /* A copy is in a file. */
    struct mu_instant due; /* Not proposed before this time. */
};

/* A run of a job that has ended here; kept until the table knows. */
struct mu_core_job_end {
    uint64_t number;
    enum mu_job_how how;
    int32_t rc;
    char text[MU_REASON_SIZE_MAX];
    struct mu_instant sent; /* Not sent: 0. */
};

/* Since when a node is to be empty. */
struct mu_core_drain {
    uint32_t node_id;
    struct mu_instant since;
};

/* What the table of jobs, and what is to follow from it, depends on. */
struct mu_core_job_stamp {
    uint64_t decided;
    uint64_t epoch;
    uint64_t view;
    uint64_t version;
    bool is_complete;
};

/* What the disk holds. Owner: storage.c. */
struct mu_core_storage {
    uint64_t promised_epoch;
    uint32_t promised_ids[MU_MEMBERS_COUNT_MAX];
    uint32_t promised_count;
    uint64_t promised_view;   /* The view in which PROMISED was sent. */
    uint64_t covered_epoch;   /* The record that the promise covers. */
    uint64_t covered_index;
    struct mu_core_record record; /* The newest on disk. */
    struct mu_arena record_arena; /* Holds it. */
    struct mu_core_record pending; /* Being stored; else what was the newest
                                      before 'record'. */
    struct mu_arena pending_arena; /* Holds that. */
    uint64_t next_persist_id;
    uint64_t stored_view;     /* The view and epoch in which STORED was sent, */
    uint64_t stored_epoch;
    uint64_t stored_index;    /* and for which proposal. */
    uint64_t config_persist_id; /* Under way, or 0. */
    bool is_dropping;           /* It removes the newest of 'record'. */
    bool is_saving;             /* It writes the file of 'conflict'. */
    struct mu_core_place failed; /* What could not be stored last. */
    struct mu_core_step step;   /* Under way, if it has an index. */
    uint64_t epoch_persist_id;  /* Under way, or 0. */
    uint64_t epoch_persist_epoch;
    uint32_t epoch_persist_ids[MU_MEMBERS_COUNT_MAX];
    uint32_t epoch_persist_count;
    struct mu_span kept;           /* As in the newest promise written. */
    struct mu_arena kept_arena;    /* Holds it. */
    bool is_kept_stored;           /* It is known to be on disk, or will be. */
    bool is_kept_empty;            /* Nothing is in it but: */
    uint64_t kept_removed_index;   /* See removed.h. */
    struct mu_instant config_hold; /* After a failure: nothing before that. */
    struct mu_instant epoch_hold;
};

/* The ring and its view. Owners: view.c and gather.c. */
struct mu_core_membership {
    struct mu_arena ring_arena; /* Until the next ring. */
    bool has_ring;
    struct mu_ring_id ring;
    struct mu_instant ring_begun;
    struct mu_instant ring_contested; /* When the newest such began; or 0. */
    uint32_t ring_nodes[MU_MEMBERS_COUNT_MAX];
    uint32_t ring_nodes_count;
    struct mu_group_member members[MU_MEMBERS_COUNT_MAX];
    uint32_t members_count;
    bool is_in_group;         /* We are among 'members'. */
    bool has_quorum_news;     /* Corosync has said whether it is quorate. */
    bool is_quorate;          /* What it said. */
    struct mu_ring_id quorum_ring; /* For which ring. */
    struct mu_instant quorum_lost; /* When it said last that there is none any more. */
    uint32_t linked_count;    /* These two as in mu_event_quorum. */
    int64_t round_ms;
    bool is_objecting;        /* We were left out before we could speak. */
    bool is_hello_sent;
    struct mu_instant hello_due; /* When an objection is said again. */
    bool is_decided;          /* A view was announced in this ring. */
    bool is_view_sent;        /* By us, and not delivered yet. */
    struct mu_instant view_deadline; /* For silent members, lost sends. */
    struct mu_instant let_in_deadline; /* Of the others, who have a view. */
    struct mu_instant objection_deadline; /* Who was left out can object until
                                             then to a start from a disk. */
    struct mu_core_hello hellos[MU_MEMBERS_COUNT_MAX];
    uint32_t hellos_count;
    struct mu_group_member excluded[MU_MEMBERS_COUNT_MAX];
    uint32_t excluded_count;
    struct mu_group_member others[MU_MEMBERS_COUNT_MAX]; /* Have a view without
                                                          us. */
    uint32_t others_count;
    bool is_refusing;         /* We stay out of a view; 'others' are its unsupported members. */
    struct mu_instant synced_due; /* When we say that we have the state; 0: said. */
    bool is_hot;              /* The state is what the group had agreed on. */
    bool was_away;            /* From the group, since the newest view of that state. */
    bool is_outvoted;         /* It had no quorum since it was last complete. */
    bool is_waiting_told;     /* "Waiting for nodes" was said once. */

    bool shows_stored;        /* 'state' is the disk's, for users, while we wait. */
    struct mu_instant sync_deadline; /* The state must have arrived by then. */
    struct mu_core_splits splits;
};

/* Forced operation. Owners: force.c and conflict.c. */
struct mu_core_force {
    uint32_t confirmed_ids[MU_MEMBERS_COUNT_MAX]; /* Confirmed off while we wait. */
    uint32_t confirmed_count;
    bool is_unblocked; /* Quorum rests on a forced start, and no node has left since. */
    struct mu_core_conflict conflict;
};

/* Messages sent and received. Owner: outbox.c. */
struct mu_core_outbox {
    uint64_t own_request;     /* Number of the newest request that no client made. */
    struct mu_instant withdraw_due; /* No proposal is withdrawn again before. */
    uint64_t next_sequence;
    uint64_t own_sequence;    /* Of the message of ours that is being applied;
                                 0: of another. */
    struct mu_core_partial partials[MU_MEMBERS_COUNT_MAX];
    struct mu_arena partial_arena; /* Reset whenever no part is waiting. */
    struct mu_arena held_arena; /* While syncing. */
    MU_VEC(struct mu_core_held) held;
    MU_VEC(struct mu_core_door) doors; /* Likewise, the newest last. */
    struct mu_arena arena; /* Reset whenever nothing is owed. */
    MU_VEC(struct mu_core_owed) entries;
};

/* Operations of this node. Owner: execution.c. */
struct mu_core_execution {
    struct mu_arena arena;
    MU_VEC(struct mu_core_exec) execs;
    MU_VEC(struct mu_core_recurring) recurring;
    uint64_t next_exec_id;
    MU_VEC(uint64_t) deferred; /* Flights and fencings that are to begin later. */
    MU_VEC(uint64_t) unheard; /* Live moves of whose release their target has not
                                 said yet that it knows. */
    MU_VEC(struct mu_core_move) moved;
    struct mu_arena memory_arena;
    size_t memory_live; /* Used after what is gone was last forgotten. */
    MU_VEC(struct mu_core_memory) memories;
    bool is_fenced;            /* We were, and still run: our work is ended. */
    struct mu_core_fenced fenced;
    bool is_recurring_stale;   /* The state's history may have changed. */
};

/* Plans and cluster time. Owner: coordination.c. */
struct mu_core_coordination {
    struct mu_arena plan_arena;
    uint64_t decide_sequence;  /* Of a DECIDE under way, or 0. */
    struct mu_instant decide_sent;
    struct mu_digest plan_digest; /* Of the newest plan we sent, */
    uint64_t plan_version;     /* and the version it was for. */
    uint32_t plan_repeats;     /* How often it came out the same. */
    struct mu_instant plan_hold; /* Not again before. */
    struct mu_instant plan_next_change; /* Rules change then; or NEVER. */
    struct mu_instant tick_sent;
    bool is_clock_doubted;     /* Ours is ahead: others are to judge. */
    uint64_t check_position;   /* Where the newest digest was taken. */
    struct mu_digest check_digest;
    int64_t check_time_ms;     /* Cluster time of it. */
};

/* Job runs of this node, and their placement while it coordinates. Owner: jobs.c. */
struct mu_core_jobs {
    struct mu_arena arena;
    struct mu_core_job_stamp seen;
    uint64_t begun;        /* Our runs up to this number were begun; 0 when the
                                  state is new. */
    MU_VEC(uint64_t) stops; /* Runs that were told to end. */
    MU_VEC(struct mu_core_job_end) ends;
    struct mu_core_job_stamp pick_seen;
    uint64_t pick_sequence;    /* Of a JOBS of ours that is under way, or 0. */
    struct mu_instant pick_sent;
    struct mu_core_drain drains[MU_MEMBERS_COUNT_MAX];
    uint32_t drains_count;
};

/* Renamed nodes. Owner: rename.c. */
struct mu_core_rename {
    struct mu_instant hold; /* No plan before this time; 0: no rename is due. */
    struct mu_instant due;  /* The proposal is not repeated before this time, */
    uint64_t index;         /* unless the configuration is no longer this one. */
};

/* Expiry of overrides. Owner: expiry.c. */
struct mu_core_expiry {
    uint64_t request;   /* Number of our newest proposal; they count
                                  down from the numbers of clients. */
    struct mu_instant hold; /* No proposal before that. */
    struct mu_instant due;  /* The next override ends then; or NEVER. */
    uint64_t seen;      /* What the newest judgement was based on. */
    uint64_t config;    /* Position of the configuration that was looked
                                  through, plus 1; 0: none. */
    bool has_endings;          /* There is something in it that ends. */
};

struct mu_core {
    /* The step (core.c). */
    struct mu_arena own;      /* Holds this struct. */
    struct mu_arena scratch;  /* One step. */
    struct mu_instant now;
    int64_t wall_ms;
    struct mu_zone zone; /* Of this machine. */
    MU_VEC(struct mu_effect) effects;
    enum mu_core_phase phase;
    bool is_changed;          /* Readers may look again. */
    bool is_shutting;         /* Asked to stop. */
    struct mu_instant shutdown_deadline;
    struct mu_instant cluster_shutdown; /* When all members were asked to stop; or 0. */

    /* Who we are (core.c, from BOOT). */
    struct mu_arena boot_arena;
    uint32_t node_id;
    const char *boot_id;
    uint64_t incarnation;
    uint32_t feature_level;
    uint32_t processors;
    bool has_watchdog;
    struct mu_arena nodelist_arena;
    struct mu_body_node *nodelist;
    uint32_t nodelist_count;
    bool allows_minority; /* As in struct mu_event_boot. */
    bool is_damaged;

    /* The replicated state. */
    struct mu_arena state_arena;
    struct mu_arena config_arena;
    struct mu_apply_draft draft;
    struct mu_state state;

    struct mu_core_storage storage;
    struct mu_core_membership membership;
    struct mu_core_force force;
    struct mu_core_outbox outbox;
    struct mu_core_lease lease;
    struct mu_core_execution execution;
    struct mu_core_coordination coordination;
    struct mu_core_jobs jobs;
    struct mu_core_rename rename;
    struct mu_core_expiry expiry;
};

/* core.c: effects and the story. */
struct mu_effect *mu_core_add(struct mu_core *core, enum mu_effect_type type);
MU_PRINTF(4, 5)
void mu_core_trace(struct mu_core *core, enum mu_trace_level level,
                   enum mu_topic topic, const char *format, ...);
/* Reads the outcomes of an apply with our own identity in mind. */
void mu_core_settle_outcomes(struct mu_core *core, struct mu_apply *apply);
/* Prepares an apply of a message by 'node_id'. */
struct mu_apply mu_core_make_apply(struct mu_core *core, uint32_t node_id,
                                   uint64_t incarnation);

/* view.c: who is here? */
void mu_view_ring(struct mu_core *core, const struct mu_event_ring *event);
void mu_view_group(struct mu_core *core, const struct mu_event_group *event);
void mu_view_quorum(struct mu_core *core, const struct mu_event_quorum *event);
void mu_view_lost(struct mu_core *core);
void mu_view_hello(struct mu_core *core, uint32_t node_id, uint32_t pid,
                   uint64_t incarnation, struct mu_span body);
void mu_view_exclude(struct mu_core *core, struct mu_span body);
void mu_view_announced(struct mu_core *core, uint64_t sequence,
                       struct mu_span body);
void mu_view_snapshot(struct mu_core *core, uint32_t node_id,
                      struct mu_span body);
/* Does what is due: HELLO, EXCLUDE, VIEW. Called after every event. */
void mu_view_consider(struct mu_core *core);
struct mu_instant mu_view_deadline(const struct mu_core *core);
/* Node id of the coordinator among the members that are still there; 0 when
 * there is none. */
uint32_t mu_view_coordinator(const struct mu_core *core);
/* Tells whether another member could coordinate in our place. */
bool mu_view_has_successor(const struct mu_core *core);
/* How long Corosync may need to take a node back that answers on its links. */
int64_t mu_view_rounds_ms(const struct mu_core *core);
/* Until when a ring without quorum is taken for one of a moment, which is to cost nothing. */
struct mu_instant mu_view_quorum_awaited(const struct mu_core *core);
/* Gives the state up and joins the group anew. */
void mu_view_rejoin(struct mu_core *core, const char *why);

/* Helpers of the view machine's two files. */
bool mu_view_has_member(const struct mu_core *core, uint32_t node_id,
                        uint32_t pid);
bool mu_view_has_ring_node(const struct mu_core *core, uint32_t node_id);
bool mu_view_is_excluded(const struct mu_core *core, uint32_t node_id,
                         uint32_t pid);
bool mu_view_has_hello(const struct mu_core *core, uint32_t node_id);
struct mu_core_hello *mu_view_find_hello(struct mu_core *core,
                                         uint32_t node_id);
bool mu_view_is_of_member(const struct mu_core *core, const struct mu_core_hello *hello);
bool mu_view_may_join(struct mu_core *core, const struct mu_core_hello *hello);
/* Tells whether a daemon knows what is in the state that it would get; a version that
 * knows no jobs would lose them. */
bool mu_view_can_read(const struct mu_core *core, const struct mu_core_hello *hello);
void mu_view_add_member(struct mu_body_view *view,
                        const struct mu_core_hello *hello, bool is_joiner);
void mu_view_announce(struct mu_core *core, struct mu_body_view *view);

/* gather.c: the first view of a ring. */
void mu_gather_hello(struct mu_core *core);
/* Sends HELLO again, unless this ring has a view already. */
void mu_gather_repeat_hello(struct mu_core *core);
void mu_gather_consider(struct mu_core *core);
struct mu_instant mu_gather_deadline(const struct mu_core *core);
bool mu_gather_has_same_state(const struct mu_body_hello *a, const struct mu_body_hello *b);
/* Keeps the members of a view that leaves us out: they alone can let us in; and
 * tells whether any of them is still in the group. */
void mu_gather_learn_others(struct mu_core *core,
                            const struct mu_body_view *view);
bool mu_gather_has_others(const struct mu_core *core);
/* Whether a daemon of 'level' is too old to share a view with this one. */
bool mu_gather_is_unsupported(const struct mu_core *core, uint32_t level);
/* Whether such a daemon on that node keeps this one from joining or starting a cluster. */
bool mu_gather_is_blocked_by(const struct mu_core *core, uint32_t node_id);
/* Whether this daemon has no state, and leaves the cold start to unsupported daemons. */
bool mu_gather_is_deferring(const struct mu_core *core);
void mu_gather_exclude(struct mu_core *core, uint32_t node_id, uint32_t pid);
/* The epoch of a quorate view of so many members that follows 'epoch'. */
uint64_t mu_gather_next_epoch(const struct mu_core *core, uint64_t epoch,
                              uint32_t members_count);
/* Whether we, who are few or had no quorum until now, lack what a daemon in the ring
 * knows, or has on its disk, and others may have acknowledged. */
bool mu_gather_is_overtaken(const struct mu_core *core);
/* Whether the configuration may be changed with this node's disk. */
bool mu_gather_may_count(const struct mu_core *core, const struct mu_core_hello *hello);

/* outbox.c: messages out and in. */
uint64_t mu_outbox_send(struct mu_core *core, enum mu_msg_type type,
                        enum mu_lane lane, struct mu_span body);
void mu_outbox_receive(struct mu_core *core,
                       const struct mu_event_message *event);
void mu_outbox_reset(struct mu_core *core);
/* Returns a number for a request that no client made. */
uint64_t mu_outbox_next_request(struct mu_core *core);
/* Discards the messages that were held for a state that will not arrive. */
void mu_outbox_drop_held(struct mu_core *core);
/* Marks the place in the held messages at which 'view' admits this node. */
void mu_outbox_add_join_view(struct mu_core *core, const struct mu_body_view *view,
                             uint64_t sequence);
/* Applies what was held while the state was on its way: what began after the view
 * 'door' of 'doors', which it follows. */
void mu_outbox_replay(struct mu_core *core, size_t door);
/* Owes 'body' to the group until it is applied. */
struct mu_core_owed *mu_outbox_owe(struct mu_core *core,
                                   enum mu_msg_type type, enum mu_lane lane,
                                   struct mu_span body);
/* Sends again what is owed: all of it after a view, or what is overdue. */
void mu_outbox_resend(struct mu_core *core, bool is_all);
/* Forgets results that are owed: the state that asked for them is gone. */
void mu_outbox_forget_results(struct mu_core *core);
struct mu_instant mu_outbox_deadline(const struct mu_core *core);

/* storage.c: what the disk promises. */
void mu_storage_boot(struct mu_core *core, const struct mu_event_boot *boot);
void mu_storage_hello(const struct mu_core *core, struct mu_body_hello *hello);
/* Starts the state from the disk's configuration. */
void mu_storage_load(struct mu_core *core);
/* After the first view of a cold start: marks the absent nodes as down, if this disk says
 * so of all of them and they are in the ring. */
void mu_storage_restore_down(struct mu_core *core, struct mu_apply *apply);
/* Compares the disk with a state that was just received. */
void mu_storage_compare(struct mu_core *core);
/* Discards the result of that comparison: the state is replaced. */
void mu_storage_reset(struct mu_core *core);
/* Stores what must be on disk for the current view. Called after every event
 * while active. */
void mu_storage_consider(struct mu_core *core);
void mu_storage_stored(struct mu_core *core,
                       const struct mu_event_stored *event);
struct mu_instant mu_storage_deadline(const struct mu_core *core);

/* execution.c: agents of this node. What the lease does not allow yet, or a monitor
 * is in the way of, begins later. */
void mu_execution_launch(struct mu_core *core, uint64_t op_id);
void mu_execution_boot(struct mu_core *core, const struct mu_event_boot *event);
/* The history may have changed, and with it the recurring operations. */
void mu_execution_invalidate(struct mu_core *core);
void mu_execution_fence(struct mu_core *core, uint64_t op_id);
void mu_execution_cancel(struct mu_core *core, uint64_t op_id);
void mu_execution_result(struct mu_core *core,
                         const struct mu_exec_result *event);
/* Brings the monitors of a resource forward: something about it has changed. */
void mu_execution_check(struct mu_core *core, const char *resource);
/* Disowns what is running: the state that asked for it is gone. */
void mu_execution_disown(struct mu_core *core);
/* Says of the live moves to this node that it knows of them. */
void mu_execution_say_moves(struct mu_core *core);
/* 'node_id' has said so of one. */
void mu_execution_hear_move(struct mu_core *core, uint32_t node_id, uint64_t op_id);
/* Gives up moves that have not begun to nodes that are gone. */
void mu_execution_check_moves(struct mu_core *core);
/* Keeps in mind that a live move of 'resource' began here of which no later state
 * knows. */
void mu_execution_note_move(struct mu_core *core, const char *resource);
/* Starts recurring operations that are due. Called after every event. */
void mu_execution_consider(struct mu_core *core);
/* Runs an agent outside any plan; the result goes to mu_fenced_result(). */
void mu_execution_run_unplanned(struct mu_core *core, const char *resource, const char *op_name);
struct mu_instant mu_execution_deadline(const struct mu_core *core);
/* Whether what this node is told to begin may begin now. When it may not because
 * older messages can wait, asks for the word that ends them. */
bool mu_execution_may_begin(struct mu_core *core);

/* coordination.c: planning and time. */
void mu_coordination_consider(struct mu_core *core);
struct mu_instant mu_coordination_deadline(const struct mu_core *core);
/* This node's message 'sequence' was delivered to it. */
void mu_coordination_delivered(struct mu_core *core, uint64_t sequence);
/* A TICK was applied: compares digests. */
void mu_coordination_tick(struct mu_core *core, const struct mu_body_tick *body);
void mu_coordination_reset(struct mu_core *core);
/* The wall clock to be told to the cluster: ours, unless it is ahead of the time
 * that goes on from the newest TICK. */
int64_t mu_coordination_wall_ms(const struct mu_core *core);

/* expiry.c: overrides that are over. Called after every event while this node
 * coordinates. */
void mu_expiry_consider(struct mu_core *core);
void mu_expiry_reset(struct mu_core *core);

/* rename.c: called after every event while this node coordinates. Returns whether
 * planning has to wait. */
bool mu_rename_consider(struct mu_core *core);

/* client.c: requests of tools. */
void mu_client_request(struct mu_core *core,
                       const struct mu_request *event);
/* Answers a request that is not passed on. */
void mu_client_reply(struct mu_core *core, const struct mu_request *event, int error,
                     const char *text);
/* Passes a request on, until it is answered or has timed out. */
struct mu_core_owed *mu_client_enqueue(struct mu_core *core,
                                       const struct mu_request *event);
/* Withdraws a proposal of ours whose client was told of a timeout. */
void mu_client_withdraw(struct mu_core *core);
void mu_client_gone(struct mu_core *core, uint64_t client);
void mu_client_answer(struct mu_core *core, const struct mu_outcome *outcome);
/* Whether a fencing, or the word that a node is down, is about an earlier life of the
 * node: it must not hit the new one. */
bool mu_client_is_outdated(const struct mu_core *core, const struct mu_core_owed *owed);
/* Answers requests whose time is up. */
void mu_client_expire(struct mu_core *core);
void mu_client_shutdown(struct mu_core *core);

/* fenced.c: stops the resources, or resets the machine, once this node learns that it was
 * fenced. Called after every event. */
void mu_fenced_consider(struct mu_core *core);
void mu_fenced_result(struct mu_core *core, const struct mu_core_exec *exec,
                      const struct mu_exec_result *event);

/* force.c: "cluster force-start"; and the confirmation that one node is off, while this
 * node waits to start from its disk. */
void mu_force_start(struct mu_core *core, const struct mu_request *event);
void mu_force_confirm(struct mu_core *core, const struct mu_request *event);
/* A change is about to be proposed ('xml' is empty for jobs): asks for forced operation
 * first, where a quorate minority needs it and may have it. */
void mu_force_prepare(struct mu_core *core, struct mu_span xml);
/* Likewise for what waits to be stored. Called after every event. */
void mu_force_consider(struct mu_core *core);
bool mu_force_is_pending(const struct mu_core *core);
/* The ring has other nodes: what was confirmed does not count any more. */
void mu_force_cancel(struct mu_core *core);
/* Makes the local Corosync quorate. With a quorum device each node must do that itself. */
void mu_force_unblock(struct mu_core *core);
/* Quorum no longer rests on a forced start. */
void mu_force_end(struct mu_core *core);

/* conflict.c: the state is replaced, so what was found against the former one is void. */
void mu_conflict_reset(struct mu_core *core);
/* Tells whether 'xml', the content of the disk's revision 'newest', conflicts with the
 * state, and keeps it if so. */
bool mu_conflict_check(struct mu_core *core, struct mu_span xml,
                       const struct mu_revision *newest);
/* Proposes the revision that keeps it. Called after every event. */
void mu_conflict_consider(struct mu_core *core);
/* Its copy is on disk. */
void mu_conflict_saved(struct mu_core *core);

/* jobs.c: submissions, words about jobs, and ends of runs. */
void mu_jobs_request(struct mu_core *core, const struct mu_event_job *event);
void mu_jobs_ended(struct mu_core *core, const struct mu_event_job_end *event);
/* Begins and ends runs as the table says, and tells the others how they ended; as
 * coordinator, says what is to run where. Called after every event. */
void mu_jobs_consider(struct mu_core *core);
struct mu_instant mu_jobs_deadline(const struct mu_core *core);
/* This node's message 'sequence' was delivered to it. */
void mu_jobs_delivered(struct mu_core *core, uint64_t sequence);
/* The state that asked for runs is gone: the next one asks again. */
void mu_jobs_disown(struct mu_core *core);
/* This node leaves in order: what runs here has to end, unless people look after it. */
void mu_jobs_leave(struct mu_core *core);
/* What runs here has to end: this node was fenced. */
void mu_jobs_stop_all(struct mu_core *core);

/* no_primary.c: an instance here is being told something; and whether a monitor is to run
 * before its time because of that. */
void mu_no_primary_hear(struct mu_core *core, const struct mu_pending_op *notify);
bool mu_no_primary_is_due(const struct mu_core *core,
                          const struct mu_core_recurring *recurring);

#endif /* MU_NODE_CORE_PRIVATE_H */
