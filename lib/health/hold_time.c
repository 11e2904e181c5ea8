/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "health/hold_time.h"

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "health/outside_mark.h"
#include "model/health_check.h"
#include "model/lookup.h"

enum {
    DEFAULT_MS = 5000,
    DEFAULT_MONITOR_MS_MAX = 30000, /* A slower monitor is awaited only on request. */
    CLOCK_SLACK_MS = 60000,
    OBSERVER_LAG_MS = 1500, /* To notice a start, and to publish the verdict. */
};

/* Each role has its own monitors, of which the fastest counts. */
static int64_t
monitor_interval_ms(struct mu_arena *arena, const struct mu_params_context *context)
{
    const struct mu_config_resource *resource = &context->config->resources[context->resource];
    int64_t fastest_ms[2] = {0};

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        const struct mu_config_op *op = &resource->ops[i];
        struct mu_params params;
        int64_t *known_ms;

        if (op->interval_ms <= 0 || op->interval_ms > INT32_MAX) {
            continue;
        }
        mu_params_resolve_values(arena, context, op->name, op->interval_ms, &params);
        known_ms = &fastest_ms[params.role == MU_ROLE_PROMOTED];
        if (params.is_enabled && params.role != MU_ROLE_STOPPED &&
            (*known_ms == 0 || op->interval_ms < *known_ms)) {
            *known_ms = op->interval_ms;
        }
    }
    return fastest_ms[0] > fastest_ms[1] ? fastest_ms[0] : fastest_ms[1];
}

/* Returns how long a service can hang before 'check' reports it, or 0 if there is no check. */
static int64_t
detection_ms(struct mu_health_check check)
{
    const int64_t period_ms =
        check.interval_ms > check.timeout_ms ? check.interval_ms : check.timeout_ms;

    return check.target ? check.failures * period_ms + check.timeout_ms : 0;
}

struct mu_hold_time
mu_hold_time_read(struct mu_arena *arena, const struct mu_config *config, uint32_t primitive,
                  int64_t now_ms)
{
    const struct mu_params_context context = {
        .config = config, .resource = primitive, .now_ms = now_ms};
    const struct mu_config_resource *resource = &config->resources[primitive];
    const int64_t own_ms = mu_value_duration_ms(mu_params_meta(&context, "hold-time", NULL), -1);
    const bool is_set = own_ms >= 0 && own_ms <= INT32_MAX;
    const int64_t check_ms = detection_ms(mu_health_check_read(config, primitive, now_ms));
    struct mu_hold_time hold = {.monitor_ms = monitor_interval_ms(arena, &context)};

    if (own_ms == 0 || (!is_set && (resource->agent_class == MU_AGENT_FENCE ||
                                    resource->remote_node != MU_CONFIG_NONE))) {
        return hold;
    }
    hold.is_configured = is_set || check_ms > 0;
    if (hold.is_configured) {
        hold.wait_ms = (is_set ? own_ms : DEFAULT_MS) + (check_ms > 0 ? check_ms : hold.monitor_ms);
    } else if (hold.monitor_ms > 0) {
        hold.wait_ms =
            DEFAULT_MS + (hold.monitor_ms <= DEFAULT_MONITOR_MS_MAX ? hold.monitor_ms : 0);
    }
    return hold;
}

int64_t
mu_hold_time_find_end(const struct mu_hold_time *hold, const struct mu_status_resource *history,
                      int64_t now_ms)
{
    int64_t started_ms = 0;
    int64_t exec_ms = 0;

    for (uint32_t i = 0; hold->wait_ms > 0 && i < history->ops_count; i++) {
        const struct mu_status_op *op = &history->ops[i];

        if (op->is_failure || op->status != MU_OP_STATUS_DONE || op->rc != op->expected_rc) {
            continue;
        }
        if (op->key.interval_ms > 0) {
            exec_ms = op->exec_ms > exec_ms ? op->exec_ms : exec_ms;
        } else if (op->task == MU_OP_TASK_START || op->task == MU_OP_TASK_PROMOTE ||
                   op->task == MU_OP_TASK_MIGRATE_FROM) {
            started_ms = op->last_change_ms;
        }
    }
    /* A clock that is set back must not prolong the wait by as much. */
    return started_ms > 0 && started_ms <= now_ms + CLOCK_SLACK_MS &&
                   now_ms < started_ms + hold->wait_ms + exec_ms
               ? started_ms + hold->wait_ms + exec_ms
               : 0;
}

struct mu_hold_time_outside
mu_hold_time_read_outside(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                          uint32_t primitive, const char *holder)
{
    const int64_t check_ms =
        detection_ms(mu_health_check_read(snapshot->config, primitive, snapshot->now_ms));
    const size_t length = strlen(holder);
    struct mu_hold_time_outside outside = {0};
    const char *passed;
    const char *lost;

    if (check_ms == 0) {
        return outside;
    }
    passed = mu_text_make(arena, MU_OUTSIDE_CHECK_PASSED "%s",
                          snapshot->config->resources[primitive].id);
    lost =
        mu_text_make(arena, MU_OUTSIDE_CHECK_LOST "%s", snapshot->config->resources[primitive].id);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];
        const char *value = mu_pair_find(node->attributes, node->attributes_count, lost);

        if (!node->is_member) {
            continue;
        }
        if (mu_pair_find(node->attributes, node->attributes_count, passed)) {
            outside.wait_ms = check_ms + OBSERVER_LAG_MS;
        }
        if (value && strncmp(value, holder, length) == 0 && value[length] == ' ') {
            outside.observer = node->name;
            outside.cause = mu_text_clean(arena, value + length + 1, MU_TEXT_LINE);
        }
    }
    return outside;
}
