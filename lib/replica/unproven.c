/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/unproven.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/adopt_mark.h"
#include "model/health_check.h"
#include "model/names.h"
#include "model/params.h"
#include "model/status_edit.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/former_params.h"
#include "replica/remotes.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "sched/intent.h"

/* A resource that starts within this time costs no write to disk. */
static const int64_t STORE_DELAY_MS = 2000;

/* For so long after its probe, an error of a script's monitor might come from work on the script.
 */
static const int64_t PROBATION_MS = 3600000;

enum { OCF_ERR_GENERIC = 1 };

static uint64_t
key_make(const char *resource, struct mu_agent_spec agent)
{
    const char *parts[] = {agent.class_name, agent.provider ? agent.provider : "", agent.type};
    struct mu_digest digest = mu_digest_of(resource, strcspn(resource, ":"));

    for (size_t i = 0; i < MU_COUNT(parts); i++) {
        digest = mu_digest_join(digest, mu_digest_of(parts[i], strlen(parts[i])));
    }
    return digest.low;
}

static struct mu_agent_spec
agent_of(const struct mu_config_resource *primitive)
{
    return (struct mu_agent_spec){.class_name = primitive->class_name,
                                  .provider = primitive->provider,
                                  .type = primitive->type};
}

static struct mu_state_new_agent *
key_find(const struct mu_state_unproven *list, uint64_t key)
{
    const uint32_t at = MU_LOWER_BOUND(one, list->agents, list->agents_count, one->key < key);

    return at < list->agents_count && list->agents[at].key == key ? &list->agents[at] : NULL;
}

static struct mu_state_new_agent *
agent_find(const struct mu_state *state, const char *resource, struct mu_agent_spec agent)
{
    return state->unproven.agents_count > 0 ? key_find(&state->unproven, key_make(resource, agent))
                                            : NULL;
}

bool
mu_unproven_is_listed(const struct mu_state *state, const struct mu_state_history *entry)
{
    return agent_find(state, entry->op.resource, entry->agent) != NULL;
}

static int
agent_cmp(const void *a, const void *b)
{
    const struct mu_state_new_agent *left = a;
    const struct mu_state_new_agent *right = b;

    return (left->key > right->key) - (left->key < right->key);
}

/* Marks the configured primitives that 'known' has, and the listed agents that it has. */
static void
known_mark(const struct mu_state *state, struct mu_removed known, bool *is_known, bool *is_used)
{
    for (uint32_t i = 0; i < known.count; i++) {
        const char *id = known.items[i].resource;
        const struct mu_agent_spec agent = mu_removed_get_agent(&known.items[i]);
        const struct mu_state_new_agent *listed = agent_find(state, id, agent);
        const uint32_t index = mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY
                                   ? mu_state_find_primitive(state->config, id)
                                   : mu_config_find_primitive(state->config, id);

        if (listed) {
            is_used[listed - state->unproven.agents] = true;
        }
        if (index != MU_CONFIG_NONE) {
            is_known[index] |= !mu_evidence_is_other_agent(state->config, id, &agent);
        }
    }
}

/* What comes from Pacemaker might have run for years, even if no probe finds it now. */
static bool
is_adopting(const struct mu_state *state)
{
    return MU_ANY(set, state->config->properties.blocks, state->config->properties.count,
                  mu_text_equal_or_null(set->id, MU_ADOPT_MARK_ID));
}

static bool
can_be_blocked(const struct mu_config_resource *one)
{
    return one->kind == MU_RESOURCE_PRIMITIVE && one->agent_class != MU_AGENT_FENCE &&
           one->remote_node == MU_CONFIG_NONE;
}

void
mu_unproven_add_new(struct mu_apply *apply, const struct mu_removed *former)
{
    struct mu_state *state = apply->state;
    struct mu_state_unproven *list = &state->unproven;
    const struct mu_config *config = state->config;
    const uint32_t count = list->agents_count;
    bool *is_known = mu_arena_new(apply->scratch, bool, config->resources_count + 1);
    bool *is_used = mu_arena_new(apply->scratch, bool, count + 1);

    if (mu_state_level(state) < MU_FEATURE_UNPROVEN || is_adopting(state)) {
        return;
    }
    known_mark(state, *former, is_known, is_used);
    known_mark(state, mu_removed_list_unstopped(apply->scratch, state, SIZE_MAX), is_known,
               is_used);
    MU_KEEP_IF(one, list->agents, list->agents_count, is_used[one - list->agents]);
    list->serial += list->agents_count < count;
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];

        if (!is_known[i] && can_be_blocked(one)) {
            MU_ROWS_ROOM(state->arena, list->agents, list->agents_count, list->agents_capacity);
            list->agents[list->agents_count++] =
                (struct mu_state_new_agent){.key = key_make(one->id, agent_of(one)),
                                            .store_ms = state->time_ms + STORE_DELAY_MS};
        }
    }
    MU_SORT(list->agents, list->agents_count, agent_cmp);
}

