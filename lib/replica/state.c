/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/state.h"

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/rows.h"
#include "doc/doc.h"
#include "model/status_edit.h"
#include "replica/feature.h"
#include "replica/omission.h"
#include "replica/remotes.h"

enum {
    EPOCH_STEP = 100,
    GENERATION_STEP = 1000000000, /* Of epochs, too. */
    ROOM_PART = 16, /* A text may grow by such a part in its place. */
    GROWTH_SIZE_MIN = 64 << 10,
};

static void
order_init(struct mu_state *state)
{
    state->blockers = mu_arena_new(state->arena, uint32_t, 1);
    state->successors_start = mu_arena_new(state->arena, uint32_t, 2);
    state->successors = mu_arena_new(state->arena, uint32_t, 1);
}

void
mu_state_init(struct mu_state *state, struct mu_arena *arena,
              struct mu_arena *config_arena)
{
    mu_arena_reset(arena);
    mu_arena_reset(config_arena);
    memset(state, 0, sizeof(*state));
    state->arena = arena;
    state->config_arena = config_arena;
    state->next_op_id = 1;
    state->next_call_id = 1;
    state->proposal = mu_state_no_proposal();
    mu_job_table_init(&state->jobs);
    order_init(state);
}

struct mu_state_parts
mu_state_no_parts(void)
{
    return (struct mu_state_parts){"", "", "", ""};
}

bool
mu_state_has_parts(const struct mu_state_parts *parts)
{
    return parts->restart_params && (*parts->restart_params != '\0' ||
                                     *parts->private_params != '\0');
}

struct mu_state_proposal
mu_state_no_proposal(void)
{
    return (struct mu_state_proposal){.refusal = "",
                                      .author = mu_revision_nobody()};
}

uint64_t
mu_state_sequence(const struct mu_state *state)
{
    return state->config_index + state->jobs.decided;
}

const char *
mu_state_get_meta(const struct mu_state_action *action, const char *name)
{
    const char *value = mu_pair_find(action->meta, action->meta_count, name);

    return value ? value : "";
}

const char *
mu_state_text(struct mu_state *state, const char *text)
{
    if (!text || !*text) {
        return "";
    }
    return mu_arena_strdup(state->arena, text);
}

static void
text_set(struct mu_state *state, struct mu_span xml, struct mu_digest digest)
{
    if (xml.size > state->config_room_size) {
        state->config_room_size = xml.size + xml.size / ROOM_PART;
        state->config_room =
            mu_arena_new(state->config_arena, unsigned char, state->config_room_size);
    }
    memcpy(state->config_room, xml.data, xml.size);
    state->config_xml = (struct mu_span){state->config_room, xml.size};
    state->config_digest = digest;
}

void
mu_state_resolve_options(const struct mu_state *state, const struct mu_config *config)
{
    /* Before its first view, a state has neither a time nor a feature level. */
    const bool do_rules_apply =
        state->members_count > 0 && mu_state_level(state) >= MU_FEATURE_OPTION_RULES;
    /* The caller owns the configuration, and may modify it. */
    /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
    struct mu_config *own = (struct mu_config *)(uintptr_t)config;

    if (own) {
        mu_config_options_at(own, do_rules_apply ? state->wall_ms : INT64_MIN, &own->options, NULL);
    }
}

/* All else on its arena is gone. */
static void
config_set(struct mu_state *state, struct mu_span xml, struct mu_digest digest,
           const struct mu_config *config)
{
    state->config = config;
    *config->zone = state->zone;
    mu_state_resolve_options(state, config);
    state->config_room_size = 0;
    text_set(state, xml, digest);
    state->config_size = state->config_arena->used;
}

int
mu_state_set_config(struct mu_state *state, struct mu_span xml,
                    struct mu_errbuf *err)
{
    const struct mu_config *config;
    struct mu_doc *doc;
    int r;

    r = mu_doc_parse(xml, &doc, err);
    if (r < 0) {
        return r;
    }
    mu_arena_reset(state->config_arena);
    state->config = NULL;
    r = mu_omission_affects_current(state)
            ? mu_omission_read(state->config_arena, state->omission.current, doc, &config, err)
            : mu_config_read_old(state->config_arena, doc, &config, err);
    mu_doc_free(doc);
    if (r < 0) {
        return r;
    }
    config_set(state, xml, mu_digest_of(xml.data, xml.size), config);
    return 0;
}

