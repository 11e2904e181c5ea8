/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_LEVEL_H
#define MU_LOAD_LEVEL_H

/* Level: a load figure as rules see it, in steps of 10 per cent.
 *
 * Every change of a level causes a new plan and can move resources, so a level follows its
 * figure only after that has stayed on one side of the level's range for some time. */

#include "base/instant.h"
#include "load/load.h"

enum mu_load_level_kind {
    MU_LOAD_LEVEL_CPU,
    MU_LOAD_LEVEL_MEMORY,
    MU_LOAD_LEVEL_IO,
    MU_LOAD_LEVELS_COUNT,
};

/* A zeroed level has not taken a figure yet. */
struct mu_load_level {
    bool is_set;
    int32_t value; /* 0, 10, ... 100. */
    enum { MU_LOAD_WITHIN, MU_LOAD_ABOVE, MU_LOAD_BELOW, MU_LOAD_LOST } drift;
    struct mu_instant since; /* When the drift began. */
};

/* Returns the name of the node attribute. */
const char *mu_load_level_name(enum mu_load_level_kind kind);

/* Returns the kind with that name, which may be null; or MU_LOAD_LEVELS_COUNT. */
enum mu_load_level_kind mu_load_level_find(const char *name);

/* Returns the percentage that a level stands for, or MU_LOAD_UNKNOWN. */
int32_t mu_load_level_percent(const struct mu_load *load, enum mu_load_level_kind kind);

/* Takes the present figure. The first that is known sets the level at once. */
void mu_load_level_update(struct mu_load_level *level, int32_t figure, struct mu_instant now,
                          int64_t delay_ms);

/* Returns when the level changes if its figure stays as it is, or MU_INSTANT_NEVER. */
struct mu_instant mu_load_level_next_change(const struct mu_load_level *level, int64_t delay_ms);

#endif /* MU_LOAD_LEVEL_H */
