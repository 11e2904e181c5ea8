/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_attribute, and crm_master and crm_standby, which are short forms of it.
 */

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/text.h"
#include "cib/cib_update.h"
#include "model/names.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/daemon.h"
#include "tools/pcmk/pairs.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/transient.h"

enum { LIST_OPTIONS = 1000, ALL, SCORE, SOFTWARE_ERROR = 70 };

#define FAILED "Error performing operation: "

const struct option mu_pcmk_attribute_options[] = {
    {"name", required_argument, NULL, 'n'},
    {"id", required_argument, NULL, 'i'},
    {"pattern", required_argument, NULL, 'P'},
    {"promotion", optional_argument, NULL, 'p'},
    {"set-name", required_argument, NULL, 's'},
    {"query", no_argument, NULL, 'G'},
    {"update", required_argument, NULL, 'v'},
    {"delete", no_argument, NULL, 'D'},
    {"list-options", required_argument, NULL, LIST_OPTIONS},
    {"all", no_argument, NULL, ALL},
    {"default", required_argument, NULL, 'd'},
    {"lifetime", required_argument, NULL, 'l'},
    {"node", required_argument, NULL, 'N'},
    {"type", required_argument, NULL, 't'},
    {"utilization", no_argument, NULL, 'z'},
    /* Increments are always expanded, and a change always waits for the whole cluster. */
    {"score", no_argument, NULL, SCORE},
    {"wait", required_argument, NULL, 'W'},
    {"resource", required_argument, NULL, 'r'}, /* crm_master only. */
    {"quiet", no_argument, NULL, 'q'},
    MU_PCMK_RESULT_OPTIONS,
    /* Deprecated spellings. */
    {"quiet", no_argument, NULL, 'Q'},
    {"attr-id", required_argument, NULL, 'i'},
    {"attr-name", required_argument, NULL, 'n'},
    {"attribute-name", required_argument, NULL, 'n'},
    {"attr-value", required_argument, NULL, 'v'},
    {"attribute-value", required_argument, NULL, 'v'},
    {"get-value", no_argument, NULL, 'G'},
    {"delete-attr", no_argument, NULL, 'D'},
    {"node-uname", required_argument, NULL, 'U'},
    {"uname", required_argument, NULL, 'U'},
    {NULL, 0, NULL, 0},
};

struct call {
    struct mu_tool *tool;
    struct mu_pcmk_pairs pairs;
    int command; /* G, v or D. */
    const char *value;
    const char *fallback; /* --default */
    const char *node;
    const char *type; /* The last of --type and --lifetime, or null. */
    const char *resource;
    const char *list;
    const char *pattern;
    regex_t regex; /* Of 'pattern', while the command runs. */
    bool is_promotion;
    bool is_all;
    bool is_quiet;
};

/* One attempt on one version of the CIB. */
struct work {
    const struct call *call;
    struct mu_pcmk_pairs pairs; /* The call's, with the node. */
    struct mu_cib_edit *edit;
    const json_t *nodes; /* For transient attributes of a cluster; else null. */
    const char *set;     /* Where a pair was added, or as the call has it. */
    const char *deleted; /* The message for when the commit has succeeded. */
    int code;            /* Of a failure that has been reported. */
};

/* All three commands report under this name. */
static int
fail(const struct call *call, int code, const char *message)
{
    mu_pcmk_result_error_unprefixed(call->tool, "crm_attribute: %s", message);
    return code;
}

static int
fail_unknown_node(const struct call *call)
{
    return fail(call, MU_PCMK_NOT_THERE,
                mu_text_make(&call->tool->arena, "Could not map name=%s to a UUID", call->node));
}

static int
fail_not_found(const struct call *call)
{
    return fail(call, MU_PCMK_NOT_THERE, FAILED "No such device or address");
}

static bool
needs_node(const struct call *call)
{
    enum mu_pcmk_section section = call->pairs.section;

    return section == MU_PCMK_SECTION_NODES || section == MU_PCMK_SECTION_STATUS ||
           (call->node && section != MU_PCMK_SECTION_CLUSTER && section != MU_PCMK_SECTION_TICKETS);
}

