/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The shape of a run with remote nodes, and their part of the configuration. */

#include "base/panic.h"
#include "cts/sim/sim.h"

enum { GUESTS_MAX = 2, REPLICAS_COUNT = 2, SERVICES_LARGE = 200, FAULTS_MAX = 6 };

uint32_t
mu_sim_remote_draw_count(struct mu_prng *prng)
{
    static const uint8_t counts[] = {1, 1, 2, 2, 3, 3, 4, 6, 8, 12};

    return counts[mu_prng_below(prng, sizeof(counts))];
}

void
mu_sim_remote_draw(struct mu_prng *prng, struct mu_sim_options *options)
{
    if (mu_sim_world_chance(prng, 500)) {
        options->faults_count /= 4;
    }
    options->bound_us += 60000000; /* A lease, or the timeout of a guest's connection. */
    if (mu_sim_has(options, MU_SIM_THOUSAND)) {
        options->remotes_count = MU_SIM_REMOTE_LARGE;
        options->nodes_count = 5;
        options->ring.votes.kind = MU_SIM_QUORUM_MAJORITY;
        options->scene = 0;
        options->faults_count = options->changes_count = 2;
    }
}

static void
name_add(struct mu_sim *sim, const char *name, uint32_t value)
{
    mu_assert(mu_index_add(&sim->remotes.names, name, value));
}

uint32_t
mu_sim_remote_find_machine(const struct mu_sim *sim, const char *name)
{
    uint32_t found = mu_index_find(&sim->remotes.names, name);

    return found < sim->remotes.machines_count ? found : UINT32_MAX;
}

uint32_t
mu_sim_remote_find_service(const struct mu_sim *sim, const char *name)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    uint32_t found = mu_index_find(&remotes->names, name);

    return found - remotes->machines_count < remotes->services_count
               ? found - remotes->machines_count
               : UINT32_MAX;
}

static struct mu_sim_service *
service_add(struct mu_sim *sim, const char *name, uint32_t most)
{
    struct mu_sim_service *service = &sim->remotes.services[sim->remotes.services_count++];

    (void)mu_text_format(service->name, sizeof(service->name), "%s", name);
    service->most = most;
    return service;
}

static void
machine_add(struct mu_sim *sim, enum mu_remote_kind kind, const char *name, const char *container)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    struct mu_sim_machine *machine = &remotes->machines[remotes->machines_count];

    (void)mu_text_format(machine->name, sizeof(machine->name), "%s", name);
    machine->kind = kind;
    machine->timer_at_us = -1;
    if (container) {
        machine->container = remotes->services_count;
        service_add(sim, container, 1)->guest = remotes->machines_count;
    }
    remotes->machines_count++;
}

static void
shape_make(struct mu_sim *sim, uint32_t services_count, uint32_t guests_count)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    struct mu_arena *arena = &sim->world.arena;

    remotes->machines = mu_arena_new(arena, struct mu_sim_machine,
                                     MU_SIM_REMOTE_FIRST + sim->options.remotes_count + GUESTS_MAX +
                                         REPLICAS_COUNT);
    remotes->services = mu_arena_new(arena, struct mu_sim_service,
                                     services_count + GUESTS_MAX + 2 * REPLICAS_COUNT + 2);
    for (uint32_t i = 0; i < services_count; i++) {
        service_add(sim, mu_text_make(arena, "s%u", i), 1)->is_plain = true;
    }
    for (uint32_t i = 0; i < MU_SIM_REMOTE_FIRST; i++) {
        machine_add(sim, MU_REMOTE_KIND_NONE, mu_text_make(arena, "n%u", i), NULL);
    }
    for (uint32_t i = 1; i <= sim->options.remotes_count; i++) {
        machine_add(sim, MU_REMOTE_KIND_REMOTE, mu_text_make(arena, "r%u", i), NULL);
    }
    for (uint32_t i = 1; i <= guests_count; i++) {
        machine_add(sim, MU_REMOTE_KIND_GUEST, mu_text_make(arena, "guest%u", i),
                    mu_text_make(arena, "vm%u", i));
    }
    for (uint32_t i = 0; remotes->has_bundle && i < REPLICAS_COUNT; i++) {
        machine_add(sim, MU_REMOTE_KIND_BUNDLE, mu_text_make(arena, "box-%u", i),
                    mu_text_make(arena, "box-podman-%u", i));
    }
    if (remotes->has_bundle) {
        (void)service_add(sim, "inner", REPLICAS_COUNT);
    }
    if (remotes->has_clone) {
        (void)service_add(sim, "worker", UINT32_MAX);
    }
}

