/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connections and queries with deadlines, and the statements that change a server. */

#include <inttypes.h>

#include "agents/pg/agent.h"

#define BEGIN_LOCAL "BEGIN; SET LOCAL synchronous_commit = local; SET LOCAL lock_timeout = '1s';"

void
mu_pg_sql_close(PGconn **connection)
{
    PQfinish(*connection);
    *connection = NULL;
}

/* The options override what other users can set for the database. */
const char *
mu_pg_sql_make_local_conninfo(struct mu_pg_agent *agent)
{
    return mu_text_make(agent->arena,
                        "host='%s' port=%" PRIu64 " user='%s' dbname=postgres options='"
                        "-csearch_path=pg_catalog -cstatement_timeout=0 -cidle_session_timeout=0 "
                        "-cdefault_transaction_read_only=off -clog_statement=none "
                        "-cdefault_transaction_isolation=read\\\\ committed "
                        "-clog_min_duration_statement=-1 -cjit=off'",
                        mu_pg_syntax_escape(agent->arena, agent->postmaster.host, "'"),
                        agent->postmaster.port,
                        mu_pg_syntax_escape(agent->arena, agent->params.user, "'"));
}

PGconn *
mu_pg_sql_connect(struct mu_pg_agent *agent, const char *conninfo, const char *more)
{
    return mu_pg_sql_connect_until(agent, mu_text_make(agent->arena, "%s %s", conninfo, more),
                                   mu_clock_now().ms + MU_PG_QUERY_MS);
}

/* libpq shows the SQLSTATE of a failed login only in its verbose message. Class 58 is an error
 * of the system, except for a mistyped library. */
PGconn *
mu_pg_sql_connect_until(struct mu_pg_agent *agent, const char *conninfo, int64_t deadline_ms)
{
    PGconn *connection =
        PQconnectStart(mu_text_make(agent->arena, "%s application_name='muster agent'", conninfo));
    PostgresPollingStatusType status =
        PQstatus(connection) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;

    (void)PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);
    agent->has_system_error = false;
    while (status != PGRES_POLLING_OK) {
        const struct pollfd input = {PQsocket(connection),
                                     status == PGRES_POLLING_READING ? POLLIN : POLLOUT, 0};

        if (status == PGRES_POLLING_FAILED) {
            agent->has_system_error = strstr(PQerrorMessage(connection), ":  58") &&
                                      !strstr(PQerrorMessage(connection), "dfmgr.c");
            (void)mu_pg_fail(agent, "%s", PQerrorMessage(connection));
        } else if (!mu_pg_wait(agent, input, deadline_ms)) {
            (void)mu_pg_fail(agent, "cannot connect to the server at %s: %s", PQhost(connection),
                             agent->error.text);
        } else {
            status = PQconnectPoll(connection);
            continue;
        }
        PQfinish(connection);
        return NULL;
    }
    return connection;
}

static struct mu_pg_rows
rows_copy(struct mu_arena *arena, const PGresult *result)
{
    struct mu_pg_rows rows = {.count = PQntuples(result)};

    rows.items = mu_arena_new(arena, const char **, (size_t)rows.count + 1);
    for (int row = 0; row < rows.count; row++) {
        rows.items[row] = mu_arena_new(arena, const char *, (size_t)PQnfields(result) + 1);
        for (int column = 0; column < PQnfields(result); column++) {
            rows.items[row][column] = mu_arena_strdup(arena, PQgetvalue(result, row, column));
        }
    }
    return rows;
}

static bool
results_read(struct mu_pg_agent *agent, PGconn *connection, int64_t deadline_ms,
             struct mu_pg_rows *rows)
{
    for (bool is_ok = true; is_ok;) {
        PGresult *result;

        if (PQisBusy(connection)) {
            if (!mu_pg_wait(agent, (struct pollfd){PQsocket(connection), POLLIN, 0}, deadline_ms)) {
                return false;
            }
            is_ok = PQconsumeInput(connection);
            continue;
        }
        result = PQgetResult(connection);
        if (!result) {
            return true;
        }
        is_ok =
            PQresultStatus(result) == PGRES_TUPLES_OK || PQresultStatus(result) == PGRES_COMMAND_OK;
        *rows = rows_copy(agent->arena, result);
        PQclear(result);
    }
    return mu_pg_fail(agent, "%s", PQerrorMessage(connection));
}

struct mu_pg_rows
mu_pg_sql_query(struct mu_pg_agent *agent, PGconn **connection, int64_t timeout_ms,
                const char *format, ...)
{
    struct mu_pg_rows rows = {0};
    va_list args;
    int is_sent;

    if (!*connection) {
        return rows;
    }
    va_start(args, format);
    is_sent = PQsendQuery(*connection, mu_text_vmake(agent->arena, format, args));
    va_end(args);
    if (is_sent && results_read(agent, *connection, mu_clock_now().ms + timeout_ms, &rows)) {
        return rows;
    }
    (void)mu_pg_fail(agent, "a query to the server at %s failed: %s", PQhost(*connection),
                     is_sent ? agent->error.text : PQerrorMessage(*connection));
    mu_pg_sql_close(connection);
    return (struct mu_pg_rows){0};
}

const char *
mu_pg_sql_format_slots(struct mu_pg_agent *agent, mu_pg_nodes nodes)
{
    const char *list = "";

    for (mu_pg_nodes rest = nodes; rest; rest &= rest - 1) {
        list = mu_text_make(agent->arena, "%s%s%s", list, *list ? "," : "",
                            mu_pg_syntax_make_slot(agent->arena,
                                                   agent->names.items[__builtin_ctzll(rest)],
                                                   agent->facts.cluster.record.term));
    }
    return list;
}

