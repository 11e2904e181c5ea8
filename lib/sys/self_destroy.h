/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_SELF_DESTROY_H
#define MU_SYS_SELF_DESTROY_H

/* Self destroy: lets a daemon run "muster cluster destroy" on its own machine.
 *
 * Invariant: the command runs outside the daemon's unit, because it stops that unit. */

#include <stdbool.h>

#include "base/attr.h"
#include "base/errbuf.h"

/* Starts the command and does not wait. 'timeout' is null or its --timeout option; it applies
 * only with 'is_after_all'. Returns 0, or a negative errno with a message. */
MU_NODISCARD int mu_self_destroy_spawn(bool is_after_all, const char *timeout,
                                       struct mu_errbuf *err);

#endif /* MU_SYS_SELF_DESTROY_H */
