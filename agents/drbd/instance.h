/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_INSTANCE_H
#define MU_AGENTS_DRBD_INSTANCE_H

/* Instance: observes a mirror, performs the steps of the policy, and publishes the result. The
 * actions do so once, and a watcher process does so between them.
 *
 * A function that returns false has set the error of the device.
 *
 * Invariant: the actions and the watcher exclude each other. The handler waits for neither, because
 * the kernel calls it during a promotion. */

#include "agents/drbd/cluster.h"
#include "agents/drbd/summary.h"

/* Each is a byte of the state file. */
enum mu_drbd_lock { MU_DRBD_LOCK_STEP, MU_DRBD_LOCK_WATCHER, MU_DRBD_LOCK_HANDLER };

struct mu_drbd_instance {
    struct mu_drbd_device device;
    struct mu_drbd_cluster cluster;
    struct mu_drbd_facts facts;
    int state_fd;            /* Negative until the first lock. */
    struct mu_errbuf logged; /* The last error in the log. */
};

/* The lock lasts until the process exits. Several handlers can hold theirs. */
bool mu_drbd_instance_lock(struct mu_drbd_instance *instance, enum mu_drbd_lock lock,
                           int64_t timeout_ms);

/* Logs the error of the device, unless it is a repetition. */
void mu_drbd_instance_log_error(struct mu_drbd_instance *instance);

/* The following functions need MU_DRBD_LOCK_STEP. */

/* Deletes the evidence about the disk, and the requests that concern it. */
bool mu_drbd_instance_reset(struct mu_drbd_instance *instance);

/* Updates the facts; those of this node also if musterd does not respond. */
bool mu_drbd_instance_observe(struct mu_drbd_instance *instance);

/* Observes, performs one step and publishes. An error is only logged: the next call retries. */
void mu_drbd_instance_reconcile(struct mu_drbd_instance *instance);

bool mu_drbd_instance_publish(struct mu_drbd_instance *instance,
                              const struct mu_drbd_summary *summary);

/* Does nothing if the watcher runs. */
bool mu_drbd_instance_start_watcher(struct mu_drbd_instance *instance);
void mu_drbd_instance_stop_watcher(const struct mu_drbd_instance *instance);

#endif /* MU_AGENTS_DRBD_INSTANCE_H */
