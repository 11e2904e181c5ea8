/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machines of remote nodes: what daemon/remote does for the server, and what goes wrong. */

#include <inttypes.h>

#include "base/panic.h"
#include "cts/sim/sim.h"

/* Delayed frames can arrive at the beginning and at the end of an outage. */
enum { DOUBTFUL_S = 4 };

enum { CLOCK_START_MS = 5000 };

enum fault {
    FAULT_POWER,
    FAULT_KILL,     /* Of the daemon, which is started again. */
    FAULT_FREEZE,   /* Of the daemon. */
    FAULT_SHUTDOWN, /* Of the daemon, in order. */
    FAULT_STALL,    /* No frame moves. */
    FAULT_CUT,      /* Some members cannot reach it. */
    FAULT_BREAK,    /* Its connections are reset. */
    FAULT_REPEAT,   /* It gets operations twice. */
    FAULT_SLOW,     /* Its agents take seconds. */
    FAULT_FAIL,     /* Its agents fail. */
    FAULT_CRASH,    /* Its services die. */
    FAULT_NETWORK,  /* No remote node can be reached. */
    FAULT_FENCE,    /* A user fences it. */
    FAULT_COUNT,
};

static void on_timer(struct mu_sim *sim, const struct mu_sim_event *event);

static void
later(struct mu_sim *sim, uint32_t machine, int64_t delay_us, mu_sim_handler *handler)
{
    mu_sim_world_after(&sim->world, delay_us,
                       (struct mu_sim_event){.handler = handler,
                                             .node = machine,
                                             .tag = sim->remotes.machines[machine].generation});
}

static void
on_start(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (sim->remotes.machines[event->node].generation == event->tag) {
        mu_sim_remote_start(sim, event->node);
    }
}

static void
on_power_on(struct mu_sim *sim, const struct mu_sim_event *event)
{
    mu_sim_remote_power_on(sim, event->node);
}

void
mu_sim_remote_trouble(struct mu_sim *sim, uint32_t machine, int64_t duration_us)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];

    if (self->troubled_us < sim->world.now_us + duration_us) {
        self->troubled_us = sim->world.now_us + duration_us;
    }
    if (machine < MU_SIM_REMOTE_FIRST) {
        sim->agents.has_op_failed[machine] = true;
    }
    mu_check_repeats_note_change(sim);
}

void
mu_sim_remote_power_on(struct mu_sim *sim, uint32_t machine)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];

    if (self->is_powered || self->is_dead ||
        (self->kind != MU_REMOTE_KIND_REMOTE && self->host == 0)) {
        return;
    }
    if (self->boots_count++ > 0) {
        mu_sim_story_tell(sim, 0, "%s boots", self->name);
        mu_sim_remote_trouble(sim, machine, 0);
    }
    self->is_powered = true;
    self->booted_us = sim->world.now_us;
    later(sim, machine, mu_sim_world_draw_wide(&sim->remotes.prng, 1000, 1500000), on_start);
}

static void
daemon_end(struct mu_sim *sim, uint32_t machine)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];

    if (self->is_powered) {
        mu_sim_link_hang_up(sim, machine);
    }
    mu_remote_free(self->daemon);
    self->daemon = NULL;
    self->ledger.runs.count = self->job_outbox.count = 0;
    self->ledger.synced_below = 0;
    self->generation++;
    self->timer_at_us = -1;
    self->frozen_us = 0;
    self->begun_count = self->asked.count = 0; /* After a cold start its numbers can repeat. */
    mu_sim_remote_orphan(sim, machine);
    mu_sim_remote_trouble(sim, machine, 0);
}

void
mu_sim_remote_member_silent(struct mu_sim *sim, uint32_t member)
{
    for (uint32_t i = MU_SIM_REMOTE_FIRST; i < sim->remotes.machines_count; i++) {
        struct mu_sim_machine *machine = &sim->remotes.machines[i];

        if (machine->peer == member && sim->remotes.stage == MU_SIM_REMOTE_STAGE_FAULTS) {
            machine->doubtful_s = DOUBTFUL_S;
        }
    }
}

void
mu_sim_remote_member_lost(struct mu_sim *sim, uint32_t member)
{
    if (!sim->remotes.machines) {
        return;
    }
    mu_sim_remote_member_silent(sim, member);
    if (sim->nodes[member].is_powered) {
        mu_sim_link_hang_up(sim, member);
    } else {
        mu_sim_remote_power_off(sim, member);
    }
    sim->remotes.member_links[member].count = 0;
    mu_sim_remote_orphan(sim, member);
}

