/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holder: renews this node's lease, and acts when it runs out.
 *
 * Invariant: a deadline counts from when the request was sent, and one that has passed is
 * acted on before any grant can extend it. */

#include <string.h>

#include "base/text.h"
#include "guard/guard_private.h"

static const int64_t HURRY_MS = 1000;
static const int64_t ACTION_LEAD_MS = 250;
/* Without a grant for so long, the cause is stored for the next boot. */
static const int64_t DANGER_MS = MU_GUARD_PERIOD_MS + 300;

static int64_t
lease_ms(const struct mu_guard *guard)
{
    return mu_guard_lease_ms(guard->arming.outage_ms);
}

int64_t
mu_guard_holder_voter_grant_ms(const struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    const struct mu_guard_link *links = guard->holder.links;
    bool marks[MU_GUARD_VOTERS_MAX];
    int64_t best_ms = 0;
    int64_t failed_ms = INT64_MAX;

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        int64_t at_ms = links[i].granted_ms;

        if (at_ms <= best_ms || at_ms >= failed_ms) {
            continue;
        }
        for (uint32_t k = 0; k < terms->voters_count; k++) {
            marks[k] = links[k].granted_ms >= at_ms;
        }
        *(mu_guard_is_majority(terms, marks) ? &best_ms : &failed_ms) = at_ms;
    }
    return best_ms;
}

int64_t
mu_guard_holder_last_grant_ms(const struct mu_guard *guard)
{
    int64_t peers_ms = mu_guard_holder_voter_grant_ms(guard);
    int64_t disks_ms = mu_guard_disks_last_grant_ms(guard);

    return peers_ms > disks_ms ? peers_ms : disks_ms;
}

bool
mu_guard_holder_can_renew(const struct mu_guard *guard, uint32_t absent_id)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    bool marks[MU_GUARD_VOTERS_MAX];

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        const struct mu_guard_link *link = &guard->holder.links[i];

        marks[i] = mu_guard_is_timestamp_fresh(guard, link->granted_ms) && !link->is_leaving &&
                   terms->voters[i].id != absent_id;
    }
    return mu_guard_is_majority(terms, marks) ||
           mu_guard_is_timestamp_fresh(guard, mu_guard_disks_last_grant_ms(guard));
}

static const char *
missed_renewal_describe(struct mu_guard *guard)
{
    int64_t since_ms = guard->memory.deadline_ms - lease_ms(guard) + 1;

    return mu_text_make(&guard->scratch, "its self-fencing lease (%lld ms) was not renewed: %s",
                        (long long)lease_ms(guard),
                        guard->now_ms - guard->holder.stamp_ms > DANGER_MS
                            ? "muster-guard or the whole machine was stalled"
                            : mu_guard_list_missing_grants(guard, since_ms, "; ", &guard->scratch));
}

static enum mu_guard_action
reset_action_choose(const struct mu_guard *guard)
{
    for (uint32_t i = 0; i < guard->arming.terms.disks_count; i++) {
        if (guard->disks[i].pill == MU_GUARD_PILL_OFF) {
            return MU_GUARD_OFF;
        }
    }
    return guard->policy.action;
}

static void
lease_expire(struct mu_guard *guard, const char *cause)
{
    struct mu_guard_memory *memory = &guard->memory;

    if (memory->is_holding) {
        mu_guard_reset_node(guard, reset_action_choose(guard), cause);
        return;
    }
    memory->deadline_ms = 0;
    memory->lease_id = memory->lease_id == UINT64_MAX ? 1 : memory->lease_id + 1;
    memory->has_lapsed = true;
    mu_guard_trace(guard, MU_TRACE_WARNING,
                   "this node cannot start resources, but needs no reset because it is idle; %s",
                   cause);
}

/* The watchdog fires as the lease ends, and can only reset. Any other action has to precede it. */
int64_t
mu_guard_holder_expiry_ms(const struct mu_guard *guard)
{
    const struct mu_guard_memory *memory = &guard->memory;
    bool is_early = memory->is_holding && memory->deadline_ms != INT64_MAX &&
                    reset_action_choose(guard) != MU_GUARD_REBOOT;

    return memory->deadline_ms - (is_early ? ACTION_LEAD_MS : 0);
}

void
mu_guard_holder_check_expiry(struct mu_guard *guard)
{
    if (guard->memory.deadline_ms != 0 && guard->now_ms >= mu_guard_holder_expiry_ms(guard)) {
        lease_expire(guard, missed_renewal_describe(guard));
    }
    /* A node that runs nothing needs no reset, but "off" also means that it does not return. */
    for (uint32_t i = 0; i < guard->arming.terms.disks_count; i++) {
        if (guard->disks[i].pill == MU_GUARD_PILL_OFF && !guard->disks[i].is_pill_stale &&
            guard->memory.has_lapsed && guard->memory.deadline_ms == 0) {
            mu_guard_reset_node(guard, MU_GUARD_OFF, "it received the poison pill \"off\"");
            return;
        }
    }
}

