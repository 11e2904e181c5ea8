/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fenced: what a node does that was fenced, or must be, and still runs.
 *
 * Its resources have been started elsewhere, so it stops them all at once and without a
 * plan. Invariant: the daemon exits with status 0 only if all configured resources have
 * stopped. A resource that the others have deleted meanwhile is left running. */

#include <string.h>

#include "base/array.h"
#include "model/names.h"
#include "model/params.h"
#include "node/core_private.h"
#include "replica/fence_request.h"

/* Returns whether a fencing is to power this node off, and no device has done it. */
static bool
is_power_off_pending(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_fence *ended = mu_fence_lease_find_completed(state, core->node_id);

    return mu_fence_request_is_off_pending(state, mu_state_find_node(state, core->node_id)) ||
           (core->execution.is_fenced && ended && strcmp(ended->action, "off") == 0 &&
            core->feature_level >= MU_FEATURE_FENCE_REQUEST);
}

static void
reset_self(struct mu_core *core, const char *why)
{
    mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_SELF, "%s", why)->kind = MU_LOG_SELF_FENCING;
    mu_core_add(core, MU_EFFECT_RESET)->is_power_off = is_power_off_pending(core);
    mu_core_add(core, MU_EFFECT_EXIT)->exit_code = 1;
    core->phase = MU_CORE_ENDED;
}

static bool
has_watchdog(const struct mu_core *core)
{
    return core->has_watchdog || mu_arming_is_armed(core);
}

/* Most agents refuse to stop a promoted instance, and the state no longer records the role. */
static void
stop_round_start(struct mu_core *core)
{
    struct mu_core_fenced *fenced = &core->execution.fenced;
    const struct mu_config *config = core->state.config;

    fenced->round_count = fenced->running_count = fenced->active.count;
    for (size_t i = 0; i < fenced->active.count; i++) {
        uint32_t primitive = mu_state_find_primitive(config, fenced->active.items[i]);
        bool is_promotable = primitive != MU_CONFIG_NONE &&
                             mu_params_is_promotable(config, primitive, core->wall_ms);

        if (primitive == MU_CONFIG_NONE) {
            fenced->running_count--;
        } else {
            mu_execution_run_unplanned(core, fenced->active.items[i],
                                       is_promotable ? "demote" : "stop");
        }
    }
    fenced->active.count = 0;
}

/* A stop can fail because another resource still depended on it: the failed ones are
 * repeated for as long as that helps. */
static void
stop_round_finish(struct mu_core *core)
{
    struct mu_core_fenced *fenced = &core->execution.fenced;

    if (fenced->running_count == 0 && fenced->active.count > 0 &&
        fenced->active.count < fenced->round_count) {
        stop_round_start(core);
    }
    if (fenced->running_count > 0) {
        return;
    }
    if (fenced->active.count > 0 && has_watchdog(core)) {
        reset_self(core, "self-fencing by watchdog: this node was fenced and cannot stop "
                         "its resources");
        return;
    }
    /* After a failure systemd restarts the daemon, and the cluster's probes find what is
     * still active here. */
    mu_core_add(core, MU_EFFECT_EXIT)->exit_code = fenced->active.count > 0 ? 1
                                                   : fenced->is_to_rejoin   ? MU_EFFECT_EXIT_AGAIN
                                                                            : 0;
    core->phase = MU_CORE_ENDED;
}

static void
active_resource_add(struct mu_core *core, const char *resource)
{
    struct mu_core_fenced *fenced = &core->execution.fenced;

    if (MU_ANY(item, fenced->active.items, fenced->active.count, strcmp(*item, resource) == 0)) {
        return;
    }
    *mu_vec_add(&core->boot_arena, &fenced->active) = mu_arena_strdup(&core->boot_arena, resource);
}

void
mu_fenced_result(struct mu_core *core, const struct mu_core_exec *exec,
                 const struct mu_exec_result *event)
{
    if (strcmp(exec->op.name, "demote") == 0 &&
        mu_state_find_primitive(core->state.config, exec->op.resource) != MU_CONFIG_NONE) {
        mu_execution_run_unplanned(core, exec->op.resource, "stop");
        return;
    }
    core->execution.fenced.running_count--;
    /* A node has probed resources whose agent it lacks, too. */
    if (event->end != MU_OP_END_NOT_INSTALLED &&
        (event->end != MU_OP_END_EXITED ||
         (event->rc != MU_RC_OK && event->rc != MU_RC_NOT_INSTALLED))) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_SELF,
                      "cannot stop resource \"%s\" on this node, which was fenced: %s",
                      exec->op.resource,
                      event->exit_reason || event->end == MU_OP_END_TIMEOUT
                          ? mu_names_exit_reason(&core->scratch, event->end == MU_OP_END_TIMEOUT,
                                                 event->exit_reason)
                          : "the agent gave no reason");
        active_resource_add(core, exec->op.resource);
    }
    stop_round_finish(core);
}

