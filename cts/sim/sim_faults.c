/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_faults.h"

#include <inttypes.h>

#include "base/text.h"
#include "cts/sim/sim.h"
#include "model/health_check.h"

static void on_fault(struct mu_sim *sim, const struct mu_sim_event *event);
static void on_over(struct mu_sim *sim, const struct mu_sim_event *event);
static void on_churn(struct mu_sim *sim, const struct mu_sim_event *event);

static const struct {
    const char *name;
    uint32_t weight;
} kinds[MU_SIM_FAULT_COUNT] = {
    [MU_SIM_FAULT_KILL] = {"kill", 12},
    [MU_SIM_FAULT_KILL_ALL] = {"kill-all", 4},
    [MU_SIM_FAULT_POWER] = {"power", 14},
    [MU_SIM_FAULT_BLACKOUT] = {"blackout", 3},
    [MU_SIM_FAULT_SPLIT] = {"split", 8},
    [MU_SIM_FAULT_ISOLATE] = {"isolate", 8},
    [MU_SIM_FAULT_ONE_WAY] = {"one-way", 3},
    [MU_SIM_FAULT_CHURN] = {"churn", 4},
    [MU_SIM_FAULT_COROSYNC] = {"corosync", 6},
    [MU_SIM_FAULT_PAUSE] = {"pause", 4},
    [MU_SIM_FAULT_STALL] = {"stall", 2},
    [MU_SIM_FAULT_FREEZE] = {"freeze", 5},
    [MU_SIM_FAULT_RESOURCE] = {"resource", 10},
    [MU_SIM_FAULT_AGENT] = {"agent", 12},
    [MU_SIM_FAULT_FENCE] = {"fence", 6},
    [MU_SIM_FAULT_DISK_SLOW] = {"disk-slow", 2},
    [MU_SIM_FAULT_DISK_FULL] = {"disk-full", 2},
    [MU_SIM_FAULT_DISK_FAIL] = {"disk-fail", 1},
    [MU_SIM_FAULT_DAMAGE] = {"damage", 1},
    [MU_SIM_FAULT_CLOCK] = {"clock", 2},
    [MU_SIM_FAULT_SHUTDOWN] = {"shutdown", 5},
    [MU_SIM_FAULT_KILL_NOW] = {"kill-now", 0},
    [MU_SIM_FAULT_KILL_AGAIN] = {"kill-again", 0},
    [MU_SIM_FAULT_RECONNECT] = {"reconnect", 0},
    [MU_SIM_FAULT_CHANGE] = {"change", 0},
    [MU_SIM_FAULT_SLOW_PROBE] = {"slow-probe", 0},
    [MU_SIM_FAULT_SLOW_NOTIFY] = {"slow-notify", 0},
    [MU_SIM_FAULT_SLOW_FENCE] = {"slow-fence", 0},
    [MU_SIM_FAULT_HUNG_FENCE] = {"hung-fence", 0},
    [MU_SIM_FAULT_ROLE] = {"role", 0},
    [MU_SIM_FAULT_MIGRATION] = {"migration", 0},
    [MU_SIM_FAULT_GUARD_KILL] = {"guard-kill", 0},
    [MU_SIM_FAULT_GUARD_RESTART] = {"guard-restart", 0},
    [MU_SIM_FAULT_GUARD_LOSS] = {"guard-loss", 0},
    [MU_SIM_FAULT_WITNESS_KILL] = {"witness-kill", 0},
    [MU_SIM_FAULT_WITNESS_CUT] = {"witness-cut", 0},
    [MU_SIM_FAULT_SBD] = {"sbd", 0},
    [MU_SIM_FAULT_REMOTE] = {"remote", 0},
};

static enum mu_sim_fault_kind
draw_kind(struct mu_prng *prng)
{
    uint32_t total = 0;
    int64_t at;

    for (uint32_t i = 0; i < MU_SIM_FAULT_COUNT; i++) {
        total += kinds[i].weight;
    }
    at = mu_sim_world_draw(prng, 0, (int64_t)total - 1);
    for (uint32_t i = 0; i < MU_SIM_FAULT_COUNT; i++) {
        at -= kinds[i].weight;
        if (at < 0) {
            return (enum mu_sim_fault_kind)i;
        }
    }
    return MU_SIM_FAULT_KILL;
}

void
mu_sim_faults_add(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    struct mu_sim_faults *faults = &sim->faults;
    uint32_t index = faults->count;

    if (index == MU_SIM_FAULTS_MAX) {
        return;
    }
    faults->items[index] = *fault;
    faults->count++;
    if (!(faults->skipped_mask >> index & 1)) {
        mu_sim_world_after(&sim->world, fault->at_us,
                           (struct mu_sim_event){.handler = on_fault,
                                                 .data = &faults->items[index]});
    }
}

