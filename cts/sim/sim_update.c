/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_update.h"

#include <inttypes.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "job/spec.h"
#include "replica/body.h"
#include "replica/feature.h"

enum {
    OPERATE_US = 1000000,
    WATCH_US = 250000,
    NOTICE_US = 15000000, /* For Corosync and the guards to report a lost voter. */
    DOWN_US = 20000000,   /* Of the watched reboot; longer than a lease. */
    TIMEOUT_MS = 40000,
};

static int64_t
draw(struct mu_sim *sim, int64_t low, int64_t high)
{
    return mu_sim_world_draw(&sim->update.prng, low, high);
}

static bool
chance(struct mu_sim *sim, uint32_t per_thousand)
{
    return mu_sim_world_chance(&sim->update.prng, per_thousand);
}

static struct mu_span
command_make(struct mu_sim *sim, const char *program)
{
    struct mu_job_spec spec = {.folder = "/", .script = "", .words = &program, .words_count = 1};

    return mu_body_encode(&sim->world.arena, mu_job_spec_visit, &spec);
}

static void
action_submit(struct mu_sim *sim, uint32_t node, enum mu_update_action action,
              struct mu_span record)
{
    static const char *const verbs[] = {"starts", "pauses", "resumes", "skips a node of", "aborts"};

    mu_sim_story_tell(sim, node, "operator %s an update", verbs[action]);
    mu_check_repeats_note_change(sim);
    mu_sim_procedure_submit(
        sim, node,
        &(struct mu_job_entry){.type = MU_JOB_ENTRY_UPDATE, .action = action, .update = record});
}

/* 'name' is the only node to update; null stands for all. */
static void
update_start(struct mu_sim *sim, uint32_t node, const char *name)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    const bool is_watched = sim->update.stage == MU_SIM_UPDATE_WATCHED;
    struct mu_update_node only = {.name = name};
    struct mu_update update = {
        .id = state->jobs.update.id + 1, .nodes = &only, .nodes_count = name != NULL};
    struct mu_update_options *options = &update.options;

    options->command = command_make(sim, "upgrade");
    if (is_watched || chance(sim, 500)) {
        options->reboot = command_make(sim, "reboot");
    }
    options->batch_size = (uint32_t)draw(sim, 1, 4);
    options->may_stop = is_watched || chance(sim, 700);
    options->has_failback = chance(sim, 500);
    options->drain_timeout_ms = draw(sim, 5000, 20000);
    options->wait_timeout_ms = draw(sim, 3000, 10000);
    options->command_timeout_ms = options->reboot_timeout_ms = TIMEOUT_MS;
    if (mu_state_level(state) >= MU_FEATURE_PROCEDURE && chance(sim, 300)) {
        options->hold_ms = draw(sim, 1000, 5000);
    }
    action_submit(sim, node, MU_UPDATE_START,
                  mu_body_encode(&sim->world.arena, mu_update_visit, &update));
}

/* Returns MU_UPDATE_STEP to let an open update proceed. */
static enum mu_update_action
action_draw(struct mu_sim *sim, const struct mu_update *update)
{
    const bool is_stopped = update->state == MU_UPDATE_PAUSED || update->state == MU_UPDATE_FAILED;

    if (sim->faults.is_healed) {
        return is_stopped || (update->state == MU_UPDATE_RUNNING &&
                              sim->update.stage == MU_SIM_UPDATE_FAULTS &&
                              (sim->survivor.node != 0 || chance(sim, 100)))
                   ? MU_UPDATE_ABORT
                   : MU_UPDATE_STEP;
    }
    return chance(sim, is_stopped ? 500 : 100)
               ? (enum mu_update_action)draw(sim, MU_UPDATE_PAUSE, MU_UPDATE_ABORT)
               : MU_UPDATE_STEP;
}

