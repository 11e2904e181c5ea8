/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CONFIG_BUNDLE_H
#define MU_MODEL_CONFIG_BUNDLE_H

/* Config bundle: finds the resources that a bundle implies.
 *
 * The children of a bundle are, for each replica in turn, its container, its
 * address (with ip-range-start) and the connection to its node (with a
 * primitive). If there is a primitive, an implied clone comes last and holds
 * it; instance N of that clone runs on the node of replica N.
 *
 * Invariant: a bundle has exactly 'replicas' replicas. One that cannot be run
 * has none, and a warning gives the reason. */

#include "model/config.h"

/* Parameters of the implied resources, spelled as in Pacemaker so that recorded
 * digests agree. Whoever launches a container substitutes what it needs. */
#define MU_BUNDLE_KEY_PATH     "/etc/pacemaker/authkey"
#define MU_BUNDLE_RUN_COMMAND  "/usr/sbin/pacemaker-remoted"
#define MU_BUNDLE_LOG_ROOT     "/var/log/pacemaker/bundles"
#define MU_BUNDLE_CONTROL_PORT "3121"
#define MU_BUNDLE_HOST_ADDRESS "#uname" /* Stands for the container's host. */

/* Indexes into the resources of the configuration. */
struct mu_config_replica {
    uint32_t container;
    uint32_t address;    /* NONE without ip-range-start. */
    uint32_t connection; /* NONE without a primitive. Its id names the node. */
};

/* Returns the bundle that resource 'index' is, or is part of; or NONE. */
uint32_t mu_config_bundle_of(const struct mu_config *config, uint32_t index);

/* Returns replica 'number', which is less than the bundle's 'replicas'. */
struct mu_config_replica mu_config_bundle_replica(const struct mu_config *config,
                                                  uint32_t bundle, uint32_t number);

/* Returns the number of the replica whose container, address or connection
 * resource 'index' is; or NONE. */
uint32_t mu_config_bundle_number(const struct mu_config *config, uint32_t index);

/* Returns the implied clone of 'bundle', or NONE. */
uint32_t mu_config_bundle_clone(const struct mu_config *config, uint32_t bundle);

/* Returns the primitive that runs inside the containers of 'bundle', or NONE. */
uint32_t mu_config_bundle_primitive(const struct mu_config *config, uint32_t bundle);

#endif /* MU_MODEL_CONFIG_BUNDLE_H */