void
mu_sim_faults_init(struct mu_sim *sim, uint32_t count, int64_t until_us)
{
    struct mu_sim_faults *faults = &sim->faults;
    struct mu_prng *prng = &faults->prng;
    uint32_t nodes = sim->options.nodes_count;
    bool has_damage = nodes < 3; /* One copy of all must be left somewhere. */

    for (uint32_t i = 0; i < count; i++) {
        struct mu_sim_fault fault = {.kind = draw_kind(prng)};

        fault.at_us = mu_sim_world_draw(prng, 2000000, until_us);
        fault.duration_us = mu_sim_world_draw_wide(prng, 100000, 20000000);
        fault.node = (uint32_t)mu_sim_world_draw(prng, 1, nodes);
        fault.mask = (uint32_t)mu_sim_world_draw(prng, 1, (2 << nodes) - 1);
        fault.random = mu_prng_next(prng);
        if (fault.kind == MU_SIM_FAULT_DAMAGE) {
            fault.kind = has_damage ? MU_SIM_FAULT_POWER : fault.kind;
            has_damage = true;
        }
        mu_sim_faults_add(sim, &fault);
    }
}

void
mu_sim_faults_describe(const struct mu_sim_fault *fault, char *text,
                       uint32_t size)
{
    (void)mu_text_format(
        text, size,
        "%s of n%" PRIu32 " (mask %#" PRIx32 ") at %.3f s for %.3f s",
        kinds[fault->kind].name, fault->node, fault->mask,
        (double)fault->at_us / 1e6, (double)fault->duration_us / 1e6);
}

static void
set_links(struct mu_sim *sim, const struct mu_sim_fault *fault, bool is_linked)
{
    uint32_t nodes = sim->options.nodes_count;
    uint32_t mask = fault->kind == MU_SIM_FAULT_ISOLATE
                        ? UINT32_C(1) << fault->node
                        : fault->mask;

    if (fault->kind == MU_SIM_FAULT_ONE_WAY) {
        uint32_t other = (uint32_t)(fault->random % nodes) + 1;

        if (other != fault->node) {
            mu_sim_ring_link(sim, fault->node, other, is_linked);
        }
        return;
    }
    for (uint32_t a = 1; a <= nodes; a++) {
        for (uint32_t b = 1; b <= nodes; b++) {
            if ((mask >> a & 1) != (mask >> b & 1)) {
                mu_sim_ring_link(sim, a, b, is_linked);
            }
        }
    }
}

static void
begin_agent_trouble(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    static const char *const names[MU_SIM_FAULT_COUNT][4] = {
        [MU_SIM_FAULT_AGENT] = {"start", "stop", "monitor", "start"},
        [MU_SIM_FAULT_FENCE] = {"fence", "fence", "fence", "fence"},
        [MU_SIM_FAULT_ROLE] = {"promote", "demote", "notify", "promote"},
        [MU_SIM_FAULT_MIGRATION] = {"migrate_to", "migrate_from", "migrate_to", "stop"},
    };
    struct mu_sim_trouble trouble = {
        .until_us = sim->world.now_us + fault->duration_us,
        .kind = (enum mu_sim_trouble_kind)(1 + fault->random % 3),
        .node = fault->random >> 8 & 1 ? fault->node : 0,
        .rc = sim->options.has_exit_codes ? (int32_t)(fault->random >> 10 & 7) : 0,
        .resource = UINT32_MAX,
    };
    uint32_t names_count = sim->agents.names_count;

    (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), "%s",
                         names[fault->kind][fault->random >> 16 & 3]);
    if (fault->kind == MU_SIM_FAULT_AGENT && mu_sim_has(&sim->options, MU_SIM_HEALTH) &&
        (fault->random >> 18 & 3)) {
        (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), MU_HEALTH_OP);
        trouble.rc = fault->random >> 20 & 3 ? 0 : MU_HEALTH_EXIT_NOT_FOUND;
    }
    if (fault->kind == MU_SIM_FAULT_AGENT && names_count > 0 &&
        (fault->random >> 24 & 3)) {
        trouble.resource = (uint32_t)(fault->random >> 32) % names_count;
    }
    mu_sim_agent_trouble(sim, &trouble);
}

