/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/arming.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"
#include "node/work.h"
#include "replica/fence_request.h"

static const size_t ARENA_SIZE_MAX = 16 << 20;
/* Rules and node attributes can change the policy without a new configuration. */
static const int64_t POLICY_MS = 1000;
/* Deriving the work reads the whole history, so a burst of results shares one pass. */
static const int64_t WORK_MS = 100;
/* A daemon that restarts alone has so long to load its state and to fence the other node again. */
static const int64_t RESUME_MS = 60000;

void
mu_arming_init(struct mu_core *core)
{
    mu_arena_init(&core->arming.site_arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->arming.report_arena, ARENA_SIZE_MAX);
    core->arming.asked = MU_INSTANT_NEVER;
}

void
mu_arming_done(struct mu_core *core)
{
    mu_arena_done(&core->arming.site_arena);
    mu_arena_done(&core->arming.report_arena);
}

static struct mu_guard_order *
guard_order_get(struct mu_core *core)
{
    if (!core->arming.order) {
        core->arming.order = mu_arena_new(&core->boot_arena, struct mu_guard_order, 1);
    }
    return core->arming.order;
}

void
mu_arming_set_site(struct mu_core *core, const struct mu_site *site)
{
    mu_arena_reset(&core->arming.site_arena);
    core->arming.site = mu_site_copy(&core->arming.site_arena, site);
    core->arming.policy.due = core->now;
}

void
mu_arming_on_guard_connection(struct mu_core *core, const struct mu_event_guard_link *link)
{
    struct mu_core_arming *arming = &core->arming;

    /* The guard might have lapsed and dropped its binding without a report. */
    if (arming->is_connected && mu_arming_needs_guard_consent(core)) {
        mu_execution_give_back(core);
        mu_lease_on_daemon_stall(&core->lease);
    }
    arming->is_connected = link->is_connected;
    arming->is_record_bound = link->is_record_bound;
    (void)mu_text_format(arming->link_fault, sizeof(arming->link_fault), "%s",
                         link->fault ? link->fault : "");
    arming->report = NULL;
    arming->is_order_changed = true;
    arming->asked = MU_INSTANT_NEVER;
    arming->work = MU_GUARD_WORK_UNKNOWN;
    arming->is_work_current = false;
}

void
mu_arming_on_guard_report(struct mu_core *core, const struct mu_guard_report *report)
{
    struct mu_core_arming *arming = &core->arming;
    const bool had_lost_race = mu_arming_has_lost_race(core);
    struct mu_guard_report *copy;

    if (!arming->is_connected) {
        return;
    }
    if (report->order_number >= guard_order_get(core)->number) {
        arming->asked = MU_INSTANT_NEVER;
    } else if (!arming->report || report->order_number > arming->report->order_number) {
        arming->asked = core->now;
    }
    arming->was_holding = report->is_holding;
    mu_arena_reset(&arming->report_arena);
    copy = mu_arena_new(&arming->report_arena, struct mu_guard_report, 1);
    arming->report = mu_guard_decode_report(mu_guard_encode_report(report, &core->scratch),
                                            &arming->report_arena, copy)
                         ? copy
                         : NULL;
    if (!had_lost_race && mu_arming_has_lost_race(core)) {
        mu_core_trace(
            core, MU_TRACE_WARNING, MU_TOPIC_SELF,
            "the lease of this node has expired, and the other node has accepted changes "
            "alone; fencing of that node is deferred while it is alive; to take over without those changes, run \"muster node fence\" here");
    }
}

/* ---- Policy ---- */

static void
lease_terms_update(struct mu_core *core, const struct mu_lease_policy *policy)
{
    struct mu_core_arming *arming = &core->arming;
    const struct mu_site *site = arming->site;
    struct mu_guard_order *order = guard_order_get(core);
    struct mu_guard_terms *terms = mu_arena_new(&core->scratch, struct mu_guard_terms, 1);
    const char *fault =
        mu_site_make_lease_terms(&core->scratch, site, policy, core->node_id, terms);
    bool is_outage_default = policy->outage_ms == 0;

    (void)mu_text_format(arming->policy.fault, sizeof(arming->policy.fault), "%s",
                         fault ? fault : "");
    arming->policy.least_ms = mu_site_min_fencing_ms(site, policy);
    if (mu_guard_terms_equal(terms, &order->terms) &&
        order->is_outage_default == is_outage_default &&
        order->is_start_clean == site->is_start_clean) {
        return;
    }
    mu_guard_copy_terms(&order->terms, terms);
    order->is_outage_default = is_outage_default;
    order->is_start_clean = site->is_start_clean;
    arming->is_order_changed = true;
}

