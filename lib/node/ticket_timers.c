/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/ticket_timers.h"

#include <string.h>

#include "node/core_private.h"
#include "replica/ticket.h"

static const int64_t RESEND_MS = 2000;

/* One clock that is ahead shortens no lease, and none that is behind prolongs it. */
static int64_t
lease_remaining_ms(const struct mu_core *core, const struct mu_ticket_timer *timer)
{
    int64_t now_ms = core->wall_ms < core->state.wall_ms ? core->wall_ms : core->state.wall_ms;
    int64_t granted_ms = timer->record.granted_s * 1000;

    return timer->record.expiry_s * 1000 - (now_ms > granted_ms ? now_ms : granted_ms);
}

static void
timer_update(const struct mu_core *core, struct mu_ticket_timer *timer,
             const struct mu_status_ticket *ticket)
{
    const struct mu_ticket_record former = timer->record;

    timer->record = mu_ticket_get_record(ticket);
    if (former.granted_s == timer->record.granted_s && former.expiry_s == timer->record.expiry_s &&
        (former.is_granted || !ticket->is_granted)) {
        timer->record.was_leased = former.was_leased;
    } else if (mu_ticket_has_lease(ticket)) {
        timer->record.was_leased = true;
        timer->due = mu_instant_after(core->now, lease_remaining_ms(core, timer));
    } else if (mu_state_level(&core->state) < MU_FEATURE_TICKET_COMMIT &&
               former.expiry_s != timer->record.expiry_s &&
               mu_ticket_is_late_grant(former, timer->record)) {
        /* Older members accept a late grant. An administrator's grant keeps "expires". */
        timer->record.was_leased = true;
        timer->due = core->now;
    }
}

static struct mu_ticket_timer *
timer_get(struct mu_core *core, const struct mu_status_ticket *ticket)
{
    const struct mu_digest name = mu_digest_of(ticket->id, strlen(ticket->id));
    struct mu_ticket_timer *timer;

    for (size_t i = 0; i < core->ticket_timers.all.count; i++) {
        timer = &core->ticket_timers.all.items[i];
        if (mu_digest_is_equal(timer->name, name)) {
            return timer;
        }
    }
    timer = mu_vec_add(&core->boot_arena, &core->ticket_timers.all);
    *timer = (struct mu_ticket_timer){.name = name, .record = {.term = -1, .expiry_s = INT64_MAX}};
    return timer;
}

static void
lease_expiry_check(struct mu_core *core, const struct mu_status_ticket *ticket)
{
    struct mu_ticket_timer *timer = timer_get(core, ticket);

    timer->is_current = true;
    timer_update(core, timer, ticket);
    if (!ticket->is_granted || !timer->record.was_leased ||
        !mu_instant_is_due(timer->due, core->now) || mu_core_is_deaf(core, core->now)) {
        return;
    }
    timer->due = mu_instant_after(core->now, RESEND_MS);
    mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_REQUEST, MU_TICKET_EXPIRED_FORMAT, ticket->id);
    mu_outbox_send_request(
        core, MU_LANE_RESULT,
        (struct mu_request){.type = MU_REQUEST_TICKET, .name = ticket->id, .value = "revoke"});
}

void
mu_ticket_timers_check_expiry(struct mu_core *core)
{
    struct mu_core_ticket_timers *timers = &core->ticket_timers;
    size_t count = 0;

    if (core->phase != MU_CORE_ACTIVE || !core->membership.is_decided) {
        return;
    }
    for (uint32_t i = 0; i < core->state.tickets_count; i++) {
        if (mu_ticket_expiry_s(&core->state.tickets[i]) != INT64_MAX) {
            lease_expiry_check(core, &core->state.tickets[i]);
        }
    }
    for (size_t i = 0; i < timers->all.count; i++) {
        if (timers->all.items[i].is_current) {
            timers->all.items[count] = timers->all.items[i];
            timers->all.items[count++].is_current = false;
        }
    }
    timers->all.count = count;
}
