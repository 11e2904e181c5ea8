/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_step.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/time.h"
#include "procedure/procedure_inspect.h"
#include "procedure/update_failback.h"
#include "procedure/update_return.h"
#include "procedure/update_review.h"
#include "replica/body.h"
#include "replica/fence_lease.h"
#include "replica/job_context.h"
#include "replica/safety.h"
#include "sched/replication.h"
#include "sched/sched.h"

enum {
    RESULT_GRACE_MS = 60000, /* For a node to kill a command at its limit, and to report that. */
    START_GRACE_MS = 15 * 60000,
    REASON_LENGTH_MAX = 1000,
    STATUS_NOT_FOUND = 127,
};

static const char BUSY[] = "the cluster has actions in progress";
static const struct mu_procedure_request SELF = {.kind = MU_PROCEDURE_UPDATE};

struct stepping {
    struct mu_arena *arena;
    const struct mu_procedure_input *input;
    const struct mu_state *state;
    struct mu_update next;
    bool is_disruptive;
    const struct mu_procedure_work *running; /* By node of the snapshot; null until needed. */
};

/* ---- Nodes ---------------------------------------------------------------------------- */

static const char *
skip_reason(const struct mu_state *state, const struct mu_state_node *node)
{
    if (!node) {
        return "it is no longer part of the cluster";
    }
    if (node->state == MU_NODE_STATE_UNCLEAN ||
        mu_job_context_has_boot_ended(state, node->id, mu_job_hash_boot_id(node->boot_id))) {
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

        if (!node || mu_job_context_is_job_host(state, node->id)) {
            update.nodes[update.nodes_count++] = (struct mu_update_node){
                .name = name,
                .phase = reason ? MU_UPDATE_NODE_SKIPPED : MU_UPDATE_NODE_PENDING,
                .reason = reason ? reason : ""};
        }
    }
    return update;
}

static bool
is_in_phase(const struct mu_update_node *node, enum mu_update_phase phase)
{
    return node->phase == phase && !node->is_failed;
}

static struct mu_update_plan_input
nodes_in_phase_list(const struct stepping *work, enum mu_update_phase phase)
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
        if (is_in_phase(&work->next.nodes[i], phase)) {
            names[list.nodes_count++] = work->next.nodes[i].name;
        }
    }
    return list;
}

struct mu_update_plan_input
mu_update_step_list_pending(struct mu_arena *arena, const struct mu_procedure_input *input,
                            const struct mu_update *update)
{
    return nodes_in_phase_list(&(struct stepping){.arena = arena, .input = input, .next = *update},
                               MU_UPDATE_NODE_PENDING);
}

/* ---- Failures and timeouts ------------------------------------------------------------ */

static bool
is_online(const struct mu_state *state, const struct mu_update_node *node)
{
    const struct mu_state_node *machine = mu_state_find_node_by_name(state, node->name);

    return machine && machine->state == MU_NODE_STATE_ACTIVE;
}

/* Returns whether the command has succeeded, and no reboot has been ordered. */
static bool
lacks_only_reboot(const struct mu_update_node *node)
{
    return node->is_launched && node->reboot_job == 0 &&
           (node->phase <= MU_UPDATE_NODE_DRAINING || node->phase == MU_UPDATE_NODE_UPDATED);
}

/* Returns whether nothing suggests that the update has damaged the node. */
static bool
is_node_undamaged(const struct stepping *work, const struct mu_update_node *node)
{
    return node->job == 0 || (lacks_only_reboot(node) && is_online(work->state, node));
}

/* An intact node gets its resources back, and needs another turn; any other stays as it is. */
static void
node_mark_failed(struct stepping *work, struct mu_update_node *node, const char *reason)
{
    node->is_failed = true;
    node->reason = mu_text_make(
        work->arena, "%s%.*s",
        lacks_only_reboot(node) ? "the command has succeeded, but the reboot cannot start: " : "",
        REASON_LENGTH_MAX, reason);
    if (is_node_undamaged(work, node)) {
        node->phase = MU_UPDATE_NODE_PENDING;
    }
    if (work->next.state != MU_UPDATE_ABORTING) {
        work->next.state = MU_UPDATE_FAILED;
    }
}