/* Agents of one kind take long, or never end, everywhere. */
static void
begin_scene_trouble(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    const char *name = fault->kind == MU_SIM_FAULT_SLOW_PROBE    ? "monitor"
                       : fault->kind == MU_SIM_FAULT_SLOW_NOTIFY ? "notify"
                                                                 : "fence";
    struct mu_sim_trouble trouble = {
        .until_us = sim->world.now_us + fault->duration_us,
        .kind = fault->kind == MU_SIM_FAULT_HUNG_FENCE ? MU_SIM_TROUBLE_HANG
                                                       : MU_SIM_TROUBLE_SLOW,
        .resource = UINT32_MAX,
    };

    (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), "%s", name);
    if (fault->kind == MU_SIM_FAULT_SLOW_PROBE ||
        fault->kind == MU_SIM_FAULT_SLOW_NOTIFY) {
        trouble.duration_us = 500000 + (int64_t)(fault->random % 3500000);
    }
    mu_sim_agent_trouble(sim, &trouble);
}

/* Waits for the daemon to be back, then kills it once more; 'tag' says how
 * often. */
static void
on_again(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_event next = *event;
    int64_t delay_us = 10000;

    if (sim->faults.is_healed || event->tag == 0) {
        return;
    }
    if (event->data) {
        mu_sim_node_kill(sim, event->node);
        next.data = NULL;
        next.tag--;
    } else if (mu_sim_node_is_active(sim, event->node)) {
        next.data = sim; /* Its time has come. */
        delay_us = mu_sim_world_draw_wide(&sim->faults.prng, 1000, 2000000);
    }
    mu_sim_world_after(&sim->world, delay_us, next);
}

static void
begin_kills(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_node_kill(sim, fault->node);
    mu_sim_world_after(&sim->world, 10000,
                       (struct mu_sim_event){.handler = on_again,
                                             .node = fault->node,
                                             .tag = 1 + fault->random % 3});
}

static void
begin_disk_trouble(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    struct mu_sim_disk *disk = &sim->nodes[fault->node].disk;
    int64_t until_us = sim->world.now_us + fault->duration_us;

    if (fault->kind == MU_SIM_FAULT_DISK_SLOW) {
        disk->slow_until_us = until_us;
    } else if (fault->kind == MU_SIM_FAULT_DISK_FULL) {
        disk->full_until_us = until_us;
    } else {
        disk->is_failed = true;
    }
}

static void
begin_blackout(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    (void)fault;
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        mu_sim_node_power_off(sim, node);
    }
}

static void
begin_kill(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    sim->nodes[fault->node].effects_left = (int64_t)(fault->random % 20);
}

static void
begin_kill_all(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    (void)fault;
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        mu_sim_node_kill(sim, node);
    }
}

static void
begin_power_loss(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_node_power_off(sim, fault->node);
}

static void
begin_damage(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    const struct mu_core *core = sim->nodes[fault->node].core;
    /* No design survives the loss of the only disk that a cluster stores its changes on. */
    const bool has_only_copy =
        core && mu_core_get_state(core)->is_forced && mu_core_get_state(core)->members_count == 1;

    mu_sim_node_power_off(sim, fault->node);
    if (!has_only_copy) {
        mu_sim_disk_damage(sim, fault->node);
    }
}

static void
begin_link_loss(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    set_links(sim, fault, false);
}

static void
begin_corosync_crash(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_ring_stop(sim, fault->node, false);
    mu_sim_node_lost_corosync(sim, fault->node);
}

static void
begin_pause(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_ring_pause(sim, fault->node);
}

static void
begin_stall(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_ring_stall(sim, fault->duration_us);
}

static void
begin_freeze(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_node_freeze(sim, fault->node);
}

static void
begin_resource_crash(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    (void)mu_sim_agent_crash(sim, fault->node); /* Nothing may run there. */
}

static void
begin_clock_jump(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    sim->jobs.has_clock_jumped = true;
    sim->nodes[fault->node].wall_skew_ms +=
        (int64_t)(fault->random % 7200000) - 3600000;
}

static void
begin_shutdown(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_node_push(sim, fault->node, &(struct mu_event){.type = MU_EVENT_SHUTDOWN});
}

static void
begin_kill_now(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_node_kill(sim, fault->node);
}

static void
begin_reconnect(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    if (sim->nodes[fault->node].has_ring) {
        mu_sim_node_reconnect(sim, fault->node);
    }
}

static void
begin_change(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    mu_sim_client_change(sim, fault->node);
}

