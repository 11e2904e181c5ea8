/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The relay: the only process of the agent that stays root. It serves the requests of request.h for
 * one action, and for the supervisor that this action starts, and exits with them.
 *
 * A connection of root to musterd can run any program, so the relay never passes it on. It reads no
 * file of the database's user, and no reply of a server. */

#include <errno.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "sys/file_io.h"

enum { STATUS_SIZE = 1024, EXIT_MS = 1000 };

/* Only root can write to the parents. */
static void
directory_create(const struct mu_pg_agent *agent, const char *path, mode_t mode)
{
    (void)mkdir(dirname(mu_arena_strdup(agent->arena, path)), 0755);
    if (mkdir(path, mode) == 0 || mode == 0700) {
        (void)!lchown(path, agent->user.uid, agent->user.gid);
    }
}

/* Returns the status of a process with the user's effective ID and this real ID, or null. */
static const char *
process_check(struct mu_pg_agent *agent, pid_t pid, uid_t real_uid)
{
    char *text = mu_arena_new(agent->arena, char, STATUS_SIZE + 1);

    (void)mu_file_read(mu_text_make(agent->arena, "/proc/%d/status", (int)pid), 0, text,
                       STATUS_SIZE);
    return strstr(text, mu_text_make(agent->arena, "\nUid:\t%u\t%u\t", real_uid, agent->user.uid))
               ? text
               : NULL;
}

static bool
directory_find(struct mu_pg_agent *agent, pid_t pid, struct mu_pg_reply *reply)
{
    struct stat status;

    if (!process_check(agent, pid, agent->user.uid) ||
        stat(mu_text_make(agent->arena, "/proc/%d/cwd", (int)pid), &status) < 0) {
        return false;
    }
    reply->device = status.st_dev;
    reply->inode = status.st_ino;
    return true;
}

static bool
old_supervisor_kill(struct mu_pg_agent *agent, pid_t pid)
{
    static const char name[] = "Name:\t" MU_PG_SUPERVISOR "\n";
    const char *status = pid > 1 ? process_check(agent, pid, 0) : NULL;

    return status && strncmp(status, name, strlen(name)) == 0 && kill(-pid, SIGKILL) == 0;
}

static bool
request_serve(struct mu_pg_agent *agent, const struct mu_pg_request *request,
              struct mu_pg_reply *reply)
{
    struct mu_pg_record record;

    switch ((enum mu_pg_request_kind)request->kind) {
    case MU_PG_REQUEST_READ:
        return mu_pg_daemon_read(agent);
    case MU_PG_REQUEST_STORE:
        mu_pg_decode(agent->arena, &agent->names, MU_PG_RECORD, request->text, &record);
        return mu_pg_daemon_store(agent, &record);
    case MU_PG_REQUEST_SET:
        return mu_pg_daemon_set(agent, request->prefix, request->text);
    case MU_PG_REQUEST_DELETE:
        return mu_pg_daemon_set(agent, request->prefix, NULL);
    case MU_PG_REQUEST_SLEEP:
        mu_pg_daemon_sleep(agent, request->number);
        return true;
    case MU_PG_REQUEST_CREATE_DIRECTORIES:
        directory_create(agent, agent->state_directory, 0700);
        directory_create(agent, agent->run_directory, 0700);
        directory_create(agent, "/run/postgresql", 0755);
        return true;
    case MU_PG_REQUEST_FIND_DIRECTORY:
        return directory_find(agent, request->number, reply);
    case MU_PG_REQUEST_KILL_OLD:
        return old_supervisor_kill(agent, request->number);
    }
    return false;
}

_Noreturn static void
relay_run(struct mu_pg_agent *agent)
{
    static struct mu_pg_request request;
    static struct mu_pg_reply reply;

    for (;;) {
        const ssize_t size =
            TEMP_FAILURE_RETRY(recv(agent->relay_fd, &request, sizeof(request), MSG_TRUNC));

        if (size <= 0 || !mu_pg_request_is_valid(&request, (size_t)size)) {
            _exit(size == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
        }
        mu_arena_reset(agent->arena);
        agent->names = request.names;
        agent->error.text[0] = '\0';
        reply.is_ok = request_serve(agent, &request, &reply);
        reply.names = agent->names;
        reply.view = agent->view;
        reply.error = agent->error;
        reply.active_ms = agent->active_ms;
        reply.is_connected = agent->requests;
        reply.has_record = agent->cib;
        reply.is_deleted = agent->is_deleted;
        (void)send(agent->relay_fd, &reply, sizeof(reply), MSG_NOSIGNAL | MSG_DONTWAIT);
    }
}

void
mu_pg_relay_start(struct mu_pg_agent *agent)
{
    struct mu_spawn_worker worker = {
        .name = "muster-pg-relay",
        .options = {MU_SPAWN_DETACHED, .closes_fds = true, .directory = "/"}};
    int fds[2];

    agent->relay_fd = -1;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0) {
        return;
    }
    worker.options.kept_fd = fds[1];
    agent->relay_pid = mu_spawn_fork(&worker);
    if (agent->relay_pid == 0) {
        agent->relay_fd = fds[1];
        relay_run(agent);
    }
    (void)close(fds[1]);
    agent->relay_fd = fds[0];
}

/* The caller may not kill the relay, so it cannot use mu_spawn_wait(). */
void
mu_pg_relay_stop(struct mu_pg_agent *agent)
{
    const int fd = agent->relay_pid > 0 ? mu_spawn_pidfd(agent->relay_pid) : -1;

    if (fd >= 0) {
        (void)shutdown(agent->relay_fd, SHUT_RDWR);
        (void)poll(&(struct pollfd){fd, POLLIN, 0}, 1, EXIT_MS);
        (void)waitpid(agent->relay_pid, NULL, WNOHANG);
        (void)close(fd);
    }
}
