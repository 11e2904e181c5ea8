/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Applies the entries of a cluster update: the requests of users, and the coordinator's steps. */

#include <errno.h>
#include <inttypes.h>

#include "base/text.h"
#include "job/job_private.h"

static bool
entry_update_decode(const struct mu_job_work *work, struct mu_update *ret_update)
{
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = work->arena};

    *ret_update = (struct mu_update){0};
    mu_reader_init(&reader, work->entry->update);
    mu_update_visit(&archive, ret_update);
    return mu_reader_is_done(&reader);
}

/* The job is granted here, because no pick places a task on a drained node. Returns its ID, or 0
 * after failing the node. */
static uint64_t
job_launch(const struct mu_job_work *work, uint64_t epoch, struct mu_update *update,
           struct mu_update_node *node)
{
    const struct mu_update_options *options = &update->options;
    const bool is_reboot = node->phase == MU_UPDATE_NODE_REBOOTING;
    struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_SUBMIT,
        .wall_ms = work->entry->wall_ms,
        .part = 1,
        .node_id = node->node_id,
        .life = node->life,
        .job = {.name = mu_text_make(work->scratch, "update-%" PRIu64 "%s", update->id,
                                     is_reboot ? "-reboot" : ""),
                .user = "root",
                .spec = is_reboot ? options->reboot : options->command,
                .queue = "",
                .node = node->name,
                .resource = "",
                .series = "",
                .parts = 1,
                .limit_ms = is_reboot ? options->reboot_timeout_ms : options->command_timeout_ms,
                .is_once = true}};
    const struct mu_job_answer answer =
        work->jobs->runs_count < MU_JOB_RUNS_MAX
            ? mu_job_table_apply(work->jobs, work->arena, work->scratch, epoch, &entry)
            : mu_job_refuse(work, -ENOSPC, "too many job tasks are running");

    if (answer.error != 0) {
        node->is_failed = true;
        node->reason = mu_arena_strdup(work->arena, answer.text);
        update->state = MU_UPDATE_FAILED;
        return 0;
    }
    entry.type = MU_JOB_ENTRY_GRANT;
    entry.id = answer.id;
    (void)mu_job_table_apply(work->jobs, work->arena, work->scratch, epoch, &entry);
    return answer.id;
}

static struct mu_job_answer
step_apply(const struct mu_job_work *work, uint64_t epoch, struct mu_update *next)
{
    if (!entry_update_decode(work, next) || next->serial != work->jobs->update.serial) {
        return mu_job_refuse(work, -ESTALE, "the update has changed since the step was computed");
    }
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        struct mu_update_node *node = &next->nodes[i];
        uint64_t *job = node->phase == MU_UPDATE_NODE_UPDATING ? &node->job : &node->reboot_job;

        if ((node->phase == MU_UPDATE_NODE_UPDATING || node->phase == MU_UPDATE_NODE_REBOOTING) &&
            !node->is_failed && *job == 0) {
            *job = job_launch(work, epoch, next, node);
        }
    }
    return mu_job_answer_ok();
}

static struct mu_job_answer
start_apply(const struct mu_job_work *work, struct mu_update *next)
{
    const struct mu_update *old = &work->jobs->update;

    if (mu_update_is_unfinished(old)) {
        return mu_job_refuse(work, -EBUSY,
                             "cannot start another update: %s; see \"muster cluster update "
                             "--status\", or cancel it with \"muster cluster update --abort\"",
                             mu_update_describe(old, work->scratch));
    }
    /* A request that was delayed or sent again must not follow the update that it started. */
    if (!entry_update_decode(work, next) || next->id != old->id + 1) {
        return mu_job_refuse(work, -ESTALE,
                             "another update has run since this one was requested; check "
                             "\"muster cluster update --status\" before you retry");
    }
    next->state = MU_UPDATE_RUNNING;
    return mu_job_answer_ok();
}

/* A command that is still running, or has succeeded after all, is not started again. */
static void
node_retry(const struct mu_jobs *jobs, struct mu_update_node *node)
{
    const struct mu_job *job = mu_job_table_find(jobs, node->job);

    node->reason = "";
    if (node->phase == MU_UPDATE_NODE_REBOOTING) {
        node->phase = MU_UPDATE_NODE_UPDATED;
    } else if (node->phase == MU_UPDATE_NODE_PROBING) {
        node->must_reprobe = true;
    } else if (node->phase == MU_UPDATE_NODE_UPDATING &&
               (!job || job->running + job->counts.ok == 0)) {
        node->phase = MU_UPDATE_NODE_DRAINING;
        node->is_launched = false;
    }
}

/* A resume can carry new timeouts. */
static void
timeouts_replace(const struct mu_job_work *work, struct mu_update_options *options)
{
    struct mu_update given;

    if (work->entry->update.size > 0 && entry_update_decode(work, &given)) {
        options->drain_timeout_ms = given.options.drain_timeout_ms;
        options->command_timeout_ms = given.options.command_timeout_ms;
        options->reboot_timeout_ms = given.options.reboot_timeout_ms;
        options->wait_timeout_ms = given.options.wait_timeout_ms;
    }
}

/* A user who continues accepts what has stopped the update, but not what has happened since,
 * or what a node in progress has yet to do. */
static void
baseline_reset_on_continue(const struct mu_job_work *work, struct mu_update *next)
{
    const struct mu_update *old = &work->jobs->update;
    struct mu_update_baseline *baseline = &next->baseline;
    const bool is_accepted = baseline->is_violated && work->entry->action != MU_UPDATE_PAUSE;

    for (uint32_t i = 0; baseline->since_ms != 0 && i < old->nodes_count; i++) {
        if (old->nodes[i].is_failed && old->nodes[i].since_ms > baseline->since_ms) {
            baseline->since_ms = old->nodes[i].since_ms;
        }
    }
    if (is_accepted) {
        baseline->since_ms =
            old->changed_ms < work->entry->wall_ms ? old->changed_ms : work->entry->wall_ms;
    }
    if (is_accepted || work->entry->action == MU_UPDATE_SKIP) {
        baseline->has_tolerance &= mu_update_has_active_node(next);
    }
    baseline->is_met = baseline->is_violated = false;
}

