/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/classic.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "cib/cib_entry.h"
#include "cib/cib_update.h"
#include "model/failcount.h"
#include "model/names.h"
#include "model/params.h"
#include "sched/sched.h"
#include "tools/common/config/xml.h"

#define THRESHOLD_NONE 1000000

/* A probe that finds a resource running, promoted or not is no failure, and
 * neither is what an agent calls degraded. */
static bool
is_failure(const struct mu_status_op *op)
{
    bool is_probe = strcmp(op->key.name, "monitor") == 0 && op->key.interval_ms == 0;

    switch (op->status) {
    case MU_OP_STATUS_PENDING:
    case MU_OP_STATUS_CANCELLED:
        return false;
    case MU_OP_STATUS_DONE:
        break;
    case MU_OP_STATUS_NOT_INSTALLED:
    case MU_OP_STATUS_TIMEOUT:
    case MU_OP_STATUS_NOT_SUPPORTED:
    case MU_OP_STATUS_ERROR:
    case MU_OP_STATUS_ERROR_HARD:
    case MU_OP_STATUS_ERROR_FATAL:
    case MU_OP_STATUS_NOT_CONNECTED:
    case MU_OP_STATUS_INVALID:
        return !is_probe || op->rc != MU_RC_NOT_RUNNING;
    }
    if (is_probe) {
        return op->rc != 0 && op->rc != MU_RC_NOT_RUNNING && op->rc != MU_RC_PROMOTED;
    }
    return op->rc != (op->expected_rc >= 0 ? op->expected_rc : 0);
}

/* Returns a meta attribute of the resource, or of the one that this is a copy
 * of; null when nothing sets it. */
static const char *
meta_of(const struct mu_classic *classic, const char *resource,
        const char *name)
{
    struct mu_params_context context = {.config = classic->snapshot->config,
                                        .now_ms = classic->snapshot->now_ms};
    const char *id =
        mu_arena_strndup(classic->arena, resource, strcspn(resource, ":"));

    context.resource = mu_config_find_resource(context.config, id);
    return context.resource == MU_CONFIG_NONE
               ? NULL
               : mu_params_meta(&context, name, NULL);
}

/* Tells whether failure-timeout has passed since. */
static bool
is_over(const struct mu_classic *classic, const char *resource,
        const struct mu_status_op *op)
{
    const char *value = meta_of(classic, resource, "failure-timeout");
    int64_t timeout_ms;

    return value && mu_text_parse_duration(value, &timeout_ms) == 0 &&
           timeout_ms > 0 && op->last_change_ms != 0 &&
           op->last_change_ms + timeout_ms <= classic->snapshot->now_ms;
}

/* An unmanaged resource that is found stopped has not failed. */
static bool
is_left_stopped(const struct mu_classic *classic, uint32_t node, const char *resource,
                const struct mu_status_op *op)
{
    const struct mu_tree_item *item = mu_classic_find(classic, resource);

    return op->status == MU_OP_STATUS_DONE && op->rc == MU_RC_NOT_RUNNING && item &&
           !item->is_managed && !item->is_blocked &&
           !classic->plan->nodes_before[node].is_in_maintenance;
}

static bool
is_known(const struct mu_classic *classic, uint32_t node, const char *resource,
         const struct mu_status_op *op)
{
    for (size_t i = 0; i < classic->failures.count; i++) {
        const struct mu_classic_failure *one = &classic->failures.items[i];

        if (one->node == node && strcmp(one->resource, resource) == 0 &&
            strcmp(one->op->key.name, op->key.name) == 0 &&
            one->op->key.interval_ms == op->key.interval_ms) {
            return true;
        }
    }
    return false;
}

static bool
is_masked(const struct mu_status_op *op)
{
    return strcmp(op->key.name, "monitor") == 0 && op->key.interval_ms == 0 &&
           (op->rc == MU_RC_NOT_INSTALLED || op->rc == MU_RC_INVALID_PARAM ||
            op->status == MU_OP_STATUS_NOT_INSTALLED);
}

