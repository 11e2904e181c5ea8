/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_OUTSIDE_CHECK_H
#define MU_NODE_OUTSIDE_CHECK_H

/* Outside check: repeats a health check that connects to a cluster address or a host name on one
 * other member, the observer, because the check of the address's holder never crosses the network.
 *
 * Invariants: the only outcomes are transient attributes (health/outside_mark.h). The observer has
 * a finding only if the check fails while the service is managed, settled and healthy on the
 * holder. No command is run.
 */

#include "node/agents.h"

struct mu_core_outside_checks {
    MU_VEC(struct mu_outside_check) entries; /* On the boot arena. */
    struct mu_digest config_digest;
    uint64_t serial; /* Of the execution, when the state was last read. */
};

void mu_outside_check_run_due(struct mu_core *core);
struct mu_instant mu_outside_check_get_deadline(const struct mu_core *core);

/* Returns true if the result is that of a current outside check. */
bool mu_outside_check_take_result(struct mu_core *core, const struct mu_exec_result *result);

#endif /* MU_NODE_OUTSIDE_CHECK_H */