bool
mu_pg_sql_set_slots(struct mu_pg_agent *agent, mu_pg_nodes nodes)
{
    const char *list = mu_pg_sql_format_slots(agent, nodes);
    const char *others = mu_text_make(
        agent->arena,
        "FROM pg_replication_slots WHERE " MU_PG_OWN_SLOT " AND slot_name <> ALL ('{%s}')", list);

    return mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                           "SELECT pg_terminate_backend(active_pid, 2000) %s;"
                           "SELECT pg_drop_replication_slot(slot_name) %s;"
                           "SELECT pg_create_physical_replication_slot(name, true)"
                           " FROM unnest('{%s}'::name[]) name"
                           " WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)",
                           others, others, list)
        .items;
}

/* The commit is local: the standbys might need the role in order to confirm it. The grants are
 * those that pg_rewind needs, and one for the size of a copy. */
bool
mu_pg_sql_ensure_role(struct mu_pg_agent *agent)
{
    char *secret =
        PQencryptPasswordConn(agent->sql, agent->params.password, MU_PG_ROLE, "scram-sha-256");
    const bool is_done =
        secret &&
        mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                        BEGIN_LOCAL
                        "DO $$ BEGIN IF to_regrole('" MU_PG_ROLE "') IS NULL THEN"
                        " CREATE ROLE " MU_PG_ROLE "; END IF; END $$;"
                        "ALTER ROLE " MU_PG_ROLE " LOGIN REPLICATION PASSWORD '%s';"
                        "GRANT CONNECT ON DATABASE postgres TO " MU_PG_ROLE ";"
                        "GRANT pg_read_all_stats TO " MU_PG_ROLE ";"
                        "GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean),"
                        " pg_stat_file(text, boolean), pg_read_binary_file(text),"
                        " pg_read_binary_file(text, bigint, bigint, boolean) TO " MU_PG_ROLE
                        "; COMMIT",
                        secret)
            .items;

    PQfreemem(secret);
    return is_done ||
           mu_pg_fail(agent, "cannot set up the role " MU_PG_ROLE ": %s", agent->error.text);
}

/* After a standby was removed, waiting commits are released only by the next reply of another one.
 * Any WAL causes that reply. */
void
mu_pg_sql_release_commits(struct mu_pg_agent *agent)
{
    (void)mu_pg_sql_query(agent, &agent->sql, MU_PG_QUERY_MS,
                          BEGIN_LOCAL "COMMENT ON ROLE " MU_PG_ROLE
                                      " IS 'Managed by Muster'; COMMIT");
}

void
mu_pg_sql_find_hazards(struct mu_pg_agent *agent, struct mu_pg_hazards *ret_hazards)
{
    const struct mu_pg_rows rows = mu_pg_sql_query(
        agent, &agent->sql, MU_PG_QUERY_MS,
        "SELECT (SELECT min(slot_name) FROM pg_replication_slots, pg_control_checkpoint()"
        "  WHERE NOT (" MU_PG_OWN_SLOT ") AND slot_name <> '" MU_PG_ARCHIVE_SLOT "'"
        "  AND redo_lsn - restart_lsn > %" PRIu64 "),"
        " EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) one WHERE NOT pg_is_in_recovery()"
        "  AND one ~* '^synchronous_commit=(off|false|no|0|local|remote_write)$'),"
        " (SELECT min(name) FROM pg_settings WHERE source = 'command line' AND name ~ '^max_'),"
        " (SELECT min(application_name) FROM pg_stat_replication WHERE sync_priority > 0"
        "  AND state = 'streaming' AND NOT"
        "  EXISTS (SELECT FROM pg_replication_slots WHERE active_pid = pid AND " MU_PG_OWN_SLOT
        ")),"
        " (SELECT count(*) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend' AND NOT pg_is_in_recovery())"
        "  >= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int"
        "  - coalesce(current_setting('reserved_connections', true)::int, 0)",
        agent->free_bytes / 4);

    *ret_hazards = (struct mu_pg_hazards){0};
    if (rows.count > 0 && *rows.items[0][4] == 't') {
        mu_errbuf_set(
            &ret_hazards->problem,
            "the primary refuses new clients, because all connections are in use; see pg_stat_activity, or raise max_connections");
    }
    if (rows.count > 0 && *rows.items[0][0]) {
        mu_errbuf_set(
            &ret_hazards->problem,
            "replication slot \"%s\", which is not the cluster's, is filling the disk; drop it, or set max_slot_wal_keep_size",
            rows.items[0][0]);
    }
    if (rows.count > 0 && *rows.items[0][3]) {
        mu_errbuf_set(
            &ret_hazards->problem,
            "a server outside the cluster acknowledges commits as \"%s\"; find it in pg_stat_replication, and change its application_name",
            rows.items[0][3]);
    }
    if (rows.count > 0 && *rows.items[0][2]) {
        mu_errbuf_set(
            &ret_hazards->notice,
            "%s was raised to the value of a primary; set it alike on all nodes, and restart the database",
            rows.items[0][2]);
    }
    if (rows.count > 0 && *rows.items[0][1] == 't' && !agent->params.settings.is_async) {
        mu_errbuf_set(
            &ret_hazards->notice,
            "a database or role lowers synchronous_commit, so a failover can lose its commits; see pg_db_role_setting");
    }
}
