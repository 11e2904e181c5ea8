/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_DRILL_SCHEDULED_H
#define MU_DAEMON_DRILL_SCHEDULED_H

/* Scheduled drill: connects drill/collect.h to the daemon's socket.
 *
 * Invariant: it runs in a child process, because it blocks, and reads replies of remote nodes. */

#include <jansson.h>

#include "base/errbuf.h"
#include "node/core.h"

/* Drills all resources or, with the table 'known', runs a comparison. Sets 'err' if the drill could
 * not finish. */
void mu_drill_scheduled_run(const struct mu_core *core, const json_t *known, struct mu_arena *arena,
                            struct mu_errbuf *err);

#endif /* MU_DAEMON_DRILL_SCHEDULED_H */
