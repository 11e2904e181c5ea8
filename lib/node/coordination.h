/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_COORDINATION_H
#define MU_NODE_COORDINATION_H

/* Coordination: plans, advances the cluster time, and proposes the changes that no user
 * makes, while this node is the coordinator.
 *
 * It holds nothing that the next coordinator would need. */

#include <stdbool.h>
#include <stdint.h>

#include "base/digest.h"
#include "node/core.h"
#include "replica/body.h"

/* Plans and cluster time. */
struct mu_core_coordination {
    struct mu_arena plan_arena;
    struct mu_digest oscillation; /* Of the warning that was logged last. */
    uint64_t decide_sequence;  /* Of a DECIDE under way, or 0. */
    struct mu_instant decide_sent;
    struct mu_digest plan_digest; /* Of the newest plan we sent, */
    uint64_t plan_version;     /* and the version it was for. */
    uint32_t plan_repeats;     /* How often it came out the same. */
    struct mu_instant plan_hold; /* Not again before. */
    struct mu_instant plan_next_change; /* Rules change then; or NEVER. */
    bool is_suspended;          /* The scheduler has returned no plan, */
    uint64_t suspended_version; /* for this version of the state. */
    int64_t decide_timeout_ms;  /* The DECIDE under way is taken for lost after this time. */
    struct mu_instant tick_sent;
    bool is_clock_doubted;     /* Ours is ahead: others are to judge. */
    uint64_t check_position;   /* Where the newest digest was taken. */
    struct mu_digest check_digest;
    int64_t check_time_ms;     /* Cluster time of it. */
};

/* Renamed nodes. */
struct mu_core_rename {
    struct mu_instant hold; /* No plan before this time; 0: no rename is due. */
    struct mu_instant due;  /* The proposal is not repeated before this time, */
    uint64_t index;         /* unless the configuration is no longer this one. */
};

/* Expiry of overrides. */
struct mu_core_expiry {
    uint64_t request;   /* Number of our newest proposal; they count
                                  down from the numbers of clients. */
    struct mu_instant hold; /* No proposal before that. */
    struct mu_instant due;  /* The next override ends then; or NEVER. */
    uint64_t seen;      /* What the newest judgement was based on. */
    uint64_t config;    /* Position of the configuration that was looked
                                  through, plus 1; 0: none. */
    struct mu_instant move_due; /* Completed moves wait for the plan until then; 0: none waits. */
    bool has_endings;          /* There is something in it that ends. */
};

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

#endif /* MU_NODE_COORDINATION_H */
