/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_FOLLOWERS_H
#define MU_TOOLS_SETUP_FOLLOWERS_H

/* Followers: lets a node that fails during a handover reach the nodes that have
 * already changed their cluster manager.
 *
 * The two managers cannot talk to each other, but Corosync runs throughout. Each
 * changed node therefore keeps a process, its follower, in a Corosync process
 * group. The group is named after the new manager, so a follower never obeys a
 * handover in the opposite direction. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/setup/manager.h"

enum mu_followers_order {
    MU_FOLLOWERS_NONE,   /* No order arrived in time, or Corosync has exited. */
    MU_FOLLOWERS_RETURN, /* Return to the old manager. */
    MU_FOLLOWERS_EXIT,   /* The handover is over. */
};

/* Starts this node's follower as a transient unit; warns if that fails. */
void mu_followers_start(struct mu_tool *tool, const struct mu_setup_manager *to);

/* Stops this node's follower. Returns whether there was one. */
bool mu_followers_stop(void);

/* Returns the number of other nodes that have a follower. */
size_t mu_followers_count(const struct mu_setup_manager *to);

/* Sends 'order' to all followers. A follower that misses it leaves its node as
 * it is. */
void mu_followers_send_order(const struct mu_setup_manager *to, enum mu_followers_order order);

/* Acts as a follower: waits for the next order, for at most 'wait_ms'. */
enum mu_followers_order mu_followers_receive_order(const struct mu_setup_manager *to,
                                                   int64_t wait_ms);

#endif /* MU_TOOLS_SETUP_FOLLOWERS_H */
