/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arming: binds this node by the terms of a lease, and releases it.
 *
 * Invariant: a binding is on this node's disk before it is announced, and it holds until so
 * many voters or disks know of its release that its expiry can no longer be proven. Terms
 * change only while the node is free, so there is never more than one set of voters. The addresses
 * of nodes are the exception. */

#include <string.h>

#include "guard/guard_private.h"

/* Without their third voter, the loss of either of two nodes would reset the other. */
static const int64_t THIRD_LOST_MS = 10000;

struct mu_guard_binding
mu_guard_arming_get_binding(const struct mu_guard *guard)
{
    return guard->arming.phase == MU_GUARD_BOUND ? guard->arming.binding
                                                 : (struct mu_guard_binding){0};
}

int64_t
mu_guard_arming_wanted_outage_ms(const struct mu_guard *guard)
{
    const struct mu_guard_policy *policy = &guard->policy;
    int64_t header_ms = 0;

    if (!policy->is_outage_default || guard->arming.terms.disks_count == 0) {
        return policy->terms.outage_ms;
    }
    for (uint32_t i = 0; i < guard->arming.terms.disks_count; i++) {
        header_ms =
            guard->disks[i].watchdog_ms > header_ms ? guard->disks[i].watchdog_ms : header_ms;
    }
    if (header_ms == 0) {
        return mu_guard_is_armed(guard) ? guard->arming.asked_ms : policy->terms.outage_ms;
    }
    return header_ms < MU_GUARD_OUTAGE_MS_MAX ? header_ms : MU_GUARD_OUTAGE_MS_MAX;
}

bool
mu_guard_arming_is_wanted(const struct mu_guard *guard)
{
    return guard->policy.is_wanted && mu_guard_has_third_voter(&guard->policy.terms) &&
           !guard->arming.is_suspended;
}

int64_t
mu_guard_arming_third_voter_grant_ms(const struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    int witness = mu_guard_find_voter(terms, MU_GUARD_WITNESS_ID);
    int64_t witness_ms = witness < 0 ? 0 : guard->holder.links[witness].granted_ms;
    int64_t disks_ms = mu_guard_disks_last_grant_ms(guard);

    if (terms->voters_count - (witness >= 0) > 2) {
        return guard->now_ms;
    }
    return witness_ms > disks_ms ? witness_ms : disks_ms;
}

static int64_t
effective_outage_ms(const struct mu_guard *guard)
{
    int64_t asked_ms = mu_guard_arming_wanted_outage_ms(guard);

    return guard->device.timeout_ms > asked_ms ? guard->device.timeout_ms : asked_ms;
}

static int64_t
fencing_wait_ms(const struct mu_guard *guard)
{
    const struct mu_guard_device *device = &guard->device;
    int64_t firing_ms = mu_guard_watchdog_firing_ms(device->timeout_ms, device->timing);

    return mu_guard_fencing_wait_ms(effective_outage_ms(guard) + firing_ms - device->timeout_ms) +
           (device->is_unkept ? firing_ms + firing_ms / 8 : 0);
}

/* A disk or a witness that the node has given up might have missed the release. So the id covers
 * what distinguishes them: the paths, and the key and address of the witness. */
static struct mu_guard_binding
binding_make(const struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    struct mu_guard_binding binding = {.set_id = mu_guard_voter_set_digest(terms),
                                       .wait_ms = fencing_wait_ms(guard)};
    struct mu_digest digest = {binding.set_id, (uint64_t)binding.wait_ms};
    int witness = mu_guard_find_voter(terms, MU_GUARD_WITNESS_ID);

    for (uint32_t i = 0; witness >= 0 && i < terms->voters[witness].addresses_count; i++) {
        const struct mu_guard_address *address = &terms->voters[witness].addresses[i];

        digest.high ^= mu_guard_key_id(terms->key) + address->port;
        digest = mu_digest_keyed(digest, address->ip, sizeof(address->ip));
    }
    for (uint32_t i = 0; i < terms->disks_count; i++) {
        digest = mu_digest_keyed(digest, terms->disks[i], strlen(terms->disks[i]));
    }
    binding.id = mu_digest_keyed(digest, "", 0).low | 1;
    return binding;
}

