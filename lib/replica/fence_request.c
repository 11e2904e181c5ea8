/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/fence_request.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "model/device.h"
#include "model/lease.h"
#include "replica/fence.h"
#include "replica/guest_record.h"
#include "replica/remotes.h"
#include "replica/safety.h"

/* Covers the time that Corosync needs to detect a loss. */
static const int64_t OFF_RECENT_MS = 60000;

/* The most capable means to fence a node, in ascending order. */
enum means {
    MEANS_NONE,
    MEANS_WATCHDOG, /* Needs a node that takes part in the cluster. */
    MEANS_DISK,     /* Also passes the action to such a node after it is lost. */
    MEANS_DEVICE,   /* Needs no help from the node. */
};

static enum means
fence_method_find(const struct mu_apply *apply, const struct mu_state_node *node)
{
    const struct mu_state *state = apply->state;
    const struct mu_fence_way *ways;
    uint32_t count = mu_fence_ways(state, node->id, apply->scratch, &ways);

    for (uint32_t i = 0; i < count; i++) {
        if (!ways[i].is_lease) {
            return MEANS_DEVICE;
        }
    }
    if (count == 0) {
        return MEANS_NONE;
    }
    return mu_lease_read_policy(apply->scratch, state->config, state->wall_ms).disk_device ==
                       MU_CONFIG_NONE ||
                   node->is_remote
               ? MEANS_WATCHDOG
               : MEANS_DISK;
}

static bool
is_off_action(const char *action)
{
    return mu_text_equal_or_null(action, "off");
}

static bool
has_quorum(const struct mu_state *state)
{
    return state->is_quorate || state->config->options.quorum_policy == MU_QUORUM_IGNORE;
}

bool
mu_fence_request_wants_power_off(const struct mu_state *state, const struct mu_state_node *node)
{
    return node && mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST &&
           mu_state_get_attribute(node, "terminate") &&
           is_off_action(mu_state_get_attribute(node, MU_DEVICE_REQUESTED_ACTION));
}

bool
mu_fence_request_is_off_pending(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_fence *fence = node ? mu_state_find_fence(state, node->id) : NULL;

    return fence && mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST &&
           (is_off_action(fence->action) || mu_fence_request_wants_power_off(state, node));
}

bool
mu_fence_request_continues_after_rejoin(const struct mu_state *state,
                                        const struct mu_state_node *node, struct mu_arena *arena)
{
    const struct mu_state_fence *fence = mu_state_find_fence(state, node->id);

    return fence && mu_fence_request_wants_power_off(state, node) && !*fence->reason &&
           !mu_fence_is_cancellable(state, fence, arena);
}

bool
mu_fence_request_is_off_recent(const struct mu_state *state, const struct mu_state_node *node)
{
    if (!node || node->is_remote || node->has_run ||
        mu_state_level(state) < MU_FEATURE_FENCE_REQUEST || mu_state_find_member(state, node->id) ||
        mu_state_get_attribute(node, "terminate")) {
        return false;
    }
    for (uint32_t i = state->fences_count; i-- > 0;) {
        const struct mu_state_fence *fence = &state->fences[i];

        if (fence->target_id == node->id && fence->ended_wall_ms != 0 &&
            strcmp(fence->action, "on") != 0) {
            return is_off_action(fence->action) && !fence->is_by_lease && fence->attempt > 0 &&
                   state->wall_ms - fence->ended_wall_ms < OFF_RECENT_MS;
        }
    }
    return false;
}

static void
terminate_attributes_set(struct mu_state *state, struct mu_state_node *node, const char *action)
{
    (void)mu_state_set_attribute(state, node, "terminate", "true");
    (void)mu_state_set_attribute(state, node, MU_DEVICE_REQUESTED_ACTION, *action ? action : NULL);
}

bool
mu_fence_request_set_terminate(struct mu_state *state, struct mu_state_node *node,
                               const char *value)
{
    if (mu_state_level(state) < MU_FEATURE_FENCE_REQUEST) {
        return false;
    }
    if (mu_state_level(state) >= MU_FEATURE_TERMINATE_TIME ? !mu_device_is_fencing_requested(value)
                                                           : !mu_value_bool(value, false)) {
        (void)mu_state_set_attribute(state, node, MU_DEVICE_REQUESTED_ACTION, NULL);
        return false;
    }
    return state->config && state->config->options.fencing_enabled &&
           (node->state == MU_NODE_STATE_DOWN || node->state == MU_NODE_STATE_LEAVING) &&
           !mu_remotes_find_container(state, node);
}

