/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lease of a remote node, and its watchdog.
 *
 * A lease runs from the moment at which this daemon sent the BEAT that the grant names, so no
 * delay on the link can prolong it. The node reports terms only while it is armed and its watchdog
 * works. If the watchdog fails under work, this daemon still enforces the lease, because the
 * cluster might not have received that report. */

#include "ring/remote_lease.h"
#include "base/text.h"
#include "remote/remote_private.h"

static const int64_t FEED_MS = 1000;
static const int64_t FEED_AGAIN_MS = 250;
static const int64_t OPEN_AGAIN_MS = 10000;

static bool
is_armed(const struct mu_remote *remote)
{
    return remote->lease.memory.terms.lease_ms > 0;
}

struct mu_link_terms
mu_remote_lease_get_terms(const struct mu_remote *remote)
{
    return remote->lease.fault[0] ? (struct mu_link_terms){0} : remote->lease.memory.terms;
}

static void
state_save(struct mu_remote *remote)
{
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_REMEMBER)->memory = remote->lease.memory;
}

static void
reset_node(struct mu_remote *remote, const char *cause)
{
    mu_remote_trace(remote, MU_TRACE_ERROR, "self-fencing: %s; resetting this node", cause);
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_RESET)->text = cause;
    remote->has_ended = true;
}

static void
watchdog_open(struct mu_remote *remote, int64_t timeout_ms, bool is_running)
{
    struct mu_remote_lease *lease = &remote->lease;

    lease->is_opening = true;
    lease->is_running = is_running;
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_WATCHDOG_OPEN)->watchdog =
        (struct mu_remote_watchdog){
            .timeout_ms = timeout_ms, .is_running = is_running, .is_test = lease->is_testing};
}

static void
disarm(struct mu_remote *remote)
{
    struct mu_remote_lease *lease = &remote->lease;

    if (is_armed(remote)) {
        lease->memory = (struct mu_remote_memory){.is_holding = lease->memory.is_holding};
        state_save(remote);
        remote->holder.beat_due = remote->now;
    }
    if (lease->is_open || lease->is_opening) {
        (void)mu_remote_add_effect(remote, MU_REMOTE_EFFECT_WATCHDOG_CLOSE);
    }
    lease->is_open = lease->is_opening = lease->is_running = lease->is_testing = false;
}

void
mu_remote_lease_restore(struct mu_remote *remote, const struct mu_remote_memory *memory)
{
    if (!memory || !memory->is_holding) {
        return;
    }
    remote->lease.memory = *memory;
    /* Opening the device feeds it, so an ended lease comes first. */
    mu_remote_lease_check_expiry(remote);
    if (is_armed(remote) && !remote->has_ended) {
        watchdog_open(remote, memory->terms.watchdog_ms, true);
    }
}

void
mu_remote_lease_send_heartbeat(struct mu_remote *remote)
{
    struct mu_remote_lease *lease = &remote->lease;
    const struct mu_link_beat beat = {
        .number = ++lease->beats_count,
        .terms = mu_remote_lease_get_terms(remote),
        .is_empty = !lease->memory.is_holding,
        .received_count = remote->holder.beats_count,
        .fault = lease->fault,
        .has_watchdog = lease->has_report && remote->holder.version >= MU_LINK_VERSION_WATCHDOG,
        .watchdog = {lease->name, lease->timing, lease->last_test}};

    lease->beats[beat.number % MU_REMOTE_BEATS_MAX] = remote->now;
    remote->holder.beat_due = mu_instant_after(remote->now, MU_LINK_BEAT_MS);
    mu_remote_send(remote, &(struct mu_link_frame){.type = MU_LINK_BEAT, .beat = beat});
}

static void
busy_flag_set(struct mu_remote *remote, bool is_holding)
{
    if (remote->lease.memory.is_holding != is_holding) {
        remote->lease.memory.is_holding = is_holding;
        state_save(remote);
        if (is_armed(remote)) {
            remote->holder.beat_due = remote->now;
        }
    }
}

void
mu_remote_lease_mark_busy(struct mu_remote *remote)
{
    busy_flag_set(remote, true);
    mu_remote_lease_update_watchdog(remote);
}

