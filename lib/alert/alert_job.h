/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ALERT_ALERT_JOB_H
#define MU_ALERT_ALERT_JOB_H

/* Job alerts: reports failed and lost jobs, and schedules that fail or are overdue.
 *
 * Every node tracks them, and the owner of incidents reports them (see alert_incident.h). A
 * schedule has incidents that end. The failure of any other job is final, so it has a single
 * message.
 *
 * Invariant: each failure is counted once, and the number of messages does not grow with the
 * number of failed jobs. */

#include "alert/alert_incident.h"

/* A job that is retried can fail again, at another time. */
struct mu_alert_job_failure {
    uint64_t id;
    int64_t ended_ms;
};

struct mu_alert_job_incident {
    const char *series;
    bool is_overdue;         /* Otherwise a run has failed. */
    const char *summary;     /* Empty until it is reported. */
    int64_t failed_ms;       /* Wall clock: when the newest failed run finished. */
    struct mu_instant since; /* When it was found, or last reported. */
};

/* All zeros: nothing is tracked. Rows and strings are on the arena of the input's 'seen'. */
struct mu_alert_jobs {
    bool is_tracking;
    struct mu_alert_job_failure *failures; /* Those in the job table, sorted by id. */
    uint32_t failures_count;
    uint32_t failures_capacity;
    struct mu_alert_job_incident *incidents;
    uint32_t incidents_count;
    uint32_t incidents_capacity;
    uint32_t unreported;        /* Failed jobs that wait for the next message, */
    uint64_t first_unreported;  /* and the first of them, */
    const char *first_text;     /* with its description. */
    struct mu_instant reported; /* When the last such message was due. */
};

/* Returns what this node must send. '*ret_is_changed' indicates whether 'jobs' must be saved. Call
 * it about once a second. */
struct mu_alert_events mu_alert_job_update(struct mu_alert_jobs *jobs,
                                           const struct mu_alert_incident_input *input,
                                           int64_t wall_ms, struct mu_arena *scratch,
                                           bool *ret_is_changed);

/* Writes or reads what is tracked; see archive.h. */
void mu_alert_job_visit(struct mu_archive *archive, struct mu_alert_jobs *jobs);

#endif /* MU_ALERT_ALERT_JOB_H */
