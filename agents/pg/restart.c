/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restarts this node's server when turn.h says so. The instance stays started and keeps its role,
 * so the primary keeps its address, timeline, slots and unlogged tables. */

#include "agents/pg/agent.h"
#include "agents/pg/core/turn.h"
#include "base/array.h"

enum { PREPARE_MS = 30000, SERVER_MS = 300000, LEAVE_MS = 2000, POLL_MS = 5 };

static struct {
    int64_t waiting_ms; /* Since when; 0: there is no request. */
    int64_t deadline_ms;
    int64_t replay_deadline_ms; /* For has_replayed_limits(), like the position. 0: not set. */
    uint64_t replay_position;
    mu_pg_nodes holders; /* Before the restart. */
    bool had_data, was_streaming, was_deferred;
} restart;

static bool
turn_publish(struct mu_pg_agent *agent, enum mu_pg_turn turn, const char *cause)
{
    return mu_pg_cluster_set(agent, "replication-restart",
                             mu_text_make(agent->arena, "%s%s%s", mu_pg_turn_get_name(turn),
                                          cause ? ": " : "", cause ? cause : ""));
}

static enum mu_pg_turn
turn_get(const struct mu_pg_agent *agent, const struct mu_pg_cluster_facts *cluster)
{
    return agent->facts.self ? cluster->turns[__builtin_ctzll(agent->facts.self)] : MU_PG_TURN_NONE;
}

static bool
readiness_await(struct mu_pg_agent *agent)
{
    const int64_t deadline_ms = mu_clock_now().ms + SERVER_MS;

    while (mu_pg_start_check_result(agent)) {
        mu_pg_process_find_postmaster(agent);
        if (agent->postmaster.is_ready) {
            return true;
        }
        if (!agent->started_pid || mu_clock_now().ms > deadline_ms) {
            return mu_pg_fail(agent, "the server does not start; see %s", agent->params.logfile);
        }
        mu_pg_supervisor_write_heartbeat();
        (void)poll(NULL, 0, POLL_MS);
    }
    return false;
}

/* If the server does not return, the next monitor fails, and a standby takes over. */
static bool
primary_restart(struct mu_pg_agent *agent)
{
    bool is_ok;

    mu_pg_shutdown_prepare(agent, PREPARE_MS, false);
    mu_pg_set_flag(agent, "restarting", true);
    is_ok = mu_pg_process_stop_server(agent, MU_PG_TOOL_MS) && mu_pg_start_launch(agent) &&
            readiness_await(agent);
    mu_pg_set_flag(agent, "expected", true);
    memset(agent->peers, 0, sizeof(agent->peers));
    mu_pg_sql_close(&agent->checkpoint);
    agent->facts.progress = (struct mu_pg_progress){0};
    return is_ok;
}

/* The primary first stops waiting for this standby. The policy starts the server again. */
static bool
standby_stop(struct mu_pg_agent *agent)
{
    const int64_t deadline_ms = mu_clock_now().ms + LEAVE_MS;

    (void)mu_pg_sql_query(agent, &agent->sql, PREPARE_MS, "CHECKPOINT");
    mu_pg_cluster_publish_state(agent, MU_PG_PHASE_UNAVAILABLE, "starting");
    while (mu_pg_cluster_read(agent) && (agent->view.record.holders & agent->facts.self) &&
           mu_clock_now().ms < deadline_ms) {
        mu_pg_cluster_sleep(agent, LEAVE_MS / 100);
    }
    return mu_pg_process_stop_server(agent, MU_PG_TOOL_MS);
}

static bool
server_restart(struct mu_pg_agent *agent)
{
    const struct mu_pg_facts *facts = &agent->facts;

    if (!mu_pg_settings_check(agent)) {
        return false;
    }
    mu_pg_log(agent, "restarting the server, as requested");
    memset(agent->limits, 0, sizeof(agent->limits));
    agent->facts.server.failed_starts = 0;
    restart.holders = facts->cluster.record.holders;
    restart.had_data = facts->server.system_id == facts->cluster.record.system_id;
    restart.was_streaming = facts->server.is_streaming;
    return facts->server.role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)
               ? primary_restart(agent)
               : standby_stop(agent);
}

static bool
has_returned(const struct mu_pg_facts *facts)
{
    const mu_pg_nodes holders = facts->cluster.record.holders;

    if (facts->server.role == MU_PG_PRIMARY) {
        return facts->server.is_responding &&
               !(restart.holders & facts->cluster.online & ~facts->self & ~facts->peers.near);
    }
    return facts->server.is_responding &&
           (!restart.was_streaming ||
            (facts->server.is_streaming &&
             !(restart.holders & facts->self & ~(holders & facts->cluster.promotable))));
}

