/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/fence_race.h"

#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/value.h"
#include "model/device.h"
#include "model/lookup.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/fence.h"

enum {
    DELAY_MS_MIN = 5000,
    DELAY_MS_UNTIMED = 15000, /* A slower device needs pcmk_reboot_timeout. */
    DELAY_MS_MAX = 30000,     /* A head start also delays the recovery from a real failure. */
    MARGIN_MS = 2000,
    VOTE_DELAY_MS = 5000 + MARGIN_MS, /* Half of the default quorum.device.timeout. */
    FLAPPING_MS = 5 * 60 * 1000,
};

static bool
decides_role(enum mu_task task)
{
    return task == MU_TASK_START || task == MU_TASK_STOP || task == MU_TASK_PROMOTE ||
           task == MU_TASK_DEMOTE || task == MU_TASK_MIGRATE_TO || task == MU_TASK_MIGRATE_FROM;
}

/* Returns the operation that was changing the resource's role on a node at 'lost_ms', or null. */
static const struct mu_pending_op *
change_at_loss(const struct mu_state *state, const struct mu_state_node *node, const char *resource,
               int64_t lost_ms)
{
    const struct mu_pending_op *pending = NULL;

    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (decides_role(pending->task) && pending->released_wall_ms < lost_ms &&
            strcmp(pending->op.resource, resource) == 0) {
            return pending;
        }
    }
    return NULL;
}

/* Returns the role of a resource on a node when the other one was lost, at 'lost_ms'. Only one side
 * learns how an operation ends that was under way then, so it counts as done on both; and only
 * one side knows of later operations, so they do not count. */
static enum mu_role
role_at_loss(const struct mu_state *state, const struct mu_state_node *node, const char *resource,
             int64_t lost_ms)
{
    const struct mu_state_history *row = mu_evidence_find_last_op(state, node->id, resource);
    const struct mu_pending_op *pending = change_at_loss(state, node, resource, lost_ms);

    if (pending) {
        return pending->task == MU_TASK_STOP      ? MU_ROLE_STOPPED
               : pending->task == MU_TASK_PROMOTE ? MU_ROLE_PROMOTED
                                                  : MU_ROLE_STARTED;
    }
    if (!row || strcmp(row->op.name, "stop") == 0 ||
        mu_evidence_get_activity(state, row) != MU_HOLD_YES) {
        return MU_ROLE_STOPPED;
    }
    return strcmp(row->op.name, "demote") != 0 && mu_evidence_may_be_promoted(state, row)
               ? MU_ROLE_PROMOTED
               : MU_ROLE_STARTED;
}

/* As in Pacemaker, priority-fencing-delay counts fence devices, omits failed resources, and adds 1
 * for the promoted role. */
static bool
has_priority_delay(const struct mu_state *state)
{
    return state->config->options.priority_fencing_delay_ms > 0 &&
           mu_state_level(state) >= MU_FEATURE_EQUAL_DELAYS;
}

static int32_t
priority_of(const struct mu_state *state, uint32_t resource, enum mu_role role)
{
    const int32_t priority =
        mu_value_score(mu_lookup_meta(state->config, resource, state->wall_ms, "priority"), 0);

    return priority + (priority != 0 && role == MU_ROLE_PROMOTED && has_priority_delay(state));
}

/* Returns whether the resource had failed on the node at 'lost_ms', and was not yet recovered. Only
 * one side can tell whether a demotion belongs to the recovery, so both assume it. */
static bool
had_failed(const struct mu_state *state, const struct mu_state_node *node, const char *resource,
           int64_t lost_ms)
{
    const struct mu_pending_op *pending = change_at_loss(state, node, resource, lost_ms);
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);
    const struct mu_state_history *failure = mu_state_find_history(
        state, &(struct mu_state_history){
                   .node_id = node->id, .op.resource = resource, .slot = MU_SLOT_FAILURE});
    enum mu_on_fail on_fail;

    if (!last || !failure || failure->changed_ms >= lost_ms) {
        return false;
    }
    on_fail = mu_evidence_get_on_fail(state, failure);
    if (!pending && failure->call_id >= last->call_id) {
        return on_fail != MU_ON_FAIL_IGNORE;
    }
    return (pending ? pending->task == MU_TASK_DEMOTE : strcmp(last->op.name, "demote") == 0) &&
           on_fail != MU_ON_FAIL_IGNORE && on_fail != MU_ON_FAIL_DEMOTE;
}

