/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_SETUP_H
#define MU_TOOLS_SETUP_SETUP_H

/* Setup: creates a cluster, and adds and removes nodes.
 *
 * A program of its own, which muster starts: it needs a library for encrypted connections that
 * would slow down every other command. */

#include "base/attr.h"
#include "model/ringconf.h"
#include "tools/common/cli/tool.h"
#include "tools/common/client/admission.h"

/* The commands, by file. Each returns an exit code. */
mu_tool_function mu_setup_init_run;
mu_tool_function mu_setup_join_run;
mu_tool_function mu_setup_admit_run;
mu_tool_function mu_setup_remove_run;
mu_tool_function mu_setup_adopt_run;
mu_tool_function mu_setup_destroy_run;
mu_tool_function mu_setup_backup_run;
mu_tool_function mu_setup_restore_run;
mu_tool_function mu_setup_all_start;
mu_tool_function mu_setup_all_stop;
mu_tool_function mu_setup_web_run;

/* Asks 'question' unless --yes is given. Returns an exit code. */
MU_NODISCARD int mu_setup_confirm(const struct mu_tool *tool, const char *question);

/* Returns the --message option for a muster command that this command runs: the
 * user's message, else 'fallback'. */
const char *mu_setup_message_option(struct mu_tool *tool, const char *fallback);

/* Returns the managed or the unmanaged resources of 'status' that run on 'node'
 * (null: on any), with commas between them; "" for none. Connections
 * are left out. */
const char *mu_setup_resources_on(struct mu_tool *tool, const json_t *status, const char *node,
                                  bool is_unmanaged);

/* Moves all resources off the node 'name'. Returns an exit code. */
MU_NODISCARD int mu_setup_remove_drain(struct mu_tool *tool, struct mu_admission *admission);

/* Lets machines join this member for a time (0: the default), in the background, and prints the
 * command to run on the first of them. Returns an exit code. */
MU_NODISCARD int mu_setup_admit_start(struct mu_tool *tool, int64_t open_ms);

/* Lets no more machines join this member. */
void mu_setup_admit_stop(void);

/* Sets the addresses of 'node' to those in 'text', with commas between them.
 * Returns an exit code. */
MU_NODISCARD int mu_setup_parse_addresses(struct mu_tool *tool, const char *text,
                                          struct mu_ringconf_node *node);

#endif /* MU_TOOLS_SETUP_SETUP_H */
