/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agents of the services of sim_remote.h, on any machine, and the device that switches
 * remote nodes. Operations of one service on one machine run in the order asked for. */

#include <string.h>

#include "cts/sim/sim.h"

enum { RC_ERROR = 1 };

struct mu_sim_work {
    struct mu_sim_work *next;
    uint32_t machine;
    uint64_t exec_id;
    const char *resource;
    uint32_t service; /* UINT32_MAX: one that never runs there, or the device. */
    const char *name;
    bool is_recurring;
    uint32_t target; /* Of a fencing or a live migration; else 0. */
    uint64_t target_boots;
    int64_t timeout_us;
    int64_t began_us; /* 0: it waits. */
    bool is_fencing;
    bool is_orphan;
    bool is_killed;
    struct mu_exec_result result;
};

static void on_end(struct mu_sim *sim, const struct mu_sim_event *event);

static bool
is_named(const struct mu_sim_work *work, const char *name)
{
    return strcmp(work->name, name) == 0;
}

static void
later(struct mu_sim *sim, struct mu_sim_work *work, int64_t delay_us, mu_sim_handler *handler)
{
    mu_sim_world_after(&sim->world, delay_us,
                       (struct mu_sim_event){.handler = handler, .data = work});
}

/* Returns the place in the list of its machine that holds 'work', or null. */
static struct mu_sim_work **
place_find(struct mu_sim *sim, const struct mu_sim_work *work)
{
    struct mu_sim_work **place = &sim->remotes.machines[work->machine].works;

    while (*place && *place != work) {
        place = &(*place)->next;
    }
    return *place ? place : NULL;
}

static uint64_t
boots_of(const struct mu_sim *sim, uint32_t machine)
{
    const struct mu_sim_machine *self = &sim->remotes.machines[machine];

    if (machine < MU_SIM_REMOTE_FIRST) {
        return sim->nodes[machine].is_powered ? sim->nodes[machine].boots_count : 0;
    }
    return self->is_powered ? self->boots_count : 0;
}

static void
work_begin(struct mu_sim *sim, struct mu_sim_work *work)
{
    struct mu_sim_machine *self = &sim->remotes.machines[work->machine];
    int64_t duration_us =
        self->slow_us > sim->world.now_us
            ? mu_sim_world_draw(&sim->remotes.prng, 1000000, 8000000)
            : mu_sim_world_draw_wide(&sim->remotes.prng, 2000, sim->agents.duration_us_max);

    if (self->stop_us > 0 && is_named(work, "stop")) {
        duration_us = self->stop_us;
    }
    work->began_us = sim->world.now_us;
    work->target_boots = boots_of(sim, work->target);
    if (!work->is_recurring && work->service != UINT32_MAX) {
        mu_sim_story_tell(sim, 0, "%s: agent: %s %s begins", self->name, work->name,
                          work->resource);
        mu_check_repeats_op(sim, work->machine, work->resource, work->name, "");
    }
    if (work->service != UINT32_MAX && is_named(work, "start")) {
        self->services[work->service].is_starting = true;
        mu_check_remote_truth(sim, work->service);
    }
    if (duration_us >= work->timeout_us ||
        (work->is_fencing && sim->options.device == MU_SIM_LEASE_DEVICE_HANGS)) {
        duration_us = work->timeout_us;
        work->result.end = MU_OP_END_TIMEOUT;
    }
    later(sim, work, duration_us, on_end);
}

static void
queue_advance(struct mu_sim *sim, uint32_t machine, const char *resource)
{
    struct mu_sim_work *work = sim->remotes.machines[machine].works;

    while (work && (work->is_fencing || strcmp(work->resource, resource) != 0)) {
        work = work->next;
    }
    if (work && work->began_us == 0 && !work->is_killed) {
        work_begin(sim, work);
    }
}