struct worth {
    int64_t priority;
    uint32_t count;
};

/* Connections do not count: each side records those of the other one as stopped, and takes them
 * over without waiting for the fencing. */
static void
instance_count(const struct mu_state *state, const struct mu_state_node *node, const char *name,
               int64_t lost_ms, struct worth *worth)
{
    const uint32_t index = mu_state_level(state) >= MU_FEATURE_EQUAL_DELAYS
                               ? mu_state_find_primitive(state->config, name)
                               : mu_config_find_primitive(state->config, name);
    bool is_device;
    enum mu_role role;

    if (index == MU_CONFIG_NONE || state->config->resources[index].remote_node != MU_CONFIG_NONE) {
        return;
    }
    is_device = state->config->resources[index].agent_class == MU_AGENT_FENCE;
    role = role_at_loss(state, node, name, lost_ms);
    if (role != MU_ROLE_STOPPED &&
        (has_priority_delay(state) ? !had_failed(state, node, name, lost_ms) : !is_device)) {
        worth->priority += priority_of(state, index, role);
        worth->count += !is_device;
    }
}

/* Returns what a node ran. An instance that is starting can lack a history. */
static struct worth
node_worth(const struct mu_state *state, const struct mu_state_node *node, int64_t lost_ms)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const struct mu_pending_op *pending = NULL;
    struct worth worth = {0};

    for (uint32_t i = 0; i < history->count; i++) {
        if (history->rows[i].slot == MU_SLOT_LAST) {
            instance_count(state, node, history->rows[i].op.resource, lost_ms, &worth);
        }
    }
    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (!mu_evidence_find_last_op(state, node->id, pending->op.resource) &&
            change_at_loss(state, node, pending->op.resource, lost_ms) == pending) {
            instance_count(state, node, pending->op.resource, lost_ms, &worth);
        }
    }
    return worth;
}

/* As in the scheduler, the priorities of a guest's resources count for its host. */
static struct worth
host_worth(const struct mu_state *state, const struct mu_state_node *host, int64_t lost_ms)
{
    const struct mu_config *config = state->config;
    struct worth worth = node_worth(state, host, lost_ms);

    for (uint32_t i = 0; has_priority_delay(state) && i < config->nodes_count; i++) {
        const uint32_t container = config->nodes[i].container;
        const struct mu_state_node *guest =
            container == MU_CONFIG_NONE ? NULL
                                        : mu_state_find_node_by_name(state, config->nodes[i].name);

        if (guest && role_at_loss(state, host, config->resources[container].id, lost_ms) !=
                         MU_ROLE_STOPPED) {
            worth.priority += node_worth(state, guest, lost_ms).priority;
        }
    }
    return worth;
}

static bool
has_agent_delay(struct mu_params_context device)
{
    for (device.resource = 0; device.resource < device.config->resources_count; device.resource++) {
        if (mu_device_is_enabled(device.config, device.resource) &&
            mu_value_duration_ms(mu_device_param(&device, "delay"), 0) > 0) {
            return true;
        }
    }
    return false;
}

/* Returns how long the slowest fencing with 'device' has taken, or 0. */
static int64_t
longest_ms(const struct mu_state *state, const char *device)
{
    const struct mu_state_duration *row =
        MU_FIND(one, state->durations, state->durations_count,
                one->task == MU_TASK_FENCE_OFF && strcmp(one->name, device) == 0);

    return row ? row->newest_ms : 0;
}

/* Returns how long the slowest fencing with any device has taken, or 0. */
static int64_t
slowest_ms(const struct mu_state *state)
{
    const struct mu_config *config = state->config;
    int64_t ms = 0;

    for (uint32_t i = 0; i < config->devices_count; i++) {
        const int64_t device_ms = longest_ms(state, config->resources[config->devices[i]].id);

        ms = device_ms > ms ? device_ms : ms;
    }
    return ms;
}

