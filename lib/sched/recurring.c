/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/recurring.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "model/exclusive_unit.h"
#include "model/lookup.h"
#include "model/names.h"
#include "sched/action.h"
#include "sched/explain.h"
#include "sched/location.h"
#include "sched/order.h"

/* One recurring monitor of one resource. */
struct monitor {
    enum mu_role role; /* UNKNOWN: not given. */
    uint64_t key;
};

enum { NAMES_COUNT_MAX = UINT8_MAX };

/* The interval of the implied monitor differs from the usual ones, because it is part of the key. */
enum { STANDBY_MONITOR_MS = 9000 };

bool
mu_recurring_key(struct mu_sched *sched, const char *name, int64_t interval_ms,
                 uint64_t *ret_key)
{
    size_t number = 0;

    if (strlen(name) >= MU_NAME_SIZE_MAX) {
        return false;
    }
    switch (mu_names_op_task(name)) {
    case MU_OP_TASK_START:
    case MU_OP_TASK_STOP:
    case MU_OP_TASK_PROMOTE:
    case MU_OP_TASK_DEMOTE:
    case MU_OP_TASK_RELOAD_AGENT:
    case MU_OP_TASK_MIGRATE_TO:
    case MU_OP_TASK_MIGRATE_FROM:
        return false;
    case MU_OP_TASK_MONITOR:
        *ret_key = mu_key_recurring(MU_VERB_MONITOR, 0, interval_ms);
        return true;
    case MU_OP_TASK_NOTIFY:
    case MU_OP_TASK_META_DATA:
    case MU_OP_TASK_OTHER:
        break;
    }
    while (number < sched->op_names.count &&
           strcmp(sched->op_names.items[number], name) != 0) {
        number++;
    }
    if (number == NAMES_COUNT_MAX) {
        return false;
    }
    if (number == sched->op_names.count) {
        *mu_vec_add(sched->arena, &sched->op_names) = name;
    }
    *ret_key =
        mu_key_recurring(MU_VERB_MONITOR, (uint8_t)(number + 1), interval_ms);
    return true;
}

static bool
monitor_read(struct mu_sched *sched, const struct mu_sched_resource *resource,
             const struct mu_config_op *op, struct monitor *ret_monitor)
{
    const struct mu_params *params;

    if (op->interval_ms <= 0 || op->is_doubled ||
        !mu_recurring_key(sched, op->name, op->interval_ms,
                          &ret_monitor->key)) {
        return false;
    }
    params = mu_action_params(sched, resource, resource->assigned, op->name,
                              op->interval_ms);
    if (!params->is_enabled) {
        return false;
    }
    ret_monitor->role = params->role;
    return true;
}

static uint64_t
cancel_key_of(uint64_t key)
{
    return mu_key_recurring(MU_VERB_CANCEL, mu_key_name(key), mu_key_interval_ms(key));
}

struct mu_sched_action *
mu_recurring_cancel(struct mu_sched *sched, struct mu_sched_resource *resource,
                    uint64_t key, uint32_t node)
{
    struct mu_sched_action *cancel = mu_action_new(sched, resource, cancel_key_of(key), node);

    cancel->flags |= MU_FLAG_RUNNABLE;
    if (!sched->nodes[node].is_online || sched->nodes[node].is_pending) {
        cancel->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
    }
    return cancel;
}

/* Watching for copies begins when the resource has left the node. */
static void
inactive_order_stop(struct mu_sched *sched, struct mu_sched_resource *resource,
                    struct mu_sched_action *action)
{
    struct mu_sched_action *stop =
        mu_action_find(resource, mu_key(MU_VERB_STOP), action->node);

    if (!stop) {
        return;
    }
    if (!mu_action_has(stop, MU_FLAG_OPTIONAL)) {
        mu_action_require(action);
    }
    if (!mu_action_has(stop, MU_FLAG_RUNNABLE)) {
        action->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
    }
    if (resource->is_managed) {
        mu_order_add(
            sched, &(struct mu_ordering){.first = stop,
                                         .then = action,
                                         .flags = MU_ORDER_FIRST_IMPLIES_THEN |
                                                  MU_ORDER_UNRUNNABLE_BLOCKS});
    }
}

