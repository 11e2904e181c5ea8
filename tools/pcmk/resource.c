/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource: reads the options, finds the resource and the node that they
 * name, and runs the command. */

#include "tools/pcmk/classic.h"
#include "tools/pcmk/resource.h"

#include <string.h>

#include "base/text.h"
#include "model/names.h"
#include "tools/common/config/cib_file.h"
#include "tools/pcmk/daemon.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"

const struct option mu_pcmk_resource_options[] = {
    {"list", no_argument, NULL, 'L'},
    {"list-raw", no_argument, NULL, 'l'},
    {"list-operations", no_argument, NULL, 'O'},
    {"list-all-operations", no_argument, NULL, 'o'},
    {"list-standards", no_argument, NULL, MU_PCMK_STANDARDS},
    {"list-ocf-providers", no_argument, NULL, MU_PCMK_PROVIDERS},
    {"list-ocf-alternatives", required_argument, NULL, MU_PCMK_ALTERNATIVES},
    {"list-agents", required_argument, NULL, MU_PCMK_AGENTS},
    {"show-metadata", required_argument, NULL, MU_PCMK_METADATA},
    {"list-options", required_argument, NULL, MU_PCMK_LIST_OPTIONS},
    {"query-xml", no_argument, NULL, 'q'},
    {"query-xml-raw", no_argument, NULL, 'w'},
    {"get-parameter", required_argument, NULL, 'g'},
    {"locate", no_argument, NULL, 'W'},
    {"constraints", no_argument, NULL, 'a'},
    {"stack", no_argument, NULL, 'A'},
    {"why", no_argument, NULL, 'Y'},
    {"validate", optional_argument, NULL, MU_PCMK_VALIDATE},
    {"cleanup", no_argument, NULL, 'C'},
    {"refresh", no_argument, NULL, 'R'},
    {"set-parameter", required_argument, NULL, 'p'},
    {"delete-parameter", required_argument, NULL, 'd'},
    {"move", no_argument, NULL, 'M'},
    {"ban", no_argument, NULL, 'B'},
    {"clear", no_argument, NULL, 'U'},
    {"expired", no_argument, NULL, 'e'},
    {"lifetime", required_argument, NULL, 'u'},
    {"promoted", no_argument, NULL, MU_PCMK_PROMOTED},
    {"master", no_argument, NULL, MU_PCMK_PROMOTED},
    {"delete", no_argument, NULL, 'D'},
    {"fail", no_argument, NULL, 'F'},
    {"restart", no_argument, NULL, MU_PCMK_RESTART},
    {"wait", no_argument, NULL, MU_PCMK_WAIT},
    {"digests", no_argument, NULL, MU_PCMK_DIGESTS},
    {"force-demote", no_argument, NULL, MU_PCMK_FORCE_DEMOTE},
    {"force-stop", no_argument, NULL, MU_PCMK_FORCE_STOP},
    {"force-start", no_argument, NULL, MU_PCMK_FORCE_START},
    {"force-promote", no_argument, NULL, MU_PCMK_FORCE_PROMOTE},
    {"force-check", optional_argument, NULL, MU_PCMK_FORCE_CHECK},
    {"resource", required_argument, NULL, 'r'},
    {"node", required_argument, NULL, 'N'},
    {"recursive", no_argument, NULL, MU_PCMK_RECURSIVE},
    {"resource-type", required_argument, NULL, 't'},
    {"parameter-value", required_argument, NULL, 'v'},
    {"meta", no_argument, NULL, 'm'},
    {"utilization", no_argument, NULL, 'z'},
    {"element", no_argument, NULL, MU_PCMK_ELEMENT},
    {"set-name", required_argument, NULL, 's'},
    {"nvpair", required_argument, NULL, 'i'},
    {"operation", required_argument, NULL, 'n'},
    {"interval", required_argument, NULL, 'I'},
    {"class", required_argument, NULL, MU_PCMK_CLASS},
    {"agent", required_argument, NULL, MU_PCMK_AGENT},
    {"provider", required_argument, NULL, MU_PCMK_PROVIDER},
    {"option", required_argument, NULL, MU_PCMK_OPTION},
    {"timeout", required_argument, NULL, 'T'},
    {"force", no_argument, NULL, 'f'},
    {"quiet", no_argument, NULL, 'Q'},
    {"all", no_argument, NULL, MU_PCMK_ALL},
    {"get-property", required_argument, NULL, 'G'},
    {"set-property", required_argument, NULL, 'S'},
    {"host-uname", required_argument, NULL, 'H'},
    {"xml-file", required_argument, NULL, 'x'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

enum {
    NEEDS_RESOURCE = 1 << 0,
    NEEDS_NODE = 1 << 1,
    NO_CIB = 1 << 2,      /* The command works without the CIB. */
    FINDS_ANON = 1 << 3,  /* --resource must exist. */
    FINDS_ANY = 1 << 4,   /* Likewise; see mu_pcmk_context_find_resource(). */
    NO_INSTANCE = 1 << 5, /* --resource must not be a clone's instance. */
    TAKES_OVERRIDES = 1 << 6,
    READS = NEEDS_RESOURCE | FINDS_ANON,
    EDITS = NEEDS_RESOURCE | FINDS_ANY,
    EXECUTES = READS | TAKES_OVERRIDES,
};

static int
agents_run(struct mu_pcmk_context *look)
{
    const struct mu_pcmk_resource *call = look->call;

    switch (call->what) {
    case MU_PCMK_STANDARDS:
        return mu_pcmk_agents_standards(look->tool);
    case MU_PCMK_AGENTS:
        return mu_pcmk_agents_list(look->tool, call->argument, &look->problem);
    case MU_PCMK_METADATA:
        return mu_pcmk_agents_metadata(look->tool, call->argument,
                                       &look->problem);
    default:
        return mu_pcmk_agents_providers(look->tool, call->argument,
                                        &look->problem);
    }
}

static const struct command {
    int what;
    unsigned flags;
    mu_pcmk_context_command *run;
} commands[] = {
    {'L', 0, mu_pcmk_query_list},
    {'l', 0, mu_pcmk_query_names},
    {'O', 0, mu_pcmk_operations_run},
    {'o', 0, mu_pcmk_operations_run},
    {MU_PCMK_STANDARDS, NO_CIB, agents_run},
    {MU_PCMK_PROVIDERS, NO_CIB, agents_run},
    {MU_PCMK_ALTERNATIVES, NO_CIB, agents_run},
    {MU_PCMK_AGENTS, NO_CIB, agents_run},
    {MU_PCMK_METADATA, NO_CIB, agents_run},
    {'q', EDITS, mu_pcmk_query_xml},
    {'w', EDITS, mu_pcmk_query_xml},
    {'g', EDITS, mu_pcmk_query_parameter},
    {'G', EDITS, mu_pcmk_query_property},
    {'W', READS, mu_pcmk_query_locate},
    {'a', READS, mu_pcmk_constraints_run},
    {'A', READS, mu_pcmk_constraints_run},
    {'Y', FINDS_ANON, mu_pcmk_why_run},
    {'C', FINDS_ANON, mu_pcmk_cleanup_run},
    {'R', FINDS_ANON, mu_pcmk_cleanup_run},
    {'F', NEEDS_RESOURCE | NEEDS_NODE, mu_pcmk_resource_fail_run},
    {'p', EDITS, mu_pcmk_parameter_set},
    {'d', EDITS, mu_pcmk_parameter_delete},
    {'S', EDITS, mu_pcmk_element_set},
    {'D', EDITS, mu_pcmk_element_delete},
    {'M', READS | NO_INSTANCE, mu_pcmk_move_run},
    {'B', READS | NO_INSTANCE, mu_pcmk_move_run},
    {'U', READS | NO_INSTANCE, mu_pcmk_move_clear_constraints},
    {MU_PCMK_RESTART, READS | NO_INSTANCE, mu_pcmk_act_restart},
    {MU_PCMK_WAIT, NO_CIB, mu_pcmk_act_wait_idle},
    {MU_PCMK_DIGESTS, EXECUTES | NEEDS_NODE, mu_pcmk_digest_run},
    {MU_PCMK_VALIDATE, EXECUTES, mu_pcmk_execute_run},
    {MU_PCMK_FORCE_CHECK, EXECUTES, mu_pcmk_execute_run},
    {MU_PCMK_FORCE_START, EXECUTES, mu_pcmk_execute_run},
    {MU_PCMK_FORCE_STOP, EXECUTES, mu_pcmk_execute_run},
    {MU_PCMK_FORCE_PROMOTE, EXECUTES, mu_pcmk_execute_run},
    {MU_PCMK_FORCE_DEMOTE, EXECUTES, mu_pcmk_execute_run},
};

/* 'what' is a command. */
static const struct command *
command_of(int what)
{
    const struct command *command = commands;

    while (command->what != what) {
        command++;
    }
    return command;
}

static bool
names_agent(const struct mu_pcmk_resource *call)
{
    return call->class_name || call->provider || call->type;
}

/* Adds NAME=VALUE; false if 'text' has another form. */
static bool
pair_take(struct mu_arena *arena, struct mu_pcmk_pairs *pairs, const char *text)
{
    const char *sign = strchr(text, '=');

    if (!sign || sign == text || sign[1] == '\0') {
        return false;
    }
    mu_pcmk_pairs_put(
        arena, pairs,
        (struct mu_pair){mu_arena_strndup(arena, text, (size_t)(sign - text)),
                         sign + 1});
    return true;
}

/* Takes an option that modifies a command; false for others. */
static bool
modifier_take(struct mu_pcmk_resource *call, int option)
{
    const struct {
        int option;
        const char **text;
        bool *flag;
    } modifiers[] = {
        {'r', &call->resource, NULL},
        {'N', &call->node, NULL},
        {'H', &call->node, NULL},
        {'v', &call->value, NULL},
        {'u', &call->lifetime, NULL},
        {'t', &call->element, NULL},
        {'s', &call->set_id, NULL},
        {'i', &call->pair_id, NULL},
        {'n', &call->operation, NULL},
        {'I', &call->interval, NULL},
        {'T', &call->timeout, NULL},
        {'x', &call->xml_file, NULL},
        {MU_PCMK_CLASS, &call->class_name, NULL},
        {MU_PCMK_AGENT, &call->type, NULL},
        {MU_PCMK_PROVIDER, &call->provider, NULL},
        {'e', NULL, &call->is_expired},
        {'Q', NULL, &call->is_quiet},
        {'f', NULL, &call->is_forced},
        {MU_PCMK_PROMOTED, NULL, &call->is_promoted},
        {MU_PCMK_RECURSIVE, NULL, &call->is_recursive},
        {MU_PCMK_ALL, NULL, &call->is_all},
    };

    for (size_t i = 0; i < sizeof(modifiers) / sizeof(modifiers[0]); i++) {
        if (modifiers[i].option == option) {
            if (modifiers[i].text) {
                *modifiers[i].text = optarg;
            } else {
                *modifiers[i].flag = true;
            }
            return true;
        }
    }
    if (option == 'm' || option == 'z') {
        call->set_tag = option == 'm' ? "meta_attributes" : "utilization";
    } else if (option == MU_PCMK_ELEMENT) {
        call->set_tag = NULL;
    }
    return option == 'm' || option == 'z' || option == MU_PCMK_ELEMENT;
}

static int
options_read(struct mu_tool *tool, int argc, char **argv,
             struct mu_pcmk_resource *call)
{
    int64_t level;
    int option;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv,
                                           mu_pcmk_resource_options)) != -1) {
        if (option == '?') {
            if (!mu_names_is_among(mu_pcmk_result_get_format(), "text xml none")) {
                mu_pcmk_result_error_unprefixed(tool, "Error performing operation: %s",
                                        mu_pcmk_exit_words(MU_PCMK_ERROR));
            }
            return MU_PCMK_USAGE;
        }
        if (option == MU_PCMK_OPTION) {
            if (!pair_take(&tool->arena, &call->options, optarg)) {
                return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                            "Error parsing option --option");
            }
        } else if (!modifier_take(call, option)) {
            call->what = option;
            call->argument = optarg;
        }
        if ((option == MU_PCMK_VALIDATE || option == MU_PCMK_FORCE_CHECK) &&
            optarg && mu_text_parse_int64(optarg, &level)) {
            return mu_pcmk_result_error(
                tool, MU_PCMK_USAGE, "Invalid check level setting: %s", optarg);
        }
    }
    return MU_PCMK_OK;
}

