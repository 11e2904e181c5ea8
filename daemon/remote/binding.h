/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_BINDING_H
#define MU_DAEMON_REMOTE_BINDING_H

/* Binding: stores the identity of the cluster that this node belongs to, as one line in the
 * file "remote-cluster" of the state directory. */

#include <stdbool.h>

#include "base/limits.h"
#include "sys/settings.h"

struct mu_remoted_binding {
    char path[MU_SETTINGS_VALUE_SIZE + 16];
    char cluster[MU_NAME_SIZE_MAX]; /* As in the file; empty without one. */
};

void mu_remoted_binding_load(struct mu_remoted_binding *binding, const char *directory);

/* A failure is logged. */
void mu_remoted_binding_store(struct mu_remoted_binding *binding, const char *cluster);

/* Returns whether the file that was loaded or stored is gone. */
bool mu_remoted_binding_is_deleted(const struct mu_remoted_binding *binding);

#endif /* MU_DAEMON_REMOTE_BINDING_H */
