/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is promised about jobs, judged by the runs themselves:
 *
 * J1  No part is alive twice: none begins before its last run has ended, or its node
 *     is dead.
 * J2  A submission that was acknowledged is there permanently, and answered once.
 * J3  A part has one outcome; it never changes, and in the end it has one.
 * J4  A part that may be started once is; a due time leads to one job at most.
 * J5  Services are planned as if there were no jobs.
 * J6  A run that is bound to a resource is asked to stop before that resource is.
 * J7  A job starts only after the outcome that it depends on.
 * J8  A task that has failed starts again only after its retry delay.
 * J9  A task gets no new run after its cancellation was acknowledged, unless it is retried.
 * J10 A remote node gets only its own tasks, and the node of a bundle none.
 * J11 Run numbers are exact in JavaScript, unless release 0.3 took part.
 *
 * sim_wide.h has the promises about wide jobs and exclusions. */

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "cts/sim/sim.h"
#include "cts/sim/sim_wide.h"
#include "replica/state.h"
#include "sched/sched.h"

static bool
is_alive(const struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    return !run->has_ended && mu_sim_job_is_machine_alive(sim, run);
}

bool
mu_check_jobs_has_fencing(const struct mu_sim *sim)
{
    return sim->configs.versions_count == 0 || sim->configs.versions[0].wishes.has_fencing;
}

/* The acknowledged submission of job 'id'. Null also if several ask for one due time. */
static const struct mu_sim_job *
submission_find(const struct mu_sim *sim, uint64_t id)
{
    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        if (sim->jobs.asked[i].id == id && !*sim->jobs.asked[i].series) {
            return &sim->jobs.asked[i];
        }
    }
    return NULL;
}

bool
mu_check_jobs_is_asked(const struct mu_sim *sim, enum mu_job_control word, uint64_t id)
{
    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        const struct mu_sim_job *asked = &sim->jobs.asked[i];

        if (asked->is_word && asked->word == word && asked->about == id) {
            return true;
        }
    }
    return false;
}

/* A forced start can give the ID of a job that it has lost to a later submission. */
static bool
is_of_lost_job(const struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    const struct mu_sim_job *job = submission_find(sim, run->job);

    return run->is_before_fork && job && job->is_after_fork;
}

/* Counts the parts of job 'id' that have exited with 0; those that were reported, if wanted. */
static uint32_t
successes_count(const struct mu_sim *sim, uint64_t id, bool is_reported)
{
    uint64_t parts = 0;

    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *run = &sim->jobs.runs[i];

        if (run->job == id && run->has_ended && run->how == MU_JOB_EXITED && run->rc == 0 &&
            !is_of_lost_job(sim, run) && (run->is_taken || !is_reported) &&
            (run->width == 0 || run->part == 1)) {
            parts |= UINT64_C(1) << run->part % 64;
        }
    }
    return (uint32_t)__builtin_popcountll(parts);
}

static void
dependency_check(struct mu_sim *sim, const struct mu_sim_job *job)
{
    const struct mu_sim_job *before = job->after ? submission_find(sim, job->after) : NULL;
    bool is_met = true;

    if (!before || mu_check_jobs_is_asked(sim, MU_JOB_RETRY, job->id) ||
        mu_check_jobs_is_asked(sim, MU_JOB_RETRY, before->id) || !mu_check_jobs_has_fencing(sim)) {
        return;
    }
    if (job->after_kind == MU_JOB_AFTER_SUCCESS) {
        is_met = successes_count(sim, before->id, false) == (before->is_wide ? 1 : before->parts);
    } else if (job->after_kind == MU_JOB_AFTER_FAILURE && !before->is_once && !before->is_wide) {
        is_met = successes_count(sim, before->id, true) < before->parts ||
                 mu_check_jobs_is_asked(sim, MU_JOB_CANCEL, before->id);
    }
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *run = &sim->jobs.runs[i];

        is_met &= run->job != before->id || is_of_lost_job(sim, run) ||
                  run->how == MU_JOB_REFUSED || !is_alive(sim, run);
    }
    if (!is_met) {
        mu_sim_fail(sim, "J7: job %" PRIu64 " starts without outcome %s of job %" PRIu64, job->id,
                    mu_job_dependency_kind_name(job->after_kind), before->id);
    }
}

/* The pause counts from the cluster's time of the failure. A downgrade holds the job instead. */
static void
delay_check(struct mu_sim *sim, const struct mu_sim_job *job, const struct mu_sim_job_run *run)
{
    const struct mu_jobs *jobs = &mu_core_get_state(sim->nodes[run->node].core)->jobs;

    if (job->retry_delay_ms == 0 || job->is_wide || sim->jobs.has_clock_jumped ||
        mu_check_jobs_is_asked(sim, MU_JOB_RETRY, job->id) ||
        mu_check_jobs_is_asked(sim, MU_JOB_RELEASE, job->id)) {
        return;
    }
    for (uint32_t i = 0; i < jobs->ends_count; i++) {
        const struct mu_job_end *end = &jobs->ends[i];

        if (end->job == run->job && end->part == run->part && end->how == MU_JOB_EXITED &&
            end->ended_ms + job->retry_delay_ms > mu_sim_node_wall_ms(sim, run->node)) {
            mu_sim_fail(sim, "J8: task %" PRIu64 ".%" PRIu32 " starts within its retry delay",
                        run->job, run->index);
        }
    }
}

