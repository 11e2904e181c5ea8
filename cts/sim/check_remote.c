/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What must be true of remote nodes, from the ground truth:
 *
 * R1  With fencing, no service is active or promoted more often than it may be.
 * R2  A node executes an operation at most once, however often it is sent.
 * R3  No result is lost: no operation there ends for lack of one.
 * R4  A takeover touches no service on a remote node, not even by a probe.
 * R5  A node that is healthy and reachable is not fenced.
 * R6  The fencing of a node that has lost power starts within 7 s, and a margin for the ring.
 *
 * R4 and R6 have a stage of their own, once the cluster has recovered from the faults. */

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "cts/sim/sim.h"
#include "remote/link.h"
#include "replica/remotes.h"
#include "replica/unproven.h"
#include "sched/damper.h"

/* A fencing that has started for a reason can take this long to reach its target. */
static const int64_t GRUDGE_US = 120000000;
static const int64_t FENCING_US = 7500000;
static const int64_t MONITOR_US = 25000000;

static bool
has_fencing(const struct mu_sim *sim)
{
    return sim->configs.versions_count == 0 || sim->configs.versions[0].wishes.has_fencing;
}

void
mu_check_remote_frame(struct mu_sim *sim, uint32_t machine, struct mu_span bytes)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];
    struct mu_link_frame frame;
    const struct mu_op *op = &frame.run.request.op;
    /* A forced start resets the record of the checks. */
    const uint32_t acked =
        sim->checks.acked.version > 0 ? sim->checks.acked.version : sim->survivor.acked_version;
    uint64_t key;

    self->heard_version = acked > 0 ? acked - 1 : 0;
    mu_arena_reset(&sim->checks.scratch);
    if (!mu_link_frame_decode(&sim->checks.scratch, bytes, &frame)) {
        mu_sim_fail(sim, "%s gets a frame that cannot be decoded", self->name);
        return;
    }
    if (frame.type == MU_LINK_TAKE || frame.type == MU_LINK_BYE) {
        self->doubtful_s = 0;
    } else if (self->doubtful_s > 0 && self->heard_s != sim->world.now_us / 1000000) {
        self->doubtful_s--;
    }
    self->heard_s = sim->world.now_us / 1000000;
    if (frame.type != MU_LINK_DO || strcmp(op->name, "monitor") == 0) {
        return;
    }
    key = mu_digest_of(op->resource, strlen(op->resource)).low ^
          mu_digest_of(op->name, strlen(op->name)).high ^ frame.run.sequence;
    for (size_t i = 0; i < self->asked.count; i++) {
        if (self->asked.items[i] == key) {
            return;
        }
    }
    *mu_vec_add(&sim->world.arena, &self->asked) = key;
}

void
mu_check_remote_exec(struct mu_sim *sim, uint32_t machine, const struct mu_exec_request *request)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    struct mu_sim_machine *self = &remotes->machines[machine];
    uint32_t service = mu_sim_remote_find_service(sim, request->op.resource);
    bool is_monitor = strcmp(request->op.name, "monitor") == 0;

    if (machine < MU_SIM_REMOTE_FIRST) {
        return;
    }
    if (!is_monitor && ++self->begun_count > self->asked.count) {
        mu_sim_fail(sim, "R2: %s executes %s of %s twice", self->name, request->op.name,
                    request->op.resource);
    }
    if (service == UINT32_MAX && strcmp(request->op.name, "start") == 0) {
        mu_sim_fail(sim, "%s starts %s, which is banned there", self->name, request->op.resource);
    }
    if (remotes->stage == MU_SIM_REMOTE_STAGE_TAKEOVER && self->kind == MU_REMOTE_KIND_REMOTE &&
        request->op.interval_ms == 0 && service != UINT32_MAX &&
        self->services[service].was_settled) {
        mu_sim_fail(sim, "R4: a takeover makes %s execute %s of %s", self->name, request->op.name,
                    request->op.resource);
    }
}

void
mu_check_remote_truth(struct mu_sim *sim, uint32_t service)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    const char *active = NULL;
    const char *promoted = NULL;
    uint32_t count = 0;

    for (uint32_t i = 1; has_fencing(sim) && i < remotes->machines_count; i++) {
        const struct mu_sim_machine *machine = &remotes->machines[i];
        const struct mu_sim_copy *copy = &machine->services[service];
        const bool is_promoted = copy->is_promoted && !machine->is_role_untracked;

        if (!copy->is_active && !copy->is_starting) {
            continue;
        }
        if (++count > remotes->services[service].most || (is_promoted && promoted)) {
            mu_sim_fail(sim, "R1: %s is %s on %s and on %s", remotes->services[service].name,
                        is_promoted ? "promoted" : "active",
                        is_promoted && promoted ? promoted : active, machine->name);
        }
        active = machine->name;
        promoted = is_promoted ? machine->name : promoted;
    }
}