static void
machines_begin(struct mu_sim *sim)
{
    struct mu_sim_remotes *remotes = &sim->remotes;

    mu_index_init(&remotes->names, &sim->world.arena);
    for (uint32_t i = 0; i < remotes->services_count; i++) {
        name_add(sim, remotes->services[i].name, remotes->machines_count + i);
    }
    for (uint32_t i = 0; i < remotes->machines_count; i++) {
        name_add(sim, remotes->machines[i].name, i);
        remotes->machines[i].services =
            mu_arena_new(&sim->world.arena, struct mu_sim_copy, remotes->services_count);
        if (remotes->machines[i].kind == MU_REMOTE_KIND_REMOTE) {
            mu_sim_remote_power_on(sim, i);
        }
    }
}

void
mu_sim_remote_init_calm(struct mu_sim *sim)
{
    mu_prng_init(&sim->remotes.prng, 0);
    sim->remotes.has_bundle = true;
    shape_make(sim, 3, 1);
    for (uint32_t i = 0; i < REPLICAS_COUNT; i++) {
        (void)service_add(sim, mu_text_make(&sim->world.arena, "inner:%u", i), 1);
    }
    machines_begin(sim);
}

void
mu_sim_remote_init(struct mu_sim *sim)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    struct mu_prng *prng = &remotes->prng;
    bool is_large = sim->options.remotes_count == MU_SIM_REMOTE_LARGE;
    uint32_t services_count;

    mu_prng_init(prng, sim->options.seed ^ 0x72656d6f7465);
    remotes->has_clone = mu_sim_world_chance(prng, 400) && !is_large;
    remotes->has_bundle = mu_sim_world_chance(prng, 200) && !is_large;
    remotes->isolation_cuts = mu_sim_world_chance(prng, 500);
    services_count = is_large ? SERVICES_LARGE : (uint32_t)mu_sim_world_draw(prng, 1, 6);
    shape_make(sim, services_count,
               mu_sim_world_chance(prng, 400) ? (uint32_t)mu_sim_world_draw(prng, 1, GUESTS_MAX)
                                              : 0);
    machines_begin(sim);
    for (int64_t left = mu_sim_world_draw(prng, 0, FAULTS_MAX); left > 0; left--) {
        struct mu_sim_fault fault = {.kind = MU_SIM_FAULT_REMOTE};

        fault.at_us = mu_sim_world_draw(prng, 3000000, sim->options.faults_us);
        fault.duration_us = mu_sim_world_draw_wide(prng, 200000, 50000000);
        fault.node =
            (uint32_t)mu_sim_world_draw(prng, MU_SIM_REMOTE_FIRST, remotes->machines_count - 1);
        fault.mask = (uint32_t)mu_sim_world_draw(prng, 1, (2 << sim->options.nodes_count) - 1);
        fault.random = mu_prng_next(prng);
        mu_sim_faults_add(sim, &fault);
    }
}

static uint32_t
toggle(struct mu_sim *sim, uint32_t value, uint32_t first, uint32_t count)
{
    return value != 0 ? 0 : first + (uint32_t)mu_sim_world_draw(&sim->remotes.prng, 0, count - 1);
}

void
mu_sim_remote_change(struct mu_sim *sim)
{
    struct mu_sim_remote_wishes *wishes = &sim->configs.wishes.remote;
    uint32_t count = sim->options.remotes_count;
    uint32_t first_guest = MU_SIM_REMOTE_FIRST + count;

    if (mu_sim_has(&sim->options, MU_SIM_GUEST_REMOVAL) &&
        sim->remotes.machines_count > first_guest && count < MU_SIM_REMOTE_LARGE &&
        mu_sim_world_chance(&sim->remotes.prng, 500)) {
        wishes->dropped =
            toggle(sim, wishes->dropped, first_guest, sim->remotes.machines_count - first_guest);
        return;
    }
    switch (count > 0 ? mu_sim_world_draw(&sim->remotes.prng, 0, 7) : -1) {
    case 0:
        wishes->removed = toggle(sim, wishes->removed, MU_SIM_REMOTE_FIRST, count);
        sim->remotes.machines[wishes->removed].is_role_untracked |=
            wishes->removed != 0 && mu_sim_node_has_oldest_release(sim);
        break;
    case 1:
        wishes->disabled = toggle(sim, wishes->disabled, MU_SIM_REMOTE_FIRST, count);
        break;
    case 2:
        wishes->standby = toggle(sim, wishes->standby, MU_SIM_REMOTE_FIRST, count);
        break;
    case 3:
        wishes->stopped = toggle(sim, wishes->stopped, 1, sim->remotes.services_count);
        break;
    case 4:
        wishes->favored = toggle(sim, wishes->favored, 1, sim->options.nodes_count);
        break;
    case 5:
    case 6:
        wishes->rotation++;
        break;
    default:
        break;
    }
}

