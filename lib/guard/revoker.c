/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Revoker: ends another node's lease, and proves that it has ended.
 *
 * A proof is one instant after the request at which neither the voters nor the disks can
 * have given the target a lease. The target was then reset or empty.
 *
 * Invariant: no grant is withheld unless a proof is within reach, and this node keeps its
 * own lease without the target. */

#include <string.h>

#include "base/text.h"
#include "guard/guard_private.h"

/* An answer EXPIRED holds for so long after its request; less than the voter's block. */
static const int64_t VALID_MS = MU_GUARD_BLOCK_MS - 100;
static const int64_t GIVE_UP_MS = 2000;
/* How long a proof is announced to the voters. */
static const int64_t ANNOUNCE_MS = 500;
static const int64_t STILL_MS = 3 * (int64_t)MU_GUARD_PERIOD_MS;
/* A read that is to confirm a proof is awaited for so long; then another instant is tried. */
static const int64_t CONFIRM_MS = 5000;

static struct mu_guard_op *
op_find(struct mu_guard *guard, uint64_t op_id)
{
    for (uint32_t i = 0; i < guard->ops_count; i++) {
        if (guard->ops[i].request.op_id == op_id) {
            return &guard->ops[i];
        }
    }
    return NULL;
}

static bool
is_announcing_lease_expiry(const struct mu_guard *guard, const struct mu_guard_op *op)
{
    return op->verdict == MU_GUARD_PROVEN && guard->now_ms - op->ended_ms < ANNOUNCE_MS;
}

static void
ops_prune(struct mu_guard *guard)
{
    for (uint32_t i = guard->ops_count; i-- > 0;) {
        if (!guard->ops[i].is_ordered && !is_announcing_lease_expiry(guard, &guard->ops[i]) &&
            i != --guard->ops_count) {
            guard->ops[i] = guard->ops[guard->ops_count];
        }
    }
}

void
mu_guard_revoker_set_requests(struct mu_guard *guard, const struct mu_guard_revocation *requests,
                              uint32_t count)
{
    for (uint32_t i = 0; i < guard->ops_count; i++) {
        guard->ops[i].is_ordered = false;
        for (uint32_t k = 0; k < count; k++) {
            guard->ops[i].is_ordered |= requests[k].op_id == guard->ops[i].request.op_id &&
                                        requests[k].target_id == guard->ops[i].request.target_id;
        }
    }
    ops_prune(guard);
    for (uint32_t i = 0; i < count && guard->ops_count < MU_GUARD_ENTRIES_MAX; i++) {
        if (!op_find(guard, requests[i].op_id)) {
            struct mu_guard_op *op = &guard->ops[guard->ops_count++];

            memset(op, 0, sizeof(*op));
            op->request = requests[i];
            op->is_ordered = true;
            op->start_ms = op->hopeful_ms = guard->now_ms;
            mu_guard_holder_renew_now(guard);
        }
    }
}

void
mu_guard_revoker_clear_votes(struct mu_guard *guard)
{
    for (uint32_t i = 0; i < guard->ops_count; i++) {
        memset(guard->ops[i].votes, 0, sizeof(guard->ops[i].votes));
        guard->ops[i].may_block = false;
        guard->ops[i].expired_ms = 0;
    }
}

static bool
is_fence_delay_over(const struct mu_guard *guard, const struct mu_guard_op *op)
{
    return guard->now_ms - op->start_ms >= op->request.delay_ms;
}

/* In the end the block has no condition, or a target that comes and goes would evade it. */
static enum mu_guard_ask
vote_request_choose(struct mu_guard *guard, const struct mu_guard_op *op)
{
    const struct mu_guard_peer *target = mu_guard_voter_find_peer(guard, op->request.target_id);
    int64_t wait_ms = target && target->binding.id != 0
                          ? target->binding.wait_ms
                          : mu_guard_fencing_wait_ms(guard->arming.terms.outage_ms);

    if (!is_fence_delay_over(guard, op)) {
        return MU_GUARD_ASK_IF_EXPIRED;
    }
    return guard->now_ms - op->start_ms - MU_GUARD_REJOIN_MS >=
                   mu_instant_after((struct mu_instant){op->request.delay_ms}, wait_ms).ms
               ? MU_GUARD_ASK_BLOCK
               : MU_GUARD_ASK_IF_STEADY;
}

static void
vote_record(struct mu_guard *guard, uint32_t voter, const struct mu_guard_entry *entry,
            int64_t stamp_ms)
{
    for (uint32_t i = 0; i < guard->ops_count; i++) {
        struct mu_guard_op *op = &guard->ops[i];

        if (op->request.target_id == entry->target_id && entry->answer != MU_GUARD_NO_ANSWER &&
            entry->target_id != guard->arming.terms.voters[voter].id && stamp_ms >= op->start_ms &&
            stamp_ms >= op->votes[voter].stamp_ms) {
            op->votes[voter] = (struct mu_guard_vote){entry->answer, entry->binding_id, stamp_ms};
        }
    }
}

