/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the facts from the local server, its WAL senders and the primary. */

#include <inttypes.h>
#include <signal.h>

#include "agents/pg/agent.h"
#include "base/array.h"

enum {
    RECOVERY,
    NAMES,
    WEAK,
    CHECKPOINT,
    CHECKPOINT_TIMELINE,
    POSITION,
    TIMELINE,
    RECEIVED,
    LAG,
    PAUSED,
    WAITING,
    RECEIVER,
    STARTUP,
    CONFLICT,
    FLUSHING,
    UNCONFIGURED,
    HAS_RECEIVED,
    HAS_LOGICAL,
};
enum { WARM_STALLED_MS = 20000 }; /* Above the limit of the policy. */
enum { SLOT, INVALID, RETAINED, APPLICATION, STREAMING, PRIORITY, FLUSHED, DELAY };

/* Prepared once, because planning would cost more than the execution. */
static const char statements[] =
    "PREPARE server AS SELECT r, current_setting('synchronous_standby_names'),"
    " current_setting('synchronous_commit') NOT IN ('on', 'remote_apply'),"
    " checkpoint_lsn - '0/0', timeline_id,"
    " CASE WHEN r THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0',"
    " CASE WHEN NOT r THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END,"
    " greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0',"
    " (SELECT greatest(latest_end_lsn - pg_last_wal_replay_lsn(), 0) FROM pg_stat_wal_receiver"
    "  WHERE status = 'streaming'),"
    " CASE WHEN r THEN pg_is_wal_replay_paused() END, waits, receiver, startup, conflict,"
    " flushes AND NOT r, current_setting('primary_conninfo') = '', pg_last_wal_receive_lsn() IS NOT NULL,"
    " EXISTS (SELECT FROM pg_get_replication_slots() WHERE slot_type = 'logical')"
    " FROM pg_is_in_recovery() r, pg_control_checkpoint(),"
    " (SELECT bool_or(wait_event = 'RecoveryRetrieveRetryInterval') waits,"
    "  min(pid) FILTER (WHERE backend_type = 'walreceiver') receiver,"
    "  min(pid) FILTER (WHERE backend_type = 'startup') startup,"
    "  bool_or(backend_type = 'startup' AND (wait_event_type IN ('Lock', 'BufferPin')"
    "   OR wait_event LIKE 'RecoveryConflict%')) conflict,"
    "  bool_or(lower(wait_event) IN ('walsync', 'walwrite', 'walinitsync', 'walinitwrite')) flushes"
    "  FROM pg_stat_get_activity(NULL)) a;"
    "PREPARE slots AS SELECT slot_name, restart_lsn IS NULL OR wal_status = 'lost'"
    /* The last feedback of an absent standby must not hold back VACUUM for ever. */
    "  OR (NOT active AND age(xmin) > 10000000),"
    " greatest((SELECT redo_lsn FROM pg_control_checkpoint()) - restart_lsn, 0),"
    " application_name, state = 'streaming', sync_priority, flush_lsn - '0/0',"
    " 1000 * extract(epoch FROM flush_lag)"
    " FROM pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid"
    " WHERE " MU_PG_OWN_SLOT;

static uint64_t
number_parse(const char *text)
{
    return strtoull(text, NULL, 10);
}

static const char **
slot_find(struct mu_pg_rows rows, const char *slot)
{
    const char ***found = MU_FIND(one, rows.items, rows.count, mu_text_equal((*one)[SLOT], slot));

    return found ? *found : NULL;
}

/* Returns whether all WAL senders have the priorities of the configured list. */
static bool
slots_note(struct mu_pg_agent *agent, struct mu_pg_rows rows)
{
    struct mu_pg_facts *facts = &agent->facts;
    const struct mu_pg_standbys *list = &agent->standbys;
    bool is_applied = true;

    for (unsigned i = 0; i < agent->names.count; i++) {
        const char *node = agent->names.items[i];
        const char *slot = mu_pg_syntax_make_slot(agent->arena, node, facts->cluster.record.term);
        const char **row = slot_find(rows, slot);
        const bool is_sender = row && mu_text_equal(row[APPLICATION], node);
        struct mu_pg_peer *peer = &agent->peers[i];

        facts->server.slots |= (uint64_t)(row != NULL) << i;
        peer->is_slot_invalid = row && *row[INVALID] == 't';
        peer->retained = row ? number_parse(row[RETAINED]) : 0;
        peer->flushed = is_sender ? number_parse(row[FLUSHED]) : 0;
        peer->delay_ms = is_sender ? (int64_t)number_parse(row[DELAY]) : 0;
        peer->is_connected = peer->flushed > 0;
        peer->is_streaming = row && peer->is_connected && *row[STREAMING] == 't';
        is_applied &=
            !is_sender || number_parse(row[PRIORITY]) == mu_pg_syntax_get_priority(list, i);
    }
    facts->server.has_old_slots = __builtin_popcountll(facts->server.slots) < rows.count;
    return is_applied;
}

