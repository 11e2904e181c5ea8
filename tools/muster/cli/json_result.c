/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cli/json_result.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/preview/preview.h"

enum { OUT, ERR, STREAMS_COUNT, CHUNK_SIZE = 1024 };

struct stream {
    int pipe[2];
    bool is_echoed;    /* It is copied to standard error as it arrives. */
    bool is_in_record; /* Records are not echoed. */
    struct mu_text_buffer text;
};

/* Returns false at the end of the stream. */
static bool
stream_read(struct stream *stream)
{
    char chunk[CHUNK_SIZE];
    ssize_t size = read(stream->pipe[0], chunk, sizeof(chunk));
    size_t echoed = 0;

    if (size <= 0) {
        return size < 0 && errno == EINTR;
    }
    mu_text_buffer_add(&stream->text, "%.*s", (int)size, chunk);
    for (ssize_t i = 0; stream->is_echoed && i < size; i++) {
        if (stream->is_in_record || chunk[i] == MU_TOOL_RECORD_SEPARATOR) {
            stream->is_in_record = chunk[i] != '\n';
        } else {
            chunk[echoed++] = chunk[i];
        }
    }
    (void)fwrite(chunk, 1, echoed, stderr);
    return true;
}

/* The deadlines are those of the command. */
static void
streams_collect(struct stream streams[STREAMS_COUNT])
{
    struct pollfd fds[STREAMS_COUNT] = {{streams[OUT].pipe[0], POLLIN, 0},
                                        {streams[ERR].pipe[0], POLLIN, 0}};

    while (fds[OUT].fd >= 0 || fds[ERR].fd >= 0) {
        if (poll(fds, STREAMS_COUNT, -1) < 0) {
            if (errno != EINTR) {
                return;
            }
            continue;
        }
        for (size_t i = 0; i < STREAMS_COUNT; i++) {
            if (fds[i].revents && !stream_read(&streams[i])) {
                fds[i].fd = -1;
            }
        }
    }
}

/* A line that is not UTF-8 keeps its ASCII characters. */
static json_t *
line_to_json(char *line)
{
    json_t *string = json_string(line);

    for (char *at = line; !string && *at; at++) {
        if ((unsigned char)*at > SCHAR_MAX) {
            *at = '?';
        }
    }
    return string ? string : json_string(line);
}

/* Returns the lines of 'stream' as an array, without records. With 'ret_error', the last record is
 * returned there, and the line that repeats it for users is left out. */
static json_t *
lines_to_json(const struct stream *stream, json_t **ret_error)
{
    char *rest = stream->text.length > 0 ? stream->text.data : NULL;
    json_t *lines = json_array();
    size_t error_at = SIZE_MAX;

    while (rest && *rest) {
        char *line = strsep(&rest, "\n");
        const char *record = strchr(line, MU_TOOL_RECORD_SEPARATOR);

        if (!record) {
            (void)json_array_append_new(lines, line_to_json(line));
        } else if (ret_error) {
            json_decref(*ret_error);
            *ret_error = json_loads(record + 1, 0, NULL);
            error_at = json_array_size(lines);
        }
    }
    (void)json_array_remove(lines, error_at);
    return lines;
}

/* Arrays are joined, true replaces false, and otherwise the first value stays. */
static void
fields_merge(json_t *into, json_t *fields)
{
    const char *key;
    json_t *value;

    json_object_foreach(fields, key, value)
    {
        json_t *old = json_object_get(into, key);

        (void)(old && !json_is_false(old) ? json_array_extend(old, value)
                                          : json_object_set(into, key, value));
    }
}

/* Returns the fields of mu_result_add(). */
static json_t *
fields_collect(const struct stream *stream)
{
    const char *at = stream->text.length > 0 ? stream->text.data : "";
    json_t *fields = json_object();

    while ((at = strchr(at, MU_TOOL_RECORD_SEPARATOR))) {
        json_auto_t *record = json_loads(++at, JSON_DISABLE_EOF_CHECK, NULL);

        fields_merge(fields, record);
    }
    return fields;
}