void
mu_state_take_config(struct mu_state *state, struct mu_span xml,
                     struct mu_digest digest, const struct mu_config *config,
                     struct mu_arena *arena)
{
    struct mu_arena former = *state->config_arena;

    *state->config_arena = *arena;
    *arena = former;
    config_set(state, xml, digest, config);
    mu_arena_reset(arena);
}

bool
mu_state_find_part(const struct mu_state *state, struct mu_arena *arena,
                   struct mu_span xml, struct mu_config_part *ret_part)
{
    return state->config && !mu_omission_affects_current(state) &&
           state->config_arena->used <= 2 * state->config_size + GROWTH_SIZE_MIN &&
           mu_config_part_find_changed(arena, state->config, state->config_xml, xml, ret_part);
}

void
mu_state_take_part(struct mu_state *state, struct mu_span xml, struct mu_digest digest,
                   const struct mu_config_part *part)
{
    mu_config_part_apply(state->config_arena, state->config, part);
    text_set(state, xml, digest);
}

void
mu_state_set_zone(struct mu_state *state, const struct mu_zone *zone)
{
    state->zone = *zone;
    if (state->config) {
        *state->config->zone = *zone;
        mu_state_resolve_options(state, state->config);
    }
}

/* Returns the position in 'nodes' that 'id' has or would get. */
static uint32_t
node_position(const struct mu_state *state, uint32_t id)
{
    return MU_LOWER_BOUND(node, state->nodes, state->nodes_count, node->id < id);
}

const struct mu_state_node *
mu_state_find_node(const struct mu_state *state, uint32_t id)
{
    uint32_t at = node_position(state, id);

    return at < state->nodes_count && state->nodes[at].id == id ? &state->nodes[at] : NULL;
}

const struct mu_state_node *
mu_state_find_node_by_name(const struct mu_state *state, const char *name)
{
    const struct mu_state_node *remote =
        state->remotes_count > 0 ? mu_state_find_node(state, mu_state_remote_id(name)) : NULL;

    if (remote && strcmp(remote->name, name) == 0) {
        return remote;
    }
    return MU_FIND(node, state->nodes, state->nodes_count, strcmp(node->name, name) == 0);
}

struct mu_state_node *
mu_state_get_node(struct mu_state *state, uint32_t id)
{
    const struct mu_state_node *found = mu_state_find_node(state, id);

    return found ? &state->nodes[found - state->nodes] : NULL;
}

static void
node_sets_shift(struct mu_state *state, void (*shift)(struct mu_node_set *, uint32_t),
                uint32_t position)
{
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        shift(&state->inactive[i].nodes, position);
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        if (state->actions[i].nodes) {
            shift(state->actions[i].nodes, position);
        }
    }
}

void
mu_state_remove_node(struct mu_state *state, uint32_t position)
{
    state->remotes_count -= state->nodes[position].is_remote;
    state->nodes_count--;
    memmove(&state->nodes[position], &state->nodes[position + 1],
            (state->nodes_count - position) * sizeof(*state->nodes));
    node_sets_shift(state, mu_node_set_delete_position, position);
}

struct mu_state_node *
mu_state_add_node(struct mu_state *state, uint32_t id, const char *name)
{
    uint32_t at = node_position(state, id);

    mu_assert(!mu_state_find_node(state, id));
    mu_assert(state->nodes_count < MU_NODES_COUNT_MAX);
    MU_ROWS_ROOM(state->arena, state->nodes, state->nodes_count, state->nodes_capacity);
    memmove(&state->nodes[at + 1], &state->nodes[at],
            (state->nodes_count - at) * sizeof(*state->nodes));
    state->nodes[at] =
        (struct mu_state_node){.id = id, .name = mu_state_text(state, name), .boot_id = ""};
    state->nodes_count++;
    node_sets_shift(state, mu_node_set_insert_position, at);
    if (state->actions_count > 0 && !state->is_plan_dropped) {
        mu_state_index_plan(state); /* Queues are numbered as nodes are. */
    }
    return &state->nodes[at];
}

uint32_t
mu_state_remote_id(const char *name)
{
    return (uint32_t)mu_digest_of(name, strlen(name)).low | UINT32_C(1) << 31;
}

struct mu_state_node *
mu_state_add_remote(struct mu_state *state, const char *name, enum mu_remote_kind kind)
{
    struct mu_state_node *node = mu_state_add_node(state, mu_state_remote_id(name), name);

    node->is_remote = true;
    node->state = MU_NODE_STATE_DOWN;
    node->since_ms = state->wall_ms;
    node->remote = (struct mu_state_remote){.kind = kind, .version = "", .failure = ""};
    state->remotes_count++;
    return node;
}

