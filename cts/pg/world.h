/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_PG_WORLD_H
#define MU_CTS_PG_WORLD_H

/* World: a model of PostgreSQL and of the cluster around the real agents/pg/core/policy.c.
 *
 * A run depends only on its seed. The model knows which WAL each node really has; the policy sees
 * only positions and timeline numbers. cts/pg/README lists the invariants and the assumptions. */

#include "agents/pg/core/quorum.h"
#include "agents/pg/core/syntax.h"
#include "base/prng.h"

enum { NODES_MAX = 4, ENTRIES_MAX = 4096, COMMITS_MAX = 64, SYSTEM_ID = 7 };

typedef uint64_t commit_set;

/* A WAL record. All of them form a tree, and the WAL of a node is a path from its root. */
struct entry {
    const struct entry *parent;
    uint64_t position;
    uint64_t timeline;
    commit_set commits; /* Up to here. */
};

struct data {
    enum mu_pg_directory directory;
    uint64_t system_id;
    const struct entry *end;
    const struct entry *checkpoint;
    uint64_t newest_timeline; /* Of its history files. */
    uint64_t followed_term;
    struct node *followed;
    struct mu_pg_standbys awaited;
    mu_pg_nodes slots;
    uint64_t slots_term;
    bool is_edited;
    bool has_signal;
    bool is_clean; /* Shut down as a primary. */
    bool is_torn;  /* By an unfinished rewind. */
};

struct sender {
    const struct entry *flushed; /* Null: not connected. */
    unsigned priority;           /* 0: not synchronous. */
    unsigned required;           /* The number of standbys in its copy of the setting. */
    bool is_quorum;              /* That copy says ANY. */
};

struct server {
    enum mu_pg_role role;
    uint64_t term; /* Of its promotion by the agent; 0: by hand. */
    const struct entry *replayed;
    struct node *upstream;
    struct sender senders[NODES_MAX];
    commit_set pending;
    bool is_responding;
    bool is_closed;     /* Accepts no connections before it streams or is promoted. */
    bool backends_wait; /* The checkpointer has seen synchronous standbys. */
};

struct process {
    struct mu_pg_progress progress;
    struct mu_pg_step step;
    unsigned part;            /* The next one of the step. */
    struct mu_pg_record base; /* On which the step was decided. */
    uint64_t position;
    commit_set source_commits;
    bool is_unconfirmed; /* The cluster has applied its record, but not acknowledged it. */
    struct mu_pg_report report;
    bool is_promoting;
};

struct node {
    unsigned index;
    mu_pg_nodes bit;
    bool is_on;
    bool is_split;
    bool is_expected;
    bool is_promotion_forced;
    bool is_eligible;
    unsigned promotion_waits;
    uint64_t claimed_term; /* The last that the cluster has applied. */
    unsigned stalls;
    uint64_t delayed; /* Events that are rare for now. */
    struct data data;
    struct data backup;
    struct server server;
    struct process process;
    struct process killed; /* Its request to the cluster is still in flight. */
    struct mu_pg_local local;
    struct mu_pg_report report;
    struct mu_pg_cluster_facts view;
    struct mu_pg_record disk; /* In its copy of the cluster's configuration. */
};

struct world {
    uint64_t seed;
    struct mu_prng prng;
    unsigned tick;
    bool has_failed;
    bool is_calm; /* The faults have ended. */
    struct node nodes[NODES_MAX];
    struct node *end;
    mu_pg_nodes all;
    struct mu_pg_settings settings;
    struct mu_pg_record record;
    struct mu_pg_record durable;
    uint64_t generation;
    bool is_unmanaged;
    bool is_commit_weak;
    unsigned entries_count;
    unsigned commits_count;

    /* For the invariants. */
    commit_set acknowledged;
    commit_set guaranteed; /* Every later primary must have them. */
    commit_set saved;      /* In directories that the agent has set aside. */
    commit_set destroyed;  /* The operator has deleted a copy of them. */
    uint64_t promoted_term;
    uint64_t waived_term; /* Primaries of earlier terms guarantee nothing. */
    bool was_redundant;
    mu_pg_nodes altered; /* The operator has changed their data. */
};

extern struct world world;

static inline bool
is_online(const struct node *node)
{
    return node->is_on && !node->is_split;
}

static inline commit_set
commits_get(const struct node *node)
{
    return node->data.end && !node->data.is_torn ? node->data.end->commits : 0;
}

/* sim.c */
unsigned random_below(unsigned bound);
void story_print(const struct node *node, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void invariant_check(bool holds, const struct node *node, const char *violation);

/* server.c */
const struct entry *wal_append(const struct entry *parent, uint64_t timeline);
const struct entry *wal_truncate(const struct entry *end, uint64_t position);
uint64_t wal_find_fork(const struct entry *end, uint64_t timeline);
bool server_is_reachable(const struct node *from, const struct node *primary);
void holders_check(const struct mu_pg_record *record);
unsigned server_get_priority(const struct node *primary, const struct node *standby);
void server_start(struct node *node);
void server_stop(struct node *node);
void server_shut_down(struct node *node);
void server_resume(struct node *node, uint64_t term);
void server_promote(struct node *node, uint64_t term);
void server_disconnect(struct node *node);
void server_commit(struct node *node);
void server_receive(struct node *node);
void server_replay(struct node *node);
void server_reply(struct node *node);
void server_reload_sender(struct node *node);
void server_run_checkpointer(struct node *node);

/* agent.c */
void cluster_read(struct node *node);
void cluster_flush(struct node *node);
void cluster_deliver(struct node *node);
void agent_decide(struct node *node);
void agent_act(struct node *node);
void agent_kill(struct node *node);

/* fault.c */
uint64_t faults_find(const char *name);
uint64_t faults_choose(uint64_t intervention);
void fault_inject(struct node *node, uint64_t kinds);
void fault_repair(struct node *node);
void scheduler_run(struct node *node);

#endif /* MU_CTS_PG_WORLD_H */
