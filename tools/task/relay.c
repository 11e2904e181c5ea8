/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/task/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/errbuf.h"
#include "base/text.h"
#include "job/job.h"
#include "model/agent_env.h"
#include "sys/cgroup.h"
#include "sys/clock.h"
#include "sys/exec_tree.h"
#include "sys/spawn.h"
#include "tools/task/task.h"

enum {
    PATIENCE_MS = 10000, /* From SIGTERM to SIGKILL. */
    /* The end of a job ends its connections too, and some commands abort on a second SIGTERM. */
    SUPERVISOR_WAIT_MS = 1000,
    STALL_MS = 1000, /* A caller that is silent for so long is suspended, or cut off. */
    LEFTOVERS_PAUSE_MS = 20,
    EXIT_NOT_RUN = 126,
    EXIT_NOT_FOUND = 127,
};

/* The first three are the pipes to the descriptors with these numbers. */
enum { INPUT, OUTPUT, ERRORS, PROCESS, CHANNEL, FDS_COUNT };

struct command {
    const struct mu_task_relay *relay;
    struct pollfd fds[FDS_COUNT];
    pid_t pid;
    struct mu_span input; /* What the pipe has not taken yet. */
    int64_t deadline_ms;
    int64_t asked_ms; /* When it has asked for the input that it waits for; or 0. */
    bool is_late;
};

static volatile sig_atomic_t channel_fd = -1;
static volatile sig_atomic_t is_terminated;

static void
on_terminate(int signal_number)
{
    (void)signal_number;
    is_terminated = true;
    /* NOLINTNEXTLINE(bugprone-signal-handler,cert-sig30-c): POSIX allows shutdown(2) here. */
    (void)shutdown(channel_fd, SHUT_RDWR);
}

void
mu_task_relay_catch_termination(const struct mu_task_channel *channel)
{
    channel_fd = mu_task_channel_get_fd(channel);
    (void)signal(SIGTERM, on_terminate);
}

int
mu_task_relay_exit_status(int result)
{
    if (result < 0) {
        return result == -ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN;
    }
    return WIFEXITED(result) ? WEXITSTATUS(result) : MU_JOB_STATUS_SIGNAL + WTERMSIG(result);
}

static void
descriptor_close(struct command *command, int index)
{
    if (command->fds[index].fd >= 0) {
        (void)close(command->fds[index].fd);
        command->fds[index].fd = -1;
    }
}

static pid_t
command_start(struct command *command)
{
    int theirs[] = {MU_SPAWN_NULL, MU_SPAWN_NULL, MU_SPAWN_NULL};
    pid_t pid = 0;

    for (int i = command->relay->has_input ? INPUT : OUTPUT; pid == 0 && i <= ERRORS; i++) {
        int ends[2];

        if (pipe2(ends, O_CLOEXEC) < 0) {
            pid = -errno;
            break;
        }
        theirs[i] = ends[i != INPUT];
        command->fds[i].fd = ends[i == INPUT];
    }
    if (pid == 0) {
        pid = mu_spawn_start(&(struct mu_spawn){.argv = command->relay->argv,
                                                .options = {.resets_signals = true,
                                                            .group = MU_SPAWN_NEW_GROUP,
                                                            .stdin_fd = theirs[INPUT],
                                                            .stdout_fd = theirs[OUTPUT],
                                                            .stderr_fd = theirs[ERRORS]}},
                             &command->fds[PROCESS].fd);
    }
    for (int i = INPUT; i <= ERRORS; i++) {
        if (theirs[i] >= 0) {
            (void)close(theirs[i]);
        }
    }
    return pid;
}

/* The time in which the caller has blocked the command does not count toward its limit. */
static void
stall_credit(struct command *command, int64_t since_ms)
{
    const int64_t span_ms = mu_clock_now().ms - since_ms;

    if (span_ms >= STALL_MS && !command->is_late && command->deadline_ms != INT64_MAX) {
        command->deadline_ms += span_ms;
    }
}

static bool
input_request(struct command *command)
{
    command->asked_ms = mu_clock_now().ms;
    return mu_task_channel_send(command->relay->channel,
                                &(struct mu_task_frame){.type = MU_TASK_READ});
}

