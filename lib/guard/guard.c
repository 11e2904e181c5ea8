/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/guard.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/panic.h"
#include "base/text.h"
#include "guard/guard_private.h"

static const size_t SCRATCH_SIZE_MAX = 16 << 20;
/* A voter that was asked to stop gives the holders so long to do without it. */
static const int64_t LINGER_MS = 3000;

/* Not on an arena, which would write to every page. */
struct mu_guard *
mu_guard_new(void)
{
    struct mu_guard *guard = calloc(1, sizeof(*guard));

    mu_assert(guard);
    mu_arena_init(&guard->scratch, SCRATCH_SIZE_MAX);
    return guard;
}

void
mu_guard_free(struct mu_guard *guard)
{
    if (guard) {
        mu_arena_done(&guard->scratch);
        free(guard);
    }
}

/* The next process concludes from the memory that the watchdog runs, so that must be true. */
static void
state_save(struct mu_guard *guard)
{
    const struct mu_guard_memory *now = &guard->memory;
    struct mu_guard_memory *kept = &guard->remembered;

    if (mu_guard_needs_watchdog(guard) && !guard->device.is_running) {
        return;
    }
    if (now->lease_id != kept->lease_id || now->deadline_ms != kept->deadline_ms ||
        now->is_holding != kept->is_holding || now->has_lapsed != kept->has_lapsed) {
        *kept = *now;
        *mu_vec_add(&guard->scratch, &guard->effects) =
            (struct mu_guard_effect){.type = MU_GUARD_EFFECT_REMEMBER, .memory = *now};
    }
}

struct mu_guard_effect *
mu_guard_add_effect(struct mu_guard *guard, enum mu_guard_effect_type type)
{
    struct mu_guard_effect *effect;

    state_save(guard);
    effect = mu_vec_add(&guard->scratch, &guard->effects);
    effect->type = type;
    return effect;
}

void
mu_guard_trace(struct mu_guard *guard, enum mu_trace_level level, const char *format, ...)
{
    struct mu_guard_effect *effect = mu_guard_add_effect(guard, MU_GUARD_EFFECT_TRACE);
    va_list args;

    effect->trace.level = level;
    va_start(args, format);
    effect->trace.text = mu_text_vmake(&guard->scratch, format, args);
    va_end(args);
}

void
mu_guard_reset_node(struct mu_guard *guard, enum mu_guard_action action, const char *cause)
{
    struct mu_guard_effect *effect = mu_guard_add_effect(guard, MU_GUARD_EFFECT_RESET);

    effect->reset.action = action;
    effect->reset.cause = cause;
    guard->has_ended = true;
}

static void
boot_handle(struct mu_guard *guard, const struct mu_guard_boot *event)
{
    guard->started_ms = guard->now_ms;
    guard->session = event->session;
    guard->is_witness = event->is_witness;
    mu_guard_record_load(guard, event->record);
    if (event->is_witness) {
        guard->keys = (struct mu_guard_keys){.has_present = true, .present = event->witness_key};
        return;
    }
    if (event->memory) {
        guard->memory = guard->remembered = *event->memory;
        for (uint32_t i = 0; i < guard->arming.terms.disks_count; i++) {
            guard->disks[i].is_known = !guard->was_start_refused;
        }
    } else {
        guard->memory.lease_id = event->session;
    }
    /* The record lags behind a release, and is ahead of a binding. */
    if (mu_guard_is_armed(guard) && guard->memory.deadline_ms == INT64_MAX) {
        guard->arming.phase = MU_GUARD_FREE;
        (void)mu_guard_record_mark_dirty(guard);
    }
    if (!mu_guard_is_armed(guard)) {
        guard->memory.deadline_ms = INT64_MAX;
    }
    guard->arming.announced_ms = guard->now_ms;
    mu_guard_holder_check_expiry(guard);
    if (!guard->has_ended) {
        mu_guard_watchdog_boot(guard);
        mu_guard_holder_renew_now(guard);
    }
}