const struct mu_state_block *
mu_unproven_find_block(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    return MU_FIND(block, state->unproven.blocks, state->unproven.blocks_count,
                   (node_id == 0 || block->node_id == node_id) &&
                       mu_text_equal(block->resource, resource) &&
                       mu_state_find_node(state, block->node_id));
}

/* Without its block, the record of the failed stop would have the node fenced. */
static void
block_end(struct mu_state *state, const struct mu_state_block *block)
{
    struct mu_state_unproven *list = &state->unproven;
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, block->node_id, block->resource);
    const bool is_presumed = last && !mu_text_equal(last->op.name, "stop");
    struct mu_state_node *node = mu_state_get_node(state, block->node_id);

    /* A remote node that is lost before the next probe must not count as empty. */
    if (node && node->is_remote && node->executor_id != 0) {
        node->remote.is_unprobed = true;
    }
    (void)mu_state_forget(state, &(struct mu_state_filter){.node_id = block->node_id,
                                                           .resource = block->resource,
                                                           .failures_only = is_presumed});
    list->blocks[block - list->blocks] = list->blocks[list->blocks_count - 1];
    list->blocks_count--;
    list->serial++;
}

static void
block_clean_up(struct mu_apply *apply, const struct mu_state_block *block)
{
    struct mu_state_node *node = mu_state_get_node(apply->state, block->node_id);

    if (node) {
        mu_apply_resource_cleanup(apply, node, block->resource);
    }
    block_end(apply->state, block);
}

bool
mu_unproven_has_block_on(const struct mu_state *state, uint32_t node_id)
{
    return MU_ANY(block, state->unproven.blocks, state->unproven.blocks_count,
                  block->node_id == node_id);
}

bool
mu_unproven_unblock(struct mu_state *state, uint32_t node_id, const char *resource)
{
    const uint32_t count = state->unproven.blocks_count;
    const uint32_t index =
        *resource ? mu_config_find_resource(state->config, resource) : MU_CONFIG_NONE;

    for (uint32_t i = count; i-- > 0;) {
        const struct mu_state_block *block = &state->unproven.blocks[i];

        if (block->node_id == node_id &&
            (!*resource || mu_text_equal(block->resource, resource) ||
             (index != MU_CONFIG_NONE &&
              mu_apply_belongs_to(state->config, block->resource, index)))) {
            block_end(state, block);
        }
    }
    return state->unproven.blocks_count < count;
}

static bool
is_obsolete(const struct mu_state *state, const struct mu_state_block *block)
{
    const uint32_t index = mu_state_find_primitive(state->config, block->resource);

    return index == MU_CONFIG_NONE || !mu_state_find_node(state, block->node_id) ||
           state->config->resources[index].kind != MU_RESOURCE_PRIMITIVE ||
           key_make(block->resource, agent_of(&state->config->resources[index])) != block->key;
}

static enum mu_on_fail
on_fail_resolve(const struct mu_state *state, uint32_t node_id, struct mu_op op,
                struct mu_arena *arena)
{
    const struct mu_params_context context = {
        .config = state->config,
        .resource = mu_state_find_primitive(state->config, op.resource),
        .node = mu_state_node_status(state, node_id, arena),
        .now_ms = state->wall_ms};
    struct mu_params params;

    mu_params_resolve(arena, &context, op.name, op.interval_ms, &params);
    return params.on_fail;
}

static bool
has_other_params(struct mu_apply *apply, const struct mu_state_block *block)
{
    const struct mu_state_history *stop =
        mu_evidence_find_last_op(apply->state, block->node_id, block->resource);

    return mu_state_is_reachable(apply->state, block->node_id) &&
           mu_former_params_differ(apply, stop);
}

static void
abandonment_trace(struct mu_apply *apply, uint32_t node_id, const char *resource)
{
    const struct mu_trace about = {.resource = resource,
                                   .node = mu_apply_node_name(apply, node_id)};

    mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_RESULT, &about,
                   "ignoring the failed stop of resource \"%s\" on node \"%s\": its agent is "
                   "not known to work, and no longer configured; check the node for leftovers",
                   resource, about.node);
}

