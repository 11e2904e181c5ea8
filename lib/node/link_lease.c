/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Grants the lease of a remote node, and notifies it whether it holds work.
 *
 * A BEAT of the node is granted only after a LINKS message that was sent later has come back in a
 * view with quorum. The lease then ends within its length of a moment at which the cluster still
 * gave this member the link. */

#include "base/text.h"
#include "model/lease.h"
#include "node/core_private.h"
#include "node/work.h"
#include "replica/safety.h"
#include "replica/unproven.h"
#include "ring/pause.h"
#include "ring/remote_lease.h"

/* The first BEAT frames that may hasten a grant: the watchdog is opened, then the node armed. */
static const uint32_t HASTE_COUNT_MAX = 4;
/* Limits the rate at which a remote node can change the state. */
static const int64_t PUBLISH_MS = 2000;

static bool
is_remote_node_idle(struct mu_core *core, struct mu_core_link *link,
                    const struct mu_state_node *node)
{
    struct mu_link_lease *lease = &link->lease;

    if (lease->empty_serial == core->execution.serial) {
        return lease->is_empty;
    }
    lease->empty_serial = core->execution.serial;
    lease->is_empty = mu_work_is_remote_idle(&core->state, node);
    if (lease->is_empty && node->remote.lease_ms > 0) {
        if (!core->links.engaged) {
            core->links.engaged = mu_work_list_busy_nodes(&core->scratch, &core->state);
        }
        lease->is_empty = mu_map_find(core->links.engaged, node->id) == 0;
    }
    return lease->is_empty;
}

static void
lease_grant_if_confirmed(const struct mu_core *core, struct mu_link_lease *lease)
{
    if (lease->waiting_number != 0 && lease->waiting_round < core->links.confirmed_round) {
        lease->number = lease->waiting_number;
        lease->waiting_number = 0;
    }
}

static void
heartbeat_send(struct mu_core *core, struct mu_core_link *link, bool has_sent_empty)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);
    struct mu_link_frame frame = {.type = MU_LINK_BEAT, .beat.is_empty = has_sent_empty};

    frame.beat.pause_ms = core->state.pause_ms;
    lease_grant_if_confirmed(core, &link->lease);
    if (node && node->executor_id == core->node_id && core->state.is_quorate) {
        /* A longer lease needs a new round, by which the other members know of its length. */
        if (link->lease.offered_ms > 0 && node->remote.lease_ms > link->lease.offered_ms) {
            link->lease.number = link->lease.waiting_number = 0;
        }
        link->lease.offered_ms = node->remote.lease_ms;
        frame.beat.number = link->lease.number;
        frame.beat.terms = (struct mu_link_terms){
            .lease_ms = node->remote.lease_ms,
            .watchdog_ms =
                node->remote.lease_ms > 0
                    ? mu_pause_extend_ms(core->state.pause_ms, MU_REMOTE_LEASE_WATCHDOG_MS)
                    : 0};
    }
    link->lease.has_sent_empty = has_sent_empty;
    link->beats_sent++;
    if (frame.beat.number != 0 && frame.beat.terms.lease_ms == 0 &&
        link->lease.terms.lease_ms > 0) {
        link->lease.terms = frame.beat.terms;
        link->lease.disarming_count = link->beats_sent;
    }
    (void)mu_links_send(core, link, &frame);
}

void
mu_link_lease_send_heartbeat(struct mu_core *core, struct mu_core_link *link)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);

    /* All links beat in the same step. */
    link->beat_due.ms = core->now.ms - core->now.ms % MU_LINK_BEAT_MS + MU_LINK_BEAT_MS;
    heartbeat_send(core, link,
                   node && !node->remote.is_unprobed &&
                       !mu_unproven_has_block_on(&core->state, node->id) &&
                       is_remote_node_idle(core, link, node));
}

/* Until an armed node learns that it is idle, the loss of its link or daemon can reset it. */
void
mu_link_lease_notice_stop(struct mu_core *core, uint32_t node_id)
{
    struct mu_core_link *link = mu_links_find(core, node_id);

    if (link && link->phase == MU_LINK_PHASE_UP && link->lease.terms.lease_ms > 0) {
        link->beat_due = core->now;
        mu_links_wake(core, link);
    }
}

void
mu_link_lease_notify_before_stop(struct mu_core *core, struct mu_core_link *link)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);
    bool is_empty = node && is_remote_node_idle(core, link, node) &&
                    mu_work_is_remote_probed(&core->scratch, &core->state, node);

    /* Unmanaged resources go on running, and are not recovered elsewhere. */
    heartbeat_send(core, link, is_empty || (node && mu_safety_is_left_alone(&core->state, node)));
    core->links.engaged = NULL;
}

