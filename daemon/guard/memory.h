/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_MEMORY_H
#define MU_DAEMON_GUARD_MEMORY_H

/* Memory: what one guard process leaves to the next of the same boot, in a mapped file of the
 * run directory. A lock on the file keeps a second guard out.
 *
 * Invariant: wherever the process is killed, its successor reads a complete value. The layout
 * is shared between releases, so fields may only be appended. */

#include <stdatomic.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "guard/guard.h"
#include "sys/machine.h"

/* The watchdog that a process has left behind. */
struct mu_guardd_trail {
    atomic_uint is_running; /* It might be running. 'path' changes only while this is 0. */
    char path[MU_GUARD_PATH_SIZE];
};

struct mu_guardd_memory {
    char boot_id[MU_MACHINE_BOOT_ID_SIZE];
    struct {
        uint64_t lease_id;
        int64_t deadline_ms;
        uint32_t is_holding;
        uint32_t has_lapsed;
    } slots[2];
    atomic_uint newest; /* One more than the index of the valid slot; 0: neither is valid. */
    struct mu_guardd_trail trail;
};

/* Maps the file until the process ends. Returns 0, -EBUSY if another guard runs, or another
 * negative errno. */
MU_NODISCARD int mu_guardd_memory_open(const char *directory, const char *boot_id,
                                       struct mu_guardd_memory **ret_memory, struct mu_errbuf *err);

/* Returns false if nothing was set in this boot. */
bool mu_guardd_memory_get_lease(const struct mu_guardd_memory *memory,
                                struct mu_guard_memory *ret_value);

void mu_guardd_memory_set_lease(struct mu_guardd_memory *memory,
                                const struct mu_guard_memory *value);

#endif /* MU_DAEMON_GUARD_MEMORY_H */
