/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/runs.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "job/prefetch.h"
#include "node/core_private.h"
#include "replica/job_context.h"
#include "replica/job_hosts.h"

struct mu_runs_stamp
mu_runs_state_stamp(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return (struct mu_runs_stamp){.decided = state->jobs.decided,
                                  .epoch = state->epoch,
                                  .view = state->view,
                                  .version = state->version,
                                  .is_complete = state->is_complete};
}

bool
mu_runs_stamp_is_equal(const struct mu_runs_stamp *a, const struct mu_runs_stamp *b)
{
    return a->decided == b->decided && a->epoch == b->epoch && a->view == b->view &&
           a->version == b->version && a->is_complete == b->is_complete;
}

void
mu_runs_add_if_assigned(struct mu_runs *runs, const struct mu_job_run *run)
{
    if (run->node_id == runs->node_id && run->life == runs->life) {
        *mu_vec_add(runs->arena, &runs->numbers) = run->number;
    }
}

void
mu_runs_reset_tracking(struct mu_runs *runs)
{
    runs->last_started = 0;
    runs->prefetched = 0;
    runs->is_prefetch_over = false;
    runs->is_waiting = false;
    runs->first_fresh = 0;
    runs->numbers.count = 0;
    runs->stops.count = 0;
    for (size_t i = 0; i < runs->ends.count; i++) {
        runs->ends.items[i].sent = (struct mu_instant){0};
    }
}

static bool
is_local_node(const struct mu_core *core, const struct mu_runs *runs)
{
    return runs->node_id == core->node_id;
}

static void
resource_binding_remove(struct mu_runs *runs, uint64_t number)
{
    for (size_t i = runs->bindings.count; i > 0; i--) {
        if (runs->bindings.items[i - 1].number == number) {
            runs->bindings.items[i - 1] = runs->bindings.items[--runs->bindings.count];
        }
    }
}

/* ---- Stopping ------------------------------------------------------------------------- */

/* Returns false if the run was ordered to stop before. */
static bool
stop_request_record(struct mu_runs *runs, uint64_t number)
{
    if (MU_ANY(stop, runs->stops.items, runs->stops.count, *stop == number)) {
        return false;
    }
    *mu_vec_add(runs->arena, &runs->stops) = number;
    return true;
}

static void
stop_request_remove(struct mu_runs *runs, uint64_t number)
{
    MU_KEEP_IF(stop, runs->stops.items, runs->stops.count, *stop != number);
}

/* If such a run has never started, a stop would lose its task. */
static bool
is_unadopted_once(const struct mu_core *core, const struct mu_runs *runs, uint64_t number)
{
    const struct mu_job_run *run =
        number > runs->last_started ? mu_job_table_find_run(&core->state.jobs, number) : NULL;

    return run && mu_job_table_find(&core->state.jobs, run->job)->is_once;
}

static void
run_stop(struct mu_core *core, struct mu_runs *runs, uint64_t number)
{
    if (!stop_request_record(runs, number)) {
        return;
    }
    if (is_local_node(core, runs)) {
        mu_core_add(core, MU_EFFECT_JOB_STOP)->job = (struct mu_effect_job){
            .number = number, .is_conditional = is_unadopted_once(core, runs, number)};
    } else {
        mu_remote_work_send(core, runs->node_id,
                            &(struct mu_work){.type = MU_WORK_STOP, .number = number});
    }
}

bool
mu_runs_is_exempt_from_stop(const struct mu_core *core, uint64_t number)
{
    const struct mu_job_run *run = mu_job_table_find_run(&core->state.jobs, number);
    const struct mu_state_node *node = run ? mu_state_find_node(&core->state, run->node_id) : NULL;

    return node && mu_update_is_command_job(&core->state.jobs.update, run->job) &&
           !(node->is_remote && node->remote.lease_ms > 0);
}

void
mu_runs_stop(struct mu_core *core, struct mu_runs *runs, uint64_t last)
{
    for (size_t i = 0; i < runs->numbers.count && runs->numbers.items[i] <= last; i++) {
        const struct mu_job_run *run =
            mu_job_table_find_run(&core->state.jobs, runs->numbers.items[i]);

        if (run && !mu_runs_is_exempt_from_stop(core, run->number)) {
            run_stop(core, runs, run->number);
        }
    }
}

/* The coordinator orders these runs to stop as well, but only after a majority has stored
 * that order. By then the resource would be gone. */