static bool
is_matching(const struct call *call, const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");

    return !call->pattern || (name && regexec(&call->regex, name, 0, NULL, 0) == 0);
}

static void
value_print(const struct call *call, const char *name, const char *value, const char *host)
{
    const char *scope = mu_pcmk_pairs_section_name(call->pairs.section);
    const char *id = call->pairs.id;

    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(call->tool, "attribute",
                                     (const char *[]){"name", name, "value", value ? value : "",
                                                      "scope", scope, "id", id, "host", host, NULL},
                                     NULL);
    } else if (!call->is_quiet && mu_pcmk_is_v3()) {
        (void)printf("scope=%s%s%s name=%s value=%s\n", scope, id ? " id=" : "", id ? id : "",
                     name ? name : "", value ? value : "(null)");
    } else if (!call->is_quiet) {
        (void)printf("scope=%s %s%s %s%s value=%s\n", scope, id ? "id=" : "", id ? id : "",
                     name ? "name=" : "", name ? name : "", value ? value : "(null)");
    } else if (value) {
        (void)puts(value);
    }
}

static int
query(const struct work *work)
{
    const struct call *call = work->call;
    const struct mu_doc_element *pair = NULL;
    unsigned count = 0;
    bool is_found = false;

    while ((pair = mu_pcmk_pairs_next(&work->pairs, work->edit->doc, pair))) {
        count++;
        if (is_matching(call, pair)) {
            value_print(call, mu_doc_get(pair, "name"), mu_doc_get(pair, "value"), NULL);
            is_found = true;
        }
    }
    if (count == 0 && call->fallback) {
        value_print(call, call->pattern ? call->pattern : call->pairs.name, call->fallback,
                    mu_pcmk_dialect_choose(call->node, NULL));
        return MU_PCMK_OK;
    }
    return is_found || count == 1 ? MU_PCMK_OK : fail_not_found(call);
}

/* Lists the selected pairs if there are several. */
static bool
list_pairs_if_ambiguous(const struct work *work, const struct mu_doc_element *first)
{
    const struct mu_doc *doc = work->edit->doc;
    struct mu_tool *tool = work->call->tool;

    if (!first || !mu_pcmk_pairs_next(&work->pairs, doc, first)) {
        return false;
    }
    if (work->call->is_quiet) {
        return true;
    }
    mu_pcmk_result_info(tool, "Multiple attributes match name=%s", mu_doc_get(first, "name"));
    for (const struct mu_doc_element *pair = first; pair;
         pair = mu_pcmk_pairs_next(&work->pairs, doc, pair)) {
        const char *value = mu_doc_get(pair, "value");

        mu_pcmk_result_info(tool, "  Value: %s \t(id=%s)", value ? value : "(null)",
                            mu_doc_get(pair, "id"));
    }
    return true;
}

/* Reports a failure of a CIB file, and returns the exit code of any. */
static int
change_fail(const struct work *work, int code)
{
    const struct call *call = work->call;
    const char *text = mu_cib_file_strerror(code);

    if (!text) {
        return mu_pcmk_exit_of(code);
    }
    if (call->command == 'v') {
        mu_pcmk_result_error_unprefixed(call->tool, "Error setting %s=%s (section=%s, set=%s): %s",
                                        work->pairs.name ? work->pairs.name : work->pairs.id,
                                        call->value,
                                        mu_pcmk_pairs_section_name(work->pairs.section),
                                        work->set ? work->set : "<null>", text);
    }
    return fail(call, mu_pcmk_exit_of(code), mu_text_make(&call->tool->arena, FAILED "%s", text));
}

