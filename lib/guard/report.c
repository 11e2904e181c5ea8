/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Report: describes a guard for musterd and for users.
 *
 * Invariant: a text changes only when its cause does, so it names no time that is passing. */

#include <string.h>

#include "base/text.h"
#include "guard/guard_private.h"

const char *
mu_guard_voter_name(const struct mu_guard *guard, uint32_t id, struct mu_arena *arena)
{
    int voter = mu_guard_find_voter(&guard->arming.terms, id);

    return voter < 0 ? mu_text_make(arena, "ID %u", id) : guard->arming.terms.voters[voter].name;
}

static const char *
voter_no_grant_explain(const struct mu_guard *guard, uint32_t voter, int64_t since_ms,
                       struct mu_arena *arena)
{
    const struct mu_guard_link *link = &guard->holder.links[voter];
    const struct mu_guard_voter *who = &guard->arming.terms.voters[voter];
    bool is_witness = who->id == MU_GUARD_WITNESS_ID;

    if (link->granted_ms >= since_ms || who->id == guard->arming.terms.self_id) {
        return NULL;
    }
    if (link->replied_ms >= since_ms && link->grant == MU_GUARD_BLOCKED) {
        return mu_text_make(arena, "refused, because node \"%s\" is revoking the lease",
                            mu_guard_voter_name(guard, link->blocker_id, arena));
    }
    if (link->replied_ms >= since_ms) {
        return "its muster-guard is starting";
    }
    if (link->wrong_key_ms >= since_ms) {
        return is_witness ? "wrong key; install the output of \"muster fence witness-key\" there"
                          : "wrong key; all nodes need the same Corosync authkey";
    }
    if (link->is_leaving) {
        return "its muster-guard was stopped";
    }
    return mu_text_make(arena, "no answer on UDP port %d",
                        who->addresses_count > 0 ? who->addresses[0].port : MU_GUARD_PORT);
}

static int64_t
fresh_since_ms(const struct mu_guard *guard)
{
    return guard->now_ms > MU_GUARD_FRESH_MS ? guard->now_ms - MU_GUARD_FRESH_MS : 1;
}

const char *
mu_guard_voter_fault(const struct mu_guard *guard, uint32_t voter, struct mu_arena *arena)
{
    return voter_no_grant_explain(guard, voter, fresh_since_ms(guard), arena);
}

static const char *
disk_no_grant_explain(const struct mu_guard_disk *disk, int64_t since_ms)
{
    if (disk->fault[0] != '\0') {
        return disk->fault;
    }
    if (disk->granted_ms >= since_ms) {
        return NULL;
    }
    return disk->pill != MU_GUARD_PILL_NONE && disk->read_ms >= since_ms
               ? "holds a poison pill for this node"
               : "does not complete reads and writes in time";
}

const char *
mu_guard_disk_fault(const struct mu_guard *guard, uint32_t disk)
{
    return disk_no_grant_explain(&guard->disks[disk], fresh_since_ms(guard));
}

const char *
mu_guard_list_missing_grants(const struct mu_guard *guard, int64_t since_ms, const char *separator,
                             struct mu_arena *arena)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < terms->voters_count + terms->disks_count; i++) {
        bool is_voter = i < terms->voters_count;
        const char *fault =
            is_voter ? voter_no_grant_explain(guard, i, since_ms, arena)
                     : disk_no_grant_explain(&guard->disks[i - terms->voters_count], since_ms);

        if (fault) {
            mu_text_buffer_add(
                &text, "%s%s: %s", text.length > 0 ? separator : "",
                is_voter ? terms->voters[i].name : terms->disks[i - terms->voters_count], fault);
        }
    }
    return text.length > 0 ? text.data : "";
}

