/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_step.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "replica/body.h"
#include "replica/job_scene.h"
#include "replica/safety.h"
#include "sched/sched.h"
#include "whatif/update_failback.h"
#include "whatif/update_return.h"

enum {
    RESULT_GRACE_MS = 60000, /* For a node to kill a command at its limit, and to report that. */
    START_GRACE_MS = 15 * 60000,
    REASON_LENGTH_MAX = 1000,
    STATUS_NOT_FOUND = 127,
};

static const char BUSY[] = "the cluster has actions in progress";

struct stepping {
    struct mu_arena *arena;
    const struct mu_update_step_input *input;
    const struct mu_state *state;
    struct mu_update next;
    bool is_disruptive;
};

/* ---- Nodes ---------------------------------------------------------------------------- */

static const char *
skip_reason(const struct mu_state *state, const struct mu_state_node *node)
{
    if (!node) {
        return "it is no longer part of the cluster";
    }
    if (node->state == MU_NODE_STATE_UNCLEAN ||
        mu_job_scene_is_over(state, node->id, mu_job_life(node->boot_id))) {
        return "it is offline";
    }
    if (mu_safety_is_said_of(state, node, "maintenance")) {
        return "it is in maintenance";
    }
    return node->remote.kind == MU_REMOTE_KIND_GUEST && state->jobs.update.options.reboot.size > 0
               ? "it is a guest; update it without --reboot, then restart its resource"
               : NULL;
}

struct mu_update
mu_update_step_select_nodes(struct mu_arena *arena, const struct mu_state *state)
{
    const struct mu_update *asked = &state->jobs.update;
    const uint32_t count = asked->nodes_count > 0 ? asked->nodes_count : state->nodes_count;
    const struct mu_status *sorted = mu_state_make_status(state, arena);
    struct mu_update update = *asked;

    update.nodes = mu_arena_new(arena, struct mu_update_node, count + 1);
    update.nodes_count = 0;
    update.started_ms = state->wall_ms;
    update.waiting = "";
    for (uint32_t i = 0; i < count; i++) {
        const char *name = asked->nodes_count > 0 ? asked->nodes[i].name : sorted->nodes[i].name;
        const struct mu_state_node *node = mu_state_find_node_by_name(state, name);
        const char *reason = skip_reason(state, node);

        if (!node || mu_job_scene_is_host(state, node->id)) {
            update.nodes[update.nodes_count++] = (struct mu_update_node){
                .name = name,
                .phase = reason ? MU_UPDATE_NODE_SKIPPED : MU_UPDATE_NODE_PENDING,
                .reason = reason ? reason : ""};
        }
    }
    return update;
}

static bool
is_in(const struct mu_update_node *node, enum mu_update_phase phase)
{
    return node->phase == phase && !node->is_failed;
}

static struct mu_update_plan_input
phase_list(const struct stepping *work, enum mu_update_phase phase)
{
    const char **names = mu_arena_new(work->arena, const char *, work->next.nodes_count + 1);
    struct mu_update_plan_input list = {.snapshot = work->input->snapshot,
                                        .votes = work->input->facts.votes,
                                        .failed_drills = work->input->facts.obstacles,
                                        .failed_drills_count = work->input->facts.obstacles_count,
                                        .nodes = names,
                                        .batch_size = work->next.options.batch_size,
                                        .may_stop = work->next.options.may_stop,
                                        .has_failback = work->next.options.has_failback};

    for (uint32_t i = 0; i < work->next.nodes_count; i++) {
        if (is_in(&work->next.nodes[i], phase)) {
            names[list.nodes_count++] = work->next.nodes[i].name;
        }
    }
    return list;
}

struct mu_update_plan_input
mu_update_step_list_pending(struct mu_arena *arena, const struct mu_update_step_input *input,
                            const struct mu_update *update)
{
    return phase_list(&(struct stepping){.arena = arena, .input = input, .next = *update},
                      MU_UPDATE_NODE_PENDING);
}

/* ---- Failures and timeouts ------------------------------------------------------------ */

static bool
is_online(const struct mu_state *state, const struct mu_update_node *node)
{
    const struct mu_state_node *machine = mu_state_find_node_by_name(state, node->name);

    return machine && machine->state == MU_NODE_STATE_ACTIVE;
}

