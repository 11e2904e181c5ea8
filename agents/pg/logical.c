/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Logical replication slots. PostgreSQL 17 copies failover slots to the standbys by itself; this
 * file sets that up while such a slot exists, and names the slots that no standby gets.
 *
 * Invariant: a subscriber of a failover slot receives only what every holder has. */

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>

#include "agents/pg/agent.h"

/* A subscription creates the excluded slots for the first copy of a table. */
#define SLOTS \
    "FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary AND slot_name !~ '^pg_[0-9]+_sync_'"

enum { INTERVAL_MS = 1000, OVERDUE_MS = 30000, FAILOVER_VERSION = 170000 };

static struct {
    int64_t due_ms;
    int64_t lacking_ms; /* Since when this standby lacks a slot; or 0. */
} logical;

static bool
has_failover_slots(const struct mu_pg_agent *agent)
{
    return PQserverVersion(agent->sql) >= FAILOVER_VERSION;
}

const char *
mu_pg_logical_get_digest_query(const struct mu_pg_agent *agent)
{
    return has_failover_slots(agent)
               ? "SELECT sum(hashname(slot_name) + 2147483649) " SLOTS
                 " AND failover AND invalidation_reason IS NULL AND (synced OR NOT pg_is_in_recovery())"
               : "SELECT 0";
}

const char *
mu_pg_logical_format_settings(struct mu_pg_agent *agent, const char *before, mu_pg_nodes awaited)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const struct mu_pg_record *record = &facts->cluster.record;
    const mu_pg_nodes standbys = (record->holders | awaited) & ~facts->self & ~MU_PG_SENTINEL;
    const bool is_known = facts->server.is_responding &&
                          (facts->server.role == MU_PG_PRIMARY || mu_pg_policy_has_source(facts));

    if (is_known ? !facts->server.failover_slots && !mu_pg_summary_lacks_slots(facts)
                 : !strstr(before, MU_PG_FEEDBACK_LINE)) {
        return "";
    }
    if (record->primary != facts->self || !standbys) {
        return MU_PG_SLOT_SYNC_LINE MU_PG_FEEDBACK_LINE;
    }
    return mu_text_make(agent->arena,
                        MU_PG_SLOT_SYNC_LINE MU_PG_FEEDBACK_LINE
                        "synchronized_standby_slots = '%s'\n",
                        mu_pg_sql_format_slots(agent, standbys));
}

/* A new copy of a slot becomes usable when the subscriber has passed a later snapshot record, which
 * an idle server does not write. */
static void
primary_update(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const struct mu_pg_rows rows = mu_pg_sql_query(
        agent, &agent->sql, MU_PG_QUERY_MS,
        "SELECT string_agg(slot_name, ', ' ORDER BY slot_name) FILTER (WHERE %s), min(slot_name) FILTER (WHERE wal_status = 'lost') " SLOTS,
        has_failover_slots(agent) ? "NOT failover" : "true");
    bool is_awaited = false;

    if (rows.count > 0 && *rows.items[0][1]) {
        mu_errbuf_set(
            &agent->hazards[MU_PG_TOPIC_SLOTS].notice,
            "logical replication slot \"%s\" has lost its WAL; create its subscription again, and check max_slot_wal_keep_size",
            rows.items[0][1]);
    }
    if (rows.count > 0 && *rows.items[0][0]) {
        mu_errbuf_set(&agent->left_slots, "the logical replication slots %s (%s)", rows.items[0][0],
                      has_failover_slots(agent) ? "to keep one, set its option failover"
                                                : "to keep them, use PostgreSQL 17 or later");
    }
    for (mu_pg_nodes rest = facts->cluster.record.holders & ~facts->self; rest; rest &= rest - 1) {
        is_awaited |= facts->cluster.reports[__builtin_ctzll(rest)].failover_slots !=
                      facts->server.failover_slots;
    }
    if (is_awaited && facts->server.failover_slots) {
        (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                              "SELECT pg_current_xact_id() " SLOTS
                              " AND failover AND active LIMIT 1");
        (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                              "SELECT pg_log_standby_snapshot() " SLOTS
                              " AND failover AND active LIMIT 1");
    }
}

