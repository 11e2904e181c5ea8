/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/action.h"

#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "sched/bundle.h"
#include "sched/node_state.h"

static bool
is_probe_key(uint64_t key)
{
    return key == mu_key(MU_VERB_MONITOR);
}

static struct mu_sched_action *
key_newest(const struct mu_sched_keys *keys, uint64_t key)
{
    uint32_t number = mu_map_find(&keys->newest, key);

    return number ? keys->items.items[number - 1] : NULL;
}

struct mu_sched_action *
mu_action_find(const struct mu_sched_resource *resource, uint64_t key,
               uint32_t node)
{
    struct mu_sched_action *action =
        is_probe_key(key) ? resource->probes : resource->actions;

    if (!is_probe_key(key) && resource->keys) {
        for (action = key_newest(resource->keys, key);
             action && node != MU_STATE_NONE && action->node != node;
             action = action->next_same) {
        }
        return action;
    }
    while (action && (action->key != key ||
                      (node != MU_STATE_NONE && action->node != node))) {
        action = action->next;
    }
    return action;
}

struct mu_sched_action *
mu_action_find_next(const struct mu_sched_action *action)
{
    struct mu_sched_action *next = action->next;

    if (action->resource->keys && !is_probe_key(action->key)) {
        return action->next_same;
    }
    while (next && next->key != action->key) {
        next = next->next;
    }
    return next;
}

static void
key_add(struct mu_sched *sched, struct mu_sched_keys *keys,
        struct mu_sched_action *action)
{
    action->next_same = key_newest(keys, action->key);
    *mu_vec_add(sched->arena, &keys->items) = action;
    *mu_map_at(&keys->newest, action->key) = (uint32_t)keys->items.count;
}

/* Longer lists of actions are not searched one by one. */
enum { ACTIONS_SEARCHED_MAX = 64 };

/* A resource may have thousands of recurring operations. */
static void
key_index(struct mu_sched *sched, struct mu_sched_action *action)
{
    struct mu_sched_resource *resource = action->resource;

    if (resource->keys) {
        key_add(sched, resource->keys, action);
    } else if (resource->actions_count > ACTIONS_SEARCHED_MAX) {
        MU_VEC(struct mu_sched_action *) all = {0};

        resource->keys = mu_arena_new(sched->arena, struct mu_sched_keys, 1);
        mu_map_init(&resource->keys->newest, sched->arena);
        for (; action; action = action->next) {
            *mu_vec_add(sched->arena, &all) = action;
        }
        while (all.count > 0) {
            key_add(sched, resource->keys, all.items[--all.count]);
        }
    }
}

struct mu_sched_action *
mu_action_new(struct mu_sched *sched, struct mu_sched_resource *resource,
              uint64_t key, uint32_t node)
{
    struct mu_sched_action *action =
        mu_arena_new(sched->arena, struct mu_sched_action, 1);

    action->index = (uint32_t)sched->actions.count;
    *mu_vec_add(sched->arena, &sched->actions) = action;
    action->key = key;
    action->verb = mu_key_verb(key);
    action->resource = resource;
    action->node = node;
    action->flags = MU_FLAG_RUNNABLE;
    action->kind = resource ? MU_ACTION_RESOURCE : MU_ACTION_NODE;
    action->migrate_source = MU_STATE_NONE;
    action->migrate_target = MU_STATE_NONE;
    action->expected_rc = 0;
    action->plan_id = MU_PLAN_NONE;
    if (resource && is_probe_key(key)) {
        action->next = resource->probes;
        resource->probes = action;
    } else if (resource) {
        action->next = resource->actions;
        resource->actions = action;
        resource->actions_count++;
        key_index(sched, action);
    }
    mu_state_note_change(resource);
    return action;
}

enum mu_requires
mu_action_requires(const struct mu_sched_action *action)
{
    if (!action->resource ||
        (action->verb != MU_VERB_START && action->verb != MU_VERB_PROMOTE)) {
        return MU_REQUIRES_NOTHING;
    }
    return action->resource->traits->requires;
}

static enum mu_quorum_policy
policy_effective(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    enum mu_quorum_policy policy = sched->quorum_policy;

    if (sched->is_quorate) {
        return MU_QUORUM_IGNORE;
    }
    if (policy != MU_QUORUM_DEMOTE) {
        return policy;
    }
    if (resource->role != MU_ROLE_PROMOTED &&
        resource->role != MU_ROLE_UNPROMOTED) {
        return MU_QUORUM_STOP;
    }
    if (resource->next_role > MU_ROLE_UNPROMOTED) {
        resource->next_role = MU_ROLE_UNPROMOTED;
    }
    return MU_QUORUM_IGNORE;
}

