/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/summary.h"

#include <inttypes.h>

#include "agents/pg/core/quorum.h"

enum { CHECKPOINT_SIZE_MAX = 256, UNAPPLIED_MS = 30000, DELAYED_MS = 500, OVERDUE_MS = 30000 };
enum { FULL_MS = 3000 };

bool
mu_pg_summary_lacks_slots(const struct mu_pg_facts *facts)
{
    const uint64_t wanted =
        mu_pg_policy_has_source(facts)
            ? facts->cluster.reports[__builtin_ctzll(facts->cluster.record.primary)].failover_slots
            : 0;

    return wanted != 0 && wanted != facts->server.failover_slots;
}

const char *
mu_pg_summary_explain_obstacle(const struct mu_pg_summary_context *context,
                               const struct mu_pg_facts *facts)
{
    struct mu_arena *arena = context->arena;
    const char *force = mu_text_make(
        arena, "run \"muster node status-attr NODE set force-promote-%s true\"", context->resource);

    switch (mu_pg_policy_find_obstacle(facts)) {
    case MU_PG_NO_RECORD:
        return mu_text_make(arena, "no primary is recorded; to choose the node with the data, %s",
                            force);
    case MU_PG_FOREIGN:
        return mu_text_make(arena, "%s contains %s; move it away to get a copy from the primary",
                            context->pgdata,
                            facts->server.directory == MU_PG_FILES ? "files, but no valid database"
                                                                   : "another database");
    case MU_PG_PROMOTED_BY_HAND:
        return mu_text_make(arena,
                            "the server was made writable outside the cluster, so its data will be "
                            "moved aside; to use that data instead, stop the primary and %s",
                            force);
    case MU_PG_EXITED:
        return "the server has exited";
    case MU_PG_PAUSED:
        return "WAL replay is paused; see the server's log, or call pg_wal_replay_resume()";
    case MU_PG_DOUBTFUL:
        return mu_text_make(
            arena,
            "%s might have newer commits; start the database there, or to accept the loss, %s",
            mu_pg_names_format(arena, context->names, mu_pg_policy_select_unconfirmed(facts)),
            force);
    case MU_PG_NO_HOLDER:
        return mu_text_make(
            arena,
            "only %s can have all commits; start the database there, or to accept the loss, %s",
            mu_pg_names_format(arena, context->names, facts->cluster.record.holders), force);
    case MU_PG_ALTERED:
        return mu_text_make(arena,
                            "the data in %s is missing or was replaced; start another node, or to "
                            "use restored data, %s",
                            context->pgdata, force);
    case MU_PG_NO_VOTER:
        if (!facts->server.is_responding) {
            return mu_text_make(
                arena,
                "the standby does not open, so its WAL cannot be compared; start the database on %s, or for the node whose log is \"waiting for WAL\" at the latest position, %s",
                mu_pg_names_format(arena, context->names, facts->cluster.record.primary), force);
        }
        return mu_text_make(
            arena,
            "the last commits might be only on %s; start the database on one of these nodes, or to accept the loss, %s",
            mu_pg_names_format(arena, context->names, facts->cluster.record.holders & ~facts->self),
            force);
    case MU_PG_NOT_READY:
    case MU_PG_ELIGIBLE:
        break;
    }
    return NULL;
}

static void
primary_summarize(const struct mu_pg_summary_context *context, const struct mu_pg_facts *facts,
                  struct mu_pg_summary *summary)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const mu_pg_nodes usable =
        mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STARTING) & ~facts->peers.lost;

    summary->report.phase = MU_PG_PHASE_PRIMARY;
    /* Disks with the same data fill up together, and the standbys need a moment to say so. */
    summary->score = (server->full_ms >= FULL_MS || server->stalled_ms >= UNAPPLIED_MS) &&
                             mu_pg_quorum_allows_successor(facts)
                         ? "10"
                         : MU_PG_SCORE_PRIMARY;
    summary->readable = "1";
    summary->state = "primary";
    if (server->stalled_ms >= UNAPPLIED_MS) {
        summary->state = "blocked";
        summary->problem =
            "the server or a WAL sender does not apply synchronous_standby_names; check the server's log, or restart the database";
    } else if (__builtin_popcountll(server->awaited & ~usable) > server->is_quorum) {
        summary->state = "blocked";
        summary->problem =
            facts->settings.blocks
                ? mu_text_make(context->arena,
                               "commits wait for a standby; to continue without one, run "
                               "\"muster resource param %s set without_standby continue\"",
                               context->resource)
                : NULL;
    } else if (server->is_commit_weak && !facts->settings.is_async) {
        summary->problem = "synchronous_commit does not wait for the standbys; set it to on, or "
                           "set the parameter mode=async";
    } else if (facts->settings.async_nodes & ~facts->cluster.known) {
        summary->problem = mu_text_make(
            context->arena, "parameter async_nodes has the unknown node %s; correct it",
            mu_pg_names_format(context->arena, context->names,
                               facts->settings.async_nodes & ~facts->cluster.known));
    } else if (facts->settings.blocks && (facts->settings.async_nodes & server->awaited)) {
        summary->problem =
            "commits still wait for a node of async_nodes, because without_standby=block needs a standby; change one of the two";
    } else if (facts->peers.slow && !facts->settings.is_async) {
        const bool delays_commits = (facts->peers.slow & server->awaited) && !server->is_quorum;

        summary->problem = mu_text_make(
            context->arena,
            "the standby on %s is slow%s; check its disk and network, or repeat \"muster protect postgresql\" with %s--async-nodes",
            mu_pg_names_format(context->arena, context->names, facts->peers.slow),
            delays_commits ? ", and delays every commit" : "",
            !facts->settings.is_quorum && __builtin_popcountll(server->awaited) > 1
                ? "--mode quorum or "
                : "");
    }
}