static void
node_fail(struct stepping *work, struct mu_update_node *node, const char *reason)
{
    /* A user who continues accepts this too, and so must see it. */
    const char *incident = mu_update_review_find_incident(work->arena, work->input);

    if (incident && !mu_text_equal(reason, incident)) {
        reason = mu_text_make(work->arena, "%s; meanwhile, %s", reason, incident);
    }
    node_mark_failed(work, node, reason);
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
node_wait_or_time_out(struct stepping *work, struct mu_update_node *node, const char *what)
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
        node_fail(
            work, node,
            mu_text_make(work->arena, "%s: %s", timeout_describe(work, timeout_ms, option), what));
    } else if (!*work->next.waiting) {
        work->next.waiting = what;
    }
}

/* Returns whether the node may go on. */
static bool
check_result_apply(struct stepping *work, struct mu_update_node *node,
                   struct mu_update_plan_check check)
{
    if (check.state == MU_UPDATE_PLAN_FAILED) {
        node_fail(work, node, check.text);
    } else if (check.state == MU_UPDATE_PLAN_WAITING) {
        node_wait_or_time_out(work, node, check.text);
    }
    return check.state == MU_UPDATE_PLAN_READY;
}

/* ---- The command and the reboot ------------------------------------------------------- */

/* Returns how the run of 'job' has ended, or null if that is not known. */
static const struct mu_job_end *
job_result_find(const struct mu_jobs *jobs, uint64_t job)
{
    for (uint32_t i = jobs->ends_count; i > 0; i--) {
        if (jobs->ends[i - 1].job == job) {
            return &jobs->ends[i - 1];
        }
    }
    return NULL;
}

static const char *
job_result_describe(const struct stepping *work, const struct mu_job_end *end)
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
node_fail_for_command(struct stepping *work, struct mu_update_node *node, uint64_t job)
{
    const struct mu_job_end *end = job_result_find(&work->state->jobs, job);

    node_fail(work, node,
              mu_text_make(work->arena, "the %scommand %s; see \"muster job output %" PRIu64 "\"",
                           job == node->job ? "" : "reboot ",
                           end ? job_result_describe(work, end) : "is not known to have succeeded",
                           job));
}

/* An offline node cannot confirm a cancellation, and might never return. */
static void
offline_node_command_await(struct stepping *work, struct mu_update_node *node)
{
    const struct mu_jobs *jobs = &work->state->jobs;
    const struct mu_state_node *machine = mu_state_find_node_by_name(work->state, node->name);

    if (machine->state == MU_NODE_STATE_DOWN && machine->was_fenced) {
        node_fail(work, node, "the node was fenced during the command, whose result is unknown");
        return;
    }
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        if (jobs->runs[i].job == node->job && jobs->runs[i].stop == MU_JOB_STOP_CANCEL) {
            node_fail(work, node,
                      "the command was cancelled while the node was offline, and its "
                      "result is unknown");
            return;
        }
    }
    node_wait_or_time_out(
        work, node,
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
        offline_node_command_await(work, node);
    } else if (job && job->running > 0) {
        node_wait_or_time_out(
            work, node,
            mu_text_make(work->arena,
                         "the command has not finished; to kill it, run \"muster job cancel "
                         "%" PRIu64 "\"",
                         node->job));
    } else if (job && job->counts.ok > 0) {
        node->phase = MU_UPDATE_NODE_UPDATED;
    } else {
        node_fail_for_command(work, node, node->job);
    }
}

static bool
has_rebooted(const struct mu_update_node *node, const struct mu_state_node *machine)
{
    return machine->state == MU_NODE_STATE_ACTIVE &&
           mu_job_hash_boot_id(machine->boot_id) != node->life;
}

