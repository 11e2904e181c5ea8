/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/job_request.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/text.h"
#include "job/spec.h"

/* One user may not fill the table for all. */
enum { OWN_JOBS_MAX = MU_JOBS_COUNT_MAX / 2 };

/* A submission while it is read: the first thing that is wrong is told. */
struct form {
    json_t *json;
    struct mu_arena *arena;
    struct mu_errbuf *err;
    int rc;
};

MU_PRINTF(2, 3)
static void
form_refuse(struct form *form, const char *format, ...)
{
    va_list args;
    char text[MU_ERRBUF_SIZE];

    if (form->rc == 0) {
        va_start(args, format);
        (void)mu_text_vformat(text, sizeof(text), format, args);
        va_end(args);
        mu_errbuf_set(form->err, "%s", text);
        form->rc = -EINVAL;
    }
}

static const char *
form_text(struct form *form, const char *name)
{
    const json_t *value = json_object_get(form->json, name);

    if (value && !json_is_null(value) && !json_is_string(value)) {
        form_refuse(form,
                    "invalid value for job field \"%s\": expected a "
                    "string",
                    name);
    }
    return json_is_string(value)
               ? mu_arena_strdup(form->arena, json_string_value(value))
               : "";
}

/* Numbers from 0 on, or from -1 for 'priority'. */
static int64_t
form_number(struct form *form, const char *name, int64_t min, int64_t max)
{
    const json_t *value = json_object_get(form->json, name);
    int64_t number = json_is_integer(value) ? json_integer_value(value) : 0;

    if (value && !json_is_null(value) &&
        (!json_is_integer(value) || number < min || number > max)) {
        form_refuse(form,
                    "invalid value for job field \"%s\": expected a "
                    "number from %" PRId64 " to %" PRId64,
                    name, min, max);
        return 0;
    }
    return number;
}

static bool
form_flag(struct form *form, const char *name)
{
    const json_t *value = json_object_get(form->json, name);

    if (value && !json_is_null(value) && !json_is_boolean(value)) {
        form_refuse(form,
                    "invalid value for job field \"%s\": expected true "
                    "or false",
                    name);
    }
    return json_is_true(value);
}

static void
form_command(struct form *form, struct mu_job_spec *spec)
{
    const json_t *words = json_object_get(form->json, "command");
    size_t count = json_array_size(words);

    spec->words = mu_arena_new(form->arena, const char *, count + 1);
    for (size_t i = 0; i < count; i++) {
        const char *word = json_string_value(json_array_get(words, i));

        if (!word) {
            form_refuse(form, "invalid value for job field \"command\": "
                              "expected an array of strings");
            return;
        }
        spec->words[spec->words_count++] = mu_arena_strdup(form->arena, word);
    }
    if (count == 0 || !spec->words[0][0]) {
        form_refuse(form, "the job has no command");
    }
}

static void
form_environment(struct form *form, struct mu_job_spec *spec)
{
    json_t *environment = json_object_get(form->json, "environment");
    size_t count = json_object_size(environment);
    const char *name;
    json_t *value;

    spec->environment = mu_arena_new(form->arena, struct mu_pair, count + 1);
    json_object_foreach(environment, name, value)
    {
        if (!json_is_string(value) || !name[0] || strchr(name, '=')) {
            form_refuse(form,
                        "invalid environment variable \"%.64s\": "
                        "expected a name without \"=\" and a string value",
                        name);
            return;
        }
        spec->environment[spec->environment_count++] =
            (struct mu_pair){mu_arena_strdup(form->arena, name),
                             mu_arena_strdup(form->arena, json_string_value(value))};
    }
}

