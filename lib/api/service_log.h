/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_SERVICE_LOG_H
#define MU_API_SERVICE_LOG_H

/* Service log: authorizes the node query SERVICE_LOG, and translates it to the query LOGS.
 *
 * Invariants: a client names a resource, and only the configuration determines what is read. A
 * client gets a log only if it can run commands as root on every node anyway, or belongs to a group
 * that journald lets read the system journal. */

#include "api/authorize.h"

enum { MU_SERVICE_LOG_LINES_MAX = 100 };

/* Returns whether messages in the journal can be attributed to 'resource'. */
bool mu_service_log_covers_resource(const struct mu_config_resource *resource);

/* Replaces the query of 'change'. Returns 0, or a negative errno with a message. */
MU_NODISCARD int mu_service_log_translate_query(const struct mu_authorize_client *client,
                                                struct mu_request *change, struct mu_arena *arena,
                                                struct mu_errbuf *err);

#endif /* MU_API_SERVICE_LOG_H */
