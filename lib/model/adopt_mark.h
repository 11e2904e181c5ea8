/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ADOPT_MARK_H
#define MU_MODEL_ADOPT_MARK_H

/* Adopt mark: names the property set that keeps a cluster in maintenance mode during a handover
 * between Pacemaker and Muster. The configuration has it only until the handover is finished. */

#define MU_ADOPT_MARK_ID "muster-adopt"

#endif /* MU_MODEL_ADOPT_MARK_H */
