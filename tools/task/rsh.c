/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-rsh: runs a shell command on another node of the same wide job, as rsh(1) would.
 *
 *   muster-rsh [-n] NODE COMMAND...
 *
 * The exit status is that of the command, or 255 for an error of its own. */

#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "job/spec.h"
#include "sys/atomic_file.h"
#include "tools/task/task.h"

enum { EXIT_ERROR = 255, CONTINUE = -1 };

struct session {
    struct mu_task_channel *channel;
    const char *node;
    bool has_input;
    bool is_input_wanted;
};

MU_PRINTF(1, 2)
static int
fail(const char *format, ...)
{
    char text[MU_ERRBUF_SIZE];
    va_list args;

    va_start(args, format);
    (void)mu_text_vformat(text, sizeof(text), format, args);
    va_end(args);
    (void)fprintf(stderr, "muster-rsh: %s\n", text);
    return EXIT_ERROR;
}

static const char *
address_find(struct mu_task *task, const char *node)
{
    size_t nodes_count;
    size_t count;
    const char **nodes = mu_task_get_list(task, MU_JOB_NODES_VARIABLE, ",", &nodes_count);
    const char **addresses = mu_task_get_list(task, MU_JOB_ADDRESSES_VARIABLE, ",", &count);

    for (size_t i = 0; i < nodes_count && i < count; i++) {
        if (mu_text_casecmp(nodes[i], node) == 0) {
            return addresses[i];
        }
    }
    return NULL;
}

/* The host file is a descriptor of the task, so it is gone before the task's connections end. */
static bool
has_task_ended(void)
{
    const char *path = mu_task_get_text(MU_TASK_HOST_FILE_VARIABLE);

    return *path && access(path, F_OK) < 0;
}

/* A command such as mpirun need not wait for its launchers. The job's end is then no error. */
static int
connection_loss_report(const struct session *session)
{
    if (has_task_ended()) {
        return EXIT_ERROR;
    }
    return fail("the connection to node \"%s\" has ended", session->node);
}

static int
input_forward(struct session *session)
{
    static unsigned char data[MU_TASK_DATA_SIZE];
    const ssize_t count = session->has_input ? read(STDIN_FILENO, data, sizeof(data)) : 0;
    const struct mu_task_frame frame = {.type = MU_TASK_DATA,
                                        .data = {data, count > 0 ? (size_t)count : 0}};

    session->is_input_wanted = false;
    return mu_task_channel_send(session->channel, &frame) ? CONTINUE
                                                          : connection_loss_report(session);
}

/* Returns an exit status, or CONTINUE. */
static int
events_handle(struct session *session)
{
    struct pollfd fds[] = {{.fd = mu_task_channel_get_fd(session->channel), .events = POLLIN},
                           {.fd = STDIN_FILENO, .events = POLLIN}};
    struct mu_task_frame frame;

    if (session->is_input_wanted && !mu_task_channel_has_frame(session->channel) &&
        (!session->has_input || (poll(fds, 2, -1) > 0 && fds[1].revents))) {
        return input_forward(session);
    }
    if (!mu_task_channel_receive(session->channel, &frame)) {
        return connection_loss_report(session);
    }
    session->is_input_wanted |= frame.type == MU_TASK_READ;
    if (frame.type == MU_TASK_STDOUT || frame.type == MU_TASK_STDERR) {
        const int error = mu_atomic_file_write_all(
            frame.type == MU_TASK_STDOUT ? STDOUT_FILENO : STDERR_FILENO, frame.data);

        return error < 0 ? fail("cannot write the output: %s", strerror(-error)) : CONTINUE;
    }
    return frame.type == MU_TASK_EXIT ? (int)(frame.value & 0xff) : CONTINUE;
}

static int
command_run(struct mu_task *task, struct session *session, char **words)
{
    const char *hosts[] = {address_find(task, session->node), NULL};
    struct mu_task_frame run = {.type = MU_TASK_RUN_PIPE};
    struct mu_text_buffer command;
    int status;

    if (!hosts[0]) {
        return fail("node \"%.100s\" does not belong to job %s, which has: %s", session->node,
                    mu_task_get_text("MUSTER_JOB"), mu_task_get_text(MU_JOB_NODES_VARIABLE));
    }
    mu_text_buffer_init(&command, &task->arena);
    for (; *words; words++) {
        mu_text_buffer_add(&command, words[1] ? "%s " : "%s", *words);
    }
    run.data = (struct mu_span){(const unsigned char *)command.data, command.length};
    if (run.data.size > MU_TASK_ARGUMENT_SIZE) {
        return fail("the command is longer than 128 KiB; put it in a script");
    }
    status = mu_task_channel_connect(hosts, mu_task_wide_ports(), &task->key, &session->channel);
    if (status < 0) {
        return fail("cannot reach node \"%s\": %s", session->node,
                    mu_task_channel_describe_error(status));
    }
    status =
        mu_task_channel_send(session->channel, &run) ? CONTINUE : connection_loss_report(session);
    while (status == CONTINUE) {
        status = events_handle(session);
    }
    return status;
}

int
main(int argc, char **argv)
{
    static struct mu_task task;
    static struct session session;
    int first;

    session.has_input = argc < 2 || strcmp(argv[1], "-n") != 0;
    first = session.has_input ? 1 : 2;
    if (argc < first + 2 || argv[first][0] == '-') {
        return fail("usage: muster-rsh [-n] NODE COMMAND...");
    }
    if (!mu_task_init(&task)) {
        return fail("not inside a job on several nodes; use \"muster job submit --nodes N\"");
    }
    (void)signal(SIGPIPE, SIG_DFL);
    session.node = argv[first];
    if (argc > first + 2 && strcmp(argv[first + 1], "-n") == 0) { /* The order of rsh(1) on BSD. */
        session.has_input = false;
        first++;
    }
    return command_run(&task, &session, argv + first + 1);
}
