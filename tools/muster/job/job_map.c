/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster job map": checks the command line, and runs muster-map, which does the work. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "job/dispatch.h"
#include "job/placeholder.h"
#include "sys/file_io.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/muster/cli/helper.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_names.h"
#include "tools/muster/job/job_options.h"
#include "tools/muster/job/job_preview.h"

enum { BLOCK_SIZE = 1 << 20, BLOCK_SIZE_MAX = 512 << 20, FILES_MAX = 256 };

static const char *
base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

/* Returns the script of a "sh -c SCRIPT" anywhere in the command, or null. */
static const char *
shell_script_find(int argc, char **argv)
{
    bool is_shell = false;
    bool takes_script = false;
    bool takes_value = false;

    for (int i = 0; i < argc; i++) {
        const bool is_option = argv[i][0] == '-' || argv[i][0] == '+';

        if (takes_script && !is_option && !takes_value) {
            return argv[i];
        }
        takes_script |= is_shell && argv[i][0] == '-' && argv[i][1] != '-' && strchr(argv[i], 'c');
        /* The options of the shell end at the name of a script file; -o takes a value. */
        is_shell &= is_option || takes_value;
        takes_value = is_option && strpbrk(argv[i], "oO");
        is_shell |= mu_tool_is_one_of(base_name(argv[i]), "sh bash dash ash ksh mksh zsh");
    }
    return NULL;
}

static int
command_check(struct mu_tool *tool, int argc, char **argv)
{
    const char *script = shell_script_find(argc, argv);
    const bool is_piped = mu_arguments_has(tool, "--pipe");

    for (int i = 0; i < argc; i++) {
        if (strcmp(argv[i], ":::") == 0 || strcmp(argv[i], "::::") == 0) {
            return mu_tool_usage(tool,
                                 "\"%s\" is not supported: the inputs come from standard "
                                 "input, as in: seq 10 | muster job map -- COMMAND {}",
                                 argv[i]);
        }
        if (strstr(argv[i], "{%}") || strcmp(argv[i], "{1}") == 0) {
            mu_tool_warn(tool,
                         "\"%s\" is passed unchanged: a map has no {%%} or {1}; see "
                         "\"muster job map --help\"",
                         argv[i]);
        }
        if (is_piped && strcmp(argv[i], "{}") == 0) {
            return mu_tool_usage(tool, "with --pipe, a task reads its input from standard input; "
                                       "remove \"{}\" or --pipe");
        }
    }
    if (!is_piped && script && mu_placeholder_uses_input(script)) {
        return mu_tool_usage(tool, "a placeholder inside a shell script would run the input as "
                                   "code; pass it as an argument: -- sh -c 'COMMAND \"$1\"' sh {}");
    }
    return MU_TOOL_OK;
}

static int
block_size_read(struct mu_tool *tool, json_t *settings)
{
    const char *text = mu_arguments_text(tool, "--block");
    char *unit = NULL;
    const long long number = text ? strtoll(text, &unit, 10) : BLOCK_SIZE;
    const char *units = "KM";
    const char *found = unit && unit[0] && !unit[1] ? strchr(units, unit[0] & ~0x20) : NULL;
    const int shift = found && *found ? 10 * (int)(found - units + 1) : 0;

    if (!mu_arguments_has(tool, "--pipe")) {
        return text ? mu_tool_usage(tool, "--block has no effect without --pipe; add that")
                    : MU_TOOL_OK;
    }
    if (number < 1 || number > BLOCK_SIZE_MAX >> shift || (unit && unit[0] && shift == 0)) {
        return mu_error_invalid_value(tool, text, "--block",
                                      "a size up to 512M, such as 64K or 10M");
    }
    (void)json_object_set_new(settings, "block_size", json_integer(number << shift));
    return MU_TOOL_OK;
}

/* Appends the files to 'arguments', which has room for FILES_MAX. */
static int
files_read(struct mu_tool *tool, const json_t *job, const char **arguments)
{
    size_t cursor = 0;
    size_t count = 0;

    for (const char *path; (path = mu_arguments_next_value(tool, "--send", &cursor)); count++) {
        if (count == FILES_MAX) {
            return mu_tool_usage(tool, "at most %d files can be sent; pack them with tar",
                                 FILES_MAX);
        }
        if (access(path, R_OK) < 0) {
            return mu_error_file(tool, "read", path, -errno);
        }
        for (size_t i = 0; i < count; i++) {
            if (strcmp(base_name(arguments[i]), base_name(path)) == 0) {
                return mu_tool_usage(tool,
                                     "cannot send two files named \"%s\": they arrive in one "
                                     "directory; rename one",
                                     base_name(path));
            }
        }
        arguments[count] = path;
    }
    if (count > 0 && json_object_get(job, "folder")) {
        return mu_tool_usage(tool, "with --send, the tasks run in the temporary directory that has "
                                   "the files; omit --directory");
    }
    return MU_TOOL_OK;
}