const struct mu_state_member *
mu_state_find_member(const struct mu_state *state, uint32_t node_id)
{
    return MU_FIND(member, state->members, state->members_count, member->node_id == node_id);
}

struct mu_state_member *
mu_state_get_member(struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_member *found = mu_state_find_member(state, node_id);

    return found ? &state->members[found - state->members] : NULL;
}

uint32_t
mu_state_count_voters(const struct mu_state *state)
{
    return state->nodes_count - state->remotes_count;
}

uint32_t
mu_state_majority(const struct mu_state *state)
{
    return mu_state_count_voters(state) / 2 + 1;
}

const struct mu_state_node *
mu_state_find_executor(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    if (node && !mu_state_is_voter(node)) {
        node = mu_state_find_node(state, node->executor_id);
    }
    return node && mu_state_is_voter(node) ? node : NULL;
}

bool
mu_state_is_reachable(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *executor = mu_state_find_executor(state, node_id);

    return executor && mu_state_find_member(state, executor->id) &&
           (executor->state != MU_NODE_STATE_DOWN ||
            mu_state_level(state) < MU_FEATURE_DOWN_MEMBER);
}

/* Returns the position in 'node_histories' that 'node_id' has or would get. */
static uint32_t
node_history_position(const struct mu_state *state, uint32_t node_id)
{
    return MU_LOWER_BOUND(history, state->node_histories, state->node_histories_count,
                          history->node_id < node_id);
}

static struct mu_state_node_history *
node_history_find(const struct mu_state *state, uint32_t node_id)
{
    uint32_t at = node_history_position(state, node_id);

    return at < state->node_histories_count && state->node_histories[at].node_id == node_id
               ? &state->node_histories[at]
               : NULL;
}

const struct mu_state_node_history *
mu_state_node_history(const struct mu_state *state, uint32_t node_id)
{
    static const struct mu_state_node_history empty = {0};
    const struct mu_state_node_history *history = node_history_find(state, node_id);

    return history ? history : &empty;
}

struct mu_state_node_history *
mu_state_get_node_history(struct mu_state *state, uint32_t node_id)
{
    return node_history_find(state, node_id);
}

static struct mu_state_node_history *
node_history_put(struct mu_state *state, uint32_t node_id)
{
    uint32_t at = node_history_position(state, node_id);

    if (at == state->node_histories_count || state->node_histories[at].node_id != node_id) {
        MU_ROWS_ROOM(state->arena, state->node_histories, state->node_histories_count,
                     state->node_histories_capacity);
        memmove(&state->node_histories[at + 1], &state->node_histories[at],
                (state->node_histories_count - at) * sizeof(*state->node_histories));
        state->node_histories[at] = (struct mu_state_node_history){.node_id = node_id};
        state->node_histories_count++;
    }
    return &state->node_histories[at];
}

/* Orders the entries of one node. */
static int
history_cmp(const struct mu_state_history *a, const struct mu_state_history *b)
{
    int order = strcmp(a->op.resource, b->op.resource);

    if (order != 0) {
        return order;
    }
    if (a->slot != b->slot) {
        return a->slot < b->slot ? -1 : 1;
    }
    if (a->slot != MU_SLOT_RECURRING) {
        return 0; /* There is one newest and one newest failure. */
    }
    if (a->op.interval_ms != b->op.interval_ms) {
        return a->op.interval_ms < b->op.interval_ms ? -1 : 1;
    }
    return strcmp(a->op.name, b->op.name);
}

static uint32_t
history_find(const struct mu_state_node_history *history, const struct mu_state_history *key,
             bool *ret_found)
{
    uint32_t at = MU_LOWER_BOUND(row, history->rows, history->count, history_cmp(row, key) < 0);

    *ret_found = at < history->count && history_cmp(&history->rows[at], key) == 0;
    return at;
}

static struct mu_state_history *
history_lookup(const struct mu_state *state, const struct mu_state_history *key)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, key->node_id);
    bool is_found;
    uint32_t at = history_find(history, key, &is_found);

    return is_found ? &history->rows[at] : NULL;
}

uint32_t
mu_state_find_first_row(const struct mu_state_node_history *history, const char *resource)
{
    return MU_LOWER_BOUND(row, history->rows, history->count, strcmp(row->op.resource, resource) < 0);
}

