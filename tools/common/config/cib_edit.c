/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/cib_edit.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/review_json.h"
#include "base/digest.h"
#include "base/limits.h"
#include "base/overlap.h"
#include "base/size.h"
#include "acl/acl_partial.h"
#include "cib/cib_request.h"
#include "model/config.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/review.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_facts.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/draft.h"
#include "tools/common/config/precondition.h"
#include "tools/common/config/validate.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/preview.h"

/* The daemon gives up before that and says why. */
enum { COMMIT_MS = 30000 };
#define CONFIG_ARENA_SIZE_MAX MU_SIZE_GIB(4)

const char mu_cib_edit_empty[] =
    "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-3.9\" "
    "epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\">\n"
    "  <configuration>\n    <crm_config/>\n    <nodes/>\n    <resources/>\n"
    "    <constraints/>\n  </configuration>\n  <status/>\n</cib>";

/* Makes the current document the baseline of the edit. */
static void
baseline_reset(struct mu_cib_edit *edit)
{
    edit->before = mu_xml_format(&edit->tool->arena, edit->doc);
    edit->before_size = strlen(edit->before);
}

/* Returns whether 'nodes' might list the node 'name': an entry without a name matches any. */
static bool
is_listed(const struct mu_doc_element *nodes, const char *name)
{
    MU_DOC_FOREACH_NAMED(one, nodes, "node") {
        if (!name || !mu_doc_get(one, "uname") || mu_doc_attribute_equals(one, "uname", name)) {
            return true;
        }
    }
    return false;
}

static int
open_file(struct mu_tool *tool, struct mu_cib_edit *edit)
{
    struct mu_errbuf err = {0};
    char *text;
    int code = mu_tool_read_text(tool, tool->file, &text, &edit->before_size);

    if (code) {
        return code;
    }
    edit->before = text;
    if (mu_doc_parse(mu_tool_span(text, edit->before_size), &edit->doc, &err)) {
        return mu_tool_fail_errbuf(tool, tool->file, &err);
    }
    edit->has_status = true;
    if (!mu_doc_is(mu_doc_root(edit->doc), "cib") &&
        !mu_doc_is(mu_doc_root(edit->doc), "configuration")) {
        mu_cib_edit_close(edit);
        return mu_tool_fail(tool,
                            "cannot use file \"%s\": its root element is not "
                            "<cib>; specify a file with a complete CIB",
                            tool->file);
    }
    return MU_TOOL_OK;
}

/* Adds the nodes of the ring that the configuration does not list, so that
 * they can be shown and given attributes. */
static void
add_nodes(struct mu_cib_edit *edit, const json_t *nodes)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(edit->doc), "configuration");
    const struct mu_doc_element *section = mu_doc_first_named(configuration, "nodes");
    bool is_changed = false;

    /* The entries would count as a change of a section that the user's roles hide. */
    if (edit->tool->is_partial && !section) {
        return;
    }
    mu_field_foreach_in(node, nodes) {
        const char *name = mu_field_text(node, "name");

        if (is_listed(section, name) || !name || !configuration) {
            continue;
        }
        if (!section) {
            section =
                mu_doc_add(mu_doc_edit(edit->doc, configuration), "nodes");
        }
        mu_xml_add(mu_doc_edit(edit->doc, section), "node",
                   MU_XML_PAIRS("id",
                                mu_text_make(&edit->tool->arena, "%lld",
                                             (long long)mu_field_number(node, "id")),
                                "uname", name));
        is_changed = true;
    }
    if (is_changed) {
        baseline_reset(edit);
    }
}

/* Daemons that take a part say where in their answer the configuration stands. */
static struct mu_span
in_force_find(const json_t *place, struct mu_span cib)
{
    size_t at = (size_t)mu_field_number(place, "at");
    size_t size = (size_t)mu_field_number(place, "size");

    return at <= cib.size && size <= cib.size - at
               ? (struct mu_span){cib.data + at, size}
               : (struct mu_span){0};
}

