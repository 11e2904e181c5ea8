/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the rules of backlog.h: keeps the mark, and the WAL after it.
 *
 * A slot without a consumer keeps the WAL. A slot cannot move backwards, so a standby that is newer
 * than the backlog fetches the older files from the primary into a spool directory. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/pg/agent.h"

enum { INTERVAL_MS = 1000, LIST_MS = 2000, CHUNK_SIZE = 1 << 20, CHUNKS_MAX = 16 };
enum { UNATTENDED_MS = 5000, COMMAND_POLL_MS = 50, SUCCESSOR_POLL_MS = 200 };
enum { MODE, HAS_FREE_SLOT, HAS_SLOT, KEPT_FROM, ARCHIVER, FAILED_FILE, FAILURES, IS_WORKING };

static struct {
    int64_t due_ms, limited_ms;
    pid_t off_pid; /* A server with archive_mode = off, which only a restart can change. */
    PGconn *source;
    uint64_t source_term;
    uint64_t spooled_before;       /* The spool has the backlog up to this position. */
    struct mu_pg_wal_file fetched; /* The file that is being fetched. */
    uint64_t fetched_size;
} archive;

static struct mu_pg_mark
mark_load(struct mu_pg_agent *agent)
{
    struct mu_pg_mark mark;

    mu_pg_decode(agent->arena, &agent->names, MU_PG_MARK,
                 mu_pg_read_file(agent, agent->state_directory, "archived"), &mark);
    return mark;
}

static bool
mark_save(struct mu_pg_agent *agent, const struct mu_pg_mark *mark)
{
    const char *text = mu_pg_encode(agent->arena, &agent->names, MU_PG_MARK, mark);

    /* The attribute outlasts a stop, because the successor can read it only afterwards. */
    return (mu_text_equal_or_null(mu_pg_read_file(agent, agent->state_directory, "archived"),
                                  text) ||
            mu_pg_write_file(agent, agent->state_directory, "archived", text)) &&
           mu_pg_cluster_set(agent, "archived", mark->primary == agent->facts.self ? text : NULL);
}

/* Returns the mark of the current primary if it had archived everything before 'position'. */
static struct mu_pg_mark
mark_make(const struct mu_pg_agent *agent, uint64_t timeline, uint64_t position)
{
    const struct mu_pg_record *record = &agent->facts.cluster.record;

    return (struct mu_pg_mark){.primary = record->primary,
                               .term = record->term,
                               .timeline = timeline,
                               .position = position - position % agent->segment_size};
}

static bool
mark_advance(struct mu_pg_agent *agent, struct mu_pg_mark *mark, struct mu_pg_mark reached)
{
    if (!mu_pg_queue_lower_mark(agent, &reached)) {
        return false;
    }
    mu_pg_backlog_merge(mark, &reached);
    return mark_save(agent, mark);
}

/* ---- The spool ---- */

static struct mu_pg_rows
source_list(struct mu_pg_agent *agent, const char *directory)
{
    if (!archive.source) {
        archive.source = mu_pg_sql_connect(agent, mu_pg_server_make_conninfo(agent),
                                           "options='-csearch_path=pg_catalog -cjit=off'");
    }
    return mu_pg_sql_query(agent, &archive.source, LIST_MS,
                           "SELECT pg_ls_dir('%s', false, false) ORDER BY 1", directory);
}

/* Appends the next chunks of 'archive.fetched'. Returns true at its end. */
static bool
chunks_fetch(struct mu_pg_agent *agent, int fd)
{
    for (int i = 0; i < CHUNKS_MAX; i++) {
        const struct mu_pg_rows rows =
            mu_pg_sql_query(agent, &archive.source, MU_PG_QUERY_MS,
                            "SELECT pg_read_binary_file('pg_wal/%s', %" PRIu64 ", %d, false)",
                            archive.fetched.name, archive.fetched_size, CHUNK_SIZE);
        size_t size = 0;
        unsigned char *data =
            rows.count > 0 ? PQunescapeBytea((const unsigned char *)rows.items[0][0], &size) : NULL;
        ssize_t written;

        if (!data) {
            return false;
        }
        written = pwrite(fd, data, size, (off_t)archive.fetched_size);
        PQfreemem(data);
        if (written != (ssize_t)size) {
            return mu_pg_fail(agent, "cannot write to %s/" MU_PG_SPOOL, agent->params.pgdata);
        }
        mu_pg_supervisor_write_heartbeat();
        archive.fetched_size += size;
        if (size < CHUNK_SIZE) {
            return true;
        }
    }
    return false;
}

