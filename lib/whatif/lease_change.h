/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_LEASE_CHANGE_H
#define MU_WHATIF_LEASE_CHANGE_H

/* Lease change: what a planned change means for self-fencing, for previews.
 *
 * Each function returns a sentence on 'arena', or null if there is no consequence. */

#include "whatif/leases.h"

/* For a change of the configuration. Null leases stand for self-fencing that is off. */
const char *mu_lease_change_describe(const struct mu_leases *before, const struct mu_leases *after,
                                     struct mu_arena *arena);

/* For the orderly stop of 'node', an index into status->nodes. */
const char *mu_lease_change_describe_stop(const struct mu_leases *leases, uint32_t node,
                                          struct mu_arena *arena);

#endif /* MU_WHATIF_LEASE_CHANGE_H */
