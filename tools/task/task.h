/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_TASK_TASK_H
#define MU_TOOLS_TASK_TASK_H

/* Task: what the modes of muster-task and muster-rsh know about their run.
 *
 * They run as the job's user and inside its limits, and learn everything from the environment. */

#include "base/arena.h"
#include "job/job.h"
#include "tools/task/channel.h"

#define MU_TASK_HOST_FILE_VARIABLE "MUSTER_JOB_HOSTFILE"

struct mu_task {
    struct mu_arena arena;
    struct mu_tls_key key;
    const char *const *command;
    bool has_failed; /* A slot that leaves its node because tasks have failed there. */
    int report_fd;   /* See struct mu_job_report. */
};

/* Returns false outside of a job that has a key. */
MU_NODISCARD bool mu_task_init(struct mu_task *task);

/* Returns a variable, or an empty string or 0. */
const char *mu_task_get_text(const char *name);
uint64_t mu_task_get_number(const char *name);

/* Returns the items of a variable, which end with null. */
const char **mu_task_get_list(struct mu_task *task, const char *name, const char *separators,
                              size_t *ret_count);

/* Tells the supervisor that the run was refused or stopped. Returns an exit status. */
MU_PRINTF(3, 4)
int mu_task_report(const struct mu_task *task, enum mu_job_end_cause how, const char *format, ...);

/* The ports on which the nodes of this wide job listen. */
struct mu_task_ports mu_task_wide_ports(void);

/* The two modes; each returns an exit status. */
int mu_task_run_slot(struct mu_task *task);
int mu_task_run_wide(struct mu_task *task);

#endif /* MU_TOOLS_TASK_TASK_H */
