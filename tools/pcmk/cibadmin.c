/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cibadmin: the CIB as XML, whole or in parts, read and changed. */

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/scan.h"
#include "base/text.h"
#include "cib/cib_schema.h"
#include "cib/hook.h"
#include "client/act_as.h"
#include "doc/doc_patch.h"
#include "doc/doc_path.h"
#include "model/cib_pacemaker3.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/cib_xml.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/pending.h"

enum { SCORE = 1000, FENCING_WAIT_MS = 7 * 24 * 3600 * 1000 };

/* In the order of enum mu_cib_request_kind. */
static const char request_letters[] = "CMRDPEBu";
static const char *const request_names[] = {"cib_create", "cib_modify",     "cib_replace",
                                            "cib_delete", "cib_apply_diff", "cib_erase",
                                            "cib_bump",   "cib_upgrade"};

struct call {
    int what; /* The letter of the command; 0: none given. */
    struct mu_cib_request request;
    const char *xml_text;
    const char *xml_file;
    const char *user;
    const char *access_form; /* Of --show-access, or null. */
    bool has_stdin;
    bool is_bare; /* --no-children */
    bool is_path; /* --node-path */
    bool is_dangerous;
    bool is_forced;
    bool is_local;
};

const struct option mu_pcmk_cibadmin_options[] = {
    {"query", no_argument, NULL, 'Q'},
    {"create", no_argument, NULL, 'C'},
    {"modify", no_argument, NULL, 'M'},
    {"replace", no_argument, NULL, 'R'},
    {"delete", no_argument, NULL, 'D'},
    {"delete-all", no_argument, NULL, 'd'},
    {"erase", no_argument, NULL, 'E'},
    {"patch", no_argument, NULL, 'P'},
    {"upgrade", no_argument, NULL, 'u'},
    {"bump", no_argument, NULL, 'B'},
    {"empty", optional_argument, NULL, 'a'},
    {"md5-sum", no_argument, NULL, '5'},
    {"md5-sum-versioned", no_argument, NULL, '6'},
    {"show-access", optional_argument, NULL, 'S'},
    {"node-path", no_argument, NULL, 'e'},
    {"scope", required_argument, NULL, 'o'},
    {"xml-text", required_argument, NULL, 'X'},
    {"xml-file", required_argument, NULL, 'x'},
    {"xml-pipe", no_argument, NULL, 'p'},
    {"xpath", required_argument, NULL, 'A'},
    {"no-children", no_argument, NULL, 'n'},
    {"allow-create", no_argument, NULL, 'c'},
    {"score", no_argument, NULL, SCORE},
    {"local", no_argument, NULL, 'l'},
    {"force", no_argument, NULL, 'f'},
    {"sync-call", no_argument, NULL, 's'},
    {"no-bcast", no_argument, NULL, 'b'},
    {"verbose", no_argument, NULL, 'V'},
    {"timeout", required_argument, NULL, 't'},
    {"node", required_argument, NULL, 'N'},
    {"host", required_argument, NULL, 'h'},
    {"user", required_argument, NULL, 'U'},
    {NULL, 0, NULL, 0},
};

/* The elements that are to be deleted. */
static int
deletion_targets_find(const struct mu_cib_edit *edit, const struct mu_cib_request *request,
                      struct mu_doc_path *ret_found)
{
    const struct mu_doc_element *top = NULL;

    if (request->is_xpath) {
        int error =
            mu_doc_path_find(edit->doc, request->scope, &edit->tool->arena, ret_found, NULL);

        ret_found->count =
            !error && ret_found->count > 0 && !request->is_multiple ? 1 : ret_found->count;
        return error;
    }
    if (request->input) {
        top = mu_cib_request_find_section(edit->doc, request->scope);
        top = mu_doc_is(mu_doc_root(request->input), "status")
                  ? top
                  : mu_cib_request_find_to_delete(top, mu_doc_root(request->input));
    }
    ret_found->items = mu_arena_new(&edit->tool->arena, const struct mu_doc_element *, 1);
    ret_found->items[0] = top;
    ret_found->count = top ? 1 : 0;
    return 0;
}

/* Deletes from the status of the cluster. False when the request is about the
 * configuration. */
static bool
status_delete(struct mu_tool *tool, const struct mu_cib_request *request, int *ret_code)
{
    struct mu_doc_path found = {.count = 0};
    const struct mu_doc_element *status;
    struct mu_cib_edit edit;
    bool is_status = mu_text_equal_or_null(request->scope, "status");

    if (!is_status && !request->is_xpath) {
        return false;
    }
    *ret_code = mu_pcmk_exit_of(mu_cib_edit_open(tool, true, &edit));
    if (*ret_code) {
        return true;
    }
    status = mu_cib_request_find_section(edit.doc, "status");
    if (deletion_targets_find(&edit, request, &found) == 0) {
        for (size_t i = 0; i < found.count && !*ret_code; i++) {
            const struct mu_doc_element *one = found.items[i];

            while (one && one != status) {
                one = mu_doc_parent(one);
            }
            if (one) {
                is_status = true;
                *ret_code = mu_pcmk_strike(tool, found.items[i]);
            }
        }
    }
    mu_cib_edit_close(&edit);
    return is_status;
}

