/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scenarios, and the checks of progress.
 *
 * A run arms a random cluster, plays one scenario, repairs everything, and ends when all nodes
 * are armed again. A scenario says which nodes must not be reset and what must be proven. */

#include "base/text.h"
#include "cts/guard/world.h"

static const int64_t ARMING_MS = 1500;
static const int64_t SETTLING_MS = 1100;  /* After a change, renewals are more frequent. */
static const int64_t RECOVERY_MS = 45000; /* Two stalls in a row can outlast the repair. */
static const int64_t PROMPT_MS = 200;     /* A restart by systemd. */
static const int64_t SLACK_MS = 200;      /* A few rounds of requests. */
static const int64_t STOP_MS = 2 * (int64_t)TICK_MS; /* Until the guard knows of a stop. */
static const uint32_t ALL = UINT32_MAX;

enum stage { ARMING, SETTLING, PLAYING, RECOVERING };

struct scenario {
    const char *name;
    /* Plans the actions, and returns how long it takes until everything is repaired. */
    int64_t (*plan)(void);
    bool is_rough;
};

static struct run {
    const struct scenario *scenario;
    enum stage stage;
    int64_t due_ms;   /* The end of the stage. */
    int64_t least_ms; /* The run goes on until then, so that a late reset shows. */
    int64_t wait_ms;  /* The longest of any node. */
    uint32_t target;
    uint32_t executor;
    uint32_t doomed; /* A bit for each node that the executor must have fenced in the end. */
    void (*check)(void);
} run;

static uint32_t
node_pick(void)
{
    return world_below(world.nodes_count);
}

static uint32_t
other_pick(uint32_t node)
{
    return (node + 1 + world_below(world.nodes_count - 1)) % world.nodes_count;
}

static uint32_t
voter_pick(void)
{
    const struct machine *witness = network_witness(&world.config);

    return witness && world_chance(25) ? witness->index : node_pick();
}

static int64_t
duration_pick(void)
{
    return world_between(1, world_chance(35) ? 300 : 2 * run.wait_ms);
}

/* Plans up to 'count_max' faults of any kind, most of them on the target. */
static void
faults_plan(int64_t count_max, int64_t span_ms)
{
    enum action_type favorite = world_below(ACTIONS_RANDOM_COUNT);

    world.reboot_ms = world_between(100, 2 * run.wait_ms);
    for (int64_t count = world_between(count_max / 4, count_max); count > 0; count--) {
        struct action action = {world_chance(25) ? favorite : world_below(ACTIONS_RANDOM_COUNT),
                                world_chance(50) ? run.target : voter_pick(), world_below(ALL),
                                duration_pick()};

        action_plan(world_between(0, span_ms), action);
    }
}

static int64_t
chaos_plan(void)
{
    int64_t span_ms = world_between(run.wait_ms / 2, 3 * run.wait_ms / 2);

    action_plan(world_between(0, span_ms / 2),
                (struct action){ACTION_FENCE, run.target, run.executor, 0});
    if (world_chance(60)) {
        action_plan(world_between(0, span_ms / 2),
                    (struct action){world_below(ACTION_ISOLATE + 1), run.target,
                                    world_chance(50) ? ALL : world_below(ALL), 2 * run.wait_ms});
    }
    faults_plan(12, span_ms);
    return span_ms + run.wait_ms;
}

/* The guard of an isolated target stalls, crashes or leaves while its lease runs out. */
static int64_t
last_moments_plan(void)
{
    int64_t lease_ms = mu_guard_lease_ms(world.config.outage_ms);
    int64_t start_ms = world_between(TICK_MS, MU_GUARD_PERIOD_MS);
    enum action_type type = (enum action_type)world_between(ACTION_STALL, ACTION_RESTART);

    if (!world.machines[run.target].wants_work) {
        action_plan(0, (struct action){ACTION_TOGGLE_WORK, run.target, 0, 0});
    }
    if (world_chance(60)) {
        action_plan(0, (struct action){ACTION_TRAP, run.target, 0, world_between(1, lease_ms)});
    } else {
        action_plan(start_ms + world_between(0, lease_ms),
                    (struct action){type, run.target, 0, duration_pick()});
    }
    action_plan(start_ms, (struct action){ACTION_ISOLATE, run.target, 0, 2 * run.wait_ms});
    action_plan(start_ms, (struct action){ACTION_FENCE, run.target, run.executor, 0});
    faults_plan(1, lease_ms);
    return start_ms + run.wait_ms + 2 * SLACK_MS;
}

