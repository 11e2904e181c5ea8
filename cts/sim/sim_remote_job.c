/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Jobs and load reports on a remote machine: the real ledger, with the runs of sim_job.h. */

#include <string.h>

#include "cts/sim/sim.h"
#include "cts/sim/sim_wide.h"
#include "load/report.h"

enum { THAW_POLL_US = 100000 };

/* No effect steps the daemon, so what it sends waits in its outbox for an event of its own. */
static void
on_flush(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_machine *self = &sim->remotes.machines[event->node];

    if (self->generation != event->tag) {
        return;
    }
    if (self->frozen_us > sim->world.now_us) {
        mu_sim_world_after(&sim->world, THAW_POLL_US, *event);
        return;
    }
    for (size_t i = 0; self->daemon && i < self->job_outbox.count; i++) {
        mu_sim_remote_step(sim, event->node, self->job_outbox.items[i]);
    }
    self->job_outbox.count = 0;
}

static void
event_queue(struct mu_sim *sim, uint32_t machine, struct mu_remote_event event)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];

    if (self->job_outbox.count == 0) {
        mu_sim_world_after(
            &sim->world, 0,
            (struct mu_sim_event){.handler = on_flush, .node = machine, .tag = self->generation});
    }
    *mu_vec_add(&sim->world.arena, &self->job_outbox) = event;
}

static void
work_queue(struct mu_sim *sim, uint32_t machine, const struct mu_work *work)
{
    event_queue(sim, machine,
                (struct mu_remote_event){.type = MU_REMOTE_EVENT_JOB,
                                         .call.bytes = mu_work_encode(work, &sim->world.arena)});
}

static void
busy_queue(struct mu_sim *sim, uint32_t machine)
{
    event_queue(sim, machine,
                (struct mu_remote_event){.type = MU_REMOTE_EVENT_JOBS_BUSY,
                                         .is_jobs_busy = mu_ledger_has_active_runs(
                                             &sim->remotes.machines[machine].ledger)});
}

/* The order does not tell all that the checks need to know of the job. */
static void
order_start(struct mu_sim *sim, uint32_t machine, const struct mu_job_order *order)
{
    struct mu_sim_job_run run = {.number = order->number,
                                 .job = order->job,
                                 .part = order->part,
                                 .index = order->index,
                                 .resource = "",
                                 .node = machine};

    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        if (strcmp(sim->jobs.asked[i].name, order->name) == 0) {
            run.is_once = sim->jobs.asked[i].is_once;
            run.resource = sim->jobs.asked[i].resource;
        }
    }
    if (strcmp(order->node, sim->remotes.machines[machine].name) != 0 ||
        sim->remotes.machines[machine].kind == MU_REMOTE_KIND_BUNDLE) {
        mu_sim_fail(sim, "J10: %s gets a task for %s", sim->remotes.machines[machine].name,
                    order->node);
    }
    if (order->kind == MU_JOB_KIND_WIDE) {
        mu_sim_wide_check_hosts(sim, &run, order->parts, order->hosts, order->hosts_count);
    }
    mu_sim_job_start(sim, run, order->name, order->parts);
}

static void
abandoned_runs_stop(struct mu_sim *sim, uint32_t machine)
{
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *run = &sim->jobs.runs[i];

        if (run->node == machine && run->boot == mu_sim_job_boot(sim, machine) && !run->has_ended &&
            mu_ledger_adopt_abandoned_run(&sim->remotes.machines[machine].ledger, run->number)) {
            busy_queue(sim, machine);
            mu_sim_job_stop(sim, machine, run->number, false);
        }
    }
}

static void
runs_receive(struct mu_sim *sim, uint32_t machine, const struct mu_work *work,
             struct mu_arena *scratch)
{
    struct mu_ledger *ledger = &sim->remotes.machines[machine].ledger;
    bool was_busy = mu_ledger_has_active_runs(ledger);
    const bool was_synced = ledger->synced_below > 0;
    struct mu_ledger_actions actions;

    ledger->arena = &sim->world.arena;
    actions = mu_ledger_receive(ledger, work, scratch);
    if (work->type == MU_WORK_SYNC || was_busy != mu_ledger_has_active_runs(ledger)) {
        busy_queue(sim, machine);
    }
    for (size_t i = 0; i < actions.list.count; i++) {
        const struct mu_ledger_action *action = &actions.list.items[i];

        if (action->type == MU_LEDGER_BEGIN && !work->is_stopping) {
            order_start(sim, machine, &work->order);
        } else if (action->type == MU_LEDGER_STOP) {
            mu_sim_job_stop(sim, machine, action->number, false);
        } else if (action->type == MU_LEDGER_RELEASE) {
            mu_sim_job_taken(sim, machine, action->number);
        }
    }
    if (!was_synced && ledger->synced_below > 0) {
        abandoned_runs_stop(sim, machine);
    }
}

void
mu_sim_remote_job_receive(struct mu_sim *sim, uint32_t machine, struct mu_span payload)
{
    struct mu_arena scratch;
    struct mu_work work;

    mu_arena_init(&scratch, 1 << 24);
    if (!mu_work_decode(payload, &scratch, &work)) {
        mu_sim_fail(sim, "a message about jobs cannot be decoded");
    } else if (work.type == MU_WORK_QUERY) {
        work_queue(sim, machine, &(struct mu_work){.type = MU_WORK_REPLY});
    } else if (work.type != MU_WORK_MEASURE) {
        runs_receive(sim, machine, &work, &scratch);
    } else if (sim->jobs.has_loads) {
        work_queue(sim, machine,
                   &(struct mu_work){.type = MU_WORK_LOAD,
                                     .bytes = mu_load_encode(mu_sim_job_draw_load(sim), &scratch)});
    }
    mu_arena_done(&scratch);
}

/* A new daemon learns of a run only from its executor. */
void
mu_sim_remote_job_end(struct mu_sim *sim, uint32_t machine, const struct mu_event_job_end *end)
{
    struct mu_ledger *ledger = &sim->remotes.machines[machine].ledger;

    for (size_t i = 0; i < ledger->runs.count; i++) {
        if (ledger->runs.items[i].number == end->number) {
            const struct mu_work work = mu_ledger_record_run_result(
                ledger, end->number, &(struct mu_job_result){.how = end->how, .rc = end->rc});

            work_queue(sim, machine, &work);
            busy_queue(sim, machine);
        }
    }
}
