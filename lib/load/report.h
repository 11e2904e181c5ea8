/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_REPORT_H
#define MU_LOAD_REPORT_H

/* Report: the load of one node as a message, and when a new one is due.
 *
 * The sender's identity is not in the message: it comes from the ring. A later release may
 * append fields.
 *
 * Invariant: a report that was decoded satisfies the invariant of load.h. */

#include "base/arena.h"
#include "base/attr.h"
#include "base/span.h"
#include "load/load.h"

enum {
    MU_LOAD_HEARTBEAT_MS = 20000,
    MU_LOAD_STALE_MS = 3 * MU_LOAD_HEARTBEAT_MS + 5000,
};

struct mu_span mu_load_encode(const struct mu_load *load, struct mu_arena *arena);
MU_NODISCARD bool mu_load_decode(struct mu_span bytes, struct mu_arena *arena,
                                 struct mu_load *ret_load);

/* Each returns a copy that borrows nothing. */
struct mu_load mu_load_copy(const struct mu_load *load, struct mu_arena *arena);
const struct mu_load_resource *mu_load_copy_resources(const struct mu_load_resource *resources,
                                                      uint32_t count, struct mu_arena *arena);

/* Returns 'load' as it reads 'age_ms' later, if nothing has changed. */
struct mu_load mu_load_advance_age(const struct mu_load *load, int64_t age_ms);

/* Returns whether 'load' should be sent to the other nodes: a figure differs from 'sent' by 5 % of
 * the node's capacity, a shortage has started or ended, or other resources or jobs are listed. */
bool mu_load_has_changed(const struct mu_load *sent, const struct mu_load *load);

#endif /* MU_LOAD_REPORT_H */
