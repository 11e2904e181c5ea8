/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/job_request.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/array.h"
#include "base/field.h"
#include "base/limits.h"
#include "base/text.h"
#include "job/dispatch.h"
#include "job/spec.h"
#include "job/task_list.h"
#include "replica/body.h"

/* The end of the year 9999. */
static const int64_t WALL_MS_MAX = INT64_C(253402300799999);
static const int64_t RETRY_DELAY_MS_MAX = INT64_C(30) * 24 * 60 * 60 * 1000;

/* A name that is derived from a command is cut to this length, if it is too long. */
enum { DERIVED_NAME_LENGTH = 64 };

/* A submission being parsed. Only the first error is reported. */
struct form {
    json_t *json;
    struct mu_arena *arena;
    struct mu_errbuf *err;
    const char *field; /* That is being read, or null. */
    int rc;
};

MU_PRINTF(2, 3)
static void
form_set_error(struct form *form, const char *format, ...)
{
    va_list args;
    char text[MU_ERRBUF_SIZE];

    if (form->rc == 0) {
        va_start(args, format);
        (void)mu_text_vformat(text, sizeof(text), format, args);
        va_end(args);
        mu_errbuf_set(form->err, "%s", text);
        mu_errbuf_set_field(form->err, form->field);
        form->rc = -EINVAL;
    }
}

static const char *
form_read_text(struct form *form, const char *name)
{
    const json_t *value = json_object_get(form->json, name);

    if (value && !json_is_null(value) && !json_is_string(value)) {
        form_set_error(form,
                       "invalid value for job field \"%s\": expected a "
                       "string",
                       name);
    }
    return json_is_string(value) ? mu_arena_strdup(form->arena, json_string_value(value)) : "";
}

/* Returns the field, or null if it is absent, null, or not of 'type', which is refused. */
static json_t *
form_read_container(struct form *form, const char *name, json_type type)
{
    json_t *value = json_object_get(form->json, name);

    if (value && !json_is_null(value) && json_typeof(value) != type) {
        form_set_error(form, "invalid value for job field \"%s\": expected an %s", name,
                       type == JSON_ARRAY ? "array" : "object");
    }
    return value && json_typeof(value) == type ? value : NULL;
}

static bool
form_has_field(const struct form *form, const char *name)
{
    const json_t *value = json_object_get(form->json, name);

    return value && !json_is_null(value);
}

static int
hex_digit_value(char digit)
{
    static const char digits[] = "0123456789abcdef0123456789ABCDEF";
    const char *found = digit ? strchr(digits, digit) : NULL;

    return found ? (int)(found - digits) % 16 : -1;
}

/* Decodes what mu_job_request_encode_bytes() makes. Null: 'value' is neither form, or has a NUL. */
static const char *
text_or_hex_decode(struct mu_arena *arena, const json_t *value)
{
    const char *hex = mu_field_text(value, "hex");
    char *bytes;

    if (json_is_string(value)) {
        return mu_arena_strdup(arena, json_string_value(value));
    }
    if (!hex || json_object_size(value) != 1) {
        return NULL;
    }
    bytes = mu_arena_new(arena, char, strlen(hex) / 2 + 1);
    for (size_t i = 0; hex[2 * i]; i++) {
        int high = hex_digit_value(hex[2 * i]);
        int low = hex_digit_value(hex[2 * i + 1]);

        if (high < 0 || low < 0 || high + low == 0) {
            return NULL;
        }
        bytes[i] = (char)(high * 16 + low);
    }
    return bytes;
}

json_t *
mu_job_request_encode_bytes(const char *bytes, struct mu_arena *scratch)
{
    json_t *text = json_string(bytes);
    struct mu_text_buffer hex;

    if (text) {
        return text;
    }
    mu_text_buffer_init(&hex, scratch);
    for (const char *at = bytes; *at; at++) {
        mu_text_buffer_add(&hex, "%02x", (unsigned char)*at);
    }
    return json_pack("{s:s}", "hex", hex.data);
}

