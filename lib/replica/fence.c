/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/fence.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/lookup.h"
#include "model/params.h"
#include "replica/apply_link.h"
#include "replica/evidence.h"
#include "replica/failure_record.h"
#include "replica/fence_private.h"
#include "replica/fence_race.h"
#include "replica/fence_request.h"
#include "replica/former_agent.h"
#include "replica/old_reason.h"
#include "replica/remotes.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/unproven.h"

/* A fencing that fails begins again after a pause that grows to this. */
static const int64_t PAUSE_MS_MAX = 30000;
static const int64_t RESULT_SLACK_MS = 5000;
/* The time of the state advances once a second. */
static const int64_t CLOCK_LAG_MS = 1000;
/* To end an agent does not take back what it has told its device. */
static const int64_t LATE_MS = 10000;
/* An agent that a lease has overtaken occupies its device for at most so long. */
static const int64_t OVERTAKEN_MS = 60000;
enum { TRIES_DEFAULT = 2 };

struct step {
    uint32_t device; /* Index into config->resources; the lease step may have none. */
    uint32_t level;  /* Devices of one level must all succeed. */
    const char *action;
    bool may_fail;   /* Switching on again after all were off. */
    bool is_lease;
};

struct steps {
    struct step *items;
    uint32_t count;
    bool has_topology;
};

static void fence_end(struct mu_apply *apply, struct mu_state_fence *fence, bool is_done,
                      const char *how);

/* Returns whether 'fence' was started for a node that runs nothing. No recovery waits for it, and
 * the end of a lease would not show that the machine was reset. */
static bool
is_for_offline_node(const struct mu_state *state, const struct mu_state_fence *fence)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);

    return fence->op_id != 0 && (!target || target->state == MU_NODE_STATE_DOWN) &&
           strcmp(fence->action, "on") != 0 && mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST;
}

static bool
is_requested_unfencing(const struct mu_state_fence *fence)
{
    return fence && fence->client && strcmp(fence->action, "on") == 0;
}

/* Without quorum nobody is shot: the others may have it. Only the policies
 * that say so are exceptions: to go on as if, or to end this partition. */
static bool
may_shoot(const struct mu_state *state, const struct mu_state_fence *fence)
{
    enum mu_quorum_policy policy = state->config
                                       ? state->config->options.quorum_policy
                                       : MU_QUORUM_STOP;

    return state->is_quorate || policy == MU_QUORUM_IGNORE ||
           (policy == MU_QUORUM_FENCE &&
            mu_state_find_member(state, fence->target_id));
}

/* What this partition has asked for waits for quorum, or for the news that
 * the others have done it. */
static void
attempt_hold(struct mu_apply *apply, struct mu_state_fence *fence)
{
    const struct mu_trace about = {
        .node = mu_apply_node_name(apply, fence->target_id)};

    if (fence->state == MU_FENCE_RUNNING) {
        mu_apply_add(apply, MU_OUTCOME_CANCEL)->op_id = fence->op_id;
    }
    if (fence->due_ms != INT64_MAX) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_FENCE, &about,
                       "fencing (%s) of node \"%s\" is waiting for quorum",
                       fence->action, about.node);
    }
    fence->attempt++;
    if (mu_state_level(apply->state) >= MU_FEATURE_RULES_0_3) {
        fence->lease_attempt++; /* A proof that is on its way is void. */
    }
    fence->state = MU_FENCE_PAUSING;
    fence->executor_id = 0;
    fence->due_ms = INT64_MAX;
    mu_reason_set_failure(apply->state, fence,
                          (struct mu_failure_reason){.code = MU_FAILURE_NO_QUORUM});
}

/* Ends a round, for the reason that the caller has recorded. */
static void
attempt_pause(struct mu_apply *apply, struct mu_state_fence *fence)
{
    int64_t pause_ms = 1000;
    const struct mu_trace about = {
        .node = mu_apply_node_name(apply, fence->target_id),
        .kind = MU_LOG_FENCING_FAILED};

    if (is_requested_unfencing(fence)) {
        fence_end(apply, fence, false, fence->reason);
        return;
    }
    if (is_for_offline_node(apply->state, fence) && fence->action_index == MU_PLAN_NONE) {
        fence_end(apply, fence, false, fence->reason);
        fence->due_ms = apply->state->time_ms + LATE_MS;
        return;
    }
    for (uint32_t i = 0; i < fence->rounds && pause_ms < PAUSE_MS_MAX; i++) {
        pause_ms *= 2;
    }
    pause_ms = pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX;
    fence->rounds++;
    if (apply->state->config &&
        fence->rounds >= apply->state->config->options.fencing_attempts_max &&
        pause_ms < apply->state->config->options.recheck_interval_ms) {
        pause_ms = apply->state->config->options.recheck_interval_ms;
    }
    fence->state = MU_FENCE_PAUSING;
    fence->executor_id = 0;
    fence->step = 0;
    fence->tries = 0;
    fence->due_ms = apply->state->time_ms + pause_ms;
    mu_apply_trace(apply, MU_TRACE_ERROR, MU_TOPIC_FENCE, &about,
                   "cannot fence node \"%s\": %s; retrying within %lld s",
                   about.node, fence->reason, (long long)(pause_ms / 1000));
}

static struct mu_params_context
device_of(const struct mu_state *state, uint32_t index)
{
    return (struct mu_params_context){.config = state->config,
                                      .resource = index,
                                      .ignores_plugins =
                                          mu_state_level(state) < MU_FEATURE_FENCE_PLUGINS,
                                      .now_ms = state->wall_ms};
}

/* A node without a way to the device would only lose time. */
static bool
is_banned(const struct mu_state *state, uint32_t index, uint32_t node_id,
          struct mu_arena *arena)
{
    struct mu_params_context device = device_of(state, index);

    device.node = mu_state_node_status(state, node_id, arena);
    return mu_device_is_banned(&device);
}

static bool
node_has_device(const struct mu_state *state, uint32_t node_id,
                const char *device)
{
    const struct mu_state_history *row = mu_evidence_find_last_op(state, node_id, device);

    return row && row->rc == 0 && strcmp(row->op.name, "stop") != 0;
}

/* The target is unclean from its first try on, and can still try again. */
static bool
may_execute(const struct mu_state *state, const struct mu_state_fence *fence,
            const struct mu_state_node *node)
{
    if (!mu_state_is_voter(node)) {
        return false;
    }
    return node->state == MU_NODE_STATE_ACTIVE ||
           node->state == MU_NODE_STATE_LEAVING ||
           (node->id == fence->target_id && mu_state_find_member(state, node->id));
}

static bool
is_sbd(const struct mu_state *state, const struct step *step)
{
    return step->is_lease && step->device != MU_CONFIG_NONE &&
           mu_lease_classify_agent(state->config->resources[step->device].type) == MU_LEASE_AGENT_SBD;
}

/* An SBD device runs its agent on an executor that has a real sbd. */
static bool
may_run_agent(const struct mu_state *state, const struct step *step)
{
    return !step->is_lease || is_sbd(state, step);
}

