/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_paths.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/job_request.h"
#include "base/text.h"
#include "job/spec.h"
#include "sys/nss.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"

static void
bytes_field_set(struct mu_tool *tool, json_t *job, const char *name, const char *bytes)
{
    (void)json_object_set_new(job, name, mu_job_request_encode_bytes(bytes, &tool->arena));
}

/* Null, with errno, if it has been removed. */
static const char *
current_directory(struct mu_tool *tool)
{
    return getcwd(mu_arena_new(&tool->arena, char, PATH_MAX), PATH_MAX);
}

/* Makes '*path' absolute. */
static int
directory_resolve(struct mu_tool *tool, const char **path)
{
    const char *rest = *path;
    const char *base;

    if (rest[0] == '/') {
        return MU_TOOL_OK;
    }
    base = current_directory(tool);
    if (!base) {
        return mu_tool_fail(tool,
                            "cannot resolve --directory \"%s\" in the current directory: %s; "
                            "specify an absolute path",
                            rest, strerror(errno));
    }
    while (rest[0] == '.' && (rest[1] == '/' || !rest[1])) {
        rest += 1 + strspn(rest + 1, "/");
    }
    *path = mu_text_make(&tool->arena, "%s%s%s", base, rest[0] && base[1] ? "/" : "", rest);
    return MU_TOOL_OK;
}

static int
tilde_refuse(struct mu_tool *tool, const char *option, const char *path)
{
    return mu_error_invalid_value(
        tool, path, option, "a path without \"~\", which the shell has not expanded; use $HOME");
}

static int
working_directory_set(struct mu_tool *tool, const char *path, json_t *job)
{
    int code =
        path[0] == '~' ? tilde_refuse(tool, "--directory", path) : directory_resolve(tool, &path);

    if (!code) {
        bytes_field_set(tool, job, "folder", path);
    }
    return code;
}

/* A name without any placeholder is literal, as in release 0.2. */
static int
output_path_set(struct mu_tool *tool, const struct mu_job_paths *paths, json_t *job)
{
    const char *path = paths->output;
    const char *unknown;
    bool is_pattern = mu_job_count_placeholders(path, &unknown) > 0;

    if (path[0] == '~') {
        return tilde_refuse(tool, "--output", path);
    }
    if (strcmp(path, "-") == 0 || strcmp(path, ".") == 0 || strcmp(path, "..") == 0) {
        return mu_error_invalid_value(
            tool, path, "--output",
            "a file; without this option, \"muster job output\" prints the "
            "output");
    }
    if (unknown && !is_pattern) {
        mu_tool_warn(tool,
                     "\"%.2s\" in --output is not replaced; the placeholders are %%j (job "
                     "ID), %%a (task), %%x (job name) and %%N (node)",
                     unknown);
    }
    /* A pattern with an unknown placeholder will be refused. */
    if (!paths->directory && path[0] != '/' && !(is_pattern && unknown)) {
        mu_tool_say(tool,
                    "The output file \"%s\" is in the home directory of the job's user; for the "
                    "current directory, add \"--directory .\".",
                    path);
    }
    bytes_field_set(tool, job, "output", path);
    if (is_pattern) {
        (void)json_object_set_new(job, "output_pattern", json_true());
    }
    return MU_TOOL_OK;
}

/* Reads a little more than a script may have: the request is refused then, and endless input
 * ends. 0 or negative errno. */
static int
script_read(struct mu_tool *tool, const char *path, char **ret_text, size_t *ret_size)
{
    enum { READ_SIZE = MU_JOB_SCRIPT_SIZE_MAX + 16 };
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    int error;

    if (!file) {
        return -errno;
    }
    *ret_text = mu_arena_new(&tool->arena, char, READ_SIZE + 1);
    *ret_size = fread(*ret_text, 1, READ_SIZE, file);
    error = ferror(file) ? -errno : 0;
    if (file != stdin) {
        (void)fclose(file);
    }
    return error;
}

