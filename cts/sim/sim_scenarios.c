/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_scenarios.h"

#include "cts/sim/sim.h"

enum who { /* Roles; somebody may not be there. */
           NOBODY,
           A, /* Has something promoted, if anybody has. */
           B,
           C,
           D,
           E,
           ALL = 100,
           OTHERS, /* All but A. */
};

struct part {
    enum mu_sim_fault_kind kind;
    enum who who;
    uint32_t chance;           /* Per thousand. */
    int32_t from_ms, to_ms;    /* When it begins. */
    int32_t least_ms, most_ms; /* How long it lasts. */
};

enum { PARTS_MAX = 12 };

static const struct part scenes[][PARTS_MAX] = {
    /* A daemon dies again before its first probe has ended. */
    {
        {MU_SIM_FAULT_SLOW_PROBE, ALL, 600, 0, 100, 8000, 20000},
        {MU_SIM_FAULT_KILL_AGAIN, A, 1000, 200, 4000, 1000, 1000},
        {MU_SIM_FAULT_KILL_AGAIN, B, 200, 200, 9000, 1000, 1000},
        {MU_SIM_FAULT_POWER, B, 200, 4000, 12000, 1000, 9000},
        {MU_SIM_FAULT_CHANGE, C, 300, 1000, 9000, 0, 0},
    },
    /* A change that too few can store, while others are away. */
    {
        {MU_SIM_FAULT_POWER, A, 1000, 0, 500, 7000, 25000},
        {MU_SIM_FAULT_DISK_FULL, B, 1000, 0, 3000, 8000, 30000},
        {MU_SIM_FAULT_POWER, D, 700, 0, 3000, 7000, 30000},
        {MU_SIM_FAULT_DISK_FULL, E, 700, 0, 3000, 7000, 30000},
        {MU_SIM_FAULT_CHANGE, C, 1000, 3500, 6000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, B, 300, 3500, 9000, 0, 0},
        {MU_SIM_FAULT_CHANGE, C, 500, 6000, 20000, 0, 0},
        {MU_SIM_FAULT_POWER, C, 300, 12000, 30000, 1000, 9000},
    },
    /* One node alone stores a change, then all lose power; it comes back last,
     * and rings change. */
    {
        {MU_SIM_FAULT_FREEZE, OTHERS, 1000, 0, 0, 2500, 2500},
        {MU_SIM_FAULT_CHANGE, A, 1000, 50, 300, 0, 0},
        {MU_SIM_FAULT_POWER, OTHERS, 1000, 400, 1500, 300, 5000},
        {MU_SIM_FAULT_POWER, A, 1000, 400, 1500, 4000, 15000},
        {MU_SIM_FAULT_FREEZE, A, 700, 20000, 22000, 1000, 4000},
        {MU_SIM_FAULT_CHANGE, B, 700, 22000, 23000, 0, 0},
        {MU_SIM_FAULT_POWER, ALL, 600, 23000, 25000, 300, 12000},
        {MU_SIM_FAULT_POWER, C, 600, 19000, 40000, 300, 4000},
    },
    /* All lose power around a change; some come back much later. */
    {
        {MU_SIM_FAULT_CHANGE, A, 800, 0, 500, 0, 0},
        {MU_SIM_FAULT_POWER, ALL, 1000, 0, 600, 300, 25000},
        {MU_SIM_FAULT_CHANGE, B, 800, 5000, 20000, 0, 0},
        {MU_SIM_FAULT_CHANGE, C, 500, 5000, 25000, 0, 0},
        {MU_SIM_FAULT_POWER, ALL, 700, 20000, 27000, 300, 15000},
    },
    /* Who is being fenced, slowly, starts its daemon again. */
    {
        {MU_SIM_FAULT_SHUTDOWN, B, 700, 0, 0, 500, 5000},
        {MU_SIM_FAULT_SLOW_FENCE, ALL, 700, 5000, 8000, 10000, 30000},
        {MU_SIM_FAULT_HUNG_FENCE, ALL, 300, 5000, 8000, 10000, 30000},
        {MU_SIM_FAULT_FREEZE, A, 700, 9000, 9500, 5000, 12000},
        {MU_SIM_FAULT_ISOLATE, B, 1000, 9000, 9500, 3000, 8000},
        {MU_SIM_FAULT_KILL_NOW, A, 1000, 10000, 22000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, B, 300, 12000, 25000, 0, 0},
        {MU_SIM_FAULT_KILL_AGAIN, A, 300, 12000, 25000, 0, 0},
    },
    /* Disks answer late, or not, while views change. */
    {
        {MU_SIM_FAULT_DISK_SLOW, B, 1000, 0, 1000, 5000, 20000},
        {MU_SIM_FAULT_DISK_SLOW, C, 500, 0, 1000, 5000, 20000},
        {MU_SIM_FAULT_DISK_FULL, A, 500, 0, 4000, 3000, 20000},
        {MU_SIM_FAULT_CHANGE, A, 1000, 1000, 3000, 0, 0},
        {MU_SIM_FAULT_ISOLATE, B, 500, 1000, 8000, 1000, 8000},
        {MU_SIM_FAULT_KILL_NOW, A, 400, 1000, 8000, 0, 0},
        {MU_SIM_FAULT_COROSYNC, C, 300, 1000, 8000, 0, 0},
        {MU_SIM_FAULT_CHANGE, B, 800, 3000, 12000, 0, 0},
        {MU_SIM_FAULT_POWER, ALL, 300, 8000, 20000, 300, 20000},
    },
    /* Notifications take long while instances come and go. */
    {
        {MU_SIM_FAULT_SLOW_NOTIFY, ALL, 1000, 0, 0, 8000, 20000},
        {MU_SIM_FAULT_RESOURCE, A, 800, 500, 4000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, B, 600, 500, 9000, 0, 0},
        {MU_SIM_FAULT_POWER, C, 500, 500, 9000, 1000, 9000},
        {MU_SIM_FAULT_CHANGE, A, 800, 1000, 9000, 0, 0},
        {MU_SIM_FAULT_SHUTDOWN, B, 400, 9000, 15000, 500, 5000},
    },
    /* A daemon wakes up after the others have gone on. */
    {
        {MU_SIM_FAULT_FREEZE, A, 1000, 0, 500, 6000, 30000},
        {MU_SIM_FAULT_SLOW_FENCE, ALL, 500, 0, 0, 10000, 30000},
        {MU_SIM_FAULT_CHANGE, B, 800, 2000, 15000, 0, 0},
        {MU_SIM_FAULT_FREEZE, B, 300, 3000, 15000, 3000, 15000},
        {MU_SIM_FAULT_KILL_NOW, C, 300, 3000, 15000, 0, 0},
        {MU_SIM_FAULT_CHANGE, C, 500, 12000, 30000, 0, 0},
    },
    /* Operators move things about while daemons die. */
    {
        {MU_SIM_FAULT_CHANGE, A, 1000, 0, 1000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, A, 500, 200, 3000, 0, 0},
        {MU_SIM_FAULT_CHANGE, B, 1000, 2000, 6000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, B, 500, 2000, 8000, 0, 0},
        {MU_SIM_FAULT_POWER, C, 400, 2000, 12000, 500, 9000},
        {MU_SIM_FAULT_CHANGE, C, 1000, 7000, 12000, 0, 0},
        {MU_SIM_FAULT_FREEZE, A, 400, 7000, 14000, 1000, 9000},
        {MU_SIM_FAULT_CHANGE, A, 1000, 12000, 18000, 0, 0},
    },
    /* Who was cut off gets quorum back while the others' daemons are away. */
    {
        {MU_SIM_FAULT_HUNG_FENCE, ALL, 900, 0, 0, 20000, 40000},
        {MU_SIM_FAULT_ISOLATE, A, 1000, 100, 500, 5000, 9000},
        {MU_SIM_FAULT_CHANGE, B, 1000, 1500, 4500, 0, 0},
        {MU_SIM_FAULT_CHANGE, C, 500, 1500, 4500, 0, 0},
        {MU_SIM_FAULT_POWER, C, 800, 4500, 7000, 5000, 25000},
        {MU_SIM_FAULT_POWER, D, 500, 4500, 7000, 5000, 25000},
        {MU_SIM_FAULT_KILL_NOW, B, 600, 4800, 9500, 0, 0},
        {MU_SIM_FAULT_KILL_AGAIN, B, 400, 4800, 9500, 1000, 1000},
        {MU_SIM_FAULT_COROSYNC, B, 400, 4800, 9000, 200, 3000},
        {MU_SIM_FAULT_CHANGE, A, 600, 9000, 16000, 0, 0},
        {MU_SIM_FAULT_ISOLATE, A, 300, 10000, 14000, 300, 3000},
    },
    /* The promoted role has to move, and that goes wrong. */
    {
        {MU_SIM_FAULT_ROLE, A, 1000, 0, 500, 3000, 20000},
        {MU_SIM_FAULT_ROLE, B, 700, 0, 5000, 3000, 20000},
        {MU_SIM_FAULT_SHUTDOWN, A, 500, 500, 3000, 3000, 15000},
        {MU_SIM_FAULT_RESOURCE, A, 500, 500, 4000, 0, 0},
        {MU_SIM_FAULT_POWER, A, 400, 500, 9000, 1000, 9000},
        {MU_SIM_FAULT_KILL_NOW, B, 500, 1000, 12000, 0, 0},
        {MU_SIM_FAULT_KILL_AGAIN, C, 300, 1000, 12000, 0, 0},
        {MU_SIM_FAULT_CHANGE, C, 600, 1000, 15000, 0, 0},
    },
    /* Live migrations go wrong while a node is emptied, and when it is back. */
    {
        {MU_SIM_FAULT_MIGRATION, A, 1000, 0, 500, 3000, 25000},
        {MU_SIM_FAULT_MIGRATION, B, 500, 0, 5000, 3000, 20000},
        {MU_SIM_FAULT_SHUTDOWN, A, 900, 500, 3000, 3000, 15000},
        {MU_SIM_FAULT_KILL_NOW, A, 300, 1000, 12000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, B, 400, 1000, 12000, 0, 0},
        {MU_SIM_FAULT_POWER, B, 300, 1000, 15000, 1000, 9000},
        {MU_SIM_FAULT_CHANGE, C, 600, 1000, 15000, 0, 0},
    },
    /* Who is back while its fencing hangs starts its daemon again. */
    {
        {MU_SIM_FAULT_HUNG_FENCE, ALL, 1000, 0, 0, 20000, 40000},
        {MU_SIM_FAULT_FREEZE, A, 700, 100, 200, 9000, 12000},
        {MU_SIM_FAULT_ISOLATE, A, 1000, 200, 500, 4000, 5000},
        {MU_SIM_FAULT_KILL_NOW, A, 1000, 7000, 11000, 0, 0},
        {MU_SIM_FAULT_CHANGE, B, 500, 5000, 20000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, B, 200, 12000, 25000, 0, 0},
    },
    /* A daemon hangs, perhaps the coordinator, while others leave the group and are back. */
    {
        {MU_SIM_FAULT_FREEZE, A, 1000, 0, 500, 3000, 30000},
        {MU_SIM_FAULT_RECONNECT, B, 800, 0, 6000, 0, 0},
        {MU_SIM_FAULT_RECONNECT, C, 400, 0, 6000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, C, 400, 0, 9000, 0, 0},
        {MU_SIM_FAULT_CHANGE, D, 500, 0, 15000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, A, 500, 4000, 15000, 0, 0},
        {MU_SIM_FAULT_RECONNECT, ALL, 200, 8000, 25000, 0, 0},
    },
    /* Who is being fenced, slowly, has booted by itself, and is soon needed. */
    {
        {MU_SIM_FAULT_SLOW_FENCE, ALL, 1000, 0, 0, 10000, 30000},
        {MU_SIM_FAULT_POWER, A, 1000, 100, 500, 1000, 7000},
        {MU_SIM_FAULT_POWER, B, 400, 5000, 14000, 1000, 15000},
        {MU_SIM_FAULT_KILL_NOW, OTHERS, 300, 5000, 14000, 0, 0},
        {MU_SIM_FAULT_KILL_NOW, A, 300, 5000, 14000, 0, 0},
        {MU_SIM_FAULT_SHUTDOWN, A, 300, 5000, 14000, 500, 5000},
        {MU_SIM_FAULT_CHANGE, C, 600, 3000, 15000, 0, 0},
    },
};

