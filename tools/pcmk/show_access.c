/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cibadmin --show-access: a CIB, annotated with what a user may do with it. */

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "acl/cib_access.h"
#include "cib/cib_schema.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/cib_xml.h"
#include "tools/pcmk/pcmk.h"

enum { SCHEMA_WITH_ROLES = 200 };

static const struct {
    const char *name;
    const char *heading;
    const char *color;
} levels[] = {
    [MU_ACL_HIDDEN] = {"denied", "~DENIED~", "\033[31m"},
    [MU_ACL_READ] = {"readable", "READABLE", "\033[34m"},
    [MU_ACL_WRITE] = {"writable", "WRITABLE", "\033[32m"},
};

struct page {
    struct mu_arena *arena;
    const struct mu_cib_access *access;
    char form; /* The first letter of text, color or namespace. */
    bool is_used[MU_ACL_WRITE + 1];
};

static void
attributes_print(const struct page *page, const struct mu_doc_element *element)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        struct mu_text_buffer value;

        mu_text_buffer_init(&value, page->arena);
        mu_doc_write_value(mu_doc_attribute_value(element, i), &value);
        (void)printf(" %s=\"", mu_doc_attribute_name(element, i));
        mu_output_xml(value.data);
        (void)putchar('"');
    }
    for (int i = MU_ACL_WRITE; page->form == 'n' && !mu_doc_parent(element) && i >= 0; i--) {
        if (page->is_used[i]) {
            (void)printf(" xmlns:pcmk-access-%s=\"http://clusterlabs.org/ns/pacemaker/"
                         "access/%s\"",
                         levels[i].name, levels[i].name);
        }
    }
}

/* Depth is bounded by the parser. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
element_print(const struct page *page, const struct mu_doc_element *element, int indent)
{
    const struct mu_doc_element *parent = mu_doc_parent(element);
    enum mu_acl_access level = mu_cib_access_get_for_element(page->access, element);
    bool is_new = !parent || level != mu_cib_access_get_for_element(page->access, parent);
    const char *color = page->form == 'c' ? levels[level].color : "";
    const char *reset = page->form == 'c' ? "\033[0m" : "";
    const char *name = mu_doc_name(element);

    if (is_new && page->form == 'n') {
        name = mu_text_make(page->arena, "pcmk-access-%s:%s", levels[level].name, name);
    } else if (is_new && page->form == 't') {
        (void)printf("%*s%s%*svvv---[ %s ]---vvv\n", indent, "", parent ? "\n" : "", indent, "",
                     levels[level].heading);
    }
    (void)printf("%*s%s<%s", indent, "", color, name);
    attributes_print(page, element);
    if (!mu_doc_first_node(element)) {
        (void)printf("/>%s\n", reset);
        return;
    }
    (void)puts(">");
    for (const struct mu_doc_element *node = mu_doc_first_node(element); node;
         node = mu_doc_next_node(node)) {
        if (mu_doc_kind(node) == MU_DOC_ELEMENT) {
            element_print(page, node, indent + 2);
        } else if (mu_doc_kind(node) == MU_DOC_COMMENT) {
            mu_output_format("%*s<!--%s-->\n", indent + 2, "", mu_doc_text(node));
        }
    }
    (void)printf("%*s%s</%s>%s\n", indent, "", color, name, reset);
}

int
mu_pcmk_xml_show_access(struct mu_tool *tool, const struct mu_doc *doc, const char *user,
                        const char *form)
{
    const struct mu_doc_element *root = mu_doc_root(doc);
    struct mu_acl_user account = mu_cib_file_lookup_acl_user(tool, user);
    struct page page = {.arena = &tool->arena, .form = *form};
    const char *reason = NULL;

    if (strpbrk(user, "<>&")) {
        reason = "Invalid argument";
    } else if (!*user || mu_names_is_among(user, "root hacluster")) {
        reason = "Already in requested state";
    } else if (mu_cib_schema_doc_version(doc) < SCHEMA_WITH_ROLES) {
        reason = mu_cib_file_strerror(MU_CIB_FILE_INVALID);
    }
    if (reason) {
        (void)fprintf(stderr, "%sCould not evaluate access per request (%s, error: %s)\n",
                      mu_pcmk_dialect_choose("", "cibadmin: "), user, reason);
        return MU_PCMK_INVALID;
    }
    if (strcmp(form, "auto") == 0) {
        page.form = isatty(STDOUT_FILENO) ? 'c' : 't';
    }
    page.access = mu_cib_access_make(&tool->arena, doc, &account);
    MU_DOC_FOREACH_IN_TREE(one, root)
    {
        page.is_used[mu_cib_access_get_for_element(page.access, one)] = true;
    }
    mu_output_format("<!-- ACLs as evaluated for user %s -->\n", user);
    element_print(&page, root, 0);
    return MU_PCMK_OK;
}