/* Returns how often a device is tried in a round. */
static uint32_t
tries_max(const struct mu_state *state, const struct step *step,
          struct mu_arena *arena)
{
    const struct mu_params_context device = device_of(state, step->device);
    const char *text = step->device == MU_CONFIG_NONE
                           ? NULL
                           : mu_device_param(&device, mu_text_make(arena, "pcmk_%s_retries",
                                                                   step->action));
    int64_t tries = mu_value_number(text, TRIES_DEFAULT);

    return tries < 1 ? 1 : tries > UINT32_MAX ? UINT32_MAX : (uint32_t)tries;
}

static bool
is_remote(const struct mu_state *state, const struct mu_state_fence *fence)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);

    return target && target->is_remote;
}

/* A request can also be for a node that is off, and for a power switch. */
static bool
prefers_target(const struct mu_state *state, const struct mu_state_fence *fence, uint32_t index)
{
    const struct mu_params_context device = device_of(state, index);

    return strcmp(fence->action, "on") == 0 && !is_remote(state, fence) &&
           (!fence->client ||
            (mu_state_find_member(state, fence->target_id) && mu_device_unfences(&device)));
}

/* An active member that is not the target: first those that monitor the
 * device, each try on another one, and each round goes on where the last one
 * ended: only one of many may have a way to the device. The target itself only
 * when there is nobody else. 0 when there is none at all. To be let in is for
 * the target itself, if it may run the agent: only it knows its keys. */
static uint32_t
executor_choose(const struct mu_state *state,
                const struct mu_state_fence *fence, const struct step *step,
                struct mu_arena *arena)
{
    uint32_t candidates[MU_MEMBERS_COUNT_MAX];
    uint32_t device = step->device;
    uint64_t before; /* Tries in earlier rounds. */
    uint32_t count = 0;
    const char *id;
    uint32_t self = 0;

    if (!may_run_agent(state, step)) {
        return mu_fence_lease_choose_executor(state, fence, device, arena);
    }
    id = state->config->resources[device].id;
    for (uint32_t i = 0; prefers_target(state, fence, device); i++) {
        if (i == state->members_count) {
            return 0;
        }
        if (state->members[i].node_id == fence->target_id) {
            if (is_banned(state, device, fence->target_id, arena)) {
                break;
            }
            return fence->target_id;
        }
    }
    for (unsigned round = 0; round < 2; round++) {
        for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
             node = mu_remotes_next_voter(state, node)) {
            if (!may_execute(state, fence, node) ||
                node_has_device(state, node->id, id) != (round == 0) ||
                is_banned(state, device, node->id, arena)) {
                continue;
            }
            if (node->id == fence->target_id) {
                self = node->id;
            } else {
                candidates[count++] = node->id;
            }
        }
    }
    if (count == 0) {
        return self;
    }
    before = (uint64_t)fence->rounds * tries_max(state, step, arena);
    return candidates[(before + fence->tries) % count];
}

bool
mu_fence_has_unfencing_device(const struct mu_state *state)
{
    for (uint32_t k = 0; state->config && k < state->config->devices_count; k++) {
        const uint32_t i = state->config->devices[k];
        const struct mu_params_context device = device_of(state, i);

        if (mu_device_is_enabled(state->config, i) && mu_device_unfences(&device)) {
            return true;
        }
    }
    return false;
}

/* Every device that cuts the target off has to let it in: all are one level. */
static void
unfence_steps_make(const struct mu_state *state,
                   const struct mu_state_node *target, struct mu_arena *arena,
                   struct steps *steps)
{
    for (uint32_t k = 0; k < state->config->devices_count; k++) {
        const uint32_t i = state->config->devices[k];
        const struct mu_params_context device = device_of(state, i);

        if (mu_device_is_enabled(state->config, i) &&
            mu_device_unfences(&device) &&
            mu_device_knows(arena, &device, target->name, NULL)) {
            steps->items[steps->count++] = (struct step){i, 1, "on", false, false};
        }
    }
}

/* Returns the levels that are for the target, in the order in which they are
 * tried. */
static uint32_t
levels_find(const struct mu_state *state, const struct mu_state_node *target,
            struct mu_arena *arena, const struct mu_config_level **levels)
{
    const struct mu_config *config = state->config;
    struct mu_params_context context = device_of(state, MU_CONFIG_NONE);
    const struct mu_config_level *first;
    uint32_t count = 0;

    context.node = mu_state_node_status(state, target->id, arena);
    first = mu_device_topology_find(&context);
    for (uint32_t number = 1; number <= MU_FENCING_LEVEL_MAX; number++) {
        for (uint32_t i = 0; i < config->levels_count; i++) {
            const struct mu_config_level *level = &config->levels[i];

            if (level->level == number && first && mu_device_level_belongs(level, first)) {
                levels[count++] = level;
            }
        }
    }
    return count;
}

/* Returns whether a device is configured to power off instead of rebooting. */
static bool
stays_off(const struct mu_state *state, uint32_t index)
{
    const struct mu_params_context device = device_of(state, index);
    const char *action = mu_device_param(&device, "pcmk_reboot_action");

    action = action && *action ? action : mu_device_param(&device, "action");
    return action && mu_text_casecmp(action, "off") == 0 &&
           mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST;
}

/* Several devices switch a machine with several supplies: a reboot is all of
 * them off, and only then on. */
static void
level_add(const struct mu_state *state, const struct mu_config_level *level,
          const char *action, uint32_t lease_device, struct steps *steps)
{
    const struct mu_config *config = state->config;
    bool is_split = level->devices_count > 1 && strcmp(action, "reboot") == 0;
    unsigned rounds = is_split ? 2 : 1;

    for (unsigned round = 0; round < rounds; round++) {
        for (uint32_t i = 0; i < level->devices_count; i++) {
            const char *step_action = action;
            uint32_t device = mu_config_find_resource(config, level->devices[i]);
            bool is_lease = mu_state_level(state) >= MU_FEATURE_RULES_0_3 &&
                            mu_lease_is_device_name(config, level->devices[i]);

            if (is_lease && (device == MU_CONFIG_NONE || !mu_lease_is_device(config, device))) {
                device = lease_device;
            }
            if (is_split && !is_lease) {
                step_action = round == 0 ? "off" : "on";
            }
            if (round == 0 || (!is_lease && !stays_off(state, device))) {
                steps->items[steps->count++] =
                    (struct step){device, level->level, step_action, round == 1, is_lease};
            }
        }
    }
}

/* A level that names the lease is of no use while self-fencing is off. */
static bool
level_works(const struct mu_state *state, const struct mu_config_level *level,
            const char *target, struct mu_arena *arena)
{
    const struct mu_params_context context = device_of(state, MU_CONFIG_NONE);

    return mu_state_level(state) >= MU_FEATURE_RULES_0_3
               ? mu_lease_level_works(arena, &context, level, target)
               : mu_device_level_works(arena, &context, level, target);
}