/* As form_read_text(), for what need not be UTF-8. */
static const char *
form_read_bytes(struct form *form, const char *name)
{
    const char *bytes = form_has_field(form, name)
                            ? text_or_hex_decode(form->arena, json_object_get(form->json, name))
                            : "";

    if (!bytes) {
        form_set_error(form, "invalid value for job field \"%s\": expected a string", name);
    }
    return bytes ? bytes : "";
}

static int64_t
form_read_number(struct form *form, const char *name, int64_t min, int64_t max)
{
    const json_t *value = json_object_get(form->json, name);
    int64_t number = json_is_integer(value) ? json_integer_value(value) : 0;

    if (value && !json_is_null(value) &&
        (!json_is_integer(value) || number < min || number > max)) {
        form_set_error(form,
                       "invalid value for job field \"%s\": expected a "
                       "number from %" PRId64 " to %" PRId64,
                       name, min, max);
        return 0;
    }
    return number;
}

static bool
form_read_flag(struct form *form, const char *name)
{
    const json_t *value = json_object_get(form->json, name);

    if (value && !json_is_null(value) && !json_is_boolean(value)) {
        form_set_error(form,
                       "invalid value for job field \"%s\": expected true "
                       "or false",
                       name);
    }
    return json_is_true(value);
}

static void
form_read_command(struct form *form, struct mu_job_spec *spec)
{
    const json_t *words = form_read_container(form, "command", JSON_ARRAY);
    size_t count = json_array_size(words);

    spec->words = mu_arena_new(form->arena, const char *, count + 2);
    for (size_t i = 0; i < count; i++) {
        const char *word = text_or_hex_decode(form->arena, json_array_get(words, i));

        if (!word) {
            form_set_error(form, "invalid value for job field \"command\": "
                                 "expected an array of strings");
            return;
        }
        spec->words[spec->words_count++] = word;
    }
    if (count == 0 && spec->script[0]) {
        spec->words[spec->words_count++] = "script";
    } else if (count == 0 || !spec->words[0][0]) {
        form_set_error(form, "the job has no command; specify a program and its arguments");
    }
}

static void
form_read_script(struct form *form, struct mu_job_spec *spec)
{
    static const char mark[] = "\xef\xbb\xbf";
    const char *script = form_read_bytes(form, "script");

    /* The kernel would not see the "#!" behind a byte order mark. */
    spec->script = strncmp(script, mark, strlen(mark)) == 0 ? script + strlen(mark) : script;
    if (strlen(spec->script) > MU_JOB_SCRIPT_SIZE_MAX) {
        form_set_error(form,
                       "the script is larger than %d KiB; install it on the nodes and submit its "
                       "path as the command",
                       MU_JOB_SCRIPT_SIZE_MAX >> 10);
    } else if (strstr(spec->script, "\r\n") ||
               (strchr(spec->script, '\r') && !strchr(spec->script, '\n'))) {
        form_set_error(form, "the script has line endings with a carriage return, which a shell "
                             "takes for part of the command; convert them with dos2unix");
    } else if (form_has_field(form, "script") && !spec->script[strspn(spec->script, " \t\n")]) {
        form_set_error(form, "the script is empty; check the file, or the command that prints it");
    }
}

static void
form_read_paths(struct form *form, struct mu_job_spec *spec)
{
    const char *unknown = NULL;

    spec->folder =
        form_read_bytes(form, form_has_field(form, "directory") ? "directory" : "folder");
    spec->output = form_read_bytes(form, "output");
    spec->is_output_pattern = form_read_flag(form, "output_pattern") &&
                              mu_job_count_placeholders(spec->output, &unknown) > 0;
    if (form_has_field(form, "directory") && form_has_field(form, "folder")) {
        form_set_error(form,
                       "the job has the field \"directory\" also by its older name; omit one");
    }
    if (spec->folder[0] && spec->folder[0] != '/') {
        form_set_error(form, "invalid working directory of the job: expected an absolute path");
    }
    if (spec->output[0] && spec->output[strlen(spec->output) - 1] == '/') {
        form_set_error(form, "the output of a job must be a file, not a directory; append a name "
                             "such as %%j.%%a.log");
    }
    if (unknown) {
        form_set_error(
            form,
            "unknown placeholder \"%s\" in the name of the output file; expected %%j (job "
            "ID), %%a (task), %%x (job name), %%N (node) or %%%%",
            mu_text_clean(form->arena, mu_text_make(form->arena, "%.2s", unknown), MU_TEXT_LINE));
    }
}

