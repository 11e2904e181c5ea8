/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_options.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/job_request.h"
#include "base/limits.h"
#include "base/text.h"
#include "job/job.h"
#include "job/need.h"
#include "job/shell_words.h"
#include "job/task_list.h"
#include "sys/nss.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/timespec.h"
#include "tools/muster/job/job_paths.h"

/* A submission while its options are read; 'code' is that of the first that makes no
 * sense. */
struct form {
    struct mu_tool *tool;
    json_t *job;
    int32_t memory_mib; /* The memory need, if it has a unit. */
    int code;
};

static void
field_put(struct form *form, const char *name, json_t *value)
{
    (void)json_object_set_new(form->job, name, value);
}

/* Returns the value of an option that takes one, or null. As in all commands the last value
 * counts, but two values of an option that 'is_selecting' are rather meant as a list. */
static const char *
take_value(struct form *form, const char *name, bool is_selecting)
{
    const char *value = mu_arguments_text(form->tool, name);
    const char *other;
    size_t cursor = 0;

    if (value && !value[0] && !form->code) {
        form->code =
            mu_tool_reject(form->tool, MU_TOOL_USAGE, name, "option \"%s\" needs a value", name);
    }
    while (value && !form->code && (other = mu_arguments_next_value(form->tool, name, &cursor))) {
        if (strcmp(other, value) != 0 && is_selecting) {
            form->code = mu_tool_usage(form->tool,
                                       "option \"%s\" takes one value, not \"%s\" and \"%s\"; "
                                       "submit a job for each",
                                       name, other, value);
        } else if (strcmp(other, value) != 0) {
            mu_tool_warn(form->tool, "%s %s is overridden by %s %s", name, other, name, value);
        }
    }
    return form->code ? NULL : value;
}

static const char *
take_option(struct form *form, const char *name)
{
    return take_value(form, name, false);
}

/* Sets 'name' of 'object'; takes the reference to 'value'. Names must be UTF-8. */
static void
utf8_key_put(struct form *form, json_t *object, const char *name, json_t *value)
{
    if (json_object_set_new(object, name, value) < 0) {
        form->code = mu_tool_usage(form->tool, "invalid name \"%s\": expected UTF-8", name);
    }
}

static void
take_text(struct form *form, const char *option, const char *name, bool is_selecting)
{
    const char *value = take_value(form, option, is_selecting);
    json_t *text = value ? json_string(value) : NULL;

    if (text) {
        field_put(form, name, text);
    } else if (value) {
        form->code = mu_error_invalid_value(form->tool, value, option, "UTF-8");
    }
}

/* A repeated option adds to the list. */
static void
take_list(struct form *form, const char *option, const char *name)
{
    struct mu_text_buffer list;
    const char *value = NULL;
    size_t cursor = 0;
    json_t *text;

    mu_text_buffer_init(&list, &form->tool->arena);
    while (!form->code && (value = mu_arguments_next_value(form->tool, option, &cursor))) {
        if (!value[0]) {
            form->code = mu_tool_reject(form->tool, MU_TOOL_USAGE, option,
                                        "option \"%s\" needs a value", option);
        }
        mu_text_buffer_add(&list, list.length > 0 ? ",%s" : "%s", value);
    }
    text = list.length > 0 ? json_string(list.data) : NULL;
    if (text) {
        field_put(form, name, text);
    } else if (list.length > 0) {
        form->code = mu_error_invalid_value(form->tool, list.data, option, "UTF-8");
    }
}

static void
take_number(struct form *form, const char *option, const char *name, int min, int max)
{
    const char *value = take_option(form, option);
    int64_t number = mu_arguments_number(form->tool, option, 0);

    if (value && (number < min || number > max)) {
        form->code = mu_error_invalid_value(
            form->tool, value, option,
            mu_text_make(&form->tool->arena, "a number from %d to %d", min, max));
    } else if (value) {
        field_put(form, name, json_integer(number));
    }
}

/* A recurring expression is not a point in time: "0 2 * * *", "@daily", "weekly", "Mon..Fri
 * 02:30". */
static bool
is_recurring_time(const char *text)
{
    const char *slash = strchr(text, '/');
    /* Neither a date such as 01/31/2027 nor a time zone. */
    bool has_step = slash && !strchr(slash + 1, '/') && isdigit((unsigned char)slash[1]);

    return has_step || strpbrk(text, "*,") || strstr(text, "..") ||
           (text[0] == '@' && !isdigit((unsigned char)text[1])) ||
           (strlen(text) > 4 && strcmp(text + strlen(text) - 2, "ly") == 0);
}

