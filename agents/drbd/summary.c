/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/summary.h"

#include "base/text.h"

enum { PROGRESS_STEP = 5 }; /* Each change of an attribute runs the scheduler. */

static const char *
command_format(struct mu_arena *arena, const struct mu_drbd_params *params, const char *verb,
               const char *node)
{
    return mu_text_make(arena, "run \"muster mirror %s %s %s\"", verb, params->resource, node);
}

static const char *
split_describe(struct mu_arena *arena, const struct mu_drbd_params *params,
               enum mu_drbd_holders holders)
{
    const char *loser = holders == MU_DRBD_SELF ? params->peer : params->node;

    if (holders == MU_DRBD_BOTH) {
        return mu_text_make(arena, "split brain: the copies have diverged; to choose one, %s",
                            command_format(arena, params, "promote", "NODE"));
    }
    return mu_text_make(
        arena, "split brain: the copies have diverged; to lose the changes on node \"%s\", %s",
        loser, command_format(arena, params, "discard", loser));
}

static const char *
stale_describe(struct mu_arena *arena, const struct mu_drbd_params *params,
               const struct mu_drbd_facts *facts)
{
    const bool is_torn = facts->state.disk == MU_DRBD_INCONSISTENT;
    const bool is_behind =
        facts->holders == MU_DRBD_OTHER || facts->state.disk < MU_DRBD_CONSISTENT;

    return mu_text_make(arena, "node \"%s\" %s newer data; bring it back, or to accept %s, %s",
                        params->peer, is_behind ? "has" : "might have",
                        is_torn ? "an incomplete and probably corrupt copy" : "the loss",
                        command_format(arena, params, "promote", params->node));
}

static const char *
problem_describe(struct mu_arena *arena, const struct mu_drbd_params *params,
                 const struct mu_drbd_facts *facts, bool is_promotable)
{
    const struct mu_drbd_state *state = &facts->state;
    const bool has_peer = facts->is_peer_attached;

    if (state->disk == MU_DRBD_DISKLESS) {
        return mu_text_make(arena,
                            "disk %s has failed, is missing or is empty; restart the node if the "
                            "disk works again, or replace the disk and %s",
                            params->disk, command_format(arena, params, "replace", params->node));
    }
    if (facts->is_disk_hung) {
        return mu_text_make(
            arena,
            "disk %s does not respond; see \"journalctl -k\", and repair the disk or reset the node",
            params->disk);
    }
    if (facts->is_split && (has_peer || facts->holders == MU_DRBD_BOTH)) {
        return split_describe(arena, params, facts->holders);
    }
    if (state->is_primary && state->is_suspended && !facts->is_peer_member) {
        return mu_text_make(arena,
                            "writes wait for quorum and the fencing of node \"%s\"; if the fencing "
                            "fails, power the node off and run \"muster node clearstate %s\"",
                            params->peer, params->peer);
    }
    if (!is_promotable && !has_peer && state->peer_disk != MU_DRBD_UP_TO_DATE) {
        /* Advice to accept a loss would be wrong while the other instance is starting. */
        return !facts->is_peer_member || facts->is_peer_failed || facts->is_overdue
                   ? stale_describe(arena, params, facts)
                   : NULL;
    }
    if (facts->is_overdue && state->link == MU_DRBD_CONNECTED &&
        state->disk == MU_DRBD_INCONSISTENT) {
        return mu_text_make(arena,
                            "neither copy is complete; to overwrite one with that of NODE, %s",
                            command_format(arena, params, "promote", "NODE"));
    }
    if (facts->is_overdue && state->link != MU_DRBD_CONNECTED && has_peer) {
        return mu_text_make(arena,
                            "DRBD cannot connect to %s; check the network, the firewall for TCP "
                            "port %d, and \"journalctl -k -g drbd\"",
                            mu_ip_format(&params->peer_address).text, params->port);
    }
    return NULL;
}

struct mu_drbd_summary
mu_drbd_summary_make(struct mu_arena *arena, const struct mu_drbd_params *params,
                     const struct mu_drbd_facts *facts)
{
    const struct mu_drbd_state *state = &facts->state;
    const bool is_promotable = mu_drbd_policy_check_promotion(facts) != MU_DRBD_REFUSE;
    const bool has_source = state->peer_disk == MU_DRBD_UP_TO_DATE;
    struct mu_drbd_summary summary = {.score = is_promotable ? "10000" : "-INFINITY",
                                      .state = "waiting",
                                      .problem =
                                          problem_describe(arena, params, facts, is_promotable)};

    if (state->is_primary) {
        const bool has_data = has_source || state->disk == MU_DRBD_UP_TO_DATE;

        summary.state = has_data && !state->is_suspended ? "primary" : "blocked";
        /* It works on the disk of the peer, which should take over if it can. */
        summary.score = has_source && !is_promotable ? "10" : summary.score;
    } else if (state->disk == MU_DRBD_DISKLESS) {
        summary.state = "failed";
    } else if (is_promotable && state->link == MU_DRBD_CONNECTED) {
        summary.state = "sync";
    } else if (mu_drbd_state_is_in_sync(state)) {
        summary.state = "catchup";
    } else if (has_source) {
        summary.state = "copying";
        summary.progress =
            mu_text_make(arena, "%d", state->progress / PROGRESS_STEP * PROGRESS_STEP);
    }
    /* The service cannot stop on a disk that hangs, so the move ends with a fencing. DRBD's
     * disk-timeout would avoid that, but a request that completes later then corrupts memory. */
    if (facts->is_disk_hung && state->is_primary) {
        summary.state = "blocked";
        summary.score = has_source && facts->holders != MU_DRBD_SELF ? "-INFINITY" : summary.score;
    }
    /* The primary has it too, so that a change of the role sets only one attribute. */
    summary.lag = mu_drbd_state_is_in_sync(state) ? "0" : NULL;
    summary.freezes = state->is_suspended || state->link == MU_DRBD_CONNECTED ? "true" : NULL;
    if (facts->has_disk_grown) {
        summary.notice = mu_text_make(
            arena, "a disk has grown; when both disks are larger, run \"muster mirror grow %s\"",
            params->resource);
    }
    return summary;
}
