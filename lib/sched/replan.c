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
    FREEZE_TRIALS_MAX = 8,    /* A freeze changes the loads, and so can displace other resources. */
    /* What all stepwise forecasts may cost, in instances times nodes. */
    STEPS_BUDGET = 2000000,
    STEP_COST_MIN = 1000,
    INSTANCE_COST = 100, /* An instance itself costs as much as its scores for so many nodes. */
};

struct request {
    struct mu_arena *arena;
    unsigned flags;
    const struct mu_sched_annotator *annotator;
    struct mu_restraints restraints;
    bool is_precaution; /* Only interrupted plans need the restraints. */
    int64_t *budget;
};

typedef const struct mu_plan *planner(struct request *request, const struct mu_snapshot *snapshot);

/* Returns the placement for 'snapshot' with the best links. */
static struct mu_sched *
placement_find(const struct request *request, const struct mu_snapshot *snapshot)
{
    struct mu_arena *arena = request->arena;
    struct mu_link_limits *limits =
        request->flags & MU_SCHED_STATE ? NULL : mu_location_link_new(arena, snapshot);
    struct mu_sched *unlimited = NULL;

    for (unsigned trial = 1; trial <= LINK_PLACEMENTS_MAX; trial++) {
        struct mu_sched *sched = mu_bare_read(arena, snapshot, request->flags, request->annotator);

        mu_converge_restrain(sched, &request->restraints);
        mu_bare_place(sched, limits);
        mu_converge_relax_orderings(sched, &request->restraints);
        if (!mu_location_link_revise(sched, limits, trial < LINK_TRIALS_MAX)) {
            return sched;
        }
        unlimited = unlimited ? unlimited : sched;
    }
    return unlimited;
}

static const struct mu_plan *
plan_make(struct request *request, const struct mu_snapshot *snapshot)
{
    struct mu_sched *sched = placement_find(request, snapshot);

    if (!(request->flags & (MU_SCHED_AHEAD | MU_SCHED_BARE | MU_SCHED_STATE))) {
        const struct request trial = {.arena = request->arena, .restraints = request->restraints};
        const struct mu_ban_expiry expiry = mu_ban_expiry_find(sched);

        if (expiry.trial) {
            mu_ban_expiry_apply(sched, &expiry, placement_find(&trial, expiry.trial));
        }
    }
    return mu_bare_plan(sched);
}

struct verdict {
    const bool *is_restless; /* Null if the plans converge. */
    bool is_futile;
};

/* Follows 'plan' with the plans of 'next'. */
static struct verdict
forecast_run(const struct request *request, const struct mu_snapshot *snapshot,
             const struct mu_plan *plan, planner *next, bool is_stepwise)
{
    const int64_t cost =
        STEP_COST_MIN + (int64_t)plan->before_count * (INSTANCE_COST + plan->nodes_count);
    struct mu_converge_forecast forecast = {.is_stepwise = is_stepwise};
    struct verdict verdict = {0};
    struct mu_arena scratch;

    mu_arena_init(&scratch, SIZE_MAX);
    for (;;) {
        struct request trial = {&scratch, MU_SCHED_AHEAD,
                                .restraints.is_postponed = request->restraints.is_postponed,
                                .budget = request->budget};
        struct mu_snapshot *later;

        forecast.plans[forecast.count++] = plan;
        *request->budget -= cost;
        if (mu_converge_is_complete(&forecast) || (is_stepwise && *request->budget < 0)) {
            break;
        }
        snapshot = later = mu_inject_plan(&scratch, snapshot,
                                          is_stepwise ? mu_inject_find_step(&scratch, plan) : plan);
        later->now_ms++; /* Only their times order the results of two nodes. */
        plan = next(&trial, snapshot);
    }
    verdict.is_restless = mu_converge_find_restless(request->arena, snapshot->config, &forecast);
    verdict.is_futile =
        verdict.is_restless && mu_converge_is_futile(&forecast, verdict.is_restless);
    mu_arena_done(&scratch);
    return verdict;
}

/* Plans with stickiness for whatever would otherwise be restless, and notes that in 'request'. */
static const struct mu_plan *
sticky_plan_make(struct request *request, const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan = plan_make(request, snapshot);
    const bool *is_restless;

    if (!mu_converge_is_disruptive(request->arena, snapshot->config, plan)) {
        return plan;
    }
    is_restless = forecast_run(request, snapshot, plan, plan_make, false).is_restless;
    if (!is_restless) {
        request->is_precaution = true;
        is_restless = forecast_run(request, snapshot, plan, plan_make, true).is_restless;
    }
    if (!is_restless) {
        return plan;
    }
    request->restraints.is_sticky =
        mu_converge_mark_services(request->arena, snapshot->config, is_restless);
    request->restraints.is_in_loop = plan->is_in_loop;
    return plan_make(request, snapshot);
}

/* Freezes what stays restless despite stickiness. A precaution that causes a cycle is dropped. */
static const struct mu_plan *
stable_plan_make(struct request *request, const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan = sticky_plan_make(request, snapshot);
    const struct mu_plan *frozen;
    bool *is_frozen;
    unsigned trials = 0;
    struct verdict verdict = {0};

    if (request->restraints.is_sticky) {
        verdict = forecast_run(request, snapshot, plan, sticky_plan_make, false);
    }
    if (verdict.is_restless && request->is_precaution) {
        request->restraints =
            (struct mu_restraints){.is_postponed = request->restraints.is_postponed};
        return plan_make(request, snapshot);
    }
    if (!verdict.is_futile) {
        return plan;
    }
    request->restraints.is_frozen = is_frozen = mu_arena_copy(
        request->arena, verdict.is_restless, snapshot->config->resources_count * sizeof(bool));
    do {
        frozen = plan_make(request, snapshot);
    } while (++trials < FREEZE_TRIALS_MAX && mu_converge_extend_freeze(plan, frozen, is_frozen));
    if (mu_converge_keeps_other_work(request->arena, plan, frozen, verdict.is_restless)) {
        return frozen;
    }
    request->restraints.is_frozen = NULL;
    return plan;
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
              const struct mu_sched_annotator *annotator, const bool *is_postponed)
{
    int64_t budget = STEPS_BUDGET;
    struct request request = {arena, flags, annotator, .restraints.is_postponed = is_postponed,
                              .budget = &budget};

    return flags & (MU_SCHED_BARE | MU_SCHED_STATE)
               ? plan_make(&request, snapshot)
               : switchovers_apply(&request, snapshot, stable_plan_make(&request, snapshot));
}
