/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/usage.h"

#include <stdlib.h>

#include "base/panic.h"
#include "daemon/load/census.h"
#include "daemon/load/history_file.h"
#include "load/meter.h"
#include "sys/clock.h"
#include "sys/worker.h"

enum { STORE_MS = 60 * 60 * 1000 };

static const size_t ARENA_SIZE_MAX = (size_t)1 << 30;

/* One measurement. The arrays are in the order of the targets. */
struct round {
    struct mu_arena arena;
    struct mu_load_targets targets;
    uint64_t targets_sum;
    struct mu_load_resource *resources;
    int64_t *averaged_ms; /* The time that the smoothed figures stand for. */
    struct mu_instant at;
};

struct mu_load_usage {
    struct mu_worker_item work;
    struct mu_load_usage_config config;
    struct mu_worker *worker;
    bool is_busy;
    bool is_closing;

    /* These belong to the thread while it runs. */
    struct mu_load_census census;
    struct mu_load_history_file file;
    struct mu_instant store_due;
    struct round last, next;
    int64_t smooth_ms;
    bool is_incomplete;
};

/* ---- In the thread ------------------------------------------------------------------- */

static void
resource_measure(struct mu_load_usage *usage, uint32_t index, const struct mu_load_tally *tally)
{
    const struct mu_load_target *target = &usage->next.targets.items[index];
    struct mu_load_resource *resource = &usage->next.resources[index];
    uint32_t before = mu_load_targets_find(&usage->last.targets, target->id);
    int64_t elapsed_ms = usage->next.at.ms - usage->last.at.ms;
    bool is_known = tally && (tally->processes_count > 0 || target->is_processless);

    *resource = (struct mu_load_resource){
        .id = target->id,
        .cpu_milli = is_known && before != UINT32_MAX
                         ? mu_load_cpu_rate(0, tally->cpu_us, elapsed_ms)
                         : MU_LOAD_UNKNOWN,
        .memory_mib = is_known ? mu_load_bytes_to_mib(tally->memory_bytes) : MU_LOAD_UNKNOWN};
    usage->is_incomplete |= before == UINT32_MAX;
    mu_load_history_add_usage(mu_load_history_file_get(&usage->file), resource, elapsed_ms,
                              mu_clock_wall_ms());
    if (resource->cpu_milli >= 0) {
        int64_t past_ms = usage->last.averaged_ms[before];

        past_ms = past_ms < usage->smooth_ms ? past_ms : usage->smooth_ms;
        resource->cpu_milli = mu_load_smooth(usage->last.resources[before].cpu_milli, past_ms,
                                             resource->cpu_milli, elapsed_ms);
        usage->next.averaged_ms[index] = past_ms + elapsed_ms;
    }
}

static void
measurement_run(struct mu_worker_item *work)
{
    struct mu_load_usage *usage = (struct mu_load_usage *)work;
    struct round *next = &usage->next;
    uint32_t count = next->targets.count;
    struct mu_load_tally *tallies = mu_arena_new(&next->arena, struct mu_load_tally, count + 1);
    bool is_counted = mu_load_census_measure_usage(
        &usage->census, &next->targets, next->targets_sum != usage->last.targets_sum, tallies);

    next->at = mu_clock_now();
    next->resources = mu_arena_new(&next->arena, struct mu_load_resource, count + 1);
    next->averaged_ms = mu_arena_new(&next->arena, int64_t, count + 1);
    usage->is_incomplete = false;
    for (uint32_t i = 0; i < count; i++) {
        resource_measure(usage, i, is_counted ? &tallies[i] : NULL);
    }
    if (!is_counted) {
        next->targets.count = 0; /* The next count has nothing to compare with. */
    }
    if (mu_instant_is_due(usage->store_due, next->at)) {
        mu_load_history_file_store(&usage->file);
        usage->store_due = mu_instant_after(next->at, STORE_MS);
    }
    mu_arena_done(&usage->last.arena);
    usage->last = *next;
    mu_arena_init(&next->arena, ARENA_SIZE_MAX);
}

/* ---- In the loop --------------------------------------------------------------------- */

static void
measurement_finish(struct mu_worker_item *work)
{
    struct mu_load_usage *usage = (struct mu_load_usage *)work;

    if (!usage->is_closing) {
        usage->is_busy = false;
        usage->config.done(usage->config.user, &(struct mu_load_usage_result){
                                                   .resources = usage->last.resources,
                                                   .resources_count = usage->last.targets.count,
                                                   .processes_count = usage->census.processes.count,
                                                   .is_incomplete = usage->is_incomplete});
    }
}

bool
mu_load_usage_start(struct mu_load_usage *usage, const struct mu_load_targets *targets,
                    uint64_t targets_sum, int64_t smooth_ms)
{
    if (usage->is_busy) {
        return false;
    }
    mu_arena_done(&usage->next.arena);
    usage->next.targets = mu_load_targets_copy(targets, &usage->next.arena);
    usage->next.targets_sum = targets_sum;
    usage->smooth_ms = smooth_ms;
    usage->is_busy = mu_worker_submit(usage->worker, &usage->work);
    return usage->is_busy;
}

struct mu_load_usage *
mu_load_usage_new(const struct mu_load_usage_config *config)
{
    struct mu_load_usage *usage = calloc(1, sizeof(*usage));

    mu_assert(usage);
    usage->config = *config;
    usage->work = (struct mu_worker_item){.run = measurement_run, .finish = measurement_finish};
    usage->worker =
        mu_worker_new(&(struct mu_worker_config){.loop = config->loop, .is_on_demand = true});
    if (!usage->worker) {
        free(usage);
        return NULL;
    }
    mu_load_census_init(&usage->census, "/proc");
    mu_load_history_file_open(&usage->file, config->state_directory);
    mu_arena_init(&usage->last.arena, ARENA_SIZE_MAX);
    mu_arena_init(&usage->next.arena, ARENA_SIZE_MAX);
    usage->store_due = mu_instant_after(mu_clock_now(), STORE_MS);
    return usage;
}

void
mu_load_usage_free(struct mu_load_usage *usage)
{
    if (!usage) {
        return;
    }
    usage->is_closing = true;
    if (mu_worker_free(usage->worker, usage->is_busy ? 0 : MU_WORKER_NO_TIMEOUT)) {
        mu_load_history_file_store(&usage->file);
        mu_load_history_file_close(&usage->file);
        mu_load_census_done(&usage->census);
        mu_arena_done(&usage->last.arena);
        mu_arena_done(&usage->next.arena);
        free(usage);
    }
}
