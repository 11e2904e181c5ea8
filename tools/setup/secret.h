/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_SECRET_H
#define MU_TOOLS_SETUP_SECRET_H

/* Setup secret: reads the secret of an unattended setup, and makes a member accept it.
 *
 * Invariant: the secret leaves this module only as a key that is derived from it. A function that
 * returns an int returns an exit code. */

#include <stdbool.h>

#include "base/attr.h"
#include "sys/tls.h"
#include "tools/common/cli/tool.h"

#define MU_SETUP_SECRET_PATH "/etc/muster/join.key"

enum { MU_SETUP_SECRET_PORT = 5407 }; /* Also in muster-join.socket. */

/* Reads the file of --secret-file, and refuses a weak secret. If 'ret_is_remote' is null, it also
 * refuses a remote secret, which admits only remote nodes. */
MU_NODISCARD int mu_setup_secret_read(struct mu_tool *tool, struct mu_tls_key *ret_key,
                                      bool *ret_is_remote);

/* Prints the remote secret that belongs to --secret-file, or else to the key of this node. */
MU_NODISCARD int mu_setup_secret_print_remote(struct mu_tool *tool);

/* Reads the key that this node accepts. Returns false if there is none. */
MU_NODISCARD bool mu_setup_secret_load(struct mu_tool *tool, struct mu_tls_key *ret_key);

/* Makes this node admit the machines that have 'key', also after a reboot. Obeys --dry-run, and
 * reports "changed". */
MU_NODISCARD int mu_setup_secret_enable(struct mu_tool *tool, const struct mu_tls_key *key);

/* Reverses that, likewise. */
MU_NODISCARD int mu_setup_secret_disable(struct mu_tool *tool);

#endif /* MU_TOOLS_SETUP_SECRET_H */
