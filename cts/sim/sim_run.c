/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "cts/sim/sim.h"
#include "cts/sim/sim_unproven.h"
#include "replica/body.h"

enum { EVENTS_MAX = 3000000 };

static void on_heal(struct mu_sim *sim, const struct mu_sim_event *event);
static void on_power_on(struct mu_sim *sim, const struct mu_sim_event *event);

enum {
    FIRST_SCENES = 9,
    LATE_QUORUM_SCENE = 10,
    ROLE_SCENE = 11, /* With all-scenes, every other run plays one of these two. */
    MIGRATION_SCENE = 12,
};

static uint32_t
draw_nodes_count(struct mu_prng *prng)
{
    static const uint8_t counts[] = {1, 2, 2, 2, 2, 3, 3, 3, 3, 3,
                                     3, 3, 3, 4, 4, 5, 5, 5, 6, 7};

    return counts[mu_prng_below(prng, sizeof(counts))];
}

/* Nasty in some runs, harmless in others. */
static uint32_t
draw_chance(struct mu_prng *prng, uint32_t runs_per_thousand, uint32_t most)
{
    return mu_sim_world_chance(prng, runs_per_thousand)
               ? (uint32_t)mu_sim_world_draw_wide(prng, 1, most)
               : 0;
}

/* Half of the runs have a scene, and all with all-scenes; half of those have little else. */
static void
draw_scene(struct mu_prng *prng, uint64_t seed, struct mu_sim_options *options)
{
    if (mu_sim_has(options, MU_SIM_ALL_SCENES)) {
        options->scene =
            (uint32_t)(seed % 2 ? mu_sim_world_draw(prng, 1, mu_sim_scenarios_count())
                                : mu_sim_world_draw(prng, ROLE_SCENE, MIGRATION_SCENE));
    } else if (!mu_sim_world_chance(prng, 500)) {
        return;
    } else if (!mu_sim_has(options, MU_SIM_LATE_QUORUM)) {
        options->scene = (uint32_t)mu_sim_world_draw(prng, 1, FIRST_SCENES);
    } else {
        options->scene = LATE_QUORUM_SCENE;
    }
    options->scene_us = mu_sim_world_draw(prng, 5000000, 12000000);
    if (mu_sim_world_chance(prng, 500)) {
        options->faults_count = (uint32_t)mu_sim_world_draw(prng, 0, 1);
    }
    if (options->heal_us < options->scene_us + MU_SIM_SCENE_US) {
        options->heal_us = options->scene_us + MU_SIM_SCENE_US;
    }
}

/* The runs in seeds.txt depend on the order of these draws, and on the skipped numbers. */
static void
draw_shape(struct mu_prng *prng, struct mu_sim_options *options)
{
    if (mu_sim_has(options, MU_SIM_REMOTE)) {
        options->remotes_count = mu_sim_remote_draw_count(prng);
        (void)mu_prng_next(prng);
    }
    if (mu_sim_has(options, MU_SIM_GUARDS)) {
        mu_sim_lease_draw(prng, options);
    }
    if (mu_sim_has(options, MU_SIM_VOTES) || mu_sim_has(options, MU_SIM_QDEVICE)) {
        mu_sim_votes_draw(options, mu_sim_has(options, MU_SIM_QDEVICE));
    }
    if (mu_sim_has(options, MU_SIM_REMOTE)) {
        mu_sim_remote_draw(prng, options);
    }
    if (mu_sim_has(options, MU_SIM_GUARDS)) {
        mu_sim_lease_draw_voters(options);
    }
    if (mu_sim_has(options, MU_SIM_AGENTS)) {
        options->changes_count += 8;
    }
    options->calm_us = options->heal_us;
    if (mu_sim_has(options, MU_SIM_FORCE)) {
        (void)mu_prng_next(prng);
        options->changes_count += 3;
        options->heal_us = mu_sim_world_draw(prng, 5000000, options->heal_us);
    }
}