/* SQL does not show the timeline that a standby replays. */
static bool
timeline_read(struct mu_pg_agent *agent, uint64_t position)
{
    struct mu_pg_rows rows;
    PGconn *connection;

    if (agent->timeline != 0 && (agent->timeline == agent->facts.cluster.record.timeline ||
                                 agent->timeline_position == position)) {
        return true;
    }
    connection =
        mu_pg_sql_connect(agent, mu_pg_sql_make_local_conninfo(agent), "replication=database");
    rows = mu_pg_sql_query(agent, &connection, MU_PG_QUERY_MS, "IDENTIFY_SYSTEM");
    mu_pg_sql_close(&connection);
    agent->timeline = rows.count > 0 ? number_parse(rows.items[0][1]) : 0;
    agent->timeline_position = position;
    return agent->timeline != 0;
}

/* A standby starts to receive only when it has replayed all its own WAL. */
static void
replay_note(struct mu_pg_agent *agent, const char **row)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const int64_t now_ms = mu_clock_now().ms;

    agent->startup_pid = (pid_t)number_parse(row[STARTUP]);
    agent->receiver_pid = (pid_t)number_parse(row[RECEIVER]);
    server->is_paused = *row[PAUSED] == 't';
    server->has_conflict = *row[CONFLICT] == 't';
    server->is_replayed = *row[WAITING] == 't' && !agent->receiver_pid;
    server->is_detached = !server->followed_term && *row[UNCONFIGURED] == 't' &&
                          !agent->receiver_pid &&
                          (server->is_replayed || *row[HAS_RECEIVED] == 't');
    if (server->position >= agent->unreplayed || server->received < agent->unreplayed ||
        server->is_replayed) {
        agent->replayed_after_ms =
            server->received - server->position > agent->params.settings.max_lag &&
                    agent->unreplayed_ms && !server->is_replayed
                ? now_ms - agent->unreplayed_ms
                : 0;
        agent->unreplayed = server->received;
        agent->unreplayed_ms = now_ms;
    }
    server->replay_delay_ms = now_ms - agent->unreplayed_ms > agent->replayed_after_ms
                                  ? now_ms - agent->unreplayed_ms
                                  : agent->replayed_after_ms;
}

static void
row_note(struct mu_pg_agent *agent, const char **row)
{
    struct mu_pg_server_facts *server = &agent->facts.server;

    server->is_responding = true;
    server->role = *row[RECOVERY] == 't' ? MU_PG_STANDBY : MU_PG_PRIMARY;
    server->is_commit_weak = *row[WEAK] == 't';
    server->checkpoint = number_parse(row[CHECKPOINT]);
    server->checkpoint_timeline = number_parse(row[CHECKPOINT_TIMELINE]);
    server->position = number_parse(row[POSITION]);
    server->timeline = *row[TIMELINE] ? strtoull(row[TIMELINE], NULL, 16) : agent->timeline;
    server->received = number_parse(row[RECEIVED]);
    server->lag = number_parse(row[LAG]);
    server->is_streaming = *row[LAG];
    agent->awaits_flush = *row[FLUSHING] == 't';
    agent->has_logical_slots = *row[HAS_LOGICAL] == 't';
    replay_note(agent, row);
    if (!mu_text_equal(row[NAMES],
                       mu_pg_syntax_format_standbys(agent->arena, &agent->names, &agent->standbys,
                                                    server->awaited, server->is_quorum))) {
        server->is_applied = false;
        (void)mu_pg_fail(agent, "the server does not reload its configuration; see %s",
                         agent->params.logfile);
        if (mu_clock_now().ms - agent->reloaded_ms > 1000) {
            agent->reloaded_ms = mu_clock_now().ms;
            (void)kill(agent->postmaster.pid, SIGHUP);
        }
    }
}