/* The shutdown can kill the reboot command, so only an error of its own is a failure. */
static void
reboot_await(struct stepping *work, struct mu_update_node *node,
             const struct mu_state_node *machine)
{
    const struct mu_job_end *end = job_result_find(&work->state->jobs, node->reboot_job);

    if (has_rebooted(node, machine)) {
        node->phase = MU_UPDATE_NODE_PROBING;
    } else if (machine->state != MU_NODE_STATE_ACTIVE) {
        node_wait_or_time_out(work, node,
                              "the node has not rejoined the cluster; if it has booted, check that "
                              "Muster starts at boot");
    } else if (end && (end->how == MU_JOB_REFUSED || (end->how == MU_JOB_EXITED && end->rc != 0 &&
                                                      end->rc < MU_JOB_STATUS_SIGNAL))) {
        node_fail_for_command(work, node, node->reboot_job);
    } else if (work->next.state == MU_UPDATE_ABORTING) {
        node_wait_or_time_out(work, node,
                              "the node has not shut down; if it will not, repeat --abort");
    } else {
        node_wait_or_time_out(work, node, "the node has not shut down");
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
               is_node_undamaged(work, node)) {
        node->phase = MU_UPDATE_NODE_PENDING; /* Its old kernel might be the last that works. */
    } else if (node->phase == MU_UPDATE_NODE_DRAINING && work->next.state == MU_UPDATE_FAILED) {
        if (is_node_undamaged(work, node)) {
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

/* Returns why the node 'name' is not empty, or null. */
static const char *
remaining_work_describe(struct stepping *work, const char *name)
{
    const struct mu_snapshot *snapshot = work->input->snapshot;
    const struct mu_procedure_work *left;

    if (!work->running) {
        work->running =
            mu_procedure_list_node_workloads(work->arena, work->state, snapshot,
                                             mu_sched_plan(work->arena, snapshot, MU_SCHED_STATE));
    }
    left = &work->running[mu_status_find_node(snapshot->status, name)];
    if (mu_procedure_is_node_empty(left)) {
        return NULL;
    }
    return left->resource
               ? mu_text_make(work->arena, "resource \"%s\" is still active on node \"%s\"",
                              left->resource, name)
               : mu_text_make(work->arena,
                              "job tasks are running on node \"%s\"; see \"muster job list\"",
                              name);
}

/* Returns why nothing may be done to the node 'name' now, or null. */
static const char *
node_obstacle_find(struct stepping *work, const char *name)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(work->state, name);

    if (node->state != MU_NODE_STATE_ACTIVE) {
        return mu_text_make(work->arena, "node \"%s\" is not online", name);
    }
    if (mu_job_context_is_in_maintenance(work->state, node)) {
        return mu_text_make(work->arena, "node \"%s\" or the cluster is in maintenance", name);
    }
    return mu_update_is_node_drained(&work->next, name) ? remaining_work_describe(work, name)
                                                        : NULL;
}

/* Returns whether any of 'names' has an obstacle. Only such a node can time out, so that --skip
 * does not drop the rest of its batch. */
static bool
blocked_nodes_wait_or_time_out(struct stepping *work, const char *const *names, uint32_t count)
{
    bool is_blocked = false;

    for (uint32_t i = 0; i < count; i++) {
        const char *obstacle = node_obstacle_find(work, names[i]);

        if (obstacle) {
            node_wait_or_time_out(work, node_get(work, names[i]), obstacle);
            is_blocked = true;
        }
    }
    return is_blocked;
}

/* Returns whether an incident has stopped the batch before its command or its reboot. */
static bool
batch_incident_check(struct stepping *work, const struct mu_update_plan_input *list)
{
    const char *incident = mu_update_review_find_incident(work->arena, work->input);

    for (uint32_t i = 0; incident && i < list->nodes_count; i++) {
        struct mu_update_node *node = node_get(work, list->nodes[i]);

        if (node->phase == MU_UPDATE_NODE_DRAINING && is_node_undamaged(work, node)) {
            node->phase = MU_UPDATE_NODE_PENDING;
        } else {
            node_mark_failed(work, node, incident);
        }
    }
    if (incident && work->next.state != MU_UPDATE_FAILED) {
        mu_update_review_pause(&work->next, incident);
    }
    return incident != NULL;
}

/* Starts the command of the DRAINING nodes, or the reboot of the UPDATED ones. */
static void
batch_launch(struct stepping *work, enum mu_update_phase phase)
{
    const struct mu_update_plan_input list = nodes_in_phase_list(work, phase);
    const char *departure = mu_update_review_find_departure(work->arena, work->state);
    struct mu_update_plan_check check = {MU_UPDATE_PLAN_WAITING, BUSY};

    if (list.nodes_count > 0 && mu_update_review_find_fencing(work->arena, work->state) &&
        !mu_procedure_awaits_fencing(work->state) && batch_incident_check(work, &list)) {
        return;
    }
    if (list.nodes_count > 0 && work->input->is_idle) {
        check = mu_update_plan_check_drain(
            work->arena, &list, phase == MU_UPDATE_NODE_DRAINING ? &work->next.services : NULL);
    }
    /* A service that is down must not wait for an obstacle to pass. */
    if (check.state != MU_UPDATE_PLAN_FAILED &&
        blocked_nodes_wait_or_time_out(work, list.nodes, list.nodes_count)) {
        return;
    }
    if (phase == MU_UPDATE_NODE_DRAINING && list.nodes_count > 0 &&
        check.state != MU_UPDATE_PLAN_FAILED) {
        const char *hold = mu_update_review_find_hold(work->arena, work->input);

        if (hold) {
            work->next.waiting = hold;
            return;
        }
    }
    if (phase == MU_UPDATE_NODE_DRAINING && check.state == MU_UPDATE_PLAN_READY &&
        batch_incident_check(work, &list)) {
        return;
    }
    if (check.state == MU_UPDATE_PLAN_READY && departure) {
        check = (struct mu_update_plan_check){MU_UPDATE_PLAN_WAITING, departure};
    }
    for (uint32_t i = 0; i < work->next.nodes_count; i++) {
        struct mu_update_node *node = &work->next.nodes[i];
        const struct mu_state_node *machine;

        if (!is_in_phase(node, phase) || !check_result_apply(work, node, check)) {
            continue;
        }
        if (phase == MU_UPDATE_NODE_DRAINING && lacks_only_reboot(node)) {
            node->phase = MU_UPDATE_NODE_UPDATED;
            continue;
        }
        machine = mu_state_find_node_by_name(work->state, node->name);
        node->is_launched = true;
        node->node_id = machine->id;
        node->life = mu_job_hash_boot_id(machine->boot_id);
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

static bool
is_armed(const struct mu_state *state, const char *name)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(state, name);

    return node->is_remote ? node->remote.watchdog_ms > 0
                           : mu_fence_lease_status(node).state > MU_LEASE_UNARMED;
}

/* Beside a member of 0.3, 'was_armed' cannot be stored, so the nodes of the same kind stand in. */
static bool
has_armed_peer(const struct mu_state *state, const struct mu_leases *leases, const char *name)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(state, name);
    const struct mu_leases_node *lease =
        &leases->nodes[mu_status_find_node(leases->snapshot->status, name)];

    return (node->is_remote || (lease->is_covered && !lease->is_left_to_sbd)) &&
           MU_ANY(peer, state->nodes, state->nodes_count,
                  peer->state == MU_NODE_STATE_ACTIVE && peer->is_remote == node->is_remote &&
                      peer->remote.kind == node->remote.kind && is_armed(state, peer->name));
}

/* A new kernel can lack the watchdog's driver. Returns whether the node may go on. */
static bool
arming_await(struct stepping *work, struct mu_update_node *node)
{
    const bool is_known = work->next.baseline.since_ms != 0;
    const struct mu_leases *leases;

    if ((is_known && !node->was_armed) || is_armed(work->state, node->name)) {
        return true;
    }
    leases = mu_leases_make(work->arena, work->input->snapshot, work->input->facts.votes);
    if (!leases || (!is_known && !has_armed_peer(work->state, leases, node->name))) {
        return true;
    }
    node_wait_or_time_out(
        work, node,
        mu_text_make(work->arena,
                     "node \"%s\" is %s armed for self-fencing; for the cause, run "
                     "\"muster status\"",
                     node->name, is_known ? "no longer" : "not"));
    return false;
}

/* Moves the nodes in 'phase' that pass 'check' to the next phase, and returns them. One plan
 * answers for the whole batch, until a failure or a timeout must name its node. */
static struct mu_update_plan_input
phase_finish(struct stepping *work, enum mu_update_phase phase, mu_update_return_function *check)
{
    struct mu_update_plan_input list = nodes_in_phase_list(work, phase);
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

        if (is_in_phase(node, phase) &&
            check_result_apply(work, node,
                               is_late || all.state == MU_UPDATE_PLAN_FAILED
                                   ? check(work->arena, list.snapshot, &node->name, 1)
                                   : all) &&
            arming_await(work, node)) {
            node->phase++;
            passed[list.nodes_count++] = node->name;
        }
    }
    return list;
}

static void
failback_start(struct stepping *work, struct mu_update_plan_input list)
{
    struct mu_update_services *returns =
        mu_arena_new(work->arena, struct mu_update_services, list.nodes_count + 1);
    const char *obstacle;

    for (uint32_t i = 0; i < list.nodes_count; i++) {
        returns[i] = node_get(work, list.nodes[i])->returns;
    }
    obstacle = mu_update_failback_find_obstacle(work->arena, &list, returns);
    for (uint32_t i = 0; i < list.nodes_count; i++) {
        struct mu_update_node *node = node_get(work, list.nodes[i]);

        if (obstacle || node->returns.list.count == 0) {
            node->phase = MU_UPDATE_NODE_DONE;
            node->reason = node->returns.list.count > 0 ? obstacle : "";
            node->returns = (struct mu_update_services){0};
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

        node->reason = mu_update_failback_describe_remaining(&now, node->name, &node->returns);
        node->returns = (struct mu_update_services){0};
    }
}

/* The last phase comes first, because the snapshot does not show a node's new phase yet. */
static void
batch_return_to_service(struct stepping *work)
{
    failback_report(work, phase_finish(work, MU_UPDATE_NODE_FAILING_BACK, mu_update_return_check));
    failback_start(work, phase_finish(work, MU_UPDATE_NODE_CATCHING_UP, mu_update_return_check));
    (void)phase_finish(work, MU_UPDATE_NODE_PROBING, mu_update_return_check_probes);
}

/* A service that the command has broken can fail later, as when a drain moves it to an updated
 * node. Returns whether such a node has been found and failed. */
static bool
updated_nodes_recheck(struct stepping *work)
{
    const struct mu_snapshot *snapshot = work->input->snapshot;
    const char **names = mu_arena_new(work->arena, const char *, work->next.nodes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < work->next.nodes_count; i++) {
        const struct mu_update_node *node = &work->next.nodes[i];

        if (is_in_phase(node, MU_UPDATE_NODE_DONE) && is_online(work->state, node)) {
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
    const struct mu_update_plan_input list = nodes_in_phase_list(work, MU_UPDATE_NODE_PENDING);
    const struct mu_update_plan_step step = mu_update_plan_next_batch(work->arena, &list);
    const char *obstacle = work->input->is_idle ? step.obstacle : BUSY;
    const bool is_blocked = blocked_nodes_wait_or_time_out(work, step.nodes, step.nodes_count);
    uint32_t batch = 0;

    obstacle = obstacle ? obstacle : mu_update_review_find_departure(work->arena, work->state);
    next->baseline.has_waited |= (is_blocked || obstacle) && next->baseline.tolerance > 0;
    if (is_blocked ||
        (!obstacle && !mu_update_review_confirm_batch(work->arena, work->input, next))) {
        return;
    }
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        batch = next->nodes[i].batch > batch ? next->nodes[i].batch : batch;
    }
    for (uint32_t i = 0; i < step.nodes_count; i++) {
        struct mu_update_node *node = node_get(work, step.nodes[i]);

        if (obstacle) {
            node_wait_or_time_out(work, node, obstacle);
        } else {
            node->phase = MU_UPDATE_NODE_DRAINING;
            node->batch = batch + 1;
            node->returns = step.returns[i];
            node->was_armed |= next->baseline.since_ms != 0 && is_armed(work->state, node->name);
            next->baseline.is_met = false;
            next->services = step.services;
            work->is_disruptive = true;
        }
    }
}

/* ---- The update ----------------------------------------------------------------------- */

/* A forced start can lose the newest steps. Its generation is its time in seconds. Returns whether
 * the update has been stopped for that reason. */
static bool
stop_if_force_started(struct stepping *work)
{
    static const char cause[] = "the cluster was force-started, so the command might already have "
                                "run on a pending node; check those nodes";
    struct mu_update *next = &work->next;
    const int64_t forced_ms = (int64_t)mu_state_epoch_generation(work->state->epoch) * 1000;
    const enum mu_update_state before = next->state;

    if (forced_ms <= next->changed_ms || forced_ms < next->options.start_ms ||
        forced_ms > work->state->wall_ms || before > MU_UPDATE_PAUSED) {
        return false;
    }
    next->state = MU_UPDATE_PAUSED;
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        if (is_in_phase(&next->nodes[i], MU_UPDATE_NODE_DRAINING) ||
            is_in_phase(&next->nodes[i], MU_UPDATE_NODE_UPDATING)) {
            node_fail(work, &next->nodes[i], cause);
        }
    }
    next->waiting = next->state == MU_UPDATE_PAUSED ? cause : "";
    next->baseline.is_violated = next->baseline.since_ms != 0 && next->state != before;
    return next->state != before;
}

/* An update that was meant for the night must not start when the cluster returns at noon. */
static void
update_start(struct stepping *work)
{
    const struct mu_update_options *options = &work->next.options;

    if (options->start_ms > work->next.changed_ms &&
        work->state->wall_ms - options->start_ms > START_GRACE_MS) {
        work->next.state = MU_UPDATE_PAUSED;
        work->next.waiting = "the cluster was not running, or was busy, at the start time";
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

        if (is_in_phase(node, MU_UPDATE_NODE_REBOOTING) && is_online(work->state, node)) {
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
update_continue(struct stepping *work)
{
    const bool has_pending = nodes_in_phase_list(work, MU_UPDATE_NODE_PENDING).nodes_count > 0;

    if (!mu_update_review_before_batch(work->arena, work->input, &work->next, has_pending)) {
        return;
    }
    if (has_pending) {
        batch_start(work);
    } else {
        const char *incident = mu_update_review_find_incident(work->arena, work->input);

        work->next.state = MU_UPDATE_DONE;
        work->next.waiting = incident ? incident : ""; /* Nothing is left to pause. */
    }
}

/* A batch waits only for its own nodes. Between batches, any node of the update can matter. */
static bool
awaits_copy(const struct stepping *work)
{
    const struct mu_snapshot *snapshot = work->input->snapshot;
    const mu_replications list = mu_replication_list(work->arena, snapshot, NULL);
    const bool has_batch = mu_update_has_active_node(&work->next);

    return MU_ANY(
        node, work->next.nodes, work->next.nodes_count,
        (!has_batch ||
         (node->phase > MU_UPDATE_NODE_PENDING && node->phase < MU_UPDATE_NODE_DONE)) &&
            mu_replication_has_copy(&list, mu_status_find_node(snapshot->status, node->name)));
}

/* The copy of a replica must leave half of --wait-timeout to the waits that follow it. */
static void
timeout_renew_for_copy(struct stepping *work)
{
    struct mu_update *next = &work->next;
    const int64_t wall_ms = work->state->wall_ms;
    const int64_t oldest_ms = wall_ms - MU_REPLICATION_COPY_MS_MAX;

    if (next->state <= MU_UPDATE_PAUSED && !next->baseline.is_violated &&
        wall_ms - next->changed_ms >= next->options.wait_timeout_ms / 2 &&
        (next->started_ms > oldest_ms ||
         MU_ANY(node, next->nodes, next->nodes_count, node->since_ms > oldest_ms)) &&
        awaits_copy(work)) {
        next->changed_ms = wall_ms;
    }
}

static void
update_advance(struct stepping *work)
{
    struct mu_update *next = &work->next;
    const struct mu_update *old = &work->state->jobs.update;
    bool is_changed = false;

    next->waiting = next->baseline.is_violated ? next->waiting : "";
    timeout_renew_for_copy(work);
    for (uint32_t i = 0; i < next->nodes_count; i++) {
        struct mu_update_node *node = &next->nodes[i];

        if (!node->is_failed && node->phase < MU_UPDATE_NODE_DONE) {
            node_advance(work, node);
            is_changed |= node->is_failed || node->phase != old->nodes[i].phase;
        }
    }
    /* The snapshot does not show such a change yet. A batch reboots together. */
    if (is_changed || nodes_in_phase_list(work, MU_UPDATE_NODE_UPDATING).nodes_count > 0) {
        return;
    }
    if (next->state <= MU_UPDATE_PAUSED && updated_nodes_recheck(work)) {
        return;
    }
    if (next->state == MU_UPDATE_ABORTING) {
        update_abort(work);
    } else if (mu_update_has_active_node(next)) {
        batch_return_to_service(work);
        batch_launch(work, MU_UPDATE_NODE_UPDATED);
        if (next->state != MU_UPDATE_FAILED) {
            batch_launch(work, MU_UPDATE_NODE_DRAINING);
        }
    } else {
        update_continue(work);
    }
}

bool
mu_update_step_is_due(const struct mu_state *state)
{
    const struct mu_update *update = &state->jobs.update;

    if (!mu_update_is_unfinished(update) || !state->is_quorate || !state->is_complete ||
        mu_job_context_has_entry(state, MU_JOB_ENTRY_UPDATE, 0)) {
        return false;
    }
    if (update->state == MU_UPDATE_RUNNING) {
        return update->started_ms != 0 || state->wall_ms >= update->options.start_ms;
    }
    return update->state == MU_UPDATE_ABORTING || mu_update_has_active_node(update);
}

const char *
mu_update_step_describe_wait(const struct mu_state *state, struct mu_arena *arena)
{
    const struct mu_update *update = &state->jobs.update;
    const char *cause =
        mu_update_is_unfinished(update) ? mu_job_context_explain_read_only(state, arena) : NULL;

    if (!cause && update->state == MU_UPDATE_RUNNING &&
        state->wall_ms >= update->options.start_ms) {
        cause = mu_procedure_find_conflict(&state->jobs, &SELF, state->wall_ms, arena);
    }
    return cause ? cause : update->waiting;
}

struct mu_procedure_step
mu_update_step_compute(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    struct stepping work = {arena, input, state, state->jobs.update, false, NULL};
    struct mu_update *next = &work.next;
    const struct mu_span before = mu_body_encode(arena, mu_update_visit, next);
    const char *conflict = mu_procedure_find_conflict(&state->jobs, &SELF, state->wall_ms, arena);
    struct mu_span after;

    next->nodes = mu_arena_copy(arena, next->nodes, next->nodes_count * sizeof(*next->nodes));
    if (conflict && next->state != MU_UPDATE_ABORTING) {
        next->waiting = conflict;
    } else if (!stop_if_force_started(&work)) {
        (next->started_ms == 0 ? update_start : update_advance)(&work);
    }
    after = mu_body_encode(arena, mu_update_visit, next);
    if (after.size == before.size && memcmp(after.data, before.data, after.size) == 0) {
        return (struct mu_procedure_step){0};
    }
    return (struct mu_procedure_step){
        .entry = {.type = MU_JOB_ENTRY_UPDATE, .action = MU_UPDATE_STEP, .update = after},
        .is_disruptive = work.is_disruptive};
}
