/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_PRIVILEGE_H
#define MU_SYS_PRIVILEGE_H

/* Privilege: gives up root for good, in a process that is about to parse untrusted input.
 * No other module does this (checked by cts/tidy/system_calls.py).
 *
 * Afterwards the real, effective and saved IDs are equal, the process has no capability, and no
 * program that it executes gains one. Other processes of the same user cannot read its memory,
 * environment or descriptors. Open descriptors and the parent-death signal are kept, so open
 * whatever only root may open first. */

#include <stdbool.h>
#include <sys/types.h>

#include "base/attr.h"

struct mu_privilege_user {
    uid_t uid;
    gid_t gid;
    /* Optional: the user whose supplementary groups to take, which can block in the name service.
     * By default, 'gid' is the only group. */
    const char *name;
    /* Omits no_new_privs, for the ancestor of configured commands that might use sudo. */
    bool allows_setuid_programs;
};

/* Becomes 'user', and verifies the result. The process must have only one thread.
 *
 * A null 'user' selects "nobody". In that case only, a process that has no other user to become
 * keeps its IDs and gives up the rest: one that is not root, or is root in a container without
 * CAP_SETUID or without a mapping for that user.
 *
 * Returns 0 or a negative errno. After a failure the caller must exit without reading its input. */
MU_NODISCARD int mu_privilege_drop(const struct mu_privilege_user *user);

#endif /* MU_SYS_PRIVILEGE_H */
