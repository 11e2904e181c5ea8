/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_REPLICATION_H
#define MU_SCHED_REPLICATION_H

/* Replication: reads what agents report about the instances of promotable clones; see REPLICATION
 * in muster-agents(7). It never influences a plan.
 *
 * Invariant: only the values of an active instance on a reachable node count. */

#include "base/vec.h"
#include "sched/plan.h"

/* A procedure waits so long for a copy, in addition to its own timeout. */
enum { MU_REPLICATION_COPY_MS_MAX = 24 * 3600 * 1000 };

enum mu_replication_state {
    MU_REPLICATION_NONE,    /* The instance does not count, or its agent reports nothing. */
    MU_REPLICATION_UNKNOWN, /* The value is invalid, or only other instances have one. */
    MU_REPLICATION_PRIMARY,
    MU_REPLICATION_BLOCKED,
    MU_REPLICATION_SYNC,
    MU_REPLICATION_ASYNC,
    MU_REPLICATION_CATCHUP,
    MU_REPLICATION_STARTING,
    MU_REPLICATION_REWINDING,
    MU_REPLICATION_COPYING,
    MU_REPLICATION_WAITING,
    MU_REPLICATION_FAILED,
};

struct mu_replication {
    const struct mu_plan_placement *place; /* In plan->before. */
    const char *id;                        /* Of the primitive. */
    const char *node;
    uint32_t host; /* The node itself, or the host of its bundle. */
    enum mu_replication_state state;
    int64_t lag_bytes;   /* Negative: unknown. */
    int64_t progress;    /* In percent; negative: unknown. */
    uint32_t required;   /* Standbys without which a primary acknowledges no write. */
    uint32_t quorum;     /* Standbys without which none can replace this primary. */
    const char *loss;    /* What no standby of this primary has, or null. */
    const char *problem; /* Or null. */
    const char *notice;  /* Or null. */
    bool is_promoted;
    bool is_promotable; /* Its promotion score is positive, and linbit.h has no objection. */
    bool has_data;      /* Its own copy could serve without the other instances. */
    bool is_current;    /* The state is primary if it is promoted, and else sync or async. */
    bool is_async_only; /* It is current, but is never awaited or promoted. */
    bool is_healthy;    /* It is current, and has no problem. */
    bool is_rejoining;  /* A standby that is expected to become current by itself. */
    bool is_copying;    /* It is rejoining by a copy or a rewind. */
    bool is_outage;     /* It is promoted, and is known to acknowledge no write. */
};

typedef MU_VEC(struct mu_replication) mu_replications;

/* 'place' is in plan->before; MU_SCHED_STATE is enough. */
struct mu_replication mu_replication_read(struct mu_arena *arena,
                                          const struct mu_snapshot *snapshot,
                                          const struct mu_plan *plan,
                                          const struct mu_plan_placement *place);

/* Lists the instances whose state is not NONE. A null 'plan' is computed if it is needed. */
mu_replications mu_replication_list(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                    const struct mu_plan *plan);

/* Returns null if the list has no such instance. */
const struct mu_replication *mu_replication_find(const mu_replications *list, uint32_t primitive,
                                                 uint32_t node);

/* Returns whether the primitive is promoted, and no promoted instance acknowledges writes. */
bool mu_replication_is_blocked(const mu_replications *list, uint32_t primitive);

/* Returns whether 'plan' has a primary of the primitive 'id', but no instance that has_data.
 * 'snapshot' is the input of the plan, and 'list' can be older. */
bool mu_replication_lacks_data(const mu_replications *list, const struct mu_snapshot *snapshot,
                               const struct mu_plan *plan, const char *id);

/* Returns whether an instance on 'node', or another instance of its primitive, is_copying. */
bool mu_replication_has_copy(const mu_replications *list, uint32_t node);

const char *mu_replication_state_name(enum mu_replication_state state);

/* Returns the state with its figures, such as "standby, sync, lag 0 B". */
const char *mu_replication_describe(struct mu_arena *arena, const struct mu_replication *replica);

/* Returns why an instance cannot take over now, or null. The text has no figure and no text of
 * the agent, so it can be stored. */
const char *mu_replication_find_obstacle(struct mu_arena *arena,
                                         const struct mu_replication *replica);

struct mu_replication_drain {
    const char *harm;  /* Why the drain would stop writes, or null. */
    bool is_temporary; /* Enough other instances run or are starting, but are not current. */
};

struct mu_replication_drain mu_replication_check_drain(struct mu_arena *arena,
                                                       const struct mu_snapshot *snapshot,
                                                       const char *node);

#endif /* MU_SCHED_REPLICATION_H */
