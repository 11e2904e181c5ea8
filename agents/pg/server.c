/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The data directory and the settings of the server, and its promotion. */

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "agents/pg/unused.h"

enum { FULL_BYTES = 16 << 20, CONTROL_MS = 1000, RESUME_MS = 60000, WAKE_MS = 200 };

bool
mu_pg_server_is_empty(const char *directory)
{
    DIR *stream = opendir(directory);
    int count = 0;

    if (!stream) {
        return errno == ENOENT;
    }
    for (const struct dirent *one; count == 0 && (one = readdir(stream));) {
        count += !mu_text_equal(one->d_name, ".") && !mu_text_equal(one->d_name, "..");
    }
    (void)closedir(stream);
    return count == 0;
}

uint64_t
mu_pg_server_get_free_bytes(const char *directory)
{
    struct statvfs status;

    return statvfs(directory, &status) < 0 || status.f_blocks == 0
               ? UINT64_MAX
               : (uint64_t)status.f_bavail * status.f_frsize;
}

static uint64_t
control_get(const char *control, const char *label)
{
    return strtoull(mu_pg_syntax_find_control(control, label), NULL, 10);
}

const char *
mu_pg_server_read_control(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const char *const argv[] = {"pg_controldata", agent->params.pgdata, NULL};
    const char *text = mu_pg_has_file(agent, agent->params.pgdata, "global/pg_control")
                           ? mu_pg_run_tool(agent, argv)
                           : "";

    if (!text) {
        return NULL;
    }
    /* A warning about the checksum or the version precedes the first line. */
    text = strncmp(text, "pg_control version", strlen("pg_control version")) == 0 ? text : "";
    agent->segment_size = control_get(text, "Bytes per WAL segment");
    server->system_id = control_get(text, "Database system identifier");
    server->checkpoint_timeline = control_get(text, "Latest checkpoint's TimeLineID");
    server->checkpoint =
        mu_pg_syntax_parse_position(mu_pg_syntax_find_control(text, "Latest checkpoint location"));
    agent->control_ms = mu_clock_now().ms;
    if (!strstr(text, " shut down\n") ||
        mu_pg_has_file(agent, agent->params.pgdata, "backup_label")) {
        agent->clean_ms = 0;
    } else if (agent->clean_ms == 0) {
        agent->clean_ms = agent->control_ms;
    }
    if (server->system_id == 0) {
        server->directory = mu_pg_server_is_empty(agent->params.pgdata) ? MU_PG_EMPTY : MU_PG_FILES;
    } else if (strstr(text, " shut down\n") &&
               (agent->facts.local.term == 0 ||
                server->system_id != agent->view.record.system_id) &&
               mu_pg_unused_check_files(agent->arena, agent->params.pgdata)) {
        server->directory = MU_PG_UNUSED;
    } else {
        server->directory = MU_PG_DATABASE;
    }
    return text;
}

void
mu_pg_server_raise_floor(struct mu_pg_agent *agent)
{
    struct mu_pg_local local = agent->facts.local;
    const char *control = local.term && local.data == MU_PG_INTACT && agent->reply.is_connected &&
                                  mu_pg_cluster_read(agent)
                              ? mu_pg_server_read_control(agent)
                              : NULL;
    const uint64_t checkpoint = agent->facts.server.checkpoint;

    if (control && agent->facts.server.system_id == agent->view.record.system_id) {
        local.floor = mu_pg_syntax_parse_position(
            mu_pg_syntax_find_control(control, "Minimum recovery ending location"));
        local.floor = local.floor > checkpoint ? local.floor : checkpoint;
    }
    if (local.floor > agent->facts.local.floor) {
        (void)mu_pg_save_local(agent, &local);
    }
}

/* The text needs no quotes. */
static const char *
address_format(struct mu_pg_agent *agent, mu_pg_nodes node)
{
    const int index = __builtin_ctzll(node);

    return mu_text_make(
        agent->arena, "host=%s port=%" PRIu64 " user=" MU_PG_ROLE " dbname=postgres",
        mu_pg_params_find_host(agent->arena, &agent->params, agent->names.items[index]),
        agent->facts.cluster.reports[index].port);
}

/* The timeouts free the slot and the receiver after a network failure. */
static const char *
timeouts_format(struct mu_pg_agent *agent)
{
    return mu_text_make(agent->arena,
                        "keepalives_idle=1 keepalives_interval=1 tcp_user_timeout=%" PRId64,
                        2 * agent->params.settings.standby_timeout_ms);
}

