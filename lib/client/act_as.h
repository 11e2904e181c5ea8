/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CLIENT_ACT_AS_H
#define MU_CLIENT_ACT_AS_H

/* Act as: lets root send requests with the rights of another user.
 *
 * The daemon takes a client's identity from the kernel, so the process really switches
 * to that user, irrevocably. This module is not part of libmuster.so. */

#include "base/attr.h"

/* Switches to user 'name' and cancels mu_act_as_on_connect(). Returns 0, -ENOENT (no
 * such user) or -EPERM (the caller is not root). */
MU_NODISCARD int mu_act_as_switch_user(const char *name);

/* Makes mu_connection_open() switch to user 'name' first, or fail with -EACCES and a
 * message that begins with 'origin'. Until then, files are read with the caller's
 * rights. Both strings must outlive the connections. */
void mu_act_as_on_connect(const char *name, const char *origin);

#endif /* MU_CLIENT_ACT_AS_H */