static void
lease_extend(struct mu_remote *remote, const struct mu_link_beat *grant)
{
    struct mu_remote_lease *lease = &remote->lease;
    int64_t end_ms = lease->beats[grant->number % MU_REMOTE_BEATS_MAX].ms + grant->terms.lease_ms;
    const struct mu_link_terms terms = {.lease_ms = grant->terms.lease_ms,
                                        .watchdog_ms = lease->timeout_ms + lease->late_ms};

    /* A node with work is not armed by a grant that is half used up already. */
    if (end_ms < lease->memory.lease_end_ms ||
        (!is_armed(remote) && end_ms - remote->now.ms < terms.lease_ms / 2)) {
        return;
    }
    if (!is_armed(remote)) {
        mu_remote_trace(remote, MU_TRACE_INFO,
                        "self-fencing is armed: lease %lld s, watchdog timeout %lld s",
                        (long long)(terms.lease_ms / 1000), (long long)(lease->timeout_ms / 1000));
    }
    if (lease->fault[0] && !mu_instant_is_due(lease->covered, remote->now)) {
        mu_remote_trace(remote, MU_TRACE_INFO, "self-fencing is armed again: the watchdog works");
        lease->fault[0] = '\0';
    }
    if (!mu_link_terms_equal(terms, lease->memory.terms)) {
        remote->holder.beat_due = remote->now;
    }
    lease->memory.terms = terms;
    lease->memory.lease_end_ms = end_ms;
    state_save(remote);
}

void
mu_remote_lease_on_heartbeat(struct mu_remote *remote, const struct mu_link_beat *beat)
{
    struct mu_remote_lease *lease = &remote->lease;

    lease->pause_ms = beat->pause_ms <= UINT32_MAX ? (int64_t)beat->pause_ms : 0;
    if (!beat->is_empty) {
        mu_remote_lease_mark_busy(remote);
    } else if (!lease->is_jobs_busy && !mu_remote_operations_are_busy(remote)) {
        busy_flag_set(remote, false);
    }
    if (beat->number == 0 || beat->number > lease->beats_count ||
        lease->beats_count - beat->number >= MU_REMOTE_BEATS_MAX) {
        return;
    }
    lease->wanted_ms = beat->terms.watchdog_ms;
    if (beat->terms.lease_ms == 0) {
        lease->fault[0] = '\0';
        disarm(remote);
    } else if (lease->is_open) {
        lease_extend(remote, beat); /* Another timeout takes effect when the node is next armed. */
    } else if (!lease->is_opening && mu_instant_is_due(lease->open_due, remote->now)) {
        watchdog_open(remote, beat->terms.watchdog_ms, false);
    }
}

/* Returns false if no earlier keepalive covers the node any more. */
static bool
watchdog_feed_retry(struct mu_remote *remote, const char *fault)
{
    struct mu_remote_lease *lease = &remote->lease;

    if (!lease->is_open || !lease->is_running || mu_instant_is_due(lease->covered, remote->now)) {
        return false;
    }
    mu_remote_trace(remote, MU_TRACE_WARNING, "repeating a failed keepalive: %s", fault);
    lease->feed_due = mu_instant_after(remote->now, FEED_AGAIN_MS);
    return true;
}

const char *
mu_remote_check_watchdog_test(const struct mu_remote *remote)
{
    const struct mu_remote_lease *lease = &remote->lease;

    if (lease->memory.is_holding || mu_remote_operations_are_busy(remote)) {
        return "it might run resources or jobs; drain it first";
    }
    if (lease->fault[0]) {
        return lease->is_refused ? NULL : lease->fault;
    }
    return is_armed(remote) ? NULL : "it is not armed; see \"muster fence check\"";
}

void
mu_remote_lease_test_watchdog(struct mu_remote *remote)
{
    if (mu_remote_check_watchdog_test(remote)) {
        return;
    }
    mu_remote_trace(remote, MU_TRACE_WARNING, "testing the watchdog, which resets this node");
    mu_remote_disconnect(remote);
    disarm(remote);
    remote->lease.is_testing = true;
    watchdog_open(
        remote, remote->lease.wanted_ms > 0 ? remote->lease.wanted_ms : MU_REMOTE_LEASE_WATCHDOG_MS,
        false);
}

static void
watchdog_report_save(struct mu_remote_lease *lease, const struct mu_link_watchdog *report)
{
    lease->has_report = true;
    (void)mu_text_format(lease->name, sizeof(lease->name), "%s", report->name);
    (void)mu_text_format(lease->timing, sizeof(lease->timing), "%s", report->timing);
    (void)mu_text_format(lease->last_test, sizeof(lease->last_test), "%s", report->last_test);
}

