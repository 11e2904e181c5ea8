/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/procedure_inspect.h"

#include <string.h>

#include "base/array.h"
#include "base/map.h"
#include "base/text.h"
#include "replica/evidence.h"

/* A result has its node's time, which is ahead of the state's. Any later one is from a wrong clock.
 */
enum { CLOCK_LAG_MS = 60000 };

enum { FENCING_WAIT_MS = 60000 };

const struct mu_procedure_work *
mu_procedure_list_node_workloads(struct mu_arena *arena, const struct mu_state *state,
                                 const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    const struct mu_status *status = snapshot->status;
    const struct mu_jobs *jobs = &state->jobs;
    struct mu_procedure_work *work =
        mu_arena_new(arena, struct mu_procedure_work, status->nodes_count + 1);
    struct mu_map tasks; /* By node ID. */

    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].node != MU_PLAN_NONE) {
            work[plan->before[i].node].resource = plan->before[i].resource;
        }
    }
    mu_map_init(&tasks, arena);
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        *mu_map_at(&tasks, jobs->runs[i].node_id) +=
            !mu_update_is_command_job(&jobs->update, jobs->runs[i].job);
    }
    for (uint32_t i = 0; jobs->runs_count > 0 && i < status->nodes_count; i++) {
        const struct mu_state_node *node = mu_state_find_node_by_name(state, status->nodes[i].name);

        work[i].tasks_count = node ? mu_map_find(&tasks, node->id) : 0;
    }
    return work;
}

static bool
is_fencing(const struct mu_state_fence *fence)
{
    return fence->state != MU_FENCE_CANCELLED && strcmp(fence->action, "on") != 0;
}

const char *
mu_procedure_find_fencing(struct mu_arena *arena, const struct mu_state *state, int64_t since_ms,
                          const char *planned)
{
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        const struct mu_state_node *node = mu_state_find_node(state, fence->target_id);

        if (node && is_fencing(fence) && fence->asked_wall_ms > since_ms &&
            fence->asked_wall_ms <= state->wall_ms &&
            (!mu_text_equal_or_null(node->name, planned) || *fence->cause_resource)) {
            return mu_text_make(arena, "node \"%s\" %s to be fenced%s%s%s", node->name,
                                fence->state == MU_FENCE_DONE ? "had" : "has",
                                fence->is_by_lease ? " (self-fencing)" : "",
                                *fence->cause ? ": " : "", fence->cause);
        }
    }
    return NULL;
}

int64_t
mu_procedure_mark_start(const struct mu_state *state)
{
    const bool has_earlier = MU_ANY(fence, state->fences, state->fences_count,
                                    is_fencing(fence) && fence->asked_wall_ms == state->wall_ms);

    return has_earlier ? state->wall_ms : state->wall_ms - 1;
}

const char *
mu_procedure_find_current_fencing(struct mu_arena *arena, const struct mu_state *state)
{
    const struct mu_procedures *record = &state->jobs.procedures;
    const bool is_planned =
        mu_procedure_has_drill(record) && record->drill.method == MU_DRILL_FENCE;

    return mu_procedure_find_fencing(arena, state, record->current.started_ms - 1,
                                     is_planned ? record->drill.origin : NULL);
}

bool
mu_procedure_awaits_fencing(const struct mu_state *state)
{
    return MU_ANY(fence, state->fences, state->fences_count,
                  is_fencing(fence) && fence->state != MU_FENCE_DONE &&
                      state->wall_ms - fence->asked_wall_ms < FENCING_WAIT_MS);
}

/* A probe, a fence device and the connection to a node that is off are no failing service. */
static bool
has_failure(const struct mu_state *state, uint32_t node_id, int64_t since_ms)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_FAILURE && row->changed_ms > since_ms &&
            row->changed_ms - CLOCK_LAG_MS <= state->wall_ms &&
            row->agent_class != MU_AGENT_FENCE &&
            (row->op.interval_ms > 0 || strcmp(row->op.name, "monitor") != 0) &&
            !mu_state_find_node_by_name(state, row->op.resource) &&
            !(state->config && mu_evidence_is_failure_ignored(state, row))) {
            return true;
        }
    }
    return false;
}

const char *
mu_procedure_find_incident(struct mu_arena *arena, const struct mu_state *state, const char *name,
                           int64_t since_ms)
{
    const char *fencing = mu_procedure_find_fencing(arena, state, since_ms, NULL);

    for (uint32_t i = 0; !fencing && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const bool is_gone = node->state == MU_NODE_STATE_UNCLEAN ||
                             node->state == MU_NODE_STATE_LEAVING ||
                             (node->state == MU_NODE_STATE_DOWN && !node->was_fenced);

        if (strcmp(node->name, name) == 0) {
            continue;
        }
        if (is_gone && mu_state_is_voter(node) && node->since_ms > since_ms &&
            node->since_ms <= state->wall_ms) {
            return mu_text_make(arena, "node \"%s\" has left the cluster", node->name);
        }
        if (has_failure(state, node->id, since_ms)) {
            return mu_text_make(arena, "a resource has failed on node \"%s\"", node->name);
        }
    }
    return fencing;
}

const struct mu_procedure_change *
mu_procedure_find_balance_change(const struct mu_state *state, const struct mu_revision *revision)
{
    const struct mu_procedures *record = &state->jobs.procedures;
    const struct mu_revision_author *author = &revision->author;

    for (uint32_t i = record->changes_count; i > 0; i--) {
        const struct mu_procedure_change *change = &record->changes[i - 1];

        if (change->config_epoch == revision->config_epoch && author->writer != MU_WRITER_AGENT &&
            author->wall_ms - MU_PROCEDURE_BALANCE_MS < change->wall_ms &&
            strcmp(change->user, author->user) == 0) {
            return change;
        }
    }
    return NULL;
}
