/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints the results of tasks in input order, and the progress. */

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "tools/task/mapper.h"

enum {
    BUFFER_SIZE = 64 << 10,
    TURN_MS = 20, /* How long the slots may wait for the output. */
    PROGRESS_MS = 200,
    FAILURES_NAMED_MAX = 20,
    INPUT_SHOWN_SIZE = 60,
};

/* The position in the first task. */
static struct {
    bool is_at_errors;
    struct mu_spool_cursor cursor;
    bool is_watched; /* The event loop waits for the reader. */
    bool is_progress_shown;
    bool is_line_open; /* The terminal's last line has output, which progress must not erase. */
    int64_t progress_ms;
} output;

static void
progress_erase(void)
{
    if (output.is_progress_shown) {
        (void)fputs("\r\033[K", stderr);
        output.is_progress_shown = false;
    }
}

void
mu_mapper_warn(const char *format, ...)
{
    char text[2 * MU_ERRBUF_SIZE];
    char clean[sizeof(text)];
    va_list args;

    va_start(args, format);
    (void)mu_text_vformat(text, sizeof(text), format, args);
    va_end(args);
    mu_text_clean_to(clean, sizeof(clean), text, MU_TEXT_LINE);
    progress_erase();
    (void)fprintf(stderr, "muster: %s\n", clean);
}

void
mu_mapper_show_progress(struct mu_mapper *mapper)
{
    const struct mu_dispatch *dispatch = &mapper->dispatch;
    struct winsize window = {0};
    char text[MU_ERRBUF_SIZE];

    if (mapper->is_closing || mapper->exit_status != 0) {
        progress_erase();
        return;
    }
    if (!mapper->has_progress || output.is_line_open ||
        mu_clock_now().ms - output.progress_ms < PROGRESS_MS) {
        return;
    }
    output.progress_ms = mu_clock_now().ms;
    (void)mu_text_format(
        text, sizeof(text),
        "job %" PRIu64 ": %" PRIu64 " of %" PRIu64 "%s tasks finished, %" PRIu64
        " running, %" PRIu64 " failed",
        mapper->job_id, mapper->finished_count, dispatch->end, mapper->is_input_done ? "" : "+",
        dispatch->next - mapper->finished_count - dispatch->again_count, mapper->failed_count);
    (void)ioctl(STDERR_FILENO, TIOCGWINSZ, &window);
    (void)fprintf(stderr, "\r%.*s\033[K", window.ws_col > 0 ? window.ws_col - 1 : INT_MAX, text);
    output.is_progress_shown = true;
}

/* The descriptor is shared with other programs, so it must stay blocking. A pipe that is ready
 * takes PIPE_BUF bytes without blocking. */
static size_t
write_size_max(int fd)
{
    static size_t sizes[STDERR_FILENO + 1];
    struct stat status;

    if (sizes[fd] == 0) {
        sizes[fd] = fstat(fd, &status) == 0 && S_ISREG(status.st_mode) ? BUFFER_SIZE : PIPE_BUF;
    }
    return sizes[fd];
}

static void
data_write(struct mu_mapper *mapper, int fd, struct mu_span data)
{
    const bool is_on_terminal = mapper->has_progress && isatty(fd);
    int error;

    if (is_on_terminal) {
        progress_erase();
        output.is_line_open = data.data[data.size - 1] != '\n';
    }
    error = mu_atomic_file_write_all(fd, data);
    if (error == -EPIPE) {
        mu_mapper_abort(mapper, MU_JOB_STATUS_SIGNAL + SIGPIPE);
    } else if (error < 0) {
        mu_mapper_warn("cannot write the output: %s", strerror(-error));
        mu_mapper_abort(mapper, EXIT_FAILURE);
    }
}

static void
on_writable(void *user, int fd, int events)
{
    struct mu_mapper *mapper = user;

    (void)events;
    mu_loop_fd_remove(mapper->loop, fd);
    output.is_watched = false;
    mu_mapper_schedule_work(mapper);
}

/* If not, the work is resumed when the reader is ready, or after the slots have had their turn. */
static bool
may_write(struct mu_mapper *mapper, int fd, int64_t deadline_ms)
{
    if (output.is_watched) {
        return false;
    }
    if (mu_clock_now().ms < deadline_ms) {
        if (poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, 0) > 0) {
            return true;
        }
        output.is_watched = mu_loop_fd_add(mapper->loop, fd, POLLOUT, on_writable, mapper) == 0;
    }
    if (!output.is_watched) {
        mu_mapper_schedule_work(mapper);
    }
    return false;
}

