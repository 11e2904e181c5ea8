/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/ticket.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "model/status_edit.h"
#include "model/ticket_edit.h"

/* The tickets' share of the disk space that is reserved beside a promise. */
static const size_t TICKETS_SIZE_MAX = 16 << 10;
/* A later time means never, and could overflow in milliseconds. */
static const int64_t EXPIRY_S_MAX = INT64_MAX / 2000;

static struct mu_status_ticket *
ticket_find(const struct mu_state *state, const char *id)
{
    return MU_FIND(ticket, state->tickets, state->tickets_count, strcmp(ticket->id, id) == 0);
}

/* The rows are copied: snapshots of the state share them. */
static void
ticket_remove(struct mu_state *state, const struct mu_status_ticket *ticket)
{
    struct mu_status_ticket *rows =
        mu_arena_new(state->arena, struct mu_status_ticket, state->tickets_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < state->tickets_count; i++) {
        if (&state->tickets[i] != ticket) {
            rows[count++] = state->tickets[i];
        }
    }
    state->tickets = rows;
    state->tickets_count = count;
}

size_t
mu_ticket_size(const struct mu_status_ticket *ticket)
{
    size_t size = strlen(ticket->id) + 4 * sizeof(uint64_t);

    for (uint32_t i = 0; i < ticket->attributes_count; i++) {
        size += strlen(ticket->attributes[i].name) + strlen(ticket->attributes[i].value) +
                2 * sizeof(uint64_t);
    }
    return size;
}

int64_t
mu_ticket_expiry_s(const struct mu_status_ticket *ticket)
{
    const char *text = mu_ticket_get_attribute(ticket, "expires");

    return mu_value_number(text, INT64_MAX);
}

/* A manual ticket of booth has no lease: its "expires" is a time before the grant, which can be
 * rounded up. */
static bool
expires_after_grant(const struct mu_status_ticket *ticket)
{
    int64_t expiry_s = mu_ticket_expiry_s(ticket);

    return expiry_s <= EXPIRY_S_MAX && expiry_s > ticket->last_granted_s + 1;
}

bool
mu_ticket_has_lease(const struct mu_status_ticket *ticket)
{
    return ticket->is_granted && expires_after_grant(ticket);
}

bool
mu_ticket_has_expired(const struct mu_status_ticket *ticket, int64_t wall_ms)
{
    return mu_ticket_has_lease(ticket) && mu_ticket_expiry_s(ticket) <= wall_ms / 1000;
}

void
mu_ticket_expire(struct mu_apply *apply, int64_t wall_ms)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->tickets_count; i++) {
        const struct mu_status_ticket *ticket = &state->tickets[i];

        if (!mu_ticket_has_expired(ticket, wall_ms) ||
            mu_state_level(state) < MU_FEATURE_TICKET_COMMIT) {
            continue;
        }
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL, MU_TICKET_EXPIRED_FORMAT,
                       ticket->id);
        mu_status_ensure_ticket(state->arena, &state->tickets, &state->tickets_count, ticket->id)
            ->is_granted = false;
        mu_apply_touch(apply);
    }
}

bool
mu_ticket_supports_barrier(const struct mu_state *state)
{
    return state->config || mu_state_level(state) >= MU_FEATURE_TICKET_COMMIT;
}

static bool
is_usable(const struct mu_status_ticket *ticket)
{
    return ticket && ticket->is_granted && !ticket->is_standby;
}

/* Refuses a change that is known not to be storable, unless it takes the ticket away. 'former' can
 * be null. */
static int
change_storable_check(const struct mu_state *state, const struct mu_status_ticket *former,
                      const struct mu_status_ticket *wanted, struct mu_errbuf *err)
{
    size_t size = mu_ticket_size(wanted);
    bool is_growing = !former || size > mu_ticket_size(former);

    if (mu_state_level(state) < MU_FEATURE_TICKET_COMMIT ||
        (is_usable(former) && !is_usable(wanted))) {
        return 0;
    }
    for (uint32_t i = 0; i < state->tickets_count; i++) {
        size += &state->tickets[i] == former ? 0 : mu_ticket_size(&state->tickets[i]);
    }
    if (is_growing && size > TICKETS_SIZE_MAX) {
        mu_errbuf_set(err,
                      "cannot store ticket \"%s\": all tickets together are limited to %zu bytes; "
                      "delete unused tickets with \"crm_ticket --cleanup\"",
                      wanted->id, TICKETS_SIZE_MAX);
        return -E2BIG;
    }
    return is_usable(wanted) && !is_usable(former) ? mu_apply_may_change(state, "the ticket", err)
                                                   : 0;
}

static int
ticket_edit(struct mu_apply *apply, const struct mu_body_request *body,
            struct mu_status_ticket *ticket, struct mu_errbuf *err)
{
    int64_t wall_ms = mu_apply_bound_wall_ms(apply, body->wall_ms);
    const char *changes = body->value;

