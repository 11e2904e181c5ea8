/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Jobs in the core: job requests, the runs of this node, and the coordinator's scheduling.
 *
 * This module never changes the job table directly. Each change becomes an entry, and takes effect
 * once a majority has stored it. */

#include "replica/job_context.h"

#include <errno.h>

#include "base/map.h"
#include "node/core_private.h"

/* As for any other request. */
static const int64_t ANSWER_MS = 20000;
/* Shortest interval between picks for changes other than those of the job table. A failover
 * makes many such changes, and must not pay for a pick after each. */
static const int64_t PICK_MS = 50;
/* After a change of the job table, the next pick waits 1 ms for this many unfinished jobs, so
 * that picks take a small share of the coordinator's time. */
enum { PICK_JOBS_PER_MS = 2000 };
/* It waits this many times as long if no run has finished: no slot is idle then because of it,
 * and a submission must not pay for a pick when thousands of jobs wait. */
enum { PICK_SUBMISSION_FACTOR = 10 };
/* A row of operation history costs a pick as much as this many jobs. */
enum { PICK_JOBS_PER_ROW = 10 };
/* Time passes for jobs, too. */
static const int64_t PICK_MS_MAX = 1000;
/* How long a drain waits for runs to finish. */
static const int64_t DRAIN_MS = 300000;
/* How long the series of a removed schedule is kept after its last due time. */
static const int64_t SERIES_EXPIRY_MS = 600000;
enum { ENTRIES_MAX = MU_RUNS_ENTRIES_MAX };

static struct mu_span
entries_encode(struct mu_core *core, struct mu_job_entry *entries, uint32_t count)
{
    struct mu_body_jobs body = {entries, count};

    return mu_body_encode(&core->scratch, mu_body_jobs, &body);
}

static const char *
request_refusal_reason(const struct mu_core *core, const struct mu_job_entry *entry,
                       struct mu_errbuf *err, int *ret_error)
{
    *ret_error = -EPROTO;
    if (core->is_shutting) {
        return "this node is shutting down; run the command on another node";
    }
    *ret_error =
        entry->type == MU_JOB_ENTRY_SUBMIT ? mu_job_validate_submission(&entry->job, err) : 0;
    return *ret_error == 0 ? NULL : err->text;
}

void
mu_jobs_handle_request(struct mu_core *core, const struct mu_event_job *event)
{
    struct mu_job_entry entry = *event->entry;
    struct mu_errbuf err = {.text = ""};
    struct mu_outbox_entry *queued;
    struct mu_span body;
    const char *refusal;
    int error;

    entry.request = event->request;
    body = entries_encode(core, &entry, 1); /* Texts that are left out are empty now. */
    refusal = request_refusal_reason(core, &entry, &err, &error);
    if (refusal) {
        struct mu_effect *effect = mu_core_add(core, MU_EFFECT_REPLY);

        effect->reply.client = event->client;
        effect->reply.request = event->request;
        effect->reply.error = error;
        effect->reply.text = mu_arena_strdup(&core->scratch, refusal);
        return;
    }
    mu_force_request_before_change(core, (struct mu_span){0});
    queued = mu_outbox_enqueue(core, MU_MSG_JOBS, MU_LANE_CONFIG, body);
    queued->client = event->client;
    queued->request = event->request;
    queued->is_request = true;
    queued->is_scheduled =
        entry.type == MU_JOB_ENTRY_SUBMIT && *entry.job.series && !entry.job.is_manual;
    queued->deadline = mu_instant_after(core->now, ANSWER_MS);
}

static struct mu_runs *
local_runs_get(struct mu_core *core)
{
    core->jobs.runs.arena = &core->jobs.arena;
    core->jobs.runs.node_id = core->node_id;
    return &core->jobs.runs;
}

void
mu_jobs_on_run_finished(struct mu_core *core, const struct mu_event_job_end *event)
{
    mu_runs_record_result(core, local_runs_get(core), event);
}

bool
mu_core_has_run_ended(const struct mu_core *core, const struct mu_job_run *run)
{
    const struct mu_runs *runs = run->node_id == core->node_id
                                     ? &core->jobs.runs
                                     : mu_remote_work_get_runs(core, run->node_id);

    return runs && mu_runs_has_ended(runs, run->number);
}

void
mu_jobs_reset_run_tracking(struct mu_core *core)
{
    mu_runs_reset_tracking(&core->jobs.runs);
    mu_remote_work_force_resync(core);
    core->jobs.seen = (struct mu_runs_stamp){0};
    core->jobs.pick_seen = (struct mu_runs_stamp){0};
    core->jobs.pick_sequence = 0;
    core->jobs.drains_count = 0;
}

