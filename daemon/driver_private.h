/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_DRIVER_PRIVATE_H
#define MU_DAEMON_DRIVER_PRIVATE_H

/* Driver private: what the files of the driver share.
 *
 * Invariant: only mu_driver_step() steps the core, and never from within a step. */

#include "api/request_log.h"
#include "daemon/api/request_queue.h"
#include "daemon/corosync/ring_contest.h"
#include "daemon/driver.h"
#include "daemon/link/keyring.h"
#include "daemon/services/notify.h"
#include "daemon/services/watchdog.h"
#include "daemon/store/identity.h"
#include "daemon/store/store.h"
#include "node/core.h"
#include "node/unit_permits.h"

struct mu_driver {
    struct mu_driver_config config;
    struct mu_core *core;
    struct mu_store *store;
    struct mu_store_content content; /* Until BOOT. */
    struct mu_exec *exec;
    struct mu_ring *ring;
    struct mu_ring_facts *ring_facts;
    struct mu_ipc *ipc;
    struct mu_request_log request_log;
    struct mu_api *api;
    struct mu_remote_clients *asks;
    struct mu_transport *transport;
    struct mu_event_log *journal;
    struct mu_recording *recording;
    struct mu_resilience *outlook;
    struct mu_procedure_runner *procedures;
    struct mu_pcmk_files *pcmk_files;
    struct mu_alerts *alerts;
    struct mu_job_link *jobs;
    struct mu_job_transfers *transfers;
    struct mu_query_relay *relay;
    struct mu_job_archiver *archiver;
    struct mu_job_lookups *lookups;
    struct mu_log_exports *logs;
    struct mu_ring_admin *ring_admin;
    struct mu_notify notify;
    struct mu_watchdog watchdog;
    struct mu_guard_link *guard;
    struct mu_loop_timer deadline; /* The deadline of the core. */
    struct mu_loop_timer changed;  /* Subscribers are told. */
    struct mu_loop_timer job_check;
    struct mu_loop_timer stand; /* Passes the cluster's health to the alerts. */
    struct mu_loop_timer work;  /* Requests wait in the queue. */
    struct mu_loop_timer trim;  /* The heap may be larger than needed. */
    struct mu_loop_timer again; /* The nodelist has changed. */
    struct mu_request_queue requests;
    struct mu_fence_checks *fence_checks;
    struct mu_fence_watch *fence_watch;
    struct mu_drills *drills;
    struct mu_readings_keeper *readings;
    struct mu_link_monitor *links;
    struct mu_unit_permits_source unit_permits;
    struct mu_load_sampler *sampler;
    uint64_t next_request;               /* Number of the next request of a client. */
    struct mu_instant now;               /* Of the newest event. */
    struct mu_zone zone;                 /* The zone of this machine, */
    struct mu_instant zone_due;          /* until it is looked at again. */
    uint32_t node_id;                    /* Ours, since BOOT. */
    struct mu_digest map_digest;         /* Of the nodelist that the core has. */
    bool is_renamed;                     /* The cluster has another name than at BOOT. */
    char cluster_name[MU_NAME_SIZE_MAX]; /* Corosync's; empty when none. */
    struct mu_identity identity;         /* Of the cluster, since BOOT. */
    uint32_t device_votes;               /* Taken from the quorum device by a forced start. */
    struct mu_ring_contest contest;
    int64_t round_ms; /* Corosync's token and consensus timeouts; 0: not known yet. */
    bool is_booted;
    bool is_ring_missed; /* Events came before BOOT: join again after it. */
    bool is_stepping;
    bool is_shutting_down;
    bool has_cluster_shutdown; /* The core has yet to get it. */
    int exit_code;
    char status[160]; /* What systemd was told last. */
};

/* Passes one event to the core at the present time, and performs its effects. */
void mu_driver_step(struct mu_driver *driver, struct mu_event *event);

/* Stops the event loop. */
void mu_driver_exit(struct mu_driver *driver, int exit_code);

struct mu_keyring mu_driver_get_keyring(const struct mu_driver *driver);

/* Connects to Corosync. Returns 0 or a negative errno with a message. */
int mu_driver_ring_open(struct mu_driver *driver, struct mu_errbuf *err);

/* Stores the identity of the cluster, if this node is a member. */
void mu_driver_ring_refresh_identity(struct mu_driver *driver);

/* For the timer 'again': restarts the daemon unless the cluster has taken over the nodelist. */
void mu_driver_ring_check_nodelist(void *user);

#endif /* MU_DAEMON_DRIVER_PRIVATE_H */
