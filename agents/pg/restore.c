/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads from the WAL archive. The server never runs restore_command itself: it would follow any
 * timeline that the archive has, and a promotion would wait for an unreachable archive. */

#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/pg/agent.h"

#define TEMPORARY "pg_wal/RECOVERYXLOG"
#define UNCHECKED_FILE "timeline-unchecked"

enum { AHEAD_COUNT = 16, STALLED_MS = 1000, RETRY_MS = 3000, TIMELINES_MAX = 10000 };

enum { MISSING = -1, UNKNOWN = -2 };

static struct {
    uint64_t next; /* The start of the segment that follows the fetched ones; 0: none is fetched. */
    uint64_t term;
    int64_t retry_at_ms;
} restore;

/* Returns the size of the file, which is now TEMPORARY; or MISSING or UNKNOWN. */
static off_t
file_fetch(struct mu_pg_agent *agent, const char *name, int64_t timeout_ms)
{
    const struct mu_pg_conf conf = mu_pg_settings_read(agent);
    const char *path = mu_pg_make_path(agent, agent->params.pgdata, TEMPORARY);
    const char *const argv[] = {
        "sh", "-c",
        mu_pg_syntax_make_restore(agent->arena, mu_pg_conf_get(&conf, "restore_command"),
                                  mu_pg_conf_get(&conf, "archive_command"), name, TEMPORARY),
        NULL};
    struct mu_spawn spawn = mu_pg_prepare_tool(agent, argv);
    struct stat status;
    int rc;

    if (!argv[2]) {
        return *mu_pg_conf_get(&conf, "archive_command") ? UNKNOWN : MISSING;
    }
    spawn.path = "/bin/sh";
    spawn.argv = argv;
    spawn.options.group = MU_SPAWN_NEW_GROUP;
    spawn.options.directory = agent->params.pgdata;
    spawn.options.stdout_fd = open(agent->params.logfile, O_WRONLY | O_APPEND | O_CLOEXEC);
    (void)unlink(path);
    rc = mu_spawn_exit_status(mu_spawn_run(&spawn, timeout_ms));
    if (spawn.options.stdout_fd >= 0) {
        (void)close(spawn.options.stdout_fd);
    }
    return rc == 0 && stat(path, &status) == 0 ? status.st_size : rc == 1 ? MISSING : UNKNOWN;
}

static bool
status_write(struct mu_pg_agent *agent, const char *name)
{
    return mu_pg_write_file(agent,
                            mu_pg_make_path(agent, agent->params.pgdata, "pg_wal/archive_status"),
                            mu_text_make(agent->arena, "%s.done", name), "");
}

/* The WAL receiver cannot be writing a segment that the primary no longer has. */
static bool
segment_restore(struct mu_pg_agent *agent, uint64_t start)
{
    const char *pgdata = agent->params.pgdata;
    const uint64_t earlier =
        mu_pg_syntax_find_timeline(agent->source_history, start + agent->segment_size);
    const char *name = mu_text_make(agent->arena, "%08" PRIX64 "%08" PRIX64 "%08" PRIX64,
                                    earlier ? earlier : agent->source_timeline, start >> 32,
                                    (start & UINT32_MAX) / agent->segment_size);

    return start + agent->segment_size <= agent->facts.source.position &&
           mu_pg_sql_query(agent, &agent->source, MU_PG_QUERY_MS,
                           "SELECT 1 FROM pg_stat_file('pg_wal/%s', true) WHERE size IS NULL", name)
                   .count > 0 &&
           file_fetch(agent, name, MU_PG_TOOL_MS) == (off_t)agent->segment_size &&
           mu_pg_sync_file(agent, pgdata, TEMPORARY) && status_write(agent, name) &&
           rename(mu_pg_make_path(agent, pgdata, TEMPORARY),
                  mu_text_make(agent->arena, "%s/pg_wal/%s", pgdata, name)) == 0 &&
           mu_pg_sync_file(agent, pgdata, "pg_wal");
}

void
mu_pg_restore_catch_up(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const struct mu_pg_server_facts *server = &facts->server;
    const uint64_t size = agent->segment_size;
    const uint64_t position = server->is_responding ? server->position : server->stalled_before - 1;
    const int64_t now_ms = mu_clock_now().ms;

    if (!facts->source.is_reachable || size == 0 ||
        server->followed_term != facts->cluster.record.term || position == UINT64_MAX) {
        return;
    }
    if (restore.term != server->followed_term || restore.next < position) {
        restore.term = server->followed_term;
        restore.next = 0;
    }
    if (now_ms < restore.retry_at_ms || (restore.next == 0 && server->stalled_ms < STALLED_MS) ||
        (restore.next > position + AHEAD_COUNT * size && server->stalled_ms < STALLED_MS)) {
        return;
    }
    if (!segment_restore(agent, restore.next ? restore.next : position - position % size)) {
        restore.retry_at_ms = mu_clock_now().ms + RETRY_MS;
        return;
    }
    if (restore.next == 0) {
        mu_pg_log(agent, "catching up from the WAL archive");
        restore.next = position - position % size;
    }
    restore.next += size;
    agent->active_ms = mu_clock_now().ms;
    mu_pg_server_wake_replay(agent);
}

/* ---- Timelines ---- */

bool
mu_pg_restore_note_record(struct mu_pg_agent *agent, const struct mu_pg_record *record)
{
    return record->copy_term != record->term ||
           mu_pg_write_file(agent, agent->state_directory, UNCHECKED_FILE, "");
}

/* A promotion takes the first number without a history file. An empty file reserves the number,
 * and is no timeline that recovery could follow. */
bool
mu_pg_restore_reserve_timelines(struct mu_pg_agent *agent)
{
    const struct mu_pg_server_facts *server = &agent->facts.server;
    const uint64_t own = server->is_responding ? server->timeline : server->checkpoint_timeline;
    const char *wal = mu_pg_make_path(agent, agent->params.pgdata, "pg_wal");

    if (!mu_pg_has_file(agent, agent->state_directory, UNCHECKED_FILE)) {
        return true;
    }
    for (uint64_t timeline = own + 1; timeline < own + TIMELINES_MAX; timeline++) {
        const char *name = mu_text_make(agent->arena, "%08" PRIX64 ".history", timeline);
        off_t size;

        if (mu_pg_has_file(agent, wal, name)) {
            continue;
        }
        size = file_fetch(agent, name, MU_PG_QUERY_MS);
        if (size < 0) {
            return size == MISSING ||
                   mu_pg_write_file(
                       agent, agent->state_directory, MU_PG_GAP_FILE,
                       mu_text_make(
                           agent->arena,
                           "The archive could not be read, and might have another timeline %" PRIu64
                           ".\n",
                           timeline));
        }
        if (!status_write(agent, name) || !mu_pg_write_file(agent, wal, name, "")) {
            return false;
        }
    }
    return true;
}

void
mu_pg_restore_finish_promotion(struct mu_pg_agent *agent)
{
    (void)unlink(mu_pg_make_path(agent, agent->state_directory, UNCHECKED_FILE));
}

void
mu_pg_restore_release_timelines(struct mu_pg_agent *agent)
{
    struct stat status;
    glob_t found = {0};

    (void)glob(mu_pg_make_path(agent,
                               mu_pg_syntax_escape(agent->arena, agent->params.pgdata, "*?["),
                               "pg_wal/*.history"),
               0, NULL, &found);
    for (size_t i = found.gl_pathc;
         i > 0 && stat(found.gl_pathv[i - 1], &status) == 0 && status.st_size == 0; i--) {
        (void)unlink(found.gl_pathv[i - 1]);
    }
    globfree(&found);
}