/* Switches to another user, whose permissions the cluster then applies. */
static int
user_become(const char *name)
{
    int error = mu_act_as_switch_user(name);

    if (error == -ENOENT) {
        (void)fprintf(stderr, "cibadmin: user \"%s\" not found\n", name);
        return MU_PCMK_NO_USER;
    }
    if (error) {
        (void)fprintf(stderr,
                      "cibadmin: cannot act as user \"%s\": %s; --user "
                      "requires root\n",
                      name, strerror(-error));
        return MU_PCMK_NO_RIGHT;
    }
    return MU_PCMK_OK;
}

static int
usage(const char *problem)
{
    (void)fprintf(stderr, "cibadmin: %s; see: cibadmin --help\n", problem);
    return MU_PCMK_USAGE;
}

/* Pacemaker 3 names the program in these messages. */
static void
error_print(const char *message)
{
    (void)fprintf(stderr, "%s%s\n", mu_pcmk_dialect_choose("", "cibadmin: "), message);
}

/* All nodes have the same CIB, so --node, --host and --sync-call change
 * nothing. */
static void
option_take(struct mu_tool *tool, struct call *call, int letter)
{
    int64_t ms = 0;

    switch (letter) {
    case 'o':
    case 'A':
        call->request.scope = optarg;
        call->request.is_xpath |= letter == 'A';
        break;
    case 'X':
        call->xml_text = optarg;
        break;
    case 'x':
        call->xml_file = optarg;
        break;
    case 'U':
        call->user = optarg;
        break;
    case 'S':
        call->access_form = optarg ? optarg : "auto";
        break;
    case SCORE: /* As in Pacemaker 3.0, NAME++ is expanded without this option too. */
        break;
    case 't':
        if (mu_text_parse_user_duration(optarg, &ms) == 0 && ms > 0) {
            tool->timeout_ms = ms;
        }
        break;
    default:
        call->has_stdin |= letter == 'p';
        call->is_local |= letter == 'l';
        call->is_bare |= letter == 'n';
        call->is_path |= letter == 'e';
        call->is_forced |= letter == 'f';
        call->is_dangerous |= strchr("dEu", letter) || (letter == 'b' && tool->file);
        call->request.allows_create |= letter == 'c';
        call->request.is_multiple |= letter == 'd';
        if (strchr("QCMRDdEPuB56", letter)) {
            call->what = letter == 'd' ? 'D' : letter;
        }
        break;
    }
}

static int
options_parse(struct mu_tool *tool, int argc, char **argv, struct call *call)
{
    int letter;

    while ((letter = getopt_long(argc, argv, "QCMRDdEPuBa56S::eo:X:x:pA:nclfsbVt:N:h:U:",
                                 mu_pcmk_cibadmin_options, NULL)) != -1) {
        const char *removed = letter == 'h' ? "host" : letter == 'b' ? "no-bcast" : NULL;

        if (letter == '?') {
            return usage("unknown option or missing option value");
        }
        if (removed && mu_pcmk_dialect_refuses_option(tool->program, removed)) {
            return usage(mu_text_make(&tool->arena, MU_PCMK_DIALECT_REFUSAL, removed));
        }
        if (letter == 'a') {
            call->what = letter;
            call->xml_text = mu_pcmk_is_v3() ? mu_pcmk_optional_value(argc, argv)
                             : optarg        ? optarg
                                             : argv[optind];
            return MU_PCMK_OK;
        }
        option_take(tool, call, letter);
    }
    if (optind < argc) {
        return usage(mu_text_make(&tool->arena, "unexpected argument \"%s\"", argv[optind]));
    }
    if (call->what == 0) {
        return usage("a command is required, such as --query or --modify");
    }
    if (call->access_form && !mu_names_is_among(call->access_form, "auto namespace text color")) {
        return usage("invalid value for --show-access: expected auto, color, "
                     "text or namespace");
    }
    if (call->is_dangerous && !call->is_forced) {
        error_print("The supplied command is considered dangerous.  To prevent "
                    "accidental destruction of the cluster, the --force flag is "
                    "required in order to proceed.");
        return MU_PCMK_UNSAFE;
    }
    return MU_PCMK_OK;
}

