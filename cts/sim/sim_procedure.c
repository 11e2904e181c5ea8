/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_procedure.h"

#include "cts/sim/sim.h"
#include "procedure/procedure_step.h"
#include "replica/body.h"

enum {
    CHANGE_DELAY_MS = 200,
    CONFIG_DELAY_MS = 1000,
    RETRY_MS = 1000,
    STEP_US_MAX = 300000,
    REST_US = 3000000,
};

static void on_poll(struct mu_sim *sim, const struct mu_sim_event *event);

void
mu_sim_procedure_init(struct mu_sim *sim)
{
    sim->procedures.is_on = true;
    mu_prng_init(&sim->procedures.prng, sim->options.seed ^ 0x70726f63);
}

static bool
has_current_state(const struct mu_sim *sim, uint32_t node)
{
    return mu_sim_node_is_active(sim, node) && !sim->nodes[node].is_frozen &&
           !mu_core_is_deaf(sim->nodes[node].core, mu_sim_node_now(sim, node));
}

uint32_t
mu_sim_procedure_draw_node(struct mu_sim *sim)
{
    const uint32_t count = sim->options.nodes_count;
    uint32_t node = (uint32_t)mu_sim_world_draw(&sim->procedures.prng, 1, count);

    for (uint32_t i = 0; i < count; i++, node = node % count + 1) {
        if (has_current_state(sim, node) && mu_core_is_quorate(sim->nodes[node].core)) {
            return node;
        }
    }
    return 0;
}

/* Resets the scratch arena. */
static struct mu_procedure_input
input_make(struct mu_sim *sim, uint32_t node)
{
    const struct mu_core *core = sim->nodes[node].core;

    mu_arena_reset(&sim->checks.scratch);
    return (struct mu_procedure_input){
        .state = mu_core_get_state(core),
        .is_idle = mu_core_is_idle(core),
        .is_submitting = mu_core_is_submitting_config(core),
        .is_coordinator = mu_core_get_coordinator(core) == node,
        .loads = mu_core_loads(core, &sim->checks.scratch, mu_sim_node_now(sim, node)),
        .reviewed_ms = sim->procedures.runners[node].reviewed_ms};
}

void
mu_sim_procedure_submit(struct mu_sim *sim, uint32_t node, const struct mu_job_entry *entry)
{
    const struct mu_event event = {
        .type = MU_EVENT_JOB,
        .job = {.request = mu_sim_client_next_unawaited(sim),
                .entry = mu_arena_copy(&sim->world.arena, entry, sizeof(*entry))}};

    mu_sim_node_push(sim, node, &event);
}

static void
on_computed(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const uint32_t node = event->node;
    struct mu_procedure_step *step = event->data;
    struct mu_procedure_input input;

    if (sim->nodes[node].generation != event->tag) {
        return;
    }
    if (sim->nodes[node].is_frozen) {
        mu_sim_world_after(&sim->world, STEP_US_MAX, *event);
        return;
    }
    sim->procedures.runners[node].is_computing = false;
    if (!has_current_state(sim, node)) {
        return;
    }
    input = input_make(sim, node);
    if (!mu_procedure_step_is_valid(step, &input)) {
        return;
    }
    sim->procedures.runners[node].reviewed_ms = step->reviewed_ms;
    if ((step->is_disruptive || step->drain_owner != 0) && !mu_procedure_step_is_empty(step)) {
        mu_sim_story_tell(sim, node, "submits a disruptive step %s", step->request.message);
        mu_check_repeats_note_change(sim);
    }
    if (step->entry.update.size > 0) {
        mu_sim_procedure_submit(sim, node, &step->entry);
    }
    for (uint32_t i = 0; i < step->attributes_count; i++) {
        step->attributes[i].request = mu_sim_client_next_unawaited(sim);
        mu_sim_node_push(
            sim, node,
            &(struct mu_event){.type = MU_EVENT_REQUEST, .request = step->attributes[i]});
    }
    if (step->request.xml.size > 0) {
        step->request.request = mu_sim_client_next_unawaited(sim);
        mu_sim_node_push(sim, node,
                         &(struct mu_event){.type = MU_EVENT_REQUEST, .request = step->request});
    }
}

