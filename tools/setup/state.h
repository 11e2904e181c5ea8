/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_STATE_H
#define MU_TOOLS_SETUP_STATE_H

/* Setup state: stops the local daemon and retires its state directory.
 *
 * Nothing is deleted; see lib/sys/retire.h. Invariant: the directory is changed
 * only under the lock that a running daemon holds. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "tools/common/cli/tool.h"

/* Returns the state directory, as muster.conf sets it. */
const char *mu_setup_state_directory(struct mu_tool *tool);

/* Returns the run directory, likewise. */
const char *mu_setup_state_run_directory(struct mu_tool *tool);

/* Returns the port of muster-remoted, likewise. */
uint16_t mu_setup_state_remote_port(struct mu_tool *tool);

/* Returns whether the directory holds a stored configuration. */
bool mu_setup_state_has_config(struct mu_tool *tool);

/* Stops the daemon, under systemd or not, and waits for it. Returns an exit code.
 */
MU_NODISCARD int mu_setup_state_stop_daemon(struct mu_tool *tool);

/* Disarms and stops the guard, whose record is part of the state, and retires
 * the state. '*ret_path' is where it is now, or null if there was none. Returns
 * an exit code. */
MU_NODISCARD int mu_setup_state_archive(struct mu_tool *tool, const char **ret_path);

/* Retires the present state, and puts back that in 'path' (may be null). */
void mu_setup_state_unarchive(struct mu_tool *tool, const char *path);

/* The same two for the state in 'directory', which can be Pacemaker's. */
MU_NODISCARD int mu_setup_state_archive_in(struct mu_tool *tool, const char *directory,
                                           const char **ret_path);
void mu_setup_state_unarchive_in(struct mu_tool *tool, const char *directory, const char *path);

/* A note is a file in the state directory by which a command recognizes its own repetition when it
 * cannot ask the cluster. A failed write is ignored. */
void mu_setup_state_write_note(struct mu_tool *tool, const char *name, const char *text);
bool mu_setup_state_has_note(struct mu_tool *tool, const char *name, const char *text);

#endif /* MU_TOOLS_SETUP_STATE_H */
