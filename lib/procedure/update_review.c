/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_review.h"

#include "base/array.h"
#include "base/text.h"
#include "base/time.h"
#include "health/hold_time.h"
#include "procedure/check_wait.h"
#include "procedure/procedure_inspect.h"
#include "procedure/tolerance.h"
#include "procedure/update_return.h"
#include "replica/feature.h"

const char *
mu_update_review_find_warning(const struct mu_state *state)
{
    return mu_state_level(state) >= MU_FEATURE_PROCEDURE
               ? NULL
               : "the update will not stop for a fencing or a lower failure tolerance, and might "
                 "miss a disarmed watchdog or a hold-time, because a node runs a version before 0.4; update one "
                 "node at a time with --node, and check \"muster status\" after each";
}

static const char *
health_check_describe(struct mu_arena *arena, const struct mu_procedure_input *input,
                      enum mu_check_wait_state least)
{
    const struct mu_check_wait wait = mu_check_wait_find(
        arena, input->snapshot, NULL, input->state->jobs.update.baseline.since_ms);

    return wait.state >= least ? wait.text : NULL;
}

const char *
mu_update_review_find_fencing(struct mu_arena *arena, const struct mu_state *state)
{
    const int64_t since_ms = state->jobs.update.baseline.since_ms;

    return since_ms != 0 ? mu_procedure_find_fencing(arena, state, since_ms, NULL) : NULL;
}

const char *
mu_update_review_find_incident(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const int64_t since_ms = input->state->jobs.update.baseline.since_ms;
    const char *text;

    if (since_ms == 0) {
        return NULL;
    }
    text = mu_update_review_find_fencing(arena, input->state);
    text = text ? text : mu_update_return_find_failure(arena, input->snapshot, since_ms);
    return text ? text : health_check_describe(arena, input, MU_CHECK_WAIT_OVERDUE);
}

const char *
mu_update_review_find_departure(struct mu_arena *arena, const struct mu_state *state)
{
    const struct mu_update *update = &state->jobs.update;
    const int64_t since_ms = update->baseline.since_ms;

    for (uint32_t i = 0; since_ms != 0 && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        /* A node that has left in the second of the start was skipped. A user can accept a fencing
         * before it has finished. */
        if (node->state == MU_NODE_STATE_DOWN && mu_state_is_voter(node) &&
            node->since_ms > since_ms + 1 && node->since_ms <= state->wall_ms &&
            !mu_update_is_node_drained(update, node->name) &&
            (!node->was_fenced || mu_update_review_find_fencing(arena, state))) {
            return mu_text_make(arena, "node \"%s\" has left the cluster", node->name);
        }
    }
    return NULL;
}

void
mu_update_review_pause(struct mu_update *next, const char *cause)
{
    next->state = MU_UPDATE_PAUSED;
    next->baseline.is_violated = true;
    next->waiting = cause;
}

/* Returns the wall clock at which the hold time after the last batch ends. */
static int64_t
hold_end_ms(const struct mu_update *update)
{
    int64_t end_ms = 0;

    for (uint32_t i = 0; update->options.hold_ms > 0 && i < update->nodes_count; i++) {
        const int64_t own_ms = update->nodes[i].since_ms + update->options.hold_ms;

        if (update->nodes[i].phase == MU_UPDATE_NODE_DONE && own_ms > end_ms) {
            end_ms = own_ms;
        }
    }
    return end_ms;
}

static bool
is_only_probed(const struct mu_status_resource *history)
{
    return MU_ALL(op, history->ops, history->ops_count, op->task == MU_OP_TASK_MONITOR);
}

/* The default hold time applies only where the command can have broken the resource. */
static const char *
node_hold_describe(struct mu_arena *arena, const struct mu_procedure_input *input,
                   const struct mu_status_node *node)
{
    const struct mu_snapshot *snapshot = input->snapshot;
    const struct mu_update *update = &input->state->jobs.update;
    const bool is_updated =
        MU_ANY(one, update->nodes, update->nodes_count,
               one->phase == MU_UPDATE_NODE_DONE && mu_text_equal(one->name, node->name));

    for (uint32_t i = 0; i < node->resources_count; i++) {
        const struct mu_status_resource *history = &node->resources[i];
        const uint32_t primitive = mu_state_find_primitive(snapshot->config, history->id);
        struct mu_hold_time hold;
        char end[MU_TIME_SIZE];
        int64_t end_ms;

        if (primitive == MU_CONFIG_NONE || is_only_probed(history)) {
            continue;
        }
        hold = mu_hold_time_read(arena, snapshot->config, primitive, snapshot->now_ms);
        end_ms = mu_hold_time_find_end(&hold, history, snapshot->now_ms);
        if (end_ms != 0 && (hold.is_configured || is_updated)) {
            mu_time_format(end_ms, end);
            return mu_text_make(arena,
                                "the hold time of resource \"%s\" on node \"%s\" ends at %.19sZ",
                                history->id, node->name, end);
        }
    }
    return NULL;
}