static int
update(struct work *work)
{
    const struct call *call = work->call;
    struct mu_doc *doc = work->edit->doc;
    struct mu_doc_element *pair = mu_doc_edit(doc, mu_pcmk_pairs_next(&work->pairs, doc, NULL));

    if (list_pairs_if_ambiguous(work, pair)) {
        return fail(call, MU_PCMK_MULTIPLE,
                    "Please choose from one of the matches below and supply "
                    "the 'id' with --attr-id");
    }
    if (!pair) {
        work->set = mu_pcmk_pairs_nvset_id(&work->pairs, &call->tool->arena);
        pair = mu_pcmk_pairs_add(&work->pairs, doc, &call->tool->arena);
    }
    if (!pair) {
        return change_fail(work, MU_CIB_FILE_MISSING);
    }
    if (!mu_doc_get(pair, "value")) {
        mu_doc_set(pair, "value", "0"); /* For "value++". Pacemaker 3.0.0 loses this increment. */
    }
    mu_cib_update_set_attribute(pair, "value", call->value);
    return MU_PCMK_OK;
}

static int
erase(struct work *work)
{
    const struct mu_pcmk_pairs *pairs = &work->pairs;
    struct mu_doc *doc = work->edit->doc;
    const struct mu_doc_element *pair =
        pairs->id ? mu_pcmk_pairs_by_id(pairs, doc) : mu_pcmk_pairs_next(pairs, doc, NULL);
    const char *id = pair && !pairs->id ? mu_doc_get(pair, "id") : NULL;

    if (!pairs->id && (!pair || list_pairs_if_ambiguous(work, pair))) {
        return MU_PCMK_OK;
    }
    work->deleted = mu_text_make(&work->call->tool->arena, "%s%sDeleted %s %s: id=%s%s%s name=%s",
                                 work->deleted ? work->deleted : "", work->deleted ? "\n" : "",
                                 mu_pcmk_pairs_section_name(pairs->section),
                                 pairs->section <= MU_PCMK_SECTION_TICKETS ? "option" : "attribute",
                                 id ? id : "(null)", pairs->set ? " set=" : "",
                                 pairs->set ? pairs->set : "", pairs->name);
    if (pair) {
        mu_doc_remove(mu_doc_edit(doc, pair));
    }
    return MU_PCMK_OK;
}

/* Completes a change whose commit has returned 'code'. */
static int
change_finish(struct work *work, int code)
{
    if (!code && work->deleted && !work->call->is_quiet) {
        mu_pcmk_result_info(work->call->tool, "%s", work->deleted);
    }
    work->deleted = NULL;
    return code ? change_fail(work, code) : MU_PCMK_OK;
}

static int
change_one(struct work *work)
{
    const struct call *call = work->call;
    const struct mu_pcmk_pairs *pairs = &work->pairs;

    if (work->nodes) {
        return mu_pcmk_transient_set(call->tool, mu_pcmk_find_node(work->nodes, pairs->node_id),
                                     pairs->name, call->value, NULL);
    }
    return call->command == 'v' ? update(work) : erase(work);
}

/* In a file, each attribute is a change of its own. */
static int
change_matching(struct work *work)
{
    const struct call *call = work->call;
    const struct mu_pcmk_pairs all = work->pairs;
    MU_XML_AUTO struct mu_doc *doc = mu_doc_copy(work->edit->doc);
    const struct mu_doc_element *pair = mu_pcmk_pairs_next(&all, doc, NULL);
    int code = pair || work->nodes || call->command == 'D' ? MU_PCMK_OK : fail_not_found(call);

    for (; pair && !code; pair = mu_pcmk_pairs_next(&all, doc, pair)) {
        if (is_matching(call, pair)) {
            work->pairs.name = mu_arena_strdup(&call->tool->arena, mu_doc_get(pair, "name"));
            code = change_one(work);
            if (!code && call->tool->file) {
                code = change_finish(work, mu_cib_edit_commit(work->edit));
            }
        }
    }
    return code;
}

