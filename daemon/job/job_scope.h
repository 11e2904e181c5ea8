/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_SCOPE_H
#define MU_DAEMON_JOB_JOB_SCOPE_H

/* Job scope: asks systemd to move the calling process into a transient scope.
 *
 * The scope is delegated, so the caller may create cgroups below it. It is not part of
 * the daemon's unit, and is stopped after that unit when the node shuts down. systemd
 * discards it when it is empty. */

#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"

/* Starts the unit 'name' and waits for it, at most 20 s. 0 or negative errno. */
MU_NODISCARD int mu_job_scope_enter(const char *name, const char *description, uint64_t cpu_weight,
                                    struct mu_errbuf *err);

/* Returns 1 if musterjobs.slice has a configured memory limit, 0 if not, or a negative errno. */
int mu_job_scope_has_memory_limit(void);

#endif /* MU_DAEMON_JOB_JOB_SCOPE_H */