/* A promotion first replays all WAL. The steps are coarse, because each change runs the scheduler.
 */
static int
rank_choose(const struct mu_pg_facts *facts, mu_pg_nodes rivals)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const uint64_t position =
        server->is_responding ? server->received : server->checkpoint + CHECKPOINT_SIZE_MAX;
    const bool was_primary = facts->cluster.record.primary == facts->self;
    bool lacks_slots = mu_pg_summary_lacks_slots(facts);
    int rank = was_primary ? 1001 : 1000;

    for (mu_pg_nodes rest = rivals; rest; rest &= rest - 1) {
        const struct mu_pg_report *rival = &facts->cluster.reports[__builtin_ctzll(rest)];

        if (rival->position > position && facts->cluster.record.is_async) {
            return 600; /* The difference can have acknowledged commits. */
        }
        rank = rival->position > position ? 990 : rank;
        lacks_slots |= !was_primary && rival->failover_slots > server->failover_slots;
    }
    if (server->replay_delay_ms >= DELAYED_MS) {
        rank = 900 + __builtin_clzll((server->received - server->position) >> 20 | 1);
    }
    return lacks_slots ? rank - 200 : rank;
}

/* The newest data needs no rewind elsewhere. After a restart, the last primary gets a moment. */
static const char *
score_choose(struct mu_arena *arena, const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const mu_pg_nodes ready = mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY);
    const mu_pg_nodes forced =
        facts->cluster.forced &
        (facts->progress.is_new ? ~facts->self
                                : mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STARTING));

    if (facts->server.is_uncontrolled || (forced && !mu_pg_policy_has_source(facts))) {
        return MU_PG_SCORE_NEVER;
    }
    if (mu_pg_policy_has_source(facts)
            ? facts->server.timeline != record->timeline
            : facts->progress.is_new && !facts->server.followed_term && !record->ballot &&
                  (record->primary & facts->cluster.online & ~ready & ~facts->self)) {
        return MU_PG_SCORE_NEVER;
    }
    /* A last resort: with an old timeline, all other nodes would need a new copy. */
    if (facts->server.is_disk_full ||
        (facts->server.timeline != record->timeline && record->primary != facts->self)) {
        if (record->holders & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STARTING) & ~ready) {
            return MU_PG_SCORE_NEVER;
        }
        return facts->server.is_disk_full ? "5" : "500";
    }
    return mu_text_make(arena, "%d", rank_choose(facts, record->holders & ready));
}

static void
stream_summarize(const struct mu_pg_summary_context *context, const struct mu_pg_facts *facts,
                 struct mu_pg_summary *summary)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const bool is_holder = facts->cluster.record.holders & facts->self;
    const bool is_distant = !is_holder && (facts->settings.async_nodes & facts->self);
    const bool is_near = server->lag <= facts->settings.max_lag;

    /* A stalled stream looks current from here, but the primary then removes the holder. */
    if (is_holder || is_distant || !is_near) {
        summary->lag = mu_text_make(context->arena, "%" PRIu64, server->lag);
    }
    if (is_distant ? !is_near
                   : mu_text_equal(summary->score, MU_PG_SCORE_NEVER) ||
                         mu_pg_summary_lacks_slots(facts)) {
        summary->state = "catchup";
    } else {
        summary->state = is_distant || facts->cluster.record.is_async ? "async" : "sync";
    }
    if (is_holder && server->replay_delay_ms >= OVERDUE_MS && server->has_conflict) {
        summary->notice = "a query holds up the replay of WAL; a failover would cancel the query";
    } else if (is_holder && server->replay_delay_ms >= OVERDUE_MS) {
        summary->problem =
            "the replay of WAL is more than 30 s behind, and a promotion would wait for it; check the node's disk and load";
    }
}

