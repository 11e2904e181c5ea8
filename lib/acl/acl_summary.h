/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_ACL_SUMMARY_H
#define MU_ACL_ACL_SUMMARY_H

/* ACL summary: describes each user's read and write access in human-readable form.
 *
 * It evaluates acl/acl.h and names the elements whose access differs from their parent's. */

#include "acl/acl.h"
#include "base/arena.h"

struct mu_acl_line {
    const char *who;
    const char *text;
    const char *root; /* Why this is effectively root, or null. */
    bool can_write;   /* The roles permit some change. */
};

struct mu_acl_lines {
    const struct mu_acl_line *items;
    uint32_t count;
};

/* Returns a user who has only the roles of 'holder', an acl_target or acl_group. False
 * for other elements. */
bool mu_acl_summary_make_user(const struct mu_doc_element *holder, struct mu_acl_user *ret_user);

/* Returns a line for each user and group that 'cib' names, on 'arena'; none if it neither restricts
 * nor names any. */
struct mu_acl_lines mu_acl_summary_make(struct mu_arena *arena, const struct mu_doc *cib);

/* An account as the name service knows it. */
struct mu_acl_account {
    struct mu_acl_user user;
    bool may_read;   /* Its groups let it use the daemon. */
    bool may_change; /* They also let it ask for changes. */
};

struct mu_acl_accounts {
    const struct mu_acl_account *items;
    size_t count;
};

/* The same with the roles and the rights that users have through their groups. 'accounts'
 * has the existing users that 'cib' names, and the members of the daemon's groups. */
struct mu_acl_lines mu_acl_summary_with_accounts(struct mu_arena *arena, const struct mu_doc *cib,
                                                 const struct mu_acl_accounts *accounts);

#endif /* MU_ACL_ACL_SUMMARY_H */