static void
form_needs(struct form *form, struct mu_job *job)
{
    json_t *needs = json_object_get(form->json, "needs");
    const char *name;
    json_t *value;

    job->needs = mu_arena_new(form->arena, struct mu_job_need, MU_JOB_NEEDS_MAX);
    json_object_foreach(needs, name, value)
    {
        if (!json_is_integer(value) || json_integer_value(value) < 1 ||
            json_integer_value(value) > INT32_MAX) {
            form_refuse(form,
                        "invalid amount for job requirement \"%.64s\": "
                        "expected a positive integer",
                        name);
            return;
        }
        if (job->needs_count == MU_JOB_NEEDS_MAX) {
            form_refuse(form, "a job can have at most %d capacity requirements",
                        MU_JOB_NEEDS_MAX);
            return;
        }
        job->needs[job->needs_count++] = (struct mu_job_need){
            mu_arena_strdup(form->arena, name), (int32_t)json_integer_value(value)};
    }
}

static void
form_after(struct form *form, struct mu_job *job)
{
    const json_t *after = json_object_get(form->json, "after");

    if (json_array_size(after) > MU_JOB_AFTER_MAX) {
        form_refuse(form, "a job can depend on at most %d other jobs",
                    MU_JOB_AFTER_MAX);
        return;
    }
    for (size_t i = 0; i < json_array_size(after); i++) {
        const json_t *id = json_array_get(after, i);

        if (!json_is_integer(id) || json_integer_value(id) < 1) {
            form_refuse(form, "invalid value for job field \"after\": expected "
                              "an array of job IDs");
            return;
        }
        job->after[job->after_count++] = (uint64_t)json_integer_value(id);
    }
}

/* Accepted means obeyed: what is not known here is refused. */
static void
form_check_names(struct form *form)
{
    static const char *const names[] = {
        "name",     "command",       "user",        "uid",      "folder",  "output",
        "environment", "needs",      "queue",       "node",     "resource", "priority",
        "parts",    "at_once",       "retries",     "limit_ms", "after",   "held",
        "once",     "not_before_ms", "begin_by_ms", "series",   "due_ms",
        "left_out"};
    const char *name;
    json_t *value;

    json_object_foreach(form->json, name, value)
    {
        bool is_known = false;

        for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
            is_known = is_known || strcmp(names[i], name) == 0;
        }
        if (!is_known) {
            form_refuse(form,
                        "unknown job field \"%.64s\"; the client might "
                        "be newer than musterd",
                        name);
        }
    }
}

/* Only root may submit for somebody else. */
static void
form_user(struct form *form, const struct mu_api_credentials *credentials,
          struct mu_job *job, struct mu_job_spec *spec)
{
    const char *user = form_text(form, "user");
    const json_t *uid = json_object_get(form->json, "uid");

    job->user = mu_arena_strdup(form->arena, credentials->user);
    spec->uid = credentials->uid;
    if (!user[0] || strcmp(user, job->user) == 0) {
        return;
    }
    if (credentials->uid != 0) {
        form_refuse(form,
                    "permission denied: user \"%s\" cannot submit jobs "
                    "as user \"%s\"; this requires root",
                    credentials->user, user);
    } else if (!json_is_integer(uid)) {
        form_refuse(form,
                    "missing job field \"uid\": expected the user ID of "
                    "user \"%s\"",
                    user);
    } else {
        job->user = user;
        spec->uid = (uint32_t)form_number(form, "uid", 0, UINT32_MAX);
    }
}