void
mu_runs_stop_for_resource(struct mu_core *core, struct mu_runs *runs, const char *resource)
{
    const struct mu_config *config = core->state.config;
    const struct mu_jobs *jobs = &core->state.jobs;
    /* A former daemon or executor might have started the runs that this one has not started yet. */
    size_t inherited = is_local_node(core, runs)
                           ? MU_LOWER_BOUND(number, runs->numbers.items, runs->numbers.count,
                                            *number < runs->first_fresh)
                           : runs->numbers.count;
    uint32_t at = config && runs->bindings.count + inherited > 0
                      ? mu_state_find_primitive(config, resource)
                      : MU_CONFIG_NONE;

    for (; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        const char *id = config->resources[at].id;

        for (size_t i = 0; i < runs->bindings.count; i++) {
            const struct mu_runs_binding *binding = &runs->bindings.items[i];

            if (strcmp(binding->resource, id) == 0) {
                run_stop(core, runs, binding->number);
            }
        }
        for (size_t i = 0; i < inherited; i++) {
            const struct mu_job_run *run = mu_job_table_find_run(jobs, runs->numbers.items[i]);

            if (run && strcmp(mu_job_table_find(jobs, run->job)->resource, id) == 0) {
                run_stop(core, runs, run->number);
            }
        }
    }
}

/* Without quorum, runs stop if resources do. Other nodes restart them once this node is known to be
 * down, and shared data must not be corrupted meanwhile. */
bool
mu_runs_must_stop(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return !state->is_quorate && state->config && !core->membership.is_provisional &&
           state->config->options.quorum_policy != MU_QUORUM_IGNORE &&
           state->config->options.quorum_policy != MU_QUORUM_FREEZE &&
           mu_instant_is_due(
               state->config->options.fencing_enabled
                   ? mu_view_quorum_awaited(core)
                   : mu_instant_after(core->membership.ring_started, MU_VIEW_MERGE_MS),
               core->now);
}

/* ---- Starting ------------------------------------------------------------------------- */

static const struct mu_load *
load_find(const struct mu_core *core, const struct mu_runs *runs)
{
    const struct mu_load *own = &core->loads.own.load;

    return is_local_node(core, runs) ? own : mu_remote_loads_find(core, runs->node_id);
}

/* A daemon that does not know the kind of the job refuses an order without a command. */
static void
order_downgrade(const struct mu_core_link *link, struct mu_job_order *order)
{
    if (order->kind != MU_JOB_KIND_ARRAY && link && link->version < MU_LINK_VERSION_JOB_KINDS) {
        order->kind = MU_JOB_KIND_ARRAY;
        order->spec.words_count = 0;
    }
}

/* A run that is stopped in the same step never starts, and its task waits again. */
static void
run_start(struct mu_core *core, struct mu_runs *runs, const struct mu_job_run *run,
          bool is_stopping)
{
    const struct mu_job *job = mu_job_table_find(&core->state.jobs, run->job);
    int32_t memory_limit_mib = mu_job_context_memory_limit_mib(
        &core->state, job, run->node_id, load_find(core, runs), &core->scratch);
    struct mu_pair *hosts = NULL;
    const uint32_t hosts_count = job->kind == MU_JOB_KIND_WIDE
                                     ? mu_job_hosts_list(&core->state, job, &core->scratch, &hosts)
                                     : 0;

    if (is_local_node(core, runs)) {
        /* A conditional stop might have had no effect, and must not suppress a later one. */
        stop_request_remove(runs, run->number);
        mu_core_add(core, MU_EFFECT_JOB_BEGIN)->job =
            (struct mu_effect_job){.run = mu_arena_copy(&core->scratch, run, sizeof(*run)),
                                   .job = job,
                                   .number = run->number,
                                   .memory_limit_mib = memory_limit_mib,
                                   .hosts = hosts,
                                   .hosts_count = hosts_count};
    } else {
        struct mu_work work = {.type = MU_WORK_BEGIN,
                               .is_stopping =
                                   is_stopping && stop_request_record(runs, run->number)};

        (void)mu_job_order_make(job, run, mu_state_find_node(&core->state, run->node_id)->name,
                                &core->scratch, &work.order);
        work.order.memory_mib = memory_limit_mib;
        work.order.hosts = hosts;
        work.order.hosts_count = hosts_count;
        order_downgrade(mu_links_find(core, runs->node_id), &work.order);
        mu_remote_work_send(core, runs->node_id, &work);
    }
    runs->last_started = run->number;
    if (is_stopping) {
        run_stop(core, runs, run->number);
    }
    mu_wave_add_started_run(&runs->wave, runs->arena, run->number, core->now);
    resource_binding_remove(runs, run->number);
    if (*job->resource) {
        struct mu_runs_binding *binding = mu_vec_add(runs->arena, &runs->bindings);

        binding->number = run->number;
        (void)mu_text_format(binding->resource, sizeof(binding->resource), "%s", job->resource);
    }
}

