/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Extends the deadlines of pending operations that are late for a known reason, so that the cluster
 * does not consider them lost. Each reason has its own time limit. */

#include <string.h>

#include "base/array.h"
#include "base/value.h"
#include "model/advice.h"
#include "model/names.h"
#include "model/replication_mark.h"
#include "node/core_private.h"
#include "replica/runner.h"
#include "sched/linbit.h"
#include "sched/ties.h"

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

static bool
awaits_peer_fencing(const struct mu_state *state)
{
    return state->config &&
           (state->is_quorate || state->config->options.quorum_policy == MU_QUORUM_IGNORE) &&
           MU_ANY(node, state->nodes, state->nodes_count,
                  !node->is_remote && node->state == MU_NODE_STATE_UNCLEAN &&
                      !mu_state_find_member(state, node->id));
}

static bool
may_freeze(struct mu_core *core, uint32_t resource)
{
    const struct mu_config *config = core->state.config;
    const char *value =
        mu_state_get_attribute(mu_state_find_node(&core->state, core->node_id),
                               mu_text_make(&core->scratch, MU_REPLICATION_MARK_FREEZES "%s",
                                            config->resources[resource].id));

    return mu_value_bool(value, false) || mu_linbit_may_freeze(config, resource);
}

static bool
is_stop(const struct mu_core_exec *exec)
{
    return mu_names_is_among(exec->op.name, "stop demote");
}

/* The scheduler defers a stop on frozen storage (sched/fence.c), but one can already be running. */
static bool
can_stop_freeze(struct mu_core *core, const struct mu_core_exec *exec)
{
    const struct mu_config *config = core->state.config;
    const uint32_t *ties;
    uint32_t own;

    if (!config || !config->options.fencing_enabled ||
        !mu_state_find_node(&core->state, core->node_id)) {
        return false;
    }
    own = mu_state_find_primitive(config, exec->op.resource);
    if (own == MU_CONFIG_NONE) {
        return true; /* Nothing tells on which storage a removed resource runs. */
    }
    ties = mu_ties_find(&core->scratch, config);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (ties[i] == ties[own] && may_freeze(core, i)) {
            return !mu_ties_have_ticket(config, ties, own);
        }
    }
    return false;
}

/* A stop that fails early has not been waiting for its storage. */
static bool
is_slow(const struct mu_core *core, const struct mu_core_exec *exec)
{
    return core->now.ms - exec->began.ms >= exec->timeout_ms / 2;
}

bool
mu_overtime_is_excused(struct mu_core *core, const struct mu_core_exec *exec,
                       const struct mu_exec_result *result)
{
    /* The storage freezes at once, while Corosync delivers nothing until it has detected the loss.
     */
    const bool is_silent = core->phase != MU_CORE_ACTIVE || mu_core_is_deaf(core, core->now);
    const bool has_failed = result->end == MU_OP_END_TIMEOUT ||
                            (result->end == MU_OP_END_EXITED && result->rc != MU_RC_OK);

    return has_failed && is_stop(exec) && is_slow(core, exec) &&
           mu_state_level(&core->state) >= MU_FEATURE_EXTEND &&
           (exec->was_frozen || (is_silent && can_stop_freeze(core, exec)));
}

void
mu_overtime_extend_overdue_ops(struct mu_core *core, struct mu_agents *agents)
{
    for (size_t i = 0; i < agents->execs.count; i++) {
        struct mu_core_exec *exec = &agents->execs.items[i];
        int64_t elapsed_ms = core->now.ms - exec->began.ms;

        if (exec->exec_id == 0 || exec->op_id == 0 || exec->kind != MU_CORE_EXEC_FLIGHT) {
            continue;
        }
        if (!agents->link && !exec->was_frozen && elapsed_ms >= PERIOD_MS_MIN && is_stop(exec)) {
            exec->was_frozen = awaits_peer_fencing(&core->state) && can_stop_freeze(core, exec);
        }
        /* The extension for a repeated stop can have been lost with the membership. */
        if (elapsed_ms > exec->timeout_ms ? elapsed_ms < exec->limit_ms : exec->was_frozen) {
            mu_overtime_extend_timeout(core, exec, exec->op_id);
        }
    }
}