/* Without its connection, a node that has work cannot be reached by any means. */
static bool
was_unconfigured_since(const struct mu_sim *sim, uint32_t machine, uint32_t version)
{
    for (uint32_t i = version; i < sim->configs.versions_count; i++) {
        const struct mu_sim_remote_wishes *wishes = &sim->configs.versions[i].wishes.remote;

        if (wishes->removed == machine || wishes->disabled == machine) {
            return true;
        }
    }
    return false;
}

/* A node does reset itself when the members are away for longer than its lease. */
void
mu_check_remote_fenced(struct mu_sim *sim, uint32_t machine, const char *how)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];
    bool is_healthy = self->daemon &&
                      (self->troubled_us == 0 || sim->world.now_us - self->troubled_us > GRUDGE_US);

    /* Its connection was disabled during an outage, so it has not learned that it is empty. The
     * lease can outlast the stage of the faults. */
    if (!how && self->doubtful_s > 0 && was_unconfigured_since(sim, machine, self->heard_version)) {
        return;
    }
    if (sim->remotes.stage != MU_SIM_REMOTE_STAGE_FAULTS && !self->is_dead) {
        mu_sim_fail(sim, "R4: the loss of another node has %s %s", how ? "fenced" : "reset",
                    self->name);
    } else if (how && is_healthy && !was_unconfigured_since(sim, machine, 0)) {
        mu_sim_fail(sim, "R5: %s fences %s, which is healthy and reachable", how, self->name);
    } else if (how && !is_healthy && sim->options.device == MU_SIM_LEASE_DEVICE_HANGS &&
               self->troubled_us < sim->world.now_us) {
        /* An attempt that times out can still take effect, so the fencing has to go on. */
        self->troubled_us = sim->world.now_us;
    }
}

void
mu_check_remote_trace(struct mu_sim *sim, const struct mu_trace *trace)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    uint32_t machine = trace->node ? mu_sim_remote_find_machine(sim, trace->node) : UINT32_MAX;
    /* A long token timeout replaces the first silence. */
    const int64_t pause_us = sim->options.token_ms > MU_LINK_SILENCE_MS
                                 ? (sim->options.token_ms - MU_LINK_SILENCE_MS) * INT64_C(1000)
                                 : 0;

    if (machine == UINT32_MAX || machine < MU_SIM_REMOTE_FIRST) {
        return;
    }
    if (trace->kind == MU_LOG_OPERATION_FAILED && strstr(trace->text, "no result")) {
        mu_sim_fail(sim, "R3: %s", trace->text);
    }
    if (trace->kind == MU_LOG_FENCING_REQUESTED && remotes->stage == MU_SIM_REMOTE_STAGE_LOSS &&
        machine == remotes->victim &&
        sim->world.now_us - remotes->stage_us > FENCING_US + pause_us) {
        mu_sim_fail(sim, "R6: the fencing of %s starts after %" PRId64 " ms", trace->node,
                    (sim->world.now_us - remotes->stage_us) / 1000);
    }
}

static bool
is_wanted(const struct mu_sim *sim, const struct mu_sim_remote_wishes *wishes, uint32_t machine)
{
    const struct mu_sim_machine *self = &sim->remotes.machines[machine];

    if (self->kind == MU_REMOTE_KIND_REMOTE) {
        return !self->is_dead && wishes->removed != machine && wishes->disabled != machine;
    }
    if (mu_sim_remote_is_dropped(sim, wishes, self->container)) {
        return false;
    }
    return self->kind == MU_REMOTE_KIND_GUEST ? wishes->stopped != self->container + 1
                                              : self->is_powered;
}

/* doc/limits.md: a forced start can lack the change that added a service. No user requested a
 * stop, so it runs until the user has reviewed the conflict. */
static bool
is_unknown_to_survivor(const struct mu_sim *sim, uint32_t service)
{
    const struct mu_sim_survivor *survivor = &sim->survivor;

    return survivor->is_forced && survivor->acked_version > 0 &&
           !mu_sim_remote_is_dropped(
               sim, &sim->configs.versions[survivor->acked_version - 1].wishes.remote, service);
}