static void
standby_summarize(const struct mu_pg_summary_context *context, const struct mu_pg_facts *facts,
                  struct mu_pg_summary *summary)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const enum mu_pg_obstacle obstacle = mu_pg_policy_find_obstacle(facts);
    const bool has_source = mu_pg_policy_has_source(facts);
    const bool is_failed = obstacle == MU_PG_FOREIGN || obstacle == MU_PG_PROMOTED_BY_HAND ||
                           obstacle == MU_PG_EXITED || obstacle == MU_PG_PAUSED;
    /* Advice to accept a loss would be wrong while the complete data is starting. */
    const bool awaits_holder =
        (obstacle == MU_PG_NO_HOLDER || obstacle == MU_PG_NO_VOTER) &&
        (facts->cluster.record.holders & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STARTING));

    summary->state = "waiting";
    if (is_failed || server->failed_starts > 0) {
        summary->state = "failed";
    } else if (server->is_responding) {
        /* The primary would take the progress of another user of the slot for this node's. */
        summary->report.phase =
            obstacle == MU_PG_NO_HOLDER && facts->source.is_slot_active && !server->is_streaming
                ? MU_PG_PHASE_STARTING
                : MU_PG_PHASE_STANDBY;
        summary->report.position = obstacle || server->is_streaming ? 0 : server->received;
    } else if (mu_pg_policy_can_resume(facts)) {
        summary->report.phase = MU_PG_PHASE_STARTING;
        summary->state = "starting";
    } else if (server->role == MU_PG_STANDBY) {
        summary->report.phase =
            obstacle == MU_PG_NOT_READY ? MU_PG_PHASE_STARTING : MU_PG_PHASE_UNAVAILABLE;
        summary->state = "starting";
    }
    if (obstacle == MU_PG_ELIGIBLE) {
        summary->score = score_choose(context->arena, facts);
        summary->readable =
            server->is_responding && server->lag <= facts->settings.max_lag ? "1000" : NULL;
    } else if (is_failed || !(has_source || awaits_holder || facts->progress.is_new)) {
        summary->problem = mu_pg_summary_explain_obstacle(context, facts);
    }
    if (server->is_streaming && has_source && !is_failed) {
        stream_summarize(context, facts, summary);
    }
    mu_pg_quorum_vote(facts, &summary->report);
}

struct mu_pg_summary
mu_pg_summary_make(const struct mu_pg_summary_context *context, const struct mu_pg_facts *facts)
{
    struct mu_pg_summary summary = {.report = {.phase = MU_PG_PHASE_UNAVAILABLE,
                                               .term = facts->local.stored.term,
                                               .serial = facts->local.stored.serial,
                                               .failover_slots = facts->server.failover_slots},
                                    .quorum = facts->cluster.record.is_quorum &&
                                                      facts->cluster.record.primary == facts->self
                                                  ? "2"
                                                  : NULL,
                                    .required = facts->settings.blocks ? "1" : NULL,
                                    .score = MU_PG_SCORE_NEVER};

    if (facts->server.role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) {
        primary_summarize(context, facts, &summary);
    } else {
        standby_summarize(context, facts, &summary);
    }
    /* The server can be started by hand, and the maintenance ended, before the next observation. A
     * withdrawn score would then have a healthy primary demoted. */
    if (!facts->cluster.is_managed && mu_pg_policy_is_authorized(facts) &&
        mu_pg_policy_find_obstacle(facts) == MU_PG_EXITED) {
        summary.score = MU_PG_SCORE_PRIMARY;
    }
    if (facts->server.is_disk_full) {
        summary.problem = mu_text_make(
            context->arena, "the file system of %s is full; free some space", context->pgdata);
    }
    if (facts->server.is_hung) {
        summary.state = summary.report.phase == MU_PG_PHASE_PRIMARY ? "blocked" : "failed";
        if (summary.report.phase != MU_PG_PHASE_PRIMARY) {
            summary.report.phase = MU_PG_PHASE_UNAVAILABLE;
            summary.score = MU_PG_SCORE_NEVER;
        }
    }
    return summary;
}
