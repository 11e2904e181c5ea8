/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_PLAN_H
#define MU_PROCEDURE_UPDATE_PLAN_H

/* Plans a cluster update: chooses the nodes that go next, and checks that they are drained.
 *
 * Nodes with a promoted instance go last, so that the role moves to an updated node. Otherwise
 * members go before remote nodes, and idle nodes before busy ones. Results are on 'arena'.
 *
 * Invariant: a step is one member or only remote nodes. The number of scheduler runs that it
 * costs does not grow with the cluster. */

#include "model/update_mark.h"
#include "model/votes.h"
#include "sched/plan.h"
#include "whatif/audit.h"

struct mu_update_plan_input {
    const struct mu_snapshot *snapshot; /* With or without the marks of model/update_mark.h. */
    const struct mu_votes *votes;       /* Null: see mu_votes_make_default(). */
    const char *const *nodes;           /* Names of the nodes that are still to be updated. */
    uint32_t nodes_count;
    uint32_t batch_size; /* Remote nodes in one step, at most; 0 counts as 1. */
    bool may_stop;       /* A resource that no other node can run may stop with its node. */
    bool has_failback;   /* Resources return to their node; see update_failback.h. */
    const struct mu_audit_obstacle *failed_drills;
    uint32_t failed_drills_count;
};

struct mu_update_plan_step {
    const char *const *nodes; /* Borrowed from the input. */
    uint32_t nodes_count;     /* 0 only if the input has no nodes. */
    const char *obstacle;     /* Why these nodes must not leave now, with a remedy; or null. */
    struct mu_update_services services;       /* What moves away; empty with an obstacle. */
    const struct mu_update_services *returns; /* One for each node; null with an obstacle. */
};

/* Chooses the next step. An obstacle can pass, for example when a replica catches up. */
struct mu_update_plan_step mu_update_plan_next_batch(struct mu_arena *arena,
                                                     const struct mu_update_plan_input *input);

enum mu_update_plan_state {
    MU_UPDATE_PLAN_READY,
    MU_UPDATE_PLAN_WAITING,
    MU_UPDATE_PLAN_FAILED, /* Waiting does not help. */
};

struct mu_update_plan_check {
    enum mu_update_plan_state state;
    const char *text; /* What is awaited or has failed; null if READY. */
};

/* Checks that a step's 'services' (or null) are up elsewhere, and that quorum and leases hold
 * without the nodes of 'input', which are those of the step. */
struct mu_update_plan_check mu_update_plan_check_drain(struct mu_arena *arena,
                                                       const struct mu_update_plan_input *input,
                                                       const struct mu_update_services *services);

#endif /* MU_PROCEDURE_UPDATE_PLAN_H */
