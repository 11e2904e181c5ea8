/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_PROBE_GATE_H
#define MU_SCHED_PROBE_GATE_H

/* Defers actions that disturb a resource until pending probes have finished. A stage of
 * sched.h.
 *
 * After a node joins, its resources are found one probe at a time. The first one found can
 * appear to run without its address, only because the address has not been probed yet.
 * Therefore a stop, demotion or migration waits for the probes of all resources that are
 * tied to its own, and a voluntary move of a healthy resource waits for all probes.
 * Recovery does not wait for unrelated probes.
 *
 * A gate is a pseudo action that is appended to the plan. */

#include "sched/plan.h"

/* Returns 'plan' with the additional edges, on 'arena'; 'plan' itself when
 * there is nothing to add. The result has no cycle that 'plan' had not. */
const struct mu_plan *mu_probe_gate_defer_actions(struct mu_arena *arena,
                                                  const struct mu_snapshot *snapshot,
                                                  const struct mu_plan *plan);

#endif /* MU_SCHED_PROBE_GATE_H */