static void
policy_update(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;
    const struct mu_state *state = &core->state;
    struct mu_params_context context = {
        .config = state->config, .resource = MU_CONFIG_NONE, .now_ms = state->wall_ms};
    struct mu_lease_policy policy = {.is_on = false};

    if (!mu_instant_is_due(arming->policy.due, core->now) && arming->policy.view == state->view &&
        mu_digest_is_equal(arming->policy.config_digest, state->config_digest)) {
        return;
    }
    if (state->config) {
        policy = mu_lease_read_policy(&core->scratch, state->config, state->wall_ms);
    }
    arming->policy = (struct mu_core_arming_policy){.is_on = policy.is_on,
                                                    .config_digest = state->config_digest,
                                                    .view = state->view,
                                                    .due = mu_instant_after(core->now, POLICY_MS)};
    if (policy.is_on) {
        context.node = mu_state_node_status(state, core->node_id, &core->scratch);
        arming->policy.is_covered = context.node && mu_lease_covers_node(&core->scratch, &context);
        arming->policy.has_disk_device = policy.disk_device != MU_CONFIG_NONE;
    }
    if (policy.is_on && arming->site) {
        lease_terms_update(core, &policy);
    } else if (arming->order && arming->order->terms.voters_count > 0) {
        memset(&arming->order->terms, 0, sizeof(arming->order->terms));
        arming->is_order_changed = true;
    }
}

/* Counts the other voters that are not known to be down: all, or only those outside the view. */
static uint32_t
other_live_voters_count(const struct mu_core *core, bool are_members_counted)
{
    const struct mu_state *state = &core->state;
    uint32_t count = 0;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        count += mu_state_is_voter(node) && node->id != core->node_id &&
                 node->state != MU_NODE_STATE_DOWN &&
                 (are_members_counted || !mu_state_find_member(state, node->id));
    }
    return count;
}

/* Returns whether the members grant each other's leases, whichever voter breaks a tie. */
static bool
has_lease_majority(const struct mu_core *core)
{
    const struct mu_site *site = core->arming.site;
    int64_t lead = 0;

    for (uint32_t i = 0; site && i < site->nodes_count; i++) {
        int64_t votes = site->nodes[i].votes;

        lead += mu_state_find_member(&core->state, site->nodes[i].id) ? votes : -votes;
    }
    return !site || lead > 0;
}

/* Returns whether the tie-breaker, the witness or the disks can make up for the missing nodes. */
static bool
may_get_lease(const struct mu_core *core)
{
    const struct mu_guard_order *order = core->arming.order;
    bool marks[MU_GUARD_VOTERS_MAX] = {false};

    if (!order || order->terms.voters_count == 0 || core->arming.has_lacked_lease) {
        return false;
    }
    for (uint32_t i = 0; i < order->terms.voters_count; i++) {
        uint32_t id = order->terms.voters[i].id;

        marks[i] = id == MU_GUARD_WITNESS_ID || mu_state_find_member(&core->state, id);
    }
    return order->terms.disks_count > 0 || mu_guard_is_majority(&order->terms, marks);
}

/* A minority is also forced in order to repair its fencing, while the others might still run.
 * Half of the nodes with a quorum device need a forced start only for their leases. */
static bool
is_quorum_forced(const struct mu_core *core)
{
    return (core->state.is_forced || core->force.is_unblocked ||
            (core->force.is_applied && !has_lease_majority(core) && !may_get_lease(core))) &&
           other_live_voters_count(core, false) == 0;
}

static bool
has_exited_while_unmanaged(const struct mu_core *core)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);

    return core->phase == MU_CORE_ENDED && self && mu_state_is_left_alone(self);
}

