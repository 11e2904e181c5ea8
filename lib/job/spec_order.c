/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the order of a run. It is apart from spec.c so that a supervisor links no job table. */

#include "job/downgrade.h"
#include "job/spec.h"

bool
mu_job_order_make(const struct mu_job *job, const struct mu_job_run *run, const char *node,
                  struct mu_arena *arena, struct mu_job_order *ret_order)
{
    struct mu_job_spec spec;

    *ret_order = (struct mu_job_order){.number = run->number,
                                       .job = job->id,
                                       .part = run->part,
                                       .parts = job->parts,
                                       .index = mu_job_task_index(job, run->part),
                                       .cpu = mu_job_declared_need(job, "cpu"),
                                       .kind = job->kind,
                                       .tries = run->tries,
                                       .due_ms = job->due_ms,
                                       .limit_ms = job->limit_ms,
                                       .patience_ms = MU_JOB_KILL_DELAY_MS,
                                       .node = node,
                                       .name = job->name,
                                       .user = job->user,
                                       .schedule = job->resource[0] ? job->series : "",
                                       .spec = {.folder = "", .output = ""}};
    if (mu_job_downgrade_has_lost_indexes(job)) {
        return true;
    }
    if (mu_job_spec_read(job->spec, arena, &spec) < 0) {
        return false;
    }
    ret_order->spec = spec;
    return true;
}