struct mu_state_inactive *
mu_state_find_inactive(const struct mu_state *state, const char *resource)
{
    struct mu_state_inactive *all = state->inactive;
    const uint32_t at = MU_LOWER_BOUND(set, all, state->inactive_count,
                                       strcmp(set->row.op.resource, resource) < 0);

    return at < state->inactive_count && strcmp(all[at].row.op.resource, resource) == 0 ? &all[at]
                                                                                        : NULL;
}

/* Returns the set of 'resource' if the node is in it, or null. */
static struct mu_state_inactive *
inactive_lookup(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    struct mu_state_inactive *set = mu_state_find_inactive(state, resource);
    const struct mu_state_node *node = set ? mu_state_find_node(state, node_id) : NULL;

    return node && mu_node_set_has(&set->nodes, (uint32_t)(node - state->nodes)) ? set : NULL;
}

const struct mu_state_history *
mu_state_find_history(const struct mu_state *state,
                      const struct mu_state_history *key)
{
    const struct mu_state_history *row = history_lookup(state, key);
    const struct mu_state_inactive *set =
        !row && key->slot == MU_SLOT_LAST ? inactive_lookup(state, key->node_id, key->op.resource)
                                          : NULL;

    return set ? &set->row : row;
}

struct mu_state_history *
mu_state_get_history(struct mu_state *state, const struct mu_state_history *key)
{
    mu_state_expand_inactive(state, key->node_id, key->op.resource);
    return history_lookup(state, key);
}

static struct mu_state_history *
history_put(struct mu_state *state, const struct mu_state_history *key)
{
    struct mu_state_node_history *history = node_history_put(state, key->node_id);
    bool is_found;
    uint32_t at = history_find(history, key, &is_found);
    struct mu_state_history *row;

    if (!is_found) {
        MU_ROWS_ROOM(state->arena, history->rows, history->count, history->capacity);
        memmove(&history->rows[at + 1], &history->rows[at],
                (history->count - at) * sizeof(*history->rows));
        history->count++;
        row = &history->rows[at];
        *row = (struct mu_state_history){
            .node_id = key->node_id,
            .op.resource = mu_state_text(state, key->op.resource),
            .slot = key->slot,
        };
    }
    row = &history->rows[at];
    row->op.name = mu_state_text(state, key->op.name);
    row->op.interval_ms = key->op.interval_ms;
    row->agent.class_name = key->agent.class_name ? key->agent.class_name : "";
    row->agent.provider = key->agent.provider ? key->agent.provider : "";
    row->agent.type = key->agent.type ? key->agent.type : "";
    row->reason_code = MU_FAILURE_TEXT;
    row->exit_reason = row->params_digest = "";
    row->migrate_source = row->migrate_target = "";
    row->parts = mu_state_no_parts();
    history->call_id_max = state->next_call_id;
    return row;
}

void
mu_state_expand_inactive(struct mu_state *state, uint32_t node_id, const char *resource)
{
    struct mu_state_inactive *set = inactive_lookup(state, node_id, resource);
    struct mu_state_history own;

    if (set) {
        own = set->row;
        own.node_id = node_id;
        *history_put(state, &own) = own;
        mu_node_set_remove(&set->nodes, node_position(state, node_id));
    }
}

struct mu_state_history *
mu_state_put_history(struct mu_state *state, const struct mu_state_history *key)
{
    mu_state_expand_inactive(state, key->node_id, key->op.resource);
    return history_put(state, key);
}

static bool
filter_matches(const struct mu_state_filter *filter,
               const struct mu_state_history *row)
{
    if (filter->resource && strcmp(row->op.resource, filter->resource) != 0) {
        return false;
    }
    if (filter->op_name && strcmp(row->op.name, filter->op_name) != 0) {
        return false;
    }
    if (filter->recurring_only && row->slot != MU_SLOT_RECURRING) {
        return false;
    }
    if (filter->recurring_only && filter->interval_ms >= 0 &&
        row->op.interval_ms != filter->interval_ms) {
        return false;
    }
    if (filter->failures_only && row->slot != MU_SLOT_FAILURE) {
        return false;
    }
    return true;
}

static uint32_t
node_history_forget(struct mu_state_node_history *history,
                    const struct mu_state_filter *filter)
{
    uint32_t before = history->count;

    MU_KEEP_IF(row, history->rows, history->count, !filter_matches(filter, row));
    return before - history->count;
}