static struct steps
without_lease(struct steps steps)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < steps.count; i++) {
        if (!steps.items[i].is_lease) {
            steps.items[count++] = steps.items[i];
        }
    }
    steps.count = count;
    return steps;
}

/* The whole list for a fencing, in the order in which it is gone through. */
static struct steps
steps_make(const struct mu_state *state, const struct mu_state_fence *fence,
           struct mu_arena *arena)
{
    const struct mu_config *config = state->config;
    const struct mu_params_context context = device_of(state, MU_CONFIG_NONE);
    const struct mu_state_node *target =
        mu_state_find_node(state, fence->target_id);
    struct steps steps = {NULL, 0, false};
    uint32_t lease_device = MU_CONFIG_NONE;
    bool has_lease;
    const struct mu_config_level **levels;
    uint32_t levels_count;
    uint32_t most = 0;

    if (!config || !target) {
        return steps;
    }
    for (uint32_t i = 0; i < config->levels_count; i++) {
        most += 2 * config->levels[i].devices_count;
    }
    steps.items = mu_arena_new(arena, struct step, most + config->devices_count + 1);
    if (strcmp(fence->action, "on") == 0) {
        unfence_steps_make(state, target, arena, &steps);
        if (steps.count > 0 || !fence->client) {
            return steps;
        }
    }
    levels = mu_arena_new(arena, const struct mu_config_level *,
                          config->levels_count + 1);
    levels_count = levels_find(state, target, arena, levels);
    steps.has_topology = levels_count > 0;
    has_lease = mu_state_level(state) >= MU_FEATURE_RULES_0_3 &&
                mu_lease_allows_target(arena, &context, target->name, &lease_device);
    for (uint32_t i = 0; i < levels_count; i++) {
        if (level_works(state, levels[i], target->name, arena)) {
            level_add(state, levels[i], fence->action, lease_device, &steps);
        }
    }
    for (uint32_t at = 0; levels_count == 0 && at < config->devices_count; at++) {
        const uint32_t i = config->devices[at];
        const struct mu_params_context device = device_of(state, i);

        if (mu_device_is_enabled(config, i) && !(has_lease && mu_lease_is_device(config, i)) &&
            mu_device_knows(arena, &device, target->name, NULL)) {
            steps.items[steps.count] =
                (struct step){i, steps.count, fence->action, false, false};
            steps.count++;
        }
    }
    if (levels_count == 0 && has_lease) {
        steps.items[steps.count] =
            (struct step){lease_device, steps.count, fence->action, false, true};
        steps.count++;
    }
    return is_for_offline_node(state, fence) || is_requested_unfencing(fence)
               ? without_lease(steps)
               : steps;
}

/* Skips the rest of a level. Returns whether there is another one. */
static bool
level_skip(struct mu_state_fence *fence, const struct steps *steps)
{
    uint32_t level = steps->items[fence->step].level;

    while (fence->step < steps->count &&
           steps->items[fence->step].level == level) {
        fence->step++;
    }
    fence->tries = 0;
    return fence->step < steps->count;
}

bool
mu_fence_is_overtaken(const struct mu_state_fence *fence)
{
    return fence->is_by_lease && fence->lease_due_ms != 0;
}

static void
overtaken_cancel(struct mu_apply *apply, struct mu_state_fence *fence)
{
    mu_apply_add(apply, MU_OUTCOME_CANCEL)->op_id = fence->op_id;
    fence->lease_due_ms = 0;
    fence->due_ms = apply->state->time_ms + LATE_MS;
}

/* Returns how long such agents may still run on a node. Their devices are not recorded. */
static int64_t
overtaken_busy_ms(const struct mu_state *state, uint32_t node_id)
{
    int64_t busy_ms = 0;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];

        if (mu_fence_is_overtaken(fence) && fence->executor_id == node_id &&
            fence->lease_due_ms - state->time_ms > busy_ms) {
            busy_ms = fence->lease_due_ms - state->time_ms;
        }
    }
    return busy_ms;
}

void
mu_fence_free_devices(struct mu_apply *apply, uint32_t node_id)
{
    for (uint32_t i = 0; i < apply->state->fences_count; i++) {
        struct mu_state_fence *fence = &apply->state->fences[i];

        if (mu_fence_is_overtaken(fence) && fence->executor_id == node_id) {
            overtaken_cancel(apply, fence);
        }
    }
}

/* Returns how long the device may be busy on the executor before it gets to
 * this fencing: it switches as many nodes at once as it was told to. */
static int64_t
attempt_wait_ms(const struct mu_state *state,
                const struct mu_state_fence *fence, uint32_t index)
{
    uint32_t limit = index == MU_CONFIG_NONE ? UINT32_MAX : mu_fence_limit(state, index);
    uint32_t others = 0;
    int64_t busy_ms = 0;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *other = &state->fences[i];
        int64_t left_ms = other->due_ms - state->time_ms;

        if (other != fence && other->state == MU_FENCE_RUNNING &&
            other->executor_id == fence->executor_id &&
            strcmp(other->device, fence->device) == 0) {
            others++;
            busy_ms = left_ms > busy_ms ? left_ms : busy_ms;
        }
    }
    return (others >= limit ? busy_ms : 0) + overtaken_busy_ms(state, fence->executor_id);
}

static int64_t
attempt_deadline_ms(const struct mu_state *state, const struct mu_state_fence *fence,
                    const struct mu_fence_attempt *attempt)
{
    return state->time_ms + attempt_wait_ms(state, fence, attempt->device) + attempt->delay_ms +
           attempt->answer_ms + RESULT_SLACK_MS;
}

void
mu_fence_extend(struct mu_apply *apply, uint64_t op_id)
{
    struct mu_state_fence *fence = mu_state_get_fence(apply->state, op_id);
    struct mu_fence_attempt attempt;

    if (fence && fence->state == MU_FENCE_RUNNING && fence->executor_id == apply->sender_id &&
        mu_state_level(apply->state) >= MU_FEATURE_DEFERRED_FENCING &&
        mu_fence_describe(apply->state, fence, apply->scratch, &attempt)) {
        fence->due_ms = attempt_deadline_ms(apply->state, fence, &attempt);
    }
}

/* A look at the device that is under way there waits until it is free again: it is
 * not late because of that. */
static void
flights_delay(struct mu_state *state, const struct mu_state_fence *fence)
{
    int64_t busy_ms = mu_fence_busy_ms(state, fence->executor_id, fence->device);

    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        struct mu_pending_op *flight = &state->pending_ops[i];

        if (flight->node_id == fence->executor_id &&
            strcmp(flight->op.resource, fence->device) == 0) {
            flight->deadline_ms += busy_ms;
        }
    }
}

/* Records why 'step' cannot be tried. The failure of a device before a lease step is kept,
 * because it is at least as likely to lead to the remedy. */
