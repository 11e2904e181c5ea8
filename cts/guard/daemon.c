/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A stand-in for musterd, and the check of safety.
 *
 * The ring is reduced to one fact: while any node is fencing a node, no new work is decided for
 * that node, and it cannot send a confirmation. All that it runs or launches then was decided
 * before the request, and must not outlast the proof. */

#include <stdio.h>

#include "cts/guard/world.h"

/* An order on its way; a whole one is too large for that. */
struct brief {
    struct daemon daemon;
    bool has_policy;
};

static bool
is_unclean(const struct machine *machine)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        const struct fencing *fencing = &world.machines[i].daemon.fencings[machine->index];

        if (fencing->op_id != 0 && fencing->proven_ms == 0) {
            return true;
        }
    }
    return false;
}

static void
voter_add(struct mu_guard_terms *terms, uint32_t id, uint32_t weight, const struct machine *machine)
{
    struct mu_guard_voter *voter = &terms->voters[terms->voters_count++];

    *voter = (struct mu_guard_voter){
        .id = id, .weight = weight, .addresses_count = world.network.links_count};
    (void)snprintf(voter->name, sizeof(voter->name), "%s",
                   id == MU_GUARD_WITNESS_ID ? "witness" : machine->name);
    for (uint32_t i = 0; i < voter->addresses_count; i++) {
        voter->addresses[i] = network_address(machine->index);
    }
}

static void
terms_make(const struct machine *machine, const struct config *config, struct mu_guard_terms *terms)
{
    const struct machine *witness = network_witness(config);

    terms->self_id = machine->index + 1;
    terms->key = network_key(config->key);
    terms->outage_ms = config->outage_ms;
    terms->voters_count = terms->disks_count = 0;
    if (!config->is_on || machine->index >= config->nodes_count) {
        return;
    }
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        voter_add(terms, i + 1, i == 0 && !witness && config->nodes_count > 2 ? 3 : 2,
                  &world.machines[i]);
    }
    if (witness) {
        voter_add(terms, MU_GUARD_WITNESS_ID, 1, witness);
    }
    terms->disks_count = config->disks_count;
    for (uint32_t i = 0; i < config->disks_count; i++) {
        (void)snprintf(terms->disks[i], sizeof(terms->disks[i]), "/d%u",
                       (config->first_disk + i) % DISKS_MAX);
    }
}

static void
order_deliver(struct machine *machine, const struct brief *brief)
{
    static struct mu_guard_order order;
    const struct daemon *daemon = &brief->daemon;

    order.number = daemon->order_number;
    order.has_policy = brief->has_policy;
    terms_make(machine, &daemon->config, &order.terms);
    order.is_wanted = !daemon->is_unwanted;
    order.may_drop = daemon->may_drop;
    order.work = daemon->work;
    order.lease_id = daemon->lease_id;
    order.revocations_count = 0;
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        const struct fencing *fencing = &daemon->fencings[i];

        if (fencing->op_id != 0 && fencing->proven_ms == 0) {
            order.revocations[order.revocations_count++] = (struct mu_guard_revocation){
                .op_id = fencing->op_id, .target_id = i + 1, .delay_ms = fencing->delay_ms};
        }
    }
    if (order.work != MU_GUARD_WORK_UNKNOWN) {
        machine->has_sent_empty = order.work == MU_GUARD_WORK_NONE;
        machine->is_empty &= machine->has_sent_empty;
    }
    machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_ORDER, .order = &order});
}

static enum mu_guard_work
work_find(const struct machine *machine)
{
    const struct daemon *daemon = &machine->daemon;

    if (world.now_ms < daemon->probed_ms) {
        return MU_GUARD_WORK_UNKNOWN;
    }
    return machine->is_running || (daemon->has_launch && world.now_ms >= daemon->launch_ms)
               ? MU_GUARD_WORK_SOME
               : MU_GUARD_WORK_NONE;
}

void
daemon_order(struct machine *machine)
{
    struct daemon *daemon = &machine->daemon;
    enum mu_guard_work work = work_find(machine);
    struct brief *brief;

    if (!daemon->is_up) {
        return;
    }
    daemon->order_number++;
    if (work != daemon->work) {
        world_trace(machine, "musterd: work is %s", work == MU_GUARD_WORK_SOME ? "some" : "none");
        daemon->some_number = daemon->order_number;
        daemon->work = work;
    }
    brief = mu_arena_new(&world.arena, struct brief, 1);
    *brief = (struct brief){*daemon, work != MU_GUARD_WORK_UNKNOWN};
    world_post(EVENT_ORDER, machine, 1, brief);
}

void
daemon_start(struct machine *machine)
{
    if (machine->is_on && !machine->daemon.is_up) {
        machine->daemon = (struct daemon){.is_up = true,
                                          .probed_ms = world.now_ms + world_between(1, 200),
                                          .config = world.config,
                                          .order_number = machine->daemon.order_number};
        daemon_order(machine);
    }
}

void
daemon_stop(struct machine *machine)
{
    machine->daemon = (struct daemon){.order_number = machine->daemon.order_number};
    world_post(EVENT_ORDER, machine, 1, NULL);
}

void
daemon_reconnect(struct machine *machine)
{
    machine->daemon.report = (struct summary){0};
    machine->daemon.asked_id = 0;
    daemon_order(machine);
}

void
daemon_fence(struct machine *executor, uint32_t target, int64_t delay_ms)
{
    if (executor->daemon.is_up && target != executor->index) {
        executor->daemon.fencings[target] =
            (struct fencing){.op_id = ++world.ops_count, .delay_ms = delay_ms};
        daemon_order(executor);
    }
}

