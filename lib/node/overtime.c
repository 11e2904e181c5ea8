/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Extends the deadlines of pending operations that are late for a known reason, so that the cluster
 * does not consider them lost. Each reason has its own time limit. */

#include <string.h>

#include "model/advice.h"
#include "node/core_private.h"
#include "replica/runner.h"

static const int64_t PERIOD_MS_MIN = 500;

void
mu_overtime_extend_timeout(struct mu_core *core, struct mu_core_exec *cause, uint64_t op_id)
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

void
mu_overtime_allow_longer_timeout(const struct mu_core *core, const struct mu_agents *agents,
                                 struct mu_core_exec *exec, struct mu_exec_request *request)
{
    /* An overdue monitor is how the cluster finds a remote daemon that does not answer. */
    if (agents->link && (agents->link->version < MU_LINK_VERSION_OPEN_TIMEOUT ||
                         strcmp(exec->op.name, "monitor") == 0)) {
        return;
    }
    if ((exec->kind == MU_CORE_EXEC_FLIGHT || exec->kind == MU_CORE_EXEC_RECURRING) &&
        request->agent_class != MU_AGENT_FENCE &&
        mu_state_level(&core->state) >= MU_FEATURE_EXTEND) {
        request->is_timeout_open = true;
        exec->limit_ms = MU_ADVICE_MS_MAX + request->delay_ms;
    }
}

void
mu_overtime_extend_overdue_ops(struct mu_core *core, struct mu_agents *agents)
{
    for (size_t i = 0; i < agents->execs.count; i++) {
        struct mu_core_exec *exec = &agents->execs.items[i];
        int64_t elapsed_ms = core->now.ms - exec->began.ms;

        if (exec->exec_id != 0 && exec->op_id != 0 && exec->kind == MU_CORE_EXEC_FLIGHT &&
            elapsed_ms > exec->timeout_ms && elapsed_ms < exec->limit_ms) {
            mu_overtime_extend_timeout(core, exec, exec->op_id);
        }
    }
}
