/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Muster-setup: what muster starts for "cluster init" and the like. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/common/host/local_daemon.h"
#include "tools/common/host/local_settings.h"
#include "tools/muster/cli/command_row.h"
#include "tools/setup/manager.h"
#include "tools/setup/setup.h"

#define ARENA_SIZE_MAX ((size_t)1024 << 20)

/* The rows of muster, for their options. */
#define COMMAND(name, aliases, function, words, synopsis, summary, ...) \
    {name, aliases, NULL, synopsis, summary, __VA_ARGS__, words},
#define ALSO(...)
#define STATEMENT(...)
static const struct mu_tool_command rows[] = {
#include "tools/muster/command.def"
};

/* The machines on which a command works. */
enum place {
    PLACE_ANY,
    PLACE_PACKAGE, /* Those that have musterd. */
    PLACE_MEMBER,
};

static const struct command {
    const char *name;
    mu_tool_function *run;
    bool settles; /* The daemon runs afterwards, so --wait waits for it. */
    enum place place;
} commands[] = {
    {"cluster init", mu_setup_init_run, true, PLACE_PACKAGE},
    {"cluster serve", mu_setup_join_service_run, false, PLACE_ANY},
    {"cluster join", mu_setup_join_run, true, PLACE_ANY},
    {"cluster add", mu_setup_admit_run, true, PLACE_MEMBER},
    {"cluster remove", mu_setup_remove_run, true, PLACE_MEMBER},
    {"cluster adopt", mu_setup_adopt_run, false, PLACE_PACKAGE},
    {"cluster destroy", mu_setup_destroy_run, false, PLACE_ANY},
    {"cluster link", mu_setup_link_run, true, PLACE_MEMBER},
    {"cluster max-pause", mu_setup_max_pause_run, true, PLACE_MEMBER},
    {"cluster rotate-keys", mu_setup_rotate_keys_run, true, PLACE_MEMBER},
    {"cluster backup", mu_setup_backup_run, true, PLACE_MEMBER},
    {"cluster restore", mu_setup_restore_run, true, PLACE_PACKAGE},
    {"cluster start", mu_setup_all_start, true, PLACE_MEMBER},
    {"cluster stop", mu_setup_all_stop, false, PLACE_MEMBER},
    {"cluster web", mu_setup_web_run, false, PLACE_MEMBER},
};

static int
node_kind_check(const struct mu_tool *tool, enum place place)
{
    if (place == PLACE_MEMBER && mu_local_daemon_is_remote()) {
        return mu_tool_fail(tool, MU_LOCAL_DAEMON_MEMBERS_ONLY);
    }
    if (place == PLACE_PACKAGE && mu_local_daemon_lacks_musterd() &&
        !mu_arguments_has(tool, "--secret-file")) {
        return mu_tool_fail(tool, "musterd is not installed; to make this machine a cluster node, "
                                  "replace the package muster-remote with muster");
    }
    return MU_TOOL_OK;
}

/* Starting musterd stops Pacemaker and its resources. A package's example cluster counts only if
 * it has any. */
static int
pacemaker_check(struct mu_tool *tool)
{
    const struct mu_setup_manager pacemaker = mu_setup_manager_get(tool, false);
    const struct mu_setup_manager muster = mu_setup_manager_get(tool, true);
    const char *const query[] = {"cibadmin", "--query", "--xpath", "//primitive", NULL};
    struct mu_ringconf conf;

    if (!mu_local_settings_read_corosync(tool, &conf) || !mu_setup_manager_is_active(&pacemaker) ||
        mu_setup_manager_is_active(&muster) ||
        (mu_ringconf_is_example(&conf) &&
         mu_setup_manager_run_tool(tool, &pacemaker, query, NULL) != 0)) {
        return MU_TOOL_OK;
    }
    mu_result_set_changed(tool, false);
    return mu_tool_fail(
        tool,
        "this machine runs Pacemaker, whose resources would stop; to take them over, run \"muster cluster adopt\"; to abandon them, first run \"systemctl disable --now pacemaker\"");
}

static int
run(struct mu_tool *tool, const struct command *command, int argc, char **argv)
{
    int code;

    tool->command = command->name;
    tool->is_collected = argc > 0 && strcmp(argv[0], "--collected") == 0;
    argc -= tool->is_collected;
    argv += tool->is_collected;
    code = mu_arguments_parse_common(tool, &argc, argv);
    for (size_t i = 0; !code && i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (strcmp(rows[i].name, command->name) == 0) {
            code = mu_arguments_parse(tool, &rows[i], &argc, argv);
        }
    }
    code = code ? code : node_kind_check(tool, command->place);
    if (!code && (command->run == mu_setup_init_run || command->run == mu_setup_join_run ||
                  command->run == mu_setup_admit_run || command->run == mu_setup_restore_run ||
                  command->run == mu_setup_all_start)) {
        code = pacemaker_check(tool);
    }
    code = code ? code : command->run(tool, argc, argv);
    return !code && command->settles ? mu_client_settle(tool) : code;
}

int
main(int argc, char **argv)
{
    struct mu_tool tool = {.program = "muster", .timeout_ms = -1, .started_ms = mu_tool_now_ms()};
    int code = MU_TOOL_USAGE;

    (void)signal(SIGPIPE, SIG_IGN);
    (void)umask(077);
    mu_arena_init(&tool.arena, ARENA_SIZE_MAX);
    mu_tool_look(&tool);
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        if (argc > 1 && strcmp(commands[i].name + strlen("cluster "), argv[1]) == 0) {
            code = run(&tool, &commands[i], argc - 2, argv + 2);
            mu_arena_done(&tool.arena);
            return fflush(stdout) && !code ? MU_TOOL_FAILED : code;
        }
    }
    (void)fputs("muster-setup: this is an internal program of muster; run "
                "\"muster help cluster\"\n",
                stderr);
    mu_arena_done(&tool.arena);
    return code;
}
