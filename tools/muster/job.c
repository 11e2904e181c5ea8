/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Job: hands work to the cluster, and says what is to become of it. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "job/calendar.h"
#include "job/job.h"
#include "sys/nss.h"
#include "sys/zone.h"
#include "tools/common/arguments.h"
#include "tools/common/client.h"
#include "tools/common/error.h"
#include "tools/common/field.h"
#include "tools/common/output.h"
#include "tools/muster/commands.h"
#include "tools/muster/job_look.h"
#include "tools/muster/job_preview.h"

/* A submission while its options are read; 'code' is that of the first that makes no
 * sense. */
struct form {
    struct mu_tool *tool;
    json_t *job;
    int code;
};

static void
put(struct form *form, const char *name, json_t *value)
{
    (void)json_object_set_new(form->job, name, value);
}

/* Returns the value of an option, or null. */
static const char *
take(struct form *form, const char *name)
{
    const char *value = mu_arguments_text(form->tool, name);

    if (value && !value[0] && !form->code) {
        form->code =
            mu_tool_usage(form->tool, "option \"%s\" needs a value", name);
    }
    return value;
}

static void
take_text(struct form *form, const char *option, const char *name)
{
    const char *value = take(form, option);

    if (value) {
        put(form, name, json_string(value));
    }
}

static void
take_number(struct form *form, const char *option, const char *name)
{
    if (mu_arguments_has(form->tool, option)) {
        put(form, name, json_integer(mu_arguments_number(form->tool, option, 0)));
    }
}

/* Reads "2h" from now, "2026-11-21T21:00:00Z", or when clocks here show "22:00",
 * "Mon 02:00" or "2026-11-21 22:00" next. 0 or -EBADMSG. */
static int
moment_read(const char *text, int64_t *ret_wall_ms)
{
    int64_t now_ms = mu_tool_now_ms();
    struct mu_calendar calendar;
    struct mu_errbuf err;
    struct mu_zone zone;
    size_t length = strlen(text);
    char local[64];
    int64_t next_s;

    if (mu_text_parse_user_duration(text[0] == '+' ? text + 1 : text, ret_wall_ms) == 0) {
        *ret_wall_ms += now_ms;
        return 0;
    }
    if (length > 0 && text[length - 1] == 'Z') {
        return mu_time_parse(text, ret_wall_ms);
    }
    if (!mu_text_format(local, sizeof(local), "%s", text)) {
        return -EBADMSG;
    }
    if (length > 10 && local[10] == 'T') {
        local[10] = ' '; /* As ISO 8601 has it. */
    }
    if (mu_calendar_read(local, &calendar, &err) < 0) {
        return -EBADMSG;
    }
    mu_zone_here(now_ms, &zone);
    next_s = mu_calendar_next_s(&calendar, &zone, now_ms / 1000);
    *ret_wall_ms = next_s == MU_CALENDAR_NEVER ? now_ms : next_s * 1000;
    return 0;
}

/* What comes again and again is no moment: "0 2 * * *", "@daily", "weekly",
 * "Mon..Fri 02:30". */
static bool
is_repeated(const char *text)
{
    return strpbrk(text, "*@/,") || strstr(text, "..") ||
           (strlen(text) > 4 && strcmp(text + strlen(text) - 2, "ly") == 0);
}

static void
take_moment(struct form *form, const char *option, const char *name)
{
    const char *value = take(form, option);
    int64_t wall_ms;

    if (!value || form->code) {
        return;
    }
    if (is_repeated(value)) {
        form->code =
            mu_tool_usage(form->tool,
                          "invalid value \"%s\" for %s: a job runs only "
                          "once; to repeat it, create a schedule: muster "
                          "configure primitive NAME ocf:muster:schedule "
                          "params when=\"%s\" command=...",
                          value, option, value);
    } else if (moment_read(value, &wall_ms) < 0) {
        form->code = mu_error_invalid(form->tool, value, option,
                                      "a time such as 2h (from now), 22:00 or "
                                      "\"2027-01-31 22:00\"");
    } else if (wall_ms <= mu_tool_now_ms()) {
        form->code =
            mu_error_invalid(form->tool, value, option, "a time in the future");
    } else {
        put(form, name, json_integer(wall_ms));
    }
}

static void
take_flag(struct form *form, const char *option, const char *name)
{
    if (mu_arguments_has(form->tool, option)) {
        put(form, name, json_true());
    }
}

