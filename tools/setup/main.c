/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Muster-setup: what muster starts for "cluster init" and the like. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "tools/common/client.h"
#include "tools/setup/setup.h"

#define ARENA_SIZE_MAX ((size_t)1024 << 20)

static const struct {
    const char *name;
    const char *command;
    mu_tool_function *run;
    bool settles; /* The daemon runs afterwards, so --wait waits for it. */
} commands[] = {
    {"init", "cluster init", mu_setup_init_run, true},
    {"join", "cluster join", mu_setup_join_run, true},
    {"add", "cluster add", mu_setup_admit_run, true},
    {"remove", "cluster remove", mu_setup_remove_run, true},
    {"adopt", "cluster adopt", mu_setup_adopt_run, false},
    {"destroy", "cluster destroy", mu_setup_destroy_run, false},
    {"backup", "cluster backup", mu_setup_backup_run, true},
    {"restore", "cluster restore", mu_setup_restore_run, true},
    {"start", "cluster start", mu_setup_all_start, true},
    {"stop", "cluster stop", mu_setup_all_stop, false},
};

int
main(int argc, char **argv)
{
    struct mu_tool tool = {.program = "muster", .timeout_ms = -1};
    const char *timeout = NULL;
    int code = MU_TOOL_USAGE;

    (void)signal(SIGPIPE, SIG_IGN);
    (void)umask(077);
    mu_arena_init(&tool.arena, ARENA_SIZE_MAX);
    mu_tool_look(&tool);
    tool.is_yes = mu_tool_take_option(&argc, argv, "--yes", NULL);
    tool.is_dry_run = mu_tool_take_option(&argc, argv, "--dry-run", NULL);
    tool.is_forced = mu_tool_take_option(&argc, argv, "--force", NULL);
    tool.is_quiet = mu_tool_take_option(&argc, argv, "--quiet", NULL);
    tool.is_waiting = mu_tool_take_option(&argc, argv, "--wait", NULL);
    (void)mu_tool_take_option(&argc, argv, "--message", &tool.message);
    if (mu_tool_take_option(&argc, argv, "--timeout", &timeout) &&
        mu_text_parse_user_duration(timeout, &tool.timeout_ms)) {
        argc = 0;
    }
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        if (argc > 1 && strcmp(commands[i].name, argv[1]) == 0) {
            tool.command = commands[i].command;
            code = commands[i].run(&tool, argc - 2, argv + 2);
            if (!code && commands[i].settles) {
                code = mu_client_settle(&tool);
            }
            mu_arena_done(&tool.arena);
            return fflush(stdout) && !code ? MU_TOOL_FAILED : code;
        }
    }
    (void)fputs("muster-setup: muster starts this; say: muster help cluster\n",
                stderr);
    mu_arena_done(&tool.arena);
    return code;
}
