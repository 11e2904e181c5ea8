/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keys: carries a guard through a change of Corosync's authkey.
 *
 * The nodes learn of a new key at different times, and one that is down misses it. So a voter
 * accepts the former key until every node has used the new one, and a holder that is still
 * bound with an old key announces its release with the new one too. */

#include "guard/guard_private.h"

void
mu_guard_keys_change(struct mu_guard *guard, struct mu_digest key)
{
    struct mu_guard_keys *keys = &guard->keys;

    if (keys->has_present && mu_digest_is_equal(keys->present, key)) {
        return;
    }
    *keys = (struct mu_guard_keys){true, keys->has_present, key, keys->present};
    for (uint32_t i = 0; i < guard->peers.count; i++) {
        guard->peers.items[i].has_present_key = false;
    }
}

const struct mu_digest *
mu_guard_keys_find(const struct mu_guard *guard, uint64_t key_id)
{
    const struct mu_digest *keys[] = {
        guard->keys.has_present ? &guard->keys.present : NULL,
        guard->keys.has_former ? &guard->keys.former : NULL,
        guard->arming.terms.voters_count > 0 ? &guard->arming.terms.key : NULL};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (keys[i] && mu_guard_key_id(*keys[i]) == key_id) {
            return keys[i];
        }
    }
    return NULL;
}

void
mu_guard_keys_retire_previous(struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->policy.terms;

    if (!guard->keys.has_former || terms->voters_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        uint32_t id = terms->voters[i].id;
        const struct mu_guard_peer *peer = mu_guard_voter_find_peer(guard, id);

        if (id != terms->self_id && id != MU_GUARD_WITNESS_ID && !(peer && peer->has_present_key)) {
            return;
        }
    }
    /* A removed node is not given the new key, and needs the old one to disarm. */
    for (uint32_t i = 0; i < guard->peers.count; i++) {
        const struct mu_guard_peer *peer = &guard->peers.items[i];

        if (!peer->has_present_key && mu_guard_is_timestamp_fresh(guard, peer->last_received_ms)) {
            return;
        }
    }
    guard->keys.has_former = false;
    guard->keys.former = (struct mu_digest){0};
    (void)mu_guard_record_mark_dirty(guard);
}

/* A node is the same voter under any key. A witness is not: it has a record for each. */
const struct mu_digest *
mu_guard_keys_get_alternate(const struct mu_guard *guard, uint32_t voter_id)
{
    return voter_id != MU_GUARD_WITNESS_ID && guard->keys.has_present &&
                   !mu_digest_is_equal(guard->keys.present, guard->arming.terms.key)
               ? &guard->keys.present
               : NULL;
}