void
/* NOLINTNEXTLINE(misc-no-recursion): a guest that is off has no host, so the chain ends. */
mu_sim_remote_power_off(struct mu_sim *sim, uint32_t machine)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    struct mu_sim_machine *self = &remotes->machines[machine];

    self->works = NULL;
    self->is_role_untracked &= sim->configs.wishes.remote.removed == machine;
    for (uint32_t i = 0; i < remotes->services_count; i++) {
        uint32_t guest = remotes->services[i].guest;

        self->services[i] = (struct mu_sim_copy){0};
        if (guest != 0 && guest != machine && remotes->machines[guest].host == machine) {
            mu_sim_remote_power_off(sim, guest);
        }
    }
    if (self->host != 0) {
        remotes->machines[self->host].services[self->container].is_active = false;
        self->host = 0;
    }
    if (self->is_powered) {
        mu_sim_story_tell(sim, 0, "%s loses power", self->name);
        self->is_powered = self->has_memory = false;
        self->reset_us = self->downtime_us = 0;
        daemon_end(sim, machine);
    }
}

/* The tag is 1 once the daemon has been asked to stop. */
static void
on_halting(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct mu_sim_machine *self = &sim->remotes.machines[event->node];
    struct mu_sim_event next = *event;

    if (self->downtime_us == 0) {
        return;
    }
    if (!self->daemon) {
        later(sim, event->node, self->downtime_us, on_power_on);
        mu_sim_remote_power_off(sim, event->node);
        return;
    }
    if (event->tag == 0 && self->frozen_us <= sim->world.now_us) {
        next.tag = 1;
        mu_sim_remote_step(sim, event->node,
                           (struct mu_remote_event){.type = MU_REMOTE_EVENT_SHUTDOWN});
    }
    mu_sim_world_after(&sim->world, 100000, next);
}

void
mu_sim_remote_reboot(struct mu_sim *sim, uint32_t machine, int64_t downtime_us)
{
    sim->remotes.machines[machine].downtime_us = downtime_us;
    mu_sim_world_after(&sim->world, 0,
                       (struct mu_sim_event){.handler = on_halting, .node = machine});
}

static void
reset(struct mu_sim *sim, uint32_t machine, const char *how)
{
    mu_sim_story_tell(sim, 0, "%s %s", sim->remotes.machines[machine].name, how);
    mu_check_remote_fenced(sim, machine, NULL);
    mu_sim_remote_power_off(sim, machine);
    later(sim, machine, mu_sim_world_draw_wide(&sim->remotes.prng, 500000, 30000000), on_power_on);
}

static void
on_watchdog(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (sim->remotes.machines[event->node].reset_us == sim->world.now_us) {
        reset(sim, event->node, "is reset by its watchdog");
    }
}

static void
on_watchdog_open(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct mu_sim_machine *self = &sim->remotes.machines[event->node];

    if (self->generation != event->tag) {
        return;
    }
    if (self->frozen_us > sim->world.now_us) {
        later(sim, event->node, 100000, on_watchdog_open);
        return;
    }
    mu_sim_remote_step(sim, event->node,
                       (struct mu_remote_event){.type = MU_REMOTE_EVENT_WATCHDOG,
                                                .watchdog.timeout_ms = self->watchdog_us / 1000});
}

