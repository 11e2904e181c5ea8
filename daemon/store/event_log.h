/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_STORE_EVENT_LOG_H
#define MU_DAEMON_STORE_EVENT_LOG_H

/* Event log: keeps the events of this node on disk across restarts of the daemon.
 *
 * Lines of text in two files of bounded size, 'history' and the older 'history.1'. A separate
 * thread writes them, so that the event loop never blocks, and nothing is synced: after a power cut
 * the last seconds may be missing here, and the other nodes have them. Lines that do not fit into
 * memory while the disk is stuck are dropped. */

#include <stddef.h>

#include "base/attr.h"

struct mu_event_log;

typedef void mu_event_log_function(void *user, const char *line, size_t size);

/* Passes all lines in 'directory' to 'function', oldest first, then starts writing. Returns null
 * and sets errno on failure. */
MU_NODISCARD struct mu_event_log *mu_event_log_open(const char *directory,
                                                    mu_event_log_function *function, void *user);

/* Adds a line, without its end; copied. Null is accepted as 'journal'. */
void mu_event_log_add(struct mu_event_log *journal, const char *line, size_t size);

/* Writes what is left, for a second at most; null is accepted. */
void mu_event_log_close(struct mu_event_log *journal);

#endif /* MU_DAEMON_STORE_EVENT_LOG_H */
