/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/procedure_step.h"

#include "base/array.h"
#include "base/text.h"
#include "procedure/balance_step.h"
#include "procedure/drain_director.h"
#include "procedure/drill_override.h"
#include "procedure/drill_step.h"
#include "procedure/procedure_inspect.h"
#include "procedure/update_step.h"
#include "replica/apply.h"
#include "replica/drill_fence.h"
#include "replica/job_context.h"
#include "replica/safety.h"
#include "sched/sched.h"

enum {
    POLL_MS = 1000,
    CLIENT_GRACE_MS = 30000, /* For a client to make its first change. */
    RENEWALS_MS = 600000,    /* How long the cluster renews a removal. */
};

typedef struct mu_procedure_step step_function(struct mu_arena *arena,
                                               const struct mu_procedure_input *input);

static struct mu_procedure_step
final_step_make(struct mu_arena *arena, const struct mu_procedure_input *input,
                enum mu_procedure_action action)
{
    const struct mu_procedure *current = &input->state->jobs.procedures.current;
    const struct mu_procedure_request request = {
        .action = action, .kind = current->kind, .owner = current->owner, .node = current->node};

    return (struct mu_procedure_step){.entry = mu_procedure_make_entry(request, arena)};
}

static bool
is_first_change_overdue(const struct mu_state *state)
{
    return state->wall_ms - state->jobs.procedures.current.started_ms > CLIENT_GRACE_MS;
}

/* A resource that is still on the node of an idle cluster will not move. Tasks count as in
 * mu_procedure_list_node_workloads(). */
static bool
is_node_busy(const struct mu_procedure_input *input, const struct mu_state_node *node)
{
    const struct mu_jobs *jobs = &input->state->jobs;

    return !input->is_idle ||
           MU_ANY(run, jobs->runs, jobs->runs_count,
                  run->node_id == node->id && !mu_update_is_command_job(&jobs->update, run->job));
}

/* Ends the record of a drain that its client directs. An incident does not end the standby, so it
 * does not end the record. */
static struct mu_procedure_step
client_drain_step(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    const struct mu_state_node *node =
        mu_state_find_node_by_name(state, state->jobs.procedures.current.node);
    const bool is_over =
        !node || node->state != MU_NODE_STATE_ACTIVE ||
        (mu_safety_is_said_of(state, node, "standby") ? !is_node_busy(input, node)
                                                      : is_first_change_overdue(state));

    return is_over ? final_step_make(arena, input, MU_PROCEDURE_FINISH)
                   : (struct mu_procedure_step){0};
}

/* The cluster renews a removal while its client waits for the node, so that the lifetime can be
 * short in case the client is killed. */
static struct mu_procedure_step
removal_step(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    const struct mu_procedure *current = &state->jobs.procedures.current;
    const struct mu_state_node *node = mu_state_find_node_by_name(state, current->node);
    const struct mu_procedure_request renewal = {.kind = current->kind,
                                                 .owner = current->owner,
                                                 .node = current->node,
                                                 .user = current->user,
                                                 .duration_ms = MU_PROCEDURE_REMOVAL_MS};

    if (!node) {
        return final_step_make(arena, input, MU_PROCEDURE_FINISH);
    }
    if (current->until_ms - state->wall_ms <= MU_PROCEDURE_REMOVAL_MS / 2 &&
        state->wall_ms - current->started_ms < RENEWALS_MS &&
        (node->state == MU_NODE_STATE_LEAVING ||
         mu_procedure_has_open_drain(&state->jobs.procedures) ||
         (mu_safety_is_said_of(state, node, "standby") && is_node_busy(input, node)))) {
        return (struct mu_procedure_step){.entry = mu_procedure_make_entry(renewal, arena)};
    }
    return (struct mu_procedure_step){0};
}

static struct mu_procedure_step
move_step(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    struct mu_procedure_step step = {0};

    if (!input->is_idle || state->proposal.is_present) {
        return step;
    }
    if (mu_balance_step_is_committed(state)) {
        return final_step_make(arena, input, MU_PROCEDURE_FINISH);
    }
    if (state->jobs.procedures.current.owner != MU_PROCEDURE_OWNER_CLUSTER) {
        return is_first_change_overdue(state) ? final_step_make(arena, input, MU_PROCEDURE_CANCEL)
                                              : step;
    }
    step = mu_balance_step_compute(arena, input);
    if (mu_procedure_step_is_empty(&step)) {
        step.entry = final_step_make(arena, input, MU_PROCEDURE_CANCEL).entry;
    }
    return step;
}

