/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Faults, and what administrators do. */

#include "base/panic.h"
#include "cts/guard/world.h"

static const uint32_t ALL = UINT32_MAX;

void
action_plan(int64_t delay_ms, struct action action)
{
    world_post(EVENT_ACTION, NULL, delay_ms, mu_arena_copy(&world.arena, &action, sizeof(action)));
}

static void
cut(struct machine *machine, const struct action *action)
{
    network_cut(1U << machine->index, action->other, action->duration_ms);
    network_cut(action->other, 1U << machine->index, action->duration_ms);
}

static void
one_way(struct machine *machine, const struct action *action)
{
    uint32_t self = 1U << machine->index;
    bool is_lease_expired = world_chance(50);

    network_cut(is_lease_expired ? action->other : self, is_lease_expired ? self : action->other,
                action->duration_ms);
}

static void
isolate(struct machine *machine, const struct action *action)
{
    network_cut(1U << machine->index, ALL, action->duration_ms);
    network_cut(ALL, 1U << machine->index, action->duration_ms);
    for (uint32_t i = 0; i < DISKS_MAX; i++) {
        trouble_start(&machine->paths[i], action->other % 2, world.now_ms + action->duration_ms);
    }
}

static void
blackout(struct machine *machine, const struct action *action)
{
    (void)machine;
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        isolate(&world.machines[i], action);
    }
}

static void
network_spoil(struct machine *machine, const struct action *action)
{
    struct network *network = &world.network;

    (void)machine;
    if (action->type == ACTION_REPLAY) {
        network_replay();
    } else {
        *(action->type == ACTION_LOSE    ? &network->lossy_ms
          : action->type == ACTION_DELAY ? &network->slow_ms
                                         : &network->forged_ms) =
            world.now_ms + action->duration_ms;
    }
}

static void
stall(struct machine *machine, const struct action *action)
{
    static const enum mu_guard_effect_type types[] = {
        MU_GUARD_EFFECT_SEND, MU_GUARD_EFFECT_STORE, MU_GUARD_EFFECT_REMEMBER,
        MU_GUARD_EFFECT_STOP, MU_GUARD_EFFECT_RESET, MU_GUARD_EFFECT_REPORT};
    enum mu_guard_effect_type type = world_chance(60)
                                         ? MU_GUARD_EFFECT_FEED
                                         : types[world_below(sizeof(types) / sizeof(types[0]))];

    if (!machine->guard || machine->stalled_ms >= world.now_ms) {
        return;
    }
    if (action->type == ACTION_STALL) {
        machine->stalled_ms = world.now_ms + action->duration_ms;
    } else {
        machine->trap = (struct trap){true, type, world_chance(40), action->duration_ms};
    }
}

static void
slow_feed(struct machine *machine, const struct action *action)
{
    machine->trap = (struct trap){true, MU_GUARD_EFFECT_FEED, false, action->duration_ms};
}

static void
crash(struct machine *machine, const struct action *action)
{
    machine_crash(machine, action->duration_ms);
}

static void
restart(struct machine *machine, const struct action *action)
{
    machine->restart_ms = action->duration_ms;
    world_post(EVENT_LEAVE, machine, 0, NULL);
}

static void
restart_daemon(struct machine *machine, const struct action *action)
{
    daemon_stop(machine);
    action_plan(action->duration_ms, (struct action){ACTION_BOOT, machine->index, 0, 0});
}

static void
power_cut(struct machine *machine, const struct action *action)
{
    machine_cut_power(machine);
    action_plan(action->duration_ms, (struct action){ACTION_BOOT, machine->index, 0, 0});
}

static void
boot(struct machine *machine, const struct action *action)
{
    (void)action;
    machine_boot(machine);
    if (machine->index < NODES_MAX) {
        daemon_start(machine);
    }
}

static void
store_spoil(struct machine *machine, const struct action *action)
{
    trouble_start(&machine->store, world_below(3), world.now_ms + action->duration_ms);
}