static void
form_read_environment(struct form *form, struct mu_job_spec *spec)
{
    json_t *environment = form_read_container(form, "environment", JSON_OBJECT);
    size_t count = json_object_size(environment);
    const char *name;
    json_t *value;

    spec->environment = mu_arena_new(form->arena, struct mu_pair, count + 1);
    json_object_foreach(environment, name, value)
    {
        const char *bytes = text_or_hex_decode(form->arena, value);

        if (!bytes || !name[0] || strchr(name, '=')) {
            form_set_error(form,
                           "invalid environment variable \"%.64s\": "
                           "expected a name without \"=\" and a string value",
                           name);
            return;
        }
        spec->environment[spec->environment_count++] =
            (struct mu_pair){mu_arena_strdup(form->arena, name), bytes};
    }
}

static void
form_read_needs(struct form *form, struct mu_job *job)
{
    json_t *needs = form_read_container(form, "needs", JSON_OBJECT);
    const char *name;
    json_t *value;

    job->needs = mu_arena_new(form->arena, struct mu_job_need, MU_JOB_NEEDS_MAX);
    json_object_foreach(needs, name, value)
    {
        if (!json_is_integer(value) || json_integer_value(value) < 1 ||
            json_integer_value(value) > INT32_MAX) {
            form_set_error(form,
                           "invalid amount for job requirement \"%.64s\": "
                           "expected a positive integer",
                           name);
            return;
        }
        if (strlen(name) >= MU_NAME_SIZE_MAX) {
            form_set_error(form,
                           "the name of job requirement \"%.64s\" is too long; the limit is "
                           "%d characters",
                           name, MU_NAME_SIZE_MAX - 1);
            return;
        }
        if (job->needs_count == MU_JOB_NEEDS_MAX) {
            form_set_error(form, "a job can have at most %d capacity requirements",
                           MU_JOB_NEEDS_MAX);
            return;
        }
        job->needs[job->needs_count++] = (struct mu_job_need){mu_arena_strdup(form->arena, name),
                                                              (int32_t)json_integer_value(value)};
    }
}

static void
form_read_dependencies(struct form *form, const char *name, enum mu_job_after kind,
                       struct mu_job *job)
{
    const json_t *after = form_read_container(form, name, JSON_ARRAY);

    if (job->after_count + json_array_size(after) > MU_JOB_AFTER_MAX) {
        form_set_error(form,
                       "a job can depend on at most %d other jobs; submit them as one job array, "
                       "or collect them in a job that runs \"true\"",
                       MU_JOB_AFTER_MAX);
        return;
    }
    for (size_t i = 0; i < json_array_size(after); i++) {
        json_int_t id = json_integer_value(json_array_get(after, i));

        if (id < 1) {
            form_set_error(form, "invalid value for job field \"%s\": expected an array of job IDs",
                           name);
            return;
        }
        for (uint32_t k = 0; k < job->after_count; k++) {
            if (job->after[k] == (uint64_t)id && job->after_kinds[k] != kind) {
                form_set_error(form,
                               "the job depends on different outcomes of job %" PRId64 "; to run "
                               "after success or failure, use only --after-any",
                               (int64_t)id);
            }
        }
        job->after_kinds[job->after_count] = kind;
        job->after[job->after_count++] = (uint64_t)id;
        job->has_options |= kind != MU_JOB_AFTER_SUCCESS;
    }
}