const char *
mu_arming_find_exemption(const struct mu_core *core)
{
    if (has_exited_while_unmanaged(core)) {
        return "musterd has stopped, and has left resources running";
    }
    if (mu_state_count_voters(&core->state) == 2 && other_live_voters_count(core, true) == 0) {
        return "the other node is down, so no node could take over; it is armed when that node "
               "joins";
    }
    return is_quorum_forced(core)
               ? "the cluster was forced to run without a majority; it is armed when "
                 "the other nodes join"
               : NULL;
}

static bool
may_drop_bindings(const struct mu_core *core)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);

    if (!mu_core_is_quorate(core) || mu_core_is_deaf(core, core->now) || !self ||
        self->state == MU_NODE_STATE_UNCLEAN) {
        return false;
    }
    return is_quorum_forced(core) ||
           (core->state.is_complete &&
            other_live_voters_count(core, core->arming.policy.is_on) == 0);
}

/* ---- The gate ---- */

bool
mu_arming_is_armed(const struct mu_core *core)
{
    return core->arming.report && core->arming.report->is_bound;
}

bool
mu_arming_may_have_been_fenced(const struct mu_core *core)
{
    const struct mu_guard_report *report = core->arming.report;

    return mu_arming_needs_guard_consent(core) &&
           (!report || report->state == MU_GUARD_NO_LEASE ||
            (report->has_lapsed && report->lease_id != core->arming.lease_id));
}

bool
mu_arming_has_lost_race(const struct mu_core *core)
{
    return core->arming.report && core->arming.report->has_lost_race &&
           core->state.members_count == 1 && mu_state_count_voters(&core->state) == 2 &&
           mu_state_level(&core->state) >= MU_FEATURE_DEFERRED_FENCING;
}

/* Only a connected guard binds, and only after an order with NONE. The first such order follows the
 * first report, which shows whether the guard wants to bind. */
static bool
may_be_armed(const struct mu_core_arming *arming)
{
    const struct mu_guard_report *report = arming->report;

    if (!report) {
        return arming->is_record_bound;
    }
    return report->is_bound || report->state != MU_GUARD_DISABLED ||
           report->order_number < arming->wanted_number;
}

bool
mu_arming_needs_guard_consent(const struct mu_core *core)
{
    return (core->arming.is_connected && core->arming.policy.is_on) || may_be_armed(&core->arming);
}

bool
mu_arming_needs_watchdog(const struct mu_core *core)
{
    return core->arming.policy.is_covered || may_be_armed(&core->arming);
}

bool
mu_arming_may_launch(const struct mu_core *core)
{
    const struct mu_core_arming *arming = &core->arming;
    const struct mu_guard_report *report = arming->report;

    return !mu_arming_needs_guard_consent(core) ||
           (report && report->is_holding && report->order_number > arming->none_number &&
            report->lease_id != 0 && report->lease_id == arming->lease_id);
}

bool
mu_arming_admit_work(struct mu_core *core)
{
    core->arming.work = MU_GUARD_WORK_SOME;
    return mu_arming_may_launch(core);
}

/* After a lapse the node might have been fenced. Only a node that would know can confirm that it
 * was not: one of two nodes is quorate alone. */
static bool
may_confirm_lease(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_node *self = mu_state_find_node(state, core->node_id);
    const struct mu_state_fence *fence = mu_state_find_fence(state, core->node_id);
    /* A node whose lease has lapsed is idle, unless a resource has failed on it since. */
    const bool is_idle = core->arming.report->is_bound && core->arming.report->has_lapsed &&
                         !(fence && fence->cause_resource && *fence->cause_resource);
    /* A member that is to be fenced launches nothing, but is reset only under a confirmed lease. */
    const bool must_arm = self && self->state == MU_NODE_STATE_UNCLEAN && !is_idle;

    if (!self || (self->state != MU_NODE_STATE_ACTIVE && self->state != MU_NODE_STATE_LEAVING &&
                  !must_arm)) {
        return false;
    }
    if (core->arming.report->has_lapsed) {
        return state->is_quorate &&
               (state->members_count >= 2 || other_live_voters_count(core, true) == 0);
    }
    return state->is_quorate ||
           (state->config && (state->config->options.quorum_policy == MU_QUORUM_IGNORE ||
                              state->config->options.quorum_policy == MU_QUORUM_FREEZE));
}