/* Returns an exit code for what cannot be done with any CIB. */
static int
options_validate(const struct call *call)
{
    const struct mu_pcmk_pairs *pairs = &call->pairs;
    bool is_transient = pairs->section == MU_PCMK_SECTION_STATUS;

    if (call->command == 'D' && !pairs->name && !call->pattern) {
        return fail(call, MU_PCMK_USAGE, "Error: must specify attribute name or pattern to delete");
    }
    if (call->pattern && pairs->name && mu_pcmk_dialect_is_forced_v3()) {
        return fail(call, MU_PCMK_USAGE,
                    "Error: --name and --pattern cannot be used at the same time");
    }
    if (call->pattern && call->command != 'G' && !is_transient &&
        (call->tool->file || pairs->section != MU_PCMK_SECTION_NODES) && !mu_pcmk_is_v3()) {
        return fail(call, MU_PCMK_USAGE,
                    "Error: pattern can only be used with query, or with "
                    "till-reboot update or delete");
    }
    if (call->command == 'v' && !pairs->name && !call->pattern &&
        (!pairs->id || mu_pcmk_dialect_is_forced_v3() || (is_transient && !call->tool->file))) {
        return fail(call, mu_pcmk_is_v3() ? MU_PCMK_USAGE : SOFTWARE_ERROR,
                    "Error: must specify attribute name or pattern to update");
    }
    if (is_transient && pairs->is_utilization && !call->tool->file && mu_pcmk_is_v3()) {
        return fail(call, MU_PCMK_USAGE,
                    "for transient utilization, use \"attrd_updater --utilization\"");
    }
    if (is_transient && pairs->is_utilization && !call->tool->file && call->command == 'v') {
        (void)fputs(
            "crm_attribute: warning: as in Pacemaker 2.1.5, this sets an ordinary attribute; "
            "for transient utilization, use \"attrd_updater --utilization\"\n",
            stderr);
    }
    if (pairs->section == MU_PCMK_SECTION_UNKNOWN) {
        return fail(call, MU_PCMK_NO_CIB, FAILED "No message of desired type");
    }
    if (pairs->section == MU_PCMK_SECTION_TICKETS && !call->tool->file) {
        return fail(call, MU_PCMK_USAGE, "--type=tickets works only on a file; use crm_ticket");
    }
    return MU_PCMK_OK;
}

static int
command_execute(struct work *work)
{
    const struct call *call = work->call;
    int code;

    if (needs_node(call) && !mu_pcmk_pairs_select_node(&work->pairs, work->edit->doc, call->node)) {
        return fail_unknown_node(call);
    }
    code = options_validate(call);
    if (code) {
        return code;
    }
    if (call->pattern) {
        work->pairs.name = NULL;
        work->pairs.id = NULL;
    }
    if (call->command == 'G') {
        return query(work);
    }
    return call->pattern ? change_matching(work) : change_one(work);
}

static int
cib_edit_attempt(struct mu_cib_edit *edit, void *context)
{
    struct work *work = context;
    const struct call *call = work->call;

    *work = (struct work){.call = call, .pairs = call->pairs, .edit = edit, .set = call->pairs.set};
    work->code = command_execute(work);
    return work->code ? MU_TOOL_FAILED : MU_TOOL_OK;
}

static int
cib_open_fail(const struct call *call, int code)
{
    const char *text = mu_cib_file_strerror(code);

    if (!text) {
        return mu_pcmk_exit_of(code);
    }
    if (code == MU_CIB_FILE_DENIED && needs_node(call)) {
        return fail_unknown_node(call);
    }
    return fail(
        call, mu_pcmk_exit_of(code),
        mu_text_make(&call->tool->arena, "%s%s",
                     code == MU_CIB_FILE_DENIED ? FAILED : "Could not connect to the CIB: ", text));
}

static int
run_on_cib(const struct call *call)
{
    struct work work = {.call = call};
    struct mu_cib_edit edit;
    int code;

    if (call->command != 'G') {
        code = mu_cib_edit_run(call->tool, cib_edit_attempt, &work);
        if (!work.edit) {
            return cib_open_fail(call, code);
        }
        return work.code ? work.code : change_finish(&work, code);
    }
    code = mu_cib_edit_open(call->tool, false, &edit);
    if (code) {
        return cib_open_fail(call, code);
    }
    (void)cib_edit_attempt(&edit, &work);
    mu_cib_edit_close(&edit);
    return work.code;
}

