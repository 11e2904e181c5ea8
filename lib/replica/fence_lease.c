/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/fence_lease.h"

#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "model/device.h"
#include "replica/fence_private.h"

/* A failed request harms no device, so it is repeated soon and for ever. */
static const int64_t RETRY_MS = 1000;
static const int64_t RETRY_LATER_MS = 5000;
enum {
    RETRIES_PROMPT = 10,
    RANKS_COUNT = 3,
    ID_ATTEMPT_BITS = 24,
};

struct mu_lease_status
mu_fence_lease_status(const struct mu_state_node *node)
{
    struct mu_lease_status status = mu_lease_read_status(
        &(struct mu_status_node){.attributes = node->attributes,
                                 .attributes_count = node->is_remote ? 0 : node->attributes_count});

    /* A remote node can set its own attributes, so only its row counts for decisions. */
    if (node->is_remote) {
        const struct mu_lease_status shown = mu_lease_read_status(&(struct mu_status_node){
            .attributes = node->attributes, .attributes_count = node->attributes_count});

        status.watchdog = shown.watchdog;
        status.timing = shown.timing;
        status.last_test = shown.last_test;
        status.state = node->remote.lease_wait_ms > 0 ? MU_LEASE_ARMED : MU_LEASE_UNARMED;
        status.outage_ms = node->remote.lease_ms;
        status.wait_ms = node->remote.lease_wait_ms;
    }
    return status;
}

static struct mu_lease_status
node_lease_status(const struct mu_state *state, uint32_t node_id)
{
    static const struct mu_state_node no_node;
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    return mu_fence_lease_status(node ? node : &no_node);
}

/* A guard that is unarmed can still prove an expiry; one without a lease cannot. */
static unsigned
executor_rank(enum mu_lease_state state)
{
    return state == MU_LEASE_ARMED || state == MU_LEASE_DEGRADED ? 0
           : state == MU_LEASE_LAPSED                            ? 2
                                                                 : 1;
}

uint32_t
mu_fence_lease_choose_executor(const struct mu_state *state, const struct mu_state_fence *fence,
                               uint32_t device, struct mu_arena *arena)
{
    struct mu_params_context context = {
        .config = state->config, .resource = device, .now_ms = state->wall_ms};
    uint32_t candidates[MU_MEMBERS_COUNT_MAX];
    uint32_t count = 0;

    for (unsigned rank = 0; rank < RANKS_COUNT; rank++) {
        for (uint32_t i = 0; i < state->members_count; i++) {
            const struct mu_state_node *node = mu_state_find_node(state, state->members[i].node_id);

            if (!node || node->id == fence->target_id ||
                (node->state != MU_NODE_STATE_ACTIVE && node->state != MU_NODE_STATE_LEAVING)) {
                continue;
            }
            context.node = mu_state_node_status(state, node->id, arena);
            if (executor_rank(mu_lease_read_status(context.node).state) == rank &&
                (device == MU_CONFIG_NONE || !mu_device_is_banned(&context))) {
                candidates[count++] = node->id;
            }
        }
    }
    return count > 0 ? candidates[fence->lease_attempt % count] : 0;
}

static int64_t
device_delay_ms(const struct mu_state *state, const struct mu_state_fence *fence, uint32_t device,
                struct mu_arena *arena)
{
    const struct mu_params_context context = {
        .config = state->config, .resource = device, .now_ms = state->wall_ms};
    int64_t delay_ms = mu_fence_first_delay_ms(state, fence, device, arena);

    /* The agent's own "delay" protects a node, and the lease must not overtake it. */
    if (device != MU_CONFIG_NONE) {
        int64_t own_ms = mu_device_delay_ms(arena, &context, "delay", "");

        delay_ms += own_ms < INT32_MAX ? own_ms : INT32_MAX;
    }
    return delay_ms;
}

/* A guard applies the delay only while the target renews its lease. So it costs nothing after
 * a crash, and every retry can have it for as long as the target might be fencing us. */
int64_t
mu_fence_lease_delay_ms(const struct mu_state *state, const struct mu_state_fence *fence,
                        const struct mu_fence_lease_role *role, struct mu_arena *arena)
{
    int64_t first_ms = device_delay_ms(state, fence, role->first_device, arena);
    int64_t own_ms =
        role->device == MU_CONFIG_NONE ? 0 : device_delay_ms(state, fence, role->device, arena);

    if (fence->lease_attempt > 0 && mu_state_find_member(state, fence->target_id)) {
        return 0;
    }
    return first_ms > own_ms ? first_ms : own_ms;
}

