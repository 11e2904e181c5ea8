/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/cib_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "acl/cib_access.h"
#include "cib/cib_request.h"
#include "cib/cib_schema.h"
#include "cib/cib_update.h"
#include "doc/doc_match.h"
#include "model/config.h"
#include "sys/nss.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/dialect.h"

const char *
mu_cib_file_strerror(int code)
{
    switch (code) {
    case MU_CIB_FILE_DENIED:
        return "Permission denied";
    case MU_CIB_FILE_TOO_NEW:
        return "Protocol not supported";
    case MU_CIB_FILE_INVALID:
        return "Update does not conform to the configured schema";
    case MU_CIB_FILE_OLD:
        return "Update was older than existing configuration";
    case MU_CIB_FILE_MISSING:
        return "No such device or address";
    default:
        return NULL;
    }
}

char *
mu_cib_file_format_xml(struct mu_arena *arena, const struct mu_doc_element *top, bool is_indented)
{
    struct mu_text_buffer plain;
    struct mu_text_buffer text;

    mu_text_buffer_init(&plain, arena);
    mu_text_buffer_init(&text, arena);
    if (is_indented) {
        mu_doc_write_pretty(top, 0, &plain);
    } else {
        mu_doc_write_line(top, &plain);
    }
    if (mu_pcmk_is_v3()) {
        return plain.data;
    }
    /* The only difference: Pacemaker 2.1 escapes apostrophes, except in comments. */
    for (const char *at = plain.data; *at;) {
        const char *end = strncmp(at, "<!--", 4) == 0 ? strstr(at, "-->") : NULL;
        size_t length = end ? (size_t)(end - at) : 1 + strcspn(at + 1, "<'");

        if (*at == '\'') {
            mu_text_buffer_add(&text, "&apos;");
            at++;
        } else {
            mu_text_buffer_append(&text, at, length);
            at += length;
        }
    }
    return text.data;
}

struct mu_acl_user
mu_cib_file_lookup_acl_user(struct mu_tool *tool, const char *name)
{
    const char *groups = mu_nss_list_groups(&tool->arena, name, MU_NSS_LISTED_GROUPS);

    return (struct mu_acl_user){name, groups ? groups : ""};
}

struct mu_cib_access *
mu_cib_file_get_permissions(struct mu_tool *tool, const struct mu_doc *cib)
{
    struct mu_acl_user user = {getenv("CIB_user"), ""};

    if (!user.name || !*user.name || !mu_acl_is_enforced(cib, &user)) {
        return NULL;
    }
    user = mu_cib_file_lookup_acl_user(tool, user.name);
    if (mu_pcmk_dialect_is_forced_v3() &&
        mu_doc_first_named(mu_cib_request_find_section(cib, "acls"), "acl_user")) {
        user =
            (struct mu_acl_user){"", ""}; /* The ACLs of schema 1 grant nothing in Pacemaker 3. */
    }
    return mu_cib_access_make(&tool->arena, cib, &user);
}

bool
mu_cib_file_is_schema_removed(const struct mu_doc *doc)
{
    return mu_pcmk_dialect_is_forced_v3() && (!mu_doc_get(mu_doc_root(doc), "validate-with") ||
                                              mu_cib_schema_doc_version(doc) == MU_CIB_SCHEMA_NEXT);
}

static bool
is_valid(struct mu_tool *tool, struct mu_doc *doc, struct mu_errbuf *err)
{
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    if (mu_cib_file_is_schema_removed(doc)) {
        mu_errbuf_set(err, "validate-with names no schema of Pacemaker 3; use pacemaker-4.0");
        return false;
    }
    if (mu_doc_is(root, "cib") && !mu_doc_get(root, "validate-with")) {
        mu_doc_set(root, "validate-with", "none");
    }
    return mu_cib_schema_check(&tool->arena, doc, mu_cib_schema_doc_version(doc), err) == 0;
}

/* A cluster accepts a few things that the schema does not, and a copy of its
 * CIB must remain usable. */
static bool
is_accepted_by_cluster(struct mu_tool *tool, const struct mu_doc *doc)
{
    const struct mu_config *config;

    if (mu_pcmk_dialect_is_forced_v3() && mu_cib_schema_doc_version(doc) == MU_CIB_SCHEMA_4_0) {
        return false;
    }
    return mu_cib_schema_doc_version(doc) >= MU_CIB_SCHEMA_LATEST &&
           !mu_cib_file_is_schema_removed(doc) && mu_cib_request_find_section(doc, "crm_config") &&
           mu_cib_request_find_section(doc, "nodes") &&
           mu_cib_request_find_section(doc, "resources") &&
           mu_cib_request_find_section(doc, "constraints") &&
           mu_config_read(&tool->arena, doc, MU_CONFIG_STRICT, &config, NULL) == 0;
}

bool
mu_cib_file_is_acceptable(struct mu_tool *tool, struct mu_doc *doc, struct mu_errbuf *err)
{
    return is_valid(tool, doc, err) || is_accepted_by_cluster(tool, doc);
}