int
mu_fence_request_check(const struct mu_state *state, const struct mu_state_node *node,
                       const char *action, struct mu_errbuf *err)
{
    const char *container = mu_remotes_find_container(state, node);
    bool is_mixed = mu_state_level(state) < MU_FEATURE_FENCE_REQUEST;

    if (*action && !is_off_action(action) && strcmp(action, "reboot") != 0) {
        mu_errbuf_set(err, "invalid fencing action \"%.40s\": expected off or reboot", action);
        return -EBADMSG;
    }
    if (container && is_off_action(action)) {
        mu_errbuf_set(err,
                      "cannot power off node \"%s\": the cluster would start its resource \"%s\" "
                      "again; stop that resource or its bundle with \"muster resource stop\"",
                      node->name, container);
        return -EPROTO;
    }
    if (is_mixed && !container && node->state == MU_NODE_STATE_DOWN) {
        mu_errbuf_set(err,
                      "cannot fence node \"%s\": it is offline, and a member runs a release "
                      "before 0.4; upgrade all members, or run the fence agent manually",
                      node->name);
        return -EPROTO;
    }
    if (is_mixed && is_off_action(action) &&
        !is_off_action(state->config->options.fencing_action)) {
        mu_errbuf_set(err,
                      "cannot power off node \"%s\": a member runs a release before 0.4; upgrade "
                      "all members, or set the property fencing-action=off",
                      node->name);
        return -EPROTO;
    }
    return 0;
}

int
mu_fence_request_check_level(const struct mu_state *state, struct mu_errbuf *err)
{
    if (mu_state_level(state) >= MU_FEATURE_FENCE_CLIENT) {
        return 0;
    }
    mu_errbuf_set(err, "cannot unfence or set a delay or timeout: a member runs a release before "
                       "0.4; upgrade all members");
    return -EPROTO;
}

/* Returns the requester's name for the history, or null. */
static const char *
client_name(struct mu_apply *apply, const struct mu_body_request *body)
{
    if (body->has_value && *body->value) {
        return mu_text_clean(apply->scratch, mu_text_make(apply->scratch, "%.128s", body->value),
                             MU_TEXT_LINE);
    }
    return body->type == MU_REQUEST_UNFENCE || body->timeout_ms > 0 ? "unknown" : NULL;
}

static void
fencing_start(struct mu_apply *apply, uint32_t node_id, const char *action,
              const struct mu_body_request *body)
{
    bool is_on = body->type == MU_REQUEST_UNFENCE;
    struct mu_pair meta[] = {
        {MU_FENCE_CAUSE, is_on ? "unfencing was requested" : "fencing was requested"},
        {MU_FENCE_CLIENT, client_name(apply, body)},
    };
    const struct mu_state_action fencing = {.task = is_on                   ? MU_TASK_FENCE_ON
                                                    : is_off_action(action) ? MU_TASK_FENCE_OFF
                                                                            : MU_TASK_FENCE_REBOOT,
                                            .fence_delay_ms = body->is_all ? -1 : body->delay_ms,
                                            .timeout_ms = body->timeout_ms,
                                            .meta = meta,
                                            .meta_count = meta[1].value ? 2 : 1};

    mu_apply_touch(apply);
    (void)mu_fence_begin(apply, node_id, &fencing, MU_PLAN_NONE);
}

static int
refuse_without_device(const struct mu_state_node *node, struct mu_errbuf *err)
{
    mu_errbuf_set(err, "no fence device found for node \"%s\"; run \"muster fence check\"",
                  node->name);
    return -ENOENT;
}

static bool
might_need_fencing(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_UNCLEAN || node->state == MU_NODE_STATE_LOST_GRACE ||
           (node->state == MU_NODE_STATE_UNKNOWN && !node->is_remote &&
            state->config->options.fencing_enabled) ||
           mu_state_find_fence(state, node->id);
}

int
mu_fence_request_unfence(struct mu_apply *apply, const struct mu_state_node *node,
                         const struct mu_body_request *body, struct mu_errbuf *err)
{
    const struct mu_state *state = apply->state;

    if (mu_fence_request_check_level(state, err) < 0) {
        return -EPROTO;
    }
    if (fence_method_find(apply, node) != MEANS_DEVICE) {
        return refuse_without_device(node, err);
    }
    if (!has_quorum(state) || might_need_fencing(state, node)) {
        mu_errbuf_set(err, "cannot unfence node \"%s\": %s; run \"muster status\"", node->name,
                      has_quorum(state) ? "it must rejoin or be fenced first"
                                        : "this partition has no quorum");
        return -EPROTO;
    }
    if (!mu_state_find_unfence(apply->state, node->id)) {
        fencing_start(apply, node->id, "on", body);
    }
    return 0;
}

bool
mu_fence_request_has_late_unfencing(const struct mu_state *state, uint32_t node_id,
                                    int64_t period_ms)
{
    return MU_ANY(fence, state->fences, state->fences_count,
                  fence->client && fence->target_id == node_id &&
                      fence->state == MU_FENCE_CANCELLED && fence->executor_id != 0 &&
                      strcmp(fence->action, "on") == 0 &&
                      state->wall_ms - fence->ended_wall_ms < period_ms);
}