/* Returns false if the daemon has ended. */
static bool
perform(struct mu_sim *sim, uint32_t machine, const struct mu_remote_effect *effect)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];

    switch (effect->type) {
    case MU_REMOTE_EFFECT_SEND:
    case MU_REMOTE_EFFECT_CLOSE:
        mu_sim_link_answer(sim, effect);
        break;
    case MU_REMOTE_EFFECT_EXEC:
        mu_check_preview_exec(sim, self->name, &effect->exec);
        mu_sim_job_check_exec(sim, machine, &effect->exec);
        (void)mu_sim_remote_exec(sim, machine, &effect->exec);
        break;
    case MU_REMOTE_EFFECT_KILL:
        mu_sim_remote_kill(sim, machine, effect->kill_exec_id);
        break;
    case MU_REMOTE_EFFECT_BIND:
        self->cluster = mu_arena_strdup(&sim->world.arena, effect->text);
        break;
    case MU_REMOTE_EFFECT_TAKEN:
        sim->remotes.takes_count++;
        mu_sim_feature_note(sim, MU_SIM_REMOTE);
        break;
    case MU_REMOTE_EFFECT_JOB:
        mu_sim_remote_job_receive(sim, machine, effect->call.bytes);
        break;
    case MU_REMOTE_EFFECT_ANSWER:
        break;
    case MU_REMOTE_EFFECT_REMEMBER:
        self->memory = effect->memory;
        self->has_memory = true;
        break;
    case MU_REMOTE_EFFECT_WATCHDOG_OPEN:
        if (!effect->watchdog.is_running) {
            self->watchdog_us = effect->watchdog.timeout_ms * 1000;
            self->reset_us = 0;
        }
        later(sim, machine, 0, on_watchdog_open);
        break;
    case MU_REMOTE_EFFECT_WATCHDOG_FEED:
        self->reset_us = sim->world.now_us + self->watchdog_us;
        later(sim, machine, self->watchdog_us, on_watchdog);
        break;
    case MU_REMOTE_EFFECT_WATCHDOG_STOP:
    case MU_REMOTE_EFFECT_WATCHDOG_CLOSE:
        self->reset_us = 0;
        break;
    case MU_REMOTE_EFFECT_TRACE:
        mu_sim_story_tell(sim, 0, "%s:   %s", self->name, effect->trace.text);
        break;
    case MU_REMOTE_EFFECT_RESET:
        reset(sim, machine, "resets itself");
        return false;
    case MU_REMOTE_EFFECT_EXIT:
        mu_sim_story_tell(sim, 0, "%s: daemon exits with %d", self->name, effect->exit_code);
        daemon_end(sim, machine);
        later(sim, machine, mu_sim_world_draw_wide(&sim->remotes.prng, 50000, 8000000), on_start);
        return false;
    }
    return true;
}

static void
timer_arm(struct mu_sim *sim, uint32_t machine)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];
    struct mu_instant deadline = mu_remote_deadline(self->daemon);
    int64_t at_us;

    if (deadline.ms == INT64_MAX) {
        self->timer_at_us = -1;
        return;
    }
    at_us = (deadline.ms - CLOCK_START_MS) * 1000 + self->booted_us;
    at_us = at_us > sim->world.now_us ? at_us : sim->world.now_us;
    if (at_us != self->timer_at_us) {
        self->timer_at_us = at_us;
        later(sim, machine, at_us - sim->world.now_us, on_timer);
    }
}

static void
on_timer(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_machine *self = &sim->remotes.machines[event->node];

    if (self->generation != event->tag || self->timer_at_us != sim->world.now_us) {
        return;
    }
    if (self->frozen_us > sim->world.now_us) {
        self->timer_at_us += 100000;
        later(sim, event->node, 100000, on_timer);
        return;
    }
    self->timer_at_us = -1;
    mu_sim_remote_step(sim, event->node, (struct mu_remote_event){.type = MU_REMOTE_EVENT_TIMER});
}

void
mu_sim_remote_step(struct mu_sim *sim, uint32_t machine, struct mu_remote_event event)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];
    struct mu_remote_effects effects;

    mu_assert(self->daemon);
    event.now.ms = (sim->world.now_us - self->booted_us) / 1000 + CLOCK_START_MS;
    mu_remote_handle_event(self->daemon, &event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        mu_sim_story_mix(&sim->story, (uint64_t)effects.items[i].type << 16 | machine);
        if (!perform(sim, machine, &effects.items[i])) {
            return;
        }
    }
    timer_arm(sim, machine);
}

/* A container has the boot id of its host. */
void
mu_sim_remote_start(struct mu_sim *sim, uint32_t machine)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];
    struct mu_remote_event event = {.type = MU_REMOTE_EVENT_BOOT};

    if (self->daemon || !self->is_powered || self->downtime_us != 0) {
        return;
    }
    self->daemon = mu_remote_new();
    self->generation++;
    if (self->troubled_us != 0) {
        mu_sim_remote_trouble(sim, machine, 0);
    }
    event.boot = (struct mu_remote_boot){
        .boot_id =
            mu_text_make(&sim->world.arena, "boot-%" PRIu64,
                         self->kind == MU_REMOTE_KIND_BUNDLE ? self->host : self->boots_count),
        .machine_id = mu_sim_feature_machine_id(&sim->options, self->boots_count),
        .incarnation = self->generation << 16 | machine,
        .processors = 2,
        .release = "sim",
        .cluster = self->cluster,
        .memory = self->has_memory ? &self->memory : NULL};
    mu_sim_remote_moved(sim, machine, &event.boot.moved, &event.boot.moved_count);
    mu_sim_remote_step(sim, machine, event);
}

