/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-task: stands between the supervisor and the command of a map or a wide job.
 *
 *   muster-task map|wide REPORT_FD COMMAND... */

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "job/spec.h"
#include "sys/spawn.h"
#include "tools/task/task.h"

int
main(int argc, char **argv)
{
    static struct mu_task task;
    const bool has_key = mu_task_init(&task);

    if (argc < 4) {
        (void)fputs("usage: muster-task map|wide FD COMMAND... (internal helper of musterd)\n",
                    stderr);
        return EXIT_FAILURE;
    }
    task.report_fd = (int)strtol(argv[2], NULL, 10);
    task.command = mu_spawn_const_argv(argv + 3);
    (void)fcntl(task.report_fd, F_SETFD, FD_CLOEXEC);
    if (!has_key) {
        return mu_task_report(&task, MU_JOB_REFUSED, "the job has no valid %s; do not set it",
                              MU_JOB_KEY_VARIABLE);
    }
    return strcmp(argv[1], mu_job_kind_name(MU_JOB_KIND_MAP)) == 0 ? mu_task_run_slot(&task)
                                                                   : mu_task_run_wide(&task);
}
