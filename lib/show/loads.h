/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_LOADS_H
#define MU_SHOW_LOADS_H

/* Loads: load reports as JSON, and back for clients; see "load" in muster-api(7).
 *
 * Invariant: an unknown figure is null, and whatever is not a valid figure reads as unknown. */

#include <jansson.h>

#include "base/arena.h"
#include "load/load.h"

/* Returns a new array with one object per node. */
json_t *mu_show_loads(const struct mu_loads *loads);

/* Reads such an array onto 'arena'; anything else gives no reports. */
struct mu_loads mu_show_loads_read(const json_t *array, struct mu_arena *arena);

/* These read one node, and one of its resources. */
struct mu_load mu_show_load_read(const json_t *object, struct mu_arena *arena);
struct mu_load_resource mu_show_load_read_resource(const json_t *object, struct mu_arena *arena);

#endif /* MU_SHOW_LOADS_H */