static void
online_make(struct mu_classic *classic)
{
    const struct mu_status *status = classic->snapshot->status;
    uint32_t last = 0;

    classic->online =
        mu_arena_new(classic->arena, uint32_t, (size_t)status->nodes_count + 1);
    /* The status section can have more entries than there are nodes. */
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        last = status->nodes[i].listed > last ? status->nodes[i].listed : last;
    }
    for (uint32_t turn = 0; turn <= last; turn++) {
        for (uint32_t i = 0; i < status->nodes_count; i++) {
            if (status->nodes[i].listed == turn &&
                classic->plan->nodes_before[i].is_online) {
                classic->online[classic->online_count++] = i;
            }
        }
    }
}

static int
history_cmp(const void *a, const void *b)
{
    const struct mu_status_resource *x = *(const struct mu_status_resource *const *)a;
    const struct mu_status_resource *y = *(const struct mu_status_resource *const *)b;

    return (x->listed > y->listed) - (x->listed < y->listed);
}

const struct mu_status_resource *const *
mu_classic_histories(const struct mu_classic *classic, uint32_t node)
{
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    const struct mu_status_resource **histories =
        mu_arena_new(classic->arena, const struct mu_status_resource *,
                     (size_t)one->resources_count + 1);

    for (uint32_t i = 0; i < one->resources_count; i++) {
        histories[i] = &one->resources[i];
    }
    qsort((void *)histories, one->resources_count,
          sizeof(const struct mu_status_resource *), history_cmp);
    return histories;
}

static void
failures_make(struct mu_classic *classic)
{
    for (uint32_t i = 0; i < classic->online_count; i++) {
        uint32_t at = classic->online[i];
        const struct mu_status_resource *const *histories =
            mu_classic_histories(classic, at);

        for (; *histories; histories++) {
            const struct mu_status_resource *one = *histories;

            for (uint32_t k = 0; k < one->ops_count; k++) {
                if (is_failure(&one->ops[k]) &&
                    !is_left_stopped(classic, at, one->id, &one->ops[k]) &&
                    !is_over(classic, one->id, &one->ops[k]) &&
                    !is_known(classic, at, one->id, &one->ops[k])) {
                    *mu_vec_add(classic->arena, &classic->failures) =
                        (struct mu_classic_failure){&one->ops[k], one->id, at,
                                                    is_masked(&one->ops[k])};
                }
            }
        }
    }
}

/* What was removed and runs nowhere does not count. */
static void
instances_count(struct mu_classic *classic)
{
    for (uint32_t i = 0; i < classic->tree.instances_count; i++) {
        const struct mu_tree_item *item = classic->tree.instances[i];

        if (!item->is_removed || item->nodes_count > 0) {
            classic->instances_count++;
            classic->disabled_count +=
                item->target == MU_ROLE_STOPPED ||
                (item->target == MU_ROLE_UNPROMOTED && item->is_promotable);
            classic->blocked_count += item->is_blocked;
        }
    }
}

static int32_t
priority_of(const struct mu_classic *classic, const struct mu_tree_item *item)
{
    const char *value = meta_of(classic, item->id, "priority");

    if (item->index == MU_CONFIG_NONE) {
        return INT32_MIN;
    }
    return mu_value_score(value, 0);
}

/* An insertion sort: it is stable, and few resources have a priority. */
static void
items_sort(struct mu_classic *classic)
{
    struct mu_tree_item **items = classic->tree.items.items;
    int32_t *priorities =
        mu_arena_new(classic->arena, int32_t, classic->tree.items.count + 1);

    for (size_t i = 0; i < classic->tree.items.count; i++) {
        struct mu_tree_item *item = items[i];
        int32_t priority = priority_of(classic, item);
        size_t at = i;

        for (; at > 0 && priorities[at - 1] < priority; at--) {
            items[at] = items[at - 1];
            priorities[at] = priorities[at - 1];
        }
        items[at] = item;
        priorities[at] = priority;
    }
}

/* Copies what the typed configuration leaves out. */
static void
document_read(struct mu_classic *classic, const struct mu_doc *doc)
{
    const struct mu_config *config = classic->snapshot->config;
    const struct mu_doc_element *top =
        mu_doc_first_named(mu_doc_root(doc), "configuration");

    classic->descriptions =
        mu_arena_new(classic->arena, const char *, (size_t)config->resources_count + 1);
    MU_DOC_FOREACH_IN_TREE(one, top) {
        const char *id = mu_doc_get(one, "id");
        const char *description = mu_doc_get(one, "description");
        const char *tag =
            mu_doc_is(one, "obj_ref") ? mu_doc_get(mu_doc_parent(one), "id") : NULL;
        uint32_t index = id && description && mu_cib_entry_is_resource(one)
                             ? mu_config_find_resource(config, id)
                             : MU_CONFIG_NONE;

        if (index != MU_CONFIG_NONE) {
            classic->descriptions[index] = mu_arena_strdup(classic->arena, description);
        } else if (id && tag) {
            *mu_vec_add(classic->arena, &classic->tags) = (struct mu_pair){
                mu_arena_strdup(classic->arena, tag), mu_arena_strdup(classic->arena, id)};
        }
    }
}