static void
inactive_on(struct mu_sched *sched, struct mu_sched_resource *resource,
            const struct monitor *monitor, uint32_t node)
{
    bool is_set_up = !mu_state_runs_on(resource, node) &&
                     mu_action_find(resource, monitor->key, node);
    struct mu_sched_action *action;

    action = mu_action_get(sched, resource, monitor->key, node, !is_set_up);
    action->expected_rc = MU_RC_NOT_RUNNING;
    mu_explain_set_cause(sched, action, "it must remain stopped on this node");
    if (resource->is_managed) {
        struct mu_sched_action *probe =
            mu_action_find(resource, mu_key(MU_VERB_MONITOR), node);

        if (probe) {
            (void)mu_order_edge(sched, probe, action,
                                MU_ORDER_UNRUNNABLE_BLOCKS);
        }
    }
    inactive_order_stop(sched, resource, action);
    if (!sched->nodes[node].is_online || sched->nodes[node].is_unclean) {
        action->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
    }
}

/* Returns whether its start cannot run, as without quorum. */
static bool
stays_stopped(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const struct mu_sched_action *start =
        mu_action_find(resource, mu_key(MU_VERB_START), resource->assigned);

    return !(sched->flags & MU_SCHED_BARE) && resource->running_on.count == 0 && start &&
           !mu_action_has(start, MU_FLAG_RUNNABLE);
}

/* Returns the action on the assigned node if the plan runs it, or null. */
static struct mu_sched_action *
planned_find(const struct mu_sched_resource *resource, enum mu_verb verb)
{
    struct mu_sched_action *action = mu_action_find(resource, mu_key(verb), resource->assigned);

    return mu_action_will_run(action) ? action : NULL;
}

/* Returns whether an instance that was chosen for promotion will run unpromoted instead. */
static bool
stays_unpromoted(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const struct mu_sched_action *promote;

    if (resource->next_role != MU_ROLE_PROMOTED || resource->kind != MU_RESOURCE_PRIMITIVE ||
        resource->config == MU_STATE_NONE || !resource->is_managed || resource->is_blocked ||
        resource->assigned == MU_STATE_NONE || !mu_state_is_well(&sched->nodes[resource->assigned])) {
        return false;
    }
    promote = mu_action_find(resource, mu_key(MU_VERB_PROMOTE), resource->assigned);
    if (!promote || mu_action_has(promote, MU_FLAG_RUNNABLE)) {
        return false;
    }
    return planned_find(resource, MU_VERB_START) ||
           (mu_state_runs_on(resource, resource->assigned) && !planned_find(resource, MU_VERB_STOP) &&
            (planned_find(resource, MU_VERB_DEMOTE) ||
             (resource->role == MU_ROLE_UNPROMOTED && !resource->is_failed)));
}

/* The bare plan leaves such an instance without any monitor. */
static void
unpromoted_monitors_keep(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_config_resource *config = &sched->config->resources[resource->config];
    struct mu_sched_action *start = planned_find(resource, MU_VERB_START);
    struct mu_sched_action *last = start ? start : planned_find(resource, MU_VERB_DEMOTE);

    for (uint32_t i = 0; i < config->ops_count; i++) {
        struct mu_sched_action *cancel;
        struct mu_sched_action *action;
        struct monitor monitor;

        if (!monitor_read(sched, resource, &config->ops[i], &monitor) ||
            (monitor.role != MU_ROLE_UNKNOWN && monitor.role != MU_ROLE_UNPROMOTED)) {
            continue;
        }
        cancel = mu_action_find(resource, cancel_key_of(monitor.key), resource->assigned);
        if (cancel) {
            mu_action_set(cancel, MU_FLAG_OPTIONAL);
        }
        action = mu_action_find(resource, monitor.key, resource->assigned);
        if (last || !action || mu_action_has(action, MU_FLAG_RESCHEDULE)) {
            action = mu_action_get(sched, resource, monitor.key, resource->assigned, true);
            mu_explain_set_cause(sched, action, "it cannot be promoted yet");
        }
        if (last) {
            (void)mu_order_edge(sched, last, action, MU_ORDER_UNRUNNABLE_BLOCKS);
        }
    }
}

