/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster protect" and "muster unprotect": parses the arguments, and chooses the targets. */
#include "tools/muster/protect/protect.h"

#include <strings.h>

#include "base/array.h"
#include "base/limits.h"
#include "model/unit_name.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/muster/commands.h"
#include "tools/muster/protect/data.h"

static const struct mu_protect_target *const service_targets[] = {
    &mu_protect_group, &mu_protect_disk,   &mu_protect_address, &mu_protect_check,
    &mu_protect_units, &mu_protect_mirror, &mu_protect_data,    NULL};
/* These undo a command that was interrupted before it created the group. */
static const struct mu_protect_target *const interrupted_targets[] = {
    &mu_protect_disk, &mu_protect_mirror, &mu_protect_data, NULL};
static const struct mu_protect_target *const database_targets[] = {&mu_protect_database, NULL};

static bool
resembles_database(const char *unit)
{
    return strcasecmp(unit, "postgres") == 0 || strcasecmp(unit, "postgresql") == 0 ||
           strncasecmp(unit, "postgresql@", strlen("postgresql@")) == 0;
}

static int
unit_parse(struct mu_protect *protect, const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.@-";
    struct mu_tool *tool = protect->tool;
    char *unit = mu_arena_new(&tool->arena, char, MU_NAME_SIZE_MAX);

    if (mu_protect_parse_address(&tool->arena, text)) {
        return mu_tool_usage(tool, "\"%s\" is an address, not a unit; use --ip %s", text, text);
    }
    if (*text == '/' && mu_arguments_has(tool, "--data")) {
        return mu_tool_usage(tool, "\"%s\" is a path, not a unit; repeat --data for each directory",
                             text);
    }
    if (text[strspn(text, allowed)] || mu_unit_name_make(text, unit, MU_NAME_SIZE_MAX) < 0 ||
        !(mu_text_equal_or_null(strrchr(unit, '.'), ".service") || mu_takeover_is_trigger(unit)) ||
        strstr(unit, "@.")) {
        return mu_error_invalid_value(
            tool, text, "UNIT",
            "a systemd service, socket, timer or path, such as nginx, openvpn@office or backup.timer");
    }
    if (mu_text_equal(text, "postgresql")) {
        return mu_tool_reject(
            tool, MU_TOOL_USAGE, "unit",
            "cannot combine a replicated database with other units; run \"muster protect postgresql\" separately or, for a plain unit, specify postgresql.service");
    }
    if (resembles_database(text)) {
        mu_tool_warn(
            tool,
            "\"%s\" is treated as a plain unit, which fails over without its data; to replicate the database, run \"muster protect postgresql\"",
            text);
    }
    mu_takeover_request_unit(&protect->takeover, unit);
    return MU_TOOL_OK;
}

static int
repetition_refuse(struct mu_tool *tool)
{
    static const struct {
        const char *option, *remedy;
    } rows[] = {
        {"--ip",
         "protect the service with one address, and add each other one with \"muster configure primitive ID ocf:muster:ip params ip=ADDRESS op monitor interval=5s\" and \"muster configure modgroup NAME add ID\""},
        {"--read-ip", "a database has one address for reading"},
        {"--pgdata", "protect each database with its own --name"},
        {"--check", "to combine several checks, specify a script that runs them"},
        {"--check-text", "a check expects one text"},
        {"--gateway", "an address has one gateway"},
        {"--nodes", "separate the nodes with commas"},
        {"--disk", "all directories share one device, which has the same path on every node"},
        {"--nic", "an address has one interface"},
    };

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        size_t cursor = 0;

        (void)mu_arguments_next_value(tool, rows[i].option, &cursor);
        if (mu_arguments_next_value(tool, rows[i].option, &cursor)) {
            return mu_tool_reject(tool, MU_TOOL_USAGE, rows[i].option,
                                  "%s can be specified only once; %s", rows[i].option,
                                  rows[i].remedy);
        }
    }
    return MU_TOOL_OK;
}