static uint32_t
inactive_forget(struct mu_state *state, const struct mu_state_filter *filter)
{
    const struct mu_state_node *node = mu_state_find_node(state, filter->node_id);
    struct mu_state_inactive *sets =
        filter->resource ? mu_state_find_inactive(state, filter->resource) : state->inactive;
    const uint32_t count = filter->resource ? sets != NULL : state->inactive_count;
    uint32_t forgotten = 0;

    for (uint32_t i = 0; i < count; i++) {
        if (!filter_matches(filter, &sets[i].row)) {
            continue;
        }
        if (filter->node_id == 0) {
            forgotten += mu_node_set_count(&sets[i].nodes);
            sets[i].nodes = (struct mu_node_set){0};
        } else if (node && mu_node_set_has(&sets[i].nodes, (uint32_t)(node - state->nodes))) {
            mu_node_set_remove(&sets[i].nodes, (uint32_t)(node - state->nodes));
            forgotten++;
        }
    }
    return forgotten;
}

void
mu_state_forget_inactive(struct mu_state *state, uint32_t node_id)
{
    (void)inactive_forget(state, &(struct mu_state_filter){.node_id = node_id});
}

uint32_t
mu_state_forget(struct mu_state *state, const struct mu_state_filter *filter)
{
    uint32_t forgotten = state->inactive_count > 0 ? inactive_forget(state, filter) : 0;

    if (filter->node_id != 0) {
        struct mu_state_node_history *history = node_history_find(state, filter->node_id);

        return forgotten + (history ? node_history_forget(history, filter) : 0);
    }
    for (uint32_t i = 0; i < state->node_histories_count; i++) {
        forgotten += node_history_forget(&state->node_histories[i], filter);
    }
    return forgotten;
}

struct mu_pending_op *
mu_state_add_pending_op(struct mu_state *state, uint64_t op_id)
{
    struct mu_pending_op *flight;

    mu_assert(state->pending_ops_count == 0 ||
              state->pending_ops[state->pending_ops_count - 1].op_id < op_id ||
              !mu_state_get_pending_op(state, op_id));
    MU_ROWS_ROOM(state->arena, state->pending_ops, state->pending_ops_count,
                 state->pending_ops_capacity);
    flight = &state->pending_ops[state->pending_ops_count++];
    /* Released in any order, kept in the order of ids. */
    while (flight > state->pending_ops && flight[-1].op_id > op_id) {
        *flight = flight[-1];
        flight--;
    }
    *flight = (struct mu_pending_op){.op_id = op_id};
    return flight;
}

const struct mu_pending_op *
mu_state_find_pending_op(const struct mu_state *state, uint64_t op_id)
{
    const struct mu_pending_op *ops = state->pending_ops;
    uint32_t at = MU_LOWER_BOUND(op, ops, state->pending_ops_count, op->op_id < op_id);

    return at < state->pending_ops_count && ops[at].op_id == op_id ? &ops[at] : NULL;
}

struct mu_pending_op *
mu_state_get_pending_op(struct mu_state *state, uint64_t op_id)
{
    const struct mu_pending_op *found = mu_state_find_pending_op(state, op_id);

    return found ? &state->pending_ops[found - state->pending_ops] : NULL;
}

/* Returns the place in the list of its remote node that names 'pending', or would. Null if
 * it runs on a voter. */
static uint64_t *
pending_place(struct mu_state *state, const struct mu_pending_op *pending)
{
    struct mu_state_node *node = mu_state_get_node(state, pending->node_id);
    uint64_t *place = node && node->is_remote ? &node->remote.first_op_id : NULL;

    while (place && *place != 0 && *place < pending->op_id) {
        place = &mu_state_get_pending_op(state, *place)->next_op_id;
    }
    return place;
}

void
mu_state_index_pending_op(struct mu_state *state, struct mu_pending_op *pending)
{
    uint64_t *place = pending_place(state, pending);

    if (place) {
        pending->next_op_id = *place;
        *place = pending->op_id;
    }
}

const struct mu_pending_op *
mu_state_next_pending_op(const struct mu_state *state, const struct mu_state_node *node,
                         const struct mu_pending_op *previous)
{
    if (node->is_remote) {
        uint64_t op_id = previous ? previous->next_op_id : node->remote.first_op_id;

        return op_id != 0 ? mu_state_find_pending_op(state, op_id) : NULL;
    }
    for (uint32_t i = previous ? (uint32_t)(previous - state->pending_ops) + 1 : 0;
         i < state->pending_ops_count; i++) {
        if (state->pending_ops[i].node_id == node->id) {
            return &state->pending_ops[i];
        }
    }
    return NULL;
}

