/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_QUEUE_H
#define MU_ALERT_ALERT_QUEUE_H

/* Alert queue: holds the alerts that this node has yet to deliver.
 *
 * Turns events into runs of alert programs: one for each alert that wants the event
 * and each of its recipients, in the order of the configuration. A recipient gets either
 * events or the reports of incidents (alert_incident.h). What was seen and
 * what is still to be run are one record: whoever keeps its bytes whenever it has
 * changed loses no event and has none twice, whenever it ends.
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
    uint64_t sequence;    /* Of the newest event on this node. */
    uint64_t next_number; /* Of a run. */
    struct mu_alert_run *runs;
    uint32_t runs_count;
    uint32_t runs_capacity;
};

/* So many runs may wait. */
enum { MU_ALERT_RUNS_MAX = 10000 };

/* What the events of a look need to be told. */
struct mu_alert_context {
    uint32_t node_id; /* Ours. */
    int64_t wall_ms;
    const struct mu_zone *zone; /* Of this machine. */
    struct mu_instant now;      /* Of the boot-time clock. */
};

/* Makes 'queue' empty; it grows on 'arena', which is reset. */
void mu_alert_queue_init(struct mu_alert_queue *queue, struct mu_arena *arena);

/* Looks at 'state' and adds the runs of what is new. Returns how many had no room
 * any more and are lost. '*ret_is_changed' tells whether anything was seen. */
uint32_t mu_alert_queue_add_events(struct mu_alert_queue *queue,
                             const struct mu_state *state,
                             const struct mu_alert_context *moment,
                             struct mu_arena *scratch, bool *ret_is_changed);

/* The same for how things stand. */
uint32_t mu_alert_queue_compare(struct mu_alert_queue *queue,
                                const struct mu_state *state,
                                const struct mu_alert_health *health,
                                const struct mu_alert_context *moment,
                                struct mu_arena *scratch);

/* The same for jobs and schedules; see mu_alert_job_update(). */
uint32_t mu_alert_queue_jobs(struct mu_alert_queue *queue, const struct mu_state *state,
                             const struct mu_alert_context *moment, struct mu_arena *scratch,
                             bool *ret_is_changed);

/* The same for a node that cannot start the cluster; see mu_alert_incident_wait(). */
uint32_t mu_alert_queue_wait(struct mu_alert_queue *queue, const struct mu_state *state,
                             const char *awaited, const struct mu_alert_context *moment,
                             struct mu_arena *scratch);

/* Adds the runs of a test: each recipient of the alert 'id' (null: of all) is told
 * that the node of 'moment' is a member, which it is. Returns how many there are. */
uint32_t mu_alert_queue_test(struct mu_alert_queue *queue,
                             const struct mu_state *state, const char *id,
                             const struct mu_alert_context *moment,
                             struct mu_arena *scratch);

/* Removes a run that has been; unknown numbers are ignored. */
void mu_alert_queue_remove(struct mu_alert_queue *queue, uint64_t number);

/* Returns the book as bytes on 'arena'. */
struct mu_span mu_alert_queue_encode(struct mu_alert_queue *queue,
                                     struct mu_arena *arena);

/* Replaces the book by what 'bytes', which may lie anywhere but on its own arena,
 * say. -EBADMSG when they are none; it is then empty. */
MU_NODISCARD int mu_alert_queue_decode(struct mu_alert_queue *queue,
                                       struct mu_span bytes);

#endif /* MU_ALERT_ALERT_QUEUE_H */