static int
call_failure_report(const struct mu_tool *tool, const char *operation,
                    struct mu_pcmk_outcome outcome)
{
    if (outcome.reason && outcome.is_unopened) {
        (void)fprintf(stderr,
                      "Could not connect to the CIB: %s\n"
                      "%sInit failed, could not perform requested operations%s%s\n",
                      outcome.reason, mu_pcmk_dialect_choose("", "cibadmin: "),
                      mu_pcmk_dialect_choose("", ": "), mu_pcmk_dialect_choose("", outcome.reason));
    } else if (outcome.reason) {
        (void)fprintf(stderr, "Call %s%sfailed: %s\n", tool->file ? "" : operation,
                      tool->file ? "" : " ", outcome.reason);
    }
    return outcome.code;
}

/* Returns a document with copies of the matches; several share an
 * <xpath-query>. */
static struct mu_doc *
query_result_make(const struct mu_doc_path *found, bool is_bare)
{
    struct mu_doc *answer = mu_doc_new("xpath-query");
    struct mu_doc_element *root = mu_doc_edit(answer, mu_doc_root(answer));

    for (size_t i = 0; i < found->count; i++) {
        struct mu_doc_element *copy = mu_doc_make_copy(answer, found->items[i]);

        while (is_bare && mu_doc_first_node(copy)) {
            mu_doc_remove(mu_doc_first_node(copy));
        }
        if (found->count == 1) {
            mu_doc_set_root(answer, copy);
        } else {
            mu_doc_append(root, copy);
        }
    }
    return answer;
}

static int
query_result_print(struct mu_tool *tool, const struct call *call, const struct mu_doc_path *found)
{
    MU_XML_AUTO struct mu_doc *answer = NULL;
    int code = MU_PCMK_OK;

    if (call->is_path) {
        for (size_t i = 0; i < found->count; i++) {
            const char *line = call->request.is_xpath && !call->is_bare
                                   ? mu_doc_patch_element_xpath(&tool->arena, found->items[i])
                                   : mu_doc_get(found->items[i], "id");

            if (line) {
                mu_output_line(line);
            }
        }
        return MU_PCMK_OK;
    }
    answer = query_result_make(found, call->is_bare);
    if (call->access_form) {
        code = mu_pcmk_xml_show_access(tool, answer, call->user, call->access_form);
    } else {
        mu_pcmk_xml_print(tool, mu_doc_root(answer));
    }
    return code;
}

static int
query(struct mu_tool *tool, const struct call *call)
{
    const struct mu_doc_element *section;
    struct mu_doc_path found = {.items = &section};
    struct mu_errbuf err = {0};
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, true, &edit);

    if (code) {
        struct mu_pcmk_outcome outcome = mu_pcmk_xml_outcome_from_code(code);

        outcome.is_unopened = code != MU_CIB_FILE_DENIED;
        return call_failure_report(tool, "cib_query", outcome);
    }
    mu_pcmk_pending_record(&tool->arena, edit.doc);
    if (!call->request.is_xpath) {
        section = mu_cib_request_find_section(edit.doc, call->request.scope);
        found.count = section ? 1 : 0;
    } else if (mu_doc_path_find(edit.doc, call->request.scope, &tool->arena, &found, &err) &&
               !tool->file) {
        code = usage(err.text);
    }
    if (!code) {
        code = found.count > 0
                   ? query_result_print(tool, call, &found)
                   : call_failure_report(tool, "cib_query", mu_pcmk_xml_outcome_from_errno(-ENXIO));
    }
    return code;
}

static void
failed_update_print(struct mu_tool *tool, const struct mu_doc_element *failed, const char *reason)
{
    MU_XML_AUTO struct mu_doc *doc = mu_doc_new("failed");
    struct mu_doc_element *update =
        mu_xml_add(mu_doc_edit(doc, mu_doc_root(doc)), "failed_update",
                   MU_XML_PAIRS("id", mu_doc_get(failed, "id"),
                                mu_pcmk_dialect_choose("object_type", "object-type"),
                                mu_doc_name(failed), "operation", "cib_create", "reason", reason));

    mu_doc_append(update, mu_doc_make_copy(doc, failed));
    mu_pcmk_xml_print(tool, mu_doc_root(doc));
}

/* Says why an upgrade of a file ended one step early. */
static void
upgrade_stop_report(struct mu_tool *tool)
{
    MU_XML_AUTO struct mu_doc *doc = NULL;

    if (!mu_cib_file_load(tool, &doc) && mu_cib_schema_doc_version(doc) == MU_CIB_SCHEMA_3_10) {
        (void)fputs("cibadmin: the upgrade stopped at pacemaker-3.10, because pacemaker-4.0 would "
                    "lose settings; remove those that muster-pacemaker(7) lists for --upgrade\n",
                    stderr);
    }
}

