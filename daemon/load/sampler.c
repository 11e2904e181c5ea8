/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/sampler.h"

#include <stdlib.h>

#include "base/panic.h"
#include "daemon/load/host.h"
#include "daemon/load/jobs.h"
#include "daemon/load/usage.h"
#include "load/interval.h"
#include "load/report.h"
#include "sys/clock.h"

static const size_t ARENA_SIZE_MAX = (size_t)1 << 30;

struct resources {
    struct mu_arena arena;
    const struct mu_load_resource *items;
    uint32_t count;
    struct mu_load_interval pace;
    uint64_t targets_sum;      /* When the last measurement started. */
    struct mu_instant started; /* Of the last measurement. */
    bool is_running;
};

struct mu_load_sampler {
    struct mu_load_sampler_config config;
    struct mu_loop_timer timer;
    struct mu_load_context context; /* As of the newest sample. */
    struct mu_load_meter meter;
    struct mu_load load; /* The newest sample. */
    struct mu_arena sent_arena;
    struct mu_load sent;
    struct mu_instant heartbeat_due;
    struct mu_instant paid_until; /* See mu_load_interval_admit_report(). */
    struct mu_load_usage *usage;
    struct resources resources;
    struct mu_load_jobs jobs;
    struct mu_load_host host;
};

static bool
is_report_due(struct mu_load_sampler *sampler, const struct mu_load *load, struct mu_instant now)
{
    return mu_instant_is_due(sampler->heartbeat_due, now) ||
           (mu_load_has_changed(&sampler->sent, load) &&
            mu_load_interval_admit_report(&sampler->paid_until, now,
                                          sampler->context.policy.hold_ms,
                                          sampler->context.reporters_count));
}

static void
report_if_due(struct mu_load_sampler *sampler, struct mu_instant now)
{
    struct mu_load load = mu_load_advance_age(&sampler->load, now.ms - sampler->meter.last.at.ms);

    load.containment = sampler->jobs.containment;
    load.resources = sampler->resources.items;
    load.resources_count = sampler->resources.count;
    load.jobs = sampler->jobs.items;
    load.jobs_count = sampler->jobs.count;
    if (!is_report_due(sampler, &load, now)) {
        return;
    }
    mu_arena_reset(&sampler->sent_arena);
    sampler->sent = mu_load_copy(&load, &sampler->sent_arena);
    sampler->heartbeat_due = mu_instant_after(now, MU_LOAD_HEARTBEAT_MS);
    sampler->config.report(sampler->config.user, &load);
}

static void
on_usage(void *user, const struct mu_load_usage_result *result)
{
    struct mu_load_sampler *sampler = user;
    struct resources *resources = &sampler->resources;

    mu_arena_reset(&resources->arena);
    resources->count = result->resources_count;
    resources->items =
        mu_load_copy_resources(result->resources, resources->count, &resources->arena);
    resources->pace.processes_count = result->processes_count;
    resources->pace.is_changing = result->is_incomplete;
    resources->is_running = false;
    report_if_due(sampler, mu_clock_now());
}

static void
resources_sample(struct mu_load_sampler *sampler, struct mu_instant now)
{
    struct resources *resources = &sampler->resources;
    struct mu_load_interval pace = resources->pace;
    int64_t elapsed_ms = now.ms - resources->started.ms;
    uint64_t sum = sampler->context.targets_sum;
    struct mu_load_targets targets;
    struct mu_arena arena;

    if (resources->is_running && elapsed_ms > MU_LOAD_STALE_MS) {
        resources->count = 0;
    }
    if (resources->is_running || !sampler->context.has_targets) {
        return;
    }
    pace.hold_ms = sampler->context.policy.hold_ms;
    pace.is_overloaded = mu_load_is_overloaded(&sampler->load);
    pace.is_changing |= sum != resources->targets_sum;
    if (elapsed_ms < mu_load_interval_resources_ms(&pace)) {
        return;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    targets = sampler->config.targets(sampler->config.user, &arena);
    if (mu_load_usage_start(sampler->usage, &targets, sum, mu_load_interval_smooth_ms(&pace))) {
        resources->is_running = true;
        resources->targets_sum = sum;
        resources->started = now;
    }
    mu_arena_done(&arena);
}

static void
on_timer(void *user)
{
    struct mu_load_sampler *sampler = user;
    struct mu_load_counters counters = mu_load_host_read(&sampler->host);

    counters.at = mu_clock_now();
    sampler->context = sampler->config.context(sampler->config.user);
    counters.has_jobs = sampler->context.has_jobs;
    mu_load_jobs_sample(&sampler->jobs, &counters);
    sampler->load = mu_load_meter_add_sample(&sampler->meter, &counters, sampler->context.policy);
    resources_sample(sampler, counters.at);
    report_if_due(sampler, counters.at);
    mu_loop_timer_arm(&sampler->timer, mu_instant_after(counters.at, MU_LOAD_SAMPLE_MS));
}

void
mu_load_sampler_start(struct mu_load_sampler *sampler)
{
    sampler->heartbeat_due = mu_clock_now();
    mu_loop_timer_arm(&sampler->timer, mu_clock_now());
}

struct mu_load_sampler *
mu_load_sampler_new(const struct mu_load_sampler_config *config)
{
    struct mu_load_sampler *sampler = calloc(1, sizeof(*sampler));

    mu_assert(sampler);
    sampler->config = *config;
    sampler->usage = mu_load_usage_new(
        &(struct mu_load_usage_config){config->loop, config->state_directory, on_usage, sampler});
    if (!sampler->usage) {
        free(sampler);
        return NULL;
    }
    mu_arena_init(&sampler->sent_arena, ARENA_SIZE_MAX);
    mu_arena_init(&sampler->resources.arena, ARENA_SIZE_MAX);
    mu_load_host_init(&sampler->host, "/proc");
    mu_loop_timer_init(&sampler->timer, config->loop, on_timer, sampler);
    return sampler;
}

void
mu_load_sampler_free(struct mu_load_sampler *sampler)
{
    if (sampler) {
        mu_loop_timer_disarm(&sampler->timer);
        mu_load_usage_free(sampler->usage);
        mu_arena_done(&sampler->sent_arena);
        mu_arena_done(&sampler->resources.arena);
        free(sampler);
    }
}