static void
proof_check(struct machine *executor, const struct mu_guard_proof *proof, struct machine *target)
{
    struct fencing *fencing = &executor->daemon.fencings[target->index];

    world_trace(executor, "fencing of %s: %s", target->name, proof->reason);
    fencing->has_failed = proof->verdict == MU_GUARD_FAILED;
    if (proof->verdict != MU_GUARD_PROVEN) {
        return;
    }
    world.totals.proofs++;
    fencing->proven_ms = world.now_ms;
    target->daemon.is_launch_void = true;
    /* No lease covers a machine whose clock and watchdog stand still. */
    if (target->is_running && target->paused_ms == 0) {
        world_fail(target, "unsafe: work runs after %s has proven the expiry", executor->name);
    }
}

/* A proof is checked when the guard makes it, not when it arrives. */
void
daemon_take_report(struct machine *machine)
{
    static struct mu_guard_report report;
    struct summary *summary = mu_arena_new(&world.arena, struct summary, 1);

    mu_guard_make_report(machine->guard, &world.arena, &report);
    world_trace(machine, "report: state %u, bound %d, holding %d, lease %u, lapsed %d; %s",
                report.state, report.is_bound, report.is_holding,
                (unsigned)(report.lease_id % 1000), report.has_lapsed, report.problem);
    for (uint32_t i = 0; i < report.proofs_count; i++) {
        for (uint32_t k = 0; k < NODES_MAX; k++) {
            const struct fencing *fencing = &machine->daemon.fencings[k];

            if (fencing->op_id == report.proofs[i].op_id && fencing->proven_ms == 0) {
                proof_check(machine, &report.proofs[i], &world.machines[k]);
            }
        }
    }
    *summary = (struct summary){report.order_number, report.state,    report.is_holding,
                                report.has_lapsed,   report.lease_id, report.outage_ms,
                                report.wait_ms};
    world_post(EVENT_REPORT, machine, 1, summary);
}

static void
launch_consider(struct machine *machine)
{
    struct daemon *daemon = &machine->daemon;

    if (!daemon->has_launch || daemon->work != MU_GUARD_WORK_SOME) {
        return;
    }
    if (machine->guard
            ? daemon->report.is_holding && daemon->report.order_number >= daemon->some_number
            : !daemon->is_launch_void && !mu_guard_is_record_armed(machine->record)) {
        world_trace(machine, "work starts");
        if (daemon->is_launch_void) {
            world_fail(machine, "unsafe: work that was decided before a fencing starts after it");
        }
        daemon->has_launch = false;
        machine->is_running = true;
    }
}

/* A node that might have been fenced must not confirm a lease while it is alone. */
static bool
is_alone(const struct machine *machine)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        if (i != machine->index && world.network.cut_ms[i][machine->index] <= world.now_ms) {
            return false;
        }
    }
    return true;
}

static void
confirmation_consider(struct machine *machine)
{
    struct daemon *daemon = &machine->daemon;

    if (daemon->report.lease_id != 0 && daemon->report.lease_id != daemon->asked_id &&
        world.now_ms >= daemon->probed_ms && !is_unclean(machine) &&
        !(daemon->report.has_lapsed && is_alone(machine))) {
        daemon->asked_id = daemon->report.lease_id;
        world_post(EVENT_CONFIRMED, machine,
                   world_between(1, world.now_ms < world.network.slow_ms ? 3000 : 10),
                   mu_arena_copy(&world.arena, &daemon->report, sizeof(daemon->report)));
    }
}

static void
work_consider(struct machine *machine)
{
    struct daemon *daemon = &machine->daemon;

    if (!machine->wants_work) {
        machine->is_running = daemon->has_launch = false;
    } else if (!machine->is_running && !daemon->has_launch && !is_unclean(machine) &&
               daemon->lease_id != 0 && daemon->lease_id == daemon->report.lease_id) {
        daemon->has_launch = true;
        daemon->is_launch_void = false;
        daemon->launch_ms = world.now_ms;
        if (world.is_rough && daemon->report.state == MU_GUARD_ARMED && world_chance(70)) {
            daemon->launch_ms += world_between(0, 2 * daemon->report.wait_ms);
        }
    }
}

void
daemon_tick(struct machine *machine)
{
    struct daemon *daemon = &machine->daemon;

    if (!daemon->is_up || world.now_ms < machine->paused_ms) {
        return;
    }
    work_consider(machine);
    if (work_find(machine) != daemon->work) {
        daemon_order(machine);
    }
    launch_consider(machine);
    confirmation_consider(machine);
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        if (daemon->fencings[i].has_failed && world_chance(20)) {
            daemon_fence(machine, i, daemon->fencings[i].delay_ms);
        }
    }
}

void
daemon_handle(const struct event *event)
{
    struct machine *machine = event->machine;
    struct daemon *daemon = &machine->daemon;
    const struct summary *summary = event->data;

    if (event->type == EVENT_ORDER && event->data) {
        order_deliver(machine, event->data);
    } else if (event->type == EVENT_ORDER) {
        machine_step(machine, (struct mu_guard_event){.type = MU_GUARD_EVENT_HANGUP});
    } else if (event->type == EVENT_REPORT && daemon->is_up) {
        daemon->report = *summary;
        launch_consider(machine);
        confirmation_consider(machine);
    } else if (event->type == EVENT_CONFIRMED && summary->lease_id == daemon->asked_id) {
        daemon->has_launch &= !summary->has_lapsed;
        daemon->lease_id = summary->lease_id;
        daemon_order(machine);
    }
}
