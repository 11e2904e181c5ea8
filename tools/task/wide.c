/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A task of a wide job. Each serves muster-rsh; the first also runs the command.
 *
 * The first task holds a connection to each of the others. The command starts only when all are
 * there. The end of a connection ends both of its tasks, and so all of them; their supervisors
 * then kill what is left. */

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "job/spec.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/nss.h"
#include "sys/spawn.h"
#include "tools/task/relay.h"
#include "tools/task/task.h"

enum {
    JOIN_MS = 60000,
    JOIN_PAUSE_FIRST_MS = 2,
    JOIN_PAUSE_LAST_MS = 250,
    CONNECTIONS_MAX = 1024, /* At once, so that strangers cannot fill the node with processes. */
    SIGNAL_JOINED = SIGUSR1,
    SIGNAL_LEFT = SIGUSR2,
};

/* ---- Every task ---------------------------------------------------------------------- */

/* Open MPI writes its command for the family of the login shell, and for sh it reads ./.profile,
 * which must not be a file of the job's directory. Returns the shell. */
static const char *
login_prepare(void)
{
    struct mu_nss_user user;
    const char *shell = mu_nss_find_uid(getuid(), &user) ? user.shell : "";
    const char *name = strrchr(shell, '/');

    if (chdir(mu_task_get_text("HOME")) < 0) {
        (void)!chdir("/");
    }
    return name && (strcmp(name, "/csh") == 0 || strcmp(name, "/tcsh") == 0) ? shell : "/bin/sh";
}

static void
connection_serve(struct mu_task *task, int fd)
{
    const pid_t server = getppid();
    struct mu_task_channel *channel = mu_task_channel_accept(fd, &task->key);
    struct mu_task_frame frame;

    if (!channel || !mu_task_channel_receive(channel, &frame)) {
        return;
    }
    if (frame.type == MU_TASK_JOIN) {
        (void)kill(server, SIGNAL_JOINED);
        (void)!mu_task_channel_receive(channel, &frame);
        if (getppid() == server) {
            (void)kill(server, SIGNAL_LEFT);
        }
    } else if (frame.type == MU_TASK_RUN_PIPE) {
        const char *argv[] = {
            login_prepare(), "-c",
            mu_arena_strndup(&task->arena, (const char *)frame.data.data, frame.data.size), NULL};

        mu_task_relay_catch_termination(channel);
        /* Closing a socket that has unread input would discard the output on its way. */
        if (mu_task_relay_run(&(struct mu_task_relay){channel, argv, .has_input = true})) {
            while (mu_task_channel_receive(channel, &frame)) {
            }
        }
    }
}

static void
on_signal(int signal_number)
{
    static const char text[] = "muster: the first node of the job has not connected\n";

    if (signal_number == SIGNAL_JOINED) {
        (void)alarm(0);
        return;
    }
    /* The first task reports that failure, so this one does not hide it. */
    if (signal_number == SIGALRM) {
        (void)!write(STDERR_FILENO, text, sizeof(text) - 1);
    }
    _exit(EXIT_SUCCESS);
}

/* Only a signal ends it. */
_Noreturn static void
connections_serve(struct mu_task *task, int listener)
{
    unsigned children = 0;

    for (;;) {
        const int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        pid_t pid = -1;

        while (waitpid(-1, NULL, WNOHANG) > 0) {
            children--;
        }
        if (fd < 0) {
            (void)poll(NULL, 0, JOIN_PAUSE_FIRST_MS);
            continue;
        }
        if (children < CONNECTIONS_MAX) {
            pid = mu_spawn_fork(&(struct mu_spawn_worker){0});
        }
        if (pid == 0) {
            (void)close(listener);
            connection_serve(task, fd);
            _exit(EXIT_SUCCESS);
        }
        children += pid > 0;
        (void)close(fd);
    }
}

/* Writes a host file in memory, so that nothing is left behind, and names it in two variables.
 * Returns 0 or a negative errno. */
