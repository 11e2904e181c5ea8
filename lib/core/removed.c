/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/removed.h"

#include <string.h>

#include "core/earlier.h"
#include "core/evidence.h"

/* From this level on a presumption is marked, and a missing agent refutes it. */
enum { MU_FEATURE_PRESUMED_STOP = 8 };

/* The exit reason of a history row that no agent has reported. */
static const char PRESUMED[] = "presumed active: removed without a probe";

/* So many configurations may be decided before the list is on disk. */
enum { LATE_COUNT_MAX = 4 };

/* What a row needs on disk beside its texts. */
enum { ROW_SIZE = 5 * sizeof(uint64_t) };

struct mu_removed
mu_removed_list(struct mu_arena *arena, const struct mu_config *config)
{
    struct mu_removed list = {NULL, 0};

    if (!config) {
        return list;
    }
    list.items = mu_arena_new(arena, struct mu_state_removed,
                              config->resources_count + 1);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const char *provider = resource->provider ? resource->provider : "";

        if (resource->kind != MU_RESOURCE_PRIMITIVE ||
            resource->agent_class == MU_AGENT_FENCE) {
            continue;
        }
        list.items[list.count++] = (struct mu_state_removed){
            .resource = mu_arena_strdup(arena, resource->id),
            .agent_class = resource->agent_class,
            .class_name = mu_arena_strdup(arena, resource->class_name),
            .provider = mu_arena_strdup(arena, provider),
            .type = mu_arena_strdup(arena, resource->type)};
    }
    return list;
}

/* Of a node that nobody has seen since this state began nothing is known: its
 * daemon, as all others, may only have been started again. */
static bool
may_run(const struct mu_state *state, const struct mu_state_node *node)
{
    if (node->state == MU_NODE_STATE_UNKNOWN) {
        return mu_state_level(state) >= 2;
    }
    return node->state != MU_NODE_STATE_DOWN && node->has_run;
}

static struct mu_state_history
key_of(const struct mu_state_removed *removed, const struct mu_state_node *node)
{
    return (struct mu_state_history){.node_id = node->id,
                                     .resource = removed->resource,
                                     .slot = MU_SLOT_LAST,
                                     .op_name = "monitor"};
}

/* What is recorded of a member counts. Who is cut off may have gone on alone since,
 * with the configuration that it knew. */
static bool
is_known(const struct mu_state *state, const struct mu_state_node *node,
         const struct mu_state_history *row)
{
    bool is_running = row && row->rc == 0 && strcmp(row->op_name, "stop") != 0;

    return row && (is_running || mu_state_level(state) < 3 ||
                   mu_state_find_member(state, node->id));
}

/* It counts as running wherever nobody knows better, so that it is stopped. */
static void
expect(struct mu_state *state, const struct mu_state_removed *removed)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_state_history row = key_of(removed, node);
        const struct mu_state_history *last = mu_state_find_history(state, &row);
        bool has_evidence = last && mu_evidence_hold(state, last) == MU_HOLD_YES;
        struct mu_state_history *put;

        if (!may_run(state, node) || is_known(state, node, last)) {
            continue;
        }
        put = mu_state_put_history(state, &row);
        if (!has_evidence && mu_state_level(state) >= MU_FEATURE_PRESUMED_STOP) {
            put->exit_reason = mu_state_text(state, PRESUMED);
        }
        put->rc = put->expected_rc = 0;
        put->status = MU_OP_STATUS_DONE;
        put->agent_class = removed->agent_class;
        put->class_name = mu_state_text(state, removed->class_name);
        put->provider = mu_state_text(state, removed->provider);
        put->type = mu_state_text(state, removed->type);
        put->call_id = state->next_call_id++;
        put->changed_ms = state->wall_ms;
    }
}

/* What is recorded of it goes when it is stopped. */
static bool
is_left(const struct mu_state *state, const struct mu_state_removed *removed)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_history row = key_of(removed, &state->nodes[i]);

        if (state->nodes[i].state != MU_NODE_STATE_DOWN &&
            mu_state_find_history(state, &row)) {
            return true;
        }
    }
    return false;
}

static bool
is_configured(const struct mu_state *state,
              const struct mu_state_removed *removed)
{
    return state->config &&
           mu_config_find_resource(state->config, removed->resource) !=
               MU_CONFIG_NONE;
}

static bool
has(const struct mu_removed *list, const char *resource)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i].resource, resource) == 0) {
            return true;
        }
    }
    return false;
}

/* The list of 'state' becomes what 'list' has, copied. */
static void
put(struct mu_state *state, const struct mu_removed *list)
{
    struct mu_state_removed *items = mu_arena_new(
        state->arena, struct mu_state_removed, (size_t)list->count + 1);

    for (uint32_t i = 0; i < list->count; i++) {
        const struct mu_state_removed *one = &list->items[i];

        items[i] = (struct mu_state_removed){
            .resource = mu_state_text(state, one->resource),
            .agent_class = one->agent_class,
            .class_name = mu_state_text(state, one->class_name),
            .provider = mu_state_text(state, one->provider),
            .type = mu_state_text(state, one->type)};
    }
    state->removed = items;
    state->removed_count = list->count;
}