static bool
settings_read(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    struct mu_arena *arena = agent->arena;
    const char *file = mu_pg_read_file(agent, agent->params.pgdata, MU_PG_AUTO_FILE);
    const char *slot = file ? mu_pg_syntax_get_setting(arena, file, "primary_slot_name") : "";
    const char *term = strrchr(slot, '_');

    if (!file) {
        return false;
    }
    server->is_edited = !mu_pg_syntax_parse_standbys(
        arena, &agent->names, mu_pg_syntax_get_setting(arena, file, "synchronous_standby_names"),
        &agent->standbys);
    server->awaited = agent->standbys.nodes;
    server->is_quorum = agent->standbys.is_quorum;
    server->followed_term = term ? strtoull(term + 1, NULL, 10) : 0;
    if (!*mu_pg_syntax_get_setting(arena, file, "primary_conninfo")) {
        server->followed_term = 0;
    } else if (!mu_text_equal(slot,
                              mu_pg_syntax_make_slot(arena, agent->node, server->followed_term)) ||
               (mu_pg_policy_has_source(&agent->facts) &&
                !(strstr(file, address_format(agent, agent->facts.cluster.record.primary)) &&
                  strstr(file, timeouts_format(agent))))) {
        server->followed_term = UINT64_MAX;
    }
    agent->is_identity_outdated =
        server->followed_term && !strstr(file, mu_pg_identity_format(agent));
    return true;
}

bool
mu_pg_server_is_foreign(struct mu_pg_agent *agent)
{
    const struct mu_pg_record *record = &agent->view.record;

    return agent->postmaster.pid > 0 && agent->facts.local.term == 0 &&
           (agent->reply.has_record || mu_pg_cluster_read(agent)) && record->term != 0 &&
           (agent->facts.server.system_id != 0 || mu_pg_server_read_control(agent)) &&
           agent->facts.server.system_id != record->system_id;
}

/* A former primary stays stopped for a while, because a start as a standby is a recovery. A typing
 * error in its settings must not use up that chance, or keep the other nodes waiting. */
static bool
stopped_inspect(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const bool is_recent = server->is_clean && mu_clock_now().ms - agent->control_ms < CONTROL_MS;

    if (!is_recent && !mu_pg_server_read_control(agent)) {
        return false;
    }
    server->is_clean = agent->clean_ms != 0 && agent->control_ms - agent->clean_ms < RESUME_MS &&
                       !agent->view.is_read_only;
    if (!is_recent && !agent->is_demoted && !agent->facts.is_promoting && server->is_clean &&
        agent->view.record.primary == agent->facts.self) {
        server->failed_starts = !mu_pg_settings_check(agent);
        agent->clean_ms = server->failed_starts ? 0 : agent->clean_ms;
        return server->is_clean = agent->clean_ms != 0;
    }
    return true;
}

bool
mu_pg_server_inspect(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const char *pgdata = agent->params.pgdata;

    mu_pg_process_find_postmaster(agent);
    server->is_clean &= !agent->postmaster.pid && !agent->started_pid;
    if (!agent->postmaster.pid && !agent->started_pid
            ? !stopped_inspect(agent)
            : server->system_id == 0 && !mu_pg_server_read_control(agent)) {
        return false;
    }
    if (mu_pg_server_is_foreign(agent)) {
        server->directory = MU_PG_DATABASE;
        return mu_pg_fail(
            agent,
            "another database runs in %s; repeat \"muster protect postgresql\", or stop it and move it away",
            pgdata);
    }
    /* The settings can have changed without a signal: before the server had written its process ID,
     * or just before the previous supervisor was killed. */
    if (agent->postmaster.pid > 0 && agent->postmaster.pid != agent->reloaded_pid) {
        agent->reloaded_pid = agent->postmaster.pid;
        (void)kill(agent->postmaster.pid, SIGHUP);
    }
    server->has_signal = mu_pg_has_file(agent, pgdata, "standby.signal");
    server->role = !agent->postmaster.pid && !agent->started_pid ? MU_PG_STOPPED
                   : server->has_signal                          ? MU_PG_STANDBY
                                                                 : MU_PG_PRIMARY;
    if (agent->postmaster.is_ready) {
        mu_pg_set_flag(agent, "expected", true);
        agent->started_pid = 0;
        server->failed_starts = 0;
    }
    server->is_expected = mu_pg_has_file(agent, agent->run_directory, "expected");
    agent->free_bytes = mu_pg_server_get_free_bytes(mu_pg_make_path(agent, pgdata, "pg_wal"));
    server->is_disk_full =
        agent->free_bytes < FULL_BYTES || mu_pg_server_get_free_bytes(pgdata) < FULL_BYTES;
    agent->free_ms = server->is_disk_full && agent->free_ms ? agent->free_ms : mu_clock_now().ms;
    server->full_ms = server->is_disk_full ? mu_clock_now().ms - agent->free_ms : 0;
    if (mu_pg_has_file(agent, pgdata, "recovery.signal")) {
        return mu_pg_fail(
            agent,
            "%s has recovery.signal; complete the recovery by hand while the resource is stopped",
            pgdata);
    }
    return settings_read(agent);
}

