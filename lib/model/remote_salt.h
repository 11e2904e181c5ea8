/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_REMOTE_SALT_H
#define MU_MODEL_REMOTE_SALT_H

/* Remote salt: finds the salt with which the key of a remote node is derived.
 *
 * Invariant: a bundle node has no salt, because its key is issued at each start. */

#include <stdint.h>

#include "model/config.h"

/* The meta attribute, of the connection or else of a guest's resource. */
#define MU_REMOTE_SALT_NAME "remote-key-salt"

/* Returns the salt of 'node', which must have a connection; "" for none. */
const char *mu_remote_salt_find(const struct mu_config *config, const struct mu_config_node *node,
                                int64_t now_ms);

#endif /* MU_MODEL_REMOTE_SALT_H */