static void
ip_address_append(struct mu_text_buffer *text, const struct mu_guard_address *address)
{
    static const uint8_t ipv4_prefix[] = {[10] = 0xff, [11] = 0xff};
    const uint8_t *ip = address->ip;

    if (memcmp(ip, ipv4_prefix, sizeof(ipv4_prefix)) == 0) {
        mu_text_buffer_add(text, "%d.%d.%d.%d", ip[12], ip[13], ip[14], ip[15]);
    } else {
        for (size_t i = 0; i < sizeof(address->ip); i += 2) {
            mu_text_buffer_add(text, "%s%x", i > 0 ? ":" : "", (unsigned)ip[i] << 8 | ip[i + 1]);
        }
    }
    mu_text_buffer_add(text, " on UDP port %d", address->port);
}

/* The list is cut short where the report would no longer fit into a packet. */
static const char *
silent_links_list(const struct mu_guard *guard, struct mu_arena *arena)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        const struct mu_guard_link *link = &guard->holder.links[i];

        for (uint32_t k = 0; k < terms->voters[i].addresses_count; k++) {
            if (link->silent_ms[k] >= MU_GUARD_SILENT_MS &&
                mu_guard_is_timestamp_fresh(guard, link->replied_ms) &&
                text.length < MU_GUARD_CONTROL_SIZE_MAX / 8) {
                mu_text_buffer_add(&text, "%s%s: no answer from ", text.length > 0 ? "\n" : "",
                                   terms->voters[i].name);
                ip_address_append(&text, &terms->voters[i].addresses[k]);
            }
        }
    }
    return text.length > 0 ? text.data : "";
}

static const char *
missing_grants_append(const struct mu_guard *guard, const char *problem, struct mu_arena *arena)
{
    const char *missing = mu_guard_list_missing_grants(guard, fresh_since_ms(guard), "; ", arena);

    return *missing ? mu_text_make(arena, "%s (%s)", problem, missing) : problem;
}

static const char *
unarmed_explain(const struct mu_guard *guard, struct mu_arena *arena)
{
    if (guard->arming.is_suspended) {
        return "the node received the SBD message \"exit\"; run \"systemctl restart muster-guard\"";
    }
    if (!mu_guard_has_third_voter(&guard->policy.terms)) {
        return "a lease needs a third voter; add a node, a witness (self-fencing-witness) or an "
               "SBD disk";
    }
    if (guard->device.state == MU_GUARD_BROKEN) {
        return guard->device.fault;
    }
    if (guard->store.fault[0] != '\0') {
        return mu_text_make(arena, "muster-guard cannot store its record: %s", guard->store.fault);
    }
    if (!mu_guard_holder_can_renew(guard, 0) ||
        !mu_guard_is_timestamp_fresh(guard, mu_guard_arming_third_voter_grant_ms(guard)) ||
        (guard->arming.terms.disks_count > 0 &&
         !mu_guard_is_timestamp_fresh(guard, mu_guard_disks_last_grant_ms(guard)))) {
        return missing_grants_append(
            guard, "too few nodes, witnesses or disks respond to renew its lease", arena);
    }
    return "the node is being armed";
}

/* Returns whether the voters that answer would be blocking if this node did not break ties. */
static bool
lacks_only_tie_breaker(const struct mu_guard_terms *terms, const bool *answers)
{
    int64_t lead = 0;

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        uint32_t weight = terms->voters[i].weight;

        weight -= terms->voters[i].id == terms->self_id ? weight % 2 : 0;
        lead += answers[i] ? (int64_t)weight : -(int64_t)weight;
    }
    return lead >= 0 && !mu_guard_blocks_majority(terms, answers);
}