/* Returns why the arguments after the options are wrong, or null. */
static const char *
arguments_read(struct mu_arena *arena, int count, char **arguments,
               struct mu_pcmk_resource *call)
{
    struct mu_text_buffer extra;

    mu_text_buffer_init(&extra, arena);
    for (int i = 0; i < count; i++) {
        if (!(command_of(call->what)->flags & TAKES_OVERRIDES)) {
            mu_text_buffer_add(&extra, "%s[%d of %d] %s\n",
                               i == 0 ? "non-option ARGV-elements:\n" : "",
                               i + 1, count, arguments[i]);
        } else if (!pair_take(arena, &call->overrides, arguments[i])) {
            return mu_text_make(
                arena, "Error parsing '%s' as a name=value pair", arguments[i]);
        }
    }
    return extra.data;
}

/* Returns what is missing or does not fit, or null. */
static const char *
call_check(const struct mu_pcmk_resource *call)
{
    const struct command *command = command_of(call->what);

    if (names_agent(call)) {
        return call->resource ? "--resource cannot be used with --class, "
                                "--agent, and --provider"
               : command->run != mu_pcmk_execute_run
                   ? "--class, --agent, and --provider can only be used with "
                     "--validate and --force-*"
                   : NULL;
    }
    if ((command->flags & NEEDS_RESOURCE) && !call->resource &&
        !call->is_expired) {
        return "Must supply a resource id with -r";
    }
    return (command->flags & NEEDS_NODE) && !call->node
               ? "Must supply a node name with -N"
               : NULL;
}