    if (mu_state_level(apply->state) >= MU_FEATURE_TICKET_COMMIT) {
        /* Only the clock from which booth has computed "expires" gives the length of the lease. */
        wall_ms = body->wall_ms;
        /* An administrator takes over from booth. */
        if (strcmp(changes, "grant") == 0 && mu_ticket_expiry_s(ticket) <= wall_ms / 1000 + 1) {
            changes = "grant\n-expires";
        }
    }
    return mu_ticket_edit(apply->state->arena, ticket, changes, wall_ms, err);
}

struct mu_ticket_record
mu_ticket_get_record(const struct mu_status_ticket *ticket)
{
    const char *owner = mu_ticket_get_attribute(ticket, "owner");
    const char *text = mu_ticket_get_attribute(ticket, "term");
    int64_t term;

    return (struct mu_ticket_record){
        .owner = owner ? mu_digest_of(owner, strlen(owner)) : mu_digest_of("", 0),
        .term = text && mu_text_parse_int64(text, &term) == 0 ? term : -1,
        .granted_s = ticket->last_granted_s,
        .expiry_s = mu_ticket_expiry_s(ticket),
        .is_granted = ticket->is_granted,
        .was_leased = ticket->last_granted_s >= 0 && expires_after_grant(ticket)};
}

/* By itself, a late grant looks like one of booth's manual mode. Even a positive term proves
 * nothing, because a ticket keeps its term when it is changed to that mode. */
bool
mu_ticket_is_late_grant(struct mu_ticket_record former, struct mu_ticket_record next)
{
    if (!next.is_granted || next.expiry_s > next.granted_s + 1) {
        return false;
    }
    /* Only an election raises the term, and manual mode has none. */
    if (former.term >= 0 && next.term > former.term) {
        return true;
    }
    /* booth changes the owner when it revokes a ticket, so the same owner means a renewal. */
    if (!mu_digest_is_equal(former.owner, next.owner)) {
        return false;
    }
    /* In manual mode, the owner repeats its "expires", apart from rounding. */
    return former.was_leased || (!former.is_granted && next.term > 0 && next.expiry_s > 0 &&
                                 next.expiry_s - 1 > former.expiry_s);
}

int
mu_ticket_apply(struct mu_apply *apply, const struct mu_body_request *body, struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    struct mu_status_ticket wanted = {.id = body->name, .last_granted_s = -1};
    struct mu_status_ticket *ticket = ticket_find(state, body->name);
    int r;

    if (!*body->name || strlen(body->name) >= MU_NAME_SIZE_MAX) {
        mu_errbuf_set(err, "invalid ticket name \"%.40s\": empty or too long", body->name);
        return -EBADMSG;
    }
    if (strcmp(body->value, "forget") == 0) {
        ticket_remove(state, ticket);
        mu_apply_touch(apply);
        return 0;
    }
    wanted = ticket ? *ticket : wanted;
    r = ticket_edit(apply, body, &wanted, err);
    r = r < 0 ? r : change_storable_check(state, ticket, &wanted, err);
    if (r < 0) {
        return r;
    }
    if (mu_state_level(state) >= MU_FEATURE_TICKET_COMMIT && ticket &&
        mu_ticket_is_late_grant(mu_ticket_get_record(ticket), mu_ticket_get_record(&wanted))) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL, MU_TICKET_EXPIRED_FORMAT,
                       wanted.id);
        wanted.is_granted = false;
        wanted.last_granted_s = ticket->last_granted_s;
    }
    ticket = mu_status_ensure_ticket(state->arena, &state->tickets, &state->tickets_count,
                                     mu_state_text(state, body->name));
    wanted.id = ticket->id;
    *ticket = wanted;
    mu_ticket_expire(apply, state->wall_ms);
    mu_apply_touch(apply);
    return 0;
}

const char *
mu_ticket_find_undo(const struct mu_state *state, const struct mu_body_request *body,
                    struct mu_arena *arena)
{
    const struct mu_status_ticket *found = ticket_find(state, body->name);
    const struct mu_status_ticket former =
        found ? *found : (struct mu_status_ticket){.id = body->name};
    struct mu_status_ticket wanted = former;
    struct mu_errbuf err;

    if (mu_ticket_edit(arena, &wanted, body->value, body->wall_ms, &err) < 0) {
        return NULL;
    }
    if (wanted.is_granted && !former.is_granted) {
        return "revoke";
    }
    return is_usable(&wanted) && !is_usable(&former) ? "standby" : NULL;
}

bool
mu_ticket_is_reversed(const struct mu_state *state, const struct mu_body_request *body,
                      struct mu_arena *arena)
{
    const struct mu_status_ticket *found = ticket_find(state, body->name);
    const struct mu_status_ticket current =
        found ? *found : (struct mu_status_ticket){.id = body->name};
    struct mu_status_ticket wanted = current;
    struct mu_errbuf err;

    if (strcmp(body->value, "forget") == 0) {
        return current.is_granted;
    }
    if (mu_ticket_edit(arena, &wanted, body->value, body->wall_ms, &err) < 0) {
        return false;
    }
    /* A grant by booth can end without another change, because its lease expires. */
    if (wanted.is_granted && !current.is_granted) {
        return mu_ticket_expiry_s(&wanted) == INT64_MAX;
    }
    return wanted.is_granted != current.is_granted || wanted.is_standby != current.is_standby;
}
