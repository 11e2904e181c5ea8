/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/readmission.h"

#include "model/device.h"
#include "replica/apply_link.h"
#include "replica/feature.h"
#include "replica/fence.h"
#include "replica/grace.h"
#include "replica/remotes.h"

static const char CAUSE[] = "fencing was disabled";

/* A user's request ends too. It would otherwise hit the node when fencing is enabled again. */
static void
cancel_fencing(struct mu_apply *apply, struct mu_state_node *node)
{
    mu_fence_end(apply, node->id, false, CAUSE);
    (void)mu_state_set_attribute(apply->state, node, "terminate", NULL);
    (void)mu_state_set_attribute(apply->state, node, MU_DEVICE_REQUESTED_ACTION, NULL);
}

/* An unclean member tries no connection, and might be the only one that reaches a remote node. */
static void
retry_unreachable_remotes(struct mu_apply *apply)
{
    for (uint32_t i = 0; i < apply->state->nodes_count; i++) {
        struct mu_state_node *node = &apply->state->nodes[i];

        if (mu_remotes_is_unreachable(node)) {
            cancel_fencing(apply, node);
            mu_apply_link_try_again(apply, node, CAUSE);
        }
    }
}

static void
readmit_member(struct mu_apply *apply, struct mu_state_node *node)
{
    cancel_fencing(apply, node);
    node->has_run = true;
    mu_apply_node_state(apply, node, MU_NODE_STATE_PENDING, CAUSE);
    node->grace_until_ms = apply->state->time_ms + mu_grace_daemon_ms(apply->state);
    mu_apply_add(apply, MU_OUTCOME_READMITTED)->node_id = node->id;
    retry_unreachable_remotes(apply);
}

void
mu_readmission_apply(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    if (!state->config || state->config->options.fencing_enabled || !mu_fence_any_pending(state) ||
        mu_state_level(state) < MU_FEATURE_READMISSION) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (node->state != MU_NODE_STATE_UNCLEAN) {
            continue;
        }
        if (node->remote.kind == MU_REMOTE_KIND_REMOTE && node->remote.is_condemned) {
            cancel_fencing(apply, node);
            node->remote.is_condemned = false;
            mu_apply_link_try_again(apply, node, CAUSE);
        } else if (mu_state_find_member(state, node->id)) {
            readmit_member(apply, node);
        }
    }
}
