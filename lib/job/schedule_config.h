/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_SCHEDULE_CONFIG_H
#define MU_JOB_SCHEDULE_CONFIG_H

/* Schedule config: finds the schedules of a configuration and their invalid values.
 *
 * The result depends on the time zones of the node, so a change is validated where it enters
 * the cluster, and never when it is replicated or loaded.
 *
 * Invariant: an invalid value that is in force already blocks no change. */

#include "base/diagnostic.h"
#include "base/vec.h"
#include "job/schedule.h"
#include "model/config.h"
#include "model/status.h"

/* A schedule at one time, on 'node' or, if that is null, on any node. */
struct mu_schedule_place {
    const struct mu_config *config;
    uint32_t resource;
    const struct mu_status_node *node;
    int64_t now_ms;
};

/* Reads the parameters that its agent would get. Returns as mu_schedule_read(), or
 * -EACCES if one is a secret that is stored on the nodes. */
MU_NODISCARD int mu_schedule_config_read(const struct mu_schedule_reader *reader,
                                         const struct mu_schedule_place *place,
                                         struct mu_schedule *ret_schedule);

/* Returns the invalid values of schedule 'resource', whichever rule selects them. */
struct mu_diagnostics mu_schedule_config_find_faults(const struct mu_schedule_reader *reader,
                                                     const struct mu_config *config,
                                                     uint32_t index);

/* Returns -EBADMSG with a message if 'config' has an invalid value that 'former' (may be
 * null) does not have, otherwise 0. */
MU_NODISCARD int mu_schedule_config_check_change(const struct mu_schedule_reader *reader,
                                                 const struct mu_config *config,
                                                 const struct mu_config *former);

#endif /* MU_JOB_SCHEDULE_CONFIG_H */
