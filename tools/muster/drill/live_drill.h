/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_LIVE_DRILL_H
#define MU_TOOLS_MUSTER_LIVE_DRILL_H

/* Live drill: plans a failover and failback, starts it, follows it, and reports what happened.
 *
 * procedure/drill_step.h decides each step, in the cluster if it has stored the record, or else
 * here.
 *
 * Invariant: the report file exists before the first change, and has the verdict "passed" only
 * after the last check. */

#include <jansson.h>

#include "base/text.h"
#include "doc/doc.h"
#include "procedure/drill_step.h"
#include "tools/common/cli/tool.h"
#include "tools/common/client/admission.h"

enum { MU_LIVE_DRILL_FAILOVER, MU_LIVE_DRILL_FAILBACK, MU_LIVE_DRILL_PHASES };

/* What one phase does to a service. */
struct mu_live_drill_effect {
    int64_t predicted_ms;  /* The downtime; -1: unknown. */
    bool is_upper_bound;   /* The prediction contains the timeout of an unmeasured operation. */
    const char *predicted; /* The nodes that should run the service afterwards. */
    const char *reached;   /* The nodes that did; null: unknown. */
    uint32_t reached_count;
};

struct mu_live_drill_phase {
    int64_t started_ms;                   /* Wall clock; 0: not started. */
    int64_t ended_ms;                     /* Wall clock; 0: not finished. */
    bool is_complete;                     /* The services have arrived. */
    bool is_settled;                      /* No operation was pending at the end. */
    struct mu_live_drill_effect *effects; /* By service. */
};

struct mu_live_drill {
    struct mu_tool *tool;
    struct mu_drill_record record;
    struct mu_live_drill_phase phases[MU_LIVE_DRILL_PHASES];

    struct mu_doc *original; /* The CIB before the drill, without status. */
    json_t *before;          /* The status before the drill. */
    json_t *status;          /* The newest status. */
    json_t *versions;        /* {NODE: version or null} */
    json_t *events;          /* Since the start, by ID, oldest first. */
    int64_t events_ms;       /* Older events have been fetched. */
    bool has_event_gap;

    struct mu_admission admission;
    bool may_be_stored; /* The members can store a drill. */
    bool is_stored;     /* The cluster has the record, and directs the drill. */
    bool has_started; /* The overrides of the failover were in force, or a fencing was requested. */
    int64_t polled_ms; /* When the last successful poll started. */

    const char *path;    /* The path of the report. */
    const char *verdict; /* planned, incomplete, passed, failed or interrupted. */
    json_t *findings;    /* Why the drill has not passed: strings. */
    bool is_restored;    /* The configuration was found equal to 'original' at the end. */
};

static inline struct mu_live_drill_effect *
mu_live_drill_get_effect(const struct mu_live_drill *drill, const struct mu_drill_service *service,
                         int phase)
{
    return &drill->phases[phase].effects[service - drill->record.services];
}

/* Functions that return an int return an exit code, and print their errors. */

/* live_drill.c */

/* Returns whether an option was given that only a live drill has. */
bool mu_live_drill_is_requested(const struct mu_tool *tool);

/* Runs "muster drill --live" and "muster drill --abort". */
mu_tool_function mu_live_drill_run;

/* live_drill_plan.c */

/* Fetches 'status', and refuses a cluster that is not fit for a drill. */
MU_NODISCARD int mu_live_drill_check_cluster(struct mu_live_drill *drill);

/* Chooses the method for the resource or node 'name', lists the services and predicts both
 * phases. Refuses a failover that cannot succeed. */
MU_NODISCARD int mu_live_drill_plan(struct mu_live_drill *drill, const char *name);

/* live_drill_report.c */

/* Returns the names of 'nodes', separated by commas. */
const char *mu_live_drill_join_node_names(struct mu_arena *arena, struct mu_drill_nodes nodes);

/* Returns why 'stage' has not reached its goal, or null. */
const char *mu_live_drill_describe_outcome(const struct mu_live_drill *drill,
                                           enum mu_drill_stage stage);

/* Returns the report as muster-drill-live(8) describes it; a new reference. */
json_t *mu_live_drill_build_report(const struct mu_live_drill *drill);

/* live_drill_text.c: returns 'report' as text. */
const char *mu_live_drill_format_report(struct mu_arena *arena, const json_t *report);

/* Ignores the failure of an earlier live drill, so that the drill can be repeated. */
bool mu_live_drill_is_cluster_healthy(const struct mu_live_drill *drill);

#endif /* MU_TOOLS_MUSTER_LIVE_DRILL_H */