/* Tells whether it is active in this partition. An offline guest whose container has not been
 * found here may be in the other one. */
static bool
is_active(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        const struct mu_sched_node *node = &sched->nodes[resource->running_on.items[i]];

        if (!node->is_guest || node->was_online ||
            node->connection->container->running_on.count > 0) {
            return true;
        }
    }
    return false;
}

static void
runnable_update(struct mu_sched *sched, struct mu_sched_action *action)
{
    const uint32_t runnable = MU_FLAG_RUNNABLE;
    struct mu_sched_resource *resource = action->resource;
    struct mu_sched_node *node;

    if (mu_action_has(action, MU_FLAG_PSEUDO)) {
        return;
    }
    if (action->node == MU_STATE_NONE) {
        mu_action_clear(action, runnable);
        return;
    }
    node = &sched->nodes[action->node];
    if (!node->is_online && (!node->is_guest || node->needs_reset)) {
        mu_action_clear(action, runnable);
        if (resource->is_managed && action->verb == MU_VERB_STOP &&
            !node->is_unclean) {
            mu_node_state_set_unclean(sched, action->node,
                                      mu_text_make(sched->arena,
                                                   "%s cannot be stopped there",
                                                   resource->id));
        }
        return;
    }
    if (node->is_pending) {
        mu_action_clear(action, runnable);
        return;
    }
    if (mu_action_requires(action) == MU_REQUIRES_NOTHING) {
        if (node->is_guest && !mu_node_state_may_fence(sched, action->node)) {
            mu_action_clear(action, runnable); /* Its host is lost. */
        } else {
            mu_action_set(action, runnable);
        }
        return;
    }
    switch (policy_effective(sched, resource)) {
    case MU_QUORUM_STOP:
        mu_action_clear(action, runnable);
        break;
    case MU_QUORUM_FREEZE:
        if (!is_active(sched, resource) || resource->next_role > resource->role) {
            mu_action_clear(action, runnable);
        }
        break;
    case MU_QUORUM_IGNORE:
    case MU_QUORUM_DEMOTE:
    case MU_QUORUM_FENCE:
        mu_action_set(action, runnable);
        break;
    }
}

struct mu_sched_action *
mu_action_get(struct mu_sched *sched, struct mu_sched_resource *resource,
              uint64_t key, uint32_t node, bool is_required)
{
    struct mu_sched_action *action;

    mu_assert(resource);
    action = mu_action_find(resource, key, node);
    if (!action && node != MU_STATE_NONE) {
        /* Made when it was not known yet where it would happen. */
        action = mu_action_find(resource, key, MU_STATE_NONE);
        while (action && (action->node != MU_STATE_NONE ||
                          mu_action_has(action, MU_FLAG_PSEUDO))) {
            action = mu_action_find_next(action);
        }
        if (action) {
            action->node = node;
            mu_state_note_change(resource);
        }
    } else if (action && action->node != node) {
        action = NULL;
    }
    if (!action) {
        action = mu_action_new(sched, resource, key, node);
        mu_action_set(action, MU_FLAG_OPTIONAL);
    }
    if (!resource->is_managed && node != MU_STATE_NONE &&
        !mu_action_has(action, MU_FLAG_PSEUDO) &&
        mu_key_interval_ms(key) == 0) {
        mu_action_set(action, MU_FLAG_OPTIONAL);
    } else if (is_required) {
        mu_action_clear(action, MU_FLAG_OPTIONAL);
    }
    runnable_update(sched, action);
    return action;
}

struct mu_sched_action *
mu_action_new_probe(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    struct mu_sched_action *probe = mu_action_new(sched, resource, mu_key(MU_VERB_MONITOR), node);

    runnable_update(sched, probe);
    return probe;
}

struct mu_sched_action *
mu_action_get_pseudo(struct mu_sched *sched, struct mu_sched_resource *resource,
                     uint64_t key, bool is_required)
{
    struct mu_sched_action *action =
        mu_action_find(resource, key, MU_STATE_NONE);

    if (!action) {
        action = mu_action_new(sched, resource, key, MU_STATE_NONE);
        mu_action_set(action, MU_FLAG_OPTIONAL);
    }
    if (is_required) {
        mu_action_clear(action, MU_FLAG_OPTIONAL);
    }
    mu_action_set(action, MU_FLAG_PSEUDO | MU_FLAG_RUNNABLE);
    action->kind = MU_ACTION_PSEUDO;
    return action;
}

