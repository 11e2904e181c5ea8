/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the server, and finds out why a start has failed.
 *
 * A hot standby refuses limits below the last primary's, which its control file has. It then gets
 * those. The last primary instead starts without hot_standby, or no limit could ever be lowered. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "base/array.h"

enum { LOG_TAIL_SIZE = 8192, ARGUMENTS_MAX = 32 };

static const char *const limits[MU_PG_LIMITS_COUNT][2] = {
    {"max_connections", "max_connections setting"},
    {"max_worker_processes", "max_worker_processes setting"},
    {"max_wal_senders", "max_wal_senders setting"},
    {"max_prepared_transactions", "max_prepared_xacts setting"},
    {"max_locks_per_transaction", "max_locks_per_xact setting"},
};

static uint64_t
limit_get(const char *control, size_t index)
{
    return strtoull(mu_pg_syntax_find_control(control, limits[index][1]), NULL, 10);
}

static void
limits_append(struct mu_pg_agent *agent, const char **argv)
{
    const bool was_primary = agent->facts.cluster.record.primary == agent->facts.self;

    while (*argv) {
        argv++;
    }
    for (size_t i = 0; i < MU_COUNT(limits); i++) {
        if (agent->limits[i] > 0) {
            *argv++ = was_primary ? "--hot-standby=off"
                                  : mu_text_make(agent->arena, "--%s=%" PRIu64, limits[i][0],
                                                 agent->limits[i]);
        }
    }
}

bool
mu_pg_start_needs_higher_limits(struct mu_pg_agent *agent)
{
    const char *control = mu_pg_server_read_control(agent);

    for (size_t i = 0; control && i < MU_COUNT(limits); i++) {
        const struct mu_pg_rows rows =
            mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS, "SHOW %s", limits[i][0]);

        if (rows.count > 0 && strtoull(rows.items[0][0], NULL, 10) < limit_get(control, i)) {
            return true;
        }
    }
    return false;
}

static const char *
config_option_make(struct mu_pg_agent *agent)
{
    const struct mu_pg_params *params = &agent->params;

    return mu_text_make(agent->arena, "--config-file=%s",
                        *params->config
                            ? params->config
                            : mu_pg_make_path(agent, params->pgdata, "postgresql.conf"));
}

bool
mu_pg_start_launch(struct mu_pg_agent *agent)
{
    const char *pgdata = agent->params.pgdata;
    const char *argv[ARGUMENTS_MAX] = {
        "postgres", "-D", pgdata, config_option_make(agent),
        mu_text_make(agent->arena, "--data-directory=%s", pgdata), "--hot-standby=on",
        "--wal-log-hints=on", "--restart-after-crash=off", "--wal-retrieve-retry-interval=1s",
        "--recovery-target-timeline=latest",
        /* Only the agent decides which WAL a standby gets, and when its recovery ends. */
        "--restore-command=", "--recovery-min-apply-delay=0",
        "--recovery-target=", "--recovery-target-lsn=", "--recovery-target-name=",
        "--recovery-target-time=", "--recovery-target-xid=", NULL};
    struct mu_spawn spawn;
    pid_t pid;
    int fd;

    if (!mu_pg_identity_write_service(agent)) {
        return false;
    }
    /* After a reboot, its process ID can belong to another process of the user. */
    (void)unlink(mu_pg_make_path(agent, pgdata, "postmaster.pid"));
    (void)unlink(mu_pg_make_path(agent, pgdata, "postmaster.opts"));
    fd = open(agent->params.logfile, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (fd < 0) {
        return mu_pg_fail(agent, "cannot open %s: %s; correct the parameter logfile",
                          agent->params.logfile, strerror(errno));
    }
    limits_append(agent, argv);
    spawn = mu_pg_prepare_tool(agent, argv);
    spawn.options.group = MU_SPAWN_NEW_SESSION;
    spawn.options.stdout_fd = fd;
    spawn.options.directory = pgdata;
    spawn.options.parent_death_signal = 0;
    agent->log_offset = lseek(fd, 0, SEEK_END);
    pid = mu_pg_identity_launch(agent, spawn);
    (void)close(fd);
    agent->started_pid = pid > 0 ? pid : 0;
    return pid > 0 || mu_pg_fail(agent, "cannot run %s: %s", spawn.path, strerror(-pid));
}

bool
mu_pg_start_server(struct mu_pg_agent *agent)
{
    mu_pg_restore_release_timelines(agent);
    return mu_pg_process_stop_server(agent, MU_PG_TOOL_MS) && mu_pg_server_seal(agent) &&
           mu_pg_start_launch(agent);
}

bool
mu_pg_start_resume(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    const char *path = mu_pg_make_path(agent, agent->params.pgdata, "standby.signal");

    return mu_pg_save_local(agent, &step->local) && mu_pg_server_configure(agent, step) &&
           (unlink(path) == 0 ||
            mu_pg_fail(agent, "cannot delete %s: %s", path, strerror(errno))) &&
           mu_pg_sync_file(agent, agent->params.pgdata, ".") && mu_pg_start_launch(agent);
}

/* If a start has failed before it touched the data, and no standby can take over, the next attempt
 * can resume too. */
static void
floor_restore(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    struct mu_pg_local local = facts->local;

    if (facts->progress.is_resuming && mu_pg_server_read_control(agent) && agent->clean_ms != 0 &&
        local.floor == facts->server.checkpoint + 1 &&
        !(facts->cluster.record.holders & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY))) {
        local.floor--;
        (void)mu_pg_save_local(agent, &local);
    }
}