static void
take_time(struct form *form, const char *option, const char *name)
{
    const char *value = take_option(form, option);
    const struct mu_timespec spec = {option, value, MU_USER_TIME_NEXT, .is_local = true};
    int64_t wall_ms;

    if (!value || form->code) {
        return;
    }
    if (is_recurring_time(value)) {
        form->code = mu_tool_reject(form->tool, MU_TOOL_USAGE, option,
                                    "invalid value \"%s\" for %s: a job runs only "
                                    "once; to repeat it, create a schedule: muster "
                                    "configure primitive NAME ocf:muster:schedule "
                                    "params when=\"%s\" command=...",
                                    value, option, value);
    } else if (mu_timespec_parse(form->tool, spec, &wall_ms) != MU_TOOL_OK) {
        form->code = MU_TOOL_USAGE;
    } else if (wall_ms <= mu_tool_now_ms()) {
        form->code = mu_error_invalid_value(form->tool, value, option, "a time in the future");
    } else {
        field_put(form, name, json_integer(wall_ms));
        if (strlen(value) == strlen("HHMM") && !value[strspn(value, "0123456789")]) {
            mu_tool_warn(form->tool,
                         "%s %s means %s seconds from now; write a time of day as "
                         "HH:MM",
                         option, value, value);
        }
    }
}

static void
take_flag(struct form *form, const char *option, const char *name)
{
    if (mu_arguments_has(form->tool, option)) {
        field_put(form, name, json_true());
    }
}

/* Reads N, which means 1-N, or FIRST-LAST[:STEP]. */
static bool
range_read(struct mu_arena *arena, const char *text, struct mu_job_span *ret_span)
{
    struct mu_job_span *spans;

    if (mu_job_task_list_read(text, arena, &spans) != 1) {
        return false;
    }
    *ret_span = spans[0];
    ret_span->first = strchr(text, '-') ? ret_span->first : 1;
    return ret_span->first <= ret_span->last &&
           (ret_span->last - ret_span->first) / ret_span->step < MU_JOB_PARTS_MAX;
}

/* --array 500, 0-499, 0-998:2 or 1-500%20: the tasks, and how many of them at once. */
static void
take_task_array(struct form *form)
{
    struct mu_arena *arena = &form->tool->arena;
    const char *value = take_value(form, "--array", true);
    const char *percent = value ? strchr(value, '%') : NULL;
    struct mu_job_span span;
    int64_t at_once = 0;

    if (!value) {
        return;
    }
    if (!range_read(arena, mu_arena_strndup(arena, value, strcspn(value, "%")), &span) ||
        (percent && (mu_text_parse_int64(percent + 1, &at_once) < 0 || at_once < 1))) {
        form->code = mu_tool_reject(form->tool, MU_TOOL_USAGE, "--array",
                                    "invalid value \"%s\" for --array: expected 1-N or one other "
                                    "range of up to %d tasks, such as 0-499, 0-90:10 with a step, "
                                    "or 1-500%%20 to run 20 tasks at a time",
                                    value, MU_JOB_PARTS_MAX);
        return;
    }
    field_put(form, "parts", json_integer((span.last - span.first) / span.step + 1));
    field_put(form, "at_once",
              json_integer(at_once < MU_JOB_PARTS_MAX ? at_once : MU_JOB_PARTS_MAX));
    if (span.first != 1 || span.step != 1) {
        field_put(form, "first_index", json_integer(span.first));
        field_put(form, "index_step", json_integer(span.step));
    }
}

static void
take_capacity_need(struct form *form, const char *value, json_t *needs)
{
    const char *name = mu_arena_strndup(&form->tool->arena, value, strcspn(value, "="));
    const char *text = value[strlen(name)] ? value + strlen(name) + 1 : "";
    const json_t *earlier = json_object_get(needs, name);
    bool is_memory = strcmp(name, "memory") == 0;
    int32_t amount = mu_job_need_parse_amount(name, text);

    if (!name[0] || amount == 0) {
        form->code = mu_error_invalid_value(
            form->tool, value, "--need",
            is_memory ? "memory in MiB or with a unit, such as memory=4096 or memory=4G"
                      : "NAME=AMOUNT with a positive integer, such as cpu=2 or memory=4096; "
                        "repeat the option for each name");
        return;
    }
    if (earlier && json_integer_value(earlier) != amount) {
        mu_tool_warn(form->tool, "--need %s=%lld is overridden by --need %s", name,
                     (long long)json_integer_value(earlier), value);
    }
    if (is_memory) {
        form->memory_mib = mu_job_need_has_unit(text) ? amount : 0;
    }
    utf8_key_put(form, needs, name, json_integer(amount));
}

