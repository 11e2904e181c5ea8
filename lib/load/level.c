/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/level.h"

#include "base/text.h"

enum { STEP = 10, HYSTERESIS = 3 };

const char *
mu_load_level_name(enum mu_load_level_kind kind)
{
    static const char *const names[MU_LOAD_LEVELS_COUNT] = {"#load-cpu", "#load-memory",
                                                            "#load-io"};

    return names[kind];
}

enum mu_load_level_kind
mu_load_level_find(const char *name)
{
    enum mu_load_level_kind kind = 0;

    while (kind < MU_LOAD_LEVELS_COUNT && !mu_text_equal_or_null(name, mu_load_level_name(kind))) {
        kind++;
    }
    return kind;
}

int32_t
mu_load_level_percent(const struct mu_load *load, enum mu_load_level_kind kind)
{
    if (kind == MU_LOAD_LEVEL_CPU) {
        return mu_load_percent(mu_load_other_cpu_milli(load), load->cpu_capacity_milli);
    }
    if (kind == MU_LOAD_LEVEL_MEMORY) {
        return mu_load_percent(mu_load_other_memory_mib(load), load->memory_total_mib);
    }
    return mu_load_percent(load->pressure_io, 100);
}

struct mu_instant
mu_load_level_next_change(const struct mu_load_level *level, int64_t delay_ms)
{
    return level->drift == MU_LOAD_WITHIN ? MU_INSTANT_NEVER
                                          : mu_instant_after(level->since, delay_ms);
}

void
mu_load_level_update(struct mu_load_level *level, int32_t figure, struct mu_instant now,
                     int64_t delay_ms)
{
    const int32_t reach = STEP / 2 + HYSTERESIS;
    struct mu_load_level next = *level;

    next.drift = figure < 0                       ? MU_LOAD_LOST
                 : figure >= level->value + reach ? MU_LOAD_ABOVE
                 : figure <= level->value - reach ? MU_LOAD_BELOW
                                                  : MU_LOAD_WITHIN;
    if (next.drift != level->drift) {
        next.since = now;
    }
    if (!level->is_set || mu_instant_is_due(mu_load_level_next_change(&next, delay_ms), now)) {
        next = (struct mu_load_level){.is_set = figure >= 0,
                                      .value = (figure + STEP / 2) / STEP * STEP};
    }
    *level = next;
}