bool
mu_pg_server_has_unlogged_tables(struct mu_pg_agent *agent)
{
    const char *pattern =
        mu_pg_make_path(agent, mu_pg_syntax_escape(agent->arena, agent->params.pgdata, "*?[{"),
                        MU_PG_DATABASES_GLOB "/" MU_PG_UNLOGGED_GLOB);
    glob_t found = {0};
    const bool has_match = glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &found) == 0;

    globfree(&found);
    return has_match;
}

int
mu_pg_server_get_version(struct mu_pg_agent *agent)
{
    const char *text = mu_pg_run_tool(agent, (const char *[]){"pg_controldata", "--version", NULL});

    return text ? (int)strtol(text + strcspn(text, "0123456789"), NULL, 10) : 0;
}

static const char *
conninfo_make(struct mu_pg_agent *agent, mu_pg_nodes node)
{
    return mu_text_make(agent->arena, "%s %s passfile=%s/" MU_PG_PASSWORD_FILE,
                        address_format(agent, node), timeouts_format(agent), agent->run_directory);
}

const char *
mu_pg_server_make_conninfo(struct mu_pg_agent *agent)
{
    return conninfo_make(agent, agent->facts.cluster.record.primary);
}

static const char *
settings_format(struct mu_pg_agent *agent, const char *before, const struct mu_pg_step *step)
{
    const mu_pg_nodes awaited =
        step->action == MU_PG_AWAIT || step->action == MU_PG_RESUME ? step->nodes : MU_PG_SENTINEL;
    struct mu_arena *arena = agent->arena;
    const char *file = mu_pg_logical_format_settings(agent, before, awaited);
    const char *conninfo = "";
    const char *slot = "";

    if (step->action == MU_PG_FOLLOW) {
        conninfo = mu_text_make(arena, "%s %s %s options=-cwal_sender_timeout=%" PRId64,
                                address_format(agent, agent->facts.cluster.record.primary),
                                timeouts_format(agent), mu_pg_identity_format(agent),
                                2 * agent->params.settings.standby_timeout_ms);
        slot = mu_pg_syntax_make_slot(arena, agent->node, agent->facts.local.term);
    } else if (step->action == MU_PG_CATCH_UP) {
        conninfo = mu_text_make(arena, "%s application_name=muster,candidate",
                                conninfo_make(agent, step->nodes));
    }
    file = mu_pg_syntax_set_setting(arena, file, "synchronous_standby_names",
                                    mu_pg_syntax_format_standbys(arena, &agent->names,
                                                                 &agent->standbys, awaited,
                                                                 step->is_quorum));
    file = mu_pg_syntax_set_setting(arena, file, "primary_conninfo", conninfo);
    return mu_pg_syntax_set_setting(arena, file, "primary_slot_name", slot);
}

bool
mu_pg_server_configure(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    const char *pgdata = agent->params.pgdata;
    const int lock_fd = mu_pg_conf_lock(pgdata);
    const char *before;
    const char *file;
    bool is_written;

    if (lock_fd < 0) {
        return mu_pg_fail(agent, "cannot lock %s: %s", pgdata, strerror(-lock_fd));
    }
    before = mu_pg_read_file(agent, pgdata, MU_PG_AUTO_FILE);
    file = before ? mu_text_make(agent->arena, "%s%s",
                                 mu_pg_syntax_select_lines(agent->arena, before, MU_PG_OWNER_USER),
                                 settings_format(agent, before, step))
                  : NULL;
    is_written = file && (mu_text_equal(file, before) ||
                          mu_pg_write_file(agent, pgdata, MU_PG_AUTO_FILE, file));
    (void)close(lock_fd);
    if (is_written && agent->postmaster.pid > 0) {
        (void)kill(agent->postmaster.pid, SIGHUP);
    }
    agent->facts.server.stalled_ms = is_written ? 0 : agent->facts.server.stalled_ms;
    return is_written;
}