static bool
is_known_field(const char *name)
{
    static const char *const names[] = {
        "name",           "command",    "user",           "uid",
        "folder",         "output",     "environment",    "needs",
        "queue",          "node",       "resource",       "priority",
        "parts",          "at_once",    "retries",        "limit_ms",
        "after",          "held",       "once",           "not_before_ms",
        "begin_by_ms",    "series",     "due_ms",         "left_out",
        "first_index",    "index_step", "after_failure",  "after_any",
        "retry_delay_ms", "script",     "output_pattern", "next_due_ms",
        "calendar",       "manual",     "directory",      "nodes",
        "slots",          "constraint", "exclude"};

    return MU_ANY(field, names, MU_COUNT(names), strcmp(*field, name) == 0);
}

/* Accepted means obeyed: what is not known here is refused. */
static void
form_reject_unknown_fields(struct form *form)
{
    const char *name;
    json_t *value;

    json_object_foreach(form->json, name, value)
    {
        if (!is_known_field(name)) {
            form_set_error(form,
                           "unknown job field \"%.64s\"; the client might "
                           "be newer than musterd",
                           name);
        }
    }
}

/* Only root may submit for another user. */
static void
form_read_user(struct form *form, const struct mu_api_credentials *credentials, struct mu_job *job,
               struct mu_job_spec *spec)
{
    const char *user = form_read_text(form, "user");
    const json_t *uid = json_object_get(form->json, "uid");

    job->user = mu_arena_strdup(form->arena, credentials->user);
    spec->uid = credentials->uid;
    if (!user[0] && form_has_field(form, "uid") &&
        form_read_number(form, "uid", 0, UINT32_MAX) != credentials->uid) {
        form_set_error(form,
                       "missing job field \"user\": expected the name that belongs to \"uid\"");
    }
    if (!user[0] || strcmp(user, job->user) == 0) {
        return;
    }
    if (credentials->uid != 0) {
        form_set_error(form,
                       "permission denied: user \"%s\" cannot submit jobs "
                       "as user \"%s\"; this requires root",
                       credentials->user, user);
    } else if (!json_is_integer(uid)) {
        form_set_error(form,
                       "missing job field \"uid\": expected the user ID of "
                       "user \"%s\"",
                       user);
    } else {
        job->user = user;
        spec->uid = (uint32_t)form_read_number(form, "uid", 0, UINT32_MAX);
    }
}

static void
form_read_array_options(struct form *form, struct mu_job *job)
{
    uint32_t first = (uint32_t)form_read_number(form, "first_index", 0, MU_JOB_INDEX_MAX);
    uint32_t step = (uint32_t)form_read_number(form, "index_step", 1, MU_JOB_INDEX_MAX);

    job->parts = (uint32_t)form_read_number(form, "parts", 1, MU_JOB_PARTS_MAX);
    job->parts = job->parts ? job->parts : 1;
    job->at_once = (uint32_t)form_read_number(form, "at_once", 0, MU_JOB_PARTS_MAX);
    job->retries = (uint32_t)form_read_number(form, "retries", 0, MU_JOB_RETRIES_MAX);
    job->retry_delay_ms = form_read_number(form, "retry_delay_ms", 0, RETRY_DELAY_MS_MAX);
    first = form_has_field(form, "first_index") ? first : 1;
    if (first != 1 || step > 1) {
        job->first_index = first;
        job->index_step = step > 0 ? step : 1;
    }
    job->has_options |= job->index_step != 0 || job->retry_delay_ms != 0;
}

/* "nodes" makes a wide job, and "slots" a map. */
static void
form_read_extensions(struct form *form, struct mu_job *job)
{
    const uint32_t nodes = (uint32_t)form_read_number(form, "nodes", 1, MU_NODES_COUNT_MAX);
    const uint32_t slots = (uint32_t)form_read_number(form, "slots", 1, MU_DISPATCH_SLOTS_MAX);

    if ((nodes > 0) + (slots > 0) + form_has_field(form, "parts") > 1) {
        form_set_error(form, "a job cannot be both an array and a job on several nodes or a map; "
                             "submit a job for each task");
    }
    if (nodes > 0 || slots > 0) {
        job->kind = nodes > 0 ? MU_JOB_KIND_WIDE : MU_JOB_KIND_MAP;
        job->parts = nodes > 0 ? nodes : slots;
    }
    job->filter.constraint = form_read_text(form, "constraint");
    job->filter.excluded = form_read_text(form, "exclude");
    job->has_options |= mu_job_has_extensions(job);
}

