/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_UNIT_LONE_CORE_H
#define MU_UNIT_LONE_CORE_H

/* Lone core: runs a real core as "n1", the only member of its cluster. Its messages, its disk and
 * its agents answer at once; probes find nothing, and all other operations succeed.
 *
 * Invariant: every call returns after a bounded number of events. */

#include "base/vec.h"
#include "node/crash_loop.h"

struct mu_lone_core {
    struct mu_core *core;
    struct mu_arena arena;
    struct mu_instant now;
    MU_VEC(struct mu_event) events;
    size_t next_event;
    uint64_t requests_count;
    unsigned starts_count;
    unsigned stops_count;
    unsigned queries_count; /* Node queries that it was to answer. */
};

void mu_lone_core_start(struct mu_lone_core *lone, struct mu_crash_record crashes);
void mu_lone_core_done(struct mu_lone_core *lone);
void mu_lone_core_submit(struct mu_lone_core *lone, struct mu_request request);
void mu_lone_core_advance(struct mu_lone_core *lone, unsigned seconds);

#endif /* MU_UNIT_LONE_CORE_H */
