/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a task away from suspect nodes, and a retry away from the nodes where it has failed. */

#include "base/array.h"
#include "job/pick_private.h"

static bool
is_host_paused(const struct mu_pick *pick, const struct mu_pick_host *host,
               const struct mu_job_group *group)
{
    const struct mu_job_tally *tally = mu_job_group_find_tally(group, host->node->id);

    return tally && mu_job_tally_is_paused(tally, &group->reference, pick->context->wall_ms);
}

bool
mu_pick_is_host_avoided(const struct mu_pick *pick, const struct mu_pick_host *host,
                        const struct mu_pick_turn *turn)
{
    return MU_ANY(id, turn->failed_nodes, turn->failed_nodes_count, *id == host->node->id) ||
           (turn->suspects && is_host_paused(pick, host, turn->suspects));
}

static bool
host_runs_job(const struct mu_pick_host *host, const struct mu_job *job)
{
    for (size_t i = 0; i < host->tasks.count; i++) {
        if (host->tasks.items[i].job == job) {
            return true;
        }
    }
    return false;
}

void
mu_pick_avoid_failing_hosts(const struct mu_pick *pick, struct mu_pick_turn *turn)
{
    const struct mu_job *job = turn->job;

    turn->suspects = mu_job_failures_find_group(&pick->failures, job);
    turn->failed_nodes_count = 0;
    if (turn->suspects) {
        turn->failed_nodes_count = mu_job_failures_list_failed_nodes(
            &pick->failures, job, mu_job_nth_ready_task(job, pick->context->wall_ms, turn->granted),
            turn->failed_nodes);
    }
}

/* A task waits for another node only if like work shows that the wait will end, or will help. */
bool
mu_pick_relax_avoidance(const struct mu_pick *pick, struct mu_pick_turn *turn)
{
    const struct mu_job_group *group = turn->suspects;
    bool has_avoided = false;
    bool has_retry_host = false;
    bool has_working_host = false;

    /* The nodes of earlier failures are avoided only while another node is free. */
    if (turn->failed_nodes_count > 1) {
        turn->failed_nodes_count = 1;
        return true;
    }
    for (uint32_t i = 0; group && i < pick->context->nodes_count; i++) {
        const struct mu_pick_host *host = &pick->hosts[i];
        const struct mu_job_tally *tally = mu_job_group_find_tally(group, host->node->id);

        if (!mu_pick_is_host_suitable(host, turn->job)) {
            continue;
        }
        if (mu_pick_is_host_avoided(pick, host, turn)) {
            has_avoided = true;
        } else if (tally) {
            /* The slots of a map do not end, so a retry could wait for ever. */
            has_retry_host |=
                turn->job->kind == MU_JOB_KIND_ARRAY && host_runs_job(host, turn->job);
            has_working_host |= tally->running > 0 || tally->successes > 0;
        }
    }
    if (has_avoided && turn->failed_nodes_count > 0 && !has_retry_host) {
        turn->failed_nodes_count = 0;
        return true;
    }
    if (!has_avoided || !has_working_host) {
        turn->suspects = NULL;
        turn->failed_nodes_count = 0;
    }
    return has_avoided && !has_working_host;
}
