/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_BUNDLE_H
#define MU_SCHED_BUNDLE_H

/* Bundle: ties the parts of each replica together, and determines which host a guest stands for.
 *
 * To the scheduler a bundle is like a clone whose instances are its containers: only these are its
 * 'children'. Its addresses, its connections and the clone of its primitive (its 'contents') are
 * top-level resources that point to it, so every stage treats them like any other.
 *
 * Invariant: nothing but instance N of the contents is probed or placed on the node of replica N,
 * and that instance nowhere else. */

#include "sched/state.h"

/* Fills in what the traits of a bundle and of its contents take from each other. All traits have
 * been read. */
void mu_bundle_read_traits(struct mu_sched *sched, uint32_t index);

/* Makes the replicas of all bundles from resources that exist. */
void mu_bundle_build_replicas(struct mu_sched *sched);

/* Bans everything from the nodes of replicas that it is not part of, regardless of constraints.
 * Warns of location constraints that have no effect on a bundle. */
void mu_bundle_reserve_nodes(struct mu_sched *sched);

/* Returns the id of the container if the removed 'connection' was that of a replica, else null.
 * The history of a live cluster does not name it. */
const char *mu_bundle_former_container(struct mu_sched *sched, const char *connection);

/* Returns why 'removed', which is known only from a history, is stopped. The primitive of a bundle
 * is such a resource in a replica that has been removed, or if its instances get other names. */
const char *mu_bundle_removal_cause(struct mu_sched *sched,
                                    const struct mu_sched_resource *removed);

/* Returns the node on which the attributes of 'resource' for 'node' are found: the host of a guest
 * with container-attribute-target=host, else 'node'. The host is the planned one or, with
 * 'is_current', the present one; NONE if there is none. */
uint32_t mu_bundle_attribute_node(const struct mu_sched *sched,
                                  const struct mu_sched_resource *resource, uint32_t node,
                                  bool is_current);

/* Returns the node that counts in a colocation if 'resource' is on 'node': as above, and always
 * the host for what is inside a bundle. Any of the three may be null or NONE. */
uint32_t mu_bundle_colocated_node(const struct mu_sched *sched,
                                  const struct mu_sched_resource *resource, uint32_t node);

/* Returns the resource whose role counts for 'resource': for a container, what runs inside. */
static inline const struct mu_sched_resource *
mu_bundle_role_resource(const struct mu_sched_resource *resource)
{
    const struct mu_sched_replica *replica = resource->replica;

    return replica && replica->container == resource && replica->instance ? replica->instance
                                                                          : resource;
}

/* Returns whether 'resource' is the connection of a replica. */
static inline bool
mu_bundle_is_connection(const struct mu_sched_resource *resource)
{
    return resource->replica && resource->replica->connection == resource;
}

/* Returns whether 'resource' is a connection that reaches its replica at the address of the
 * host. */
static inline bool
mu_bundle_needs_host_address(const struct mu_sched_resource *resource)
{
    return mu_bundle_is_connection(resource) && !resource->replica->address;
}

/* Returns the name of the host for such a connection: where its container will be, else where it
 * is. Null if there is none, and for any other resource. */
const char *mu_bundle_host_name(const struct mu_sched *sched,
                                const struct mu_sched_resource *resource);

/* Returns 'params' of 'resource', with the name of that host as the address if there is one. */
const struct mu_params *mu_bundle_params_with_host(struct mu_sched *sched,
                                                   const struct mu_sched_resource *resource,
                                                   const struct mu_params *params);

#endif /* MU_SCHED_BUNDLE_H */
