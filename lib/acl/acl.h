/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_ACL_H
#define MU_ACL_ACL_H

/* ACL: determines which parts of a document a user may read and write.
 *
 * Users and groups have roles, whose permissions select elements by XPath, id or name. Descendants
 * inherit a permission unless they have their own. For one element, "deny" takes precedence over
 * "write", and "write" over "read". An element without a permission is hidden.
 *
 * Invariant: an invalid permission grants nothing, and a "deny" with an invalid selector denies
 * everything. */

#include <stdbool.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/index.h"
#include "doc/doc.h"

struct mu_acl_user {
    const char *name;
    const char *groups; /* Names, each followed by a newline. */
};

enum mu_acl_access { /* In ascending order of access. */
                     MU_ACL_HIDDEN,
                     MU_ACL_READ,
                     MU_ACL_WRITE,
};

struct mu_acl;

/* Returns whether 'user' is in the group called 'name'. */
bool mu_acl_is_group_member(const struct mu_acl_user *user, const char *name);

/* Returns whether 'cib' denies something to a group that 'user' is not known to be in; with
 * 'is_unnamed', also to any user. */
bool mu_acl_might_deny(const struct mu_doc *cib, const struct mu_acl_user *user, bool is_unnamed);

/* Returns the first role, user or group of the "acls" section; null if there is none. */
const struct mu_doc_element *mu_acl_first_entry(const struct mu_doc *cib);

/* Returns whether ACLs never apply to the user of this name. */
bool mu_acl_is_exempt(const char *user);

struct mu_config;

/* Returns whether the ACLs of 'config' apply to the author of a change. Both can be null. */
bool mu_acl_restricts_user(const struct mu_config *config, const char *user);

/* Returns whether 'cib' limits 'user' at all: enable-acl is true, and it is neither
 * root nor hacluster. */
bool mu_acl_is_enforced(const struct mu_doc *cib, const struct mu_acl_user *user);

/* Applies what 'cib' permits 'user' to 'doc', which may be the same or another, on
 * 'arena'. Both have a root called cib. A null 'cib' lets the user read all and change
 * nothing. Borrows 'doc'. */
const struct mu_acl *mu_acl_evaluate(struct mu_arena *arena, const struct mu_doc *cib,
                                     const struct mu_doc *doc, const struct mu_acl_user *user);

/* Lists the values of "id" and "uname" by which the rules of 'user' select among elements of
 * 'types', which are names separated by spaces. Returns false if a rule might depend on any other
 * attribute of such an element, or on anything but an element and its ancestors. */
bool mu_acl_list_selected_ids(struct mu_arena *arena, const struct mu_doc *cib,
                              const struct mu_acl_user *user, const char *types,
                              struct mu_index *ret_named);

/* Returns a bound for the comparisons that the rules of 'user' make for one element; UINT32_MAX if
 * there is none. */
uint32_t mu_acl_estimate_cost(struct mu_arena *arena, const struct mu_doc *cib,
                              const struct mu_acl_user *user);

/* Returns what the user may do with an element of the document. '*ret_rule' (may be null) is set to
 * the deciding permission, or null. */
enum mu_acl_access mu_acl_get_access(const struct mu_acl *acl, const struct mu_doc_element *element,
                                     const char **ret_rule);

/* Returns the XPaths of the user's write permissions that match no element yet, separated
 * by commas; null if there are none. The user may create such elements. */
const char *mu_acl_list_unmatched_xpaths(const struct mu_acl *acl);

/* Returns whether the user may see all of it. */
bool mu_acl_can_read_all(const struct mu_acl *acl);

/* Returns a copy of the document with what the user may see; elements around it have
 * nothing but their ids, and MU_NAMES_HIDDEN stands for the secrets (model/secret.h)
 * of those that the user may not change. The caller frees it. */
struct mu_doc *mu_acl_filter_cib(const struct mu_acl *acl, struct mu_arena *scratch);

/* Checks that the ACLs of 'from' let the user change it to 'to'. Returns 0, or -EACCES with a
 * message that names the user, the element and the permission. */
MU_NODISCARD int mu_acl_check_change(struct mu_arena *scratch, const struct mu_doc *from,
                                     const struct mu_doc *to, const struct mu_acl_user *user,
                                     struct mu_errbuf *err);

/* Refuses 'sent', a CIB as the user has sent it, if it states a value that mu_acl_filter_cib()
 * hides. The result does not depend on whether that value is correct. */
MU_NODISCARD int mu_acl_check_secret_guesses(const struct mu_acl *acl, const struct mu_doc *sent,
                                             struct mu_arena *scratch, struct mu_errbuf *err);

/* As mu_acl_check_change(), for one element: whether the user may change it. 'what' is what is
 * wanted of it, for the sentence. */
MU_NODISCARD int mu_acl_check_write(const struct mu_acl *acl, const struct mu_doc_element *element,
                                    const char *what, struct mu_errbuf *err);

#endif /* MU_ACL_ACL_H */
