/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Voter: grants leases, and withholds them from a node that is being fenced.
 *
 * Invariant: after it has answered EXPIRED, it neither grants that node's lease nor records
 * its release for MU_GUARD_BLOCK_MS, even if it restarts. */

#include "guard/guard_private.h"

/* The copies of one RENEW on other links arrive within this time; later ones are replays. */
static const int64_t COPY_MS = 200;
static const int64_t SILENT_MS = 2 * (int64_t)MU_GUARD_PERIOD_MS;

struct mu_guard_peer *
mu_guard_voter_find_peer(struct mu_guard *guard, uint32_t id)
{
    for (uint32_t i = 0; i < guard->peers.count; i++) {
        if (guard->peers.items[i].id == id) {
            return &guard->peers.items[i];
        }
    }
    return NULL;
}

static uint64_t
challenge_make(struct mu_guard *guard)
{
    const struct mu_digest key = {guard->session, ++guard->peers.challenges_count};

    return mu_digest_keyed(key, "", 0).low | 1;
}

/* A full table is one with many removed nodes. Dropping a node is safe: it then counts as not
 * bound. */
struct mu_guard_peer *
mu_guard_voter_add_peer(struct mu_guard *guard, uint32_t id)
{
    struct mu_guard_peers *peers = &guard->peers;
    struct mu_guard_peer *peer = NULL;

    if (peers->count < MU_GUARD_PEERS_MAX) {
        peer = &peers->items[peers->count++];
    } else {
        for (uint32_t i = 0; i < peers->count; i++) {
            if (peers->items[i].blocked_ms <= guard->now_ms &&
                (!peer || peers->items[i].last_received_ms < peer->last_received_ms)) {
                peer = &peers->items[i];
            }
        }
    }
    if (peer) {
        /* The record on disk might still have this node. */
        *peer = (struct mu_guard_peer){
            .id = id, .challenge = challenge_make(guard), .version = guard->store.version};
    }
    return peer;
}

static void
binding_record(struct mu_guard *guard, struct mu_guard_peer *peer, struct mu_guard_binding binding)
{
    if (peer->binding.id != binding.id) {
        peer->binding = binding;
        peer->version = mu_guard_record_mark_dirty(guard);
    }
}

void
mu_guard_voter_clear_bindings(struct mu_guard *guard)
{
    for (uint32_t i = 0; i < guard->peers.count; i++) {
        binding_record(guard, &guard->peers.items[i], (struct mu_guard_binding){0});
    }
}

void
mu_guard_voter_clear_nonvoter_bindings(struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->policy.terms;

    for (uint32_t i = 0; terms->voters_count > 0 && i < guard->peers.count; i++) {
        if (mu_guard_find_voter(terms, guard->peers.items[i].id) < 0) {
            binding_record(guard, &guard->peers.items[i], (struct mu_guard_binding){0});
        }
    }
}

static bool
is_silent(const struct mu_guard *guard, const struct mu_guard_peer *peer)
{
    return guard->now_ms - peer->last_received_ms > SILENT_MS;
}

/* The lease of a silent node expires without a block. A block would only reset the node if it
 * returned in time, so it would not survive the outage that it is meant to. */
static bool
must_block_renewal(const struct mu_guard *guard, const struct mu_guard_peer *target,
                   enum mu_guard_ask ask)
{
    bool is_back = target->back_ms != 0 && guard->now_ms - target->back_ms < MU_GUARD_REJOIN_MS;
    bool is_steady = !is_back && !is_silent(guard, target);

    return ask == MU_GUARD_ASK_BLOCK || (ask == MU_GUARD_ASK_IF_STEADY && is_steady) ||
           (ask != MU_GUARD_ASK_ONLY && target->expiry_ms <= guard->now_ms);
}

void
mu_guard_voter_answer_revocation(struct mu_guard *guard, uint32_t asker_id, uint64_t set_id,
                                 struct mu_guard_entry *entry)
{
    const struct mu_guard_peer *asker = mu_guard_voter_find_peer(guard, asker_id);
    struct mu_guard_peer *target = mu_guard_voter_find_peer(guard, entry->target_id);
    int64_t now_ms = guard->now_ms;