const char *
mu_update_review_find_hold(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_status *status = input->snapshot->status;
    const char *text = NULL;

    for (uint32_t i = 0;
         input->state->jobs.update.baseline.since_ms != 0 && !text && i < status->nodes_count;
         i++) {
        text = node_hold_describe(arena, input, &status->nodes[i]);
    }
    if (!text && input->state->jobs.update.baseline.since_ms != 0) {
        text = health_check_describe(arena, input, MU_CHECK_WAIT_PENDING);
    }
    return text && !mu_update_review_find_incident(arena, input) ? text : NULL;
}

/* Tolerance can return by itself, as when a standby becomes synchronous. */
static void
fault_tolerance_compare(struct mu_arena *arena, const struct mu_procedure_input *input,
                        struct mu_update *next, int64_t hold_ms)
{
    struct mu_update_baseline *baseline = &next->baseline;
    const int64_t wall_ms = input->state->wall_ms;
    const struct mu_verdict *verdict =
        baseline->has_tolerance && baseline->tolerance == 0
            ? NULL
            : mu_tolerance_measure(arena, input->snapshot, &input->facts, NULL);

    if (verdict && !baseline->has_tolerance) {
        baseline->has_tolerance = true;
        baseline->tolerance = verdict->tolerates;
    }
    baseline->has_waited = false;
    baseline->is_met = !verdict || verdict->tolerates >= baseline->tolerance;
    if (baseline->is_met) {
        return;
    }
    next->waiting = mu_tolerance_describe_loss(arena, baseline->tolerance, verdict->text);
    if (wall_ms - next->changed_ms > hold_ms + next->options.wait_timeout_ms) {
        mu_update_review_pause(next, next->waiting);
    }
}

/* The audit is a step of its own, because a step that drains is void if it takes too long. */
bool
mu_update_review_before_batch(struct mu_arena *arena, const struct mu_procedure_input *input,
                              struct mu_update *next, bool has_pending)
{
    const struct mu_state *state = input->state;
    struct mu_update_baseline *baseline = &next->baseline;
    const char *failure = mu_update_review_find_fencing(arena, state);
    const char *hold = mu_update_review_find_hold(arena, input);
    char end[MU_TIME_SIZE];

    if (mu_state_level(state) < MU_FEATURE_PROCEDURE ||
        (!failure && !has_pending && !baseline->has_tolerance)) {
        return true;
    }
    if (baseline->since_ms == 0) {
        baseline->since_ms = mu_procedure_mark_start(state);
    } else if (has_pending) {
        failure = mu_update_review_find_incident(arena, input);
    } else if (!failure) {
        failure = health_check_describe(arena, input, MU_CHECK_WAIT_UNREACHABLE);
    }
    if (failure) {
        mu_update_review_pause(next, failure);
    } else if (has_pending && state->wall_ms < hold_end_ms(next)) {
        mu_time_format(hold_end_ms(next), end);
        next->waiting = mu_text_make(arena, "the hold time (--hold) ends at %s", end);
    } else if (hold) {
        next->waiting = hold;
        baseline->is_met = false;
    } else if (!baseline->is_met) {
        fault_tolerance_compare(arena, input, next, has_pending ? next->options.hold_ms : 0);
        if (baseline->is_met) {
            next->changed_ms = state->wall_ms; /* The timeout of the next batch starts now. */
        }
    } else {
        return true;
    }
    return false;
}

bool
mu_update_review_confirm_batch(struct mu_arena *arena, const struct mu_procedure_input *input,
                               struct mu_update *next)
{
    if (!next->baseline.has_waited) {
        return true;
    }
    fault_tolerance_compare(arena, input, next, 0);
    return false;
}
