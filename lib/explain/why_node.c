/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains why a node can run no resource. */

#include "base/array.h"
#include "base/text.h"
#include "explain/why.h"
#include "model/lease.h"
#include "model/update_mark.h"

static bool
is_unseen_remote(const struct mu_status_node *node)
{
    return node->remote_state == MU_REMOTE_STATE_HELD && node->is_member_unknown;
}

bool
mu_why_has_unseen_remote(const struct mu_status *status)
{
    return MU_ANY(node, status->nodes, status->nodes_count,
                  is_unseen_remote(node) && node->expected != MU_EXPECTED_DOWN);
}

const char *
mu_why_unseen(const struct mu_snapshot *snapshot)
{
    const struct mu_status *status = snapshot->status;
    const struct mu_config_options *options = &snapshot->config->options;

    if (mu_why_has_unseen_remote(status)) {
        return "it might be running on a remote node that has not been connected yet";
    }
    /* The coordinator makes no plan during this wait, so even the members are not probed. */
    return snapshot->is_quorate && options->fencing_enabled && options->startup_fencing &&
                   MU_ANY(node, status->nodes, status->nodes_count,
                          !node->is_remote && node->is_member_unknown && node->is_held)
               ? "it might be running, but is not probed while the cluster waits for a node to join"
               : NULL;
}

bool
mu_why_might_run_unseen(const struct mu_config *config, const struct mu_plan_placement *before)
{
    return before->node == MU_PLAN_NONE && before->primitive != MU_PLAN_NONE &&
           !before->is_disabled &&
           config->resources[before->primitive].remote_node == MU_CONFIG_NONE &&
           config->resources[before->primitive].agent_class != MU_AGENT_FENCE;
}

/* Why nothing can be started on a remote node that is not connected. */
static const char *
remote_text(const struct mu_why *why, const struct mu_status_node *status, bool is_held)
{
    const struct mu_config *config = why->snapshot->config;
    const struct mu_config_node *node = mu_config_find_node(config, status->name);

    if (!node || node->connection == MU_CONFIG_NONE) {
        return "the remote node has no connection resource";
    }
    if (is_held && status->remote_state == MU_REMOTE_STATE_UNCLEAN) {
        if (why->plan->nodes_before[status - why->snapshot->status->nodes].is_in_maintenance) {
            return "the node is unreachable, and is not fenced because it is in maintenance";
        }
        return why->snapshot->status->is_remote_fencing_paused && node->container == MU_CONFIG_NONE
                   ? "the node is unreachable, and the fencing of remote nodes is paused"
                   : "the node is unreachable, and is not fenced because it is not managed";
    }
    if (is_held && is_unseen_remote(status)) {
        return "the node has not been connected since the cluster started";
    }
    if (is_held) {
        return "the node is unreachable, and the cluster is trying to connect to it";
    }
    if (node->container != MU_CONFIG_NONE) {
        return mu_text_make(why->arena, "the guest node is offline (its container is %s)",
                            config->resources[node->container].id);
    }
    return "the remote node is not connected";
}

const char *
mu_why_node(const struct mu_why *why, uint32_t node)
{
    const struct mu_plan_node *state = &why->plan->nodes_before[node];
    const struct mu_status_node *status = &why->snapshot->status->nodes[node];
    bool is_offline = !state->is_online && !state->is_connecting;

    if (status->is_remote && (is_offline || state->is_pending) && !state->is_unclean) {
        return remote_text(why, status, state->is_pending);
    }
    if (state->is_disconnecting && !state->is_unclean) {
        return "the node is being disconnected: its connection cannot run on any node";
    }
    /* A remote node that was never seen is not fenced if its connection can start. */
    if (state->is_unclean && !(state->is_connecting && state->unclean_kind == MU_UNCLEAN_UNSEEN)) {
        return status->is_member_unknown ? "the node has not joined since the cluster started"
               : why->snapshot->config->options.fencing_enabled
                   ? "the node is unclean and must be fenced"
                   : "the node is unclean (fencing is disabled)";
    }
    if (is_offline) {
        return "the node is offline";
    }
    if (state->is_pending) {
        return status->is_held ? "its musterd is temporarily unavailable" : "the node is joining";
    }
    if (state->has_no_lease) {
        const char *problem = mu_lease_read_status(status).problem;

        return mu_text_make(why->arena, "the node has no lease%s%s", *problem ? ": " : "", problem);
    }
    if (state->is_standby_on_fail) {
        return mu_text_make(why->arena,
                            "the node is in standby because %s "
                            "(on-fail=standby)",
                            state->standby_cause ? state->standby_cause : "of a resource failure");
    }
    if (state->is_standby) {
        const char *mark =
            mu_pair_find(status->attributes, status->attributes_count, MU_UPDATE_MARK);

        return mu_update_mark_is_drained(mark) ? "the node is in standby for a cluster update"
                                               : "the node is in standby";
    }
    if (state->is_shutting_down) {
        return "the node is shutting down";
    }
    if (!state->is_in_maintenance) {
        return NULL;
    }
    return why->snapshot->config->options.maintenance_mode ? "the cluster is in maintenance"
                                                           : "the node is in maintenance";
}
