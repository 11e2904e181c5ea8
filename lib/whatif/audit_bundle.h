/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_AUDIT_BUNDLE_H
#define MU_WHATIF_AUDIT_BUNDLE_H

/* Audit bundle: lets an audit treat a bundle as it treats a clone.
 *
 * The instances of that clone are those of the bundle's primitive or, if it has none, its
 * containers. Addresses and connections are means: what their loss costs shows in the instances.
 *
 * Invariant: exactly one resource of each bundle is a service. */

#include "model/config.h"

/* Returns whether an audit compares how many instances of resource 'index' run. That holds for a
 * primitive that a user has configured, unless it is a fence device or a connection, and for a
 * bundle without a primitive. */
bool mu_audit_bundle_is_service(const struct mu_config *config, uint32_t index);

/* Returns the bundle if resource 'index' is one of its containers, else NONE. */
uint32_t mu_audit_bundle_of_container(const struct mu_config *config, uint32_t index);

#endif /* MU_WHATIF_AUDIT_BUNDLE_H */
