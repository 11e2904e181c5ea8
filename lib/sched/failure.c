/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/failure.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "model/health_check.h"
#include "model/lookup.h"
#include "sched/action.h"
#include "sched/remote.h"
#include "sched/score.h"

enum { RC_GENERIC_ERROR = 1 };

/* Sorts by name, so that entries with a common prefix are adjacent. */
static int
entry_cmp(const void *a, const void *b)
{
    const struct mu_sched_failcount *left = a;
    const struct mu_sched_failcount *right = b;
    size_t length = left->name_length < right->name_length ? left->name_length : right->name_length;
    int order = memcmp(left->name, right->name, length);

    if (order != 0) {
        return order;
    }
    if (left->name_length != right->name_length) {
        return left->name_length < right->name_length ? -1 : 1;
    }
    return (int)left->is_legacy - (int)right->is_legacy;
}

/* Merges the attributes of one resource into one entry. */
static void
entries_merge(struct mu_sched *sched, uint32_t node)
{
    struct mu_sched_failcount *items = sched->failcounts[node].items;
    size_t count = sched->failcounts[node].count;
    size_t kept = 0;

    if (count == 0) {
        return;
    }
    qsort(items, count, sizeof(*items), entry_cmp);
    for (size_t i = 1; i < count; i++) {
        if (entry_cmp(&items[kept], &items[i]) != 0) {
            items[++kept] = items[i];
            continue;
        }
        items[kept].count = mu_score_add(items[kept].count, items[i].count);
        if (items[i].last_ms > items[kept].last_ms) {
            items[kept].last_ms = items[i].last_ms;
        }
    }
    sched->failcounts[node].count = kept + 1;
}

static void
node_failcounts_read(struct mu_sched *sched, uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;

    for (uint32_t i = 0; i < status->attributes_count; i++) {
        const char *value = status->attributes[i].value;
        struct mu_failcount_key key;
        struct mu_sched_failcount *entry;
        int32_t score;
        int64_t seconds;

        if (!value || !mu_failcount_parse_name(status->attributes[i].name, &key)) {
            continue;
        }
        entry = mu_vec_add(sched->arena, &sched->failcounts[node]);
        entry->name = key.resource;
        entry->name_length = key.resource_length;
        entry->is_legacy = !key.op;
        if (key.is_time) {
            if (mu_text_parse_int64(value, &seconds) == 0 && seconds > 0 &&
                seconds < INT64_MAX / 1000) {
                entry->last_ms = seconds * 1000;
            }
        } else if (mu_text_parse_score(value, &score) == 0) {
            entry->count = score;
        }
    }
    entries_merge(sched, node);
}

void
mu_failure_read_failcounts(struct mu_sched *sched)
{
    sched->failcounts = mu_arena_alloc(sched->arena, (size_t)sched->nodes_count + 1,
                                       sizeof(*sched->failcounts), alignof(max_align_t));
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        node_failcounts_read(sched, i);
    }
    for (uint32_t i = 0; i < sched->config->resources_count; i++) {
        const struct mu_config_resource *config = &sched->config->resources[i];

        for (uint32_t j = 0; j < config->ops_count; j++) {
            struct mu_rule_input input = {.now_ms = sched->now_ms};
            const char *value =
                mu_config_lookup(&config->ops[j].meta, "on-fail", &input, &sched->next_change);

            if (value && strcmp(value, "block") == 0) {
                sched->traits[i].has_block_op = true;
            }
        }
    }
}

static void
primitive_block(struct mu_sched *sched, uint32_t node, const struct mu_status_resource *known)
{
    const uint32_t config = mu_config_find_primitive(
        sched->config, mu_arena_strndup(sched->arena, known->id, strcspn(known->id, ":")));
    const struct mu_plan_reason reason = {
        .kind = MU_REASON_UNPROVEN,
        .other_node = node,
        .op = MU_FIND(op, known->ops, known->ops_count, op->task == MU_OP_TASK_STOP)};

    if (config == MU_CONFIG_NONE || sched->traits[config].is_start_blocked) {
        return;
    }
    sched->traits[config].is_start_blocked = true;
    for (size_t i = 0; i < sched->resources.count; i++) {
        if (sched->resources.items[i]->config == config) {
            mu_score_give(sched, sched->resources.items[i], MU_STATE_NONE, -MU_SCORE_INFINITY,
                          &reason);
        }
    }
}

static void
duplicates_ban(struct mu_sched *sched, const struct mu_status_node *node)
{
    struct mu_failure_mark mark;
    uint32_t at = 0;

    while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
        const uint32_t index = mark.kind == MU_MARK_DUPLICATE
                                   ? mu_index_find(&sched->by_id, mark.resource)
                                   : MU_INDEX_NONE;

        if (index != MU_INDEX_NONE) {
            mu_score_ban(sched, sched->resources.items[index],
                         &(struct mu_plan_reason){.kind = MU_REASON_MULTIPLE_ACTIVE});
        }
    }
}