void
mu_sim_draw_options(uint64_t seed, uint64_t features, struct mu_sim_options *ret_options)
{
    struct mu_prng prng;
    struct mu_sim_options options = {.seed = seed, .features = features};
    struct mu_sim_ring_options *ring = &options.ring;

    mu_prng_init(&prng, seed * UINT64_C(0x2545f4914f6cdd1d) + 1);
    options.nodes_count = draw_nodes_count(&prng);
    options.faults_count = (uint32_t)mu_sim_world_draw(&prng, 2, 8);
    options.changes_count = (uint32_t)mu_sim_world_draw(&prng, 0, 6);
    options.faults_us = mu_sim_world_draw(&prng, 15000000, 50000000);
    options.heal_us = options.faults_us + 15000000;
    options.bound_us = 150000000;
    options.watchdog_ms = mu_sim_world_chance(&prng, 150)
                              ? mu_sim_world_draw(&prng, 5, 15) * 1000
                              : 0;
    ring->missed_leave_chance = (uint32_t)mu_sim_world_draw(&prng, 0, 1000);
    ring->subset_chance = draw_chance(&prng, 500, 500);
    ring->ghost_chance = draw_chance(&prng, 300, 500);
    ring->late_quorum_chance = draw_chance(&prng, 500, 300);
    ring->reused_id_chance = draw_chance(&prng, 300, 900);
    ring->refusal_chance = draw_chance(&prng, 400, 20);
    ring->slow_activation_chance = draw_chance(&prng, 400, 500);
    ring->lost_send_chance = draw_chance(&prng, 150, 10);
    ring->detect_us_min = mu_sim_world_draw_wide(&prng, 200000, 2000000);
    ring->detect_us_max = ring->detect_us_min * 2;
    ring->tells_nodes = mu_sim_world_chance(&prng, 200);
    if (options.nodes_count == 2 && mu_sim_world_chance(&prng, 800)) {
        ring->votes.kind = MU_SIM_QUORUM_TWO_NODE;
    }
    options.token_ms = mu_sim_has(&options, MU_SIM_LONG_TOKEN) ? 12000 : 0;
    options.has_exit_codes = mu_sim_has(&options, MU_SIM_ALL_SCENES);
    draw_scene(&prng, seed, &options);
    draw_shape(&prng, &options);
    *ret_options = options;
}

void
mu_sim_fail(struct mu_sim *sim, const char *format, ...)
{
    va_list args;

    if (sim->is_failed) {
        return;
    }
    sim->is_failed = true;
    va_start(args, format);
    (void)vsnprintf(sim->failure, sizeof(sim->failure), format, args);
    va_end(args);
    mu_sim_story_tell(sim, 0, "FAILED: %s", sim->failure);
}

void
mu_sim_init(struct mu_sim *sim)
{
    mu_sim_world_init(&sim->world);
    mu_arena_init(&sim->checks.scratch, (size_t)1 << 28);
    for (uint32_t node = 1; node <= MU_SIM_NODES_MAX; node++) {
        (void)mu_text_format(sim->nodes[node].name,
                             sizeof(sim->nodes[node].name), "n%u",
                             (unsigned)node);
        sim->nodes[node].effects_left = -1;
        sim->nodes[node].inquorate_us = -1;
        sim->nodes[node].timer_at_us = -1;
        for (uint32_t i = 0; i < MU_SIM_RESOURCES_MAX; i++) {
            sim->agents.instances[node][i].undone_us = -1;
        }
    }
    mu_sim_ring_init(sim, &sim->options.ring);
    mu_sim_votes_init(sim);
    mu_check_rings_begin(sim);
    mu_sim_guard_init(sim);
}