static const char *
service_evaluate(struct mu_sim *sim, const struct mu_sim_remote_wishes *wishes, uint32_t index)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    const struct mu_sim_service *service = &remotes->services[index];
    bool is_replica = remotes->machines[service->guest].kind == MU_REMOTE_KIND_BUNDLE;
    uint32_t active = 0;

    for (uint32_t i = 1; i < remotes->machines_count; i++) {
        const struct mu_sim_copy *copy = &remotes->machines[i].services[index];

        active += copy->is_active;
        if (copy->is_active && !is_replica && copy->watched_us < sim->world.now_us - MONITOR_US &&
            !mu_sim_remote_is_dropped(sim, wishes, index)) {
            return "a monitor of";
        }
    }
    if (active > service->most) {
        return "the stop of a second";
    }
    if (mu_sim_remote_is_dropped(sim, wishes, index)) {
        return active > 0 && !is_unknown_to_survivor(sim, index) ? "the stop of the removed" : NULL;
    }
    if (is_replica) {
        return NULL; /* There might be too few hosts; the service in it must run. */
    }
    return (active > 0) == (wishes->stopped != index + 1) ? NULL
           : active > 0                                   ? "the stop of"
                                                          : "the start of";
}

const char *
mu_check_remote_end(struct mu_sim *sim, const struct mu_state *state,
                    const struct mu_sim_remote_wishes *wishes)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    static char text[80];

    for (uint32_t i = MU_SIM_REMOTE_FIRST; i < remotes->machines_count; i++) {
        const char *name = remotes->machines[i].name;
        const struct mu_state_node *node = mu_state_find_node_by_name(state, name);
        bool is_up = is_wanted(sim, wishes, i);
        bool is_off = !node || node->state == MU_NODE_STATE_DOWN ||
                      (node->state == MU_NODE_STATE_UNCLEAN && !has_fencing(sim));

        if (is_up ? !node || node->state != MU_NODE_STATE_ACTIVE : !is_off) {
            (void)mu_text_format(text, sizeof(text), "%s to be %s", name, is_up ? "up" : "down");
            return text;
        }
    }
    for (uint32_t i = 0; i < remotes->services_count; i++) {
        const char *wrong = service_evaluate(sim, wishes, i);

        if (wrong) {
            (void)mu_text_format(text, sizeof(text), "%s %s", wrong, remotes->services[i].name);
            return text;
        }
    }
    return NULL;
}

/* A member that is shutting down refers the operator to another one. */
static uint32_t
staying_member_find(const struct mu_sim *sim, uint32_t member, const struct mu_state *state)
{
    for (uint32_t i = 0; i < sim->options.nodes_count; i++) {
        uint32_t other = (member - 1 + i) % sim->options.nodes_count + 1;
        const struct mu_state_node *node = mu_state_find_node(state, other);

        if (node && node->state != MU_NODE_STATE_LEAVING && mu_sim_node_is_active(sim, other)) {
            return other;
        }
    }
    return member;
}

static bool
is_down_with_block(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_DOWN && mu_unproven_has_block_on(state, node->id);
}

/* A node that the cluster can neither reach nor fence is switched off and confirmed. */
static void
stranded_confirm(struct mu_sim *sim, uint32_t member, const struct mu_state *state)
{
    for (uint32_t i = 0; i < sim->options.remotes_count; i++) {
        const char *name = sim->remotes.machines[MU_SIM_REMOTE_FIRST + i].name;
        const struct mu_state_node *node = mu_state_find_node_by_name(state, name);
        struct mu_event event = {.request = {.type = MU_REQUEST_CONFIRM, .node = name}};
        bool is_stranded = node && node->state == MU_NODE_STATE_UNCLEAN &&
                           node->remote.lease_wait_ms == 0 &&
                           (sim->options.device != MU_SIM_LEASE_DEVICE_WORKS || !has_fencing(sim));

        is_stranded |= node && is_down_with_block(state, node);
        if (is_stranded && (node->remote.is_condemned ||
                            was_unconfigured_since(sim, MU_SIM_REMOTE_FIRST + i, 0))) {
            mu_sim_remote_power_off(sim, MU_SIM_REMOTE_FIRST + i);
            (void)mu_sim_client_ask(sim, staying_member_find(sim, member, state), &event);
        }
    }
}

/* An operation that began during the faults can fail after the first cleanup. */
static bool
has_failure(const struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot == MU_SLOT_FAILURE && strcmp(row->op.name, "monitor") != 0) {
            return true;
        }
    }
    return false;
}

