/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_EXEC_REPLICA_H
#define MU_DAEMON_EXEC_EXEC_REPLICA_H

/* Exec replica: gives the container of a bundle's replica its key and its daemon.
 *
 * The parameters of such a container are spelled as Pacemaker spells them (model/config_bundle.h).
 * They are changed only for the agent, so no digest depends on the change.
 *
 * Invariant: a container receives the key of its own node, and never the cluster's authkey. */

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "model/exec_request.h"

/* Prepares the operation of 'request' that is about to run. A start stores the key below
 * 'run_directory' and gets new parameters on 'arena'; a stop deletes that key. Requests without
 * 'replica_node' stay as they are. Returns 0, or -EIO with a message. */
MU_NODISCARD int mu_exec_replica_prepare(struct mu_arena *arena, const char *run_directory,
                                         struct mu_exec_request *request, struct mu_errbuf *err);

/* What the shell library of the agents adds to their PATH. */
#define MU_EXEC_OCF_PATH "/sbin:/bin:/usr/sbin:/usr/bin"

/* Returns -ENOENT with a message if 'request' probes a podman container, and an agent with the
 * environment 'envp' would find podman neither in its PATH nor in 'more_path'; else 0. That agent
 * would report a failed container, and the cluster would restart it where it really runs. */
MU_NODISCARD int mu_exec_replica_check_runtime(struct mu_arena *arena,
                                               const struct mu_exec_request *request,
                                               char *const *envp, const char *more_path,
                                               struct mu_errbuf *err);

#endif /* MU_DAEMON_EXEC_EXEC_REPLICA_H */
