/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/inject.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "model/inactive.h"
#include "model/names.h"
#include "model/params.h"
#include "model/status_edit.h"
#include "model/update_mark.h"
#include "sched/history.h"
#include "sched/intent.h"

static struct mu_snapshot *
snapshot_copy_nodes(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    struct mu_snapshot *next = mu_arena_copy(arena, snapshot, sizeof(*next));
    struct mu_status *status = mu_arena_copy(arena, snapshot->status, sizeof(*status));

    status->nodes =
        mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
    next->status = status;
    return next;
}

static struct mu_snapshot *
snapshot_copy(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
              struct mu_status_node **ret_node)
{
    struct mu_snapshot *next = snapshot_copy_nodes(arena, snapshot);

    mu_assert(node < next->status->nodes_count);
    *ret_node = &next->status->nodes[node];
    return next;
}

static void
history_clear(struct mu_arena *arena, struct mu_snapshot *copy, uint32_t node)
{
    struct mu_status *status = mu_arena_copy(arena, copy->status, sizeof(*status));

    mu_inactive_clear_history(arena, status, node);
    copy->status = status;
}

static bool
has_no_active_resources(const struct mu_status_node *node)
{
    for (uint32_t i = 0; i < node->resources_count; i++) {
        int32_t start;
        int32_t stop;

        mu_history_active_range(&node->resources[i], &start, &stop);
        if (start > stop) {
            return false;
        }
    }
    return true;
}

/* The remote node 'gone' of 'next' does not answer any more: no member has its connection. */
static void
connection_drop(struct mu_arena *arena, struct mu_snapshot *next, struct mu_status_node *gone)
{
    const struct mu_config_node *config = mu_config_find_node(next->config, gone->name);

    /* A guest is back as soon as its container has been restarted. */
    gone->is_reconnect_delayed = !config || config->container == MU_CONFIG_NONE;
    for (uint32_t i = 0; i < next->status->nodes_count; i++) {
        struct mu_status_node *member = &next->status->nodes[i];
        const struct mu_status_resource *known =
            member->is_remote ? NULL : mu_history_find(member, gone->name);
        struct mu_status_resource *resources;

        if (known) {
            resources = mu_arena_copy(arena, member->resources,
                                      member->resources_count * sizeof(*resources));
            resources[known - member->resources].ops_count = 0;
            member->resources = resources;
        }
    }
}

struct mu_snapshot *
mu_inject_node_lost(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node)
{
    struct mu_status_node *lost;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &lost);

    lost->is_seen = true;
    lost->is_member = false;
    if (lost->is_remote) {
        bool is_guest = lost->config_node != MU_CONFIG_NONE &&
                        next->config->nodes[lost->config_node].container != MU_CONFIG_NONE;

        lost->remote_state = MU_REMOTE_STATE_UNCLEAN;
        if (!is_guest &&
            (!next->config->options.fencing_enabled || has_no_active_resources(lost))) {
            lost->remote_state = MU_REMOTE_STATE_DOWN;
            history_clear(arena, next, node);
        }
        connection_drop(arena, next, lost);
        return next;
    }
    lost->is_process_up = false;
    lost->join = MU_JOIN_DOWN;
    lost->expected = MU_EXPECTED_MEMBER;
    if (snapshot->coordinator == node) {
        next->coordinator = MU_CONFIG_NONE;
        for (uint32_t i = next->status->nodes_count; i > 0; i--) {
            if (next->status->nodes[i - 1].join == MU_JOIN_MEMBER &&
                !next->status->nodes[i - 1].is_remote) {
                next->coordinator = i - 1;
            }
        }
    }
    return next;
}

struct mu_snapshot *
mu_inject_node_joined(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node)
{
    struct mu_status_node *joined;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &joined);

    joined->is_seen = true;
    joined->is_member = true;
    if (joined->is_remote) {
        joined->remote_state = MU_REMOTE_STATE_ONLINE;
        joined->is_reconnect_delayed = false;
    }
    joined->is_process_up = true;
    joined->join = MU_JOIN_MEMBER;
    joined->expected = MU_EXPECTED_MEMBER;
    return next;
}

struct mu_snapshot *
mu_inject_node_standby(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node)
{
    struct mu_status_node *idle;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &idle);

    mu_inject_set_attribute(arena, idle, "standby", "on");
    return next;
}

/* Fails the recurring monitor, or the start if there is none. Returns that operation, which is now
 * the newest. */
static const struct mu_status_op *
failure_add(struct mu_arena *arena, const struct mu_snapshot *snapshot,
            struct mu_status_resource *resource)
{
    uint32_t count = resource->ops_count;
    struct mu_status_op *ops = mu_arena_copy(arena, resource->ops, count * sizeof(*ops));
    uint32_t found = 0;
    int32_t call_id = 0;
    struct mu_status_op failed;