/* Tells whether the command has succeeded, and no reboot has been ordered. */
static bool
lacks_only_reboot(const struct mu_update_node *node)
{
    return node->life != 0 && node->reboot_job == 0 &&
           (node->phase <= MU_UPDATE_NODE_DRAINING || node->phase == MU_UPDATE_NODE_UPDATED);
}

/* Tells whether nothing suggests that the update has damaged the node. */
static bool
is_intact(const struct stepping *work, const struct mu_update_node *node)
{
    return node->job == 0 || (lacks_only_reboot(node) && is_online(work->state, node));
}

/* An intact node gets its resources back, and needs another turn; any other stays as it is. */
static void
node_fail(struct stepping *work, struct mu_update_node *node, const char *reason)
{
    node->is_failed = true;
    node->reason = mu_text_make(
        work->arena, "%s%.*s",
        lacks_only_reboot(node) ? "the command has succeeded, but the reboot cannot start: " : "",
        REASON_LENGTH_MAX, reason);
    if (is_intact(work, node)) {
        node->phase = MU_UPDATE_NODE_PENDING;
    }
    if (work->next.state != MU_UPDATE_ABORTING) {
        work->next.state = MU_UPDATE_FAILED;
    }
}

static const char *
timeout_describe(const struct stepping *work, int64_t timeout_ms, const char *option)
{
    char span[MU_TIME_SIZE];

    mu_time_span(timeout_ms, span);
    return mu_text_make(work->arena, "timed out after %s (%s)", span, option);
}

/* Records what 'node' waits for, or fails the node if its phase has timed out. */
static void
node_wait(struct stepping *work, struct mu_update_node *node, const char *what)
{
    const struct mu_update_options *options = &work->next.options;
    const struct mu_state *state = work->state;
    const char *option = "--wait-timeout";
    int64_t timeout_ms = options->wait_timeout_ms;
    int64_t since_ms = node->since_ms;

    if (node->phase == MU_UPDATE_NODE_DRAINING) {
        option = "--drain-timeout";
        timeout_ms = options->drain_timeout_ms;
    } else if (node->phase == MU_UPDATE_NODE_UPDATING) {
        option = "--command-timeout";
        timeout_ms = options->command_timeout_ms;
        since_ms += RESULT_GRACE_MS;
    } else if (node->phase == MU_UPDATE_NODE_REBOOTING) {
        option = "--reboot-timeout";
        timeout_ms = options->reboot_timeout_ms;
    } else {
        since_ms = work->next.changed_ms; /* Until then it has waited for other nodes. */
    }
    if (state->wall_ms - since_ms > timeout_ms &&
        state->time_ms - state->quorate_since_ms > timeout_ms) {
        node_fail(work, node,
                  mu_text_make(work->arena, "%s: %s", timeout_describe(work, timeout_ms, option),
                               what));
    } else if (!*work->next.waiting) {
        work->next.waiting = what;
    }
}

/* Returns whether the node may go on. */
static bool
check_obey(struct stepping *work, struct mu_update_node *node, struct mu_update_plan_check check)
{
    if (check.state == MU_UPDATE_PLAN_FAILED) {
        node_fail(work, node, check.text);
    } else if (check.state == MU_UPDATE_PLAN_WAITING) {
        node_wait(work, node, check.text);
    }
    return check.state == MU_UPDATE_PLAN_READY;
}

/* ---- The command and the reboot ------------------------------------------------------- */

/* Returns how the run of 'job' has ended, or null if that is not known. */
static const struct mu_job_end *
end_find(const struct mu_jobs *jobs, uint64_t job)
{
    for (uint32_t i = jobs->ends_count; i > 0; i--) {
        if (jobs->ends[i - 1].job == job) {
            return &jobs->ends[i - 1];
        }
    }
    return NULL;
}

static const char *
end_describe(const struct stepping *work, const struct mu_job_end *end)
{
    switch (end->how) {
    case MU_JOB_EXITED:
        return mu_text_make(work->arena, "exited with status %" PRId32 "%s", end->rc,
                            end->rc == STATUS_NOT_FOUND
                                ? " (not found; to change it, abort and start a new update)"
                                : "");
    case MU_JOB_SIGNALLED:
        return mu_text_make(work->arena, "was killed by signal %" PRId32, end->rc);
    case MU_JOB_LATE:
        return timeout_describe(work, work->next.options.command_timeout_ms, "--command-timeout");
    case MU_JOB_REFUSED:
        return mu_text_make(work->arena, "could not be started: %s", end->text);
    case MU_JOB_STOPPED:
        return "was cancelled";
    case MU_JOB_LOST:
        break;
    }
    return "was interrupted by a reboot or fencing of the node, and might have partly completed";
}