static void
disks_spoil(struct machine *machine, const struct action *action)
{
    bool is_for_all = world_chance(30);
    uint32_t kind = world_below(3);

    for (uint32_t i = 0; i < world.nodes_count; i++) {
        for (uint32_t k = 0; k < DISKS_MAX; k++) {
            if ((is_for_all || i == machine->index) && (action->other >> k & 1)) {
                trouble_start(&world.machines[i].paths[k], kind,
                              world.now_ms + action->duration_ms);
            }
        }
    }
}

static void
watchdog_break(struct machine *machine, const struct action *action)
{
    machine->watchdog.broken_ms = world.now_ms + action->duration_ms;
}

static void
work_set(struct machine *machine, const struct action *action)
{
    machine->wants_work = action->type == ACTION_TOGGLE_WORK && !machine->wants_work;
}

static void
arming_set(struct machine *machine, const struct action *action)
{
    machine->daemon.is_unwanted = action->type == ACTION_DISARM;
    daemon_order(machine);
    if (action->type == ACTION_DISARM) {
        action_plan(action->duration_ms, (struct action){ACTION_ARM, machine->index, 0, 0});
    }
}

static void
configure(struct machine *machine, const struct action *action)
{
    machine->daemon.config = world.config;
    if (action->type == ACTION_WRONG_KEY) {
        machine->daemon.config.key = 2;
    }
    /* Only the runs without fencing can promise that no node is being fenced. */
    machine->daemon.may_drop = !world.config.is_on && !world.is_rough;
    daemon_order(machine);
}

static void
config_change(struct config *config)
{
    uint32_t kind = config->witness != 0 && world_chance(25) ? 4 : world_below(7);

    config->is_on = kind != 0 || !config->is_on;
    if (kind == 1 || kind == 2) {
        config->outage_ms = config->outage_ms % 3000 + 1000;
    } else if (kind == 3) {
        config->key ^= 1;
    } else if (kind == 4) {
        config->witness = (config->witness + 1 + world_below(2)) % 3;
    } else if (kind == 5) {
        config->first_disk = world_below(DISKS_MAX);
        config->disks_count = world_below(MU_GUARD_DISKS_MAX + 1);
    } else if (kind == 6 && world.nodes_count > 2) {
        config->nodes_count = 2 * world.nodes_count - 1 - config->nodes_count;
    }
    if (config->nodes_count == 2 && config->disks_count == 0 && config->witness == 0) {
        config->witness = 1;
    }
}

/* Each node learns of the change at another time. */
static void
change(struct machine *machine, const struct action *action)
{
    const struct config *config = &world.config;

    config_change(&world.config);
    world_trace(NULL, "on %d, %u nodes, witness %u, key %u, %u disks from %u, outage %lld ms",
                config->is_on, config->nodes_count, config->witness, config->key,
                config->disks_count, config->first_disk, (long long)config->outage_ms);
    if (config->witness != 0) {
        machine_boot(network_witness(config));
    }
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        action_plan(
            world_between(0, i != machine->index && world_chance(50) ? action->duration_ms : 20),
            (struct action){ACTION_CONFIGURE, i, 0, 0});
    }
}

static void
fence(struct machine *machine, const struct action *action)
{
    daemon_fence(&world.machines[action->other % world.nodes_count], machine->index,
                 action->duration_ms);
}

static void
cancel(struct machine *machine, const struct action *action)
{
    (void)action;
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        if (world.machines[i].daemon.fencings[machine->index].op_id != 0) {
            world.machines[i].daemon.fencings[machine->index] = (struct fencing){0};
            daemon_order(&world.machines[i]);
        }
    }
}

static void
pause_machine(struct machine *machine, const struct action *action)
{
    machine_pause(machine, action->duration_ms);
}

/* As systemd does it: musterd first, and then the guard. */
static void
halt(struct machine *machine, const struct action *action)
{
    (void)action;
    machine->is_halting = true;
    daemon_stop(machine);
    world_post(EVENT_LEAVE, machine, world_between(2, 50), NULL);
}

