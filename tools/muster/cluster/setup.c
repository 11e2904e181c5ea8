/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Setup: hands the commands that make clusters over to their own program; see
 * tools/setup/setup.h. */

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/muster/cli/helper.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"

/* An interrupt is for the other program, which undoes what it has started. */
static int
program_run(struct mu_tool *tool, int argc, char **argv)
{
    const struct {
        bool is_set;
        const char *name;
    } flags[] = {{tool->is_yes, "--yes"},          {tool->is_dry_run, "--dry-run"},
                 {tool->is_forced, "--force"},     {tool->is_quiet, "--quiet"},
                 {tool->is_json, "--format=json"}, {tool->is_waiting, "--wait"}};
    const char *program = mu_helper_find(tool, "muster-setup");
    char **words = mu_arena_new(&tool->arena, char *, (size_t)argc + tool->given.count + 13);
    int count = 0;
    int status;

    words[count++] = mu_arena_strdup(&tool->arena, "muster-setup");
    words[count++] = mu_arena_strdup(&tool->arena, tool->datum);
    if (tool->is_collected) {
        words[count++] = mu_arena_strdup(&tool->arena, "--collected");
    }
    for (size_t i = 0; i < tool->given.count; i++) {
        const struct mu_tool_given *given = &tool->given.items[i];

        /* Common options follow from the tool, which also has those of a shell. */
        if (!mu_arguments_find_declaration(mu_arguments_common, given->option->name)) {
            words[count++] = mu_text_make(&tool->arena, "%s%s%s", given->option->name,
                                          given->text ? "=" : "", given->text ? given->text : "");
        }
    }
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (flags[i].is_set) {
            words[count++] = mu_arena_strdup(&tool->arena, flags[i].name);
        }
    }
    if (tool->message) {
        words[count++] = mu_text_make(&tool->arena, "--message=%s", tool->message);
    }
    if (tool->timeout_ms >= 0) {
        words[count++] =
            mu_text_make(&tool->arena, "--timeout=%lldms", (long long)tool->timeout_ms);
    }
    words[count++] = mu_arena_strdup(&tool->arena, "--");
    for (int i = 0; i < argc; i++) {
        words[count++] = argv[i];
    }
    status = mu_spawn_foreground(
        &(struct mu_spawn){.path = program, .argv = mu_spawn_const_argv(words)});
    if (status >= 0 && WIFSIGNALED(status)) {
        return mu_tool_fail(tool, "%s was killed by signal %d; run this command again", program,
                            WTERMSIG(status));
    }
    if (status < 0 || WEXITSTATUS(status) == 127) {
        return mu_tool_fail(tool, "cannot run \"%s\"; reinstall the package", program);
    }
    return WEXITSTATUS(status);
}

int
mu_muster_setup_run_program(struct mu_tool *tool, int argc, char **argv)
{
    if ((tool->file || tool->shadow) && !tool->is_dry_run) {
        return mu_tool_usage(tool, MU_MUSTER_LIVE_ONLY);
    }
    return program_run(tool, argc, argv);
}

/* The system log has the message even where no configuration or daemon is left
 * to record it. */
int
mu_muster_setup_run_and_log(struct mu_tool *tool, mu_tool_function *run, int argc, char **argv)
{
    int code = tool->is_json ? mu_json_result_run_text_command(tool, run, argc, argv)
                             : run(tool, argc, argv);

    if (tool->message && !tool->is_dry_run) {
        openlog("muster", 0, LOG_DAEMON);
        syslog(LOG_NOTICE, "user %u ran \"%s\" (exit status %d): %s", (unsigned)getuid(),
               tool->command, code, tool->message);
        closelog();
    }
    return code;
}

int
mu_muster_setup_run(struct mu_tool *tool, int argc, char **argv)
{
    return mu_muster_setup_run_and_log(tool, mu_muster_setup_run_program, argc, argv);
}
