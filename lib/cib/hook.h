/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_HOOK_H
#define MU_CIB_HOOK_H

/* Lists the software that calls one of Pacemaker's commands by its system path.
 *
 * An agent finds Muster's commands through its environment. A hook that a database or the kernel
 * runs has no such environment, and fails silently unless the system's command is Muster's. */

#include "base/arena.h"

/* The start of the ID of the constraint with which LINBIT's handler bans an outdated copy. */
#define MU_HOOK_DRBD_FENCE_PREFIX "drbd-fence-by-"

#define MU_HOOK_DIRECTORY "/usr/sbin/"
#define MU_HOOK_REMEDY \
    "install muster-pacemaker-compat on each node, or run \"make install-names\" there"

struct mu_hook {
    const char *types; /* The agents that manage the software, separated by spaces. */
    const char *caller;
    const char *command; /* In MU_HOOK_DIRECTORY. */
    const char *harm;    /* The consequence of a failed call. */
};

/* Returns the hook of the software that the agent 'type' manages, or null. Muster's own agents
 * need none. Both names may be null. */
const struct mu_hook *mu_hook_find(const char *provider, const char *type);

/* Returns the problem of a machine on which the command of 'hook' is not Muster's. */
const char *mu_hook_describe_problem(struct mu_arena *arena, const struct mu_hook *hook);

#endif /* MU_CIB_HOOK_H */