static void
phase_announce(struct mu_guard *guard, enum mu_guard_phase phase)
{
    guard->arming.phase = phase;
    guard->arming.announced_ms = guard->holder.stamp_ms + 1;
    mu_guard_holder_renew_now(guard);
}

static void
node_disarm(struct mu_guard *guard)
{
    guard->arming.phase = MU_GUARD_FREE;
    guard->memory.deadline_ms = INT64_MAX;
    (void)mu_guard_record_mark_dirty(guard);
    mu_guard_holder_renew_now(guard);
}

static void
policy_terms_adopt(struct mu_guard *guard)
{
    if (mu_guard_terms_equal(&guard->arming.terms, &guard->policy.terms)) {
        return;
    }
    mu_guard_disks_reset(guard, &guard->policy.terms);
    mu_guard_revoker_clear_votes(guard);
    memset(guard->holder.links, 0, sizeof(guard->holder.links));
    mu_guard_copy_terms(&guard->arming.terms, &guard->policy.terms);
    (void)mu_guard_record_mark_dirty(guard);
    mu_guard_holder_renew_now(guard);
}

/* A node is the same voter at any address, and the binding does not cover the addresses. A release
 * would leave this node unfenceable for a moment, and could not reach a voter that has moved. */
static void
node_addresses_adopt(struct mu_guard *guard)
{
    const struct mu_guard_terms *wanted = &guard->policy.terms;
    struct mu_guard_terms *terms = &guard->arming.terms;

    for (uint32_t i = 0; i < terms->voters_count && i < wanted->voters_count; i++) {
        const struct mu_guard_voter *from = &wanted->voters[i];
        struct mu_guard_voter *to = &terms->voters[i];

        if (terms->cluster == wanted->cluster && to->id == from->id &&
            to->id != MU_GUARD_WITNESS_ID && !mu_guard_addresses_equal(to, from) &&
            strcmp(to->name, from->name) == 0) {
            memcpy(to->addresses, from->addresses, sizeof(to->addresses));
            to->addresses_count = from->addresses_count;
            memset(guard->holder.links[i].silent_ms, 0, sizeof(guard->holder.links[i].silent_ms));
            (void)mu_guard_record_mark_dirty(guard);
            mu_guard_holder_renew_now(guard);
        }
    }
}

/* musterd starts work without asking while the node is free and the guard is not connected, so only
 * a connected musterd can report whether the node holds any. */
static bool
may_arm(const struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    int64_t deadline_ms =
        mu_guard_holder_last_grant_ms(guard) + mu_guard_lease_ms(effective_outage_ms(guard));

    return mu_guard_arming_is_wanted(guard) && guard->policy.is_connected && guard->leave_ms == 0 &&
           (guard->memory.is_holding || guard->policy.work == MU_GUARD_WORK_NONE) &&
           guard->device.test == MU_GUARD_NO_TEST &&
           guard->device.asked_ms == mu_guard_arming_wanted_outage_ms(guard) &&
           mu_guard_watchdog_fires_by(guard, deadline_ms) && mu_guard_holder_can_renew(guard, 0) &&
           mu_guard_is_timestamp_fresh(guard, mu_guard_arming_third_voter_grant_ms(guard)) &&
           (terms->disks_count == 0 ||
            mu_guard_is_timestamp_fresh(guard, mu_guard_disks_last_grant_ms(guard)));
}

static bool
has_leaving_voter(const struct mu_guard *guard)
{
    for (uint32_t i = 0; i < guard->arming.terms.voters_count; i++) {
        const struct mu_guard_link *link = &guard->holder.links[i];

        if (link->is_leaving && mu_guard_is_timestamp_fresh(guard, link->replied_ms)) {
            return true;
        }
    }
    return false;
}

/* Returns why the binding is to end, or null. A mere lack of grants is no reason: a node that
 * receives nothing from its voters would announce to them that it cannot be fenced. */