/* Returns why the other nodes could not prove now that this node's lease has expired. */
static const char *
degraded_explain(const struct mu_guard *guard, struct mu_arena *arena)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    bool answers[MU_GUARD_VOTERS_MAX];
    bool records[MU_GUARD_VOTERS_MAX];
    uint32_t disks = 0;

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        const struct mu_guard_link *link = &guard->holder.links[i];

        answers[i] = terms->voters[i].id != terms->self_id &&
                     mu_guard_is_timestamp_fresh(guard, link->granted_ms);
        records[i] = answers[i] && link->recorded_ms >= guard->arming.announced_ms;
    }
    for (uint32_t i = 0; i < terms->disks_count; i++) {
        disks += !mu_guard_disk_fault(guard, i) &&
                 guard->disks[i].granted_ms >= guard->arming.announced_ms;
    }
    if (lacks_only_tie_breaker(terms, answers)) {
        return missing_grants_append(guard,
                                     "too few voters are left to confirm an expiry, because this "
                                     "node has the tie-breaking vote",
                                     arena);
    }
    if (!mu_guard_blocks_majority(terms, answers) ||
        disks < mu_guard_disks_needed_to_prove_expiry(terms)) {
        return missing_grants_append(
            guard,
            "too few other nodes, witnesses or disks remain to prove that its lease has expired",
            arena);
    }
    if (mu_guard_blocks_majority(terms, records)) {
        return NULL;
    }
    return mu_guard_is_timestamp_fresh(guard, guard->arming.announced_ms)
               ? "the voters are still storing that the node is armed"
               : "too few voters have stored that the node is armed; check their state directories";
}

/* Returns why no work can start now, or null. */
static const char *
start_refusal_explain(const struct mu_guard *guard, struct mu_arena *arena)
{
    if (mu_guard_disks_is_start_refused(guard)) {
        return "the node was fenced and SBD_STARTMODE is \"clean\"; run \"muster fence disk "
               "clear\" for it";
    }
    if (guard->device.test != MU_GUARD_NO_TEST) {
        return "its watchdog is being tested";
    }
    return mu_guard_has_lease(guard)
               ? NULL
               : missing_grants_append(
                     guard, "too few nodes, witnesses or disks respond to renew its lease", arena);
}

static void
state_describe(const struct mu_guard *guard, struct mu_arena *arena, struct mu_guard_report *report)
{
    const char *problem = start_refusal_explain(guard, arena);

    report->lease_id = problem ? 0 : guard->memory.lease_id;
    if (problem) {
        report->state = MU_GUARD_NO_LEASE;
    } else if (guard->arming.phase == MU_GUARD_BOUND) {
        problem = degraded_explain(guard, arena);
        report->state = problem ? MU_GUARD_DEGRADED : MU_GUARD_ARMED;
    } else if (guard->policy.is_wanted && guard->policy.terms.voters_count > 0) {
        problem = unarmed_explain(guard, arena);
        report->state = MU_GUARD_UNARMED;
    } else if (guard->arming.phase == MU_GUARD_RELEASING) {
        problem =
            missing_grants_append(guard, "the node is being disarmed, and can still reset", arena);
        report->state = MU_GUARD_UNARMED;
    }
    report->problem = mu_arena_strdup(arena, problem ? problem : "");
}

void
mu_guard_make_report(const struct mu_guard *guard, struct mu_arena *arena,
                     struct mu_guard_report *ret_report)
{
    bool is_bound = mu_guard_is_armed(guard);
    bool is_watched = guard->device.state == MU_GUARD_OPEN && guard->device.is_running;

    *ret_report = (struct mu_guard_report){
        .order_number = guard->policy.order_number,
        .is_bound = is_bound,
        .is_holding = guard->memory.is_holding && (!is_bound || is_watched),
        .has_lapsed = guard->memory.has_lapsed,
        .has_lost_race = guard->memory.has_lapsed && guard->now_ms < guard->holder.yield_ms,
        .outage_ms = is_bound ? guard->arming.outage_ms : 0,
        .wait_ms = is_bound ? guard->arming.binding.wait_ms : 0,
        .missing = mu_guard_list_missing_grants(guard, fresh_since_ms(guard), "\n", arena),
        .timing = is_bound ? guard->device.timing : MU_GUARD_TIMING_EXACT,
        .silent_links = silent_links_list(guard, arena),
        .watchdog = "",
        .last_reset = "",
        .last_test = ""};
    state_describe(guard, arena, ret_report);
    for (uint32_t i = 0; i < guard->ops_count; i++) {
        const struct mu_guard_op *op = &guard->ops[i];

        if (op->is_ordered) {
            ret_report->proofs[ret_report->proofs_count++] = (struct mu_guard_proof){
                op->request.op_id, op->verdict, mu_arena_strdup(arena, op->reason)};
        }
    }
}