static void
file_fetch(struct mu_pg_agent *agent, const char *spool, const struct mu_pg_wal_file *file)
{
    const char *path = mu_pg_make_path(agent, spool, "incomplete");
    const bool is_new = !mu_text_equal(file->name, archive.fetched.name);
    int fd;

    (void)mkdir(spool, 0750);
    fd = open(path, O_WRONLY | O_CLOEXEC | (is_new ? O_CREAT | O_TRUNC : 0), 0640);
    if (fd < 0) {
        archive.fetched.name[0] = '\0';
        (void)mu_pg_fail(agent, "cannot open %s: %s", path, strerror(errno));
        return;
    }
    archive.fetched = *file;
    archive.fetched_size = is_new ? 0 : archive.fetched_size;
    if (chunks_fetch(agent, fd)) {
        archive.fetched.name[0] = '\0';
        if (fsync(fd) < 0 || rename(path, mu_pg_make_path(agent, spool, file->name)) < 0) {
            (void)mu_pg_fail(agent, "cannot write %s: %s", path, strerror(errno));
        }
    }
    (void)close(fd);
    if (!*agent->error.text) {
        archive.due_ms = agent->active_ms = mu_clock_now().ms;
    }
}

/* Fetches a part of what is missing. Returns whether this standby has the whole backlog. */
static bool
spool_fill(struct mu_pg_agent *agent, const struct mu_pg_mark *mark, uint64_t kept_from)
{
    const char *spool = mu_pg_make_path(agent, agent->params.pgdata, MU_PG_SPOOL);
    struct mu_pg_rows rows;

    if (archive.spooled_before == kept_from || (kept_from < mark->position + agent->segment_size &&
                                                mark->timeline >= agent->facts.server.timeline)) {
        return true;
    }
    if (!agent->facts.server.is_streaming || !mu_pg_policy_has_source(&agent->facts)) {
        return false;
    }
    rows = source_list(agent, "pg_wal");
    for (int i = 0; i < rows.count; i++) {
        const struct mu_pg_wal_file file =
            mu_pg_backlog_parse_name(rows.items[i][0], "", agent->segment_size);

        if (mu_pg_backlog_contains(mark, &file) && file.end <= kept_from &&
            !mu_pg_has_file(agent, spool, file.name)) {
            file_fetch(agent, spool, &file);
            return false;
        }
    }
    archive.spooled_before = rows.items ? kept_from : 0;
    return rows.items;
}

/* ---- Each second ---- */

static bool
slot_drop(struct mu_pg_agent *agent, const char **row)
{
    return *row[HAS_SLOT] != 't' ||
           mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                           "SELECT pg_drop_replication_slot('" MU_PG_ARCHIVE_SLOT "')")
               .items;
}

/* Returns the position from which the slot keeps the WAL, or 0. */
static uint64_t
slot_update(struct mu_pg_agent *agent, const char **row, const struct mu_pg_mark *mark)
{
    const struct mu_pg_server_facts *server = &agent->facts.server;
    const uint64_t kept_from = strtoull(row[KEPT_FROM], NULL, 10);
    const uint64_t needed = mark->term || !kept_from ? mark->position : kept_from;
    const uint64_t target = needed < server->position ? needed : server->position;
    /* An archive that fills the primary's disk must leave a standby to fail over to. */
    const bool is_oversized =
        server->role == MU_PG_STANDBY && target && server->position - target > agent->free_bytes;

    if (is_oversized || *row[HAS_FREE_SLOT] != 't') {
        (void)slot_drop(agent, row);
        (void)mu_pg_fail(agent, "%s",
                         is_oversized
                             ? "the disk is too small for the backlog; repair the archiving"
                             : "no replication slot is free; raise max_replication_slots");
        return 0;
    }
    if (kept_from == 0 && slot_drop(agent, row)) {
        (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                              "SELECT pg_create_physical_replication_slot('" MU_PG_ARCHIVE_SLOT
                              "', true)");
    } else if (target > kept_from) {
        (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                              "SELECT pg_replication_slot_advance('" MU_PG_ARCHIVE_SLOT
                              "', '0/0'::pg_lsn + %" PRIu64 ")",
                              target);
    }
    return kept_from;
}

static bool
primary_update(struct mu_pg_agent *agent, const char **row, struct mu_pg_mark *mark)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const struct mu_pg_archiver archiver = {.pid = (pid_t)strtol(row[ARCHIVER], NULL, 10),
                                            .is_always = mu_text_equal(row[MODE], "always"),
                                            .is_working = *row[IS_WORKING] == 't',
                                            .failed_file = row[FAILED_FILE],
                                            .failures = strtoull(row[FAILURES], NULL, 10)};

    if (mark->term != facts->cluster.record.term) {
        if (mark->term != 0 && !mu_pg_queue_inherit(agent, &archiver, mark)) {
            return false;
        }
        *mark = (struct mu_pg_mark){0};
    }
    mu_pg_queue_check_progress(agent, &archiver);
    mu_pg_queue_unblock(agent, &archiver);
    return mark_advance(agent, mark,
                        mark_make(agent, facts->server.timeline, facts->server.position)) &&
           slot_update(agent, row, mark);
}