/* If more than these lines is out of date, the policy decides. */
void
mu_pg_server_renew_slot_settings(struct mu_pg_agent *agent)
{
    const struct mu_pg_server_facts *server = &agent->facts.server;
    const struct mu_pg_step step = {.action =
                                        server->role == MU_PG_PRIMARY ? MU_PG_AWAIT : MU_PG_FOLLOW,
                                    .nodes = server->awaited,
                                    .is_quorum = server->is_quorum};
    const char *file = mu_pg_read_file(agent, agent->params.pgdata, MU_PG_AUTO_FILE);
    const char *wanted = file ? settings_format(agent, file, &step) : NULL;
    const char *rest = wanted ? strstr(wanted, "synchronous_standby_names") : NULL;

    if (rest && strstr(file, rest) &&
        !mu_text_equal(wanted, mu_pg_syntax_select_lines(agent->arena, file, MU_PG_OWNER_AGENT))) {
        (void)mu_pg_server_configure(agent, &step);
    }
}

void
mu_pg_server_wake_replay(struct mu_pg_agent *agent)
{
    if (agent->facts.server.is_replayed && agent->startup_pid > 0) {
        (void)kill(agent->startup_pid, SIGHUP);
    }
}

/* The startup process changes its source only when it has replayed all that it has received. */
void
mu_pg_server_unblock_standby(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const struct mu_pg_server_facts *server = &facts->server;
    const struct mu_pg_record *record = &facts->cluster.record;
    const bool is_needed = (record->holders & facts->self) && !server->is_streaming &&
                           (record->ballot || mu_pg_policy_has_source(facts));

    if (server->role != MU_PG_STANDBY || !server->is_responding || !facts->cluster.is_managed) {
        return;
    }
    if (server->followed_term == 0 && agent->receiver_pid > 0) {
        (void)kill(agent->receiver_pid, SIGTERM);
    }
    if (server->has_conflict && (facts->is_promoting || is_needed)) {
        mu_pg_log(agent, "terminating the transactions that hold up the replay");
        (void)mu_pg_sql_query(
            agent, &agent->sql, MU_PG_QUERY_MS,
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE xact_start IS NOT NULL"
            " AND backend_type = 'client backend' AND pid <> pg_backend_pid()");
    }
    if (server->followed_term && facts->source.is_reachable && server->stalled_ms < WAKE_MS &&
        !facts->source.is_slot_active) {
        mu_pg_server_wake_replay(agent);
    }
}

void
mu_pg_server_allow_reload(struct mu_pg_agent *agent)
{
    static const char old[] = "disabled\n";
    static const char new[] = "manual\n\n\n";
    const char *directory = dirname(mu_arena_strdup(agent->arena, agent->params.config));
    const char *text = *directory == '/' ? mu_pg_read_file(agent, directory, "start.conf") : NULL;
    const int fd = text && strncmp(text, old, strlen(old)) == 0
                       ? open(mu_pg_make_path(agent, directory, "start.conf"), O_WRONLY | O_CLOEXEC)
                       : -1;

    if (fd >= 0) {
        (void)!write(fd, new, strlen(new));
        (void)close(fd);
    }
}

void
mu_pg_server_renew_identity(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const uint64_t term = facts->cluster.record.term;

    if (agent->is_identity_outdated && facts->server.role == MU_PG_STANDBY &&
        facts->server.followed_term == term && facts->local.term == term &&
        mu_pg_policy_has_source(facts)) {
        (void)mu_pg_server_configure(agent, &(struct mu_pg_step){.action = MU_PG_FOLLOW});
    }
}

bool
mu_pg_server_seal(struct mu_pg_agent *agent)
{
    const char *pgdata = agent->params.pgdata;

    return mu_pg_server_configure(agent, &(struct mu_pg_step){.action = MU_PG_DETACH}) &&
           (mu_pg_has_file(agent, pgdata, "standby.signal") ||
            mu_pg_write_file(agent, pgdata, "standby.signal", ""));
}

bool
mu_pg_server_promote(struct mu_pg_agent *agent)
{
    return mu_pg_restore_reserve_timelines(agent) &&
           mu_pg_run_tool(agent, (const char *[]){"pg_ctl", "promote", "--no-wait", "-D",
                                                  agent->params.pgdata, NULL});
}
