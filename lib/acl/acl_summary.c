/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/acl_summary.h"

#include <string.h>

#include "acl/acl_root.h"
#include "base/index.h"
#include "base/text.h"
#include "base/vec.h"

enum { NAMES_MAX = 6 }; /* A longer list is unreadable. */

/* Names of elements, as a list in a sentence. */
struct names {
    struct mu_text_buffer text;
    struct mu_index known; /* The status has rows that are called like resources. */
    unsigned count;
};

static void
names_init(struct names *names, struct mu_arena *arena)
{
    mu_text_buffer_init(&names->text, arena);
    mu_index_init(&names->known, arena);
    names->count = 0;
}

static void
names_add(struct names *names, const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");
    const char *name = id ? id : mu_doc_name(element);

    if (mu_index_add(&names->known, name, 0) && names->count++ < NAMES_MAX) {
        mu_text_buffer_add(&names->text, "%s%s", names->count > 1 ? ", " : "", name);
    }
}

static const char *
names_format(struct mu_arena *arena, const struct names *names)
{
    return names->count > NAMES_MAX
               ? mu_text_make(arena, "%s and %u more", names->text.data, names->count - NAMES_MAX)
               : names->text.data;
}

/* "everything", "everything except x", "x, y" or "nothing". */
static const char *
scope_describe(struct mu_arena *arena, bool is_all, const struct names *in, const struct names *out)
{
    if (is_all) {
        return out->count > 0
                   ? mu_text_make(arena, "everything except %s", names_format(arena, out))
                   : "everything";
    }
    return in->count > 0 ? names_format(arena, in) : "nothing";
}

static const char *
user_access_describe(struct mu_arena *arena, const struct mu_doc *cib,
                     const struct mu_acl_user *user, bool *ret_can_write)
{
    const struct mu_acl *acl = mu_acl_evaluate(arena, cib, cib, user);
    const struct mu_doc_element *root = mu_doc_root(cib);
    enum mu_acl_access whole = mu_acl_get_access(acl, root, NULL);
    const char *unmatched = mu_acl_list_unmatched_xpaths(acl);
    struct names seen;
    struct names unseen;
    struct names changed;
    struct names unchanged;

    names_init(&seen, arena);
    names_init(&unseen, arena);
    names_init(&changed, arena);
    names_init(&unchanged, arena);
    for (const struct mu_doc_element *one = mu_doc_walk(root, root); one;
         one = mu_doc_walk(one, root)) {
        enum mu_acl_access around = mu_acl_get_access(acl, mu_doc_parent(one), NULL);
        enum mu_acl_access access = mu_acl_get_access(acl, one, NULL);

        if ((access == MU_ACL_HIDDEN) != (around == MU_ACL_HIDDEN)) {
            names_add(access == MU_ACL_HIDDEN ? &unseen : &seen, one);
        }
        if ((access == MU_ACL_WRITE) != (around == MU_ACL_WRITE)) {
            names_add(access == MU_ACL_WRITE ? &changed : &unchanged, one);
        }
    }
    *ret_can_write = unmatched || whole == MU_ACL_WRITE || changed.count > 0;
    if (unmatched && whole != MU_ACL_WRITE && changed.count == 0) {
        return mu_text_make(arena, "may read %s; may create and change %s",
                            scope_describe(arena, whole != MU_ACL_HIDDEN, &seen, &unseen),
                            unmatched);
    }
    return mu_text_make(arena, "may read %s; may change %s%s%s",
                        scope_describe(arena, whole != MU_ACL_HIDDEN, &seen, &unseen),
                        scope_describe(arena, whole == MU_ACL_WRITE, &changed, &unchanged),
                        unmatched ? "; may create " : "", unmatched ? unmatched : "");
}

/* A running cluster always has a status section, and permissions refer to it. */
static struct mu_doc *
cib_copy_with_status(const struct mu_doc *cib)
{
    struct mu_doc *copy = mu_doc_copy(cib);

    if (!mu_doc_first_named(mu_doc_root(copy), "status")) {
        mu_doc_append(mu_doc_edit(copy, mu_doc_root(copy)), mu_doc_make(copy, "status"));
    }
    return copy;
}

bool
mu_acl_summary_make_user(const struct mu_doc_element *holder, struct mu_acl_user *ret_user)
{
    const char *name = mu_doc_get(holder, "name");
    bool is_group = mu_doc_is(holder, "acl_group");

    name = name ? name : mu_doc_get(holder, "id");
    *ret_user = (struct mu_acl_user){is_group ? "" : name, is_group ? name : ""};
    return name && (is_group || mu_doc_is(holder, "acl_target") || mu_doc_is(holder, "acl_user"));
}

