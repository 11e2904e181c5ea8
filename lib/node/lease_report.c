/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/lease_report.h"

#include <string.h>

#include "base/text.h"
#include "node/core_private.h"
#include "node/revocation.h"
#include "replica/fence_lease.h"

/* Arming, and a restart of the guard, take less time. */
static const int64_t SETTLE_MS = 2000;
/* The same before the resources that run here are moved because of a missing guard. */
static const int64_t MOVE_MS = 10000;
/* A node that has published "unarmed" is not fenced by lease, so that is corrected soon. */
static const int64_t BOUND_MS = 300;
static const int64_t RESEND_MS = 2000;
/* Limits the rate at which a launch could be planned and given back. */
static const int64_t GIVE_BACK_MS = 200;

bool
mu_lease_report_is_lapsed(const struct mu_core *core, const char *node)
{
    const struct mu_state_node *found = mu_state_find_node_by_name(&core->state, node);

    return found && mu_fence_lease_status(found).state == MU_LEASE_LAPSED;
}

const char *
mu_lease_report_get_last_reset(const struct mu_core *core, struct mu_arena *arena)
{
    const struct mu_guard_report *report = core->arming.report;

    return report && *report->last_reset ? mu_arena_strdup(arena, report->last_reset) : NULL;
}

/* Starts '*since' unless it runs. Returns whether it has lasted; if not, asks for a step then. */
static bool
has_timer_elapsed(struct mu_core *core, struct mu_instant *since, int64_t duration_ms)
{
    struct mu_instant end;

    if (since->ms == 0) {
        *since = core->now;
    }
    end = mu_instant_after(*since, duration_ms);
    if (mu_instant_is_due(end, core->now)) {
        return true;
    }
    if (core->lease_report.due.ms == 0 || end.ms < core->lease_report.due.ms) {
        core->lease_report.due = end;
    }
    return false;
}

static const char *
guard_disconnect_explain(const struct mu_core *core)
{
    return *core->arming.link_fault
               ? core->arming.link_fault
               : "muster-guard is not running; run \"systemctl start muster-guard\"";
}

/* Returns why no work can start here now, or null. */
static const char *
blocked_launch_explain(const struct mu_core *core, bool is_waiting)
{
    const struct mu_core_arming *arming = &core->arming;
    const struct mu_guard_report *report = arming->report;
    const bool is_asked = arming->asked.ms != INT64_MAX;

    if (!mu_arming_needs_guard_consent(core)) {
        return NULL;
    }
    if (!arming->is_connected) {
        return guard_disconnect_explain(core);
    }
    if (!report || (is_asked && core->now.ms - arming->asked.ms >= SETTLE_MS)) {
        return "muster-guard does not answer; run \"systemctl restart muster-guard\"";
    }
    if (report->state == MU_GUARD_NO_LEASE) {
        return report->problem;
    }
    if (report->has_lapsed && report->lease_id != arming->lease_id) {
        return "its lease has lapsed, and it cannot tell whether it was fenced meanwhile; restore "
               "its connection to the other nodes, or confirm that they are down";
    }
    if (is_asked) {
        return "waiting for muster-guard to answer";
    }
    return is_waiting ? "muster-guard accepts no resources; see \"journalctl -u muster-guard\""
                      : NULL;
}

/* Returns why a covered node is not armed, if the guard cannot know it; else null. */
static const char *
unarmed_explain(const struct mu_core *core)
{
    const struct mu_core_arming *arming = &core->arming;
    const char *exemption = mu_arming_find_exemption(core);

    if (*arming->policy.fault) {
        return arming->policy.fault;
    }
    if (!arming->report) {
        return guard_disconnect_explain(core);
    }
    if (arming->report->state != MU_GUARD_DISABLED) {
        return NULL;
    }
    return exemption ? exemption : "a node is armed only in a partition with quorum";
}

/* The state UNKNOWN stands for no attributes at all. */
static struct mu_lease_status
status_make(struct mu_core *core, const char *block)
{
    static const enum mu_lease_state states[] = {
        [MU_GUARD_DISABLED] = MU_LEASE_UNKNOWN, [MU_GUARD_UNARMED] = MU_LEASE_UNARMED,
        [MU_GUARD_NO_LEASE] = MU_LEASE_LAPSED,  [MU_GUARD_DEGRADED] = MU_LEASE_DEGRADED,
        [MU_GUARD_ARMED] = MU_LEASE_ARMED,
    };
    const struct mu_guard_report *report = core->arming.report;
    const struct mu_guard_order *order = core->arming.order;
    const char *unarmed = core->arming.policy.is_covered ? unarmed_explain(core) : NULL;
    struct mu_lease_status status = {.state = MU_LEASE_UNKNOWN};

    /* A test is no reason to publish anything on a node that is not to be armed. */
    if (report && (core->arming.policy.is_covered || report->is_bound)) {
        status = (struct mu_lease_status){.state = states[report->state],
                                          .outage_ms = report->outage_ms,
                                          .wait_ms = report->wait_ms,
                                          .problem = report->problem,
                                          .missing = {report->missing},
                                          .silent_links = {report->silent_links},
                                          .watchdog = report->watchdog,
                                          .timing = report->timing,
                                          .last_reset = report->last_reset,
                                          .last_test = report->last_test};
    }
    if (block || unarmed) {
        status.state = block ? MU_LEASE_LAPSED : MU_LEASE_UNARMED;
        status.problem = block ? block : unarmed;
    }
    for (uint32_t i = 0; order && i < order->terms.disks_count; i++) {
        status.disks = mu_lease_append_entry(&core->scratch, status.disks, order->terms.disks[i]);
    }
    status.is_left_to_sbd = mu_revocation_is_left_to_sbd(core);
    return status;
}