static bool
is_occupied(struct mu_arena *arena, const struct mu_procedure_input *input, const char *name)
{
    const struct mu_snapshot *snapshot = input->snapshot;
    const uint32_t node = mu_status_find_node(snapshot->status, name);
    const struct mu_procedure_work *work = mu_procedure_list_node_workloads(
        arena, input->state, snapshot, mu_sched_plan(arena, snapshot, MU_SCHED_STATE));

    return node != MU_CONFIG_NONE && !mu_procedure_is_node_empty(&work[node]);
}

static struct mu_procedure_step
drill_step(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    const struct mu_procedures *record = &state->jobs.procedures;
    struct mu_drill_step_input facts = {
        .snapshot = input->snapshot,
        .facts = input->facts,
        .is_idle = input->is_idle,
        .is_fenced = mu_drill_fence_is_done(state),
        .has_unplanned_fencing = mu_procedure_find_current_fencing(arena, state) != NULL,
        .is_occupied = input->is_idle && mu_drill_record_is_draining(&record->drill) &&
                       is_occupied(arena, input, record->drill.origin),
        .is_expired = !mu_procedure_is_unexpired(&record->current, state->wall_ms)};
    struct mu_procedure_request next = {.kind = MU_PROCEDURE_DRILL,
                                        .owner = record->drill.owner,
                                        .duration_ms = mu_drill_step_duration_ms(&record->drill),
                                        .drill = record->drill};
    struct mu_procedure_step step = {0};
    enum mu_drill_step result;

    /* An edit that arrived after the next step would look like a user's override. */
    if (input->is_submitting || (state->proposal.is_present && !state->proposal.is_jobs)) {
        return step;
    }
    result = mu_drill_step(arena, &facts, &next.drill);
    if (result == MU_DRILL_STEP_EDIT) {
        const struct mu_procedure_edit edit = mu_drill_override_make_edit(&record->drill);

        facts.is_refused = !mu_procedure_edit_make_request(&edit, state, arena, &step.request);
        facts.is_edited = step.request.xml.size == 0;
        step.request.base_revision = mu_revision_make_drill_base(arena, state);
        /* A fenced node is already in standby (replica/drill_fence.h). */
        step.is_disruptive =
            next.drill.progress.stage == MU_DRILL_LEAVING && !next.drill.progress.is_fenced;
        result = step.request.xml.size == 0 ? mu_drill_step(arena, &facts, &next.drill) : result;
    }
    if (result == MU_DRILL_STEP_STORE) {
        next.drill.progress.serial++;
        step.entry = mu_procedure_make_entry(next, arena);
    }
    return step;
}

static struct mu_procedure_step
expiry_step(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    return final_step_make(arena, input, MU_PROCEDURE_FINISH);
}

/* The survivor of two nodes completes its view only when it has something to store. */
static bool
can_store_step(const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    const bool is_directing = mu_procedure_has_drill(&state->jobs.procedures) ||
                              mu_procedure_has_open_drain(&state->jobs.procedures);

    return input->is_coordinator && state->is_quorate &&
           (state->is_complete || (is_directing && mu_apply_are_others_down(state))) &&
           !mu_job_context_has_entry(state, MU_JOB_ENTRY_PROCEDURE, 0);
}

static bool
is_drain_due(const struct mu_procedure_input *input)
{
    return mu_procedure_has_open_drain(&input->state->jobs.procedures) && can_store_step(input);
}

/* Returns the function that the coordinator must call now, or null. A kind without a function is
 * directed by its client. */
static step_function *
step_function_find(const struct mu_procedure_input *input)
{
    static step_function *const functions[MU_PROCEDURE_KINDS_COUNT] = {
        [MU_PROCEDURE_BALANCE] = move_step,
        [MU_PROCEDURE_DRAIN] = client_drain_step,
        [MU_PROCEDURE_REMOVAL] = removal_step};
    const struct mu_state *state = input->state;
    const struct mu_procedure *current = &state->jobs.procedures.current;
    const struct mu_drain_record *drain =
        mu_procedure_find_drain(&state->jobs.procedures, current->owner);
    const bool has_drill = mu_procedure_has_drill(&state->jobs.procedures);

    if (!can_store_step(input) ||
        (current->kind == MU_PROCEDURE_DRAIN && drain && mu_drain_record_is_open(drain))) {
        return NULL;
    }
    if (current->kind != MU_PROCEDURE_NONE && !has_drill &&
        !mu_procedure_is_unexpired(current, state->wall_ms)) {
        return expiry_step;
    }
    return has_drill ? drill_step : functions[current->kind];
}

