/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_guard.h"

#include <inttypes.h>
#include <string.h>

#include "base/panic.h"
#include "cts/sim/sim.h"

enum {
    SOCKET_US = 200, /* Constant, so that messages on the socket keep their order. */
    RESTART_US = 100000,
    CONNECT_US = 50000,
    WITNESS_HOST = 100,
};

static const struct mu_digest key = {0x73696d, 0x6b6579};

struct message {
    struct mu_span bytes;
    uint32_t from;
};

static void step(struct mu_sim *sim, uint32_t node, struct mu_guard_event event);
static void on_start(struct mu_sim *sim, const struct mu_sim_event *event);

/* Queues 'handler' for the present process of the guard. */
static void
later(struct mu_sim *sim, uint32_t node, int64_t delay_us, mu_sim_handler *handler, void *data)
{
    mu_sim_world_after(&sim->world, delay_us,
                       (struct mu_sim_event){.handler = handler,
                                             .node = node,
                                             .tag = sim->guards.items[node].generation,
                                             .data = data});
}

static bool
is_current(const struct mu_sim *sim, const struct mu_sim_event *event)
{
    return sim->guards.items[event->node].generation == event->tag;
}

static struct message *
message_make(struct mu_sim *sim, struct mu_span bytes, uint32_t from)
{
    struct message *message = mu_arena_new(&sim->world.arena, struct message, 1);

    message->bytes =
        (struct mu_span){mu_arena_copy(&sim->world.arena, bytes.data, bytes.size), bytes.size};
    message->from = from;
    return message;
}

static struct mu_guard_address
address_of(uint32_t node)
{
    uint8_t host = node == MU_SIM_WITNESS ? WITNESS_HOST : (uint8_t)node;

    return (struct mu_guard_address){{[10] = 0xff, 0xff, 192, 0, 2, host}, MU_GUARD_PORT};
}

/* ---- The connection to the daemon ---- */

static void
link_event_send(struct mu_sim *sim, uint32_t node)
{
    const struct mu_sim_guard *self = &sim->guards.items[node];
    const struct mu_event event = {
        .type = MU_EVENT_GUARD_LINK,
        .guard_link = {.is_connected = self->link != 0,
                       .is_record_bound =
                           self->record.size > 0 && mu_guard_is_record_armed(self->record),
                       .fault = self->link ? NULL : "muster-guard is not running"}};

    mu_sim_node_push(sim, node, &event);
}

static void
on_report(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (sim->guards.items[event->node].link == event->tag) {
        mu_sim_node_push(
            sim, event->node,
            &(struct mu_event){.type = MU_EVENT_GUARD_REPORT, .guard_report = event->data});
    }
}

static void
report_send(struct mu_sim *sim, uint32_t node)
{
    struct mu_sim_guard *self = &sim->guards.items[node];
    struct mu_guard_report *report;

    if (self->link == 0) {
        return;
    }
    report = mu_arena_new(&sim->world.arena, struct mu_guard_report, 1);
    mu_guard_make_report(self->logic, &sim->world.arena, report);
    self->is_lapsed = report->state == MU_GUARD_NO_LEASE;
    for (uint32_t i = 0; i < report->proofs_count; i++) {
        if (report->proofs[i].verdict == MU_GUARD_PROVEN) {
            mu_sim_lease_note_proof(sim, node, report->proofs[i].op_id);
        }
    }
    mu_sim_world_after(&sim->world, SOCKET_US,
                       (struct mu_sim_event){
                           .handler = on_report, .node = node, .tag = self->link, .data = report});
}

static void
on_connect(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_guard *self = &sim->guards.items[event->node];

    if (self->logic && self->link == 0 && sim->nodes[event->node].core) {
        self->link = ++sim->guards.next_number;
        report_send(sim, event->node);
        link_event_send(sim, event->node);
    }
}

static void
on_order(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct message *message = event->data;

    if (is_current(sim, event)) {
        struct mu_guard_order *order = &sim->guards.order;
        bool is_read = mu_guard_decode_order(message->bytes, &sim->world.arena, order);

        mu_assert(is_read);
        mu_sim_lease_note_order(sim, event->node, order);
        step(sim, event->node,
             (struct mu_guard_event){.type = MU_GUARD_EVENT_ORDER, .order = order});
    }
}

void
mu_sim_guard_order(struct mu_sim *sim, uint32_t node, const struct mu_guard_order *order)
{
    if (sim->guards.items[node].link != 0) {
        later(sim, node, SOCKET_US, on_order,
              message_make(sim, mu_guard_encode_order(order, &sim->world.arena), node));
    }
}