static const struct {
    const char *name;
    void (*perform)(struct machine *machine, const struct action *action);
    bool is_for_nodes;
} kinds[] = {
    [ACTION_CUT] = {"cut links", cut, false},
    [ACTION_ONE_WAY] = {"cut links one way", one_way, false},
    [ACTION_ISOLATE] = {"isolate", isolate, false},
    [ACTION_BLACKOUT] = {"isolate all", blackout, false},
    [ACTION_LOSE] = {"lose datagrams", network_spoil, false},
    [ACTION_DELAY] = {"delay datagrams", network_spoil, false},
    [ACTION_FORGE] = {"forge datagrams", network_spoil, false},
    [ACTION_REPLAY] = {"replay datagrams", network_spoil, false},
    [ACTION_STALL] = {"stall the guard", stall, false},
    [ACTION_TRAP] = {"stall or crash the guard within a step", stall, false},
    [ACTION_CRASH] = {"crash the guard", crash, false},
    [ACTION_RESTART] = {"restart the guard", restart, false},
    [ACTION_RESTART_DAEMON] = {"restart musterd", restart_daemon, true},
    [ACTION_POWER_CUT] = {"cut the power", power_cut, false},
    [ACTION_STORE] = {"spoil the store", store_spoil, false},
    [ACTION_DISK] = {"spoil disks", disks_spoil, false},
    [ACTION_BREAK_WATCHDOG] = {"break the watchdog", watchdog_break, true},
    [ACTION_TOGGLE_WORK] = {"start or stop work", work_set, true},
    [ACTION_DISARM] = {"disarm", arming_set, true},
    [ACTION_WRONG_KEY] = {"use a wrong key", configure, true},
    [ACTION_CHANGE] = {"change the terms", change, false},
    [ACTION_FENCE] = {"fence", fence, true},
    [ACTION_CANCEL] = {"cancel the fencing", cancel, true},
    [ACTION_CONFIGURE] = {"apply the terms", configure, true},
    [ACTION_BOOT] = {"boot", boot, false},
    [ACTION_ARM] = {"arm", arming_set, true},
    [ACTION_PAUSE] = {"pause", pause_machine, false},
    [ACTION_SLOW_FEED] = {"block a keepalive", slow_feed, true},
    [ACTION_STOP_WORK] = {"stop work", work_set, true},
    [ACTION_HALT] = {"shut down", halt, false},
};

void
action_perform(const struct action *action)
{
    struct machine *machine = &world.machines[action->machine];

    mu_assert(action->machine < MACHINES_MAX);
    if ((action->type == ACTION_STALL || action->type == ACTION_CRASH) &&
        world.now_ms < machine->calm_ms) {
        action_plan(machine->calm_ms - world.now_ms, *action);
    } else if (action->machine < NODES_MAX || !kinds[action->type].is_for_nodes) {
        world_trace(machine, "* %s (%#x, %lld ms)", kinds[action->type].name,
                    action->other & ((1U << MACHINES_MAX) - 1), (long long)action->duration_ms);
        kinds[action->type].perform(machine, action);
    }
}

void
action_repair_all(void)
{
    struct network *network = &world.network;

    world_trace(NULL, "* repair all");
    *network = (struct network){.links_count = network->links_count};
    world.config.is_on = true;
    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        struct machine *machine = &world.machines[i];

        machine->trap.is_set = false;
        machine->store = (struct trouble){0};
        machine->watchdog.broken_ms = 0;
        for (uint32_t k = 0; k < DISKS_MAX; k++) {
            machine->paths[k] = (struct trouble){0};
        }
        if (machine->is_halting) {
            machine_cut_power(machine);
        }
        if (i < world.nodes_count || machine->booted_ms != 0) {
            boot(machine, NULL);
        }
        if (i < world.nodes_count) {
            cancel(machine, NULL);
            machine->daemon.is_unwanted = false;
            configure(machine, &(struct action){.type = ACTION_CONFIGURE});
        }
    }
}
