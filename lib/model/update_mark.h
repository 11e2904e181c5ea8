/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_UPDATE_MARK_H
#define MU_MODEL_UPDATE_MARK_H

/* The node attribute through which a cluster update directs the scheduler.
 *
 * While an update runs, each of its nodes has this transient attribute in the snapshot. If any
 * node has it, no resource moves only to balance the cluster, a resource that must move prefers
 * an updated node among nodes of equal score, and no finite preference moves a promoted role. */

#include <stdbool.h>

#include "base/text.h"
#include "base/vec.h"

#define MU_UPDATE_MARK "#update"

#define MU_UPDATE_MARK_WAITING "waiting" /* The node is still to be updated. */
#define MU_UPDATE_MARK_DRAINED "drained" /* The node is being updated, and is in standby. */
/* As DRAINED, but the node's update has failed: it runs resources only as the last node. */
#define MU_UPDATE_MARK_FAILED "failed"
#define MU_UPDATE_MARK_DONE "done" /* The node has been updated, and runs resources. */
/* As DONE, but the update has failed: a promotion prefers a node that has not been updated. */
#define MU_UPDATE_MARK_SUSPECT "suspect"

/* During a failback, a node has one such attribute for each primitive that returns to it. The name
 * ends with the ID of the primitive. */
#define MU_UPDATE_MARK_RETURN "#update-return-"

/* 'mark' can be null. */
static inline bool
mu_update_mark_is_drained(const char *mark)
{
    return mu_text_equal_or_null(mark, MU_UPDATE_MARK_DRAINED) ||
           mu_text_equal_or_null(mark, MU_UPDATE_MARK_FAILED);
}

/* A primitive, or its promoted role, that an update moves. */
struct mu_update_service {
    const char *id;
    bool is_promoted;
};

struct mu_update_services {
    MU_VEC(struct mu_update_service) list;
};

#endif /* MU_MODEL_UPDATE_MARK_H */