static void
obstacle_record(struct mu_state *state, struct mu_state_fence *fence, const struct steps *steps,
                const struct step *step)
{
    struct mu_failure_reason reason = {.code = MU_FAILURE_NO_EXECUTOR};

    if (may_run_agent(state, step)) {
        mu_reason_set_failure(state, fence, reason);
        return;
    }
    if (!mu_fence_lease_find_obstacle(state, fence->target_id, &reason)) {
        reason.code = MU_FAILURE_NO_LEASE_EXECUTOR;
    }
    if (steps->count <= 1) {
        mu_reason_set_failure(state, fence, (struct mu_failure_reason){0});
    }
    mu_reason_set_obstacle(state, fence, reason);
}

static void
attempt_begin(struct mu_apply *apply, struct mu_state_fence *fence)
{
    struct mu_state *state = apply->state;
    struct mu_fence_attempt attempt;
    struct step step;
    struct mu_failure_reason obstacle;
    const struct mu_trace about = {
        .node = mu_apply_node_name(apply, fence->target_id)};

    /* A reboot that has begun is left to finish: its "on" could arrive after the "off". */
    if (fence->step == 0 && strcmp(fence->action, "reboot") == 0 &&
        mu_fence_request_wants_power_off(state, mu_state_find_node(state, fence->target_id))) {
        fence->action = "off";
    }
    fence->attempt++;
    if (!may_shoot(state, fence)) {
        attempt_hold(apply, fence);
        return;
    }
    if (!mu_fence_describe(state, fence, apply->scratch, &attempt)) {
        mu_reason_set_failure(state, fence,
                              (struct mu_failure_reason){.code = MU_FAILURE_NO_DEVICE});
        attempt_pause(apply, fence);
        return;
    }
    step = (struct step){
        .device = attempt.device, .action = attempt.action, .is_lease = attempt.is_lease};
    fence->executor_id = executor_choose(state, fence, &step, apply->scratch);
    fence->device = mu_state_text(state, attempt.device == MU_CONFIG_NONE
                                             ? MU_LEASE_DEVICE
                                             : state->config->resources[attempt.device].id);
    if (fence->executor_id == 0 ||
        (!may_run_agent(state, &step) &&
         mu_fence_lease_find_obstacle(state, fence->target_id, &obstacle))) {
        const struct steps steps = steps_make(state, fence, apply->scratch);

        if (level_skip(fence, &steps)) {
            attempt_begin(apply, fence); /* As deep as there are levels. */
            return;
        }
        obstacle_record(state, fence, &steps, &step);
        attempt_pause(apply, fence);
        return;
    }
    fence->state = MU_FENCE_RUNNING;
    fence->due_ms = attempt_deadline_ms(state, fence, &attempt);
    flights_delay(state, fence);
    if (may_run_agent(state, &step)) {
        struct mu_outcome *outcome = mu_apply_add(apply, MU_OUTCOME_FENCE);

        outcome->op_id = fence->op_id;
        outcome->node_id = fence->executor_id;
    }
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_FENCE, &about,
                   "fencing (%s) of node \"%s\" started with device \"%s\" on "
                   "node \"%s\", attempt %u",
                   attempt.action, about.node, fence->device,
                   mu_apply_node_name(apply, fence->executor_id),
                   fence->attempt);
}

static int64_t
action_delay_ms(const struct mu_state *state, uint32_t node_id, const struct mu_state_action *action,
                bool is_planned)
{
    const struct mu_state_node *target = mu_state_find_node(state, node_id);
    const int64_t vote_ms =
        target ? mu_fence_race_vote_delay_ms(state, target, state->wall_ms - target->since_ms) : 0;
    int64_t ms = action->fence_delay_ms;

    if (action->task == MU_TASK_FENCE_ON) {
        return ms;
    }
    if (is_planned) {
        ms = mu_fence_race_priority_delay_ms(state, target, ms);
    }
    if (ms >= 0 && ms < vote_ms) {
        ms = vote_ms;
    }
    return ms < LATE_MS && mu_fence_request_has_late_unfencing(state, node_id, LATE_MS) ? LATE_MS : ms;
}

uint64_t
mu_fence_begin(struct mu_apply *apply, uint32_t target_id,
               const struct mu_state_action *action, uint32_t action_index)
{
    struct mu_state *state = apply->state;
    struct mu_state_node *target = mu_state_get_node(state, target_id);
    struct mu_state_fence *fence =
        action->task == MU_TASK_FENCE_ON
            ? mu_state_find_unfence(state, target_id)
            : mu_state_find_fence(state, target_id);
    const struct mu_trace about = {.node = mu_apply_node_name(apply, target_id),
                                   .kind = action->task == MU_TASK_FENCE_ON
                                               ? MU_LOG_PLAIN
                                               : MU_LOG_FENCING_REQUESTED};

    /* A plan cannot adopt a requested unfencing, which might use a power switch. */
    if (fence && !is_requested_unfencing(fence)) {
        fence->action_index = action_index;
        return fence->op_id;
    }
    fence = mu_state_find_unfence(state, target_id);
    if (is_requested_unfencing(fence)) {
        fence_end(apply, fence, false, "another operation replaces it");
    }
    fence = mu_state_add_fence(state, state->next_op_id++);
    if (action_index == MU_PLAN_NONE && *mu_state_get_meta(action, MU_FENCE_CLIENT)) {
        fence->client = mu_state_text(state, mu_state_get_meta(action, MU_FENCE_CLIENT));
        fence->origin_id = apply->sender_id;
        fence->timeout_ms = action->timeout_ms;
    }
    fence->target_id = target_id;
    fence->action_index = action_index;
    fence->asked_wall_ms = state->wall_ms;
    fence->delay_ms = action_delay_ms(state, target_id, action, action_index != MU_PLAN_NONE);
    fence->action = action->task == MU_TASK_FENCE_OFF  ? "off"
                    : action->task == MU_TASK_FENCE_ON ? "on"
                                                       : "reboot";
    if (action->task == MU_TASK_FENCE_REBOOT && mu_fence_request_is_off_recent(state, target)) {
        fence->action = "off";
    }
    fence->target_incarnation = target ? target->incarnation : 0;
    fence->was_member = mu_state_level(state) >= MU_FEATURE_SLOW_DEVICE &&
                        mu_state_find_member(state, target_id);
    if (mu_state_level(state) >= MU_FEATURE_RULES_0_3) {
        fence->cause = mu_state_text(state, mu_state_get_meta(action, MU_FENCE_CAUSE));
    }
    fence->cause_resource =
        mu_state_level(state) >= MU_FEATURE_REASON_CODES
            ? mu_state_text(state, mu_state_get_meta(action, MU_FENCE_CAUSE_RESOURCE))
            : mu_old_reason_find_resource(state->arena, fence->cause);
    mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_FENCE, &about,
                   "fencing (%s) of node \"%s\" requested%s%s", fence->action,
                   about.node, *fence->cause ? ": " : "",
                   mu_old_reason_reword_prefix(apply->scratch, fence->cause));
    attempt_begin(apply, fence);
    if (target && target->is_remote && strcmp(fence->action, "on") != 0) {
        target->remote.is_condemned =
            target->executor_id != 0 || mu_state_get_attribute(target, "terminate");
        mu_apply_link_disconnect(apply, target);
    }
    /* Whoever is about to be fenced takes no more part. */
    if (target && target->state != MU_NODE_STATE_UNCLEAN &&
        target->state != MU_NODE_STATE_DOWN &&
        strcmp(fence->action, "on") != 0) {
        mu_apply_node_lost(apply, target);
        target->state = MU_NODE_STATE_UNCLEAN;
        target->since_ms = state->wall_ms;
    }
    return fence->op_id;
}