static void
on_hangup(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (is_current(sim, event)) {
        step(sim, event->node, (struct mu_guard_event){.type = MU_GUARD_EVENT_HANGUP});
    }
}

void
mu_sim_guard_daemon_lost(struct mu_sim *sim, uint32_t node)
{
    if (sim->guards.items[node].link != 0) {
        sim->guards.items[node].link = 0;
        later(sim, node, SOCKET_US, on_hangup, NULL);
    }
}

void
mu_sim_guard_daemon_started(struct mu_sim *sim, uint32_t node)
{
    const struct mu_sim_votes_options *votes = &sim->options.ring.votes;
    bool is_shrinking = votes->kind == MU_SIM_QUORUM_LAST_MAN_STANDING;
    struct mu_site_node *nodes;
    struct mu_site *site;

    if (!sim->options.has_guards && sim->options.token_ms == 0) {
        return;
    }
    nodes = mu_arena_new(&sim->world.arena, struct mu_site_node, sim->options.nodes_count);
    for (uint32_t i = 0; i < sim->options.nodes_count; i++) {
        nodes[i] = (struct mu_site_node){
            i + 1, 1 + votes->extra[i + 1], sim->nodes[i + 1].name, {address_of(i + 1)}, 1};
    }
    site = mu_arena_new(&sim->world.arena, struct mu_site, 1);
    *site = (struct mu_site){.nodes = nodes,
                             .nodes_count = sim->options.nodes_count,
                             .token_ms = sim->options.token_ms,
                             .detection_ms = sim->options.ring.detect_us_max / 1000,
                             .tie_breaker_id =
                                 is_shrinking || votes->kind == MU_SIM_QUORUM_TIE_BREAKER ? 1 : 0,
                             .is_last_man_standing = is_shrinking,
                             .cluster = 1,
                             .key = key};
    if (sim->options.has_guards) {
        link_event_send(sim, node);
    }
    mu_sim_node_push(sim, node, &(struct mu_event){.type = MU_EVENT_SITE, .site = site});
    if (sim->options.has_guards) {
        later(sim, node, CONNECT_US, on_connect, NULL);
    }
}

/* ---- The network ---- */

static bool
is_delivered(struct mu_sim *sim, uint32_t from, uint32_t to)
{
    struct mu_sim_guards *guards = &sim->guards;
    int64_t now_us = sim->world.now_us;
    bool is_lossy =
        now_us < guards->items[from].lossy_until_us || now_us < guards->items[to].lossy_until_us;

    if (from == MU_SIM_WITNESS || to == MU_SIM_WITNESS
            ? now_us < guards->items[from + to].remote_until_us
            : !sim->ring.is_linked[from][to]) {
        return false;
    }
    return !mu_sim_world_chance(&guards->prng, is_lossy ? 500 : sim->options.loss_chance);
}

static void
on_datagram(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct message *message = event->data;
    const struct mu_guard *logic = sim->guards.items[event->node].logic;

    if (logic && mu_guard_is_listening(logic)) {
        step(sim, event->node,
             (struct mu_guard_event){.type = MU_GUARD_EVENT_DATAGRAM,
                                     .datagram = {message->bytes, address_of(message->from)}});
    }
}

static void
datagram_send(struct mu_sim *sim, uint32_t node, const struct mu_guard_datagram *datagram)
{
    uint32_t to = datagram->peer.ip[15] == WITNESS_HOST ? MU_SIM_WITNESS : datagram->peer.ip[15];

    if (to <= sim->options.nodes_count && is_delivered(sim, node, to)) {
        later(sim, to, mu_sim_world_draw_wide(&sim->guards.prng, 100, 5000), on_datagram,
              message_make(sim, datagram->bytes, node));
    }
}

/* ---- The SBD disks ---- */

static void on_disk(struct mu_sim *sim, const struct mu_sim_event *event);

static void
exchange_continue(struct mu_sim *sim, uint32_t node, struct exchange *exchange)
{
    int64_t delay_ms = exchange_draw_delay_ms(&sim->guards.items[node].paths[exchange->disk],
                                              sim->world.now_us / 1000, &sim->guards.prng);

    later(sim, node, delay_ms * 1000, on_disk, exchange);
}