/* The target loses some voters, and later others. In between its terms change, it is disarmed for
 * a moment, or a voter that it depends on restarts. */
static int64_t
stale_voter_plan(void)
{
    const struct machine *witness = network_witness(&world.config);
    uint32_t lost = witness && world_chance(60) ? 1U << witness->index : world_below(ALL);
    int64_t middle_ms = world_between(0, run.wait_ms);
    int64_t end_ms = middle_ms + world_between(100, 1200);
    uint32_t voter = world_chance(50) ? run.executor : voter_pick();
    const struct action middles[] = {{ACTION_CHANGE, run.target, 0, 4 * run.wait_ms},
                                     {ACTION_DISARM, run.target, 0, world_between(1, 200)},
                                     {ACTION_STORE, voter, 0, 2 * run.wait_ms}};

    action_plan(0, (struct action){ACTION_CUT, run.target, lost, 4 * run.wait_ms});
    action_plan(middle_ms, middles[world_chance(50) ? 0 : 1 + world_below(2)]);
    action_plan(end_ms, (struct action){ACTION_CUT, run.target,
                                        world_chance(60) ? (1U << NODES_MAX) - 1 : world_below(ALL),
                                        2 * run.wait_ms});
    if (world_chance(50)) {
        action_plan(end_ms + world_between(0, 100),
                    (struct action){ACTION_CRASH, voter, 0, world_between(1, PROMPT_MS)});
    }
    action_plan(end_ms, (struct action){ACTION_FENCE, run.target, run.executor, 0});
    faults_plan(2, end_ms);
    return end_ms + run.wait_ms + 2 * SLACK_MS;
}

static int64_t
outage_plan(void)
{
    int64_t duration_ms = world.config.outage_ms - world_between(1, world_chance(50) ? 20 : 900);
    int64_t start_ms = world_between(0, MU_GUARD_PERIOD_MS);

    action_plan(start_ms, (struct action){world_below(ACTION_BLACKOUT + 1), voter_pick(),
                                          world_below(ALL), duration_ms});
    action_plan(0, (struct action){ACTION_FORGE, 0, 0, start_ms + duration_ms});
    action_plan(start_ms, (struct action){.type = ACTION_REPLAY});
    return start_ms + duration_ms;
}

static int64_t
empty_plan(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        action_plan(0, (struct action){ACTION_STOP_WORK, i, 0, 0});
        action_plan(STOP_MS + run.wait_ms, (struct action){ACTION_TOGGLE_WORK, i, 0, 0});
    }
    action_plan(STOP_MS, (struct action){world_chance(50) ? ACTION_BLACKOUT : ACTION_STALL,
                                         run.target, world_below(2), run.wait_ms});
    return STOP_MS + run.wait_ms;
}

/* When all guards crash at once, none grants for MU_GUARD_BLOCK_MS; an outage of 1 s does not
 * cover that. */
static int64_t
restart_plan(void)
{
    enum action_type type = (enum action_type)world_between(ACTION_CRASH, ACTION_RESTART_DAEMON);
    bool is_for_all = world_chance(40) && (type != ACTION_CRASH || world.config.outage_ms > 1000);
    int64_t start_ms = world_between(0, MU_GUARD_PERIOD_MS);
    uint32_t chosen = voter_pick();

    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        if (world.machines[i].is_on && (is_for_all || i == chosen)) {
            action_plan(start_ms + world_between(0, world_chance(50) ? 5 : 300),
                        (struct action){type, i, 0, world_between(5, PROMPT_MS)});
        }
    }
    return 2000;
}

static void
shutdown_check(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        if (world.machines[i].guard) {
            world_fail(&world.machines[i], "no progress: the guard has not exited");
        }
    }
}

/* In maintenance, a node is disarmed and leaves its work running. */
static int64_t
shutdown_plan(void)
{
    int64_t spread_ms = world_chance(40) ? 10 : 2 * run.wait_ms;
    bool is_maintenance = world_chance(25);
    int64_t end_ms = 0;

    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        int64_t at_ms = world_between(0, spread_ms);

        if (world.machines[i].is_on && (i < NODES_MAX || world_chance(50))) {
            action_plan(at_ms, (struct action){is_maintenance ? ACTION_DISARM : ACTION_STOP_WORK, i,
                                               0, 2 * RECOVERY_MS});
            at_ms += world_between(TICK_MS + 2, 300);
            action_plan(at_ms, (struct action){ACTION_HALT, i, 0, 0});
            end_ms = at_ms > end_ms ? at_ms : end_ms;
        }
    }
    run.check = shutdown_check;
    return end_ms + 3200;
}