static void
lease_confirm(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;
    const struct mu_guard_report *report = arming->report;

    if (!report || report->lease_id == 0 || report->lease_id == arming->lease_id ||
        !mu_arming_needs_guard_consent(core)) {
        return;
    }
    if (!may_confirm_lease(core)) {
        arming->awaited_lease_id = 0;
        return;
    }
    if (arming->awaited_lease_id != report->lease_id) {
        arming->awaited_lease_id = report->lease_id;
        mu_lease_on_daemon_stall(&core->lease);
    }
    if (!mu_execution_may_begin(core)) {
        return;
    }
    if (report->has_lapsed) {
        mu_execution_give_back(core);
    }
    arming->lease_id = report->lease_id;
}

static bool
has_client_change(const struct mu_core *core)
{
    return MU_ANY(one, core->outbox.entries.items, core->outbox.entries.count,
                  one->client != 0 && !one->is_scheduled && !one->is_done &&
                      (one->type == MU_MSG_CONFIG || one->type == MU_MSG_JOBS));
}

/* The cluster's own changes do not count: a node without a network makes them too, and would then
 * keep services that no client can reach. A new daemon assumes that its predecessor has changed
 * something alone. */
static void
replication_track(struct mu_core *core)
{
    if (core->state.members_count > 1) {
        core->arming.is_replicated |= core->state.is_complete;
    } else if (core->arming.is_replicated && core->state.proposal.is_present) {
        core->arming.is_replicated = !has_client_change(core);
    }
}

void
mu_arming_refresh_lease(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;

    arming->has_lacked_lease |= arming->report && arming->report->state == MU_GUARD_NO_LEASE;
    arming->has_lacked_lease &= core->force.is_applied;
    arming->was_complete &= core->state.had_quorum;
    if (core->phase == MU_CORE_ACTIVE) {
        arming->was_complete |= core->state.is_complete;
        replication_track(core);
        policy_update(core);
        lease_confirm(core);
    }
}

/* ---- The order ---- */

/* The state does not know of an agent that was launched under a former state. */
static bool
is_agent_running(const struct mu_core *core)
{
    for (size_t i = 0; i < core->execution.local.execs.count; i++) {
        const struct mu_core_exec *exec = &core->execution.local.execs.items[i];

        if (exec->exec_id != 0 && exec->op_id == 0 &&
            (exec->kind == MU_CORE_EXEC_FLIGHT || exec->kind == MU_CORE_EXEC_END)) {
            return true;
        }
    }
    return false;
}

static bool
is_workload_stale(const struct mu_core *core)
{
    return core->arming.report && core->phase == MU_CORE_ACTIVE && !core->arming.is_work_current;
}

static void
workload_assess(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;

    arming->work = mu_work_assess_node(&core->state, core->node_id);
    arming->is_work_current = true;
    arming->work_version = core->state.version;
    arming->work_due = mu_instant_after(core->now, WORK_MS);
    if (arming->work != MU_GUARD_WORK_SOME && mu_work_has_unmanaged(&core->state, core->node_id)) {
        arming->work = MU_GUARD_WORK_SOME;
    } else if (arming->work == MU_GUARD_WORK_NONE && is_agent_running(core)) {
        arming->work = MU_GUARD_WORK_UNKNOWN;
        arming->is_work_current = false;
    } else if (arming->work == MU_GUARD_WORK_NONE && !arming->was_complete) {
        /* Such a state might lack a resource or a job that runs here. */
        arming->work = MU_GUARD_WORK_UNKNOWN;
    }
}

static void
workload_update(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;

    if (core->phase != MU_CORE_ACTIVE) {
        arming->work = MU_GUARD_WORK_UNKNOWN;
    }
    arming->is_work_current &= core->phase == MU_CORE_ACTIVE && !core->is_changed &&
                               !core->has_heartbeat && arming->work_version == core->state.version;
    if (is_workload_stale(core) && mu_instant_is_due(arming->work_due, core->now)) {
        workload_assess(core);
    }
}

/* A node that is cut off learns the action of its fencing only from a disk. Without one, it has to
 * assume fencing-action. SBD_TIMEOUT_ACTION=off or crashdump takes precedence. */