void
mu_guard_revoker_request_votes(struct mu_guard *guard, struct mu_guard_packet *renew)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;

    for (uint32_t i = 0; i < guard->ops_count; i++) {
        const struct mu_guard_op *op = &guard->ops[i];
        struct mu_guard_entry entry = {.target_id = op->request.target_id};

        if (is_announcing_lease_expiry(guard, op)) {
            entry.ask = MU_GUARD_ASK_PROVEN;
        } else if (op->verdict != MU_GUARD_WAITING) {
            continue;
        } else if (op->may_block) {
            entry.ask = vote_request_choose(guard, op);
        }
        renew->entries[renew->entries_count++] = entry;
        guard->holder.hurry_ms = guard->now_ms + MU_GUARD_PERIOD_MS;
        mu_guard_voter_answer_revocation(guard, terms->self_id, renew->set_id, &entry);
        vote_record(guard, (uint32_t)mu_guard_find_voter(terms, terms->self_id), &entry,
                    renew->stamp_ms);
    }
}

void
mu_guard_revoker_handle_reply(struct mu_guard *guard, uint32_t voter,
                              const struct mu_guard_packet *reply)
{
    for (uint32_t i = 0; i < reply->entries_count; i++) {
        vote_record(guard, voter, &reply->entries[i], reply->stamp_ms);
    }
}

uint32_t
mu_guard_revoker_list_pills(struct mu_guard *guard, const struct mu_guard_disk *disk,
                            const struct mu_guard_disk_pill **ret_pills)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    struct mu_guard_disk_pill *pills =
        mu_arena_new(&guard->scratch, struct mu_guard_disk_pill, guard->ops_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < guard->ops_count; i++) {
        const struct mu_guard_op *op = &guard->ops[i];
        int target = mu_guard_find_voter(terms, op->request.target_id);
        const struct mu_guard_beat *beat = target < 0 ? NULL : &disk->beats[target];

        if (beat && beat->changed_ms != 0 && op->verdict == MU_GUARD_WAITING && op->may_block &&
            beat->row.pill == MU_GUARD_PILL_NONE &&
            (is_fence_delay_over(guard, op) || disk->read_ms - beat->changed_ms >= STILL_MS)) {
            pills[count++] = (struct mu_guard_disk_pill){terms->voters[target].name,
                                                         op->request.is_off ? MU_GUARD_PILL_OFF
                                                                            : MU_GUARD_PILL_RESET};
        }
    }
    *ret_pills = pills;
    return count;
}

/* Returns the binding for which a blocking set has given at least the answer 'least' to
 * requests that are at most 'age_ms' old; or 0. */
static uint64_t
blocked_binding_find(const struct mu_guard *guard, const struct mu_guard_op *op,
                     enum mu_guard_answer least, int64_t age_ms)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    bool marks[MU_GUARD_VOTERS_MAX];
    uint64_t tried = 0;

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        if (op->votes[i].binding_id == 0 || op->votes[i].binding_id == tried) {
            continue;
        }
        tried = op->votes[i].binding_id;
        for (uint32_t k = 0; k < terms->voters_count; k++) {
            const struct mu_guard_vote *vote = &op->votes[k];

            marks[k] = vote->answer >= least && vote->binding_id == tried &&
                       guard->now_ms - vote->stamp_ms <= age_ms;
        }
        if (mu_guard_blocks_majority(terms, marks)) {
            return tried;
        }
    }
    return 0;
}

/* What the disks must show of a target. */
struct evidence {
    uint32_t target; /* Index of the voter. */
    uint64_t binding_id;
    int64_t read_ms;    /* A read that was submitted then or later. */
    int64_t expired_ms; /* A pill, and a heartbeat that had expired by then; 0: neither. */
};

static bool
disks_show_evidence(const struct mu_guard *guard, struct evidence wanted)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    uint32_t count = 0;

    for (uint32_t i = 0; i < terms->disks_count; i++) {
        const struct mu_guard_disk *disk = &guard->disks[i];
        const struct mu_guard_beat *beat = &disk->beats[wanted.target];
        const struct mu_guard_binding *binding = &beat->row.heartbeat.binding;

        count +=
            beat->changed_ms != 0 && binding->id == wanted.binding_id &&
            disk->read_ms >= wanted.read_ms &&
            (wanted.expired_ms == 0 || (beat->row.pill != MU_GUARD_PILL_NONE &&
                                        wanted.expired_ms - beat->changed_ms >= binding->wait_ms));
    }
    return count >= mu_guard_disks_needed_to_prove_expiry(terms);
}

static const char *
missing_votes_explain(struct mu_guard *guard, const struct mu_guard_op *op)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    struct mu_text_buffer text;
    const char *separator = "";

    mu_text_buffer_init(&text, &guard->scratch);
    mu_text_buffer_add(&text, "too few voters can confirm that its lease has expired (");
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        const struct mu_guard_vote *vote = &op->votes[i];
        const char *fault = mu_guard_voter_fault(guard, i, &guard->scratch);

        if (mu_guard_is_timestamp_fresh(guard, vote->stamp_ms)) {
            fault = vote->answer == MU_GUARD_NOT_BOUND      ? "has no record that the node is armed"
                    : vote->answer == MU_GUARD_OTHER_VOTERS ? "the node was armed with other voters"
                                                            : fault;
        }
        if (fault && terms->voters[i].id != op->request.target_id) {
            mu_text_buffer_add(&text, "%s%s: %s", separator, terms->voters[i].name, fault);
            separator = "; ";
        }
    }
    mu_text_buffer_add(&text, "%s)", *separator ? "" : "they have not answered yet");
    return text.data;
}