static void
result_print(struct mu_tool *tool, const struct stream streams[STREAMS_COUNT], int code)
{
    json_t *record = NULL;
    json_t *warnings = lines_to_json(&streams[ERR], code ? &record : NULL);
    const char *error = mu_field_text(record, "text");
    json_auto_t *fields = fields_collect(&streams[OUT]);
    json_t *result;

    /* clang-format off */
    result = json_pack("{s:b, s:b, s:s*, s:O*, s:o, s:o}", "ok", code == MU_TOOL_OK,
                       "changed", code == MU_TOOL_OK,
                       "error", code && !error ? "the command failed" : error,
                       "diagnostic", mu_field_text(record, "name") ? record : NULL,
                       "messages", lines_to_json(&streams[OUT], NULL), "warnings", warnings);
    /* clang-format on */
    (void)json_object_update(result, fields);
    (void)mu_tool_answer(tool, result);
    json_decref(record);
}

/* Sorts what a command has printed into JSON documents and lines of text. */
static void
output_split(struct mu_tool *tool, const char *text, json_t *documents, json_t *lines)
{
    while (*text) {
        size_t size = strcspn(text, "\n");
        json_error_t error;
        json_t *document = *text == '{' || *text == '['
                               ? json_loads(text, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &error)
                               : NULL;

        if (document) {
            (void)json_array_append_new(documents, document);
            size = (size_t)error.position;
        } else {
            (void)json_array_append_new(lines,
                                        line_to_json(mu_arena_strndup(&tool->arena, text, size)));
        }
        text += size + (text[size] == '\n');
    }
}

/* Returns what a failed command has printed on standard error. */
static json_t *
error_build(const struct stream *stream)
{
    size_t length = stream->text.length;

    if (length == 0) {
        return json_string("the command failed");
    }
    if (stream->text.data[length - 1] == '\n') {
        stream->text.data[length - 1] = '\0';
    }
    return line_to_json(stream->text.data);
}

/* Moves the annotations among 'documents' into 'extra'. */
static void
annotations_extract(json_t *documents, json_t *extra)
{
    size_t plans_count = 0;

    for (size_t i = 0; i < json_array_size(documents);) {
        json_t *document = json_array_get(documents, i);
        json_t *annotation = json_object_get(document, MU_DIAGNOSTIC_ANNOTATION);

        if (!annotation) {
            plans_count += json_object_get(document, "plan") != NULL;
            i++;
            continue;
        }
        fields_merge(extra, annotation);
        (void)json_array_remove(documents, i);
    }
    if (plans_count > 1) { /* Only the first of them is printed. */
        (void)json_object_set_new(extra, "partial", json_true());
    }
}

/* Prints the output of a command in JSON mode as exactly one document, with the fields of
 * 'extra'. */
static void
output_print(struct mu_tool *tool, const struct stream streams[STREAMS_COUNT], int code,
             json_t *extra)
{
    const char *text = streams[OUT].text.length ? streams[OUT].text.data : "";
    json_t *documents = json_array();
    json_t *lines = json_array();
    json_t *result = json_object();
    bool is_verbatim;
    json_t *one;
    size_t i;

    output_split(tool, text, documents, lines);
    is_verbatim = json_array_size(documents) == 1 && json_object_size(extra) == 0;
    annotations_extract(documents, extra);
    json_array_foreach(documents, i, one)
    {
        (void)(json_is_object(one) ? json_object_update_missing(result, one)
                                   : json_object_set(result, "result", one));
    }
    if (json_array_size(lines) > 0) {
        (void)json_object_set(result, "messages", lines);
    }
    if (!json_object_get(result, "ok")) {
        (void)json_object_set_new(result, "ok", json_boolean(!code));
    }
    if (code && !json_object_get(result, "error")) {
        (void)json_object_set_new(result, "error", error_build(&streams[ERR]));
    }
    one = json_array_size(documents) == 1 && json_array_size(lines) == 0
              ? json_array_get(documents, 0)
              : result;
    if (is_verbatim && one != result) {
        mu_output_print(text);
    } else {
        (void)json_object_update_missing(one, extra);
        mu_tool_print_json(one);
    }
    json_decref(documents);
    json_decref(lines);
    json_decref(result);
}

static volatile sig_atomic_t collected;