/* The step is encoded and decoded, as on its way from the daemon's child process. */
static void
step_compute(struct mu_sim *sim, uint32_t node, struct mu_procedure_input *input)
{
    struct mu_arena *scratch = &sim->checks.scratch;
    struct mu_procedure_step *copy;
    struct mu_procedure_step step;
    struct mu_span bytes;

    input->facts = *mu_check_verdict_make_facts(sim, node, scratch);
    input->snapshot =
        mu_core_make_snapshot(sim->nodes[node].core, scratch, mu_sim_node_wall_ms(sim, node));
    if (!input->snapshot) {
        return;
    }
    step = mu_procedure_step(scratch, input);
    bytes = mu_body_encode(scratch, mu_procedure_step_visit, &step);
    copy = mu_arena_new(&sim->world.arena, struct mu_procedure_step, 1);
    if (!mu_body_decode(&sim->world.arena, bytes, mu_procedure_step_visit, copy)) {
        mu_sim_fail(sim, "a step of a procedure cannot be decoded");
    }
    sim->procedures.runners[node].is_computing = true;
    mu_sim_world_after(&sim->world,
                       mu_sim_world_draw_wide(&sim->procedures.prng, 1000, STEP_US_MAX),
                       (struct mu_sim_event){.handler = on_computed,
                                             .node = node,
                                             .tag = sim->nodes[node].generation,
                                             .data = copy});
}

static void
poll_within(struct mu_sim *sim, uint32_t node, int64_t delay_ms)
{
    struct mu_sim_procedure_runner *runner = &sim->procedures.runners[node];

    if (sim->world.now_us + delay_ms * 1000 < runner->poll_us) {
        runner->poll_us = sim->world.now_us + delay_ms * 1000;
        mu_sim_world_after(
            &sim->world, delay_ms * 1000,
            (struct mu_sim_event){.handler = on_poll, .node = node, .tag = runner->generation});
    }
}

/* An analysis may be delayed. On the other nodes it yields only a notice. */
static bool
is_due(struct mu_sim *sim, const struct mu_sim_procedure_runner *runner,
       enum mu_procedure_need need, bool is_coordinator)
{
    return need == MU_PROCEDURE_NEED_STEP ||
           (need == MU_PROCEDURE_NEED_ANALYSIS && sim->world.now_us >= runner->rest_us &&
            (is_coordinator || mu_sim_world_chance(&sim->procedures.prng, 10)));
}

static void
on_poll(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_procedure_runner *runner = &sim->procedures.runners[event->node];
    struct mu_procedure_poll poll = {MU_PROCEDURE_NEED_NOTHING, RETRY_MS};

    if (sim->nodes[event->node].generation != event->tag || runner->poll_us != sim->world.now_us) {
        return;
    }
    if (has_current_state(sim, event->node)) {
        struct mu_procedure_input input = input_make(sim, event->node);

        poll = mu_procedure_poll(&sim->checks.scratch, &input);
        if (!runner->is_computing && is_due(sim, runner, poll.need, input.is_coordinator)) {
            runner->rest_us = sim->world.now_us + REST_US;
            step_compute(sim, event->node, &input);
        }
    }
    runner->poll_us = INT64_MAX;
    poll_within(sim, event->node, poll.interval_ms);
}

void
mu_sim_procedure_note_change(struct mu_sim *sim, uint32_t node)
{
    struct mu_sim_procedure_runner *runner = &sim->procedures.runners[node];
    const struct mu_sim_node *self = &sim->nodes[node];
    const struct mu_state *state = mu_core_get_state(self->core);
    uint64_t index;

    if (!sim->procedures.is_on) {
        return;
    }
    if (runner->generation != self->generation) {
        *runner =
            (struct mu_sim_procedure_runner){.generation = self->generation, .poll_us = INT64_MAX};
    }
    index = mu_core_is_quorate(self->core) ? state->config_index + 1 : 0;
    if (mu_procedure_is_in_progress(state) || index != runner->config_index) {
        runner->config_index = index;
        poll_within(sim, node,
                    mu_procedure_is_in_progress(state) ? CHANGE_DELAY_MS : CONFIG_DELAY_MS);
    }
}