static void
cancellation_check(struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        const struct mu_sim_job *asked = &sim->jobs.asked[i];
        const struct mu_job_span *tasks = &asked->tasks;

        if (asked->is_word && asked->word == MU_JOB_CANCEL && asked->about == run->job &&
            asked->is_answered && asked->error == 0 && run->number >= asked->first_run &&
            (tasks->step == 0 || (run->index >= tasks->first && run->index <= tasks->last &&
                                  (run->index - tasks->first) % tasks->step == 0)) &&
            !mu_check_jobs_is_asked(sim, MU_JOB_RETRY, run->job)) {
            mu_sim_fail(sim, "J9: task %" PRIu64 ".%" PRIu32 " starts after its cancellation",
                        run->job, run->index);
        }
    }
}

/* The command of a wide job starts only when all of its tasks have. */
static bool
was_attempt_refused(struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    for (uint32_t part = 1; part <= run->width; part++) {
        const struct mu_sim_job_run *other = mu_sim_wide_find_run(sim, run, part);

        if (other && other->how == MU_JOB_REFUSED) {
            return true;
        }
    }
    return false;
}

void
mu_check_jobs_begin(struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    const struct mu_sim_job *job = submission_find(sim, run->job);

    if (job) {
        dependency_check(sim, job);
    }
    if (job && run->node < MU_SIM_REMOTE_FIRST) {
        delay_check(sim, job, run);
    }
    cancellation_check(sim, run);
    mu_sim_wide_check_start(sim, run);
    if (run->number >> 53 != 0 && !mu_sim_has(&sim->options, MU_SIM_UPGRADE)) {
        mu_sim_fail(sim, "J11: the number of run %" PRIu64 " is too large", run->number);
    }
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *other = &sim->jobs.runs[i];

        if (other->job != run->job || other->part != run->part || other->how == MU_JOB_REFUSED) {
            continue;
        }
        if (is_alive(sim, other) && mu_check_jobs_has_fencing(sim)) {
            mu_sim_fail(sim,
                        "J1: part %" PRIu64 ".%" PRIu32 " begins on n%" PRIu32
                        " and is alive on n%" PRIu32,
                        run->job, run->part, run->node, other->node);
        }
        if (other->is_before_fork) {
            continue;
        }
        if (run->is_once && !was_attempt_refused(sim, other)) {
            mu_sim_fail(sim, "J4: part %" PRIu64 ".%" PRIu32 " is begun twice", run->job,
                        run->part);
        }
        if (run->width == 0 && other->is_taken && other->how == MU_JOB_EXITED && other->rc == 0 &&
            mu_check_jobs_has_fencing(sim)) {
            mu_sim_fail(sim,
                        "J3: part %" PRIu64 ".%" PRIu32 " has succeeded and is begun "
                        "again",
                        run->job, run->part);
        }
    }
}

static bool
is_same_due(const struct mu_sim_job *a, const struct mu_sim_job *b)
{
    return *a->series && strcmp(a->series, b->series) == 0 && a->due_ms == b->due_ms;
}

void
mu_check_jobs_acked(struct mu_sim *sim, uint32_t node, const struct mu_sim_job *job)
{
    const struct mu_jobs *jobs = &mu_core_get_state(sim->nodes[node].core)->jobs;
    const struct mu_job *found = mu_job_table_find(jobs, job->id);

    if (job->id == 0 && *job->series) {
        return; /* It was due before, or a later one is there. */
    }
    if (!found) {
        mu_sim_fail(sim, "J2: n%" PRIu32 " acknowledges %s, and has no job %" PRIu64, node,
                    job->name, job->id);
        return;
    }
    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        const struct mu_sim_job *other = &sim->jobs.asked[i];

        if (other == job || other->id == 0) {
            continue;
        }
        if ((other->id == job->id) != is_same_due(other, job)) {
            mu_sim_fail(sim, "J4: %s and %s are jobs %" PRIu64 " and %" PRIu64, job->name,
                        other->name, job->id, other->id);
        }
    }
}

static bool
are_actions_equal(const struct mu_action *a, const struct mu_action *b)
{
    return a->kind == b->kind && a->task == b->task && a->node == b->node &&
           a->op.interval_ms == b->op.interval_ms && a->timeout_ms == b->timeout_ms &&
           a->priority == b->priority && a->in_flight == b->in_flight &&
           mu_text_equal_or_null(a->op.resource, b->op.resource) &&
           mu_text_equal_or_null(a->op.name, b->op.name) && a->after_count == b->after_count &&
           (a->after_count == 0 ||
            memcmp(a->after, b->after, a->after_count * sizeof(*a->after)) == 0);
}

