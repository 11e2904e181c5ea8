/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/handover.h"

#include "base/array.h"
#include "node/core_private.h"

/* A stalled disk must not keep a healthy node out of the cluster. */
static const int64_t PROMISE_MS = 3000;

/* Returns whether the promise on disk allows a cold start without a joiner of 'view'. */
static bool
is_promise_exclusive(const struct mu_core *core, const struct mu_body_view *view)
{
    const struct mu_core_storage *storage = &core->storage;

    return 2 * storage->promised_count == core->nodelist_count &&
           MU_ANY(member, view->members, view->members_count,
                  member->is_joiner && !MU_ANY(id, storage->promised_ids, storage->promised_count,
                                               *id == member->node_id));
}

static void
snapshot_drop(struct mu_core_handover *handover)
{
    const size_t size_max = handover->arena.size_max;

    /* A reset would keep the memory of a large state. */
    mu_arena_done(&handover->arena);
    mu_arena_init(&handover->arena, size_max);
    handover->snapshot = (struct mu_span){0};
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
    /* Without quorum, no promise is made. */
    handover->deadline = mu_instant_after(
        core->now, core->state.is_quorate && is_promise_exclusive(core, view) ? PROMISE_MS : 0);
    mu_handover_consider(core);
}

void
mu_handover_consider(struct mu_core *core)
{
    struct mu_core_handover *handover = &core->handover;

    if (handover->snapshot.size == 0) {
        return;
    }
    if (core->phase != MU_CORE_ACTIVE || !core->membership.is_decided) {
        snapshot_drop(handover); /* The next view has a handover of its own. */
    } else if (core->storage.promised_epoch >= core->state.epoch ||
               mu_instant_is_due(handover->deadline, core->now)) {
        (void)mu_outbox_send(core, MU_MSG_SNAPSHOT, MU_LANE_BULK, handover->snapshot);
        snapshot_drop(handover);
    }
}

struct mu_instant
mu_handover_deadline(const struct mu_core *core)
{
    return core->handover.snapshot.size > 0 ? core->handover.deadline : MU_INSTANT_NEVER;
}