/* The position is read after the priorities, so that it can serve as the barrier. */
static void
server_query(struct mu_pg_agent *agent)
{
    struct mu_pg_rows slots;
    struct mu_pg_rows rows;

    if (!agent->sql) {
        agent->timeline = 0;
        agent->sql = mu_pg_sql_connect(agent, mu_pg_sql_make_local_conninfo(agent), "");
        (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS, "%s; PREPARE digest AS %s",
                              statements, mu_pg_logical_get_digest_query(agent));
    }
    slots = mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS, "EXECUTE slots");
    rows = mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS, "EXECUTE server");
    if (rows.count > 0 && *rows.items[0][HAS_LOGICAL] == 't') {
        const struct mu_pg_rows digest =
            mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS, "EXECUTE digest");

        if (digest.count == 0) {
            return;
        }
        agent->facts.server.failover_slots = number_parse(digest.items[0][0]);
    }
    if (rows.count > 0 &&
        (*rows.items[0][TIMELINE] || timeline_read(agent, number_parse(rows.items[0][POSITION])))) {
        agent->facts.server.is_applied = slots_note(agent, slots);
        row_note(agent, rows.items[0]);
    }
}

static void
checkpoint_poll(struct mu_pg_agent *agent)
{
    struct mu_pg_progress *progress = &agent->facts.progress;
    PGresult *result = NULL;

    if (PQconsumeInput(agent->checkpoint)) {
        if (PQisBusy(agent->checkpoint)) {
            return;
        }
        result = PQgetResult(agent->checkpoint);
    }
    progress->is_checkpointed = PQresultStatus(result) == PGRES_COMMAND_OK;
    progress->is_checkpointing = progress->is_checkpointed;
    agent->checkpoint_failed_ms = progress->is_checkpointed ? 0 : mu_clock_now().ms;
    PQclear(result);
    mu_pg_sql_close(&agent->checkpoint);
}

static void
source_connect(struct mu_pg_agent *agent)
{
    if (!agent->source) {
        /* A WAL sender does not count against max_connections. */
        agent->source = mu_pg_sql_connect(
            agent, mu_pg_server_make_conninfo(agent),
            "replication=database options='-csearch_path=pg_catalog -cstatement_timeout=0 -cjit=off'");
    }
}

/* Commits wait for this standby after the promotion, so it logs in meanwhile. */
static bool
is_source_promoting(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;

    return (record->primary & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY)) &&
           !record->ballot && facts->cluster.reports[__builtin_ctzll(record->primary)].port &&
           facts->server.is_detached && facts->local.term < record->term && !facts->is_promoting;
}

/* The node's slot proves that the server is the primary of the record's term. */
static void
source_query(struct mu_pg_agent *agent)
{
    struct mu_pg_facts *facts = &agent->facts;
    const char *conninfo = mu_pg_server_make_conninfo(agent);
    struct mu_pg_rows rows;
    const char **row;

    source_connect(agent);
    rows = mu_pg_sql_query(
        agent, &agent->source, MU_PG_QUERY_MS,
        "SELECT active, pg_current_wal_flush_lsn() - '0/0', t, timeline_id,"
        " encode(pg_read_binary_file('pg_wal/' || t || '.history', 0, 1000000, true), 'escape')"
        " FROM pg_replication_slots, pg_control_checkpoint(), pg_control_system(),"
        " left(pg_walfile_name(pg_current_wal_lsn()), 8) t"
        " WHERE slot_name = '%s' AND system_identifier = %" PRId64,
        mu_pg_syntax_make_slot(agent->arena, agent->node, facts->cluster.record.term),
        (int64_t)facts->cluster.record.system_id);
    if (rows.count == 0) {
        (void)mu_pg_fail(agent, "cannot replicate: %s",
                         rows.items ? "the primary has no slot for this node" : agent->error.text);
        return;
    }
    row = rows.items[0];
    if (*row[0] == 't' && facts->server.is_responding && facts->server.followed_term) {
        (void)mu_pg_fail(
            agent,
            "cannot replicate: another connection uses this node's slot; find it in pg_stat_replication on the primary, and stop it");
    }
    /* A standby that may not stream needs no repair. */
    if (facts->server.followed_term && facts->server.stalled_ms > 1000) {
        PGconn *connection = mu_pg_sql_connect(agent, conninfo, "replication=true");

        if (!connection) {
            (void)mu_pg_fail(agent, "cannot replicate: %s", agent->error.text);
            return;
        }
        PQfinish(connection);
    }
    agent->source_history = row[4];
    agent->source_timeline = strtoull(row[2], NULL, 16);
    facts->source = (struct mu_pg_source_facts){
        .is_reachable = true,
        .is_slot_active = *row[0] == 't',
        .position = number_parse(row[1]),
        .is_checkpointed = agent->source_timeline == number_parse(row[3]),
        .fork = agent->source_timeline == facts->server.timeline
                    ? number_parse(row[1])
                    : mu_pg_syntax_find_fork(row[4], facts->server.timeline)};
}