static void
job_fail(struct stepping *work, struct mu_update_node *node, uint64_t job)
{
    const struct mu_job_end *end = end_find(&work->state->jobs, job);

    node_fail(work, node,
              mu_text_make(work->arena, "the %scommand %s; see \"muster job output %" PRIu64 "\"",
                           job == node->job ? "" : "reboot ",
                           end ? end_describe(work, end) : "is not known to have succeeded", job));
}

/* An offline node cannot confirm a cancellation, and might never return. */
static void
offline_await(struct stepping *work, struct mu_update_node *node)
{
    const struct mu_jobs *jobs = &work->state->jobs;

    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        if (jobs->runs[i].job == node->job && jobs->runs[i].stop == MU_JOB_STOP_CANCEL) {
            node_fail(work, node, "the command was cancelled while the node was offline, and its "
                                  "result is unknown");
            return;
        }
    }
    node_wait(work, node,
              mu_text_make(work->arena,
                           "node \"%s\" has left the cluster during the command; if it does not "
                           "return, start it or run \"muster job cancel %" PRIu64 "\"",
                           node->name, node->job));
}

static void
command_await(struct stepping *work, struct mu_update_node *node)
{
    const struct mu_job *job = mu_job_table_find(&work->state->jobs, node->job);

    if (job && job->running > 0 && !is_online(work->state, node)) {
        offline_await(work, node);
    } else if (job && job->running > 0) {
        node_wait(work, node,
                  mu_text_make(work->arena,
                               "the command has not finished; to kill it, run \"muster job cancel "
                               "%" PRIu64 "\"",
                               node->job));
    } else if (job && job->counts.ok > 0) {
        node->phase = MU_UPDATE_NODE_UPDATED;
    } else {
        job_fail(work, node, node->job);
    }
}

static bool
has_rebooted(const struct mu_update_node *node, const struct mu_state_node *machine)
{
    return machine->state == MU_NODE_STATE_ACTIVE && mu_job_life(machine->boot_id) != node->life;
}

/* The shutdown can kill the reboot command, so only an error of its own is a failure. */
static void
reboot_await(struct stepping *work, struct mu_update_node *node,
             const struct mu_state_node *machine)
{
    const struct mu_job_end *end = end_find(&work->state->jobs, node->reboot_job);

    if (has_rebooted(node, machine)) {
        node->phase = MU_UPDATE_NODE_PROBING;
    } else if (machine->state != MU_NODE_STATE_ACTIVE) {
        node_wait(work, node, "the node has not rejoined the cluster; if it has booted, check that "
                              "Muster starts at boot");
    } else if (end && (end->how == MU_JOB_REFUSED || (end->how == MU_JOB_EXITED && end->rc != 0 &&
                                                      end->rc < MU_JOB_STATUS_SIGNAL))) {
        job_fail(work, node, node->reboot_job);
    } else if (work->next.state == MU_UPDATE_ABORTING) {
        node_wait(work, node, "the node has not shut down; if it will not, repeat --abort");
    } else {
        node_wait(work, node, "the node has not shut down");
    }
}

static bool
has_earlier_failure(const struct mu_update *update, const struct mu_update_node *node)
{
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        if (update->nodes[i].is_failed && update->nodes[i].batch < node->batch) {
            return true;
        }
    }
    return false;
}

/* The transitions that need no plan. */
static void
node_advance(struct stepping *work, struct mu_update_node *node)
{
    const struct mu_state_node *machine = mu_state_find_node_by_name(work->state, node->name);

    if (!machine) {
        node->phase = MU_UPDATE_NODE_SKIPPED;
        node->reason = skip_reason(work->state, NULL);
    } else if (node->phase == MU_UPDATE_NODE_UPDATING) {
        command_await(work, node);
    } else if (node->phase == MU_UPDATE_NODE_REBOOTING) {
        reboot_await(work, node, machine);
    } else if (node->phase == MU_UPDATE_NODE_UPDATED &&
               (work->next.options.reboot.size == 0 || has_rebooted(node, machine))) {
        node->phase = MU_UPDATE_NODE_PROBING;
    } else if (node->phase == MU_UPDATE_NODE_UPDATED && has_earlier_failure(&work->next, node) &&
               is_intact(work, node)) {
        node->phase = MU_UPDATE_NODE_PENDING; /* Its old kernel might be the last that works. */
    } else if (node->phase == MU_UPDATE_NODE_DRAINING && work->next.state == MU_UPDATE_FAILED) {
        if (is_intact(work, node)) {
            node->phase = MU_UPDATE_NODE_PENDING;
        } else {
            node_fail(work, node, "another node of its batch has failed");
        }
    }
}

