/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_PASSWD_H
#define MU_SYS_PASSWD_H

/* Looks up users and groups for the daemon.
 *
 * System accounts (hacluster, nobody) are read from /etc/passwd, so that they work
 * while a directory service is down. All other names come from the name service (NSS),
 * which can block. Those lookups run in a helper process (passwd_helper.c), and their
 * results are cached for two seconds.
 *
 * Invariant: no function here waits for the name service. */

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/attr.h"
#include "sys/loop.h"

struct mu_passwd {
    uid_t uid;
    gid_t gid;
    char home[128];
};

/* Passes the entries of /etc/passwd to 'visit' until it returns true, and returns
 * whether it did. */
bool mu_passwd_scan(bool (*visit)(void *context, const char *name, const struct mu_passwd *user),
                    void *context);

/* Finds a system account. False if /etc/passwd has no such user. */
bool mu_passwd_find(const char *name, struct mu_passwd *ret_user);

/* The credentials of a process. */
struct mu_passwd_ids {
    uid_t uid;
    const gid_t *gids; /* The primary group and the supplementary groups. */
    size_t gids_count;
};

/* The names for them. Lists have a newline after each name. */
struct mu_passwd_names {
    const char *error;       /* Why the lookup failed; the rest is unset then. */
    const char *user;        /* Null if the uid has no name. */
    const char *groups;      /* The groups of the process. */
    const char *memberships; /* Other groups that list the user as a member. */
    const char *incomplete;  /* Why a name might be missing, or null. */
};

struct mu_passwd_cache;

/* Returns a new cache, or null without memory. 'changed' is called from 'loop' when a
 * lookup has finished or missed its deadline. */
struct mu_passwd_cache *mu_passwd_cache_new(struct mu_loop *loop, mu_loop_function *changed,
                                            void *user);

/* Kills the helpers and frees the cache. Null is accepted. */
void mu_passwd_cache_free(struct mu_passwd_cache *cache);

/* Returns true and the names, which are valid until the next call or the next turn of
 * the loop. Returns false while the lookup runs: call again after 'changed', which comes
 * within three seconds. */
MU_NODISCARD bool mu_passwd_lookup(struct mu_passwd_cache *cache, const struct mu_passwd_ids *ids,
                                   struct mu_passwd_names *ret_names);

#endif /* MU_SYS_PASSWD_H */
