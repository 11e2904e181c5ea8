/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_MOUNTED_H
#define MU_SCHED_MOUNTED_H

/* Mounted: keeps the device under a volume that the cluster may not unmount. Its demotion would
 * fail, and a healthy node would be fenced.
 *
 * Invariant: only a configuration with ocf:muster:volume is affected. */

#include "sched/state.h"

/* Makes the promoted instance under each unmanaged volume unmanaged. It needs the history. */
void mu_mounted_keep_devices(struct mu_sched *sched);

#endif /* MU_SCHED_MOUNTED_H */