/* A cluster keeps transient attributes outside its configuration, in no set. */
static int
run_on_daemon(struct call *call)
{
    struct mu_cib_edit edit = {0};
    struct work work = {.call = call, .pairs = call->pairs, .edit = &edit};
    json_auto_t *nodes = NULL;
    int code = mu_pcmk_nodes(call->tool, &nodes);

    if (code) {
        return code;
    }
    if (!call->node) {
        call->node = mu_arena_strdup(&call->tool->arena, mu_field_text(nodes, "local"));
    }
    edit.doc = mu_pcmk_transient_build_cib(&call->tool->arena, nodes);
    work.nodes = nodes;
    work.pairs.set = NULL;
    code = call->node ? command_execute(&work) : MU_PCMK_NOT_CONNECTED;
    mu_doc_free(edit.doc);
    return code;
}

static int
run_in_section(struct call *call)
{
    struct mu_tool *tool = call->tool;
    enum mu_pcmk_section section = call->pairs.section;
    struct utsname host;
    int code = tool->file ? MU_PCMK_OK : options_validate(call);

    if (code) {
        return code;
    }
    if (section != MU_PCMK_SECTION_CLUSTER && section != MU_PCMK_SECTION_TICKETS) {
        call->node = mu_pcmk_transient_target_node(call->node);
    }
    if (section == MU_PCMK_SECTION_STATUS && !tool->file) {
        return run_on_daemon(call);
    }
    if (!call->node && needs_node(call) && tool->file) {
        call->node = mu_arena_strdup(&tool->arena, uname(&host) == 0 ? host.nodename : "");
    } else if (!call->node && needs_node(call)) {
        code = mu_pcmk_transient_local_node(tool, &call->node);
    }
    return code ? code : run_on_cib(call);
}

/* Runs 'call' with 'type' as the default of --type. */
static int
run(struct call call, const char *type)
{
    int code;

    call.pairs.section = mu_pcmk_pairs_parse_section(call.type ? call.type : type);
    if (call.pattern && regcomp(&call.regex, call.pattern, REG_EXTENDED | REG_NOSUB) != 0) {
        return fail(&call, MU_PCMK_USAGE, "--pattern is not a valid regular expression");
    }
    code = run_in_section(&call);
    if (call.pattern) {
        regfree(&call.regex);
    }
    return code;
}

/* Returns the name of the promotion score; null without a resource. */
static const char *
promotion_score_name(struct mu_tool *tool, const char *resource)
{
    if (!resource || !*resource) {
        resource = getenv("OCF_RESOURCE_INSTANCE");
    }
    return resource && *resource ? mu_text_make(&tool->arena, "master-%s", resource) : NULL;
}

static void
option_take(struct call *call, int option)
{
    const struct {
        int option;
        const char **value;
    } values[] = {
        {'n', &call->pairs.name}, {'i', &call->pairs.id},      {'s', &call->pairs.set},
        {'P', &call->pattern},    {'d', &call->fallback},      {'l', &call->type},
        {'t', &call->type},       {'N', &call->node},          {'U', &call->node},
        {'r', &call->resource},   {LIST_OPTIONS, &call->list},
    };

    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        if (values[i].option == option) {
            *values[i].value = optarg;
        }
    }
    if (option == 'G' || option == 'v' || option == 'D') {
        call->command = option;
        call->value = option == 'v' ? optarg : NULL;
    } else if (option == 'p') {
        call->is_promotion = true;
        call->pairs.name = promotion_score_name(call->tool, optarg);
    } else if (option == 'z') {
        call->pairs.is_utilization = true;
        call->type = "nodes";
    }
    call->is_quiet |= option == 'q' || option == 'Q';
    call->is_all |= option == ALL;
}

