/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/load.h"

#include "base/text.h"

struct mu_load
mu_load_make_unknown(void)
{
    return (struct mu_load){.cpu_capacity_milli = MU_LOAD_UNKNOWN,
                            .cpu_used_milli = MU_LOAD_UNKNOWN,
                            .cpu_jobs_milli = MU_LOAD_UNKNOWN,
                            .memory_total_mib = MU_LOAD_UNKNOWN,
                            .memory_available_mib = MU_LOAD_UNKNOWN,
                            .memory_jobs_mib = MU_LOAD_UNKNOWN,
                            .pressure_cpu = MU_LOAD_UNKNOWN,
                            .pressure_memory = MU_LOAD_UNKNOWN,
                            .pressure_io = MU_LOAD_UNKNOWN};
}

const struct mu_load_job *
mu_load_find_job(const struct mu_load *load, uint64_t id)
{
    for (uint32_t i = 0; load && i < load->jobs_count; i++) {
        if (load->jobs[i].id == id) {
            return &load->jobs[i];
        }
    }
    return NULL;
}

const struct mu_load_resource *
mu_load_find_resource(const struct mu_load *load, const char *id)
{
    for (uint32_t i = 0; load && i < load->resources_count; i++) {
        if (mu_text_is_instance(id, load->resources[i].id)) {
            return &load->resources[i];
        }
    }
    return NULL;
}

int32_t
mu_load_percent(int32_t part, int32_t whole)
{
    if (part < 0 || whole <= 0) {
        return MU_LOAD_UNKNOWN;
    }
    return part >= whole ? 100 : (int32_t)(((int64_t)part * 100 + whole / 2) / whole);
}

/* The two are not read at the same instant, so the part can exceed the whole. */
static int32_t
subtract_clamped(int32_t whole, int32_t part)
{
    if (whole < 0 || part < 0) {
        return MU_LOAD_UNKNOWN;
    }
    return whole > part ? whole - part : 0;
}

int32_t
mu_load_memory_used_mib(const struct mu_load *load)
{
    return subtract_clamped(load->memory_total_mib, load->memory_available_mib);
}

int32_t
mu_load_other_cpu_milli(const struct mu_load *load)
{
    return subtract_clamped(load->cpu_used_milli, load->cpu_jobs_milli);
}

int32_t
mu_load_other_memory_mib(const struct mu_load *load)
{
    return subtract_clamped(mu_load_memory_used_mib(load), load->memory_jobs_mib);
}

struct mu_load_shortage
mu_load_find_shortage(const struct mu_load *load, int32_t threshold)
{
    int64_t cpu = mu_load_other_cpu_milli(load);
    int64_t memory = mu_load_other_memory_mib(load);

    return (struct mu_load_shortage){
        .is_cpu_short = cpu >= 0 && load->cpu_capacity_milli > 0 &&
                        cpu * 100 >= (int64_t)load->cpu_capacity_milli * threshold,
        .is_memory_short = memory >= 0 && memory * 100 > (int64_t)load->memory_total_mib *
                                                             (100 - MU_LOAD_MEMORY_RESERVE)};
}

bool
mu_load_is_overloaded(const struct mu_load *load)
{
    return load->cpu_short_ms > 0 || load->memory_short_ms > 0;
}
