/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Configure: the crm language and XML on the configuration of the cluster or
 * of a file. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/index.h"
#include "base/text.h"
#include "crm/apply.h"
#include "crm/crm.h"
#include "crm/lease_check.h"
#include "crm/lexer.h"
#include "model/lease.h"
#include "model/names.h"
#include "show/diagnostic.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/review.h"
#include "tools/common/config/initial_defaults.h"
#include "tools/common/config/cib_facts.h"
#include "tools/common/config/validate.h"
#include "tools/common/config/xml.h"
#include "tools/common/host/accounts.h"
#include "tools/common/host/local_settings.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/declare.h"
#include "tools/muster/configure/xml_merge.h"
#include "whatif/rooms.h"

struct typed {
    const char *keyword;
    const char *name;  /* The word behind it, or null. */
    const char *thing; /* Where the text is from; null: the command line. */
    const char *text;
    const char *removed; /* The arguments of delete or rename, or null. */
    bool is_changed; /* Set only for a JSON result. */
};

static void
nodes_index(const struct mu_doc *doc, struct mu_index *names)
{
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc)) {
        if (mu_doc_is(one, "node") && mu_doc_get(one, "uname")) {
            (void)mu_index_add(names, mu_doc_get(one, "uname"), 0);
        }
    }
}

/* A cluster knows all its nodes: another one is that of somebody else's text,
 * or not there yet. */
static void
warn_of_nodes(const struct mu_cib_edit *edit)
{
    struct mu_index names;
    struct mu_doc *before;

    if (edit->tool->file ||
        mu_doc_parse(mu_cib_edit_before(edit), &before, NULL)) {
        return;
    }
    mu_index_init(&names, &edit->tool->arena);
    nodes_index(before, &names);
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(edit->doc)) {
        const char *name =
            mu_doc_is(one, "node") ? mu_doc_get(one, "uname") : NULL;

        if (name && !mu_doc_attribute_equals(one, "type", "remote") && mu_index_add(&names, name, 0)) {
            mu_tool_warn(edit->tool,
                         "node \"%s\" is not a member of this cluster; the "
                         "settings for this node name have no effect until "
                         "such a node joins",
                         name);
        }
    }
    mu_doc_free(before); /* Which holds the names. */
}

/* Judges what a statement has described, while the person is there to mend it.
 * An agent that is not on this node may be on others. */
static int
verify_typed(struct mu_cib_edit *edit, const struct typed *typed)
{
    struct mu_tool *tool = edit->tool;
    enum mu_kind kind = mu_kinds_by_keyword(typed->keyword);
    struct mu_agent_rules rules = {.arena = &tool->arena};
    const char *name =
        mu_kinds_is_options(kind) ? mu_apply_default_id(kind) : typed->name;
    struct mu_validate_options options = {
        .may_lack_nodes = tool->is_partial,
        .name = name, .may_lack_agents = true, .roles = mu_validate_role_check_mode(tool)};
    struct mu_report report;
    bool is_wrong;

    if (kind == MU_KIND_NODE) {
        warn_of_nodes(edit);
    }
    if (name && (strcmp(typed->keyword, "monitor") == 0 ||
                 strcmp(typed->keyword, "set") == 0)) {
        /* Behind the name: ":ROLE", or ".PARAMETER". */
        mu_muster_configure_warn_of(
            edit, mu_arena_strndup(&tool->arena, name, strcspn(name, ":.")));
    }
    /* The first argument of these statements is not the object's name. */
    if (kind == MU_KIND_FENCING || strcmp(typed->keyword, "xml") == 0) {
        mu_muster_configure_warn_of(edit, NULL);
        return MU_TOOL_OK;
    }
    if (kind == MU_KIND_NONE || kind == MU_KIND_NODE || !name) {
        return MU_TOOL_OK;
    }
    if (mu_review_check_values(edit)) {
        return MU_TOOL_FAILED; /* Here, because --force does not override it. */
    }
    mu_accounts_warn_new(tool, mu_cib_edit_before(edit), edit->doc);
    is_wrong =
        mu_validate_config(&rules, edit->doc, &options, &report) != 0 && !tool->is_forced;
    for (size_t i = 0; i < report.count; i++) {
        const struct mu_diagnostic *one = &report.items[i];

        mu_diagnostic_add(tool, one);
        if (one->severity != MU_SEVERITY_ERROR || !is_wrong) {
            mu_tool_warn(tool, "%s", one->message);
        } else {
            (void)mu_tool_fail(tool,
                               "%s; nothing was changed (use --force to "
                               "override)",
                               one->message);
        }
    }
    if (is_wrong && kind == MU_KIND_PRIMITIVE) {
        mu_tool_say(tool,
                    "to list an agent's parameters, run \"%s ra info "
                    "AGENT\"",
                    tool->program);
    }
    return is_wrong ? MU_TOOL_FAILED : MU_TOOL_OK;
}