bool
mu_sim_remote_exec(struct mu_sim *sim, uint32_t machine, const struct mu_exec_request *request)
{
    const char *target = request->target ? request->target
                         : strcmp(request->op.name, "migrate_to") == 0
                             ? mu_pair_find(request->meta, request->meta_count, "migrate_target")
                             : NULL;
    uint32_t target_machine = target ? mu_sim_remote_find_machine(sim, target) : UINT32_MAX;
    uint32_t service = mu_sim_remote_find_service(sim, request->op.resource);
    struct mu_sim_work **tail;

    if (machine < MU_SIM_REMOTE_FIRST && service == UINT32_MAX &&
        (target_machine == UINT32_MAX || target_machine < MU_SIM_REMOTE_FIRST)) {
        return false;
    }
    mu_check_remote_exec(sim, machine, request);
    for (tail = &sim->remotes.machines[machine].works; *tail; tail = &(*tail)->next) {
    }
    *tail = mu_arena_new(&sim->world.arena, struct mu_sim_work, 1);
    **tail =
        (struct mu_sim_work){.machine = machine,
                             .exec_id = request->exec_id,
                             .resource = mu_arena_strdup(&sim->world.arena, request->op.resource),
                             .service = service,
                             .name = mu_arena_strdup(&sim->world.arena, request->op.name),
                             .is_recurring = request->op.interval_ms > 0,
                             .target = target_machine != UINT32_MAX ? target_machine : 0,
                             .timeout_us = request->timeout_ms * 1000,
                             .is_fencing = request->target != NULL,
                             .result = {.exec_id = request->exec_id, .end = MU_OP_END_EXITED}};
    sim->agents.ops_count++;
    if (request->target) {
        mu_check_remote_fenced(sim, target_machine, sim->nodes[machine].name);
        sim->agents.shots_count++;
        work_begin(sim, *tail);
    } else {
        queue_advance(sim, machine, request->op.resource);
    }
    return true;
}

static void
on_boot(struct mu_sim *sim, const struct mu_sim_event *event)
{
    mu_sim_remote_power_on(sim, event->node);
}

static int32_t
fencing_end(struct mu_sim *sim, const struct mu_sim_work *work)
{
    struct mu_prng *prng = &sim->remotes.prng;

    if (sim->options.device == MU_SIM_LEASE_DEVICE_FAILS ||
        (!sim->faults.is_healed && mu_sim_world_chance(prng, 200))) {
        return RC_ERROR;
    }
    mu_sim_remote_power_off(sim, work->target);
    if (is_named(work, "reboot")) {
        mu_sim_world_after(&sim->world, mu_sim_world_draw_wide(prng, 500000, 8000000),
                           (struct mu_sim_event){.handler = on_boot, .node = work->target});
    }
    return MU_RC_OK;
}

/* Without fencing a container can run twice; then the older guest is forgotten. */
static void
container_switch(struct mu_sim *sim, const struct mu_sim_work *work, bool is_on)
{
    uint32_t guest = sim->remotes.services[work->service].guest;
    struct mu_sim_machine *inside = &sim->remotes.machines[guest];

    if (guest == 0 || is_on == (inside->host == work->machine)) {
        return;
    }
    mu_sim_remote_power_off(sim, guest);
    if (is_on) {
        inside->host = work->machine;
        mu_sim_remote_power_on(sim, guest);
    }
}

/* Does what the operation is for, and returns its exit code. */
static int32_t
service_end(struct mu_sim *sim, const struct mu_sim_work *work)
{
    struct mu_sim_copy *copy = &sim->remotes.machines[work->machine].services[work->service];

    if (is_named(work, "monitor")) {
        copy->watched_us = work->is_recurring ? sim->world.now_us : copy->watched_us;
        return !copy->is_active ? MU_RC_NOT_RUNNING : copy->is_promoted ? MU_RC_PROMOTED : MU_RC_OK;
    }
    copy->has_lost_move &= is_named(work, "migrate_to");
    if (is_named(work, "start") || is_named(work, "stop")) {
        container_switch(sim, work, is_named(work, "start"));
        copy->is_active = is_named(work, "start");
        copy->is_promoted &= copy->is_active;
        return MU_RC_OK;
    }
    if (!copy->is_active) {
        return MU_RC_NOT_RUNNING;
    }
    if (is_named(work, "migrate_to")) {
        if (work->target_boots == 0 || boots_of(sim, work->target) != work->target_boots) {
            return RC_ERROR;
        }
        copy->is_active = false;
        sim->remotes.machines[work->target].services[work->service].is_active = true;
    }
    copy->is_promoted =
        is_named(work, "promote") || (copy->is_promoted && !is_named(work, "demote"));
    return MU_RC_OK;
}