static void
stall_measure(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const struct mu_pg_source_facts *source = &agent->facts.source;
    const int64_t elapsed_ms = mu_clock_now().ms - agent->observed_ms;
    const int64_t counted_ms = elapsed_ms < 1000 ? elapsed_ms : 1000;
    const bool is_opening = server->role == MU_PG_STANDBY && !server->is_expected;
    const uint64_t mark = is_opening ? mu_pg_process_find_idle_segment(agent) : server->position;

    if (server->role == MU_PG_PRIMARY) {
        server->stalled_ms =
            server->is_responding && !server->is_applied ? server->stalled_ms + counted_ms : 0;
    } else if (mark == 0 || mark != agent->replay_mark) {
        server->stalled_ms = 0;
    } else if (agent->postmaster.is_warm_standby) { /* It will never open. */
        server->stalled_ms = WARM_STALLED_MS;
    } else if (is_opening || (server->is_replayed && !source->is_slot_active &&
                              source->position > server->position)) {
        server->stalled_ms += counted_ms;
    }
    agent->replay_mark = server->stalled_before = mark;
    agent->observed_ms += elapsed_ms;
}

bool
mu_pg_observe(struct mu_pg_agent *agent)
{
    struct mu_pg_facts *facts = &agent->facts;
    struct mu_pg_server_facts *server = &facts->server;
    const size_t kept = offsetof(struct mu_pg_server_facts, is_responding);
    bool is_current;

    memset((char *)server + kept, 0, sizeof(*server) - kept);
    facts->source = (struct mu_pg_source_facts){0};
    facts->peers = (struct mu_pg_peer_facts){0};
    facts->nonce = (uint64_t)mu_clock_wall_ms();
    facts->wall_s = facts->nonce / 1000;
    facts->is_demoting = mu_pg_has_file(agent, agent->run_directory, "demoting");
    is_current = mu_pg_cluster_read(agent);
    if (!is_current) {
        /* Commits wait during a change of the standbys, so the primary completes it with its last
         * view. The policy is safe with a view of any age. */
        if (agent->awaited_ms == 0) {
            return false;
        }
        agent->view = facts->cluster;
    }
    if (agent->view.record.term != facts->cluster.record.term) {
        mu_pg_sql_close(&agent->source);
    }
    facts->cluster = agent->view;
    if (!mu_pg_load_local(agent) || !mu_pg_server_inspect(agent)) {
        return false;
    }
    if (agent->checkpoint) {
        checkpoint_poll(agent);
    }
    if (agent->postmaster.is_ready) {
        server_query(agent);
    }
    if (server->role == MU_PG_PRIMARY && server->is_responding) {
        facts->peers =
            mu_pg_peers_evaluate(agent->peers, facts, agent->free_bytes, mu_clock_now().ms);
    } else if (!is_current) {
        return false;
    }
    if (mu_pg_policy_has_source(facts) && !server->is_streaming && !facts->is_promoting &&
        !facts->cluster.record.ballot) {
        source_query(agent);
    } else if (is_source_promoting(facts)) {
        source_connect(agent);
    } else {
        mu_pg_sql_close(&agent->source);
    }
    stall_measure(agent);
    server->needs_restart = agent->postmaster.is_warm_standby
                                ? facts->cluster.record.primary != facts->self
                                : server->is_paused && mu_pg_start_needs_higher_limits(agent);
    return agent->view.record.term == facts->cluster.record.term &&
           agent->view.record.ballot == facts->cluster.record.ballot;
}
