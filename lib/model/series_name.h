/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_SERIES_NAME_H
#define MU_MODEL_SERIES_NAME_H

/* Series name: the name under which a schedule submits its jobs. It is the ID of the resource,
 * or ID@NODE for an instance of a clone. */

#include <stdbool.h>

#include "base/arena.h"
#include "base/limits.h"

/* With the ID of a schedule, the transient attribute of a node that lacks its program. */
#define MU_MISSING_PROGRAM_PREFIX "missing-program-"

struct mu_config_resource;

bool mu_series_is_schedule(const struct mu_config_resource *resource);

struct mu_series_name {
    char resource[MU_NAME_SIZE_MAX]; /* Empty if it is too long for an ID. */
    const char *node;                /* Points into the name; null unless it is of a clone. */
};

struct mu_series_name mu_series_name_split(const char *name);

/* 'clone_node' is empty unless the schedule is cloned. */
const char *mu_series_name_join(struct mu_arena *arena, const char *id, const char *clone_node);

#endif /* MU_MODEL_SERIES_NAME_H */
