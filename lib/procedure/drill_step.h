/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_DRILL_STEP_H
#define MU_PROCEDURE_DRILL_STEP_H

/* Advances a live drill: fails its services over and back with overrides that expire.
 *
 * The coordinator calls this through mu_procedure_step(). If the cluster has not stored the record,
 * as beside a member of release 0.3, the command calls it with its user's rights.
 *
 * Invariants: every stage has a deadline. Anything unplanned ends the failover, and a user's move
 * or ban is never replaced. No step fences a node: the client requests that, so it happens only
 * once. */

#include "job/drill_record.h"
#include "whatif/audit.h"

enum { MU_DRILL_LIFETIME_MS = 120000 }; /* Of an override. It is renewed after half of that time. */

struct mu_drill_step_input {
    const struct mu_snapshot *snapshot;
    struct mu_audit_facts facts;
    bool is_occupied; /* The origin is not empty; see mu_procedure_is_node_empty(). */
    bool is_idle;
    bool is_expired; /* Its procedure has expired, so the drill only removes its overrides. */
    bool is_fenced;  /* The origin has been fenced since the start. */
    bool has_unplanned_fencing;
    bool is_refused; /* The last MU_DRILL_STEP_EDIT has failed. */
    bool is_edited;  /* It has nothing more to change. */
};

enum mu_drill_step {
    MU_DRILL_STEP_WAIT,
    MU_DRILL_STEP_STORE, /* The record has changed. */
    MU_DRILL_STEP_EDIT,  /* The configuration needs mu_drill_override_apply(). */
};

/* Updates '*drill', which can be a shallow copy. It then borrows from 'arena' and the snapshot. */
enum mu_drill_step mu_drill_step(struct mu_arena *arena, const struct mu_drill_step_input *input,
                                 struct mu_drill_record *drill);

/* Returns for how long the procedure lasts without another step. */
int64_t mu_drill_step_duration_ms(const struct mu_drill_record *drill);

/* Returns the nodes that run 'service' before or after 'plan', in natural order. */
struct mu_drill_nodes mu_drill_step_list_service_nodes(struct mu_arena *arena,
                                                       const struct mu_snapshot *snapshot,
                                                       const struct mu_plan *plan,
                                                       const struct mu_drill_service *service,
                                                       bool is_after);

bool mu_drill_step_is_on_home_nodes(const struct mu_drill_service *service,
                                    struct mu_drill_nodes nodes);

#endif /* MU_PROCEDURE_DRILL_STEP_H */