void
mu_jobs_stop_for_resource(struct mu_core *core, uint32_t node_id, const char *resource)
{
    if (node_id == core->node_id) {
        mu_runs_stop_for_resource(core, local_runs_get(core), resource);
    } else {
        mu_remote_work_stop_for_resource(core, node_id, resource);
    }
}

void
mu_jobs_stop_all(struct mu_core *core)
{
    struct mu_runs *runs = local_runs_get(core);

    /* An earlier daemon might have started runs that this one could not adopt yet. */
    mu_runs_stop(core, runs,
                 runs->first_fresh > runs->last_started ? runs->first_fresh - 1
                                                        : runs->last_started);
}

void
mu_jobs_stop_for_shutdown(struct mu_core *core)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, core->node_id);

    if (node && !mu_job_context_is_in_maintenance(&core->state, node)) {
        mu_jobs_stop_all(core);
    }
}

static void
local_runs_reconcile(struct mu_core *core)
{
    const struct mu_jobs *jobs = &core->state.jobs;
    struct mu_runs_stamp stamp = mu_runs_state_stamp(core);
    bool is_changed = !mu_runs_stamp_is_equal(&stamp, &core->jobs.seen);
    struct mu_runs *runs = local_runs_get(core);

    if (is_changed) {
        core->jobs.seen = stamp;
        runs->life = mu_job_hash_boot_id(core->boot_id);
        runs->numbers.count = 0;
        for (uint32_t i = 0; i < jobs->runs_count; i++) {
            mu_runs_add_if_assigned(runs, &jobs->runs[i]);
        }
    }
    if (is_changed || runs->is_waiting) {
        mu_runs_start_and_stop(core, runs);
    }
    if (jobs->runs_count > 0 && mu_runs_must_stop(core)) {
        mu_jobs_stop_all(core);
    }
    mu_runs_report_results(core, runs);
}

/* Whether what the coordinator wanted last is still on its way into the table. */
static bool
has_uncommitted_scheduling(const struct mu_core *core)
{
    if (core->jobs.pick_sequence != 0 &&
        core->now.ms - core->jobs.pick_sent.ms < MU_RUNS_RESEND_MS) {
        return true;
    }
    for (uint32_t i = 0; i < core->state.job_entries_count; i++) {
        enum mu_job_entry_type type = core->state.job_entries[i].type;

        if (type != MU_JOB_ENTRY_SUBMIT && type != MU_JOB_ENTRY_CONTROL &&
            type != MU_JOB_ENTRY_END) {
            return true;
        }
    }
    return false;
}

/* Room for as many of each kind as one message takes, and for one more. They are large,
 * and the coordinator looks many times a second. */
static struct mu_job_entry *
entries_new(struct mu_core *core, size_t runs, size_t series, size_t picked)
{
    size_t most = ENTRIES_MAX;

    return mu_arena_new(&core->scratch, struct mu_job_entry,
                        (runs < most ? runs : most) + (series < most ? series : most) +
                            (picked < most ? picked : most) + 1);
}

/* Schedules that were removed. */
static uint32_t
removed_schedules_prune(const struct mu_core *core, int64_t wall_ms, struct mu_job_entry *entries)
{
    const struct mu_jobs *jobs = &core->state.jobs;
    uint32_t count = 0;

    for (uint32_t i = 0; core->state.config && i < jobs->series_count; i++) {
        const struct mu_job_series *series = &jobs->series[i];

        if (count < ENTRIES_MAX && series->newest_due_ms <= wall_ms - SERIES_EXPIRY_MS &&
            !mu_job_context_has_schedule(&core->state, series->name)) {
            entries[count++] = (struct mu_job_entry){.type = MU_JOB_ENTRY_REMOVE_SERIES,
                                                     .text = series->name,
                                                     .due_ms = series->newest_due_ms};
        }
    }
    return count;
}

/* Gives runs on nodes that are to be empty the time to end by themselves. */
static void
drain_deadlines_update(struct mu_core *core, struct mu_job_context *context)
{
    const struct mu_core_drain *before =
        mu_arena_copy(&core->scratch, core->jobs.drains, core->jobs.drains_count * sizeof(*before));
    struct mu_map positions; /* In 'before', by node ID, counted from 1. */

    mu_map_init(&positions, &core->scratch);
    for (uint32_t i = 0; i < core->jobs.drains_count; i++) {
        *mu_map_at(&positions, before[i].node_id) = i + 1;
    }
    core->jobs.drains_count = 0;
    for (uint32_t i = 0; i < context->nodes_count; i++) {
        struct mu_job_node *node = &context->nodes[i];

        if (node->is_leaving) {
            uint32_t position = mu_map_find(&positions, node->id);
            struct mu_instant since = position > 0 ? before[position - 1].since : core->now;

            core->jobs.drains[core->jobs.drains_count++] = (struct mu_core_drain){node->id, since};
            node->is_leaving =
                core->now.ms - since.ms >= DRAIN_MS ||
                mu_procedure_must_evict_tasks(context->jobs, node->name, context->wall_ms);
        }
    }
}