void
mu_fence_request_record_confirmation(struct mu_apply *apply, const struct mu_state_node *node,
                                     const struct mu_body_request *body)
{
    struct mu_state *state = apply->state;
    const char *client = client_name(apply, body);
    struct mu_state_fence *fence;

    if (!client || mu_state_level(state) < MU_FEATURE_FENCE_CLIENT ||
        mu_state_find_fence(state, node->id)) {
        return;
    }
    fence = mu_state_add_fence(state, state->next_op_id++);
    fence->target_id = node->id;
    fence->action = "off";
    fence->action_index = MU_PLAN_NONE;
    fence->state = MU_FENCE_DONE;
    fence->device = "an operator confirmed that it is down";
    fence->asked_wall_ms = fence->ended_wall_ms = state->wall_ms;
    fence->client = mu_state_text(state, client);
    fence->origin_id = apply->sender_id;
}

void
mu_fence_request_downgrade(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; mu_state_level(state) < MU_FEATURE_FENCE_CLIENT && i < state->fences_count;
         i++) {
        struct mu_state_fence *fence = &state->fences[i];
        bool is_unfencing =
            fence->client && mu_state_find_unfence(state, fence->target_id) == fence;

        fence->client = NULL;
        fence->origin_id = 0;
        fence->timeout_ms = 0;
        fence->delay_ms = fence->delay_ms < 0 ? 0 : fence->delay_ms;
        if (is_unfencing) {
            mu_fence_end_unfencing(apply, fence->target_id);
        }
    }
}

void
mu_fence_request_power_off(struct mu_apply *apply, uint32_t node_id)
{
    if (fence_method_find(apply, mu_state_find_node(apply->state, node_id)) == MEANS_DEVICE) {
        terminate_attributes_set(apply->state, mu_state_get_node(apply->state, node_id), "off");
        fencing_start(apply, node_id, "off", &(struct mu_body_request){0});
    }
}

static const char *
refusal_reason_find(const struct mu_state *state, const struct mu_state_node *node,
                    const char *action, enum means means)
{
    if (node->state == MU_NODE_STATE_DOWN && means != MEANS_DEVICE) {
        return "it is offline, so it cannot fence itself by watchdog or SBD disk; "
               "add a power fence device, or power the node off manually";
    }
    if (node->state == MU_NODE_STATE_DOWN && !has_quorum(state)) {
        return "this partition has no quorum; try again when quorum is restored";
    }
    /* A member learns of the action, and a lost one has the property; see node/arming.c. */
    if (is_off_action(action) && means == MEANS_WATCHDOG &&
        !mu_state_find_member(state, node->id) &&
        (node->is_remote || !is_off_action(state->config->options.fencing_action))) {
        return "its watchdog cannot power it off; use \"muster node fence\" with \"--action "
               "reboot\", or add a fence device";
    }
    return NULL;
}

/* The scheduler restarts the container, unless it is stopped already. */
static void
guest_fencing_request(struct mu_apply *apply, struct mu_state_node *guest, const char *container)
{
    (void)mu_state_set_attribute(apply->state, guest, "terminate", "true");
    if (guest->state == MU_NODE_STATE_DOWN && !mu_safety_may_run(apply->state, container, guest)) {
        mu_guest_record_fencing(apply, guest, "its container has stopped");
    }
}

static int
machine_fencing_request(struct mu_apply *apply, struct mu_state_node *node,
                        const struct mu_body_request *body, struct mu_errbuf *err)
{
    const char *action = body->name;
    struct mu_state *state = apply->state;
    struct mu_state_fence *pending = mu_state_find_fence(state, node->id);
    enum means means = fence_method_find(apply, node);
    const char *obstacle = refusal_reason_find(state, node, action, means);

    /* Such a client expects a result now, and no fencing when a device is added later. */
    if (means == MEANS_NONE && body->has_value) {
        return refuse_without_device(node, err);
    }
    if (obstacle) {
        mu_errbuf_set(err, "cannot fence node \"%s\": %s", node->name, obstacle);
        return -EPROTO;
    }
    action = mu_fence_request_wants_power_off(state, node) ? "off" : action;
    terminate_attributes_set(state, node, action);
    if (!pending && means != MEANS_NONE && has_quorum(state)) {
        fencing_start(apply, node->id, *action ? action : state->config->options.fencing_action,
                      body);
    } else if (pending) {
        mu_fence_hasten(state, pending);
    }
    return 0;
}

int
mu_fence_request_apply(struct mu_apply *apply, struct mu_state_node *node,
                       const struct mu_body_request *body, struct mu_errbuf *err)
{
    const char *container = mu_remotes_find_container(apply->state, node);
    int r;

    if (mu_state_level(apply->state) < MU_FEATURE_FENCE_REQUEST) {
        (void)mu_state_set_attribute(apply->state, node, "terminate", "true");
        return 0;
    }
    r = mu_fence_request_check(apply->state, node, body->name, err);
    if (r < 0) {
        return r;
    }
    if (container) {
        guest_fencing_request(apply, node, container);
        return 0;
    }
    return machine_fencing_request(apply, node, body, err);
}