void
mu_unproven_retry_changed(struct mu_apply *apply)
{
    MU_KEEP_IF(one, apply->state->unproven.failed_stops, apply->state->unproven.failed_stops_count,
               !is_obsolete(apply->state, one));
    for (uint32_t i = apply->state->unproven.blocks_count; i-- > 0;) {
        const struct mu_state_block *block = &apply->state->unproven.blocks[i];

        if (is_obsolete(apply->state, block)) {
            abandonment_trace(apply, block->node_id, block->resource);
            block_clean_up(apply, block);
        } else if (has_other_params(apply, block)) {
            block_clean_up(apply, block);
        }
    }
}

/* For a stop, the scheduler takes all other values of on-fail as the default. */
static bool
has_own_recovery(struct mu_apply *apply, const struct mu_state_history *stop)
{
    const enum mu_on_fail on_fail =
        on_fail_resolve(apply->state, stop->node_id, stop->op, apply->scratch);

    return on_fail == MU_ON_FAIL_IGNORE || on_fail == MU_ON_FAIL_BLOCK ||
           on_fail == MU_ON_FAIL_RESTART ||
           (on_fail == MU_ON_FAIL_FENCE && !mu_unproven_is_listed(apply->state, stop));
}

/* Returns whether the agent has started what 'stop' stops, and no monitor has contradicted it. */
static bool
follows_good_start(const struct mu_state *state, const struct mu_state_history *stop,
                   bool has_started)
{
    const struct mu_state_history key = {
        .node_id = stop->node_id, .op.resource = stop->op.resource, .slot = MU_SLOT_FAILURE};
    const struct mu_state_history *failure = mu_state_find_history(state, &key);
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, stop->node_id, stop->op.resource);

    if (!last || mu_evidence_is_failure(last)) {
        return false;
    }
    if (mu_text_equal(last->op.name, "start")) {
        return !failure || failure->call_id < last->call_id;
    }
    /* These replace the record of the start, so any failure might have followed it. */
    return has_started && !failure && mu_names_is_among(last->op.name, "promote demote");
}

/* A health check runs only after the agent has reported success. */
static bool
shows_running(const struct mu_state_history *entry)
{
    return entry->status == MU_OP_STATUS_DONE &&
           (mu_status_rc_is_running(entry->rc) || entry->rc == MU_RC_HEALTH_CHECK) &&
           mu_names_is_among(entry->op.name, entry->rc == MU_RC_PROMOTED
                                                 ? "monitor"
                                                 : "start monitor promote migrate_from");
}

/* Returns whether 'row' is an answer of the configured agent to a probe. A row that only stands in
 * for lost history expects "running". */
static bool
is_real_probe(const struct mu_state *state, const struct mu_state_history *row)
{
    return row && mu_text_equal(row->op.name, "monitor") && row->expected_rc != MU_RC_OK &&
           !mu_evidence_is_presumed(state, row) && !mu_evidence_has_former_agent(state, row);
}

static bool
is_failed_stop(const struct mu_state_history *entry)
{
    return mu_text_equal(entry->op.name, "stop") && entry->status != MU_OP_STATUS_CANCELLED &&
           (entry->status != MU_OP_STATUS_DONE || entry->rc != MU_RC_OK);
}

/* Returns whether a node (0: any node) was fenced for the primitive of 'entry'. */
static bool
was_fenced_for(const struct mu_state *state, uint32_t node_id, const struct mu_state_history *entry)
{
    return MU_ANY(fence, state->fences, state->fences_count,
                  fence->state == MU_FENCE_DONE && (node_id == 0 || fence->target_id == node_id) &&
                      key_make(fence->cause_resource, entry->agent) ==
                          key_make(entry->op.resource, entry->agent));
}

static bool
is_stopping_elsewhere(const struct mu_state *state, const struct mu_state_history *stop)
{
    const uint64_t key = key_make(stop->op.resource, stop->agent);

    return MU_ANY(one, state->unproven.failed_stops, state->unproven.failed_stops_count,
                  one->key == key && one->node_id != stop->node_id) ||
           MU_ANY(one, state->pending_ops, state->pending_ops_count,
                  one->task == MU_TASK_STOP && one->node_id != stop->node_id &&
                      key_make(one->op.resource, one->agent) == key);
}

/* Returns whether 'stop' ends a resource that has been reported as running for its whole probation,
 * and is therefore no longer new. Its script might still report "running" whatever happens, so this
 * costs at most one node. */