static bool
is_scheduling_jobs(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && core->membership.is_decided &&
           core->state.is_complete && core->state.jobs.jobs_count > 0 &&
           mu_view_coordinator(core) == core->node_id;
}

static uint64_t
finished_runs_count(const struct mu_jobs *jobs)
{
    return jobs->next_run - jobs->runs_count;
}

/* The pause that the size of the cluster and of the job table requires between picks. */
static int64_t
scheduling_pause_ms(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    int64_t cost = state->jobs.totals.open;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        cost +=
            (int64_t)mu_state_node_history(state, state->nodes[i].id)->count * PICK_JOBS_PER_ROW;
    }
    cost *= finished_runs_count(&state->jobs) == core->jobs.pick_ends ? PICK_SUBMISSION_FACTOR : 1;
    return cost / PICK_JOBS_PER_MS < PICK_MS ? cost / PICK_JOBS_PER_MS : PICK_MS;
}

static struct mu_instant
next_scheduling_time(const struct mu_core *core)
{
    struct mu_runs_stamp stamp = mu_runs_state_stamp(core);
    int64_t pause_ms = PICK_MS_MAX;

    if (stamp.decided != core->jobs.pick_seen.decided) {
        pause_ms = scheduling_pause_ms(core);
    } else if (!mu_runs_stamp_is_equal(&stamp, &core->jobs.pick_seen) ||
               (core->state.jobs.totals.open > 0 &&
                core->state.wall_ms != core->jobs.pick_wall_ms)) {
        pause_ms = PICK_MS;
    }
    return mu_instant_after(core->jobs.pick_sent, pause_ms);
}

static void
tasks_schedule_if_due(struct mu_core *core)
{
    struct mu_loads loads;
    struct mu_job_context context;
    struct mu_job_entry *entries;
    struct mu_job_entry *picked;
    uint32_t count;
    uint32_t picked_count;

    if (!is_scheduling_jobs(core) || has_uncommitted_scheduling(core) ||
        !mu_instant_is_due(next_scheduling_time(core), core->now)) {
        return;
    }
    core->jobs.pick_sent = core->now;
    core->jobs.pick_seen = mu_runs_state_stamp(core);
    core->jobs.pick_wall_ms = core->state.wall_ms;
    core->jobs.pick_ends = finished_runs_count(&core->state.jobs);
    loads = mu_core_loads(core, &core->scratch, core->now);
    context =
        mu_job_context_make(&core->state, &loads, mu_coordination_wall_ms(core), &core->scratch);
    drain_deadlines_update(core, &context);
    picked_count = mu_job_pick_next_entries(&context, &core->scratch, ENTRIES_MAX, &picked);
    entries =
        entries_new(core, core->state.jobs.runs_count, core->state.jobs.series_count, picked_count);
    count = mu_job_context_find_stale_runs(&core->state, &core->scratch, entries, ENTRIES_MAX);
    count += removed_schedules_prune(core, mu_coordination_wall_ms(core), entries + count);
    /* One is enough: its cancellation changes the table, which causes the next pick. */
    count += mu_job_context_find_orphan(&core->state, entries + count);
    for (uint32_t i = 0; i < picked_count; i++) {
        entries[count++] = picked[i];
    }
    if (count > 0) {
        core->jobs.pick_sequence =
            mu_outbox_send(core, MU_MSG_JOBS, MU_LANE_DECIDE, entries_encode(core, entries, count));
    }
}

void
mu_jobs_reconcile(struct mu_core *core)
{
    if (core->phase != MU_CORE_ACTIVE) {
        return;
    }
    local_runs_reconcile(core);
    tasks_schedule_if_due(core);
}

struct mu_instant
mu_jobs_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    if (is_scheduling_jobs(core)) {
        deadline = has_uncommitted_scheduling(core) ? mu_instant_after(core->now, PICK_MS_MAX)
                                                    : next_scheduling_time(core);
    }
    return mu_instant_min(deadline, mu_runs_deadline(core, &core->jobs.runs));
}

void
mu_jobs_on_delivered(struct mu_core *core, uint64_t sequence)
{
    if (sequence == core->jobs.pick_sequence) {
        core->jobs.pick_sequence = 0;
    }
}