void
mu_failure_read_blocks(struct mu_sched *sched)
{
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct mu_status_node *status = sched->nodes[node].status;

        duplicates_ban(sched, status);
        for (uint32_t i = 0; i < status->resources_count; i++) {
            if (status->resources[i].is_blocked) {
                primitive_block(sched, node, &status->resources[i]);
            }
        }
    }
}

/* The first entry whose name does not come before 'name'. */
static size_t
entry_lower_bound(const struct mu_sched *sched, uint32_t node, const char *name)
{
    const struct mu_sched_failcount wanted = {.name = name, .name_length = strlen(name)};

    return MU_LOWER_BOUND(entry, sched->failcounts[node].items, sched->failcounts[node].count,
                          entry_cmp(entry, &wanted) < 0);
}

static bool
entry_name_has_prefix(const struct mu_sched_failcount *entry, const char *name)
{
    size_t length = strlen(name);

    return entry->name_length >= length && memcmp(entry->name, name, length) == 0;
}

/* The entry must start with the resource's name. Instances of anonymous clones share the counts of
 * all numbers. */
static bool
matches_resource(const struct mu_sched_failcount *entry, const struct mu_sched_resource *resource)
{
    size_t length = strlen(resource->name);

    if (entry->is_legacy) {
        return false;
    }
    if (entry->name_length == length) {
        return true;
    }
    if (resource->is_unique || entry->name[length] != ':') {
        return false;
    }
    for (size_t i = length + 1; i < entry->name_length; i++) {
        if (entry->name[i] < '0' || entry->name[i] > '9') {
            return false;
        }
    }
    return true;
}

static bool
has_failed_op(const struct mu_status_node *node, const char *name, const struct mu_config_op *op)
{
    for (uint32_t i = 0; i < node->resources_count; i++) {
        const struct mu_status_resource *known = &node->resources[i];

        if (strcmp(known->id, name) != 0) {
            continue;
        }
        for (uint32_t j = 0; j < known->ops_count; j++) {
            const struct mu_status_op *entry = &known->ops[j];

            if (strcmp(entry->key.name, op->name) == 0 &&
                entry->key.interval_ms == op->interval_ms && entry->rc != entry->expected_rc) {
                return true;
            }
        }
    }
    return false;
}

/* A failure that is answered by on-fail=block does not go away by itself. */
static bool
has_on_fail_block_failure(struct mu_sched *sched, const struct mu_sched_resource *resource,
                          uint32_t node)
{
    const struct mu_config_resource *config;

    if (!resource->traits->has_block_op) {
        return false;
    }
    config = &sched->config->resources[resource->config];
    for (uint32_t i = 0; i < config->ops_count; i++) {
        struct mu_rule_input input = {.now_ms = sched->now_ms};
        const char *value = mu_config_lookup(&config->ops[i].meta, "on-fail", &input, NULL);

        if (value && strcmp(value, "block") == 0 &&
            has_failed_op(sched->nodes[node].status, resource->name, &config->ops[i])) {
            return true;
        }
    }
    return false;
}

static bool
is_newest_result_unexpected(const struct mu_status_resource *known)
{
    const struct mu_status_op *newest = NULL;

    for (uint32_t i = 0; i < known->ops_count; i++) {
        const struct mu_status_op *op = &known->ops[i];

        if (op->key.interval_ms == 0 && (!newest || op->call_id > newest->call_id)) {
            newest = op;
        }
    }
    return newest && newest->status != MU_OP_STATUS_PENDING && newest->rc != newest->expected_rc;
}

/* An expired failure is left to a probe, but the configured agent's probe would not find the
 * instance that a former agent has failed on. */
static bool
has_former_agent_failure(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                         uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;

    return !(sched->flags & MU_SCHED_BARE) && !resource->is_removed && resource->type &&
           MU_ANY(known, status->resources, status->resources_count,
                  mu_text_is_instance(known->id, resource->name) &&
                      !(mu_text_equal_or_null(known->class_name, resource->class_name) &&
                        mu_text_equal_or_null(known->provider, resource->provider) &&
                        mu_text_equal_or_null(known->type, resource->type)) &&
                      is_newest_result_unexpected(known));
}

