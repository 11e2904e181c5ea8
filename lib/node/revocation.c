/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/revocation.h"

#include "base/text.h"
#include "node/core_private.h"

/* A guard that restarts is back within this time. */
static const int64_t ABSENT_MS = 1000;
static const int64_t SILENT_MS = 3000;

bool
mu_revocation_is_left_to_sbd(const struct mu_core *core)
{
    const struct mu_core_arming *arming = &core->arming;

    return arming->site && arming->site->is_sbd_running && arming->policy.has_disk_device;
}

/* A new ring does not interrupt a revocation, but a node that is cut off blocks no lease. */
static uint32_t
requests_list(struct mu_core *core, const struct mu_fence_lease **ret_requests)
{
    if (!core->arming.policy.is_on || !core->membership.is_hot || core->phase == MU_CORE_OFFLINE ||
        core->phase == MU_CORE_ENDED || mu_revocation_is_left_to_sbd(core)) {
        return 0;
    }
    return mu_fence_lease_list_requests(&core->state, core->node_id, &core->scratch, ret_requests);
}

static bool
is_same_request(const struct mu_fence_lease *a, const struct mu_fence_lease *b)
{
    return a->id == b->id && a->target_id == b->target_id;
}

static void
requests_sync_with_state(struct mu_core *core)
{
    struct mu_core_revocations *revocations = &core->revocations;
    const struct mu_fence_lease *requests = NULL;
    uint32_t count = requests_list(core, &requests);
    bool is_known[MU_MEMBERS_COUNT_MAX] = {false};
    size_t kept = 0;

    for (size_t i = 0; i < revocations->all.count; i++) {
        for (uint32_t k = 0; k < count; k++) {
            if (is_same_request(&revocations->all.items[i].request, &requests[k])) {
                is_known[k] = true;
                revocations->all.items[kept] = revocations->all.items[i];
                revocations->all.items[kept++].request = requests[k];
                break;
            }
        }
    }
    revocations->all.count = kept;
    for (uint32_t k = 0; k < count; k++) {
        if (!is_known[k] && mu_execution_may_begin(core)) {
            *mu_vec_add(&core->boot_arena, &revocations->all) = (struct mu_core_revocation){
                .request = requests[k],
                .number = (core->incarnation << 32) + ++revocations->started_count,
                .started = core->now};
        }
    }
}

/* Returns when the revocation fails for lack of a guard, or NEVER. */
static struct mu_instant
failure_deadline(const struct mu_core *core, const struct mu_core_revocation *revocation)
{
    const struct mu_core_arming *arming = &core->arming;

    if (!arming->is_connected) {
        return mu_instant_after(revocation->started, ABSENT_MS);
    }
    return arming->asked.ms == INT64_MAX ? MU_INSTANT_NEVER
                                         : mu_instant_after(arming->asked, SILENT_MS);
}

static struct mu_guard_proof
lease_expiry_proof_find(const struct mu_core *core, const struct mu_core_revocation *revocation)
{
    const struct mu_core_arming *arming = &core->arming;
    const struct mu_guard_report *report = arming->report;

    if (*arming->policy.fault) {
        return (struct mu_guard_proof){.verdict = MU_GUARD_FAILED, .reason = arming->policy.fault};
    }
    for (uint32_t i = 0; report && i < report->proofs_count; i++) {
        if (report->proofs[i].op_id == revocation->number &&
            report->proofs[i].verdict != MU_GUARD_WAITING) {
            return report->proofs[i];
        }
    }
    if (!mu_instant_is_due(failure_deadline(core, revocation), core->now)) {
        return (struct mu_guard_proof){.verdict = MU_GUARD_WAITING};
    }
    return (struct mu_guard_proof){
        .verdict = MU_GUARD_FAILED,
        .reason = arming->is_connected
                      ? "muster-guard does not answer on the node that is to confirm the expiry"
                      : "muster-guard is not running on the node that is to confirm the expiry"};
}

static void
result_send(struct mu_core *core, struct mu_core_revocation *revocation, const char *failure)
{
    struct mu_body_result body = mu_fence_lease_make_result(&revocation->request, failure);

    body.result.wall_ms = core->wall_ms;
    body.result.exec_ms = core->now.ms - revocation->started.ms;
    revocation->is_answered = true;
    (void)mu_outbox_enqueue(core, MU_MSG_RESULT, MU_LANE_RESULT,
                            mu_body_encode(&core->scratch, mu_body_result, &body));
}

void
mu_revocation_sync_and_report(struct mu_core *core)
{
    requests_sync_with_state(core);
    for (size_t i = 0; i < core->revocations.all.count; i++) {
        struct mu_core_revocation *revocation = &core->revocations.all.items[i];
        struct mu_guard_proof proof = lease_expiry_proof_find(core, revocation);

        if (!revocation->is_answered && proof.verdict != MU_GUARD_WAITING) {
            result_send(core, revocation, proof.verdict == MU_GUARD_PROVEN ? NULL : proof.reason);
        }
    }
}

struct mu_instant
mu_revocation_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    for (size_t i = 0; i < core->revocations.all.count; i++) {
        const struct mu_core_revocation *revocation = &core->revocations.all.items[i];

        if (!revocation->is_answered) {
            deadline = mu_instant_min(deadline, failure_deadline(core, revocation));
        }
    }
    return deadline;
}

bool
mu_revocation_fill_guard_order(const struct mu_core *core, struct mu_guard_order *order)
{
    bool is_changed = false;
    uint32_t count = 0;

    for (size_t i = 0; core->phase != MU_CORE_ENDED && i < core->revocations.all.count; i++) {
        const struct mu_core_revocation *revocation = &core->revocations.all.items[i];

        if (!revocation->is_answered) {
            is_changed |= order->revocations[count].op_id != revocation->number;
            order->revocations[count++] =
                (struct mu_guard_revocation){.op_id = revocation->number,
                                             .target_id = revocation->request.target_id,
                                             .delay_ms = revocation->request.delay_ms,
                                             .least_ms = core->arming.policy.least_ms,
                                             .is_off = revocation->request.is_off};
        }
    }
    is_changed |= order->revocations_count != count;
    order->revocations_count = count;
    return is_changed;
}