static void
form_read_start_options(struct form *form, struct mu_job *job)
{
    job->queue = form_read_text(form, "queue");
    job->node = form_read_text(form, "node");
    job->resource = form_read_text(form, "resource");
    job->priority = (int32_t)form_read_number(form, "priority", INT32_MIN, INT32_MAX);
    job->limit_ms = form_read_number(form, "limit_ms", 0, INT64_MAX);
    job->limit_ms = job->limit_ms < WALL_MS_MAX ? job->limit_ms : 0; /* It is never reached. */
    job->not_before_ms = form_read_number(form, "not_before_ms", 0, WALL_MS_MAX);
    job->begin_by_ms = form_read_number(form, "begin_by_ms", 0, WALL_MS_MAX);
    job->is_held = form_read_flag(form, "held");
    job->is_once = form_read_flag(form, "once");
    if (job->begin_by_ms != 0 && job->begin_by_ms <= job->not_before_ms) {
        form_set_error(form, "the job could never start: its deadline (--begin-by) is not after "
                             "its earliest start (--at); specify both with a date");
    }
}

static void
form_read_schedule(struct form *form, const struct mu_api_credentials *credentials,
                   struct mu_job_entry *entry)
{
    struct mu_job *job = &entry->job;

    job->series = form_read_text(form, "series");
    job->due_ms = form_read_number(form, "due_ms", 0, INT64_MAX);
    job->parts = form_read_flag(form, "left_out") ? 0 : job->parts;
    job->is_manual = form_read_flag(form, "manual");
    job->has_options |= job->is_manual;
    entry->next_due_ms = form_read_number(form, "next_due_ms", 0, INT64_MAX);
    entry->calendar = form_read_text(form, "calendar");
    if (job->series[0] && credentials->uid != 0) {
        form_set_error(form, "permission denied: only root can submit jobs on "
                             "behalf of a job schedule");
    }
    if (!job->series[0] &&
        (job->parts == 0 || job->is_manual || entry->next_due_ms != 0 || entry->calendar[0])) {
        form_set_error(form, "missing job field \"series\": the fields left_out, manual, "
                             "next_due_ms and calendar describe a schedule");
    }
    if (strlen(entry->calendar) >= MU_JOB_CALENDAR_SIZE_MAX) {
        form_set_error(form, "invalid value for job field \"calendar\": expected at most %d bytes",
                       MU_JOB_CALENDAR_SIZE_MAX - 1);
    }
}

/* The last component of the command, as UTF-8 of an acceptable length. */
static const char *
job_name_from_command(struct mu_arena *arena, const char *command)
{
    const char *slash = strrchr(command, '/');
    const char *name = mu_text_clean(arena, slash && slash[1] ? slash + 1 : command, MU_TEXT_LINE);

    if (strlen(name) < MU_NAME_SIZE_MAX) {
        return name;
    }
    return mu_text_clean(arena, mu_arena_strndup(arena, name, DERIVED_NAME_LENGTH), MU_TEXT_LINE);
}

/* The limit of the command holds whatever the size of the script. */
static int
command_size_check(struct form *form, const struct mu_job *job, struct mu_job_spec spec)
{
    struct mu_job plain = *job;

    spec.script = "";
    spec.is_output_pattern = false;
    plain.spec = mu_body_encode(form->arena, mu_job_spec_visit, &spec);
    plain.has_options = false;
    return mu_job_validate_submission(&plain, form->err);
}

static int
submission_read(struct form *form, const struct mu_api_credentials *credentials,
                struct mu_job_entry *entry)
{
    struct mu_job *job = &entry->job;
    struct mu_job_spec spec = {0};

