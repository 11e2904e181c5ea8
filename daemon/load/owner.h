/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_OWNER_H
#define MU_DAEMON_LOAD_OWNER_H

/* Owner: finds out from /proc to which resource a process belongs, whatever its parent is.
 *
 * Reading the environment or command line of a process blocks while that process waits for a
 * device, so this must not run in the event loop. */

#include "load/target.h"

struct mu_load_suspect {
    const char *directory; /* /proc/PID */
    const char *name;      /* The name of its program, as in /proc/PID/stat. */
    bool is_daemon;        /* Its parent is the init process. */
};

enum { MU_LOAD_OWNER_BUFFER_SIZE = 1 << 16 };

/* Returns the index of the target, or UINT32_MAX. 'buffer' is overwritten. */
uint32_t mu_load_owner_find(const struct mu_load_targets *targets,
                            const struct mu_load_suspect *suspect,
                            char buffer[static MU_LOAD_OWNER_BUFFER_SIZE]);

#endif /* MU_DAEMON_LOAD_OWNER_H */
