/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/script/script_remote.h"

#include <stdlib.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "replica/state.h"

static const int64_t FOR_EVER_US = INT64_C(1) << 40;
static const int64_t SLOW_US = 90000000;

static bool
machine_act(struct mu_sim *sim, uint32_t machine, const char *what)
{
    if (strcmp(what, "off") == 0) {
        mu_sim_remote_power_off(sim, machine);
    } else if (strcmp(what, "on") == 0) {
        mu_sim_remote_power_on(sim, machine);
    } else if (strcmp(what, "cut") == 0) {
        mu_sim_remote_cut(sim, machine, UINT32_MAX, FOR_EVER_US);
    } else if (strcmp(what, "heal") == 0) {
        mu_sim_remote_cut(sim, machine, 0, 0);
    } else if (strcmp(what, "break") == 0) {
        mu_sim_link_break(sim, machine);
    } else if (strcmp(what, "fence") == 0) {
        struct mu_event event = {
            .request = {.type = MU_REQUEST_FENCE, .node = sim->remotes.machines[machine].name}};

        return mu_sim_client_ask(sim, 1, &event) != NULL;
    } else if (strcmp(what, "slow") == 0) {
        sim->remotes.machines[machine].stop_us = SLOW_US;
    } else if (strcmp(what, "stuck") == 0 || strcmp(what, "ok") == 0) {
        sim->remotes.machines[machine].is_stuck = strcmp(what, "stuck") == 0;
    } else {
        return false;
    }
    return true;
}

static bool
plant(struct mu_sim *sim, uint32_t service, uint32_t machine)
{
    uint32_t guest;

    if (service == UINT32_MAX || machine == UINT32_MAX) {
        return false;
    }
    sim->remotes.machines[machine].services[service].is_active = true;
    guest = sim->remotes.services[service].guest;
    if (guest != 0) {
        sim->remotes.machines[guest].host = machine;
        mu_sim_remote_power_on(sim, guest);
    }
    return true;
}

static void
crowd_configure(struct mu_sim *sim, uint32_t member, unsigned long count)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &sim->world.arena);
    mu_text_buffer_add(&text, "<configuration><crm_config/><nodes/><resources>"
                              "<primitive id=\"s0\" class=\"ocf\" provider=\"sim\" type=\"Work\"/>"
                              "<primitive id=\"fence\" class=\"stonith\" type=\"fence_sim\"/>");
    for (unsigned long i = 1; i <= count; i++) {
        mu_text_buffer_add(
            &text, "<primitive id=\"r%lu\" class=\"ocf\" provider=\"pacemaker\" type=\"remote\"/>",
            i);
    }
    mu_text_buffer_add(&text, "</resources><constraints/></configuration>");
    mu_sim_client_configure(sim, member,
                            (struct mu_span){(const unsigned char *)text.data, text.length});
}

static bool
member_act(struct mu_sim *sim, uint32_t member, char *const *words, unsigned count)
{
    struct mu_event event = {.request.type = MU_REQUEST_FORCE_START};

    if (strcmp(words[0], "crowd") == 0 && count == 3) {
        crowd_configure(sim, member, strtoul(words[2], NULL, 10));
        return true;
    }
    if (strcmp(words[0], "attribute") == 0 && count >= 4) {
        event.request = (struct mu_request){.type = MU_REQUEST_ATTRIBUTE,
                                            .node = sim->nodes[member].name,
                                            .name = mu_arena_strdup(&sim->world.arena, words[2]),
                                            .value = mu_arena_strdup(&sim->world.arena, words[3])};
        for (unsigned i = 4; i < count; i++) {
            event.request.value =
                mu_text_make(&sim->world.arena, "%s %s", event.request.value, words[i]);
        }
    } else if (strcmp(words[0], "fence-remote") == 0 && count == 3) {
        event.request = (struct mu_request){.type = MU_REQUEST_FENCE,
                                            .node = mu_arena_strdup(&sim->world.arena, words[2])};
    } else if (strcmp(words[0], "refresh-remote") == 0 && count == 4) {
        event.request =
            (struct mu_request){.type = MU_REQUEST_CLEANUP,
                                .is_all = true,
                                .resource = mu_arena_strdup(&sim->world.arena, words[2]),
                                .node = mu_arena_strdup(&sim->world.arena, words[3])};
    } else if (strcmp(words[0], "terminate") == 0 && (count == 3 || count == 4)) {
        event.request = (struct mu_request){
            .type = MU_REQUEST_ATTRIBUTE,
            .node = mu_arena_strdup(&sim->world.arena, words[2]),
            .name = "terminate",
            .value = count == 4 ? mu_arena_strdup(&sim->world.arena, words[3]) : "true"};
    } else if (strcmp(words[0], "force") != 0) {
        return false;
    }
    return mu_sim_client_ask(sim, member, &event) != NULL;
}

