/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_SCHEDULE_CHANGE_H
#define MU_API_SCHEDULE_CHANGE_H

/* Schedule change: refuses a configuration that gives a schedule an invalid value, whichever
 * client sends it. See job/schedule_config.h. */

#include "job/schedule.h"
#include "replica/state.h"

/* Returns -EBADMSG with a message if the <configuration> 'xml' adds such a value to that of
 * 'state' (may be null), otherwise 0. Other errors are left to the replicas. */
MU_NODISCARD int mu_schedule_change_check(const struct mu_schedule_reader *reader,
                                          const struct mu_state *state, struct mu_span xml);

#endif /* MU_API_SCHEDULE_CHANGE_H */