void
mu_guard_holder_extend_lease(struct mu_guard *guard)
{
    int64_t granted_ms = mu_guard_holder_last_grant_ms(guard);
    int64_t deadline_ms = granted_ms + lease_ms(guard);

    if (mu_guard_is_armed(guard) && granted_ms > 0 && deadline_ms > guard->now_ms &&
        deadline_ms > guard->memory.deadline_ms) {
        guard->memory.deadline_ms = deadline_ms;
    }
}

/* musterd has checked under this lease that the node was not fenced. Since the lease has not
 * lapsed, no later fencing can have been proven either. */
void
mu_guard_holder_track_workload(struct mu_guard *guard)
{
    struct mu_guard_memory *memory = &guard->memory;
    bool is_confirmed = guard->policy.lease_id == memory->lease_id && mu_guard_has_lease(guard);

    if (is_confirmed) {
        memory->has_lapsed = false;
    }
    if (guard->policy.work == MU_GUARD_WORK_NONE) {
        memory->is_holding = false;
    } else if (guard->policy.work == MU_GUARD_WORK_SOME && is_confirmed && guard->leave_ms == 0 &&
               guard->device.test == MU_GUARD_NO_TEST && !mu_guard_disks_is_start_refused(guard) &&
               (!mu_guard_is_armed(guard) ||
                (mu_guard_watchdog_fires_by(guard, memory->deadline_ms) &&
                 mu_guard_holder_can_renew(guard, 0)))) {
        memory->is_holding = true;
    }
}

/* A claim outlasts a restart of the claimant's guard, and the rejoin at the end of a split. */
void
mu_guard_holder_note_claim(struct mu_guard *guard, int64_t at_ms)
{
    if (at_ms + MU_GUARD_REJOIN_MS > guard->holder.yield_ms) {
        guard->holder.yield_ms = at_ms + MU_GUARD_REJOIN_MS;
    }
}

static void
link_update(struct mu_guard *guard, struct mu_guard_link *link, const struct mu_guard_packet *reply)
{
    if (reply->grant == MU_GUARD_GRANTED && reply->stamp_ms > link->granted_ms) {
        link->granted_ms = reply->stamp_ms;
    }
    if (reply->is_recorded && reply->stamp_ms > link->recorded_ms) {
        link->recorded_ms = reply->stamp_ms;
    }
    if (reply->has_claim) {
        mu_guard_holder_note_claim(guard, reply->stamp_ms);
    }
    if (reply->stamp_ms < link->replied_ms) {
        return;
    }
    if (reply->grant == MU_GUARD_CHALLENGED && reply->challenge != link->challenge) {
        link->challenge = reply->challenge;
        mu_guard_holder_renew_now(guard);
    } else if (reply->is_leaving && !link->is_leaving) {
        mu_guard_holder_renew_now(guard);
    }
    link->replied_ms = reply->stamp_ms;
    link->grant = reply->grant;
    link->blocker_id = reply->blocker_id;
    link->is_leaving = reply->is_leaving;
}

/* A reply comes from the address that was asked, so it proves both directions of that link. Only
 * answered rounds count, so that the absence of a voter is not blamed on its links. */
static void
silent_links_update(struct mu_guard_link *link, const struct mu_guard_voter *voter,
                    int64_t stamp_ms, const struct mu_guard_address *from)
{
    int64_t round_ms = stamp_ms > link->replied_ms ? stamp_ms - link->replied_ms : 0;

    for (uint32_t i = 0; voter->addresses_count > 1 && i < voter->addresses_count; i++) {
        if (memcmp(voter->addresses[i].ip, from->ip, sizeof(from->ip)) == 0) {
            link->silent_ms[i] = 0;
        } else {
            link->silent_ms[i] += round_ms < MU_GUARD_PERIOD_MS ? round_ms : MU_GUARD_PERIOD_MS;
        }
    }
}

void
mu_guard_holder_handle_reply(struct mu_guard *guard, const struct mu_guard_packet *reply,
                             const struct mu_guard_address *from)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    const struct mu_digest *second = mu_guard_keys_get_alternate(guard, reply->voter_id);
    int voter = mu_guard_find_voter(terms, reply->voter_id);

    if (voter < 0 || reply->voter_id == terms->self_id || reply->holder_id != terms->self_id ||
        reply->session != guard->session || reply->stamp_ms > guard->holder.stamp_ms ||
        (reply->key_id != mu_guard_key_id(terms->key) &&
         !(second && reply->key_id == mu_guard_key_id(*second)))) {
        return;
    }
    if (reply->type == MU_GUARD_WRONG_KEY) {
        guard->holder.links[voter].wrong_key_ms = reply->stamp_ms;
        return;
    }
    silent_links_update(&guard->holder.links[voter], &terms->voters[voter], reply->stamp_ms, from);
    link_update(guard, &guard->holder.links[voter], reply);
    mu_guard_revoker_handle_reply(guard, (uint32_t)voter, reply);
    /* Only a machine whose clock has stood still can get this answer. */
    if (reply->grant == MU_GUARD_FENCED && reply->lease_id == guard->memory.lease_id &&
        mu_guard_is_armed(guard)) {
        lease_expire(guard, "the other nodes fenced it while its clock stood still, as in a paused "
                            "virtual machine");
    }
}