static int
host_file_create(struct mu_task *task, const struct mu_text_buffer *lines, const char *variable,
                 const char *other_variable)
{
    const int fd = mu_file_open_memory(lines->data, lines->length);
    const char *path;

    if (fd < 0) {
        return -errno;
    }
    path = mu_text_make(&task->arena, "/proc/%d/fd/%d", (int)getpid(), fd);
    (void)setenv(variable, path, 0);
    (void)setenv(other_variable, path, 0);
    return 0;
}

/* Tells MPICH and Open MPI the nodes and the launcher, unless the user has. */
static int
environment_prepare(struct mu_task *task, const char *const *nodes)
{
    /* Jobs share the CPUs of a node, so ranks that were bound would all take the first ones. */
    static const struct mu_pair settings[] = {{"MUSTER_JOB_RSH", MU_RSH_PROGRAM},
                                              {"HYDRA_LAUNCHER", "rsh"},
                                              {"HYDRA_LAUNCHER_EXEC", MU_RSH_PROGRAM},
                                              {"OMPI_MCA_plm_rsh_agent", MU_RSH_PROGRAM},
                                              {"PRTE_MCA_plm_ssh_agent", MU_RSH_PROGRAM},
                                              {"OMPI_MCA_orte_keep_fqdn_hostnames", "1"},
                                              {"PRTE_MCA_prte_keep_fqdn_hostnames", "1"},
                                              {"OMPI_MCA_hwloc_base_binding_policy", "none"},
                                              {"PRTE_MCA_hwloc_default_binding_policy", "none"}};
    const uint64_t cpus = mu_task_get_number(MU_JOB_CPUS_VARIABLE);
    struct mu_text_buffer names; /* One line for each CPU. */
    struct mu_text_buffer slots;
    int error;

    mu_text_buffer_init(&names, &task->arena);
    mu_text_buffer_init(&slots, &task->arena);
    for (; *nodes; nodes++) {
        mu_text_buffer_add(&slots, "%s slots=%" PRIu64 "\n", *nodes, cpus);
        for (uint64_t i = 0; i < cpus; i++) {
            mu_text_buffer_add(&names, "%s\n", *nodes);
        }
    }
    for (size_t i = 0; i < MU_COUNT(settings); i++) {
        (void)setenv(settings[i].name, settings[i].value, 0);
    }
    error = host_file_create(task, &names, MU_TASK_HOST_FILE_VARIABLE, "HYDRA_HOST_FILE");
    return error ? error
                 : host_file_create(task, &slots, "OMPI_MCA_orte_default_hostfile",
                                    "PRTE_MCA_prte_default_hostfile");
}

/* ---- The first task ------------------------------------------------------------------ */

/* Returns the descriptor of the connection, which stays open, or a negative errno. */
static int
node_join(const struct mu_task *task, const char *address, int64_t deadline_ms)
{
    const char *hosts[] = {address, NULL};
    struct mu_task_channel *channel = NULL;
    int pause_ms = JOIN_PAUSE_FIRST_MS;
    int error;

    /* Until its own task has started, the node refuses the connection. */
    while ((error = mu_task_channel_connect(hosts, mu_task_wide_ports(), &task->key, &channel)) <
               0 &&
           error != -EDESTADDRREQ && mu_clock_now().ms < deadline_ms) {
        (void)poll(NULL, 0, pause_ms);
        pause_ms = 2 * pause_ms < JOIN_PAUSE_LAST_MS ? 2 * pause_ms : JOIN_PAUSE_LAST_MS;
    }
    if (error < 0) {
        return error;
    }
    return mu_task_channel_send(channel, &(struct mu_task_frame){.type = MU_TASK_JOIN})
               ? mu_task_channel_get_fd(channel)
               : -EPIPE;
}

