/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>
#include <stdio.h>

#include "base/steps.h"
#include "explain/why.h"
#include "tools/common/cli/output.h"
#include "tools/muster/simulate/simulate.h"

/* The sentences of the largest plan. */
#define ARENA_SIZE_MAX ((size_t)1 << 31)

static const char *
node_word(const struct mu_plan_node *node)
{
    if (node->is_unclean) {
        return node->is_online ? "unclean (online)" : "unclean";
    }
    if (node->is_pending) {
        return "joining";
    }
    if (!node->is_online) {
        return "offline";
    }
    if (node->is_in_maintenance) {
        return "in maintenance";
    }
    return node->is_standby ? "standby" : "online";
}

static const char *
role_word(const struct mu_plan_placement *placement)
{
    if (placement->is_failed) {
        return "failed";
    }
    switch (placement->role) {
    case MU_ROLE_PROMOTED:
        return "promoted";
    case MU_ROLE_UNPROMOTED:
        return "unpromoted";
    case MU_ROLE_STARTED:
        return "started";
    case MU_ROLE_UNKNOWN:
    case MU_ROLE_STOPPED:
        break;
    }
    return "stopped";
}

void
mu_muster_simulate_print_cause(const char *text, const char *end, int indent)
{
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (text) {
        mu_output_format(": %s", mu_why_first_line(&arena, &text));
    }
    mu_output_format("%s\n", end);
    while (text) {
        mu_output_format("%*s%s\n", indent, "", mu_steps_split_next(&arena, &text));
    }
    mu_arena_done(&arena);
}

static void
print_state(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
            bool is_after)
{
    const struct mu_plan_placement *list =
        is_after ? plan->after : plan->before;
    uint32_t count = is_after ? plan->after_count : plan->before_count;

    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        mu_output_format("  node %s: %s\n", snapshot->status->nodes[i].name,
                         node_word(is_after ? &plan->nodes_after[i]
                                            : &plan->nodes_before[i]));
    }
    for (uint32_t i = 0; i < count; i++) {
        const char *id =
            list[i].instance ? list[i].instance : list[i].resource;

        mu_output_format("  %s: %s", id, role_word(&list[i]));
        if (list[i].node != MU_PLAN_NONE) {
            mu_output_format(" on %s",
                             snapshot->status->nodes[list[i].node].name);
        }
        if (!list[i].is_managed) {
            mu_output_format(list[i].is_blocked ? " (blocked)"
                                                : " (unmanaged)");
        }
        mu_muster_simulate_print_cause(list[i].reason, "", 4);
    }
}

void
mu_muster_simulate_print(const struct mu_snapshot *snapshot,
                         const struct mu_plan *plan)
{
    bool is_quiet = true;
    struct mu_arena arena;
    struct mu_why why = {&arena, snapshot, plan};
    struct mu_why_waits waits;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    waits = mu_why_waits_look(&why);
    mu_output_line("Now:");
    print_state(snapshot, plan, false);
    mu_output_line("\nActions:");
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (plan->actions[i].kind != MU_ACTION_PSEUDO) {
            const char *wait = mu_why_wait(&waits, i, false);

            mu_muster_simulate_print_action(snapshot, &plan->actions[i], NULL);
            if (wait) {
                mu_output_format("    waits for: %s\n", wait);
            }
            is_quiet = false;
        }
    }
    if (is_quiet) {
        mu_output_line("  no actions required");
    }
    mu_output_line("\nThen:");
    print_state(snapshot, plan, true);
    for (uint32_t i = 0; i < plan->warnings_count; i++) {
        mu_output_format("\nWarning: %s\n", plan->warnings[i]);
    }
    mu_arena_done(&arena);
}

void
mu_muster_simulate_print_action(const struct mu_snapshot *snapshot,
                                const struct mu_action *action,
                                const char *after)
{
    const char *id = action->instance ? action->instance : action->op.resource;
    const char *word = mu_plan_word(action->task, action->op.name);
    bool is_fencing = action->kind == MU_ACTION_FENCE && action->task != MU_TASK_FENCE_ON;
    int64_t interval_ms = action->op.interval_ms;

    if (action->task == MU_TASK_MONITOR && action->op.interval_ms == 0) {
        word = "probe";
    } else if (action->task == MU_TASK_FENCE_ON) {
        word = "unfence";
    }
    mu_output_format("  %s", is_fencing ? "fence" : word);
    if (id) {
        mu_output_format(" %s", id);
    }
    if (action->node != MU_PLAN_NONE) {
        mu_output_format(" %s%s", action->kind == MU_ACTION_FENCE ? "" : "on ",
                         snapshot->status->nodes[action->node].name);
    }
    if (is_fencing) {
        mu_output_format(" (%s)", word);
    }
    if (interval_ms > 0) {
        mu_output_format(" every %" PRId64 " %s",
                         interval_ms % 1000 ? interval_ms : interval_ms / 1000,
                         interval_ms % 1000 ? "ms" : "s");
    }
    if (action->in_flight) {
        mu_output_format(" (in progress)");
    }
    mu_muster_simulate_print_cause(action->cause, after ? after : "", 4);
}
