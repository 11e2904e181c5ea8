/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/fence_schedule.h"

#include "model/device.h"
#include "replica/fence_methods.h"

enum {
    /* After a change: more may follow. */
    CALM_MS = 15000,
    /* While a node cannot be fenced: the change might be the fix. */
    FAULT_CALM_MS = 1000,
};

bool
mu_fence_schedule_runs_device_checks(const struct mu_core *core)
{
    const struct mu_config *config = mu_core_get_state(core)->config;

    return config && mu_core_is_quorate(core) &&
           mu_core_get_coordinator(core) == mu_core_get_node_id(core) &&
           mu_device_check_interval_ms(config) > 0;
}

struct mu_instant
mu_fence_schedule_due_after_change(const struct mu_fence_schedule *schedule, struct mu_instant now)
{
    return mu_instant_after(now, schedule->has_fault ? FAULT_CALM_MS : CALM_MS);
}

struct mu_fence_schedule_step
mu_fence_schedule_step(struct mu_fence_schedule *schedule, const struct mu_state *state,
                       bool is_idle, struct mu_instant now)
{
    int64_t interval_ms = mu_device_check_interval_ms(state->config);
    struct mu_digest devices;
    bool is_due;

    if (!is_idle) {
        return (struct mu_fence_schedule_step){
            .next = mu_fence_schedule_due_after_change(schedule, now)};
    }
    devices = mu_fence_methods_digest(state);
    is_due = schedule->checked.ms == INT64_MAX || !mu_digest_is_equal(devices, schedule->devices) ||
             mu_instant_is_due(mu_instant_after(schedule->checked, interval_ms), now);
    if (is_due) {
        schedule->devices = devices;
        schedule->checked = now;
    }
    return (struct mu_fence_schedule_step){is_due,
                                           mu_instant_after(schedule->checked, interval_ms)};
}

/* Results for other devices replace the scheduled ones, which an undone change cannot restore. */
void
mu_fence_schedule_record_check(struct mu_fence_schedule *schedule, const struct mu_state *state,
                               struct mu_instant now)
{
    schedule->checked = now;
    if (state && state->config &&
        !mu_digest_is_equal(mu_fence_methods_digest(state), schedule->devices)) {
        schedule->devices = (struct mu_digest){0};
    }
}