/* The cluster runs the slots; the options that concern single tasks are up to the client. */
static int
settings_read(struct mu_tool *tool, json_t *settings, json_t *job)
{
    static const char *const task_options[] = {"retries", "limit_ms", "once"};
    const int64_t slots = mu_arguments_number(tool, "--jobs", MU_DISPATCH_SLOTS_MAX);

    if (slots < 1 || slots > MU_DISPATCH_SLOTS_MAX) {
        return mu_error_invalid_value(
            tool, mu_arguments_text(tool, "--jobs"), "--jobs",
            mu_text_make(&tool->arena, "a number from 1 to %d", MU_DISPATCH_SLOTS_MAX));
    }
    if (mu_field_is_true(job, "once") && mu_field_number(job, "retries") > 0) {
        return mu_tool_usage(tool, "a task that runs at most once cannot have retries; specify "
                                   "only one of the two");
    }
    for (size_t i = 0; i < sizeof(task_options) / sizeof(task_options[0]); i++) {
        (void)json_object_set(settings, task_options[i], json_object_get(job, task_options[i]));
        (void)json_object_del(job, task_options[i]);
    }
    (void)json_object_set_new(job, "slots", json_integer(slots));
    (void)json_object_set_new(settings, "null", json_boolean(mu_arguments_has(tool, "--null")));
    (void)json_object_set_new(settings, "progress",
                              json_boolean(!tool->is_quiet && isatty(STDERR_FILENO)));
    return block_size_read(tool, settings);
}

/* The settings can have secrets, so they are not on the command line. */
static int
client_run(struct mu_tool *tool, const json_t *settings, const char **arguments)
{
    char *text = json_dumps(settings, JSON_COMPACT);
    const int fd = text ? mu_file_open_memory(text, strlen(text)) : -1;
    int result = fd < 0 || fcntl(fd, F_SETFD, 0) < 0 ? -errno : 0;

    free(text);
    arguments[0] = mu_helper_find(tool, "muster-map");
    arguments[1] = mu_text_make(&tool->arena, "/proc/self/fd/%d", fd);
    if (result == 0) {
        result = mu_spawn_foreground(
            &(struct mu_spawn){.argv = arguments, .options.parent_death_signal = SIGTERM});
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (result < 0) {
        return mu_error_file(tool, "run", arguments[0], result);
    }
    return WIFEXITED(result) ? WEXITSTATUS(result) : MU_JOB_STATUS_SIGNAL + WTERMSIG(result);
}

static int
common_options_check(struct mu_tool *tool)
{
    /* A file of this program would take the place of a descriptor that is closed. */
    if (fcntl(STDIN_FILENO, F_GETFD) < 0 || fcntl(STDOUT_FILENO, F_GETFD) < 0 ||
        fcntl(STDERR_FILENO, F_GETFD) < 0) {
        return mu_tool_usage(tool, "standard input, output or error is closed; redirect it to "
                                   "/dev/null instead");
    }
    if (tool->is_json && !tool->is_dry_run) {
        return mu_tool_usage(tool, "a map prints the output of its tasks unchanged; omit --format");
    }
    if (tool->timeout_ms >= 0) {
        return mu_tool_usage(tool, "a map has no --timeout; use --limit for each task, or "
                                   "timeout(1) for the whole command");
    }
    if (mu_text_equal_or_null(mu_arguments_text(tool, "--script"), "-")) {
        return mu_tool_usage(tool, "standard input has the inputs of a map; name a file with "
                                   "--script");
    }
    return MU_TOOL_OK;
}

int
mu_muster_job_map(struct mu_tool *tool, int argc, char **argv)
{
    json_t *job = json_object();
    json_auto_t *settings = json_pack("{s:o}", "job", job);
    const char **arguments = mu_arena_new(&tool->arena, const char *, FILES_MAX + 3);
    struct mu_connection *daemon = NULL;
    int code = common_options_check(tool);

    code = code ? code : mu_job_options_read_submission(tool, argc, argv, job);
    code = code ? code : command_check(tool, argc, argv);
    code = code ? code : settings_read(tool, settings, job);
    code = code ? code : files_read(tool, job, arguments + 2);
    if (!code && tool->is_dry_run) {
        json_auto_t *requests = json_pack("[{s:s, s:O}]", "request", "job-submit", "job", job);

        return mu_job_preview_show(tool, requests);
    }
    code = code ? code : mu_client_open(tool, &daemon);
    mu_connection_close(daemon);
    if (code) {
        return code;
    }
    mu_job_names_warn_unknown(tool, job);
    if (isatty(STDIN_FILENO)) {
        mu_tool_warn(tool, "reading the inputs from the terminal; end them with Ctrl-D");
    }
    return client_run(tool, settings, arguments);
}