void
mu_state_remove_pending_op(struct mu_state *state, uint64_t op_id)
{
    struct mu_pending_op *pending = mu_state_get_pending_op(state, op_id);
    uint64_t *place = pending ? pending_place(state, pending) : NULL;

    if (!pending) {
        return;
    }
    if (place && *place == op_id) {
        *place = pending->next_op_id;
    }
    state->pending_ops_count--;
    memmove(pending, pending + 1,
            (state->pending_ops_count - (size_t)(pending - state->pending_ops)) * sizeof(*pending));
}

static bool
has_ended(const struct mu_state_fence *fence)
{
    return fence->state == MU_FENCE_DONE || fence->state == MU_FENCE_CANCELLED;
}

struct mu_state_fence *
mu_state_add_fence(struct mu_state *state, uint64_t op_id)
{
    uint32_t counted = 0;
    uint32_t excess;
    uint32_t kept = 0;

    /* The oldest that have ended give way, but not to those of remote nodes that are pending:
     * there can be hundreds. */
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_node *target = mu_state_find_node(state, state->fences[i].target_id);

        counted += has_ended(&state->fences[i]) || !target || mu_state_is_voter(target);
    }
    excess = counted < MU_STATE_FENCES_MAX ? 0
             : state->remotes_count > 0    ? counted - MU_STATE_FENCES_MAX + 1
                                           : 1;
    for (uint32_t i = 0; i < state->fences_count; i++) {
        if (excess > 0 && has_ended(&state->fences[i])) {
            excess--;
        } else {
            state->fences[kept++] = state->fences[i];
        }
    }
    MU_ROWS_ROOM(state->arena, state->fences, kept, state->fences_capacity);
    state->fences[kept] = (struct mu_state_fence){
        .op_id = op_id, .action = "", .device = "", .reason = "", .cause = "",
        .cause_resource = ""};
    state->fences_count = kept + 1;
    return &state->fences[kept];
}

struct mu_state_fence *
mu_state_get_fence(struct mu_state *state, uint64_t op_id)
{
    return MU_FIND(fence, state->fences, state->fences_count, fence->op_id == op_id);
}

void
mu_state_add_request(struct mu_state *state, uint64_t incarnation,
                     uint64_t request)
{
    struct mu_state_request *requests = mu_arena_new(
        state->arena, struct mu_state_request, state->requests_count + 1);
    uint32_t skipped = state->requests_count >= MU_STATE_REQUESTS_MAX ? 1 : 0;
    uint32_t kept = 0;

    for (uint32_t i = skipped; i < state->requests_count; i++) {
        requests[kept++] = state->requests[i];
    }
    requests[kept++] = (struct mu_state_request){incarnation, request};
    state->requests = requests;
    state->requests_count = kept;
}

bool
mu_state_find_request(const struct mu_state *state, uint64_t incarnation,
                      uint64_t request)
{
    return MU_ANY(item, state->requests, state->requests_count,
                  item->incarnation == incarnation && item->request == request);
}

static struct mu_state_fence *
fence_find(const struct mu_state *state, uint32_t target_id, bool is_on)
{
    return MU_FIND(fence, state->fences, state->fences_count,
                   fence->target_id == target_id && (strcmp(fence->action, "on") == 0) == is_on &&
                       (fence->state == MU_FENCE_RUNNING || fence->state == MU_FENCE_PAUSING));
}

struct mu_state_fence *
mu_state_find_fence(const struct mu_state *state, uint32_t target_id)
{
    return fence_find(state, target_id, false);
}

struct mu_state_fence *
mu_state_find_unfence(struct mu_state *state, uint32_t target_id)
{
    return fence_find(state, target_id, true);
}

bool
mu_state_set_attribute(struct mu_state *state, struct mu_state_node *node,
                       const char *name, const char *value)
{
    const char *old = mu_state_get_attribute(node, name);

    if ((!old && !value) || (old && value && strcmp(old, value) == 0)) {
        return false;
    }
    node->attributes = mu_status_put_attribute(
        state->arena, node->attributes, &node->attributes_count,
        &(struct mu_pair){mu_state_text(state, name),
                          value ? mu_state_text(state, value) : NULL});
    return true;
}

const char *
mu_state_get_attribute(const struct mu_state_node *node, const char *name)
{
    return mu_pair_find(node->attributes, node->attributes_count, name);
}

