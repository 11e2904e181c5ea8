/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/drain_director.h"

#include "base/array.h"
#include "base/text.h"
#include "model/drain_mark.h"
#include "procedure/drain_step.h"
#include "procedure/procedure_inspect.h"
#include "replica/safety.h"
#include "sched/sched.h"

static struct mu_procedure_request
request_make(const struct mu_drain_record *drain)
{
    return (struct mu_procedure_request){.kind = MU_PROCEDURE_DRAIN,
                                         .owner = drain->owner,
                                         .node = drain->node,
                                         .user = drain->user,
                                         .duration_ms = mu_drain_step_duration_ms(drain),
                                         .drain = *drain};
}

struct mu_procedure_request
mu_drain_director_make_start(const struct mu_state *state, struct mu_drain_record drain)
{
    drain.fencing_mark_ms = mu_procedure_mark_start(state);
    drain.config_index = state->config_index;
    drain.progress = (struct mu_drain_progress){.since_ms = state->wall_ms};
    return request_make(&drain);
}

static int
standby_apply(const void *record, struct mu_doc *cib, struct mu_report *report)
{
    const struct mu_drain_record *drain = record;
    const struct mu_edit_switch standby = {
        .nodes = &drain->node,
        .nodes_count = 1,
        .is_on = true,
        .until = drain->standby_end_ms != 0
                     ? mu_procedure_edit_format_date(report->arena, drain->standby_end_ms)
                     : NULL};

    return mu_edit_nodes_switch(cib, &standby, report);
}

struct mu_procedure_edit
mu_drain_director_make_edit(const struct mu_drain_record *drain)
{
    return (struct mu_procedure_edit){
        standby_apply, drain, {drain->user, drain->groups}, drain->is_restricted, drain->message};
}

/* The configuration does not show this, because a user might have ended the standby again. */
static bool
has_made_revision(const struct mu_state *state, const struct mu_drain_record *drain)
{
    return MU_ANY(one, state->revisions.items, state->revisions.count,
                  one->index > drain->config_index &&
                      mu_text_equal(one->author.user, drain->user) &&
                      mu_text_equal(one->author.program, MU_DRAIN_DIRECTOR_PROGRAM));
}

static bool
has_mark(const struct mu_state *state, const char *name)
{
    return MU_ANY(node, state->nodes, state->nodes_count, mu_state_get_attribute(node, name));
}

static void
missing_marks_request(struct mu_arena *arena, const struct mu_procedure_input *input,
                      const struct mu_drain_record *drain, struct mu_procedure_step *step)
{
    const mu_drain_roles roles = mu_drain_step_list_displaced(arena, input->snapshot, drain->node);

    step->attributes = mu_arena_new(arena, struct mu_request, roles.count + 1);
    for (size_t i = 0; i < roles.count; i++) {
        const char *name = mu_text_make(arena, MU_DRAIN_MARK "%s", roles.items[i].name);

        if (!has_mark(input->state, name)) {
            step->attributes[step->attributes_count++] =
                (struct mu_request){.type = MU_REQUEST_ATTRIBUTE,
                                    .user = drain->user,
                                    .node = drain->node,
                                    .name = name,
                                    .value = roles.items[i].value};
        }
    }
}

/* Returns the next change for MU_DRAIN_STEP_EDIT, or none if all are made. The marks come first, so
 * that no role moves unprotected. A change that is impossible ends 'drain'. */
static struct mu_procedure_step
edit_step_make(struct mu_arena *arena, const struct mu_procedure_input *input,
               struct mu_drain_record *drain)
{
    const struct mu_state *state = input->state;
    const struct mu_procedure_edit edit = mu_drain_director_make_edit(drain);
    struct mu_procedure_step step = {.drain_owner = drain->owner};
    struct mu_request standby = {0};

