/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_INCIDENT_H
#define MU_ALERT_ALERT_INCIDENT_H

/* Incidents: groups faults, and reports each group when it begins and when it ends.
 *
 * Faults that are found during one recovery form one incident, and so do those of remote
 * nodes that follow each other within a minute. Every node tracks all
 * incidents, but only their owner reports them: the member that joined first, which has
 * seen the most. If the owner is lost, the next member takes over. Nothing here is
 * replicated, so each side of a partition has an owner.
 *
 * Invariant: a fault belongs to at most one incident. The fault that names an incident
 * is kept until that incident ends. */

#include "alert/alert.h"

/* In the order of precedence for naming an incident. */
enum mu_alert_fault_type {
    MU_ALERT_FAULT_QUORUM,
    MU_ALERT_FAULT_FENCING, /* All devices have failed to fence a node. */
    MU_ALERT_FAULT_SERVICE, /* A resource is down, or has no promoted instance. */
    MU_ALERT_FAULT_NODE,
    MU_ALERT_FAULT_HAZARD,
    MU_ALERT_FAULT_OPERATION,
    MU_ALERT_FAULT_RESET,       /* A node has reset itself. It is kept, so as to report it once. */
    MU_ALERT_FAULT_SLOW_HAZARD, /* A hazard that must last to be reported. */
    MU_ALERT_FAULT_TYPES_COUNT,
};

struct mu_alert_fault {
    uint32_t type;         /* An enum mu_alert_fault_type. */
    const char *subject;   /* The node, resource or hazard. */
    const char *text;      /* Human-readable. */
    struct mu_pair *facts; /* As in the corresponding event. */
    uint32_t facts_count;
    const char *incident;      /* Id; empty until the fault has been reported. */
    struct mu_instant since;   /* When it was found, or its incident began. */
    struct mu_instant cleared; /* NEVER while the fault lasts. */

    /* Only in the fault that names an incident; 'summary' is empty in the others. */
    const char *summary;
    uint32_t kinds; /* Bits of enum mu_alert_kind. */
    uint32_t owner; /* Node id; 0: none. */
};

/* All zeros: nothing is tracked. Rows and strings are on the arena of 'seen' below. */
struct mu_alert_incidents {
    struct mu_alert_fault *faults;
    uint32_t faults_count;
    uint32_t faults_capacity;
    bool is_tracking;
    int32_t next_call_id; /* Earlier failures have been handled. */
};

struct mu_alert_incident_input {
    const struct mu_state *state;
    const struct mu_alert_seen *seen;
    uint32_t node_id;      /* The local node. */
    struct mu_instant now; /* Of the boot-time clock. */
};

/* Returns the id of the node that reports new incidents; 0: none. */
uint32_t mu_alert_incident_owner(const struct mu_state *state);

/* Records lost nodes and a lost quorum, which might be back before the next update.
 * Call it after each change of the state. */
void mu_alert_incident_record_losses(struct mu_alert_incidents *incidents,
                                     const struct mu_alert_incident_input *input,
                                     struct mu_arena *scratch);

/* Begins and ends incidents; returns the reports that this node must send. */
struct mu_alert_events mu_alert_incident_update(struct mu_alert_incidents *incidents,
                                                const struct mu_alert_incident_input *input,
                                                const struct mu_alert_health *health,
                                                struct mu_arena *scratch);

/* For a node that cannot start the cluster: begins an incident once it has waited for a
 * minute. 'awaited' is as mu_core_list_awaited() returns it. Of the nodes that wait
 * together only the first reports it, and only that node knows of it. */
struct mu_alert_events mu_alert_incident_check_startup(struct mu_alert_incidents *incidents,
                                                       const struct mu_alert_incident_input *input,
                                                       const char *awaited,
                                                       struct mu_arena *scratch);

/* Returns 'health' without the hazards that must last and have not lasted yet; on 'scratch'. */
struct mu_alert_health mu_alert_incident_filter_hazards(const struct mu_alert_incidents *incidents,
                                                        const struct mu_alert_health *health,
                                                        struct mu_instant now,
                                                        struct mu_arena *scratch);

/* Returns the next time after 'now' at which an update is due without any change. */
struct mu_instant mu_alert_incident_next_update(const struct mu_alert_incidents *incidents,
                                                struct mu_instant now);

/* Writes or reads the incidents; see archive.h. */
void mu_alert_incident_visit(struct mu_archive *archive, struct mu_alert_incidents *incidents);

#endif /* MU_ALERT_ALERT_INCIDENT_H */
