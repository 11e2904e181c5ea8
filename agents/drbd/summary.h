/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_SUMMARY_H
#define MU_AGENTS_DRBD_SUMMARY_H

/* Summary: the promotion score and the replication attributes of an instance. Pure.
 *
 * Invariant: a secondary has a positive score exactly if the policy would promote it. */

#include "agents/drbd/params.h"
#include "agents/drbd/policy.h"

/* A null value deletes the attribute. */
struct mu_drbd_summary {
    const char *score;
    const char *state;
    const char *lag;
    const char *progress;
    const char *problem;
    const char *freezes;
    const char *notice;
};

struct mu_drbd_summary mu_drbd_summary_make(struct mu_arena *arena,
                                            const struct mu_drbd_params *params,
                                            const struct mu_drbd_facts *facts);

#endif /* MU_AGENTS_DRBD_SUMMARY_H */