void
mu_recurring_keep_for_blocked(struct mu_sched *sched)
{
    for (size_t i = 0; !(sched->flags & MU_SCHED_BARE) && i < sched->resources.count; i++) {
        if (stays_unpromoted(sched, sched->resources.items[i])) {
            unpromoted_monitors_keep(sched, sched->resources.items[i]);
        }
    }
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *cancel = sched->actions.items[i];

        if (cancel->is_for_start && stays_stopped(sched, cancel->resource)) {
            mu_action_set(cancel, MU_FLAG_OPTIONAL);
        }
    }
}

/* Monitors with role=Stopped find copies that nobody started. */
static void
inactive_act(struct mu_sched *sched, struct mu_sched_resource *resource,
             const struct monitor *monitor)
{
    if (!resource->is_unique) {
        return; /* Any instance may run there. */
    }
    if (resource->assigned != MU_STATE_NONE &&
        mu_action_find(resource, monitor->key, resource->assigned) &&
        resource->next_role > MU_ROLE_STOPPED) {
        struct mu_sched_action *cancel = mu_recurring_cancel(
            sched, resource, monitor->key, resource->assigned);

        cancel->is_for_start = true;
        mu_explain_set_cause(sched, cancel,
                         "the monitor is for the Stopped role, and the "
                         "resource will run on this node");
        if (resource->next_role == MU_ROLE_STARTED ||
            resource->next_role == MU_ROLE_UNPROMOTED) {
            /* It would take the start for a rogue copy. */
            mu_order_before(sched, cancel, resource, MU_VERB_START, MU_ORDER_UNRUNNABLE_BLOCKS);
        }
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (i != resource->assigned) {
            inactive_on(sched, resource, monitor, i);
        }
    }
}

static bool
is_already_set_up(const struct mu_sched_resource *resource,
                  const struct mu_sched_action *start,
                  const struct monitor *monitor)
{
    const struct mu_sched_action *known =
        mu_action_find(resource, monitor->key, resource->assigned);

    return known && mu_action_has(start, MU_FLAG_OPTIONAL) &&
           !mu_action_has(known, MU_FLAG_RESCHEDULE);
}

/* A cancellation leaves the entry of a failure, which would be cancelled in every plan. */
static bool
is_only_failure(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                const struct monitor *monitor)
{
    const struct mu_status_node *node = sched->nodes[resource->assigned].status;

    return !(sched->flags & MU_SCHED_BARE) &&
           !MU_ANY(known, node->resources, node->resources_count,
                   mu_text_is_instance(known->id, resource->name) &&
                       MU_ANY(op, known->ops, known->ops_count,
                              !op->is_failure &&
                                  op->key.interval_ms == mu_key_interval_ms(monitor->key)));
}

/* The monitor of a role that the resource will leave is ended before. */
static void
wrong_role_act(struct mu_sched *sched, struct mu_sched_resource *resource,
               const struct monitor *monitor)
{
    struct mu_sched_action *cancel =
        mu_recurring_cancel(sched, resource, monitor->key, resource->assigned);
    enum mu_verb after = MU_VERB_NONE;

    if (resource->role == MU_ROLE_PROMOTED) {
        after = MU_VERB_DEMOTE;
    } else if (resource->role >= MU_ROLE_STARTED) {
        if (resource->next_role == MU_ROLE_PROMOTED) {
            after = MU_VERB_PROMOTE;
        } else if (resource->next_role == MU_ROLE_STOPPED) {
            after = MU_VERB_STOP;
        }
    }
    mu_explain_set_cause(sched, cancel,
                     "the role changes, and the monitor for the old role must stop");
    if (after != MU_VERB_NONE) {
        mu_order_before(sched, cancel, resource, after, MU_ORDER_UNRUNNABLE_BLOCKS);
    }
}