/* An operator who restarts an update often names the node at which it has stopped. */
static const char *
name_draw(struct mu_sim *sim, const struct mu_state *state)
{
    const struct mu_update *old = &state->jobs.update;
    const struct mu_state_node *node = &state->nodes[draw(sim, 0, state->nodes_count - 1)];
    const char *name = node->remote.kind == MU_REMOTE_KIND_BUNDLE ? NULL : node->name;

    for (uint32_t i = 0; i < old->nodes_count; i++) {
        name = old->nodes[i].is_failed ? old->nodes[i].name : name;
    }
    return chance(sim, 500) ? name : NULL;
}

static void
update_show(struct mu_sim *sim, const struct mu_update *update)
{
    struct mu_arena *scratch = &sim->checks.scratch;

    if (!sim->story.file || sim->update.serial == update->serial) {
        return;
    }
    sim->update.serial = update->serial;
    mu_sim_story_tell(sim, 0, "%s [%s]", mu_update_describe(update, scratch), update->waiting);
}

static void
on_operate(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const uint32_t node = mu_sim_procedure_draw_node(sim);
    const struct mu_state *state;

    mu_sim_world_after(&sim->world, draw(sim, 1, INT64_C(2) * OPERATE_US), *event);
    if (!node || !sim->clients.is_configured) {
        return;
    }
    state = mu_core_get_state(sim->nodes[node].core);
    update_show(sim, &state->jobs.update);
    if (mu_update_is_unfinished(&state->jobs.update)) {
        const enum mu_update_action action = action_draw(sim, &state->jobs.update);

        if (action != MU_UPDATE_STEP) {
            action_submit(sim, node, action, (struct mu_span){0});
        }
    } else if (!sim->faults.is_healed && sim->update.starts_left > 0 && chance(sim, 400)) {
        sim->update.starts_left--;
        update_start(sim, node, name_draw(sim, state));
    }
}

void
mu_sim_update_init(struct mu_sim *sim)
{
    mu_sim_procedure_init(sim);
    mu_sim_feature_init_prng(&sim->update.prng, sim->options.seed, MU_SIM_UPDATE);
    if (!sim->jobs.is_on) {
        mu_prng_init(&sim->jobs.prng, mu_prng_next(&sim->update.prng));
    }
    sim->update.starts_left = (uint32_t)draw(sim, 1, 4);
    mu_sim_world_after(&sim->world, OPERATE_US, (struct mu_sim_event){.handler = on_operate});
}

int64_t
mu_sim_update_start_run(struct mu_sim *sim, struct mu_sim_job_run *run, const char *name)
{
    const bool is_watched = sim->update.stage == MU_SIM_UPDATE_WATCHED;

    if (strncmp(name, "update-", strlen("update-")) != 0) {
        return 0;
    }
    if (strstr(name, "-reboot")) {
        run->downtime_us = is_watched ? DOWN_US : draw(sim, 500000, 6000000);
        return draw(sim, 1000, 100000);
    }
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *other = &sim->jobs.runs[i];

        if (other->is_update && other->node == run->node && !other->has_ended &&
            other->boot == mu_sim_job_boot(sim, run->node) && !other->is_before_fork) {
            mu_sim_fail(sim, "P1: the command of %s starts on n%" PRIu32 " beside job %" PRIu64,
                        name, run->node, other->job);
        }
    }
    run->is_update = true;
    mu_sim_feature_note(sim, MU_SIM_UPDATE);
    if (sim->faults.is_healed || chance(sim, 700)) {
        return draw(sim, 10000, 2000000);
    }
    if (run->node < MU_SIM_REMOTE_FIRST && sim->world.now_us < sim->options.faults_us &&
        chance(sim, 500)) {
        /* The command restarts the network. An empty node is then fenced without a reset. */
        mu_sim_faults_add(sim, &(struct mu_sim_fault){.kind = MU_SIM_FAULT_ISOLATE,
                                                      .node = run->node,
                                                      .duration_us = draw(sim, 3000000, 20000000)});
        sim->update.starts_left += 2;
        return 35000000;
    }
    return draw(sim, 10000, 30000000);
}

/* ---- An update without a voter ---- */