static int
change_typed(struct mu_cib_edit *edit, void *context)
{
    struct typed *typed = context;
    struct mu_crm_options options = {.mode = MU_CRM_TYPED,
                                     .providers = mu_agents_find_providers,
                                     .context = &edit->tool->arena,
                                     .is_forced = edit->tool->is_forced};
    int code = mu_muster_configure_apply(edit, typed->thing, typed->text,
                                         strlen(typed->text), &options);

    edit->is_whole = strcmp(typed->keyword, "erase") == 0;
    edit->review.objects = typed->removed;
    if (!code && mu_names_is_among(typed->keyword, "delete rm rename erase modgroup")) {
        edit->review.entrance = MU_ENTRANCE_REMOVAL;
        code = mu_declare_mark_removal(edit);
    }
    code = code ? code : verify_typed(edit, typed);
    typed->is_changed = edit->tool->is_json && mu_cib_edit_has_changed(edit);
    return code;
}

static int
run_statement(struct mu_tool *tool, int argc, char **argv)
{
    struct typed typed = {0};
    int code;

    if (argc == 0) {
        return mu_tool_usage(tool, "missing argument: a statement, such as "
                                   "\"primitive ip IPaddr2 params "
                                   "ip=192.0.2.10\"");
    }
    typed.keyword = argv[0];
    typed.name = argc > 1 ? argv[1] : NULL;
    typed.text = mu_lexer_join(
        &tool->arena, (const char *const *)(uintptr_t)argv, (size_t)argc);
    if (argc > 1 && mu_tool_is_one_of(typed.keyword, "delete rename")) {
        typed.removed = typed.text + strlen(typed.keyword) + 1;
    }
    code = mu_cib_edit_run(tool, change_typed, &typed);
    if (!code) {
        mu_result_set_changed(tool, typed.is_changed);
    }
    return code;
}

int
mu_muster_configure_run(struct mu_tool *tool, int argc, char **argv)
{
    if (argc > 1 && !tool->file &&
        (strcmp(argv[0], "delete") == 0 || strcmp(argv[0], "rename") == 0)) {
        return mu_muster_delete_run(tool, argc, argv, run_statement);
    }
    return run_statement(tool, argc, argv);
}

int
mu_muster_configure_show(struct mu_tool *tool, int argc, char **argv)
{
    const char *const *words = (const char *const *)(uintptr_t)argv;
    bool has_word = argc > 0 && strcmp(argv[0], "xml") == 0;
    bool is_xml =
        has_word || (tool->output && strcmp(tool->output, "xml") == 0);
    struct mu_text_buffer text;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, false, &edit);

    if (code) {
        return code;
    }
    words += has_word ? 1 : 0;
    argc -= has_word ? 1 : 0;
    mu_text_buffer_init(&text, &tool->arena);
    if (is_xml && argc == 0) {
        mu_doc_write_file(edit.doc, &text);
    } else {
        code = mu_muster_configure_print(
            tool, edit.doc, is_xml,
            &(struct mu_crm_selection){.words = argc > 0 ? words : NULL,
                                       .count = (size_t)argc},
            &text);
    }
    if (!code &&
        !mu_tool_answer(
            tool, json_pack("{s:s, s:s?}", is_xml ? "xml" : "crm",
                            text.data ? text.data : "", "revision", edit.base))) {
        mu_output_xml(text.data); /* The language takes it as well. */
    }
    return code;
}

