/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_FENCE_PLUGIN_H
#define MU_MODEL_FENCE_PLUGIN_H

/* Fence plugin: identifies the Linux-HA fence plugins of cluster-glue, and translates agent calls
 * into options of stonith(8), which runs them.
 *
 * Invariant: a call that must fence a node never becomes an option that only reads. */

#include "base/arena.h"
#include "model/fence_caps.h"

/* Returns whether 'type' is external/NAME, rhcs/NAME or a compiled plugin. */
bool mu_fence_plugin_is_type(const char *type);

/* Returns the file of a plugin, relative to cluster-glue's plugin directory. */
const char *mu_fence_plugin_get_file(struct mu_arena *arena, const char *type);

/* Returns whether a plugin controls only the machine in its parameter "hostname". Most of these
 * report success for any target. */
bool mu_fence_plugin_has_one_host(const char *type);

/* Sets the arguments of stonith(8) for 'call'; the unused ones are null. 'target' can be null.
 * Returns 0, or -ENOTSUP with a message. */
MU_NODISCARD int mu_fence_plugin_translate(const struct mu_call *call, const char *target,
                                           const char *ret_arguments[3], struct mu_errbuf *err);

#endif /* MU_MODEL_FENCE_PLUGIN_H */