static int
item_find(struct mu_pcmk_context *look, const struct command *command)
{
    const char *id = look->call->resource;
    const struct mu_tree_item *item =
        mu_pcmk_context_find_resource(look, id, command->flags & FINDS_ANY);

    look->item = item;
    if (!item && command->what == 'D' && mu_pcmk_is_v3()) {
        return MU_PCMK_OK;
    }
    /* The daemon knows the history of resources that are removed and stopped.
     */
    if (!item && (look->tool->file || command->run != mu_pcmk_cleanup_run)) {
        return mu_pcmk_context_fail(look, MU_PCMK_NOT_THERE,
                                 "Resource '%s' not found", id);
    }
    if (item && (command->flags & NO_INSTANCE) && strchr(id, ':') &&
        item->parent && item->parent->kind == MU_RESOURCE_CLONE) {
        return mu_pcmk_context_fail(
            look, MU_PCMK_INVALID_PARAM,
            "Cannot operate on clone resource instance '%s'", id);
    }
    return MU_PCMK_OK;
}

static int
look_open(struct mu_pcmk_context *look, const struct command *command,
          json_t **ret_answer)
{
    const struct mu_pcmk_resource *call = look->call;
    const char *file = look->tool->file;
    int code;

    look->tool->file = call->xml_file ? call->xml_file : file;
    code = mu_classic_run_read(look->tool, &look->classic, ret_answer);
    look->tool->file = file;
    if (code == MU_CIB_FILE_MISSING || code == MU_CIB_FILE_INVALID) {
        look->problem =
            mu_text_make(look->arena, "Could not connect to the CIB: %s",
                         mu_cib_file_strerror(code));
    }
    if (code == MU_CIB_FILE_DENIED && mu_pcmk_is_v3()) {
        mu_pcmk_result_error_unprefixed(look->tool, "Could not obtain the current CIB: %s",
                                        mu_cib_file_strerror(code));
    }
    if (code) {
        return mu_pcmk_exit_of(code);
    }
    if (mu_pcmk_dialect_is_forced_v3() &&
        !mu_doc_get(mu_pcmk_context_cib(look), "validate-with")) {
        return mu_pcmk_context_fail(look, MU_PCMK_ERROR,
                                    "Pacemaker 3 requires read access to the <cib> element");
    }
    look->config = look->classic.snapshot->config;
    look->status = look->classic.snapshot->status;
    if (call->resource && (command->flags & (FINDS_ANON | FINDS_ANY))) {
        code = item_find(look, command);
    }
    if (!code && call->node) {
        look->node = mu_pcmk_context_find_node(look, call->node);
        if (look->node == MU_CONFIG_NONE) {
            return mu_pcmk_context_fail(look, MU_PCMK_NOT_THERE,
                                     "Node '%s' not found", call->node);
        }
    }
    return code;
}

