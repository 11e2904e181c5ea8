/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_ADMISSION_H
#define MU_TOOLS_COMMON_ADMISSION_H

/* Asks the cluster to admit the procedure of a command; see job/procedure.h.
 *
 * Invariant: without a response, a command is not admitted. With an older daemon, or one that
 * cannot store the record, the command goes on. A dry run records nothing. */

#include <jansson.h>

#include "job/procedure.h"
#include "tools/common/cli/tool.h"

/* This environment variable makes a drain fail at an incident, as its removal would afterwards. */
#define MU_ADMISSION_REMOVAL_VARIABLE "MUSTER_REMOVAL"

struct mu_admission {
    enum mu_procedure_kind kind;
    const char *node;    /* Null: only check for a conflict. */
    int64_t duration_ms; /* After this time, the procedure expires. */
    json_t *move;        /* Of MU_PROCEDURE_BALANCE; borrowed. */
    const char *drill;   /* The encoded plan of a live drill that the cluster is to direct. */
    json_t *drain;       /* The options of a drain that the cluster is to direct; borrowed. */
    int64_t owner;       /* Set by the first request. */
    int64_t since_ms; /* The daemon's wall clock at the first mu_admission_find_new_incident(). */
    int64_t mark;     /* Later fencings are unplanned; 0: the daemon cannot report them. */
    bool can_direct_drain; /* The cluster could at the last request before the start. */
    bool is_started;
    bool is_refused; /* The last request was refused by the rule, and has not merely failed. */
};

/* Starts or renews the procedure. Returns why it must not go on, or null. */
const char *mu_admission_start_procedure(struct mu_tool *tool, struct mu_admission *admission);

/* Returns the response to a check for incidents, a new reference; or null. */
json_t *mu_admission_query_incidents(const struct mu_admission *admission);

/* Returns what has happened since the first call that must stop the procedure, or null. Make that
 * call after the admission. */
const char *mu_admission_find_new_incident(struct mu_tool *tool, struct mu_admission *admission);

/* Returns the result of a check that no incident fails, a new reference; or null. */
json_t *mu_admission_query_progress(const struct mu_admission *admission);

/* Describes an unplanned fencing since the admission, or returns null. */
const char *mu_admission_find_fencing(struct mu_tool *tool, const struct mu_admission *admission);

/* Finishes or cancels the procedure, if it was started. */
void mu_admission_end_procedure(struct mu_tool *tool, struct mu_admission *admission,
                                enum mu_procedure_action action);

/* Ends the procedure of any owner that the field "procedure" of 'status' shows. Returns why that
 * has failed, or null. */
const char *mu_admission_cancel_current(struct mu_tool *tool, const json_t *status);

/* Returns the description of the procedure that 'status' shows, on 'arena'; or null. */
const char *mu_admission_describe_current(const json_t *status, struct mu_arena *arena);

#endif /* MU_TOOLS_COMMON_ADMISSION_H */
