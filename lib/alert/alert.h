/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_H
#define MU_ALERT_ALERT_H

/* Alert: renders the changes of replica/state_diff.h as the events that alert agents receive.
 *
 * Membership changes and fencing are events on every node; operations and attributes are events
 * only on the executor of their node.
 * Events therefore do not depend on the coordinator.
 *
 * Invariant: an event is detected once, even if the daemon restarts and finds the same services
 * running, provided that the caller preserves 'struct mu_alert_seen' with
 * mu_alert_visit_seen_state(). */

#include "base/diagnostic.h"
#include "base/instant.h"
#include "base/pair.h"
#include "replica/state_diff.h"
#include "wire/archive.h"

enum mu_alert_severity {
    MU_ALERT_INFO,
    MU_ALERT_WARNING,
    MU_ALERT_CRITICAL,
    MU_ALERT_SEVERITIES_COUNT,
};

/* Something has happened. 'facts' are what alert agents get as CRM_alert_NAME. */
struct mu_alert_event {
    enum mu_alert_kind kind; /* Alerts that select this kind receive the event. */
    const char *name;        /* The event's name; null: that of its kind. */
    const char *attribute;   /* Its name; null for other kinds. */
    const struct mu_pair *facts;
    uint32_t facts_count;
    enum mu_alert_severity severity;
    /* Nonzero in the report of an incident: bits of the kinds that it concerns. */
    uint32_t incident_kinds;
};

struct mu_alert_events {
    const struct mu_alert_event *items;
    uint32_t count;
};

/* A service that is down, and why. */
struct mu_alert_down {
    const char *resource;
    const char *text; /* Why. */
};

/* A member whose previous boot was ended by its own guard. */
struct mu_alert_reset {
    const char *node;
    const char *cause; /* With the time, so that no two resets have the same. */
};

/* The cluster's health. */
struct mu_alert_health {
    bool is_busy; /* The cluster has more to do: of the rest only 'vacant' counts. */
    const struct mu_alert_down *vacant; /* Running clones without a promoted instance. */
    uint32_t no_primary_count;
    const struct mu_alert_down *down; /* Needs a user, or waits for a retry. */
    uint32_t down_count;
    const struct mu_alert_down *retried; /* Down until a failure-timeout expires. */
    uint32_t retried_count;
    /* Ids of unhealthy resources that are blocked, unmanaged or not recovered yet. They open no
     * incident, but keep an existing one open. */
    const char *const *unresolved;
    uint32_t unresolved_count;
    bool is_holding;         /* One of them runs, but has not recovered yet. */
    const char *pause;       /* Why the fencing of remote nodes is paused; or null. */
    bool lacks_fence_device; /* Fencing is enabled, and there is none. */
    /* What would prevent the next recovery. The object identifies a hazard while it lasts. One of
     * self-fencing is reported only after some seconds, as it can be a normal step. */
    const struct mu_diagnostic *hazards;
    uint32_t hazards_count;
    const struct mu_alert_reset *resets;
    uint32_t resets_count;
    const char *survives; /* Human-readable; null: unknown. */
    bool is_outdated;     /* The cluster has changed since that verdict. */
    uint32_t lost_nodes;  /* Nodes whose loss would cost a service. */
    uint32_t lost_pairs;  /* Pairs whose loss would. */
};

/* The last result of a local operation. For a non-recurring one, only whether it left the resource
 * active, as a probe would report it. */
struct mu_alert_seen_run {
    const char *resource;
    const char *op_name;
    int64_t interval_ms;
    int32_t rc;
    int32_t status;
};

/* A clone without a promoted instance. */
struct mu_alert_seen_no_primary {
    const char *resource;
    struct mu_instant since; /* Of the boot-time clock. */
    bool is_reported;
};

/* What this node has seen. All zeros but the arena: nothing yet. */
struct mu_alert_seen {
    struct mu_arena *arena; /* Rows and strings. */
    bool has_scanned;
    struct mu_state_baseline baseline;
    struct mu_alert_seen_run *runs;
    uint32_t runs_count;
    uint32_t runs_capacity;
    const char **down; /* Resources. */
    uint32_t down_count;
    const char *survives; /* Empty: not known. */
    uint32_t lost_nodes;
    uint32_t lost_pairs;
    struct mu_alert_seen_no_primary *vacant;
    uint32_t no_primary_count;
    const char **hazards; /* Ids. */
    uint32_t hazards_count;
};

/* Return the event for a change of membership, a fencing and an operation's result. */
struct mu_alert_event mu_alert_make_node_event(const struct mu_state_node *node, bool is_member,
                                               struct mu_arena *arena);
struct mu_alert_event mu_alert_make_fence_event(const struct mu_state *state,
                                                const struct mu_state_fence *fence, bool is_done,
                                                struct mu_arena *arena);
struct mu_alert_event mu_alert_make_result_event(const struct mu_state *state,
                                                 const struct mu_state_history *row,
                                                 struct mu_arena *arena);

/* Returns Pacemaker's description of an operation's result, such as "not running". */
const char *mu_alert_describe_outcome(const struct mu_state_history *row);

/* Returns the new events in 'state' for node 'node_id', in delivery order, on 'arena'. The first
 * scan reports only the current members. */
struct mu_alert_events mu_alert_find_events(struct mu_alert_seen *seen,
                                            const struct mu_state *state, uint32_t node_id,
                                            struct mu_arena *arena);

/* The same for the cluster's health at 'now' of the boot-time clock: a service that went down
 * permanently, one without a promoted instance for a minute, a new hazard, and a cluster that
 * tolerates fewer failures than before, are events for every node. */
struct mu_alert_events mu_alert_find_health_events(struct mu_alert_seen *seen,
                                                   const struct mu_alert_health *health,
                                                   struct mu_instant now, struct mu_arena *arena);

/* Returns when to compare again though nothing changes. */
struct mu_instant mu_alert_next_scan_time(const struct mu_alert_seen *seen);

/* Write or read what was seen; see archive.h. The second is for the cluster's health, the third for
 * clones without a promoted instance, the fourth for hazards. */
void mu_alert_visit_seen_state(struct mu_archive *archive, struct mu_alert_seen *seen);
void mu_alert_visit_health(struct mu_archive *archive, struct mu_alert_seen *seen);
void mu_alert_visit_no_primary(struct mu_archive *archive, struct mu_alert_seen *seen);
void mu_alert_visit_hazards(struct mu_archive *archive, struct mu_alert_seen *seen);

#endif /* MU_ALERT_ALERT_H */
