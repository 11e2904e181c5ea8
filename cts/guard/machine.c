/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A machine: its power and clock, the process of its guard, its record and its watchdog. */

#include "cts/guard/world.h"

enum { BOOT_CLOCK_MS = 5000, RESET_MS_MAX = 40, CALM_MS = 270 };

static int64_t
clock_ms(const struct machine *machine)
{
    return BOOT_CLOCK_MS + drift_to_clock(world.now_ms - machine->booted_ms, machine->drift_ppm);
}

static void
watchdog_feed(struct machine *machine)
{
    struct watchdog *watchdog = &machine->watchdog;

    watchdog->fire_ms = world.now_ms + watchdog->timeout_ms * watchdog->permille / 1000;
    if (watchdog->event_ms <= world.now_ms || watchdog->fire_ms < watchdog->event_ms) {
        watchdog->event_ms = watchdog->fire_ms;
        world_post(EVENT_WATCHDOG, machine, watchdog->fire_ms - world.now_ms, NULL);
    }
}

static void
process_end(struct machine *machine, bool feeds)
{
    if (machine->writing.size > 0 && world_chance(50)) {
        machine->record = machine->writing;
    }
    if (feeds && machine->watchdog.is_open && machine->watchdog.fire_ms != 0) {
        watchdog_feed(machine);
    }
    machine->watchdog.is_open &= !machine->watchdog.is_unkept;
    mu_guard_free(machine->guard);
    machine->guard = NULL;
    machine->process_epoch++;
    machine->writing = (struct mu_span){0};
    machine->effects.count = 0;
    machine->has_answer = false;
    machine->has_sent_empty = machine->is_empty;
    machine->stalled_ms = machine->timer_ms = 0;
    daemon_reconnect(machine);
}

static void
process_start(struct machine *machine)
{
    bool is_witness = machine->index >= NODES_MAX;

    world_trace(machine, "the guard starts");
    machine->guard = mu_guard_new();
    machine_step(machine,
                 (struct mu_guard_event){
                     .type = MU_GUARD_EVENT_BOOT,
                     .boot = {mu_prng_next(&world.prng) | 1, machine->record,
                              machine->has_memory ? &machine->memory : NULL, is_witness,
                              network_key(is_witness ? (machine->index - NODES_MAX) % 2 : 0)}});
    daemon_reconnect(machine);
}

void
machine_boot(struct machine *machine)
{
    if (machine->is_on) {
        return;
    }
    machine->is_on = true;
    machine->is_empty = machine->has_sent_empty = true;
    machine->booted_ms = world.now_ms;
    world_post(EVENT_START, machine, world_between(0, 50), NULL);
    if (machine->index < NODES_MAX) {
        daemon_start(machine);
    }
}

void
machine_cut_power(struct machine *machine)
{
    machine->is_on = machine->is_running = machine->is_halting = machine->has_memory = false;
    machine->daemon.is_up = false;
    machine->boot_epoch++;
    machine->watchdog.is_open = machine->watchdog.is_lost = false;
    machine->watchdog.fire_ms = machine->watchdog.event_ms = machine->paused_ms = 0;
    process_end(machine, false);
    daemon_stop(machine);
}

void
machine_crash(struct machine *machine, int64_t restart_ms)
{
    if (machine->guard) {
        world_trace(machine, "the guard crashes");
        process_end(machine, machine->watchdog.is_unkept);
        world_post(EVENT_START, machine, restart_ms, NULL);
    }
}

void
machine_pause(struct machine *machine, int64_t duration_ms)
{
    machine->paused_ms = world.now_ms + duration_ms;
    machine->booted_ms += duration_ms;
    machine->watchdog.fire_ms += machine->watchdog.fire_ms != 0 ? duration_ms : 0;
}

static void
reset_check(struct machine *machine, const char *cause)
{
    world_trace(machine, "RESET: %s", cause);
    if (machine->is_empty && !machine->watchdog.is_lost) {
        world_fail(machine, "needless reset of an empty node: %s", cause);
    } else if (world.spared & (1U << machine->index)) {
        world_fail(machine, "needless reset: %s", cause);
    }
}

static void
reset_finish(struct machine *machine)
{
    world.totals.resets++;
    machine->reset_ms = world.now_ms;
    machine_cut_power(machine);
    if (world.reboot_ms != 0) {
        action_plan(world.reboot_ms, (struct action){ACTION_BOOT, machine->index, 0, 0});
    }
}

