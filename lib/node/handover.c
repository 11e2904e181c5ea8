/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/handover.h"

#include "base/array.h"
#include "node/core_private.h"

/* A stalled disk must not keep a healthy node out of the cluster. */
static const int64_t PROMISE_MS = 3000;
/* An exit discards the messages that Corosync has not taken yet. */
static const int64_t DELIVERY_MS = 3000;

static bool
has_id(const uint32_t *ids, uint32_t count, uint32_t wanted)
{
    return MU_ANY(id, ids, count, *id == wanted);
}

/* Returns whether a promise with these members allows a cold start without a joiner of 'view'. */
static bool
is_exclusive(const struct mu_core *core, const struct mu_body_view *view, const uint32_t *ids,
             uint32_t count)
{
    return 2 * count == core->nodelist_count &&
           MU_ANY(member, view->members, view->members_count,
                  member->is_joiner && !has_id(ids, count, member->node_id));
}

/* Without quorum, no promise is made. One that is being written can become the last one. */
static bool
must_promise_first(const struct mu_core *core, const struct mu_body_view *view)
{
    const struct mu_core_storage *storage = &core->storage;

    return core->state.is_quorate &&
           (is_exclusive(core, view, storage->promised_ids, storage->promised_count) ||
            (storage->epoch_persist_id != 0 &&
             is_exclusive(core, view, storage->epoch_persist_ids, storage->epoch_persist_count)));
}

static void
snapshot_drop(struct mu_core_handover *handover)
{
    const size_t size_max = handover->arena.size_max;

    /* A reset would keep the memory of a large state. */
    mu_arena_done(&handover->arena);
    mu_arena_init(&handover->arena, size_max);
    handover->snapshot = (struct mu_span){0};
    handover->phase = MU_HANDOVER_IDLE;
}

void
mu_handover_begin(struct mu_core *core, const struct mu_body_view *view)
{
    struct mu_core_handover *handover = &core->handover;
    struct mu_body_snapshot snapshot = {.view = core->state.view,
                                        .sequence = core->outbox.own_sequence};

    snapshot_drop(handover);
    if (view->source_id != core->node_id ||
        !MU_ANY(member, view->members, view->members_count, member->is_joiner)) {
        return;
    }
    snapshot.state = mu_state_encode(&core->state, &core->scratch);
    handover->snapshot = mu_body_encode(&handover->arena, mu_body_snapshot, &snapshot);
    handover->phase = MU_HANDOVER_WAITING;
    handover->deadline =
        mu_instant_after(core->now, must_promise_first(core, view) ? PROMISE_MS : 0);
    mu_handover_consider(core);
}

void
mu_handover_consider(struct mu_core *core)
{
    struct mu_core_handover *handover = &core->handover;
    const bool is_overdue = mu_instant_is_due(handover->deadline, core->now);

    if (handover->phase == MU_HANDOVER_IDLE) {
        return;
    }
    /* The next view has a handover of its own. */
    if (core->phase != MU_CORE_ACTIVE || !core->membership.is_decided ||
        (handover->phase == MU_HANDOVER_SENT && is_overdue)) {
        snapshot_drop(handover);
    } else if (handover->phase == MU_HANDOVER_WAITING &&
               (is_overdue || core->storage.promised_epoch >= core->state.epoch)) {
        (void)mu_outbox_send(core, MU_MSG_SNAPSHOT, MU_LANE_BULK, handover->snapshot);
        snapshot_drop(handover);
        handover->phase = MU_HANDOVER_SENT;
        handover->deadline = mu_instant_after(core->now, DELIVERY_MS);
    }
}

void
mu_handover_on_delivery(struct mu_core *core, uint32_t sender_id)
{
    if (sender_id == core->node_id && core->handover.phase == MU_HANDOVER_SENT) {
        core->handover.phase = MU_HANDOVER_IDLE;
    }
}

void
mu_handover_allow_leave(struct mu_core *core)
{
    core->handover.may_leave = true;
}

bool
mu_handover_is_leave_due(const struct mu_core *core)
{
    return core->handover.may_leave && core->handover.phase == MU_HANDOVER_IDLE &&
           core->phase != MU_CORE_ENDED;
}

struct mu_instant
mu_handover_deadline(const struct mu_core *core)
{
    return core->handover.phase != MU_HANDOVER_IDLE ? core->handover.deadline : MU_INSTANT_NEVER;
}