/* A primary of release 0.4 publishes no mark. */
static void
mark_query(struct mu_pg_agent *agent, struct mu_pg_mark *mark)
{
    const struct mu_pg_rows rows = source_list(agent, "pg_wal/archive_status");
    struct mu_pg_mark found =
        mark_make(agent, agent->facts.server.timeline, agent->facts.server.position);

    for (int i = 0; i < rows.count; i++) {
        const struct mu_pg_wal_file file =
            mu_pg_backlog_parse_name(rows.items[i][0], ".ready", agent->segment_size);

        mu_pg_backlog_add(&found, &file);
    }
    if (rows.items) {
        mu_pg_backlog_merge(mark, &found);
    }
}

static bool
standby_update(struct mu_pg_agent *agent, const char **row, struct mu_pg_mark *mark,
               bool has_old_source)
{
    const bool is_always = mu_text_equal(row[MODE], "always");
    uint64_t kept_from;

    if (has_old_source && agent->facts.server.is_streaming) {
        struct mu_pg_mark left = {.position = UINT64_MAX};

        /* A primary of release 0.4 does not archive what this node has left. */
        if (!is_always && mark->primary == agent->facts.self &&
            mu_pg_queue_lower_mark(agent, &left) && left.position != UINT64_MAX) {
            (void)mu_pg_queue_record_gap(agent, &left);
        }
        mark_query(agent, mark);
    }
    kept_from = mark_save(agent, mark) ? slot_update(agent, row, mark) : 0;
    mu_pg_queue_clear_spool(agent, mark);
    if (!has_old_source && !is_always) {
        mu_pg_queue_mark_done(agent, mark);
    }
    return kept_from && mark->term == agent->facts.cluster.record.term &&
           spool_fill(agent, mark, kept_from);
}

static enum mu_pg_backlog
backlog_update(struct mu_pg_agent *agent, const char **row)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const enum mu_pg_backlog source =
        mu_pg_policy_has_source(facts)
            ? facts->cluster.reports[__builtin_ctzll(facts->cluster.record.primary)].backlog
            : MU_PG_BACKLOG_INCOMPLETE;
    const bool is_off = mu_text_equal(row[MODE], "off");
    struct mu_pg_mark mark = mark_load(agent);
    bool is_kept;

    if (is_off || source == MU_PG_BACKLOG_OFF) {
        agent->hazards[MU_PG_TOPIC_ARCHIVE].problem.text[0] = '\0';
        mu_pg_queue_clear_spool(agent, NULL);
        if (slot_drop(agent, row) && mark_save(agent, &(struct mu_pg_mark){0}) && is_off) {
            archive.off_pid = agent->postmaster.pid;
        }
        return MU_PG_BACKLOG_OFF;
    }
    mu_pg_backlog_merge(&mark, &facts->cluster.mark);
    is_kept = facts->server.role == MU_PG_PRIMARY
                  ? primary_update(agent, row, &mark)
                  : standby_update(agent, row, &mark, source == MU_PG_BACKLOG_UNSUPPORTED);
    if (is_kept && source != MU_PG_BACKLOG_UNSUPPORTED) {
        mu_pg_sql_close(&archive.source);
    }
    return is_kept ? MU_PG_BACKLOG_KEPT : MU_PG_BACKLOG_INCOMPLETE;
}

void
mu_pg_archive_update(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const struct mu_errbuf error = agent->error;
    struct mu_pg_rows rows;

    if (!facts->server.is_responding || archive.source_term != facts->cluster.record.term) {
        mu_pg_sql_close(&archive.source);
        archive.source_term = facts->cluster.record.term;
        archive.spooled_before = 0;
        agent->archive_error.text[0] = '\0';
    }
    if (!facts->server.is_responding || agent->postmaster.pid == archive.off_pid ||
        mu_clock_now().ms < archive.due_ms || agent->segment_size == 0 ||
        facts->server.system_id != facts->cluster.record.system_id ||
        (facts->server.role == MU_PG_PRIMARY && !mu_pg_policy_is_authorized(facts))) {
        return;
    }
    archive.due_ms = mu_clock_now().ms + INTERVAL_MS;
    agent->error.text[0] = '\0';
    rows = mu_pg_sql_query(
        agent, &agent->sql, MU_PG_QUERY_MS,
        "SELECT current_setting('archive_mode'), current_setting('max_replication_slots')::int >="
        " (SELECT count(*) + %d FROM pg_replication_slots WHERE slot_name !~ '^muster_'),"
        " slot_name IS NOT NULL, CASE WHEN wal_status <> 'lost' THEN restart_lsn - '0/0' END,"
        " (SELECT min(pid) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'archiver'),"
        " last_failed_wal, failed_count, last_archived_time > last_failed_time"
        " FROM pg_stat_archiver LEFT JOIN pg_replication_slots ON slot_name = '" MU_PG_ARCHIVE_SLOT
        "'",
        __builtin_popcountll(facts->cluster.record.members));
    if (rows.count > 0) {
        agent->backlog = backlog_update(agent, rows.items[0]);
    }
    agent->archive_error.text[0] = '\0';
    if (*agent->error.text && rows.count > 0 && agent->backlog != MU_PG_BACKLOG_OFF) {
        mu_errbuf_set(&agent->archive_error, "a failover can leave a gap in the WAL archive: %s",
                      agent->error.text);
    }
    agent->error = error;
}

