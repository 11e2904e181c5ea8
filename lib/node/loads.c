/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/loads.h"

#include "load/report.h"
#include "node/core_private.h"
#include "replica/load_targets.h"
#include "replica/safety.h"

static const size_t ARENA_SIZE_MAX = (size_t)1 << 30;
/* Far more than a report of a thousand resources needs. */
static const size_t REPORT_SIZE_MAX = (size_t)1 << 20;

void
mu_loads_done(struct mu_core *core)
{
    for (uint32_t i = 0; i < core->loads.slots_count; i++) {
        mu_arena_done(&core->loads.slots[i].arena);
    }
    mu_arena_done(&core->loads.own.arena);
}

static bool
is_report_fresh(const struct mu_core *core, const struct mu_core_load *slot, struct mu_instant now)
{
    for (uint32_t i = 0; i < core->state.members_count; i++) {
        if (core->state.members[i].incarnation == slot->incarnation) {
            return now.ms - slot->arrived.ms < MU_LOAD_STALE_MS;
        }
    }
    return false;
}

/* Returns the slot of 'node_id', else a new one, else the one with the oldest report. */
static struct mu_core_load *
slot_choose(struct mu_core *core, uint32_t node_id)
{
    struct mu_core_loads *loads = &core->loads;
    struct mu_core_load *oldest = &loads->slots[0];

    for (uint32_t i = 0; i < loads->slots_count; i++) {
        if (loads->slots[i].load.node_id == node_id) {
            return &loads->slots[i];
        }
        if (loads->slots[i].arrived.ms < oldest->arrived.ms) {
            oldest = &loads->slots[i];
        }
    }
    return loads->slots_count < MU_MEMBERS_COUNT_MAX ? &loads->slots[loads->slots_count++] : oldest;
}

/* A body that cannot be decoded leaves the slot free. */
static void
slot_store_report(struct mu_core *core, struct mu_core_load *slot, uint32_t node_id,
                  struct mu_span body)
{
    if (slot->arena.size_max == 0) {
        mu_arena_init(&slot->arena, ARENA_SIZE_MAX);
    }
    mu_arena_reset(&slot->arena);
    slot->arrived = core->now;
    if (body.size <= REPORT_SIZE_MAX && mu_load_decode(body, &slot->arena, &slot->load)) {
        slot->load.node_id = node_id;
    } else {
        slot->load = mu_load_make_unknown();
    }
}

void
mu_loads_receive(struct mu_core *core, uint32_t node_id, uint64_t incarnation, struct mu_span body)
{
    struct mu_core_load *slot = slot_choose(core, node_id);

    slot_store_report(core, slot, node_id, body);
    slot->incarnation = incarnation;
    core->loads.serial++;
}

uint64_t
mu_loads_members_checksum(const struct mu_state *state)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < state->members_count; i++) {
        sum += state->members[i].incarnation;
    }
    return sum;
}

static bool
may_send(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && core->membership.has_ring &&
           core->membership.is_decided && core->loads.own.load.node_id != 0;
}

static void
local_load_send(struct mu_core *core)
{
    struct mu_core_loads *loads = &core->loads;
    struct mu_load load =
        mu_load_advance_age(&loads->own.load, core->now.ms - loads->own.arrived.ms);

    (void)mu_outbox_send(core, MU_MSG_LOAD, MU_LANE_BULK, mu_load_encode(&load, &core->scratch));
    loads->sent_members = mu_loads_members_checksum(&core->state);
    loads->is_unsent = false;
}

void
mu_loads_on_local_sample(struct mu_core *core, const struct mu_load *load)
{
    slot_store_report(core, &core->loads.own, core->node_id, mu_load_encode(load, &core->scratch));
    core->loads.is_unsent = true;
}

void
mu_loads_send_if_due(struct mu_core *core)
{
    struct mu_core_loads *loads = &core->loads;

    if (!may_send(core) || core->now.ms - loads->own.arrived.ms >= MU_LOAD_STALE_MS) {
        loads->sent_members = 0;
        return;
    }
    /* A node that has just joined has missed the last report. Otherwise a report waits for the
     * next TICK: every message makes an idle token circle for some time, which costs all nodes
     * more than the measuring does. */
    if (loads->sent_members != mu_loads_members_checksum(&core->state) ||
        (loads->is_unsent && core->lease.renewed.ms == core->now.ms)) {
        local_load_send(core);
    }
}

/* Returns the fresh report of 'node' and when it arrived; or null. */
static const struct mu_load *
fresh_report_find(const struct mu_core *core, const struct mu_state_node *node,
                  struct mu_instant now, struct mu_instant *ret_arrived)
{
    if (node->is_remote) {
        const struct mu_core_remote_load *slot = mu_remote_loads_find_fresh_at(core, node->id, now);

        *ret_arrived = slot ? slot->arrived : now;
        return slot ? &slot->load : NULL;
    }
    for (uint32_t i = 0; node->id != 0 && i < core->loads.slots_count; i++) {
        const struct mu_core_load *slot = &core->loads.slots[i];

        if (slot->load.node_id == node->id && is_report_fresh(core, slot, now)) {
            *ret_arrived = slot->arrived;
            return &slot->load;
        }
    }
    return NULL;
}

struct mu_loads
mu_core_loads(const struct mu_core *core, struct mu_arena *arena, struct mu_instant now)
{
    struct mu_load *items = mu_arena_new(arena, struct mu_load, core->state.nodes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; core->phase == MU_CORE_ACTIVE && i < core->state.nodes_count; i++) {
        const struct mu_state_node *node = &core->state.nodes[i];
        struct mu_instant arrived = now;
        const struct mu_load *load = fresh_report_find(core, node, now, &arrived);

        if (load) {
            items[count] = mu_load_advance_age(load, now.ms - arrived.ms);
            items[count++].node = node->name;
        }
    }
    return (struct mu_loads){.items = items, .count = count, .is_sorted = true};
}

struct mu_load_context
mu_core_get_load_context(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return (struct mu_load_context){.policy = mu_core_get_load_policy(core),
                                    .reporters_count = state->members_count,
                                    .has_jobs = mu_safety_has_runs(state, core->node_id),
                                    .has_targets = core->phase == MU_CORE_ACTIVE,
                                    .targets_sum = mu_load_targets_checksum(state, core->node_id)};
}

struct mu_load_policy
mu_core_get_load_policy(const struct mu_core *core)
{
    static const struct mu_config defaults;
    const struct mu_config *config = core->state.config ? core->state.config : &defaults;
    struct mu_config_options options;

    mu_config_options_at(config, core->wall_ms, &options, NULL);
    return (struct mu_load_policy){.threshold = options.balance_threshold,
                                   .hold_ms = options.balance_hold_ms};
}