/* --array 500, 1-500 or 1-500%20: parts, and how many of them at once. */
static void
take_array(struct form *form)
{
    const char *value = take(form, "--array");
    const char *parts;
    const char *percent;
    int64_t count = 0;
    int64_t at_once = 0;

    if (!value || form->code) {
        return;
    }
    parts = strncmp(value, "1-", 2) == 0 ? value + 2 : value;
    percent = strchr(parts, '%');
    if (mu_text_parse_int64(percent ? mu_arena_strndup(&form->tool->arena, parts,
                                                       (size_t)(percent - parts))
                                    : parts,
                            &count) < 0 ||
        count < 1 || count > MU_JOB_PARTS_MAX ||
        (percent && (mu_text_parse_int64(percent + 1, &at_once) < 0 || at_once < 1))) {
        form->code =
            mu_tool_usage(form->tool,
                          "invalid value \"%s\" for --array: expected 1-N "
                          "with N up to %d, such as 1-500, or 1-500%%20 to "
                          "run 20 tasks at a time",
                          value, MU_JOB_PARTS_MAX);
        return;
    }
    put(form, "parts", json_integer(count));
    put(form, "at_once", json_integer(at_once));
}

static void
take_needs(struct form *form)
{
    json_t *needs = json_object();
    const char *value = NULL;
    size_t cursor = 0;

    while (!form->code && (value = mu_arguments_next(form->tool, "--need", &cursor))) {
        const char *equals = strchr(value, '=');
        int64_t amount;

        if (!equals || equals == value || mu_text_parse_int64(equals + 1, &amount) < 0) {
            form->code =
                mu_error_invalid(form->tool, value, "--need",
                                 "NAME=AMOUNT, such as cpu=2 or memory=4096");
            break;
        }
        (void)json_object_set_new(needs,
                                  mu_arena_strndup(&form->tool->arena, value,
                                                   (size_t)(equals - value)),
                                  json_integer(amount));
    }
    put(form, "needs", needs);
}

static void
take_after(struct form *form)
{
    json_t *after = json_array();
    const char *value = NULL;
    size_t cursor = 0;

    while (!form->code && (value = mu_arguments_next(form->tool, "--after", &cursor))) {
        uint64_t id;

        if (!mu_job_look_id(value, &id, NULL)) {
            form->code =
                mu_error_invalid(form->tool, value, "--after", "a job ID");
            break;
        }
        (void)json_array_append_new(after, json_integer((json_int_t)id));
    }
    put(form, "after", after);
}

/* --env NAME takes it from here, and keeps it out of the list of processes. */
static void
take_environment(struct form *form)
{
    json_t *environment = json_object();
    const char *value = NULL;
    size_t cursor = 0;

    while (!form->code && (value = mu_arguments_next(form->tool, "--env", &cursor))) {
        const char *equals = strchr(value, '=');
        const char *name = equals ? mu_arena_strndup(&form->tool->arena, value,
                                                     (size_t)(equals - value))
                                  : value;
        const char *text = equals ? equals + 1 : getenv(name);

        if (!text) {
            form->code = mu_tool_usage(form->tool,
                                       "environment variable \"%s\" is "
                                       "not set; use --env %s=VALUE",
                                       name, name);
            break;
        }
        (void)json_object_set_new(environment, name, json_string(text));
    }
    put(form, "environment", environment);
}

static void
take_user(struct form *form)
{
    const char *name = take(form, "--user");
    struct mu_nss_user user;

    if (!name || form->code) {
        return;
    }
    if (!mu_nss_find_user(name, &user)) {
        form->code = mu_tool_fail(form->tool,
                                  "user \"%s\" not found on this node", name);
        return;
    }
    put(form, "user", json_string(name));
    put(form, "uid", json_integer(user.uid));
}

static void
take_limit(struct form *form)
{
    const char *value = take(form, "--limit");
    int64_t limit_ms = mu_arguments_number(form->tool, "--limit", 0);

    if (!value || form->code) {
        return;
    }
    if (limit_ms < 1) {
        form->code = mu_error_invalid(form->tool, value, "--limit",
                                      "a duration such as 90 or 2h");
        return;
    }
    put(form, "limit_ms", json_integer(limit_ms));
}