static bool
follows_long_run(const struct mu_state *state, const struct mu_state_history *stop)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, stop->node_id, stop->op.resource);

    return is_real_probe(state, last) && shows_running(last) &&
           state->wall_ms - last->changed_ms >= PROBATION_MS && !was_fenced_for(state, 0, stop) &&
           !is_stopping_elsewhere(state, stop);
}

/* A block would end the service on the nodes where the agent works. A resource that is found twice
 * might just have been stopped there. */
static bool
works_on_other_node(const struct mu_state *state, uint32_t node_id, const char *id)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *last =
            mu_evidence_find_last_op(state, state->nodes[i].id, id);

        if (last && state->nodes[i].id != node_id &&
            (mu_text_equal(last->op.name, "monitor") ? last->rc == MU_RC_PROMOTED
                                                     : !mu_evidence_is_failure(last))) {
            return true;
        }
    }
    return false;
}

/* Returns whether 'stop' follows a probe that found the resource running in spite of a fencing. */
static bool
has_survived_fencing(const struct mu_state *state, const struct mu_state_history *stop)
{
    const char *id = stop->op.resource;
    const struct mu_state_history *last = mu_evidence_find_last_op(state, stop->node_id, id);
    const uint32_t index = mu_state_find_primitive(state->config, id);

    /* If the probe has answered "promoted", a demote has replaced its record. */
    return last &&
           (mu_text_equal(last->op.name, "monitor") ? shows_running(last)
                                                    : mu_text_equal(last->op.name, "demote")) &&
           !mu_evidence_needs_probe(state, last) && !mu_evidence_has_former_agent(state, stop) &&
           index != MU_CONFIG_NONE && can_be_blocked(&state->config->resources[index]) &&
           was_fenced_for(state, stop->node_id, stop) &&
           !works_on_other_node(state, stop->node_id, id);
}

/* The disks get such a row only with a block. */
static void
key_add(struct mu_state *state, uint64_t key)
{
    struct mu_state_unproven *list = &state->unproven;

    if (!key_find(list, key)) {
        MU_ROWS_ROOM(state->arena, list->agents, list->agents_count, list->agents_capacity);
        list->agents[list->agents_count++] =
            (struct mu_state_new_agent){.key = key, .store_ms = INT64_MAX};
        MU_SORT(list->agents, list->agents_count, agent_cmp);
    }
}

void
mu_unproven_add_removed(struct mu_state *state, const struct mu_state_removed *removed)
{
    const uint64_t key = key_make(removed->resource, mu_removed_get_agent(removed));

    key_add(state, key);
    key_find(&state->unproven, key)->store_ms = 0;
    state->unproven.serial++;
}

static void
key_remove(struct mu_state_unproven *list, uint64_t key)
{
    MU_KEEP_IF(one, list->agents, list->agents_count, one->key != key);
}

/* Lists an agent again if a fencing has not helped, because the next one would not either. The
 * history ends with the fencing, so a row remembers the failed stop, until the resource is seen
 * stopped or is started on that node. */
static void
proof_reconsider(struct mu_apply *apply, const struct mu_state_history *entry)
{
    struct mu_state *state = apply->state;
    struct mu_state_unproven *list = &state->unproven;
    struct mu_state_block stop = {.node_id = entry->node_id, .resource = entry->op.resource};
    struct mu_state_block *former;

    if ((list->failed_stops_count == 0 && !is_failed_stop(entry)) ||
        mu_state_level(state) < MU_FEATURE_UNPROVEN) {
        return;
    }
    stop.key = key_make(entry->op.resource, entry->agent);
    former = MU_FIND(one, list->failed_stops, list->failed_stops_count,
                     one->key == stop.key && one->node_id == stop.node_id);
    if (!is_failed_stop(entry)) {
        if (former && (entry->rc == MU_RC_NOT_RUNNING ||
                       mu_names_is_among(entry->op.name, "start stop migrate_from"))) {
            *former = list->failed_stops[--list->failed_stops_count];
        }
    } else if (!former) {
        MU_ROWS_ROOM(state->arena, list->failed_stops, list->failed_stops_count,
                     list->failed_stops_capacity);
        list->failed_stops[list->failed_stops_count++] = stop;
    } else if (has_survived_fencing(state, entry) && !has_own_recovery(apply, entry)) {
        key_add(state, stop.key);
    }
}

static bool
was_promoted_on(const struct mu_state_new_agent *agent, uint32_t node_id)
{
    return MU_ANY(id, agent->promoted_ids, agent->promoted_count, *id == node_id);
}