/* Probes come last, and among them those that no action waits for. */
static int
release_rank(const struct mu_state *state, uint32_t index)
{
    if (!mu_state_is_probe(&state->actions[index]) ||
        mu_state_level(state) < MU_FEATURE_PROBE_SETS) {
        return 0;
    }
    return state->successors_start[index + 1] > state->successors_start[index] ? 1 : 2;
}

/* A total order: a member that got the state in the middle of a plan must
 * release in the same order as those who saw it from the beginning. */
static bool
goes_before(const struct mu_state *state, uint32_t a, uint32_t b)
{
    int32_t a_priority = state->actions[a].priority;
    int32_t b_priority = state->actions[b].priority;
    int ranks = release_rank(state, a) - release_rank(state, b);

    if (ranks != 0) {
        return ranks < 0;
    }
    return a_priority != b_priority ? a_priority > b_priority : a < b;
}

static void
probe_sets_index(struct mu_state *state)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < state->actions_count; i++) {
        count += state->actions[i].nodes != NULL;
    }
    state->probe_sets = count > 0 ? mu_arena_new(state->arena, uint32_t, count) : NULL;
    state->probe_sets_count = 0;
    for (uint32_t i = 0; count > 0 && i < state->actions_count; i++) {
        if (state->actions[i].nodes && state->actions[i].run != MU_RUN_DONE) {
            const uint32_t at = MU_LOWER_BOUND(other, state->probe_sets, state->probe_sets_count,
                                               goes_before(state, *other, i));

            memmove(&state->probe_sets[at + 1], &state->probe_sets[at],
                    (state->probe_sets_count++ - at) * sizeof(*state->probe_sets));
            state->probe_sets[at] = i;
        }
    }
}

void
mu_state_index_plan(struct mu_state *state)
{
    uint32_t count = state->actions_count;
    uint32_t edges = 0;
    uint32_t *at;

    state->blockers = mu_arena_new(state->arena, uint32_t, count + 1);
    state->successors_start = mu_arena_new(state->arena, uint32_t, count + 2);
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        for (uint32_t k = 0; k < action->after_count; k++) {
            state->successors_start[action->after[k] + 1]++;
            edges++;
            if (state->actions[action->after[k]].run != MU_RUN_DONE) {
                state->blockers[i]++;
            }
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        state->successors_start[i + 1] += state->successors_start[i];
    }
    state->successors = mu_arena_new(state->arena, uint32_t, edges + 1);
    at = mu_arena_new(state->arena, uint32_t, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        for (uint32_t k = 0; k < action->after_count; k++) {
            uint32_t first = action->after[k];

            state->successors[state->successors_start[first] + at[first]++] = i;
        }
    }
    state->ready_next = mu_arena_new(state->arena, uint32_t, count + 1);
    state->ready_count = state->nodes_count + 1;
    state->ready = mu_arena_new(state->arena, struct mu_state_queue, state->ready_count);
    for (uint32_t i = 0; i < state->ready_count; i++) {
        state->ready[i] = (struct mu_state_queue){.head = MU_PLAN_NONE, .tail = MU_PLAN_NONE};
    }
    probe_sets_index(state);
    state->done_count = state->held_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        state->done_count += state->actions[i].run == MU_RUN_DONE;
        state->held_count += state->actions[i].run == MU_RUN_HELD;
        if (state->actions[i].run == MU_RUN_WAITING &&
            state->blockers[i] == 0) {
            mu_state_queue_action(state, i);
        }
    }
}

/* Mostly all priorities are equal and what becomes ready later stands later in
 * the plan: then the end of the queue is the place. */
void
mu_state_queue_action(struct mu_state *state, uint32_t index)
{
    const struct mu_state_action *action = &state->actions[index];
    const struct mu_state_node *node =
        action->kind == MU_ACTION_RESOURCE && !action->nodes &&
                !mu_remotes_is_connection(state, &action->agent)
            ? mu_state_find_node(state, action->node_id)
            : NULL;
    struct mu_state_queue *queue =
        &state->ready[node ? (uint32_t)(node - state->nodes) : state->ready_count - 1];
    uint32_t *link = &queue->head;

    if (*link != MU_PLAN_NONE &&
        goes_before(state, queue->tail, index)) {
        link = &state->ready_next[queue->tail];
    }
    while (*link != MU_PLAN_NONE && goes_before(state, *link, index)) {
        link = &state->ready_next[*link];
    }
    state->ready_next[index] = *link;
    *link = index;
    if (queue != &state->ready[state->ready_count - 1]) {
        mu_node_set_add(&state->due, (uint32_t)(queue - state->ready));
    }
    if (state->ready_next[index] == MU_PLAN_NONE) {
        queue->tail = index;
    }
}