static void
on_disk(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct exchange *exchange = event->data;
    const struct trouble *path = &sim->guards.items[event->node].paths[exchange->disk];

    if (!is_current(sim, event)) {
        return;
    }
    if (exchange_advance(exchange, &sim->guards.disks[exchange->disk],
                         sim->world.now_us / 1000 < path->failing_ms, &sim->guards.prng)) {
        mu_sim_feature_note(sim, MU_SIM_SBD);
        step(sim, event->node,
             (struct mu_guard_event){.type = MU_GUARD_EVENT_DISK, .disk = exchange->result});
    } else {
        exchange_continue(sim, event->node, exchange);
    }
}

/* ---- The machine ---- */

static void
on_power_on(struct mu_sim *sim, const struct mu_sim_event *event)
{
    mu_sim_node_power_on(sim, event->node);
}

static void
machine_reset(struct mu_sim *sim, uint32_t node, const char *cause)
{
    mu_sim_story_tell(sim, node, "is reset by %s", cause);
    mu_check_repeats_note_change(sim);
    sim->guards.items[node].resets_count++;
    mu_sim_node_power_off(sim, node);
    later(sim, node, mu_sim_world_draw(&sim->guards.prng, 500000, 15500000), on_power_on, NULL);
}

static void
on_watchdog(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (sim->guards.items[event->node].fire_us == sim->world.now_us) {
        machine_reset(sim, event->node, "its watchdog");
    }
}

static void
on_stored(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (is_current(sim, event)) {
        sim->guards.items[event->node].record = ((const struct message *)event->data)->bytes;
        step(sim, event->node, (struct mu_guard_event){.type = MU_GUARD_EVENT_STORED});
    }
}

static void
on_opened(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (is_current(sim, event)) {
        step(sim, event->node,
             (struct mu_guard_event){.type = MU_GUARD_EVENT_WATCHDOG,
                                     .watchdog.timeout_ms =
                                         sim->guards.items[event->node].timeout_ms});
    }
}

static void
on_timer(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_guard *self = &sim->guards.items[event->node];

    if (is_current(sim, event) && self->timer_us == sim->world.now_us) {
        self->timer_us = -1;
        step(sim, event->node, (struct mu_guard_event){.type = MU_GUARD_EVENT_TIMER});
    }
}

/* Performs an effect after which the process goes on. */
static void
perform(struct mu_sim *sim, uint32_t node, const struct mu_guard_effect *effect)
{
    struct mu_sim_guard *self = &sim->guards.items[node];

    switch (effect->type) {
    case MU_GUARD_EFFECT_SEND:
        datagram_send(sim, node, &effect->send);
        break;
    case MU_GUARD_EFFECT_REMEMBER:
        self->memory = effect->memory;
        self->has_memory = true;
        break;
    case MU_GUARD_EFFECT_STORE:
        later(sim, node, mu_sim_world_draw_wide(&sim->guards.prng, 1000, 50000), on_stored,
              message_make(sim, effect->record, node));
        break;
    case MU_GUARD_EFFECT_OPEN:
        if (!effect->open.is_running || self->timeout_ms == 0) {
            self->timeout_ms = (effect->open.timeout_ms + 999) / 1000 * 1000;
            self->fire_us = 0;
        }
        later(sim, node, 0, on_opened, NULL);
        break;
    case MU_GUARD_EFFECT_FEED:
        self->fire_us = sim->world.now_us + self->timeout_ms * (1000 + self->late_permille);
        mu_sim_feature_note(sim, MU_SIM_GUARDS);
        later(sim, node, self->fire_us - sim->world.now_us, on_watchdog, NULL);
        break;
    case MU_GUARD_EFFECT_STOP:
    case MU_GUARD_EFFECT_CLOSE:
        self->fire_us = 0;
        break;
    case MU_GUARD_EFFECT_REPORT:
        report_send(sim, node);
        break;
    case MU_GUARD_EFFECT_TRACE:
        mu_sim_story_tell(sim, node, "  guard: %s", effect->trace.text);
        break;
    case MU_GUARD_EFFECT_DISK:
        exchange_continue(sim, node, exchange_new(&sim->world.arena, &effect->disk));
        break;
    case MU_GUARD_EFFECT_DANGER:
    case MU_GUARD_EFFECT_TEST:
    case MU_GUARD_EFFECT_RESET:
    case MU_GUARD_EFFECT_EXIT:
        break;
    }
}

static void
timer_arm(struct mu_sim *sim, uint32_t node)
{
    struct mu_sim_guard *self = &sim->guards.items[node];
    int64_t due_ms = mu_guard_next_timer(self->logic).ms;
    int64_t at_us = -1;

    if (due_ms != INT64_MAX) {
        /* Rounded up, or the timer would fire early for ever. */
        at_us = sim->nodes[node].booted_us + drift_to_true((due_ms - 1) * 1000, self->drift_ppm) +
                (self->drift_ppm != 0);
        at_us = at_us > sim->world.now_us ? at_us : sim->world.now_us;
    }
    if (at_us != self->timer_us && at_us >= 0) {
        later(sim, node, at_us - sim->world.now_us, on_timer, NULL);
    }
    self->timer_us = at_us;
}