/* A probe replaces the node's history, so what it finds was not started by this agent. */
static void
promotion_track(struct mu_state *state, struct mu_state_new_agent *agent,
                const struct mu_state_history *entry)
{
    if (mu_text_equal(entry->op.name, "promote") && follows_good_start(state, entry, false) &&
        !was_promoted_on(agent, entry->node_id)) {
        MU_ROWS_ROOM(state->arena, agent->promoted_ids, agent->promoted_count,
                     agent->promoted_capacity);
        agent->promoted_ids[agent->promoted_count++] = entry->node_id;
    }
    if (entry->op.interval_ms > 0 || !mu_text_equal(entry->op.name, "monitor")) {
        return;
    }
    MU_KEEP_IF(id, agent->promoted_ids, agent->promoted_count, *id != entry->node_id);
}

void
mu_unproven_on_result(struct mu_apply *apply, struct mu_state_history *entry)
{
    struct mu_state *state = apply->state;
    struct mu_state_unproven *list = &state->unproven;
    const char *resource = entry->op.resource;
    const struct mu_state_block *block = mu_unproven_find_block(state, entry->node_id, resource);
    struct mu_state_new_agent *agent;
    struct mu_state_block added = {.node_id = entry->node_id, .resource = resource};

    /* A node that has rejoined is probed, and that result replaces what was known. */
    if (block && entry->op.interval_ms == 0 && mu_names_is_among(entry->op.name, "monitor stop")) {
        block_end(state, block);
        mu_apply_touch(apply);
    }
    proof_reconsider(apply, entry);
    agent = agent_find(state, resource, entry->agent);
    if (agent) {
        promotion_track(state, agent, entry);
    }
    if (!agent || !is_failed_stop(entry) ||
        follows_good_start(state, entry, was_promoted_on(agent, entry->node_id)) ||
        follows_long_run(state, entry)) {
        return;
    }
    added.key = agent->key;
    if (is_obsolete(state, &added)) {
        abandonment_trace(apply, entry->node_id, resource);
        entry->status = MU_OP_STATUS_DONE;
        entry->rc = MU_RC_OK;
    } else if (!has_own_recovery(apply, entry)) {
        MU_ROWS_ROOM(state->arena, list->blocks, list->blocks_count, list->blocks_capacity);
        list->blocks[list->blocks_count++] = added;
        list->serial++;
        agent->store_ms = 0;
    }
}

/* Such an agent is known to tell a stopped resource from a running one. */
static bool
is_packaged(const struct mu_state_history *entry)
{
    return entry->agent_class == MU_AGENT_SYSTEMD ||
           (entry->agent_class == MU_AGENT_OCF &&
            mu_names_is_among(entry->agent.provider, "heartbeat linbit muster pacemaker"));
}

static bool
monitors_promoted(const struct mu_state *state, const struct mu_config_op *op)
{
    const char *role = mu_config_lookup(&op->meta, "role",
                                        &(struct mu_rule_input){.now_ms = state->wall_ms}, NULL);

    return op->interval_ms > 0 && !op->is_off && role && mu_names_is_among(role, "Promoted Master");
}

static bool
has_promoted_monitor(const struct mu_state *state, const struct mu_config_resource *primitive)
{
    return MU_ANY(op, primitive->ops, primitive->ops_count, monitors_promoted(state, op));
}

/* A script that starts its program in the background succeeds even with a wrong path. Without a
 * monitor the start must count: the resource might run for years, and a block would let the
 * resources below it move away. */
static bool
awaits_monitor(const struct mu_state *state, const struct mu_state_history *entry)
{
    const uint32_t index = mu_state_find_primitive(state->config, entry->op.resource);
    const struct mu_config_resource *primitive =
        index == MU_CONFIG_NONE ? NULL : &state->config->resources[index];

    if (mu_text_equal(entry->op.name, "promote")) {
        return !is_packaged(entry) && (!primitive || has_promoted_monitor(state, primitive));
    }
    return primitive && mu_text_equal(entry->op.name, "start") &&
           MU_ANY(op, primitive->ops, primitive->ops_count, op->interval_ms > 0 && !op->is_off);
}

/* A script that ignores the action "status" reports its resource as running on every node. So
 * probes prove an agent only if it has also found the resource in another role somewhere. */
static bool
have_probes_differed(const struct mu_state *state, const char *resource)
{
    bool is_running = false;
    bool is_stopped = false;
    bool is_promoted = false;
    bool is_unpromoted = false;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *last =
            mu_evidence_find_last_op(state, state->nodes[i].id, resource);

        if (is_real_probe(state, last) && last->status == MU_OP_STATUS_DONE) {
            is_running |= shows_running(last);
            is_stopped |= last->rc == MU_RC_NOT_RUNNING;
            is_promoted |= last->rc == MU_RC_PROMOTED;
            is_unpromoted |= last->rc == MU_RC_OK;
        }
    }
    return (is_running && is_stopped) || (is_promoted && is_unpromoted);
}