bool
mu_state_is_left_alone(const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_LOST_GRACE &&
           node->grace_until_ms == INT64_MAX;
}

uint64_t
mu_state_epoch_known(uint64_t epoch)
{
    return epoch - epoch % EPOCH_STEP;
}

uint64_t
mu_state_epoch_after(uint64_t epoch)
{
    return mu_state_epoch_known(epoch) + EPOCH_STEP;
}

uint64_t
mu_state_epoch_generation(uint64_t epoch)
{
    return epoch / GENERATION_STEP;
}

uint64_t
mu_state_epoch_first_of_generation(uint64_t generation)
{
    return generation * GENERATION_STEP;
}

uint64_t
mu_state_epoch_shorten(uint64_t epoch)
{
    const uint64_t generation = mu_state_epoch_generation(epoch);
    const uint64_t above_unforced = UINT64_C(1) << 26;

    return generation == 0 ? epoch
                           : above_unforced + generation / 8 + epoch % GENERATION_STEP / EPOCH_STEP;
}

uint64_t
mu_state_epoch_forced(uint64_t epoch, int64_t wall_ms)
{
    uint64_t next = mu_state_epoch_generation(epoch) + 1;
    int64_t wall_s = wall_ms / 1000;

    if (wall_s > (int64_t)next && wall_s <= UINT32_MAX) {
        next = (uint64_t)wall_s;
    }
    return next * GENERATION_STEP;
}

uint64_t
mu_state_epoch_carry(uint64_t epoch)
{
    const uint64_t missed_views = 300; /* For the history that the new generation replaces. */

    return mu_state_epoch_generation(epoch) == 0
               ? 0
               : (epoch % GENERATION_STEP / EPOCH_STEP + missed_views) * EPOCH_STEP;
}

uint64_t
mu_state_epoch_of_few(uint64_t epoch)
{
    return epoch % EPOCH_STEP == EPOCH_STEP - 1 ? epoch : epoch + 1;
}

uint32_t
mu_state_find_resource(const struct mu_config *config, const char *resource)
{
    uint32_t found;
    const char *colon;
    char id[MU_NAME_SIZE_MAX];
    size_t length;

    if (!config) {
        return MU_CONFIG_NONE;
    }
    found = mu_config_find_resource(config, resource);
    colon = strrchr(resource, ':');
    if (found != MU_CONFIG_NONE || !colon) {
        return found;
    }
    length = (size_t)(colon - resource);
    if (length >= sizeof(id)) {
        return MU_CONFIG_NONE;
    }
    memcpy(id, resource, length);
    id[length] = '\0';
    return mu_config_find_resource(config, id);
}

uint32_t
mu_state_find_primitive(const struct mu_config *config, const char *resource)
{
    const uint32_t index = mu_state_find_resource(config, resource);

    return index != MU_CONFIG_NONE && config->resources[index].kind == MU_RESOURCE_PRIMITIVE
               ? index
               : MU_CONFIG_NONE;
}

uint32_t
mu_state_resolve_id(const struct mu_state *state, const char *id)
{
    const uint32_t index = mu_state_find_resource(state->config, id);

    if (index == MU_CONFIG_NONE || state->config->resources[index].kind == MU_RESOURCE_PRIMITIVE ||
        state->config->resources[index].guest_node != MU_CONFIG_NONE) {
        return index;
    }
    return MU_ANY(one, state->removed, state->removed_count, mu_text_equal(one->resource, id))
               ? MU_CONFIG_NONE
               : index;
}

uint32_t
mu_state_level(const struct mu_state *state)
{
    uint32_t level = UINT32_MAX;

    for (uint32_t i = 0; i < state->members_count; i++) {
        if (state->members[i].feature_level < level) {
            level = state->members[i].feature_level;
        }
    }
    return level;
}

const char *
mu_state_node_word(enum mu_node_state state)
{
    switch (state) {
    case MU_NODE_STATE_UNKNOWN:
        return "unknown";
    case MU_NODE_STATE_PENDING:
        return "pending";
    case MU_NODE_STATE_ACTIVE:
        return "active";
    case MU_NODE_STATE_LEAVING:
        return "leaving";
    case MU_NODE_STATE_LOST_GRACE:
        return "lost (daemon away)";
    case MU_NODE_STATE_UNCLEAN:
        return "unclean";
    case MU_NODE_STATE_DOWN:
        return "down";
    }
    mu_unreachable();
}