/* Returns how long a fencing with 'device' is assumed to take until one has been timed. */
static int64_t
assumed_ms(const struct mu_params_context *device)
{
    const int64_t off_ms = mu_value_duration_ms(mu_device_param(device, "pcmk_off_timeout"), 0);
    const int64_t reboot_ms =
        mu_value_duration_ms(mu_device_param(device, "pcmk_reboot_timeout"), 0);
    const int64_t ms = off_ms > reboot_ms ? off_ms : reboot_ms;

    return ms > 0 ? ms : DELAY_MS_UNTIMED - MARGIN_MS;
}

/* An agent is much faster if its target is off already. So only the longest time counts, and the
 * fencing of a lost node can only lengthen the head start. After a failed attempt, a member might
 * be off too. */
void
mu_fence_race_measure(struct mu_state *state, const struct mu_state_fence *fence, int64_t exec_ms)
{
    struct mu_params_context device = {.config = state->config, .now_ms = state->wall_ms};

    if (mu_state_level(state) < MU_FEATURE_SLOW_DEVICE || mu_state_count_voters(state) != 2 ||
        !state->config || strcmp(fence->action, "on") == 0 ||
        exec_ms <= longest_ms(state, fence->device)) {
        return;
    }
    device.resource = mu_config_find_resource(state->config, fence->device);
    if ((fence->was_member && !fence->has_device_failed) || longest_ms(state, fence->device) > 0 ||
        (device.resource != MU_CONFIG_NONE && exec_ms > assumed_ms(&device))) {
        mu_state_measure(state, &(struct mu_state_duration){.name = fence->device,
                                                            .task = MU_TASK_FENCE_OFF,
                                                            .newest_ms = exec_ms});
    }
}

/* Returns how long the other node can need to power this one off: what the slowest device has
 * taken. If this node's device has not been timed, it can also take its assumed time. */
static int64_t
head_start_ms(const struct mu_state *state, const struct mu_fence_race *race)
{
    int64_t ms;

    if (mu_state_level(state) < MU_FEATURE_SLOW_DEVICE || race->device.resource == MU_CONFIG_NONE ||
        race->is_lease) {
        return DELAY_MS_MIN;
    }
    ms = slowest_ms(state);
    if (longest_ms(state, state->config->resources[race->device.resource].id) == 0 &&
        assumed_ms(&race->device) > ms) {
        ms = assumed_ms(&race->device);
    }
    if (ms > DELAY_MS_MAX - MARGIN_MS) {
        return DELAY_MS_MAX;
    }
    return ms + MARGIN_MS > DELAY_MS_MIN ? ms + MARGIN_MS : DELAY_MS_MIN;
}

static int64_t
param_ms(const struct mu_params_context *device, const char *name, const char *node,
         struct mu_arena *arena)
{
    return device->resource == MU_CONFIG_NONE ? 0 : mu_device_delay_ms(arena, device, name, node);
}

/* The random part is drawn from the target's incarnation, so that every replica agrees on it. */
struct mu_fence_race_delay
mu_fence_race_read_delay(const struct mu_state *state, const struct mu_state_fence *fence,
                         const struct mu_params_context *device, struct mu_arena *arena)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);
    const char *name = target ? target->name : "";
    const int64_t max_ms = param_ms(device, "pcmk_delay_max", name, arena);
    int64_t ms = param_ms(device, "pcmk_delay_base", name, arena);

    if (max_ms > ms) {
        const struct mu_digest digest =
            mu_digest_of(&fence->target_incarnation, sizeof(fence->target_incarnation));

        ms += (int64_t)(digest.low % (uint64_t)(max_ms - ms));
    } else if (max_ms > 0) {
        ms = max_ms;
    }
    return (struct mu_fence_race_delay){ms, ms > 0 && max_ms > 0};
}

/* Equal delays choose no survivor: both nodes would fence at once. Priorities do not count here,
 * because a node that waits for priority-fencing-delay gets no further delay. */