/* ---- A slot that nothing advances ---- */

void
mu_pg_archive_release_slot(struct mu_pg_agent *agent, uint64_t size_min)
{
    PGconn *connection = mu_pg_sql_connect(agent, mu_pg_sql_make_local_conninfo(agent), "");

    (void)mu_pg_sql_query(
        agent, &connection, MU_PG_QUERY_MS,
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
        " WHERE slot_name = '" MU_PG_ARCHIVE_SLOT "' AND greatest(CASE WHEN pg_is_in_recovery()"
        " THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn, 0) >= %" PRIu64,
        size_min);
    mu_pg_sql_close(&connection);
}

void
mu_pg_archive_limit_slot(struct mu_pg_agent *agent)
{
    const uint64_t limit = agent->params.settings.max_slot_size;
    const int64_t now_ms = mu_clock_now().ms;

    if (archive.limited_ms == 0) {
        archive.limited_ms = now_ms;
    }
    if (now_ms - archive.due_ms < UNATTENDED_MS || now_ms - archive.limited_ms < UNATTENDED_MS) {
        return;
    }
    archive.limited_ms = now_ms;
    mu_pg_process_find_postmaster(agent);
    if (agent->postmaster.is_ready && agent->postmaster.pid != archive.off_pid) {
        const uint64_t free_bytes =
            mu_pg_server_get_free_bytes(mu_pg_make_path(agent, agent->params.pgdata, "pg_wal"));

        mu_pg_archive_release_slot(agent, limit && limit < free_bytes ? limit : free_bytes);
    }
}

/* ---- A shutdown ---- */

bool
mu_pg_archive_has_successor(struct mu_pg_agent *agent, int64_t deadline_ms)
{
    while (mark_load(agent).term != 0 && mu_pg_cluster_read(agent)) {
        const enum mu_pg_backlog backlog =
            mu_pg_backlog_check_successors(&agent->view, agent->facts.self);

        if (backlog != MU_PG_BACKLOG_INCOMPLETE || mu_clock_now().ms >= deadline_ms) {
            return backlog == MU_PG_BACKLOG_KEPT;
        }
        mu_pg_cluster_sleep(agent, SUCCESSOR_POLL_MS);
    }
    return false;
}

/* After SIGTERM, the archiver completes its command and starts no other. A command that is killed
 * instead can leave half a file in the archive. */
bool
mu_pg_archive_pause(struct mu_pg_agent *agent, int64_t timeout_ms)
{
    const int64_t deadline_ms = mu_clock_now().ms + timeout_ms;

    while (mu_clock_now().ms < deadline_ms) {
        const struct mu_pg_rows rows = mu_pg_sql_query(
            agent, &agent->sql, timeout_ms,
            "SELECT pid, wait_event = 'ArchiverMain' FROM pg_stat_activity WHERE backend_type = 'archiver'");
        const pid_t pid = rows.count > 0 ? (pid_t)strtol(rows.items[0][0], NULL, 10) : 0;

        if (pid <= 0 || kill(pid, SIGTERM) < 0 || *rows.items[0][1] == 't') {
            return rows.items;
        }
        (void)poll(NULL, 0, COMMAND_POLL_MS);
    }
    return false;
}

void
mu_pg_archive_publish_last_mark(struct mu_pg_agent *agent)
{
    const struct mu_pg_server_facts *server = &agent->facts.server;
    struct mu_pg_mark mark = mark_load(agent);

    if (mark.primary == agent->facts.self && mu_pg_cluster_read(agent) &&
        mark.term == agent->view.record.term && mu_pg_server_read_control(agent) &&
        agent->segment_size > 0) {
        agent->facts.cluster = agent->view;
        (void)mark_advance(agent, &mark,
                           mark_make(agent, server->checkpoint_timeline, server->checkpoint));
    }
}