static void
watchdog_fault_log(struct mu_core *core, struct mu_core_link *link,
                   const struct mu_state_node *node, const char *fault)
{
    if (*fault && !link->lease.is_fault_logged) {
        link->lease.is_fault_logged = true;
        mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_FENCE,
                      "remote node \"%s\" cannot fence itself, so it needs a fence device: %s",
                      node->name, mu_text_clean(&core->scratch, fault, MU_TEXT_LINE))
            ->node = node->name;
    }
    link->lease.has_fault = *fault != '\0';
}

/* A known device without a test needs no attribute, which spares large clusters the messages. Nor
 * does a lease whose length follows from the configuration alone. */
static void
watchdog_publish(struct mu_core *core, struct mu_core_link *link, const struct mu_state_node *node,
                 const struct mu_link_watchdog *watchdog)
{
    bool is_notable = *watchdog->timing || *watchdog->last_test;
    const struct mu_status_node published = {.attributes = node->attributes,
                                             .attributes_count = node->attributes_count};
    const bool is_armed = node->remote.lease_wait_ms > 0;
    const bool has_length =
        (is_armed && mu_remote_lease_length_ms(0, core->state.pause_ms) > MU_REMOTE_LEASE_MS_MIN) ||
        (core->state.pause_ms > 0 && mu_lease_has_status(&published));
    struct mu_lease_status status = {.state = is_armed ? MU_LEASE_ARMED : MU_LEASE_UNARMED,
                                     .outage_ms = node->remote.lease_ms,
                                     .wait_ms = node->remote.lease_wait_ms,
                                     .timing = mu_guard_parse_timing(watchdog->timing)};
    struct mu_lease_attributes changes;

    if (core->phase != MU_CORE_ACTIVE || link->phase != MU_LINK_PHASE_UP ||
        !mu_instant_is_due(link->lease.publish_due, core->now)) {
        return;
    }
    if (is_notable) {
        status.watchdog = mu_text_clean(&core->scratch, watchdog->name, MU_TEXT_LINE);
        status.last_test = mu_text_clean(&core->scratch, watchdog->last_test, MU_TEXT_LINE);
    }
    changes = mu_lease_encode_changes(&core->scratch, &status,
                                      has_length ? MU_LEASE_FIELDS_ALL : MU_LEASE_FIELDS_WATCHDOG,
                                      &published);
    for (uint32_t i = 0; i < changes.count; i++) {
        mu_outbox_send_attribute(core, node->name, &changes.items[i]);
        link->lease.publish_due = mu_instant_after(core->now, PUBLISH_MS);
    }
}

void
mu_link_lease_on_heartbeat(struct mu_core *core, struct mu_core_link *link,
                           const struct mu_link_beat *beat)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);
    struct mu_link_lease *lease = &link->lease;

    if (!node) {
        return;
    }
    if (!mu_link_terms_equal(lease->terms, beat->terms) || lease->has_fault != !!*beat->fault) {
        mu_links_wake(core, link);
        mu_remote_work_on_link_change(core, link->node_id);
    }
    if (beat->received_count >= lease->disarming_count) {
        lease->terms = beat->terms;
    }
    lease->is_holding = !beat->is_empty;
    watchdog_fault_log(core, link, node, beat->fault);
    if (beat->has_watchdog) {
        watchdog_publish(core, link, node, &beat->watchdog);
    }
    lease_grant_if_confirmed(core, lease);
    if (lease->waiting_number == 0 || lease->waiting_round == core->links.round) {
        lease->waiting_number = beat->number;
        lease->waiting_round = core->links.round;
    }
    if (link->phase == MU_LINK_PHASE_UP && node->remote.lease_ms > 0 &&
        lease->terms.lease_ms == 0 && lease->haste_count < HASTE_COUNT_MAX) {
        lease->haste_count++;
        lease->is_awaiting = core->links.is_grant_awaited = true;
    }
}

/* The node takes frames in order, so it holds work before any that follows this BEAT. */
bool
mu_link_lease_admit_work(struct mu_core *core, struct mu_core_link *link)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);

    if (!node || node->remote.lease_ms == 0 || link->lease.has_fault) {
        return node != NULL;
    }
    if (link->lease.terms.lease_ms == 0 || node->remote.watchdog_ms == 0) {
        return false;
    }
    if (link->lease.has_sent_empty) {
        heartbeat_send(core, link, false);
        link->lease.is_holding = false;
    }
    return true;
}

bool
mu_link_lease_admit_migration(struct mu_core *core, struct mu_core_link *link)
{
    return mu_link_lease_admit_work(core, link) &&
           (link->lease.terms.lease_ms == 0 || link->lease.is_holding);
}