static bool
input_write(struct command *command)
{
    const ssize_t count = write(command->fds[INPUT].fd, command->input.data, command->input.size);

    if (count < 0 && errno != EAGAIN) {
        command->input.size = 0;
        descriptor_close(command, INPUT); /* The command reads no more. */
        return true;
    }
    command->input.data += count > 0 ? count : 0;
    command->input.size -= count > 0 ? (size_t)count : 0;
    return command->input.size > 0 || input_request(command);
}

/* The data stays in the channel, because no other frame arrives before the next READ. */
static bool
input_receive(struct command *command)
{
    struct mu_task_frame frame;

    if (!mu_task_channel_receive(command->relay->channel, &frame) || frame.type != MU_TASK_DATA ||
        command->asked_ms == 0) {
        return false;
    }
    stall_credit(command, command->asked_ms);
    command->asked_ms = 0;
    if (frame.data.size == 0) {
        descriptor_close(command, INPUT);
    } else if (command->fds[INPUT].fd >= 0) {
        command->input = frame.data;
    }
    return true;
}

static bool
output_forward(struct command *command, int index)
{
    static unsigned char data[MU_TASK_DATA_SIZE];
    const ssize_t count = read(command->fds[index].fd, data, sizeof(data));

    if (count <= 0) {
        descriptor_close(command, index);
        return true;
    }
    return command->fds[CHANNEL].fd < 0 ||
           mu_task_channel_send(
               command->relay->channel,
               &(struct mu_task_frame){.type = index == OUTPUT ? MU_TASK_STDOUT : MU_TASK_STDERR,
                                       .data = {data, (size_t)count}});
}

/* Also reaches those that have left the process group, as under timeout(1) or setsid(1). */
static void
descendants_signal(int signal_number)
{
    struct mu_exec_tree tree = {.leader = -1,
                                .marker = mu_task_get_text(MU_AGENT_MARKER_NAME),
                                .is_leader_gone = true,
                                .has_adopted = true};

    (void)!mu_exec_tree_start_ticks(getpid(), &tree.start_ticks);
    if (signal_number == SIGKILL) {
        (void)mu_exec_tree_kill(&tree);
    } else {
        mu_exec_tree_term_all(&tree);
    }
}

static bool
has_children(void)
{
    pid_t pid;

    while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) {
    }
    return pid == 0;
}

/* Those that have got SIGTERM may clean up. */
static void
leftovers_kill(const struct command *command)
{
    const int64_t deadline_ms = command->is_late ? command->deadline_ms : 0;

    while (has_children()) {
        if (mu_clock_now().ms >= deadline_ms) {
            descendants_signal(SIGKILL);
            break;
        }
        (void)poll(NULL, 0, LEFTOVERS_PAUSE_MS);
    }
}

static int64_t
oom_kills_count(const char *cgroup)
{
    int64_t count = 0;

    if (cgroup && mu_cgroup_read_counter(cgroup, "memory.events", "oom_kill", &count) < 0) {
        (void)!mu_cgroup_read_counter(cgroup, "memory.oom_control", "oom_kill", &count);
    }
    return count;
}

static void
limit_enforce(struct command *command)
{
    /* The supervisor sends its SIGTERM to all processes. */
    const int signal_number = command->is_late ? SIGKILL : is_terminated ? 0 : SIGTERM;

    if (command->relay->kills_leftovers && signal_number != 0) {
        descendants_signal(signal_number);
    } else {
        (void)kill(-command->pid, signal_number);
    }
    command->deadline_ms = mu_clock_now().ms + PATIENCE_MS;
    if (command->is_late) { /* A process outside of the group can hold them. */
        descriptor_close(command, OUTPUT);
        descriptor_close(command, ERRORS);
    }
    command->is_late = true;
}