static bool
is_update_due(const struct mu_procedure_input *input)
{
    return input->is_coordinator && mu_update_step_is_due(input->state);
}

bool
mu_procedure_is_in_progress(const struct mu_state *state)
{
    return mu_update_is_unfinished(&state->jobs.update) ||
           mu_procedure_has_open_drain(&state->jobs.procedures) ||
           state->jobs.procedures.current.kind != MU_PROCEDURE_NONE;
}

struct mu_procedure_poll
mu_procedure_poll(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    struct mu_procedure_poll poll = mu_balance_step_poll(arena, input);

    if (step_function_find(input) || is_update_due(input) || is_drain_due(input)) {
        poll.need = MU_PROCEDURE_NEED_STEP;
    }
    poll.interval_ms = mu_procedure_is_in_progress(input->state) ? POLL_MS : poll.interval_ms;
    return poll;
}

/* An update that waits for another procedure still has steps, such as its abort. */
struct mu_procedure_step
mu_procedure_step(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    step_function *const function = input->snapshot ? step_function_find(input) : NULL;
    struct mu_procedure_step step = {0};

    if (input->snapshot && is_update_due(input)) {
        step = mu_update_step_compute(arena, input);
    } else if (input->snapshot && !function &&
               mu_balance_step_poll(arena, input).need == MU_PROCEDURE_NEED_ANALYSIS) {
        step = mu_balance_step_compute(arena, input);
    }
    if (function && step.entry.update.size == 0) {
        step = function(arena, input);
    }
    if (is_drain_due(input) && mu_procedure_step_is_empty(&step)) {
        step = mu_drain_director_compute(arena, input);
    }
    step.version = input->state->version;
    step.reviewed_ms = step.reviewed_ms != 0 ? step.reviewed_ms : input->reviewed_ms;
    return step;
}

bool
mu_procedure_step_is_valid(const struct mu_procedure_step *step,
                           const struct mu_procedure_input *input)
{
    const struct mu_drain_record *drain =
        mu_procedure_find_drain(&input->state->jobs.procedures, step->drain_owner);

    return (input->is_coordinator || mu_procedure_step_is_empty(step)) &&
           (step->drain_owner == 0 || (drain && mu_drain_record_is_open(drain))) &&
           (!step->is_disruptive || input->state->version == step->version);
}

static void
visit_attribute(struct mu_archive *archive, struct mu_request *request)
{
    request->type = MU_REQUEST_ATTRIBUTE;
    mu_archive_text(archive, &request->user);
    mu_archive_text(archive, &request->node);
    mu_archive_text(archive, &request->name);
    mu_archive_text(archive, &request->value);
    request->value = request->value && *request->value ? request->value : NULL;
}

void
mu_procedure_step_visit(struct mu_archive *archive, struct mu_procedure_step *step)
{
    struct mu_request *request = &step->request;
    uint32_t capacity;

    mu_job_entry_visit(archive, &step->entry);
    request->type = MU_REQUEST_CONFIG;
    mu_archive_text(archive, &request->user);
    mu_archive_text(archive, &request->program);
    mu_archive_text(archive, &request->message);
    mu_archive_text(archive, &request->base_revision);
    mu_archive_u32(archive, &request->objects_count);
    mu_archive_span(archive, &request->xml);
    request->source =
        (enum mu_change_source)mu_archive_enum(archive, request->source, MU_SOURCE_COMMAND + 1);
    MU_ARCHIVE_ROWS(archive, step->attributes, step->attributes_count, capacity, visit_attribute);
    (void)capacity; /* They never grow. */
    mu_archive_u64(archive, &step->drain_owner);
    mu_archive_bool(archive, &step->is_warning);
    mu_archive_bool(archive, &step->is_disruptive);
    mu_archive_u64(archive, &step->version);
    mu_archive_text(archive, &step->notice.node);
    mu_archive_text(archive, &step->notice.text);
    mu_archive_text(archive, &step->notice.next);
    mu_archive_i64(archive, &step->reviewed_ms);
}
