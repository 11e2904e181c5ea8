/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/commands/json_result.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"

enum { OUT, ERR, STREAMS_COUNT, CHUNK_SIZE = 1024 };

struct stream {
    int pipe[2];
    bool is_echoed; /* It is copied to standard error as it arrives. */
    struct mu_text_buffer text;
};

/* Returns false at the end of the stream. */
static bool
stream_read(struct stream *stream)
{
    char chunk[CHUNK_SIZE];
    ssize_t size = read(stream->pipe[0], chunk, sizeof(chunk));

    if (size <= 0) {
        return size < 0 && errno == EINTR;
    }
    mu_text_buffer_add(&stream->text, "%.*s", (int)size, chunk);
    if (stream->is_echoed) {
        (void)fwrite(chunk, 1, (size_t)size, stderr);
    }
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

/* Returns the lines of 'stream' as an array. With 'ret_error', the last line
 * that mu_tool_fail() has printed is returned there instead. */
static json_t *
lines_build(struct mu_tool *tool, const struct stream *stream,
            const char **ret_error)
{
    const char *prefix = mu_text_make(&tool->arena, " %s: ", tool->command);
    char *rest = stream->text.length > 0 ? stream->text.data : NULL;
    json_t *lines = json_array();
    size_t error_at = 0;

    while (rest && *rest) {
        const char *line = strsep(&rest, "\n");
        const char *found = ret_error ? strstr(line, prefix) : NULL;

        if (found) {
            *ret_error = found + strlen(prefix);
            error_at = json_array_size(lines);
        }
        (void)json_array_append_new(lines, json_string(line));
    }
    if (ret_error && *ret_error) {
        (void)json_array_remove(lines, error_at);
    }
    return lines;
}

static void
result_print(struct mu_tool *tool, const struct stream streams[STREAMS_COUNT],
             int code)
{
    const char *error = NULL;
    json_t *warnings = lines_build(tool, &streams[ERR], code ? &error : NULL);

    (void)mu_tool_answer(
        tool, json_pack("{s:b, s:s*, s:o, s:o}", "ok", code == MU_TOOL_OK,
                        "error", code && !error ? "the command failed" : error,
                        "messages", lines_build(tool, &streams[OUT], NULL),
                        "warnings", warnings));
}

int
mu_json_result_run(struct mu_tool *tool, mu_tool_function *run, int argc,
                   char **argv)
{
    /* A user who is asked to confirm must see the plan. */
    struct stream streams[STREAMS_COUNT] = {
        {.pipe = {-1, -1}, .is_echoed = !tool->is_yes && isatty(STDIN_FILENO)},
        {.pipe = {-1, -1}, .is_echoed = true}};
    void (*before)(int);
    pid_t child = -1;
    int status = 0;
    int error;

    (void)fflush(stdout);
    if (pipe(streams[OUT].pipe) == 0 && pipe(streams[ERR].pipe) == 0) {
        child = fork();
    }
    error = errno;
    if (child == 0) {
        (void)dup2(streams[OUT].pipe[1], STDOUT_FILENO);
        (void)dup2(streams[ERR].pipe[1], STDERR_FILENO);
        for (size_t i = 0; i < STREAMS_COUNT; i++) {
            (void)close(streams[i].pipe[0]);
            (void)close(streams[i].pipe[1]);
        }
        tool->is_json = false;
        tool->is_color = false;
        status = run(tool, argc, argv);
        (void)fflush(stdout);
        _exit(status);
    }
    before = signal(SIGINT, SIG_IGN);
    for (size_t i = 0; i < STREAMS_COUNT; i++) {
        mu_text_buffer_init(&streams[i].text, &tool->arena);
        (void)close(streams[i].pipe[1]);
    }
    if (child > 0) {
        streams_collect(streams);
    }
    (void)close(streams[OUT].pipe[0]);
    (void)close(streams[ERR].pipe[0]);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    (void)signal(SIGINT, before);
    if (child < 0) {
        return mu_tool_fail(tool, "cannot start a process: %s",
                            strerror(error));
    }
    status = WIFEXITED(status) ? WEXITSTATUS(status) : MU_TOOL_FAILED;
    result_print(tool, streams, status);
    return status;
}