static int
open_cluster(struct mu_tool *tool, bool with_status, struct mu_cib_edit *edit)
{
    struct mu_errbuf err = {0};
    json_auto_t *result = NULL;
    const json_t *xml;
    int code = mu_client_ask(tool,
                             json_pack("{s:s, s:b}", "request", "cib", "status",
                                       with_status ? 1 : 0),
                             &result);

    if (code) {
        return code;
    }
    xml = json_object_get(result, "xml");
    edit->before_size = json_string_length(xml);
    edit->before = mu_arena_strndup(
        &tool->arena, json_string_value(xml) ? json_string_value(xml) : "",
        edit->before_size);
    edit->base = mu_arena_strdup(&tool->arena, mu_field_text(result, "base"));
    edit->has_status = with_status;
    edit->has_writers = mu_field_is_true(result, "has_writers");
    edit->has_review = mu_field_is_true(result, "has_review");
    tool->is_partial = mu_field_is_true(result, "partial");
    tool->is_status_hidden = mu_field_is_true(result, "status_hidden");
    edit->in_force = in_force_find(json_object_get(result, "configuration"),
                                   mu_cib_edit_before(edit));
    if (mu_doc_parse(mu_cib_edit_before(edit), &edit->doc, &err)) {
        return mu_tool_fail_errbuf(tool, "the configuration from musterd",
                                   &err);
    }
    add_nodes(edit, json_object_get(result, "nodes"));
    edit->cluster_name = mu_arena_strdup(&tool->arena, mu_field_text(result, "cluster"));
    if (tool->is_peer) {
        mu_cib_facts_add(edit, edit->cluster_name);
    }
    return MU_TOOL_OK;
}

/* What the words are about when there is no draft. */
static int
open_target(struct mu_tool *tool, bool with_status, struct mu_cib_edit *edit)
{
    if (tool->file && tool->is_peer) {
        return mu_cib_file_open(edit, false);
    }
    return tool->file ? open_file(tool, edit)
                      : open_cluster(tool, with_status, edit);
}

/* Replaces the configuration of an open document by that of 'text'. */
static int
take_configuration(struct mu_cib_edit *edit, const char *text, size_t size)
{
    const struct mu_doc_element *old =
        mu_doc_first_named(mu_doc_root(edit->doc), "configuration");
    const struct mu_doc_element *new;
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *doc = NULL;

    if (mu_doc_parse(mu_tool_span(text, size), &doc, &err)) {
        mu_cib_edit_close(edit);
        return mu_tool_fail_errbuf(edit->tool, "the uncommitted changes", &err);
    }
    new = mu_doc_first_named(mu_doc_root(doc), "configuration");
    if (old && new) {
        mu_xml_replace(edit->doc, old, new);
    }
    baseline_reset(edit);
    return MU_TOOL_OK;
}

/* The status is that of now: it is not kept in a draft. */
static int
open_draft(struct mu_tool *tool, bool with_status, struct mu_cib_edit *edit)
{
    struct mu_errbuf err = {0};
    struct mu_draft draft;
    int code = mu_draft_read(tool, tool->draft, &draft);

    if (code) {
        return code;
    }
    if (with_status) {
        code = open_target(tool, true, edit);
        return code ? code
                    : take_configuration(edit, draft.now, draft.now_size);
    }
    edit->before = draft.now;
    edit->before_size = draft.now_size;
    edit->base = draft.base;
    return mu_doc_parse(mu_tool_span(draft.now, draft.now_size), &edit->doc, &err)
               ? mu_tool_fail_errbuf(tool, "the uncommitted changes", &err)
               : MU_TOOL_OK;
}

int
mu_cib_edit_open(struct mu_tool *tool, bool with_status,
                 struct mu_cib_edit *ret_edit)
{
    *ret_edit = (struct mu_cib_edit){.tool = tool};
    return tool->draft && mu_draft_is_open(tool, tool->draft)
               ? open_draft(tool, with_status, ret_edit)
               : open_target(tool, with_status, ret_edit);
}

void
mu_cib_edit_warn_partial(const struct mu_tool *tool)
{
    if (tool->is_partial && !tool->is_peer) {
        mu_tool_warn(tool, "this result is incomplete because your roles hide "
                           "part of the cluster; run the command as root for "
                           "the complete result");
    }
}

void
mu_cib_edit_prune(struct mu_cib_edit *edit)
{
    struct mu_span after;

    if (edit->tool->is_partial) {
        mu_acl_partial_prune_dangling(&edit->tool->arena, edit->doc);
        after = mu_cib_edit_after(edit);
        edit->before = (const char *)after.data;
        edit->before_size = after.size;
        mu_cib_edit_warn_partial(edit->tool);
    }
}