    entry->binding_id = target ? target->binding.id : 0;
    if (target && entry->ask == MU_GUARD_ASK_PROVEN) {
        target->fenced_lease_id = target->expired_lease_id;
        entry->answer = MU_GUARD_NO_ANSWER;
    } else if (asker && asker->blocked_ms > now_ms) {
        entry->answer = MU_GUARD_REFUSED;
    } else if (!target || target->binding.id == 0) {
        entry->answer = MU_GUARD_NOT_BOUND;
    } else if (target->binding.set_id != set_id) {
        entry->answer = MU_GUARD_OTHER_VOTERS;
    } else if (!must_block_renewal(guard, target, entry->ask)) {
        entry->answer = is_silent(guard, target) ? MU_GUARD_EXPIRING : MU_GUARD_RENEWING;
    } else {
        target->blocked_ms = now_ms + MU_GUARD_BLOCK_MS;
        target->blocker_id = asker_id;
        entry->answer = target->expiry_ms <= now_ms ? MU_GUARD_EXPIRED : MU_GUARD_EXPIRING;
        if (entry->answer == MU_GUARD_EXPIRED) {
            target->expired_lease_id = target->lease_id;
        }
    }
}

static enum mu_guard_grant
grant_decide(struct mu_guard *guard, struct mu_guard_peer *peer,
             const struct mu_guard_packet *renew)
{
    int64_t expiry_ms =
        mu_instant_after((struct mu_instant){guard->now_ms}, renew->binding.wait_ms).ms;

    if (renew->lease_id != 0 && renew->lease_id == peer->fenced_lease_id) {
        return MU_GUARD_FENCED;
    }
    if (peer->blocked_ms > guard->now_ms) {
        return MU_GUARD_BLOCKED;
    }
    if (guard->now_ms < guard->started_ms + MU_GUARD_BLOCK_MS) {
        return MU_GUARD_STARTING;
    }
    binding_record(guard, peer, renew->binding);
    peer->expiry_ms = expiry_ms > peer->expiry_ms ? expiry_ms : peer->expiry_ms;
    return MU_GUARD_GRANTED;
}

/* A session that has ended never saw the challenge that replaced the one of its successor,
 * so its datagrams cannot be replayed. */
bool
mu_guard_voter_handle_renewal(struct mu_guard *guard, const struct mu_guard_packet *renew,
                              struct mu_guard_packet *ret_reply)
{
    struct mu_guard_peer *peer = mu_guard_voter_find_peer(guard, renew->holder_id);

    peer = peer ? peer : mu_guard_voter_add_peer(guard, renew->holder_id);
    if (!peer || renew->session == 0) {
        return false;
    }
    *ret_reply = *renew;
    ret_reply->type = MU_GUARD_REPLY;
    ret_reply->is_leaving = guard->leave_ms != 0;
    ret_reply->has_claim =
        guard->policy.has_claim || (guard->peers.claimant_id != peer->id &&
                                    mu_guard_is_timestamp_fresh(guard, guard->peers.claimed_ms));
    if (renew->session != peer->session && renew->challenge != peer->challenge) {
        ret_reply->grant = MU_GUARD_CHALLENGED;
        ret_reply->challenge = peer->challenge;
        ret_reply->entries_count = 0;
        return true;
    }
    if (renew->session != peer->session) {
        peer->session = renew->session;
        peer->challenge = challenge_make(guard);
        peer->stamp_ms = 0;
    }
    if (renew->stamp_ms > peer->stamp_ms) {
        peer->stamp_ms = renew->stamp_ms;
        if (peer->last_received_ms != 0 && is_silent(guard, peer)) {
            peer->back_ms = guard->now_ms;
        }
        peer->last_received_ms = guard->now_ms;
    } else if (renew->stamp_ms < peer->stamp_ms ||
               guard->now_ms - peer->last_received_ms > COPY_MS) {
        return false;
    }
    if (renew->has_claim) {
        guard->peers.claimant_id = peer->id;
        guard->peers.claimed_ms = guard->now_ms;
    }
    peer->lease_id = renew->lease_id != 0 ? renew->lease_id : peer->lease_id;
    peer->may_leave = renew->may_leave;
    peer->has_present_key |= renew->key_id == mu_guard_key_id(guard->keys.present);
    ret_reply->grant = grant_decide(guard, peer, renew);
    ret_reply->blocker_id = peer->blocker_id;
    ret_reply->is_recorded =
        ret_reply->grant == MU_GUARD_GRANTED && guard->store.stored >= peer->version;
    for (uint32_t i = 0; i < ret_reply->entries_count; i++) {
        mu_guard_voter_answer_revocation(guard, renew->holder_id, renew->set_id,
                                         &ret_reply->entries[i]);
    }
    return true;
}

bool
mu_guard_voter_is_needed(const struct mu_guard *guard)
{
    for (uint32_t i = 0; i < guard->peers.count; i++) {
        const struct mu_guard_peer *peer = &guard->peers.items[i];
        /* A voter that has just started has not received a packet from every holder yet. */
        int64_t last_received_ms =
            peer->last_received_ms != 0 ? peer->last_received_ms : guard->started_ms;

        if (mu_guard_is_timestamp_fresh(guard, last_received_ms) && !peer->may_leave) {
            return true;
        }
    }
    return false;
}