bool
mu_script_remote_act(struct mu_sim *sim, char *const *words, unsigned count)
{
    uint32_t machine;

    if (count == 2 && strcmp(words[0], "remotes") == 0 && !sim->remotes.machines) {
        sim->options.remotes_count = (uint32_t)strtoul(words[1], NULL, 10);
        mu_sim_remote_init_calm(sim);
        return true;
    }
    if (count < 2 || !sim->remotes.machines) {
        return false;
    }
    if (count == 2 && strcmp(words[0], "remote-fencing") == 0 && strcmp(words[1], "fails") == 0) {
        sim->options.device = MU_SIM_LEASE_DEVICE_FAILS;
        return true;
    }
    if (count == 3 && strcmp(words[0], "plant") == 0) {
        return plant(sim, mu_sim_remote_find_service(sim, words[1]),
                     mu_sim_remote_find_machine(sim, words[2]));
    }
    machine = mu_sim_remote_find_machine(sim, words[1]);
    if (machine < MU_SIM_REMOTE_FIRST) {
        return member_act(sim, machine, words, count);
    }
    if (machine == UINT32_MAX || strcmp(words[0], "remote") != 0) {
        return false;
    }
    if (count == 4 && strcmp(words[2], "only") == 0) {
        uint32_t member = mu_sim_remote_find_machine(sim, words[3]) % MU_SIM_REMOTE_FIRST;

        mu_sim_remote_cut(sim, machine, ~(UINT32_C(1) << member), FOR_EVER_US);
        return true;
    }
    return count == 3 && machine_act(sim, machine, words[2]);
}

void
mu_script_remote_show(const struct mu_sim *sim, const struct mu_state *state, FILE *out)
{
    const struct mu_sim_remotes *remotes = &sim->remotes;

    for (uint32_t i = 1; i < remotes->machines_count; i++) {
        const struct mu_sim_machine *machine = &remotes->machines[i];
        const struct mu_state_node *node =
            state ? mu_state_find_node_by_name(state, machine->name) : NULL;
        bool is_shown = node && node->is_remote;

        for (uint32_t k = 0; k < remotes->services_count; k++) {
            is_shown |= machine->services[k].is_active;
        }
        if (!is_shown) {
            continue;
        }
        fprintf(out, "  %s %s%s%s:", machine->name,
                node ? mu_state_node_word(node->state) : "absent",
                node && node->remote.lease_wait_ms > 0 ? ", armed" : "",
                machine->boots_count > 1 ? ", rebooted" : "");
        for (uint32_t k = 0; k < remotes->services_count; k++) {
            if (machine->services[k].is_active) {
                fprintf(out, " %s", remotes->services[k].name);
            }
        }
        fputc('\n', out);
    }
}

bool
mu_script_remote_is_shown(const char *text)
{
    const char *agent = strstr(text, ": agent: ");

    return agent ? strstr(agent, " ends: ") != NULL
                 : strstr(text, " loses power") || strstr(text, " resets itself");
}