void
mu_cib_file_warn_unvalidated(const struct mu_doc *doc)
{
    static bool has_warned;

    if (!has_warned && mu_cib_schema_doc_version(doc) == MU_CIB_SCHEMA_NONE) {
        has_warned = true;
        (void)fprintf(
            stderr, "Schema validation of configuration is disabled (%s)\n",
            mu_pcmk_dialect_choose(
                "enabling is encouraged and prevents common misconfigurations",
                "support for validate-with set to \"none\" is deprecated and will be removed in a future release"));
    }
}

int
mu_cib_file_load(struct mu_tool *tool, struct mu_doc **ret_doc)
{
    struct mu_errbuf err = {0};
    struct mu_doc_element *root;
    size_t size;
    char *text;

    *ret_doc = NULL;
    if (strcmp(tool->file, "-") != 0 && access(tool->file, F_OK) != 0) {
        return MU_CIB_FILE_MISSING;
    }
    if (mu_tool_read_text(tool, tool->file, &text, &size)) {
        return MU_CIB_FILE_INVALID;
    }
    if (mu_doc_parse(mu_tool_span(text, size), ret_doc, &err)) {
        (void)mu_tool_fail_errbuf(tool, tool->file, &err);
        return MU_CIB_FILE_INVALID;
    }
    root = mu_doc_edit(*ret_doc, mu_doc_root(*ret_doc));
    if (mu_doc_is(root, "cib") && !mu_doc_first_named(root, "status")) {
        (void)mu_doc_add(root, "status");
    }
    if (!mu_cib_file_is_acceptable(tool, *ret_doc, NULL)) {
        mu_doc_free(*ret_doc);
        *ret_doc = NULL;
        return MU_CIB_FILE_INVALID;
    }
    return MU_TOOL_OK;
}

static void
baseline_xml_save(struct mu_cib_edit *edit)
{
    struct mu_span text = mu_cib_edit_after(edit);

    edit->before = (const char *)text.data;
    edit->before_size = text.size;
}

int
mu_cib_file_open(struct mu_cib_edit *edit, bool is_whole)
{
    const struct mu_cib_access *access;
    int code = mu_cib_file_load(edit->tool, &edit->stored);

    if (code) {
        return code;
    }
    access = is_whole ? NULL : mu_cib_file_get_permissions(edit->tool, edit->stored);
    edit->doc = access ? mu_cib_access_filter_readable(access) : mu_doc_copy(edit->stored);
    if (!edit->doc) {
        mu_cib_edit_close(edit);
        return MU_CIB_FILE_DENIED;
    }
    edit->seen = access ? mu_doc_copy(edit->doc) : NULL;
    edit->has_status = true;
    baseline_xml_save(edit);
    return MU_TOOL_OK;
}

/* Repeats in 'to' what turned the filtered 'seen' into 'edited'. Depth is
 * bounded by the parser. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
edits_apply_to_unfiltered(struct mu_doc *doc, struct mu_doc_element *to,
                          const struct mu_doc_element *seen, const struct mu_doc_element *edited)
{
    for (unsigned i = 0; seen && i < mu_doc_attributes_count(seen); i++) {
        if (!mu_doc_get(edited, mu_doc_attribute_name(seen, i))) {
            mu_doc_unset(to, mu_doc_attribute_name(seen, i));
        }
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(edited); i++) {
        const char *name = mu_doc_attribute_name(edited, i);
        const char *value = mu_doc_attribute_value(edited, i);

        /* An earlier commit may have advanced the version in 'to'. */
        if (!seen || !mu_doc_attribute_equals(seen, name, value)) {
            mu_doc_set(to, name, value);
        }
    }
    MU_DOC_FOREACH(one, seen)
    {
        const struct mu_doc_element *own = mu_doc_match_find_counterpart(to, one);

        if (own && !mu_doc_match_find_counterpart(edited, one)) {
            mu_doc_remove(mu_doc_edit(doc, own));
        }
    }
    MU_DOC_FOREACH(one, edited)
    {
        struct mu_doc_element *own = mu_doc_edit(doc, mu_doc_match_find_counterpart(to, one));

        edits_apply_to_unfiltered(doc, own ? own : mu_doc_add(to, mu_doc_name(one)),
                                  seen ? mu_doc_match_find_counterpart(seen, one) : NULL, one);
    }
}

/* A file from a later release keeps its feature set; no change may raise it. Pacemaker 3 does not
 * check a file. */
static bool
is_feature_set_too_new(const struct mu_doc_element *before, const struct mu_doc_element *after)
{
    const char *old_set = mu_doc_get(before, "crm_feature_set");
    const char *set = mu_doc_get(after, "crm_feature_set");

    return !mu_pcmk_is_v3() && set && mu_text_natural_cmp(set, MU_CIB_UPDATE_FEATURE_SET) > 0 &&
           (!old_set || mu_text_natural_cmp(set, old_set) > 0);
}