void
mu_check_remote_tend(struct mu_sim *sim)
{
    uint32_t member = mu_check_live_observer(sim);

    if (!sim->remotes.machines || sim->world.now_us % 10000000 >= 500000) {
        return;
    }
    mu_sim_remote_heal(sim);
    if (mu_sim_node_is_active(sim, member) && sim->remotes.stage == MU_SIM_REMOTE_STAGE_FAULTS &&
        sim->world.now_us > sim->options.heal_us + 30000000) {
        stranded_confirm(sim, member, mu_core_get_state(sim->nodes[member].core));
        if (has_failure(mu_core_get_state(sim->nodes[member].core))) {
            mu_sim_client_clean(sim);
        }
    }
}

static uint32_t
busiest_find(const struct mu_state *state)
{
    uint32_t counts[MU_SIM_NODES_MAX + 1] = {0};
    uint32_t busiest = 1;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        counts[state->nodes[i].executor_id]++;
    }
    for (uint32_t i = 2; i <= MU_SIM_NODES_MAX; i++) {
        busiest = counts[i] > counts[busiest] ? i : busiest;
    }
    return busiest;
}

static void
on_thaw(struct mu_sim *sim, const struct mu_sim_event *event)
{
    mu_sim_node_thaw(sim, event->node);
}

/* A postponed move begins when its delay ends, with or without a takeover. */
static bool
is_postponed(const struct mu_state *state, const char *service)
{
    return MU_ANY(
        node, state->nodes, state->nodes_count,
        mu_text_equal_or_null(mu_state_get_attribute(node, MU_DAMPER_ATTRIBUTE), service));
}

/* The executor dies, hangs or loses power. The others must keep quorum, and have a member that
 * is not in standby. */
static bool
takeover_begin(struct mu_sim *sim, const struct mu_state *state)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    uint32_t victim = busiest_find(state);
    uint32_t version = mu_sim_config_recognise(sim, state->config_xml);
    int64_t how = mu_sim_world_draw(&remotes->prng, 0, 2);

    if (!mu_sim_votes_tolerates(sim, victim) ||
        (sim->options.nodes_count < 3 && sim->configs.versions[version - 1].wishes.standby != 0)) {
        return false;
    }
    /* A service that is where it prefers to be has no reason to move. */
    for (uint32_t i = MU_SIM_REMOTE_FIRST; i < remotes->machines_count; i++) {
        for (uint32_t k = 0; k < remotes->services_count; k++) {
            struct mu_sim_copy *copy = &remotes->machines[i].services[k];

            copy->was_settled = copy->is_active && remotes->services[k].is_plain &&
                                !is_postponed(state, remotes->services[k].name);
        }
    }
    mu_sim_story_tell(sim, victim, "is the busiest executor, and fails");
    mu_check_repeats_note_change(sim);
    if (how == 0) {
        mu_sim_node_kill(sim, victim);
    } else if (how == 1) {
        mu_sim_node_freeze(sim, victim);
        mu_sim_world_after(&sim->world, mu_sim_world_draw(&remotes->prng, 4000000, 40000000),
                           (struct mu_sim_event){.handler = on_thaw, .node = victim});
    } else {
        mu_sim_node_power_off(sim, victim);
    }
    return true;
}

static bool
loss_begin(struct mu_sim *sim)
{
    struct mu_sim_remotes *remotes = &sim->remotes;

    for (uint32_t i = MU_SIM_REMOTE_FIRST; i < remotes->machines_count; i++) {
        if (remotes->machines[i].kind == MU_REMOTE_KIND_REMOTE &&
            remotes->machines[i].services[0].is_active) {
            remotes->victim = i;
            remotes->machines[i].is_dead = true;
            mu_sim_remote_power_off(sim, i);
            return true;
        }
    }
    return false;
}

bool
mu_check_remote_advance(struct mu_sim *sim, const struct mu_state *state)
{
    struct mu_sim_remotes *remotes = &sim->remotes;

    remotes->stage_us = sim->world.now_us;
    if (remotes->stage == MU_SIM_REMOTE_STAGE_FAULTS) {
        remotes->stage = MU_SIM_REMOTE_STAGE_TAKEOVER;
        if (takeover_begin(sim, state)) {
            return true;
        }
    }
    if (remotes->stage == MU_SIM_REMOTE_STAGE_TAKEOVER) {
        remotes->stage = MU_SIM_REMOTE_STAGE_LOSS;
        return loss_begin(sim);
    }
    return false;
}
