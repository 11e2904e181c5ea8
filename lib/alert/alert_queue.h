/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_QUEUE_H
#define MU_ALERT_ALERT_QUEUE_H

/* Alert queue: holds the alerts that this node has yet to deliver.
 *
 * Turns events into runs of alert programs: one for each alert that selects the event and each of
 * its recipients, in the order of the configuration. A recipient gets either events or the reports
 * of incidents (alert_incident.h). What was seen and what is still to be run are one record: if the
 * caller saves it after each change, a crash neither loses nor repeats an event.
 *
 * Invariant: runs are in the order of their numbers, which only grow. */

#include "alert/alert.h"
#include "alert/alert_incident.h"
#include "alert/alert_job.h"

/* One call of an alert program. */
struct mu_alert_run {
    uint64_t number;
    const char *alert;     /* Id. */
    const char *recipient; /* Value; empty when there is none. */
    const char *path;
    int64_t timeout_ms;
    struct mu_pair *env; /* The last value of a name counts. */
    uint32_t env_count;
};

struct mu_alert_queue {
    struct mu_alert_seen seen;
    struct mu_alert_incidents incidents;
    struct mu_alert_jobs jobs;
    uint64_t sequence;    /* The sequence of the newest event on this node. */
    uint64_t next_number; /* Of a run. */
    struct mu_alert_run *runs;
    uint32_t runs_count;
    uint32_t runs_capacity;
};

/* Maximum number of queued runs. */
enum { MU_ALERT_RUNS_MAX = 10000 };

/* The node and the time that are passed with the events of one scan. */
struct mu_alert_context {
    uint32_t node_id; /* Ours. */
    int64_t wall_ms;
    const struct mu_zone *zone; /* The zone of this machine. */
    struct mu_instant now;      /* Of the boot-time clock. */
};

/* Makes 'queue' empty; it grows on 'arena', which is reset. */
void mu_alert_queue_init(struct mu_alert_queue *queue, struct mu_arena *arena);

/* Enqueues runs for the new events in 'state'. Returns the number dropped because the queue is
 * full. Sets '*ret_is_changed' if anything was detected. */
uint32_t mu_alert_queue_add_events(struct mu_alert_queue *queue, const struct mu_state *state,
                                   const struct mu_alert_context *moment, struct mu_arena *scratch,
                                   bool *ret_is_changed);

/* The same for the cluster's health. */
uint32_t mu_alert_queue_add_health_events(struct mu_alert_queue *queue,
                                          const struct mu_state *state,
                                          const struct mu_alert_health *health,
                                          const struct mu_alert_context *moment,
                                          struct mu_arena *scratch);

/* The same for jobs and schedules; see mu_alert_job_update(). */
uint32_t mu_alert_queue_add_job_events(struct mu_alert_queue *queue, const struct mu_state *state,
                                       const struct mu_alert_context *moment,
                                       struct mu_arena *scratch, bool *ret_is_changed);

/* The same for a node that cannot start the cluster; see mu_alert_incident_check_startup(). */
uint32_t mu_alert_queue_add_startup_events(struct mu_alert_queue *queue,
                                           const struct mu_state *state, const char *awaited,
                                           const struct mu_alert_context *moment,
                                           struct mu_arena *scratch);

/* Adds the runs of a test: each recipient of the alert 'id' (null: of all) is notified that the
 * node of 'moment' is a member, which it is. Returns the number of runs. */
uint32_t mu_alert_queue_add_test_event(struct mu_alert_queue *queue, const struct mu_state *state,
                                       const char *id, const struct mu_alert_context *moment,
                                       struct mu_arena *scratch);

/* Removes a run that has been; unknown numbers are ignored. */
void mu_alert_queue_remove_run(struct mu_alert_queue *queue, uint64_t number);

/* Encodes the queue on 'arena'. */
struct mu_span mu_alert_queue_encode(struct mu_alert_queue *queue, struct mu_arena *arena);

/* Replaces the queue with the decoded 'bytes', which must not be on its own arena. Returns -EBADMSG
 * and leaves it empty if they are invalid. */
MU_NODISCARD int mu_alert_queue_decode(struct mu_alert_queue *queue, struct mu_span bytes);

#endif /* MU_ALERT_ALERT_QUEUE_H */