/* ---- Batches -------------------------------------------------------------------------- */

static struct mu_update_node *
node_get(const struct stepping *work, const char *name)
{
    struct mu_update_node *node = work->next.nodes;

    while (strcmp(node->name, name) != 0) {
        node++;
    }
    return node;
}

/* Returns why nothing may be done to the node 'name' now, whatever a plan would say; or null. */
static const char *
obstacle_find(const struct stepping *work, const char *name)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(work->state, name);

    if (node->state != MU_NODE_STATE_ACTIVE) {
        return mu_text_make(work->arena, "node \"%s\" is not online", name);
    }
    if (mu_job_scene_is_in_maintenance(work->state, node)) {
        return mu_text_make(work->arena, "node \"%s\" or the cluster is in maintenance", name);
    }
    if (mu_update_is_drained(&work->next, name) && mu_safety_has_runs(work->state, node->id)) {
        return mu_text_make(work->arena,
                            "job tasks are running on node \"%s\"; see \"muster job list\"", name);
    }
    return NULL;
}

/* Returns whether any of 'names' has an obstacle. Only such a node can time out, so that --skip
 * does not drop the rest of its batch. */
static bool
obstacles_await(struct stepping *work, const char *const *names, uint32_t count)
{
    bool is_blocked = false;

    for (uint32_t i = 0; i < count; i++) {
        const char *obstacle = obstacle_find(work, names[i]);

        if (obstacle) {
            node_wait(work, node_get(work, names[i]), obstacle);
            is_blocked = true;
        }
    }
    return is_blocked;
}

/* Starts the command of the DRAINING nodes, or the reboot of the UPDATED ones. */
static void
batch_launch(struct stepping *work, enum mu_update_phase phase)
{
    const struct mu_update_plan_input list = phase_list(work, phase);
    struct mu_update_plan_check check = {MU_UPDATE_PLAN_WAITING, BUSY};

    if (list.nodes_count > 0 && work->input->is_idle) {
        check = mu_update_plan_check_drain(
            work->arena, &list, phase == MU_UPDATE_NODE_DRAINING ? work->next.services : NULL);
    }
    /* A service that is down must not wait for an obstacle to pass. */
    if (check.state != MU_UPDATE_PLAN_FAILED &&
        obstacles_await(work, list.nodes, list.nodes_count)) {
        return;
    }
    for (uint32_t i = 0; i < work->next.nodes_count; i++) {
        struct mu_update_node *node = &work->next.nodes[i];
        const struct mu_state_node *machine;

        if (!is_in(node, phase) || !check_obey(work, node, check)) {
            continue;
        }
        if (phase == MU_UPDATE_NODE_DRAINING && lacks_only_reboot(node)) {
            node->phase = MU_UPDATE_NODE_UPDATED;
            continue;
        }
        machine = mu_state_find_node_by_name(work->state, node->name);
        node->node_id = machine->id;
        node->life = mu_job_life(machine->boot_id);
        node->reboot_job = 0;
        if (phase == MU_UPDATE_NODE_DRAINING) {
            node->phase = MU_UPDATE_NODE_UPDATING;
            node->job = 0;
        } else {
            node->phase = MU_UPDATE_NODE_REBOOTING;
        }
        work->is_disruptive = true;
    }
}

/* Moves the nodes in 'phase' that pass 'check' to the next phase, and returns them. One plan
 * answers for the whole batch, until a failure or a timeout must name its node. */
static struct mu_update_plan_input
phase_finish(struct stepping *work, enum mu_update_phase phase, mu_update_return_function *check)
{
    struct mu_update_plan_input list = phase_list(work, phase);
    const char **passed = mu_arena_new(work->arena, const char *, list.nodes_count + 1);
    const bool is_late =
        work->state->wall_ms - work->next.changed_ms > work->next.options.wait_timeout_ms;
    struct mu_update_plan_check all;

    if (list.nodes_count == 0) {
        return list;
    }
    all = check(work->arena, list.snapshot, list.nodes, list.nodes_count);
    list.nodes = passed;
    list.nodes_count = 0;
    for (uint32_t i = 0; i < work->next.nodes_count; i++) {
        struct mu_update_node *node = &work->next.nodes[i];

        if (is_in(node, phase) &&
            check_obey(work, node,
                       is_late || all.state == MU_UPDATE_PLAN_FAILED
                           ? check(work->arena, list.snapshot, &node->name, 1)
                           : all)) {
            node->phase++;
            passed[list.nodes_count++] = node->name;
        }
    }
    return list;
}

