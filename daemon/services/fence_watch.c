/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/fence_watch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/fence_answers.h"
#include "base/digest.h"
#include "base/panic.h"
#include "base/text.h"
#include "model/device.h"
#include "replica/fence.h"
#include "sys/clock.h"

enum {
    /* After a change: more may follow. */
    CALM_MS = 15000,
    /* While a node cannot be fenced: the change might be the fix. */
    FAULT_CALM_MS = 1000,
};
static const size_t arena_size_max = 16 << 20;

struct mu_fence_watch {
    struct mu_fence_watch_config config;
    struct mu_loop_timer timer;
    struct mu_instant asked;  /* When the devices were asked last, or NEVER. */
    struct mu_digest devices; /* What they were when we had them asked. */
    json_t *answers;          /* Of each node, by its name. */
    bool has_fault;           /* By these, some node cannot be fenced. */
};

/* Adds which devices would fence a node, and which nodes would run them. A new
 * daemon has no earlier answers, so its incarnation counts too. */
static void
ways_add(struct mu_text_buffer *text, const struct mu_state *state,
         const struct mu_state_node *node, struct mu_arena *arena)
{
    const struct mu_fence_way *ways;
    uint32_t count = mu_fence_ways(state, node->id, arena, &ways);

    mu_text_buffer_add(text, "%s %" PRIu64 ":", node->name, node->incarnation);
    for (uint32_t i = 0; i < count; i++) {
        mu_text_buffer_add(text, "%" PRIu32 " %" PRIu32 " %" PRIu32 " %s,",
                           ways[i].device, ways[i].level, ways[i].executor_id,
                           ways[i].port);
    }
}

static void
params_add(struct mu_text_buffer *text, const struct mu_config_resource *device)
{
    for (uint32_t i = 0; i < device->params.count; i++) {
        const struct mu_config_block *block = &device->params.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const struct mu_pair *pair = &block->pairs[k];

            mu_text_buffer_add(text, "%s %s=%s;", device->id, pair->name,
                               pair->value ? pair->value : "");
        }
    }
}

/* Returns a digest of all that decides which device is asked what by whom. */
static struct mu_digest
devices_digest(const struct mu_state *state)
{
    struct mu_text_buffer text;
    struct mu_digest digest;
    struct mu_arena arena;

    mu_arena_init(&arena, arena_size_max);
    mu_text_buffer_init(&text, &arena);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        ways_add(&text, state, &state->nodes[i], &arena);
    }
    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        if (state->config->resources[i].agent_class == MU_AGENT_FENCE) {
            params_add(&text, &state->config->resources[i]);
        }
    }
    digest = mu_digest_of(text.data, text.length);
    mu_arena_done(&arena);
    return digest;
}

/* Returns how long after a check we begin the next; 0: never. */
static int64_t
interval_ms(const struct mu_core *core)
{
    const struct mu_state *state = core ? mu_core_get_state(core) : NULL;

    if (!state || !state->config || !mu_core_is_quorate(core) ||
        mu_core_get_phase(core) != MU_CORE_ACTIVE ||
        mu_core_get_coordinator(core) != mu_core_get_node_id(core)) {
        return 0;
    }
    return mu_device_check_interval_ms(state->config);
}

static void
on_timer(void *user)
{
    struct mu_fence_watch *watch = user;
    const struct mu_core *core = watch->config.core(watch->config.user);
    struct mu_instant now = mu_clock_now();
    int64_t every_ms = interval_ms(core);
    struct mu_digest devices;

    if (every_ms <= 0) {
        return; /* A change may make it our task again. */
    }
    if (!mu_core_is_idle(core)) {
        mu_loop_timer_arm(&watch->timer,
                          mu_instant_after(now, watch->has_fault ? FAULT_CALM_MS : CALM_MS));
        return;
    }
    devices = devices_digest(mu_core_get_state(core));
    if (watch->asked.ms == INT64_MAX ||
        !mu_digest_is_equal(devices, watch->devices) ||
        mu_instant_is_due(mu_instant_after(watch->asked, every_ms), now)) {
        watch->devices = devices;
        watch->asked = now;
        watch->config.ask(watch->config.user);
    }
    mu_loop_timer_arm(&watch->timer, mu_instant_after(watch->asked, every_ms));
}

struct mu_fence_watch *
mu_fence_watch_new(const struct mu_fence_watch_config *config)
{
    struct mu_fence_watch *watch = calloc(1, sizeof(*watch));

    mu_assert(watch);
    watch->config = *config;
    watch->asked = MU_INSTANT_NEVER;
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
mu_fence_watch_changed(struct mu_fence_watch *watch)
{
    struct mu_instant soon =
        mu_instant_after(mu_clock_now(), watch->has_fault ? FAULT_CALM_MS : CALM_MS);

    if (watch->timer.deadline.ms > soon.ms) {
        mu_loop_timer_arm(&watch->timer, soon);
    }
}

void
mu_fence_watch_asked(struct mu_fence_watch *watch)
{
    watch->asked = mu_clock_now();
}

/* That a node is off was right while it was away, also once it is back. */
static void
absent_mark(const struct mu_fence_watch *watch, json_t *ways)
{
    const struct mu_core *core = watch->config.core(watch->config.user);
    const struct mu_state *state = core ? mu_core_get_state(core) : NULL;

    for (size_t i = 0; state && i < json_array_size(ways); i++) {
        json_t *way = json_array_get(ways, i);
        const char *name = json_string_value(json_object_get(way, "node"));
        const struct mu_state_node *node =
            name ? mu_state_find_node_by_name(state, name) : NULL;

        if (node && !mu_state_find_member(state, node->id)) {
            (void)json_object_set_new(way, "was_away", json_true());
        }
    }
}

static bool
has_fault(const struct mu_fence_watch *watch)
{
    json_t *nodes = mu_fence_watch_judge(watch);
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
mu_fence_watch_hear(struct mu_fence_watch *watch, const char *node,
                    const char *facts)
{
    json_t *found = json_loads(facts, JSON_REJECT_DUPLICATES, NULL);

    if (json_is_array(json_object_get(found, "fencing"))) {
        absent_mark(watch, json_object_get(found, "fencing"));
        (void)json_object_set(watch->answers, node, found);
        watch->has_fault = has_fault(watch);
    }
    json_decref(found);
}

json_t *
mu_fence_watch_judge(const struct mu_fence_watch *watch)
{
    const struct mu_core *core = watch->config.core(watch->config.user);
    const struct mu_state *state = core ? mu_core_get_state(core) : NULL;
    json_t *machines = json_array();
    json_t *nodes;

    for (uint32_t i = 0; state && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        bool is_member = mu_state_find_member(state, node->id);

        (void)json_array_append_new(
            machines,
            json_pack("{s:s, s:b, s:O?}", "node", node->name, "member",
                      is_member, "facts",
                      is_member ? json_object_get(watch->answers, node->name)
                                : NULL));
    }
    nodes = mu_fence_answers_judge(machines);
    json_decref(machines);
    return nodes;
}