/* The state's own clock may be a second behind: who asks whether a node was
 * fenced since it failed would have it fenced again. */
static void
end_date(struct mu_apply *apply, const struct mu_body_result *body)
{
    struct mu_state_fence *fence =
        mu_state_get_fence(apply->state, body->op_id);

    if (fence && fence->state == MU_FENCE_DONE) {
        fence->ended_wall_ms = mu_apply_bound_wall_ms(apply, body->result.wall_ms);
    }
}

static void
time_measure(struct mu_apply *apply, const struct mu_state_fence *fence,
             int64_t exec_ms)
{
    if (exec_ms >= 0) {
        mu_state_measure(
            apply->state,
            &(struct mu_state_duration){
                .name = mu_apply_node_name(apply, fence->target_id),
                .task = strcmp(fence->action, "off") == 0 ? MU_TASK_FENCE_OFF
                        : strcmp(fence->action, "on") == 0
                            ? MU_TASK_FENCE_ON
                            : MU_TASK_FENCE_REBOOT,
                .newest_ms = exec_ms});
    }
}

static void
target_set_down(struct mu_apply *apply, struct mu_state_node *target)
{
    struct mu_state *state = apply->state;

    mu_apply_node_forget(apply, target);
    if (mu_state_get_member(state, target->id)) {
        (void)mu_state_end_locks(state, target->id, NULL);
    }
    mu_failure_record_reset_attributes(apply, target);
    target->state = MU_NODE_STATE_DOWN;
    target->since_ms = state->wall_ms;
    target->was_fenced = target->is_newly_down = true;
    target->has_run = false;
    mu_former_agent_on_fenced(state, target->id);
    mu_apply_completeness(apply);
}

static void
fence_end(struct mu_apply *apply, struct mu_state_fence *fence, bool is_done,
          const char *how)
{
    struct mu_state *state = apply->state;
    struct mu_state_node *target = mu_state_get_node(state, fence->target_id);
    bool is_fenced = is_done && strcmp(fence->action, "on") != 0;
    const struct mu_trace about = {
        .node = mu_apply_node_name(apply, fence->target_id),
        .kind = is_fenced ? MU_LOG_FENCING_SUCCEEDED : MU_LOG_PLAIN};
    uint32_t action_index;

    if (!fence->is_by_lease) {
        mu_apply_add(apply, MU_OUTCOME_CANCEL)->op_id = fence->op_id;
    }
    fence->lease_due_ms = 0;
    fence->state = is_done ? MU_FENCE_DONE : MU_FENCE_CANCELLED;
    fence->ended_wall_ms = state->wall_ms;
    fence->due_ms = 0;
    action_index = fence->action_index;
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_FENCE, &about,
                   "fencing (%s) of node \"%s\" %s: %s", fence->action,
                   about.node, is_done ? "succeeded" : "was cancelled", how);
    /* After a request, which might have used a power switch, the scheduler still unfences. */
    if (is_done && target && !is_fenced && !fence->client) {
        /* Goes with the node's other attributes when it boots again. */
        (void)mu_state_set_attribute(
            state, target, "#node-unfenced",
            mu_text_make(apply->scratch, "%" PRId64, state->wall_ms / 1000));
    } else if (is_fenced && target) {
        /* A node that was shutting down outlives its lease, and so might a blocked resource. */
        if (!fence->is_by_lease) {
            (void)mu_unproven_unblock(state, target->id, "");
        }
        /* The plan expects this: it goes on, it is not made anew. */
        target_set_down(apply, target);
    } else if (target && is_for_offline_node(state, fence)) {
        (void)mu_state_set_attribute(state, target, "terminate", NULL);
        (void)mu_state_set_attribute(state, target, MU_DEVICE_REQUESTED_ACTION, NULL);
    }
    if (action_index == MU_PLAN_NONE) {
        mu_apply_touch(apply);
        return;
    }
    mu_runner_end(apply, action_index, is_done);
    if (!is_done) {
        mu_apply_touch(apply);
    }
}

/* The node is fenced, so its resources can be recovered. If a user wants it off and no device has
 * confirmed that, another fencing follows. */
static void
fence_succeed(struct mu_apply *apply, struct mu_state_fence *fence, const char *how)
{
    uint32_t target_id = fence->target_id;
    bool is_off_due =
        mu_fence_request_wants_power_off(apply->state, mu_state_find_node(apply->state, target_id)) &&
        (fence->is_by_lease || strcmp(fence->action, "reboot") == 0);

    fence_end(apply, fence, true, how);
    if (is_off_due) {
        mu_fence_request_power_off(apply, target_id);
    }
}

static void
attempt_pass(struct mu_apply *apply, struct mu_state_fence *fence)
{
    struct steps steps = steps_make(apply->state, fence, apply->scratch);
    uint32_t next = fence->step + 1;

    if (next < steps.count &&
        steps.items[next].level == steps.items[fence->step].level) {
        fence->step = next;
        fence->tries = 0;
        attempt_begin(apply, fence);
        return;
    }
    fence_succeed(apply, fence,
                  mu_text_make(apply->scratch, "confirmed by device \"%s\"", fence->device));
}

static void
attempt_fail(struct mu_apply *apply, struct mu_state_fence *fence, struct mu_failure_reason reason)
{
    struct mu_state *state = apply->state;
    struct steps steps = steps_make(state, fence, apply->scratch);
    struct mu_outcome *cancel = mu_apply_add(apply, MU_OUTCOME_CANCEL);
    const struct mu_trace about = {
        .node = mu_apply_node_name(apply, fence->target_id),
        .kind = MU_LOG_FENCE_DEVICE_FAILED};

    cancel->op_id = fence->op_id;
    if (fence->step >= steps.count) {
        mu_reason_set_failure(state, fence, reason);
        attempt_pause(apply, fence);
        return;
    }
    if (steps.items[fence->step].is_lease) {
        mu_fence_lease_cancel_request(state, fence);
    }
    if (steps.items[fence->step].may_fail) {
        attempt_pass(apply, fence); /* It was off: that is what counts. */
        return;
    }
    mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_FENCE, &about,
                   "fencing of node \"%s\" with device \"%s\" failed: %s",
                   about.node, fence->device, mu_reason_describe(apply->scratch, reason));
    mu_reason_set_failure(state, fence, reason);
    fence->tries++;
    if (fence->tries <
        tries_max(state, &steps.items[fence->step], apply->scratch)) {
        attempt_begin(apply, fence);
        return;
    }
    if (!level_skip(fence, &steps)) {
        attempt_pause(apply, fence);
        return;
    }
    attempt_begin(apply, fence);
}