    form_reject_unknown_fields(form);
    form_read_user(form, credentials, job, &spec);
    form->field = "command";
    form_read_script(form, &spec);
    form_read_command(form, &spec);
    form->field = NULL;
    form_read_environment(form, &spec);
    form_read_paths(form, &spec);
    form->field = "--need";
    form_read_needs(form, job);
    form->field = NULL;
    form_read_dependencies(form, "after", MU_JOB_AFTER_SUCCESS, job);
    form_read_dependencies(form, "after_failure", MU_JOB_AFTER_FAILURE, job);
    form_read_dependencies(form, "after_any", MU_JOB_AFTER_ANY, job);
    form_read_array_options(form, job);
    form_read_extensions(form, job);
    form_read_start_options(form, job);
    form_read_schedule(form, credentials, entry);
    job->name = form_read_text(form, "name");
    if (form->rc < 0) {
        return form->rc;
    }
    job->name = job->name[0] ? job->name : job_name_from_command(form->arena, spec.words[0]);
    job->spec = mu_body_encode(form->arena, mu_job_spec_visit, &spec);
    job->has_options |= spec.script[0] || spec.is_output_pattern;
    entry->has_options = job->has_options;
    return command_size_check(form, job, spec);
}

static int
task_selection_read(const json_t *request, struct mu_arena *arena, struct mu_job_entry *entry,
                    struct mu_errbuf *err)
{
    const char *tasks = mu_field_text(request, "tasks");

    if (!tasks && entry->word == MU_JOB_RERUN) {
        mu_errbuf_set(err, "missing field \"tasks\": specify which tasks to rerun");
        return -EINVAL;
    }
    if (!tasks) {
        return 0;
    }
    if (entry->word == MU_JOB_HOLD || entry->word == MU_JOB_RELEASE) {
        mu_errbuf_set(err, "single tasks cannot be held or released; specify the whole job");
        return -EINVAL;
    }
    entry->has_options = true;
    entry->spans_count = mu_job_task_list_read(tasks, arena, &entry->spans);
    if (entry->spans_count == 0) {
        mu_errbuf_set(err,
                      "invalid value for field \"tasks\": expected up to %d indexes or ranges, "
                      "such as \"7\" or \"0-99:2,150\"",
                      MU_JOB_SPANS_MAX);
        return -EINVAL;
    }
    return 0;
}

static int
control_read(const json_t *request, const struct mu_api_credentials *credentials,
             struct mu_job_entry *entry, struct mu_errbuf *err)
{
    static const char *const words[] = {[MU_JOB_CANCEL] = "cancel",
                                        [MU_JOB_HOLD] = "hold",
                                        [MU_JOB_RELEASE] = "release",
                                        [MU_JOB_RETRY] = "retry",
                                        [MU_JOB_RERUN] = "rerun"};
    const char *word = mu_field_text(request, "word");
    json_int_t id = mu_field_number(request, "id");

    entry->type = MU_JOB_ENTRY_CONTROL;
    entry->id = id > 0 ? (uint64_t)id : 0;
    entry->user = credentials->uid == 0 ? "root" : credentials->user;
    for (unsigned i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (mu_text_equal_or_null(word, words[i])) {
            entry->word = (enum mu_job_control)i;
            return 0;
        }
    }
    mu_errbuf_set(err, "invalid value for field \"word\": expected cancel, "
                       "hold, release, retry or rerun");
    return -EINVAL;
}

int
mu_job_request_read(const json_t *request, const struct mu_api_credentials *credentials,
                    struct mu_arena *arena, struct mu_job_entry *ret_entry, struct mu_errbuf *err)
{
    struct form form = {.json = json_object_get(request, "job"), .arena = arena, .err = err};

    *ret_entry = (struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .user = "", .text = ""};
    if (form.json) {
        return submission_read(&form, credentials, ret_entry);
    }
    form.rc = control_read(request, credentials, ret_entry, err);
    return form.rc < 0 ? form.rc : task_selection_read(request, arena, ret_entry, err);
}