/* The handler of DRBD 8 creates its constraint, and that of DRBD 9 sends a patch. */
static bool
is_drbd_fence(const struct call *call)
{
    const struct mu_doc_element *top =
        strchr("CP", call->what) && call->request.input ? mu_doc_root(call->request.input) : NULL;

    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        if (mu_scan_has_prefix(mu_doc_get_or(one, "id", ""), MU_HOOK_DRBD_FENCE_PREFIX)) {
            return true;
        }
    }
    return false;
}

static int
change(struct mu_tool *tool, struct call *call)
{
    struct mu_cib_request *request = &call->request;
    struct mu_pcmk_outcome outcome;
    int code = MU_PCMK_OK;

    request->kind =
        (enum mu_cib_request_kind)(strchr(request_letters, call->what) - request_letters);
    if (!tool->file && call->is_local && !mu_pcmk_is_v3()) {
        return usage("--local cannot be used for a change, because all nodes have "
                     "the same configuration");
    }
    if (!tool->file && call->what == 'u') {
        (void)puts("Upgrade unnecessary: Schema is already the latest available");
    }
    /* No node can have an older configuration, so there is nothing to bump. */
    if (!tool->file &&
        (strchr("uB", call->what) || (call->what == 'D' && status_delete(tool, request, &code)))) {
        return code;
    }
    /* DRBD calls its handler only once, and a refusal would leave its writes frozen. */
    if (!tool->file && is_drbd_fence(call)) {
        mu_snapshot_await_fencing(tool, FENCING_WAIT_MS);
    }
    outcome = mu_pcmk_xml_apply_request(tool, request);
    code = call_failure_report(tool, request_names[request->kind], outcome);
    if (!code && call->what == 'u' && mu_pcmk_is_v3()) {
        upgrade_stop_report(tool);
    }
    if (request->subject && outcome.reason && !call->is_path) {
        failed_update_print(tool, request->subject, outcome.reason);
    }
    return code;
}

static int
digest_print(struct mu_tool *tool, const struct call *call)
{
    const struct mu_doc *input = call->request.input;
    const char *feature_set = NULL;

    if (!input) {
        error_print("Please supply XML to process with -X, -x or -p");
        return MU_PCMK_USAGE;
    }
    if (call->what == '6' && mu_pcmk_is_v3()) {
        feature_set = MU_CIB_PACEMAKER3_FEATURE_SET;
    } else if (call->what == '6') {
        feature_set = mu_doc_get(mu_doc_root(input), "crm_feature_set");
        (void)fprintf(
            stderr, "Versioned (%s) digest: ",
            mu_text_clean(&tool->arena, feature_set ? feature_set : "(null)", MU_TEXT_LINE));
    } else {
        (void)fputs("Digest: ", stderr);
    }
    (void)puts(mu_pcmk_xml_digest(tool, input, feature_set));
    return MU_PCMK_OK;
}

static int
empty_cib_print(struct mu_tool *tool, const char *schema)
{
    MU_XML_AUTO struct mu_doc *doc = mu_pcmk_xml_make_empty_cib(1);

    if (schema) {
        mu_doc_set(mu_doc_edit(doc, mu_doc_root(doc)), "validate-with", schema);
    }
    mu_pcmk_xml_print(tool, mu_doc_root(doc));
    return MU_PCMK_OK;
}

/* With --show-access, --user names whose access is shown, not who asks. */
static int
user_option_apply(const struct mu_tool *tool, const struct call *call)
{
    if (call->access_form && !call->user) {
        error_print("The supplied command requires -U user specified.");
        return MU_PCMK_USAGE;
    }
    if (call->access_form && !tool->file) {
        return usage("--show-access works only on a file; for a cluster, run "
                     "\"muster configure access\"");
    }
    if (call->access_form || !call->user) {
        return MU_PCMK_OK;
    }
    if (!tool->file) {
        return user_become(call->user);
    }
    return setenv("CIB_user", call->user, 1) ? MU_PCMK_ERROR : MU_PCMK_OK;
}

int
mu_pcmk_cibadmin_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.what = 0};
    struct mu_doc *input = NULL;
    int code = options_parse(tool, argc, argv, &call);

    if (code || call.what == 'a') {
        return code ? code : empty_cib_print(tool, call.xml_text);
    }
    if (call.xml_file || call.xml_text || call.has_stdin) {
        input = mu_pcmk_xml_read(tool, call.xml_file ? NULL : call.xml_text,
                                 call.xml_file ? call.xml_file : "-");
        if (!input) {
            (void)fprintf(stderr, "Couldn't parse input from %s.\n",
                          call.xml_file   ? call.xml_file
                          : call.xml_text ? "input string"
                                          : "STDIN");
            return MU_PCMK_INVALID;
        }
    }
    call.request.input = input;
    code = user_option_apply(tool, &call);
    if (!code) {
        code = call.what == 'Q'          ? query(tool, &call)
               : strchr("56", call.what) ? digest_print(tool, &call)
                                         : change(tool, &call);
    }
    mu_doc_free(input);
    return code;
}
