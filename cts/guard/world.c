/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queue of events, in virtual time. */

#include "cts/guard/world.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/panic.h"
#include "base/text.h"

enum { EVENTS_MAX = 1 << 16 };

struct world world;

/* A binary heap. */
static struct event events[EVENTS_MAX];
static uint32_t events_count;
static uint64_t posted_count;

int64_t
world_between(int64_t least, int64_t most)
{
    return least + (int64_t)mu_prng_below(&world.prng, (uint64_t)(most - least + 1));
}

uint32_t
world_below(uint32_t bound)
{
    return (uint32_t)mu_prng_below(&world.prng, bound);
}

bool
world_chance(uint32_t percent)
{
    return world_below(100) < percent;
}

void
world_trace(const struct machine *machine, const char *format, ...)
{
    va_list args;

    if (world.tells_story) {
        printf("%8.3f %-4s ", (double)world.now_ms / 1000, machine ? machine->name : "");
        va_start(args, format);
        (void)vprintf(format, args);
        va_end(args);
        putchar('\n');
    }
}

void
world_fail(const struct machine *machine, const char *format, ...)
{
    char text[sizeof(world.failure) - 40];
    va_list args;

    if (world.is_over) {
        return;
    }
    va_start(args, format);
    (void)mu_text_vformat(text, sizeof(text), format, args);
    va_end(args);
    (void)mu_text_format(world.failure, sizeof(world.failure), "%s (%s at %.3f s)", text,
                         machine->name, (double)world.now_ms / 1000);
    world.is_over = true;
}

static bool
is_before(const struct event *a, const struct event *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->number < b->number;
}

static void
event_push(struct event event)
{
    uint32_t at = events_count++;

    mu_assert(events_count <= EVENTS_MAX);
    for (; at > 0 && is_before(&event, &events[(at - 1) / 2]); at = (at - 1) / 2) {
        events[at] = events[(at - 1) / 2];
    }
    events[at] = event;
}

static struct event
event_pop(void)
{
    struct event first = events[0];
    struct event last = events[--events_count];
    uint32_t at = 0;

    for (uint32_t child = 1; child < events_count; at = child, child = 2 * at + 1) {
        child += child + 1 < events_count && is_before(&events[child + 1], &events[child]);
        if (!is_before(&events[child], &last)) {
            break;
        }
        events[at] = events[child];
    }
    events[at] = last;
    return first;
}

static uint32_t
epoch_of(enum event_type type, const struct machine *machine)
{
    if (type >= EVENT_TICK || type == EVENT_DATAGRAM) {
        return 0;
    }
    return type >= EVENT_WATCHDOG ? machine->boot_epoch : machine->process_epoch;
}

void
world_post(enum event_type type, struct machine *machine, int64_t delay_ms, void *data)
{
    event_push((struct event){world.now_ms + delay_ms, ++posted_count, type,
                              epoch_of(type, machine), machine, data});
}

/* Returns false if 'event' is void or has to wait. It keeps its number, and so its order. */
static bool
event_admit(struct event event)
{
    struct machine *machine = event.machine;
    bool is_for_guard = event.type <= EVENT_LEAVE;

    if (event.epoch != epoch_of(event.type, machine) || (is_for_guard && !machine->guard)) {
        return false;
    }
    if (is_for_guard && machine->paused_ms <= world.now_ms) {
        machine_resume(machine);
    }
    event.at_ms = machine->paused_ms;
    if (is_for_guard && machine->stalled_ms > event.at_ms) {
        event.at_ms = machine->stalled_ms;
    }
    if (event.at_ms > world.now_ms) {
        event_push(event);
        return false;
    }
    return event.epoch == epoch_of(event.type, machine) && (!is_for_guard || machine->guard);
}

static void
event_handle(const struct event *event)
{
    switch (event->type) {
    case EVENT_TIMER:
    case EVENT_WAKE:
    case EVENT_DATAGRAM:
    case EVENT_STORED:
    case EVENT_LEAVE:
    case EVENT_WATCHDOG:
    case EVENT_RESET:
    case EVENT_START:
        machine_handle(event);
        break;
    case EVENT_DISK_ACCESS:
    case EVENT_DISK_RESULT:
        disk_handle(event);
        break;
    case EVENT_ORDER:
    case EVENT_REPORT:
    case EVENT_CONFIRMED:
        daemon_handle(event);
        break;
    case EVENT_TICK:
        for (uint32_t i = 0; i < world.nodes_count; i++) {
            daemon_tick(&world.machines[i]);
        }
        scenario_tick();
        world_post(EVENT_TICK, NULL, TICK_MS, NULL);
        break;
    case EVENT_ACTION:
        action_perform(event->data);
        break;
    }
}

void
world_run(uint64_t seed, bool tells_story)
{
    world = (struct world){.now_ms = 1, .tells_story = tells_story};
    events_count = 0;
    mu_arena_init(&world.arena, 1 << 30);
    mu_prng_init(&world.prng, seed);
    scenario_begin(seed);
    world_post(EVENT_TICK, NULL, TICK_MS, NULL);
    while (!world.is_over) {
        struct event event = event_pop();

        world.now_ms = event.at_ms;
        if (!event.machine || event_admit(event)) {
            event_handle(&event);
        }
    }
    world.totals.time_ms = world.now_ms;
    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        mu_guard_free(world.machines[i].guard);
    }
    mu_arena_done(&world.arena);
}