/* on_over() ends the faults that last for a while. For churn, see on_churn(). */
static void (*const begin[MU_SIM_FAULT_COUNT])(struct mu_sim *, const struct mu_sim_fault *) = {
    [MU_SIM_FAULT_KILL] = begin_kill,
    [MU_SIM_FAULT_KILL_ALL] = begin_kill_all,
    [MU_SIM_FAULT_POWER] = begin_power_loss,
    [MU_SIM_FAULT_DAMAGE] = begin_damage,
    [MU_SIM_FAULT_BLACKOUT] = begin_blackout,
    [MU_SIM_FAULT_SPLIT] = begin_link_loss,
    [MU_SIM_FAULT_ISOLATE] = begin_link_loss,
    [MU_SIM_FAULT_ONE_WAY] = begin_link_loss,
    [MU_SIM_FAULT_COROSYNC] = begin_corosync_crash,
    [MU_SIM_FAULT_PAUSE] = begin_pause,
    [MU_SIM_FAULT_STALL] = begin_stall,
    [MU_SIM_FAULT_FREEZE] = begin_freeze,
    [MU_SIM_FAULT_RESOURCE] = begin_resource_crash,
    [MU_SIM_FAULT_AGENT] = begin_agent_trouble,
    [MU_SIM_FAULT_FENCE] = begin_agent_trouble,
    [MU_SIM_FAULT_ROLE] = begin_agent_trouble,
    [MU_SIM_FAULT_MIGRATION] = begin_agent_trouble,
    [MU_SIM_FAULT_DISK_SLOW] = begin_disk_trouble,
    [MU_SIM_FAULT_DISK_FULL] = begin_disk_trouble,
    [MU_SIM_FAULT_DISK_FAIL] = begin_disk_trouble,
    [MU_SIM_FAULT_CLOCK] = begin_clock_jump,
    [MU_SIM_FAULT_SHUTDOWN] = begin_shutdown,
    [MU_SIM_FAULT_KILL_NOW] = begin_kill_now,
    [MU_SIM_FAULT_KILL_AGAIN] = begin_kills,
    [MU_SIM_FAULT_RECONNECT] = begin_reconnect,
    [MU_SIM_FAULT_CHANGE] = begin_change,
    [MU_SIM_FAULT_SLOW_PROBE] = begin_scene_trouble,
    [MU_SIM_FAULT_SLOW_NOTIFY] = begin_scene_trouble,
    [MU_SIM_FAULT_SLOW_FENCE] = begin_scene_trouble,
    [MU_SIM_FAULT_HUNG_FENCE] = begin_scene_trouble,
    [MU_SIM_FAULT_GUARD_KILL] = mu_sim_lease_begin_fault,
    [MU_SIM_FAULT_GUARD_RESTART] = mu_sim_lease_begin_fault,
    [MU_SIM_FAULT_GUARD_LOSS] = mu_sim_lease_begin_fault,
    [MU_SIM_FAULT_WITNESS_KILL] = mu_sim_lease_begin_fault,
    [MU_SIM_FAULT_WITNESS_CUT] = mu_sim_lease_begin_fault,
    [MU_SIM_FAULT_SBD] = mu_sim_lease_begin_fault,
    [MU_SIM_FAULT_REMOTE] = mu_sim_remote_begin_fault,
};

/* In a scene a fault strikes who has the role. */
static struct mu_sim_fault
cast(const struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    struct mu_sim_fault copy = *fault;

    copy.node = fault->role ? sim->faults.cast[fault->role] : fault->node;
    return copy;
}

static void
on_fault(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_fault copy = cast(sim, event->data);
    const struct mu_sim_fault *fault = &copy;
    char text[128];

    if (sim->survivor.node != 0) {
        return; /* The drill has cut the faults short. */
    }
    mu_sim_faults_describe(fault, text, sizeof(text));
    mu_sim_story_tell(sim, 0, "fault: %s", text);
    mu_check_repeats_note_change(sim);
    if (fault->kind == MU_SIM_FAULT_CHURN) {
        on_churn(sim, event);
    } else {
        begin[fault->kind](sim, fault);
    }
    mu_sim_world_after(
        &sim->world, fault->duration_us,
        (struct mu_sim_event){.handler = on_over, .data = event->data});
}

static void
on_churn(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct mu_sim_fault *fault = event->data;

    if (sim->faults.is_healed ||
        sim->world.now_us > fault->at_us + fault->duration_us) {
        return;
    }
    mu_sim_ring_churn(sim, fault->node,
                      mu_sim_world_chance(&sim->faults.prng, 300));
    mu_sim_world_after(
        &sim->world, mu_sim_world_draw_wide(&sim->faults.prng, 20000, 3000000),
        (struct mu_sim_event){.handler = on_churn, .data = event->data});
}