struct mu_sched_action *
mu_action_get_point(struct mu_sched *sched, const char *name)
{
    struct mu_sched_action *action =
        mu_action_new(sched, NULL, mu_key(MU_VERB_POINT), MU_STATE_NONE);

    action->name = name;
    action->kind = MU_ACTION_PSEUDO;
    action->flags |= MU_FLAG_PSEUDO | MU_FLAG_RUNNABLE | MU_FLAG_OPTIONAL;
    return action;
}

void
mu_action_require(struct mu_sched_action *action)
{
    mu_action_clear(action, MU_FLAG_OPTIONAL);
}

struct mu_sched_action *
mu_action_of(struct mu_sched *sched, struct mu_sched_resource *resource,
             enum mu_verb verb, uint32_t node, bool is_required)
{
    return mu_action_get(sched, resource, mu_key(verb), node, is_required);
}

/* What is known of each verb. */
static const struct {
    const char *name;
    enum mu_task task;
    enum mu_verb done;   /* It tells that the verb is complete ... */
    enum mu_verb member; /* ... and this one, what is complete then. */
} verbs[MU_VERB_POINT + 1] = {
    [MU_VERB_NONE] = {"nothing", MU_TASK_PSEUDO, 0, 0},
    [MU_VERB_START] = {"start", MU_TASK_START, MU_VERB_RUNNING, 0},
    [MU_VERB_RUNNING] = {"running", MU_TASK_PSEUDO, 0, MU_VERB_START},
    [MU_VERB_STOP] = {"stop", MU_TASK_STOP, MU_VERB_STOPPED, 0},
    [MU_VERB_STOPPED] = {"stopped", MU_TASK_PSEUDO, 0, MU_VERB_STOP},
    [MU_VERB_PROMOTE] = {"promote", MU_TASK_PROMOTE, MU_VERB_PROMOTED, 0},
    [MU_VERB_PROMOTED] = {"promoted", MU_TASK_PSEUDO, 0, MU_VERB_PROMOTE},
    [MU_VERB_DEMOTE] = {"demote", MU_TASK_DEMOTE, MU_VERB_DEMOTED, 0},
    [MU_VERB_DEMOTED] = {"demoted", MU_TASK_PSEUDO, 0, MU_VERB_DEMOTE},
    [MU_VERB_MONITOR] = {"monitor", MU_TASK_MONITOR, 0, 0},
    [MU_VERB_NOTIFY] = {"notify", MU_TASK_NOTIFY, 0, 0},
    [MU_VERB_MIGRATE_TO] = {"migrate_to", MU_TASK_MIGRATE_TO, 0, 0},
    [MU_VERB_MIGRATE_FROM] = {"migrate_from", MU_TASK_MIGRATE_FROM, 0, 0},
    [MU_VERB_RELOAD] = {"reload-agent", MU_TASK_RELOAD_AGENT, 0, 0},
    [MU_VERB_CANCEL] = {"cancel", MU_TASK_CANCEL, 0, 0},
    [MU_VERB_DELETE] = {"delete", MU_TASK_DELETE, 0, 0},
    [MU_VERB_CLEAR_FAILCOUNT] = {"clear_failcount", MU_TASK_CLEAR_FAILCOUNT, 0,
                                 0},
    [MU_VERB_LRM_DELETE] = {"lrm_delete", MU_TASK_LRM_DELETE, 0, 0},
    [MU_VERB_FENCE] = {"fence", MU_TASK_FENCE_REBOOT, 0, 0},
    [MU_VERB_UNFENCE] = {"unfence", MU_TASK_FENCE_ON, 0, 0},
    [MU_VERB_SHUTDOWN] = {"shutdown", MU_TASK_SHUTDOWN, 0, 0},
    [MU_VERB_POINT] = {"reach", MU_TASK_PSEUDO, 0, 0},
};

enum mu_task
mu_action_task(const struct mu_sched_action *action)
{
    if (action->verb == MU_VERB_FENCE && action->is_fence_off) {
        return MU_TASK_FENCE_OFF;
    }
    return verbs[action->verb].task;
}

const char *
mu_action_verb_name(enum mu_verb verb)
{
    return verbs[verb].name;
}

enum mu_verb
mu_action_verb_of(const char *task)
{
    for (enum mu_verb verb = MU_VERB_START; task && verb < MU_VERB_POINT;
         verb++) {
        if (verbs[verb].task != MU_TASK_PSEUDO && verb != MU_VERB_NOTIFY &&
            strcmp(task, mu_plan_task_name(verbs[verb].task)) == 0) {
            return verb;
        }
    }
    return task && strcmp(task, "off") == 0 ? MU_VERB_FENCE : MU_VERB_NONE;
}