void
mu_cib_edit_close(struct mu_cib_edit *edit)
{
    mu_doc_free(edit->doc);
    mu_doc_free(edit->stored);
    mu_doc_free(edit->seen);
    mu_doc_free(edit->facts);
    json_decref(edit->disruptions);
    edit->disruptions = NULL;
    edit->doc = edit->facts = edit->stored = edit->seen = NULL;
}

static int
run(struct mu_tool *tool, bool with_status, mu_cib_edit_change *change,
    void *context)
{
    for (unsigned i = 0; i < MU_PRECONDITION_TRIES_MAX; i++) {
        struct mu_cib_edit edit;
        bool was_refused;
        int code = mu_cib_edit_open(tool, with_status, &edit);

        if (code) {
            return code;
        }
        mu_diagnostic_hold_notes();
        code = change(&edit, context);
        if (!code) {
            code = mu_cib_edit_commit(&edit);
        }
        mu_diagnostic_release_notes(tool, code == MU_TOOL_OK);
        was_refused = edit.was_refused;
        mu_cib_edit_close(&edit);
        if (!was_refused) {
            return code ? code : mu_client_settle(tool);
        }
    }
    return mu_tool_fail(tool, "cannot apply the change: another user or "
                              "program changed the configuration first; try "
                              "again");
}

int
mu_cib_edit_run(struct mu_tool *tool, mu_cib_edit_change *change, void *context)
{
    return run(tool, tool->is_dry_run, change, context);
}

int
mu_cib_edit_run_seeing(struct mu_tool *tool, mu_cib_edit_change *change,
                       void *context)
{
    return run(tool, true, change, context);
}

/* 'in_force' is what the cluster has now, or empty: it may be used to something that is
 * refused today. */
static int
validate(struct mu_tool *tool, const char *thing, const struct mu_doc *doc,
         struct mu_span in_force)
{
    const struct mu_config *former = NULL;
    const struct mu_config *config;
    MU_XML_AUTO struct mu_doc *before = NULL;
    struct mu_errbuf err = {0};
    struct mu_arena arena;
    int error;

    mu_arena_init(&arena, 2 * CONFIG_ARENA_SIZE_MAX);
    error = mu_config_read(&arena, doc, MU_CONFIG_STRICT, &config, &err);
    if (error && in_force.size > 0 && mu_doc_parse(in_force, &before, NULL) == 0 &&
        mu_config_read_old(&arena, before, &former, NULL) == 0) {
        error = mu_config_read_change(&arena, doc, former, &config, &err);
    }
    mu_arena_done(&arena);
    if (error && tool->is_json) {
        mu_validate_add_json_errors(tool, doc, &err);
    }
    return error ? mu_tool_fail_errbuf(tool, thing, &err) : MU_TOOL_OK;
}

int
mu_cib_edit_validate(struct mu_tool *tool, const char *thing,
                     const struct mu_doc *doc)
{
    return validate(tool, thing, doc, (struct mu_span){0});
}

void
mu_cib_edit_keep_nodes(struct mu_cib_edit *edit)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(edit->doc), "configuration");
    const struct mu_doc_element *to = mu_doc_first_named(configuration, "nodes");
    MU_XML_AUTO struct mu_doc *before = NULL;

    if (!to || mu_doc_parse(mu_cib_edit_before(edit), &before, NULL)) {
        return;
    }
    MU_DOC_FOREACH_NAMED(from, mu_cib_request_find_section(before, "nodes"), "node") {
        const char *id = mu_doc_get(from, "id");

        if (id && !is_listed(to, mu_doc_get(from, "uname")) && !mu_doc_find(to, id)) {
            mu_doc_copy_attributes(mu_doc_add(mu_doc_edit(edit->doc, to), "node"), from);
        }
    }
}

struct mu_span
mu_cib_edit_before(const struct mu_cib_edit *edit)
{
    return mu_tool_span(edit->before, edit->before_size);
}

struct mu_span
mu_cib_edit_after(const struct mu_cib_edit *edit)
{
    struct mu_text_buffer after;

    mu_text_buffer_init(&after, &edit->tool->arena);
    mu_doc_write_pretty(mu_doc_root(edit->doc), 0, &after);
    return mu_tool_span(after.data, after.length);
}