/* A device's agent that still runs is not cancelled: between "off" and "on" that would leave
 * the node switched off. Until it has answered, its shot may come. */
static void
lease_end(struct mu_apply *apply, struct mu_state_fence *fence,
          const struct mu_fence_lease_role *role)
{
    struct mu_state *state = apply->state;
    bool is_shooting = fence->state == MU_FENCE_RUNNING && !role->is_step;
    uint64_t op_id = fence->op_id;

    /* A remote node can only reset itself, and the history must not claim more. */
    if (is_remote(state, fence) && mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST) {
        fence->action = "reboot";
    }
    fence->is_by_lease = true;
    fence->device = mu_state_text(state, role->device == MU_CONFIG_NONE
                                             ? MU_LEASE_DEVICE
                                             : state->config->resources[role->device].id);
    if (!is_shooting) {
        mu_apply_add(apply, MU_OUTCOME_CANCEL)->op_id = fence->op_id;
        fence->executor_id = apply->sender_id;
    }
    fence_succeed(apply, fence, "its lease has expired, so it has reset itself or runs nothing");
    fence = mu_state_get_fence(state, op_id); /* The plan might have started another. */
    if (is_shooting && fence) {
        fence->lease_due_ms = state->time_ms + OVERTAKEN_MS;
    }
}

void
mu_fence_lease_result(struct mu_apply *apply, const struct mu_body_result *body)
{
    struct mu_state_fence *fence = mu_state_get_fence(apply->state, body->op_id);
    const char *reason = body->result.reason ? body->result.reason : "";
    struct mu_fence_lease_role role;

    if (!fence ||
        !mu_fence_lease_is_expected_result(apply->state, fence, body, apply->sender_id,
                                           apply->scratch)) {
        return;
    }
    role = mu_fence_find_lease_role(apply->state, fence, apply->scratch);
    if (body->result.end == MU_OP_END_EXITED && body->result.rc == 0) {
        time_measure(apply, fence, body->result.exec_ms);
        if (role.is_sufficient) {
            lease_end(apply, fence, &role);
        } else {
            mu_fence_lease_cancel_request(apply->state, fence);
            attempt_pass(apply, fence);
        }
        end_date(apply, body);
    } else if (role.is_step) {
        attempt_fail(apply, fence,
                     (struct mu_failure_reason){
                         .code = *reason ? MU_FAILURE_TEXT : MU_FAILURE_GUARD, .text = reason});
    } else {
        mu_fence_lease_cancel_request(apply->state, fence);
    }
}

bool
mu_fence_is_lease_result(const struct mu_state *state, const struct mu_body_result *body)
{
    return mu_state_level(state) >= MU_FEATURE_RULES_0_3 &&
           (body->attempt & MU_FENCE_LEASE_ATTEMPT);
}

static struct mu_failure_reason
result_classify(const struct mu_op_result *result)
{
    if (result->end == MU_OP_END_TIMEOUT) {
        return (struct mu_failure_reason){MU_FAILURE_TIMEOUT, result->exec_ms, result->reason};
    }
    return result->reason && *result->reason
               ? (struct mu_failure_reason){.text = result->reason}
               : (struct mu_failure_reason){.code = MU_FAILURE_EXIT_CODE, .number = result->rc};
}

void
mu_fence_result(struct mu_apply *apply, const struct mu_body_result *body)
{
    struct mu_state_fence *fence =
        mu_state_get_fence(apply->state, body->op_id);

    if (fence && fence->attempt == body->attempt && mu_fence_is_overtaken(fence)) {
        fence->lease_due_ms = 0;
        fence->due_ms = body->result.end == MU_OP_END_EXITED && body->result.rc == 0
                            ? 0
                            : apply->state->time_ms + LATE_MS;
    }
    if (!fence || fence->state != MU_FENCE_RUNNING ||
        fence->attempt != body->attempt) {
        return;
    }
    if (body->result.end == MU_OP_END_EXITED && body->result.rc == 0) {
        time_measure(apply, fence, body->result.exec_ms);
        mu_fence_race_measure(apply->state, fence, body->result.exec_ms);
        attempt_pass(apply, fence);
        end_date(apply, body);
        return;
    }
    fence->has_device_failed = mu_state_level(apply->state) >= MU_FEATURE_SLOW_DEVICE;
    attempt_fail(apply, fence, result_classify(&body->result));
}

void
mu_fence_end(struct mu_apply *apply, uint32_t target_id, bool is_down,
             const char *how)
{
    struct mu_state_fence *fence =
        mu_state_find_fence(apply->state, target_id);
    struct mu_fence_attempt attempt;
    /* A guard has no late shot: the target cannot start work without a lease. */
    bool is_shooting = fence && fence->state == MU_FENCE_RUNNING &&
                       !(mu_fence_describe(apply->state, fence, apply->scratch, &attempt) &&
                         attempt.is_lease && !attempt.is_sbd);

    for (uint32_t i = 0; i < apply->state->fences_count; i++) {
        struct mu_state_fence *past = &apply->state->fences[i];

        if (past->target_id == target_id && mu_fence_is_overtaken(past)) {
            overtaken_cancel(apply, past);
        }
    }
    if (fence) {
        uint64_t op_id = fence->op_id;

        fence_end(apply, fence, is_down, how);
        fence = mu_state_get_fence(apply->state, op_id); /* As in lease_end(). */
    }
    if (is_shooting && fence) {
        fence->due_ms = apply->state->time_ms + LATE_MS;
    }
}

/* Returns when the agent of the running 'attempt' begins, after its delay. */
static int64_t
agent_begin_ms(const struct mu_state_fence *fence, const struct mu_fence_attempt *attempt)
{
    return fence->due_ms - attempt->answer_ms - RESULT_SLACK_MS;
}

void
mu_fence_end_by_boot(struct mu_apply *apply, struct mu_state_node *target)
{
    static const char how[] = "the node has rejoined after a reboot";
    struct mu_state_fence *fence = mu_state_find_fence(apply->state, target->id);
    bool is_unmet = mu_fence_request_is_off_pending(apply->state, target);
    bool is_delayed = false;
    struct mu_fence_attempt attempt;

    /* A virtual machine can be back before the agent has exited. */
    if (fence && fence->state == MU_FENCE_RUNNING && fence->rounds == 0 && !*fence->reason &&
        mu_fence_describe(apply->state, fence, apply->scratch, &attempt) && !attempt.is_lease) {
        const int64_t began_ms = agent_begin_ms(fence, &attempt);

        mu_fence_race_measure(apply->state, fence, apply->state->time_ms - began_ms);
        is_delayed = attempt.delay_ms > 0 && apply->state->time_ms < began_ms &&
                     mu_state_level(apply->state) >= MU_FEATURE_DEFERRED_FENCING;
    }
    /* A device that has only failed, or has not begun, gets no credit. */
    if (fence && (fence->rounds > 0 || *fence->reason || is_delayed) && !is_unmet &&
        mu_state_level(apply->state) >= MU_FEATURE_REASON_CODES) {
        fence->device = how;
    }
    mu_fence_end(apply, target->id, !is_unmet, how);
    if (is_unmet) {
        target_set_down(apply, target);
    }
}