static void
on_report(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct mu_sim_work *work = event->data;
    const struct mu_sim_machine *self = &sim->remotes.machines[work->machine];

    if (work->machine < MU_SIM_REMOTE_FIRST) {
        mu_sim_node_push(sim, work->machine,
                         &(struct mu_event){.type = MU_EVENT_OP_RESULT, .op_result = work->result});
    } else if (self->generation == event->tag && self->frozen_us > sim->world.now_us) {
        mu_sim_world_after(&sim->world, 100000, *event);
    } else if (self->generation == event->tag) {
        mu_sim_remote_step(
            sim, work->machine,
            (struct mu_remote_event){.type = MU_REMOTE_EVENT_OP_RESULT, .op_result = work->result});
    }
}

static int32_t
exit_code(struct mu_sim *sim, const struct mu_sim_work *work)
{
    if (work->result.end != MU_OP_END_EXITED ||
        (sim->remotes.machines[work->machine].is_stuck && is_named(work, "stop")) ||
        (sim->remotes.machines[work->machine].fail_us > sim->world.now_us &&
         work->service != UINT32_MAX && mu_sim_world_chance(&sim->remotes.prng, 500))) {
        return RC_ERROR;
    }
    if (work->is_fencing) {
        return fencing_end(sim, work);
    }
    if (work->service == UINT32_MAX) {
        return is_named(work, "monitor") ? MU_RC_NOT_RUNNING : MU_RC_OK;
    }
    return service_end(sim, work);
}

static void
on_end(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_work *work = event->data;
    struct mu_sim_work **place = place_find(sim, work);
    struct mu_sim_machine *self = &sim->remotes.machines[work->machine];

    if (!place) {
        return;
    }
    *place = work->next;
    work->result.rc = exit_code(sim, work);
    work->result.exec_ms = work->began_us != 0 ? (sim->world.now_us - work->began_us) / 1000 : 0;
    work->result.started_wall_ms = mu_sim_node_wall_ms(sim, 0) - work->result.exec_ms;
    if (work->service != UINT32_MAX) {
        self->services[work->service].is_starting &= work->began_us == 0;
        if (!is_named(work, "monitor")) {
            mu_sim_story_tell(sim, 0, "%s: agent: %s %s ends: %d", self->name, work->name,
                              work->resource, work->result.rc);
            mu_check_remote_truth(sim, work->service);
        }
    }
    if (work->result.rc == RC_ERROR ||
        (work->result.rc == MU_RC_NOT_RUNNING && !is_named(work, "monitor"))) {
        mu_sim_remote_trouble(sim, work->machine, 0);
    }
    queue_advance(sim, work->machine, work->resource);
    if (!work->is_orphan) {
        on_report(sim, &(struct mu_sim_event){
                           .handler = on_report, .tag = self->generation, .data = work});
    }
}

void
mu_sim_remote_kill(struct mu_sim *sim, uint32_t machine, uint64_t exec_id)
{
    struct mu_sim_work *work = sim->remotes.machines ? sim->remotes.machines[machine].works : NULL;

    for (; work; work = work->next) {
        if (work->exec_id == exec_id && !work->is_orphan && !work->is_killed) {
            work->is_killed = true;
            work->result.end = MU_OP_END_CANCELLED;
            later(sim, work, 1000, on_end);
        }
    }
}

void
mu_sim_remote_orphan(struct mu_sim *sim, uint32_t machine)
{
    struct mu_sim_machine *self = &sim->remotes.machines[machine];
    struct mu_sim_work **place = &self->works;

    while (*place) {
        struct mu_sim_work *work = *place;

        work->is_orphan = true;
        if (work->began_us == 0) {
            *place = work->next;
            continue;
        }
        if (work->service != UINT32_MAX && work->target != 0) {
            self->services[work->service].has_lost_move = true;
        }
        place = &work->next;
    }
}

void
mu_sim_remote_moved(struct mu_sim *sim, uint32_t machine, const char *const **moved,
                    uint32_t *count)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    const char **names =
        mu_arena_new(&sim->world.arena, const char *, *count + remotes->services_count + 1);

    for (uint32_t i = 0; i < *count; i++) {
        names[i] = (*moved)[i];
    }
    for (uint32_t i = 0; i < remotes->services_count; i++) {
        if (remotes->machines[machine].services[i].has_lost_move) {
            names[(*count)++] = remotes->services[i].name;
        }
    }
    *moved = names;
}
