/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_LOG_EXPORT_H
#define MU_DAEMON_SERVICES_LOG_EXPORT_H

/* Log export: answers the node query LOGS, in musterd and in muster-remoted.
 *
 * The first query of a report starts muster-logs, which compresses the logs into memory, so
 * that a full disk does not matter. The client repeats the query until the result is ready, and
 * then requests one chunk at a time. An excerpt of a service's log comes from muster-logs-excerpt
 * in one reply. Excerpts have slots of their own, since not only root can request them.
 *
 * Invariants: no call waits for a process or a disk. A query cannot name a file. Exports are
 * limited in number and size, and one that is no longer queried is discarded. */

#include "sys/loop.h"

struct mu_log_exports;

struct mu_log_exports *mu_log_exports_new(struct mu_loop *loop);

/* Returns the reply to the query's untrusted 'text' as JSON text on the heap, or null. */
char *mu_log_exports_reply(struct mu_log_exports *exports, const char *text);

/* Kills the helpers; null is accepted. */
void mu_log_exports_free(struct mu_log_exports *exports);

#endif /* MU_DAEMON_SERVICES_LOG_EXPORT_H */