/* Returns whether all of the stream is printed. */
static bool
stream_print(struct mu_mapper *mapper, const struct mu_spool_stream *stream, int fd,
             int64_t deadline_ms)
{
    static unsigned char data[BUFFER_SIZE];

    while (output.cursor.extent < stream->count) {
        size_t size = write_size_max(fd);

        if (mapper->exit_status != 0 || !may_write(mapper, fd, deadline_ms) ||
            !mu_mapper_check_spool(
                mapper, mu_spool_read(&mapper->outputs, stream, &output.cursor, data, &size))) {
            return false;
        }
        data_write(mapper, fd, (struct mu_span){data, size});
    }
    output.cursor = (struct mu_spool_cursor){0};
    return true;
}

/* Names what an editor can have added, and what a message cannot show. */
static const char *
input_hint(const char *input)
{
    if (strchr(input, '\r')) {
        return "; the input has a carriage return, so convert it with dos2unix";
    }
    return strstr(input, "\xef\xbb\xbf")
               ? "; the input has a byte order mark, so convert it with dos2unix"
               : "";
}

static void
failure_report(struct mu_mapper *mapper, const struct mu_mapper_task *task)
{
    static const char *const causes[] = {
        [MU_MAPPER_EXITED] = "",
        [MU_MAPPER_OUT_OF_MEMORY] = ": out of memory; reserve more with --need memory=MIB",
        [MU_MAPPER_LATE] = ": it has exceeded --limit",
        [MU_MAPPER_LOST] = ": it was interrupted with --once, or for the fifth time",
        [MU_MAPPER_OVERSIZED] =
            ": its output exceeds 1 GiB, and is not printed; use smaller tasks"};
    static unsigned named_count;
    unsigned char input[INPUT_SHOWN_SIZE + 1] = "";
    size_t size = mapper->block_size > 0 ? 0 : INPUT_SHOWN_SIZE;

    /* Missing output is always named. */
    if (task->end <= MU_MAPPER_LATE && ++named_count > FAILURES_NAMED_MAX) {
        return;
    }
    (void)!mu_spool_read(&mapper->inputs, &task->input, &(struct mu_spool_cursor){0}, input, &size);
    mu_mapper_warn("task %" PRIu64 "%s%s%s failed on %s with exit status %d%s%s",
                   mapper->dispatch.first + 1, size > 0 ? " (" : "", (const char *)input,
                   size == 0                 ? ""
                   : size < task->input.size ? "...)"
                                             : ")",
                   mapper->node_names[task->node], task->status, causes[task->end],
                   input_hint((const char *)input));
}

static void
first_task_release(struct mu_mapper *mapper)
{
    const struct mu_dispatch *dispatch = &mapper->dispatch;
    struct mu_mapper_task *task = mu_mapper_get_task(mapper, dispatch->first);
    const struct mu_mapper_task *next = mu_mapper_get_task(mapper, dispatch->first + 1);

    if (task->status != 0) {
        failure_report(mapper, task);
    }
    mapper->backlog_size -= task->input.size + task->output.size + task->errors.size;
    mu_spool_stream_clear(&task->input);
    mu_spool_stream_clear(&task->output);
    mu_spool_stream_clear(&task->errors);
    *task = (struct mu_mapper_task){0};
    mu_dispatch_release_first(&mapper->dispatch);
    mu_spool_release(&mapper->inputs, dispatch->first < dispatch->end || next->input.size > 0
                                          ? next->input_start
                                          : mapper->inputs.size);
    mu_spool_release(&mapper->outputs,
                     dispatch->first < dispatch->next ? next->output_start : mapper->outputs.size);
}

bool
mu_mapper_print_output(struct mu_mapper *mapper)
{
    const int64_t deadline_ms = mu_clock_now().ms + TURN_MS;

    while (mapper->exit_status == 0 && mu_dispatch_is_first_finished(&mapper->dispatch)) {
        const struct mu_mapper_task *task = mu_mapper_get_task(mapper, mapper->dispatch.first);

        if (!output.is_at_errors &&
            !stream_print(mapper, &task->output, STDOUT_FILENO, deadline_ms)) {
            return false;
        }
        output.is_at_errors = true;
        if (!stream_print(mapper, &task->errors, STDERR_FILENO, deadline_ms)) {
            return false;
        }
        output.is_at_errors = false;
        first_task_release(mapper);
    }
    return true;
}