static int64_t
change_plan(void)
{
    for (int64_t count = world_between(1, 3); count > 0; count--) {
        action_plan(world_between(0, 1500), (struct action){ACTION_CHANGE, 0, 0, 1000});
    }
    return 2500;
}

/* A node disarms if its watchdog fails, and so do two nodes that have lost their third voter. The
 * loss of the other node then does no harm. */
static int64_t
disarming_plan(void)
{
    const int64_t lost_ms = 11000;

    if (world.nodes_count > 2 || world_chance(30)) {
        action_plan(0, (struct action){ACTION_BREAK_WATCHDOG, run.target, 0, run.wait_ms});
        return run.wait_ms;
    }
    network_cut(ALL << NODES_MAX, ALL, RECOVERY_MS);
    for (uint32_t i = 0; i < 2 * DISKS_MAX; i++) {
        world.machines[i % 2].paths[i / 2].failing_ms = RECOVERY_MS;
    }
    action_plan(lost_ms, (struct action){ACTION_POWER_CUT, run.target, 0, run.wait_ms});
    return lost_ms + run.wait_ms;
}

static void
proofs_check(void)
{
    const struct machine *executor = &world.machines[run.executor];

    for (uint32_t i = 0; i < world.nodes_count; i++) {
        if ((run.doomed >> i & 1) && executor->daemon.fencings[i].proven_ms == 0) {
            world_fail(executor, "no progress: the expiry of n%u is not proven in time", i + 1);
        }
    }
}

/* A heartbeat is seen to stand still, and a pill is read, up to one period later. */
static int64_t
proof_ms(void)
{
    return run.wait_ms + SLACK_MS + (world.config.disks_count > 0 ? MU_GUARD_PERIOD_MS : 0);
}

/* The wait overlaps the detection, and no delay applies to a node that is dead. */
static int64_t
death_plan(void)
{
    static const enum action_type types[] = {ACTION_POWER_CUT, ACTION_ISOLATE, ACTION_STALL};
    int64_t start_ms = world_between(0, MU_GUARD_PERIOD_MS);

    world.spared = ~(run.doomed = 1U << run.target);
    run.check = proofs_check;
    action_plan(start_ms,
                (struct action){types[world_below(3)], run.target, 0, proof_ms() + TICK_MS});
    action_plan(start_ms + world_between(0, world.config.outage_ms),
                (struct action){ACTION_FENCE, run.target, run.executor,
                                world_chance(50) ? 0 : RECOVERY_MS});
    return start_ms + proof_ms();
}

/* As after a stop that has failed. */
static int64_t
eviction_plan(void)
{
    int64_t delay_ms = world_chance(50) ? 0 : world_between(1, 1000);

    world.spared = ~(run.doomed = 1U << run.target);
    run.check = proofs_check;
    action_plan(0, (struct action){ACTION_FENCE, run.target, run.executor, delay_ms});
    return delay_ms + proof_ms();
}

/* Corosync has noticed the outage, and musterd cancels the fencing when the node rejoins. */
static int64_t
return_plan(void)
{
    int64_t start_ms = world_between(0, MU_GUARD_PERIOD_MS);
    int64_t duration_ms = world_between(850, world.config.outage_ms - 1);
    int64_t rejoin_ms = start_ms + duration_ms + world_between(0, 2500);
    bool is_duel = world.nodes_count == 2 && world_chance(50);

    action_plan(start_ms, (struct action){is_duel ? ACTION_CUT : ACTION_ISOLATE, run.target,
                                          1U << run.executor, duration_ms});
    start_ms += world_between(810, duration_ms);
    action_plan(start_ms, (struct action){ACTION_FENCE, run.target, run.executor, 0});
    action_plan(rejoin_ms, (struct action){ACTION_CANCEL, run.target, 0, 0});
    if (is_duel) {
        action_plan(start_ms, (struct action){ACTION_FENCE, run.executor, run.target, 1000});
        action_plan(rejoin_ms, (struct action){ACTION_CANCEL, run.executor, 0, 0});
    }
    return rejoin_ms;
}

/* The last clearing of a pill, and the heartbeat after it, can each hang for one outage. */
static int64_t
flapping_plan(void)
{
    int64_t end_ms = run.wait_ms + 3000 + proof_ms() + (world.config.disks_count > 0 ? 2400 : 0);

    world.spared = ~(run.doomed = 1U << run.target);
    run.check = proofs_check;
    for (int64_t at_ms = 0; at_ms < end_ms - 900; at_ms += 1200) {
        action_plan(at_ms, (struct action){ACTION_ISOLATE, run.target, 0, 900});
    }
    action_plan(0, (struct action){ACTION_FENCE, run.target, run.executor, 0});
    return end_ms;
}