static void
watchdog_open(struct machine *machine, const struct mu_guard_effect *effect)
{
    struct watchdog *watchdog = &machine->watchdog;
    int64_t timeout_ms = (effect->open.timeout_ms + 999) / 1000 * 1000;

    machine->has_answer = true;
    machine->answer = (struct mu_guard_event){.type = MU_GUARD_EVENT_WATCHDOG};
    watchdog->is_lost =
        world.now_ms < watchdog->broken_ms && !watchdog->is_open && watchdog->fire_ms != 0;
    if (world.now_ms < watchdog->broken_ms) {
        machine->answer.watchdog.fault = "the watchdog is busy";
        return;
    }
    watchdog->is_open = true;
    if (!effect->open.is_running) {
        watchdog->timeout_ms = timeout_ms > watchdog->least_ms ? timeout_ms : watchdog->least_ms;
        watchdog->fire_ms = 0;
    }
    machine->answer.watchdog = (struct mu_guard_watchdog){NULL, watchdog->timeout_ms,
                                                          watchdog->is_unkept, watchdog->timing};
}

static void
watchdog_perform(struct machine *machine, const struct mu_guard_effect *effect)
{
    struct watchdog *watchdog = &machine->watchdog;

    if (effect->type == MU_GUARD_EFFECT_OPEN) {
        watchdog_open(machine, effect);
    } else if (effect->type != MU_GUARD_EFFECT_FEED) {
        watchdog->fire_ms = watchdog->is_open ? 0 : watchdog->fire_ms;
        watchdog->is_open &= effect->type == MU_GUARD_EFFECT_STOP;
    } else if (world.now_ms < watchdog->broken_ms || !watchdog->is_open) {
        machine->has_answer = true;
        machine->answer = (struct mu_guard_event){.type = MU_GUARD_EVENT_WATCHDOG,
                                                  .watchdog.fault = "a keepalive has failed"};
    } else {
        watchdog_feed(machine);
        if (world.now_ms - machine->stepped_ms > MU_GUARD_LATE_MS / 2) {
            machine->calm_ms = world.now_ms + CALM_MS;
        }
        machine->has_answer = true;
        machine->answer = (struct mu_guard_event){.type = MU_GUARD_EVENT_FED};
    }
}

static void
store_begin(struct machine *machine, struct mu_span record)
{
    int64_t delay_ms = world_between(1, world.now_ms < machine->store.slow_ms ? 3000 : 20);

    if (machine->writing.size > 0) {
        world_fail(machine, "two records are stored at once");
    }
    if (world.now_ms < machine->store.hung_ms) {
        delay_ms += machine->store.hung_ms - world.now_ms;
    }
    machine->writing =
        (struct mu_span){mu_arena_copy(&world.arena, record.data, record.size), record.size};
    world_post(EVENT_STORED, machine, delay_ms, NULL);
}

static void
store_finish(struct machine *machine)
{
    bool has_failed = world.now_ms < machine->store.failing_ms;

    if (!has_failed || world_chance(30)) {
        machine->record = machine->writing;
    }
    machine->writing = (struct mu_span){0};
    machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_STORED,
                                                  .store_fault = has_failed ? "no space" : NULL});
}

/* When a unit is stopped, systemd closes the descriptor that it has kept. */
static void
process_exit(struct machine *machine)
{
    world_trace(machine, "the guard exits");
    process_end(machine, machine->watchdog.is_unkept || world_chance(50));
    if (!machine->is_halting) {
        world_post(EVENT_START, machine, machine->restart_ms, NULL);
    } else if (!machine->is_running) {
        machine_cut_power(machine);
    }
}

static void
effect_perform(struct machine *machine, const struct mu_guard_effect *effect)
{
    switch (effect->type) {
    case MU_GUARD_EFFECT_SEND:
        network_send(machine, &effect->send);
        break;
    case MU_GUARD_EFFECT_REMEMBER:
        machine->memory = effect->memory;
        machine->has_memory = true;
        break;
    case MU_GUARD_EFFECT_STORE:
        store_begin(machine, effect->record);
        break;
    case MU_GUARD_EFFECT_OPEN:
    case MU_GUARD_EFFECT_FEED:
    case MU_GUARD_EFFECT_STOP:
    case MU_GUARD_EFFECT_CLOSE:
        watchdog_perform(machine, effect);
        break;
    case MU_GUARD_EFFECT_RESET:
        reset_check(machine, effect->reset.cause);
        world_post(EVENT_RESET, machine, world_between(0, RESET_MS_MAX), NULL);
        machine->stalled_ms = world.now_ms + RESET_MS_MAX + 1;
        break;
    case MU_GUARD_EFFECT_DISK:
        disk_submit(machine, &effect->disk);
        break;
    case MU_GUARD_EFFECT_REPORT:
        daemon_take_report(machine);
        break;
    case MU_GUARD_EFFECT_TRACE:
        world_trace(machine, "| %s", effect->trace.text);
        break;
    case MU_GUARD_EFFECT_EXIT:
        process_exit(machine);
        break;
    case MU_GUARD_EFFECT_DANGER:
    case MU_GUARD_EFFECT_TEST:
        break;
    }
}

