/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds and ends the processes of the server. They have no common session or parent once the
 * postmaster has died, but all of them work in the data directory. */

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "base/array.h"
#include "base/value.h"
#include "base/vec.h"
#include "sys/file_io.h"

enum { QUIT_MS = 1000, KILL_POLL_MS = 10, SEGMENT_NAME_LENGTH = 24, TIMELINE_LENGTH = 8 };
enum { SHUTDOWN_POLL_MS = 50, KILL_MS = 600000, HUNG_KILL_MS = 1000 };
enum { PID_LINE, PORT_LINE = 3, SOCKET_LINE, STATUS_LINE = 7, LINES_COUNT };

typedef MU_VEC(pid_t) pid_list;

struct entry {
    char text[256];
};

static struct entry
entry_read(pid_t pid, const char *name)
{
    struct entry entry = {""};
    char path[64];

    (void)mu_text_format(path, sizeof(path), "/proc/%d/%s", (int)pid, name);
    (void)mu_file_read(path, 0, entry.text, sizeof(entry.text) - 1);
    return entry;
}

static bool
is_working_in(struct mu_pg_agent *agent, pid_t pid, const char *directory)
{
    static const char *const names[] = {"postgres\n", "postmaster\n", "pg_basebackup\n",
                                        "pg_rewind\n"};
    const struct entry name = entry_read(pid, "comm");
    struct stat wanted;
    struct stat found;

    if (!MU_ANY(one, names, MU_COUNT(names), mu_text_equal(*one, name.text)) ||
        stat(directory, &wanted) < 0) {
        return false;
    }
    if (stat(mu_text_make(agent->arena, "/proc/%d/cwd", (int)pid), &found) == 0) {
        return found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino;
    }
    /* The kernel hides the directory of a server that has another group, or a capability. */
    return errno == EACCES && mu_pg_cluster_request(agent, MU_PG_REQUEST_FIND_DIRECTORY, pid) &&
           agent->reply.device == wanted.st_dev && agent->reply.inode == wanted.st_ino;
}

static pid_list
processes_list(struct mu_pg_agent *agent, const char *directory)
{
    DIR *proc = opendir("/proc");
    pid_list pids = {0};

    for (const struct dirent *one; proc && (one = readdir(proc));) {
        const pid_t pid = (pid_t)mu_value_number(one->d_name, 0);

        if (pid > 0 && is_working_in(agent, pid, directory)) {
            *mu_vec_add(agent->arena, &pids) = pid;
        }
    }
    if (proc) {
        (void)closedir(proc);
    }
    return pids;
}

/* A killed process first completes its fsync, and a failed stop has the node fenced. It runs no
 * further instruction, however, so a failover from hung storage need not wait for it. */
int64_t
mu_pg_process_make_kill_deadline(struct mu_pg_agent *agent)
{
    return mu_clock_now().ms +
           (mu_pg_has_file(agent, agent->run_directory, "hung") ? HUNG_KILL_MS : KILL_MS);
}

static bool
processes_kill(struct mu_pg_agent *agent, const char *directory)
{
    const int64_t deadline_ms = mu_pg_process_make_kill_deadline(agent);

    for (pid_list pids; (pids = processes_list(agent, directory)).count > 0;) {
        for (size_t i = 0; i < pids.count; i++) {
            (void)kill(pids.items[i], SIGKILL);
        }
        if (mu_clock_now().ms > deadline_ms) {
            return agent->is_abandoning ||
                   mu_pg_fail(agent, "process %d does not exit after SIGKILL; check the storage",
                              (int)pids.items[0]);
        }
        (void)poll(NULL, 0, KILL_POLL_MS);
    }
    return true;
}

void
mu_pg_process_find_postmaster(struct mu_pg_agent *agent)
{
    struct mu_pg_postmaster *found = &agent->postmaster;
    char *rest = mu_pg_read_file(agent, agent->params.pgdata, "postmaster.pid");
    const char *lines[LINES_COUNT];

    for (size_t i = 0; i < LINES_COUNT; i++) {
        lines[i] = rest ? strsep(&rest, "\n") : "";
    }
    *found = (struct mu_pg_postmaster){
        .pid = (pid_t)mu_value_number(lines[PID_LINE], 0),
        .port = (uint64_t)mu_value_number(lines[PORT_LINE], 0),
        .is_warm_standby = strncmp(lines[STATUS_LINE], "standby", strlen("standby")) == 0,
        .is_ready = strncmp(lines[STATUS_LINE], "ready", strlen("ready")) == 0};
    (void)mu_text_format(found->host, sizeof(found->host), "%s",
                         *lines[SOCKET_LINE] ? lines[SOCKET_LINE] : "localhost");
    if (found->pid <= 0 || !is_working_in(agent, found->pid, agent->params.pgdata)) {
        *found = (struct mu_pg_postmaster){0};
    }
}

