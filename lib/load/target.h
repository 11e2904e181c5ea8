/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_TARGET_H
#define MU_LOAD_TARGET_H

/* Target: a resource that is active on a node, and how to recognize its processes.
 *
 * Most processes inherit the resource's name in their environment. Some services overwrite or
 * clear theirs, and others are started by systemd, libvirt or a container runtime; those have
 * further signs. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"

struct mu_load_target {
    const char *id;
    const char *unit;     /* Its cgroup has this name; or null. */
    const char *programs; /* Its main process has one of these names; or null. */
    const char *argument; /* ... and this argument or working directory; or null. */
    bool is_processless;  /* If no process is found, it uses nothing. Otherwise that is unknown. */
};

struct mu_load_targets {
    const struct mu_load_target *items; /* Sorted by id. */
    uint32_t count;
};

/* Orders targets by id, for qsort(). */
int mu_load_target_compare(const void *a, const void *b);

/* Returns a copy that borrows nothing. */
struct mu_load_targets mu_load_targets_copy(const struct mu_load_targets *targets,
                                            struct mu_arena *arena);

/* Returns the index of 'id', or UINT32_MAX. */
uint32_t mu_load_targets_find(const struct mu_load_targets *targets, const char *id);

#endif /* MU_LOAD_TARGET_H */
