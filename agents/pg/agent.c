/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files, waits and programs, for all adapters. */
#include "agents/pg/agent.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "sys/atomic_file.h"
#include "sys/file_io.h"

enum { FILE_SIZE_MAX = 1 << 20, WAIT_SLICE_MS = 50 };

bool
mu_pg_fail(struct mu_pg_agent *agent, const char *format, ...)
{
    va_list args;
    char *text;

    va_start(args, format);
    text = mu_text_vmake(agent->arena, format, args);
    va_end(args);
    text[strcspn(text, "\n")] = '\0';
    mu_text_clean_to(agent->error.text, sizeof(agent->error.text), text, MU_TEXT_LINE);
    return false;
}

void
mu_pg_log(struct mu_pg_agent *agent, const char *format, ...)
{
    const int fd = open(agent->params.logfile, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    const int64_t now_ms = mu_clock_wall_ms();
    const char *text;
    struct tm fields;
    char date[32];
    va_list args;

    va_start(args, format);
    text = mu_text_clean(agent->arena, mu_text_vmake(agent->arena, format, args), MU_TEXT_LINE);
    va_end(args);
    syslog(LOG_NOTICE, "%s: %s", agent->id, text);
    if (fd >= 0) {
        (void)strftime(date, sizeof(date), "%F %T", gmtime_r(&(time_t){now_ms / 1000}, &fields));
        (void)dprintf(fd, "%s.%03d UTC muster: %s\n", date, (int)(now_ms % 1000), text);
        (void)close(fd);
    }
}

char *
mu_pg_make_path(const struct mu_pg_agent *agent, const char *directory, const char *name)
{
    return mu_text_make(agent->arena, "%s/%s", directory, name);
}

bool
mu_pg_has_file(const struct mu_pg_agent *agent, const char *directory, const char *name)
{
    struct stat status;

    return stat(mu_pg_make_path(agent, directory, name), &status) == 0;
}

char *
mu_pg_read_file(struct mu_pg_agent *agent, const char *directory, const char *name)
{
    const char *path = mu_pg_make_path(agent, directory, name);
    struct mu_span content = {(const unsigned char *)"", 0};
    int rc = mu_file_load(AT_FDCWD, path, FILE_SIZE_MAX, agent->arena, &content);

    if (rc < 0 && rc != -ENOENT) {
        (void)mu_pg_fail(agent, "cannot read %s: %s", path, strerror(-rc));
        return NULL;
    }
    return mu_arena_strdup(agent->arena, (const char *)content.data);
}

bool
mu_pg_write_file(struct mu_pg_agent *agent, const char *directory, const char *name,
                 const char *text)
{
    struct stat status;
    /* pg_basebackup and pg_rewind skip files with this prefix. */
    const struct mu_atomic_file file = {
        .directory_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
        .name = name,
        .temporary_name = "pgsql_tmp.muster",
        .mode = stat(directory, &status) == 0 && (status.st_mode & S_IRGRP) &&
                        !strstr(text, "PRIVATE KEY")
                    ? 0640
                    : 0600,
        .sync = MU_ATOMIC_FILE_SYNC_DIRECTORY};
    int rc = -errno;

    if (file.directory_fd >= 0) {
        rc = mu_atomic_file_replace(&file,
                                    (struct mu_span){(const unsigned char *)text, strlen(text)});
        (void)close(file.directory_fd);
    }
    return rc == 0 || mu_pg_fail(agent, "cannot write %s/%s: %s", directory, name, strerror(-rc));
}

bool
mu_pg_sync_file(struct mu_pg_agent *agent, const char *directory, const char *name)
{
    const char *path = mu_pg_make_path(agent, directory, name);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const bool is_synced = (fd >= 0 && fsync(fd) == 0) ||
                           mu_pg_fail(agent, "cannot flush %s: %s", path, strerror(errno));

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_synced;
}

void
mu_pg_set_flag(const struct mu_pg_agent *agent, const char *name, bool is_set)
{
    const char *path = mu_pg_make_path(agent, agent->run_directory, name);

    (void)(is_set ? mknod(path, S_IFREG | 0600, 0) : unlink(path));
}

bool
mu_pg_load_local(struct mu_pg_agent *agent)
{
    const char *text = mu_pg_read_file(agent, agent->state_directory, "state");

    if (text) {
        mu_pg_decode(agent->arena, &agent->names, MU_PG_LOCAL, text, &agent->facts.local);
    }
    return text;
}

bool
mu_pg_save_local(struct mu_pg_agent *agent, const struct mu_pg_local *local)
{
    const char *text = mu_pg_encode(agent->arena, &agent->names, MU_PG_LOCAL, local);

    if (!mu_pg_write_file(agent, agent->state_directory, "state",
                          mu_text_make(agent->arena, "%s\n", text))) {
        return false;
    }
    agent->facts.local = *local;
    return true;
}

bool
mu_pg_wait(struct mu_pg_agent *agent, struct pollfd input, int64_t deadline_ms)
{
    for (int64_t left_ms; (left_ms = deadline_ms - mu_clock_now().ms) > 0;) {
        if (poll(&input, 1, left_ms < WAIT_SLICE_MS ? (int)left_ms : WAIT_SLICE_MS) > 0) {
            return true;
        }
        if (agent->on_wait && !agent->on_wait(agent)) {
            return mu_pg_fail(agent, "the primary has changed");
        }
    }
    return mu_pg_fail(agent, "timed out");
}

struct mu_spawn
mu_pg_prepare_tool(struct mu_pg_agent *agent, const char *const *argv)
{
    const char **copy;
    size_t count = 0;

    while (argv[count]) {
        count++;
    }
    copy = mu_arena_new(agent->arena, const char *, count + 1);
    memcpy(copy, argv, count * sizeof(*argv));
    /* The programs find their installation by it. */
    copy[0] = mu_pg_make_path(agent, agent->params.bindir, argv[0]);
    return (struct mu_spawn){.path = copy[0],
                             .argv = copy,
                             .options = {.resets_signals = true,
                                         .stdin_fd = MU_SPAWN_NULL,
                                         .stderr_fd = STDOUT_FILENO,
                                         .closes_fds = true,
                                         .directory = "/",
                                         .parent_death_signal = SIGKILL}};
}

const char *
mu_pg_run_tool(struct mu_pg_agent *agent, const char *const *argv)
{
    const struct mu_spawn spawn = mu_pg_prepare_tool(agent, argv);
    const struct mu_spawn_limits limits = {.timeout_ms = MU_PG_TOOL_MS, .size_max = FILE_SIZE_MAX};
    struct mu_text_buffer output;
    int status;

    mu_text_buffer_init(&output, agent->arena);
    status = mu_spawn_capture(&spawn, &limits, &output);
    mu_text_buffer_add(&output, "\n");
    if (status != 0) {
        (void)mu_pg_fail(agent, "%s failed: %s", spawn.path,
                         status < 0 ? strerror(-status) : output.data);
    }
    return status == 0 ? output.data : NULL;
}

struct mu_pg_summary_context
mu_pg_make_context(const struct mu_pg_agent *agent)
{
    return (struct mu_pg_summary_context){agent->arena, &agent->names, agent->id,
                                          agent->params.pgdata};
}
