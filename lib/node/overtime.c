/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Extends the deadlines of pending operations that are late for a known reason, so that the cluster
 * does not consider them lost. Each reason has its own time limit. */

#include "node/core_private.h"
#include "replica/runner.h"

static const int64_t PERIOD_MS_MIN = 500;

void
mu_overtime_extend(struct mu_core *core, struct mu_core_exec *cause, uint64_t op_id)
{
    int64_t period_ms = mu_runner_patience_ms(&core->state);
    struct mu_body_extend body = {.op_id = op_id};

    if (core->phase != MU_CORE_ACTIVE || mu_state_level(&core->state) < MU_FEATURE_EXTEND ||
        !mu_instant_is_due(cause->extend_due, core->now)) {
        return;
    }
    /* Several periods fit into cluster-delay, so a lost message needs no other retry. */
    cause->extend_due =
        mu_instant_after(core->now, period_ms > PERIOD_MS_MIN ? period_ms : PERIOD_MS_MIN);
    (void)mu_outbox_send(core, MU_MSG_EXTEND, MU_LANE_RESULT,
                         mu_body_encode(&core->scratch, mu_body_extend, &body));
}
