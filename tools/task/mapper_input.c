/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Divides standard input into lines or blocks, each of which is a task. */

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "tools/task/mapper.h"

enum { BUFFER_SIZE = 64 << 10 };

static struct {
    unsigned char data[BUFFER_SIZE];
    size_t start;
    size_t end;
    bool is_watched;
} input;

static void
on_readable(void *user, int fd, int events)
{
    struct mu_mapper *mapper = user;

    (void)events;
    mu_loop_fd_remove(mapper->loop, fd);
    input.is_watched = false;
    mu_mapper_schedule_work(mapper);
}

static void
task_complete(struct mu_mapper *mapper)
{
    mapper->unstarted_size += mu_mapper_get_task(mapper, mapper->dispatch.end++)->input.size;
}

/* The tasks before the invalid one still run, so the output ends at a known line. */
static void
input_reject(struct mu_mapper *mapper, const char *problem)
{
    mu_mapper_warn("cannot use %s %" PRIu64 " of the input, or any later one: %s",
                   mapper->block_size > 0 ? "block" : "line", mapper->dispatch.end + 1, problem);
    mapper->is_input_done = true;
    mapper->is_input_invalid = true;
}

/* Returns false if no input is available now. */
static bool
buffer_fill(struct mu_mapper *mapper)
{
    struct pollfd ready = {.fd = STDIN_FILENO, .events = POLLIN};
    ssize_t count = -1;

    errno = EAGAIN;
    if (poll(&ready, 1, 0) > 0) {
        count = read(STDIN_FILENO, input.data, sizeof(input.data));
    }
    if (count > 0) {
        input.start = 0;
        input.end = (size_t)count;
    } else if (count == 0) {
        mapper->is_input_done = true;
        if (mu_mapper_get_task(mapper, mapper->dispatch.end)->input.size > 0) {
            task_complete(mapper); /* The last line has no separator. */
        }
    } else if (errno != EAGAIN && errno != EINTR) {
        input_reject(mapper, strerror(errno));
    } else if (!input.is_watched) {
        input.is_watched =
            mu_loop_fd_add(mapper->loop, STDIN_FILENO, POLLIN, on_readable, mapper) == 0;
    }
    return count > 0;
}

static const char *
piece_check(const struct mu_mapper *mapper, const struct mu_mapper_task *task, struct mu_span piece)
{
    if (mapper->block_size > 0) {
        return task->input.size + piece.size > MU_MAPPER_INPUT_SIZE_MAX
                   ? "no line ends within 1 GiB; check the input, or use --null"
                   : NULL;
    }
    if (task->input.size + piece.size > MU_TASK_ARGUMENT_SIZE) {
        return "an argument cannot have 128 KiB or more; pass the data on standard input with "
               "--pipe";
    }
    return memchr(piece.data, '\0', piece.size)
               ? "an argument cannot contain a NUL byte; if NUL separates the arguments, use "
                 "--null; if the file is UTF-16, convert it with iconv"
               : NULL;
}

/* Moves buffered input to the incomplete task. A block ends with the line that fills it. */
static void
buffer_consume(struct mu_mapper *mapper)
{
    struct mu_mapper_task *task = mu_mapper_get_task(mapper, mapper->dispatch.end);
    const unsigned char *data = input.data + input.start;
    const size_t size = input.end - input.start;
    const uint64_t missing =
        mapper->block_size > task->input.size + 1 ? mapper->block_size - task->input.size - 1 : 0;
    const unsigned char *separator =
        missing < size ? memchr(data + missing, mapper->separator, size - (size_t)missing) : NULL;
    const size_t used = separator ? (size_t)(separator - data) + 1 : size;
    const struct mu_span piece = {data, used - (separator && mapper->block_size == 0)};
    const char *problem = piece_check(mapper, task, piece);

    input.start += used;
    if (problem) {
        input_reject(mapper, problem);
        return;
    }
    task->input_start = task->input.size == 0 ? mapper->inputs.size : task->input_start;
    if (mu_mapper_check_spool(mapper, mu_spool_append(&mapper->inputs, &task->input, piece)) &&
        separator) {
        task_complete(mapper);
    }
}

void
mu_mapper_read_input(struct mu_mapper *mapper)
{
    while (!mapper->is_input_done && mapper->exit_status == 0 &&
           mu_dispatch_has_room(&mapper->dispatch) &&
           mapper->unstarted_size < MU_MAPPER_READ_AHEAD_SIZE &&
           (input.start < input.end || buffer_fill(mapper))) {
        buffer_consume(mapper);
    }
}