/* Cuts off the quorum device, the witness and the SBD disks. */
static void
arbiters_fail_until(struct mu_sim *sim, int64_t until_us)
{
    sim->ring.options.votes.outage_us = sim->world.now_us;
    sim->ring.options.votes.outage_end_us = until_us;
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        sim->guards.items[node].remote_until_us = until_us;
        for (uint32_t disk = 0; disk < sim->options.disks_count; disk++) {
            sim->guards.items[node].paths[disk].failing_ms = until_us / 1000;
        }
    }
}

/* A node that has been disarmed needs no lease. */
static void
others_check(struct mu_sim *sim)
{
    struct mu_sim_update *self = &sim->update;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const bool is_up = node != self->target && sim->nodes[node].is_powered;
        const bool is_quorate = is_up && mu_sim_ring_is_quorate(sim, node);
        const bool is_leased = is_up && !sim->guards.items[node].is_lapsed;

        if (self->stage == MU_SIM_UPDATE_LOSING) {
            self->quorate_mask |= (uint32_t)is_quorate << node;
            self->leased_mask |= (uint32_t)is_leased << node;
        } else if (self->leased_mask >> node & 1 && !is_leased) {
            mu_sim_fail(sim, "P2: the update of n%" PRIu32 " costs n%" PRIu32 " its lease",
                        self->target, node);
        } else if (self->quorate_mask >> node & 1 && !is_quorate) {
            mu_sim_fail(sim, "P2: the update of n%" PRIu32 " costs n%" PRIu32 " its quorum",
                        self->target, node);
        }
    }
}

static void
on_watch(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_update *self = &sim->update;
    const uint32_t node = mu_sim_procedure_draw_node(sim);
    const struct mu_update *update =
        node ? &mu_core_get_state(sim->nodes[node].core)->jobs.update : NULL;
    bool is_over = false;

    if (self->absent && sim->nodes[self->absent].is_powered) {
        self->stage_us = sim->world.now_us;
    } else if (self->stage == MU_SIM_UPDATE_WATCHED) {
        others_check(sim);
        is_over = update && update->id == self->id && !mu_update_is_unfinished(update);
    } else if (sim->world.now_us - self->stage_us >= NOTICE_US) {
        others_check(sim);
        self->stage = MU_SIM_UPDATE_WATCHED;
        is_over = !update;
        sim->ring.votes.before_mask = self->absent ? self->quorate_mask | 1U << self->target : 0;
        if (update) {
            self->id = update->id + 1;
            update_start(sim, node, sim->nodes[self->target].name);
        }
    }
    if (is_over) {
        mu_sim_story_tell(sim, 0, "the lost voter returns");
        self->stage = MU_SIM_UPDATE_OVER;
        sim->ring.votes.before_mask = 0;
        sim->nodes[self->absent].off_until_us = 0;
        sim->options.heal_us = sim->world.now_us;
        arbiters_fail_until(sim, 0);
    } else {
        mu_sim_world_after(&sim->world, WATCH_US, *event);
    }
}

bool
mu_sim_update_advance(struct mu_sim *sim)
{
    struct mu_sim_update *self = &sim->update;
    const uint32_t count = sim->options.nodes_count;

    if (!mu_sim_has(&sim->options, MU_SIM_LOST_VOTER) || self->stage != MU_SIM_UPDATE_FAULTS ||
        count == 1) {
        return false;
    }
    self->stage = MU_SIM_UPDATE_LOSING;
    self->stage_us = sim->world.now_us;
    self->target = (uint32_t)draw(sim, 1, count);
    if (count > 2 && mu_sim_votes_tolerates(sim, self->target % count + 1) && chance(sim, 700)) {
        self->absent = self->target % count + 1;
        mu_sim_node_reboot(sim, self->absent, INT32_MAX);
    } else {
        mu_sim_story_tell(sim, 0, "the quorum device, witness and SBD disks fail, if any");
        arbiters_fail_until(sim, INT64_MAX);
    }
    mu_sim_world_after(&sim->world, WATCH_US, (struct mu_sim_event){.handler = on_watch});
    return true;
}

bool
mu_sim_update_is_staged(const struct mu_sim *sim)
{
    return sim->update.stage == MU_SIM_UPDATE_LOSING || sim->update.stage == MU_SIM_UPDATE_WATCHED;
}
