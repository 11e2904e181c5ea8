/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_CLUSTER_H
#define MU_AGENTS_DRBD_CLUSTER_H

/* Cluster: the record and the transient attributes of a mirror, through muster-api(7).
 *
 * A function that returns false has set the error of the device.
 *
 * Invariant: a store succeeds only if the configuration is still the one that was read. */

#include "agents/drbd/device.h"
#include "agents/drbd/policy.h"
#include "muster/client.h"

struct mu_drbd_cluster {
    struct mu_drbd_device *device;
    struct muster *requests;
    struct muster *events; /* While it is open, the configuration is read only after an event. */
    struct muster_value *cib;
    struct muster_value *nodes;
    enum mu_drbd_holders holders; /* According to 'cib'. */
};

/* Sets those of the facts that the cluster has. */
bool mu_drbd_cluster_read(struct mu_drbd_cluster *cluster, struct mu_drbd_facts *facts);

/* Needs a successful read since the last store. */
bool mu_drbd_cluster_store(struct mu_drbd_cluster *cluster, enum mu_drbd_holders holders);

/* Sets the attribute PREFIX+ID of this node, unless it had that value at the last read. */
bool mu_drbd_cluster_set(struct mu_drbd_cluster *cluster, const char *prefix, const char *value);

/* Waits for events. Returns whether the record or the membership might have changed. */
bool mu_drbd_cluster_wait(struct mu_drbd_cluster *cluster, int timeout_ms);

void mu_drbd_cluster_close(struct mu_drbd_cluster *cluster);

#endif /* MU_AGENTS_DRBD_CLUSTER_H */
