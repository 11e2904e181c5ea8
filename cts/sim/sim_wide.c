/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_wide.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "cts/sim/sim.h"
#include "replica/job_context.h"

enum { WIDTH_MAX = 5 };

static const char *
machine_name(const struct mu_sim *sim, uint32_t machine)
{
    return machine < MU_SIM_REMOTE_FIRST ? sim->nodes[machine].name
                                         : sim->remotes.machines[machine].name;
}

void
mu_sim_wide_draw(struct mu_sim *sim, struct mu_job *job)
{
    struct mu_prng *prng = &sim->jobs.wide_prng;
    const uint32_t members = sim->options.nodes_count;
    const uint32_t nodes = members + sim->options.remotes_count;

    if (*job->series) {
        return;
    }
    if (mu_sim_world_chance(prng, 500)) {
        job->kind = MU_JOB_KIND_WIDE;
        job->parts = (uint32_t)mu_sim_world_draw(prng, 1, nodes < WIDTH_MAX ? nodes : WIDTH_MAX);
        job->at_once = job->first_index = job->index_step = 0;
    }
    if (mu_sim_world_chance(prng, 300)) {
        const uint32_t i = (uint32_t)mu_sim_world_draw(prng, 1, nodes);
        const char *name =
            machine_name(sim, i <= members ? i : MU_SIM_REMOTE_FIRST + i - members - 1);

        if (mu_sim_world_chance(prng, 500)) {
            job->filter.excluded = name;
        } else {
            job->filter.constraint = mu_text_make(&sim->world.arena, "#uname!=%s", name);
        }
    }
    job->has_options |= mu_job_has_extensions(job);
}

static bool
is_excluded(const struct mu_job_filter *filter, const char *node)
{
    const char *value = filter->constraint ? strchr(filter->constraint, '=') : NULL;

    return mu_text_equal_or_null(value ? value + 1 : filter->excluded, node);
}

static bool
is_same_attempt(const struct mu_sim_job_run *a, const struct mu_sim_job_run *b)
{
    return a->job == b->job && a->number - a->part == b->number - b->part;
}

struct mu_sim_job_run *
mu_sim_wide_find_run(struct mu_sim *sim, const struct mu_sim_job_run *run, uint32_t part)
{
    for (uint32_t i = sim->jobs.runs_count; i-- > 0;) {
        if (is_same_attempt(&sim->jobs.runs[i], run) && sim->jobs.runs[i].part == part) {
            return &sim->jobs.runs[i];
        }
    }
    return NULL;
}

bool
mu_sim_wide_is_intact(struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    for (uint32_t part = 1; part <= run->width; part++) {
        const struct mu_sim_job_run *other = mu_sim_wide_find_run(sim, run, part);

        if (!other || other->is_stopping || other->how != MU_JOB_EXITED ||
            !mu_sim_job_is_machine_alive(sim, other)) {
            return false;
        }
    }
    return true;
}

/* A shorter list tells the task that another one has ended already. */
void
mu_sim_wide_check_hosts(struct mu_sim *sim, const struct mu_sim_job_run *run, uint32_t parts,
                        const struct mu_pair *hosts, uint32_t hosts_count)
{
    if (hosts_count == 0 || hosts_count > parts ||
        (hosts_count == parts &&
         strcmp(hosts[run->part - 1].name, machine_name(sim, run->node)) != 0)) {
        mu_sim_fail(sim, "W2: run %" PRIu64 " gets a wrong list of nodes", run->number);
    }
}

static void
overlap_check(struct mu_sim *sim, const struct mu_sim_job_run *run,
              const struct mu_sim_job_run *other)
{
    if (is_same_attempt(run, other)) {
        if (other->node == run->node) {
            mu_sim_fail(sim, "W2: job %" PRIu64 " has two tasks on %s", run->job,
                        machine_name(sim, run->node));
        }
    } else if (mu_check_jobs_has_fencing(sim) && !other->has_ended &&
               other->how != MU_JOB_REFUSED && mu_sim_job_is_machine_alive(sim, other)) {
        mu_sim_fail(sim, "W1: job %" PRIu64 " starts on %s, and another attempt is alive on %s",
                    run->job, machine_name(sim, run->node), machine_name(sim, other->node));
    }
}

void
mu_sim_wide_check_start(struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    if (is_excluded(&run->filter, machine_name(sim, run->node))) {
        mu_sim_fail(sim, "W4: job %" PRIu64 " starts on %s, which it excludes", run->job,
                    machine_name(sim, run->node));
    }
    for (uint32_t i = 0; run->width > 0 && i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *other = &sim->jobs.runs[i];

        if (other->job != run->job || other->is_before_fork) {
            continue;
        }
        overlap_check(sim, run, other);
        if (other->is_decisive && !is_same_attempt(run, other) && mu_check_jobs_has_fencing(sim) &&
            !mu_check_jobs_is_asked(sim, MU_JOB_RETRY, run->job)) {
            mu_sim_fail(sim, "W3: job %" PRIu64 " has succeeded and starts again", run->job);
        }
    }
}

bool
mu_sim_wide_lacks_nodes(struct mu_sim *sim, const struct mu_state *state, const struct mu_job *job)
{
    struct mu_job_context context;
    uint32_t usable = 0;

    /* After a refusal the job fails instead, unless a node might return. */
    if (!mu_job_has_extensions(job) || job->running > 0 || job->refused_count > 0) {
        return false;
    }
    mu_arena_reset(&sim->checks.scratch);
    context =
        mu_job_context_make(state, &(struct mu_loads){0}, state->wall_ms, &sim->checks.scratch);
    for (uint32_t i = 0; i < context.nodes_count; i++) {
        usable += !context.nodes[i].obstacle && !is_excluded(&job->filter, context.nodes[i].name);
    }
    return usable < (job->kind == MU_JOB_KIND_WIDE ? job->parts : 1);
}