/* The slot that a former primary has kept prevents the copy of the same name. */
static void
stale_slots_drop(struct mu_pg_agent *agent)
{
    PGconn *source = mu_pg_sql_connect(agent, mu_pg_server_make_conninfo(agent),
                                       "options=-csearch_path=pg_catalog");
    const struct mu_pg_rows rows =
        mu_pg_sql_query(agent, &source, MU_PG_QUERY_MS, "SELECT slot_name " SLOTS " AND failover");

    mu_pg_sql_close(&source);
    for (int i = 0; i < rows.count; i++) {
        if (mu_text_is_id(mu_text_make(agent->arena, "_%s", rows.items[i][0]))) {
            (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                                  "SELECT pg_drop_replication_slot(slot_name) " SLOTS
                                  " AND NOT synced AND NOT active AND slot_name = '%s'",
                                  rows.items[i][0]);
        }
    }
}

static void
standby_update(struct mu_pg_agent *agent, struct mu_pg_hazards *hazards)
{
    const bool is_lacking = mu_pg_summary_lacks_slots(&agent->facts);
    const int64_t now_ms = mu_clock_now().ms;
    const struct mu_pg_rows rows = mu_pg_sql_query(
        agent, &agent->sql, MU_PG_QUERY_MS,
        "SELECT string_agg(slot_name, ', ' ORDER BY slot_name),"
        " (SELECT min(pid) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'slotsync worker') " SLOTS
        " AND NOT active%s",
        has_failover_slots(agent) ? " AND NOT synced" : "");

    if (!is_lacking || logical.lacking_ms == 0) {
        logical.lacking_ms = is_lacking ? now_ms : 0;
    }
    if (rows.count == 0) {
        return;
    }
    if (*rows.items[0][0] && is_lacking) {
        stale_slots_drop(agent);
    } else if (*rows.items[0][0]) {
        mu_errbuf_set(
            &hazards->notice,
            "the unused logical replication slots %s keep WAL on a standby; drop them there with pg_drop_replication_slot()",
            rows.items[0][0]);
    }
    if (is_lacking) {
        mu_errbuf_set(
            now_ms - logical.lacking_ms >= OVERDUE_MS &&
                    (agent->facts.cluster.record.holders & agent->facts.self)
                ? &hazards->problem
                : &hazards->notice,
            "a logical failover slot is not synchronized, so a failover to this standby would lose it; let its subscriber catch up, or see %s",
            agent->params.logfile);
    }
    if (is_lacking && now_ms - logical.lacking_ms < OVERDUE_MS &&
        *rows.items[0][1]) { /* The worker sleeps for up to 30 s. */
        (void)kill((pid_t)strtol(rows.items[0][1], NULL, 10), SIGHUP);
    }
}

void
mu_pg_logical_update(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const bool is_primary =
        facts->server.role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts);
    const bool is_standby = facts->server.is_streaming && mu_pg_policy_has_source(facts);

    if (!facts->server.is_responding || !(is_primary || is_standby)) {
        return;
    }
    if (mu_clock_now().ms >= logical.due_ms) {
        logical.due_ms = mu_clock_now().ms + INTERVAL_MS;
        agent->hazards[MU_PG_TOPIC_SLOTS] = (struct mu_pg_hazards){0};
        agent->left_slots.text[0] = '\0';
        if (is_primary && agent->has_logical_slots) {
            primary_update(agent);
        } else if (is_standby && (agent->has_logical_slots || logical.lacking_ms ||
                                  mu_pg_summary_lacks_slots(facts))) {
            standby_update(agent, &agent->hazards[MU_PG_TOPIC_SLOTS]);
        }
    }
    if (has_failover_slots(agent)) {
        mu_pg_server_renew_slot_settings(agent);
    }
}
