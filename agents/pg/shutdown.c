/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares the planned shutdown of a primary. Clients are still served meanwhile, so whatever the
 * shutdown would wait for is done here, or left to the next primary. */

#include <stdlib.h>

#include "agents/pg/agent.h"
#include "base/array.h"

enum { CHECKPOINTS_MAX = 3, SHORT_CHECKPOINT_MS = 100, QUORUM_POLL_MS = 20, DRAIN_MS = 1000 };

/* Returns whether it was so long that many pages are dirty again. */
static bool
checkpoint_run(struct mu_pg_agent *agent, int64_t deadline_ms)
{
    const int64_t began_ms = mu_clock_now().ms;

    return began_ms < deadline_ms &&
           mu_pg_sql_query(agent, &agent->sql, deadline_ms - began_ms, "CHECKPOINT").items &&
           mu_clock_now().ms - began_ms > SHORT_CHECKPOINT_MS;
}

static void
connection_ensure(struct mu_pg_agent *agent)
{
    if (!agent->sql) {
        agent->sql = mu_pg_sql_connect(agent, mu_pg_sql_make_local_conninfo(agent), "");
    }
}

/* A shutdown waits until each receiver has confirmed all WAL, but only the holders need that. Other
 * standbys and failover slots continue later. Any other slot stays behind, and gets a moment. */
static void
senders_list(struct mu_pg_agent *agent)
{
    const struct mu_pg_rows rows = mu_pg_sql_query(
        agent, &agent->sql, MU_PG_QUERY_MS,
        "SELECT pid, application_name, " MU_PG_OWN_SLOT ", to_json(s) ->> 'failover'"
        " FROM pg_stat_replication LEFT JOIN pg_replication_slots s ON active_pid = pid");

    agent->senders_count = 0;
    for (int i = 0; i < rows.count && agent->senders_count < MU_COUNT(agent->senders); i++) {
        const char **row = rows.items[i];

        if (*row[2] != 't' ||
            !(mu_pg_names_find(&agent->names, row[1]) & agent->view.record.holders)) {
            agent->senders[agent->senders_count++] = (struct mu_pg_sender){
                (pid_t)strtol(row[0], NULL, 10), *row[2] == 't' || *row[3] == 't' ? 0 : DRAIN_MS};
        }
    }
}

static void
quorum_await_end(struct mu_pg_agent *agent, int64_t deadline_ms)
{
    while (mu_pg_cluster_read(agent) && agent->view.record.is_quorum &&
           mu_clock_now().ms < deadline_ms) {
        mu_pg_cluster_sleep(agent, QUORUM_POLL_MS);
    }
}

void
mu_pg_shutdown_prepare(struct mu_pg_agent *agent, int64_t timeout_ms, bool is_demotion)
{
    const int64_t deadline_ms = mu_clock_now().ms + timeout_ms;
    int64_t checkpoint_ms;
    bool is_dirty;

    connection_ensure(agent);
    mu_pg_set_flag(agent, "demoting", is_demotion);
    is_dirty = checkpoint_run(agent, deadline_ms);
    checkpoint_ms = mu_clock_now().ms;
    agent->skips_backlog = !is_demotion || mu_pg_archive_has_successor(agent, deadline_ms);
    if (is_demotion) {
        quorum_await_end(agent, mu_clock_now().ms + timeout_ms / 12);
    }
    connection_ensure(agent);
    /* Only a successor can pass a file that a killed command has left incomplete. */
    if (agent->skips_backlog && !mu_pg_archive_pause(agent, timeout_ms / 2)) {
        agent->skips_backlog = is_demotion;
    }
    is_dirty |= mu_clock_now().ms - checkpoint_ms > SHORT_CHECKPOINT_MS;
    for (int i = 0; i < CHECKPOINTS_MAX && is_dirty; i++) {
        is_dirty = checkpoint_run(agent, deadline_ms);
    }
    if (mu_pg_cluster_read(agent) && !agent->view.is_stopping) {
        connection_ensure(agent);
        senders_list(agent);
    }
}