static struct mu_acl_line
user_line_make(struct mu_arena *arena, const struct mu_doc *cib, const struct mu_acl_user *user)
{
    struct mu_acl_line line = {.who = *user->name ? mu_arena_strdup(arena, user->name)
                                                  : mu_text_make(arena, "group %s", user->groups),
                               .root = mu_acl_root_explain_equivalence(arena, cib, user)};

    line.text = user_access_describe(arena, cib, user, &line.can_write);
    if (line.root) {
        line.text = mu_text_make(arena, "%s; effectively root: %s", line.text, line.root);
    }
    return line;
}

static struct mu_acl_line
account_line_make(struct mu_arena *arena, const struct mu_doc *cib, const struct mu_acl_user *user,
                  const struct mu_acl_accounts *accounts)
{
    const struct mu_acl_account *account = NULL;
    const char *limit = NULL;
    struct mu_acl_line line;

    for (size_t i = 0; i < accounts->count; i++) {
        if (strcmp(accounts->items[i].user.name, user->name) == 0) {
            account = &accounts->items[i];
        }
    }
    line = user_line_make(arena, cib, account ? &account->user : user);
    if (strcmp(user->name, "root") == 0 || strcmp(user->name, "hacluster") == 0) {
        limit = "has full access, because ACLs do not apply to this user; if "
                "only the user's roles applied";
    } else if (!account) {
        limit = "user not found on this node; if the user existed";
    } else if (!account->may_read) {
        limit = "has no access; if added to group muster or haclient";
    } else if (!account->may_change && line.can_write) {
        limit = "has read-only access; if added to group muster or haclient";
    }
    line.text = limit ? mu_text_make(arena, "%s: %s", limit, line.text) : line.text;
    return line;
}

static bool
has_group_role(const struct mu_doc_element *acls, const struct mu_acl_user *user)
{
    for (const struct mu_doc_element *one = acls ? mu_doc_first(acls) : NULL; one;
         one = mu_doc_next(one)) {
        struct mu_acl_user holder;

        if (mu_acl_summary_make_user(one, &holder) && *holder.groups &&
            mu_acl_is_group_member(user, holder.groups)) {
            return true;
        }
    }
    return false;
}

static const char *
other_users_describe(struct mu_arena *arena, bool is_asked, const char *without_role)
{
    if (!is_asked) {
        return mu_text_make(arena,
                            "enable-acl is false, so these roles have no "
                            "effect: members of the groups muster and haclient "
                            "are effectively root%s%s",
                            without_role ? "; with ACLs enabled, these users "
                                           "would have no access: "
                                         : "",
                            without_role ? without_role : "");
    }
    return mu_text_make(arena,
                        "no access%s%s; root and hacluster have full "
                        "access",
                        without_role ? ", including " : "", without_role ? without_role : "");
}

struct mu_acl_lines
mu_acl_summary_with_accounts(struct mu_arena *arena, const struct mu_doc *cib,
                             const struct mu_acl_accounts *accounts)
{
    const struct mu_acl_user any_user = {"", ""};
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(cib), "configuration");
    const struct mu_doc_element *acls =
        configuration ? mu_doc_first_named(configuration, "acls") : NULL;
    const struct mu_doc_element *one = acls ? mu_doc_first(acls) : NULL;
    bool is_asked = mu_acl_is_enforced(cib, &any_user);
    struct mu_doc *whole = cib_copy_with_status(cib);
    MU_VEC(struct mu_acl_line) lines = {0};
    struct names without_role;

    names_init(&without_role, arena);
    (void)mu_index_add(&without_role.known, "root", 0);
    (void)mu_index_add(&without_role.known, "hacluster", 0);
    for (; one; one = mu_doc_next(one)) {
        struct mu_acl_user user;

        if (mu_acl_summary_make_user(one, &user)) {
            (void)mu_index_add(&without_role.known, user.name, 0);
            *mu_vec_add(arena, &lines) = accounts && *user.name
                                             ? account_line_make(arena, whole, &user, accounts)
                                             : user_line_make(arena, whole, &user);
        }
    }
    for (size_t i = 0; accounts && i < accounts->count; i++) {
        const struct mu_acl_user *user = &accounts->items[i].user;

        if (!mu_index_add(&without_role.known, user->name, 0)) {
            continue;
        }
        if (has_group_role(acls, user)) {
            *mu_vec_add(arena, &lines) = account_line_make(arena, whole, user, accounts);
        } else {
            mu_text_buffer_add(&without_role.text, "%s%s", without_role.count++ > 0 ? ", " : "",
                               user->name);
        }
    }
    mu_doc_free(whole);
    if (is_asked || lines.count > 0) {
        *mu_vec_add(arena, &lines) = (struct mu_acl_line){
            .who = "others",
            .text = other_users_describe(arena, is_asked,
                                         without_role.count > 0 ? without_role.text.data : NULL)};
    }
    return (struct mu_acl_lines){lines.items, (uint32_t)lines.count};
}

struct mu_acl_lines
mu_acl_summary_make(struct mu_arena *arena, const struct mu_doc *cib)
{
    return mu_acl_summary_with_accounts(arena, cib, NULL);
}