static enum mu_guard_action
reset_action_choose(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_off;

    if (core->arming.site->action != MU_GUARD_REBOOT || !state->config) {
        return core->arming.site->action;
    }
    if (mu_state_find_fence(state, core->node_id) &&
        mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST) {
        is_off = mu_fence_request_is_off_pending(state, mu_state_find_node(state, core->node_id));
    } else {
        is_off = !core->arming.policy.has_disk_device &&
                 strcmp(state->config->options.fencing_action, "off") == 0 &&
                 core->feature_level >= MU_FEATURE_FENCE_REQUEST;
    }
    return is_off ? MU_GUARD_OFF : MU_GUARD_REBOOT;
}

static struct mu_instant
resume_deadline(const struct mu_core *core)
{
    return mu_instant_after(core->membership.ring_started, RESUME_MS);
}

/* In a ring with the other node, the HELLOs decide. An unclean node needs to be fenced. */
static bool
may_resume(const struct mu_core *core)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);

    return core->membership.ring_nodes_count == 1 &&
           !(core->phase == MU_CORE_ACTIVE && self && self->state == MU_NODE_STATE_UNCLEAN) &&
           !mu_instant_is_due(resume_deadline(core), core->now);
}

/* A node that cannot continue must not keep the other node waiting for ever. */
static bool
claims_takeover(const struct mu_core *core)
{
    return !core->arming.is_replicated && core->nodelist_count == 2 &&
           core->storage.promised_count == 1 && core->membership.is_quorate &&
           (may_drop_bindings(core) || may_resume(core));
}

/* To be disarmed is always safe, so a node that leaves its resources needs no quorum for it. */
static void
guard_order_update(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;
    struct mu_guard_order *order = guard_order_get(core);
    bool has_policy = (mu_core_is_quorate(core) || has_exited_while_unmanaged(core)) &&
                      (arming->site || !arming->policy.is_on);
    bool is_wanted = has_policy && arming->policy.is_covered && order->terms.voters_count > 0 &&
                     !mu_arming_find_exemption(core);
    bool is_droppable = has_policy && may_drop_bindings(core);
    bool has_claim = claims_takeover(core);
    enum mu_guard_action action =
        has_policy && arming->policy.is_on ? reset_action_choose(core) : order->action;

    arming->is_order_changed |= order->has_policy != has_policy || order->is_wanted != is_wanted ||
                                order->may_drop != is_droppable || order->work != arming->work ||
                                order->lease_id != arming->lease_id || order->action != action ||
                                order->has_claim != has_claim;
    order->has_claim = has_claim;
    order->action = action;
    order->has_policy = has_policy;
    order->is_wanted = is_wanted;
    order->may_drop = is_droppable;
    order->work = arming->work;
    order->lease_id = arming->lease_id;
    arming->is_order_changed |= mu_revocation_fill_guard_order(core, order);
}

static void
guard_order_send(struct mu_core *core)
{
    struct mu_core_arming *arming = &core->arming;
    struct mu_guard_order *order = guard_order_get(core);

    guard_order_update(core);
    if (!arming->is_order_changed) {
        return;
    }
    arming->is_order_changed = false;
    arming->asked = mu_instant_min(arming->asked, core->now);
    order->number++;
    if (order->work == MU_GUARD_WORK_NONE) {
        arming->none_number = order->number;
    }
    if (order->is_wanted) {
        arming->wanted_number = order->number;
    }
    mu_core_add(core, MU_EFFECT_GUARD_ORDER)->guard_order = order;
}

void
mu_arming_update_guard(struct mu_core *core)
{
    if (core->arming.is_connected && core->phase != MU_CORE_ENDED) {
        workload_update(core);
        guard_order_send(core);
    }
}

struct mu_instant
mu_arming_deadline(const struct mu_core *core)
{
    const bool is_resuming = core->arming.order && core->arming.order->has_claim &&
                             !mu_instant_is_due(resume_deadline(core), core->now);

    return mu_instant_min(is_workload_stale(core) ? core->arming.work_due : MU_INSTANT_NEVER,
                          is_resuming ? resume_deadline(core) : MU_INSTANT_NEVER);
}

void
mu_arming_send_final_order(struct mu_core *core)
{
    /* A guard that is just restarting needs it too, or its own stop would reset the node. */
    if (core->arming.is_connected ||
        (core->arming.is_record_bound && guard_order_get(core)->number > 0)) {
        core->arming.work =
            has_exited_while_unmanaged(core) ? MU_GUARD_WORK_SOME : MU_GUARD_WORK_NONE;
        guard_order_send(core);
    }
}