static bool
options_parse(struct mu_tool *tool, int argc, char **argv, struct call *ret_call)
{
    int option;

    *ret_call = (struct call){.tool = tool, .command = 'G'};
    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_attribute_options)) != -1) {
        if (option == '?') {
            return false;
        }
        if (option == 'W' && !mu_names_is_among(optarg, "no local cluster")) {
            (void)fail(ret_call, MU_PCMK_USAGE, "--wait= must be one of 'no', 'local', 'cluster'");
            return false;
        }
        option_take(ret_call, option);
    }
    return true;
}

int
mu_pcmk_attribute_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call;

    if (!options_parse(tool, argc, argv, &call)) {
        return MU_PCMK_USAGE;
    }
    if (call.list) {
        return mu_pcmk_daemon_list_options(tool, call.list, call.is_all);
    }
    if (call.resource) {
        return fail(&call, MU_PCMK_USAGE, "Unknown option -r");
    }
    if (call.is_promotion && !call.pairs.name) {
        return fail(&call, MU_PCMK_USAGE,
                    "-p/--promotion must be called from an OCF resource agent "
                    "or with a resource ID specified");
    }
    return run(call, call.is_promotion ? "status" : call.node ? "nodes" : "crm_config");
}

/* A remote node cannot change the configuration, where permanent attributes are. */
static bool
is_on_remote_node(struct mu_tool *tool)
{
    json_auto_t *nodes = NULL;
    const char *kind = tool->file || mu_pcmk_nodes(tool, &nodes)
                           ? NULL
                           : mu_field_text(mu_pcmk_find_node(nodes, NULL), "kind");

    return kind && strcmp(kind, "member") != 0;
}

int
mu_pcmk_crm_master_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call;

    if (!options_parse(tool, argc, argv, &call)) {
        return MU_PCMK_ERROR;
    }
    if (!call.pairs.name) {
        call.pairs.name = promotion_score_name(tool, call.resource);
    }
    if (!call.pairs.name) {
        mu_pcmk_result_error_unprefixed(tool, "error: No resource specified");
        (void)puts("\nUsage: crm_master <command> [<options>]\n\n"
                   "This command is deprecated. Use crm_attribute with the "
                   "--promotion option\ninstead.");
        return MU_PCMK_ERROR;
    }
    return run(call, !call.type && is_on_remote_node(tool) ? "reboot" : "forever");
}

/* Returns whether the node has a permanent standby attribute. */
static bool
is_standby_permanent(struct call *call)
{
    struct mu_pcmk_pairs pairs = call->pairs;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};

    if (mu_cib_edit_open(call->tool, false, &edit)) {
        return false;
    }
    pairs.section = MU_PCMK_SECTION_NODES;
    return mu_pcmk_pairs_select_node(&pairs, edit.doc, call->node) &&
           mu_pcmk_pairs_next(&pairs, edit.doc, NULL);
}

/* Without a lifetime, an update is permanent; query and delete cover both. */
int
mu_pcmk_crm_standby_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call;
    int code;

    if (!options_parse(tool, argc, argv, &call)) {
        return MU_PCMK_ERROR;
    }
    if (call.pairs.name && strcmp(call.pairs.name, "standby") != 0) {
        return mu_pcmk_result_error(tool, MU_PCMK_ERROR, "for other attributes use crm_attribute");
    }
    call.pairs.name = "standby";
    if (call.type || call.command == 'v') {
        return run(call, "forever");
    }
    if (call.command == 'D') {
        code = run(call, "forever");
        if (code == MU_PCMK_OK || code == MU_PCMK_NOT_THERE) {
            code = run(call, "reboot");
        }
        return code == MU_PCMK_NOT_THERE ? MU_PCMK_OK : code;
    }
    call.node = mu_pcmk_transient_target_node(call.node);
    code = call.node ? MU_PCMK_OK : mu_pcmk_transient_local_node(tool, &call.node);
    call.fallback = call.fallback ? call.fallback : "off";
    return code ? code : run(call, is_standby_permanent(&call) ? "forever" : "reboot");
}
