/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "tools/common/host/accounts.h"

#include <string.h>
#include <unistd.h>

#include "acl/acl.h"
#include "acl/acl_summary.h"
#include "api/credentials.h"
#include "base/index.h"
#include "base/text.h"
#include "base/vec.h"
#include "crm/acl_check.h"
#include "sys/nss.h"
#include "tools/common/config/xml.h"

typedef MU_VEC(const char *) name_list;

static const char web_user[] = "muster-web";

static void
add_members(struct mu_arena *arena, const char *group, name_list *names)
{
    for (const char *const *name = mu_nss_list_members(arena, group); *name; name++) {
        *mu_vec_add(arena, names) = *name;
    }
}

static bool
find_user(struct mu_arena *arena, const char *name, struct mu_acl_user *ret_user)
{
    struct mu_nss_user user;

    if (!mu_nss_find_user(name, &user) || user.uid == 0) {
        return false;
    }
    *ret_user = (struct mu_acl_user){name, mu_nss_list_groups(arena, name, MU_NSS_ALL_GROUPS)};
    return ret_user->groups != NULL;
}

struct mu_acl_accounts
mu_accounts_list(struct mu_arena *arena, const struct mu_doc *cib)
{
    MU_VEC(struct mu_acl_account) accounts = {0};
    struct mu_acl_user user;
    struct mu_index seen;
    name_list names = {0};

    mu_index_init(&seen, arena);
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(cib))
    {
        if (mu_acl_summary_make_user(one, &user) && *user.name) {
            *mu_vec_add(arena, &names) = user.name;
        }
    }
    *mu_vec_add(arena, &names) = web_user;
    add_members(arena, MU_GROUP_CHANGE, &names);
    add_members(arena, MU_GROUP_PACEMAKER, &names);
    add_members(arena, MU_GROUP_VIEW, &names);
    for (size_t i = 0; i < names.count; i++) {
        if (mu_index_add(&seen, names.items[i], 0) && find_user(arena, names.items[i], &user)) {
            struct mu_api_credentials rights = {0};
            bool may_read =
                mu_credentials_set_group_rights(&rights, user.groups) && !rights.is_job_only;

            /* The unit of muster-web gives it the group for reading. */
            *mu_vec_add(arena, &accounts) =
                (struct mu_acl_account){.user = user,
                                        .may_read = may_read || strcmp(user.name, web_user) == 0,
                                        .may_change = rights.may_change};
        }
    }
    return (struct mu_acl_accounts){accounts.items, accounts.count};
}

static bool
has_no_read_access(const struct mu_doc *cib, const struct mu_acl *acl)
{
    const struct mu_doc_element *root = mu_doc_root(cib);
    const struct mu_doc_element *one = root;

    while (one && mu_acl_get_access(acl, one, NULL) == MU_ACL_HIDDEN) {
        one = mu_doc_walk(one, root);
    }
    return !one;
}

static void
check_lockouts(const struct mu_doc *cib, struct mu_report *report)
{
    struct mu_arena *arena = report->arena;
    const struct mu_acl_accounts accounts = mu_accounts_list(arena, cib);
    const bool has_slow_xpath = mu_acl_check_has_slow_xpath(arena, cib);

    for (size_t i = 0; i < accounts.count; i++) {
        const struct mu_acl_user user = accounts.items[i].user;

        if (has_slow_xpath && mu_acl_estimate_cost(arena, cib, &user) == UINT32_MAX) {
            continue;
        }
        if (accounts.items[i].may_read && mu_acl_is_enforced(cib, &user) &&
            has_no_read_access(cib, mu_acl_evaluate(arena, cib, cib, &user))) {
            mu_report_warning(report, NULL, NULL,
                              "user \"%s\" has no access with "
                              "enable-acl=true%s; assign a role "
                              "with: muster configure acl_target %s ROLE",
                              user.name,
                              strcmp(user.name, web_user) == 0
                                  ? ", so /health and /metrics return status "
                                    "503"
                                  : "",
                              user.name);
        }
    }
}

static void
check_acl_accounts_exist(const struct mu_doc *cib, struct mu_report *report)
{
    for (const struct mu_doc_element *one = mu_acl_first_entry(cib); one; one = mu_doc_next(one)) {
        struct mu_acl_user user;
        struct mu_nss_user account;
        gid_t gid;

        if (mu_acl_summary_make_user(one, &user) &&
            (*user.name ? !mu_nss_find_user(user.name, &account)
                        : !mu_nss_find_group(user.groups, &gid))) {
            mu_report_warning(report, NULL, mu_doc_get(one, "id"),
                              "%s \"%s%s\" does not exist on this node, so its "
                              "roles have no effect; check the spelling, or "
                              "create the account",
                              *user.name ? "user" : "group", user.name, user.groups);
        }
    }
}

/* A caller whom the ACLs of 'stored' limit may not see the roles of others. */
static void
check_all(const struct mu_doc *stored, const struct mu_doc *cib, struct mu_report *report)
{
    struct mu_nss_user caller;

    if (mu_nss_find_uid(geteuid(), &caller) &&
        !mu_acl_is_enforced(stored, &(struct mu_acl_user){caller.name, ""}) &&
        mu_acl_is_enforced(cib, &(struct mu_acl_user){"", ""})) {
        check_lockouts(cib, report);
    }
    check_acl_accounts_exist(cib, report);
}

void
mu_accounts_check(const struct mu_tool *tool, const struct mu_doc *cib, struct mu_report *report)
{
    if (!tool->file) {
        check_all(cib, cib, report);
    }
}

void
mu_accounts_warn_new(struct mu_tool *tool, struct mu_span before, const struct mu_doc *after)
{
    MU_XML_AUTO struct mu_doc *stored = NULL;
    struct mu_report report;
    struct mu_index known;
    size_t old_count;

    if (tool->file || mu_doc_parse(before, &stored, NULL) < 0) {
        return;
    }
    mu_report_init(&report, &tool->arena);
    mu_index_init(&known, &tool->arena);
    check_all(stored, stored, &report);
    old_count = report.count;
    check_all(stored, after, &report);
    for (size_t i = 0; i < report.count; i++) {
        if (mu_index_add(&known, report.items[i].message, 0) && i >= old_count) {
            mu_tool_warn(tool, "%s", report.items[i].message);
        }
    }
}
