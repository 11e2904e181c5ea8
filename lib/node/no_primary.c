/* SPDX-License-Identifier: GPL-2.0-or-later */
/* No primary: runs a monitor early when a clone has lost its promoted instance and no plan promotes
 * another.
 *
 * Database agents choose the successor in their monitor, after the notification of the demotion.
 * The next monitor therefore runs as soon as the plan has no more notifications. Later runs keep
 * their interval. */

#include <string.h>

#include "base/array.h"
#include "node/core_private.h"

static bool
meta_equals(const struct mu_pending_op *notify, const char *name, const char *value)
{
    const char *actual = mu_pair_find(notify->meta, notify->meta_count, name);

    return actual && strcmp(actual, value) == 0;
}

/* One monitor is enough; more would delay the promotion. */
static void
monitor_mark_early(struct mu_agents *agents, const char *resource, bool has_no_primary)
{
    for (size_t i = 0; i < agents->recurring.count; i++) {
        struct mu_core_recurring *recurring = &agents->recurring.items[i];

        if (strcmp(recurring->op.resource, resource) == 0 &&
            strcmp(recurring->op.name, "monitor") == 0) {
            recurring->is_to_choose = has_no_primary;
            has_no_primary = false;
        }
    }
}

void
mu_no_primary_on_notify(struct mu_agents *agents, const struct mu_pending_op *notify)
{
    if (meta_equals(notify, "notify_operation", "promote")) {
        monitor_mark_early(agents, notify->op.resource, false);
    } else if (meta_equals(notify, "notify_operation", "demote") &&
               meta_equals(notify, "notify_type", "post")) {
        monitor_mark_early(agents, notify->op.resource, true);
    }
}

bool
mu_no_primary_is_monitor_due(const struct mu_core *core, const struct mu_agents *agents,
                             const struct mu_core_recurring *recurring)
{
    const struct mu_state *state = &core->state;

    if (!recurring->is_to_choose || state->is_plan_dropped) {
        return false;
    }
    return !MU_ANY(action, state->actions, state->actions_count,
                   action->node_id == agents->node_id && action->run != MU_RUN_DONE &&
                       strcmp(action->op.resource, recurring->op.resource) == 0);
}