/* Before a server accepts connections, only the title of its startup process shows progress. */
uint64_t
mu_pg_process_find_idle_segment(struct mu_pg_agent *agent)
{
    const pid_list pids = processes_list(agent, agent->params.pgdata);

    for (size_t i = 0; i < pids.count; i++) {
        const struct entry title = entry_read(pids.items[i], "cmdline");
        const struct entry status = entry_read(pids.items[i], "stat");
        const char *startup = strstr(title.text, ": startup ");
        const char *name = startup ? strstr(startup, " 0") : NULL;

        if (name && strspn(name + 1, "0123456789ABCDEF") == SEGMENT_NAME_LENGTH &&
            strstr(status.text, ") S ")) {
            const uint64_t number = strtoull(name + 1 + TIMELINE_LENGTH, NULL, 16);

            return (number >> 32 << 32) + ((number & UINT32_MAX) + 1) * agent->segment_size;
        }
    }
    return 0;
}

bool
mu_pg_process_kill_tools(struct mu_pg_agent *agent)
{
    return processes_kill(agent, agent->run_directory);
}

static bool
is_among_last(pid_t pid)
{
    static const char *const last[] = {": archiver", ": logger", ": checkpointer", ": io worker"};
    const struct entry title = entry_read(pid, "cmdline");

    return MU_ANY(one, last, MU_COUNT(last), strstr(title.text, *one));
}

/* The WAL senders exit when their standbys have flushed the shutdown checkpoint. Since version 18,
 * the checkpointer and the I/O workers outlast the archiver, so the control file must show that
 * checkpoint. */
static bool
is_only_archiving(struct mu_pg_agent *agent)
{
    const pid_list pids = processes_list(agent, agent->params.pgdata);
    const char *control;

    for (size_t i = 0; i < pids.count; i++) {
        if (pids.items[i] != agent->postmaster.pid && !is_among_last(pids.items[i])) {
            return false;
        }
    }
    control = mu_pg_server_read_control(agent);
    return control && strstr(control, " shut down");
}

static void
senders_terminate(struct mu_pg_agent *agent, int64_t elapsed_ms)
{
    for (size_t i = 0; i < agent->senders_count; i++) {
        const struct mu_pg_sender *one = &agent->senders[i];

        if (one->grace_ms <= elapsed_ms && is_working_in(agent, one->pid, agent->params.pgdata)) {
            (void)kill(one->pid, SIGTERM);
        }
    }
}

/* Returns whether the postmaster has exited. */
static bool
shutdown_await(struct mu_pg_agent *agent, struct pollfd postmaster, int64_t timeout_ms)
{
    const int64_t began_ms = mu_clock_now().ms;

    do {
        senders_terminate(agent, mu_clock_now().ms - began_ms);
        if (poll(&postmaster, 1, SHUTDOWN_POLL_MS) > 0) {
            return true;
        }
        mu_pg_supervisor_write_heartbeat();
    } while (mu_clock_now().ms - began_ms < timeout_ms &&
             !(agent->skips_backlog && is_only_archiving(agent)));
    return false;
}

bool
mu_pg_process_stop_server(struct mu_pg_agent *agent, int64_t grace_ms)
{
    int fd;

    mu_pg_set_flag(agent, "expected", false);
    mu_pg_sql_close(&agent->sql);
    mu_pg_process_find_postmaster(agent);
    agent->started_pid = 0;
    fd = agent->postmaster.pid > 0 && grace_ms > 0 ? mu_spawn_pidfd(agent->postmaster.pid) : -1;
    if (fd >= 0) {
        (void)kill(agent->postmaster.pid, SIGINT);
        if (!shutdown_await(agent, (struct pollfd){fd, POLLIN, 0}, grace_ms)) {
            /* Unlike SIGKILL, this also reaches archive_command. */
            (void)kill(agent->postmaster.pid, SIGQUIT);
            (void)poll(&(struct pollfd){fd, POLLIN, 0}, 1, QUIT_MS);
        }
        (void)close(fd);
    }
    agent->postmaster = (struct mu_pg_postmaster){0};
    agent->skips_backlog = false;
    agent->senders_count = 0;
    return processes_kill(agent, agent->params.pgdata);
}