static void
active_order(struct mu_sched *sched, struct mu_sched_resource *resource,
             struct mu_sched_action *action)
{
    mu_order_after(sched, action, resource, MU_VERB_START,
                   MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS);
    mu_order_after(sched, action, resource, MU_VERB_RELOAD,
                   MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS);
    if (resource->next_role == MU_ROLE_PROMOTED ||
        resource->role == MU_ROLE_PROMOTED) {
        enum mu_verb verb = resource->next_role == MU_ROLE_PROMOTED
                                ? MU_VERB_PROMOTE
                                : MU_VERB_DEMOTE;

        mu_order_after(sched, action, resource, verb,
                       MU_ORDER_ORDERED | MU_ORDER_UNRUNNABLE_BLOCKS);
    }
}

static void
active_act(struct mu_sched *sched, struct mu_sched_resource *resource,
           struct mu_sched_action *start, const struct monitor *monitor)
{
    uint32_t node = resource->assigned;
    bool is_set_up = is_already_set_up(resource, start, monitor);
    struct mu_sched_action *action;
    bool is_role_given = monitor->role != MU_ROLE_UNKNOWN;

    if (is_role_given ? monitor->role != resource->next_role
                      : resource->next_role == MU_ROLE_PROMOTED) {
        if (is_set_up && !is_only_failure(sched, resource, monitor)) {
            wrong_role_act(sched, resource, monitor);
        }
        return;
    }
    action = mu_action_get(sched, resource, monitor->key, node, !is_set_up);
    if (!mu_action_has(start, MU_FLAG_RUNNABLE) ||
        !sched->nodes[node].is_online || sched->nodes[node].is_unclean) {
        action->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
    }
    if (resource->next_role == MU_ROLE_PROMOTED) {
        action->expected_rc = MU_RC_PROMOTED;
    }
    mu_explain_set_cause(sched, action, "a recurring monitor is configured");
    if (resource->is_managed) {
        active_order(sched, resource, action);
    }
}

bool
mu_recurring_is_implied(const struct mu_sched_node *node, const struct mu_status_op *op)
{
    return node->is_remote && op->task == MU_OP_TASK_MONITOR &&
           op->key.interval_ms == STANDBY_MONITOR_MS && op->expected_rc == MU_RC_NOT_RUNNING;
}

static void
standby_monitor_update(struct mu_sched *sched, struct mu_sched_resource *resource,
                       const struct mu_sched_node *node, bool is_wanted)
{
    const struct monitor monitor = {MU_ROLE_STOPPED,
                                    mu_key_recurring(MU_VERB_MONITOR, 0, STANDBY_MONITOR_MS)};
    struct mu_sched_action *action = mu_action_find(resource, monitor.key, node->index);
    const struct mu_status_resource *known =
        action && !is_wanted ? MU_FIND(one, node->status->resources, node->status->resources_count,
                                       strcmp(one->id, resource->name) == 0)
                             : NULL;

    /* The orderings name the group, because one of its units can start another. */
    if (is_wanted) {
        inactive_on(sched, resource, &monitor, node->index);
        if (resource->parent) {
            mu_order_after(sched, mu_action_find(resource, monitor.key, node->index),
                           resource->parent, MU_VERB_STOPPED, MU_ORDER_ORDERED);
        }
    } else if (known && MU_ANY(op, known->ops, known->ops_count,
                               !op->is_failure && mu_recurring_is_implied(node, op))) {
        action = mu_recurring_cancel(sched, resource, monitor.key, node->index);
        mu_explain_set_cause(sched, action, "the unit may now run on this node");
        mu_order_before(sched, action, resource, MU_VERB_START, MU_ORDER_ORDERED);
        if (resource->parent) {
            mu_order_before(sched, action, resource->parent, MU_VERB_START, MU_ORDER_ORDERED);
        }
    }
}

/* A remote node gets no unit permits, so an exclusive unit has an implied monitor of the Stopped
 * role there. It takes the explicit meta attribute, which leaves the plans of release 0.4 unchanged. */