static void
failback_start(struct stepping *work, struct mu_update_plan_input list)
{
    const char **marks = mu_arena_new(work->arena, const char *, list.nodes_count + 1);
    const char *obstacle;

    for (uint32_t i = 0; i < list.nodes_count; i++) {
        marks[i] = node_get(work, list.nodes[i])->return_mark;
    }
    obstacle = mu_update_failback_find_obstacle(work->arena, &list, marks);
    for (uint32_t i = 0; i < list.nodes_count; i++) {
        struct mu_update_node *node = node_get(work, list.nodes[i]);

        if (obstacle || !*node->return_mark) {
            node->phase = MU_UPDATE_NODE_DONE;
            node->reason = *node->return_mark ? obstacle : "";
            node->return_mark = "";
        }
    }
}

static void
failback_report(struct stepping *work, struct mu_update_plan_input list)
{
    const struct mu_update_replicas now = {
        work->arena, list.snapshot,
        list.nodes_count > 0 ? mu_sched_plan(work->arena, list.snapshot, MU_SCHED_STATE) : NULL};

    for (uint32_t i = 0; i < list.nodes_count; i++) {
        struct mu_update_node *node = node_get(work, list.nodes[i]);

        node->reason = mu_update_failback_describe_rest(&now, node->name, node->return_mark);
        node->return_mark = "";
    }
}

/* The last phase comes first, because the snapshot does not show a node's new phase yet. */
static void
batch_return(struct stepping *work)
{
    failback_report(work, phase_finish(work, MU_UPDATE_NODE_FAILING_BACK, mu_update_return_check));
    failback_start(work, phase_finish(work, MU_UPDATE_NODE_CATCHING_UP, mu_update_return_check));
    (void)phase_finish(work, MU_UPDATE_NODE_PROBING, mu_update_return_check_probes);
}

/* A service that the command has broken can fail later, as when a drain moves it to an updated
 * node. Returns whether such a node has been found and failed. */
static bool
done_review(struct stepping *work)
{
    const struct mu_snapshot *snapshot = work->input->snapshot;
    const char **names = mu_arena_new(work->arena, const char *, work->next.nodes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < work->next.nodes_count; i++) {
        const struct mu_update_node *node = &work->next.nodes[i];

        if (is_in(node, MU_UPDATE_NODE_DONE) && is_online(work->state, node)) {
            names[count++] = node->name;
        }
    }
    if (count == 0 || mu_update_return_check(work->arena, snapshot, names, count).state !=
                          MU_UPDATE_PLAN_FAILED) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_update_plan_check check =
            mu_update_return_check(work->arena, snapshot, &names[i], 1);

        if (check.state == MU_UPDATE_PLAN_FAILED) {
            struct mu_update_node *node = node_get(work, names[i]);

            node->phase = MU_UPDATE_NODE_CATCHING_UP;
            node_fail(work, node, check.text);
        }
    }
    return work->next.state == MU_UPDATE_FAILED;
}

static void
batch_start(struct stepping *work)
{
    struct mu_update *next = &work->next;
    const struct mu_update_plan_input list = phase_list(work, MU_UPDATE_NODE_PENDING);
    const struct mu_update_plan_step step = mu_update_plan_next(work->arena, &list);
    const char *obstacle = work->input->is_idle ? step.obstacle : BUSY;
    uint32_t batch = 0;

    if (obstacles_await(work, step.nodes, step.nodes_count)) {
        return;
    }
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        batch = next->nodes[i].batch > batch ? next->nodes[i].batch : batch;
    }
    for (uint32_t i = 0; i < step.nodes_count; i++) {
        struct mu_update_node *node = node_get(work, step.nodes[i]);

        if (obstacle) {
            node_wait(work, node, obstacle);
        } else {
            node->phase = MU_UPDATE_NODE_DRAINING;
            node->batch = batch + 1;
            node->return_mark = step.return_marks[i];
            next->services = step.services;
            work->is_disruptive = true;
        }
    }
}