bool
mu_sim_remote_is_dropped(const struct mu_sim *sim, const struct mu_sim_remote_wishes *wishes,
                         uint32_t service)
{
    const struct mu_sim_machine *machines = sim->remotes.machines;
    const struct mu_sim_service *self = &sim->remotes.services[service];

    if (machines[wishes->dropped].kind == MU_REMOTE_KIND_BUNDLE) {
        return self->most == REPLICAS_COUNT || machines[self->guest].kind == MU_REMOTE_KIND_BUNDLE;
    }
    return wishes->dropped != 0 && self->guest == wishes->dropped;
}

static void
pair_write(struct mu_text_buffer *text, const char *id, const char *name, const char *value)
{
    mu_text_buffer_add(text, "<nvpair id=\"%s-%s\" name=\"%s\" value=\"%s\"/>", id, name, name,
                       value);
}

void
mu_sim_remote_write_nodes(struct mu_sim *sim, struct mu_text_buffer *text)
{
    const struct mu_sim_remote_wishes *wishes = &sim->configs.wishes.remote;
    const char *name;

    if (wishes->standby == 0 || wishes->standby == wishes->removed) {
        return;
    }
    name = sim->remotes.machines[wishes->standby].name;
    mu_text_buffer_add(text,
                       "<node id=\"%s\" uname=\"%s\" type=\"remote\">"
                       "<instance_attributes id=\"%s-attributes\">",
                       name, name, name);
    pair_write(text, name, "standby", "on");
    mu_text_buffer_add(text, "</instance_attributes></node>");
}

static void
service_write(struct mu_sim *sim, struct mu_text_buffer *text, uint32_t index)
{
    const struct mu_sim_service *service = &sim->remotes.services[index];
    const char *id = service->name;

    mu_text_buffer_add(text,
                       "<primitive id=\"%s\" class=\"ocf\" provider=\"sim\" type=\"Work\">"
                       "<meta_attributes id=\"%s-meta\">",
                       id, id);
    pair_write(text, id, "resource-stickiness", "100");
    if (service->guest != 0) {
        pair_write(text, id, "remote-node", sim->remotes.machines[service->guest].name);
        pair_write(text, id, "remote-connect-timeout", "20s");
    }
    if (service->is_plain && index % 3 == 2) {
        pair_write(text, id, "allow-migrate", "true");
    }
    if (sim->configs.wishes.remote.stopped == index + 1) {
        pair_write(text, id, "target-role", "Stopped");
    }
    mu_text_buffer_add(text,
                       "</meta_attributes><operations>"
                       "<op id=\"%s-monitor\" name=\"monitor\" interval=\"10s\"/>",
                       id);
    if (service->most == UINT32_MAX) {
        mu_text_buffer_add(
            text, "<op id=\"%s-promoted\" name=\"monitor\" interval=\"9s\" role=\"Promoted\"/>",
            id);
    }
    mu_text_buffer_add(text, "</operations></primitive>");
}

static void
connection_write(struct mu_sim *sim, struct mu_text_buffer *text, uint32_t machine)
{
    const char *id = sim->remotes.machines[machine].name;

    mu_text_buffer_add(
        text, "<primitive id=\"%s\" class=\"ocf\" provider=\"pacemaker\" type=\"remote\">", id);
    if (sim->configs.wishes.remote.disabled == machine) {
        mu_text_buffer_add(text, "<meta_attributes id=\"%s-meta\">", id);
        pair_write(text, id, "target-role", "Stopped");
        mu_text_buffer_add(text, "</meta_attributes>");
    }
    if (machine % 2 == 0) {
        mu_text_buffer_add(text,
                           "<operations><op id=\"%s-monitor\" name=\"monitor\" interval=\"30s\"/>"
                           "</operations>",
                           id);
    }
    mu_text_buffer_add(text, "</primitive>");
}

static void
device_write(struct mu_sim *sim, struct mu_text_buffer *text)
{
    mu_text_buffer_add(text, "<primitive id=\"fence-remote\" class=\"stonith\" type=\"fence_sim\">"
                             "<instance_attributes id=\"fence-remote-params\">");
    pair_write(text, "fence-remote", "pcmk_action_limit", "-1");
    mu_text_buffer_add(text, "<nvpair id=\"fence-remote-hosts\" name=\"pcmk_host_list\" value=\"");
    for (uint32_t i = 1; i <= sim->options.remotes_count; i++) {
        mu_text_buffer_add(text, "r%u ", i);
    }
    mu_text_buffer_add(text, "\"/></instance_attributes></primitive>");
}

