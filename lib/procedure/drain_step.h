/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_DRAIN_STEP_H
#define MU_PROCEDURE_DRAIN_STEP_H

/* Advances a drain: waits for replicas, has the node put in standby, and decides when it is done.
 *
 * The coordinator calls this through drain_director.h. If the cluster has not stored the record, as
 * beside a member of release 0.4, the command calls it with its user's rights.
 *
 * Invariants: every stage has a deadline. No step ends a standby. */

#include "base/vec.h"
#include "job/drain_record.h"
#include "whatif/audit.h"

enum { MU_DRAIN_GRACE_MS = 60000 }; /* For a change or a step to be stored. */

struct mu_drain_step_input {
    const struct mu_snapshot *snapshot; /* Null: replicas and the tolerance are not checked. */
    struct mu_audit_facts facts;
    int64_t now_ms;
    const char *conflict; /* As mu_procedure_find_conflict(). */
    const char *fencing;  /* As mu_procedure_find_fencing(). */
    const char *incident; /* As mu_procedure_find_incident(). */
    bool awaits_fencing;  /* As mu_procedure_awaits_fencing(). */
    bool is_idle;
    bool is_standby;
    bool has_resources;
    bool has_tasks;
    bool is_edited; /* MU_DRAIN_STEP_EDIT has nothing more to change. */
};

enum mu_drain_step {
    MU_DRAIN_STEP_WAIT,
    MU_DRAIN_STEP_STORE, /* The record has changed. */
    MU_DRAIN_STEP_EDIT,  /* Mark the displaced roles (model/drain_mark.h), then set the standby. */
};

/* Updates '*drain', which can be a shallow copy. It then borrows from 'arena' and the input. */
enum mu_drain_step mu_drain_step(struct mu_arena *arena, const struct mu_drain_step_input *input,
                                 struct mu_drain_record *drain);

/* Returns for how long the procedure lasts without another step. */
int64_t mu_drain_step_duration_ms(const struct mu_drain_record *drain);

typedef MU_VEC(struct mu_pair) mu_drain_roles;

/* Lists the primitive and the node of each promoted role that the standby of 'node' displaces. */
mu_drain_roles mu_drain_step_list_displaced(struct mu_arena *arena,
                                            const struct mu_snapshot *snapshot, const char *node);

/* Ends an open drain because planning is suspended. */
void mu_drain_step_end_suspended(struct mu_drain_record *drain);

#endif /* MU_PROCEDURE_DRAIN_STEP_H */