static void
send_attributes(struct mu_core *core, const char *node, const struct mu_lease_attributes *changes)
{
    for (uint32_t i = 0; i < changes->count; i++) {
        mu_outbox_send_attribute(core, node, &changes->items[i]);
    }
}

static int64_t
publish_delay_ms(enum mu_lease_state published, const struct mu_lease_status *status)
{
    if (status->state == MU_LEASE_LAPSED || published == MU_LEASE_LAPSED) {
        return status->state == published ? SETTLE_MS : 0;
    }
    if (status->state == MU_LEASE_ARMED && !mu_lease_has_entries(status->missing)) {
        return 0;
    }
    return published == MU_LEASE_UNARMED && status->state > MU_LEASE_UNARMED ? BOUND_MS : SETTLE_MS;
}

static void
publish_lease_attributes(struct mu_core *core, const struct mu_state_node *self,
                         const struct mu_lease_status *status)
{
    struct mu_core_lease_report *own = &core->lease_report;
    const struct mu_lease_attributes changes = mu_lease_encode_changes(
        &core->scratch, status, MU_LEASE_FIELDS_ALL,
        &(struct mu_status_node){.attributes = self->attributes,
                                 .attributes_count = self->attributes_count});

    if (changes.count == 0) {
        own->differs = own->sent = (struct mu_instant){0};
        return;
    }
    if (!has_timer_elapsed(core, &own->differs,
                           publish_delay_ms(mu_fence_lease_status(self).state, status)) ||
        (own->sent.ms != 0 && !has_timer_elapsed(core, &own->sent, RESEND_MS))) {
        return;
    }
    send_attributes(core, self->name, &changes);
    own->sent = core->now;
    (void)has_timer_elapsed(core, &own->sent, RESEND_MS);
}

/* A node that joins a minority without a lease will not get one soon. It must report that before
 * resources are stopped in order to move here. */
static bool
is_joining_without_lease(const struct mu_core *core, const struct mu_state_node *self)
{
    const struct mu_guard_report *report = core->arming.report;

    return report && report->state == MU_GUARD_NO_LEASE && !report->is_holding &&
           mu_fence_lease_status(self).state == MU_LEASE_UNKNOWN && core->state.is_quorate &&
           core->state.members_count > 1 &&
           2 * core->state.members_count <= mu_state_count_voters(&core->state);
}

static void
lease_status_update(struct mu_core *core, const struct mu_state_node *self)
{
    struct mu_core_lease_report *own = &core->lease_report;
    bool is_waiting = !mu_arming_may_launch(core) && mu_execution_has_waiting_work(core);
    bool is_busy = core->arming.was_holding && !is_waiting;
    const char *block = blocked_launch_explain(core, is_waiting);
    struct mu_lease_status status = status_make(core, block);

    if (!is_waiting) {
        own->waits = (struct mu_instant){0};
    } else if (has_timer_elapsed(core, &own->waits, GIVE_BACK_MS) &&
               mu_fence_lease_status(self).state == MU_LEASE_LAPSED) {
        mu_execution_give_back(core);
    }
    if (!block) {
        own->blocked = (struct mu_instant){0};
    } else if (!has_timer_elapsed(core, &own->blocked, is_busy ? MOVE_MS : SETTLE_MS) &&
               !is_joining_without_lease(core, self)) {
        return;
    }
    publish_lease_attributes(core, self, &status);
}

void
mu_lease_report_publish(struct mu_core *core)
{
    const struct mu_state_node *self =
        core->phase == MU_CORE_ACTIVE ? mu_state_find_node(&core->state, core->node_id) : NULL;

    core->lease_report.due = (struct mu_instant){0};
    if (self && (self->state == MU_NODE_STATE_ACTIVE || self->state == MU_NODE_STATE_LEAVING) &&
        (core->arming.policy.is_on || mu_arming_needs_guard_consent(core) ||
         mu_lease_has_status(&(struct mu_status_node){
             .attributes = self->attributes, .attributes_count = self->attributes_count}))) {
        lease_status_update(core, self);
    } else {
        core->lease_report = (struct mu_core_lease_report){0};
    }
}

void
mu_lease_report_publish_disarm(struct mu_core *core)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);

    if (self && mu_state_is_left_alone(self) && mu_arming_is_armed(core)) {
        const struct mu_lease_status status = {.state = MU_LEASE_UNARMED,
                                               .problem = mu_arming_find_exemption(core)};
        /* An earlier report can still be in flight, so the published one does not count. */
        const struct mu_lease_attributes changes = mu_lease_encode_changes(
            &core->scratch, &status, MU_LEASE_FIELDS_STATE, &(struct mu_status_node){0});

        send_attributes(core, self->name, &changes);
    }
}

struct mu_instant
mu_lease_report_deadline(const struct mu_core *core)
{
    return core->lease_report.due.ms != 0 ? core->lease_report.due : MU_INSTANT_NEVER;
}
