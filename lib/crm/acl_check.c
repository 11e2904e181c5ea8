/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/acl_check.h"

#include <errno.h>
#include <string.h>

#include "acl/acl_root.h"
#include "acl/acl_summary.h"
#include "base/text.h"
#include "crm/acl_paths.h"
#include "doc/doc_path.h"
#include "doc/doc_pattern.h"
#include "model/names.h"

static bool
description_mentions_root(const struct mu_doc_element *element)
{
    const char *description = element ? mu_doc_get(element, "description") : NULL;

    return description && strstr(description, "root");
}

static bool
is_root_access_acknowledged(const struct mu_doc_element *holder)
{
    for (const struct mu_doc_element *one = mu_doc_first(holder); one; one = mu_doc_next(one)) {
        const char *id = mu_doc_get(one, "id");

        if (id && description_mentions_root(
                      mu_doc_first_with(mu_doc_parent(holder), "acl_role", "id", id))) {
            return true;
        }
    }
    return description_mentions_root(holder);
}

static void
implied_root_access_check(const struct mu_doc *cib, const struct mu_doc_element *holder,
                          bool has_slow_xpath, struct mu_report *report)
{
    const struct mu_doc_element *configuration = mu_doc_parent(mu_doc_parent(holder));
    struct mu_acl_user user;
    const char *reason;

    if (!mu_acl_summary_make_user(holder, &user) || is_root_access_acknowledged(holder) ||
        (has_slow_xpath && mu_acl_estimate_cost(report->arena, cib, &user) == UINT32_MAX)) {
        return;
    }
    reason = mu_acl_root_explain_equivalence(report->arena, cib, &user);
    if (reason && mu_acl_get_access(mu_acl_evaluate(report->arena, cib, cib, &user), configuration,
                                    NULL) != MU_ACL_WRITE) {
        mu_report_warning(report, NULL, mu_doc_get(holder, "id"),
                          "%s \"%s%s\" is effectively root: it %s; grant only meta "
                          "attributes, or add description=\"root access\" to the role; "
                          "see muster-security(7)",
                          *user.name ? "user" : "group", user.name, user.groups, reason);
    }
}

/* Returns the resource that a short name such as meta:ID lacks in 'cib', or null. */
static const char *
find_missing_resource(struct mu_arena *arena, const struct mu_doc *cib, const char *word)
{
    const struct mu_doc_element *root = mu_doc_root(cib);
    const char *colon = strchr(word, ':');
    const char *kind = colon ? mu_arena_strndup(arena, word, (size_t)(colon - word)) : NULL;
    const char *id;

    if (!kind || !mu_names_is_among(kind, "meta params utilization location")) {
        return NULL;
    }
    id = mu_arena_strndup(arena, colon + 1, strcspn(colon + 1, ":"));
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        if (mu_text_equal_or_null(mu_doc_get(one, "id"), id) &&
            (mu_doc_is(one, "primitive") || strcmp(kind, "location") == 0)) {
            return NULL;
        }
    }
    return id;
}

static int
xpath_try(struct mu_arena *arena, const struct mu_doc *cib, const char *xpath,
          struct mu_errbuf *err)
{
    struct mu_doc_path_finder finder = {.doc = cib, .is_frugal = true};
    struct mu_doc_pattern pattern;
    struct mu_doc_path found;
    const int rc = mu_doc_pattern_parse(arena, xpath, &pattern)
                       ? 0
                       : mu_doc_path_finder_run(&finder, xpath, arena, &found, err);

    mu_doc_path_finder_done(&finder);
    return rc;
}

bool
mu_acl_check_has_slow_xpath(struct mu_arena *arena, const struct mu_doc *cib)
{
    for (const struct mu_doc_element *role = mu_acl_first_entry(cib); role;
         role = mu_doc_next(role)) {
        for (const struct mu_doc_element *one = mu_doc_first(role); one; one = mu_doc_next(one)) {
            const char *xpath = mu_doc_get(one, "xpath");

            if (xpath && xpath_try(arena, cib, xpath, NULL) == -E2BIG) {
                return true;
            }
        }
    }
    return false;
}

static void
xpath_check(const struct mu_doc *cib, const char *role, const char *xpath, struct mu_report *report)
{
    const char *quoted = mu_acl_paths_quote(report->arena, xpath);
    const char *word = mu_acl_paths_compress(report->arena, xpath);
    const char *missing = word ? find_missing_resource(report->arena, cib, word) : NULL;
    struct mu_errbuf err = {.text = ""};
    const int rc = word ? 0 : xpath_try(report->arena, cib, xpath, &err);

    if (quoted) {
        mu_report_warning(report, NULL, role,
                          "role \"%s\": the XPath %s matches nothing, because a value "
                          "has no quotes; use xpath:\"%s\"",
                          role, xpath, quoted);
    } else if (missing) {
        mu_report_warning(report, NULL, role,
                          "role \"%s\": %s matches nothing, because primitive "
                          "\"%s\" does not exist; check the spelling",
                          role, word, missing);
    } else if (rc == -E2BIG) {
        mu_report_warning(
            report, NULL, role,
            "role \"%s\": the XPath %s is slow, so it delays the requests of its "
            "users, and can fail like an invalid one; simplify the expression; until "
            "then, users with complex XPaths are not checked for root access or lockout",
            role, xpath);
    } else if (rc < 0) {
        mu_report_warning(report, NULL, role,
                          "role \"%s\": invalid XPath %s (%s); until the XPath "
                          "is corrected, a read or write rule that uses it "
                          "grants nothing, and a deny rule that uses it hides "
                          "everything",
                          role, xpath, err.text);
    }
}

static void
role_check(const struct mu_doc *cib, const struct mu_doc_element *role, struct mu_report *report)
{
    for (const struct mu_doc_element *one = mu_doc_first(role); one; one = mu_doc_next(one)) {
        const char *xpath = mu_doc_get(one, "xpath");

        if (xpath && mu_doc_get(role, "id")) {
            xpath_check(cib, mu_doc_get(role, "id"), xpath, report);
        }
    }
}

void
mu_acl_check_warn_of_risks(const struct mu_doc *cib, struct mu_report *report)
{
    const bool has_slow_xpath = mu_acl_check_has_slow_xpath(report->arena, cib);

    for (const struct mu_doc_element *one = mu_acl_first_entry(cib); one; one = mu_doc_next(one)) {
        if (mu_doc_is(one, "acl_role")) {
            role_check(cib, one, report);
        } else {
            implied_root_access_check(cib, one, has_slow_xpath, report);
        }
    }
}