/* With resource-discovery, a node might never be probed. */
static bool
may_be_found_on(const struct mu_state *state, const struct mu_state_node *node, const char *id)
{
    const enum mu_hold hold = mu_safety_hold(state, node, id);

    if (hold == MU_HOLD_YES || mu_unproven_find_block(state, node->id, id)) {
        return true;
    }
    return hold == MU_HOLD_UNKNOWN &&
           (mu_runner_may_plan(state, id, MU_TASK_MONITOR) ||
            MU_ANY(one, state->pending_ops, state->pending_ops_count,
                   one->op.interval_ms == 0 && mu_text_equal(one->op.resource, id)));
}

/* The monitor of a resource that a probe has found can run before the other probes have ended. */
static bool
may_be_found_twice(const struct mu_state *state, const struct mu_state_history *entry)
{
    const char *id = entry->op.resource;
    const struct mu_state_history *last = mu_evidence_find_last_op(state, entry->node_id, id);
    const uint32_t index = mu_state_find_primitive(state->config, id);

    return last && mu_text_equal(last->op.name, "monitor") && index != MU_CONFIG_NONE &&
           !mu_intent_is_multi_instance(state->config, index) &&
           MU_ANY(node, state->nodes, state->nodes_count,
                  node->id != entry->node_id && mu_state_is_reachable(state, node->id) &&
                      may_be_found_on(state, node, id));
}

static bool
has_good_monitor(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);

    return MU_ANY(row, history->rows, history->count,
                  row->slot == MU_SLOT_RECURRING && mu_text_equal(row->op.resource, resource) &&
                      shows_running(row) && !mu_evidence_has_former_agent(state, row));
}

/* A monitor reports only changes, so the last probe must count one that has overtaken it. */
static bool
has_earlier_monitor(const struct mu_state *state, const char *resource)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const uint32_t id = state->nodes[i].id;
        const struct mu_state_history *last = mu_evidence_find_last_op(state, id, resource);

        if (last && shows_running(last) && !mu_evidence_has_former_agent(state, last) &&
            has_good_monitor(state, id, resource)) {
            return !may_be_found_twice(state, last);
        }
    }
    return false;
}

/* Returns whether a script with a constant answer would have given this monitor's result too,
 * without any start. Neither a clone nor a single node has another probe to expose such a script.
 */
static bool
repeats_probe(const struct mu_state *state, const struct mu_state_history *entry)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, entry->node_id, entry->op.resource);

    return entry->op.interval_ms > 0 && last && last->rc != MU_RC_NOT_RUNNING &&
           !mu_names_is_among(last->op.name, "start migrate_from") &&
           (entry->rc != MU_RC_PROMOTED || last->rc == MU_RC_PROMOTED ||
            mu_text_equal(last->op.name, "demote"));
}

/* Other exit codes mean that the agent or its configuration is broken. */
static bool
shows_service_failure(const struct mu_state_history *entry)
{
    return entry->status == MU_OP_STATUS_TIMEOUT ||
           (entry->status == MU_OP_STATUS_DONE && entry->rc == OCF_ERR_GENERIC);
}

/* Returns whether this monitor has seen the end of what a probe had found running. Time alone
 * proves nothing, because a broken script can report "running" for ever. */
static bool
contradicts_probe(const struct mu_state *state, const struct mu_state_history *entry)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, entry->node_id, entry->op.resource);

    return is_real_probe(state, last) && shows_running(last) &&
           ((entry->status == MU_OP_STATUS_DONE && entry->rc == MU_RC_NOT_RUNNING) ||
            (shows_service_failure(entry) && state->wall_ms - last->changed_ms >= PROBATION_MS));
}

/* Such a probe adds no evidence. Reading every node for it would cost nodes squared per resource.
 */
static bool
repeats_negative_probe(const struct mu_state *state, const struct mu_state_history *entry)
{
    const struct mu_state_inactive *set = mu_state_find_inactive(state, entry->op.resource);

    return set && mu_node_set_count(&set->nodes) > 1 &&
           mu_evidence_find_last_op(state, entry->node_id, entry->op.resource) == &set->row;
}