static int
options_parse(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const char *address = mu_arguments_text(tool, "--ip");
    const char *name = mu_arguments_text(tool, "--name");

    protect->nodes_option = mu_arguments_text(tool, "--nodes");
    protect->nic = mu_arguments_text(tool, "--nic");
    protect->gateway = mu_arguments_text(tool, "--gateway");
    protect->check = mu_arguments_text(tool, "--check");
    protect->check_text = mu_arguments_text(tool, "--check-text");
    protect->is_stateless = mu_arguments_has(tool, "--stateless");
    if (protect->takeover.units.count == 0 && !address && !name && !protect->name) {
        return mu_error_missing_argument(tool, "UNIT or --ip ADDRESS");
    }
    if (name && !mu_text_is_id(name)) {
        return mu_error_invalid_value(tool, name, "--name", "an ID, such as web");
    }
    if (name) {
        mu_protect_set_name(protect, name);
    }
    if (protect->nic && (!*protect->nic || !mu_doc_can_hold(protect->nic))) {
        return mu_error_invalid_value(tool, protect->nic, "--nic", "an interface, or none");
    }
    if (protect->gateway && !mu_tool_is_one_of(protect->gateway, "auto none") &&
        !mu_protect_parse_address(&tool->arena, protect->gateway)) {
        return mu_error_invalid_value(tool, protect->gateway, "--gateway",
                                      "an IP address, auto or none");
    }
    if (protect->check && !mu_text_equal(protect->check, "none") &&
        (!mu_doc_can_hold(protect->check) || mu_health_check_validate_target(protect->check))) {
        return mu_error_invalid_value(tool, protect->check, "--check",
                                      "an http:// or https:// URL, tcp://HOST:PORT, a command with "
                                      "an absolute path, or none");
    }
    return address ? mu_protect_set_address(protect, "--ip", address) : MU_TOOL_OK;
}

static int
foreign_options_refuse(struct mu_tool *tool, bool is_database)
{
    static const char *const of_unit[] = {"--check", "--check-text", "--stateless", "--data",
                                          "--disk",  "--disk-type",  NULL};
    static const char *const of_database[] = {
        "--read-ip", "--mode", "--without-standby", "--max-lag", "--async-nodes", "--pgdata", NULL};

    for (const char *const *name = is_database ? of_unit : of_database; *name; name++) {
        if (mu_arguments_has(tool, *name)) {
            return mu_tool_reject(
                tool, MU_TOOL_USAGE, *name, "%s %s", *name,
                is_database
                    ? "does not apply to a replicated database; omit it or, for a plain unit, specify postgresql.service"
                    : "applies only to \"muster protect postgresql\"");
        }
    }
    return MU_TOOL_OK;
}

int
mu_muster_protect_run(struct mu_tool *tool, int argc, char **argv)
{
    const bool is_database = argc == 1 && mu_text_equal(argv[0], "postgresql");
    struct mu_protect protect = {.tool = tool,
                                 .takeover.arena = &tool->arena,
                                 .targets = is_database ? database_targets : service_targets};
    int code = repetition_refuse(tool);

    code = code ? code : foreign_options_refuse(tool, is_database);
    if (is_database) {
        mu_protect_set_name(&protect, argv[0]);
    } else {
        for (int i = 0; !code && i < argc; i++) {
            code = unit_parse(&protect, argv[i]);
        }
    }
    code = code ? code : options_parse(&protect);
    if (!code && mu_arguments_has(tool, "--disk")) {
        mu_tool_say(tool, "examining the nodes and measuring the data");
    }
    return code ? code : mu_protect_run_command(&protect, mu_protect_take_targets);
}

static int
resource_unprotect(struct mu_cib_edit *edit, void *context)
{
    struct mu_protect *protect = context;
    int code = MU_TOOL_OK;

    protect->targets =
        mu_protect_is_database(protect, edit->doc) ? database_targets : service_targets;
    if (protect->targets == service_targets && mu_text_is_id(protect->name) &&
        !mu_protect_find_object(edit->doc, protect->name)) {
        code = mu_protect_examine_nodes(protect, edit->doc);
        code = code ? code : mu_data_open(protect, true);
        protect->targets = protect->data ? interrupted_targets : service_targets;
    }
    return code ? code : mu_protect_release_targets(edit, protect);
}

int
mu_muster_unprotect_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_protect protect = {.tool = tool, .takeover.arena = &tool->arena};

    (void)argc;
    mu_protect_set_name(&protect, argv[0]);
    return mu_protect_run_command(&protect, resource_unprotect);
}