static bool
configuration_check(struct mu_pg_agent *agent, bool *ret_has_new_limit)
{
    const char *control = mu_pg_server_read_control(agent);

    for (size_t i = 0; control && i < MU_COUNT(limits); i++) {
        const char *const argv[] = {
            "postgres", "-C", limits[i][0], "-D", agent->params.pgdata, config_option_make(agent),
            NULL};
        const char *value = mu_pg_run_tool(agent, argv);
        uint64_t needed = limit_get(control, i);

        if (!value) {
            return false;
        }
        needed = mu_pg_syntax_parse_last_number(value) < needed ? needed : 0;
        *ret_has_new_limit |= agent->limits[i] != needed;
        agent->limits[i] = needed;
    }
    return control;
}

static const char *
fatal_message_find(struct mu_pg_agent *agent)
{
    static const char refusal[] = "FATAL:  the database system is";
    char *text = mu_arena_new(agent->arena, char, LOG_TAIL_SIZE + 1);
    const int fd = open(agent->params.logfile, O_RDONLY | O_CLOEXEC);
    const char *found;

    if (fd >= 0) {
        (void)!pread(fd, text, LOG_TAIL_SIZE, agent->log_offset);
        (void)close(fd);
    }
    found = strstr(text, "PANIC: ");
    /* A client that comes too early causes such a message too. */
    for (const char *at = text; !found && (at = strstr(at, "FATAL: ")); at++) {
        found = strncmp(at, refusal, strlen(refusal)) != 0 ? at : NULL;
    }
    return found ? mu_text_make(agent->arena, " (%.*s)", (int)strcspn(found, "\n"), found) : "";
}

bool
mu_pg_start_check_result(struct mu_pg_agent *agent)
{
    bool has_failed = false;
    bool has_new_limit = false;
    const char *message;

    for (pid_t pid; (pid = waitpid(-1, NULL, WNOHANG)) > 0;) {
        has_failed |= pid == agent->started_pid;
    }
    if (!has_failed) {
        return true;
    }
    agent->started_pid = 0;
    floor_restore(agent);
    if (!configuration_check(agent, &has_new_limit)) {
        agent->facts.server.failed_starts = 1;
        return false;
    }
    if (has_new_limit && agent->facts.server.has_signal) {
        return true;
    }
    /* The postmaster writes this file once it has its certificates, libraries and sockets. */
    message = fatal_message_find(agent);
    if (!mu_pg_has_file(agent, agent->params.pgdata, "postmaster.opts") ||
        strstr(message, "pg_hba.conf")) {
        agent->facts.server.failed_starts = 0;
    }
    agent->facts.server.failed_starts++;
    return mu_pg_fail(agent, "the server does not start%s; see %s", message, agent->params.logfile);
}