static void
step(struct mu_sim *sim, uint32_t node, struct mu_guard_event event)
{
    struct mu_sim_guard *self = &sim->guards.items[node];
    int64_t uptime_us = sim->world.now_us - sim->nodes[node].booted_us;
    bool is_fed = true;

    event.now.ms = drift_to_clock(uptime_us, self->drift_ppm) / 1000 + 1;
    while (is_fed) {
        struct mu_guard_effects effects;

        is_fed = false;
        mu_guard_handle_event(self->logic, &event, &effects);
        for (uint32_t i = 0; i < effects.count; i++) {
            const struct mu_guard_effect *effect = &effects.items[i];

            mu_sim_story_mix(&sim->story, (uint64_t)effect->type << 16 | node);
            if (effect->type == MU_GUARD_EFFECT_RESET) {
                mu_sim_story_tell(sim, node, "  guard: %s", effect->reset.cause);
                machine_reset(sim, node,
                              effect->reset.action == MU_GUARD_OFF ? "its guard (off)"
                                                                   : "its guard");
                return;
            }
            if (effect->type == MU_GUARD_EFFECT_EXIT) {
                mu_sim_guard_kill(sim, node, RESTART_US);
                return;
            }
            is_fed |= effect->type == MU_GUARD_EFFECT_FEED;
            perform(sim, node, effect);
        }
        event = (struct mu_guard_event){.type = MU_GUARD_EVENT_FED, .now = event.now};
    }
    timer_arm(sim, node);
}

/* ---- The process ---- */

static void
on_start(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_guard *self = &sim->guards.items[event->node];
    const struct mu_guard_memory memory = self->memory;

    if (!is_current(sim, event)) {
        return;
    }
    self->logic = mu_guard_new();
    self->generation++;
    self->timer_us = -1;
    if (event->node != MU_SIM_WITNESS) {
        later(sim, event->node, CONNECT_US, on_connect, NULL);
    }
    step(sim, event->node,
         (struct mu_guard_event){.type = MU_GUARD_EVENT_BOOT,
                                 .boot = {.session = ++sim->guards.next_number << 20,
                                          .record = self->record,
                                          .memory = self->has_memory ? &memory : NULL,
                                          .is_witness = event->node == MU_SIM_WITNESS,
                                          .witness_key = key}});
}

static void
process_end(struct mu_sim_guard *self)
{
    mu_guard_free(self->logic);
    self->logic = NULL;
    self->link = 0;
    self->generation++;
}

void
mu_sim_guard_kill(struct mu_sim *sim, uint32_t node, int64_t down_us)
{
    struct mu_sim_guard *self = &sim->guards.items[node];
    bool was_connected = self->link != 0;

    if (!self->logic) {
        return;
    }
    mu_sim_story_tell(sim, node, "%s ends", node == MU_SIM_WITNESS ? "witness" : "guard");
    process_end(self);
    later(sim, node, down_us, on_start, NULL);
    if (was_connected) {
        link_event_send(sim, node);
    }
}

void
mu_sim_guard_restart(struct mu_sim *sim, uint32_t node)
{
    if (sim->guards.items[node].logic) {
        step(sim, node, (struct mu_guard_event){.type = MU_GUARD_EVENT_LEAVE});
    }
}

void
mu_sim_guard_power_on(struct mu_sim *sim, uint32_t node)
{
    if (sim->options.has_guards) {
        later(sim, node, mu_sim_world_draw_wide(&sim->guards.prng, 1000, 300000), on_start, NULL);
    }
}

void
mu_sim_guard_power_off(struct mu_sim *sim, uint32_t node)
{
    struct mu_sim_guard *self = &sim->guards.items[node];

    process_end(self);
    self->has_memory = false;
    self->fire_us = 0;
    self->timeout_ms = 0;
}

void
mu_sim_guard_init(struct mu_sim *sim)
{
    mu_sim_guard_power_on(sim, MU_SIM_WITNESS);
}

void
mu_sim_guard_done(struct mu_sim *sim)
{
    for (uint32_t node = 0; node <= MU_SIM_NODES_MAX; node++) {
        process_end(&sim->guards.items[node]);
    }
}