/* Returns false if the connection has ended. */
static bool
events_handle(struct command *command)
{
    struct pollfd *fds = command->fds;
    /* The limit waits for the answer of a caller that might be suspended. */
    const int64_t left_ms = command->asked_ms != 0 && !command->is_late
                                ? INT32_MAX
                                : command->deadline_ms - mu_clock_now().ms;
    bool is_open = true;

    if (left_ms <= 0) {
        limit_enforce(command);
        return true;
    }
    if (fds[CHANNEL].fd >= 0 && mu_task_channel_has_frame(command->relay->channel)) {
        return input_receive(command);
    }
    fds[INPUT].events = command->input.size > 0 ? POLLOUT : 0;
    if (poll(fds, FDS_COUNT, left_ms < INT32_MAX ? (int)left_ms : INT32_MAX) <= 0) {
        return true;
    }
    if (fds[INPUT].revents && command->input.size > 0) {
        is_open = input_write(command);
    } else if (fds[INPUT].revents) {
        descriptor_close(command, INPUT);
    }
    for (int i = OUTPUT; is_open && i <= ERRORS; i++) {
        const int64_t since_ms = mu_clock_now().ms;

        is_open = !fds[i].revents || output_forward(command, i);
        stall_credit(command, since_ms);
    }
    if (fds[PROCESS].revents) {
        descriptor_close(command, PROCESS);
    }
    return is_open && (!fds[CHANNEL].revents || input_receive(command));
}

/* The command gets the time to clean up, and its output is discarded. Its input stays open,
 * because it would take the end for that of a complete block. */
static void
command_abandon(struct command *command)
{
    command->fds[CHANNEL].fd = -1;
    command->input.size = 0;
    command->asked_ms = 0;
    if (!command->is_late) {
        command->deadline_ms = mu_clock_now().ms + SUPERVISOR_WAIT_MS;
    }
}

static bool
launch_error_send(const struct mu_task_relay *relay, int error)
{
    const char *node = getenv("MUSTER_JOB_NODE");
    char text[MU_ERRBUF_SIZE];

    (void)mu_text_format(text, sizeof(text), "%.256s: %.80s on %.128s\n", relay->argv[0],
                         error == -ENOENT ? "command not found" : strerror(-error),
                         node ? node : "this node");
    return mu_task_channel_send(
        relay->channel, &(struct mu_task_frame){.type = MU_TASK_STDERR,
                                                .data = {(unsigned char *)text, strlen(text)}});
}

bool
mu_task_relay_run(const struct mu_task_relay *relay)
{
    struct command command = {
        .relay = relay,
        .deadline_ms = relay->limit_ms > 0 ? mu_clock_now().ms + relay->limit_ms : INT64_MAX};
    struct mu_task_frame end = {.type = MU_TASK_EXIT, .number = MU_TASK_EXITED};
    const int64_t oom_kills = oom_kills_count(relay->cgroup);
    bool is_open = true;

    for (int i = 0; i < FDS_COUNT; i++) {
        command.fds[i] = (struct pollfd){.fd = -1, .events = POLLIN};
    }
    command.fds[CHANNEL].fd = mu_task_channel_get_fd(relay->channel);
    command.pid = command_start(&command);
    if (command.pid < 0) {
        end.number = MU_TASK_NOT_STARTED;
        is_open = launch_error_send(relay, command.pid);
    } else if (relay->has_input) {
        (void)fcntl(command.fds[INPUT].fd, F_SETFL, O_NONBLOCK);
        is_open = input_request(&command);
    }
    while (command.pid > 0 && (command.fds[PROCESS].fd >= 0 || command.fds[OUTPUT].fd >= 0 ||
                               command.fds[ERRORS].fd >= 0)) {
        if (!is_open && command.fds[CHANNEL].fd >= 0) {
            command_abandon(&command);
        }
        is_open &= events_handle(&command);
    }
    /* The command is not reaped yet, so the ID of its group cannot have been reused. */
    if (command.pid > 0 && !is_open && !is_terminated && !relay->kills_leftovers) {
        (void)kill(-command.pid, SIGKILL);
    }
    end.value = mu_task_relay_exit_status(mu_spawn_wait(command.pid, MU_SPAWN_NO_TIMEOUT));
    for (int i = INPUT; i <= PROCESS; i++) {
        descriptor_close(&command, i);
    }
    /* Without a connection this process exits, and its supervisor ends the rest. */
    if (relay->kills_leftovers && is_open && !is_terminated) {
        leftovers_kill(&command);
    }
    if (command.is_late) {
        end.number = MU_TASK_TIMED_OUT;
        end.value = MU_JOB_STATUS_LATE;
    } else if (oom_kills_count(relay->cgroup) > oom_kills) {
        /* A script may go on after the kernel has killed the process that does its work. */
        end.number = MU_TASK_OUT_OF_MEMORY;
        end.value = end.value != 0 ? end.value : MU_JOB_STATUS_SIGNAL + SIGKILL;
    }
    return is_open && mu_task_channel_send(relay->channel, &end);
}