enum mu_verb
mu_action_member_verb(enum mu_verb verb)
{
    return verbs[verb].member != MU_VERB_NONE ? verbs[verb].member : verb;
}

enum mu_verb
mu_action_done_verb(enum mu_verb verb)
{
    return verbs[verb].done != MU_VERB_NONE ? verbs[verb].done : verb;
}

const char *
mu_action_pseudo_name(struct mu_sched *sched,
                      const struct mu_sched_action *action)
{
    static const char *const whens[] = {
        [MU_NOTIFY_NONE] = "",
        [MU_NOTIFY_PRE] = "pre",
        [MU_NOTIFY_CONFIRMED_PRE] = "confirmed-pre",
        [MU_NOTIFY_POST] = "post",
        [MU_NOTIFY_CONFIRMED_POST] = "confirmed-post",
    };

    if (action->verb == MU_VERB_NOTIFY) {
        return mu_text_make(sched->arena, "%s_%s_notify_%s_0",
                            action->resource->id,
                            whens[(action->key >> 48) & 0xff],
                            mu_action_verb_name(mu_key_about(action->key)));
    }
    return mu_text_make(sched->arena, "%s_%s_0", action->resource->id,
                        mu_action_verb_name(action->verb));
}

enum { TIMEOUT_MS = 20000, META_COUNT_MAX = 13 };

int64_t
mu_action_timeout_removed(struct mu_sched *sched,
                          const struct mu_sched_resource *resource,
                          const char *op_name, int64_t interval_ms, bool is_advised)
{
    const struct mu_rule_input input = {.now_ms = sched->now_ms,
                                        .agent_class = resource->class_name,
                                        .agent_provider = resource->provider,
                                        .agent_type = resource->type,
                                        .op_name = op_name,
                                        .op_interval_ms = interval_ms};

    mu_assert(resource->config == MU_STATE_NONE);
    return mu_params_timeout_default_ms(sched->config, &input, is_advised, &sched->next_change);
}

const struct mu_params *
mu_action_params(struct mu_sched *sched,
                 const struct mu_sched_resource *resource, uint32_t node,
                 const char *op_name, int64_t interval_ms)
{
    mu_assert(resource->config != MU_STATE_NONE);
    return mu_params_cache_get(
        sched->cache, resource->config,
        node == MU_STATE_NONE ? NULL : sched->nodes[node].status, op_name,
        interval_ms);
}

static void
timing_fill(struct mu_sched *sched, const struct mu_sched_action *action,
            struct mu_action *out)
{
    const struct mu_params *params;

    if (action->verb == MU_VERB_CANCEL || action->verb == MU_VERB_DELETE) {
        out->timeout_ms = TIMEOUT_MS;
        return;
    }
    if (action->resource->config == MU_STATE_NONE) {
        const char *name = mu_action_verb_name(action->verb);
        int64_t interval_ms = out->op.interval_ms;

        out->timeout_ms =
            mu_action_timeout_removed(sched, action->resource, name, interval_ms, true);
        out->extension_ms = out->timeout_ms - mu_action_timeout_removed(sched, action->resource,
                                                                        name, interval_ms, false);
        return;
    }
    params = mu_action_params(sched, action->resource, action->node,
                              out->op.name, out->op.interval_ms);
    params = mu_bundle_params_with_host(sched, action->resource, params);
    out->timeout_ms = params->timeout_ms;
    out->extension_ms = params->extension_ms;
    out->start_delay_ms = params->has_origin ? 0 : params->start_delay_ms;
    out->params = params->params;
    out->params_count = params->params_count;
}

static const char *
number_text(struct mu_sched *sched, int32_t number)
{
    return mu_text_make(sched->arena, "%d", number);
}

/* The host of the guest node that 'action' runs on, at that time; or NONE. */
static uint32_t
physical_host(const struct mu_sched *sched, const struct mu_sched_action *action)
{
    const struct mu_sched_resource *container;
    enum mu_verb verb = mu_action_member_verb(mu_key_about(action->key));

    if (action->node == MU_STATE_NONE || !sched->nodes[action->node].is_guest) {
        return MU_STATE_NONE;
    }
    container = sched->nodes[action->node].connection->container;
    return verb == MU_VERB_STOP || verb == MU_VERB_DEMOTE ? mu_state_current_node(sched, container)
                                                          : container->assigned;
}

