/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/summary.h"

#include <inttypes.h>

enum { CHECKPOINT_SIZE_MAX = 256, UNAPPLIED_MS = 30000 };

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
    summary->score = server->is_disk_full ? "10" : MU_PG_SCORE_PRIMARY;
    summary->readable = "1";
    summary->state = "primary";
    if (server->stalled_ms >= UNAPPLIED_MS) { /* Another holder should take over. */
        summary->score = "10";
        summary->state = "blocked";
        summary->problem =
            "the server or a WAL sender does not apply synchronous_standby_names; check the server's log, or restart the database";
    } else if (server->awaited & ~usable) {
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
    }
}

/* The newest data needs no rewind elsewhere. After a restart, the last primary gets a moment. */
static const char *
score_choose(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const mu_pg_nodes ready = mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY);
    const uint64_t position = facts->server.is_responding
                                  ? facts->server.received
                                  : facts->server.checkpoint + CHECKPOINT_SIZE_MAX;

    if (mu_pg_policy_has_source(facts)
            ? facts->server.timeline != record->timeline
            : facts->progress.is_new && !facts->server.followed_term &&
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
    for (mu_pg_nodes rest = record->holders & ready; rest; rest &= rest - 1) {
        if (facts->cluster.reports[__builtin_ctzll(rest)].position > position) {
            return "990";
        }
    }
    return record->primary == facts->self ? "1001" : "1000";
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
        obstacle == MU_PG_NO_HOLDER &&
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
    } else if (server->role == MU_PG_STANDBY) {
        summary->report.phase =
            obstacle == MU_PG_NOT_READY ? MU_PG_PHASE_STARTING : MU_PG_PHASE_UNAVAILABLE;
        summary->state = "starting";
    }
    if (obstacle == MU_PG_ELIGIBLE) {
        summary->score = score_choose(facts);
        summary->readable =
            server->is_responding && server->lag <= facts->settings.max_lag ? "1000" : NULL;
    } else if (is_failed || !(has_source || awaits_holder || facts->progress.is_new)) {
        summary->problem = mu_pg_summary_explain_obstacle(context, facts);
    }
    if (server->is_streaming && has_source && !is_failed) {
        /* A stalled stream looks current from here, but the primary then removes the holder. */
        if (obstacle != MU_PG_NO_HOLDER || server->lag > facts->settings.max_lag) {
            summary->lag = mu_text_make(context->arena, "%" PRIu64, server->lag);
        }
        summary->state = mu_text_equal(summary->score, MU_PG_SCORE_NEVER) ? "catchup"
                         : facts->cluster.record.is_async                 ? "async"
                                                                          : "sync";
    }
}

struct mu_pg_summary
mu_pg_summary_make(const struct mu_pg_summary_context *context, const struct mu_pg_facts *facts)
{
    struct mu_pg_summary summary = {.report = {.phase = MU_PG_PHASE_UNAVAILABLE,
                                               .term = facts->local.stored.term,
                                               .serial = facts->local.stored.serial},
                                    .required = facts->settings.blocks ? "1" : NULL,
                                    .score = MU_PG_SCORE_NEVER};

    if (facts->server.role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) {
        primary_summarize(context, facts, &summary);
    } else {
        standby_summarize(context, facts, &summary);
    }
    if (facts->server.is_disk_full) {
        summary.problem = mu_text_make(
            context->arena, "the file system of %s is full; free some space", context->pgdata);
    }
    return summary;
}