/* The previous keepalive is up to one period old. */
static int64_t
slow_feed_plan(void)
{
    int64_t duration_ms = world_between(1, world.config.outage_ms - MU_GUARD_PERIOD_MS - 20);

    action_plan(0, (struct action){ACTION_SLOW_FEED, run.target, 0, duration_ms});
    return MU_GUARD_PERIOD_MS + duration_ms;
}

static void
duel_check(void)
{
    if (world.machines[run.target].daemon.fencings[run.executor].proven_ms != 0) {
        run.doomed = 1U << run.executor;
        run.executor = run.target;
    }
    proofs_check();
    if (world.machines[run.executor].reset_ms != 0) {
        world_fail(&world.machines[run.executor], "needless reset of both nodes");
    }
}

/* Both of two nodes have quorum. A witness decides between them; disks need a delay. */
static int64_t
duel_plan(void)
{
    int64_t delay_ms = world.config.disks_count > 0 ? 1000 : 0;
    int64_t start_ms = world_between(0, world.config.outage_ms);

    world.spared = delay_ms > 0 ? 1U << run.executor : 0;
    run.doomed = 1U << run.target;
    run.check = duel_check;
    network_cut(1, 2, RECOVERY_MS);
    network_cut(2, 1, RECOVERY_MS);
    action_plan(start_ms + world_between(0, 5),
                (struct action){ACTION_FENCE, run.target, run.executor, 0});
    action_plan(start_ms + world_between(0, 5),
                (struct action){ACTION_FENCE, run.executor, run.target, delay_ms});
    return start_ms + proof_ms();
}

/* The executor's side has the majority, if need be by the tie breaker or the witness. */
static int64_t
split_plan(void)
{
    int64_t start_ms = world_between(0, world.config.outage_ms);

    if (world.nodes_count == 2) {
        return duel_plan();
    }
    run.executor = 0;
    run.doomed = 1U << other_pick(0);
    run.doomed |= world.nodes_count > 3 ? 1U << other_pick(0) : 0;
    world.spared = ~run.doomed;
    run.check = proofs_check;
    network_cut(run.doomed, ~run.doomed, RECOVERY_MS);
    network_cut(~run.doomed, run.doomed, RECOVERY_MS);
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        if (run.doomed >> i & 1) {
            action_plan(start_ms, (struct action){ACTION_FENCE, i, run.executor, 0});
        }
    }
    return start_ms + proof_ms();
}

static void
pause_check(void)
{
    proofs_check();
    if (world.machines[run.target].is_running) {
        world_fail(&world.machines[run.target], "unsafe: work goes on after a pause and a fencing");
    }
}

static int64_t
pause_plan(void)
{
    int64_t duration_ms = proof_ms() + world_between(0, 2000);

    world.spared = ~(run.doomed = 1U << run.target);
    run.check = pause_check;
    action_plan(0, (struct action){ACTION_PAUSE, run.target, 0, duration_ms});
    action_plan(world.config.outage_ms, (struct action){ACTION_FENCE, run.target, run.executor, 0});
    return duration_ms + MU_GUARD_PERIOD_MS + SLACK_MS;
}

/* The seed modulo 25 chooses one; the rest is chaos. */
static const struct scenario scenarios[25] = {
    {"short outage", outage_plan, false},
    {"empty nodes", empty_plan, false},
    {"restart", restart_plan, false},
    {"shutdown", shutdown_plan, false},
    {"change", change_plan, false},
    {"death", death_plan, false},
    {"eviction", eviction_plan, false},
    {"split", split_plan, false},
    {"pause", pause_plan, false},
    {"last moments", last_moments_plan, true},
    {"last moments", last_moments_plan, true},
    {"last moments", last_moments_plan, true},
    {"stale voter", stale_voter_plan, true},
    {"stale voter", stale_voter_plan, true},
    {"stale voter", stale_voter_plan, true},
    {"disarming", disarming_plan, false},
    {"return", return_plan, false},
    {"flapping", flapping_plan, false},
    {"slow keepalive", slow_feed_plan, false},
};
static const struct scenario chaos = {"chaos", chaos_plan, true};