/* A standby that did not stream before can need the restart of the primary, so only its start
 * counts. A standby can lower max_connections and similar limits only after the primary has. */
static void
result_publish(struct mu_pg_agent *agent, const char *error)
{
    const bool is_deferred =
        !restart.was_deferred && MU_ANY(one, agent->limits, MU_COUNT(agent->limits), *one > 0);

    error = restart.was_streaming || agent->facts.server.failed_starts > 0 ? error : NULL;
    if (has_returned(&agent->facts) || (restart.deadline_ms && !restart.had_data)) {
        (void)turn_publish(agent, is_deferred ? MU_PG_TURN_DEFERRED : MU_PG_TURN_IDLE, NULL);
    } else if (error || mu_clock_now().ms > restart.deadline_ms) {
        (void)turn_publish(agent, MU_PG_TURN_FAILED,
                           error ? error : "replication has not resumed; run \"muster status\"");
    }
}

/* The lower limits of the restarted primary reach a standby's control file only through the WAL.
 * Returns the next turn of a standby that has deferred its restart for them. */
static enum mu_pg_turn
limits_await(const struct mu_pg_server_facts *server, int64_t now_ms)
{
    if (restart.replay_deadline_ms == 0) {
        restart.replay_deadline_ms = now_ms + PREPARE_MS;
        restart.replay_position = UINT64_MAX;
    }
    if (server->is_streaming && restart.replay_position == UINT64_MAX) {
        restart.replay_position = server->position + server->lag;
    }
    if (server->position >= restart.replay_position) {
        return MU_PG_TURN_RUNNING;
    }
    return now_ms > restart.replay_deadline_ms ? MU_PG_TURN_FAILED : MU_PG_TURN_DEFERRED;
}

bool
mu_pg_restart_update(struct mu_pg_agent *agent, const char *error)
{
    /* The view can be newer than the facts. A request from it would be cancelled because of the
     * other nodes' results of the previous restart. */
    const enum mu_pg_turn turn = turn_get(agent, &agent->facts.cluster);
    const int64_t now_ms = mu_clock_now().ms;
    const char *reason = NULL;
    enum mu_pg_turn next;

    if (!mu_pg_turn_is_pending(turn)) {
        restart.waiting_ms = 0;
        if (turn == MU_PG_TURN_NONE) {
            (void)turn_publish(agent, MU_PG_TURN_IDLE, NULL);
        }
        return false;
    }
    if (turn == MU_PG_TURN_RUNNING) {
        result_publish(agent, error);
        return false;
    }
    restart.waiting_ms = restart.waiting_ms ? restart.waiting_ms : now_ms;
    next = mu_pg_turn_decide(&agent->facts, &agent->names, now_ms - restart.waiting_ms);
    if (turn == MU_PG_TURN_DEFERRED && next == MU_PG_TURN_RUNNING) {
        next = limits_await(&agent->facts.server, now_ms);
        if (next == turn) {
            return false;
        }
        reason =
            next == MU_PG_TURN_FAILED
                ? "it has not replayed the lower limits of the primary; retry once it has caught up"
                : NULL;
    }
    restart.replay_deadline_ms = 0;
    if (next == turn || !turn_publish(agent, next, reason)) {
        return false;
    }
    restart.waiting_ms = 0; /* The next request can arrive before the next round. */
    if (next != MU_PG_TURN_RUNNING) {
        return false;
    }
    restart.was_deferred = turn == MU_PG_TURN_DEFERRED;
    if (!server_restart(agent)) {
        (void)turn_publish(agent, MU_PG_TURN_FAILED, agent->error.text);
    }
    /* From now on, a failed monitor can end this process. */
    mu_pg_set_flag(agent, "restarting", false);
    agent->active_ms = mu_clock_now().ms;
    restart.deadline_ms =
        agent->active_ms + (agent->facts.server.role == MU_PG_PRIMARY ? PREPARE_MS : SERVER_MS);
    return true;
}

void
mu_pg_restart_abandon(struct mu_pg_agent *agent, const char *cause)
{
    if (mu_pg_turn_is_pending(turn_get(agent, &agent->view))) {
        (void)turn_publish(agent, MU_PG_TURN_FAILED, cause);
    } else if (turn_get(agent, &agent->view) == MU_PG_TURN_IDLE) {
        (void)mu_pg_cluster_set(agent, "replication-restart", NULL);
    }
}
