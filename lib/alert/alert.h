/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_H
#define MU_ALERT_ALERT_H

/* Alert: what has happened that people may want to be told of?
 *
 * Compares the replicated state with what this node has seen of it before. A node
 * that comes or goes and a fencing are events for every node; an operation and an
 * attribute are events for the node that they belong to, and for no other. So an
 * event needs nobody who hands it out, and a change of the coordinator changes
 * nothing.
 *
 * Invariant: what was seen once is no event again, also when the daemon begins anew
 * and finds the same services running: whoever keeps 'struct mu_alert_seen' beyond a
 * life of the daemon (with mu_alert_visit()) neither misses an event nor has it
 * twice. */

#include "base/diagnostic.h"
#include "base/instant.h"
#include "base/pair.h"
#include "replica/state.h"
#include "wire/archive.h"

enum mu_alert_severity {
    MU_ALERT_INFO,
    MU_ALERT_WARNING,
    MU_ALERT_CRITICAL,
    MU_ALERT_SEVERITIES_COUNT,
};

/* Something has happened. 'facts' are what alert agents get as CRM_alert_NAME. */
struct mu_alert_event {
    enum mu_alert_kind kind; /* Who wants these is told. */
    const char *name;        /* What it is called; null: as its kind. */
    const char *attribute; /* Its name; null for other kinds. */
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

/* A service that is not there, and why. */
struct mu_alert_down {
    const char *resource;
    const char *text; /* Why. */
};

/* A member whose previous boot was ended by its own guard. */
struct mu_alert_reset {
    const char *node;
    const char *cause; /* With the time, so that no two resets have the same. */
};

/* How things stand. */
struct mu_alert_health {
    bool is_busy; /* The cluster has more to do: of the rest only 'vacant' counts. */
    const struct mu_alert_down *vacant; /* Clones that run with nobody promoted. */
    uint32_t no_primary_count;
    const struct mu_alert_down *down; /* Has no way back by itself. */
    uint32_t down_count;
    const struct mu_alert_down *retried; /* Down until a failure-timeout expires. */
    uint32_t retried_count;
    /* Ids of resources that are not well, and that the cluster leaves alone: blocked, or
     * unmanaged. That begins no incident, but an open one is not over. */
    const char *const *unresolved;
    uint32_t unresolved_count;
    const char *pause;       /* Why the fencing of remote nodes is paused; or null. */
    bool lacks_fence_device; /* Fencing is enabled, and there is none. */
    /* What would prevent the next recovery. The object identifies a hazard while it lasts. One of
     * self-fencing is reported only after some seconds, as it can be a normal step. */
    const struct mu_diagnostic *hazards;
    uint32_t hazards_count;
    const struct mu_alert_reset *resets;
    uint32_t resets_count;
    const char *survives; /* In words; null: not known. */
    bool is_outdated;     /* The cluster has changed since that verdict. */
    uint32_t lost_nodes;  /* Nodes whose loss would cost a service. */
    uint32_t lost_pairs;  /* Pairs whose loss would. */
};

struct mu_alert_seen_fence {
    uint64_t op_id;
    int64_t asked_wall_ms; /* Numbers begin anew with a new cluster. */
    bool is_done;
    uint32_t rounds;
};

/* How an operation here ended last; of operations without interval only whether
 * they left the resource active, as a monitor of interval 0 would say it. */
struct mu_alert_seen_run {
    const char *resource;
    const char *op_name;
    int64_t interval_ms;
    int32_t rc;
    int32_t status;
};

/* A clone of which nobody is promoted. */
struct mu_alert_seen_no_primary {
    const char *resource;
    struct mu_instant since; /* Of the boot-time clock. */
    bool is_reported;
};

struct mu_alert_seen_remote {
    uint32_t node_id;
    struct mu_pair *attributes;
    uint32_t attributes_count;
};

/* What this node has seen. All zeros but the arena: nothing yet. */
struct mu_alert_seen {
    struct mu_arena *arena; /* Rows and strings. */
    bool has_scanned;
    int32_t next_call_id;
    uint32_t *members; /* Ids of nodes that are there. */
    uint32_t members_count;
    struct mu_alert_seen_fence *fences;
    uint32_t fences_count;
    struct mu_pair *attributes; /* Of this node. */
    uint32_t attributes_count;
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
    struct mu_alert_seen_remote *remotes; /* Sorted by id. They are not stored. */
    uint32_t remotes_count;
};

/* Returns an event for each difference between the attributes of 'node' and '*known', which then
 * becomes a copy of them on the arena of 'seen'. */
struct mu_alert_events mu_alert_compare_attributes(const struct mu_alert_seen *seen,
                                                   const struct mu_state_node *node,
                                                   struct mu_pair **known, uint32_t *known_count,
                                                   struct mu_arena *arena);

/* Return the event for a change of membership, a fencing and an operation's result. */
struct mu_alert_event mu_alert_describe_node(const struct mu_state_node *node,
                                             bool is_member, struct mu_arena *arena);
struct mu_alert_event mu_alert_describe_fence(const struct mu_state *state,
                                              const struct mu_state_fence *fence,
                                              bool is_done, struct mu_arena *arena);
struct mu_alert_event mu_alert_describe_result(const struct mu_state *state,
                                               const struct mu_state_history *row,
                                               struct mu_arena *arena);

/* Returns Pacemaker's description of an operation's result, such as "not running". */
const char *mu_alert_describe_outcome(const struct mu_state_history *row);

/* Looks at 'state' as the node 'node_id' and returns what is new, in the order in
 * which it is told, on 'arena'. For the first time only the nodes that are there
 * are news. */
struct mu_alert_events mu_alert_find_events(struct mu_alert_seen *seen,
                                     const struct mu_state *state,
                                     uint32_t node_id, struct mu_arena *arena);

/* The same for how things stand at 'now' of the boot-time clock: a service that
 * went down for good, one without a promoted instance for a minute, a new
 * hazard, and a cluster that survives less than before, are events for every node. */
struct mu_alert_events mu_alert_compare(struct mu_alert_seen *seen,
                                        const struct mu_alert_health *health,
                                        struct mu_instant now,
                                        struct mu_arena *arena);

/* Returns when to compare again though nothing changes. */
struct mu_instant mu_alert_next(const struct mu_alert_seen *seen);

/* Write or read what was seen; see archive.h. The second is for how things stood,
 * the third for clones without a promoted instance, the fourth for hazards. */
void mu_alert_visit(struct mu_archive *archive, struct mu_alert_seen *seen);
void mu_alert_visit_health(struct mu_archive *archive, struct mu_alert_seen *seen);
void mu_alert_visit_no_primary(struct mu_archive *archive, struct mu_alert_seen *seen);
void mu_alert_visit_hazards(struct mu_archive *archive, struct mu_alert_seen *seen);

#endif /* MU_ALERT_ALERT_H */