int32_t
mu_failure_count(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
                 bool is_effective, int64_t *ret_last_ms)
{
    int32_t count = 0;
    int64_t last_ms = 0;

    for (size_t i = entry_lower_bound(sched, node, resource->name);
         i < sched->failcounts[node].count; i++) {
        const struct mu_sched_failcount *entry = &sched->failcounts[node].items[i];

        if (!entry_name_has_prefix(entry, resource->name)) {
            break;
        }
        if (matches_resource(entry, resource)) {
            count = mu_score_add(count, entry->count);
            last_ms = entry->last_ms > last_ms ? entry->last_ms : last_ms;
        }
    }
    if (ret_last_ms) {
        *ret_last_ms = last_ms;
    }
    if (count > 0 && resource->failure_timeout_ms > 0 &&
        (has_on_fail_block_failure(sched, resource, node) ||
         has_former_agent_failure(sched, resource, node))) {
        resource->failure_timeout_ms = 0; /* The failure needs an administrator. */
    }
    if (is_effective && count > 0 && last_ms > 0 && resource->failure_timeout_ms > 0) {
        struct mu_instant end =
            mu_instant_after((struct mu_instant){last_ms}, resource->failure_timeout_ms);

        if (sched->now_ms > end.ms) {
            return 0;
        }
        sched->next_change = mu_instant_min(sched->next_change, mu_instant_after(end, 1000));
    }
    return count;
}

void
mu_failure_ignore(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    resource->is_failure_ignored = true;
    *mu_vec_add(sched->arena, &sched->nodes[node].ignored) = resource->index;
}

/* The bare plan asks the instance. But the history of an anonymous clone belongs to another
 * instance after each start and stop, so that a ban would come and go. */
bool
mu_failure_is_ignored(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                      uint32_t node)
{
    const struct mu_sched_node *at = &sched->nodes[node];

    if (sched->flags & MU_SCHED_BARE) {
        return resource->is_failure_ignored;
    }
    /* Pacemaker and release 0.4 can have started it on a node past its threshold. */
    if (resource->is_failure_ignored && !resource->is_failed && mu_state_runs_on(resource, node)) {
        return true;
    }
    return MU_ANY(
        one, at->ignored.items, at->ignored.count,
        *one == resource->index ||
            (!resource->is_unique && sched->resources.items[*one]->config == resource->config));
}

bool
mu_failure_is_at_threshold(struct mu_sched *sched, struct mu_sched_resource *resource,
                           uint32_t node)
{
    int32_t threshold = resource->traits->migration_threshold;
    int32_t count;

    if (sched->failcounts[node].count == 0 || threshold <= 0 ||
        mu_failure_is_ignored(sched, resource, node) || resource->traits->is_start_blocked) {
        return false;
    }
    count = mu_failure_count(sched, resource, node, true, NULL);
    for (size_t i = 0; i < resource->launched.count; i++) {
        struct mu_sched_resource *inner = resource->launched.items[i];

        if (!mu_remote_is_replica_connection(sched, inner)) {
            count = mu_score_add(count, mu_failure_count(sched, inner, node, true, NULL));
        }
    }
    return count > 0 && count >= threshold;
}

/* A failed demote is answered as the first failed monitor of the promoted role
 * whose answer is given, unless that would be to demote it. */
static enum mu_on_fail
on_fail_of_promoted(struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_config_resource *config = &sched->config->resources[resource->config];

    for (uint32_t i = 0; i < config->ops_count; i++) {
        const struct mu_config_op *op = &config->ops[i];
        const struct mu_params *params;

        if (op->interval_ms <= 0 || strcmp(op->name, "monitor") != 0) {
            continue;
        }
        params = mu_action_params(sched, resource, node, op->name, op->interval_ms);
        if (params->is_enabled && params->role == MU_ROLE_PROMOTED &&
            params->on_fail != MU_ON_FAIL_DEFAULT && params->on_fail != MU_ON_FAIL_DEMOTE) {
            return params->on_fail;
        }
    }
    return MU_ON_FAIL_DEFAULT;
}

/* Returns the configured on-fail, if it is valid. */
static enum mu_on_fail
on_fail_find(struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node,
             const struct mu_status_op *op)
{
    const struct mu_params *params;
    bool is_watching_promoted;

    if (resource->config == MU_STATE_NONE) {
        return MU_ON_FAIL_DEFAULT;
    }
    params = mu_action_params(sched, resource, node, op->key.name, op->key.interval_ms);
    is_watching_promoted = op->key.interval_ms > 0 && op->task == MU_OP_TASK_MONITOR &&
                           params->role == MU_ROLE_PROMOTED;
    if (params->on_fail == MU_ON_FAIL_DEMOTE && !is_watching_promoted &&
        op->task != MU_OP_TASK_PROMOTE) {
        return MU_ON_FAIL_DEFAULT; /* It does not apply to the promoted role. */
    }
    if (op->task == MU_OP_TASK_STOP &&
        (params->on_fail == MU_ON_FAIL_STOP || params->on_fail == MU_ON_FAIL_STANDBY)) {
        return MU_ON_FAIL_DEFAULT; /* It could not be stopped. */
    }
    if (op->task == MU_OP_TASK_DEMOTE && params->on_fail == MU_ON_FAIL_DEFAULT) {
        return on_fail_of_promoted(sched, resource, node);
    }
    return params->on_fail;
}