void
mu_guard_holder_renew_now(struct mu_guard *guard)
{
    guard->holder.due_ms = guard->now_ms;
    guard->holder.hurry_ms = guard->now_ms + HURRY_MS;
}

int64_t
mu_guard_holder_next_renewal_ms(const struct mu_guard *guard)
{
    const struct mu_guard_holder *holder = &guard->holder;
    bool is_unanswered = mu_guard_is_armed(guard) && mu_guard_has_lease(guard) &&
                         guard->memory.deadline_ms < holder->stamp_ms + lease_ms(guard);
    bool is_urgent = is_unanswered || holder->stamp_ms < holder->hurry_ms;

    if (guard->arming.terms.voters_count == 0 || guard->is_witness) {
        return INT64_MAX;
    }
    if (holder->due_ms != 0) {
        return holder->stamp_ms + 1;
    }
    return holder->stamp_ms + (is_urgent ? MU_GUARD_RETRY_MS : MU_GUARD_PERIOD_MS);
}

static void
renew_send(struct mu_guard *guard, struct mu_guard_packet *renew, struct mu_digest key,
           const struct mu_guard_voter *voter)
{
    struct mu_span bytes = mu_guard_encode_packet(renew, key, &guard->scratch);

    for (uint32_t i = 0; i < voter->addresses_count; i++) {
        mu_guard_add_effect(guard, MU_GUARD_EFFECT_SEND)->send =
            (struct mu_guard_datagram){bytes, voter->addresses[i]};
    }
}

static void
renewal_round_send(struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    bool is_bound = mu_guard_is_armed(guard);
    bool needs_leavers = mu_guard_needs_watchdog(guard) && !mu_guard_holder_can_renew(guard, 0);
    struct mu_guard_packet renew = {
        .type = MU_GUARD_RENEW,
        .holder_id = terms->self_id,
        .session = guard->session,
        .stamp_ms = guard->now_ms,
        .lease_id = is_bound && mu_guard_has_lease(guard) ? guard->memory.lease_id : 0,
        .has_claim = guard->policy.has_claim,
        .binding = mu_guard_arming_get_binding(guard),
        .set_id = mu_guard_voter_set_digest(terms)};

    guard->holder.stamp_ms = guard->now_ms;
    guard->holder.due_ms = 0;
    mu_guard_revoker_request_votes(guard, &renew);
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        const struct mu_guard_voter *voter = &terms->voters[i];
        struct mu_guard_link *link = &guard->holder.links[i];
        const struct mu_digest *second = mu_guard_keys_get_alternate(guard, voter->id);

        if (voter->id == terms->self_id) {
            link->granted_ms = link->recorded_ms = link->replied_ms = guard->now_ms;
            continue;
        }
        renew.voter_id = voter->id;
        renew.challenge = link->challenge;
        renew.may_leave = link->is_leaving && !needs_leavers;
        renew_send(guard, &renew, terms->key, voter);
        if (second) {
            renew_send(guard, &renew, *second, voter);
        }
    }
    mu_guard_disks_submit_io(guard);
}

static void
expiry_warning_update(struct mu_guard *guard)
{
    struct mu_guard_holder *holder = &guard->holder;
    bool is_in_danger = mu_guard_needs_watchdog(guard) &&
                        guard->memory.deadline_ms - guard->now_ms < lease_ms(guard) - DANGER_MS;
    const char *text = is_in_danger ? missed_renewal_describe(guard) : NULL;
    uint64_t id = text ? mu_digest_of(text, strlen(text)).low | 1 : 0;

    if (id != holder->danger_id) {
        mu_guard_add_effect(guard, MU_GUARD_EFFECT_DANGER)->text = text;
    }
    if (is_in_danger && !holder->is_in_danger) {
        mu_guard_trace(
            guard, MU_TRACE_WARNING,
            "cannot renew the self-fencing lease of this node; it resets in %lld ms unless enough "
            "nodes, witnesses or disks respond",
            (long long)(guard->memory.deadline_ms - guard->now_ms));
    } else if (!is_in_danger && holder->is_in_danger) {
        mu_guard_trace(guard, MU_TRACE_INFO,
                       "the pending self-fencing reset of this node is cancelled");
    }
    holder->danger_id = id;
    holder->is_in_danger = is_in_danger;
}

void
mu_guard_holder_renew_if_due(struct mu_guard *guard)
{
    expiry_warning_update(guard);
    if (mu_guard_holder_next_renewal_ms(guard) <= guard->now_ms) {
        renewal_round_send(guard);
    }
}