static void
take_capacity_needs(struct form *form)
{
    json_t *needs = json_object();
    const char *value = NULL;
    size_t cursor = 0;

    while (!form->code && (value = mu_arguments_next_value(form->tool, "--need", &cursor))) {
        take_capacity_need(form, value, needs);
    }
    field_put(form, "needs", needs);
}

bool
mu_job_options_parse_id(const char *text, size_t length, uint64_t *ret_id)
{
    char digits[24];
    int64_t id = 0;

    if (text[0] < '1' || text[0] > '9' || length >= sizeof(digits) ||
        !mu_text_format(digits, sizeof(digits), "%.*s", (int)length, text) ||
        mu_text_parse_int64(digits, &id) < 0) {
        return false;
    }
    *ret_id = (uint64_t)id;
    return true;
}

/* Appends the IDs of a list such as "4,7". */
static bool
ids_read(const char *text, json_t *ids)
{
    do {
        size_t length = strcspn(text, ",");
        uint64_t id;

        if (!mu_job_options_parse_id(text, length, &id)) {
            return false;
        }
        (void)json_array_append_new(ids, json_integer((json_int_t)id));
        text += length;
    } while (*text++);
    return true;
}

static void
take_dependencies(struct form *form, const char *option, const char *name)
{
    json_auto_t *after = json_array();
    const char *value = NULL;
    size_t cursor = 0;

    while (!form->code && (value = mu_arguments_next_value(form->tool, option, &cursor))) {
        if (!ids_read(value, after)) {
            form->code = mu_error_invalid_value(form->tool, value, option,
                                                "a job ID, or several separated by commas");
        }
    }
    if (json_array_size(after) > 0) {
        field_put(form, name, json_incref(after));
    }
}

/* Whether 'text' looks like the rest of Slurm's "--export A=1,B=2". */
static bool
is_slurm_export_list(const char *text)
{
    const char *comma = text + strcspn(text, ",=");
    size_t length = *comma == ',' ? mu_shell_words_variable_length(comma + 1) : 0;

    return length > 0 && isupper((unsigned char)comma[1]) && comma[1 + length] == '=';
}

/* --env NAME takes it from here, and keeps it out of the list of processes. */
static void
take_environment(struct form *form)
{
    json_t *environment = json_object();
    const char *value = NULL;
    size_t cursor = 0;

    while (!form->code && (value = mu_arguments_next_value(form->tool, "--env", &cursor))) {
        const char *equals = strchr(value, '=');
        const char *name =
            equals ? mu_arena_strndup(&form->tool->arena, value, (size_t)(equals - value)) : value;
        const char *text = equals ? equals + 1 : getenv(name);

        if (!text) {
            form->code = mu_tool_usage(form->tool,
                                       "environment variable \"%s\" is "
                                       "not set; use --env %s=VALUE",
                                       name, name);
            break;
        }
        if (strncmp(name, "MUSTER_JOB", strlen("MUSTER_JOB")) == 0) {
            mu_tool_warn(form->tool,
                         "--env %s: names that start with MUSTER_JOB are reserved, "
                         "and the job's own variables take precedence; use another name",
                         name);
        }
        if (equals && is_slurm_export_list(text)) {
            mu_tool_warn(form->tool,
                         "--env %s: the comma and what follows are part of the value; "
                         "to set several variables, repeat the option",
                         name);
        }
        utf8_key_put(form, environment, name,
                     mu_job_request_encode_bytes(text, &form->tool->arena));
    }
    if (form->memory_mib > 0) {
        utf8_key_put(form, environment, MU_JOB_NEED_MIB_VARIABLE,
                     json_sprintf("%d", form->memory_mib));
    }
    field_put(form, "environment", environment);
}