void
mu_classic_make(struct mu_classic *classic, struct mu_arena *arena,
                const struct mu_snapshot *snapshot, const struct mu_doc *doc,
                const struct mu_classic_origin *origin)
{
    *classic = (struct mu_classic){.arena = arena,
                                   .snapshot = snapshot,
                                   .plan = mu_sched_plan(arena, snapshot,
                                                         MU_SCHED_STATE | MU_SCHED_BANS),
                                   .origin = *origin};
    mu_tree_make(&classic->tree, arena, snapshot, classic->plan);
    mu_index_init(&classic->instances_index, arena);
    for (uint32_t i = 0; i < classic->tree.instances_count; i++) {
        (void)mu_index_add(&classic->instances_index, classic->tree.instances[i]->id, i);
        (void)mu_index_add(&classic->instances_index, classic->tree.instances[i]->name, i);
    }
    mu_classic_remote_arrange(classic);
    items_sort(classic);
    document_read(classic, doc);
    online_make(classic);
    failures_make(classic);
    instances_count(classic);
}

const struct mu_tree_item *
mu_classic_find(const struct mu_classic *classic, const char *id)
{
    uint32_t index = mu_index_find(&classic->instances_index, id);

    return index == MU_INDEX_NONE ? NULL : classic->tree.instances[index];
}

bool
mu_classic_runs_on(const struct mu_tree_item *item, uint32_t node)
{
    for (uint32_t i = 0; i < item->nodes_count; i++) {
        if (item->nodes[i] == node) {
            return true;
        }
    }
    for (size_t i = 0; i < item->children.count; i++) {
        if (mu_classic_runs_on(item->children.items[i], node)) {
            return true;
        }
    }
    return false;
}

bool
mu_classic_is_active(const struct mu_tree_item *item, bool is_all)
{
    if (item->kind == MU_RESOURCE_PRIMITIVE) {
        return item->nodes_count > 0 && !item->is_stranded;
    }
    for (size_t i = 0; i < item->children.count; i++) {
        bool is_active = mu_classic_is_active(item->children.items[i], is_all);

        if (is_active != is_all) {
            return is_active;
        }
    }
    return is_all;
}

const char *
mu_classic_attribute(const struct mu_classic *classic, uint32_t node,
                     const char *name)
{
    const struct mu_params_context context = {
        .config = classic->snapshot->config,
        .resource = MU_CONFIG_NONE,
        .node = &classic->snapshot->status->nodes[node],
        .now_ms = classic->snapshot->now_ms,
    };

    return mu_params_node_attribute(&context, name, NULL);
}

const char *
mu_classic_node_state(const struct mu_classic *classic, uint32_t node)
{
    const struct mu_plan_node *one = &classic->plan->nodes_before[node];

    if (one->is_unclean) {
        return one->is_online    ? "UNCLEAN (online)"
               : one->is_pending ? "UNCLEAN (pending)"
                                 : "UNCLEAN (offline)";
    }
    if (one->is_pending) {
        return "pending";
    }
    if (one->is_standby_on_fail && one->is_online) {
        return "standby (on-fail)";
    }
    if (one->is_standby) {
        return !one->is_online ? "OFFLINE (standby)"
               : classic->tree.running_counts[node] > 0
                   ? "standby (with active resources)"
                   : "standby";
    }
    if (one->is_in_maintenance) {
        return one->is_online ? "maintenance" : "OFFLINE (maintenance)";
    }
    return one->is_online ? "online" : "OFFLINE";
}

static unsigned
health_worst(const struct mu_pair *pairs, uint32_t count, unsigned worst)
{
    for (uint32_t i = 0; i < count; i++) {
        unsigned one = strncmp(pairs[i].name, "#health", 7) != 0 ? 0
                       : strcmp(pairs[i].value, "red") == 0      ? 2
                       : strcmp(pairs[i].value, "yellow") == 0   ? 1
                                                                 : 0;

        worst = one > worst ? one : worst;
    }
    return worst;
}