int
mu_muster_input_read(struct mu_tool *tool, const char *path, struct mu_muster_input *input)
{
    input->thing = mu_diagnostic_name_input(path);
    return mu_tool_read_text(tool, path, &input->text, &input->size);
}

int
mu_muster_input_put(struct mu_cib_edit *edit, void *context)
{
    struct mu_muster_input *load = context;
    int code = mu_muster_configure_put(edit, load->thing, load->text, load->size, load->mode);

    load->is_changed = !code && edit->tool->is_json && mu_cib_edit_has_changed(edit);
    return code;
}

int
mu_muster_input_commit(struct mu_tool *tool, struct mu_muster_input *input)
{
    int code = mu_cib_edit_run(tool, mu_muster_input_put, input);

    if (!code) {
        mu_result_set_changed(tool, input->is_changed);
    }
    return code;
}

int
mu_muster_configure_load(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_muster_input load = {.mode = "update"};
    int code;

    /* Whether the text is XML shows in the text itself. */
    if (argc > 0 && strcmp(argv[0], "xml") == 0) {
        argc--;
        argv++;
    }
    if (argc == 2) {
        load.mode = argv[0];
        argc--;
        argv++;
    }
    if (argc != 1 || !mu_tool_is_one_of(load.mode, "replace update push")) {
        return mu_tool_usage(tool,
                             "invalid arguments: expected replace, update or "
                             "push, followed by a file name or \"-\" for "
                             "standard input");
    }
    code = mu_muster_input_read(tool, argv[0], &load);
    return code ? code : mu_muster_input_commit(tool, &load);
}

int
mu_muster_configure_save(struct mu_tool *tool, int argc, char **argv)
{
    bool is_xml = argc > 0 && strcmp(argv[0], "xml") == 0;
    struct mu_text_buffer text;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code;

    argc -= is_xml ? 1 : 0;
    argv += is_xml ? 1 : 0;
    if (argc < 1) {
        return mu_error_missing_argument(tool, "FILE");
    }
    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    if (is_xml) {
        mu_doc_write_file(edit.doc, &text);
    } else {
        code = mu_muster_configure_print(
            tool, edit.doc, false,
            &(struct mu_crm_selection){
                .words = argc > 1 ? (const char *const *)(uintptr_t)argv : NULL,
                .count = (size_t)(argc - 1)},
            &text);
    }
    if (code) {
        return code;
    }
    if (strcmp(argv[argc - 1], "-") == 0) {
        return mu_json_result_print_text(tool, is_xml ? "xml" : "crm", text.data);
    }
    return mu_tool_save(tool, argv[argc - 1], text.data ? text.data : "", text.length);
}

/* Tells whether a text of the crm language holds comments at most. */
static bool
says_nothing(const char *text, size_t size)
{
    bool is_comment = false;

    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\n') {
            is_comment = false;
        } else if (text[i] == '#') {
            is_comment = true;
        } else if (!is_comment && !strchr(" \t\r", text[i])) {
            return false;
        }
    }
    return true;
}