static void
take_all(struct form *form)
{
    take_text(form, "--name", "name");
    take_text(form, "--queue", "queue");
    take_text(form, "--node", "node");
    take_text(form, "--with", "resource");
    take_text(form, "--folder", "folder");
    take_text(form, "--directory", "folder");
    take_text(form, "--output", "output");
    take_number(form, "--priority", "priority");
    take_number(form, "--retries", "retries");
    take_moment(form, "--at", "not_before_ms");
    take_moment(form, "--begin-by", "begin_by_ms");
    take_flag(form, "--once", "once");
    take_flag(form, "--hold", "held");
    take_array(form);
    take_needs(form);
    take_after(form);
    take_environment(form);
    take_user(form);
    take_limit(form);
}

/* Returns an exit code. */
static int
submit(struct mu_tool *tool, json_t *request, uint64_t *ret_id)
{
    json_t *answer = NULL;
    int code = mu_client_ask(tool, json_incref(request), &answer);

    if (!code) {
        *ret_id = (uint64_t)mu_field_number(answer, "job");
    }
    json_decref(answer);
    return code;
}

/* Not an error: the node may be added later. 'name' may be null. */
static void
warn_of_node(struct mu_tool *tool, const char *name)
{
    json_t *status = name ? mu_client_try_status() : NULL;
    const json_t *nodes = json_object_get(status, "nodes");

    if (json_array_size(nodes) > 0 && !mu_field_find(nodes, "name", name)) {
        mu_tool_warn(tool, "node \"%s\" not found; the job waits until that node joins", name);
    }
    json_decref(status);
}

int
mu_muster_job_submit(struct mu_tool *tool, int argc, char **argv)
{
    int own_count = argc - tool->rest_count;
    struct form form = {.tool = tool, .job = json_object()};
    json_t *words = json_array();
    json_t *requests;
    uint64_t id = 0;

    for (int i = own_count; i < argc; i++) {
        (void)json_array_append_new(words, json_string(argv[i]));
    }
    put(&form, "command", words);
    take_all(&form);
    if (!form.code && own_count > 0) {
        form.code = mu_tool_usage(tool,
                                  "unexpected argument \"%s\": the "
                                  "command must follow \"--\", as in "
                                  "\"muster job submit -- %s ...\"",
                                  argv[0], argv[0]);
    }
    if (!form.code && tool->rest_count == 0) {
        form.code = mu_tool_usage(tool, "missing argument: COMMAND (after "
                                        "\"--\")");
    }
    if (!form.code && tool->file) {
        form.code = mu_error_needs_cluster(tool);
    }
    if (form.code) {
        json_decref(form.job);
        return form.code;
    }
    warn_of_node(tool, mu_field_text(form.job, "node"));
    requests = json_pack("[{s:s, s:o}]", "request", "job-submit", "job", form.job);
    form.code = tool->is_dry_run ? mu_job_preview_show(tool, requests)
                                 : submit(tool, json_array_get(requests, 0), &id);
    json_decref(requests);
    if (form.code || tool->is_dry_run) {
        return form.code;
    }
    if (!mu_tool_answer(tool, json_pack("{s:I}", "id", (json_int_t)id))) {
        mu_output_format("%llu\n", (unsigned long long)id);
    }
    return tool->is_waiting ? mu_job_look_wait(tool, &id, 1) : MU_TOOL_OK;
}

int
mu_muster_job_word(struct mu_tool *tool, int argc, char **argv)
{
    json_t *requests = json_array();
    int worst = MU_TOOL_OK;
    json_t *request;
    size_t i;

    if (tool->file) {
        worst = mu_error_needs_cluster(tool);
    }
    for (int k = 0; k < argc && !worst; k++) {
        uint64_t id;

        if (mu_job_look_id(argv[k], &id, NULL)) {
            (void)json_array_append_new(
                requests, json_pack("{s:s, s:I, s:s}", "request", "job-word", "id",
                                    (json_int_t)id, "word", tool->datum));
        } else {
            worst = mu_error_invalid(tool, argv[k], "JOB", "a job ID");
        }
    }
    if (worst || tool->is_dry_run) {
        worst = worst ? worst : mu_job_preview_show(tool, requests);
        json_decref(requests);
        return worst;
    }
    json_array_foreach(requests, i, request)
    {
        json_t *answer = NULL;
        int code = mu_client_ask(tool, json_incref(request), &answer);

        json_decref(answer);
        worst = code ? code : worst;
    }
    json_decref(requests);
    return worst;
}