static bool
is_proof(const struct mu_state *state, const struct mu_state_history *entry)
{
    const char *id = entry->op.resource;
    /* What has proven the agent before a useless fencing must not prove it again. */
    const bool needs_start = was_fenced_for(state, 0, entry);

    if (entry->op.interval_ms == 0 && mu_text_equal(entry->op.name, "monitor")) {
        return !needs_start && !repeats_negative_probe(state, entry) &&
               (have_probes_differed(state, id) ||
                (is_packaged(entry) && entry->rc != MU_RC_NOT_RUNNING &&
                 has_earlier_monitor(state, id)));
    }
    if ((needs_start || !is_packaged(entry)) && repeats_probe(state, entry)) {
        return !needs_start && contradicts_probe(state, entry);
    }
    return shows_running(entry) && !awaits_monitor(state, entry) &&
           !may_be_found_twice(state, entry);
}

bool
mu_unproven_is_fencing_waived(const struct mu_state *state, const struct mu_state_history *failure,
                              struct mu_arena *arena)
{
    const char *id = failure->op.resource;
    const uint32_t index = mu_state_find_primitive(state->config, id);
    const struct mu_config_resource *primitive;
    enum mu_on_fail on_fail;

    if (index == MU_CONFIG_NONE || failure->rc == MU_RC_HEALTH_CHECK ||
        !mu_unproven_is_listed(state, failure) ||
        (is_failed_stop(failure) && !mu_unproven_find_block(state, failure->node_id, id))) {
        return false;
    }
    on_fail = on_fail_resolve(state, failure->node_id, failure->op, arena);
    if (on_fail != MU_ON_FAIL_DEFAULT || !mu_text_equal(failure->op.name, "demote")) {
        return on_fail == MU_ON_FAIL_FENCE;
    }
    /* A demotion inherits the setting from the monitor of the promoted role. */
    primitive = &state->config->resources[index];
    return MU_ANY(op, primitive->ops, primitive->ops_count,
                  monitors_promoted(state, op) &&
                      on_fail_resolve(state, failure->node_id,
                                      (struct mu_op){id, op->name, op->interval_ms},
                                      arena) == MU_ON_FAIL_FENCE);
}

static bool
is_recovered(const struct mu_state *state, const struct mu_state_history *failure)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, failure->node_id, failure->op.resource);

    return last && last->call_id > failure->call_id && !mu_evidence_is_failure(last);
}

/* Once 'agent' (null: any) is no longer listed, the record of an old failure would have its node
 * fenced. The fail count stays. Returns whether any fencing was waived. */
static bool
waived_failures_delete(struct mu_state *state, uint32_t node_id,
                       const struct mu_state_new_agent *agent, struct mu_arena *scratch)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    MU_VEC(const char *) ids = {0};
    bool is_waived = false;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_FAILURE &&
            (!agent || key_make(row->op.resource, row->agent) == agent->key) &&
            mu_unproven_is_fencing_waived(state, row, scratch)) {
            is_waived = true;
            if (is_recovered(state, row)) {
                *mu_vec_add(scratch, &ids) = row->op.resource;
            }
        }
    }
    for (size_t i = 0; i < ids.count; i++) {
        (void)mu_state_forget(state, &(struct mu_state_filter){.node_id = node_id,
                                                               .resource = ids.items[i],
                                                               .failures_only = true});
    }
    return is_waived;
}

/* Returns the listed agent that 'entry' proves, or null. A guest that connects proves the agent of
 * its container, whose stop is from then on the fencing of that guest. */
static const struct mu_state_new_agent *
proven_agent_find(const struct mu_state *state, const struct mu_state_history *entry)
{
    const struct mu_state_new_agent *agent = agent_find(state, entry->op.resource, entry->agent);
    const struct mu_state_node *guest;
    const char *container;
    uint32_t index;

    if (agent) {
        return is_proof(state, entry) ? agent : NULL;
    }
    guest = state->unproven.agents_count > 0 && state->remotes_count > 0
                ? mu_remotes_find_by_connection(state, entry->op.resource)
                : NULL;
    container = guest && guest->executor_id != 0 && mu_text_equal(entry->op.name, "start")
                    ? mu_remotes_find_container(state, guest)
                    : NULL;
    index = container ? mu_state_find_primitive(state->config, container) : MU_CONFIG_NONE;
    return index == MU_CONFIG_NONE
               ? NULL
               : agent_find(state, container, agent_of(&state->config->resources[index]));
}

/* A proof ends the blocks, and only a probe can take their place. */
static bool
has_unreachable_block(const struct mu_state *state, uint64_t key)
{
    return MU_ANY(block, state->unproven.blocks, state->unproven.blocks_count,
                  block->key == key && !mu_state_is_reachable(state, block->node_id));
}