/* Joins all nodes that can be reached, so that they end together with this task. */
static bool
nodes_join(struct mu_task *task, const char *const *nodes, struct pollfd *fds)
{
    const int64_t deadline_ms = mu_clock_now().ms + JOIN_MS;
    size_t count;
    const char **addresses = mu_task_get_list(task, MU_JOB_ADDRESSES_VARIABLE, ",", &count);
    bool is_complete = true;

    for (size_t i = 1; i < count && nodes[i]; i++) {
        fds[i] =
            (struct pollfd){.fd = node_join(task, addresses[i], deadline_ms), .events = POLLIN};
        if (fds[i].fd < 0) {
            (void)dprintf(STDERR_FILENO, "muster: cannot reach node \"%s\" from \"%s\": %s\n",
                          nodes[i], nodes[0], mu_task_channel_describe_error(fds[i].fd));
            is_complete = false;
        }
    }
    return is_complete;
}

/* The supervisor must see the same end as that of the command. */
static int
command_end_repeat(int status)
{
    if (WIFSIGNALED(status)) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        (void)signal(WTERMSIG(status), SIG_DFL);
        (void)raise(WTERMSIG(status));
    }
    return mu_task_relay_exit_status(status);
}

static int
command_run(struct mu_task *task, const char *const *nodes, size_t count)
{
    struct pollfd *fds = mu_arena_new(&task->arena, struct pollfd, count);
    struct rlimit files = {0};
    pid_t pid;

    /* There is one connection to each node; the command gets the limit that it was meant to. */
    (void)getrlimit(RLIMIT_NOFILE, &files);
    (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
    if (!nodes_join(task, nodes, fds)) {
        return MU_JOB_STATUS_NO_OUTCOME;
    }
    files.rlim_cur =
        files.rlim_max - files.rlim_cur > count ? files.rlim_cur + count : files.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &files);
    fds[0].events = POLLIN;
    pid = mu_spawn_start(
        &(struct mu_spawn){.argv = task->command,
                           .options = {.resets_signals = true, .group = MU_SPAWN_NEW_GROUP}},
        &fds[0].fd);
    if (pid < 0) {
        (void)dprintf(STDERR_FILENO, "%s: %s on %s\n", task->command[0],
                      pid == -ENOENT ? "command not found" : strerror(-pid), nodes[0]);
        return mu_task_relay_exit_status(pid);
    }
    while (poll(fds, count, -1) <= 0) {
    }
    for (size_t i = 1; i < count && !fds[0].revents; i++) {
        if (fds[i].revents) {
            (void)dprintf(STDERR_FILENO, "muster: node \"%s\" has left the job\n", nodes[i]);
            return MU_JOB_STATUS_NO_OUTCOME;
        }
    }
    return command_end_repeat(mu_spawn_wait(pid, MU_SPAWN_NO_TIMEOUT));
}

int
mu_task_run_wide(struct mu_task *task)
{
    const bool is_first = mu_task_get_number("MUSTER_JOB_PART") == 1;
    size_t count;
    const char **nodes = mu_task_get_list(task, MU_JOB_NODES_VARIABLE, ",", &count);
    int result;
    int listener;

    /* Another task has ended already, and has decided the attempt. */
    if (count != mu_task_get_number("MUSTER_JOB_PARTS")) {
        return is_first ? MU_JOB_STATUS_NO_OUTCOME : EXIT_SUCCESS;
    }
    listener = mu_task_listen(mu_task_wide_ports(), &(unsigned){0});
    result = listener < 0 ? listener : environment_prepare(task, nodes);
    if (result < 0) {
        return mu_task_report(task, MU_JOB_REFUSED, "cannot serve the other nodes of the job: %s",
                              strerror(-result));
    }
    if (!is_first) {
        (void)signal(SIGNAL_JOINED, on_signal);
        (void)signal(SIGNAL_LEFT, on_signal);
        (void)signal(SIGALRM, on_signal);
        (void)alarm(2 * JOIN_MS / 1000);
        connections_serve(task, listener);
    }
    result = mu_spawn_fork(&(struct mu_spawn_worker){0});
    if (result == 0) {
        connections_serve(task, listener);
    }
    (void)close(listener);
    return result < 0 ? mu_task_report(task, MU_JOB_REFUSED, "cannot create a process: %s",
                                       strerror(-result))
                      : command_run(task, nodes, count);
}