    if (!has_made_revision(state, drain)) {
        if (drain->needs_same_config && state->config_index != drain->config_index) {
            drain->progress.stage = MU_DRAIN_OUTDATED;
            return step;
        }
        if (!mu_procedure_edit_make_request(&edit, state, arena, &standby)) {
            drain->progress.stage = MU_DRAIN_REFUSED;
            drain->progress.obstacle = "the configuration or its ACLs no longer permit the standby";
            return step;
        }
        missing_marks_request(arena, input, drain, &step);
    }
    if (step.attributes_count > 0) {
        return step;
    }
    if (standby.xml.size > 0) {
        step.request = standby;
        step.request.program = MU_DRAIN_DIRECTOR_PROGRAM;
        step.request.source = MU_SOURCE_COMMAND;
    } else if (mu_state_get_attribute(mu_state_find_node_by_name(state, drain->node), "standby")) {
        /* A transient value, even "off", would override the configured one. */
        step.attributes = mu_arena_new(arena, struct mu_request, 1);
        step.attributes[step.attributes_count++] = (struct mu_request){.type = MU_REQUEST_ATTRIBUTE,
                                                                       .user = drain->user,
                                                                       .node = drain->node,
                                                                       .name = "standby"};
    }
    return step;
}

static struct mu_drain_step_input
facts_make(struct mu_arena *arena, const struct mu_procedure_input *input,
           const struct mu_procedure_request *request)
{
    const struct mu_state *state = input->state;
    const struct mu_snapshot *snapshot = input->snapshot;
    const struct mu_drain_record *drain = &request->drain;
    const struct mu_procedure_work *all = mu_procedure_list_node_workloads(
        arena, state, snapshot, mu_sched_plan(arena, snapshot, MU_SCHED_STATE));
    const struct mu_procedure_work *work = &all[mu_status_find_node(snapshot->status, drain->node)];
    const struct mu_state_node *node = mu_state_find_node_by_name(state, drain->node);

    return (struct mu_drain_step_input){
        .snapshot = snapshot,
        .facts = input->facts,
        .now_ms = snapshot->now_ms,
        .conflict = mu_procedure_find_conflict(&state->jobs, request, state->wall_ms, arena),
        .fencing = mu_procedure_find_fencing(arena, state, drain->fencing_mark_ms, NULL),
        .incident =
            mu_procedure_find_incident(arena, state, drain->node, drain->progress.prepared_ms),
        .awaits_fencing = mu_procedure_awaits_fencing(state),
        .is_idle = input->is_idle,
        .is_standby = mu_safety_is_said_of(state, node, "standby"),
        .has_resources = work->resource != NULL,
        .has_tasks = work->tasks_count > 0 && node->state != MU_NODE_STATE_DOWN};
}

/* The step is an argument, because its copies would exceed the limit of a stack frame. */
static void
drain_advance(struct mu_arena *arena, const struct mu_procedure_input *input,
              const struct mu_drain_record *drain, struct mu_procedure_step *step)
{
    const struct mu_state *state = input->state;
    struct mu_procedure_request *next = mu_arena_new(arena, struct mu_procedure_request, 1);
    enum mu_drain_step result = MU_DRAIN_STEP_STORE;

    *next = request_make(drain);
    if (!mu_state_find_node_by_name(state, drain->node)) {
        next->drain.progress.stage = MU_DRAIN_STOPPED;
        next->drain.progress.incident = "the node is no longer part of the cluster";
    } else if (!input->snapshot) {
        mu_drain_step_end_suspended(&next->drain);
    } else if (drain->progress.stage == MU_DRAIN_PREPARING) {
        *step = edit_step_make(arena, input, &next->drain);
    }
    if (input->snapshot && mu_drain_record_is_open(&next->drain)) {
        struct mu_drain_step_input facts = facts_make(arena, input, next);

        facts.is_edited = mu_procedure_step_is_empty(step);
        result = mu_drain_step(arena, &facts, &next->drain);
    }
    if (result == MU_DRAIN_STEP_EDIT) {
        return;
    }
    *step = (struct mu_procedure_step){0};
    /* A stored step also admits a drain that has outlasted the procedure which it had joined. */
    if (result == MU_DRAIN_STEP_WAIT &&
        mu_procedure_find_active(&state->jobs, state->wall_ms).kind != MU_PROCEDURE_NONE) {
        return;
    }
    next->drain.progress.serial++;
    step->entry = mu_procedure_make_entry(*next, arena);
}

struct mu_procedure_step
mu_drain_director_compute(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    const struct mu_procedures *record = &state->jobs.procedures;
    struct mu_procedure_step step = {0};

    if (state->proposal.is_present && !state->proposal.is_jobs) {
        return step;
    }
    for (uint32_t i = 0; i < record->drains_count && mu_procedure_step_is_empty(&step); i++) {
        if (mu_drain_record_is_open(&record->drains[i])) {
            drain_advance(arena, input, &record->drains[i], &step);
        }
    }
    return step;
}