    for (uint32_t i = 0; i < count; i++) {
        if (ops[i].key.interval_ms > 0 ||
            (ops[i].task == MU_OP_TASK_START && ops[found].key.interval_ms == 0)) {
            found = i;
        }
        call_id = ops[i].call_id > call_id ? ops[i].call_id : call_id;
    }
    failed = ops[found];
    failed.call_id = call_id + 1;
    failed.rc = MU_INJECT_RC_BROKEN;
    failed.status = MU_OP_STATUS_DONE;
    failed.last_change_ms = snapshot->now_ms;
    failed.transition_magic = NULL;
    memmove(&ops[found], &ops[found + 1], (count - found - 1) * sizeof(*ops));
    ops[count - 1] = failed;
    resource->ops = ops;
    return &ops[count - 1];
}

struct mu_snapshot *
mu_inject_resource_failed(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
                          const char *resource, bool is_for_good)
{
    struct mu_status_node *where;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &where);
    struct mu_status_resource *resources =
        mu_arena_new(arena, struct mu_status_resource, (size_t)where->resources_count + 1);

    for (uint32_t i = 0; i < where->resources_count; i++) {
        const struct mu_status_op *op;

        resources[i] = where->resources[i];
        if (strcmp(resources[i].id, resource) != 0 || resources[i].ops_count == 0) {
            continue;
        }
        op = failure_add(arena, snapshot, &resources[i]);
        /* A start that is blamed did work at its time. */
        mu_inject_count_failure(
            arena, where, &(struct mu_failcount_failure){.op = op->key, .now_ms = snapshot->now_ms},
            is_for_good);
    }
    where->resources = resources;
    return next;
}

struct mu_snapshot *
mu_inject_attribute(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
                    const char *name, const char *value)
{
    struct mu_status_node *where;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &where);

    mu_inject_set_attribute(arena, where, name, value);
    return next;
}

const struct mu_snapshot *
mu_inject_update_mark(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                      const char *const *nodes, uint32_t count, const char *mark)
{
    const struct mu_snapshot *next = snapshot_copy_nodes(arena, snapshot);
    const struct mu_status *status = next->status;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t node = mu_status_find_node(status, nodes[i]);

        if (node != MU_PLAN_NONE) {
            mu_inject_set_attribute(arena, &status->nodes[node], MU_UPDATE_MARK, mark);
        }
    }
    return next;
}

struct mu_snapshot *
mu_inject_node_down(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node)
{
    struct mu_status_node *down;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &down);

    mu_status_set_node_down(down);
    history_clear(arena, next, node);
    if (down->is_remote) {
        down->remote_state = MU_REMOTE_STATE_DOWN;
        connection_drop(arena, next, down);
    }
    return next;
}

/* The scope of a cleanup. */
struct cleanup {
    const struct mu_config *config;
    uint32_t resource; /* Index, or MU_CONFIG_NONE: everything. */
};

/* Returns whether a history id is about the resource. */
static bool
matches_resource(const struct cleanup *cleanup, const char *id, size_t length)
{
    char name[MU_NAME_SIZE_MAX];
    uint32_t at;

    if (cleanup->resource == MU_CONFIG_NONE) {
        return true;
    }
    if (!mu_text_format(name, sizeof(name), "%.*s", (int)length, id)) {
        return false;
    }
    at = mu_config_find_resource(cleanup->config, name);
    if (at == MU_CONFIG_NONE && strrchr(name, ':')) {
        *strrchr(name, ':') = '\0';
        at = mu_config_find_resource(cleanup->config, name);
    }
    return at != MU_CONFIG_NONE && mu_config_is_descendant(cleanup->config, at, cleanup->resource);
}

static void
failcounts_clear(struct mu_arena *arena, struct mu_status_node *node, const struct cleanup *cleanup)
{
    for (uint32_t i = node->attributes_count; i > 0; i--) {
        const char *name = node->attributes[i - 1].name;
        const struct mu_failure_mark mark = mu_failure_mark_parse(&node->attributes[i - 1]);
        struct mu_failcount_key key = {.resource = mark.resource,
                                       .resource_length = strlen(mark.resource)};

        if ((mark.count > 0 || (mu_failcount_parse_name(name, &key) && key.op)) &&
            matches_resource(cleanup, key.resource, key.resource_length)) {
            mu_inject_set_attribute(arena, node, name, NULL);
        }
    }
}

static bool
has_failed(const struct mu_status_resource *resource)
{
    return MU_ANY(op, resource->ops, resource->ops_count,
                  op->is_failure || op->status > MU_OP_STATUS_CANCELLED);
}

struct mu_snapshot *
mu_inject_cleanup(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
                  uint32_t resource, bool is_all)
{
    const struct cleanup cleanup = {snapshot->config, resource};
    struct mu_status_node *where;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &where);
    struct mu_status_resource *resources =
        mu_arena_new(arena, struct mu_status_resource, (size_t)where->resources_count + 1);
    uint32_t kept = 0;

    for (uint32_t i = 0; i < where->resources_count; i++) {
        const struct mu_status_resource *one = &where->resources[i];

        if (!matches_resource(&cleanup, one->id, strlen(one->id)) ||
            (!is_all && !has_failed(one))) {
            resources[kept++] = *one;
        }
    }
    where->resources = resources;
    where->resources_count = kept;
    failcounts_clear(arena, where, &cleanup);
    return next;
}

