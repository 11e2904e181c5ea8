/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_AUDIT_H
#define MU_WHATIF_AUDIT_H

/* Audit: what does this cluster survive?
 *
 * Lets each thing happen that may happen to a cluster at rest, one at a time
 * and nodes also two at a time, has the scheduler answer it, and compares what
 * runs in the end with what ran before. The scheduler believes that fencing
 * always works; here a node that nothing can fence stays unfenced, and what must
 * wait for that never starts. Nodes that reset themselves for lack of a lease are
 * lost with those that fail.
 *
 * Votes, results of fence checks and drills, and state disks are the caller's facts.
 *
 * Invariant: an audit is never changed; the outcome of an event depends on
 * nothing else, so that events can be shared out between processes. */

#include "model/votes.h"
#include "sched/plan.h"
#include "whatif/audit_remote.h"
#include "whatif/rebalance.h"
#include "whatif/resets.h"

/* What is known to be wrong with a node. Either text may be null. */
struct mu_audit_fault {
    const char *node;
    const char *fencing; /* Why its fence devices cannot fence it. */
    const char *disk;    /* Why it cannot write its state. */
};

/* A primitive that has failed a drill on a node. */
struct mu_audit_obstacle {
    const char *resource;
    const char *node;
    bool is_fatal; /* See mu_inject_failure. */
};

/* What the snapshot does not contain. */
struct mu_audit_facts {
    const struct mu_votes *votes; /* Null: see mu_votes_make_default(). */
    const struct mu_audit_fault *faults;
    uint32_t faults_count;
    uint32_t links_count; /* Corosync's; 0: unknown. */
    const struct mu_audit_obstacle *obstacles;
    uint32_t obstacles_count;
    const char *fencing_failed; /* A node whose last fencing its device has failed, or null. */
};

enum mu_audit_kind {
    MU_AUDIT_NODE,        /* A node is lost. */
    MU_AUDIT_PAIR,        /* Two nodes are lost at once. */
    MU_AUDIT_RESOURCE,    /* A resource breaks and must leave its node. */
    MU_AUDIT_DEVICE,      /* A fence device does not work. */
    MU_AUDIT_MAINTENANCE, /* A node is in standby, to be worked on. */
    MU_AUDIT_ARBITER,     /* The witness or an SBD disk fails. */
    MU_AUDIT_NETWORK,     /* No node reaches a voter or a disk until its lease expires. */
};

struct mu_audit_event {
    enum mu_audit_kind kind;
    uint32_t first;  /* Index into status->nodes, config->resources or leases->arbiters. */
    uint32_t second; /* The other node of a pair. */
};

enum mu_audit_level {
    MU_AUDIT_KEPT,     /* All services run as before, maybe elsewhere. */
    MU_AUDIT_DEGRADED, /* Something is less than before, nothing is gone. */
    MU_AUDIT_LOST,     /* A service is gone until people help. */
};

/* What an event takes from one service, or from the safety of a node. */
struct mu_audit_loss {
    enum mu_audit_level level;
    const char *service; /* Outermost resource; for devices a node. */
    const char *part;    /* Primitive; for devices the node again. */
    const char *text;    /* Why, as a sentence about the part. */
};

struct mu_audit_outcome {
    struct mu_audit_event event;
    enum mu_audit_level level; /* That of the worst loss. */
    bool has_quorum;
    const char *cause;   /* Lost nodes: why that is not tolerated, or null. */
    uint32_t lost_count; /* Services, whatever the number of parts. */
    uint32_t degraded_count;
    uint32_t moved_count; /* Primitives that run elsewhere afterwards. */
    const struct mu_audit_loss *losses; /* The lost ones first. */
    uint32_t losses_count;
    struct mu_rebalances shifts; /* A lost node: what moves on the others. */
    struct mu_resets resets; /* The nodes that reset themselves as a result. */
};

/* By index into config->resources: how much of a primitive runs; of a bundle, its containers. */
struct mu_audit_tally {
    uint32_t *running;  /* Instances. */
    uint32_t *promoted; /* How many of them are. */
};

struct mu_audit {
    const struct mu_snapshot *snapshot; /* At rest. */
    const struct mu_plan *plan;         /* The one that changes nothing. */
    const struct mu_plan *first_plan;   /* For the snapshot as it was given. */
    struct mu_audit_facts facts;        /* 'votes' is never null. */
    const struct mu_leases *leases;     /* Null: self-fencing is off. */
    struct mu_audit_tally tally;
    const struct mu_audit_event *events; /* By kind, then in the order of the
                                            configuration. */
    uint32_t events_count;
    struct mu_audit_remotes remotes;
    uint32_t votes;   /* Nodes that vote. */
    uint32_t members; /* Of these, the ones that are there. */
};

/* Begins an audit on 'arena' of the cluster of 'snapshot', once it has done
 * what it has to do now. */
const struct mu_audit *mu_audit_make(struct mu_arena *arena,
                                     const struct mu_snapshot *snapshot);

/* The same with 'facts', which must outlive the audit. */
const struct mu_audit *mu_audit_make_with(struct mu_arena *arena,
                                          const struct mu_snapshot *snapshot,
                                          const struct mu_audit_facts *facts);

enum mu_audit_marks {
    MU_AUDIT_MARKS_FAILED,   /* Crash loops and failed live drills, which every audit has. */
    MU_AUDIT_MARKS_UNTESTED, /* Nodes that are untested since a failure. */
};

/* Appends an obstacle for each such failure mark of 'status', in a new array on 'arena'. */
void mu_audit_add_obstacles(struct mu_arena *arena, const struct mu_status *status,
                            enum mu_audit_marks marks, struct mu_audit_facts *facts);

/* Lets 'count' nodes (indexes into status->nodes) crash at once. The event of
 * the outcome names the first two. */
const struct mu_audit_outcome *mu_audit_lose(struct mu_arena *arena,
                                             const struct mu_audit *audit,
                                             const uint32_t *nodes,
                                             uint32_t count);

/* Lets 'event' happen. The outcome is on 'arena', as is all that was needed to
 * find it. */
const struct mu_audit_outcome *mu_audit_run(struct mu_arena *arena,
                                            const struct mu_audit *audit,
                                            struct mu_audit_event event);

/* Orders outcomes: the weakest point first. Single events before pairs that
 * take as much. */
int mu_audit_cmp(const struct mu_audit_outcome *left,
                 const struct mu_audit_outcome *right);

/* Returns what to do about services that 'outcome' moves though their nodes are
 * well: "db, web move from nodes that are well; ...". Null: there are none. */
const char *mu_audit_advice(struct mu_arena *arena,
                            const struct mu_audit_outcome *outcome);

/* Returns what happens, for people: "node n2 is lost". */
const char *mu_audit_event_text(struct mu_arena *arena,
                                const struct mu_audit *audit,
                                struct mu_audit_event event);

/* Tells whether every two nodes that matter are among the events of kind PAIR, if any are. */
bool mu_audit_has_all_pairs(const struct mu_audit *audit);

/* Returns the answer in one line, from the levels of all events of kind NODE
 * and PAIR: "survives any 1 node; not n2+n3". 'levels' are as
 * 'audit->events'. */
const char *mu_audit_figure(struct mu_arena *arena,
                            const struct mu_audit *audit,
                            const enum mu_audit_level *levels);

#endif /* MU_WHATIF_AUDIT_H */