/* The first abort waits for a reboot that has been ordered; a second one does not. */
static void
abort_apply(struct mu_update *next)
{
    for (uint32_t i = 0; next->state == MU_UPDATE_ABORTING && i < next->nodes_count; i++) {
        if (next->nodes[i].phase == MU_UPDATE_NODE_REBOOTING && !next->nodes[i].is_failed) {
            next->nodes[i].is_failed = true;
            next->nodes[i].reason = "the update was aborted, but the node might still reboot";
        }
    }
    next->state = next->started_ms == 0 ? MU_UPDATE_ABORTED : MU_UPDATE_ABORTING;
    next->waiting = "";
}

static struct mu_job_answer
control_apply(const struct mu_job_work *work, struct mu_update *next)
{
    const enum mu_update_action action = work->entry->action;

    next->nodes = mu_arena_copy(work->arena, next->nodes, next->nodes_count * sizeof(*next->nodes));
    if (action == MU_UPDATE_ABORT) {
        abort_apply(next);
        return mu_job_answer_ok();
    }
    if (next->state == MU_UPDATE_ABORTING ||
        (action == MU_UPDATE_PAUSE && next->state == MU_UPDATE_FAILED)) {
        return mu_job_refuse(work, -EALREADY, "%s; see \"muster cluster update --status\"",
                             mu_update_describe(next, work->scratch));
    }
    if (action == MU_UPDATE_SKIP && next->state != MU_UPDATE_FAILED) {
        return mu_job_refuse(work, -EPROTO, "there is no failed node to skip; %s",
                             mu_update_describe(next, work->scratch));
    }
    timeouts_replace(work, &next->options);
    next->state = action == MU_UPDATE_PAUSE ? MU_UPDATE_PAUSED : MU_UPDATE_RUNNING;
    next->waiting = "";
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        struct mu_update_node *node = &next->nodes[i];

        if (node->is_failed && action == MU_UPDATE_SKIP) {
            node->phase = MU_UPDATE_NODE_SKIPPED;
        } else if (node->is_failed) {
            node_retry(work->jobs, node);
        }
        node->is_failed = false;
    }
    baseline_reset_on_continue(work, next);
    return mu_job_answer_ok();
}

static void
job_cancel(const struct mu_job_work *work, uint64_t id)
{
    const struct mu_job_entry entry = {.type = MU_JOB_ENTRY_CONTROL,
                                       .word = MU_JOB_CANCEL,
                                       .wall_ms = work->entry->wall_ms,
                                       .id = id,
                                       .user = "root"};
    struct mu_job_work cancelling = *work;

    cancelling.entry = &entry;
    (void)mu_job_control_apply(&cancelling); /* Refused if the job has finished. */
}

/* A job that the update no longer waits for must not start later, beside the node's services. */
static void
abandoned_jobs_cancel(const struct mu_job_work *work, const struct mu_update *next)
{
    const struct mu_update *old = &work->jobs->update;

    for (uint32_t i = 0; old->id == next->id && i < old->nodes_count && i < next->nodes_count;
         i++) {
        const struct mu_update_node *before = &old->nodes[i];
        const struct mu_update_node *node = &next->nodes[i];
        const uint64_t newest = before->reboot_job != 0 ? before->reboot_job : before->job;

        if (newest != 0 && mu_update_is_node_in_progress(before) &&
            (node->phase == MU_UPDATE_NODE_SKIPPED || next->state == MU_UPDATE_ABORTED ||
             (newest != node->job && newest != node->reboot_job))) {
            job_cancel(work, newest);
        }
    }
}

/* Dates what differs from 'old', for timeouts and events. */
static void
change_times_record(const struct mu_update *old, struct mu_update *next, int64_t wall_ms)
{
    static const struct mu_update_node pending = {0};

    next->serial = old->serial + 1;
    if (next->state != old->state || next->started_ms != old->started_ms) {
        next->state_serial = next->serial;
        next->changed_ms = wall_ms;
    }
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        const struct mu_update_node *before =
            old->id == next->id && i < old->nodes_count ? &old->nodes[i] : &pending;
        struct mu_update_node *node = &next->nodes[i];

        if (node->phase != before->phase || node->is_failed != before->is_failed) {
            node->serial = next->serial;
            node->since_ms = wall_ms;
            next->changed_ms = wall_ms;
        }
    }
}

struct mu_job_answer
mu_job_update_apply(const struct mu_job_work *work, uint64_t epoch)
{
    struct mu_update next = work->jobs->update;
    struct mu_job_answer answer;

    if (work->entry->action == MU_UPDATE_START) {
        answer = start_apply(work, &next);
    } else if (!mu_update_is_unfinished(&next)) {
        answer = mu_job_refuse(work, -ENOENT,
                               "no cluster update is in progress; start one with \"muster "
                               "cluster update -- COMMAND\"");
    } else if (work->entry->action == MU_UPDATE_STEP) {
        answer = step_apply(work, epoch, &next);
    } else {
        answer = control_apply(work, &next);
    }
    if (answer.error == 0) {
        abandoned_jobs_cancel(work, &next);
        change_times_record(&work->jobs->update, &next, work->entry->wall_ms);
        work->jobs->update = next;
        answer.text = mu_update_describe(&next, work->scratch);
    }
    return answer;
}