static const char *
disarm_reason(const struct mu_guard *guard)
{
    const struct mu_guard_arming *arming = &guard->arming;
    int64_t third_ms = mu_guard_arming_third_voter_grant_ms(guard);

    if (!mu_guard_arming_is_wanted(guard)) {
        return "self-fencing is not wanted on this node now";
    }
    if (guard->device.state == MU_GUARD_BROKEN) {
        return guard->device.fault;
    }
    if (!mu_guard_terms_equal(&arming->terms, &guard->policy.terms) ||
        arming->asked_ms != mu_guard_arming_wanted_outage_ms(guard) ||
        (guard->device.state == MU_GUARD_OPEN &&
         arming->binding.wait_ms != fencing_wait_ms(guard))) {
        return "the voters, the disks or the timeouts have changed";
    }
    if (guard->memory.is_holding && has_leaving_voter(guard) &&
        !mu_guard_holder_can_renew(guard, 0)) {
        return "a voter that its lease depends on is shutting down";
    }
    third_ms = third_ms > guard->started_ms ? third_ms : guard->started_ms;
    if (guard->now_ms - third_ms > THIRD_LOST_MS &&
        mu_guard_is_timestamp_fresh(guard, mu_guard_holder_voter_grant_ms(guard))) {
        return "the third voter does not answer, so the loss of the other node would reset it";
    }
    return NULL;
}

static bool
is_disarm_acknowledged(const struct mu_guard *guard)
{
    const struct mu_guard_arming *arming = &guard->arming;
    bool marks[MU_GUARD_VOTERS_MAX];

    for (uint32_t i = 0; i < arming->terms.voters_count; i++) {
        marks[i] = guard->holder.links[i].recorded_ms >= arming->announced_ms;
    }
    return mu_guard_is_majority(&arming->terms, marks) ||
           mu_guard_disks_last_grant_ms(guard) >= arming->announced_ms;
}

static void
armed_phase_advance(struct mu_guard *guard)
{
    struct mu_guard_arming *arming = &guard->arming;
    const char *cause = arming->phase == MU_GUARD_BOUND ? disarm_reason(guard) : NULL;

    if (cause) {
        mu_guard_trace(guard, MU_TRACE_INFO, "disarming this node: %s", cause);
        phase_announce(guard, MU_GUARD_RELEASING);
    }
    if ((arming->phase == MU_GUARD_RELEASING && is_disarm_acknowledged(guard)) ||
        (guard->policy.may_drop && !guard->memory.is_holding && !mu_guard_has_lease(guard))) {
        node_disarm(guard);
        mu_guard_trace(guard, MU_TRACE_INFO, "this node is disarmed");
    }
}

static void
arming_phase_advance(struct mu_guard *guard)
{
    struct mu_guard_arming *arming = &guard->arming;

    if (disarm_reason(guard) || guard->store.fault[0] != '\0' || !guard->policy.is_connected) {
        node_disarm(guard);
    } else if (guard->store.stored >= arming->version && may_arm(guard)) {
        phase_announce(guard, MU_GUARD_BOUND);
        guard->memory.deadline_ms = 0;
        mu_guard_holder_extend_lease(guard);
        mu_guard_trace(guard, MU_TRACE_INFO,
                       "this node is armed: if it runs resources, it resets after a network "
                       "outage of %lld s",
                       (long long)(arming->outage_ms / 1000));
    }
}

void
mu_guard_arming_advance_phase(struct mu_guard *guard)
{
    struct mu_guard_arming *arming = &guard->arming;

    if (mu_guard_is_armed(guard)) {
        node_addresses_adopt(guard);
        armed_phase_advance(guard);
    } else if (arming->phase == MU_GUARD_BINDING) {
        arming_phase_advance(guard);
    }
    if (arming->phase != MU_GUARD_FREE) {
        return;
    }
    policy_terms_adopt(guard);
    if (guard->store.fault[0] == '\0' && may_arm(guard)) {
        arming->phase = MU_GUARD_BINDING;
        arming->asked_ms = mu_guard_arming_wanted_outage_ms(guard);
        arming->outage_ms = effective_outage_ms(guard);
        arming->binding = binding_make(guard);
        arming->version = mu_guard_record_mark_dirty(guard);
    }
}