const char *
mu_classic_health(const struct mu_classic *classic, uint32_t node)
{
    const struct mu_config *config = classic->snapshot->config;
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    const struct mu_config_blocks *blocks =
        one->config_node == MU_CONFIG_NONE
            ? NULL
            : &config->nodes[one->config_node].attributes;
    unsigned worst = 0;

    if (strcmp(config->options.node_health_strategy, "none") == 0) {
        return "green";
    }
    worst = health_worst(one->attributes, one->attributes_count, worst);
    for (uint32_t i = 0; blocks && i < blocks->count; i++) {
        worst = health_worst(blocks->blocks[i].pairs,
                             blocks->blocks[i].pairs_count, worst);
    }
    return worst == 2 ? "red" : worst == 1 ? "yellow" : "green";
}

bool
mu_classic_has_node(const struct mu_classic *classic, uint32_t node)
{
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];

    return !one->is_remote || one->config_node != MU_CONFIG_NONE ||
           classic->plan->nodes_before[node].is_online;
}

unsigned
mu_classic_nodes_count(const struct mu_classic *classic)
{
    unsigned count = 0;

    for (uint32_t i = 0; i < classic->snapshot->status->nodes_count; i++) {
        count += mu_classic_has_node(classic, i) ? 1 : 0;
    }
    return count;
}

const struct mu_status_op *
mu_classic_failed_probe(const struct mu_classic *classic, const char *resource,
                        uint32_t node)
{
    for (size_t i = 0; i < classic->failures.count; i++) {
        const struct mu_classic_failure *one = &classic->failures.items[i];

        if (one->is_masked &&
            (node == MU_CONFIG_NONE || one->node == node) &&
            mu_text_is_instance(one->resource, resource)) {
            return one->op;
        }
    }
    return NULL;
}

int32_t
mu_classic_fail_count(const struct mu_classic *classic, uint32_t node,
                      const char *resource, int64_t *ret_last_ms)
{
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    size_t length = strlen(resource);
    int64_t sum = 0;

    *ret_last_ms = 0;
    for (uint32_t i = 0; i < one->attributes_count; i++) {
        struct mu_failcount_key key;
        int32_t count;
        int64_t at_s;

        if (!mu_failcount_parse_name(one->attributes[i].name, &key) ||
            key.resource_length != length ||
            memcmp(key.resource, resource, length) != 0) {
            continue;
        }
        if (!key.is_time &&
            mu_text_parse_score(one->attributes[i].value, &count) == 0) {
            sum += count;
        }
        if (key.is_time &&
            mu_text_parse_int64(one->attributes[i].value, &at_s) == 0 &&
            at_s * 1000 > *ret_last_ms) {
            *ret_last_ms = at_s * 1000;
        }
    }
    return sum > THRESHOLD_NONE ? THRESHOLD_NONE : (int32_t)sum;
}

int32_t
mu_classic_threshold(const struct mu_classic *classic, const char *resource)
{
    const char *value = meta_of(classic, resource, "migration-threshold");
    int32_t threshold;

    return value && mu_text_parse_score(value, &threshold) == 0 && threshold > 0
               ? threshold
               : THRESHOLD_NONE;
}

const char *
mu_classic_feature_set(const struct mu_classic *classic, uint32_t node)
{
    const char *value = mu_classic_attribute(classic, node, "#feature-set");

    if (!classic->plan->nodes_before[node].is_online ||
        classic->snapshot->status->nodes[node].is_remote) {
        return NULL;
    }
    if (value) {
        return value;
    }
    return classic->origin.is_live ? MU_CIB_UPDATE_FEATURE_SET : "<3.15.1";
}

const char *
mu_classic_property(const struct mu_classic *classic, const char *name)
{
    const struct mu_rule_input input = {.now_ms = classic->snapshot->now_ms};

    return mu_config_lookup(&classic->snapshot->config->properties, name,
                            &input, NULL);
}

bool
mu_classic_is_failure_ignored(const struct mu_classic *classic,
                              const struct mu_tree_item *item)
{
    for (size_t i = 0; i < item->children.count; i++) {
        if (mu_classic_is_failure_ignored(classic, item->children.items[i])) {
            return true;
        }
    }
    return item->is_failure_ignored;
}