static const char *
missing_disk_proof_explain(struct mu_guard *guard, uint32_t target, uint64_t binding_id)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &guard->scratch);
    mu_text_buffer_add(&text, "%u of %u disks must show its heartbeat",
                       mu_guard_disks_needed_to_prove_expiry(terms), terms->disks_count);
    for (uint32_t i = 0; i < terms->disks_count; i++) {
        const char *fault = mu_guard_disk_fault(guard, i);

        if (fault || guard->disks[i].beats[target].row.heartbeat.binding.id != binding_id) {
            mu_text_buffer_add(&text, "; %s: %s", terms->disks[i],
                               fault ? fault : "has no record that the node is armed");
        }
    }
    return text.data;
}

/* Returns why the target's grants must not be withheld now, or null. */
static const char *
revocation_obstacle_find(struct mu_guard *guard, const struct mu_guard_op *op, int target)
{
    uint64_t binding_id = blocked_binding_find(guard, op, MU_GUARD_RENEWING, MU_GUARD_FRESH_MS);

    if (target < 0 || op->request.target_id == guard->arming.terms.self_id) {
        return "only another voter can confirm that the lease of a node has expired";
    }
    if (guard->memory.has_lapsed || !mu_guard_has_lease(guard)) {
        return "the node that is to confirm the expiry has lost its own lease";
    }
    if (binding_id == 0) {
        return missing_votes_explain(guard, op);
    }
    if (!disks_show_evidence(guard, (struct evidence){(uint32_t)target, binding_id,
                                                      guard->now_ms - MU_GUARD_FRESH_MS, 0})) {
        return missing_disk_proof_explain(guard, (uint32_t)target, binding_id);
    }
    if (mu_guard_is_armed(guard) && !mu_guard_holder_can_renew(guard, op->request.target_id)) {
        return "the node that is to confirm the expiry would lose its own lease without it";
    }
    return NULL;
}

static bool
is_lease_expiry_proven(struct mu_guard *guard, struct mu_guard_op *op, uint32_t target)
{
    int64_t now_ms = guard->now_ms;

    if (op->expired_ms == 0 || now_ms - op->expired_ms > CONFIRM_MS ||
        !disks_show_evidence(guard, (struct evidence){target, op->binding_id, 0, op->expired_ms})) {
        op->binding_id = blocked_binding_find(guard, op, MU_GUARD_EXPIRED, VALID_MS);
        op->expired_ms = 0;
        if (op->binding_id == 0 || now_ms - op->start_ms < op->request.least_ms ||
            !disks_show_evidence(guard, (struct evidence){target, op->binding_id,
                                                          now_ms - MU_GUARD_FRESH_MS, now_ms})) {
            return false;
        }
        op->expired_ms = now_ms;
        mu_guard_holder_renew_now(guard);
    }
    return disks_show_evidence(
        guard, (struct evidence){target, op->binding_id, op->expired_ms + 1, op->expired_ms});
}

static void
revocation_advance(struct mu_guard *guard, struct mu_guard_op *op)
{
    int target = mu_guard_find_voter(&guard->arming.terms, op->request.target_id);
    const char *reason = revocation_obstacle_find(guard, op, target);

    if (!reason && !op->may_block) {
        mu_guard_holder_renew_now(guard);
    }
    op->may_block = !reason;
    if (reason && guard->now_ms - op->hopeful_ms >= GIVE_UP_MS) {
        op->verdict = MU_GUARD_FAILED;
    } else if (!reason) {
        op->hopeful_ms = guard->now_ms;
        reason = "waiting for its lease to expire";
        if (is_lease_expiry_proven(guard, op, (uint32_t)target)) {
            op->verdict = MU_GUARD_PROVEN;
            op->ended_ms = guard->now_ms;
            reason = "its lease has expired";
            mu_guard_holder_renew_now(guard);
        }
    }
    (void)mu_text_format(op->reason, sizeof(op->reason), "%s", reason);
}

void
mu_guard_revoker_advance_ops(struct mu_guard *guard)
{
    ops_prune(guard);
    for (uint32_t i = 0; i < guard->ops_count; i++) {
        struct mu_guard_op *op = &guard->ops[i];

        if (op->verdict == MU_GUARD_WAITING && guard->arming.terms.voters_count == 0) {
            op->verdict = MU_GUARD_FAILED;
            (void)mu_text_format(op->reason, sizeof(op->reason), "self-fencing is off");
        } else if (op->verdict == MU_GUARD_WAITING) {
            revocation_advance(guard, op);
        }
    }
}
