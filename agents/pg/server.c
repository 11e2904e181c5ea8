/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The data directory and the settings of the server, and its promotion. */

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "agents/pg/unused.h"

#define SETTINGS_FILE "postgresql.auto.conf"

enum { FULL_BYTES = 16 << 20 };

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
address_format(struct mu_pg_agent *agent)
{
    const struct mu_pg_cluster_facts *cluster = &agent->facts.cluster;
    const int primary = __builtin_ctzll(cluster->record.primary);

    return mu_text_make(
        agent->arena, "host=%s port=%" PRIu64 " user=" MU_PG_ROLE " dbname=postgres",
        mu_pg_params_find_host(agent->arena, &agent->params, agent->names.items[primary]),
        cluster->reports[primary].port);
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
    const char *file = mu_pg_read_file(agent, agent->params.pgdata, SETTINGS_FILE);
    const char *slot = file ? mu_pg_syntax_get_setting(arena, file, "primary_slot_name") : "";
    const char *term = strrchr(slot, '_');

    if (!file) {
        return false;
    }
    server->is_edited = !mu_pg_syntax_parse_standbys(
        arena, &agent->names, mu_pg_syntax_get_setting(arena, file, "synchronous_standby_names"),
        &agent->standbys);
    server->awaited = agent->standbys.nodes;
    server->followed_term = term ? strtoull(term + 1, NULL, 10) : 0;
    if (!*mu_pg_syntax_get_setting(arena, file, "primary_conninfo")) {
        server->followed_term = 0;
    } else if (!mu_text_equal(slot,
                              mu_pg_syntax_make_slot(arena, agent->node, server->followed_term)) ||
               (mu_pg_policy_has_source(&agent->facts) &&
                !(strstr(file, address_format(agent)) && strstr(file, timeouts_format(agent))))) {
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

bool
mu_pg_server_inspect(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const char *pgdata = agent->params.pgdata;

    mu_pg_process_find_postmaster(agent);
    if (((!agent->postmaster.pid && !agent->started_pid) || server->system_id == 0) &&
        !mu_pg_server_read_control(agent)) {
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

const char *
mu_pg_server_make_conninfo(struct mu_pg_agent *agent)
{
    return mu_text_make(agent->arena, "%s %s passfile=%s/" MU_PG_PASSWORD_FILE,
                        address_format(agent), timeouts_format(agent), agent->run_directory);
}

bool
mu_pg_server_configure(struct mu_pg_agent *agent, mu_pg_nodes awaited, bool follows)
{
    struct mu_arena *arena = agent->arena;
    const char *before = mu_pg_read_file(agent, agent->params.pgdata, SETTINGS_FILE);
    const char *conninfo = "";
    const char *slot = "";
    const char *file;

    if (!before) {
        return false;
    }
    if (follows) {
        conninfo = mu_text_make(arena, "%s %s %s options=-cwal_sender_timeout=%" PRId64,
                                address_format(agent), timeouts_format(agent),
                                mu_pg_identity_format(agent),
                                2 * agent->params.settings.standby_timeout_ms);
        slot = mu_pg_syntax_make_slot(arena, agent->node, agent->facts.local.term);
    }
    file = mu_pg_syntax_set_setting(
        arena, before, "synchronous_standby_names",
        mu_pg_syntax_format_standbys(arena, &agent->names, &agent->standbys, awaited));
    file = mu_pg_syntax_set_setting(arena, file, "primary_conninfo", conninfo);
    file = mu_pg_syntax_set_setting(arena, file, "primary_slot_name", slot);
    if (!mu_text_equal(file, before) &&
        !mu_pg_write_file(agent, agent->params.pgdata, SETTINGS_FILE, file)) {
        return false;
    }
    if (agent->postmaster.pid > 0) {
        (void)kill(agent->postmaster.pid, SIGHUP);
    }
    agent->facts.server.stalled_ms = 0;
    return true;
}

void
mu_pg_server_renew_identity(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const uint64_t term = facts->cluster.record.term;

    if (agent->is_identity_outdated && facts->server.role == MU_PG_STANDBY &&
        facts->server.followed_term == term && facts->local.term == term &&
        mu_pg_policy_has_source(facts)) {
        (void)mu_pg_server_configure(agent, MU_PG_SENTINEL, true);
    }
}

bool
mu_pg_server_seal(struct mu_pg_agent *agent)
{
    const char *pgdata = agent->params.pgdata;

    return mu_pg_server_configure(agent, MU_PG_SENTINEL, false) &&
           (mu_pg_has_file(agent, pgdata, "standby.signal") ||
            mu_pg_write_file(agent, pgdata, "standby.signal", ""));
}

bool
mu_pg_server_promote(struct mu_pg_agent *agent)
{
    return mu_pg_run_tool(agent, (const char *[]){"pg_ctl", "promote", "--no-wait", "-D",
                                                  agent->params.pgdata, NULL});
}