/* What the agent is told of its clone and of the move it is part of. */
static void
meta_fill(struct mu_sched *sched, const struct mu_sched_action *action,
          struct mu_action *out)
{
    struct mu_sched_resource *resource = action->resource;
    struct mu_sched_resource *clone = mu_state_clone_of(resource);
    struct mu_pair meta[META_COUNT_MAX];
    struct mu_pair *all;
    uint32_t host = physical_host(sched, action);
    uint32_t count = 0;

    if (host != MU_STATE_NONE) {
        meta[count++] = (struct mu_pair){"physical_host", sched->nodes[host].name};
    }
    if (clone) {
        const struct mu_traits *traits = clone->traits;
        uint32_t number = resource->parent == clone ? resource->number
                                                    : resource->parent->number;

        meta[count++] =
            (struct mu_pair){"clone", number_text(sched, (int32_t)number)};
        meta[count++] = (struct mu_pair){"clone_max",
                                         number_text(sched, traits->clone_max)};
        meta[count++] = (struct mu_pair){
            "clone_node_max", number_text(sched, traits->clone_node_max)};
        meta[count++] = (struct mu_pair){"globally_unique",
                                         traits->is_unique ? "true" : "false"};
        meta[count++] =
            (struct mu_pair){"notify", traits->is_notify ? "true" : "false"};
        if (traits->is_promotable) {
            meta[count++] = (struct mu_pair){
                "promoted_max", number_text(sched, traits->promoted_max)};
            meta[count++] =
                (struct mu_pair){"promoted_node_max",
                                 number_text(sched, traits->promoted_node_max)};
            meta[count++] = (struct mu_pair){
                "master_max", number_text(sched, traits->promoted_max)};
            meta[count++] =
                (struct mu_pair){"master_node_max",
                                 number_text(sched, traits->promoted_node_max)};
        }
    }
    if (mu_bundle_host_name(sched, resource)) {
        meta[count++] = (struct mu_pair){"container_host", mu_bundle_host_name(sched, resource)};
    }
    if (action->migrate_source != MU_STATE_NONE) {
        meta[count++] = (struct mu_pair){
            "migrate_source", sched->nodes[action->migrate_source].name};
        meta[count++] = (struct mu_pair){
            "migrate_target", sched->nodes[action->migrate_target].name};
    }
    out->meta_count = count + action->meta_count;
    all = mu_arena_new(sched->arena, struct mu_pair, out->meta_count);
    for (uint32_t i = 0; i < out->meta_count; i++) {
        all[i] = i < count ? meta[i] : action->meta[i - count];
    }
    out->meta = all;
}

void
mu_action_fill(struct mu_sched *sched, const struct mu_sched_action *action,
               struct mu_action *out)
{
    if (out->kind == MU_ACTION_FENCE) {
        out->timeout_ms = sched->options->fencing_timeout_ms;
        return;
    }
    if (out->kind != MU_ACTION_RESOURCE || !action->resource) {
        return;
    }
    timing_fill(sched, action, out);
    meta_fill(sched, action, out);
    out->is_failure_fatal =
        action->verb == MU_VERB_START && sched->options->start_failure_is_fatal;
    if (action->verb == MU_VERB_STOP &&
        action->node == action->resource->lock_node &&
        sched->nodes[action->node].is_shutting_down) {
        out->lock_ms = action->resource->lock_time_ms;
    }
}

bool
mu_action_is_in_plan(const struct mu_sched *sched,
                     const struct mu_sched_action *action)
{
    const struct mu_sched_resource *resource = action->resource;
    const struct mu_sched_node *node;

    if (action->in_flight) {
        return true;
    }
    if (!mu_action_has(action, MU_FLAG_RUNNABLE) ||
        (mu_action_has(action, MU_FLAG_OPTIONAL) &&
         !mu_action_has(action, MU_FLAG_ALWAYS))) {
        return false;
    }
    if (resource && !resource->is_managed && action->verb != MU_VERB_MONITOR &&
        mu_key_interval_ms(action->key) == 0) {
        return false;
    }
    if (mu_action_has(action, MU_FLAG_PSEUDO) ||
        action->verb == MU_VERB_FENCE || action->verb == MU_VERB_SHUTDOWN ||
        action->verb == MU_VERB_LRM_DELETE) {
        return true; /* None of them is done by the node itself. */
    }
    if (action->node == MU_STATE_NONE) {
        return false;
    }
    node = &sched->nodes[action->node];
    return mu_state_is_well(node) || (node->is_guest && !node->needs_reset) ||
           (action->key == mu_key(MU_VERB_MONITOR) && mu_node_state_leaves_unfenced(sched, node));
}
