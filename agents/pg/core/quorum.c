/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/quorum.h"

mu_pg_nodes
mu_pg_quorum_select_voters(const struct mu_pg_cluster_facts *cluster)
{
    mu_pg_nodes nodes = 0;

    for (mu_pg_nodes rest = cluster->online; rest; rest &= rest - 1) {
        nodes |= cluster->reports[__builtin_ctzll(rest)].can_vote ? rest & -rest : 0;
    }
    return nodes;
}

static mu_pg_nodes
voters_select(const struct mu_pg_facts *facts)
{
    return mu_pg_quorum_select_voters(&facts->cluster) & ~facts->self;
}

static bool
needs_vote(const struct mu_pg_facts *facts)
{
    return facts->cluster.record.is_quorum && facts->cluster.record.primary != facts->self;
}

/* A planned stop ends the quorum first, so that any single holder can take over. In maintenance,
 * no standby votes, but none is promoted either. */
bool
mu_pg_quorum_is_wanted(const struct mu_pg_facts *facts, mu_pg_nodes holders)
{
    const mu_pg_nodes standbys = holders & ~facts->self;

    return facts->settings.is_quorum && !facts->settings.is_async && !facts->is_demoting &&
           __builtin_popcountll(standbys) >= 2 &&
           (facts->server.is_uncontrolled || !facts->cluster.is_managed
                ? facts->server.is_quorum
                : !(standbys & ~voters_select(facts)));
}

bool
mu_pg_quorum_decide_flag(const struct mu_pg_facts *facts, mu_pg_nodes holders)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const bool are_all_complete = !facts->server.is_quorum && facts->server.is_applied &&
                                  facts->progress.barrier_serial == record->serial &&
                                  !(holders & ~facts->self & ~facts->peers.at_barrier);

    return mu_pg_quorum_is_wanted(facts, holders) ||
           (record->is_quorum && !facts->settings.is_async && !are_all_complete);
}

bool
mu_pg_quorum_lacks_voter(const struct mu_pg_facts *facts)
{
    return needs_vote(facts) && !(mu_pg_policy_is_intact(facts) &&
                                  (mu_pg_policy_has_source(facts) ||
                                   (facts->cluster.record.holders & voters_select(facts))));
}

bool
mu_pg_quorum_allows_successor(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;

    return !record->is_quorum || __builtin_popcountll(record->holders & voters_select(facts)) >= 2;
}

/* WAL that is not replayed yet can belong to a later timeline, unless there is none. */
void
mu_pg_quorum_vote(const struct mu_pg_facts *facts, struct mu_pg_report *report)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const struct mu_pg_record *record = &facts->cluster.record;
    const bool is_starting_primary = record->ballot && record->primary == facts->self &&
                                     mu_pg_policy_find_obstacle(facts) == MU_PG_NOT_READY;

    report->can_vote =
        facts->cluster.is_managed && !server->is_disk_full && !server->is_uncontrolled &&
        (mu_pg_policy_is_intact(facts) || mu_pg_policy_can_resume(facts) || is_starting_primary);
    if (record->ballot && mu_pg_policy_is_intact(facts) && server->is_detached &&
        (server->is_replayed || server->timeline == record->timeline)) {
        report->ballot = record->ballot;
        report->timeline = server->timeline;
        report->position = server->is_replayed ? server->position : server->received;
    }
}

struct mu_pg_step
mu_pg_quorum_decide_promotion(const struct mu_pg_facts *facts)
{
    const struct mu_pg_server_facts *server = &facts->server;
    struct mu_pg_record record = facts->cluster.record;
    mu_pg_nodes donors = 0;
    bool is_outdated = false;

    if (!needs_vote(facts)) {
        return (struct mu_pg_step){.action = MU_PG_CLAIM};
    }
    if (record.ballot == 0) {
        record.ballot = facts->nonce;
        record.serial++;
        return (struct mu_pg_step){.action = MU_PG_STORE, .record = record};
    }
    for (mu_pg_nodes rest = record.holders & voters_select(facts); rest; rest &= rest - 1) {
        const struct mu_pg_report *vote = &facts->cluster.reports[__builtin_ctzll(rest)];

        if (vote->ballot != record.ballot) {
            continue;
        }
        if (vote->timeline > server->timeline) {
            is_outdated = true;
        } else if (vote->timeline == server->timeline && vote->position > server->received) {
            donors |= rest & -rest;
        } else {
            return (struct mu_pg_step){.action = MU_PG_CLAIM};
        }
    }
    if (donors && !(donors & facts->progress.donor)) {
        return (struct mu_pg_step){.action = MU_PG_CATCH_UP, .nodes = donors & -donors};
    }
    return (struct mu_pg_step){.action =
                                   is_outdated && server->is_replayed ? MU_PG_REFUSE : MU_PG_WAIT};
}
