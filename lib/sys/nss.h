/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_NSS_H
#define MU_SYS_NSS_H

/* NSS: looks up users and groups in the name service (NSS).
 *
 * Every function can block for as long as a directory server does not answer, and none
 * is thread-safe. musterd must not call them; it uses sys/passwd.h. */

#include <stdbool.h>
#include <sys/types.h>

#include "base/arena.h"
#include "base/attr.h"

/* The strings are valid until the next call of a function of this module. */
struct mu_nss_user {
    const char *name;
    uid_t uid;
    gid_t gid; /* The primary group. */
    const char *home;
    const char *shell;
};

/* These return false if the user or group is not found. */
MU_NODISCARD bool mu_nss_find_user(const char *name, struct mu_nss_user *ret_user);
MU_NODISCARD bool mu_nss_find_uid(uid_t uid, struct mu_nss_user *ret_user);
MU_NODISCARD bool mu_nss_find_group(const char *name, gid_t *ret_gid);
MU_NODISCARD bool mu_nss_find_gid(gid_t gid, const char **ret_name);

enum mu_nss_groups {
    MU_NSS_ALL_GROUPS,
    MU_NSS_LISTED_GROUPS, /* Only groups that list the user as a member. */
};

/* Returns the groups of user 'name', with a newline after each name; null if the user
 * is not found. */
const char *mu_nss_list_groups(struct mu_arena *arena, const char *name, enum mu_nss_groups which);

/* Returns the members of 'group', null-terminated. Of the users whose primary group it
 * is, only local ones are found: enumerating a directory can take minutes. */
const char *const *mu_nss_list_members(struct mu_arena *arena, const char *group);

/* Switches this process to 'user' and its groups, irrevocably. Returns 0 or a negative
 * errno; -EPERM unless the caller is root. */
MU_NODISCARD int mu_nss_switch_user(const struct mu_nss_user *user);

#endif /* MU_SYS_NSS_H */