void
mu_unproven_check_proof(struct mu_apply *apply, const struct mu_state_history *entry)
{
    struct mu_state_unproven *list = &apply->state->unproven;
    const struct mu_state_new_agent *agent = proven_agent_find(apply->state, entry);
    uint64_t key;

    if (!agent || has_unreachable_block(apply->state, agent->key)) {
        return;
    }
    key = agent->key;
    for (uint32_t i = 0; i < apply->state->nodes_count; i++) {
        if (waived_failures_delete(apply->state, apply->state->nodes[i].id, agent,
                                   apply->scratch)) {
            mu_apply_touch(apply);
        }
    }
    list->serial += agent->store_ms == 0;
    key_remove(list, key);
    /* The agent might have been repaired, so only a new failure has a node fenced. */
    for (uint32_t i = list->blocks_count; i-- > 0;) {
        if (list->blocks[i].key == key) {
            block_clean_up(apply, &list->blocks[i]);
        }
    }
}

static bool
has_block(const struct mu_state_unproven *list, uint64_t key)
{
    return MU_ANY(block, list->blocks, list->blocks_count, block->key == key);
}

void
mu_unproven_on_tick(struct mu_state *state)
{
    for (uint32_t i = 0; i < state->unproven.agents_count; i++) {
        struct mu_state_new_agent *agent = &state->unproven.agents[i];

        if (agent->store_ms != 0 && agent->store_ms <= state->time_ms) {
            agent->store_ms = 0;
            state->unproven.serial++;
        }
    }
}

/* A node can have left the nodelist, and a disk's blocks can be older than its configuration. */
void
mu_unproven_on_view(struct mu_state *state)
{
    const bool is_supported = mu_state_level(state) >= MU_FEATURE_UNPROVEN;

    for (uint32_t i = state->unproven.blocks_count; i-- > 0;) {
        if (!is_supported || is_obsolete(state, &state->unproven.blocks[i])) {
            block_end(state, &state->unproven.blocks[i]);
        }
    }
    if (!is_supported) {
        struct mu_arena scratch;

        mu_arena_init(&scratch, state->arena->size_max);
        for (uint32_t i = 0; state->unproven.agents_count > 0 && i < state->nodes_count; i++) {
            (void)waived_failures_delete(state, state->nodes[i].id, NULL, &scratch);
        }
        mu_arena_done(&scratch);
        state->unproven = (struct mu_state_unproven){0};
    }
}

/* A quarter of the space is reserved for blocked resources, which would have every node fenced. */
struct mu_state_unproven
mu_unproven_list_stored(const struct mu_state *state, struct mu_arena *arena, size_t size_max)
{
    const struct mu_state_unproven *all = &state->unproven;
    const size_t row_size = 2 * sizeof(uint64_t);
    struct mu_state_unproven list = {
        .serial = all->serial,
        .agents = mu_arena_new(arena, struct mu_state_new_agent, all->agents_count + 1),
        .blocks = all->blocks};
    size_t size = 0;

    for (uint32_t i = 0; i < all->agents_count; i++) {
        const struct mu_state_new_agent *agent = &all->agents[i];

        if (agent->store_ms == 0 && size + row_size <= size_max &&
            (size < size_max / 4 * 3 || has_block(all, agent->key))) {
            list.agents[list.agents_count++] = *agent;
            size += row_size;
        }
    }
    for (; list.blocks_count < all->blocks_count; list.blocks_count++) {
        size += 2 * row_size + strlen(all->blocks[list.blocks_count].resource);
        if (size > size_max) {
            break;
        }
    }
    return list;
}

static void
agent_visit(struct mu_archive *archive, struct mu_state_new_agent *agent)
{
    mu_archive_u64(archive, &agent->key);
    mu_archive_i64(archive, &agent->store_ms);
}

static void
block_visit(struct mu_archive *archive, struct mu_state_block *block)
{
    mu_archive_u64(archive, &block->key);
    mu_archive_u32(archive, &block->node_id);
    mu_archive_text(archive, &block->resource);
}

void
mu_unproven_visit(struct mu_archive *archive, struct mu_state_unproven *list)
{
    mu_archive_u64(archive, &list->serial);
    MU_ARCHIVE_ROWS(archive, list->agents, list->agents_count, list->agents_capacity, agent_visit);
    MU_ARCHIVE_ROWS(archive, list->blocks, list->blocks_count, list->blocks_capacity, block_visit);
    MU_ARCHIVE_ROWS(archive, list->failed_stops, list->failed_stops_count,
                    list->failed_stops_capacity, block_visit);
}