struct mu_snapshot *
mu_inject_ticket(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char *id,
                 const char *verb)
{
    struct mu_snapshot *next = mu_arena_copy(arena, snapshot, sizeof(*next));
    struct mu_status *status = mu_arena_copy(arena, snapshot->status, sizeof(*status));

    next->status = status;
    return mu_status_change_ticket(
               mu_status_ensure_ticket(arena, &status->tickets, &status->tickets_count, id), verb,
               snapshot->now_ms)
               ? next
               : NULL;
}

/* The newest operation of the resource, and it failed. */
static void
failed_op_append(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                 struct mu_status_resource *resource, const struct mu_inject_failure *failure,
                 const char *digest)
{
    const char *op = failure->op;
    uint32_t count = resource->ops_count;
    struct mu_status_op *ops = mu_arena_new(arena, struct mu_status_op, (size_t)count + 1);
    int32_t call_id = 0;

    for (uint32_t i = 0; i < count; i++) {
        ops[i] = resource->ops[i];
        call_id = ops[i].call_id > call_id ? ops[i].call_id : call_id;
    }
    ops[count] = (struct mu_status_op){
        .key = {.resource = resource->id, .name = op},
        .task = mu_names_op_task(op),
        .call_id = call_id + 1,
        .rc = failure->is_fatal ? MU_RC_NOT_CONFIGURED : MU_INJECT_RC_BROKEN,
        .status = MU_OP_STATUS_DONE,
        .last_change_ms = snapshot->now_ms,
        .last_run_ms = snapshot->now_ms,
        .transition = -1,
        .digest_all = digest,
    };
    resource->ops = ops;
    resource->ops_count = count + 1;
}

/* Returns the history of 'agent' in the caller's copy of a node, for editing. */
static struct mu_status_resource *
history_ensure(struct mu_arena *arena, struct mu_status_node *where,
               const struct mu_status_resource *agent)
{
    struct mu_status_resource *resources =
        mu_arena_new(arena, struct mu_status_resource, (size_t)where->resources_count + 1);
    uint32_t at = 0;
    uint32_t rest;

    while (at < where->resources_count && strcmp(where->resources[at].id, agent->id) < 0) {
        resources[at] = where->resources[at];
        at++;
    }
    rest = at;
    resources[at] = *agent;
    resources[at].ops = NULL;
    resources[at].ops_count = 0;
    if (at < where->resources_count && strcmp(where->resources[at].id, agent->id) == 0) {
        resources[at] = where->resources[at];
        rest++;
    }
    for (uint32_t i = rest; i < where->resources_count; i++) {
        resources[at + 1 + i - rest] = where->resources[i];
    }
    where->resources_count += rest == at ? 1 : 0;
    where->resources = resources;
    return &resources[at];
}

static struct mu_snapshot *
success_inject(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
               const char *id, bool is_promotion)
{
    const char *name = is_promotion ? "promote" : "start";
    uint32_t index = mu_config_find_resource(snapshot->config, id);
    const struct mu_config_resource *one = &snapshot->config->resources[index];
    const struct mu_status_resource agent = {
        .id = one->id, .class_name = one->class_name, .provider = one->provider, .type = one->type};
    struct mu_status_node *where;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &where);
    const struct mu_status_op op = {
        .key = {.resource = one->id, .name = name},
        .task = is_promotion ? MU_OP_TASK_PROMOTE : MU_OP_TASK_START,
        .call_id = 1,
        .last_change_ms = snapshot->now_ms,
        .transition = -1,
        .digest_all = mu_params_cache_digest(mu_params_cache_new(arena, snapshot), index,
                                             &snapshot->status->nodes[node], name, 0),
    };

    mu_status_put_op(arena, history_ensure(arena, where, &agent), &op);
    return next;
}

struct mu_snapshot *
mu_inject_found_running(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
                        const char *id)
{
    return success_inject(arena, snapshot, node, id, false);
}

struct mu_snapshot *
mu_inject_found_promoted(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
                         const char *id)
{
    return success_inject(arena, snapshot, node, id, true);
}

struct mu_snapshot *
mu_inject_op_failed(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t node,
                    const struct mu_inject_failure *failure)
{
    const struct mu_status_resource *agent = &failure->agent;
    struct mu_status_node *where;
    struct mu_snapshot *next = snapshot_copy(arena, snapshot, node, &where);

    failed_op_append(arena, snapshot, history_ensure(arena, where, agent), failure,
                     mu_params_cache_digest(mu_params_cache_new(arena, snapshot),
                                            failure->primitive, &snapshot->status->nodes[node],
                                            failure->op, 0));
    mu_inject_count_failure(arena, where,
                            &(struct mu_failcount_failure){
                                .op = {agent->id, failure->op, 0},
                                .is_start_fatal = snapshot->config->options.start_failure_is_fatal,
                                .now_ms = snapshot->now_ms},
                            false);
    return next;
}
