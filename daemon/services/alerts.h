/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_ALERTS_H
#define MU_DAEMON_SERVICES_ALERTS_H

/* Alerts: runs the alert agents.
 *
 * alert/alert_queue.h determines the events, recipients and variables. This module has the
 * processes, their deadlines, and the file that preserves the queue across daemon restarts. It is
 * asynchronous.
 *
 * Invariant: a call is in the saved queue before its agent runs, and the agent's process records
 * itself first. A new daemon therefore knows which calls have started, and neither repeats nor
 * omits one. Both records are in memory and are lost at reboot. */

#include "alert/alert.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "daemon/exec/exec.h"
#include "node/core.h"
#include "sys/loop.h"
#include "zone/zone.h"

struct mu_alerts;

/* How one run of a test has ended. */
struct mu_alerts_result {
    const char *alert;
    const char *recipient; /* Empty when there is none. */
    const char *path;
    const char *fault; /* Null when all went well. */
    int64_t ms;        /* How long it took. */
};

/* Called once for each run of the test 'test', and with null when all have been. */
typedef void mu_alerts_function(void *user, uint64_t test, const struct mu_alerts_result *result);

struct mu_alerts_config {
    struct mu_loop *loop;
    const struct mu_exec_config *exec; /* Paths; must outlive it. */
    mu_alerts_function *tested;
    void *user;
};

/* Takes up what a daemon before this one has left. 0 or negative errno with a
 * sentence. */
MU_NODISCARD int mu_alerts_new(const struct mu_alerts_config *config, struct mu_alerts **ret_alerts,
                               struct mu_errbuf *err);

/* The state of 'core' has changed; programs run soon after. Returns the time by which
 * mu_alerts_check_health() must be called. */
struct mu_instant mu_alerts_scan_state(struct mu_alerts *alerts, const struct mu_core *core,
                                       const struct mu_zone *zone);

/* Reports the cluster's health. Returns when to call again even if nothing changes. */
struct mu_instant mu_alerts_check_health(struct mu_alerts *alerts, const struct mu_core *core,
                                         const struct mu_zone *zone,
                                         const struct mu_alert_health *health);

/* Reports failed jobs and overdue schedules. Returns when to call it again. */
struct mu_instant mu_alerts_check_jobs(struct mu_alerts *alerts, const struct mu_core *core,
                                       const struct mu_zone *zone);

/* Replaces mu_alerts_check_health() while the node is not active. */
struct mu_instant mu_alerts_check_while_inactive(struct mu_alerts *alerts,
                                                 const struct mu_core *core,
                                                 const struct mu_zone *zone);

/* Runs the alert 'id' (null: all) for each recipient. Returns how many runs there
 * will be. */
uint32_t mu_alerts_test(struct mu_alerts *alerts, const struct mu_core *core,
                        const struct mu_zone *zone, const char *id, uint64_t test);

/* Starts the queued calls and frees 'alerts'; the agents keep running. Null is accepted. */
void mu_alerts_free(struct mu_alerts *alerts);

#endif /* MU_DAEMON_SERVICES_ALERTS_H */