static void
standby_monitors_update(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_config_resource *config = &sched->config->resources[resource->config];
    bool is_exclusive;

    if (config->agent_class != MU_AGENT_SYSTEMD ||
        MU_ANY(op, config->ops, config->ops_count, op->interval_ms == STANDBY_MONITOR_MS)) {
        return;
    }
    is_exclusive = resource->is_managed && !resource->is_in_maintenance &&
                   mu_lookup_meta(sched->config, resource->config, sched->now_ms, "exclusive-unit") &&
                   mu_exclusive_unit_applies(sched->config, resource->config, sched->now_ms);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        if (node->is_remote && !node->replica && mu_state_is_well(node) && !node->is_held &&
            !node->is_shutting_down) {
            standby_monitor_update(sched, resource, node,
                                   is_exclusive && i != resource->assigned && node->discovers &&
                                       !node->is_in_maintenance &&
                                       mu_location_allows_discovery(resource, i));
        }
    }
}

void
mu_recurring_act(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_config_resource *config;
    struct mu_sched_action *start = NULL;

    if (sched->has_remote && resource->config != MU_STATE_NONE) {
        standby_monitors_update(sched, resource);
    }
    if (resource->is_blocked || resource->traits->is_start_blocked || resource->is_in_maintenance ||
        resource->config == MU_STATE_NONE) {
        return;
    }
    if (resource->assigned != MU_STATE_NONE &&
        sched->nodes[resource->assigned].is_in_maintenance) {
        return;
    }
    if (!resource->is_managed && resource->is_stop_pending && resource->pending_node == resource->assigned) {
        return; /* No start follows the stop in progress, so a monitor would fail. */
    }
    if (resource->is_restored && (sched->is_maintenance || resource->traits->is_in_maintenance)) {
        return; /* The next plan would cancel its monitors. */
    }
    if (!resource->is_managed && !resource->is_unique && resource->running_on.count > 1 &&
        !(sched->flags & MU_SCHED_BARE)) {
        return; /* After a failed migration, the result would count for another instance. */
    }
    if (resource->assigned != MU_STATE_NONE &&
        (resource->next_role != MU_ROLE_STOPPED || !resource->is_managed)) {
        start = mu_action_of(sched, resource, MU_VERB_START, resource->assigned,
                             false);
    }
    config = &sched->config->resources[resource->config];
    for (uint32_t i = 0; i < config->ops_count; i++) {
        struct monitor monitor;

        if (!monitor_read(sched, resource, &config->ops[i], &monitor)) {
            continue;
        }
        if (monitor.role == MU_ROLE_STOPPED) {
            inactive_act(sched, resource, &monitor);
        } else if (start) {
            active_act(sched, resource, start, &monitor);
        }
    }
}

const char *
mu_recurring_name(const struct mu_sched *sched, uint64_t key)
{
    uint8_t number = mu_key_name(key);

    return number == 0 ? "monitor" : sched->op_names.items[number - 1];
}

void
mu_recurring_delete_history(struct mu_sched *sched,
                            struct mu_sched_resource *resource, uint32_t node,
                            bool is_required)
{
    /* A required cleanup is ordered where the others happen; an optional one
     * happens when the stop does, and makes the start anew. */
    uint32_t flags =
        is_required ? MU_ORDER_ORDERED : MU_ORDER_FIRST_IMPLIES_THEN;
    struct mu_sched_action *action;

    if (resource->is_failed || node == MU_STATE_NONE ||
        sched->nodes[node].is_unclean || !sched->nodes[node].is_online) {
        return; /* The history still has to tell something, or is gone. */
    }
    action = mu_action_get(sched, resource, mu_key(MU_VERB_DELETE), node,
                           is_required);
    mu_explain_set_cause(sched, action,
                     "its operation history is no longer needed");
    /* The orderings cover all nodes. One pair for each node would cost the cube of their number. */
    if (resource->delete_order_flags & flags) {
        return;
    }
    resource->delete_order_flags |= flags;
    mu_order_ends(sched, mu_order_end(resource, MU_VERB_STOP),
                  mu_order_end(resource, MU_VERB_DELETE), flags);
    mu_order_ends(sched, mu_order_end(resource, MU_VERB_DELETE),
                  mu_order_end(resource, MU_VERB_START), flags);
}