/* ---- The update ----------------------------------------------------------------------- */

static bool
has_node_in_progress(const struct mu_update *update)
{
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        if (mu_update_is_in_progress(&update->nodes[i]) && !update->nodes[i].is_failed) {
            return true;
        }
    }
    return false;
}

/* An update that was meant for the night must not start when the cluster returns at noon. */
static void
update_start(struct stepping *work)
{
    const struct mu_update_options *options = &work->next.options;

    if (options->start_ms > work->next.changed_ms &&
        work->state->wall_ms - options->start_ms > START_GRACE_MS) {
        work->next.state = MU_UPDATE_PAUSED;
        work->next.waiting = "the cluster was not running at the start time";
    } else {
        work->next = mu_update_step_select_nodes(work->arena, work->state);
    }
}

/* Resources must not return to a node that is about to shut down. */
static void
update_abort(struct stepping *work)
{
    struct mu_update *next = &work->next;

    for (uint32_t i = 0; i < next->nodes_count; i++) {
        const struct mu_update_node *node = &next->nodes[i];

        if (is_in(node, MU_UPDATE_NODE_REBOOTING) && is_online(work->state, node)) {
            return;
        }
    }
    for (uint32_t i = 0; next->options.reboot.size > 0 && i < next->nodes_count; i++) {
        if (!next->nodes[i].is_failed && lacks_only_reboot(&next->nodes[i])) {
            next->nodes[i].reason = "the command has succeeded, but the node was not rebooted";
        }
    }
    next->state = MU_UPDATE_ABORTED;
    next->waiting = "";
}

static void
update_advance(struct stepping *work)
{
    struct mu_update *next = &work->next;
    const struct mu_update *old = &work->state->jobs.update;
    bool is_changed = false;

    next->nodes = mu_arena_copy(work->arena, old->nodes, old->nodes_count * sizeof(*old->nodes));
    next->waiting = "";
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        struct mu_update_node *node = &next->nodes[i];

        if (!node->is_failed && node->phase < MU_UPDATE_NODE_DONE) {
            node_advance(work, node);
            is_changed |= node->is_failed || node->phase != old->nodes[i].phase;
        }
    }
    /* The snapshot does not show such a change yet. A batch reboots together. */
    if (is_changed || phase_list(work, MU_UPDATE_NODE_UPDATING).nodes_count > 0) {
        return;
    }
    if (next->state <= MU_UPDATE_PAUSED && done_review(work)) {
        return;
    }
    if (next->state == MU_UPDATE_ABORTING) {
        update_abort(work);
    } else if (has_node_in_progress(next)) {
        batch_return(work);
        batch_launch(work, MU_UPDATE_NODE_UPDATED);
        if (next->state != MU_UPDATE_FAILED) {
            batch_launch(work, MU_UPDATE_NODE_DRAINING);
        }
    } else if (phase_list(work, MU_UPDATE_NODE_PENDING).nodes_count > 0) {
        batch_start(work);
    } else {
        next->state = MU_UPDATE_DONE;
    }
}

bool
mu_update_step_is_due(const struct mu_state *state)
{
    const struct mu_update *update = &state->jobs.update;

    if (!mu_update_is_open(update) || !state->is_quorate || !state->is_complete ||
        mu_job_scene_has_entry(state, MU_JOB_ENTRY_UPDATE, 0)) {
        return false;
    }
    if (update->state == MU_UPDATE_RUNNING) {
        return update->started_ms != 0 || state->wall_ms >= update->options.start_ms;
    }
    return update->state == MU_UPDATE_ABORTING || has_node_in_progress(update);
}

struct mu_update_step
mu_update_step(struct mu_arena *arena, const struct mu_update_step_input *input)
{
    struct stepping work = {arena, input, input->state, input->state->jobs.update, false};
    const struct mu_span before = mu_body_encode(arena, mu_update_visit, &work.next);
    struct mu_span after;

    if (!mu_update_step_is_due(input->state)) {
        return (struct mu_update_step){0};
    }
    (work.next.started_ms == 0 ? update_start : update_advance)(&work);
    after = mu_body_encode(arena, mu_update_visit, &work.next);
    if (after.size == before.size && memcmp(after.data, before.data, after.size) == 0) {
        return (struct mu_update_step){0};
    }
    return (struct mu_update_step){after, work.is_disruptive};
}
