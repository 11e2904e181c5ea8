/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/outdated.h"

#include "base/text.h"

#define TOO_OLD "cannot join: its musterd is older than release 0.3"

struct mu_diagnostic
mu_outdated_describe_peer(const struct mu_state_node *node)
{
    bool is_down = node->state == MU_NODE_STATE_DOWN;

    return (struct mu_diagnostic){
        .severity = is_down ? MU_SEVERITY_WARNING : MU_SEVERITY_ERROR,
        .object = node->name,
        .message = is_down                                   ? TOO_OLD
                   : node->state == MU_NODE_STATE_LOST_GRACE ? TOO_OLD
                       "; the resources that it might run are blocked until it joins or is fenced"
                                                             : TOO_OLD
                       "; the node might run resources, and is fenced unless the "
                       "cluster is in maintenance mode",
        .detail = "upgrade Muster on that node and restart musterd; see ROLLING UPGRADE in "
                  "muster-setup(7)",
        .remedies.action = "upgrade",
        .since_ms = node->since_ms};
}

struct mu_diagnostic
mu_outdated_describe_cluster(const char *names, struct mu_arena *arena)
{
    return (struct mu_diagnostic){
        .object = "cluster",
        .message = mu_text_make(arena,
                                "this node cannot join: musterd on %s is older than release 0.3; "
                                "the resources on this node are not managed",
                                names),
        .detail = "either install 0.3 on this node, restart musterd, and upgrade all nodes to 0.3 "
                  "first, then to this version; or restart all nodes with this version in "
                  "maintenance mode, which leaves the resources running; stopping musterd on this "
                  "node can get the node fenced; see ROLLING UPGRADE in muster-setup(7)"};
}