uint32_t
mu_sim_scenarios_count(void)
{
    return sizeof(scenes) / sizeof(scenes[0]);
}

static bool
has_promoted(const struct mu_sim *sim, uint32_t node)
{
    for (uint32_t i = 0; i < sim->agents.names_count; i++) {
        if (sim->agents.instances[node][i].is_promoted) {
            return true;
        }
    }
    return false;
}

/* Gives the roles to the nodes, in an order that begins anywhere. */
static void
on_cast(struct mu_sim *sim, const struct mu_sim_event *event)
{
    uint32_t nodes = sim->options.nodes_count;
    uint32_t first = (uint32_t)(event->tag % nodes);

    for (uint32_t i = 0; i < nodes; i++) {
        uint32_t node = 1 + (first + i) % nodes;

        if (has_promoted(sim, node)) {
            first = node - 1;
            break;
        }
    }
    for (uint32_t i = 0; i < nodes; i++) {
        sim->faults.cast[A + i] = 1 + (first + i) % nodes;
    }
}

static void
add_part(struct mu_sim *sim, struct mu_prng *prng, const struct part *part, int64_t at_us)
{
    uint32_t nodes = sim->options.nodes_count;
    bool is_many = part->who == ALL || part->who == OTHERS;
    uint32_t first = part->who == OTHERS ? B : is_many ? A : part->who;
    uint32_t last = is_many ? nodes : part->who;
    bool is_agents = part->kind >= MU_SIM_FAULT_SLOW_PROBE;
    int64_t begin_us = at_us + mu_sim_world_draw(prng, part->from_ms, part->to_ms) * 1000;

    last = is_agents ? first : last; /* One for all nodes. */
    for (uint32_t role = first; role <= last && role <= nodes; role++) {
        struct mu_sim_fault fault = {
            .kind = part->kind,
            .role = role,
            .at_us = begin_us + mu_sim_world_draw(prng, 0, 20000),
            .duration_us = mu_sim_world_draw(prng, part->least_ms, part->most_ms) * 1000,
            .random = mu_prng_next(prng),
        };

        mu_sim_faults_add(sim, &fault);
    }
}

void
mu_sim_scenarios_init(struct mu_sim *sim, uint32_t number, int64_t at_us)
{
    struct mu_prng prng;

    mu_prng_init(&prng, sim->options.seed ^ 0x7363656e);
    mu_sim_world_after(&sim->world, at_us,
                       (struct mu_sim_event){.handler = on_cast, .tag = mu_prng_next(&prng)});
    for (uint32_t i = 0; i < PARTS_MAX && scenes[number - 1][i].chance; i++) {
        if (mu_sim_world_chance(&prng, scenes[number - 1][i].chance)) {
            add_part(sim, &prng, &scenes[number - 1][i], at_us);
        }
    }
}
