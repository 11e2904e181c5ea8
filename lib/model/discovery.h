/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_DISCOVERY_H
#define MU_MODEL_DISCOVERY_H

/* Discovery: evaluates the resource-discovery option of location constraints without a scheduler.
 *
 * Invariant: in doubt, a node counts as probed. The replicas apply messages with these
 * functions, so a change of their results needs a feature gate. */

#include "model/config.h"

struct mu_params_context;

/* Returns whether any constraint limits the probes of any resource. */
bool mu_discovery_has_limits(const struct mu_config *config);

/* Returns whether any constraint limits the probes of the primitive. */
bool mu_discovery_is_limited(const struct mu_config *config, uint32_t primitive);

/* Returns whether 'location' bans 'node' at all times, by its name or its kind. */
bool mu_discovery_is_ban(const struct mu_config *config, const struct mu_config_location *location,
                         const char *node);

/* Returns whether such a constraint keeps the primitive off 'node'. */
bool mu_discovery_is_banned(const struct mu_config *config, uint32_t primitive, const char *node);

/* Returns whether constraints keep probes and the resource off 'node', whatever rules yield. */
bool mu_discovery_is_disabled(const struct mu_config *config, uint32_t primitive, const char *node);

/* Likewise, but also obeys the rules whose result depends only on the node's name. */
bool mu_discovery_excludes_node(const struct mu_config *config, uint32_t primitive,
                                const char *node, int64_t now_ms);

/* Returns whether constraints keep probes of the primitive off the node of 'at', with the node's
 * present attributes and with any score. It is false for fence devices and connections. */
bool mu_discovery_forbids_probe(const struct mu_params_context *at);

/* Likewise, but only if those constraints also keep the resource off that node. */
bool mu_discovery_forbids_start(const struct mu_params_context *at);

#endif /* MU_MODEL_DISCOVERY_H */
