/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/votes.h"

#include <string.h>

#include "base/array.h"

struct mu_votes *
mu_votes_make_default(struct mu_arena *arena, const struct mu_status *status)
{
    struct mu_votes *votes = mu_arena_new(arena, struct mu_votes, 1);
    struct mu_votes_node *nodes =
        mu_arena_new(arena, struct mu_votes_node, (size_t)status->nodes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];

        if (!node->is_remote) {
            nodes[count++] = (struct mu_votes_node){.name = node->name,
                                                    .id = i + 1,
                                                    .votes = 1,
                                                    .is_member = node->is_member &&
                                                                 node->join == MU_JOIN_MEMBER};
        }
    }
    *votes = (struct mu_votes){
        .nodes = nodes, .nodes_count = count, .expected = count, .is_two_node = count == 2};
    return votes;
}

uint32_t
mu_votes_find_node(const struct mu_votes *votes, const char *name)
{
    return MU_FIND_INDEX(node, votes->nodes, votes->nodes_count, MU_CONFIG_NONE,
                         strcmp(node->name, name) == 0);
}

static bool
node_survives(const struct mu_votes *votes, const bool *lost, uint32_t node)
{
    return votes->nodes[node].is_member && !(lost && lost[node]);
}

static uint32_t
survivors_count(const struct mu_votes *votes, const bool *lost)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < votes->nodes_count; i++) {
        count += node_survives(votes, lost, i);
    }
    return count;
}

uint32_t
mu_votes_quorum_threshold(const struct mu_votes *votes)
{
    return votes->is_two_node && votes->nodes_count <= 2 ? 1 : votes->expected / 2 + 1;
}

uint32_t
mu_votes_total(const struct mu_votes *votes, const bool *lost)
{
    uint32_t count = survivors_count(votes, lost);
    bool has_device =
        votes->device.algorithm == MU_VOTES_LMS
            ? count > 0
            : votes->device.algorithm == MU_VOTES_FFSPLIT && count * 2 >= votes->nodes_count;
    uint32_t total = 0;

    for (uint32_t i = 0; i < votes->nodes_count; i++) {
        if (node_survives(votes, lost, i)) {
            total += votes->nodes[i].votes;
            has_device = has_device && votes->nodes[i].has_device_vote;
        }
    }
    return total + (has_device ? votes->device.votes : 0);
}

/* Lower is better; UINT32_MAX: the node breaks no tie. */
static uint32_t
tie_rank(const struct mu_votes *votes, uint32_t id)
{
    switch (votes->tie_breaker) {
    case MU_VOTES_TIE_LOWEST:
        return id;
    case MU_VOTES_TIE_HIGHEST:
        return UINT32_MAX - id;
    case MU_VOTES_TIE_LIST:
        for (uint32_t i = 0; i < votes->tie_ids_count; i++) {
            if (votes->tie_ids[i] == id) {
                return i;
            }
        }
        break;
    case MU_VOTES_TIE_NONE:
        break;
    }
    return UINT32_MAX;
}

/* Corosync picks the tie breaker from the last quorate membership, not from the
 * nodelist. */
static bool
has_tie_breaker(const struct mu_votes *votes, const bool *lost)
{
    uint32_t best = UINT32_MAX;
    bool is_kept = false;

    for (uint32_t i = 0; i < votes->nodes_count; i++) {
        uint32_t rank = tie_rank(votes, votes->nodes[i].id);

        if (votes->nodes[i].is_member && rank < best) {
            best = rank;
            is_kept = node_survives(votes, lost, i);
        }
    }
    return is_kept;
}

bool
mu_votes_is_quorate_without(const struct mu_votes *votes, const bool *lost)
{
    uint32_t total = mu_votes_total(votes, lost);
    uint32_t quorum = mu_votes_quorum_threshold(votes);
    uint32_t departed = survivors_count(votes, NULL) - survivors_count(votes, lost);

    /* Corosync breaks no tie if the departed nodes could be quorate. */
    return total >= quorum ||
           (total == votes->expected / 2 && departed < quorum && has_tie_breaker(votes, lost));
}

uint32_t
mu_votes_lease_weight(const struct mu_votes *votes, uint32_t index, bool has_witness)
{
    uint32_t id = votes->nodes[index].id;
    uint32_t rank = tie_rank(votes, id);
    bool breaks_ties = !has_witness && votes->nodes_count >= 3;

    for (uint32_t i = 0; breaks_ties && i < votes->nodes_count; i++) {
        uint32_t other = tie_rank(votes, votes->nodes[i].id);

        breaks_ties = rank < other || (rank == other && id <= votes->nodes[i].id);
    }
    return 2 * votes->nodes[index].votes + breaks_ties;
}
