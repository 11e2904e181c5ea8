/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Setup: hands the commands that make clusters over to their own program; see
 * tools/setup/setup.h. */

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/commands/commands.h"

enum { PATH_SIZE = 1024 };

/* Beside this program before it is installed, else next to its folder, wherever
 * that was put. */
static const char *
program_find(struct mu_tool *tool)
{
    char folder[PATH_SIZE];
    ssize_t length = readlink("/proc/self/exe", folder, sizeof(folder) - 1);
    const char *path;

    folder[length > 0 ? length : 0] = '\0';
    folder[strrchr(folder, '/') ? strrchr(folder, '/') - folder : 0] = '\0';
    path = mu_text_make(&tool->arena, "%s/muster-setup", folder);
    return access(path, X_OK) == 0
               ? path
               : mu_text_make(&tool->arena, "%s/../libexec/muster/muster-setup",
                              folder);
}

/* An interrupt is for the other program, which undoes what it has begun. */
static int
program_run(struct mu_tool *tool, int argc, char **argv)
{
    const char *program = program_find(tool);
    char **words = mu_arena_new(&tool->arena, char *, (size_t)argc + 10);
    void (*before)(int) = signal(SIGINT, SIG_IGN);
    int status = 0;
    int count = 0;
    pid_t child;

    words[count++] = mu_arena_strdup(&tool->arena, "muster-setup");
    words[count++] = mu_arena_strdup(&tool->arena, tool->datum);
    for (int i = 0; i < argc; i++) {
        words[count++] = argv[i];
    }
    if (tool->is_yes) {
        words[count++] = mu_arena_strdup(&tool->arena, "--yes");
    }
    if (tool->is_dry_run) {
        words[count++] = mu_arena_strdup(&tool->arena, "--dry-run");
    }
    if (tool->is_forced) {
        words[count++] = mu_arena_strdup(&tool->arena, "--force");
    }
    if (tool->is_quiet) {
        words[count++] = mu_arena_strdup(&tool->arena, "--quiet");
    }
    if (tool->is_waiting) {
        words[count++] = mu_arena_strdup(&tool->arena, "--wait");
    }
    if (tool->timeout_ms >= 0) {
        words[count++] = mu_text_make(&tool->arena, "--timeout=%lldms",
                                      (long long)tool->timeout_ms);
    }
    (void)fflush(stdout);
    child = fork();
    if (child == 0) {
        (void)signal(SIGINT, SIG_DFL);
        (void)execv(program, words);
        _exit(127);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    (void)signal(SIGINT, before);
    if (child < 0 || !WIFEXITED(status) || WEXITSTATUS(status) == 127) {
        return mu_tool_fail(tool, "%s cannot be run; install the package again",
                            program);
    }
    return WEXITSTATUS(status);
}

int
mu_muster_setup_run(struct mu_tool *tool, int argc, char **argv)
{
    if ((tool->file || tool->shadow) && !tool->is_dry_run) {
        return mu_tool_usage(tool, "this command acts on the live cluster; "
                                   "leave out --file, --shadow, CIB_file and "
                                   "CIB_shadow");
    }
    return program_run(tool, argc, argv);
}