static bool
are_plans_equal(const struct mu_plan *a, const struct mu_plan *b)
{
    if (!a || !b || a->actions_count != b->actions_count) {
        return a == b;
    }
    for (uint32_t i = 0; i < a->actions_count; i++) {
        if (!are_actions_equal(&a->actions[i], &b->actions[i])) {
            return false;
        }
    }
    return true;
}

static bool
is_update_run(const struct mu_update *update, const struct mu_job_run *run)
{
    return MU_ANY(node, update->nodes, update->nodes_count, node->job == run->job);
}

void
mu_check_jobs_plan(struct mu_sim *sim, uint32_t node)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    struct mu_state without = *state;
    struct mu_arena *scratch = &sim->checks.scratch;
    const struct mu_plan *plans[2];

    mu_job_table_init(&without.jobs);
    without.jobs.update = state->jobs.update;         /* It drains nodes, and is not a job. */
    without.jobs.procedures = state->jobs.procedures; /* A drill keeps a fenced node in standby. */
    without.job_entries_count = 0;
    mu_arena_reset(scratch);
    /* The node of a failed update is a last resort only after the update's command has ended. */
    without.jobs.runs = mu_arena_new(scratch, struct mu_job_run, state->jobs.runs_count + 1);
    for (uint32_t i = 0; i < state->jobs.runs_count; i++) {
        const struct mu_job_run *run = &state->jobs.runs[i];

        if (is_update_run(&state->jobs.update, run)) {
            without.jobs.runs[without.jobs.runs_count++] = *run;
        }
    }
    for (unsigned i = 0; i < 2; i++) {
        const struct mu_snapshot *snapshot = mu_state_make_snapshot(
            i ? &without : state, node, mu_sim_node_wall_ms(sim, node), scratch);

        plans[i] = snapshot ? mu_sched_plan(scratch, snapshot, 0) : NULL;
    }
    if (!are_plans_equal(plans[0], plans[1])) {
        mu_sim_fail(sim, "J5: n%" PRIu32 " plans otherwise without jobs", node);
    }
}

/* Then a job that all others have refused rightly waits for that node. */
static bool
is_node_on_standby(struct mu_sim *sim, const struct mu_state *state)
{
    uint32_t version = mu_sim_config_recognise(sim, state->config_xml);
    const struct mu_sim_wishes *wishes =
        version ? &sim->configs.versions[version - 1].wishes : NULL;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (state->nodes[i].state != MU_NODE_STATE_ACTIVE) {
            return true;
        }
    }
    return wishes && (wishes->standby != 0 || wishes->remote.standby != 0);
}

/* The job that it depends on is checked by itself. One that has failed can be retried. */
static bool
is_rightly_dependent(const struct mu_jobs *jobs, const struct mu_job *job)
{
    const struct mu_job *before =
        job->after_count > 0 ? mu_job_table_find(jobs, job->after[0]) : NULL;

    return before && (before->ended_ms == 0 ||
                      (job->after_kinds[0] == MU_JOB_AFTER_SUCCESS && before->failed.count > 0));
}

/* An update's command can outlive a fencing, so its result is unknown until its node returns. Other
 * checks require that, unless the node is dead or its connection is disabled. */
static bool
is_command_of_absent_node(const struct mu_state *state, const struct mu_job *job)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(state, job->node);

    return node && node->state != MU_NODE_STATE_ACTIVE && strstr(job->name, "update-");
}

const char *
mu_check_jobs_end(struct mu_sim *sim, uint32_t node)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    const struct mu_jobs *jobs = &state->jobs;

    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        const struct mu_sim_job *asked = &sim->jobs.asked[i];
        const struct mu_job *job = mu_job_table_find(jobs, asked->id);

        if (asked->id != 0 && (!job || (!*asked->series && strcmp(job->name, asked->name) != 0))) {
            mu_sim_fail(sim, "J2: n%" PRIu32 " has lost job %" PRIu64 " (%s)", node, asked->id,
                        asked->name);
        }
    }
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        if (jobs->jobs[i].ended_ms == 0 && !jobs->jobs[i].is_held &&
            !is_command_of_absent_node(state, &jobs->jobs[i]) &&
            !is_rightly_dependent(jobs, &jobs->jobs[i]) &&
            !(*jobs->jobs[i].resource && sim->remotes.machines && jobs->jobs[i].running == 0) &&
            !(jobs->jobs[i].refused_count > 0 && is_node_on_standby(sim, state)) &&
            !mu_sim_wide_lacks_nodes(sim, state, &jobs->jobs[i])) {
            return "a job to end";
        }
    }
    return NULL;
}