static void
version_advance(const struct mu_cib_edit *edit, struct mu_doc_element *after)
{
    const struct mu_doc_element *before = mu_doc_root(edit->stored);
    const char *counter = "num_updates";

    if (edit->touched == MU_CIB_EDIT_CONFIGURATION ||
        (edit->touched != MU_CIB_EDIT_MINOR &&
         !mu_doc_match_trees(mu_doc_first_named(before, "configuration"),
                             mu_doc_first_named(after, "configuration"), true))) {
        counter = "epoch";
        mu_doc_set(after, "num_updates", "0");
    } else if (edit->touched == MU_CIB_EDIT_NOTHING && mu_doc_match_trees(before, after, true)) {
        return;
    }
    mu_cib_update_counter_set(after, counter, mu_cib_update_counter_get(after, counter, 0) + 1);
}

/* pcs shows this listing to its user. */
static void
numbered_xml_print(struct mu_tool *tool, const struct mu_doc *doc)
{
    const struct mu_cib_access *access = mu_cib_file_get_permissions(tool, doc);
    MU_XML_AUTO struct mu_doc *visible = access ? mu_cib_access_filter_readable(access) : NULL;
    char *line = mu_cib_file_format_xml(&tool->arena, mu_doc_root(visible ? visible : doc), true);
    unsigned number = 1;

    for (char *end; (end = strchr(line, '\n')); line = end + 1) {
        *end = '\0';
        (void)fprintf(stderr, "%4u ", number++);
        mu_output_write(stderr, line);
        (void)fputc('\n', stderr);
    }
    (void)fprintf(stderr, "%4u \n", number);
}

static int
change_check(struct mu_cib_edit *edit, struct mu_doc *after)
{
    struct mu_tool *tool = edit->tool;
    struct mu_cib_access *access = mu_cib_file_get_permissions(tool, edit->stored);
    struct mu_doc_element *root = mu_doc_edit(after, mu_doc_root(after));
    struct mu_errbuf err = {0};

    if (access && !mu_cib_access_allows_change(access, after, edit->is_replacement)) {
        return MU_CIB_FILE_DENIED;
    }
    if (is_feature_set_too_new(mu_doc_root(edit->stored), root)) {
        return MU_CIB_FILE_TOO_NEW;
    }
    if (mu_cib_update_version_cmp(root, mu_doc_root(edit->stored), 2) < 0) {
        return MU_CIB_FILE_OLD;
    }
    if (!mu_pcmk_is_v3()) {
        mu_cib_update_expand_increments(after);
    }
    version_advance(edit, root);
    if (is_valid(tool, after, &err)) {
        return MU_TOOL_OK;
    }
    if ((mu_cib_schema_doc_version(after) == MU_CIB_SCHEMA_NEWER ||
         !is_valid(tool, edit->stored, NULL)) &&
        is_accepted_by_cluster(tool, after)) {
        return MU_TOOL_OK;
    }
    if (!mu_pcmk_is_v3()) {
        numbered_xml_print(tool, after);
    }
    if (isatty(STDERR_FILENO)) { /* Scripts compare standard error. */
        (void)mu_tool_fail(tool, "%s", err.text);
    }
    return MU_CIB_FILE_INVALID;
}

static int
file_write(struct mu_tool *tool, const struct mu_doc *doc)
{
    const char *text = mu_cib_file_format_xml(&tool->arena, mu_doc_root(doc), true);
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *readable = NULL;
    int error;

    if (mu_doc_parse(mu_tool_span(text, strlen(text)), &readable, &err)) {
        return mu_tool_fail(tool,
                            "invalid configuration: %s; nothing was "
                            "changed",
                            err.text);
    }
    error = mu_tool_write_over(tool->file, text, strlen(text));
    return error ? mu_tool_fail(tool, "cannot write \"%s\": %s; nothing was changed", tool->file,
                                strerror(-error))
                 : MU_TOOL_OK;
}

int
mu_cib_file_commit(struct mu_cib_edit *edit)
{
    struct mu_doc *after = edit->seen ? mu_doc_copy(edit->stored) : edit->doc;
    int code;

    if (edit->seen) {
        edits_apply_to_unfiltered(after, mu_doc_edit(after, mu_doc_root(after)),
                                  mu_doc_root(edit->seen), mu_doc_root(edit->doc));
    }
    code = change_check(edit, after);
    if (!code && !mu_doc_match_trees(mu_doc_root(edit->stored), mu_doc_root(after), true)) {
        code = file_write(edit->tool, after);
    }
    if (!code) {
        mu_doc_free(edit->stored);
        edit->stored = mu_doc_copy(after);
        edit->touched = MU_CIB_EDIT_NOTHING;
        baseline_xml_save(edit);
    }
    if (edit->seen) {
        mu_doc_free(after);
        mu_doc_free(edit->seen);
        edit->seen = mu_doc_copy(edit->doc);
    }
    return code;
}
