/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/replan.h"

#include "sched/ban_expiry.h"
#include "sched/bare.h"
#include "sched/converge.h"
#include "sched/inject_plan.h"
#include "sched/location_link.h"
#include "sched/switchover.h"

enum {
    LINK_TRIALS_MAX = 8,      /* Then a service that still does not fit gets no limit. */
    LINK_PLACEMENTS_MAX = 16, /* Each such service can displace another. Then none gets a limit. */
};

struct request {
    struct mu_arena *arena;
    unsigned flags;
    const struct mu_sched_annotator *annotator;
};

/* Returns the placement for 'snapshot' with the best links. */
static struct mu_sched *
placement_find(const struct request *request, const struct mu_snapshot *snapshot)
{
    struct mu_arena *arena = request->arena;
    struct mu_link_limits *limits =
        request->flags & MU_SCHED_STATE ? NULL : mu_location_link_new(arena, snapshot);
    struct mu_sched *unlimited = NULL;

    for (unsigned trial = 1; trial <= LINK_PLACEMENTS_MAX; trial++) {
        struct mu_sched *sched =
            mu_bare_place(arena, snapshot, request->flags, request->annotator, limits);

        if (!mu_location_link_revise(sched, limits, trial < LINK_TRIALS_MAX)) {
            return sched;
        }
        unlimited = unlimited ? unlimited : sched;
    }
    return unlimited;
}

static void
bans_expire(struct mu_sched *sched)
{
    const struct request forecast = {.arena = sched->arena};
    const struct mu_ban_expiry expiry = mu_ban_expiry_find(sched);

    if (expiry.trial) {
        mu_ban_expiry_apply(sched, &expiry, placement_find(&forecast, expiry.trial));
    }
}

static const struct mu_plan *
convergence_check(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                  const struct mu_plan *plan)
{
    const struct request forecast = {.arena = arena};
    const struct mu_plan *plans[MU_CONVERGE_ROUNDS] = {plan};
    const struct mu_snapshot *next = snapshot;

    for (unsigned i = 1; i < MU_CONVERGE_ROUNDS && !mu_plan_is_empty(plans[i - 1]); i++) {
        next = mu_inject_plan(arena, next, plans[i - 1]);
        plans[i] = mu_bare_plan(placement_find(&forecast, next));
    }
    return mu_converge_plan(arena, snapshot, plans);
}

static const struct mu_plan *
switchovers_apply(const struct request *request, const struct mu_snapshot *snapshot,
                  const struct mu_plan *plan)
{
    const struct mu_switchover_bans bans = mu_switchover_find_bans(request->arena, snapshot, plan);

    if (bans.all == snapshot) {
        return plan;
    }
    plan = mu_bare_plan(placement_find(request, bans.all));
    return mu_switchover_keeps_promotions(&bans, plan)
               ? plan
               : mu_bare_plan(placement_find(request, bans.stopping));
}

const struct mu_plan *
mu_replan_run(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags,
              const struct mu_sched_annotator *annotator)
{
    const struct request request = {arena, flags, annotator};
    struct mu_sched *sched = placement_find(&request, snapshot);
    const struct mu_plan *plan;

    if (flags & (MU_SCHED_BARE | MU_SCHED_STATE)) {
        return mu_bare_plan(sched);
    }
    if (!(flags & MU_SCHED_AHEAD)) {
        bans_expire(sched);
    }
    plan = mu_bare_plan(sched);
    if ((flags & MU_SCHED_IDLE) && mu_converge_find_disrupted(plan)) {
        plan = convergence_check(arena, snapshot, plan);
    }
    return switchovers_apply(&request, snapshot, plan);
}