static void
timer_set(struct machine *machine)
{
    int64_t due_ms = mu_guard_next_timer(machine->guard).ms;
    int64_t delay_ms;

    if (due_ms == INT64_MAX) {
        return;
    }
    delay_ms = drift_to_true(due_ms - clock_ms(machine), machine->drift_ppm);
    delay_ms = delay_ms > 0 ? delay_ms : 0;
    if (machine->timer_ms == 0 || world.now_ms + delay_ms + 2 < machine->timer_ms) {
        delay_ms += world_between(1, world.is_rough && world_chance(5) ? 60 : 2);
        machine->timer_ms = world.now_ms + delay_ms;
        world_post(EVENT_TIMER, machine, delay_ms, NULL);
    }
}

/* An exit can feed the watchdog, and nothing checks afterwards whether that was late. The
 * protocol assumes that it is not, so there is no trap in such a step. */
static bool
trap_spring(struct machine *machine)
{
    struct trap *trap = &machine->trap;
    const struct mu_guard_effects *effects = &machine->effects;

    if (!trap->is_set || trap->before != effects->items[0].type ||
        world.now_ms < machine->calm_ms ||
        effects->items[effects->count - 1].type == MU_GUARD_EFFECT_EXIT) {
        return false;
    }
    trap->is_set = false;
    world_trace(machine, "the guard stops for %lld ms before an effect of type %u",
                (long long)trap->duration_ms, trap->before);
    if (world.is_rough && world_chance(60)) {
        action_plan(trap->duration_ms + world_between(2, 20),
                    (struct action){ACTION_STALL, machine->index, 0, 4 * world.config.outage_ms});
    }
    if (trap->is_crash) {
        machine_crash(machine, trap->duration_ms);
    } else {
        machine->stalled_ms = world.now_ms + trap->duration_ms;
        world_post(EVENT_WAKE, machine, trap->duration_ms, NULL);
    }
    return true;
}

static void
guard_step(struct machine *machine, struct mu_guard_event *event)
{
    world.totals.steps++;
    machine->stepped_ms = world.now_ms;
    event->now.ms = clock_ms(machine);
    mu_guard_handle_event(machine->guard, event, &machine->effects);
}

void
machine_resume(struct machine *machine)
{
    while (machine->guard && machine->stalled_ms <= world.now_ms) {
        if (machine->effects.count > 0) {
            if (!trap_spring(machine)) {
                machine->effects.count--;
                effect_perform(machine, machine->effects.items++);
            }
        } else if (machine->has_answer) {
            machine->has_answer = false;
            guard_step(machine, &machine->answer);
        } else {
            machine->is_empty = machine->has_sent_empty;
            return;
        }
    }
}

void
machine_step(struct machine *machine, struct mu_guard_event event)
{
    guard_step(machine, &event);
    machine_resume(machine);
    if (machine->guard) {
        timer_set(machine);
    }
}

static void
timer_fire(struct machine *machine)
{
    machine->timer_ms = 0;
    if (mu_guard_next_timer(machine->guard).ms > clock_ms(machine)) {
        timer_set(machine);
        return;
    }
    machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_TIMER});
    if (machine->guard && machine->stalled_ms <= world.now_ms &&
        mu_guard_next_timer(machine->guard).ms <= clock_ms(machine)) {
        world_fail(machine, "the guard spins: its timer is due again at once");
    }
}

static void
watchdog_check(struct machine *machine)
{
    struct watchdog *watchdog = &machine->watchdog;

    if (watchdog->fire_ms != 0 && watchdog->fire_ms <= world.now_ms) {
        reset_check(machine, "the watchdog has fired");
        reset_finish(machine);
    } else if (watchdog->fire_ms != 0 && watchdog->event_ms <= world.now_ms) {
        watchdog->event_ms = watchdog->fire_ms;
        world_post(EVENT_WATCHDOG, machine, watchdog->fire_ms - world.now_ms, NULL);
    }
}

void
machine_handle(const struct event *event)
{
    struct machine *machine = event->machine;
    const struct datagram *datagram = event->data;

    if (event->type == EVENT_DATAGRAM) {
        machine_step(machine, (struct mu_guard_event){
                                  .type = MU_GUARD_EVENT_DATAGRAM,
                                  .datagram = {datagram->bytes, network_address(datagram->from)}});
    } else if (event->type == EVENT_WAKE ||
               (event->type == EVENT_TIMER && machine->timer_ms <= world.now_ms)) {
        timer_fire(machine);
    } else if (event->type == EVENT_STORED) {
        store_finish(machine);
    } else if (event->type == EVENT_LEAVE) {
        machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_LEAVE});
    } else if (event->type == EVENT_WATCHDOG) {
        watchdog_check(machine);
    } else if (event->type == EVENT_RESET) {
        reset_finish(machine);
    } else if (event->type == EVENT_START && !machine->guard) {
        process_start(machine);
    }
}
