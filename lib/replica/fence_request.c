/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/fence_request.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "model/device.h"
#include "model/lease.h"
#include "replica/fence.h"
#include "replica/guest_record.h"
#include "replica/remotes.h"
#include "replica/safety.h"

/* The most capable means to fence a node, in ascending order. */
enum means {
    MEANS_NONE,
    MEANS_WATCHDOG, /* Resets a node that takes part in the cluster. */
    MEANS_DISK,     /* Can also make such a node power itself off. */
    MEANS_DEVICE,   /* Needs no help from the node. */
};

static enum means
means_find(const struct mu_apply *apply, const struct mu_state_node *node)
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
is_off(const char *action)
{
    return mu_text_equal_or_null(action, "off");
}

static bool
has_quorum(const struct mu_state *state)
{
    return state->is_quorate || state->config->options.quorum_policy == MU_QUORUM_IGNORE;
}

bool
mu_fence_request_is_off(const struct mu_state *state, const struct mu_state_node *node)
{
    return node && mu_state_level(state) >= MU_FEATURE_FENCE_REQUEST &&
           mu_state_get_attribute(node, "terminate") &&
           is_off(mu_state_get_attribute(node, MU_DEVICE_REQUESTED_ACTION));
}

int
mu_fence_request_check(const struct mu_state *state, const struct mu_state_node *node,
                       const char *action, struct mu_errbuf *err)
{
    const char *container = mu_remotes_find_container(state, node);
    bool is_mixed = mu_state_level(state) < MU_FEATURE_FENCE_REQUEST;

    if (*action && !is_off(action) && strcmp(action, "reboot") != 0) {
        mu_errbuf_set(err, "invalid fencing action \"%.40s\": expected off or reboot", action);
        return -EBADMSG;
    }
    if (container && is_off(action)) {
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
    if (is_mixed && is_off(action) && !is_off(state->config->options.fencing_action)) {
        mu_errbuf_set(err,
                      "cannot power off node \"%s\": a member runs a release before 0.4; upgrade "
                      "all members, or set the property fencing-action=off",
                      node->name);
        return -EPROTO;
    }
    return 0;
}

static void
fencing_start(struct mu_apply *apply, uint32_t node_id, const char *action)
{
    struct mu_pair cause = {MU_FENCE_CAUSE, "fencing was requested"};
    const struct mu_state_action fencing = {.task = is_off(action) ? MU_TASK_FENCE_OFF
                                                                   : MU_TASK_FENCE_REBOOT,
                                            .meta = &cause,
                                            .meta_count = 1};

    mu_apply_touch(apply);
    (void)mu_fence_begin(apply, node_id, &fencing, MU_PLAN_NONE);
}

void
mu_fence_request_power_off(struct mu_apply *apply, uint32_t node_id)
{
    if (means_find(apply, mu_state_find_node(apply->state, node_id)) == MEANS_DEVICE) {
        fencing_start(apply, node_id, "off");
    }
}

static const char *
obstacle_find(const struct mu_state *state, const struct mu_state_node *node, const char *action,
              enum means means)
{
    if (node->state == MU_NODE_STATE_DOWN && means != MEANS_DEVICE) {
        return "it is offline, so it cannot fence itself, and no fence device can fence it; "
               "add a fence device, or power the node off manually";
    }
    if (node->state == MU_NODE_STATE_DOWN && !has_quorum(state)) {
        return "this partition has no quorum; try again when quorum is restored";
    }
    if (is_off(action) && means == MEANS_WATCHDOG) {
        return "a watchdog cannot power it off; request a reboot, or add a fence device";
    }
    return NULL;
}

/* The scheduler restarts the container, unless it is stopped already. */
static void
guest_request(struct mu_apply *apply, struct mu_state_node *guest, const char *container)
{
    (void)mu_state_set_attribute(apply->state, guest, "terminate", "true");
    if (guest->state == MU_NODE_STATE_DOWN && !mu_safety_may_run(apply->state, container, guest)) {
        mu_guest_record_fencing(apply, guest, "its container has stopped");
    }
}

static int
machine_request(struct mu_apply *apply, struct mu_state_node *node, const char *action,
                struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    struct mu_state_fence *pending = mu_state_find_fence(state, node->id);
    enum means means = means_find(apply, node);
    const char *obstacle = obstacle_find(state, node, action, means);

    if (obstacle) {
        mu_errbuf_set(err, "cannot fence node \"%s\": %s", node->name, obstacle);
        return -EPROTO;
    }
    action = mu_fence_request_is_off(state, node) ? "off" : action;
    (void)mu_state_set_attribute(state, node, "terminate", "true");
    (void)mu_state_set_attribute(state, node, MU_DEVICE_REQUESTED_ACTION, *action ? action : NULL);
    if (!pending && means != MEANS_NONE && has_quorum(state)) {
        fencing_start(apply, node->id, *action ? action : state->config->options.fencing_action);
    } else if (pending) {
        mu_fence_hasten(state, pending);
    }
    return 0;
}

int
mu_fence_request_apply(struct mu_apply *apply, struct mu_state_node *node, const char *action,
                       struct mu_errbuf *err)
{
    const char *container = mu_remotes_find_container(apply->state, node);
    int r;

    if (mu_state_level(apply->state) < MU_FEATURE_FENCE_REQUEST) {
        (void)mu_state_set_attribute(apply->state, node, "terminate", "true");
        return 0;
    }
    r = mu_fence_request_check(apply->state, node, action, err);
    if (r < 0) {
        return r;
    }
    if (container) {
        guest_request(apply, node, container);
        return 0;
    }
    return machine_request(apply, node, action, err);
}