/* Opens what is in a file: a CIB, or a configuration in the language of crm. */
static int
file_open(struct mu_tool *tool, char *path, struct mu_cib_edit *edit)
{
    const struct mu_crm_options options = {.mode = MU_CRM_REPLACE};
    struct mu_report report;
    struct mu_errbuf err = {0};
    size_t size;
    char *text;
    int code = mu_tool_read_text(tool, path, &text, &size);

    tool->file = path;
    if (code || text[strspn(text, " \t\r\n")] == '<' || says_nothing(text, size)) {
        return code ? code : mu_cib_edit_open(tool, false, edit);
    }
    *edit = (struct mu_cib_edit){.tool = tool};
    if (mu_doc_parse(mu_tool_span(mu_cib_edit_empty, strlen(mu_cib_edit_empty)), &edit->doc,
                     &err)) {
        return mu_tool_fail_errbuf(tool, path, &err);
    }
    mu_report_init(&report, &tool->arena);
    code = mu_crm_apply(edit->doc, mu_tool_span(text, size), &options, &report);
    mu_diagnostic_report(tool, path, text, &report, code != 0);
    if (code) {
        mu_cib_edit_close(edit);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

static bool
has_remote_node(struct mu_tool *tool, const struct mu_doc *doc)
{
    const struct mu_config *config = NULL;
    bool is_so = false;

    if (mu_config_read(&tool->arena, doc, MU_CONFIG_LENIENT, &config, NULL)) {
        return false;
    }
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        is_so |= config->nodes[i].connection != MU_CONFIG_NONE;
    }
    return is_so;
}

/* What can be read may still not work, or not do what was meant. */
static int
verify_language(struct mu_tool *tool, const struct mu_doc *doc)
{
    struct mu_agent_rules rules = {.arena = &tool->arena};
    struct mu_validate_options options = {
        .may_lack_nodes = tool->is_partial,
        .may_lack_agents = has_remote_node(tool, doc)};
    struct mu_report report;
    int error = mu_validate_config(&rules, doc, &options, &report);

    mu_accounts_check(tool, doc, &report);
    for (size_t i = 0; i < report.count; i++) {
        if (report.items[i].severity == MU_SEVERITY_NOTICE) {
            report.items[i].severity = MU_SEVERITY_WARNING; /* The released JSON has no "info". */
        }
    }
    (void)mu_tool_answer(
        tool, json_pack("{s:o}", "findings",
                        mu_diagnostic_list_to_json(report.items, report.count, MU_DIAGNOSTIC_INPUT)));
    for (size_t i = 0; i < report.count && !tool->is_json; i++) {
        const struct mu_diagnostic *one = &report.items[i];

        if (one->severity == MU_SEVERITY_ERROR) {
            (void)mu_tool_fail(tool, "error: %s", one->message);
        } else {
            mu_tool_warn(tool, "%s", one->message);
        }
    }
    if (error) {
        return MU_TOOL_FAILED;
    }
    return report.warnings_count > 0 ? MU_TOOL_WARNED : MU_TOOL_OK;
}

int
mu_muster_configure_verify(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_cib_edit edit;
    int code;

    if (argc > 1) {
        return mu_error_unexpected_argument(tool, argv[1]);
    }
    code = argc == 1 ? file_open(tool, argv[0], &edit)
                     : mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    if (argc == 0) {
        mu_cib_edit_prune(&edit);
    }
    code = mu_cib_edit_validate(
        tool, tool->file ? tool->file : "the configuration", edit.doc);
    if (!code) {
        code = verify_language(tool, edit.doc);
    }
    mu_cib_edit_close(&edit);
    if (!code) {
        mu_tool_say(tool, "the configuration is valid");
    }
    return code;
}

/* A text that holds something, but nothing that runs, may be a part of what was
 * to be saved. */
static void
warn_of_loss(const struct mu_cib_edit *edit, const char *thing)
{
    MU_XML_AUTO struct mu_doc *before = NULL;

    if (mu_xml_search(mu_doc_root(edit->doc), "primitive", NULL, NULL) ||
        mu_doc_parse(mu_cib_edit_before(edit), &before, NULL)) {
        return;
    }
    if (mu_xml_search(mu_doc_root(before), "primitive", NULL, NULL)) {
        mu_tool_warn(edit->tool, "%s%sthis removes all existing resources",
                     thing, *thing ? ": " : "");
    }
}

int
mu_muster_configure_put(struct mu_cib_edit *edit, const char *thing,
                        const char *text, size_t size, const char *mode)
{
    struct mu_crm_options options = {.mode = MU_CRM_UPDATE,
                                     .providers = mu_agents_find_providers,
                                     .context = &edit->tool->arena,
                                     .is_forced = true};
    bool is_apply = mu_tool_is_one_of(mode, "apply apply-update");
    bool is_whole = !mu_tool_is_one_of(mode, "update apply-update");
    enum mu_preserve_mode preserve = is_whole ? MU_PRESERVE_REPLACE : MU_PRESERVE_UPDATE;
    size_t blank = 0;
    int code;

    if (is_apply) {
        mode = is_whole ? "push" : "update";
        preserve = MU_PRESERVE_APPLY;
    } else if (is_whole) {
        mu_declare_reset_node_overrides(edit, mu_tool_span(text, size));
    }
    while (blank < size && strchr(" \t\r\n", text[blank])) {
        blank++;
    }
    /* "<<<<<<<" is what a merge has left, not XML. */
    if (blank < size && text[blank] == '<' &&
        (blank + 1 == size || text[blank + 1] != '<')) {
        /* The output of cibadmin contains properties that the cluster does not store. */
        if (edit->cluster_name &&
            strstr(mu_arena_strndup(&edit->tool->arena, text, size), MU_CIB_FACTS_VERSION)) {
            mu_cib_facts_add(edit, edit->cluster_name);
        }
        code = mu_xml_merge(edit, thing, text, size, mode);
        mu_cib_facts_remove(edit);
    } else if (is_whole && !edit->tool->is_forced &&
               says_nothing(text, size)) {
        return mu_tool_fail(
            edit->tool,
            "%s is empty, and loading it would erase the configuration; "
            "nothing was changed; to erase the configuration on purpose, run "
            "\"muster configure erase\"",
            *thing ? thing : "the text");
    } else {
        options.mode = strcmp(mode, "replace") == 0 ? MU_CRM_REPLACE
                       : strcmp(mode, "push") == 0  ? MU_CRM_PUSH
                                                    : MU_CRM_UPDATE;
        code = mu_muster_configure_apply(edit, thing, text, size, &options);
    }
    if (!code && strcmp(mode, "push") == 0 && (is_apply || edit->base)) {
        mu_cib_edit_keep_nodes(edit);
    }
    if (!code) {
        code = mu_declare_preserve_on_load(edit, mu_tool_span(text, size), preserve, is_whole);
    }
    if (!code) {
        mu_muster_configure_warn(edit);
        warn_of_loss(edit, thing);
    }
    edit->review.entrance = MU_ENTRANCE_FILE;
    return code;
}

void
mu_muster_configure_warn_of(const struct mu_cib_edit *edit, const char *name)
{
    MU_XML_AUTO struct mu_doc *before = mu_xml_parse(mu_cib_edit_before(edit));
    struct mu_tool *tool = edit->tool;

    if (mu_validate_warn_new(tool, name, before, edit->doc) && name && !tool->is_dry_run &&
        !tool->draft) {
        mu_diagnostic_note(tool, mu_text_make(&tool->arena,
                                              "the change of \"%s\" is stored despite the warning; "
                                              "to correct it, run \"muster configure edit %s\"",
                                              name, name));
    }
    mu_accounts_warn_new(tool, mu_cib_edit_before(edit), edit->doc);
}

void
mu_muster_configure_warn(const struct mu_cib_edit *edit)
{
    mu_muster_configure_warn_of(edit, NULL);
    warn_of_nodes(edit);
}

static struct mu_lease_policy
read_policy(struct mu_arena *arena, const struct mu_doc *doc)
{
    const struct mu_config *config;

    return mu_config_read(arena, doc, MU_CONFIG_LENIENT, &config, NULL)
               ? (struct mu_lease_policy){0}
               : mu_lease_read_policy(arena, config, mu_tool_now_ms());
}

/* Refuses a new witness that is a node, because it would disarm all nodes. A file can belong to
 * another cluster. */
static int
witness_guard(const struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    struct mu_ringconf conf;
    struct mu_report report;
    struct mu_doc *before;
    const char *witness;
    bool is_old = false;

    if ((tool->file && !tool->shadow) ||
        !(witness = read_policy(&tool->arena, edit->doc).witness) ||
        !mu_local_settings_read_corosync(tool, &conf)) {
        return MU_TOOL_OK;
    }
    mu_report_init(&report, &tool->arena);
    mu_lease_check_witness(&conf, witness, &report);
    if (report.count == 0) {
        return MU_TOOL_OK;
    }
    if (!mu_doc_parse(mu_cib_edit_before(edit), &before, NULL)) {
        is_old = mu_text_equal_or_null(read_policy(&tool->arena, before).witness, witness);
        mu_doc_free(before);
    }
    return is_old ? MU_TOOL_OK : mu_tool_fail(tool, "%s", report.items[0].message);
}

/* With a quorum device, the user expects either half to survive. */
static void
warn_of_missing_arbiter(const struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    const struct mu_lease_policy policy = read_policy(&tool->arena, edit->doc);
    const char *missing = mu_rooms_list_missing_requirements(&tool->arena, &policy, true);
    struct mu_ringconf conf;

    if (policy.is_on && missing && (!tool->file || tool->shadow) &&
        mu_local_settings_read_corosync(tool, &conf) && conf.has_device &&
        mu_rooms_can_split_evenly(conf.nodes_count)) {
        mu_tool_warn(tool,
                     "the loss of half of the nodes can reset the other half; missing: %s; see "
                     "TWO ROOMS in muster-setup(7)",
                     missing);
    }
}

int
mu_muster_configure_apply(struct mu_cib_edit *edit, const char *thing,
                          const char *text, size_t size,
                          const struct mu_crm_options *options)
{
    struct mu_tool *tool = edit->tool;
    struct mu_report report;
    int error;

    mu_report_init(&report, &tool->arena);
    error = mu_crm_apply(edit->doc, mu_tool_span(text, size), options, &report);
    mu_diagnostic_report(tool, thing, text, &report, error != 0);
    if (error) {
        return MU_TOOL_FAILED;
    }
    mu_initial_defaults_add(edit, options->mode == MU_CRM_REPLACE ||
                                options->mode == MU_CRM_PUSH);
    /* Most statements need not pay for reading the configuration. */
    if (!strstr(mu_arena_strndup(&tool->arena, text, size), "self-fencing")) {
        return MU_TOOL_OK;
    }
    warn_of_missing_arbiter(edit);
    return witness_guard(edit);
}

int
mu_muster_configure_print(struct mu_tool *tool, const struct mu_doc *doc,
                          bool is_xml, const struct mu_crm_selection *selection,
                          struct mu_text_buffer *text)
{
    struct mu_crm_print_options options = {
        .detail = is_xml          ? MU_CRM_XML
                  : tool->is_full ? MU_CRM_FULL
                                  : MU_CRM_BRIEF,
        .is_unsorted = tool->is_unsorted,
    };
    struct mu_crm_selection wanted = *selection;
    struct mu_report report;
    int error;
    int code = mu_muster_draft_expand(tool, &wanted.words, &wanted.count);

    if (code) {
        return code;
    }
    mu_report_init(&report, &tool->arena);
    error = mu_crm_print(doc, &wanted, &options, &report, text);
    mu_diagnostic_report(tool, NULL, "", &report, error != 0);
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}