static unsigned
count_nodes(const struct mu_doc *doc, bool is_members_only)
{
    unsigned count = 0;

    MU_DOC_FOREACH_NAMED(node, mu_cib_request_find_section(doc, "nodes"), "node") {
        count += !is_members_only || !mu_doc_attribute_equals(node, "type", "remote");
    }
    return count;
}

/* A configuration that is past a limit already may be changed if it does not grow. */
static int
check_nodes_count(struct mu_cib_edit *edit, bool is_members_only)
{
    unsigned limit = is_members_only ? MU_MEMBERS_COUNT_MAX : MU_NODES_COUNT_MAX;
    unsigned count = count_nodes(edit->doc, is_members_only);
    MU_XML_AUTO struct mu_doc *before =
        count > limit ? mu_xml_parse(mu_cib_edit_before(edit)) : NULL;

    if (!before || count <= count_nodes(before, is_members_only)) {
        return MU_TOOL_OK;
    }
    return mu_tool_fail(edit->tool,
                        "too many nodes (%u): a cluster can have at most %u%s; "
                        "nothing was changed",
                        count, limit,
                        is_members_only ? " as Corosync members" : "");
}

/* What is written must be readable again. */
static int
check_limits(struct mu_cib_edit *edit)
{
    struct mu_text_buffer text;
    struct mu_errbuf err = {0};
    struct mu_doc *doc;

    mu_text_buffer_init(&text, &edit->tool->arena);
    mu_doc_write_file(edit->doc, &text);
    if (mu_doc_parse(mu_tool_span(text.data, text.length), &doc, &err)) {
        return mu_tool_fail(edit->tool,
                            "invalid configuration: %s; nothing "
                            "was changed",
                            err.text);
    }
    mu_doc_free(doc);
    return MU_TOOL_OK;
}