/* A live drill outlives this process, but must still get a SIGTERM that was sent here. */
static void
on_terminate(int number)
{
    if (collected > 0) {
        (void)kill(collected, number);
    }
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

/* 'extra' has fields for the result; if it is null, the command runs in text mode. */
static int
command_capture(struct mu_tool *tool, mu_tool_function *run, int argc, char **argv, json_t *extra)
{
    bool is_text = !extra;
    /* A user who is asked to confirm must see the plan. */
    struct stream streams[STREAMS_COUNT] = {
        {.pipe = {-1, -1}, .is_echoed = is_text && !tool->is_yes && isatty(STDIN_FILENO)},
        {.pipe = {-1, -1}, .is_echoed = true}};
    void (*before)(int);
    void (*before_term)(int);
    int status = 0;
    pid_t child;

    if (pipe(streams[OUT].pipe) < 0 || pipe(streams[ERR].pipe) < 0) {
        child = -errno;
    } else {
        child = mu_spawn_fork(
            &(struct mu_spawn_worker){.options = {.stdout_fd = streams[OUT].pipe[1],
                                                  .stderr_fd = streams[ERR].pipe[1],
                                                  .parent_death_signal = is_text ? 0 : SIGTERM}});
    }
    if (child == 0) {
        for (size_t i = 0; i < STREAMS_COUNT; i++) {
            (void)close(streams[i].pipe[0]);
            (void)close(streams[i].pipe[1]);
        }
        tool->is_json = !is_text;
        tool->is_collected = is_text;
        tool->is_color = false;
        status = run(tool, argc, argv);
        (void)fflush(stdout);
        _exit(status);
    }
    before = signal(SIGINT, SIG_IGN);
    collected = is_text ? 0 : child;
    before_term = signal(SIGTERM, on_terminate);
    for (size_t i = 0; i < STREAMS_COUNT; i++) {
        mu_text_buffer_init(&streams[i].text, &tool->arena);
        (void)close(streams[i].pipe[1]);
    }
    if (child > 0) {
        streams_collect(streams);
    }
    (void)close(streams[OUT].pipe[0]);
    (void)close(streams[ERR].pipe[0]);
    status = mu_spawn_exit_status(mu_spawn_wait(child, MU_SPAWN_NO_TIMEOUT));
    (void)signal(SIGINT, before);
    (void)signal(SIGTERM, before_term);
    if (child < 0) {
        return mu_tool_fail(tool, "cannot start a process: %s", strerror(-child));
    }
    status = status < 0 ? MU_TOOL_FAILED : status;
    if (is_text) {
        result_print(tool, streams, status);
    } else {
        output_print(tool, streams, status, extra);
    }
    return status;
}

int
mu_json_result_run_text_command(struct mu_tool *tool, mu_tool_function *run, int argc, char **argv)
{
    return command_capture(tool, run, argc, argv, NULL);
}

int
mu_json_result_run_json_command(struct mu_tool *tool, mu_tool_function *run, int argc, char **argv)
{
    json_t *extra = json_object();
    int code = command_capture(tool, run, argc, argv, extra);

    json_decref(extra);
    return code;
}

int
mu_json_result_run_with_revision(struct mu_tool *tool, mu_tool_function *run, int argc, char **argv)
{
    json_t *revisions = mu_client_try("revisions");
    json_t *extra = json_pack("{s:O*}", "revision", json_object_get(revisions, "current"));
    int code = command_capture(tool, run, argc, argv, extra);

    json_decref(revisions);
    json_decref(extra);
    return code;
}

int
mu_json_result_print_text(const struct mu_tool *tool, const char *key, const char *text)
{
    if (!mu_tool_answer(tool, json_pack("{s:s}", key, text ? text : ""))) {
        mu_output_xml(text);
    }
    return MU_TOOL_OK;
}

void
mu_json_result_print_value(const struct mu_tool *tool, const char *scope, const char *name,
                           const char *value)
{
    if (mu_tool_answer(tool, json_pack("{s:s, s:s}", "name", name, "value", value))) {
        return;
    }
    if (scope) {
        mu_output_format("scope=%s  name=%s value=%s\n", scope, name, value);
    } else {
        mu_output_line(value);
    }
}

int
mu_json_result_print_diff(struct mu_tool *tool, struct mu_span before, struct mu_span after)
{
    struct mu_text_buffer text;
    json_t *objects = NULL;
    int code;

    mu_text_buffer_init(&text, &tool->arena);
    code = tool->is_json ? mu_preview_diff_json(tool, before, after, &objects)
                         : mu_preview_diff(tool, before, after, &text);
    if (!code && !mu_tool_answer(tool, json_pack("{s:o?}", "objects", objects))) {
        mu_output_print(text.data);
    }
    return code;
}