/* An unclean node that nothing can fence would lose its other stateless resources too. */
static bool
may_fence_for(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    return sched->is_fencing_enabled &&
           (sched->has_fence_device || !resource->traits->is_stateless);
}

/* Returns whether 'op' would repeat a series of fencings that has not helped. A failed probe counts
 * already, because its recovery would first stop the instance that works on another node. */
static bool
is_fencing_futile(struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node,
                  const struct mu_status_op *op)
{
    const struct mu_status_node *status = sched->nodes[node].status;
    const struct mu_failure_mark stops = mu_failure_mark_find(
        status->attributes, status->attributes_count, MU_MARK_STOPS, resource->name);
    const struct mu_op stop = {resource->name, "stop", 0};

    if (stops.count < MU_FAILURE_LOOP_COUNT || resource->config == MU_STATE_NONE ||
        mu_failure_backoff_ms(sched->config, resource->config, sched->now_ms) == 0) {
        return false;
    }
    if (op->task == MU_OP_TASK_STOP) {
        return stops.count > MU_FAILURE_LOOP_COUNT;
    }
    return op->task == MU_OP_TASK_MONITOR && op->key.interval_ms == 0 &&
           (op->rc == RC_GENERIC_ERROR || op->status == MU_OP_STATUS_TIMEOUT) &&
           mu_lookup_transient(status, mu_failcount_name(sched->arena, &stop)) &&
           !has_failed_op(status, resource->name, &(struct mu_config_op){.name = "stop"});
}

/* Returns whether the history of 'connection' is that of a service whose ID it has taken. */
static bool
is_former_service(const struct mu_status_node *node, const struct mu_sched_resource *connection)
{
    return MU_ANY(known, node->resources, node->resources_count,
                  mu_text_equal(known->id, connection->name) &&
                      !mu_config_is_connection(known->provider, known->type));
}

enum mu_answer
mu_failure_choose_recovery(struct mu_sched *sched, const struct mu_sched_resource *resource,
                           uint32_t node, const struct mu_status_op *op)
{
    enum mu_on_fail on_fail = on_fail_find(sched, resource, node, op);
    bool is_default = on_fail == MU_ON_FAIL_DEFAULT || on_fail == MU_ON_FAIL_RESTART_CONTAINER;

    /* A health check never causes a fencing, and the restart of a container fences its guest. */
    if (op->rc == MU_RC_HEALTH_CHECK && (is_default || on_fail == MU_ON_FAIL_FENCE)) {
        return MU_ANSWER_RESTART;
    }
    /* A live cluster determines by itself whether a node without a connection is lost. */
    if (is_default && mu_remote_has_reported_state(sched, resource) &&
        op->task != MU_OP_TASK_START && !is_former_service(sched->nodes[node].status, resource)) {
        return MU_ANSWER_RESTART;
    }
    if (is_default && resource->container) {
        return MU_ANSWER_RESTART_CONTAINER;
    }
    /* A start or probe that fails has had no connection to lose. */
    if (mu_remote_is_machine_connection(resource) &&
        !mu_remote_has_reported_state(sched, resource) && (is_default || !resource->is_managed) &&
        op->task != MU_OP_TASK_START &&
        (op->task != MU_OP_TASK_MONITOR || op->key.interval_ms > 0)) {
        return resource->is_managed ? MU_ANSWER_RESET_REMOTE : MU_ANSWER_STOP;
    }
    switch (on_fail) {
    case MU_ON_FAIL_IGNORE:
        return MU_ANSWER_IGNORE;
    case MU_ON_FAIL_BLOCK:
        return MU_ANSWER_BLOCK;
    case MU_ON_FAIL_STOP:
        return MU_ANSWER_STOP;
    case MU_ON_FAIL_RESTART:
        return MU_ANSWER_RESTART;
    case MU_ON_FAIL_DEMOTE:
        return MU_ANSWER_DEMOTE;
    case MU_ON_FAIL_STANDBY:
        return MU_ANSWER_STANDBY;
    case MU_ON_FAIL_FENCE:
        return may_fence_for(sched, resource) ? MU_ANSWER_FENCE : MU_ANSWER_STOP;
    case MU_ON_FAIL_RESTART_CONTAINER:
    case MU_ON_FAIL_DEFAULT:
        break;
    }
    if (is_fencing_futile(sched, resource, node, op)) {
        return MU_ANSWER_BLOCK;
    }
    if (op->task == MU_OP_TASK_STOP) {
        return may_fence_for(sched, resource) ? MU_ANSWER_FENCE : MU_ANSWER_BLOCK;
    }
    return MU_ANSWER_RESTART;
}