static int
submission_read(struct form *form, const struct mu_api_credentials *credentials,
                struct mu_job *job)
{
    struct mu_job_spec spec = {0};
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};

    form_check_names(form);
    form_user(form, credentials, job, &spec);
    form_command(form, &spec);
    form_environment(form, &spec);
    form_needs(form, job);
    form_after(form, job);
    spec.folder = form_text(form, "folder");
    spec.output = form_text(form, "output");
    job->name = form_text(form, "name");
    job->queue = form_text(form, "queue");
    job->node = form_text(form, "node");
    job->resource = form_text(form, "resource");
    job->series = form_text(form, "series");
    job->priority = (int32_t)form_number(form, "priority", INT32_MIN, INT32_MAX);
    job->parts = (uint32_t)form_number(form, "parts", 1, MU_JOB_PARTS_MAX);
    job->parts = job->parts ? job->parts : 1;
    job->at_once = (uint32_t)form_number(form, "at_once", 0, MU_JOB_PARTS_MAX);
    job->retries = (uint32_t)form_number(form, "retries", 0, 1000);
    job->limit_ms = form_number(form, "limit_ms", 0, INT64_MAX);
    job->not_before_ms = form_number(form, "not_before_ms", 0, INT64_MAX);
    job->begin_by_ms = form_number(form, "begin_by_ms", 0, INT64_MAX);
    job->due_ms = form_number(form, "due_ms", 0, INT64_MAX);
    job->parts = form_flag(form, "left_out") ? 0 : job->parts;
    job->is_held = form_flag(form, "held");
    job->is_once = form_flag(form, "once");
    if (job->series[0] && credentials->uid != 0) {
        form_refuse(form, "permission denied: only root can submit jobs on "
                          "behalf of a job schedule");
    }
    if (form->rc < 0) {
        return form->rc;
    }
    if (!job->name[0]) {
        const char *slash = strrchr(spec.words[0], '/');

        job->name = slash && slash[1] ? slash + 1 : spec.words[0];
    }
    mu_writer_init(&writer, form->arena);
    mu_job_spec_visit(&archive, &spec);
    job->spec = mu_writer_get(&writer);
    return mu_job_check(job, form->err);
}

static int
word_read(const json_t *request, const struct mu_api_credentials *credentials,
          struct mu_job_entry *entry, struct mu_errbuf *err)
{
    static const char *const words[] = {[MU_JOB_CANCEL] = "cancel",
                                        [MU_JOB_HOLD] = "hold",
                                        [MU_JOB_RELEASE] = "release",
                                        [MU_JOB_RETRY] = "retry"};
    const char *word = json_string_value(json_object_get(request, "word"));
    json_int_t id = json_integer_value(json_object_get(request, "id"));

    entry->type = MU_JOB_ENTRY_WORD;
    entry->id = id > 0 ? (uint64_t)id : 0;
    entry->user = credentials->uid == 0 ? "root" : credentials->user;
    for (unsigned i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (mu_text_equal_or_null(word, words[i])) {
            entry->word = (enum mu_job_word)i;
            return 0;
        }
    }
    mu_errbuf_set(err, "invalid value for field \"word\": expected cancel, "
                       "hold, release or retry");
    return -EINVAL;
}

int
mu_job_request_read(const json_t *request, const struct mu_api_credentials *credentials,
                    struct mu_arena *arena, struct mu_job_entry *ret_entry,
                    struct mu_errbuf *err)
{
    struct form form = {
        .json = json_object_get(request, "job"), .arena = arena, .err = err};

    *ret_entry = (struct mu_job_entry){
        .type = MU_JOB_ENTRY_SUBMIT, .user = "", .text = ""};
    return form.json ? submission_read(&form, credentials, &ret_entry->job)
                     : word_read(request, credentials, ret_entry, err);
}

int
mu_job_request_check_count(const struct mu_jobs *jobs,
                           const struct mu_api_credentials *credentials,
                           struct mu_errbuf *err)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        count += jobs->jobs[i].ended_ms == 0 &&
                 strcmp(jobs->jobs[i].user, credentials->user) == 0;
    }
    if (credentials->uid == 0 || count < OWN_JOBS_MAX) {
        return 0;
    }
    mu_errbuf_set(err,
                  "user \"%s\" has reached the limit of %d unfinished "
                  "jobs; wait for some to finish, or submit a job array "
                  "with \"muster job submit --array 1-N\"",
                  credentials->user, OWN_JOBS_MAX);
    return -EDQUOT;
}
