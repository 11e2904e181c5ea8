/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/commands/access.h"

#include <grp.h>
#include <pwd.h>

#include "base/text.h"
#include "base/vec.h"
#include "daemon/ipc_peer.h"
#include "tools/commands/commands.h"
#include "tools/lib/cib_edit.h"
#include "tools/lib/outlet.h"

typedef MU_VEC(const char *) name_vec;

/* Returns false if the name service has no such user. */
static bool
account_find(struct mu_arena *arena, const char *name, struct mu_acl_account *ret_account)
{
    const struct passwd *user = getpwnam(name);
    struct mu_text_buffer groups;
    gid_t primary;
    gid_t *gids;
    int count = 1;

    if (!user) {
        return false;
    }
    primary = user->pw_gid;
    do {
        gids = mu_arena_new(arena, gid_t, (size_t)count);
    } while (getgrouplist(name, primary, gids, &count) < 0);
    mu_text_buffer_init(&groups, arena);
    for (int i = 0; i < count; i++) {
        const struct group *group = getgrgid(gids[i]);

        if (group) {
            mu_text_buffer_add(&groups, "%s\n", group->gr_name);
        }
    }
    ret_account->user = (struct mu_acl_user){name, groups.data ? groups.data : ""};
    ret_account->may_change = mu_acl_is_member(&ret_account->user, MU_IPC_PEER_CHANGE_GROUP) ||
                              mu_acl_is_member(&ret_account->user, MU_IPC_PEER_PACEMAKER_GROUP);
    ret_account->may_read =
        ret_account->may_change || mu_acl_is_member(&ret_account->user, MU_IPC_PEER_VIEW_GROUP);
    return true;
}

/* A group does not list the users whose primary group it is. */
static void
members_add(struct mu_arena *arena, const char *name, name_vec *names)
{
    const struct group *group = getgrnam(name);
    gid_t gid;

    if (!group) {
        return;
    }
    gid = group->gr_gid;
    for (char **member = group->gr_mem; *member; member++) {
        *mu_vec_add(arena, names) = mu_arena_strdup(arena, *member);
    }
    setpwent();
    for (const struct passwd *user = getpwent(); user; user = getpwent()) {
        if (user->pw_gid == gid) {
            *mu_vec_add(arena, names) = mu_arena_strdup(arena, user->pw_name);
        }
    }
    endpwent();
}

struct mu_acl_lines
mu_access_lines(struct mu_tool *tool, const struct mu_doc *cib)
{
    const struct mu_doc_element *root = mu_doc_root(cib);
    struct mu_arena *arena = &tool->arena;
    struct mu_acl_lines lines = mu_acl_tell(arena, cib);
    MU_VEC(struct mu_acl_account) accounts = {0};
    name_vec names = {0};

    /* The users of this machine say nothing about a file. */
    if (tool->file || lines.count == 0) {
        return lines;
    }
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        struct mu_acl_user user;

        if (mu_acl_tell_user(one, &user) && *user.name) {
            *mu_vec_add(arena, &names) = user.name;
        }
    }
    members_add(arena, MU_IPC_PEER_CHANGE_GROUP, &names);
    members_add(arena, MU_IPC_PEER_PACEMAKER_GROUP, &names);
    members_add(arena, MU_IPC_PEER_VIEW_GROUP, &names);
    for (size_t i = 0; i < names.count; i++) {
        struct mu_acl_account account;

        if (account_find(arena, names.items[i], &account)) {
            *mu_vec_add(arena, &accounts) = account;
        }
    }
    return mu_acl_tell_accounts(arena, cib,
                                &(struct mu_acl_accounts){accounts.items, accounts.count});
}

void
mu_access_print(const struct mu_acl_lines *lines)
{
    for (uint32_t i = 0; i < lines->count; i++) {
        mu_outlet_format("  %-12s %s\n", lines->items[i].who, lines->items[i].text);
    }
}

json_t *
mu_access_json(const struct mu_acl_lines *lines)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < lines->count; i++) {
        (void)json_array_append_new(list,
                                    json_pack("{s:s, s:s, s:s*}", "who",
                                              lines->items[i].who, "text",
                                              lines->items[i].text, "root",
                                              lines->items[i].root));
    }
    return list;
}

int
mu_muster_configure_access(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_acl_lines lines;
    struct mu_cib_edit edit;
    bool is_told;
    int code;

    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    mu_cib_edit_warn_partial(tool);
    lines = mu_access_lines(tool, edit.doc);
    is_told = mu_tool_answer(
        tool, json_pack("{s:o}", "access", mu_access_json(&lines)));
    if (!is_told && lines.count > 0) {
        mu_access_print(&lines);
    } else if (!is_told) {
        mu_outlet_line("no roles: members of the groups muster and haclient may do "
                       "everything and are effectively root; members of muster-view see "
                       "everything but secrets");
    }
    mu_cib_edit_close(&edit);
    return MU_TOOL_OK;
}
