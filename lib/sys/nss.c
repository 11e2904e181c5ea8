/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/nss.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "base/vec.h"
#include "sys/passwd.h"

enum { GROUPS_COUNT_MAX = 1024 };

struct members {
    struct mu_arena *arena;
    gid_t gid;
    MU_VEC(const char *) names;
};

static bool
user_from_passwd(const struct passwd *entry, struct mu_nss_user *ret_user)
{
    if (entry) {
        *ret_user = (struct mu_nss_user){.name = entry->pw_name,
                                         .uid = entry->pw_uid,
                                         .gid = entry->pw_gid,
                                         .home = entry->pw_dir,
                                         .shell = entry->pw_shell};
    }
    return entry != NULL;
}

bool
mu_nss_find_user(const char *name, struct mu_nss_user *ret_user)
{
    return user_from_passwd(getpwnam(name), ret_user);
}

bool
mu_nss_find_uid(uid_t uid, struct mu_nss_user *ret_user)
{
    return user_from_passwd(getpwuid(uid), ret_user);
}

bool
mu_nss_find_group(const char *name, gid_t *ret_gid)
{
    const struct group *group = getgrnam(name);

    if (group) {
        *ret_gid = group->gr_gid;
    }
    return group != NULL;
}

bool
mu_nss_find_gid(gid_t gid, const char **ret_name)
{
    const struct group *group = getgrgid(gid);

    if (group) {
        *ret_name = group->gr_name;
    }
    return group != NULL;
}

static bool
is_group_member(const struct group *group, const char *name)
{
    for (char *const *member = group->gr_mem; *member; member++) {
        if (strcmp(*member, name) == 0) {
            return true;
        }
    }
    return false;
}

const char *
mu_nss_list_groups(struct mu_arena *arena, const char *name, enum mu_nss_groups which)
{
    gid_t *gids = mu_arena_new(arena, gid_t, GROUPS_COUNT_MAX);
    int count = GROUPS_COUNT_MAX;
    struct mu_text_buffer names;
    struct mu_nss_user user;

    if (!mu_nss_find_user(name, &user) || getgrouplist(name, user.gid, gids, &count) < 0) {
        return NULL;
    }
    mu_text_buffer_init(&names, arena);
    for (int i = 0; i < count; i++) {
        const struct group *group = getgrgid(gids[i]);

        if (group && (which == MU_NSS_ALL_GROUPS || is_group_member(group, name))) {
            mu_text_buffer_add(&names, "%s\n", group->gr_name);
        }
    }
    return names.data ? names.data : "";
}

static bool
primary_member_add(void *context, const char *name, const struct mu_passwd *user)
{
    struct members *members = context;

    if (user->gid == members->gid) {
        *mu_vec_add(members->arena, &members->names) = mu_arena_strdup(members->arena, name);
    }
    return false;
}

const char *const *
mu_nss_list_members(struct mu_arena *arena, const char *group)
{
    const struct group *entry = getgrnam(group);
    struct members members = {.arena = arena};

    if (entry) {
        for (char *const *name = entry->gr_mem; *name; name++) {
            *mu_vec_add(arena, &members.names) = mu_arena_strdup(arena, *name);
        }
        members.gid = entry->gr_gid;
        (void)mu_passwd_scan(primary_member_add, &members);
    }
    *mu_vec_add(arena, &members.names) = NULL;
    return members.names.items;
}

int
mu_nss_switch_user(const struct mu_nss_user *user)
{
    if (initgroups(user->name, user->gid) < 0 || setresgid(user->gid, user->gid, user->gid) < 0 ||
        setresuid(user->uid, user->uid, user->uid) < 0) {
        return -errno;
    }
    return 0;
}