int64_t
mu_fence_lease_expiry_ms(const struct mu_state *state, uint32_t target_id, struct mu_arena *arena)
{
    const struct mu_lease_policy policy =
        mu_lease_read_policy(arena, state->config, state->wall_ms);
    int64_t reported_ms = node_lease_status(state, target_id).wait_ms;

    /* A voter waits for less than three times the outage; see mu_guard_fencing_wait_ms(). */
    return (reported_ms > 3 * policy.outage_ms ? reported_ms : 3 * policy.outage_ms) +
           (policy.least_ms < 0 ? 2 * reported_ms : policy.least_ms);
}

bool
mu_fence_lease_find_obstacle(const struct mu_state *state, uint32_t target_id,
                             struct mu_failure_reason *ret_obstacle)
{
    const struct mu_lease_status status = node_lease_status(state, target_id);

    if (status.state != MU_LEASE_UNARMED) {
        return false;
    }
    *ret_obstacle = (struct mu_failure_reason){.code = MU_FAILURE_UNARMED, .text = status.problem};
    return true;
}

bool
mu_fence_lease_is_armed(const struct mu_state *state, uint32_t target_id)
{
    enum mu_lease_state reported = node_lease_status(state, target_id).state;

    return reported != MU_LEASE_UNKNOWN && reported != MU_LEASE_UNARMED;
}

static uint32_t
lease_attempt_id(const struct mu_state_fence *fence)
{
    return MU_FENCE_LEASE_ATTEMPT | fence->lease_attempt;
}

/* Returns the executor of the standing request of 'fence', or 0. */
static uint32_t
executor_find(const struct mu_state *state, const struct mu_state_fence *fence,
              struct mu_arena *arena, struct mu_fence_lease_role *ret_role)
{
    const struct mu_state_node *target = mu_state_find_node(state, fence->target_id);

    if (target && target->is_remote) {
        return 0; /* No guard knows its lease. */
    }
    *ret_role = mu_fence_find_lease_role(state, fence, arena);
    if (ret_role->is_step) {
        return fence->executor_id;
    }
    return ret_role->is_sufficient && fence->lease_due_ms == 0
               ? mu_fence_lease_choose_executor(state, fence, ret_role->device, arena)
               : 0;
}

bool
mu_fence_lease_is_expected_result(const struct mu_state *state, const struct mu_state_fence *fence,
                                  const struct mu_body_result *body, uint32_t sender_id,
                                  struct mu_arena *arena)
{
    struct mu_fence_lease_role role;

    return body->attempt == lease_attempt_id(fence) && sender_id != 0 &&
           executor_find(state, fence, arena, &role) == sender_id;
}

void
mu_fence_lease_cancel_request(const struct mu_state *state, struct mu_state_fence *fence)
{
    fence->lease_attempt++;
    fence->lease_due_ms =
        state->time_ms + (fence->lease_attempt <= RETRIES_PROMPT ? RETRY_MS : RETRY_LATER_MS);
}

uint32_t
mu_fence_lease_list_requests(const struct mu_state *state, uint32_t executor_id,
                             struct mu_arena *arena, const struct mu_fence_lease **ret_requests)
{
    MU_VEC(struct mu_fence_lease) requests = {0};

    for (uint32_t i = 0; i < state->fences_count && requests.count < MU_MEMBERS_COUNT_MAX; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        struct mu_fence_lease_role role;

        if (executor_id == 0 || executor_find(state, fence, arena, &role) != executor_id) {
            continue;
        }
        *mu_vec_add(arena, &requests) = (struct mu_fence_lease){
            .id = (fence->op_id << ID_ATTEMPT_BITS) + fence->lease_attempt + 1,
            .op_id = fence->op_id,
            .attempt = lease_attempt_id(fence),
            .target_id = fence->target_id,
            .delay_ms = mu_fence_lease_delay_ms(state, fence, &role, arena),
            .is_off = strcmp(fence->action, "off") == 0};
    }
    *ret_requests = requests.items;
    return (uint32_t)requests.count;
}

struct mu_body_result
mu_fence_lease_make_result(const struct mu_fence_lease *request, const char *failure)
{
    return (struct mu_body_result){.op_id = request->op_id,
                                   .attempt = request->attempt,
                                   .result = {.end = MU_OP_END_EXITED,
                                              .rc = failure ? 1 : 0,
                                              .exec_ms = -1,
                                              .reason = failure ? failure : ""},
                                   .params_digest = "",
                                   .parts = mu_state_no_parts()};
}

const struct mu_state_fence *
mu_fence_lease_find_completed(const struct mu_state *state, uint32_t target_id)
{
    for (uint32_t i = state->fences_count; i-- > 0;) {
        const struct mu_state_fence *fence = &state->fences[i];

        if (fence->target_id == target_id && fence->state == MU_FENCE_DONE &&
            strcmp(fence->action, "on") != 0) {
            return fence->is_by_lease ? fence : NULL;
        }
    }
    return NULL;
}