/* A newer version is installed, and the daemon begins anew with it. */
static void
on_upgrade(struct mu_sim *sim, const struct mu_sim_event *event)
{
    sim->nodes[event->node].feature_level = 0;
    sim->nodes[event->node].is_downgraded = false;
    sim->survivor.has_restart |= sim->survivor.node != 0 && sim->nodes[event->node].core;
    mu_sim_story_tell(sim, event->node, "is upgraded");
    mu_sim_node_kill(sim, event->node);
}

/* The oldest partner closes the most gates, so it gets most of the runs. */
static uint32_t
earlier_level(const struct mu_sim *sim)
{
    return sim->options.seed % 3 == 2 ? MU_FEATURE_LEVEL - 1 : MU_FEATURE_LEVEL_MIN;
}

/* Its daemon joins with an earlier release, so the others downgrade their state. */
static void
on_downgrade(struct mu_sim *sim, const struct mu_sim_event *event)
{
    sim->nodes[event->node].feature_level = earlier_level(sim);
    sim->nodes[event->node].is_downgraded = true;
    mu_sim_partial_note_downgrade(sim);
    mu_sim_story_tell(sim, event->node, "is downgraded");
    mu_sim_node_kill(sim, event->node);
}

/* One node has an earlier release for a while, which meets the jobs that it does not support. */
static void
downgrade_init(struct mu_sim *sim, struct mu_prng *prng)
{
    uint32_t node = (uint32_t)mu_sim_world_draw(prng, 1, sim->options.nodes_count);
    int64_t at_us = mu_sim_world_draw(prng, 5000000, sim->options.faults_us);

    mu_sim_world_after(&sim->world, at_us,
                       (struct mu_sim_event){.handler = on_downgrade, .node = node});
    mu_sim_world_after(&sim->world, mu_sim_world_draw(prng, at_us, sim->options.faults_us),
                       (struct mu_sim_event){.handler = on_upgrade, .node = node});
}

/* All begin with an earlier release, and are upgraded one after the other. */
static void
upgrades_init(struct mu_sim *sim)
{
    struct mu_prng prng;

    mu_sim_feature_init_prng(&prng, sim->options.seed, MU_SIM_UPGRADE);
    if (mu_sim_has(&sim->options, MU_SIM_JOB_WIDE) && mu_sim_world_chance(&prng, 700)) {
        downgrade_init(sim, &prng);
        return;
    }
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        sim->nodes[node].feature_level = earlier_level(sim);
        mu_sim_world_after(&sim->world,
                           mu_sim_world_draw(&prng, 5000000, sim->options.faults_us),
                           (struct mu_sim_event){.handler = on_upgrade, .node = node});
    }
}

static void
procedures_init(struct mu_sim *sim)
{
    if (mu_sim_has(&sim->options, MU_SIM_UPDATE)) {
        mu_sim_update_init(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_BALANCE)) {
        mu_sim_balance_init(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_DRILL)) {
        mu_sim_drill_init(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_DRAIN)) {
        mu_sim_drain_init(sim);
    }
}