void
mu_remote_lease_on_watchdog_event(struct mu_remote *remote, const struct mu_remote_watchdog *event)
{
    struct mu_remote_lease *lease = &remote->lease;
    const char *fault = event->fault;

    if (!lease->is_opening && !lease->is_open) {
        return;
    }
    if (event->report) {
        watchdog_report_save(lease, event->report);
    }
    lease->is_refused = event->is_refused;
    if (!fault && event->timeout_ms <= 0) {
        fault = "the watchdog reports no timeout; use another watchdog device";
    }
    if (!fault) {
        if (lease->is_testing) {
            (void)mu_remote_add_effect(remote, MU_REMOTE_EFFECT_WATCHDOG_FEED);
        }
        lease->is_opening = false;
        lease->is_open = true;
        lease->timeout_ms = event->timeout_ms;
        lease->late_ms = event->late_ms;
        lease->feed_due = lease->fed = remote->now;
        lease->fault[0] = '\0';
        remote->holder.beat_due = remote->now;
        return;
    }
    lease->fed = (struct mu_instant){0};
    if (watchdog_feed_retry(remote, fault)) {
        return;
    }
    if (strcmp(lease->fault, fault) != 0) {
        mu_remote_trace(remote, MU_TRACE_ERROR, "cannot arm self-fencing: %s", fault);
        remote->holder.beat_due = remote->now;
    }
    (void)mu_text_format(lease->fault, sizeof(lease->fault), "%s", fault);
    lease->open_due = mu_instant_after(remote->now, OPEN_AGAIN_MS);
    if (!is_armed(remote)) {
        disarm(remote);
    } else if (!lease->is_open && lease->memory.is_holding) {
        /* The former process has left the watchdog running, and nothing can feed it. */
        reset_node(remote, "the watchdog has failed while the node runs resources");
    }
}

/* An empty node gives up the last quarter of its lease. Work that arrived then could get the node
 * reset before the next grant. */
static int64_t
expiry_ms(const struct mu_remote_memory *memory)
{
    return memory->lease_end_ms - (memory->is_holding ? 0 : memory->terms.lease_ms / 4);
}

void
mu_remote_lease_check_expiry(struct mu_remote *remote)
{
    const struct mu_remote_memory *memory = &remote->lease.memory;

    if (!is_armed(remote) || remote->now.ms < expiry_ms(memory)) {
        return;
    }
    if (memory->is_holding) {
        reset_node(remote, "no cluster node with quorum has renewed the lease of this remote node");
        return;
    }
    /* The cluster might soon count the node as fenced, so work that is delayed on the link must
     * not start. */
    mu_remote_disconnect(remote);
    disarm(remote);
}

void
mu_remote_lease_update_watchdog(struct mu_remote *remote)
{
    struct mu_remote_lease *lease = &remote->lease;
    bool must_run = is_armed(remote) && lease->memory.is_holding;

    if (lease->fault[0] && is_armed(remote) && !must_run) {
        mu_remote_disconnect(remote); /* No work that relies on the terms may arrive any more. */
        disarm(remote);
    }
    if (!lease->is_open) {
        return;
    }
    if (must_run && (!lease->is_running || mu_instant_is_due(lease->feed_due, remote->now))) {
        (void)mu_remote_add_effect(remote, MU_REMOTE_EFFECT_WATCHDOG_FEED);
        if (!lease->is_running) {
            lease->covered = (struct mu_instant){0};
        } else if (lease->fed.ms != 0) {
            lease->covered = mu_instant_after(lease->fed, lease->timeout_ms);
        }
        lease->fed = remote->now;
        lease->feed_due = mu_instant_after(
            remote->now, lease->timeout_ms / 4 < FEED_MS ? lease->timeout_ms / 4 + 1 : FEED_MS);
    } else if (!must_run && lease->is_running) {
        (void)mu_remote_add_effect(remote, MU_REMOTE_EFFECT_WATCHDOG_STOP);
    }
    lease->is_running = must_run;
}

void
mu_remote_lease_on_exit(struct mu_remote *remote)
{
    if (!is_armed(remote) || !remote->lease.memory.is_holding) {
        disarm(remote);
    }
}

struct mu_instant
mu_remote_lease_deadline(const struct mu_remote *remote)
{
    const struct mu_remote_lease *lease = &remote->lease;
    struct mu_instant end = {.ms = expiry_ms(&lease->memory)};

    if (!is_armed(remote)) {
        return MU_INSTANT_NEVER;
    }
    return lease->is_open && lease->is_running ? mu_instant_min(end, lease->feed_due) : end;
}

int64_t
mu_remote_get_pause_ms(const struct mu_remote *remote)
{
    return remote->lease.pause_ms;
}

int64_t
mu_remote_get_watchdog_pause_ms(const struct mu_remote *remote)
{
    return remote->lease.is_open ? remote->lease.timeout_ms - FEED_MS : 0;
}