static void
policy_apply(struct mu_guard *guard, const struct mu_guard_order *order)
{
    struct mu_guard_policy *policy = &guard->policy;
    bool is_on = order->terms.voters_count > 0;

    if (order->may_drop && !is_on) {
        mu_guard_voter_clear_bindings(guard);
    }
    if ((is_on ? mu_guard_terms_equal(&policy->terms, &order->terms)
               : policy->terms.voters_count == 0) &&
        policy->is_wanted == (is_on && order->is_wanted) &&
        (!is_on ||
         (policy->is_outage_default == order->is_outage_default &&
          policy->is_start_clean == order->is_start_clean && policy->action == order->action))) {
        return;
    }
    if (is_on) {
        mu_guard_keys_change(guard, order->terms.key);
        /* Before too: a removed node might have announced its binding once more. */
        mu_guard_voter_clear_nonvoter_bindings(guard);
        mu_guard_copy_terms(&policy->terms, &order->terms);
        mu_guard_voter_clear_nonvoter_bindings(guard);
    } else {
        policy->terms.voters_count = policy->terms.disks_count = 0;
    }
    policy->is_wanted = is_on && order->is_wanted;
    policy->is_outage_default = order->is_outage_default;
    policy->is_start_clean = order->is_start_clean;
    policy->action = order->action;
    (void)mu_guard_record_mark_dirty(guard);
    mu_guard_holder_renew_now(guard);
}

/* Null stands for a musterd that has gone. */
static void
musterd_order_handle(struct mu_guard *guard, const struct mu_guard_order *order)
{
    struct mu_guard_policy *policy = &guard->policy;

    if (!order || !policy->is_connected) {
        guard->report_id = 0;
    }
    if (order && order->has_claim && !policy->has_claim) {
        mu_guard_holder_renew_now(guard);
    }
    policy->has_claim = order && order->has_claim;
    policy->is_connected = order != NULL;
    policy->order_number = order ? order->number : 0;
    policy->may_drop = order && order->has_policy && order->may_drop;
    policy->work = order ? order->work : MU_GUARD_WORK_UNKNOWN;
    policy->lease_id = order ? order->lease_id : 0;
    if (order && order->has_policy) {
        policy_apply(guard, order);
    }
    mu_guard_revoker_set_requests(guard, order ? order->revocations : NULL,
                                  order ? order->revocations_count : 0);
}

static void
datagram_handle(struct mu_guard *guard, const struct mu_guard_datagram *datagram)
{
    uint32_t self_id = guard->is_witness ? MU_GUARD_WITNESS_ID : guard->arming.terms.self_id;
    const struct mu_digest *key;
    struct mu_guard_packet packet;
    struct mu_guard_packet reply;

    if (!mu_guard_decode_packet(datagram->bytes, &packet)) {
        return;
    }
    key = mu_guard_keys_find(guard, packet.key_id);
    if (packet.type != MU_GUARD_WRONG_KEY && key && !mu_guard_is_authentic(datagram->bytes, *key)) {
        return;
    }
    if (packet.type != MU_GUARD_RENEW) {
        mu_guard_holder_handle_reply(guard, &packet, &datagram->peer);
        return;
    }
    if (!key) {
        /* Shorter than the request, so it amplifies no attack. */
        reply = packet;
        reply.type = MU_GUARD_WRONG_KEY;
        reply.entries_count = 0;
    } else if (packet.voter_id != self_id || packet.holder_id == self_id ||
               !mu_guard_voter_handle_renewal(guard, &packet, &reply)) {
        return;
    }
    mu_guard_add_effect(guard, MU_GUARD_EFFECT_SEND)->send = (struct mu_guard_datagram){
        mu_guard_encode_packet(&reply, key ? *key : (struct mu_digest){0}, &guard->scratch),
        datagram->peer};
    mu_guard_keys_retire_previous(guard);
}

static void
event_dispatch(struct mu_guard *guard, const struct mu_guard_event *event)
{
    switch (event->type) {
    case MU_GUARD_EVENT_BOOT:
        boot_handle(guard, &event->boot);
        break;
    case MU_GUARD_EVENT_TIMER:
        break;
    case MU_GUARD_EVENT_DATAGRAM:
        datagram_handle(guard, &event->datagram);
        break;
    case MU_GUARD_EVENT_ORDER:
        musterd_order_handle(guard, event->order);
        break;
    case MU_GUARD_EVENT_HANGUP:
        musterd_order_handle(guard, NULL);
        break;
    case MU_GUARD_EVENT_STORED:
        mu_guard_record_write_done(guard, event->store_fault);
        break;
    case MU_GUARD_EVENT_WATCHDOG:
        mu_guard_watchdog_handle_opened(guard, &event->watchdog);
        break;
    case MU_GUARD_EVENT_FED:
        mu_guard_watchdog_handle_fed(guard);
        break;
    case MU_GUARD_EVENT_DISK:
        mu_guard_disks_handle_result(guard, &event->disk);
        break;
    case MU_GUARD_EVENT_LEAVE:
        guard->leave_ms = guard->leave_ms != 0 ? guard->leave_ms : guard->now_ms + LINGER_MS;
        break;
    case MU_GUARD_EVENT_TEST:
        mu_guard_watchdog_test(guard);
        break;
    }
}

