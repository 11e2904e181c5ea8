/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_MOUNTED_H
#define MU_SCHED_MOUNTED_H

/* Mounted: keeps the volume and the device under an unmanaged service. The demotion of a mounted
 * device would fail, and a healthy node would be fenced.
 *
 * Invariant: only a configuration with ocf:muster:volume is affected. */

#include "model/config.h"

struct mu_sched;

/* Returns whether 'user' is a volume or follows one in its group, and 'base' is an earlier member
 * or the promoted device of that volume. Both are primitives, or MU_CONFIG_NONE. */
bool mu_mounted_depends_on(const struct mu_config *config, uint32_t user, uint32_t base);

/* Makes unmanaged what an unmanaged resource so depends on. It needs the history and the
 * pending operations. */
void mu_mounted_keep_bases(struct mu_sched *sched);

#endif /* MU_SCHED_MOUNTED_H */