void
mu_sim_remote_write_resources(struct mu_sim *sim, struct mu_text_buffer *text)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;

    for (uint32_t i = 0; i < sim->options.remotes_count; i++) {
        if (sim->configs.wishes.remote.removed != MU_SIM_REMOTE_FIRST + i) {
            connection_write(sim, text, MU_SIM_REMOTE_FIRST + i);
        }
    }
    for (uint32_t i = 0; i < remotes->services_count; i++) {
        const struct mu_sim_service *service = &remotes->services[i];

        if (mu_sim_remote_is_dropped(sim, &sim->configs.wishes.remote, i)) {
            continue;
        }
        if (service->most == UINT32_MAX) {
            mu_text_buffer_add(text, "<clone id=\"workers\"><meta_attributes id=\"workers-meta\">");
            pair_write(text, "workers", "promotable", "true");
            mu_text_buffer_add(text, "</meta_attributes>");
            service_write(sim, text, i);
            mu_text_buffer_add(text, "</clone>");
        } else if (service->most == REPLICAS_COUNT) {
            mu_text_buffer_add(text, "<bundle id=\"box\"><podman image=\"box\" replicas=\"2\"/>"
                                     "<network control-port=\"3122\"/>");
            service_write(sim, text, i);
            mu_text_buffer_add(text, "</bundle>");
        } else if (remotes->machines[service->guest].kind != MU_REMOTE_KIND_BUNDLE) {
            service_write(sim, text, i);
        }
    }
    if (remotes->machines && sim->configs.wishes.has_fencing &&
        sim->options.device != MU_SIM_LEASE_DEVICE_NONE) {
        device_write(sim, text);
    }
}

/* In the large shape a service is probed only where it may run, as users are advised. */
static void
preferences_write(struct mu_sim *sim, struct mu_text_buffer *text, uint32_t index)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    bool is_large = sim->options.remotes_count == MU_SIM_REMOTE_LARGE;
    uint32_t count =
        remotes->machines_count - MU_SIM_REMOTE_FIRST - (remotes->has_bundle ? REPLICAS_COUNT : 0);
    uint32_t rotation = sim->configs.wishes.remote.rotation;
    uint32_t choices = is_large ? 5 : 1;

    for (uint32_t k = 0; k < choices; k++) {
        uint32_t at = is_large ? index * choices + (k + rotation) % choices
                               : (count - 1 + index + rotation) % count;

        mu_text_buffer_add(text,
                           "<rsc_location id=\"s%u-at-%u\" rsc=\"s%u\" node=\"%s\" "
                           "score=\"%u\" resource-discovery=\"%s\"/>",
                           index, k, index, remotes->machines[MU_SIM_REMOTE_FIRST + at].name,
                           k == 0 ? 500U : 1U, is_large ? "exclusive" : "always");
    }
}

void
mu_sim_remote_write_constraints(struct mu_sim *sim, struct mu_text_buffer *text)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;
    const struct mu_sim_remote_wishes *wishes = &sim->configs.wishes.remote;

    if (!remotes->machines) {
        return;
    }
    mu_text_buffer_add(text,
                       "<rsc_location id=\"on-members\" rsc-pattern=\"^[cgp%s%s][0-9]\">"
                       "<rule id=\"on-members-rule\" score=\"-INFINITY\"><expression "
                       "id=\"on-members-kind\" attribute=\"#kind\" operation=\"ne\" "
                       "value=\"cluster\"/></rule></rsc_location>",
                       mu_sim_has(&sim->options, MU_SIM_TICKETS) ? "t" : "",
                       mu_sim_has(&sim->options, MU_SIM_AGENTS) ? "x" : "");
    for (uint32_t i = 0; i < remotes->services_count && remotes->services[i].is_plain; i++) {
        preferences_write(sim, text, i);
    }
    if (remotes->has_clone) {
        mu_text_buffer_add(text, "<rsc_location id=\"workers-lead\" rsc=\"workers\">"
                                 "<rule id=\"workers-rule\" role=\"Promoted\" score=\"10\">"
                                 "<expression id=\"workers-kind\" attribute=\"#kind\" "
                                 "operation=\"ne\" value=\"cluster\"/></rule></rsc_location>");
    }
    if (wishes->favored != 0 && wishes->removed != MU_SIM_REMOTE_FIRST) {
        mu_text_buffer_add(text,
                           "<rsc_location id=\"r1-via\" rsc=\"r1\" node=\"n%u\" score=\"500\"/>",
                           wishes->favored);
    }
}