/* Stops every resource for which this daemon has run an agent. */
static void
stop_all_resources(struct mu_core *core)
{
    const struct mu_config *config = core->state.config;

    mu_jobs_stop_all(core);
    for (size_t i = 0; i < core->execution.local.execs.count; i++) {
        struct mu_core_exec *exec = &core->execution.local.execs.items[i];

        if (exec->exec_id != 0) {
            mu_core_add(core, MU_EFFECT_KILL)->kill_exec_id = exec->exec_id;
            exec->op_id = 0;
        }
    }
    for (size_t i = 0; i < core->execution.memories.count; i++) {
        const char *resource = core->execution.memories.items[i].op.resource;
        uint32_t primitive = mu_state_find_primitive(config, resource);

        if (primitive != MU_CONFIG_NONE &&
            config->resources[primitive].agent_class != MU_AGENT_FENCE) {
            active_resource_add(core, resource);
        }
    }
    stop_round_start(core);
    core->execution.fenced.round_count++; /* The first round is always repeated. */
    stop_round_finish(core);
}

/* Returns whether this node must be fenced, for example because a stop failed, and no node can do
 * it: there is no quorum, or no device has worked. */
static bool
is_unfenceable(struct mu_core *core)
{
    const struct mu_state_fence *fence = mu_state_find_fence(&core->state, core->node_id);

    return fence && fence->state == MU_FENCE_PAUSING &&
           fence->target_incarnation == core->incarnation;
}

/* Returns whether the guard's report has decided what this fenced node does. */
static bool
guard_report_handle(struct mu_core *core)
{
    const struct mu_guard_report *report = core->arming.report;
    bool is_by_lease = mu_fence_lease_find_completed(&core->state, core->node_id) != NULL;

    if (is_by_lease && is_power_off_pending(core)) {
        reset_self(core, "self-fencing: this node was fenced with the action \"off\"; powering "
                         "it off");
        return true;
    }
    if (report && report->is_bound && report->is_holding) {
        reset_self(core, "self-fencing: this node was fenced but is still running resources; "
                         "resetting it");
        return true;
    }
    core->execution.fenced.is_to_rejoin = is_by_lease && !core->is_shutting;
    if (!report || report->is_holding || !is_by_lease) {
        return false;
    }
    mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_SELF,
                  "the cluster considers this node fenced; it needed no reset, because it "
                  "ran nothing; restarting musterd to "
                  "rejoin the cluster");
    mu_core_add(core, MU_EFFECT_EXIT)->exit_code = core->is_shutting ? 0 : MU_EFFECT_EXIT_AGAIN;
    core->phase = MU_CORE_ENDED;
    return true;
}

void
mu_fenced_consider(struct mu_core *core)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);
    struct mu_config_options options;

    if (has_watchdog(core) && core->phase == MU_CORE_ACTIVE && is_unfenceable(core)) {
        reset_self(core, "self-fencing by watchdog: this node must be fenced "
                         "and no other node can fence it");
        return;
    }
    /* See mu_fence_request_continues_after_rejoin(). */
    if (core->phase == MU_CORE_ACTIVE && self &&
        (self->state == MU_NODE_STATE_PENDING ||
         (is_unfenceable(core) && is_power_off_pending(core))) &&
        strcmp(self->boot_id, core->boot_id) != 0) {
        mu_view_rejoin(core, "this node has rebooted, and no device could power it off");
        return;
    }
    if (core->execution.is_fenced || core->phase != MU_CORE_ACTIVE || !self || !self->was_fenced ||
        self->state != MU_NODE_STATE_DOWN || self->incarnation != core->incarnation ||
        !core->state.config) {
        return;
    }
    core->execution.is_fenced = true;
    mu_config_options_at(core->state.config, core->wall_ms, &options, NULL);
    if (strcmp(options.fencing_reaction, "panic") == 0) {
        reset_self(core, "self-fencing: this node was fenced but is still "
                         "running; resetting it (fence-reaction=panic)");
        return;
    }
    if (guard_report_handle(core)) {
        return;
    }
    mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_SELF,
                  "this node was fenced but is still running; stopping its "
                  "resources and leaving the cluster (fence-reaction=stop)")
        ->kind = MU_LOG_FENCED_BUT_RUNNING;
    core->is_shutting = true;
    core->shutdown_deadline = mu_instant_after(core->now, options.shutdown_escalation_ms);
    stop_all_resources(core);
}