int
mu_pcmk_resource_perform(struct mu_tool *tool,
                         const struct mu_pcmk_resource *call)
{
    const struct command *command = command_of(call->what);
    struct mu_pcmk_context look = {.tool = tool,
                                .arena = &tool->arena,
                                .call = call,
                                .node = MU_CONFIG_NONE,
                                .is_xml = mu_pcmk_result_wants_xml()};
    json_t *answer = NULL;
    int code = (command->flags & NO_CIB) || names_agent(call)
                   ? MU_PCMK_OK
                   : look_open(&look, command, &answer);

    code = code ? code : command->run(&look);
    if (code && code != MU_PCMK_USAGE) {
        mu_pcmk_result_error_unprefixed(
            tool, "crm_resource: %s%sError performing operation: %s",
            look.problem ? look.problem : "", look.problem ? "\n" : "",
            mu_pcmk_exit_words(code));
    } else if (look.problem) {
        mu_pcmk_result_error_unprefixed(tool, "crm_resource: %s", look.problem);
    }
    mu_doc_free(look.doc);
    json_decref(answer);
    return code;
}

int
mu_pcmk_resource_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_pcmk_resource call = {.what = 'L',
                                    .set_tag = "instance_attributes"};
    int code = options_read(tool, argc, argv, &call);
    const char *problem;

    if (code) {
        return code;
    }
    if (call.what == MU_PCMK_LIST_OPTIONS) {
        return mu_pcmk_daemon_list_options(tool, call.argument, call.is_all);
    }
    problem =
        call.is_expired && call.what != 'U'
            ? "--expired requires --clear or -U"
            : arguments_read(&tool->arena, argc - optind, argv + optind, &call);
    problem = problem ? problem : call_check(&call);
    if (!problem && call.timeout &&
        mu_text_parse_user_duration(call.timeout, &call.timeout_ms)) {
        problem = mu_text_make(&tool->arena,
                               "Invalid timeout '%s'; expected a duration "
                               "such as 90s",
                               call.timeout);
    }
    return problem ? mu_pcmk_result_error(tool, MU_PCMK_USAGE, "%s", problem)
                   : mu_pcmk_resource_perform(tool, &call);
}
