/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/turn.h"

#include "base/array.h"

enum { REQUEST_MS = 10000, WAIT_MS_MAX = 3600000 };

static const char *const turn_names[] = {"",        "idle",      "requested", "deferred",
                                         "running", "cancelled", "failed"};

const char *
mu_pg_turn_get_name(enum mu_pg_turn turn)
{
    return turn_names[turn];
}

enum mu_pg_turn
mu_pg_turn_parse(const char *text)
{
    return (enum mu_pg_turn)MU_FIND_INDEX(one, turn_names, MU_COUNT(turn_names), MU_PG_TURN_NONE,
                                          text && **one && strncmp(text, *one, strlen(*one)) == 0);
}

/* Lower ranks restart first. */
static int
rank_get(const struct mu_pg_cluster_facts *cluster, int node)
{
    if (cluster->turns[node] == MU_PG_TURN_REQUESTED) {
        return cluster->record.primary >> node & 1 ? 2 : 1;
    }
    return cluster->turns[node] == MU_PG_TURN_RUNNING ? 0 : 3;
}

enum mu_pg_turn
mu_pg_turn_decide(const struct mu_pg_facts *facts, const struct mu_pg_names *names,
                  int64_t waited_ms)
{
    const struct mu_pg_cluster_facts *cluster = &facts->cluster;
    const int self = __builtin_ctzll(facts->self);
    const enum mu_pg_turn own = cluster->turns[self];
    bool is_first = true;

    if (!cluster->is_managed || waited_ms > WAIT_MS_MAX ||
        !(mu_pg_policy_has_source(facts) || mu_pg_policy_is_authorized(facts))) {
        return MU_PG_TURN_CANCELLED;
    }
    for (mu_pg_nodes rest = cluster->online & ~facts->self; rest; rest &= rest - 1) {
        const int node = __builtin_ctzll(rest);
        const int order = rank_get(cluster, node) - rank_get(cluster, self);

        if (cluster->turns[node] >= MU_PG_TURN_CANCELLED) {
            return MU_PG_TURN_CANCELLED;
        }
        is_first &= !mu_pg_turn_is_pending(cluster->turns[node]) ||
                    (order ? order : strcmp(names->items[node], names->items[self])) > 0;
    }
    if (own == MU_PG_TURN_REQUESTED &&
        cluster->turns[__builtin_ctzll(cluster->record.primary)] != MU_PG_TURN_REQUESTED) {
        return waited_ms > REQUEST_MS ? MU_PG_TURN_CANCELLED : own;
    }
    return is_first ? MU_PG_TURN_RUNNING : own;
}
