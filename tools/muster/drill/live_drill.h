/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_LIVE_DRILL_H
#define MU_TOOLS_MUSTER_LIVE_DRILL_H

/* Live drill: fails a resource or a node over and back, and reports what happened.
 *
 * The command directs the cluster with overrides that expire, and renews them while it runs. So
 * the cluster only admits a drill, and recovers by itself if the command is killed.
 *
 * Invariants: a drill removes only the overrides that it has added. Its report file exists before
 * the first change, and has the verdict "passed" only after the last check. */

#include <jansson.h>

#include "base/instant.h"
#include "base/text.h"
#include "doc/doc.h"
#include "tools/common/cli/tool.h"
#include "tools/common/client/admission.h"

enum mu_live_drill_method {
    MU_LIVE_DRILL_MOVE, /* If the target fails, the resource can return at once. */
    MU_LIVE_DRILL_BAN,  /* For a resource that a move cannot take from its node. */
    MU_LIVE_DRILL_STANDBY,
    MU_LIVE_DRILL_FENCE,
};

enum {
    MU_LIVE_DRILL_FAILOVER,
    MU_LIVE_DRILL_FAILBACK,
    MU_LIVE_DRILL_PHASES,
    MU_LIVE_DRILL_BETWEEN, /* Only for overrides: nothing is pinned, but a role can return. */
};

/* What one phase does to a service. */
struct mu_live_drill_effect {
    int64_t predicted_ms;  /* The downtime; -1: unknown. */
    bool is_upper_bound;   /* The prediction contains the timeout of an unmeasured operation. */
    const char *predicted; /* The nodes that should run the service afterwards. */
    const char *reached;   /* The nodes that did; null: unknown. */
};

/* A primitive with all its instances, or its promoted role. It is up while any node runs it. */
struct mu_live_drill_service {
    const char *id;
    const char *top;   /* The outermost resource that contains the primitive. */
    json_t *home;      /* Its nodes before the drill, each with its host: {NODE: HOST}. */
    bool is_promoted;  /* The service is the promoted role. */
    bool needs_stop;   /* The drill sets stop-before-promote for it. */
    bool has_copies;   /* Its instances are interchangeable, and are not moved back. */
    bool is_tested;    /* It must leave the origin. */
    bool is_stopping;  /* It has no other node, which --allow-stop has accepted. */
    bool is_returning; /* The failback moves it. */
    struct mu_live_drill_effect effects[MU_LIVE_DRILL_PHASES];
};

struct mu_live_drill_phase {
    int64_t started_ms; /* Wall clock; 0: not started. */
    int64_t ended_ms;   /* Wall clock; 0: not finished. */
    bool is_complete;   /* The services have arrived. */
    bool is_settled;    /* No operation was pending at the end. */
};

struct mu_live_drill {
    struct mu_tool *tool;
    enum mu_live_drill_method method;
    const char *resource; /* Null for the drill of a node. */
    const char *origin;   /* The node that is vacated. */
    const char *target;   /* The destination of a MOVE. */
    bool is_promotable;   /* Only the promoted role of 'resource' moves. */
    int64_t timeout_ms;   /* Of each wait. */
    MU_VEC(struct mu_live_drill_service) services;
    struct mu_live_drill_phase phases[MU_LIVE_DRILL_PHASES];

    struct mu_doc *original; /* The CIB before the drill, without status. */
    json_t *before;          /* The status before the drill. */
    json_t *status;          /* The newest status. */
    json_t *versions;        /* {NODE: version or null} */
    json_t *events;          /* Since the start, by ID, oldest first. */
    int64_t events_ms;       /* Older events have been fetched. */
    bool has_event_gap;

    struct mu_admission admission;
    json_t *expiries;          /* The keys are the expiry dates of this drill's overrides. */
    int held;                  /* The phase whose overrides are set; PHASES: none. */
    struct mu_instant renewal; /* When they are renewed. */

    const char *path;    /* Of the report. */
    const char *verdict; /* planned, incomplete, passed, failed or interrupted. */
    json_t *findings;    /* Why the drill has not passed: strings. */
    bool is_restored;    /* The configuration was found equal to 'original' at the end. */
};

/* Functions that return an int return an exit code, and print their errors. */

/* live_drill.c */

/* Returns whether an option was given that only a live drill has. */
bool mu_live_drill_is_requested(const struct mu_tool *tool);

/* Runs "muster drill --live". */
mu_tool_function mu_live_drill_run;

/* live_drill_plan.c */

/* Fetches 'status', and refuses a cluster that is not fit for a drill. */
MU_NODISCARD int mu_live_drill_check_cluster(struct mu_live_drill *drill);

/* Chooses the method for the resource or node 'name', lists the services and predicts both
 * phases. Refuses a failover that cannot succeed. */
MU_NODISCARD int mu_live_drill_plan(struct mu_live_drill *drill, const char *name);

/* live_drill_override.c */

/* Adds the overrides of 'phase' to 'cib'. A null 'until' is for predictions. */
MU_NODISCARD int mu_live_drill_add_overrides(const struct mu_live_drill *drill, int phase,
                                             const char *until, struct mu_doc *cib);

/* Replaces the drill's overrides in the cluster by those of 'phase'; PHASES removes them. */
MU_NODISCARD int mu_live_drill_hold(struct mu_live_drill *drill, int phase);

/* Returns whether the configuration is known to equal the original, node attributes aside. */
bool mu_live_drill_is_original(const struct mu_live_drill *drill);

/* Returns a user's move or ban of the resource 'top' or of a part of it, or null. */
const json_t *mu_live_drill_find_override(const struct mu_live_drill *drill, const char *top);

/* live_drill_report.c */

/* Returns the keys of 'nodes', separated by commas. */
const char *mu_live_drill_join(struct mu_arena *arena, json_t *nodes);

/* Returns whether an event shows that the service has come up on a node other than the origin. */
bool mu_live_drill_has_left(const struct mu_live_drill *drill,
                            const struct mu_live_drill_service *service);

/* Returns the report as muster-drill-live(8) describes it; a new reference. */
json_t *mu_live_drill_build_report(const struct mu_live_drill *drill);

/* live_drill_text.c: returns 'report' as text. */
const char *mu_live_drill_format_report(struct mu_arena *arena, const json_t *report);

#endif /* MU_TOOLS_MUSTER_LIVE_DRILL_H */