/* Returns the runs that wait for a CPU or, once they have waited too long, the surplus. */
static struct mu_job_prefetch
prefetched_runs_find(struct mu_core *core, struct mu_runs *runs)
{
    const struct mu_load *load = load_find(core, runs);
    uint64_t *finished = mu_arena_new(&core->scratch, uint64_t, runs->ends.count + 1);
    struct mu_job_prefetch_node node = {
        .runs = runs->numbers.items,
        .runs_count = runs->numbers.count,
        .cpus = load ? mu_job_context_measured_cpus(&core->state, load) : 0,
        .started = runs->last_started,
        .finished = finished,
        .finished_count = runs->ends.count};
    struct mu_job_prefetch prefetch;

    for (size_t i = 0; i < runs->ends.count; i++) {
        finished[i] = runs->ends.items[i].number;
    }
    prefetch = mu_job_prefetch_find_runs(&core->state.jobs, &node);
    runs->is_prefetch_over |=
        runs->prefetched > 0 && mu_instant_is_due(runs->prefetch_until, core->now);
    if (runs->is_prefetch_over) {
        return (struct mu_job_prefetch){.surplus = prefetch.surplus};
    }
    prefetch.surplus = 0;
    return prefetch;
}

static bool
may_launch_runs(struct mu_core *core, const struct mu_runs *runs)
{
    return mu_execution_may_begin(core) &&
           (is_local_node(core, runs) ? mu_arming_admit_work(core)
                                      : mu_remote_work_check_send_window(core, runs->node_id));
}

/* A cold start cannot tell whether the last batch on its disk was committed. Until a complete view
 * has stored it, the other nodes can start without it, and assign its tasks again. */
static bool
is_table_committed(const struct mu_state *state)
{
    return state->is_complete || state->complete_epoch != 0;
}

void
mu_runs_start_and_stop(struct mu_core *core, struct mu_runs *runs)
{
    const struct mu_jobs *jobs = &core->state.jobs;
    uint64_t last_started = runs->last_started;
    /* A node whose loss is about to be stored must not begin what others will. A view that cannot
     * store changes might have missed that loss, if the node was idle and so survived it. */
    bool may_begin = runs->numbers.count > 0 &&
                     runs->numbers.items[runs->numbers.count - 1] > last_started &&
                     !core->execution.is_fenced && core->state.is_quorate &&
                     mu_apply_may_complete(&core->state) && is_table_committed(&core->state) &&
                     !mu_job_context_has_entry(&core->state, MU_JOB_ENTRY_LOST, runs->node_id);
    struct mu_job_prefetch prefetch =
        may_begin ? prefetched_runs_find(core, runs) : (struct mu_job_prefetch){0};

    runs->first_fresh = runs->first_fresh != 0 ? runs->first_fresh : jobs->next_run;
    runs->is_waiting = false;
    for (size_t i = 0; i < runs->numbers.count && !runs->is_waiting; i++) {
        const struct mu_job_run *run = mu_job_table_find_run(jobs, runs->numbers.items[i]);
        bool is_stopping = run->stop != MU_JOB_STOP_NONE;

        if (run->number <= runs->last_started) {
            if (is_stopping) {
                run_stop(core, runs, run->number);
            }
        } else if (may_begin && run->number != prefetch.first && may_launch_runs(core, runs)) {
            run_start(core, runs, run,
                      is_stopping || (prefetch.surplus != 0 && run->number >= prefetch.surplus &&
                                      run->number >= runs->first_fresh));
        } else {
            runs->is_waiting = true;
        }
    }
    if (runs->prefetched == 0 || runs->last_started != last_started) {
        runs->prefetch_until = mu_instant_after(core->now, MU_JOB_PREFETCH_MS);
    }
    runs->prefetched = prefetch.count;
    /* After an idle second, the node must confirm its state before it starts anything. */
    runs->is_prefetch_over &= runs->is_waiting;
    MU_KEEP_IF(stop, runs->stops.items, runs->stops.count, mu_job_table_find_run(jobs, *stop));
}

/* ---- Ends ----------------------------------------------------------------------------- */

bool
mu_runs_has_ended(const struct mu_runs *runs, uint64_t number)
{
    return MU_ANY(end, runs->ends.items, runs->ends.count, end->number == number);
}

