/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_SCHEDULE_H
#define MU_TOOLS_MUSTER_SCHEDULE_H

/* Schedule: what the "muster schedule" commands share: finding a schedule in the
 * configuration and in the status, and printing its due times. */

#include "job/schedule_config.h"
#include "tools/common/cli/tool.h"

/* Reads the configuration of the cluster or of --file onto the tool's arena. Returns an exit
 * code. */
MU_NODISCARD int mu_schedule_get_config(struct mu_tool *tool, const struct mu_config **ret_config);

/* Finds the schedule 'name', which may also be the clone of one. Returns an exit code. */
MU_NODISCARD int mu_schedule_find(struct mu_tool *tool, const struct mu_config *config,
                                  const char *name, uint32_t *ret_resource);

/* Reads the parameters of a schedule. Returns null, or on the arena why that fails. */
const char *mu_schedule_read_parameters(struct mu_tool *tool, const struct mu_schedule_place *place,
                                        struct mu_schedule *ret_schedule);

bool mu_schedule_is_cloned(const struct mu_config *config, uint32_t resource);

/* Returns the entry of the daemon's 'status' for the instance of schedule 'id' that is on
 * 'node', or null. If 'node' is null, returns that of any instance. */
const json_t *mu_schedule_find_instance(const json_t *status, const char *id, const char *node);

/* Returns whether such an entry, which may be null, is started and has not failed. */
bool mu_schedule_is_started(const json_t *instance);

/* Returns the command that clears a failure of schedule 'id' on 'node' (null: on any node), or
 * null if there is none. */
const char *mu_schedule_cleanup_command(const json_t *status, const char *id, const char *node);

/* Returns "Sun 2026-12-27 02:30:00 +01:00" for a clock that is 'offset_s' ahead of UTC. */
const char *mu_schedule_time_text(struct mu_tool *tool, int64_t at_s, int32_t offset_s);

/* Returns "in 3h" or "3h ago". */
const char *mu_schedule_relative_time_text(struct mu_tool *tool, int64_t wall_ms);

#endif /* MU_TOOLS_MUSTER_SCHEDULE_H */