static void
report_send_if_changed(struct mu_guard *guard)
{
    struct mu_guard_report *report = mu_arena_new(&guard->scratch, struct mu_guard_report, 1);
    struct mu_span bytes;
    uint64_t id;

    mu_guard_make_report(guard, &guard->scratch, report);
    bytes = mu_guard_encode_report(report, &guard->scratch);
    id = mu_digest_of(bytes.data, bytes.size).low | 1;
    if (id != guard->report_id) {
        guard->report_id = id;
        (void)mu_guard_add_effect(guard, MU_GUARD_EFFECT_REPORT);
    }
}

/* An exit can feed the watchdog, because systemd closes the descriptor of a stopped unit. */
static bool
may_exit(const struct mu_guard *guard)
{
    bool must_watch = mu_guard_needs_watchdog(guard);

    if (must_watch && !mu_guard_watchdog_fires_by(guard, guard->memory.deadline_ms)) {
        return false;
    }
    return guard->now_ms >= guard->leave_ms ||
           (!mu_guard_voter_is_needed(guard) && guard->store.writing == 0 &&
            !(must_watch && guard->arming.phase == MU_GUARD_RELEASING));
}

static void
exit_if_safe(struct mu_guard *guard)
{
    if (guard->leave_ms != 0 && may_exit(guard)) {
        mu_guard_watchdog_close_on_exit(guard);
        (void)mu_guard_add_effect(guard, MU_GUARD_EFFECT_EXIT);
        guard->has_ended = true;
    }
}

static void
state_machines_advance(struct mu_guard *guard)
{
    if (!guard->is_witness) {
        mu_guard_holder_extend_lease(guard);
        mu_guard_holder_track_workload(guard);
        mu_guard_arming_advance_phase(guard);
        mu_guard_watchdog_check_late_feed(guard);
        if (guard->has_ended) {
            return;
        }
        mu_guard_watchdog_update_device(guard);
        /* Nothing is announced or reported before the watchdog is known to run. */
        if (guard->device.is_feeding) {
            return;
        }
        mu_guard_revoker_advance_ops(guard);
        mu_guard_holder_renew_if_due(guard);
        report_send_if_changed(guard);
    }
    mu_guard_record_write_if_dirty(guard);
    exit_if_safe(guard);
}

void
mu_guard_handle_event(struct mu_guard *guard, const struct mu_guard_event *event,
                      struct mu_guard_effects *ret_effects)
{
    mu_assert(event->now.ms > 0 && event->now.ms >= guard->now_ms);
    mu_arena_reset(&guard->scratch);
    guard->effects = (__typeof__(guard->effects)){0};
    guard->now_ms = event->now.ms;
    if (!guard->has_ended) {
        mu_guard_holder_check_expiry(guard);
    }
    if (!guard->has_ended) {
        event_dispatch(guard, event);
    }
    if (!guard->has_ended) {
        state_machines_advance(guard);
        state_save(guard);
    }
    *ret_effects = (struct mu_guard_effects){guard->effects.items, (uint32_t)guard->effects.count};
}

struct mu_instant
mu_guard_next_timer(const struct mu_guard *guard)
{
    const struct mu_guard_store *store = &guard->store;
    const int64_t times_ms[] = {
        mu_guard_holder_next_renewal_ms(guard), mu_guard_watchdog_due_ms(guard),
        guard->memory.deadline_ms != 0 ? mu_guard_holder_expiry_ms(guard) : INT64_MAX,
        store->writing == 0 && store->stored != store->version ? store->retry_ms : INT64_MAX,
        guard->leave_ms != 0 ? guard->now_ms + MU_GUARD_RETRY_MS : INT64_MAX};
    struct mu_instant due = MU_INSTANT_NEVER;

    for (size_t i = 0; !guard->has_ended && i < sizeof(times_ms) / sizeof(times_ms[0]); i++) {
        due = mu_instant_min(due, (struct mu_instant){times_ms[i]});
    }
    return due;
}

bool
mu_guard_is_listening(const struct mu_guard *guard)
{
    return guard->keys.has_present;
}

bool
mu_guard_has_packet_key(const struct mu_guard *guard, struct mu_span bytes)
{
    struct mu_guard_packet packet;

    return mu_guard_decode_packet(bytes, &packet) && mu_guard_keys_find(guard, packet.key_id);
}
