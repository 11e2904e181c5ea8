/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/fence_watch.h"

#include <stdlib.h>
#include <string.h>

#include "api/fence_answers.h"
#include "api/fence_lease.h"
#include "base/field.h"
#include "base/panic.h"
#include "node/fence_schedule.h"
#include "replica/state.h"
#include "sys/clock.h"

struct mu_fence_watch {
    struct mu_fence_watch_config config;
    struct mu_loop_timer timer;
    struct mu_fence_schedule schedule;
    json_t *answers; /* The replies by node name. */
};

static void
on_timer(void *user)
{
    struct mu_fence_watch *watch = user;
    const struct mu_core *core = watch->config.core(watch->config.user);
    struct mu_fence_schedule_step step;

    if (!core || !mu_fence_schedule_runs_device_checks(core)) {
        return; /* A change can make this node responsible again. */
    }
    step = mu_fence_schedule_step(&watch->schedule, mu_core_get_state(core), mu_core_is_idle(core),
                                  mu_clock_now());
    if (step.is_due) {
        watch->config.ask(watch->config.user);
    }
    mu_loop_timer_arm(&watch->timer, step.next);
}

struct mu_fence_watch *
mu_fence_watch_new(const struct mu_fence_watch_config *config)
{
    struct mu_fence_watch *watch = calloc(1, sizeof(*watch));

    mu_assert(watch);
    watch->config = *config;
    watch->schedule.checked = MU_INSTANT_NEVER;
    watch->answers = json_object();
    mu_assert(watch->answers);
    mu_loop_timer_init(&watch->timer, config->loop, on_timer, watch);
    return watch;
}

void
mu_fence_watch_free(struct mu_fence_watch *watch)
{
    if (watch) {
        mu_loop_timer_disarm(&watch->timer);
        json_decref(watch->answers);
        free(watch);
    }
}

void
mu_fence_watch_on_state_change(struct mu_fence_watch *watch)
{
    struct mu_instant soon = mu_fence_schedule_due_after_change(&watch->schedule, mu_clock_now());

    if (watch->timer.deadline.ms > soon.ms) {
        mu_loop_timer_arm(&watch->timer, soon);
    }
}

void
mu_fence_watch_record_check_time(struct mu_fence_watch *watch)
{
    const struct mu_core *core = watch->config.core(watch->config.user);

    mu_fence_schedule_record_check(&watch->schedule, core ? mu_core_get_state(core) : NULL,
                                   mu_clock_now());
}

/* That a node is off was right while it was away, also once it is back. */
static void
offline_nodes_mark(const struct mu_fence_watch *watch, json_t *ways)
{
    const struct mu_core *core = watch->config.core(watch->config.user);
    const struct mu_state *state = core ? mu_core_get_state(core) : NULL;

    for (size_t i = 0; state && i < json_array_size(ways); i++) {
        json_t *way = json_array_get(ways, i);
        const char *name = mu_field_text(way, "node");
        const struct mu_state_node *node = name ? mu_state_find_node_by_name(state, name) : NULL;

        if (node && !mu_state_find_member(state, node->id)) {
            (void)json_object_set_new(way, "was_away", json_true());
        }
    }
}

static bool
has_fault(const struct mu_fence_watch *watch)
{
    json_t *nodes = mu_fence_watch_evaluate_replies(watch);
    bool is_found = false;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        is_found = is_found || (json_is_false(json_object_get(node, "can_be_fenced")) &&
                                json_array_size(json_object_get(node, "devices")) > 0);
    }
    json_decref(nodes);
    return is_found;
}

void
mu_fence_watch_receive_reply(struct mu_fence_watch *watch, const char *node, const char *facts)
{
    json_t *found = json_loads(facts, JSON_REJECT_DUPLICATES, NULL);

    if (json_is_array(json_object_get(found, "fencing"))) {
        offline_nodes_mark(watch, json_object_get(found, "fencing"));
        (void)json_object_set(watch->answers, node, found);
        watch->schedule.has_fault = has_fault(watch);
    }
    json_decref(found);
}

/* Devices are asked once an hour, but the state of a lease is always at hand. */
static void
leases_refresh(json_t *facts, const struct mu_state *state)
{
    json_t *ways = json_object_get(facts, "fencing");

    for (size_t i = 0; i < json_array_size(ways); i++) {
        if (json_object_get(json_array_get(ways, i), "lease")) {
            mu_fence_lease_fill_answer(json_array_get(ways, i), state);
        }
    }
}

json_t *
mu_fence_watch_evaluate_replies(const struct mu_fence_watch *watch)
{
    const struct mu_core *core = watch->config.core(watch->config.user);
    const struct mu_state *state = core ? mu_core_get_state(core) : NULL;
    json_t *machines = json_array();
    json_t *nodes;

    for (uint32_t i = 0; state && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        bool is_member = mu_state_find_member(state, node->id);

        leases_refresh(json_object_get(watch->answers, node->name), state);
        (void)json_array_append_new(
            machines,
            json_pack("{s:s, s:b, s:O?}", "node", node->name, "member", is_member, "facts",
                      is_member ? json_object_get(watch->answers, node->name) : NULL));
    }
    nodes = mu_fence_answers_evaluate(machines);
    json_decref(machines);
    return nodes;
}