static void
take_user(struct form *form)
{
    const char *name = take_value(form, "--user", true);
    struct mu_nss_user user;

    if (!name || form->code) {
        return;
    }
    if (!mu_nss_find_user(name, &user)) {
        form->code = mu_tool_fail(form->tool,
                                  "user \"%s\" not found on this node; specify a name that "
                                  "\"getent passwd\" finds",
                                  name);
        return;
    }
    take_text(form, "--user", "user", true);
    field_put(form, "uid", json_integer(user.uid));
}

static void
take_priority(struct form *form)
{
    bool is_root = geteuid() == 0;

    take_number(form, "--priority", "priority", INT32_MIN, INT32_MAX);
    if (!form->code && !is_root && mu_arguments_number(form->tool, "--priority", 0) > 0) {
        mu_tool_say(form->tool, "A priority above 0 orders only the jobs of the same user.");
    }
}

static void
take_duration(struct form *form, const char *option, const char *name, int64_t min_ms)
{
    const char *value = take_option(form, option);
    int64_t duration_ms = mu_arguments_number(form->tool, option, 0);

    if (value && duration_ms < min_ms) {
        form->code =
            mu_error_invalid_value(form->tool, value, option, "a duration such as 90 or 2h");
    } else if (value) {
        field_put(form, name, json_integer(duration_ms));
    }
}

int
mu_job_options_read_time(struct mu_tool *tool, const char *option, json_t *object, const char *name)
{
    struct form form = {.tool = tool, .job = object};

    take_time(&form, option, name);
    return form.code;
}

static int
options_read(struct mu_tool *tool, json_t *job, struct mu_job_paths *ret_paths)
{
    struct form *form = &(struct form){.tool = tool, .job = job};
    const char *directory;

    take_text(form, "--name", "name", false);
    take_text(form, "--queue", "queue", false);
    take_text(form, "--node", "node", true);
    take_text(form, "--with", "resource", true);
    take_number(form, "--nodes", "nodes", 1, MU_NODES_COUNT_MAX);
    take_list(form, "--constraint", "constraint");
    take_list(form, "--exclude", "exclude");
    take_priority(form);
    take_number(form, "--retries", "retries", 0, MU_JOB_RETRIES_MAX);
    take_duration(form, "--retry-delay", "retry_delay_ms", 0);
    take_duration(form, "--limit", "limit_ms", 1);
    take_time(form, "--at", "not_before_ms");
    take_time(form, "--begin-by", "begin_by_ms");
    take_flag(form, "--once", "once");
    take_flag(form, "--hold", "held");
    take_task_array(form);
    take_capacity_needs(form);
    take_dependencies(form, "--after", "after");
    take_dependencies(form, "--after-failure", "after_failure");
    take_dependencies(form, "--after-any", "after_any");
    take_environment(form);
    take_user(form);
    ret_paths->script = take_value(form, "--script", true);
    ret_paths->output = take_option(form, "--output");
    ret_paths->directory = take_option(form, "--directory");
    directory = take_option(form, "--folder");
    if (directory && ret_paths->directory && strcmp(directory, ret_paths->directory) != 0) {
        mu_tool_warn(tool, "--folder %s is overridden by --directory %s", directory,
                     ret_paths->directory);
    }
    ret_paths->directory = ret_paths->directory ? ret_paths->directory : directory;
    if (tool->timeout_ms >= 0 && !tool->is_waiting) {
        mu_tool_warn(tool, "--timeout limits only the wait of this command; to limit the run "
                           "time of the job, use --limit");
    }
    return form->code;
}

int
mu_job_options_read_submission(struct mu_tool *tool, int argc, char **argv, json_t *job)
{
    struct mu_job_paths paths = {0};
    int own_count = argc - tool->rest_count;
    json_t *words = json_array();
    int code = options_read(tool, job, &paths);

    for (int i = own_count; i < argc; i++) {
        (void)json_array_append_new(words, mu_job_request_encode_bytes(argv[i], &tool->arena));
    }
    (void)json_object_set_new(job, "command", words);
    if (code) {
        return code;
    }
    if (own_count > 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\": the command must follow \"--\", as in "
                             "\"muster job %s -- %s ...\"; to send a file to the node, use "
                             "--script FILE",
                             argv[0], tool->datum, argv[0]);
    }
    if (tool->rest_count == 0 && !paths.script) {
        return mu_tool_usage(tool, "missing argument: COMMAND (after \"--\"), or --script FILE "
                                   "(\"-\" for standard input)");
    }
    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    paths.program = paths.script ? NULL : argv[0];
    return mu_job_paths_read_options(tool, &paths, job);
}
