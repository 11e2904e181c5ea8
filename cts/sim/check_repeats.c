/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nothing is done again and again: without anything new having happened there is
 * an end to every operation and to planning. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "cts/sim/sim.h"
#include "replica/safety.h"
#include "replica/state.h"

enum {
    OPS_MAX = 12,      /* Of one kind, on one node, for one resource. */
    NOTIFIES_MAX = 60, /* A clone is told of each of its instances. */
    PLANS_MAX = 150,
    PLANS_PER_RETRY = 3, /* They clear the failure, probe, and follow the result. */
};

void
mu_check_repeats_note_change(struct mu_sim *sim)
{
    sim->checks.news_count++;
}

void
mu_check_repeats_op(struct mu_sim *sim, uint32_t node, const char *resource, const char *op_name,
                    const char *target)
{
    char key[128];
    struct mu_digest digest;
    struct mu_check_repeat *slot;
    uint32_t most = strcmp(op_name, "notify") == 0 ? NOTIFIES_MAX : OPS_MAX;

    (void)snprintf(key, sizeof(key), "%" PRIu32 "/%s/%s/%s", node, resource, op_name, target);
    digest = mu_digest_of(key, strlen(key));
    slot = &sim->checks.repeats[digest.low % MU_CHECK_REPEATS];
    if (slot->key != digest.low || slot->news != sim->checks.news_count) {
        *slot = (struct mu_check_repeat){digest.low, sim->checks.news_count, 0, 0};
    }
    /* With a back-off, a missing agent is probed for as long as its service is down. */
    if (!mu_sim_has(&sim->options, MU_SIM_BACKOFF) || strcmp(op_name, "monitor") != 0 ||
        sim->world.now_us - slot->last_us < MU_SIM_BACKOFF_S * INT64_C(1000000)) {
        slot->count++;
    } else if (slot->last_us != 0) {
        sim->checks.plans.retries_count++;
    }
    slot->last_us = sim->world.now_us;
    if (slot->count > most) {
        mu_sim_fail(sim,
                    "L1: n%" PRIu32 " begins to %s %s%s%s for the %" PRIu32
                    "th time since anything happened",
                    node, op_name, resource, *target ? " of " : "", target, slot->count);
    }
}

/* Whether nothing is left that would end by itself, and nothing waits for a person. */
static bool
is_all_known(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        enum mu_node_state node = state->nodes[i].state;

        if (node != MU_NODE_STATE_ACTIVE && node != MU_NODE_STATE_LEAVING &&
            node != MU_NODE_STATE_DOWN) {
            return false;
        }
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        if (state->actions[i].run == MU_RUN_RUNNING) {
            return false;
        }
    }
    return state->is_quorate && state->pending_ops_count == 0 && state->config &&
           state->config->options.fencing_enabled && !state->config->options.maintenance_mode;
}

/* The second plan for one state that begins nothing, because the kernel refuses it, will
 * come again and again: the two read the same records differently. */
static void
stalemate_check(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    if (sim->configs.versions_count == 0 || !is_all_known(state)) {
        return; /* Scripts show it, where that is what they are about. */
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];
        struct mu_errbuf why;

        if (!mu_safety_holds_back(state, action, &why)) {
            continue;
        }
        if (sim->checks.plans.held_version == state->version) {
            mu_sim_fail(sim, "L3: n%" PRIu32 " holds back %s %s for good: %s", node,
                        mu_plan_task_name(action->task), action->op.resource, why.text);
        }
        sim->checks.plans.held_version = state->version;
        return;
    }
}

void
mu_check_repeats_plan(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    struct mu_check_plans *plans = &sim->checks.plans;

    /* Another epoch may be that of another state, which counts again; who wakes
     * up sees in a moment what the others have taken long for. */
    if (plans->epoch != state->epoch) {
        *plans = (struct mu_check_plans){
            .epoch = state->epoch, .newest = state->plan_number, .since = state->plan_number};
    }
    if (state->plan_number <= plans->newest) {
        return;
    }
    plans->newest = state->plan_number;
    stalemate_check(sim, node, state);
    if (plans->news != sim->checks.news_count) {
        plans->news = sim->checks.news_count;
        plans->since = state->plan_number;
        plans->retries_count = 0;
    }
    /* After a refresh, each probe that finds a service on a remote node causes a plan. */
    if (state->plan_number - plans->since >
        PLANS_MAX + sim->remotes.services_count + PLANS_PER_RETRY * plans->retries_count) {
        mu_sim_fail(sim, "L1: n%" PRIu32 " has seen %" PRIu64 " plans since anything happened",
                    node, state->plan_number - plans->since);
    }
}