/* The agent can still begin before the view is applied; mu_fence_end() allows for that. */
bool
mu_fence_is_in_delay(const struct mu_state *state, const struct mu_state_fence *fence,
                     struct mu_arena *arena)
{
    struct mu_fence_attempt attempt;

    return fence->state == MU_FENCE_RUNNING && mu_fence_describe(state, fence, arena, &attempt) &&
           !attempt.is_lease && attempt.delay_ms > 0 &&
           state->time_ms + CLOCK_LAG_MS < agent_begin_ms(fence, &attempt);
}

/* A guard only withholds grants, which it can stop doing. A target that is not armed might be
 * fenced through an SBD device by the real agent. */
bool
mu_fence_is_cancellable(const struct mu_state *state, const struct mu_state_fence *fence,
                        struct mu_arena *arena)
{
    struct mu_fence_attempt attempt;

    return fence->state != MU_FENCE_RUNNING ||
           (mu_fence_describe(state, fence, arena, &attempt) && attempt.is_lease &&
            (!attempt.is_sbd || mu_fence_lease_is_armed(state, fence->target_id)));
}

void
mu_fence_end_unfencing(struct mu_apply *apply, uint32_t target_id)
{
    struct mu_state_fence *fence =
        mu_state_find_unfence(apply->state, target_id);

    if (fence) {
        fence_end(apply, fence, false, "the node left before it was unfenced");
    }
}

static bool
is_pending(const struct mu_state_fence *fence)
{
    return fence->state == MU_FENCE_RUNNING ||
           fence->state == MU_FENCE_PAUSING;
}

bool
mu_fence_any_pending(const struct mu_state *state)
{
    return MU_ANY(fence, state->fences, state->fences_count, is_pending(fence));
}

int64_t
mu_fence_late_ms(const struct mu_state *state, uint32_t target_id)
{
    int64_t late_ms = 0;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        int64_t left_ms = fence->due_ms - state->time_ms;

        /* A later time was left by a lower level, and means something else. */
        if (fence->target_id == target_id && !is_pending(fence) && left_ms > late_ms &&
            left_ms <= LATE_MS) {
            late_ms = left_ms;
        }
    }
    return late_ms;
}

void
mu_fence_reassign(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        struct mu_state_fence *fence = &state->fences[i];
        const struct mu_state_node *executor =
            mu_state_find_node(state, fence->executor_id);

        if (mu_fence_is_overtaken(fence) && !may_shoot(state, fence) &&
            mu_state_level(state) >= MU_FEATURE_OVERTAKEN_QUORUM) {
            overtaken_cancel(apply, fence); /* The target can reboot and gain quorum. */
        }
        if (is_pending(fence) && !may_shoot(state, fence)) {
            attempt_hold(apply, fence);
            continue;
        }
        if (fence->state == MU_FENCE_PAUSING && fence->due_ms == INT64_MAX) {
            attempt_begin(apply, fence); /* Quorum is back. */
            continue;
        }
        if (fence->state != MU_FENCE_RUNNING ||
            (executor && (executor->state == MU_NODE_STATE_ACTIVE ||
                          executor->state == MU_NODE_STATE_LEAVING) &&
             mu_state_get_member(state, executor->id))) {
            continue;
        }
        attempt_begin(apply, fence);
    }
}

/* A remote node has no guard to ask: the state itself knows when its lease has run out. */
static void
remote_lease_tick(struct mu_apply *apply, struct mu_state_fence *fence)
{
    const struct mu_state *state = apply->state;
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);
    struct mu_fence_lease_role role;

    if (!target || target->remote.lease_end_ms == 0 ||
        target->remote.lease_end_ms > state->time_ms || !mu_remotes_has_sole_quorum(state)) {
        return;
    }
    role = mu_fence_find_lease_role(state, fence, apply->scratch);
    if (role.is_sufficient) {
        lease_end(apply, fence, &role);
    } else if (role.is_step) {
        attempt_pass(apply, fence);
    }
}

void
mu_fence_tick(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        remote_lease_tick(apply, &state->fences[i]);
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        struct mu_state_fence *fence = &state->fences[i];

        if (mu_fence_is_overtaken(fence) && fence->lease_due_ms <= state->time_ms) {
            overtaken_cancel(apply, fence);
        } else if (fence->lease_due_ms <= state->time_ms) {
            fence->lease_due_ms = 0;
        }
        if (fence->due_ms > state->time_ms) {
            continue;
        }
        if (fence->state == MU_FENCE_PAUSING) {
            attempt_begin(apply, fence);
        } else if (fence->state == MU_FENCE_RUNNING) {
            attempt_fail(apply, fence,
                         (struct mu_failure_reason){.code = MU_FAILURE_NO_FENCE_RESULT});
        }
    }
}

int64_t
mu_fence_deadline(const struct mu_state *state)
{
    int64_t deadline_ms = INT64_MAX;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];

        if ((fence->state == MU_FENCE_RUNNING ||
             fence->state == MU_FENCE_PAUSING) &&
            fence->due_ms < deadline_ms) {
            deadline_ms = fence->due_ms;
        }
        if (fence->lease_due_ms != 0 && fence->lease_due_ms < deadline_ms) {
            deadline_ms = fence->lease_due_ms;
        }
    }
    return deadline_ms;
}

static int64_t
device_param_ms(const struct mu_state *state, uint32_t index, const char *name,
                int64_t fallback_ms)
{
    const struct mu_params_context device = device_of(state, index);
    const char *text = index == MU_CONFIG_NONE ? NULL : mu_device_param(&device, name);

    return mu_value_duration_ms(text, fallback_ms);
}

static int64_t
split_delay_ms(const struct mu_state *state, const struct mu_state_fence *fence,
               int64_t base_ms, struct mu_arena *arena)
{
    struct mu_fence_race race = {.target = mu_state_find_node(state, fence->target_id),
                                 .base_ms = base_ms};
    struct steps steps;

    race.self = mu_fence_race_find_counterpart(state, race.target);
    if (!race.self) {
        return 0;
    }
    steps = steps_make(
        state, &(struct mu_state_fence){.target_id = race.self->id, .action = "off"}, arena);
    race.device = device_of(state, steps.count > 0 ? steps.items[0].device : MU_CONFIG_NONE);
    race.is_lease = steps.count > 0 && steps.items[0].is_lease;
    return mu_fence_race_delay_ms(state, &race, arena);
}

