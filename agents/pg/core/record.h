/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_RECORD_H
#define MU_AGENTS_PG_RECORD_H

/* Record: the state of the PostgreSQL agent, and its text form "key=value key=value". Pure.
 *
 * A reader ignores unknown keys, and a missing key is zero. Positions are WAL locations. */

#include "base/text.h"

enum { MU_PG_NODES_MAX = 63, MU_PG_NAME_SIZE = 64 }; /* The size is that of application_name. */

/* A set of nodes: one bit for each entry of struct mu_pg_names. */
typedef uint64_t mu_pg_nodes;

/* A standby that never connects. A primary that waits for it acknowledges no commit. */
#define MU_PG_SENTINEL (UINT64_C(1) << MU_PG_NODES_MAX)

/* Only grows, so a set stays valid for the life of a process. */
struct mu_pg_names {
    char items[MU_PG_NODES_MAX][MU_PG_NAME_SIZE];
    unsigned count;
};

/* In the cluster's configuration. It changes only by compare-and-swap. */
struct mu_pg_record {
    uint64_t term;   /* Increases with each promotion. 0: there is no record. */
    uint64_t serial; /* Increases with each change. */
    uint64_t system_id;
    uint64_t timeline;   /* That the primary has, or is about to create. */
    uint64_t lossy_term; /* Data of earlier terms can have commits that the primary lacks. */
    uint64_t copy_term;  /* Data of earlier terms can have another timeline of the same number. */
    uint64_t generation; /* The cluster's, when the record was last known to be the newest. */
    uint64_t ballot;     /* A promotion asks the standbys for their final positions; or 0. */
    mu_pg_nodes primary;
    mu_pg_nodes holders; /* Have every acknowledged commit, or if is_async, all but max_lag. */
    mu_pg_nodes members; /* Have taken part; each has a slot. */
    bool is_async;
    bool is_quorum;   /* One holder, but never the primary, can lack acknowledged commits. */
    bool is_doubtful; /* A member might have stored a newer record. */
    bool has_replicated;
};

enum mu_pg_data {
    MU_PG_INTACT,
    MU_PG_REWOUND, /* Intact, but has not streamed since. */
    MU_PG_COPIED,  /* The same. */
    MU_PG_FORKED,  /* Was writable without a promotion by the cluster. */
    MU_PG_REWINDING,
    MU_PG_COPYING,
};

/* On the node's disk, outside the data directory. */
struct mu_pg_local {
    struct mu_pg_record stored; /* The last record that the cluster acknowledged to this node. */
    uint64_t term;              /* The data belongs to the history of this term's primary. */
    uint64_t floor;             /* The data has reached this position; a restored backup has not. */
    uint64_t mark;              /* Identifies data under repair; else the timeline of 'term'. */
    enum mu_pg_data data;
    bool may_write;       /* From a promotion until standby.signal exists again. */
    bool has_own_commits; /* It might have acknowledged commits that a holder lacks. */
};

enum mu_pg_phase {
    MU_PG_PHASE_ABSENT,
    MU_PG_PHASE_UNAVAILABLE,
    MU_PG_PHASE_STARTING,
    MU_PG_PHASE_STANDBY,
    MU_PG_PHASE_PRIMARY,
};

/* Whether a node has the WAL that the archive lacks, from worst to best; see backlog.h. */
enum mu_pg_backlog {
    MU_PG_BACKLOG_UNSUPPORTED, /* By release 0.4. */
    MU_PG_BACKLOG_OFF,         /* Nothing is archived. */
    MU_PG_BACKLOG_INCOMPLETE,
    MU_PG_BACKLOG_KEPT,
};

/* How far a primary has archived. In its transient attribute, and on every node's disk. */
struct mu_pg_mark {
    mu_pg_nodes primary;
    uint64_t term;     /* 0: there is no mark. */
    uint64_t timeline; /* The history files up to this timeline are archived. */
    uint64_t position; /* The segments before this position are archived. */
};

/* The parts of a server's configuration that the nodes compare. */
enum mu_pg_part { MU_PG_PART_FILES, MU_PG_PART_ALTERED, MU_PG_PART_ACCESS, MU_PG_PARTS_COUNT };

/* In a transient attribute, for the other nodes. */
struct mu_pg_report {
    enum mu_pg_phase phase;
    uint64_t term; /* Of mu_pg_local.stored, like the serial. */
    uint64_t serial;
    uint64_t position; /* Only of a holder that does not stream. */
    uint64_t port;
    uint64_t ballot;         /* The position is this node's vote in that ballot; see quorum.h. */
    uint64_t timeline;       /* Of the vote. */
    uint64_t failover_slots; /* The sum of a positive hash of each slot's name. */
    uint64_t settings[MU_PG_PARTS_COUNT]; /* Digests; 0: unknown. */
    enum mu_pg_backlog backlog;
    bool can_vote;
};

enum mu_pg_format { MU_PG_RECORD, MU_PG_LOCAL, MU_PG_REPORT, MU_PG_MARK };

/* Adds 'name' if it is new. Returns 0 if it does not fit. */
mu_pg_nodes mu_pg_names_add(struct mu_pg_names *names, const char *name);
mu_pg_nodes mu_pg_names_find(const struct mu_pg_names *names, const char *name);

/* Returns the names, separated by commas. */
const char *mu_pg_names_format(struct mu_arena *arena, const struct mu_pg_names *names,
                               mu_pg_nodes nodes);

/* 'value' is the struct of 'format'. */
const char *mu_pg_encode(struct mu_arena *arena, const struct mu_pg_names *names,
                         enum mu_pg_format format, const void *value);

/* If 'text' is null or invalid, '*ret_value' is zeroed. */
void mu_pg_decode(struct mu_arena *arena, struct mu_pg_names *names, enum mu_pg_format format,
                  const char *text, void *ret_value);

bool mu_pg_record_is_equal(const struct mu_pg_record *one, const struct mu_pg_record *other);

static inline bool
mu_pg_record_is_older(const struct mu_pg_record *record, uint64_t term, uint64_t serial)
{
    return record->term < term || (record->term == term && record->serial < serial);
}

#endif /* MU_AGENTS_PG_RECORD_H */
