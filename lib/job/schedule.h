/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_SCHEDULE_H
#define MU_JOB_SCHEDULE_H

/* Schedule: declares and reads the parameters of ocf:muster:schedule.
 *
 * The agent, the commands and the validation of a configuration all read them here, so that
 * what is accepted is what runs. See muster-schedule(8).
 *
 * Invariant: an empty value is the same as a parameter that is not set. */

#include "base/arena.h"
#include "base/pair.h"
#include "job/due.h"
#include "job/job.h"

struct mu_schedule {
    const char *when; /* Strings are never null. */
    const char *timezone;
    struct mu_due due;
    const char *command;
    const char *shell;
    const char *user;
    const char *directory; /* Empty: the user's home. */
    const struct mu_pair *environment;
    uint32_t environment_count;
    struct mu_job_need needs[MU_JOB_NEEDS_MAX];
    uint32_t needs_count;
    int32_t memory_mib; /* The memory need, if it has a unit. */
    struct mu_job_filter filter;
    int64_t priority;
    int64_t limit_ms;
    int64_t retries;
    int64_t retry_delay_ms;
    int64_t random_delay_ms;
    bool is_anywhere;  /* where=best */
    bool skips_missed; /* missed=skip */
    bool is_queued;    /* overlap=queue */
};

struct mu_schedule_parameter {
    const char *name;
    const char *type;     /* As in the meta-data of an OCF agent. */
    const char *fallback; /* The default, or null. */
    const char *description;
    bool is_required;
};

/* All parameters, ended by a null name. */
extern const struct mu_schedule_parameter mu_schedule_parameters[];

/* What reading needs. The strings of a schedule are on 'arena' or those of the caller. */
struct mu_schedule_reader {
    struct mu_arena *arena;
    const struct mu_zone_database *zones;
    struct mu_errbuf *err;
};

/* Returns the parameter 'name', or null. */
const struct mu_schedule_parameter *mu_schedule_find_parameter(const char *name);

/* Reads all parameters; other names in 'params' are ignored. Returns 0, or with a message
 * -ENOENT for a time zone that this node lacks and -EBADMSG for anything else. */
MU_NODISCARD int mu_schedule_read(const struct mu_schedule_reader *reader,
                                  const struct mu_pair *params, uint32_t params_count,
                                  struct mu_schedule *ret_schedule);

/* Validates one value without regard to the others. Returns as above. */
MU_NODISCARD int mu_schedule_check_value(const struct mu_schedule_reader *reader, const char *name,
                                         const char *value);

#endif /* MU_JOB_SCHEDULE_H */