static bool
is_decided_by_user(const struct mu_state *state, const struct mu_fence_race *race,
                   struct mu_arena *arena)
{
    return race->base_ms != param_ms(&race->device, "pcmk_delay_base", race->self->name, arena) ||
           (race->base_ms > 0 &&
            (mu_state_level(state) < MU_FEATURE_EQUAL_DELAYS ||
             param_ms(&race->device, "pcmk_delay_max", race->self->name, arena) > 0 ||
             has_agent_delay(race->device)));
}

int64_t
mu_fence_race_delay_ms(const struct mu_state *state, const struct mu_fence_race *race,
                       struct mu_arena *arena)
{
    const struct worth own = host_worth(state, race->self, race->target->since_ms);
    const struct worth other = host_worth(state, race->target, race->target->since_ms);
    const bool is_first = own.priority != other.priority ? own.priority > other.priority
                          : own.count != other.count     ? own.count > other.count
                                                         : race->self->id < race->target->id;

    if (is_first || is_decided_by_user(state, race, arena)) {
        return 0;
    }
    /* With a delay of the user's, a longer head start could reverse the choice of the survivor. */
    return has_agent_delay(race->device) ? DELAY_MS_MIN : head_start_ms(state, race);
}

const struct mu_state_node *
mu_fence_race_find_counterpart(const struct mu_state *state, const struct mu_state_node *target)
{
    return mu_state_count_voters(state) == 2 && state->members_count == 1 && target &&
                   mu_state_is_voter(target) && state->members[0].node_id != target->id
               ? mu_state_find_node(state, state->members[0].node_id)
               : NULL;
}

/* Corosync can count an outdated vote only just after the split, and the loss of quorum then ends
 * the waiting attempt. A majority does not depend on that vote, and a pair has its head start. */
int64_t
mu_fence_race_vote_delay_ms(const struct mu_state *state, const struct mu_state_node *target,
                            int64_t split_age_ms)
{
    if (mu_state_level(state) < MU_FEATURE_SLOW_DEVICE || mu_state_count_voters(state) <= 2 ||
        state->members_count >= mu_state_majority(state) || !state->config ||
        state->config->options.quorum_policy == MU_QUORUM_IGNORE || !target ||
        !mu_state_is_voter(target) || target->state != MU_NODE_STATE_UNCLEAN ||
        mu_state_find_member(state, target->id)) {
        return 0;
    }
    if (split_age_ms < 0) {
        return VOTE_DELAY_MS; /* The wall clock was set back. */
    }
    return split_age_ms < VOTE_DELAY_MS ? VOTE_DELAY_MS - split_age_ms : 0;
}

/* Each side's scheduler sees the cluster after the split, so the two can disagree on the
 * priorities, with each other and with the head start. Their waits could then end together. */
int64_t
mu_fence_race_priority_delay_ms(const struct mu_state *state, const struct mu_state_node *target,
                                int64_t planned_ms)
{
    const struct mu_state_node *self = mu_fence_race_find_counterpart(state, target);

    if (!self || !state->config || !has_priority_delay(state)) {
        return planned_ms;
    }
    return host_worth(state, self, target->since_ms).priority <
                   host_worth(state, target, target->since_ms).priority
               ? state->config->options.priority_fencing_delay_ms
               : 0;
}

/* The state that a merge keeps can be that of either node, so to continue would fence either one,
 * whatever the delays say. A link that keeps failing must still end in a fencing. */
bool
mu_fence_race_may_end_in_merge(const struct mu_state *state, const struct mu_state_fence *fence,
                               struct mu_arena *arena)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);

    return mu_state_level(state) >= MU_FEATURE_RETURN_IN_DELAY && target && !fence->client &&
           !*fence->cause_resource && !mu_state_get_attribute(target, "terminate") &&
           !MU_ANY(past, state->fences, state->fences_count,
                   past->state == MU_FENCE_CANCELLED &&
                       state->wall_ms - past->ended_wall_ms < FLAPPING_MS) &&
           mu_fence_is_in_delay(state, fence, arena);
}