void
mu_sim_remote_cut(struct mu_sim *sim, uint32_t machine, uint32_t mask, int64_t duration_us)
{
    sim->remotes.machines[machine].cut_mask = mask;
    if (mask != 0) {
        sim->remotes.machines[machine].doubtful_s = DOUBTFUL_S;
    }
    sim->remotes.machines[machine].cut_us = sim->world.now_us + duration_us;
    mu_sim_remote_trouble(sim, machine, duration_us);
}

static void
user_fence(struct mu_sim *sim, uint32_t machine)
{
    struct mu_event event = {
        .request = {.type = MU_REQUEST_FENCE, .node = sim->remotes.machines[machine].name}};

    mu_sim_remote_trouble(sim, machine, INT32_MAX);
    if (mu_sim_node_is_active(sim, 1)) {
        (void)mu_sim_client_ask(sim, 1, &event);
    }
}

static void
daemon_fault(struct mu_sim *sim, const struct mu_sim_fault *fault, enum fault kind)
{
    struct mu_sim_machine *self = &sim->remotes.machines[fault->node];

    if (!self->daemon) {
        return;
    }
    if (kind == FAULT_KILL) {
        daemon_end(sim, fault->node);
        later(sim, fault->node, fault->duration_us / 4, on_start);
    } else if (kind == FAULT_FREEZE) {
        self->frozen_us = sim->world.now_us + fault->duration_us;
        mu_sim_remote_trouble(sim, fault->node, fault->duration_us);
    } else if (self->frozen_us <= sim->world.now_us) {
        mu_sim_remote_step(sim, fault->node,
                           (struct mu_remote_event){.type = MU_REMOTE_EVENT_SHUTDOWN});
    }
}

static void
services_crash(struct mu_sim *sim, uint32_t machine)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;

    for (uint32_t i = 0; i < remotes->services_count; i++) {
        if (remotes->services[i].guest == 0) {
            remotes->machines[machine].services[i].is_active = false;
            remotes->machines[machine].services[i].is_promoted = false;
        }
    }
}

void
mu_sim_remote_begin_fault(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    static const char *const names[FAULT_COUNT] = {
        "power",  "kill", "freeze", "shutdown", "stall",   "cut",  "break",
        "repeat", "slow", "fail",   "crash",    "network", "fence"};
    struct mu_sim_machine *self = &sim->remotes.machines[fault->node];
    enum fault kind = (enum fault)(fault->random % FAULT_COUNT);
    int64_t until_us = sim->world.now_us + fault->duration_us;

    mu_sim_story_tell(sim, 0, "%s: %s", self->name, names[kind]);
    if (kind == FAULT_POWER) {
        mu_sim_remote_power_off(sim, fault->node);
        later(sim, fault->node, fault->duration_us, on_power_on);
    } else if (kind <= FAULT_SHUTDOWN) {
        daemon_fault(sim, fault, kind);
    } else if (kind <= FAULT_CUT) {
        mu_sim_remote_cut(sim, fault->node, kind == FAULT_CUT ? fault->mask : UINT32_MAX,
                          fault->duration_us);
    } else if (kind == FAULT_BREAK) {
        sim->remotes.machines[fault->node].doubtful_s = DOUBTFUL_S;
        mu_sim_link_break(sim, fault->node);
    } else if (kind == FAULT_CRASH) {
        services_crash(sim, fault->node);
    } else if (kind == FAULT_FENCE) {
        user_fence(sim, fault->node);
    } else if (kind == FAULT_NETWORK) {
        for (uint32_t i = 0; i < sim->options.remotes_count; i++) {
            mu_sim_remote_cut(sim, MU_SIM_REMOTE_FIRST + i, UINT32_MAX, fault->duration_us);
        }
    } else {
        *(kind == FAULT_REPEAT ? &self->repeat_us
          : kind == FAULT_SLOW ? &self->slow_us
                               : &self->fail_us) = until_us;
    }
}

void
mu_sim_remote_heal(struct mu_sim *sim)
{
    for (uint32_t i = MU_SIM_REMOTE_FIRST; i < sim->remotes.machines_count; i++) {
        struct mu_sim_machine *self = &sim->remotes.machines[i];

        self->frozen_us = self->cut_us = self->repeat_us = self->slow_us = self->fail_us = 0;
        mu_sim_remote_power_on(sim, i);
        mu_sim_remote_start(sim, i);
    }
}

void
mu_sim_remote_done(struct mu_sim *sim)
{
    for (uint32_t i = 0; i < sim->remotes.machines_count; i++) {
        mu_remote_free(sim->remotes.machines[i].daemon);
    }
}