static int
script_attach(struct mu_tool *tool, const char *path, json_t *job)
{
    const char *slash = strrchr(path, '/');
    const char *name = strcmp(path, "-") == 0 ? "script" : path;
    char *text = NULL;
    size_t size = 0;
    int error = script_read(tool, path, &text, &size);

    if (error < 0 || !text) {
        return mu_error_file(tool, "read", path, error);
    }
    if (strlen(text) != size) {
        return mu_tool_reject(tool, MU_TOOL_FAILED, "command",
                              "cannot use \"%s\" as a script: it contains NUL bytes; save it as "
                              "UTF-8, or if it is a program, specify it after \"--\"",
                              path);
    }
    if (strncmp(text, "#SBATCH", strlen("#SBATCH")) == 0 || strstr(text, "\n#SBATCH")) {
        mu_tool_warn(tool, "the #SBATCH lines of the script have no effect; specify these "
                           "settings as options of \"muster job submit\"");
    }
    bytes_field_set(tool, job, "script", text);
    (void)json_array_insert_new(
        json_object_get(job, "command"), 0,
        mu_job_request_encode_bytes(slash ? slash + 1 : name, &tool->arena));
    return MU_TOOL_OK;
}

/* The program is looked up on the job's node, so these are only likely mistakes. */
static void
suspicious_command_warn(struct mu_tool *tool, const struct mu_job_paths *paths)
{
    const char *program = paths->program;
    const char *here;
    struct mu_nss_user user;

    if (strpbrk(program, " \n") && access(program, F_OK) < 0) {
        mu_tool_warn(tool,
                     "\"%s\" is run as the name of one program; for a shell command, use "
                     "-- sh -c 'COMMAND'",
                     program);
    }
    if (paths->directory || program[0] == '/' || !strchr(program, '/') ||
        access(program, F_OK) < 0) {
        return;
    }
    here = current_directory(tool);
    if (here && mu_nss_find_uid(geteuid(), &user) && strcmp(here, user.home) != 0) {
        mu_tool_warn(tool,
                     "\"%s\" is relative to the job's home directory; to run it in the "
                     "current directory, add \"--directory .\"",
                     program);
    }
}

int
mu_job_paths_read_options(struct mu_tool *tool, const struct mu_job_paths *paths, json_t *job)
{
    int code = paths->directory ? working_directory_set(tool, paths->directory, job) : MU_TOOL_OK;

    if (!code && paths->output) {
        code = output_path_set(tool, paths, job);
    }
    if (!code && paths->script) {
        code = script_attach(tool, paths->script, job);
    }
    if (!code && paths->program) {
        suspicious_command_warn(tool, paths);
    }
    return code;
}

/* A file that is partly read belongs to the caller, such as a "while read" loop. */
static bool
has_unread_input(const struct stat *input)
{
    int size = 0;

    if (S_ISFIFO(input->st_mode)) {
        return ioctl(STDIN_FILENO, FIONREAD, &size) == 0 && size > 0;
    }
    return S_ISREG(input->st_mode) && input->st_size > 0 && lseek(STDIN_FILENO, 0, SEEK_CUR) == 0;
}

static bool
is_script_input(const char *path, const struct stat *input)
{
    struct stat script;

    return path &&
           (strcmp(path, "-") == 0 || (stat(path, &script) == 0 && script.st_dev == input->st_dev &&
                                       script.st_ino == input->st_ino));
}

void
mu_job_paths_warn_unread_input(const struct mu_tool *tool)
{
    struct stat input;

    /* In a session, standard input can hold the next commands. */
    if (!tool->session && fstat(STDIN_FILENO, &input) == 0 && has_unread_input(&input) &&
        !is_script_input(mu_arguments_text(tool, "--script"), &input)) {
        mu_tool_warn(tool, "the job does not get the data on standard input; to distribute data to "
                           "tasks, use \"muster job map --pipe\"; to submit a script, use "
                           "\"--script -\"");
    }
}
