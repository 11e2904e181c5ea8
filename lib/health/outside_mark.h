/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_HEALTH_OUTSIDE_MARK_H
#define MU_HEALTH_OUTSIDE_MARK_H

/* Names the transient attributes with the results of the outside check (node/outside_check.h). */

/* Each is followed by the id of the resource. The value is "HOLDER CAUSE". */
#define MU_OUTSIDE_CHECK_PREFIX "#reach-"
#define MU_OUTSIDE_CHECK_LOST MU_OUTSIDE_CHECK_PREFIX "lost-"       /* It has passed before. */
#define MU_OUTSIDE_CHECK_UNKNOWN MU_OUTSIDE_CHECK_PREFIX "unknown-" /* Never, or cannot be run. */

/* The check has passed on an observer. Every member copies this attribute, so it lasts as long as
 * the cluster runs. The value identifies the target. */
#define MU_OUTSIDE_CHECK_PASSED MU_OUTSIDE_CHECK_PREFIX "passed-"

#endif /* MU_HEALTH_OUTSIDE_MARK_H */
