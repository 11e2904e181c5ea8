/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/meter.h"

enum {
    SMOOTH_MS = 2000,
    /* An interruption takes this many times its length off a streak. */
    STREAK_PENALTY = 10,
    /* One that lasts this fraction of balance-hold ends the streak. */
    STREAK_END_DIVISOR = 20,
    /* After a longer gap, as of a frozen daemon, nothing is known of the time in between. */
    GAP_MS = 60000,
};

static int32_t
value_clamp(int64_t value)
{
    return value < 0 ? MU_LOAD_UNKNOWN : value > INT32_MAX ? INT32_MAX : (int32_t)value;
}

int32_t
mu_load_bytes_to_mib(int64_t bytes)
{
    return bytes < 0 ? MU_LOAD_UNKNOWN : value_clamp(((bytes >> 19) + 1) >> 1);
}

int32_t
mu_load_cpu_rate(int64_t before_us, int64_t now_us, int64_t elapsed_ms)
{
    if (before_us < 0 || now_us < before_us || elapsed_ms <= 0) {
        return MU_LOAD_UNKNOWN;
    }
    return value_clamp((now_us - before_us) / elapsed_ms);
}

int32_t
mu_load_smooth(int32_t average, int64_t past_ms, int32_t value, int64_t elapsed_ms)
{
    if (average < 0 || value < 0 || past_ms + elapsed_ms <= 0) {
        return value;
    }
    /* Rounds towards 'value', so that a constant one is reached. */
    return value + (int32_t)(((int64_t)average - value) * past_ms / (past_ms + elapsed_ms));
}

/* Returns the length of the streak, or 0 if the condition does not hold now. */
static int64_t
condition_duration_update(struct mu_load_streak *streak, bool holds, int64_t elapsed_ms,
                          int64_t hold_ms)
{
    if (holds) {
        streak->held_ms += streak->held_ms > 0 ? elapsed_ms : 1;
        streak->absent_ms = 0;
        return streak->held_ms;
    }
    streak->absent_ms += elapsed_ms;
    streak->held_ms -= elapsed_ms * STREAK_PENALTY;
    if (streak->held_ms < 0 || streak->absent_ms > hold_ms / STREAK_END_DIVISOR) {
        streak->held_ms = 0;
    }
    return 0;
}

/* Without a cgroup for jobs, their share is known only while there are none. */
static int32_t
jobs_cpu_rate(const struct mu_load_counters *last, const struct mu_load_counters *now)
{
    int64_t before_us = last->jobs_cpu_us < 0 && !last->has_jobs ? 0 : last->jobs_cpu_us;

    if (now->jobs_cpu_us < 0 && !now->has_jobs && !last->has_jobs) {
        return 0;
    }
    return mu_load_cpu_rate(before_us, now->jobs_cpu_us, now->at.ms - last->at.ms);
}

static int32_t
clamp_to_limit(int32_t value, int32_t limit)
{
    return limit >= 0 && value > limit ? limit : value;
}

static void
cpu_usage_update(struct mu_load_meter *meter, const struct mu_load_counters *now,
                 int64_t elapsed_ms)
{
    int32_t used = mu_load_cpu_rate(meter->last.cpu_us, now->cpu_us, elapsed_ms);

    meter->cpu_used_milli =
        mu_load_smooth(meter->cpu_used_milli, SMOOTH_MS,
                       clamp_to_limit(used, now->cpu_capacity_milli), elapsed_ms);
    meter->cpu_jobs_milli =
        mu_load_smooth(meter->cpu_jobs_milli, SMOOTH_MS,
                       clamp_to_limit(jobs_cpu_rate(&meter->last, now), used), elapsed_ms);
}

static void
shortage_durations_update(struct mu_load_meter *meter, struct mu_load *load, int64_t elapsed_ms,
                          struct mu_load_policy policy)
{
    struct mu_load_shortage shortage = mu_load_find_shortage(load, policy.threshold);
    bool is_calm = mu_load_other_cpu_milli(load) >= 0 && mu_load_other_memory_mib(load) >= 0 &&
                   !shortage.is_cpu_short && !shortage.is_memory_short;

    load->cpu_short_ms = condition_duration_update(&meter->cpu_short, shortage.is_cpu_short,
                                                   elapsed_ms, policy.hold_ms);
    load->memory_short_ms = condition_duration_update(
        &meter->memory_short, shortage.is_memory_short, elapsed_ms, policy.hold_ms);
    load->calm_ms = condition_duration_update(&meter->calm, is_calm, elapsed_ms, policy.hold_ms);
}

struct mu_load
mu_load_meter_add_sample(struct mu_load_meter *meter, const struct mu_load_counters *counters,
                         struct mu_load_policy policy)
{
    int64_t elapsed_ms = counters->at.ms - meter->last.at.ms;
    struct mu_load load = {
        .cpu_capacity_milli = value_clamp(counters->cpu_capacity_milli),
        .memory_total_mib = mu_load_bytes_to_mib(counters->memory_total_bytes),
        .memory_available_mib = mu_load_bytes_to_mib(counters->memory_available_bytes),
        .memory_jobs_mib =
            counters->has_jobs ? mu_load_bytes_to_mib(counters->jobs_memory_bytes) : 0,
        .pressure_cpu = value_clamp(counters->pressure_cpu),
        .pressure_memory = value_clamp(counters->pressure_memory),
        .pressure_io = value_clamp(counters->pressure_io)};

    if (meter->has_reading && elapsed_ms < GAP_MS) {
        cpu_usage_update(meter, counters, elapsed_ms);
    } else {
        *meter = (struct mu_load_meter){.has_reading = true,
                                        .cpu_used_milli = MU_LOAD_UNKNOWN,
                                        .cpu_jobs_milli = MU_LOAD_UNKNOWN};
        elapsed_ms = 0;
    }
    meter->last = *counters;
    load.cpu_used_milli = clamp_to_limit(meter->cpu_used_milli, load.cpu_capacity_milli);
    load.cpu_jobs_milli = clamp_to_limit(meter->cpu_jobs_milli, load.cpu_used_milli);
    shortage_durations_update(meter, &load, elapsed_ms, policy);
    return load;
}
