/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_EXCLUSIVE_UNIT_H
#define MU_MODEL_EXCLUSIVE_UNIT_H

/* Exclusive units: systemd units that run only where the cluster has placed them.
 *
 * Invariant: no unit of a configuration without Muster's own options is exclusive. */

#include "model/config.h"

enum mu_unit_permission {
    MU_UNIT_UNPROBED,  /* Nothing is known yet, so the previous permission stands. */
    MU_UNIT_UNMANAGED, /* The administrator decides where it runs. */
    MU_UNIT_PLACED,    /* This node runs it, or another unit of its group. */
    MU_UNIT_STANDBY,   /* It is recorded as stopped on this node. */
    MU_UNIT_ELSEWHERE, /* It is not probed on this node, and runs on another. */
};

/* Whether an exclusive unit may run on one node. */
struct mu_unit_permit {
    const char *unit; /* The type of the resource. */
    enum mu_unit_permission permission;
};

/* Returns whether the resource is an exclusive unit. A cloned one never is. */
bool mu_exclusive_unit_applies(const struct mu_config *config, uint32_t resource, int64_t now_ms);

#endif /* MU_MODEL_EXCLUSIVE_UNIT_H */