/* The protocol allows for a watchdog that NTP slews by 10 %. */
static void
machine_make(uint32_t index)
{
    struct machine *machine = &world.machines[index];
    int64_t drift_ppm = world.is_rough ? HARDWARE_CLOCK_PPM_MAX : 100;

    machine->index = index;
    (void)mu_text_format(machine->name, sizeof(machine->name), "%c%u",
                         index < NODES_MAX ? 'n' : 'w', index % NODES_MAX + 1);
    machine->drift_ppm = world_between(-1, 1) * drift_ppm;
    machine->wants_work = world_chance(75);
    machine->watchdog.is_unkept = world_chance(world.is_rough ? 15 : 5);
    machine->watchdog.least_ms = world_chance(5) ? 2000 : 1000;
    machine->watchdog.permille =
        world.is_rough ? 1000 + world_between(-1, 1) * HARDWARE_WATCHDOG_PERMILLE_MAX : 1000;
    if (world_chance(10)) {
        machine->watchdog.timing = MU_GUARD_TIMING_UNTESTED;
        machine->watchdog.permille *= 2;
    }
}

void
scenario_begin(uint64_t seed)
{
    static const uint32_t sizes[] = {2, 2, 2, 2, 3, 3, 3, 3, 4, 5};
    static const int64_t outages_ms[] = {1000, 1000, 1000, 1000, 2000, 3000};
    const struct scenario *scenario = &scenarios[seed % (sizeof(scenarios) / sizeof(scenarios[0]))];
    struct config *config = &world.config;

    run = (struct run){.scenario = scenario->plan ? scenario : &chaos, .due_ms = ARMING_MS};
    world.is_rough = run.scenario->is_rough;
    world.spared = world.is_rough ? 0 : ALL;
    world.network.links_count = world_chance(10) ? 2 : 1;
    config->is_on = true;
    config->nodes_count = world.nodes_count = sizes[world_below(sizeof(sizes) / sizeof(sizes[0]))];
    config->outage_ms = outages_ms[world_below(sizeof(outages_ms) / sizeof(outages_ms[0]))];
    config->disks_count = world_chance(world.nodes_count == 2 ? 55 : 25) ? 1 + world_below(3) : 0;
    config->witness = world_chance(15) || (world.nodes_count == 2 && config->disks_count == 0);
    world_trace(NULL, "%s: %u nodes, witness %u, %u disks, outage %lld ms", run.scenario->name,
                config->nodes_count, config->witness, config->disks_count,
                (long long)config->outage_ms);
    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        machine_make(i);
        if (i < world.nodes_count || &world.machines[i] == network_witness(config)) {
            machine_boot(&world.machines[i]);
        }
    }
    run.target = node_pick();
    run.executor = other_pick(run.target);
}

/* Returns a node that is not yet as the configuration wants it, or null. */
static const struct machine *
laggard_find(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        const struct machine *machine = &world.machines[i];
        const struct summary *report = &machine->daemon.report;
        int64_t least_ms = machine->watchdog.least_ms;
        bool is_voter = i < world.config.nodes_count;

        if (is_voter &&
            (report->state != MU_GUARD_ARMED ||
             report->outage_ms !=
                 (world.config.outage_ms > least_ms ? world.config.outage_ms : least_ms) ||
             (machine->wants_work && !machine->is_running &&
              (run.stage != ARMING || !machine->daemon.has_launch)))) {
            return machine;
        }
        run.wait_ms = report->wait_ms > run.wait_ms ? report->wait_ms : run.wait_ms;
    }
    return NULL;
}

void
scenario_tick(void)
{
    const struct machine *laggard =
        run.stage == ARMING || run.stage == RECOVERING ? laggard_find() : NULL;

    if (laggard && world.now_ms >= run.due_ms) {
        world_fail(laggard, "no progress: the node is not armed, or its work does not start");
    } else if (run.stage == ARMING && !laggard) {
        run.stage = SETTLING;
        run.due_ms = world.now_ms + (world.is_rough && world_chance(50) ? 0 : SETTLING_MS);
    } else if (run.stage == SETTLING && world.now_ms >= run.due_ms) {
        run.stage = PLAYING;
        run.due_ms = world.now_ms + run.scenario->plan();
    } else if (run.stage == PLAYING && world.now_ms >= run.due_ms) {
        if (run.check) {
            run.check();
        }
        world.reboot_ms = PROMPT_MS;
        action_repair_all();
        run.stage = RECOVERING;
        run.least_ms = world.now_ms + (world.spared == ALL ? run.wait_ms : TICK_MS);
        run.due_ms = world.now_ms + RECOVERY_MS;
    } else if (run.stage == RECOVERING && !laggard && world.now_ms >= run.least_ms) {
        world.is_over = true;
    }
}
