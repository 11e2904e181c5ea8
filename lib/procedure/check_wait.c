/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/check_wait.h"

#include "base/text.h"
#include "health/hold_time.h"
#include "model/health_check.h"
#include "replica/state.h"

enum { REPORT_MS = 1000, CLOCK_SLACK_MS = 60000 };

struct evidence {
    int64_t operation_ms; /* The last operation that does not recur. */
    int64_t monitor_ms;   /* The last change of a recurring monitor; 0: there is none. */
    const struct mu_status_op *objection; /* A monitor that denies a pass, or null. */
};

static struct evidence
evidence_read(const struct mu_status_resource *history)
{
    struct evidence found = {0};

    for (uint32_t i = 0; i < history->ops_count; i++) {
        const struct mu_status_op *op = &history->ops[i];
        const bool is_recurring = op->key.interval_ms > 0;
        int64_t *last_ms = is_recurring ? &found.monitor_ms : &found.operation_ms;

        if (op->status != MU_OP_STATUS_DONE ||
            (is_recurring && (op->is_failure || op->rc == MU_RC_NOT_RUNNING))) {
            continue;
        }
        *last_ms = op->last_change_ms > *last_ms ? op->last_change_ms : *last_ms;
        if (is_recurring && (op->rc == MU_RC_DEGRADED || op->rc == MU_RC_DEGRADED_PROMOTED ||
                             op->rc == MU_RC_HEALTH_CHECK)) {
            found.objection = op;
        }
    }
    return found;
}

static enum mu_check_wait_state
evidence_evaluate(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char *id,
                  const struct evidence *found, int64_t since_ms)
{
    const int64_t now_ms = snapshot->now_ms;
    const uint32_t primitive =
        found->monitor_ms != 0 ? mu_state_find_primitive(snapshot->config, id) : MU_CONFIG_NONE;
    const struct mu_health_check check = mu_health_check_read(snapshot->config, primitive, now_ms);
    /* A clock that is set back must not prolong the wait by as much. */
    const int64_t grace_end_ms =
        found->operation_ms <= now_ms + CLOCK_SLACK_MS ? found->operation_ms + check.grace_ms : 0;
    const int64_t passed_ms = found->monitor_ms < grace_end_ms ? found->monitor_ms : grace_end_ms;
    int64_t wait_ms;

    if (!check.target) {
        return MU_CHECK_WAIT_PASSED;
    }
    if (found->objection && now_ms < grace_end_ms) {
        return MU_CHECK_WAIT_PENDING;
    }
    if (found->objection) {
        return found->objection->last_change_ms > since_ms ? MU_CHECK_WAIT_OVERDUE
                                                           : MU_CHECK_WAIT_PASSED;
    }
    /* Even without a hold time, the first check must have had time to object. */
    wait_ms = mu_hold_time_read(arena, snapshot->config, primitive, now_ms).wait_ms;
    if (wait_ms == 0) {
        wait_ms = (check.patience_ms > 0 ? check.patience_ms : check.timeout_ms) + REPORT_MS;
    }
    return now_ms < passed_ms + wait_ms ? MU_CHECK_WAIT_PENDING : MU_CHECK_WAIT_PASSED;
}

static const char *
evidence_describe(struct mu_arena *arena, const char *id, const char *node,
                  const struct evidence *found)
{
    const char *reason;

    if (!found->objection) {
        return mu_text_make(arena, "resource \"%s\" on node \"%s\" is in its hold time", id, node);
    }
    reason = found->objection->exit_reason;
    return mu_text_make(
        arena,
        "resource \"%s\" on node \"%s\" is not known to serve clients (%s); fix the service or its health check",
        id, node, reason && *reason ? reason : "its monitor is degraded");
}

/* The observer starts anew after each operation in the group of 'primitive'. */
static int64_t
group_change_ms(const struct mu_snapshot *snapshot, const struct mu_status_node *node,
                uint32_t primitive)
{
    const struct mu_config *config = snapshot->config;
    int64_t last_ms = 0;

    for (uint32_t i = 0; i < node->resources_count; i++) {
        const uint32_t other = mu_state_find_primitive(config, node->resources[i].id);
        const int64_t own_ms = evidence_read(&node->resources[i]).operation_ms;

        if (other != MU_CONFIG_NONE && own_ms > last_ms &&
            own_ms <= snapshot->now_ms + CLOCK_SLACK_MS &&
            mu_config_outermost(config, other) == mu_config_outermost(config, primitive)) {
            last_ms = own_ms;
        }
    }
    return last_ms;
}

/* An early failure is not final, because a new observer reports even a single one. */
static struct mu_check_wait
outside_evaluate(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                 const struct mu_status_node *node, const char *id)
{
    const uint32_t primitive = mu_state_find_primitive(snapshot->config, id);
    const struct mu_hold_time_outside outside =
        mu_hold_time_read_outside(arena, snapshot, primitive, node->name);

    if (outside.wait_ms > 0 &&
        snapshot->now_ms < group_change_ms(snapshot, node, primitive) + outside.wait_ms) {
        return (struct mu_check_wait){
            MU_CHECK_WAIT_PENDING,
            mu_text_make(arena, "resource \"%s\" on node \"%s\" is being checked from another node",
                         id, node->name)};
    }
    if (!outside.observer) {
        return (struct mu_check_wait){0};
    }
    return (struct mu_check_wait){
        MU_CHECK_WAIT_UNREACHABLE,
        mu_text_make(arena,
                     "resource \"%s\" answers on node \"%s\", but not from node \"%s\" (%s); "
                     "first fix the firewall or the network between them, or move the service "
                     "with \"muster resource move\"",
                     id, node->name, outside.observer, outside.cause)};
}

struct mu_check_wait
mu_check_wait_find(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char *id,
                   int64_t since_ms)
{
    struct mu_check_wait worst = {0};

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        for (uint32_t k = 0; k < node->resources_count; k++) {
            const struct mu_status_resource *history = &node->resources[k];
            enum mu_check_wait_state state;
            struct evidence found;

            if (id && !mu_text_is_instance(history->id, id)) {
                continue;
            }
            found = evidence_read(history);
            state = evidence_evaluate(arena, snapshot, history->id, &found, since_ms);
            if (state > worst.state) {
                worst = (struct mu_check_wait){
                    state, evidence_describe(arena, history->id, node->name, &found)};
            }
            if (found.monitor_ms != 0) {
                const struct mu_check_wait outside =
                    outside_evaluate(arena, snapshot, node, history->id);

                worst = outside.state > worst.state ? outside : worst;
            }
        }
    }
    return worst;
}