static int
commit_draft(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    struct mu_text_buffer text;
    int code = MU_TOOL_OK;

    if (!mu_draft_is_open(tool, tool->draft)) {
        code = mu_draft_begin(tool, tool->draft, mu_tool_span(edit->before, edit->before_size),
                              edit->base);
    }
    if (!code && edit->is_whole) {
        code = mu_draft_mark(tool, tool->draft, MU_DRAFT_REPLACED);
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_file(edit->doc, &text);
    return code ? code : mu_draft_write(tool, tool->draft, mu_tool_span(text.data, text.length));
}

static int
commit_file(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    const struct mu_doc_element *root = mu_doc_root(edit->doc);
    const char *epoch = mu_doc_get(root, "epoch");
    struct mu_text_buffer text;
    int64_t count;
    int error;

    if (edit->is_whole && tool->shadow &&
        mu_draft_mark(tool, dirname(mu_arena_strdup(&tool->arena, tool->file)), MU_DRAFT_REPLACED)) {
        return MU_TOOL_FAILED;
    }
    /* As a cluster would: each change is a new epoch. */
    if (epoch && mu_text_parse_int64(epoch, &count) == 0) {
        struct mu_doc_element *cib = mu_doc_edit(edit->doc, root);

        mu_doc_set(cib, "epoch",
                   mu_text_make(&tool->arena, "%lld", (long long)count + 1));
        mu_doc_set(cib, "num_updates", "0");
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_file(edit->doc, &text);
    error = mu_tool_write_file(tool->file, text.data, text.length);
    if (error) {
        return mu_tool_fail(tool,
                            "cannot write \"%s\": %s; nothing was changed",
                            tool->file, strerror(-error));
    }
    return MU_TOOL_OK;
}

static bool
is_inside_character(struct mu_span text, size_t at)
{
    return at < text.size && (text.data[at] & 0xc0) == 0x80;
}

/* The request with what lies between the common beginning and end of the configuration
 * in force and 'text', or with all of it. */
static json_t *
request_make(const struct mu_cib_edit *edit, struct mu_span text, bool is_whole)
{
    const struct mu_span old = edit->in_force;
    size_t shorter = old.size < text.size ? old.size : text.size;
    size_t head = mu_overlap_common_prefix_size(old, text);
    size_t tail;
    char digest[MU_DIGEST_TEXT_SIZE];

    if (is_whole) {
        return json_pack("{s:s, s:s%, s:s?}", "request", "config", "xml",
                         (const char *)text.data, text.size, "base", edit->base);
    }
    while (is_inside_character(text, head)) {
        head--;
    }
    tail = mu_overlap_common_suffix_size(old, text, shorter - head);
    while (is_inside_character(text, text.size - tail)) {
        tail--;
    }
    mu_digest_to_text(mu_digest_of(text.data, text.size), digest);
    return json_pack("{s:s, s:s%, s:s?, s:I, s:I, s:s}", "request", "config", "xml",
                     (const char *)text.data + head, text.size - head - tail, "base",
                     edit->base, "head", (json_int_t)head, "tail", (json_int_t)tail,
                     "digest", digest);
}

enum mu_cib_edit_restore
mu_cib_edit_restore_mode(void)
{
    const char *mode = getenv("MUSTER_RESTORE");

    if (mu_text_equal_or_null(mode, "force")) {
        return MU_CIB_EDIT_FORCED_RESTORE;
    }
    return mu_text_equal_or_null(mode, "1") ? MU_CIB_EDIT_RESTORE : MU_CIB_EDIT_NO_RESTORE;
}

enum mu_change_source
mu_cib_edit_get_source(const struct mu_cib_edit *edit)
{
    if (edit->source != MU_SOURCE_EXTERNAL) {
        return edit->source;
    }
    if (getenv("OCF_RESOURCE_INSTANCE")) {
        return MU_SOURCE_AGENT;
    }
    if (!edit->tool->is_peer) {
        return MU_SOURCE_COMMAND;
    }
    return edit->is_replacement || isatty(STDIN_FILENO) ? MU_SOURCE_TERMINAL : MU_SOURCE_EXTERNAL;
}

bool
mu_cib_edit_is_restore(const struct mu_cib_edit *edit)
{
    return edit->is_restore || mu_cib_edit_restore_mode() != MU_CIB_EDIT_NO_RESTORE;
}

static json_t *
change_make(const struct mu_cib_edit *edit, struct mu_span text, bool is_whole)
{
    json_t *request = request_make(edit, text, is_whole);

    if (mu_cib_edit_is_restore(edit)) {
        (void)json_object_set_new(request, "restore", json_true());
    }
    if (edit->has_writers) {
        (void)json_object_set_new(
            request, "source", json_string(mu_writers_source_name(mu_cib_edit_get_source(edit))));
    }
    return request;
}

static int
change_ask(const struct mu_cib_edit *edit, struct mu_span text, bool is_whole, bool is_confirmed,
           struct mu_client_answer *answer)
{
    struct mu_review_options options = mu_review_options_for_edit(edit);
    json_t *request = change_make(edit, text, is_whole);

    options.can_ask &= !is_confirmed;
    if (edit->has_review) {
        (void)json_object_set_new(request, "review", mu_review_json_write_options(&options));
    }
    mu_client_sign(edit->tool, request);
    *answer = (struct mu_client_answer){.takes_refusal = true};
    return mu_client_call(edit->tool, request, COMMIT_MS, answer);
}

static struct mu_span
configuration_write(const struct mu_cib_edit *edit)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &edit->tool->arena);
    mu_doc_write_pretty(mu_cib_request_find_section(edit->doc, "configuration"), 1, &text);
    return mu_tool_span(text.data, text.length);
}

static int
preview(const struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    const char *refusal = NULL;
    int code = MU_TOOL_OK;

    /* "plan" previews a file for every user, and is not an attempt to change anything. */
    if (!tool->file && edit->base && mu_arguments_has(tool, "--dry-run") &&
        mu_client_authorize(tool, request_make(edit, configuration_write(edit), true), &refusal)) {
        refusal = mu_snapshot_find_refusal(tool, configuration_write(edit));
    }
    if (refusal) {
        code = mu_diagnostic_refuse(tool, refusal, false);
    }
    return code ? code : mu_preview_show(edit);
}

/* Sends the change, and again if the user has confirmed the findings of its review. */
static int
change_submit(const struct mu_cib_edit *edit, struct mu_client_answer *answer)
{
    const struct mu_span text = configuration_write(edit);
    json_auto_t *findings = NULL;
    int code = change_ask(edit, text, edit->in_force.size == 0, false, answer);

    if (answer->error == -EBADMSG && !answer->diagnostics && edit->in_force.size > 0) {
        code = change_ask(edit, text, true, false, answer); /* It sees another text. */
    }
    findings = answer->diagnostics ? json_loads(answer->diagnostics, 0, NULL) : NULL;
    if (mu_review_present(edit->tool, findings)) {
        *answer = (struct mu_client_answer){0};
        return MU_TOOL_FAILED;
    }
    if (findings && answer->error == -ECANCELED) {
        code = change_ask(edit, text, true, true, answer);
    }
    return code ? code : mu_review_take_findings(edit->tool, answer->result);
}

