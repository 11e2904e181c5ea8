/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_SCHEDULE_PROGRAM_H
#define MU_AGENTS_SCHEDULE_PROGRAM_H

/* Schedule program: tells the cluster whether this node lacks the program of a schedule.
 *
 * Only a command that begins with a plain absolute path is judged, because anything else depends
 * on its shell and environment.
 *
 * Invariant: no action fails for it, and a node that has always had the program sends nothing. */

#include "base/arena.h"

/* Sets or deletes the attribute MU_MISSING_PROGRAM_PREFIX of the schedule 'id', by the parameters
 * in the environment. The file 'marker' exists while the attribute might be set. */
void mu_schedule_program_report(struct mu_arena *arena, const char *id, const char *marker);

#endif /* MU_AGENTS_SCHEDULE_PROGRAM_H */
