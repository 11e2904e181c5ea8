/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_ALERTS_PRIVATE_H
#define MU_DAEMON_SERVICES_ALERTS_PRIVATE_H

/* Alerts private: shared declarations.
 *
 * alerts.c loads and saves the queue; alerts_run.c runs the agents. */

#include "alert/alert_queue.h"
#include "daemon/exec/exec_child.h"
#include "daemon/exec/exec_record.h"
#include "daemon/services/alerts.h"

enum { MU_ALERTS_PATH_SIZE = 512 };

struct mu_alerts_process;

/* A test of the alerts. */
struct mu_alerts_trial {
    uint64_t id;
    uint64_t first; /* Numbers of its runs. */
    uint64_t last;
    uint32_t left;
};

struct mu_alerts {
    struct mu_alerts_config config;
    struct mu_arena arena; /* Holds the queue. */
    struct mu_arena scratch;
    struct mu_alert_queue queue;
    struct mu_loop_timer keep;
    struct mu_instant kept; /* When it was kept last. */
    struct mu_alerts_process *processes;
    uint32_t processes_count;
    uint64_t *ended; /* Runs whose records are deleted after the next save; on the heap. */
    uint32_t ended_count;
    uint32_t ended_capacity;
    struct mu_alerts_trial test; /* The newest; one at a time. */
    bool is_unscanned;           /* The state has changed while no alert was configured. */
    bool is_overflow_logged;
    bool has_user;
    struct mu_spawn_user user;
    char home[MU_ALERTS_PATH_SIZE];
    const char *user_name;
    char folder[MU_ALERTS_PATH_SIZE];
};

/* Formats the name of a run's process record. */
void mu_alerts_format_record_name(uint64_t number, char marker[MU_EXEC_MARKER_SIZE]);

/* Saves the queue, immediately unless it was just saved, and starts the waiting runs. */
void mu_alerts_schedule_save(struct mu_alerts *alerts);

/* Starts the agents that are due; their calls must be in the saved queue. */
void mu_alerts_start_due_agents(struct mu_alerts *alerts);

/* Takes up the programs that a daemon before this one has left. */
void mu_alerts_recover_processes(struct mu_alerts *alerts);

/* Stops tracking all agent processes; they keep running. */
void mu_alerts_detach_processes(struct mu_alerts *alerts);

#endif /* MU_DAEMON_SERVICES_ALERTS_PRIVATE_H */