/* Checks what the daemon checks too, with messages that refer to the user's input. */
static int
check_text(struct mu_cib_edit *edit)
{
    int code = validate(edit->tool, "refused", edit->doc,
                        edit->base ? mu_cib_edit_before(edit) : (struct mu_span){0});

    return code ? code : check_limits(edit);
}

static int
commit_cluster(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    struct mu_client_answer answer;
    int code = change_submit(edit, &answer);

    if (code == MU_TOOL_FAILED && answer.error == -ESTALE) {
        edit->was_refused = true;
        return code;
    }
    if (code == MU_TOOL_FAILED && answer.text) {
        if (edit->has_review && answer.error != -ETIMEDOUT && check_text(edit)) {
            return code;
        }
        code = mu_tool_fail(tool, "%s", answer.text);
        return tool->is_peer && tool->is_refused ? (int)MU_CIB_FILE_DENIED : code;
    }
    if (code == MU_TOOL_OK) {
        const char *revision = mu_field_text(answer.result, "revision");

        edit->revision = mu_arena_strdup(&tool->arena, revision);
        mu_diagnostic_release_notes(tool, true);
        if (!edit->is_silent &&
            !mu_tool_answer(tool, json_incref(answer.result)) && revision) {
            mu_tool_say(tool, "revision %s", revision);
        }
    }
    json_decref(answer.result);
    return code;
}

void
mu_cib_edit_report_unchanged(const struct mu_cib_edit *edit)
{
    const struct mu_tool *tool = edit->tool;

    mu_diagnostic_annotate(tool, json_pack("{s:b}", "unchanged", true));
    if (!tool->file && !tool->draft && !tool->is_peer &&
        mu_doc_attribute_equals(mu_doc_root(edit->doc), "have-quorum", "0")) {
        mu_tool_warn(tool, "this node has no quorum, so the cluster might have a newer "
                           "configuration; repeat the command on a node that has quorum");
    }
}

static int
check_before_commit(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    const bool is_local = !edit->has_review || tool->draft;
    json_auto_t *change = NULL;
    int code = check_nodes_count(edit, false);

    code = code ? code : check_nodes_count(edit, true);
    if (code || (!is_local && !tool->is_dry_run)) {
        return code;
    }
    code = check_text(edit);
    if (code || is_local) {
        return code ? code : mu_review_check_locally(edit);
    }
    change = change_make(edit, configuration_write(edit), true);
    return mu_review_check_request(tool, change, edit);
}

int
mu_cib_edit_commit(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    int code = mu_precondition_check_revision(edit);

    if (code) {
        return code;
    }
    if (edit->stored) {
        code = mu_review_check_locally(edit);
        return code ? code : mu_cib_file_commit(edit);
    }
    mu_cib_facts_remove(edit);
    if (!mu_cib_edit_has_changed(edit)) {
        mu_diagnostic_release_notes(tool, true);
        mu_cib_edit_report_unchanged(edit);
        mu_tool_say(tool, "nothing to change");
        return MU_TOOL_OK;
    }
    code = check_before_commit(edit);
    if (code) {
        return code;
    }
    /* Later statements build on this one, so only their commit is previewed. */
    if (tool->is_dry_run && !(tool->draft && tool->is_dry_script)) {
        mu_diagnostic_release_notes(tool, true);
        return preview(edit);
    }
    if (tool->draft) {
        return commit_draft(edit);
    }
    code = tool->file ? commit_file(edit) : commit_cluster(edit);
    if (!code) {
        mu_precondition_clear(tool);
    }
    return code;
}

/* Compares meaning, not spelling: canonical forms of the configuration. */
bool
mu_cib_edit_has_changed(const struct mu_cib_edit *edit)
{
    MU_XML_AUTO struct mu_doc *before = mu_xml_parse(mu_cib_edit_before(edit));

    return !before || !mu_digest_is_equal(mu_doc_digest(mu_doc_root(before)),
                                          mu_doc_digest(mu_doc_root(edit->doc)));
}