void
mu_removed_remember(struct mu_state *state, const struct mu_removed *former)
{
    struct mu_removed list = {state->removed, 0};
    struct mu_removed gone = {former->items, 0};

    for (uint32_t i = 0; i < former->count; i++) {
        if (!is_configured(state, &former->items[i])) {
            expect(state, &former->items[i]);
            gone.items[gone.count++] = former->items[i];
        }
    }
    if (mu_state_level(state) < 3 || gone.count + state->removed_count == 0) {
        return;
    }
    list.items = mu_arena_new(state->arena, struct mu_state_removed,
                              (size_t)gone.count + state->removed_count + 1);
    for (uint32_t i = 0; i < state->removed_count; i++) {
        if (!is_configured(state, &state->removed[i]) &&
            is_left(state, &state->removed[i])) {
            list.items[list.count++] = state->removed[i];
        }
    }
    for (uint32_t i = 0; i < gone.count; i++) {
        if (is_left(state, &gone.items[i])) {
            list.items[list.count++] = gone.items[i];
        }
    }
    put(state, &list);
    if (gone.count > 0) {
        state->removed_index = state->config_index;
    }
}

struct mu_removed
mu_removed_left(struct mu_arena *arena, const struct mu_state *state,
                size_t size_max)
{
    struct mu_removed list = {mu_arena_new(arena, struct mu_state_removed,
                                           (size_t)state->removed_count + 1),
                              0};
    size_t size = 0;

    for (uint32_t i = 0; i < state->removed_count && size <= size_max; i++) {
        const struct mu_state_removed *one = &state->removed[i];

        if (is_left(state, one)) {
            size += ROW_SIZE + strlen(one->resource) + strlen(one->class_name) +
                    strlen(one->provider) + strlen(one->type);
            list.items[list.count++] = *one;
        }
    }
    return list;
}

void
mu_removed_load(struct mu_state *state, struct mu_arena *scratch)
{
    const struct mu_revisions *log = &state->revisions;
    size_t budget = MU_EARLIER_SIZE_MAX;
    struct mu_removed list = {state->removed, 0};

    for (uint32_t i = 0; i < state->removed_count; i++) {
        if (!is_configured(state, &state->removed[i])) {
            list.items[list.count++] = state->removed[i];
        }
    }
    for (uint32_t i = 0; i < LATE_COUNT_MAX && i + 1 < log->count; i++) {
        const struct mu_revision *newer = &log->items[log->count - 1 - i];
        const struct mu_config *config;
        struct mu_removed former;
        struct mu_removed sum;

        if (newer->index <= state->removed_index) {
            break;
        }
        config = mu_earlier_read(scratch, state, newer - 1, &budget);
        former = mu_removed_list(scratch, config);
        sum.items = mu_arena_new(scratch, struct mu_state_removed,
                                 (size_t)list.count + former.count + 1);
        sum.count = list.count;
        if (list.count > 0) {
            memcpy(sum.items, list.items, list.count * sizeof(*list.items));
        }
        for (uint32_t k = 0; k < former.count; k++) {
            if (!is_configured(state, &former.items[k]) &&
                !has(&list, former.items[k].resource)) {
                sum.items[sum.count++] = former.items[k];
            }
        }
        list = sum;
    }
    put(state, &list);
    state->removed_index = state->config_index;
}

void
mu_removed_expect(struct mu_state *state)
{
    for (uint32_t i = 0; i < state->removed_count; i++) {
        expect(state, &state->removed[i]);
    }
}

bool
mu_removed_is_presumed(const struct mu_state *state, uint32_t node_id,
                       const char *resource)
{
    const struct mu_state_history key = {
        .node_id = node_id, .resource = resource, .slot = MU_SLOT_LAST};
    const struct mu_state_history *last = mu_state_find_history(state, &key);

    return last && mu_state_level(state) >= MU_FEATURE_PRESUMED_STOP &&
           strcmp(last->exit_reason, PRESUMED) == 0;
}

bool
mu_removed_retry(struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_filter filter = {.node_id = node_id, .resource = resource};
    const struct mu_state_history key = {
        .node_id = node_id, .resource = resource, .slot = MU_SLOT_LAST};
    const struct mu_state_history *found = mu_state_find_history(state, &key);
    struct mu_state_history last;
    struct mu_state_history *row;

    if (!found) {
        return false;
    }
    last = *found;
    (void)mu_state_forget(state, &filter);
    row = mu_state_put_history(state, &last);
    *row = last;
    row->op_name = "monitor";
    row->interval_ms = 0;
    row->rc = 0;
    row->status = MU_OP_STATUS_DONE;
    row->exit_reason = "";
    return true;
}