void
mu_runs_record_result(struct mu_core *core, struct mu_runs *runs,
                      const struct mu_event_job_end *end)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, runs->node_id);
    uint32_t processors = node && node->is_remote ? node->remote.processors : core->processors;
    struct mu_runs_end *kept;

    resource_binding_remove(runs, end->number);
    if (mu_runs_has_ended(runs, end->number)) {
        return;
    }
    /* A run that waits for a CPU joins the wave in this step. */
    mu_wave_remove_finished_run(&runs->wave, end->number,
                                processors > runs->prefetched ? processors - runs->prefetched : 0,
                                core->now);
    kept = mu_vec_add(runs->arena, &runs->ends);
    kept->number = end->number;
    kept->at = core->now;
    kept->how = end->how;
    kept->rc = end->rc;
    (void)mu_text_format(kept->text, sizeof(kept->text), "%s", end->text ? end->text : "");
}

static void
run_result_acknowledge(struct mu_core *core, const struct mu_runs *runs, uint64_t number)
{
    if (is_local_node(core, runs)) {
        mu_core_add(core, MU_EFFECT_JOB_TAKEN)->job.number = number;
    } else {
        mu_remote_work_send(core, runs->node_id,
                            &(struct mu_work){.type = MU_WORK_TAKEN, .number = number});
    }
}

/* Returns the cluster's time of an end that has waited to be reported; otherwise 0. */
static int64_t
delayed_result_wall_ms(const struct mu_core *core, const struct mu_runs_end *end)
{
    int64_t age_ms = core->now.ms - end->at.ms;

    return age_ms >= MU_RUNS_RESEND_MS ? mu_coordination_wall_ms(core) - age_ms : 0;
}

/* While the node has tasks in stock, one commit can serve several ends. */
static bool
may_report_results(const struct mu_core *core, const struct mu_runs *runs)
{
    return core->state.is_complete && runs->prefetched <= 1;
}

/* A run that the table no longer has is finished, but only a complete state proves that. An entry
 * committed under another state might still be a proposal in this one. */
void
mu_runs_report_results(struct mu_core *core, struct mu_runs *runs)
{
    bool is_due = mu_instant_is_due(runs->wave.due, core->now);
    struct mu_body_jobs body = {0};
    size_t kept = 0;

    if (runs->ends.count == 0 || !may_report_results(core, runs)) {
        return;
    }
    body.entries = mu_arena_new(&core->scratch, struct mu_job_entry,
                                runs->ends.count < MU_RUNS_ENTRIES_MAX ? runs->ends.count
                                                                       : MU_RUNS_ENTRIES_MAX);
    for (size_t i = 0; i < runs->ends.count; i++) {
        struct mu_runs_end *end = &runs->ends.items[i];
        bool is_running = mu_job_table_find_run(&core->state.jobs, end->number) != NULL;

        if (!is_running && (end->sent.ms != 0 || !core->state.proposal.is_present)) {
            run_result_acknowledge(core, runs, end->number);
            continue;
        }
        if (is_running && body.entries_count < MU_RUNS_ENTRIES_MAX &&
            (end->sent.ms == 0 ? is_due : core->now.ms - end->sent.ms >= MU_RUNS_RESEND_MS)) {
            end->sent = core->now;
            body.entries[body.entries_count++] =
                (struct mu_job_entry){.type = MU_JOB_ENTRY_END,
                                      .wall_ms = delayed_result_wall_ms(core, end),
                                      .number = end->number,
                                      .how = end->how,
                                      .rc = end->rc,
                                      .text = mu_arena_strdup(&core->scratch, end->text)};
        }
        runs->ends.items[kept++] = *end;
    }
    runs->ends.count = kept;
    if (body.entries_count > 0) {
        (void)mu_outbox_send(core, MU_MSG_JOBS, MU_LANE_RESULT,
                             mu_body_encode(&core->scratch, mu_body_jobs, &body));
    }
}

struct mu_instant
mu_runs_deadline(const struct mu_core *core, const struct mu_runs *runs)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;
    bool is_active = core->phase == MU_CORE_ACTIVE;

    for (size_t i = 0; is_active && may_report_results(core, runs) && i < runs->ends.count; i++) {
        struct mu_instant sent = runs->ends.items[i].sent;

        if (sent.ms != 0) { /* Else it waits for a message that is under way. */
            deadline = mu_instant_min(deadline, mu_instant_after(sent, MU_RUNS_RESEND_MS));
        }
    }
    if (!mu_instant_is_due(runs->wave.due, core->now)) {
        deadline = mu_instant_min(deadline, runs->wave.due);
    }
    if (is_active && runs->prefetched > 0) {
        deadline = mu_instant_min(deadline, runs->prefetch_until);
    }
    return deadline;
}
