/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_DESTROY_GROUP_H
#define MU_TOOLS_SETUP_DESTROY_GROUP_H

/* Destroy group: shows which nodes have reached the last step of "cluster destroy --all".
 *
 * The daemons cannot report that, because they have stopped by then. So the command of each node is
 * a member of a Corosync process group while the daemons stop, and leaves it when all have stopped.
 * A member that disappears in any other way has failed, or has been fenced.
 *
 * Invariant: a node that never joins is reported only if it was expected. */

#include "tools/common/cli/tool.h"

struct mu_setup_destroy_group;

/* Returns null if Corosync does not answer. The other functions accept that. */
struct mu_setup_destroy_group *mu_setup_destroy_group_join(struct mu_tool *tool);

/* Notes that node 'id' is going to join. It can be fenced before it does. */
void mu_setup_destroy_group_expect(struct mu_setup_destroy_group *group, uint32_t id);

/* Leaves the group, which reports that all daemons have stopped. If 'awaits_others', it first gives
 * the other members a moment to do so. */
void mu_setup_destroy_group_leave(struct mu_setup_destroy_group *group, bool awaits_others);

enum mu_setup_destroy_result {
    MU_SETUP_DESTROY_UNKNOWN, /* The command was not expected, and has not joined. */
    MU_SETUP_DESTROY_FAILED,  /* It was expected or has joined, but has not left. */
    MU_SETUP_DESTROY_LEFT,
};

/* Returns how far the command on node 'id' has come. */
enum mu_setup_destroy_result
mu_setup_destroy_group_get_result(const struct mu_setup_destroy_group *group, uint32_t id);

#endif /* MU_TOOLS_SETUP_DESTROY_GROUP_H */
