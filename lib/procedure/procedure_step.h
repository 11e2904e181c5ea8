/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_PROCEDURE_STEP_H
#define MU_PROCEDURE_PROCEDURE_STEP_H

/* Computes the next step of the procedure in progress (job/procedure.h), or starts load balancing.
 *
 * This is the only entry for the daemon and the simulator. On every node with a current state, the
 * caller polls, computes a step if one is due, and submits its entry or its requests if the step is
 * still valid. Results are on 'arena'.
 *
 * Invariants: only the coordinator gets anything to submit. A step that is dropped or refused is
 * computed again from the replicated state, also by the next coordinator. */

#include "load/load.h"
#include "replica/request.h"
#include "replica/state.h"
#include "whatif/audit.h"

struct mu_procedure_input {
    const struct mu_state *state;
    const struct mu_snapshot *snapshot; /* Of 'state'. Only mu_procedure_step() needs it. */
    struct mu_audit_facts facts;        /* Likewise. */
    bool is_idle;                       /* As mu_core_is_idle(). */
    bool is_submitting;                 /* As mu_core_is_submitting_config(). */
    bool is_coordinator;
    struct mu_loads loads;
    int64_t reviewed_ms; /* That of this node's last valid step, or 0. */
};

enum mu_procedure_need {
    MU_PROCEDURE_NEED_NOTHING,  /* The last notice no longer applies. */
    MU_PROCEDURE_NEED_WAIT,     /* The last notice stays. */
    MU_PROCEDURE_NEED_ANALYSIS, /* A step, which the caller may delay to save CPU time. */
    MU_PROCEDURE_NEED_STEP,
};

struct mu_procedure_poll {
    enum mu_procedure_need need;
    int64_t interval_ms; /* Until the next poll. */
};

/* What the local status reports about overload. Each text can be null or empty. */
struct mu_procedure_notice {
    const char *node;
    const char *text;
    const char *next;
};

struct mu_procedure_step {
    struct mu_job_entry entry;     /* Present if 'entry.update' is not empty. */
    struct mu_request request;     /* A new configuration; present if 'request.xml' is not empty. */
    struct mu_request *attributes; /* Changes of transient attributes. */
    uint32_t attributes_count;
    uint64_t drain_owner; /* The step is valid only while this drain is in progress; or 0. */
    bool is_warning;      /* The message of the request is logged as a warning. */
    bool is_disruptive;   /* The step is valid only for the state that it was computed from. */
    uint64_t version;     /* The version of that state. */
    struct mu_procedure_notice notice;
    int64_t reviewed_ms;
};

static inline bool
mu_procedure_step_is_empty(const struct mu_procedure_step *step)
{
    return step->entry.update.size == 0 && step->request.xml.size == 0 &&
           step->attributes_count == 0;
}

/* Returns whether each change of 'state' can make a step due. Otherwise only a new configuration,
 * the load or time can. */
bool mu_procedure_is_in_progress(const struct mu_state *state);

/* Costs no plan. */
struct mu_procedure_poll mu_procedure_poll(struct mu_arena *arena,
                                           const struct mu_procedure_input *input);

/* A null snapshot means that planning is suspended: drains end, and other procedures wait. */
struct mu_procedure_step mu_procedure_step(struct mu_arena *arena,
                                           const struct mu_procedure_input *input);

/* Returns whether 'step' still applies, now that the cluster is as in 'input'. */
bool mu_procedure_step_is_valid(const struct mu_procedure_step *step,
                                const struct mu_procedure_input *input);

/* Passes a step between processes. */
void mu_procedure_step_visit(struct mu_archive *archive, struct mu_procedure_step *step);

#endif /* MU_PROCEDURE_PROCEDURE_STEP_H */