/* The delay is there to let one side of a split win. */
int64_t
mu_fence_first_delay_ms(const struct mu_state *state,
                        const struct mu_state_fence *fence, uint32_t index,
                        struct mu_arena *arena)
{
    const struct mu_params_context device = device_of(state, index);
    struct mu_fence_race_delay base;

    /* Nobody shoots back at who lets a node in. */
    if (strcmp(fence->action, "on") == 0 || fence->delay_ms < 0) {
        return fence->client && fence->delay_ms > 0 ? fence->delay_ms : 0;
    }
    base = mu_fence_race_read_delay(state, fence, &device, arena);
    if (fence->delay_ms == 0 && !base.is_capped) {
        return base.ms + split_delay_ms(state, fence, base.ms, arena);
    }
    return base.ms + fence->delay_ms;
}

static bool
is_alone_in_level(const struct steps *steps, uint32_t index)
{
    uint32_t level = steps->items[index].level;

    return (index == 0 || steps->items[index - 1].level != level) &&
           (index + 1 == steps->count || steps->items[index + 1].level != level);
}

struct mu_fence_lease_role
mu_fence_find_lease_role(const struct mu_state *state, const struct mu_state_fence *fence,
                         struct mu_arena *arena)
{
    struct mu_fence_lease_role role = {.device = MU_CONFIG_NONE, .first_device = MU_CONFIG_NONE};
    struct steps steps;

    if (!is_pending(fence) || fence->due_ms == INT64_MAX || !may_shoot(state, fence)) {
        return role;
    }
    steps = steps_make(state, fence, arena);
    for (uint32_t i = 0; i < steps.count && !role.is_step; i++) {
        bool is_step = fence->state == MU_FENCE_RUNNING && fence->step == i;
        /* In a pause every level has had its turn. */
        bool is_beside = (!steps.has_topology || fence->state == MU_FENCE_PAUSING) &&
                         is_alone_in_level(&steps, i);

        if (steps.items[i].is_lease && (is_step || is_beside)) {
            role = (struct mu_fence_lease_role){is_step, is_alone_in_level(&steps, i),
                                                steps.items[i].device, steps.items[0].device};
        }
    }
    return role;
}

bool
mu_fence_describe(const struct mu_state *state,
                  const struct mu_state_fence *fence, struct mu_arena *arena,
                  struct mu_fence_attempt *ret_attempt)
{
    struct steps steps = steps_make(state, fence, arena);
    const struct mu_state_node *target =
        mu_state_find_node(state, fence->target_id);
    const struct step *step;
    struct mu_params_context device;

    if (fence->step >= steps.count || !target) {
        return false;
    }
    step = &steps.items[fence->step];
    *ret_attempt = (struct mu_fence_attempt){.device = step->device,
                                             .action = step->action,
                                             .port = target->name};
    device = device_of(state, step->device);
    if (step->device != MU_CONFIG_NONE) {
        (void)mu_device_knows(arena, &device, target->name, &ret_attempt->port);
    }
    ret_attempt->timeout_ms = device_param_ms(
        state, step->device, mu_text_make(arena, "pcmk_%s_timeout", step->action),
        fence->timeout_ms > 0 && fence->rounds == 0 && !step->is_lease
            ? fence->timeout_ms
            : state->config->options.fencing_timeout_ms);
    ret_attempt->delay_ms =
        fence->attempt > 1 ? 0 : mu_fence_first_delay_ms(state, fence, step->device, arena);
    ret_attempt->opens_level = fence->step == 0 || step[-1].level != step->level;
    ret_attempt->is_return = step->may_fail;
    ret_attempt->answer_ms = ret_attempt->timeout_ms;
    if (strcmp(step->action, "reboot") == 0) {
        int64_t off_ms =
            device_param_ms(state, step->device, "pcmk_off_timeout", 0);

        if (off_ms > 0) {
            ret_attempt->answer_ms += off_ms;
        }
    }
    ret_attempt->is_lease = step->is_lease;
    ret_attempt->is_sbd = is_sbd(state, step);
    if (step->is_lease) {
        const struct mu_fence_lease_role role = {.device = step->device,
                                                 .first_device = steps.items[0].device};

        ret_attempt->answer_ms += mu_fence_lease_delay_ms(state, fence, &role, arena) +
                                  mu_fence_lease_expiry_ms(state, fence->target_id, arena);
    }
    return true;
}

int64_t
mu_fence_busy_ms(const struct mu_state *state, uint32_t node_id, const char *device)
{
    int64_t busy_ms = overtaken_busy_ms(state, node_id);

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        int64_t left_ms = fence->due_ms - state->time_ms;

        if (fence->state == MU_FENCE_RUNNING && fence->executor_id == node_id &&
            strcmp(fence->device, device) == 0 && left_ms > busy_ms) {
            busy_ms = left_ms;
        }
    }
    return busy_ms;
}

uint32_t
mu_fence_ways(const struct mu_state *state, uint32_t target_id,
              struct mu_arena *arena, const struct mu_fence_way **ret_ways)
{
    const struct mu_state_fence fence = {.target_id = target_id, .action = "off"};
    const struct mu_state_node *target = mu_state_find_node(state, target_id);
    struct steps steps = steps_make(state, &fence, arena);
    struct mu_fence_way *ways = mu_arena_new(arena, struct mu_fence_way, steps.count + 1);

    for (uint32_t i = 0; i < steps.count; i++) {
        const struct step *step = &steps.items[i];
        const struct mu_params_context device = device_of(state, step->device);

        ways[i] = (struct mu_fence_way){
            .device = step->device,
            .level = step->level,
            .port = target->name,
            .executor_id = executor_choose(state, &fence, step, arena),
            .is_lease = step->is_lease};
        if (step->is_lease) {
            ways[i].is_started = mu_fence_lease_is_armed(state, target_id);
            continue;
        }
        (void)mu_device_knows(arena, &device, target->name, &ways[i].port);
        for (uint32_t k = 0; k < state->members_count; k++) {
            ways[i].is_started |= node_has_device(state, state->members[k].node_id,
                                                  state->config->resources[step->device].id);
        }
    }
    *ret_ways = ways;
    return steps.count;
}

uint32_t
mu_fence_limit(const struct mu_state *state, uint32_t device)
{
    const struct mu_params_context context = device_of(state, device);

    return mu_device_limit(mu_device_param(&context, "pcmk_action_limit"));
}

void
mu_fence_hasten(const struct mu_state *state, struct mu_state_fence *fence)
{
    if (fence->state == MU_FENCE_PAUSING && fence->due_ms != INT64_MAX &&
        fence->due_ms > state->time_ms + PAUSE_MS_MAX) {
        fence->due_ms = state->time_ms + PAUSE_MS_MAX;
    }
}

void
mu_fence_retry(struct mu_state *state)
{
    for (uint32_t i = 0; i < state->fences_count; i++) {
        struct mu_state_fence *fence = &state->fences[i];

        if (fence->state == MU_FENCE_PAUSING && fence->due_ms != INT64_MAX) {
            fence->due_ms = state->time_ms;
        }
    }
}