static void
on_over(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_fault copy = cast(sim, event->data);
    const struct mu_sim_fault *fault = &copy;

    mu_check_repeats_note_change(sim);
    switch (fault->kind) {
    case MU_SIM_FAULT_POWER:
    case MU_SIM_FAULT_DAMAGE:
        mu_sim_node_power_on(sim, fault->node);
        break;
    case MU_SIM_FAULT_BLACKOUT:
        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            if (node == fault->node || (fault->mask >> node & 1)) {
                mu_sim_node_power_on(sim, node);
            }
        }
        break;
    case MU_SIM_FAULT_SPLIT:
    case MU_SIM_FAULT_ISOLATE:
    case MU_SIM_FAULT_ONE_WAY:
        set_links(sim, fault, true);
        break;
    case MU_SIM_FAULT_PAUSE:
        mu_sim_ring_resume(sim, fault->node);
        break;
    case MU_SIM_FAULT_FREEZE:
        mu_sim_node_thaw(sim, fault->node);
        break;
    case MU_SIM_FAULT_SHUTDOWN:
        mu_sim_node_start(sim, fault->node);
        break;
    case MU_SIM_FAULT_KILL_NOW:
    case MU_SIM_FAULT_KILL_AGAIN:
    case MU_SIM_FAULT_RECONNECT:
    case MU_SIM_FAULT_CHANGE:
    case MU_SIM_FAULT_SLOW_PROBE:
    case MU_SIM_FAULT_SLOW_NOTIFY:
    case MU_SIM_FAULT_SLOW_FENCE:
    case MU_SIM_FAULT_HUNG_FENCE:
    case MU_SIM_FAULT_KILL:
    case MU_SIM_FAULT_KILL_ALL:
    case MU_SIM_FAULT_CHURN:
    case MU_SIM_FAULT_COROSYNC:
    case MU_SIM_FAULT_STALL:
    case MU_SIM_FAULT_RESOURCE:
    case MU_SIM_FAULT_AGENT:
    case MU_SIM_FAULT_FENCE:
    case MU_SIM_FAULT_ROLE:
    case MU_SIM_FAULT_MIGRATION:
    case MU_SIM_FAULT_DISK_SLOW:
    case MU_SIM_FAULT_DISK_FULL:
    case MU_SIM_FAULT_DISK_FAIL:
    case MU_SIM_FAULT_CLOCK:
    case MU_SIM_FAULT_GUARD_KILL:
    case MU_SIM_FAULT_GUARD_RESTART:
    case MU_SIM_FAULT_GUARD_LOSS:
    case MU_SIM_FAULT_WITNESS_KILL:
    case MU_SIM_FAULT_WITNESS_CUT:
    case MU_SIM_FAULT_SBD:
    case MU_SIM_FAULT_REMOTE:
    case MU_SIM_FAULT_COUNT:
        break; /* Over by themselves, or for good. */
    }
}

void
mu_sim_faults_heal(struct mu_sim *sim)
{
    uint32_t nodes = sim->options.nodes_count;

    mu_sim_story_tell(sim, 0, "everything is put right");
    sim->faults.is_healed = true;
    mu_sim_agent_heal(sim);
    for (uint32_t node = 1; node <= nodes; node++) {
        sim->nodes[node].wall_skew_ms = 0;
    }
    sim->ring.options.missed_leave_chance = 0;
    sim->ring.options.lost_send_chance = 0;
    sim->ring.options.refusal_chance = 0;
    sim->ring.options.ghost_chance = 0;
    sim->ring.options.slow_activation_chance = 0;
    sim->ring.options.late_quorum_chance = 0;
    for (uint32_t node = 1; node <= nodes; node++) {
        struct mu_sim_disk *disk = &sim->nodes[node].disk;

        disk->slow_until_us = 0;
        disk->full_until_us = 0;
        for (uint32_t other = 1; other <= nodes; other++) {
            mu_sim_ring_link(sim, node, other, true);
        }
        mu_sim_ring_resume(sim, node);
        mu_sim_node_thaw(sim, node);
        sim->nodes[node].effects_left = -1;
        mu_sim_node_power_on(sim, node);
        if (!sim->nodes[node].core && sim->nodes[node].is_ended) {
            mu_sim_node_start(sim, node);
        }
        if (disk->is_failed) { /* Somebody replaces it and restarts. */
            mu_sim_node_kill(sim, node);
            disk->is_failed = false; /* Also where no daemon ran. */
        }
    }
}
