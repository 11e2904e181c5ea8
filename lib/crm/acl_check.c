/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/acl_check.h"

#include <string.h>

#include "crm/acl_paths.h"
#include "model/acl_root.h"
#include "model/acl_tell.h"

static bool
mentions_root(const struct mu_doc_element *element)
{
    const char *description = element ? mu_doc_get(element, "description") : NULL;

    return description && strstr(description, "root");
}

static bool
is_acknowledged(const struct mu_doc_element *holder)
{
    for (const struct mu_doc_element *one = mu_doc_first(holder); one;
         one = mu_doc_next(one)) {
        const char *id = mu_doc_get(one, "id");

        if (id &&
            mentions_root(mu_doc_first_with(mu_doc_parent(holder), "acl_role", "id", id))) {
            return true;
        }
    }
    return mentions_root(holder);
}

static void
holder_check(const struct mu_doc *cib, const struct mu_doc_element *holder,
             struct mu_report *report)
{
    const struct mu_doc_element *configuration = mu_doc_parent(mu_doc_parent(holder));
    struct mu_acl_user user;
    const char *reason;

    if (!mu_acl_tell_user(holder, &user) || is_acknowledged(holder)) {
        return;
    }
    reason = mu_acl_root_reason(report->arena, cib, &user);
    if (reason && mu_acl_get(mu_acl_make(report->arena, cib, cib, &user), configuration,
                             NULL) != MU_ACL_WRITE) {
        mu_report_warning(report, NULL, mu_doc_get(holder, "id"),
                          "%s \"%s%s\" is effectively root: it %s; grant only meta "
                          "attributes, or add description=\"root access\" to the role; "
                          "see muster-security(7)",
                          *user.name ? "user" : "group", user.name, user.groups, reason);
    }
}

static void
role_check(const struct mu_doc_element *role, struct mu_report *report)
{
    for (const struct mu_doc_element *one = mu_doc_first(role); one;
         one = mu_doc_next(one)) {
        const char *xpath = mu_doc_get(one, "xpath");
        const char *quoted = xpath ? mu_acl_paths_quote(report->arena, xpath) : NULL;

        if (quoted && mu_doc_get(role, "id")) {
            mu_report_warning(report, NULL, mu_doc_get(role, "id"),
                              "role \"%s\": the XPath %s matches nothing, because a value "
                              "has no quotes; use xpath:\"%s\"",
                              mu_doc_get(role, "id"), xpath, quoted);
        }
    }
}

void
mu_acl_check(const struct mu_doc *cib, struct mu_report *report)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(cib), "configuration");
    const struct mu_doc_element *acls =
        configuration ? mu_doc_first_named(configuration, "acls") : NULL;

    for (const struct mu_doc_element *one = acls ? mu_doc_first(acls) : NULL; one;
         one = mu_doc_next(one)) {
        if (mu_doc_is(one, "acl_role")) {
            role_check(one, report);
        } else {
            holder_check(cib, one, report);
        }
    }
}