static void
prepare(struct mu_sim *sim)
{
    struct mu_prng source;

    mu_prng_init(&source, sim->options.seed);
    mu_prng_init(&sim->prng, mu_prng_next(&source));
    mu_prng_init(&sim->ring.prng, mu_prng_next(&source));
    mu_prng_init(&sim->agents.prng, mu_prng_next(&source));
    mu_prng_init(&sim->configs.prng, mu_prng_next(&source));
    mu_prng_init(&sim->clients.prng, mu_prng_next(&source));
    mu_prng_init(&sim->faults.prng, mu_prng_next(&source));
    sim->agents.duration_us_max =
        mu_sim_world_draw_wide(&sim->prng, 20000, 1500000);
    sim->agents.is_uneven = sim->options.seed % 4 == 1;
    mu_sim_init(sim);
    mu_sim_story_tell(sim, 0, "%u nodes (%s), features: %s", sim->options.nodes_count,
                      mu_sim_votes_name(sim->options.ring.votes.kind),
                      mu_sim_feature_format(sim->options.features).text);
    /* The quorum setup is active from the first membership on. */
    mu_sim_feature_note(sim, MU_SIM_VOTES);
    mu_sim_feature_note(sim, MU_SIM_QDEVICE);
    if (mu_sim_has(&sim->options, MU_SIM_ALERTS)) {
        mu_sim_alert_init(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_TICKETS)) {
        mu_sim_ticket_init(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_TYPO)) {
        mu_sim_unproven_init(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_AGENTS)) {
        mu_sim_partial_init(sim);
    }
    if (sim->options.remotes_count > 0) {
        mu_sim_remote_init(sim);
    }
    mu_sim_config_init(sim);
    mu_sim_faults_init(sim, sim->options.faults_count, sim->options.faults_us);
    if (sim->options.scene) {
        mu_sim_scenarios_init(sim, sim->options.scene, sim->options.scene_us);
    }
    if (sim->options.has_guards) {
        mu_sim_lease_init(sim);
    }
    mu_sim_client_init(sim, sim->options.changes_count, sim->options.faults_us);
    if (mu_sim_has(&sim->options, MU_SIM_JOBS)) {
        mu_prng_init(&sim->jobs.prng, mu_prng_next(&source));
        sim->jobs.has_options = mu_sim_has(&sim->options, MU_SIM_JOB_OPTIONS);
        sim->jobs.has_loads = mu_sim_has(&sim->options, MU_SIM_JOB_LOADS);
        mu_sim_feature_init_prng(&sim->jobs.wide_prng, sim->options.seed, MU_SIM_JOB_WIDE);
        mu_sim_job_init(sim, sim->options.faults_us);
    }
    if (mu_sim_has(&sim->options, MU_SIM_UPGRADE)) {
        upgrades_init(sim);
    }
    procedures_init(sim);
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        mu_sim_world_after(
            &sim->world, mu_sim_world_draw_wide(&sim->prng, 1000, 3000000),
            (struct mu_sim_event){.handler = on_power_on, .node = node});
    }
    mu_sim_world_after(&sim->world, sim->options.heal_us,
                       (struct mu_sim_event){.handler = on_heal});
}

static void
on_power_on(struct mu_sim *sim, const struct mu_sim_event *event)
{
    mu_sim_node_power_on(sim, event->node);
}

static void
on_heal(struct mu_sim *sim, const struct mu_sim_event *event)
{
    (void)event;
    if (mu_sim_has(&sim->options, MU_SIM_FORCE)) {
        mu_sim_survivor_begin(sim);
    }
    mu_sim_faults_heal(sim);
    mu_sim_lease_heal(sim);
    mu_sim_remote_heal(sim);
    mu_check_live_begin(sim);
}

bool
mu_sim_run(struct mu_sim *sim)
{
    prepare(sim);
    mu_sim_run_until(sim, INT64_MAX);
    return !sim->is_failed;
}

void
mu_sim_run_until(struct mu_sim *sim, int64_t until_us)
{
    struct mu_sim_event event;

    while (!sim->is_failed && !sim->is_finished && sim->world.count > 0 &&
           sim->world.heap[0].at_us <= until_us) {
        (void)mu_sim_world_next(&sim->world, &event); /* There is one. */
        event.handler(sim, &event);
        if (sim->world.done_count > EVENTS_MAX + sim->options.remotes_count * (EVENTS_MAX / 500)) {
            mu_sim_fail(sim, "S15: too much happens");
        }
    }
    if (until_us != INT64_MAX) {
        sim->world.now_us = until_us;
    }
}

void
mu_sim_done(struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= MU_SIM_NODES_MAX; node++) {
        mu_core_free(sim->nodes[node].core);
        sim->nodes[node].core = NULL;
    }
    mu_sim_guard_done(sim);
    mu_sim_alert_done(sim);
    mu_sim_remote_done(sim);
    mu_arena_done(&sim->checks.scratch);
    mu_sim_world_done(&sim->world);
}
